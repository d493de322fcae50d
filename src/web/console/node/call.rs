//! The one banner of a node's page: the worst concern that is about the node or the whole cluster, and its worst part.

use maud::{Html, html};
use pitlane_model::assessment::{Concern, ConcernKind};
use pitlane_model::console_page::ConsolePage;

use super::NodePage;
use crate::console::hardware::{WorstPart, describe_worst_part};
use crate::console::marks::StatusMark;
use crate::console::overview_banner::mark_of_concern;
use crate::console::{concern_list, formatting, messages, paused, tiles, words};

pub(super) struct NodeCall {
    pub title: String,
    pub markup: Html,
}

impl NodePage<'_> {
    /// `None` for a node without a fault and without a concern.
    pub(super) fn choose_call(&self) -> Option<NodeCall> {
        let part = describe_worst_part(&self.hardware).or_else(|| self.describe_firing_alert());
        let mut concerns = self
            .assessment
            .concerns
            .iter()
            .filter(|concern| concern.node.as_ref() == Some(self.node) || tiles::is_blindness(concern.kind));
        let concern = concerns.next();
        let pause_banner = paused::render_paused_banner(self.base_path, self.caller, self.last_turn, self.now);
        let is_pause_worst = concern.is_none_or(|concern| concern.kind > ConcernKind::Paused);
        if is_pause_worst && let Some(markup) = pause_banner {
            return Some(NodeCall { title: format!("{}: pitlane is paused", self.node), markup });
        }
        match (concern, part) {
            (Some(concern), part) => Some(self.tell_concern(concern, part)),
            (None, Some(WorstPart { name, state, text })) => {
                let title = format!("{name} of {} {state}", self.node);
                Some(new_call(StatusMark::Warning, title, &html! { p { (text) } }, None))
            }
            (None, None) => None,
        }
    }

    fn describe_firing_alert(&self) -> Option<WorstPart> {
        let fault = tiles::find_firing_fault(self.summary.as_ref()?)?;
        let text = html! { "Its alert has fired since " (formatting::render_time_and_age(self.now, fault.at)) ". " };
        Some(WorstPart { name: words::to_sentence(&fault.what, 200), state: "has a fault", text })
    }

    fn tell_concern(&self, concern: &Concern, part: Option<WorstPart>) -> NodeCall {
        let headline = concern_list::address_headline(concern, self.caller);
        // An outage matters more than a part, and the other two kinds name their part themselves.
        let stands_alone = concern.kind.is_outage()
            || tiles::is_blindness(concern.kind)
            || matches!(concern.kind, ConcernKind::FaultBeforeDate | ConcernKind::Alert);
        let part = part.filter(|_| !stands_alone);
        let mark = match mark_of_concern(concern) {
            StatusMark::Idle if part.is_some() => StatusMark::Warning,
            mark => mark,
        };
        let cluster = self.last_turn.observed.pve.first.last_value();
        let text = html! { p {
            @if let Some(part) = &part { (part.text) }
            @else {
                @if let Some(case) = self.case.filter(|_| !stands_alone) { (words::to_sentence(&words::describe_case_reason(case), 200)) ". " }
                @if let Some(since) = concern.since { "Since " (formatting::render_time_and_age(self.now, since)) ". " }
            }
            (messages::format_sentence(&concern.detail, cluster, self.now))
        } };
        let title = match part {
            Some(WorstPart { name, state, .. }) => format!("{name} {state}. {headline}"),
            None => headline,
        };
        // The page of an alert is this one.
        let leads_elsewhere = concern.main_choice().is_some_and(|choice| !matches!(choice.page, ConsolePage::Node(_)));
        let button = concern_list::render_choice_button(self.base_path, concern, self.caller, concern.needs_operator());
        new_call(mark, title, &text, leads_elsewhere.then_some(button))
    }
}

fn new_call(mark: StatusMark, title: String, text: &Html, button: Option<Html>) -> NodeCall {
    let markup = html! { section class={ "call " (mark.css_class()) @if mark == StatusMark::Idle { " calm" } } {
        (mark.render_icon())
        div { h2 { (title) } (text) }
        @if let Some(button) = button { div.row { (button) } }
    } };
    NodeCall { title, markup }
}
