//! The banner of a rolling update that stands still: what has happened, who suffers since when, and the choices.

use maud::{Html, html};
use pitlane_model::case::Case;
use pitlane_model::message::Message;
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::RoundHalt;
use pitlane_model::time::Time;
use pitlane_model::wait::{AlarmWait, Wait, WorkWait};

use super::RoundFacts;
use super::banner::render_banner_with_forms;
use crate::console::marks::StatusMark;
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, messages};
use crate::rounds::cards::render_job_output;

impl RoundFacts<'_> {
    pub(super) fn halted_banner(&self, headline: &Message) -> Html {
        let stuck = self.stuck_case();
        let wait = stuck.and_then(|case| case.wait.as_ref());
        let is_second_failure = matches!(wait, Some(Wait::Alarm(AlarmWait::SecondFailure { .. })));
        let has_failed_node = is_second_failure || !self.list_nodes_with_guests_down().is_empty();
        let mark = if has_failed_node { StatusMark::Stop } else { StatusMark::ActionNeeded };
        let output = stuck.and_then(|case| case.work.as_ref()).filter(|_| !is_second_failure);
        let text = html! {
            p {
                @if let Some(at) = self.halted_since() { "Halted since " (formatting::render_time_and_age(self.now, at)) ". " }
                (self.render_who_suffers())
            }
            @if let Some(wait) = wait.filter(|wait| !is_told_by_headline(wait)) { p { (messages::format_sentence(&wait.message(), self.cluster(), self.now)) "." } }
            @for halt in self.list_untold_halts(headline) { (self.render_halt(halt)) }
            @if let Some(work) = output { (render_job_output(&work.result.lines)) }
            (self.render_customers_to_call())
            (render_who_must_act(self.caller, AccessRight::Operate))
        };
        let choices = self.list_choices();
        let cards = html! { @if !choices.is_empty() { div.under.side {
            @for (position, choice) in choices.iter().enumerate() { (self.render_choice(choice, position == 0)) }
        } } };
        render_banner_with_forms(mark, &messages::format_sentence(headline, self.cluster(), self.now), text, cards)
    }

    pub(super) fn stuck_case(&self) -> Option<&Case> {
        self.round.stuck_case(&self.snapshot.state.cases)
    }

    pub(super) fn halted_since(&self) -> Option<Time> {
        self.round.status.halts().iter().filter_map(|halt| halt.at).min()
    }

    /// The halts that neither the headline nor the stuck node's wait tells.
    fn list_untold_halts(&self, headline: &Message) -> Vec<&RoundHalt> {
        let halts = self.round.status.halts();
        match (self.stuck_case(), halts) {
            (Some(case), _) => halts.iter().filter(|halt| halt.node.as_ref() != Some(&case.node)).collect(),
            (None, [only]) if headline.ends_with(only.why.as_str()) => Vec::new(),
            (None, _) => halts.iter().collect(),
        }
    }

    pub(super) fn render_halt(&self, halt: &RoundHalt) -> Html {
        html! { p {
            b { (messages::format_sentence(&Message::from_stored(&halt.why), self.cluster(), self.now)) }
            @if let Some(at) = halt.at { " " small { (formatting::render_time_and_age(self.now, at)) } }
        } }
    }
}

fn is_told_by_headline(wait: &Wait) -> bool {
    matches!(
        wait,
        Wait::Alarm(AlarmWait::SecondFailure { .. })
            | Wait::Work(
                WorkWait::WorkFailed { .. } | WorkWait::UpdateInPlaceFailed { .. } | WorkWait::WentDownInWork { .. }
            )
    )
}
