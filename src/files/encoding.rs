//! Decodes text files as editors and shells save them: UTF-8 with or without a byte-order mark, or UTF-16 with one.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8};

/// The position of the first byte that is not valid text. Lines and columns count from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is not UTF-8; save the file as UTF-8")]
pub struct EncodingError {
    pub line: usize,
    pub column: usize,
}

/// Decodes a text file that is UTF-8, or UTF-16 with a byte-order mark.
///
/// # Errors
/// Fails for any other encoding: a legacy code page, or UTF-16 without a mark, which is recognized by its zero bytes.
pub fn decode_text(bytes: &[u8]) -> Result<String, EncodingError> {
    let (text, _, has_bad_bytes) = UTF_8.decode(bytes);
    let wrong = if has_bad_bytes { text.find(char::REPLACEMENT_CHARACTER) } else { text.find('\0') };
    let Some(at) = wrong else { return Ok(text.into_owned()) };

    let before = &text[..at];
    let line = before.rsplit('\n').next().unwrap_or_default();
    Err(EncodingError { line: before.matches('\n').count() + 1, column: line.chars().count() + 1 })
}

/// Like [`decode_text`], but bytes that are not valid become U+FFFD.
pub fn decode_text_lossy(bytes: &[u8]) -> Cow<'_, str> {
    UTF_8.decode(bytes).0
}

pub fn has_byte_order_mark(bytes: &[u8]) -> bool {
    Encoding::for_bom(bytes).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_encodings_are_read_and_others_fail_with_a_position() {
        let wide = |unit: fn(u16) -> [u8; 2]| "\u{feff}a: é\n".encode_utf16().flat_map(unit).collect();
        for bytes in [
            "a: é\n".as_bytes().to_vec(),
            "\u{feff}a: é\n".as_bytes().to_vec(),
            wide(u16::to_le_bytes),
            wide(u16::to_be_bytes),
        ] {
            assert_eq!(decode_text(&bytes), Ok("a: é\n".to_owned()));
        }
        assert_eq!(decode_text(b"ok: 1\n# caf\xe9\n"), Err(EncodingError { line: 2, column: 6 }));
        assert_eq!(decode_text(b"a\0:\0"), Err(EncodingError { line: 1, column: 2 }));
        assert_eq!(decode_text(b"\xff\xfea\0b"), Err(EncodingError { line: 1, column: 2 }));
        assert_eq!(decode_text(b""), Ok(String::new()));
    }
}
