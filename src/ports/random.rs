//! Chance, from the operating system.

use pitlane_model::hex;

/// So many random bytes as hexadecimal digits: ids that nobody has used, and tokens that nobody guesses.
pub fn random_hex<const BYTES: usize>() -> String {
    let mut bytes = [0; BYTES];
    getrandom::fill(&mut bytes).expect("an operating system without randomness cannot do TLS either");
    hex::encode(bytes)
}
