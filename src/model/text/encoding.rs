//! Decodes text files as editors and shells save them: UTF-8 with or without a byte-order mark, or UTF-16 with one.

/// The position of the first byte that is not valid text. Lines and columns count from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is not UTF-8; save the file as UTF-8")]
pub struct EncodingError {
    pub line: usize,
    pub column: usize,
}

pub fn has_byte_order_mark(bytes: &[u8]) -> bool {
    matches!(bytes, [0xef, 0xbb, 0xbf, ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..])
}

/// Converts text that has a byte-order mark to UTF-8 without one. Other bytes are returned unchanged.
pub fn strip_byte_order_mark(mut bytes: Vec<u8>) -> Vec<u8> {
    match bytes.as_slice() {
        [0xef, 0xbb, 0xbf, ..] => {
            bytes.drain(..3);
            bytes
        }
        [0xff, 0xfe, units @ ..] => utf16_to_utf8(units, u16::from_le_bytes),
        [0xfe, 0xff, units @ ..] => utf16_to_utf8(units, u16::from_be_bytes),
        _ => bytes,
    }
}

/// Decodes a text file that is UTF-8, or UTF-16 with a byte-order mark.
///
/// # Errors
/// Fails for any other encoding: a legacy code page, or UTF-16 without a mark, which is recognized by its zero bytes.
pub fn decode_text(bytes: Vec<u8>) -> Result<String, EncodingError> {
    let bytes = strip_byte_order_mark(bytes);
    let wrong = match std::str::from_utf8(&bytes) {
        Ok(text) => text.find('\0'),
        Err(why) => Some(why.valid_up_to()),
    };
    let Some(at) = wrong else { return Ok(String::from_utf8(bytes).unwrap_or_default()) };
    let before = String::from_utf8_lossy(&bytes[..at]);
    let line = before.rsplit('\n').next().unwrap_or_default();
    Err(EncodingError { line: before.matches('\n').count() + 1, column: line.chars().count() + 1 })
}

fn utf16_to_utf8(units: &[u8], decode_code_unit: fn([u8; 2]) -> u16) -> Vec<u8> {
    let units = units.chunks_exact(2).map(|pair| decode_code_unit([pair[0], pair[1]]));
    let chars = char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER));
    chars.collect::<String>().into_bytes()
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
            assert_eq!(decode_text(bytes), Ok("a: é\n".to_owned()));
        }
        assert_eq!(decode_text(b"ok: 1\n# caf\xe9\n".to_vec()), Err(EncodingError { line: 2, column: 6 }));
        assert_eq!(decode_text(b"a\0:\0".to_vec()), Err(EncodingError { line: 1, column: 2 }));
        assert_eq!(decode_text(Vec::new()), Ok(String::new()));
    }
}
