//! What the reader of a guide answers at the terminal.

use super::{WITH_PROMETHEUS, WITH_THE_MONITOR};

/// The beginnings of questions, with what a site that sets up repairs types. Enter takes the others.
const FOR_REPAIRS: [(&str, &str); 3] = [
    ("Mail relay", "mail.example.org"),
    ("Who gets the tickets", "hands@example.org"),
    ("Name or address of this host", "watch1.example.org"),
];
const FOR_PROMETHEUS: [(&str, &str); 1] = [("Prometheus", "monitor")];
const FOR_OTHER_PAGES: [(&str, &str); 3] =
    [("Mail relay", "none"), ("Set up automatic repairs?", "n"), ("Replace your copy", "n")];

pub(super) fn answer(page: &str, question: &str) -> String {
    let answers = match page {
        WITH_THE_MONITOR => FOR_REPAIRS.to_vec(),
        WITH_PROMETHEUS => [&FOR_REPAIRS[..], &FOR_PROMETHEUS].concat(),
        _ => FOR_OTHER_PAGES.to_vec(),
    };
    let typed = answers.into_iter().find(|(beginning, _)| question.starts_with(beginning));
    let needs_yes = question.contains("[y");
    typed.map_or(if needs_yes { "y" } else { "" }, |(_, answer)| answer).to_owned()
}
