//! Sums up how histories differ from the recorded ones. One reworded sentence can change hundreds of them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::Regex;

static NUMBER: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\d+").expect("a pattern"));

/// How often each line was removed or added, with its numbers masked.
#[derive(Default)]
pub(crate) struct ChangedLines(BTreeMap<String, usize>);

impl ChangedLines {
    pub(crate) fn add_history(&mut self, recorded: &str, actual: &str) {
        let mut surplus: BTreeMap<&str, isize> = BTreeMap::new();
        for (history, step) in [(recorded, -1), (actual, 1)] {
            for line in history.lines() {
                *surplus.entry(line).or_default() += step;
            }
        }
        for (line, count) in surplus.into_iter().filter(|(_, count)| *count != 0) {
            let sign = if count < 0 { '-' } else { '+' };
            *self.0.entry(format!("{sign} {}", NUMBER.replace_all(line, "#"))).or_default() += count.unsigned_abs();
        }
    }

    /// Each distinct line once with its count, the most frequent first.
    pub(crate) fn render_summary(&self) -> String {
        let mut lines: Vec<_> = self.0.iter().collect();
        lines.sort_by_key(|(_, count)| Reverse(**count));
        lines.into_iter().map(|(line, count)| format!("{count:5} {line}\n")).collect()
    }
}

#[test]
fn a_sentence_that_changes_in_many_histories_is_listed_once() {
    let mut changed = ChangedLines::default();
    changed.add_history("0:01 same\n0:02 guest 101 left\n", "0:01 same\n0:02 guest 101 moved\n0:03 new\n");
    changed.add_history("1:15 guest 7 left\n", "1:15 guest 7 moved\n");
    assert_eq!(changed.render_summary(), "    2 + #:# guest # moved\n    2 - #:# guest # left\n    1 + #:# new\n");
}
