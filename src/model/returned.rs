//! A part that fails again after it was served, and the texts of a work order, which name it.

use super::case::Case;
use super::fault::FaultKey;
use super::ids::CaseId;
use super::time::{Period, in_days};
use super::words::list;

/// A part that was served before, and fails again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Returned {
    pub fault: FaultKey,
    /// This time included.
    pub times: u32,
    pub within: Period,
    /// The earlier cases, oldest first.
    pub cases: Vec<CaseId>,
    /// So often that it is to be replaced.
    pub enough: bool,
}

impl Returned {
    /// It was served before, and that did not last.
    pub fn replacement(&self) -> String {
        let Self { fault, times, within, cases, .. } = self;
        let part = if fault.component.is_empty() { &fault.class } else { &fault.component };
        let before = list(cases.iter().map(|case| format!("case {case}")));
        format!(
            "Replace {part}: {} time in {} that it fails, serving it in {before} did not last",
            ordinal(*times),
            in_days(*within)
        )
    }
}

/// A text of a policy's work order, with the names of this case. `class`: what the policy calls a part that has no name.
pub fn fill(text: &str, case: &Case, class: &str, returned: &[Returned]) -> String {
    let parts: Vec<&str> =
        case.faults.iter().map(|fault| fault.component.as_str()).filter(|c| !c.is_empty()).collect();
    let component = if parts.is_empty() { class.to_owned() } else { parts.join(", ") };
    let times = returned.iter().map(|one| one.times).max().unwrap_or(1).to_string();
    let text = text.replace("{{ node }}", case.node.as_str()).replace("{{ component }}", &component);
    text.replace("{{ returns }}", &times)
}

/// `third`, `12th`.
pub fn ordinal(n: u32) -> String {
    const WORDS: [&str; 10] =
        ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth"];
    let word = usize::try_from(n).ok().and_then(|n| WORDS.get(n.checked_sub(1)?));
    word.map_or_else(|| format!("{n}th"), |word| (*word).to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::owed::Owed;

    #[test]
    fn a_part_without_a_name_is_called_by_its_class_and_the_first_time_is_the_first() {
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
        assert_eq!(fill(text, &case(""), "fan", &[]), "pve2: clean fan (1)");
        let key = case("FAN3").faults.into_iter().next().expect("one");
        let again = Returned {
            fault: key,
            times: 3,
            within: Period::hours(720),
            cases: vec![CaseId(4)],
            enough: true,
        };
        assert_eq!(fill(text, &case("FAN3"), "fan", &[again]), "pve2: clean FAN3 (3)");
    }
}
