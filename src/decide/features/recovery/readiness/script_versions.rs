//! Finds out before an outage whether the nodes' scripts would be given a guest. `execution::older_script` has the rule.

use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::recovery::{
    DataState, FindingKind, GuestRecoveryInfo, RecoveryCatalog, RecoveryFinding, RestorePlan,
};
use pitlane_model::text::words::format_list;

use crate::features::recovery::execution::find_setting_to_correct;
use crate::features::recovery::plan::RestorePlanner;

/// The nodes whose script has to be asked for its guards. Known answers are renewed if `is_poll_due`, and dropped if no
/// guest depends on them.
pub fn plan_script_version_reads(catalog: &mut RecoveryCatalog, is_poll_due: bool) -> Vec<NodeName> {
    let cluster = &mut catalog.cluster;
    if !catalog.guests.values().any(may_need_correction) {
        cluster.script_has_guards.clear();
        return Vec::new();
    }
    let online = cluster.nodes.iter().filter(|(_, row)| row.online).map(|(node, _)| node);
    online.filter(|node| is_poll_due || !cluster.script_has_guards.contains_key(*node)).cloned().collect()
}

fn may_need_correction(guest: &GuestRecoveryInfo) -> bool {
    let listed = guest.backups.iter().map(|copy| guest.content_of_listed_backup(copy));
    let unlisted = guest.backup_content(None, DataState::Unknown);
    listed.chain([unlisted]).any(|backup| find_setting_to_correct(&guest.setup, &backup).is_some())
}

/// Every other node in service counts, because the target changes with the free room.
pub(super) fn old_script_finding(planner: &RestorePlanner, plan: &RestorePlan) -> Option<RecoveryFinding> {
    let RestorePlanner { recovery_info: guest, capacity, facts, .. } = *planner;
    // Without the key no script is used, so its version does not matter.
    if !facts.rules.has_restore_key {
        return None;
    }

    let backup = guest.content_of_planned_backup(plan)?;
    let setting = find_setting_to_correct(&guest.setup, &backup)?;

    let nodes_with = |answer: Option<bool>| -> Vec<&NodeName> {
        let targets = facts.nodes.keys().filter(|node| **node != guest.node && capacity.is_in_service(node));
        targets.filter(|node| facts.cluster.script_has_guards.get(*node).copied() == answer).collect()
    };
    let outdated = nodes_with(Some(false));
    let unknown = nodes_with(None);
    let state = if !outdated.is_empty() {
        format!("on {} is too old for that, or missing", format_list(outdated))
    } else if !unknown.is_empty() {
        format!("on {} has not said whether it can do that", format_list(unknown))
    } else {
        return None;
    };

    Some(RecoveryFinding {
        kind: FindingKind::ScriptTooOld,
        text: format!(
            "it may have to be restored by hand: its {setting} has to be corrected after the restore, and \
             pitlane-restore {state}"
        ),
        remedy: message!("install the scripts that [pitlane doctor] asks for"),
    })
}
