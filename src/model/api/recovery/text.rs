//! Formats recovery plans as plain text for the terminal, for notices and for printing.

use std::fmt;

use super::{GuestExecutionView, GuestRestoreView, RecoveryInstruction, RecoveryPlan, RestoreTestPlan};
use crate::text::sanitize::join_into_one_line;
use crate::text::words::capitalize_first;
use crate::time::format_timestamp;

impl fmt::Display for super::GuestLeftByFailback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "pitlane leaves {} ({}) on {}: {}.", self.guest, self.name, self.node, self.why)
    }
}

impl fmt::Display for RecoveryPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let since = self.since.map(|since| format!(" Since {}.", format_timestamp(since))).unwrap_or_default();
        let case = self.case.map(|case| format!(" Case {case}.")).unwrap_or_default();
        writeln!(f, "{}.{since}{case} As of {}.", self.headline, format_timestamp(self.at))?;
        if !self.witnesses.is_empty() {
            writeln!(f, "\nEvidence that the guests do not run on {}", self.node)?;
        }
        for one in &self.witnesses {
            writeln!(
                f,
                "   {:<16}{}; {}",
                format!("{}: ", one.witness),
                if one.proves { "CONFIRMED" } else { "not enough" },
                join_into_one_line(&one.says)
            )?;
        }
        write_section(f, "First", &self.first)?;
        (1..).zip(&self.lines).try_for_each(|(number, line)| write!(f, "\n{number}. {line}"))?;
        write_section(f, "Failback", &self.home)
    }
}

fn write_section(f: &mut fmt::Formatter<'_>, heading: &str, instructions: &[RecoveryInstruction]) -> fmt::Result {
    if !instructions.is_empty() {
        writeln!(f, "\n{heading}")?;
    }
    instructions.iter().try_for_each(|advice| write!(f, "{advice}"))
}

impl GuestRestoreView {
    /// Describes the restore's duration, end and data loss. For example: `Takes 12m. Back by 2026-08-14T10:00:00Z.
    /// Lost: up to 9h.`
    pub fn describe_times(&self) -> String {
        let open = self.state.is_open();
        let takes = self.takes.filter(|_| open).map(|takes| format!("Takes {takes}. "));
        let verb = if self.was_off { "Moved" } else { "Back" };
        let back =
            self.back_at.map(|at| format!("{verb} {} {}. ", if open { "by" } else { "at" }, format_timestamp(at)));
        format!("{}{}Lost: {}.", takes.unwrap_or_default(), back.unwrap_or_default(), self.lost)
    }
}

impl fmt::Display for GuestRestoreView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let owner = self.owner.as_ref().map(|owner| format!(" of {owner}")).unwrap_or_default();
        writeln!(
            f,
            "[{}] {} ({}){owner}: {}. {}",
            self.state.name(),
            self.guest,
            self.name,
            join_into_one_line(&self.way),
            self.describe_times()
        )?;
        self.notes.iter().try_for_each(|note| writeln!(f, "   {}.", capitalize_first(&join_into_one_line(note))))?;
        self.execution.iter().try_for_each(|execution| writeln!(f, "   {execution}"))?;
        if let Some(GuestExecutionView::Failed { lines, has_next_copy, lacks_room, .. }) = &self.execution {
            lines.iter().try_for_each(|line| writeln!(f, "   | {line}"))?;
            writeln!(f, "   To try again: pitlane recovery retry {}", self.guest)?;
            if *lacks_room {
                writeln!(
                    f,
                    "   To restore the same backup elsewhere: pitlane recovery failed {} --reason WHY",
                    self.guest
                )?;
            }
            if *has_next_copy {
                writeln!(
                    f,
                    "   To use the next backup or replica: pitlane recovery failed {} --reason WHY",
                    self.guest
                )?;
            }
        }
        self.todo.iter().try_for_each(|todo| write!(f, "{todo}"))
    }
}

impl fmt::Display for RecoveryInstruction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "   {}", join_into_one_line(&self.text))?;
        self.commands.iter().try_for_each(|line| writeln!(f, "      {line}"))
    }
}

impl fmt::Display for RestoreTestPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Restore test of {} ({}).", self.guest, self.name)?;
        self.steps.iter().try_for_each(|step| write!(f, "{step}"))
    }
}
