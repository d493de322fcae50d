//! Notices guests that stop while their node installs packages.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, PowerState};
use pitlane_model::rounds::InPlaceUpdateEvent;
use pitlane_model::time::age_at;

use super::phases::record_step;
use crate::features::case_context::CaseContext;

/// How long guests are watched after the installation, because Proxmox's list of guests lags behind. A guest that stops
/// later was more likely shut down by its owner.
const WATCHED_AFTER_INSTALLATION: Duration = Duration::from_secs(60);
/// By how much the uptime that one node reports for a guest may lag behind what another node reported.
const UPTIME_LAG_SECS: u64 = 30;

pub(crate) fn running_guests_with_uptimes(cluster: &ClusterSnapshot, node: &NodeName) -> Vec<(GuestId, u64)> {
    let running = cluster.guests_on(node).filter(|(_, guest)| guest.power == PowerState::Running);
    running.map(|(id, guest)| (*id, guest.uptime)).collect()
}

/// Journals each watched guest that is off, or that has run for less time than before. A guest that somebody has
/// migrated or deleted does not count.
pub(super) fn record_stopped_guests(context: &mut CaseContext) {
    let view = context.view;
    let node = context.case.node.clone();
    let is_verifying = matches!(context.case.phase, Phase::Proving { .. });
    // If unknown, what is recorded stays.
    let (Ok(cluster), Some(work)) = (view.cluster(), context.case.work.as_deref_mut()) else { return };
    let is_installation_over = is_verifying || matches!(work.stage, WorkStage::Failed { .. });
    let is_last_poll = is_installation_over && age_at(view.now, work.since) >= WATCHED_AFTER_INSTALLATION;
    let Some(update) = &mut work.in_place_update else { return };

    let mut events = Vec::new();
    update.watched_guests.retain(|(id, uptime_before)| {
        let Some(guest) = cluster.guests.get(id).filter(|guest| guest.node == node) else { return false };
        let runs_again = guest.power == PowerState::Running && has_restarted(*uptime_before, guest.uptime);
        let has_stopped = runs_again || guest.power == PowerState::Stopped;
        if has_stopped {
            events.push(InPlaceUpdateEvent::GuestStopped { guest: *id, name: guest.name.clone(), runs_again });
        }
        !has_stopped && !is_last_poll
    });

    for event in events {
        record_step(context, event);
    }
}

/// Proxmox reports an uptime of zero for a guest whose statistics are missing, so zero proves nothing.
fn has_restarted(uptime_before: u64, uptime: u64) -> bool {
    (1..uptime_before.saturating_sub(UPTIME_LAG_SECS)).contains(&uptime)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_clearly_shorter_uptime_is_a_restart() {
        assert_eq!([5, 0, 990, 1060].map(|uptime| has_restarted(1000, uptime)), [true, false, false, false]);
    }
}
