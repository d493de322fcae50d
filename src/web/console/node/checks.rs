//! The folded tables of a verdict: its checks, and the guests' backups.

use maud::{Html, html};
use pitlane_model::recovery::{LastBackup, RecoverabilityCard};
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use pitlane_model::verdict::{CheckAnswer, VerdictCheck};

use crate::console::formatting;
use crate::console::marks::StatusMark;

/// A collapsed table of all checks, with their counts in the summary line.
pub(crate) fn render_checks_table(checks: &[VerdictCheck]) -> Html {
    let of = |answer: CheckAnswer| checks.iter().filter(|check| check.answer == answer).count();
    let others = [
        (of(CheckAnswer::Warn), "with a warning"),
        (of(CheckAnswer::Block), "failed"),
        (of(CheckAnswer::Unknown), "unknown"),
        (of(CheckAnswer::NotApplicable), "do not apply"),
    ];
    html! {
        details.fold {
            summary { (format_count(of(CheckAnswer::Pass), "check")) " good" @for (n, words) in others { @if n > 0 { ", " (n) " " (words) } } }
            table.stack {
                thead { tr { th scope="col" { "Check" } th scope="col" { "Reading" } th scope="col" { "Age" } } }
                tbody { @for check in checks {
                    @let mark = check_answer_mark(check.answer);
                    tr { th scope="row" { (mark.render_inline(&check.name.to_string())) }
                        td { (check.reading) } td { small { @if let Some(age) = check.age { (age) } } } }
                } }
            }
        }
    }
}

fn check_answer_mark(answer: CheckAnswer) -> StatusMark {
    match answer {
        CheckAnswer::Pass => StatusMark::Good,
        CheckAnswer::Warn => StatusMark::Warning,
        CheckAnswer::Block => StatusMark::Stop,
        CheckAnswer::Unknown => StatusMark::Unknown,
        CheckAnswer::NotApplicable => StatusMark::NotStarted,
    }
}

pub(super) fn count_good_backups(cards: &[RecoverabilityCard]) -> usize {
    cards.iter().filter(|card| matches!(card.backup, LastBackup::Good { .. })).count()
}

pub(super) fn render_backup_table(node: &str, cards: &[RecoverabilityCard], now: Time) -> Html {
    let good = count_good_backups(cards);
    html! {
        details.fold {
            summary { "If " (node) " were lost now: " (good) " of " (format_count(cards.len(), "guest")) @if cards.len() == 1 { " has" } @else { " have" } " a good backup elsewhere" }
            table.stack {
                thead { tr { th scope="col" { "Guest" } th scope="col" { "Last good backup" } th scope="col" { "Replication" } th scope="col" { "Restore" } } }
                tbody { @for card in cards {
                    tr { th scope="row" { (card.name) " " small { (card.guest) } } td { (card.backup) }
                        td { (card.describe_replication()) } td { (card.restore) } }
                } }
            }
            @if let Some(at) = cards.iter().filter_map(|card| card.read_at).min() { p { small { "Read at " (formatting::render_time_and_age(now, at)) "." } } }
        }
    }
}
