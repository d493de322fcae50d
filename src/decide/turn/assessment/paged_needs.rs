//! Lists the needs for which operators were paged.

use pitlane_model::assessment::{Concern, ConcernKind, NextActor};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::message::message;
use pitlane_model::need::{PageCause, PagedNeed};
use pitlane_model::turn_snapshot::TurnSnapshot;

/// Adds each open need, unless a concern about the same matter calls an operator, or the same actor, already.
pub(super) fn add_paged_needs(turn: &TurnSnapshot, concerns: &mut Vec<Concern>) {
    let mut needs: Vec<&PagedNeed> = turn.open_needs().collect();
    needs.sort_by_key(|need| need.cause);

    for need in needs {
        let concern = assess_paged_need(need, turn);
        if !concerns.iter().any(|listed| {
            [NextActor::Operator, concern.actor].contains(&listed.actor) && is_same_matter(listed, &concern)
        }) {
            concerns.push(concern);
        }
    }
}

fn assess_paged_need(need: &PagedNeed, turn: &TurnSnapshot) -> Concern {
    let PagedNeed { headline, detail, node, case, .. } = need.clone();
    let actor = need.actor(&turn.state);
    let kind = match need.cause {
        _ if actor == NextActor::Pitlane => ConcernKind::GuestDown,
        PageCause::LostQuorum | PageCause::Unreadable => ConcernKind::Unreadable,
        PageCause::UpdateDisturbed => ConcernKind::UpdateStuck,
        PageCause::ChannelFails => ConcernKind::ChannelFails,
        PageCause::Outage | PageCause::MayRunTwice => ConcernKind::Overdue,
        _ if case.is_some() => ConcernKind::Overdue,
        _ => ConcernKind::Alert,
    };

    // The node may have come back since the page was written.
    let concern = match need.find_outage(&turn.state).filter(|_| need.cause == PageCause::Outage) {
        Some(outage) => Concern::new(kind, outage.headline(), ""),
        None => Concern::new(kind, headline, message!("{detail:stored}")),
    };
    let page = case.map_or_else(|| need.page.clone(), ConsolePage::Case);
    Concern { actor, since: Some(need.since), node, case, ..concern }.linked_to(page)
}

fn is_same_matter(listed: &Concern, need: &Concern) -> bool {
    let is_same_subject = listed.node == need.node || (need.case.is_some() && listed.case == need.case);
    match need.kind {
        ConcernKind::Unreadable => listed.kind <= ConcernKind::Unreadable,
        ConcernKind::UpdateStuck => matches!(listed.kind, ConcernKind::UpdateStuck | ConcernKind::DownDuringUpdate),
        ConcernKind::Overdue | ConcernKind::GuestDown => is_same_subject && listed.kind <= ConcernKind::UpdateStuck,
        ConcernKind::Alert => listed.kind == ConcernKind::ClusterStopped,
        _ => false,
    }
}
