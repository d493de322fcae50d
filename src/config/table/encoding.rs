//! Decodes exported files: UTF-8, UTF-16 with a byte-order mark, or a code page such as Windows-1252, which Excel on
//! Windows uses for "CSV".

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use pitlane_files::{decode_text, has_byte_order_mark};

use super::{GroupedNotes, quote_cell};

/// The detector takes its hint as a top-level domain. Any of Western Europe favours Windows-1252, without which a few
/// accents in a short file are taken for another code page.
const WESTERN_DOMAIN: &[u8] = b"fr";

/// Returns the text with `\n` as its only line ending.
///
/// # Errors
/// The bytes are not text.
pub(crate) fn decode_export(bytes: &[u8], notes: &mut GroupedNotes) -> Result<String, String> {
    if matches!(bytes, [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..]) {
        return Err("this is a workbook or an archive; save the sheet as CSV".to_owned());
    }

    match decode_text(bytes) {
        Ok(text) => Ok(normalize_line_endings(&text)),
        Err(why) if bytes.contains(&0) || has_byte_order_mark(bytes) => {
            Err(format!("line {}: this is not text in UTF-8; save the file as UTF-8", why.line))
        }
        Err(_) => Ok(decode_code_page(bytes, notes)),
    }
}

/// A code page cannot be recognized for certain, so a note shows the first word that depends on the guess.
fn decode_code_page(bytes: &[u8], notes: &mut GroupedNotes) -> String {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    let encoding = detector.guess(Some(WESTERN_DOMAIN), Utf8Detection::Deny);
    let text = normalize_line_endings(&encoding.decode(bytes).0);

    let word = text.split([',', ';', '\t', '|', ' ', '"', '\n']).find(|word| !word.is_ascii()).unwrap_or_default();
    let note = format!(
        "this is not UTF-8 and is read as {}, which gives {}; if that is wrong, save the file as UTF-8",
        encoding.name(),
        quote_cell(word)
    );
    for (index, _) in text.lines().enumerate().filter(|(_, line)| !line.is_ascii()) {
        notes.add(("file", "encoding"), index + 1, &note);
    }
    text
}

fn normalize_line_endings(text: &str) -> String {
    // DOS programs end a file with Ctrl-Z, and exports that were joined keep their byte-order marks.
    text.trim_end_matches('\u{1a}').replace("\r\n", "\n").replace('\r', "\n").replace("\n\u{feff}", "\n")
}
