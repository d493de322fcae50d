//! Files that a command is given, `-` for what is piped in.

use std::path::Path;

use pitlane_config::{Unreadable, piped, text_within};

use super::exit::{Exit, Stop};

/// An answer of the service is at most so large, and so is what is recorded of it.
const FILE_MAX: u64 = 64 << 20;

/// How a file is called in messages.
pub fn name(file: &Path) -> String {
    if file == Path::new("-") { "standard input".to_owned() } else { file.display().to_string() }
}

/// The whole of a file.
///
/// # Errors
/// It cannot be read, is larger than 64 MiB, or is no text.
pub fn text(file: &Path) -> Result<String, Stop> {
    let read =
        if file == Path::new("-") { piped(std::io::stdin(), FILE_MAX) } else { text_within(file, FILE_MAX) };
    read.map_err(|why| {
        let text = match why {
            Unreadable::File(file, why) => format!("{file} cannot be read: {why}"),
            why => why.to_string(),
        };
        Stop::new(Exit::Usage, text)
    })
}

/// A JSON file as what it should be; `want` says what that is, for whoever gave another.
///
/// # Errors
/// As [`text`]; or it is not what is wanted, with its line and column.
pub fn json<T: serde::de::DeserializeOwned>(file: &Path, want: &str) -> Result<T, Stop> {
    let text = text(file)?;
    if text.trim().is_empty() {
        return Err(Stop::new(Exit::Usage, format!("{} is empty; {want}", name(file))));
    }
    serde_json::from_str(&text).map_err(|e| {
        let place = format!("{}:{}:{}", name(file), e.line(), e.column().max(1));
        Stop::new(Exit::Usage, format!("{place}: {e}; {want}"))
    })
}
