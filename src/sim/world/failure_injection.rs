//! Injects failures into pitlane's calls to the simulated cluster: lost responses, unreachable systems and unexpected
//! refusals.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::{SimCluster, SimRunState};

/// A port call into which a failure can be injected. One poll of Proxmox consists of several reads, which are the
/// variants listed before `PveMigrate`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum PortCall {
    PveFirst,
    PveSecond,
    PveHa,
    PveHaRules,
    PveVotes,
    PveTasks,
    PvePrivileges,
    PveNode,
    PveGuest,
    PveGuestStatus,
    PveMigrate,
    PveCancel,
    PveStart,
    PveShutdown,
    PveMaintenance,
    HelperShow,
    HelperLinks,
    HelperDrbd,
    HelperMaintenance,
    CephLook,
    CephCrashes,
    OkToStop,
    CephNoout,
    CephFailMgr,
    SensorRead,
    TicketOpen,
    TicketTell,
    TicketLook,
    AlarmsPoll,
    Notify,
    PveInventory,
    BmcLook,
    BmcInventory,
    BmcLocate,
    PveTaskLog,
    PveQuickLook,
    PveSurvey,
    PveLayout,
    SilenceLook,
    SilenceSet,
    SilenceEnd,
    WorkLook,
    WorkBegin,
    RestoreLook,
    RestoreCall,
    BackupDescription,
    DiskList,
    DiskSmart,
    ZfsPools,
    CephDevices,
    BmcSummary,
    BmcDetails,
    BmcEventLog,
    BmcPower,
    PveStorages,
    PveActivity,
    PveForceStop,
    PveNodeShutdown,
    HelperArming,
    PveCeph,
    PveQemuStates,
    HelperEndBackup,
}

impl PortCall {
    /// Returns whether the call goes to the nodes, but neither to a member's API nor to its helper.
    fn is_for_ceph_or_restore_script(self) -> bool {
        matches!(
            self,
            Self::CephLook
                | Self::CephCrashes
                | Self::OkToStop
                | Self::CephNoout
                | Self::CephFailMgr
                | Self::CephDevices
                | Self::PveCeph
                | Self::RestoreLook
                | Self::RestoreCall
        )
    }

