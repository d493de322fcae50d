//! The conversation on the job sheet: the operator's answer inside the board, and the forms for writing back.

use maud::{Html, html};
use pitlane_model::api::conversation::{ConversationMessage, ConversationView};
use pitlane_model::case::Case;
use pitlane_model::conversation::{ConversationSide, ProblemKind, WorkDecision};
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;

use super::may_stay_off;
use super::messages::render_messages;
use crate::console::forms::render_idempotency_key_field;
use crate::console::marks::StatusMark;
use crate::console::{formatting, words};
use crate::photos;

/// The most characters of the technician's own words that the board repeats.
const QUOTE_MAX: usize = 200;

pub(crate) struct SheetConversation<'a> {
    /// The sheet's path, below which its forms are posted.
    pub address: &'a str,
    pub case: &'a Case,
    pub view: ConversationView,
    pub takes_photos: bool,
    pub now: Time,
}

impl SheetConversation<'_> {
    pub(crate) fn is_work_held(&self) -> bool {
        self.view.hold.is_some()
    }

    /// The mark and title of the board while the work is held.
    pub(crate) fn board_while_held(&self) -> Option<(StatusMark, &'static str)> {
        self.is_work_held().then(|| match (&self.case.conversation.stopped_by, may_stay_off(self.case)) {
            (Some(_), true) => (StatusMark::Stop, "LEAVE IT OFF"),
            (Some(_), false) => (StatusMark::Stop, "STOP WORKING"),
            (None, _) => (StatusMark::Working, "WAIT FOR THE ANSWER"),
        })
    }

    fn answers(&self) -> impl DoubleEndedIterator<Item = &ConversationMessage> {
        self.view.messages.iter().filter(|message| message.side == ConversationSide::Operator)
    }

    /// Renders what the board quotes: every unread answer, newest first, and the report that still waits. The answer
    /// that stopped the work stays there after it was read.
    pub(crate) fn render_board_quotes(&self) -> Html {
        let decided = self.answers().rfind(|answer| answer.then.is_some());
        let stop = decided.filter(|answer| answer.then == Some(WorkDecision::Stop)).and_then(|answer| answer.number);
        let is_shown = |answer: &&ConversationMessage| answer.read_at.is_none() || answer.number == stop;
        let newest_unread = self.answers().rfind(|answer| answer.read_at.is_none()).and_then(|answer| answer.number);
        html! {
            @for answer in self.answers().rev().filter(is_shown) { (self.render_answer(answer)) }
            @if let Some(report) = self.view.open_messages().rfind(|message| message.report.is_some()) {
                div.said.whole {
                    small { "You reported at " (formatting::render_time(self.now, report.at)) }
                    b { (report.report.map_or("", ProblemKind::label)) @if !report.text.is_empty() { ": " (words::truncate_line(&report.text, QUOTE_MAX)) } }
                    small { "The operator has not decided yet." }
                }
            }
            @if let Some(number) = newest_unread {
                form method="post" action={ (self.address) "/read" } {
                    input type="hidden" name="up_to" value=(number);
                    button.btn.wide { "I have read it" }
                }
            }
        }
    }

    fn render_answer(&self, answer: &ConversationMessage) -> Html {
        let earlier =
            self.view.messages.iter().rfind(|message| message.number.is_some() && message.number < answer.number);
        let question =
            earlier.filter(|message| message.side == ConversationSide::Technician && !message.text.is_empty());
        let text = match answer.then {
            _ if !answer.text.is_empty() => &answer.text,
            Some(WorkDecision::GoOn) => "The work may go on.",
            _ => "Stop the work.",
        };
        html! {
            div.said.whole {
                small {
                    @if answer.then == Some(WorkDecision::GoOn) { "The operator lets the work go on, " }
                    @else if question.is_some() { "The operator answers, " } @else { "The operator writes, " }
                    (formatting::render_time_and_age(self.now, answer.at))
                }
                b { (words::render_lines(text)) }
                @if let Some(question) = question { small { "You asked: “" (words::truncate_line(&question.text, QUOTE_MAX)) "”" } }
            }
        }
    }

    /// Renders the card with the field for a message, and all messages so far.
    pub(crate) fn render_card(&self) -> Html {
        let messages = &self.view.messages;
        let photo_path = format!("{}/photos", self.address);
        let fields = html! {
            label { span.hide { "Your message" } textarea name="text" rows="2" maxlength="2000" required[!self.takes_photos] {} }
        };
        html! {
            section.card.screen {
                div.head { h2 { "Write to the operator" }
                    @if !self.view.photos.is_empty() { small { (format_count(self.view.photos.len(), "photo")) " stored" } } }
                (self.render_message_form(fields, html! { button.btn.main.wide { "Send" } }))
                div.parts #messages { @if !messages.is_empty() {
                    details.fold.rule {
                        summary { @if messages.len() > 1 { "All " } (format_count(messages.len(), "message")) }
                        (render_messages(messages, ConversationSide::Technician, &photo_path, self.now))
                    }
                } }
            }
        }
    }

    /// Renders the forms that stop the work until an operator decides.
    pub(crate) fn render_report_forms(&self) -> Html {
        let reports = [
            (ProblemKind::WrongMachine, "This is the wrong server", "What does its label say?"),
            (ProblemKind::CannotFinish, "I cannot finish", "What is missing?"),
            (ProblemKind::MoreDamage, "I found more damage", "What did you see?"),
        ];
        html! {
            section.card.screen { h2 { "Is something wrong?" }
                @for (problem, summary, question) in reports {
                    @let fields = html! {
                        input type="hidden" name="report" value=(problem.name());
                        label { (question) textarea name="text" rows="2" required maxlength="2000" {} }
                    };
                    details.fold { summary { (summary) }
                        (self.render_message_form(fields, html! { button.btn.wide { "Tell the operator now" } }))
                    }
                }
            }
        }
    }

    /// The photo field comes last, so that the text arrives even if the upload breaks off.
    fn render_message_form(&self, fields: Html, button: Html) -> Html {
        html! {
            form method="post" enctype="multipart/form-data" action={ (self.address) "/message" } {
                (render_idempotency_key_field())
                (fields)
                @if self.takes_photos {
                    label { "Add photos " small.dim { "at most " (photos::SIZE_MAX >> 20) " MB each" }
                        input type="file" name="photo" accept="image/*" multiple; }
                }
                (button)
            }
        }
    }
}
