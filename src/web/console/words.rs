//! What a case is about, what it waits for and what it holds, in words.

use maud::{Markup, html};
use pitlane_model::case::{Case, Origin};
use pitlane_model::ids::GuestId;
use pitlane_model::note::Noted;
use pitlane_model::observed::Opinion;
use pitlane_model::owed::Whereabouts;
use pitlane_model::plain::one_line;
use pitlane_model::shown::{OwedView, StoryLine};
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;
use pitlane_model::words::{count, list};

use super::when;

/// Characters of a person's reason in a list.
const REASON_MAX: usize = 160;
/// Characters of what pitlane tells.
const TOLD_MAX: usize = 600;

/// `fan FAN3 and fan FAN4`, or why a person asked.
pub fn subject(case: &Case) -> String {
    match &case.origin {
        Origin::Person { reason, .. } if !reason.trim().is_empty() => short(reason, REASON_MAX),
        _ if case.faults.is_empty() => "maintenance".to_owned(),
        _ => list(case.faults.iter().map(|fault| one_line(&format!("{} {}", fault.class, fault.component)))),
    }
}

/// One line of a stranger's text, cut where it gets long.
pub fn short(text: &str, max: usize) -> String {
    let line = one_line(text);
    match line.char_indices().nth(max) {
        Some((end, _)) => format!("{}…", line[..end].trim_end()),
        None => line,
    }
}

/// What a remedy may begin with, and is spelt in small letters.
const COMMANDS: [&str; 7] = ["pitlane", "ceph", "chronyc", "ha-manager", "pct", "qm", "systemctl"];

/// With a capital, as a line of its own begins. A name or a command stays as it is spelt.
pub fn sentence(text: &str, max: usize) -> String {
    let line = short(text, max);
    let first = line.split(' ').next().unwrap_or_default();
    let name = COMMANDS.contains(&first) || first.chars().any(|c| !c.is_ascii_lowercase());
    match line.chars().next().filter(|_| !name) {
        Some(letter) => letter.to_uppercase().chain(line.chars().skip(1)).collect(),
        None => line,
    }
}

/// A guest's name, or its number where nobody knows it.
pub fn guest(id: GuestId, cluster: Option<&Opinion>) -> String {
    let known = cluster.and_then(|cluster| cluster.guests.get(&id));
    known.map_or_else(|| format!("guest {id}"), |guest| one_line(&guest.name))
}

/// The same text with the names of the guests that it means by their numbers: `container 405 (cache4)`, `guests 4 (a) and 5 (b)`.
pub fn with_names(text: &str, cluster: Option<&Opinion>) -> String {
    let Some(cluster) = cluster else { return text.to_owned() };
    let mut guests = false;
    let mut words = Vec::new();
    for word in text.split(' ') {
        let digits = word.trim_end_matches([',', ';', '.', ':']);
        let number = digits.parse().ok().map(GuestId);
        let guest = number.filter(|_| guests).and_then(|id| cluster.guests.get(&id));
        words.push(match guest {
            Some(guest) => format!("{digits} ({}){}", one_line(&guest.name), &word[digits.len()..]),
            None => word.to_owned(),
        });
        guests = matches!(word, "guest" | "guests" | "container" | "containers")
            || guests && (number.is_some() || word == "and");
    }
    words.join(" ")
}

/// A text of the journal or of a verdict, as people read it: with names, clocks and spans, and a capital at its beginning.
pub fn told(text: &str, cluster: Option<&Opinion>, now: Time) -> String {
    when::in_text(now, &sentence(&with_names(text, cluster), TOLD_MAX))
}

/// A line of the journal. What a person wrote stays as it was written.
pub fn line(line: &StoryLine, now: Time) -> String {
    use Noted::*;
    let persons = matches!(
        line.note.what,
        Remark { .. }
            | Calls { .. }
            | ClaimedDone { .. }
            | PersonOpened { .. }
            | PersonJoined { .. }
            | PartAccepted { .. }
            | Cancelled { .. }
            | CalledOffHalfway { .. }
            | CalledOffProving { .. }
    );
    if persons { line.text.clone() } else { when::in_text(now, &line.text) }
}

/// What is in the way, and what a person can do about it; nothing, where it passes by itself.
pub fn remedy(wait: &Wait, case: Option<&Case>) -> String {
    let remedy = match wait {
        Wait::CustomersObject { .. } | Wait::CustomersSilent { .. } => {
            "call them: the case lists them under “Letters and answers”".to_owned()
        }
        Wait::CustomersNotAsked { .. } | Wait::DateMissed { .. } => {
            "choose a date on the page of the case".to_owned()
        }
        _ => case.map_or_else(|| wait.remedy(), |case| wait.remedy_for(case.id)),
    };
    if remedy.starts_with("nothing") { String::new() } else { sentence(&remedy, TOLD_MAX) }
}

/// What was taken from the cluster for these cases.
pub fn held(cases: &[Case], now: Time) -> Markup {
    let lines: Vec<Markup> = cases.iter().flat_map(|case| held_by(case, now)).collect();
    html! {
        @if lines.is_empty() { p.dim { "Nothing is held." } }
        @else { ul.list { @for line in &lines { li { (line) } } } }
    }
}

fn held_by(case: &Case, now: Time) -> Vec<Markup> {
    let owed = &case.owed;
    let since = |at: Time| html! { br; small { "since " (when::since(now, at)) } };
    let mut lines = Vec::new();
    if let Some((host, debt)) = &owed.noout {
        lines.push(html! { b { "noout" } " for " (host) (since(debt.since)) });
    }
    if let Some(debt) = &owed.maintenance {
        lines.push(html! { b { "HA maintenance" } " of " (case.node) (since(debt.since)) });
    }
    let off = owed.away().filter(|(_, debt)| matches!(debt.at, Whereabouts::ShutDown)).count();
    let aboard = |at: &Whereabouts| matches!(at, Whereabouts::Aboard | Whereabouts::Leaving { .. });
    let away = owed.away().filter(|(_, debt)| !aboard(&debt.at)).count() - off;
    if away > 0 {
        lines.push(html! { b { (count(away, "guest")) } " of " (case.node) " away from home" });
    }
    if off > 0 {
        lines.push(html! { b { (count(off, "guest")) } " of " (case.node) " shut down" });
    }
    if let Some(order) = &owed.work_order {
        let ticket = order.ticket.as_ref().map(|ticket| one_line(&ticket.to_string())).unwrap_or_default();
        lines.push(html! { b { "Work order" } " " (ticket) (since(order.since)) });
    }
    if !owed.locate.is_empty() {
        lines.push(html! { b { "Locate LED" } " of " (case.node) " is lit" });
    }
    if let Some(silence) = owed.silence.as_ref().filter(|silence| !silence.left) {
        lines.push(
            html! { b { "A silence" } " for " (case.node) " until " (when::clock(now, silence.until)) },
        );
    }
    lines
}

/// The shell that gives it back, folded away.
pub fn without_pitlane(cases: &[Case]) -> Markup {
    let shell: Vec<String> = cases.iter().filter_map(OwedView::of).flat_map(|owed| owed.shell).collect();
    html! {
        @if !shell.is_empty() {
            details.fold { summary { "Give it back without pitlane" } pre tabindex="0" { (shell.join("\n")) } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_is_cut_between_letters() {
        assert_eq!(short("ä\nb", 9), "ä b");
        assert_eq!(short("ääää", 2), "ää…");
        assert_eq!(sentence("already out: pve2", 99), "Already out: pve2");
        assert_eq!(sentence("pve2 is out", 99), "pve2 is out");
    }
}
