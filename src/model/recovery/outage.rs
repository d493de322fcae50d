//! An outage: guests are down because their node or their storage has failed. It holds their recovery plan.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::stored_outage::StoredOutage;
use super::{
    DataState, Failback, FailedAttempts, GuestExecution, GuestRecoveryInfo, NodeAvailability, OperatorBackupChoice,
    OutageExecution, OutageResponse, PowerOrder, RecoveryLosses, RestoreMethod, RestorePlan, RestoreProgress,
};
use crate::ids::{CaseId, GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::observed::ClusterSnapshot;
use crate::record::Record;
use crate::revision::LastDecision;
use crate::status_page::maintenance::EtaStatus;
use crate::text::words::{format_count, format_list};
use crate::time::{Period, Time, age_at};

/// An outage of one node or its storage. `decide` keeps this record from the first observation until the guests are
/// back on their home node (the failback). The outcome for each guest remains in the journal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredOutage", into = "StoredOutage")]
pub struct Outage {
    pub node: NodeName,
    pub since: Time,
    pub availability: NodeAvailability,
    /// The storages of the node's guests that the node cannot use.
    pub storages: BTreeSet<String>,
    /// The storages that an operator declared lost. They count as lost even if Proxmox lists them as working.
    pub storages_declared_lost: BTreeSet<String>,
    pub response: OutageResponse,
    /// When a failure was first seen for which nobody has been paged yet.
    pub unpaged_since: Option<Time>,
    /// When the outage was last observed, accurate to a few minutes.
    pub seen_at: Time,
    /// The case that holds the journal and the letters of the outage. It may be closed.
    pub case: Option<CaseId>,
    pub lines: Vec<GuestRestore>,
    /// The finished recoveries of guests that a later failure has hit again. Their downtimes still count.
    pub earlier_outcomes: Vec<GuestOutcome>,
    /// When this outage requested a new reading of the backups. Restores that depend on backups wait for that reading.
    pub backups_requested_at: Option<Time>,
    /// The end estimates published on the status page, oldest first.
    pub published_estimates: Vec<(EtaStatus, Time)>,
    /// Since when all guests that were running before the outage have been recovered or skipped.
    pub guests_settled_at: Option<Time>,
    /// Since when the node and its storage have been working again.
    pub returned_at: Option<Time>,
    /// The latest order to switch the node through its BMC.
    pub power_order: Option<PowerOrder>,
    pub execution: OutageExecution,
    pub failback: Failback,
    pub refuted: RefutedEvidence,
    pub last_decision: Option<LastDecision>,
}

/// The sources that claimed that the node was off while it answered. Its later silence does not make them right.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefutedEvidence {
    /// Set until the node has rejoined the cluster.
    pub watchdog: bool,
    /// Set until the BMC has reported that the power is on.
    pub bmc: bool,
}

impl RefutedEvidence {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The recovery of one guest in an outage.
#[derive(Clone, Debug, PartialEq)]
pub struct GuestRestore {
    /// The guest's recovery info from before the failure.
    pub recovery_info: GuestRecoveryInfo,
    pub restore_plan: RestorePlan,
    /// True if HA managed the guest at the time of the failure. `recovery_info.ha` cannot tell this, because it is
    /// cleared when HA gives the guest up.
    pub was_ha: bool,
    /// A case had only parked the guest on the failed node, so it is no part of the failback.
    pub is_visitor: bool,
    /// When a further failure hit the guest, if it could still write data after the outage began.
    pub joined_at: Option<Time>,
    /// The node whose directory held the guest's configuration file when the restore was planned.
    pub config_node: NodeName,
    pub failed: FailedAttempts,
    pub chosen_backup: Option<OperatorBackupChoice>,
    /// The guest's expected downtime, as estimated when operators were first allowed to run its restore commands.
    pub forecast: Option<Period>,
    pub progress: RestoreProgress,
    pub execution: GuestExecution,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreResult {
    Elsewhere,
    /// The guest is back on its own node and disks.
    AtHome,
    /// An operator marked the guest as recovered.
    Marked,
    Skipped,
}

/// How one guest fared in an outage, for the journal and the report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestOutcome {
    pub guest: GuestId,
    pub name: String,
    pub way: String,
    /// The downtime; `None` if the guest was not recovered.
    pub down: Option<Period>,
    /// When the failure hit the guest; `None` in the entries of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub down_since: Option<Time>,
    pub forecast: Option<Period>,
    pub promised: Option<Period>,
    pub lost: String,
    #[serde(default, skip_serializing_if = "RecoveryLosses::is_empty")]
    pub losses: RecoveryLosses,
    pub red_since: Option<Time>,
    /// `None` if the guest was left out or recovered manually, and in the entries of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method: Option<OutcomeMethod>,
    /// `None` in the entries of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<DataState>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_no_owner: bool,
}

/// How a guest came back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OutcomeMethod {
    Ha,
    SharedDisks,
    Replica,
    Backup,
    AtHome,
}

