//! Sanitizing, formatting and translating text.

pub mod address;
pub(crate) mod borrowed_text;
pub mod sanitize;
pub mod spelling;
pub mod translations;
pub mod words;
