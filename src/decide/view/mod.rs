//! The first floor: what one decision sees. [`DecisionView`] holds the stored state, one observation, the rules and the
//! time, and derives the faults from the alerts. It uses no other floor.
//!
//! Every accessor returns a [`Wait`] for data that is unknown, stale, or read from a member without quorum.

mod arrivals;
mod attendance;
mod ceph;
mod clock;
mod correlate;
mod faults;
mod part_names;
mod pause;
mod reading;
mod request_expiry;
mod resolve;

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

pub(crate) use arrivals::{ArrivalCause, GuestArrival, MemoryDemand, ResourceNeed};
pub(crate) use attendance::is_stop_unattended;
pub(crate) use ceph::{HostFlagOwner, is_serving_io, is_stuck_undersized, unknown_daemon_host_wait};
pub(crate) use clock::{is_clock_trusted, is_date_missed, is_time_unknown};
pub(crate) use correlate::{AlarmStorm, latest_period_start};
pub(crate) use faults::{DerivedFaults, count_firings_in_window, has_own_alert, whole_seconds};
pub use faults::{fault_confirmation, map_alert_to_fault};
pub(crate) use part_names::{
    baseline_inventory, find_disk_serial, has_vanished, is_disk_monitored_by_bmc, is_same_fault, is_same_part_name,
    last_monitor_readings, monitor_classes_of, normalize_part_name, only_item,
};
pub(crate) use pause::{add_pause, pause_wait, paused_by};
use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::silence::SilencesView;
use pitlane_model::attendance::WorkKey;
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::observation::Observed;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::votes::CONFIRMING_MEMBERS;
use pitlane_model::observed::{
    AlarmsView, ClusterSnapshot, Guest, GuestDetail, HaRules, HaView, HelperView, NodeActivity, NodeCapabilities,
    NodeDetail, NodeSurvey,
};
use pitlane_model::rates::MigrationRates;
use pitlane_model::rules::{AlarmsSetup, FaultResponse, Policy, Rules};
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Period, Time, age_at};
use pitlane_model::wait::{AccessWait, ApprovalWait, ClusterWait, DrainWait, NodeOutCause, ReadingSource, Wait};
pub(crate) use reading::{ConversionResult, LastReading, Reading};
pub(crate) use request_expiry::refusal_message_if_expired;
pub(crate) use resolve::{MemberMatch, find_member, resolve_node};
pub use resolve::{ResolveStep, ResolverCluster, resolve_node_with_explanation};

/// The maximum age of the list of alerts. It is twice the polling interval, so that one poll may be lost.
const ALARMS_MAX_AGE: Duration = Duration::from_secs(60);

/// The maximum age of a node survey. It is twice the time for which a survey is cached. Nothing in a survey changes
/// within minutes.
const SURVEY_MAX_AGE: Duration = Duration::from_secs(600);

/// The maximum age of a guest's details that were taken from an earlier observation. A guest is read again before a step
/// moves, stops or starts it.
pub const REUSED_GUEST_MAX_AGE: Duration = Duration::from_secs(360);

/// How long a reading of Ceph is used again while guests move or a node soaks.
pub const CEPH_REUSED_FOR: Duration = Duration::from_secs(60);

