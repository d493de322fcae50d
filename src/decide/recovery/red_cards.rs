//! One page for all cards that have turned red. A finding pages again only after it was mended for a week.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::record::Record as _;
use pitlane_model::recovery::{CardCounts, Colour, GuestCard, RecoveryView, Will, Wills};
use pitlane_model::rules::Mode;
use pitlane_model::state::Decision;
use pitlane_model::time::{Time, age};

use super::cards;
use super::facts::Facts;
use crate::notices;
use crate::view::View;

/// Longer than any schedule that makes a copy late each day or week.
const MENDED_FOR: Duration = Duration::from_secs(8 * 24 * 3600);
/// A replication job that failed while its target was out tries again within half an hour.
const SETTLES: Duration = Duration::from_secs(3600);

pub fn page(wills: &mut Wills, view: &View, out: &mut Decision) {
    let all = cards::of(None, &Facts::new(wills, view));
    let mut counts = CardCounts { read_at: wills.cluster.read_at, cards: BTreeMap::new() };
    all.iter().for_each(|card| *counts.cards.entry(card.colour).or_default() += 1);
    out.records.extend((counts != view.state.card_counts).then(|| counts.put()));

    // What only the journal was told is sent once it can be.
    let pages = view.rules.mode != Mode::Observe && !view.rules.notify.page.is_empty();
    if !std::mem::replace(&mut wills.cluster.pages, pages) && pages {
        wills.guests.values_mut().for_each(|will| will.paged.clear());
    }
    let (disturbed, mut news) = (disturbed(view), RecoveryView::default());
    let down: Vec<_> =
        view.state.outages.iter().flat_map(|outage| outage.down()).map(|line| line.will.guest).collect();
    for mut card in all {
        let Some(will) = wills.guests.get_mut(&card.guest).filter(|will| !down.contains(&will.guest)) else {
            continue;
        };
        // Its replication is held on purpose until its way home.
        let disturbed = disturbed || view.state.in_outage(will.guest);
        card.findings.retain(|finding| {
            let passing =
                disturbed && finding.kind.depends_on_other_nodes() && !will.paged.contains_key(&finding.kind);
            card.colour == Colour::Red && finding.kind.is_red() && !passing
        });
        keep_new(&mut card, will, view.now);
        news.cards.extend((!card.findings.is_empty()).then_some(card));
    }
    notices::recovery::red_cards(&news, view, out);
}

/// A node is out, or was a moment ago. People know of that by other means.
fn disturbed(view: &View) -> bool {
    view.state.cases.iter().any(|case| case.holds_the_node())
        || view.state.past.iter().any(|case| age(view.now, case.closed_at) < SETTLES)
        || view.state.outages.iter().any(|outage| !outage.closed && outage.cause_lasts())
}

/// Leaves the findings that people were not told of, and remembers them.
fn keep_new(card: &mut GuestCard, will: &mut Will, now: Time) {
    will.red_since = will.red_since.or(Some(now)).filter(|_| !card.findings.is_empty());
    will.paged.retain(|_, mended| age(now, *mended.get_or_insert(now)) < MENDED_FOR);
    card.findings.retain(|finding| will.paged.insert(finding.kind, None).is_none());
}
