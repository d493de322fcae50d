//! The status page: its public files, and the API and console pages through which operators post to it.

pub(crate) mod api;
mod banner;
mod forms;
pub(crate) mod pages;
pub(crate) mod rendered;
pub(crate) mod site;
pub(crate) mod transfer;

pub use rendered::{StatusPageSnapshot, StatusPageState};
pub use site::render_site_files;