/// Everything that one decision may read.
pub(crate) struct DecisionView<'a> {
    pub state: &'a StoredState,
    pub seen: &'a Observed,
    pub rules: &'a Rules,
    pub now: Time,
    /// The faults derived from the alerts. Empty while the members cannot be observed, because alerts are resolved
    /// against the member list.
    pub derived: Rc<DerivedFaults>,
    /// Groups of faults that share one cause, which is not a hardware failure.
    pub storms: Rc<[AlarmStorm]>,
    /// The guests that the gate has sent on their way in this turn. Neither the observations nor the stored state show
    /// them yet, but every later action must count them. Only the gate adds to it.
    pub cleared_arrivals: RefCell<BTreeMap<GuestId, GuestArrival>>,
    /// The stored cases that work on their node or owe a guest. In a storm of alerts, most do neither.
    pub active_cases: Vec<&'a Case>,
    /// The work whose stored approval is too old to start anything.
    pub unattended_work: BTreeSet<WorkKey>,
    /// A cache for `crate::rules::nodes_out`, because every waiting case asks for these.
    pub nodes_out: OnceCell<Result<BTreeMap<NodeName, NodeOutCause>, Wait>>,
    /// A cache for the same reason.
    alarming_nodes: OnceCell<BTreeSet<NodeName>>,
    /// A cache, because the faults of targets are asked for every guest.
    draining_faults: OnceCell<BTreeMap<NodeName, Vec<FaultKey>>>,
    /// A cache for the same reason.
    nodes_with_part_in_repair: OnceCell<BTreeSet<NodeName>>,
}

impl<'a> DecisionView<'a> {
    pub(crate) fn new(state: &'a StoredState, observed: &'a Observed, rules: &'a Rules) -> Self {
        let now = observed.at;
        let is_active = |case: &&Case| case.is_working_on_node() || !case.owed.guests.is_empty();
        let base = Self {
            state,
            seen: observed,
            rules,
            now,
            derived: Rc::default(),
            storms: Rc::default(),
            cleared_arrivals: RefCell::default(),
            active_cases: state.cases.iter().filter(is_active).collect(),
            unattended_work: attendance::find_unattended_work(state, rules, now),
            nodes_out: OnceCell::new(),
            alarming_nodes: OnceCell::new(),
            draining_faults: OnceCell::new(),
            nodes_with_part_in_repair: OnceCell::new(),
        };

        match base.cluster() {
            Ok(members) => {
                let cluster = ResolverCluster {
                    members,
                    ceph: observed.ceph.last_known("an alert that needs Ceph makes the faults unknown"),
                };
                let mut derived = faults::derive_faults(observed, cluster, rules, state);
                let storms = correlate::find_storms(&std::mem::take(&mut derived.correlatable), rules, now);
                Self { derived: derived.into(), storms: storms.into(), ..base }
            }
            Err(wait) => Self { derived: faults::faults_without_cluster(observed, wait).into(), ..base },
        }
    }

    /// Whether the cluster was observed without interruption since that time. Anything may have happened during a gap.
    pub(crate) fn is_cluster_watched_continuously_since(&self, since: Time) -> bool {
        // A time in the future dates from before our clock was set back.
        since >= self.seen.watching_since && since <= self.now
    }

    pub(crate) fn fresh_value_or_wait<T>(&self, source: ReadingSource, reading: &'a Seen<T>) -> Result<&'a T, Wait> {
        reading
            .fresh_value(self.now, self.rules.limits.fresh_for.0)
            .map_err(|why| Wait::Access(AccessWait::CannotSee { source, why }))
    }

    /// Returns the cluster as the first queried member reports it. That member must have quorum, because otherwise it
    /// answers with old data.
    pub(crate) fn cluster(&self) -> Result<&'a ClusterSnapshot, Wait> {
        snapshot_if_quorate(self.cluster_even_without_quorum()?)
    }

