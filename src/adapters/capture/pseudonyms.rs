//! Replaces identifiers by random ones of the same shape.
//!
//! Sources spell one identifier differently, so case and punctuation are ignored when it is searched, and kept when it
//! is replaced. An identifier that contains another one still does so afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use pitlane_model::serial_number::is_pure_placeholder;
use sha2::{Digest, Sha256};

use super::fields::letters_and_digits;

/// Words about hardware, which identify nobody.
static SAFE_WORDS: LazyLock<BTreeSet<&str>> =
    LazyLock::new(|| include_str!("safe_words.txt").split_whitespace().collect());
/// Longer numbers are not taken for a slot, a year or a reading.
const SAFE_DIGITS_MAX: usize = 4;
/// From this length, that of Dell's service tags, an identifier does not occur inside another word by chance.
const DISTINCTIVE_LENGTH: usize = 7;
/// The digits of a MAC address. From this length an identifier may be written in groups.
const GROUPED_LENGTH: usize = 12;
/// Very short identifiers may leave no pseudonym unused.
const ATTEMPTS_MAX: usize = 100;

pub(super) struct Pseudonyms {
    salt: String,
    /// Shortest first.
    replacements: Vec<Replacement>,
}

struct Replacement {
    original: String,
    pseudonym: String,
    may_have_punctuation: bool,
}

impl Pseudonyms {
    /// Whoever knows `salt` can test a guess of an identifier, so it must be random and must not be saved.
    pub(super) fn new(identifiers: &BTreeSet<String>, salt: String) -> Self {
        let mut by_length: BTreeMap<(usize, String), bool> = BTreeMap::new();
        for identifier in identifiers {
            let identifier = identifier.trim().trim_start_matches("0x").trim_start_matches("eui.");
            // A disk is recognized with and without this prefix, so it must stay.
            let identifier = identifier.trim_start_matches("WD-");
            let original = letters_and_digits(identifier);
            if (is_pure_placeholder(identifier) && !is_mac_address_of_digits(identifier)) || is_anonymous(&original) {
                continue;
            }
            let may_have_punctuation = original.len() != identifier.len() || original.len() >= GROUPED_LENGTH;
            *by_length.entry((original.len(), original)).or_default() |= may_have_punctuation;
        }
        let mut pseudonyms = Self { salt, replacements: Vec::new() };
        let mut taken: BTreeSet<String> = by_length.keys().map(|(_, original)| original.clone()).collect();
        for ((_, original), may_have_punctuation) in by_length {
            let mut candidates = (0..ATTEMPTS_MAX).map(|attempt| pseudonyms.draw_pseudonym(&original, attempt));
            let unused = candidates.find(|candidate| taken.insert(candidate.clone()));
            let pseudonym = unused.unwrap_or_else(|| pseudonyms.draw_pseudonym(&original, 0));
            pseudonyms.replacements.push(Replacement { original, pseudonym, may_have_punctuation });
        }
        pseudonyms
    }

    fn draw_pseudonym(&self, original: &str, attempt: usize) -> String {
        let seed = Sha256::digest(format!("{} {attempt} {original}", self.salt));
        let draw_character = |(index, character): (usize, char)| {
            let alphabet = match character {
                '0'..='9' => "0123456789",
                'a'..='f' => "abcdef",
                _ => "ghijklmnopqrstuvwxyz",
            };
            let random = Sha256::digest([&seed[..], &index.to_le_bytes()[..]].concat())[0];
            char::from(alphabet.as_bytes()[usize::from(random) % alphabet.len()])
        };
        let mut pseudonym: String = original.chars().enumerate().map(draw_character).collect();
        // The first digit of a WWN tells a disk from a logical volume.
        if matches!(original.len(), 16 | 32) && original.starts_with(['5', '6']) {
            pseudonym.replace_range(..1, &original[..1]);
        }
        for shorter in self.replacements.iter().filter(|shorter| shorter.is_distinctive()) {
            for (start, found) in original.match_indices(&shorter.original) {
                pseudonym.replace_range(start..start + found.len(), &shorter.pseudonym);
            }
        }
        pseudonym
    }

