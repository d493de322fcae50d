//! The one reader of files that people supply, and atomic writes. Such a file may have been saved on Windows, and a
//! mistyped path may name a disk image or a device. Errors do not name the file, because each caller also says what it
//! is for.

mod atomic_file;
mod encoding;

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

pub use atomic_file::{replace_text_atomically, write_atomically};
pub use encoding::{EncodingError, decode_text, decode_text_lossy, has_byte_order_mark};

/// The size limit of a configuration, secret or certificate file.
pub const MAX_FILE_BYTES: u64 = 4 << 20;

/// Reads UTF-8, or UTF-16 with a byte-order mark.
///
/// # Errors
/// The file cannot be read, is larger than [`MAX_FILE_BYTES`], or is not text.
pub fn read_text(path: &Path) -> io::Result<String> {
    decode_text(&read_bytes(path, MAX_FILE_BYTES)?).map_err(|why| io::Error::new(ErrorKind::InvalidData, why))
}

/// Reads certificates or keys. Invalid UTF-8 is tolerated, because comments in the file may have any encoding.
///
/// # Errors
/// The file cannot be read, or is larger than [`MAX_FILE_BYTES`].
pub fn read_pem(path: &Path) -> io::Result<Vec<u8>> {
    Ok(decode_text_lossy(&read_bytes(path, MAX_FILE_BYTES)?).as_bytes().to_vec())
}

/// # Errors
/// The file cannot be read, or is larger than `max_bytes`.
pub fn read_bytes(path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    if file.metadata().is_ok_and(|about| about.len() > max_bytes) {
        return Err(too_large_error(max_bytes));
    }
    read_stream(file, max_bytes)
}

/// Enforces the limit while reading, because a device or pipe has no size to check beforehand.
///
/// # Errors
/// The input cannot be read, or is longer than `max_bytes`.
pub fn read_stream(input: impl Read, max_bytes: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input.take(max_bytes + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > max_bytes { Err(too_large_error(max_bytes)) } else { Ok(bytes) }
}

fn too_large_error(max_bytes: u64) -> io::Error {
    let limit =
        if max_bytes < 1 << 20 { format!("{} KiB", max_bytes >> 10) } else { format!("{} MiB", max_bytes >> 20) };
    io::Error::new(ErrorKind::FileTooLarge, format!("it is larger than {limit}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_saved_on_windows_are_decoded() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        for bytes in [b"\xef\xbb\xbfab".as_slice(), b"\xff\xfea\0b\0", b"\xfe\xff\0a\0b"] {
            std::fs::write(file.path(), bytes).expect("writable");
            assert_eq!(read_text(file.path()).expect("text"), "ab");
            assert_eq!(read_pem(file.path()).expect("readable"), b"ab");
        }
    }

    #[test]
    fn a_huge_file_and_an_endless_stream_are_refused_with_the_limit() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        file.as_file().set_len(3 << 30).expect("a sparse file");
        assert_eq!(read_text(file.path()).expect_err("too large").to_string(), "it is larger than 4 MiB");
        assert_eq!(read_stream(io::repeat(0), 1024).expect_err("endless").to_string(), "it is larger than 1 KiB");
        assert!(read_stream(io::repeat(0).take(1024), 1024).is_ok());
    }
}
