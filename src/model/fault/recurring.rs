//! Faults that recur after a repair, and the work order texts that mention them.

use super::FaultKey;
use crate::ids::CaseId;
use crate::text::words::format_list;
use crate::time::{Period, format_in_days};

/// A part that was repaired before and has failed again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecurringFault {
    pub fault: FaultKey,
    /// The number of failures, including this one.
    pub times: u32,
    pub within: Period,
    /// The earlier cases, oldest first.
    pub cases: Vec<CaseId>,
    /// The part has failed often enough to be replaced.
    pub needs_replacement: bool,
}

impl RecurringFault {
    /// The instruction to replace a part whose repair did not last.
    pub fn replacement_instruction(&self) -> String {
        let Self { fault, times, within, cases, .. } = self;
        let part = if fault.component.is_empty() { &fault.class } else { &fault.component };
        let before = format_list(cases.iter().map(|case| format!("case {case}")));
        format!(
            "Replace {part}: {} time in {} that it fails, the repair in {before} did not last",
            ordinal_word(*times),
            format_in_days(*within)
        )
    }
}

/// Spells an ordinal number: `third`, `12th`.
pub fn ordinal_word(n: u32) -> String {
    const WORDS: [&str; 10] =
        ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth"];
    let word = usize::try_from(n).ok().and_then(|n| WORDS.get(n.checked_sub(1)?));
    let suffix = match (n % 100, n % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    };
    word.map_or_else(|| format!("{n}{suffix}"), |word| (*word).to_owned())
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn ordinals_have_the_english_suffixes() {
        let ordinals = [3, 10, 11, 12, 13, 20, 21, 22, 23, 24, 101, 111, 112].map(ordinal_word).join(" ");
        assert_eq!(ordinals, "third tenth 11th 12th 13th 20th 21st 22nd 23rd 24th 101st 111th 112th");
    }
}
