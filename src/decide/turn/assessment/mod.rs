//! Makes the one assessment of the cluster from what a turn has observed, decided and stored.

mod cluster_stop;
mod fault_before_date;
mod nodes;
mod paged_needs;
mod rounds;

use pitlane_model::assessment::{ClusterAssessment, Concern, ConcernKind, LostQuorum, NextActor};
use pitlane_model::case::Case;
use pitlane_model::message::{JoinMessages, message};
use pitlane_model::need::PageCause;
use pitlane_model::recovery::Outage;
use pitlane_model::text::words::format_count;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::kill_file_remedy;

/// Assesses the cluster after a turn. It needs the stored state with that turn's decision in it.
pub fn assess_cluster(turn: &TurnSnapshot) -> ClusterAssessment {
    if let Some(stop) = turn.state.stop_in_force() {
        let mut concerns = vec![cluster_stop::assess_cluster_stop(stop)];
        concerns.extend(assess_pause(turn));
        paged_needs::add_paged_needs(turn, &mut concerns);
        return ClusterAssessment::from_concerns(concerns, None);
    }

    let lost_quorum = turn.display.lost_quorum.clone();
    let mut concerns = Vec::from_iter(lost_quorum.as_ref().map(LostQuorum::to_concern));
    if let Some(why) = turn.cluster_read_error().filter(|_| lost_quorum.is_none()) {
        let mut concern = Concern::for_unreadable_cluster(&message!("{why}"));
        if turn.open_needs().any(|need| need.cause == PageCause::LostQuorum) {
            concern.detail.push(
                " The cluster had no quorum when it last answered. Do not run pvecm expected before you have seen \
                 every missing node off.",
            );
        }
        concerns.push(Concern { since: turn.observed.blind_since, ..concern });
    }

    concerns.extend(assess_pause(turn));
    for situation in turn.node_situations() {
        let case = turn.state.cases.iter().find(|case| Some(case.id) == situation.case);
        concerns.extend(nodes::assess_node(&situation, case, turn));
    }
    concerns.extend(turn.state.outages.iter().filter_map(assess_unreported_outage));
    rounds::add_round_concerns(turn, &mut concerns);
    paged_needs::add_paged_needs(turn, &mut concerns);

    ClusterAssessment::from_concerns(concerns, lost_quorum)
}

/// The concern of an open case, which may be newer than the turn: the worst that needs an operator, or else the worst.
pub fn assess_case(turn: &TurnSnapshot, case: &Case) -> Option<Concern> {
    let situation = turn.case_situation(case)?;
    let mut concerns = nodes::assess_node(&situation, Some(case), turn);
    paged_needs::add_paged_needs(turn, &mut concerns);
    concerns.extend(turn.display.lost_quorum.as_ref().map(LostQuorum::to_concern));
    let down = turn.display.assessment.concerns.iter().filter(|concern| concern.kind == ConcernKind::DownDuringUpdate);
    concerns.extend(down.cloned());
    let assessment = ClusterAssessment::from_concerns(concerns, None);
    assessment.concerns_of_node(&case.node).min_by_key(|concern| !concern.needs_operator()).cloned()
}

/// Guests get some minutes to start after a reboot before anybody is paged. The cluster is not calm meanwhile.
fn assess_unreported_outage(outage: &Outage) -> Option<Concern> {
    let guests_down = outage.guests_still_down().count();
    if guests_down == 0
        || outage.is_node_offline()
        || outage.is_reported_or_in_recovery()
        || outage.response.is_closed()
    {
        return None;
    }
    let headline = format!("{} of {} may be down", format_count(guests_down, "guest"), outage.node);
    let concern = Concern::new(ConcernKind::GuestDown, headline, "If that lasts a few minutes, you are paged.");
    Some(Concern { actor: NextActor::Pitlane, guests_down, ..concern })
}

fn assess_pause(turn: &TurnSnapshot) -> Option<Concern> {
    let Some(pause) = &turn.state.paused else {
        return turn.observed.kill_file.then(|| {
            let detail = message!("It starts nothing new. To resume: {}", kill_file_remedy(&turn.observed.kill_files));
            Concern::new(ConcernKind::Paused, "pitlane is stopped by its kill file", detail)
        });
    };
    let reasons = pause.list_reasons();
    let reasons: Vec<_> = reasons.iter().map(|one| message!("{} paused it: {}.", one.by, one.reason)).collect();
    let detail = message!("{} It starts nothing new.", reasons.iter().join_messages(" "));
    Some(Concern { since: Some(pause.at), ..Concern::new(ConcernKind::Paused, "pitlane is paused", detail) })
}
