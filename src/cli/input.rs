//! Reads the files named on the command line; `-` means standard input.

use std::path::Path;

use pitlane_config::{ReadTextError, read_piped_text, read_text_limited};
use pitlane_readers::FromJson;

use super::exit::{CliError, CliExit};

/// The size limit for input files. It equals the limit for a response of the service, so every recorded response fits.
const FILE_MAX: u64 = 64 << 20;

/// The name of a file as it appears in messages.
pub(crate) fn display_name(file: &Path) -> String {
    if file == Path::new("-") { "standard input".to_owned() } else { file.display().to_string() }
}

/// Reads a whole file.
///
/// # Errors
/// The file cannot be read, is larger than 64 MiB, or is not text.
pub(crate) fn read_text(file: &Path) -> Result<String, CliError> {
    let read = if file == Path::new("-") {
        read_piped_text(std::io::stdin(), FILE_MAX)
    } else {
        read_text_limited(file, FILE_MAX)
    };
    read.map_err(|why| {
        let text = match why {
            ReadTextError::File(file, why) => format!("{file} cannot be read: {why}"),
            why => why.to_string(),
        };
        CliError::new(CliExit::Usage, text)
    })
}

/// Deserializes a JSON file. `expected_content` is a description for the error message.
///
/// # Errors
/// As [`read_text`]; or the content does not match `T`, reported with line and column.
pub(crate) fn read_json<T: FromJson>(file: &Path, expected_content: &str) -> Result<T, CliError> {
    let text = read_text(file)?;
    if text.trim().is_empty() {
        return Err(CliError::new(CliExit::Usage, format!("{} is empty; {expected_content}", display_name(file))));
    }
    T::from_json(text.as_bytes()).map_err(|e| {
        let place = format!("{}:{}:{}", display_name(file), e.line(), e.column().max(1));
        CliError::new(CliExit::Usage, format!("{place}: {e}; {expected_content}"))
    })
}
