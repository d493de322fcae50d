//! The stored form of an outage. Released versions store an outage's states as separate fields, and every version must
//! be able to read those records. The state enums are therefore converted to and from these fields.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{
    Failback, FailedAttempts, GuestExecution, GuestOutcome, GuestRecoveryInfo, GuestRestore, NodeAvailability,
    OperatorBackupChoice, Outage, OutageExecution, OutageResponse, PowerOrder, RefutedEvidence, RestorePlan,
    RestoreProgress, RestoreResult,
};
use crate::ids::{CaseId, NodeName, Person};
use crate::revision::LastDecision;
use crate::status_page::maintenance::EtaStatus;
use crate::time::{Period, Time};

/// An outage as it is stored. `seen_off_by` and `proved` are set only if `offline_since` is. `begun_by` and `closed`
/// are set only if `announced` is.
#[derive(Serialize, Deserialize)]
pub(super) struct StoredOutage {
    node: NodeName,
    since: Time,
    offline_since: Option<Time>,
    storages: BTreeSet<String>,
    declared: BTreeSet<String>,
    unpaged_since: Option<Time>,
    seen_at: Time,
    announced: bool,
    case: Option<CaseId>,
    begun_by: Option<Person>,
    seen_off_by: Option<Person>,
    proved: bool,
    lines: Vec<StoredGuestRestore>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    earlier_outcomes: Vec<GuestOutcome>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    backups_requested_at: Option<Time>,
    posted: Vec<(EtaStatus, Time)>,
    over_at: Option<Time>,
    returned_at: Option<Time>,
    closed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    power_order: Option<PowerOrder>,
    #[serde(default, skip_serializing_if = "OutageExecution::is_empty")]
    execution: OutageExecution,
    #[serde(default, skip_serializing_if = "Failback::is_empty")]
    failback: Failback,
    #[serde(default, skip_serializing_if = "RefutedEvidence::is_empty")]
    refuted: RefutedEvidence,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    last_decision: Option<LastDecision>,
}

#[derive(Serialize, Deserialize)]
struct StoredGuestRestore {
    will: GuestRecoveryInfo,
    way: RestorePlan,
    was_ha: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_visitor: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    joined_at: Option<Time>,
    folder: NodeName,
    failed: FailedAttempts,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    chosen_backup: Option<OperatorBackupChoice>,
    forecast: Option<Period>,
    started_at: Option<Time>,
    running_since: Option<Time>,
    end: Option<(RestoreResult, Time)>,
    #[serde(default, skip_serializing_if = "GuestExecution::is_empty")]
    execution: GuestExecution,
}

impl From<StoredOutage> for Outage {
    fn from(stored: StoredOutage) -> Self {
        let availability = match stored.offline_since {
            Some(since) => {
                NodeAvailability::Offline { since, seen_off_by: stored.seen_off_by, proof_journaled: stored.proved }
            }
            None => NodeAvailability::Online,
        };
        let response = match stored.begun_by {
            begun_by if stored.closed => OutageResponse::Closed { begun_by },
            Some(by) => OutageResponse::Begun { by },
            None if stored.announced => OutageResponse::Reported,
            None => OutageResponse::Unreported,
        };
        Self {
            node: stored.node,
            since: stored.since,
            availability,
            storages: stored.storages,
            storages_declared_lost: stored.declared,
            response,
            unpaged_since: stored.unpaged_since,
            seen_at: stored.seen_at,
            case: stored.case,
            lines: stored.lines.into_iter().map(GuestRestore::from).collect(),
            earlier_outcomes: stored.earlier_outcomes,
            backups_requested_at: stored.backups_requested_at,
            published_estimates: stored.posted,
            guests_settled_at: stored.over_at,
            returned_at: stored.returned_at,
            power_order: stored.power_order,
            failback: stored.failback,
            refuted: stored.refuted,
            last_decision: stored.last_decision,
            execution: stored.execution,
        }
    }
}

impl From<Outage> for StoredOutage {
    fn from(outage: Outage) -> Self {
        let (offline_since, seen_off_by, proved) = match outage.availability {
            NodeAvailability::Online => (None, None, false),
            NodeAvailability::Offline { since, seen_off_by, proof_journaled } => {
                (Some(since), seen_off_by, proof_journaled)
            }
        };
        Self {
            node: outage.node,
            since: outage.since,
            offline_since,
            storages: outage.storages,
            declared: outage.storages_declared_lost,
            unpaged_since: outage.unpaged_since,
            seen_at: outage.seen_at,
            announced: outage.response.is_reported(),
            case: outage.case,
            begun_by: outage.response.begun_by().cloned(),
            seen_off_by,
            proved,
            lines: outage.lines.into_iter().map(StoredGuestRestore::from).collect(),
            earlier_outcomes: outage.earlier_outcomes,
            backups_requested_at: outage.backups_requested_at,
            posted: outage.published_estimates,
            over_at: outage.guests_settled_at,
            returned_at: outage.returned_at,
            power_order: outage.power_order,
            failback: outage.failback,
            refuted: outage.refuted,
            last_decision: outage.last_decision,
            execution: outage.execution,
            closed: outage.response.is_closed(),
        }
    }
}

impl From<StoredGuestRestore> for GuestRestore {
    fn from(stored: StoredGuestRestore) -> Self {
        let mut progress = RestoreProgress::unfinished_from_times(stored.started_at, stored.running_since);
        if let Some((result, at)) = stored.end {
            progress.end_with(result, at);
        }
        Self {
            recovery_info: stored.will,
            restore_plan: stored.way,
            was_ha: stored.was_ha,
            is_visitor: stored.is_visitor,
            joined_at: stored.joined_at,
            config_node: stored.folder,
            failed: stored.failed,
            chosen_backup: stored.chosen_backup,
            forecast: stored.forecast,
            execution: stored.execution,
            progress,
        }
    }
}

impl From<GuestRestore> for StoredGuestRestore {
    fn from(restore: GuestRestore) -> Self {
        let progress = restore.progress;
        Self {
            will: restore.recovery_info,
            way: restore.restore_plan,
            was_ha: restore.was_ha,
            is_visitor: restore.is_visitor,
            joined_at: restore.joined_at,
            folder: restore.config_node,
            failed: restore.failed,
            chosen_backup: restore.chosen_backup,
            forecast: restore.forecast,
            execution: restore.execution,
            started_at: progress.started_at(),
            running_since: progress.running_since(),
            end: progress.result().zip(progress.ended_at()),
        }
    }
}

#[cfg(test)]
mod tests;
