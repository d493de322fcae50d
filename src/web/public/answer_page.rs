//! A customer's page about one case: when, what happens to each of their servers, and three answers.

use maud::{Markup, html};
use pitlane_model::customers::{AnswerChoice, CustomerAnswer, Wording};
use pitlane_model::maintenance::{Harm, Stage};
use pitlane_model::public::Provider;
use pitlane_model::time::to_the_second;

use super::Frame;
use crate::console::Mark;

pub struct AnswerPage<'a> {
    pub wording: Wording<'a>,
    /// The one that counts.
    pub answer: Option<&'a CustomerAnswer>,
    pub token: &'a str,
    /// The token of the customer's calendar.
    pub feed: Option<String>,
    /// The key of the text that says why an answer was not taken, and what was typed.
    pub refused: Option<(&'a str, &'a str)>,
}

impl AnswerPage<'_> {
    pub fn render(&self, provider: &Provider) -> Markup {
        let Wording { letter, language, zone, .. } = self.wording;
        let frame = Frame { provider, language, zone, root: "../" };
        let (title, asks) = (self.wording.title(), letter.update.stage == Stage::Announced);
        let answer = self.answer.filter(|_| asks && self.refused.is_none());
        let main = html! {
            @if let Some(answer) = answer {
                section.call.calm.ok { (Mark::Good.icon()) div {
                    h1 { (language.text("answer.thanks")) }
                    p { b { (self.choice(answer.choice)) } ", " (frame.moment(answer.at)) }
                    p { (language.text(&format!("answer.next.{}", answer.choice.name()))) }
                } }
            } @else { div { h1 { (title) } } }
            @if let Some((why, _)) = self.refused { p #refused.card role="alert" { (Mark::Person.say(language.text(why))) } }
            (self.work())
            @if answer.is_some() { details.fold.card { summary { (language.text("answer.change")) } (self.form()) } }
            @else if asks { section.card { (self.form()) p.dim { (self.wording.silence()) } } }
        };
        frame.page(&title, main)
    }

    fn work(&self) -> Markup {
        let Wording { letter, language, .. } = self.wording;
        let effects: Vec<_> =
            letter.guests.values().filter_map(|guest| Some((guest, self.wording.effect(guest)?))).collect();
        html! {
            section.card {
                p.big { time datetime=(to_the_second(letter.update.begins)) { (self.wording.when()) } }
                p { (self.wording.introduction()) }
                @if !effects.is_empty() { table.stack {
                    thead { tr { th scope="col" { (language.text("answer.server")) } th scope="col" { (language.text("answer.effect")) } } }
                    tbody { @for (guest, effect) in effects {
                        @let mark = if guest.harm == Harm::Nothing { Mark::Good } else { Mark::Person };
                        tr { th scope="row" { (guest.name) } td { (mark.say(&effect)) } }
                    } }
                } }
                div.row {
                    a.btn href={ "../c/" (self.token) "/maintenance.ics" } { (language.text("answer.calendar")) }
                    @if let Some(feed) = &self.feed { a.btn href={ "../c/" (feed) "/maintenance.ics" } { (language.text("answer.feed")) } }
                }
            }
        }
    }

    fn form(&self) -> Markup {
        let language = self.wording.language;
        html! {
            form method="post" {
                input type="hidden" name="question" value=(self.wording.letter.question);
                fieldset aria-describedby=[self.refused.map(|_| "refused")] {
                    legend.big { (language.text("answer.question")) }
                    @for choice in AnswerChoice::ALL {
                        label.pick { input type="radio" name="answer" value=(choice.name()) required; span { (self.choice(choice)) } }
                    }
                }
                label { (language.text("answer.text")) input name="text" maxlength=(CustomerAnswer::TEXT_MAX) value=[self.refused.map(|(_, typed)| typed)]; }
                button.btn.main.wide { (language.text("answer.send")) }
            }
        }
    }

    fn choice(&self, choice: AnswerChoice) -> String {
        self.wording.language.say(&format!("answer.choice.{}", choice.name()), &[])
    }
}
