//! Customers' letters and answers: the operators' API and pages, and the public pages that a letter links to.

pub(crate) mod answer_page;
pub(crate) mod api;
pub(crate) mod links;
pub(crate) mod objections;
pub(crate) mod pages;
mod subject;
