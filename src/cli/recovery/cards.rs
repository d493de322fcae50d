//! The table that `pitlane recovery` prints: each guest's recovery time, data loss and last restore test.

use pitlane_model::api::recovery::{GuestCard, RecoveryView};
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::recovery::{CardColour, FindingKind, RecoveryFinding, RestoreTestResult};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{format_count, format_guest_ids, format_list};
use pitlane_model::time::{Period, Time, age_at};

use crate::screen::{render_table, table_with_header};

/// Formats the recovery cards. The remedies come last, so that they do not scroll out of the terminal.
pub(super) fn format_cards(view: &RecoveryView) -> Message {
    let mut rows = table_with_header(["STATUS", "GUEST", "NAME", "NODE", "RECOVERY", "BACK IN", "LOST", "LAST TEST"]);
    for card in &view.cards {
        let back_in = card.back_in.map_or("unknown".to_owned(), |span| span.to_string());
        rows.add_row([
            card.colour.name().to_owned(),
            card.guest.to_string(),
            card.name.clone(),
            card.node.to_string(),
            card.way_back.to_string(),
            append_promise(back_in, card.promised),
            append_promise(format_data_loss(card), card.data_loss.promised),
            format_last_test(card, view.read_at),
        ]);
    }
    let counts = CardColour::ALL
        .map(|colour| message!("{} {}", view.count_cards(colour), colour.name()))
        .iter()
        .join_messages(", ");
    let mut text =
        message!("{}\n{counts}; read {}.\n", render_table(rows), view.read_at.map(Message::from).unwrap_or_default());
    for (colour, finding, ids) in view.findings_with_affected_guests() {
        text += message!(
            "{:<7} {}: {:stored}.\n        {}.\n",
            colour.name(),
            format_guest_ids(&ids),
            join_into_one_line(&finding.text),
            describe_remedy(finding, view)
        );
    }
    text.extend(
        view.outages.iter().map(|(node, headline)| message!("\n{headline}. The plan: [pitlane recovery {node}]\n")),
    );
    let unreported = view.offline_nodes.iter().filter(|node| !view.outages.contains_key(*node));
    text.extend(unreported.map(|node| message!("\n{node} is offline. If it has failed: [pitlane recovery {node}]\n")));
    text
}

/// While a node is offline, advice to build a larger cluster would miss the cause.
fn describe_remedy(finding: &RecoveryFinding, view: &RecoveryView) -> Message {
    if finding.kind.depends_on_other_nodes() && !view.offline_nodes.is_empty() {
        return message!("Look again when {} is back", format_list(&view.offline_nodes));
    }
    finding.remedy.capitalized()
}

fn append_promise(text: String, promised: Option<Period>) -> String {
    match promised {
        Some(promised) => format!("{text} (promised {promised})"),
        None => text,
    }
}

fn format_data_loss(card: &GuestCard) -> String {
    let worst = card.data_loss.worst.filter(|worst| Some(*worst) > card.data_loss.now);
    card.lost.to_string() + &worst.map(|worst| format!(", at worst {worst}")).unwrap_or_default()
}

/// The age counts up to the last reading, like the data loss, so that it does not depend on this machine's clock.
fn format_last_test(card: &GuestCard, read_at: Option<Time>) -> String {
    let overdue = if card.has_finding(FindingKind::TestOverdue) { ", overdue" } else { "" };
    let Some(test) = &card.last_test else { return format!("never{overdue}") };
    let result = match test.result() {
        RestoreTestResult::Answered => "passed",
        RestoreTestResult::BootNotSeen => "boot not seen",
        RestoreTestResult::Failed => "failed",
    };
    let age = match age_at(read_at.unwrap_or(test.at), test.at).as_secs() / 3600 {
        0 => "<1h".to_owned(),
        hours @ 1..48 => format!("{hours}h"),
        hours => format_count((hours / 24) as usize, "day"),
    };
    format!("{result}, {age} ago{overdue}")
}
