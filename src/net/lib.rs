//! The HTTP client and TLS trust settings that all adapters share. Nothing here is specific to one external system.

pub mod http;
pub mod tls;

use std::error::Error;

/// Formats an error and its sources on one line, skipping sources that the message already contains.
pub fn format_error_chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let message = cause.to_string();
        if !text.contains(&message) {
            text = format!("{text}: {message}");
        }
        source = cause.source();
    }
    text
}
