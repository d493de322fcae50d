//! The progress display of a waiting command: new journal entries, with the current status below them.

use std::io::IsTerminal;

use indicatif::{ProgressBar, ProgressStyle};
use pitlane_model::api::views::CaseView;
use pitlane_model::case::PhaseName;
use pitlane_model::text::sanitize::{join_into_one_line, sanitize_for_terminal};

use super::{Printer, screen};

/// The layout of the progress bar. The reason for waiting gets its own line, because next to the bar it would be cut
/// off at 80 columns.
const BAR_TEMPLATE: &str = "{prefix} [{bar:20}] {pos}/{len} guests\n{wide_msg}";
const PLAIN_TEMPLATE: &str = "{prefix}\n{wide_msg}";

/// Shows migration progress and the current wait in the last lines of a terminal. Without a terminal it prints plain
/// lines.
pub(crate) struct ProgressDisplay {
    bar: Option<ProgressBar>,
    printer: Printer,
}

impl ProgressDisplay {
    pub(crate) fn new(printer: Printer) -> Self {
        let shown = !printer.json && std::io::stderr().is_terminal();
        let bar = shown.then(|| ProgressBar::new(0).with_style(bar_style(PLAIN_TEMPLATE)));
        // The bar is hidden if the terminal cannot move its cursor. Do not use it then, because lines printed through a
        // hidden bar are lost.
        Self { bar: bar.filter(|bar| !bar.is_hidden()), printer }
    }

    pub(crate) fn print_event(&self, text: &str, json: impl FnOnce() -> serde_json::Value) {
        match &self.bar {
            Some(bar) => bar.println(sanitize_for_terminal(text)),
            None => self.printer.print_event(text, json),
        }
    }

    pub(crate) fn print_hint(&self, text: &str) {
        let text = &screen::fit_to_terminal(text.trim_end());
        match &self.bar {
            Some(bar) => bar.println(sanitize_for_terminal(text)),
            None => self.printer.print_hint(text),
        }
    }

    pub(crate) fn show_case(&self, view: &CaseView) {
        let Some(bar) = &self.bar else { return };
        let case = &view.case;
        bar.set_message(sanitize_for_terminal(
            &case
                .wait
                .as_ref()
                .map_or_else(String::new, |wait| screen::localize_times(&join_into_one_line(&wait.to_string()))),
        ));
        match view.progress.filter(|progress| progress.all > 0) {
            Some(progress) => {
                bar.set_length(progress.all as u64);
                bar.set_position(progress.done as u64);
                let draining = case.phase.name() == PhaseName::Draining;
                bar.set_prefix(if draining { "leaving" } else { "moving back" });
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
