//! Renders the list of messages, which the case page and the job sheet share.

use maud::{Html, html};
use pitlane_model::api::conversation::ConversationMessage;
use pitlane_model::conversation::{ConversationSide, SHEET_USER, WorkDecision};
use pitlane_model::time::Time;

use crate::console::{formatting, words};

/// The most messages on a page; `pitlane conversation` prints all.
const MESSAGES_SHOWN: usize = 100;

/// Renders the messages for one side. `photo_path` is the path below which that side gets the photos.
pub(super) fn render_messages(
    messages: &[ConversationMessage],
    reader: ConversationSide,
    photo_path: &str,
    now: Time,
) -> Html {
    let left_out = messages.len().saturating_sub(MESSAGES_SHOWN);
    html! {
        @if left_out > 0 { p.dim { "Only the newest " (MESSAGES_SHOWN) " messages are shown." } }
        @if !messages.is_empty() { ol.story { @for message in &messages[left_out..] {
            li { (formatting::render_time(now, message.at)) div {
                b { (author_label(message, reader)) } " " (render_message_status(message, reader, now))
                @if !message.text.is_empty() { p.whole { (words::render_lines(&message.text)) } }
                @if !message.photos.is_empty() { div.chips { (render_thumbnails(&message.photos, photo_path)) } }
            } }
        } } }
    }
}

/// The job sheet needs no sign-in, so it shows no operator's name.
fn author_label(message: &ConversationMessage, reader: ConversationSide) -> String {
    match (reader, message.side, message.by.as_str() == SHEET_USER) {
        (ConversationSide::Technician, ConversationSide::Operator, _) => "Operator".to_owned(),
        (ConversationSide::Technician, _, true) => "You".to_owned(),
        (ConversationSide::Technician, _, false) | (ConversationSide::Operator, _, true) => "Technician".to_owned(),
        (ConversationSide::Operator, _, false) => words::truncate_line(message.by.as_str(), 80),
    }
}

fn render_message_status(message: &ConversationMessage, reader: ConversationSide, now: Time) -> Html {
    let label = message.report.map(|problem| problem.label()).or(message.then.map(|decision| match decision {
        WorkDecision::Stop => "Stops the work",
        WorkDecision::GoOn => "Lets the work go on",
    }));
    html! {
        @if let Some(label) = label { small { (label) "." } " " }
        @if message.open { small.say.you { "not answered yet" } }
        @else if message.side == reader && message.number.is_some() {
            @if let Some(at) = message.read_at { small { "read at " (formatting::render_time(now, at)) } }
            @else if reader == ConversationSide::Operator { small.say.you { "not read yet" } }
        }
    }
}

pub(super) fn render_thumbnails(names: &[String], photo_path: &str) -> Html {
    html! { @for name in names {
        @let address = format!("{photo_path}/{name}");
        a href=(address) { img.photo.thumb src=(address) alt={ "Photo " (name) } loading="lazy"; }
    } }
}
