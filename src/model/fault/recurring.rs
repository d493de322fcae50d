//! Faults that recur after a repair, and the work order texts that mention them.

use super::FaultKey;
use crate::case::Case;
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

/// Fills the placeholders in a work order text of a policy. `class` is used for a part without a name.
pub fn fill_work_order_text(template: &str, case: &Case, class: &str, recurring: &[RecurringFault]) -> String {
    let parts: Vec<&str> = case.faults.iter().map(|fault| fault.component.as_str()).filter(|c| !c.is_empty()).collect();
    let component = if parts.is_empty() { class.to_owned() } else { parts.join(", ") };
    let times = recurring.iter().map(|one| one.times).max().unwrap_or(1).to_string();
    let template = template.replace("{{ node }}", case.node.as_str()).replace("{{ component }}", &component);
    template.replace("{{ returns }}", &times)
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
    use serde_json::json;

    use super::*;
    use crate::owed::Owed;

    #[test]
    fn ordinals_have_the_english_suffixes() {
        let ordinals = [3, 10, 11, 12, 13, 20, 21, 22, 23, 24, 101, 111, 112].map(ordinal_word).join(" ");
        assert_eq!(ordinals, "third tenth 11th 12th 13th 20th 21st 22nd 23rd 24th 101st 111th 112th");
    }

    #[test]
    fn placeholders_default_to_the_class_and_a_count_of_one() {
        let fault = |component: &str| json!({"node": "pve2", "class": "fan", "component": component});
        let case = |component: &str| -> Case {
            let case = json!({
                "id": 7, "node": "pve2", "policy": "fan", "origin": {"origin": "alarm", "fault": fault(component)},
                "opened_at": "2026-01-01T12:00:00Z", "faults": [fault(component)],
                "phase": {"phase": "confirming", "since": "2026-01-01T12:00:00Z"}, "owed": Owed::default(), "wait": null, "overran": false, "late": false, "heal": false,
                "revision": 1,
            });
            serde_json::from_value(case).expect("a stored case")
        };
        let text = "{{ node }}: clean {{ component }} ({{ returns }})";
        assert_eq!(fill_work_order_text(text, &case(""), "fan", &[]), "pve2: clean fan (1)");
        let key = case("FAN3").faults.into_iter().next().expect("one");
        let again = RecurringFault {
            fault: key,
            times: 3,
            within: Period::hours(720),
            cases: vec![CaseId(4)],
            needs_replacement: true,
        };
        assert_eq!(fill_work_order_text(text, &case("FAN3"), "fan", &[again]), "pve2: clean FAN3 (3)");
    }
}