impl Outage {
    pub fn new(node: NodeName, since: Time) -> Self {
        Self {
            node,
            since,
            availability: NodeAvailability::Online,
            storages: BTreeSet::new(),
            storages_declared_lost: BTreeSet::new(),
            response: OutageResponse::Unreported,
            unpaged_since: None,
            seen_at: since,
            case: None,
            lines: Vec::new(),
            earlier_outcomes: Vec::new(),
            backups_requested_at: None,
            published_estimates: Vec::new(),
            guests_settled_at: None,
            returned_at: None,
            power_order: None,
            execution: OutageExecution::default(),
            failback: Failback::default(),
            refuted: RefutedEvidence::default(),
            last_decision: None,
        }
    }

    /// An outage for guests that a failback has left stopped on a node that works.
    pub fn caused_by_failback(node: NodeName, since: Time) -> Self {
        Self { returned_at: Some(since), ..Self::new(node, since) }
    }

    /// Only in such an outage has the node worked from the first moment.
    pub fn is_caused_by_failback(&self) -> bool {
        self.returned_at == Some(self.since)
    }

    pub fn is_node_offline(&self) -> bool {
        matches!(self.availability, NodeAvailability::Offline { .. })
    }

    pub fn has_running_power_order(&self) -> bool {
        self.power_order.as_ref().is_some_and(PowerOrder::is_running)
    }

    /// Whether a job of pitlane may still run, or a parked file has to be put back.
    pub fn has_unfinished_changes(&self) -> bool {
        self.lines.iter().any(|restore| restore.execution.has_unfinished_changes())
    }

    pub fn is_cause_present(&self) -> bool {
        self.is_node_offline() || !self.storages.is_empty()
    }

    pub fn has_status_page_incident(&self) -> bool {
        !self.published_estimates.is_empty()
    }

    /// Whether the outage prevents this guest from running on the node.
    pub fn affects_guest(&self, recovery_info: &GuestRecoveryInfo) -> bool {
        self.is_node_offline() || recovery_info.has_disk_on(&self.storages)
    }

    /// Whether the only remaining work is to return the guests to their home node (the failback). If the node fails
    /// again in this state, a new outage begins.
    pub fn only_failback_remains(&self) -> bool {
        self.guests_settled_at.is_some() && self.returned_at.is_some()
    }

    pub fn is_reported_or_in_recovery(&self) -> bool {
        matches!(self.response, OutageResponse::Reported | OutageResponse::Begun { .. })
    }

    /// The guests that were running at the failure. Only they are counted as down or as back.
    pub fn guests_that_ran(&self) -> impl Iterator<Item = &GuestRestore> {
        self.lines.iter().filter(|restore| restore.recovery_info.was_running)
    }

    /// The guests that were running and are not yet recovered.
    pub fn guests_still_down(&self) -> impl Iterator<Item = &GuestRestore> {
        self.guests_that_ran().filter(|restore| restore.progress.is_open())
    }

