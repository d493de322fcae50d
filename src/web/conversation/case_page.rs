//! The conversation on a case's page: the banner with the field for the answer, and the card with all messages.

use maud::{Html, html};
use pitlane_model::api::conversation::{ConversationMessage, ConversationView};
use pitlane_model::case::{Case, Phase};
use pitlane_model::conversation::ConversationSide;
use pitlane_model::node_state::{NodeSituation, OperatorNeed};
use pitlane_model::roles::AccessRight;
use pitlane_model::time::Time;

use super::messages::{render_messages, render_thumbnails};
use super::{has_job_sheet, may_stay_off};
use crate::auth::Caller;
use crate::console::forms::{render_idempotency_key_field, render_revision_field};
use crate::console::marks::StatusMark;
use crate::console::{formatting, roles, words};

/// The most characters of a message in the banner.
const QUOTE_MAX: usize = 200;
const BANNER_PHOTOS_MAX: usize = 3;

pub(crate) struct CaseConversation<'a> {
    pub base_path: &'a str,
    pub caller: &'a Caller,
    pub case: &'a Case,
    pub view: ConversationView,
    pub now: Time,
}

impl CaseConversation<'_> {
    /// The banner's heading; `None` if nobody waits for an operator and the work is not stopped.
    pub(crate) fn banner_title(&self) -> Option<String> {
        match (self.view.open_messages().next(), &self.case.conversation.stopped_by) {
            (Some(message), _) => Some(match (message.report, message.text.is_empty()) {
                (Some(problem), true) => format!("The technician reports {problem}"),
                (None, true) => "The technician has sent a photo".to_owned(),
                (Some(_), false) => format!("The technician asks: “{}”", quote(message)),
                (None, false) => format!("The technician writes: “{}”", quote(message)),
            }),
            (None, Some(by)) if self.view.hold.is_some() => {
                Some(format!("{} has stopped the work on {}", words::truncate_line(by.as_str(), 80), self.case.node))
            }
            (None, _) => None,
        }
    }

    /// Whether the case's own banner is left out. It stays if it has something else to ask of an operator.
    pub(crate) fn replaces_case_banner(&self, situation: Option<&NodeSituation>) -> bool {
        let says_more = |situation: &NodeSituation| {
            situation.failure.is_some() || situation.needs.iter().any(|need| *need != OperatorNeed::Answer)
        };
        self.banner_title().is_some() && !situation.is_some_and(says_more)
    }

    pub(crate) fn render_banner(&self) -> Html {
        let Some(title) = self.banner_title() else { return html! {} };
        let photos: Vec<String> =
            self.view.open_messages().flat_map(|message| message.photos.clone()).take(BANNER_PHOTOS_MAX).collect();
        html! {
            section.call.you {
                (StatusMark::ActionNeeded.render_icon())
                div.whole { h2 { (title) } (self.render_banner_text()) }
                div.row { (render_thumbnails(&photos, &self.photo_path())) }
                @if self.may_answer() { (self.render_answer_form("under")) }
                @if self.may_answer() && self.is_return_interrupted() { (self.render_drain_again_form()) }
            }
        }
    }

    fn is_return_interrupted(&self) -> bool {
        self.view.hold.is_some() && matches!(self.case.phase, Phase::GivingBack { .. })
    }

    fn render_drain_again_form(&self) -> Html {
        html! {
            form.under method="post" action={ (self.base_path) "/drain" } {
                (render_idempotency_key_field())
                input type="hidden" name="node" value=(self.case.node);
                (render_revision_field(&Case::facts_of_node(&self.case.node, Some(self.case))))
                input type="hidden" name="text" value="the work was stopped during the return";
                button.btn { "Plan to drain " (self.case.node) " again" }
            }
        }
    }

    fn render_banner_text(&self) -> Html {
        let node = &self.case.node;
        let mut open = self.view.open_messages();
        let first = open.next();
        html! {
            p {
                @if let Some(message) = first {
                    @if let Some(problem) = message.report { (problem.label()) ", reported at " } @else { "Written at " }
                    (formatting::render_time_and_age(self.now, message.at)) ". "
                }
                @if self.view.hold.is_some() {
                    "The technician waits. " (node) " gets no guests back until "
                    @if self.may_answer() { "you allow it." } @else { "an operator allows it." }
                }
            }
            @for message in open { p { b { (message.report.map_or("Also", |problem| problem.label())) ": " } "“" (quote(message)) "”" } }
            @if self.is_return_interrupted() { p { "The return had begun: guests may be on " (node) ", and HA may bring back its own." } }
            (roles::render_who_must_act(self.caller, AccessRight::Operate))
        }
    }

    fn render_answer_form(&self, css_class: &str) -> Html {
        let action = format!("{}/cases/{}", self.base_path, self.case.id);
        let stop = if may_stay_off(self.case) {
            format!("Send, and keep {} off", self.case.node)
        } else {
            "Send, and stop the work".to_owned()
        };
        let label = if self.view.open_messages().next().is_some() { "Your answer " } else { "Your message " };
        html! {
            form class=[(!css_class.is_empty()).then_some(css_class)] method="post" action={ (action) "/answer" } {
                (render_idempotency_key_field())
                input type="hidden" name="seen" value=(self.view.newest);
                label { (label) small { "shown on top of the sheet" } textarea name="text" rows="2" required maxlength="4000" {} }
                div.row {
                    @if self.view.hold.is_some() {
                        button.btn.main name="then" value="stop" { (stop) }
                        button.btn name="then" value="go-on" { "Send, and let the work go on" }
                    } @else {
                        button.btn.main { "Send" }
                        button.btn name="then" value="stop" { (stop) }
                        @if self.case.conversation.question.is_some() {
                            button.btn formaction={ (action) "/read" } formnovalidate { "It needs no answer" }
                        }
                    }
                }
            }
        }
    }

    pub(crate) fn render_card(&self) -> Html {
        let ConversationView { messages, photos, .. } = &self.view;
        if messages.is_empty() && photos.is_empty() && !has_job_sheet(self.case) {
            return html! {};
        }
        let is_attached = |name: &String| messages.iter().any(|message| message.photos.contains(name));
        let other_photos: Vec<String> = photos.iter().filter(|name| !is_attached(name)).cloned().collect();
        html! {
            section.card {
                div.head { h2 { "Conversation" } small { "the technician sees all of it" } }
                div.parts #messages {
                    @if messages.is_empty() { p.dim { "Nobody has written yet." } }
                    (render_messages(messages, ConversationSide::Operator, &self.photo_path(), self.now))
                    @if !other_photos.is_empty() { div.chips { (render_thumbnails(&other_photos, &self.photo_path())) } }
                }
                @if self.may_answer() && self.banner_title().is_none() {
                    details.fold { summary { "Write to the technician" } (self.render_answer_form("")) }
                }
            }
        }
    }

    fn may_answer(&self) -> bool {
        (has_job_sheet(self.case) || self.view.hold.is_some()) && self.caller.role.has_right(AccessRight::Operate)
    }

    fn photo_path(&self) -> String {
        format!("{}/cases/{}/photos", self.base_path, self.case.id)
    }
}

fn quote(message: &ConversationMessage) -> String {
    words::truncate_line(&message.text, QUOTE_MAX)
}
