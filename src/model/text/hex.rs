//! Bytes as hexadecimal text, for hashes, ids and tokens.

/// Encodes each byte as two lower-case hexadecimal digits.
pub fn encode(bytes: impl AsRef<[u8]>) -> String {
    bytes.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}