    pub(super) fn replace_identifiers(&self, text: &str) -> String {
        let mut characters: Vec<char> = text.chars().collect();
        let positions: Vec<usize> =
            (0..characters.len()).filter(|at| characters[*at].is_ascii_alphanumeric()).collect();
        let is_word_edge = |at: usize| at == 0 || at == positions.len() || positions[at] > positions[at - 1] + 1;
        let searched = letters_and_digits(text);
        for replacement in &self.replacements {
            for (start, found) in searched.match_indices(&replacement.original) {
                let end = start + found.len();
                let fits_edges = replacement.is_distinctive() || (is_word_edge(start) && is_word_edge(end));
                let fits_punctuation = replacement.may_have_punctuation || !(start + 1..end).any(is_word_edge);
                if fits_edges && fits_punctuation {
                    for (at, new) in positions[start..end].iter().zip(replacement.pseudonym.chars()) {
                        characters[*at] = in_case_of(characters[*at], new);
                    }
                }
            }
        }
        characters.into_iter().collect()
    }

    /// Also replaces each word that is not known to be safe, because a log may name anybody.
    pub(super) fn replace_unknown_words(&self, text: &str) -> String {
        let is_separator = |c: char| !c.is_alphanumeric();
        let replaced = self.replace_identifiers(text);
        let mut result = String::new();
        for (before, after) in text.split_inclusive(is_separator).zip(replaced.split_inclusive(is_separator)) {
            let word = before.trim_end_matches(is_separator);
            if before != after || is_safe_word(word) {
                result.push_str(after);
                continue;
            }
            let pseudonym = self.draw_pseudonym(&letters_and_digits(word), 0);
            result.extend(word.chars().zip(pseudonym.chars()).map(|(old, new)| in_case_of(old, new)));
            result.push_str(&before[word.len()..]);
        }
        result
    }
}

impl Replacement {
    fn is_distinctive(&self) -> bool {
        self.original.len() >= DISTINCTIVE_LENGTH && self.original.contains(|c: char| c.is_ascii_digit())
    }
}

/// Whether it is a known word or a single letter, with a small number at most: `failed`, `FAN3`, `A1`. The three
/// bytes of an IPMI event, `0x0580FF`, are safe too.
pub(super) fn is_safe_word(word: &str) -> bool {
    if word.strip_prefix("0x").is_some_and(|code| code.len() <= 6 && code.chars().all(|c| c.is_ascii_hexdigit())) {
        return true;
    }
    let stem = word.trim_matches(|c: char| c.is_ascii_digit()).to_ascii_lowercase();
    word.len() - stem.len() <= SAFE_DIGITS_MAX && (stem.len() <= 1 || SAFE_WORDS.contains(stem.as_str()))
}

/// Whether replacing it would hide nothing, and would damage the labels and links that have the same word.
fn is_anonymous(identifier: &str) -> bool {
    let is_small_number = identifier.len() <= SAFE_DIGITS_MAX && identifier.chars().all(|c| c.is_ascii_digit());
    is_small_number || identifier.len() == 1 || SAFE_WORDS.contains(identifier)
}

/// Such an address is no placeholder, even if its digits happen to count up.
fn is_mac_address_of_digits(identifier: &str) -> bool {
    let digits: Vec<char> = identifier.chars().filter(char::is_ascii_digit).collect();
    let is_grouped = identifier.split([':', '-', '.']).count() >= 3;
    is_grouped && digits.len() == GROUPED_LENGTH && digits.iter().any(|digit| *digit != digits[0])
}

fn in_case_of(old: char, new: char) -> char {
    if old.is_ascii_uppercase() { new.to_ascii_uppercase() } else { new }
}