    /// Returns whether the call changes the cluster. Only for such a call does it matter whether the request or the
    /// response was lost.
    pub(crate) fn is_write(self) -> bool {
        matches!(
            self,
            Self::PveMigrate
                | Self::PveCancel
                | Self::PveStart
                | Self::PveShutdown
                | Self::PveMaintenance
                | Self::HelperMaintenance
                | Self::CephNoout
                | Self::CephFailMgr
                | Self::TicketOpen
                | Self::TicketTell
                | Self::Notify
                | Self::BmcLocate
                | Self::BmcPower
                | Self::SilenceSet
                | Self::SilenceEnd
                | Self::WorkBegin
                | Self::RestoreCall
                | Self::PveForceStop
                | Self::PveNodeShutdown
                | Self::HelperArming
                | Self::HelperEndBackup
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum InjectedFailure {
    /// The request never arrives.
    Unreachable,
    Refused(String),
    #[serde(rename = "Nonsense")]
    BadResponse,
    /// The call times out and has no effect.
    Slow,
    /// The call times out, but takes effect.
    AnswerLost,
    /// The guest moved to another node after pitlane read the resource list, and before pitlane asked about the guest.
    GuestMoved,
    /// The first read in the background has not finished, as after a restart of pitlane.
    FirstReadPending,
    WrongHostKey,
}

impl InjectedFailure {
    pub(crate) fn to_port_error(&self) -> PortError {
        match self {
            Self::Unreachable => PortError::Unreachable("no connection".to_owned()),
            Self::WrongHostKey => PortError::WrongHostKey("the host key differs from the known one".to_owned()),
            Self::Refused(text) => PortError::Refused(text.clone()),
            Self::BadResponse => PortError::BadResponse("an answer that is no JSON".to_owned()),
            Self::GuestMoved => PortError::NotYet("the guest has just left its node".to_owned()),
            Self::FirstReadPending => PortError::NotYet("it is being read".to_owned()),
            Self::Slow | Self::AnswerLost => PortError::TooSlow("no answer in time".to_owned()),
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct FailureInjection {
    #[serde(rename = "spells")]
    planned: Vec<PlannedFailure>,
    /// The probability in percent that any call fails in a random way.
    #[serde(rename = "by_chance")]
    pub random_percent: u8,
    /// Whether ended tasks are omitted from their nodes' task lists.
    #[serde(default)]
    pub ended_tasks_missing: bool,
    /// Each entry is a guest, and a node that lacks the guest's hook script.
    #[serde(default)]
    hooks_missing: BTreeSet<(GuestId, NodeName)>,
    /// The nodes whose activity cannot be read in time. Single calls to them work.
    #[serde(default)]
    pub slow_nodes: BTreeSet<NodeName>,
    #[serde(default)]
    pub path: SimNetworkPath,
    #[serde(default)]
    pub helper_lacks_backup_stop: bool,
}

/// How pitlane reaches the nodes.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub enum SimNetworkPath {
    #[default]
    Direct,
    /// Only while this guest runs.
    Through(GuestId),
    Lost,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct PlannedFailure {
    call: PortCall,
    #[serde(rename = "mishap")]
    failure: InjectedFailure,
    /// How many more calls fail.
    times: u32,
    until: Time,
}

impl SimCluster {
    /// Makes the next `times` calls of this kind fail.
    pub fn inject_failure(&mut self, call: PortCall, failure: InjectedFailure, times: u32) {
        self.injected_failures.planned.push(PlannedFailure { call, failure, times, until: Time::MAX });
    }

    /// Makes every call of this kind fail until `end_time`.
    pub fn inject_failure_until(&mut self, call: PortCall, failure: InjectedFailure, end_time: Time) {
        self.injected_failures.planned.push(PlannedFailure { call, failure, times: u32::MAX, until: end_time });
    }

    /// Removes or restores the guest's hook script on `node`. The guest does not start there without it.
    pub fn set_hook_script_missing(&mut self, guest: GuestId, node: &NodeName, missing: bool) {
        let place = (guest, node.clone());
        if missing {
            self.injected_failures.hooks_missing.insert(place);
        } else {
            self.injected_failures.hooks_missing.remove(&place);
        }
    }

    /// Returns the start error if [`SimCluster::set_hook_script_missing`] has removed the hook script from the guest's node.
    pub fn missing_hook_script_error_text(&self, guest: GuestId) -> Option<String> {
        let at = &self.guests.get(&guest)?.node;
        self.injected_failures.hooks_missing.contains(&(guest, at.clone())).then(|| {
            format!("hookscript error for {guest} on pre-start: script 'local:snippets/hook.pl' does not exist")
        })
    }

    pub(crate) fn is_path_to_nodes_lost(&self) -> bool {
        match self.injected_failures.path {
            SimNetworkPath::Direct => false,
            SimNetworkPath::Through(id) => self.guests.get(&id).is_none_or(|guest| guest.run != SimRunState::Running),
            SimNetworkPath::Lost => true,
        }
    }

    /// Returns whether calls fail for a reason that pitlane cannot have caused.
    pub(super) fn are_calls_failing(&self) -> bool {
        let failures = &self.injected_failures;
        matches!(failures.path, SimNetworkPath::Lost)
            || failures.random_percent > 0
            || failures.planned.iter().any(|planned| planned.times > 0 && self.now < planned.until)
    }

    pub fn clear_injected_failures(&mut self) {
        self.injected_failures = FailureInjection::default();
    }

    pub fn has_random_failures(&self) -> bool {
        self.injected_failures.random_percent > 0
    }

    /// Returns the failure to inject into this call, if any, and counts it as used. The ports call this once per call.
    pub(crate) fn take_injected_failure(&mut self, call: PortCall) -> Option<InjectedFailure> {
        if call.is_for_ceph_or_restore_script() && self.is_path_to_nodes_lost() {
            return Some(InjectedFailure::Unreachable);
        }
        if call == PortCall::PveStorages && self.is_storage_list_hanging() {
            return Some(InjectedFailure::Slow);
        }

        let now = self.now;
        self.injected_failures.planned.retain(|s| s.times > 0 && now < s.until);
        if let Some(planned) = self.injected_failures.planned.iter_mut().find(|s| s.call == call) {
            planned.times = planned.times.saturating_sub(1);
            return Some(planned.failure.clone());
        }
        if self.injected_failures.random_percent == 0
            || !self.rng.random_bool_with_percent_chance(self.injected_failures.random_percent)
        {
            return None;
        }
        Some(match self.rng.next_below(if call.is_write() { 5 } else { 3 }) {
            0 => InjectedFailure::Unreachable,
            1 => InjectedFailure::Slow,
            2 => InjectedFailure::BadResponse,
            3 => InjectedFailure::Refused("try again later".to_owned()),
            _ => InjectedFailure::AnswerLost,
        })
    }
}