    /// Without quorum, only the list of members is current. Only a stop of the whole cluster acts on that.
    pub(crate) fn cluster_even_without_quorum(&self) -> Result<&'a ClusterSnapshot, Wait> {
        self.fresh_value_or_wait(ReadingSource::Cluster, &self.seen.pve.first)
    }

    /// Returns a second member's snapshot, or `None` if fewer than two members other than `excluded_node` are online.
    pub(crate) fn second_member_snapshot(&self, excluded_node: &NodeName) -> Result<Option<&'a ClusterSnapshot>, Wait> {
        let others = self.cluster()?.nodes.iter().filter(|(name, row)| row.online && *name != excluded_node).count();
        if others < CONFIRMING_MEMBERS {
            return Ok(None);
        }
        snapshot_if_quorate(self.fresh_value_or_wait(ReadingSource::SecondMember, &self.seen.pve.second)?).map(Some)
    }

    pub(crate) fn ha_status(&self) -> Result<&'a HaView, Wait> {
        self.fresh_value_or_wait(ReadingSource::Ha, &self.seen.pve.ha)
    }

    pub(crate) fn helper_status(&self) -> Result<&'a HelperView, Wait> {
        if self.seen.is_helper_reused {
            return Err(unread_source_wait(ReadingSource::Helper));
        }
        self.fresh_value_or_wait(ReadingSource::Helper, &self.seen.helper)
    }

    pub(crate) fn ha_rules(&self) -> Result<&'a HaRules, Wait> {
        self.fresh_value_or_wait(ReadingSource::HaRules, &self.seen.pve.ha_rules)
    }

    pub(crate) fn node_detail(&self, node: &NodeName) -> Result<&'a NodeDetail, Wait> {
        match (self.seen.pve.nodes.get(node), self.seen.finished_nodes.nodes.get(node)) {
            (Some(seen), _) => self.fresh_value_or_wait(ReadingSource::Node, seen),
            (None, Some(check)) => Ok(&self.fresh_value_or_wait(ReadingSource::Node, &check.workload)?.detail),
            (None, None) => Err(unread_source_wait(ReadingSource::Node)),
        }
    }

    /// Whether each service runs. They are read only for descriptions and health checks.
    pub(crate) fn node_services(&self, node: &NodeName) -> Result<&'a BTreeMap<String, bool>, Wait> {
        self.node_detail(node)?.services.as_ref().ok_or_else(|| unread_source_wait(ReadingSource::Node))
    }

    /// What the node itself reports, with or without quorum. It is read only for a stop of the whole cluster.
    pub(crate) fn node_activity(&self, node: &NodeName) -> Result<&'a NodeActivity, Wait> {
        let seen = self.seen.whole_cluster.nodes.get(node).ok_or_else(|| unread_source_wait(ReadingSource::Node))?;
        self.fresh_value_or_wait(ReadingSource::Node, seen)
    }

    /// The storages that the node cannot use. They are read only for a start of the whole cluster.
    pub(crate) fn inactive_storages(&self, node: &NodeName) -> Result<&'a BTreeSet<String>, Wait> {
        let source = ReadingSource::Storages;
        let seen = self.seen.whole_cluster.inactive_storages.get(node).ok_or_else(|| unread_source_wait(source))?;
        self.fresh_value_or_wait(source, seen)
    }

    pub(crate) fn listed_guest(&self, guest: GuestId) -> Result<&'a Guest, Wait> {
        // A migration takes the guest out of the list for a moment.
        self.cluster()?.guests.get(&guest).ok_or_else(|| DrainWait::GuestMoving { guest }.into())
    }

    pub(crate) fn guest_detail(&self, guest: GuestId) -> Result<&'a GuestDetail, Wait> {
        match self.seen.pve.guests.get(&guest) {
            Some(Seen::Unknown { why: PortError::NotYet(_) }) => Err(DrainWait::GuestMoving { guest }.into()),
            Some(seen) if self.seen.reused_guests.contains(&guest) => seen
                .fresh_value(self.now, REUSED_GUEST_MAX_AGE)
                .map_err(|why| AccessWait::CannotSee { source: ReadingSource::Guest, why }.into()),
            Some(seen) => self.fresh_value_or_wait(ReadingSource::Guest, seen),
            None => Err(unread_source_wait(ReadingSource::Guest)),
        }
    }

    /// The node's packages and kernel. Any age is accepted, because the observation already drops readings that are
    /// older than the round allows.
    pub(crate) fn node_software(&self, node: &NodeName) -> Result<&'a NodeSoftware, Wait> {
        let source = ReadingSource::Software;
        let seen = self.seen.software.get(node);
        seen.ok_or_else(|| unread_source_wait(source))?
            .fresh_value(self.now, Duration::MAX)
            .map_err(|why| Wait::Access(AccessWait::CannotSee { source, why }))
    }

    /// Returns the backups, replication and processors that were read for this node.
    pub(crate) fn node_survey(&self, node: &NodeName) -> Result<&'a NodeSurvey, Wait> {
        let survey = self.seen.surveys.get(node).ok_or_else(|| unread_source_wait(ReadingSource::Survey))?;
        let old = age_at(self.now, survey.asked_at);
        if old <= SURVEY_MAX_AGE {
            return Ok(survey);
        }
        let why = UnseenReason::Stale { age: Period::secs(old.as_secs()) };
        Err(AccessWait::CannotSee { source: ReadingSource::Survey, why }.into())
    }

    /// Returns what `node` offers to guests, from the survey that was read for `surveyed`.
    pub(crate) fn node_capabilities(&self, node: &NodeName, surveyed: &NodeName) -> Result<&'a NodeCapabilities, Wait> {
        let why = match self.node_survey(surveyed)?.machines.get(node) {
            Some(Seen::Known { value, .. }) => return Ok(value),
            Some(Seen::Unknown { why }) => why.clone(),
            Some(Seen::NotAsked) | None => {
                PortError::NotYet(format!("the bridges and processor of {node} have not been read"))
            }
        };
        Err(AccessWait::CannotSee { source: ReadingSource::Survey, why: UnseenReason::Unknown(why) }.into())
    }

    /// Checks that the API token can see every guest. Without that privilege Proxmox silently shortens its lists, so an
    /// empty list would prove nothing.
    ///
    /// # Errors
    /// The privilege is missing, or the privileges are unknown.
    pub(crate) fn ensure_guests_visible(&self) -> Result<(), Wait> {
        let privilege = "VM.Audit";
        let path = "/vms";
        if self
            .fresh_value_or_wait(ReadingSource::Privileges, &self.seen.pve.privileges)?
            .has_privilege(privilege, path)
        {
            return Ok(());
        }
        Err(AccessWait::MissingPrivilege { privilege: privilege.to_owned(), path: path.to_owned() }.into())
    }

    /// Returns the alerts that Alertmanager lists. They may be older than other facts: Alertmanager is polled every 30
    /// s at most, and its list already lags by a scrape and a rule evaluation.
    pub(crate) fn listed_alarms(&self) -> Result<&'a AlarmsView, Wait> {
        let fresh = self.seen.alarms.fresh_value(self.now, ALARMS_MAX_AGE);
        fresh.map_err(|why| Wait::Access(AccessWait::CannotSee { source: ReadingSource::Alarms, why }))
    }

    /// Returns pitlane's silences in Alertmanager, with the same age limit as its alerts.
    pub(crate) fn own_silences(&self) -> Result<&'a SilencesView, Wait> {
        let fresh = self.seen.silences.fresh_value(self.now, ALARMS_MAX_AGE);
        fresh.map_err(|why| Wait::Access(AccessWait::CannotSee { source: ReadingSource::Alarms, why }))
    }

    /// Returns the reasons why some alerts may be unknown or unresolved, each with its remedy.
    pub(crate) fn alert_visibility_problems(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.derived.unseen.clone());
        if self.rules.alarms != AlarmsSetup::Delivered {
            all.extend(self.listed_alarms().err());
        }
        let mut all: Vec<String> = all.iter().map(|wait| format!("{wait}; {}", wait.remedy())).collect();
        // If unknown, it is listed above.
        if let Ok(AlarmsView { whole: false, silent, .. }) = self.listed_alarms() {
            all.push(format!("not every Alertmanager lists all firing alerts: {}", silent.join("; ")));
        }
        all
    }

    pub(crate) fn all_faults(&self) -> Result<&[Fault], Wait> {
        match &self.derived.unseen {
            Some(wait) => Err(wait.clone()),
            None => Ok(&self.derived.faults),
        }
    }

    /// Returns every firing fault, including those whose case was cancelled.
    pub(crate) fn firing_faults(&self) -> Result<impl Iterator<Item = &Fault>, Wait> {
        self.all_faults()?;
        Ok(self.derived.firing_faults())
    }

    /// The first firing fault of each class whose policy drains, for each node.
    pub(crate) fn draining_faults_by_node(&self) -> Result<&BTreeMap<NodeName, Vec<FaultKey>>, Wait> {
        let firing = self.firing_faults()?;
        Ok(self.draining_faults.get_or_init(|| {
            let mut by_node: BTreeMap<NodeName, Vec<FaultKey>> = BTreeMap::new();
            for fault in firing.filter(|fault| self.does_fault_drain(fault)) {
                let faults = by_node.entry(fault.key.node.clone()).or_default();
                if faults.iter().all(|known| known.class != fault.key.class) {
                    faults.push(fault.key.clone());
                }
            }
            by_node
        }))
    }

    /// The nodes with a firing fault that drains or pages, or with a lost power feed. Worn disks and silent BMCs last for days on many nodes, and
    /// say nothing of the room or the power.
    pub(crate) fn nodes_with_serious_faults(&self) -> Result<&BTreeSet<NodeName>, Wait> {
        let faults = self.firing_faults()?.filter(|fault| {
            self.rules.find_policy(&fault.policy).is_some_and(|policy| policy.respond.action == FaultResponse::Page)
                || self.does_fault_drain(fault)
                || (self.is_lost_spare_part(fault) && self.storms.iter().any(|storm| storm.faults.contains(&fault.key)))
        });
        Ok(self.alarming_nodes.get_or_init(|| faults.map(|fault| fault.key.node.clone()).collect()))
    }

    /// A fault whose policy is gone counts as one that drains. For a power supply or a fan, the way of its case counts.
    pub(crate) fn does_fault_drain(&self, fault: &Fault) -> bool {
        let Some(policy) = self.rules.find_policy(&fault.policy) else { return true };
        if policy.respond.action.needs_case()
            && InPlaceKind::of_redundant_part(&fault.key.class).is_some()
            && let Some(case) = self.state.cases.iter().find(|case| case.faults.contains(&fault.key))
            && !matches!(case.phase, Phase::Confirming { .. })
        {
            return case.in_place.is_none();
        }
        policy.respond.action == FaultResponse::Drain
    }

    /// The nodes that run without a power supply or a fan, and are not to be drained for that.
    pub(crate) fn nodes_with_part_in_repair(&self) -> Result<&BTreeSet<NodeName>, Wait> {
        let faults =
            self.firing_faults()?.filter(|fault| self.is_lost_spare_part(fault) && !self.does_fault_drain(fault));
        Ok(self.nodes_with_part_in_repair.get_or_init(|| faults.map(|fault| fault.key.node.clone()).collect()))
    }

    fn is_lost_spare_part(&self, fault: &Fault) -> bool {
        InPlaceKind::of_redundant_part(&fault.key.class).is_some()
            && self.rules.find_policy(&fault.policy).is_some_and(|policy| policy.respond.action.needs_case())
    }

    pub(crate) fn find_fault(&self, key: &FaultKey) -> Result<Option<&Fault>, Wait> {
        // Faults are sorted by key, so a binary search can be used. That matters because a case may have a hundred
        // thousand faults.
        let faults = self.all_faults()?;
        Ok(faults.binary_search_by(|fault| fault.key.cmp(key)).into_option().map(|at| &faults[at]))
    }

    /// Returns a firing fault that keeps the case's node from returning to service. A fault does that if it belongs to
    /// the case, or if its policy would open a case for it.
    pub(crate) fn first_blocking_fault(&self, case: &Case) -> Result<Option<&Fault>, Wait> {
        Ok(self.blocking_faults(case)?.into_iter().next())
    }

    /// Returns all firing faults that keep the case's node from returning to service.
    pub(crate) fn blocking_faults(&self, case: &Case) -> Result<Vec<&Fault>, Wait> {
        Ok(self.firing_faults()?.filter(|fault| self.may_fault_block(case, fault)).collect())
    }

    /// Returns a fault that would have blocked the node's return after `since`, had a turn seen it firing. A stop from a
    /// BMC's log has ended by the time it is stored, and a flapping alert may end between two turns. An older
    /// alert that Alertmanager delivers late does not count.
    pub(crate) fn first_brief_fault_after(&self, case: &Case, since: Time) -> Result<Option<&Fault>, Wait> {
        let is_brief = |episode: &AlertEpisode| {
            episode.received_at > since
                && !episode.is_firing()
                && (episode.starts_at > since || AlertOrigin::of_labels(&episode.labels) != AlertOrigin::Alertmanager)
        };
        let mut faults = self.all_faults()?.iter();
        Ok(faults.find(|fault| self.may_fault_block(case, fault) && fault.episodes.iter().any(is_brief)))
    }

    fn may_fault_block(&self, case: &Case, fault: &Fault) -> bool {
        let drains = || self.rules.find_policy(&fault.policy).is_some_and(|policy| policy.respond.action.needs_case());
        fault.key.node == case.node && (case.faults.contains(&fault.key) || drains())
    }

    pub(crate) fn case_policy(&self, case: &Case) -> Result<&'a Policy, Wait> {
        self.rules
            .find_policy(&case.policy)
            .ok_or_else(|| Wait::Approval(ApprovalWait::PolicyGone { policy: case.policy.clone() }))
    }

    /// Returns the policy that applies to one fault of a case; see [`Rules::policy_for_fault`].
    pub(crate) fn fault_policy(&self, case: &Case, fault: &FaultKey) -> Result<&'a Policy, Wait> {
        self.rules
            .policy_for_fault(&case.policy, &fault.class)
            .ok_or_else(|| Wait::Approval(ApprovalWait::PolicyGone { policy: case.policy.clone() }))
    }

    /// Returns the measured or default migration rates. They are for forecasts and ordering, never for safety
    /// decisions.
    pub(crate) fn migration_rates(&self) -> &'a MigrationRates {
        &self.state.rates
    }

    /// Returns the nodes that are out of service, or being drained, because of another case.
    pub(crate) fn nodes_held_by_other_cases(&self, node: &NodeName) -> BTreeSet<&'a NodeName> {
        self.active_cases.iter().filter(|c| &c.node != node && c.is_holding_node()).map(|c| &c.node).collect()
    }

    /// Returns the nodes that are off, or may be switched off at any moment, because of another case.
    pub(crate) fn nodes_off_for_other_cases(&self, node: &NodeName) -> BTreeSet<&NodeName> {
        let whole = self.active_cases.iter().filter(|c| c.in_place.is_none());
        whole.filter(|c| &c.node != node && c.is_holding_node()).map(|c| &c.node).collect()
    }

    /// Returns the person or file that has paused pitlane, if it is paused.
    pub(crate) fn name_of_pausing_person_or_file(&self) -> Option<String> {
        paused_by(self.state, self.seen)
    }
}

fn snapshot_if_quorate(snapshot: &ClusterSnapshot) -> Result<&ClusterSnapshot, Wait> {
    if snapshot.quorate { Ok(snapshot) } else { Err(ClusterWait::NoQuorum { member: snapshot.member.clone() }.into()) }
}

pub(crate) fn unread_source_wait(source: ReadingSource) -> Wait {
    AccessWait::CannotSee { source, why: UnseenReason::NotAsked }.into()
}
