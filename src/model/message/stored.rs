//! Reads sentences that were kept as text. Only instants are recognised, because RFC 3339 is a machine format.

use super::Message;
use crate::time::Time;

/// What [`crate::time::format_timestamp`] writes, with `0` for each digit.
const TIMESTAMP_SHAPE: &[u8] = b"0000-00-00T00:00:00Z";

impl Message {
    /// Reads a sentence of pitlane that has no spans, such as a stored one. Left as text are timestamps in
    /// double quotes, which people wrote, and those in a longer word, such as the name of a backup.
    pub fn from_stored(text: &str) -> Self {
        text.split_inclusive('\n').map(read_line).collect()
    }
}

fn read_line(line: &str) -> Message {
    let mut message = Message::new();
    let mut copied_until = 0;
    let mut is_quoted = false;
    for (start, c) in line.char_indices() {
        is_quoted ^= c == '"';
        let Some(at) = (!is_quoted).then(|| read_timestamp_word(line, start)).flatten() else { continue };
        message.push(&line[copied_until..start]);
        message.push(at);
        copied_until = start + TIMESTAMP_SHAPE.len();
    }
    message + &line[copied_until..]
}

/// The timestamp that begins at byte `start` of `line`, if it is a word of its own.
fn read_timestamp_word(line: &str, start: usize) -> Option<Time> {
    let end = start + TIMESTAMP_SHAPE.len();
    let word = line.get(start..end)?;
    let fits = |(byte, shape): (u8, &u8)| if *shape == b'0' { byte.is_ascii_digit() } else { byte == *shape };
    if !word.bytes().zip(TIMESTAMP_SHAPE).all(fits) {
        return None;
    }
    let begins_word = line[..start].chars().next_back().is_none_or(|c| c.is_whitespace() || c == '(');
    let after_punctuation = line[end..].trim_start_matches(['.', ',', ';', ':', ')']);
    let ends_word = after_punctuation.chars().next().is_none_or(char::is_whitespace);
    // A command needs its time as one word.
    let is_value_of_option = line[..start].split_whitespace().next_back().is_some_and(|word| word.starts_with("--"));
    (begins_word && ends_word && !is_value_of_option).then(|| word.parse().ok()).flatten()
}
