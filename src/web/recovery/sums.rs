//! The top of the recovery page: one sentence about all guests, and the sums of recovery time, data loss and restore
//! tests.

use maud::{Html, html};
use pitlane_model::api::recovery::{DataLossOutlook, GuestCard, RecoveryOutlook, RecoveryView};
use pitlane_model::recovery::{CardColour, FindingKind, RestoreTest, RestoreTestResult};
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::{Period, Time};

use crate::console::formatting::{self, format_period};
use crate::console::marks::StatusMark;

/// A group of guests in a sum, with the words that follow their number.
struct Share {
    mark: StatusMark,
    count: usize,
    words: String,
}

pub(super) fn render_recovery_banner(view: &RecoveryView, now: Time) -> Html {
    let [red, yellow, green] = CardColour::ALL.map(|colour| view.count_cards(colour));
    let all = format_count(view.cards.len(), "guest");
    let in_time = view.cards.iter().filter(|card| card.recovery_outlook().is_in_time()).count();
    let unseen =
        view.cards.iter().flat_map(|card| &card.findings).any(|finding| finding.kind == FindingKind::BackupsUnseen);
    let is_untested = !view.cards.is_empty() && view.cards.iter().all(|card| card.last_test.is_none());
    let (mark, calm) = match view.read_at {
        None => (StatusMark::Unknown, true),
        Some(_) if red > 0 => (StatusMark::ActionNeeded, false),
        Some(_) if unseen => (StatusMark::Unknown, false),
        Some(_) if yellow > 0 => (StatusMark::Warning, true),
        Some(_) if is_untested => (StatusMark::Idle, true),
        Some(_) => (StatusMark::Good, true),
    };
    let title = match view.read_at {
        None => "The guests are not read yet".to_owned(),
        Some(_) if view.cards.is_empty() => "There are no guests".to_owned(),
        Some(_) if red + yellow == 0 && is_untested => {
            "Every guest has a way to recover, but none was tested".to_owned()
        }
        Some(_) if red + yellow == 0 => "Every guest can be recovered".to_owned(),
        Some(_) if red > 0 && in_time == view.cards.len() => {
            format!("{red} of {all} could not be recovered as required")
        }
        Some(_) if has_promises(view) => format!("{in_time} of {all} would be back within their promised time"),
        Some(_) => format!("{in_time} of {all} would be back in a known time"),
    };
    let risks = describe_risks(view);
    html! { section class={ "call " (mark.css_class()) @if calm { " calm" } } { (mark.render_icon()) div { h1 { (title) }
        @if let Some(at) = view.read_at { p {
            @if !risks.is_empty() { "If their node failed now, " b { (format_list(&risks)) "." } " " }
            (red) " red, " (yellow) " yellow, " (green) " green."
            @if unseen { " Some backups cannot be read." }
            " Backups and replicas were read " (formatting::format_time_ago(now, at)) "."
        } }
    } } }
}

fn describe_risks(view: &RecoveryView) -> Vec<String> {
    let risks = [
        (with_recovery_outlook(view, RecoveryOutlook::Late).count(), "would be late"),
        (with_recovery_outlook(view, RecoveryOutlook::NoSureWay).count(), "might not come back"),
        (with_loss_outlook(view, DataLossOutlook::TooMuch).count(), "could lose too much data"),
    ];
    risks.into_iter().filter(|(count, _)| *count > 0).map(|(count, words)| format!("{count} {words}")).collect()
}

fn with_recovery_outlook(view: &RecoveryView, outlook: RecoveryOutlook) -> impl Iterator<Item = &GuestCard> {
    view.cards.iter().filter(move |card| card.recovery_outlook() == outlook)
}

fn with_loss_outlook(view: &RecoveryView, outlook: DataLossOutlook) -> impl Iterator<Item = &GuestCard> {
    view.cards.iter().filter(move |card| card.data_loss_outlook() == outlook)
}

fn format_longest(periods: impl Iterator<Item = Period>) -> String {
    format_period(periods.max().unwrap_or_default())
}

fn has_promises(view: &RecoveryView) -> bool {
    view.cards.iter().any(|card| card.promised.is_some())
}

pub(super) fn render_sums(view: &RecoveryView) -> Html {
    html! { @if !view.cards.is_empty() { div.side {
        (render_sum("Recovery time (RTO)", &recovery_time_shares(view)))
        (render_sum("Data loss (RPO)", &data_loss_shares(view)))
        (render_sum("Restore tests", &restore_test_shares(view)))
    } } }
}

