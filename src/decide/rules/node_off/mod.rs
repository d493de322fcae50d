//! Whether a guest may be started elsewhere without running twice.

mod evidence;
mod takeovers;

pub(crate) use evidence::{
    collect_power_off_evidence, ensure_node_is_silent, fresh_power_reading, is_awaiting_first_bmc_reading,
    may_run_recovery_commands, name_of_source_proving_power_off, verified_power_state_or_reason,
};
use pitlane_model::observed::PowerState;
use pitlane_model::recovery::{GuestRestore, Outage};
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, Wait};
pub(crate) use takeovers::{
    REPORT_LAG, UptimeFinding, are_all_guests_unstarted, current_takeover, ensure_no_former_node_runs_guest,
    ensure_old_processes_are_gone, ensure_rebooted_since_takeover, judge_uptime, may_run_taken_guests,
    missing_evidence_wait, never_off_wait,
};

use crate::view::{DecisionView, LastReading};

/// Proxmox refuses an ID whose file is on a dead node, so people restore under a free one. Such a copy has appeared
/// since the failure with the guest's name or identity, or was started since with its identity.
pub(crate) fn ensure_not_restored_under_other_id(
    restore: &GuestRestore,
    outage: &Outage,
    view: &DecisionView,
) -> Result<(), Wait> {
    let own = &restore.recovery_info;
    let Some(cluster) = view.seen.pve.first.last_known("no job begins without a fresh guest list") else {
        return Ok(());
    };
    let catalog = view.seen.recovery_catalog.last_known("a guest that is unread is compared by its name");

    for (id, listed) in &cluster.guests {
        let saved = catalog.and_then(|catalog| catalog.guests.get(id));
        let has_identity = saved.is_some_and(|saved| saved.setup.identity.shares_uuid_or_mac_with(&own.setup.identity));
        let is_new = saved.is_none_or(|saved| saved.created_at >= Some(outage.since));
        let was_started =
            listed.power == PowerState::Running && listed.uptime < age_at(view.now, outage.since).as_secs();
        let is_copy = (is_new && (has_identity || listed.name == own.name)) || (was_started && has_identity);

        // Another guest of the same outage is no copy, even if it has the same name.
        if is_copy && *id != own.guest && outage.find_restore(*id).is_none() {
            return Err(
                GuestWait::RestoredUnderOtherId { guest: own.guest, copy: *id, node: listed.node.clone() }.into()
            );
        }
    }
    Ok(())
}
