//! The progress display of a waiting command: new journal entries, with the current status below them.

use std::cell::Cell;
use std::io::IsTerminal;

use indicatif::{ProgressBar, ProgressStyle};
use pitlane_model::api::views::{CaseView, JournalLine};
use pitlane_model::case::{CaseEnding, Phase, PhaseName};
use pitlane_model::journal::{JournalEvent, PlanEvent};
use pitlane_model::json::ToJson as _;
use pitlane_model::message::Message;
use pitlane_model::text::sanitize::sanitize_for_terminal;
use pitlane_model::time::Time;
use pitlane_model::wait::{RepairWait, Wait};
use serde_json::json;

use super::progress_lines::{describe_soak, format_progress_line};
use crate::{Printer, screen, show};

/// The layout of the progress bar. The reason for waiting gets its own line, because next to the bar it would be cut
/// off at 80 columns.
const BAR_TEMPLATE: &str = "{prefix} [{bar:20}] {pos}/{len} guests\n{msg}";
const PLAIN_TEMPLATE: &str = "{prefix}\n{msg}";

/// Shows migration progress and the current wait in the last lines of a terminal. Without a terminal it prints plain
/// lines.
pub(crate) struct ProgressDisplay {
    bar: Option<ProgressBar>,
    printer: Printer,
    has_service: bool,
    /// The end of the soak that was last announced.
    announced_soak: Cell<Option<Time>>,
}

impl ProgressDisplay {
    pub(crate) fn new(printer: Printer, has_service: bool) -> Self {
        let shown = !printer.json && std::io::stderr().is_terminal();
        let bar = shown.then(|| ProgressBar::new(0).with_style(bar_style(PLAIN_TEMPLATE)));
        // The bar is hidden if the terminal cannot move its cursor. Do not use it then, because lines printed through a
        // hidden bar are lost.
        Self { bar: bar.filter(|bar| !bar.is_hidden()), printer, has_service, announced_soak: Cell::default() }
    }

    fn print_entry(&self, line: &JournalLine) {
        let text =
            if self.printer.is_interactive() { format_progress_line(line) } else { Some(show::format_log_line(line)) };
        let Some(text) = text else { return };
        match &self.bar {
            Some(bar) => bar.println(sanitize_for_terminal(&text)),
            None => self.printer.print_event(&text, || json!({"event": "story", "line": line.to_json_value()})),
        }
    }

    pub(crate) fn print_hint(&self, text: impl Into<Message>) {
        let text = screen::fit_to_terminal(text.into().trim_end());
        match &self.bar {
            Some(bar) => bar.println(sanitize_for_terminal(&text)),
            None => self.printer.print_hint(text),
        }
    }

    fn announce_soak(&self, view: &CaseView) {
        let Some(Wait::Repair(RepairWait::Soaking { until })) = &view.case.wait else { return };
        if self.printer.is_interactive() && self.announced_soak.replace(Some(*until)) != Some(*until) {
            self.print_hint(describe_soak(&view.case, self.has_service).unwrap_or_default());
        }
    }

    /// Prints the view's journal entries, and shows its state.
    pub(crate) fn show_case(&self, view: &CaseView, is_plan_unseen: bool) {
        // While the plan waits for its approval, the question shows the warnings.
        let is_asked =
            !is_plan_unseen && self.printer.is_interactive() && view.case.phase.name() == PhaseName::Preparing;
        let is_warning = |line: &JournalLine| matches!(line.note.what, JournalEvent::Plan(PlanEvent::Warned { .. }));
        view.story.iter().filter(|line| !(is_asked && is_warning(line))).for_each(|line| self.print_entry(line));
        self.announce_soak(view);
        let Some(bar) = &self.bar else { return };
        let case = &view.case;
        // The person has answered already, or is about to be asked.
        let wait = case.wait.as_ref().filter(|_| !(is_asked && case.needs_approval()));
        let mut status = show::format_running_migrations(view);
        status.extend(wait.map(|wait| wait.message().to_one_line()));
        bar.set_message(sanitize_for_terminal(&screen::fit_to_terminal(status.trim_end())));
        let is_retired = matches!(case.phase, Phase::GivingBack { why: CaseEnding::Retired { .. }, .. });
        let may_move_guests = case.is_open() && !is_retired;
        match view.progress.filter(|progress| may_move_guests && progress.all > 0) {
            Some(progress) => {
                bar.set_length(progress.all as u64);
                bar.set_position(progress.done as u64);
                let draining = case.phase.name() == PhaseName::Draining;
                bar.set_prefix(if draining { "draining" } else { "moving back" });
                bar.set_style(bar_style(BAR_TEMPLATE));
            }
            // No guest is being moved, so a bar would mean nothing.
            None => {
                bar.set_prefix(case.phase_label());
                bar.set_style(bar_style(PLAIN_TEMPLATE));
            }
        }
    }
}

impl Drop for ProgressDisplay {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

fn bar_style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}
