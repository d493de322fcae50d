//! The top of the recovery page: one sentence about all guests, and the sums of recovery time, data loss and restore
//! tests.

use std::collections::BTreeMap;

use maud::{Markup, html};
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{
    CardColour, DataState, FindingKind, GuestCard, RecoveryView, RestoreMethod, RestoreTest,
};
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Period, Time, age_at};

use crate::console::formatting;
use crate::console::marks::StatusMark;

/// Whether a guest would be back in time if its node failed now.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RecoveryOutlook {
    /// Within the promised time, or nothing was promised.
    InTime,
    Late {
        by_secs: u64,
    },
    TimeUnknown,
    NoSureWay,
}

/// A group of guests in a sum, with the words that follow their number.
struct Share {
    mark: StatusMark,
    count: usize,
    words: String,
}

pub(super) fn recovery_outlook(card: &GuestCard) -> RecoveryOutlook {
    use FindingKind::{CannotStart, CephStops, NoWayBack, QuorumLost};
    let blocked =
        card.findings.iter().any(|finding| matches!(finding.kind, NoWayBack | QuorumLost | CephStops | CannotStart));
    if blocked || card.way_back.obstacle.is_some() || matches!(card.way_back.way, RestoreMethod::None { .. }) {
        return RecoveryOutlook::NoSureWay;
    }
    match (card.back_in, card.promised) {
        (None, _) => RecoveryOutlook::TimeUnknown,
        (Some(needed), Some(promised)) if needed > promised => {
            RecoveryOutlook::Late { by_secs: (needed.0 - promised.0).as_secs() }
        }
        _ => RecoveryOutlook::InTime,
    }
}

pub(super) fn newest_test_by_guest(view: &RecoveryView) -> BTreeMap<GuestId, &RestoreTest> {
    // The list is newest first, and a later entry replaces an earlier one in the map.
    view.trials.iter().rev().map(|test| (test.guest, test)).collect()
}

pub(super) fn render_recovery_banner(view: &RecoveryView, now: Time) -> Markup {
    let [red, yellow, green] = CardColour::ALL.map(|colour| view.count_cards(colour));
    let all = format_count(view.cards.len(), "guest");
    let in_time = view.cards.iter().filter(|card| recovery_outlook(card) == RecoveryOutlook::InTime).count();
    let unseen =
        view.cards.iter().flat_map(|card| &card.findings).any(|finding| finding.kind == FindingKind::BackupsUnseen);
    let (mark, calm) = match view.read_at {
        None => (StatusMark::Unknown, true),
        Some(_) if red > 0 => (StatusMark::ActionNeeded, false),
        Some(_) if unseen => (StatusMark::Unknown, false),
        Some(_) if yellow > 0 => (StatusMark::Warning, true),
        Some(_) => (StatusMark::Good, true),
    };
    let title = match view.read_at {
        None => "The guests are not read yet".to_owned(),
        Some(_) if view.cards.is_empty() => "There are no guests".to_owned(),
        Some(_) if red + yellow == 0 => "Every guest can be recovered".to_owned(),
        Some(_) if red > 0 && in_time == view.cards.len() => {
            format!("{red} of {all} could not be recovered as required")
        }
        Some(_) if has_promises(view) => format!("{in_time} of {all} would be back within their promised time"),
        Some(_) => format!("{in_time} of {all} would be back in a known time"),
    };
    html! { section class={ "call " (mark.css_class()) @if calm { " calm" } } { (mark.render_icon()) div { h1 { (title) }
        @if let Some(at) = view.read_at { p {
            "If their node failed now: " b { (red) " red, " (yellow) " yellow, " (green) " green." }
            @if unseen { " Some backups cannot be read." }
            " Backups and replicas were read " (formatting::format_time_ago(now, at)) "."
        } }
    } } }
}

fn has_promises(view: &RecoveryView) -> bool {
    view.cards.iter().any(|card| card.promised.is_some())
}

pub(super) fn render_sums(view: &RecoveryView, now: Time) -> Markup {
    html! { @if !view.cards.is_empty() { div.side {
        (render_sum("Recovery time (RTO)", &recovery_time_shares(view)))
        (render_sum("Data loss (RPO)", &data_loss_shares(view, now)))
        (render_sum("Restore tests", &restore_test_shares(view)))
    } } }
}

fn share(mark: StatusMark, count: usize, words: impl Into<String>) -> Share {
    Share { mark, count, words: words.into() }
}