fn share(mark: StatusMark, count: usize, words: impl Into<String>) -> Share {
    Share { mark, count, words: words.into() }
}

fn recovery_time_shares(view: &RecoveryView) -> Vec<Share> {
    use RecoveryOutlook::{AsPromised, Late, NoSureWay, NothingPromised, Unknown};
    let count = |outlook| with_recovery_outlook(view, outlook).count();
    let longest = format_longest(with_recovery_outlook(view, NothingPromised).filter_map(|card| card.back_in));
    let delays = with_recovery_outlook(view, Late).filter_map(|card| Some(Period(card.back_in?.0 - card.promised?.0)));
    let mut shares = if has_promises(view) {
        vec![
            share(StatusMark::Good, count(AsPromised), "as promised"),
            share(StatusMark::Idle, count(NothingPromised), format!("with no promise, back within {longest}")),
        ]
    } else if count(NothingPromised) == 0 {
        vec![share(StatusMark::Good, 0, "back in a known time")]
    } else {
        vec![share(StatusMark::Good, count(NothingPromised), format!("back within {longest}"))]
    };
    shares.extend([
        share(StatusMark::Stop, count(Late), format!("late, by up to {}", format_longest(delays))),
        share(StatusMark::Stop, count(NoSureWay), "with no sure recovery"),
        share(StatusMark::Warning, count(Unknown), "with no known time"),
    ]);
    shares
}

/// Where no data loss is promised, the age of a backup or replica is shown without a judgement.
fn data_loss_shares(view: &RecoveryView) -> Vec<Share> {
    use DataLossOutlook::{AsPromised, NothingPromised, TooMuch, Unknown, WholeDisk};
    let count = |outlook| with_loss_outlook(view, outlook).count();
    let losses = |outlook| with_loss_outlook(view, outlook).filter_map(|card| card.data_loss.at_most());
    let lossless = losses(NothingPromised).filter(|loss| loss.0.is_zero()).count();
    let unjudged = format!("would lose up to {}", format_longest(losses(NothingPromised)));
    let mut shares = if view.cards.iter().any(|card| card.data_loss.promised.is_some()) {
        vec![
            share(StatusMark::Good, count(AsPromised), "as promised"),
            share(StatusMark::Idle, count(NothingPromised), "with no promise"),
        ]
    } else {
        vec![
            share(StatusMark::Good, lossless, "would lose no stored data"),
            share(StatusMark::Idle, count(NothingPromised) - lossless, unjudged),
        ]
    };
    shares.extend([
        share(
            StatusMark::Stop,
            count(TooMuch),
            format!("over their promise, with up to {}", format_longest(losses(TooMuch))),
        ),
        share(StatusMark::Stop, count(WholeDisk), "would lose a whole disk"),
        share(StatusMark::Warning, count(Unknown), "not known"),
    ]);
    shares
}

fn restore_test_shares(view: &RecoveryView) -> [Share; 5] {
    let with_result = |result: Option<RestoreTestResult>| {
        view.cards.iter().filter(move |card| card.last_test.as_ref().map(RestoreTest::result) == result)
    };
    let passed = Some(RestoreTestResult::Answered);
    let overdue = with_result(passed).filter(|card| card.has_finding(FindingKind::TestOverdue)).count();
    let good = if view.tests.is_some() { "restored and answered" } else { "restored and booted" };
    [
        share(StatusMark::Good, with_result(passed).count() - overdue, good),
        share(StatusMark::Stop, with_result(Some(RestoreTestResult::Failed)).count(), "failed"),
        share(
            StatusMark::Warning,
            with_result(Some(RestoreTestResult::BootNotSeen)).count(),
            "restored, boot not seen",
        ),
        share(StatusMark::Warning, overdue, "passed too long ago"),
        share(StatusMark::Idle, with_result(None).count(), "never tested"),
    ]
}

/// The first share is the good one. It gives the large number, and the others are listed below the bar.
fn render_sum(title: &str, shares: &[Share]) -> Html {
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
    let mut segments = Vec::new();
    let mut start = 0.0;
    for share in shown {
        let width = 1.0 + free * share.count as f64 / total as f64;
        segments.push((share.mark, start, width));
        start += width + GAP;
    }
    segments
}
