//! A customer's page about one case: the date, the effect on each of their servers, and three possible answers.

use maud::{Html, html};
use pitlane_model::customers::{AnswerChoice, CustomerAnswer, LetterWording};
use pitlane_model::harm::GuestHarm;
use pitlane_model::revision::SubjectFacts;
use pitlane_model::settings::provider::HostingProvider;
use pitlane_model::status_page::maintenance::MaintenanceStage;
use pitlane_model::time::format_timestamp;

use crate::console::StatusMark;
use crate::console::forms::render_revision_field;
use crate::public::PublicLayout;

pub(crate) struct AnswerPage<'a> {
    pub wording: LetterWording<'a>,
    /// The customer's current answer.
    pub answer: Option<&'a CustomerAnswer>,
    pub facts: SubjectFacts,
    pub token: &'a str,
    /// The token of the customer's calendar.
    pub feed: Option<String>,
    /// Set if the customer's answer was rejected. It holds the translation key of the reason, and the text that the
    /// customer typed.
    pub refused: Option<(&'a str, &'a str)>,
}

impl AnswerPage<'_> {
    pub(crate) fn render_page(&self, provider: &HostingProvider) -> Html {
        let LetterWording { letter, language, zone, .. } = self.wording;
        let frame = PublicLayout { provider, language, zone, root: "../" };
        let title = self.wording.title();
        let asks = letter.update.stage == MaintenanceStage::Announced;
        let answer = self.answer.filter(|_| asks && self.refused.is_none());
        let main = html! {
            @if let Some(answer) = answer {
                section.call.calm.ok { (StatusMark::Good.render_icon()) div {
                    h1 { (language.template_for_key("answer.thanks")) }
                    p { b { (self.choice_label(answer.choice)) } ", " (frame.render_moment(answer.at)) }
                    p { (language.template_for_key(&format!("answer.next.{}", answer.choice.name()))) }
                } }
            } @else { div { h1 { (title) } } }
            @if let Some((why, _)) = self.refused { p #refused.card role="alert" { (StatusMark::ActionNeeded.render_inline(language.template_for_key(why))) } }
            @if let Some(newest) = self.answer.filter(|_| asks && self.refused.is_some()) {
                p.card { b { (self.choice_label(newest.choice)) } ", " (frame.render_moment(newest.at)) }
            }
            (self.render_work_details())
            @if answer.is_some() { details.fold.card { summary { (language.template_for_key("answer.change")) } (self.render_choice_form()) } }
            @else if asks { section.card { (self.render_choice_form()) p.dim { (self.wording.describe_no_answer_rule()) } } }
        };
        frame.render_page(&title, main)
    }

    fn render_work_details(&self) -> Html {
        let LetterWording { letter, language, .. } = self.wording;
        let effects: Vec<_> =
            letter.guests.values().filter_map(|guest| Some((guest, self.wording.describe_effect(guest)?))).collect();
        html! {
            section.card {
                p.big { time datetime=(format_timestamp(letter.begins_for_customer())) { (self.wording.describe_start_briefly()) } }
                p.dim { (self.wording.describe_period()) }
                p { (self.wording.introduction()) }
                @if !effects.is_empty() { table.stack {
                    thead { tr { th scope="col" { (language.template_for_key("answer.server")) } th scope="col" { (language.template_for_key("answer.effect")) } } }
                    tbody { @for (guest, effect) in effects {
                        @let mark = if guest.harm == GuestHarm::Nothing { StatusMark::Good } else { StatusMark::ActionNeeded };
                        tr { th scope="row" { (guest.name) } td { (mark.render_inline(&effect)) } }
                    } }
                } }
                div.row {
                    a.btn href={ "../c/" (self.token) "/maintenance.ics" } { (language.template_for_key("answer.calendar")) }
                    @if let Some(feed) = &self.feed { a.btn href={ "../c/" (feed) "/maintenance.ics" } { (language.template_for_key("answer.feed")) } }
                }
            }
        }
    }

    fn render_choice_form(&self) -> Html {
        let language = self.wording.language;
        html! {
            form method="post" {
                input type="hidden" name="question" value=(self.wording.letter.question);
                (render_revision_field(&self.facts))
                fieldset aria-describedby=[self.refused.map(|_| "refused")] {
                    legend.big { (language.template_for_key("answer.question")) }
                    @for choice in AnswerChoice::ALL {
                        label.pick { input type="radio" name="answer" value=(choice.name()) required; span { (self.choice_label(choice)) } }
                    }
                }
                label { (language.template_for_key("answer.text")) input name="text" maxlength=(CustomerAnswer::TEXT_MAX) value=[self.refused.map(|(_, typed)| typed)]; }
                button.btn.main.wide { (language.template_for_key("answer.send")) }
            }
        }
    }

    fn choice_label(&self, choice: AnswerChoice) -> String {
        self.wording.language.render_text(&format!("answer.choice.{}", choice.name()), &[])
    }
}