fn recovery_time_shares(view: &RecoveryView) -> [Share; 4] {
    let (mut longest, mut latest, mut counts) = (0, 0, [0; 4]);
    for card in &view.cards {
        match recovery_outlook(card) {
            RecoveryOutlook::InTime => {
                counts[0] += 1;
                longest = card.back_in.map_or(0, |needed| needed.0.as_secs()).max(longest);
            }
            RecoveryOutlook::Late { by_secs } => {
                counts[1] += 1;
                latest = by_secs.max(latest);
            }
            RecoveryOutlook::NoSureWay => counts[2] += 1,
            RecoveryOutlook::TimeUnknown => counts[3] += 1,
        }
    }
    let good = match has_promises(view) {
        true => "as promised".to_owned(),
        false if counts[0] == 0 => "back in a known time".to_owned(),
        false => format!("back within {}", formatting::format_rough_duration(longest)),
    };
    [
        share(StatusMark::Good, counts[0], good),
        share(StatusMark::Stop, counts[1], format!("late, by up to {}", formatting::format_rough_duration(latest))),
        share(StatusMark::Stop, counts[2], "with no sure recovery"),
        share(StatusMark::Warning, counts[3], "with no known time"),
    ]
}

/// No data loss is promised anywhere, so the age of a backup or replica is shown without a judgement.
fn data_loss_shares(view: &RecoveryView, now: Time) -> [Share; 4] {
    let (mut oldest, mut counts) = (0, [0; 4]);
    for card in &view.cards {
        match card.way_back.data {
            _ if !card.way_back.without.is_empty() => counts[2] += 1,
            DataState::Whole => counts[0] += 1,
            DataState::AsOf(at) => {
                counts[1] += 1;
                // The cards assume a failure at the last reading, so the sum does, too.
                let lost = Period::rounded_up_to_minutes(age_at(view.read_at.unwrap_or(now), at));
                oldest = lost.0.as_secs().max(oldest);
            }
            DataState::Unknown => counts[3] += 1,
        }
    }
    [
        share(StatusMark::Good, counts[0], "would lose no stored data"),
        share(StatusMark::Idle, counts[1], format!("would lose up to {}", formatting::format_rough_duration(oldest))),
        share(StatusMark::Stop, counts[2], "would lose a whole disk"),
        share(StatusMark::Warning, counts[3], "not known"),
    ]
}

fn restore_test_shares(view: &RecoveryView) -> [Share; 3] {
    let tests = newest_test_by_guest(view);
    let count = |passed: Option<bool>| {
        view.cards.iter().filter(|card| tests.get(&card.guest).map(|test| test.took.is_some()) == passed).count()
    };
    [
        share(StatusMark::Good, count(Some(true)), "restored and booted"),
        share(StatusMark::Stop, count(Some(false)), "failed"),
        share(StatusMark::Idle, count(None), "never tested"),
    ]
}

/// The first share is the good one. It gives the large number, and the others are listed below the bar.
fn render_sum(title: &str, shares: &[Share]) -> Markup {
    let Some((good, others)) = shares.split_first() else { return html! {} };
    let total: usize = shares.iter().map(|share| share.count).sum();
    html! { section.card { h2 { (title) }
        p.big { (good.count) " " small { "of " (total) " " (good.words) } }
        svg.bar aria-hidden="true" { @for (mark, start, width) in bar_segments(shares, total) {
            rect class=(mark.css_class()) x=(format!("{start:.1}%")) width=(format!("{width:.1}%")) height="8" rx="2" {}
        } }
        ul { @for share in others.iter().filter(|share| share.count > 0) {
            li { (share.mark.render_inline(&share.count.to_string())) " " (share.words) }
        } }
    } }
}

/// The start and width of each share in percent. Each gets 1 % in advance, so that one guest in a thousand is seen.
fn bar_segments(shares: &[Share], total: usize) -> Vec<(StatusMark, f64, f64)> {
    const GAP: f64 = 0.7;
    let shown: Vec<&Share> = shares.iter().filter(|share| share.count > 0).collect();
    let free = 100.0 + GAP - (1.0 + GAP) * shown.len() as f64;
    let (mut segments, mut start) = (Vec::new(), 0.0);
    for share in shown {
        let width = 1.0 + free * share.count as f64 / total as f64;
        segments.push((share.mark, start, width));
        start += width + GAP;
    }
    segments
}