    /// The guests that were running, were skipped, singly or by closing the recovery, and have not run since.
    pub fn skipped_guests(&self) -> impl Iterator<Item = &GuestRestore> {
        self.guests_that_ran().filter(|restore| restore.progress.result() == Some(RestoreResult::Skipped))
    }

    /// The skipped guests without those that are known to be deleted.
    pub fn existing_skipped_guests(&self, cluster: Option<&ClusterSnapshot>) -> Vec<&GuestRecoveryInfo> {
        let existing = self.skipped_guests().filter(|restore| {
            let is_listed = cluster.is_none_or(|cluster| cluster.guests.contains_key(&restore.recovery_info.guest));
            is_listed || restore.execution.has_unfinished_changes()
        });
        existing.map(|restore| &restore.recovery_info).collect()
    }

    /// The skipped guests that cannot run, because the cause remains.
    pub fn guests_left_down(&self) -> impl Iterator<Item = GuestId> {
        let infos = self.skipped_guests().map(|restore| &restore.recovery_info);
        infos.filter(|info| self.affects_guest(info)).map(|info| info.guest)
    }

    /// One outcome for each time that a guest was down. A guest's last one is its present state.
    pub fn guest_outcomes(&self, promised_time: impl Fn(&GuestRecoveryInfo) -> Option<Period>) -> Vec<GuestOutcome> {
        let present =
            self.guests_that_ran().map(|restore| restore.to_outcome(self.since, promised_time(&restore.recovery_info)));
        self.earlier_outcomes.iter().cloned().chain(present).collect()
    }

    pub fn find_restore(&self, guest: GuestId) -> Option<&GuestRestore> {
        self.lines.iter().find(|restore| restore.recovery_info.guest == guest)
    }

    /// Whether the node is offline, and an operator has just had it switched on.
    pub fn is_node_starting(&self, now: Time) -> bool {
        self.is_node_offline() && self.power_order.as_ref().is_some_and(|order| order.is_starting_node(now))
    }

    /// The reason of the outage's case, which stays true when the node is back.
    pub fn describe_failure(&self) -> String {
        if self.is_node_offline() { format!("{} has failed", self.node) } else { self.describe_cause() }
    }

    pub fn describe_cause(&self) -> String {
        match (self.is_node_offline(), self.storages.is_empty()) {
            (true, _) => format!("{} is offline", self.node),
            (false, false) => format!("{} has lost storage {}", self.node, format_list(&self.storages)),
            (false, true) if self.is_caused_by_failback() => format!("{} works, but a failback went wrong", self.node),
            (false, true) => format!("{} is back", self.node),
        }
    }

    /// Whether the cause is gone, and every guest that does not count as recovered yet is listed as running.
    pub fn is_back_with_guests_running(&self) -> bool {
        !self.is_cause_present() && self.guests_still_down().all(|restore| restore.progress.running_since().is_some())
    }

    /// For example `bring 3 guests back and move 1 stopped guest`.
    pub fn describe_recovery_of(ran: usize, stopped: usize) -> String {
        let bring_back = (ran > 0).then(|| format!("bring {} back", format_count(ran, "guest")));
        let move_stopped = (stopped > 0).then(|| format!("move {}", format_count(stopped, "stopped guest")));
        format_list(bring_back.into_iter().chain(move_stopped))
    }

    pub fn headline(&self) -> String {
        let skipped: Vec<_> = self.skipped_guests().map(|restore| restore.recovery_info.id_and_name()).collect();
        let is_away = |restore: &GuestRestore| {
            let has_left = restore.progress.result() == Some(RestoreResult::Elsewhere) && !restore.is_visitor;
            has_left && !self.failback.moved_back.contains(&restore.recovery_info.guest)
        };

        let rest = match (self.guests_still_down().count(), skipped.as_slice()) {
            (0, [guest]) => format!("{guest} is left out"),
            (0, [_, ..]) => format!("{} are left out", format_count(skipped.len(), "guest")),
            (0, []) if self.is_cause_present() => "its guests are back, and the repair is next".to_owned(),
            (0, []) if self.failback.is_running() => "pitlane moves its guests back".to_owned(),
            (0, []) if self.lines.iter().any(is_away) => "only the failback is left".to_owned(),
            (0, []) => "only closing its recovery is left".to_owned(),
            _ if self.is_back_with_guests_running() => "pitlane checks that its guests keep running".to_owned(),
            (down, _) => format!("{} down", format_count(down, "guest")),
        };
        format!("{}: {rest}", self.describe_cause())
    }
}

