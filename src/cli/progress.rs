//! What is shown while a command waits: the story as it goes on, and below it how things stand.

use std::io::IsTerminal;

use indicatif::{ProgressBar, ProgressStyle};
use pitlane_model::case::PhaseName;
use pitlane_model::plain::{one_line, printable};
use pitlane_model::shown::CaseView;

use super::Say;

/// What is waited for has a line of its own: beside the bar 80 columns would cut off the reason.
const GUESTS: &str = "{prefix} [{bar:20}] {pos}/{len} guests\n{wide_msg}";
const PLAIN: &str = "{prefix}\n{wide_msg}";

/// The last lines of a terminal: how far the guests are, and what is waited for. Plain lines elsewhere.
pub struct Bar {
    bar: Option<ProgressBar>,
    say: Say,
}

impl Bar {
    pub fn new(say: Say) -> Self {
        let shown = !say.json && std::io::stderr().is_terminal();
        let bar = shown.then(|| ProgressBar::new(0).with_style(style(PLAIN)));
        // On a terminal that cannot move its cursor a bar shows nothing, and swallows the lines above it.
        Self { bar: bar.filter(|bar| !bar.is_hidden()), say }
    }

    pub fn line(&self, text: &str, json: impl FnOnce() -> serde_json::Value) {
        match &self.bar {
            Some(bar) => bar.println(printable(text)),
            None => self.say.event(text, json),
        }
    }

    pub fn hint(&self, text: &str) {
        match &self.bar {
            Some(bar) => bar.println(printable(text)),
            None => self.say.hint(text),
        }
    }

    pub fn show(&self, view: &CaseView) {
        let Some(bar) = &self.bar else { return };
        let case = &view.case;
        bar.set_message(printable(
            &case.wait.as_ref().map_or_else(String::new, |wait| one_line(&wait.to_string())),
        ));
        match view.progress.filter(|progress| progress.all > 0) {
            Some(progress) => {
                bar.set_length(progress.all as u64);
                bar.set_position(progress.done as u64);
                let draining = case.phase.name() == PhaseName::Draining;
                bar.set_prefix(if draining { "leaving" } else { "going home" });
                bar.set_style(style(GUESTS));
            }
            // Nobody is on the way: a bar would be full or empty, and mean nothing.
            None => {
                bar.set_prefix(case.phase.name().to_string());
                bar.set_style(style(PLAIN));
            }
        }
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}
