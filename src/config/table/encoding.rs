//! Decodes exported files: UTF-8, UTF-16, and Windows-1252, which Excel on Windows uses for "CSV".

use encoding_rs::{UTF_16BE, UTF_16LE, WINDOWS_1252};
use pitlane_model::text::encoding::strip_byte_order_mark;

use super::{GroupedNotes, quote_cell};

/// Returns the text with `\n` as its only line ending. A code page cannot be recognized for certain, so a note shows
/// the first word that depends on the guess.
///
/// # Errors
/// The bytes are not text.
pub(crate) fn decode_export(bytes: &[u8], notes: &mut GroupedNotes) -> Result<String, String> {
    let bytes = match bytes {
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => {
            return Err("this is a workbook or an archive; save the sheet as CSV".to_owned());
        }
        // Without a byte-order mark, UTF-16 is recognized by the zero half of its first two characters.
        [1..=255, 0, 1..=255, 0, ..] => UTF_16LE.decode_without_bom_handling(bytes).0.into_owned().into_bytes(),
        [0, 1..=255, 0, 1..=255, ..] => UTF_16BE.decode_without_bom_handling(bytes).0.into_owned().into_bytes(),
        _ => strip_byte_order_mark(bytes.to_vec()),
    };
    let mut text = String::with_capacity(bytes.len());
    let mut rest = bytes.as_slice();
    for number in 1_usize.. {
        let end = rest.iter().position(|byte| matches!(byte, b'\r' | b'\n'));
        let line = &rest[..end.unwrap_or(rest.len())];
        if line.contains(&0) {
            return Err(format!("line {number}: this is not text; save it as CSV in UTF-8"));
        }
        // Each line is decoded by itself, because rows may have been appended by another program.
        match std::str::from_utf8(line) {
            Ok(line) => text.push_str(line),
            Err(_) => text.push_str(&decode_windows_line(line, number, notes)),
        }
        let Some(end) = end else { break };
        text.push('\n');
        rest = &rest[end + if rest[end..].starts_with(b"\r\n") { 2 } else { 1 }..];
    }
    // DOS programs end a file with Ctrl-Z.
    text.truncate(text.trim_end_matches('\u{1a}').len());
    Ok(text)
}

fn decode_windows_line(bytes: &[u8], number: usize, notes: &mut GroupedNotes) -> String {
    let line = WINDOWS_1252.decode_without_bom_handling(bytes).0.into_owned();
    let word = line.split([',', ';', '\t', '|', ' ', '"']).find(|word| !word.is_ascii()).unwrap_or_default();
    let text = format!(
        "this is not UTF-8 and is read as Windows-1252, which gives {}; if that is wrong, save the file as UTF-8",
        quote_cell(word)
    );
    notes.add(("file", "encoding"), number, text);
    line
}