impl GuestRestore {
    pub fn new(recovery_info: GuestRecoveryInfo) -> Self {
        Self {
            config_node: recovery_info.node.clone(),
            was_ha: recovery_info.ha,
            is_visitor: false,
            joined_at: None,
            recovery_info,
            restore_plan: RestorePlan::unrecoverable("it is not planned yet".to_owned()),
            failed: FailedAttempts::default(),
            chosen_backup: None,
            forecast: None,
            progress: RestoreProgress::Waiting,
            execution: GuestExecution::default(),
        }
    }

    /// The time up to which the guest's data loss is counted, and from which its downtime is.
    pub fn failure_time(&self, outage_start: Time) -> Time {
        self.joined_at.unwrap_or(outage_start)
    }

    /// Whether the plan restores the guest from a backup.
    pub fn is_from_backup(&self) -> bool {
        matches!(self.restore_plan.way, RestoreMethod::Restore { .. })
    }

    /// The operator's choice, if the plan restores that backup.
    pub fn followed_backup_choice(&self) -> Option<&OperatorBackupChoice> {
        self.chosen_backup.as_ref().filter(|choice| self.restore_plan.backup_or_replica_id() == Some(&choice.volume))
    }

    pub fn has_restore_method(&self) -> bool {
        !matches!(self.restore_plan.way, RestoreMethod::None { .. })
    }

    /// Whether nothing has been done by the guest's plan yet, so that it can be replaced.
    pub fn may_be_replanned(&self) -> bool {
        self.progress.may_be_replanned() && !self.execution.has_unfinished_changes()
    }

    /// Discards the restore plan, so that the next turn chooses a new one.
    pub fn reset_restore_plan(&mut self) {
        self.restore_plan = RestorePlan::unrecoverable("it is being planned again".to_owned());
    }

    pub fn recovered_at(&self) -> Option<Time> {
        match self.progress {
            RestoreProgress::Ended { result, at, .. } if result != RestoreResult::Skipped => Some(at),
            _ => None,
        }
    }

    /// Whether only an operator's word says that the guest runs again. It may do so outside the cluster.
    pub fn is_recovery_unconfirmed(&self) -> bool {
        self.recovery_info.was_running
            && self.progress.result() == Some(RestoreResult::Marked)
            && self.progress.running_since().is_none()
    }

    /// Whether the guest was recovered other than by the planned method.
    pub fn was_recovered_manually(&self) -> bool {
        match self.progress {
            RestoreProgress::Ended { result: RestoreResult::Marked, started_at: None, running_since: None, .. } => true,
            RestoreProgress::Ended { .. } => !self.has_restore_method(),
            _ => false,
        }
    }

    pub fn data_state_after_recovery(&self) -> DataState {
        match self.progress.result() {
            Some(RestoreResult::AtHome) => DataState::Whole,
            Some(RestoreResult::Skipped) => DataState::Unknown,
            _ if self.was_recovered_manually() => DataState::Unknown,
            _ => self.restore_plan.data,
        }
    }

    /// The keys of the disks that the guest has lost or will lose.
    pub fn lost_disk_keys(&self) -> Vec<String> {
        let missing = self.recovery_losses().disks.into_iter().map(|disk| disk.key);
        missing.filter(|key| !self.restore_plan.intact_at_home.contains(key)).collect()
    }

