//! How pitlane reaches other machines: one HTTP client, and whom TLS believes. Nothing here knows any system.

pub mod http;
pub mod tls;

use std::error::Error;

/// An error with everything below it that its own words do not tell, for one line.
pub fn in_full(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut below = error.source();
    while let Some(cause) = below {
        let words = cause.to_string();
        if !text.contains(&words) {
            text = format!("{text}: {words}");
        }
        below = cause.source();
    }
    text
}
