//! The one line that says why a round stands still. Its own page and the overview both show it.

use std::collections::BTreeSet;

use super::Round;
use crate::case::{Case, Phase};
use crate::message::{Message, message};
use crate::text::sanitize::join_into_one_line;
use crate::text::words::format_list;
use crate::wait::{AlarmWait, RepairWait, RoundWait, Wait, WorkWait};

/// A longer cause is left to the text below the headline.
const CAUSE_CHARS_MAX: usize = 110;
/// The operating system's words for an error. They stand at the end of long lines.
const SYSTEM_ERRORS: [&str; 6] = [
    "no space left on device",
    "read-only file system",
    "input/output error",
    "cannot allocate memory",
    "disk quota exceeded",
    "temporary failure resolving",
];
const ERROR_WORDS: [&str; 9] = ["e", "error", "fatal", "failed", "cannot", "unable", "denied", "unmet", "refused"];
/// Lines with these words only say that something before them went wrong.
const SUMMARIES: [&str; 2] = ["returned an error code", "errors were encountered"];

impl Round {
    /// The round's case, if its work has begun and needs a person for another reason than a halt or an approval. Failed
    /// health checks count, although they go to a technician.
    pub fn stuck_case<'c>(&self, open_cases: &'c [Case]) -> Option<&'c Case> {
        let case = self.current_case(open_cases)?;
        let is_stuck = match &case.wait {
            _ if matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. }) => false,
            Some(Wait::Round(RoundWait::RoundHalted { .. } | RoundWait::RoundApproval { .. })) => false,
            Some(Wait::Repair(RepairWait::Technician)) => true,
            _ => case.needs_a_person(),
        };
        is_stuck.then_some(case)
    }

    /// What has happened, such as `the update of pve2 failed: no space left on device`. `None` unless the round is halted
    /// or its node is stuck.
    pub fn halt_headline(&self, open_cases: &[Case]) -> Option<Message> {
        if let Some(case) = self.stuck_case(open_cases) {
            return Some(case.describe_stuck_update());
        }
        let halts = self.status.halts();
        if halts.is_empty() || self.status.is_stopping() {
            return None;
        }
        Some(match halts.iter().rfind(|halt| halt.by.is_none()) {
            Some(halt) if halt.why.chars().count() <= CAUSE_CHARS_MAX => {
                message!("the rolling update is halted: {:stored}", join_into_one_line(&halt.why))
            }
            Some(_) => message!("the rolling update is halted"),
            None => {
                let people: BTreeSet<_> = halts.iter().flat_map(|halt| &halt.by).map(ToString::to_string).collect();
                message!("the rolling update is paused by {}", format_list(people))
            }
        })
    }
}

impl Case {
    /// Why the update of this case's node stands still.
    pub fn describe_stuck_update(&self) -> Message {
        let node = &self.node;
        match &self.wait {
            Some(Wait::Alarm(AlarmWait::SecondFailure { what, .. })) => {
                message!("{what:stored} while {node} is out for its update")
            }
            Some(Wait::Work(WorkWait::WorkFailed { why, .. } | WorkWait::UpdateInPlaceFailed { why, .. })) => {
                let cause = self.work.as_ref().and_then(|work| find_cause_in_output(&work.result.lines));
                // A title is cut, which must not leave half a command. So the advice after a semicolon is left out.
                let finding = why.split_once("; ").map_or(why.as_str(), |(finding, _)| finding);
                message!("the update of {node} failed: {:stored}", cause.unwrap_or_else(|| join_into_one_line(finding)))
            }
            Some(Wait::Work(wait @ WorkWait::WentDownInWork { .. })) => message!("{wait}"),
            Some(Wait::Work(WorkWait::NotBackAfterReboot { is_off: true, .. })) => {
                message!("the power is off: {node} has not come back")
            }
            Some(Wait::Work(WorkWait::NotBackAfterReboot { .. })) => message!("{node} has not come back"),
            Some(Wait::Work(WorkWait::RebootIgnored { .. })) => message!("{node} has not rebooted"),
            Some(Wait::Work(WorkWait::WorkHangs { .. })) => message!("the update of {node} takes too long"),
            _ => message!("the update of {node} needs a person"),
        }
    }
}

/// The first line of a job's output that names a cause. It is only shown; no decision depends on it.
fn find_cause_in_output(lines: &[String]) -> Option<String> {
    lines.iter().find_map(|line| {
        let line = join_into_one_line(line.trim());
        let lower = line.to_lowercase();
        if let Some(error) = SYSTEM_ERRORS.into_iter().find(|error| lower.contains(error)) {
            return Some(error.to_owned());
        }
        let has_error_word = lower.split_whitespace().any(|word| ERROR_WORDS.contains(&word.trim_end_matches(':')));
        // A line that ends with a colon announces the cause, which follows in the next one.
        let is_summary = line.ends_with(':') || SUMMARIES.into_iter().any(|summary| lower.contains(summary));
        let is_cause = has_error_word && !is_summary && line.chars().count() <= CAUSE_CHARS_MAX;
        is_cause.then(|| line.trim_start_matches("E: ").trim_end_matches('.').to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_is_the_first_line_that_names_one() {
        let summary = "E: Sub-process /usr/bin/dpkg returned an error code (1)";
        let announcement = "dpkg: error processing archive /var/cache/apt/archives/a.deb (--unpack):";
        for (line, expected) in [
            (" cannot copy extracted data: failed to write (No space left on device)", Some("no space left on device")),
            ("E: Unable to fetch some archives.", Some("Unable to fetch some archives")),
            ("Setting up libgpg-error0:amd64 (1.51-4) ...", None),
        ] {
            let lines = [announcement, line, summary].map(str::to_owned);
            assert_eq!(find_cause_in_output(&lines).as_deref(), expected, "{line}");
        }
    }
}