    pub fn describe_method_used(&self) -> String {
        match self.progress.result() {
            Some(RestoreResult::AtHome) => format!("back on {}", self.recovery_info.node),
            Some(RestoreResult::Skipped) => "left out".to_owned(),
            _ if self.was_recovered_manually() => "recovered manually".to_owned(),
            _ => self.restore_plan.to_string(),
        }
    }

    /// Describes what this guest loses with its data in the state `data`. A guest that was off had no memory to lose.
    pub fn describe_loss(&self, data: DataState, outage_start: Time, lost_disk_keys: &[String]) -> Message {
        match data {
            DataState::Whole if !self.recovery_info.was_running && lost_disk_keys.is_empty() => message!("nothing"),
            DataState::Whole if !self.recovery_info.was_running => message!("all of {}", format_list(lost_disk_keys)),
            _ => data.describe_loss(self.failure_time(outage_start), lost_disk_keys),
        }
    }

    pub fn to_outcome(&self, outage_start: Time, promised_recovery_time: Option<Period>) -> GuestOutcome {
        // Name the lost disks in the text too, although `losses` lists them. Otherwise the text would wrongly say that
        // "only memory" was lost.
        let named =
            if self.data_state_after_recovery() == DataState::Whole { self.lost_disk_keys() } else { Vec::new() };
        let failed_at = self.failure_time(outage_start);
        GuestOutcome {
            guest: self.recovery_info.guest,
            name: self.recovery_info.name.clone(),
            way: self.describe_method_used(),
            down: self.recovered_at().map(|at| Period::rounded_up_to_minutes(age_at(at, failed_at))),
            down_since: Some(failed_at),
            forecast: self.forecast,
            promised: promised_recovery_time,
            lost: self.describe_loss(self.data_state_after_recovery(), outage_start, &named).into(),
            losses: self.recovery_losses(),
            red_since: self.recovery_info.red_since,
            method: self.method_used(),
            data: Some(self.data_state_after_recovery()),
            has_no_owner: self.recovery_info.owner.is_none(),
        }
    }

    fn method_used(&self) -> Option<OutcomeMethod> {
        match (self.progress.result()?, &self.restore_plan.way) {
            (RestoreResult::AtHome, _) => Some(OutcomeMethod::AtHome),
            (RestoreResult::Skipped, _) | (_, RestoreMethod::None { .. }) => None,
            _ if self.was_recovered_manually() => None,
            (_, RestoreMethod::Ha) => Some(OutcomeMethod::Ha),
            (_, RestoreMethod::Move) => Some(OutcomeMethod::SharedDisks),
            (_, RestoreMethod::Replica { .. }) => Some(OutcomeMethod::Replica),
            (_, RestoreMethod::Restore { .. }) => Some(OutcomeMethod::Backup),
        }
    }
}

impl GuestOutcome {
    /// Whether data on the guest's disks is known to be lost.
    pub fn has_lost_data(&self) -> bool {
        let has_lost_disk = self.losses.disks.iter().any(|disk| !self.losses.unattached_disks.contains(&disk.key));
        matches!(self.data, Some(DataState::AsOf(_))) || self.losses.settings_reverted || has_lost_disk
    }

    pub fn has_broken_promise(&self) -> bool {
        self.promised.is_some_and(|promised| self.down.is_none_or(|down| down > promised))
    }
}

impl ToMessage for GuestOutcome {
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("{} ({}): {}", self.guest, self.name, self.way));
        if let Some(down) = self.down {
            let forecast = self.forecast.map(|forecast| message!(" (forecast {forecast})")).unwrap_or_default();
            out.push(message!("; down for {down}{forecast}; lost: {}{}", self.lost, self.losses));
        }
        self.red_since.iter().for_each(|since| out.push(message!("; recovery status red since {since}")));
        out
    }
}

display_as_message!(GuestOutcome);

impl Record for Outage {
    const KIND: &'static str = "outage";

    /// The key begins with the time, so that outages are read oldest first.
    fn key(&self) -> String {
        format!("{}/{}", self.since, self.node)
    }
}
