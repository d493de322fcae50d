//! A snapshot of the last turn, from which the front ends and the metrics derive what they show. It is never an input
//! to a decision.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::assessment::{ClusterAssessment, Concern, ConcernKind, LostQuorum};
use crate::certificate_pin::PinState;
use crate::ids::{CaseId, NodeName, Upid};
use crate::message::message;
use crate::observation::Observed;
use crate::observed::ClusterSnapshot;
use crate::rates::TransferProgress;
use crate::seen::PortError;
use crate::state::{DisplayState, StoredState};
use crate::time::{Period, Time, age_at};

/// How long "safe to power off" may be shown after the turn that determined it.
pub const SAFE_FOR: Duration = Duration::from_secs(15);

/// The lower bound for the turn interval when checking that the loop is alive. Even a turn that starts without a pause
/// needs time to observe the cluster.
const TURN_INTERVAL_MIN: Duration = Duration::from_secs(10);

/// The stored state, the observation and the results of the last turn.
#[derive(Clone, Debug, PartialEq)]
pub struct TurnSnapshot {
    pub state: Arc<StoredState>,
    pub observed: Observed,
    pub display: DisplayState,
    /// The progress of long migrations, by their tasks. A background task renews it between turns.
    pub transfers: BTreeMap<Upid, TransferProgress>,
    /// When the turn ended.
    pub turn_at: Time,
    /// The maximum time until the next turn.
    pub turn_interval: Period,
    /// Why the last attempted turn ended without a decision, usually because the store failed.
    pub failing: Option<String>,
    /// Known members that are not queried, with the reason.
    pub skipped_members: BTreeMap<NodeName, String>,
    /// The last certificate check of each member with a pinned certificate.
    pub pins: BTreeMap<NodeName, PinState>,
    /// The instance that leads the cluster, if it is not this one. In that case no turn ran here, and only stored state
    /// is shown.
    pub led_by: Option<String>,
    /// The last known state of the cluster, set while it cannot be observed.
    pub last_seen: Option<Arc<LastKnownCluster>>,
    /// Whether the configuration accepts the privileges that listing backups takes.
    pub backup_privileges_accepted: bool,
    /// Whether the configuration accepts the privilege that HA maintenance through the API takes.
    pub maintenance_privilege_accepted: bool,
}

impl TurnSnapshot {
    /// A snapshot of only the stored state, for a cluster that another instance leads.
    pub fn from_stored_state(lease_holder: String, state: StoredState, turn_at: Time, turn_interval: Period) -> Self {
        Self { state: Arc::new(state), turn_at, turn_interval, led_by: Some(lease_holder), ..Self::before_first_turn() }
    }

    /// The cluster's members according to the last observation.
    pub fn member_names(&self) -> Vec<NodeName> {
        self.observed.pve.first.last_value().map(|seen| seen.nodes.keys().cloned().collect()).unwrap_or_default()
    }

    /// The snapshot before the first turn: nothing is known, and the service is not ready.
    pub fn before_first_turn() -> Self {
        Self {
            state: Arc::default(),
            observed: Observed::empty_at(Time::MIN),
            display: DisplayState::default(),
            transfers: BTreeMap::new(),
            turn_at: Time::MIN,
            turn_interval: Period::secs(0),
            failing: None,
            skipped_members: BTreeMap::new(),
            pins: BTreeMap::new(),
            led_by: None,
            last_seen: None,
            backup_privileges_accepted: false,
            maintenance_privilege_accepted: false,
        }
    }

    /// Why the last turn could not observe the cluster, if it could not.
    pub fn cluster_read_error(&self) -> Option<PortError> {
        // An instance that does not lead never reads the cluster, so that is not an error.
        if self.led_by.is_some() {
            return None;
        }
        self.observed.cluster_read_error()
    }

