//! Randomness from the operating system.

/// Returns `BYTES` random bytes as hexadecimal digits, for unique IDs and unguessable tokens.
pub fn random_hex<const BYTES: usize>() -> String {
    let mut bytes = [0; BYTES];
    getrandom::fill(&mut bytes).expect("an operating system without randomness cannot do TLS either");
    hex::encode(bytes)
}