    /// The last turn's assessment, with what that turn could not know: that later ones have failed, or that none has
    /// followed. Front ends show this.
    pub fn assessment_at(&self, now: Time) -> ClusterAssessment {
        let ClusterAssessment { mut concerns, mut lost_quorum } = self.display.assessment.clone();
        let is_unreadable = concerns.iter().any(|concern| concern.kind == ConcernKind::Unreadable);
        if let Some(why) = self.failing.as_ref().filter(|_| !is_unreadable) {
            concerns.push(Concern::for_unreadable_cluster(&message!("{why:stored}")));
        } else if self.turn_at != Time::MIN && !self.is_loop_alive(now) {
            let detail = "pitlane does not know whether your guests run. Read the service's log.";
            let concern = Concern::new(ConcernKind::Stalled, "pitlane has stopped polling", detail);
            concerns.push(Concern { since: Some(self.turn_at), ..concern });
        }
        if self.failing.is_some() || !self.is_loop_alive(now) {
            lost_quorum.iter_mut().for_each(LostQuorum::forget_confirmations);
        }
        ClusterAssessment::from_concerns(concerns, lost_quorum)
    }

    /// Whether the loop is alive: a turn ended within three turn intervals.
    pub fn is_loop_alive(&self, now: Time) -> bool {
        age_at(now, self.turn_at) <= self.turn_interval.0.max(TURN_INTERVAL_MIN) * 3
    }

    /// Checks that this case's machine may be switched off now, and returns when that was last determined.
    ///
    /// # Errors
    /// The last check found a reason against it, or there is no recent check.
    pub fn power_off_clearance_time_or_refusal(&self, case: CaseId, now: Time) -> Result<Time, String> {
        match self.display.safe_to_power_off.get(&case) {
            Some(Ok(at)) if age_at(now, *at) <= SAFE_FOR && *at <= now => Ok(*at),
            Some(Ok(at)) => Err(describe_old_check(age_at(now, *at))),
            Some(Err(why)) => Err(why.clone()),
            None => Err(match &self.led_by {
                Some(holder) => format!("not checked here: instance {holder} manages the cluster; ask it"),
                None => "not checked: the node is not handed over".to_owned(),
            }),
        }
    }
}

impl TurnSnapshot {
    /// Checks that this case's disks may be removed now. Returns when that was last determined, or the reason why they
    /// may not be removed. Returns `None` if no disk is repaired in place.
    pub fn pull_clearance_time_or_refusal(&self, case: CaseId, now: Time) -> Option<Result<Time, String>> {
        Some(match self.display.safe_to_pull.get(&case)? {
            Ok(at) if age_at(now, *at) <= SAFE_FOR && *at <= now => Ok(*at),
            Ok(at) => Err(describe_old_check(age_at(now, *at))),
            Err(why) => Err(why.clone()),
        })
    }
}

fn describe_old_check(age: Duration) -> String {
    format!("the last safety check is {} old", Period(Duration::from_secs(age.as_secs())))
}

/// The last successful snapshot of the cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct LastKnownCluster {
    pub at: Time,
    pub cluster: ClusterSnapshot,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::time_after;

    fn test_noon() -> Time {
        "2026-01-01T12:00:00Z".parse().expect("a valid instant")
    }

    #[test]
    fn safe_to_power_off_needs_a_fresh_assessment() {
        let mut snapshot = TurnSnapshot::before_first_turn();
        let case = CaseId(1);
        assert!(snapshot.power_off_clearance_time_or_refusal(case, test_noon()).is_err(), "never judged");
        snapshot.display.safe_to_power_off.insert(case, Ok(test_noon()));
        assert_eq!(
            snapshot.power_off_clearance_time_or_refusal(case, time_after(test_noon(), SAFE_FOR)),
            Ok(test_noon())
        );
        let late = time_after(test_noon(), SAFE_FOR + Duration::from_millis(1181));
        assert_eq!(
            snapshot.power_off_clearance_time_or_refusal(case, late),
            Err("the last safety check is 16s old".into())
        );
        let before = test_noon() - jiff::SignedDuration::from_secs(5);
        assert!(
            snapshot.power_off_clearance_time_or_refusal(case, before).is_err(),
            "a judgement still to come is none"
        );
    }

    #[test]
    fn ready_means_that_the_loop_turns() {
        let mut snapshot = TurnSnapshot::before_first_turn();
        assert!(!snapshot.is_loop_alive(test_noon()), "before the first turn");
        snapshot.turn_at = test_noon();
        snapshot.turn_interval = Period::secs(60);
        assert!(snapshot.is_loop_alive(time_after(test_noon(), Duration::from_secs(180))));
        assert!(!snapshot.is_loop_alive(time_after(test_noon(), Duration::from_secs(181))));
    }
}
