//! The calls of a stop of the whole cluster.

use pitlane_model::cluster_stop::{StopAction, StopDeadline, StopGuest, StopNode, StopOrder, StopPhase, StopScope};
use pitlane_model::observed::{GuestActivity, NodeActivity, PowerState};
use pitlane_model::time::Period;

use super::*;

/// A stop with a power-off and without a deadline. pve1 has run for an hour, and its only guest is off.
struct OrderedStop {
    work: ApprovedWork,
    stop: ClusterStop,
    pve1: NodeActivity,
}

impl OrderedStop {
    fn new() -> Self {
        let work = ApprovedWork::new(Hold);
        let now = work.seen.at;
        let scope = StopScope {
            nodes: [("pve1".into(), StopNode::new(3600, now))].into(),
            guests: [(GUEST, StopGuest::with_defaults(GuestKind::Qemu, "pve1".into()))].into(),
            disarms_ha: true,
            ..StopScope::default()
        };
        let stop = ClusterStop {
            order: StopOrder { by: "alice".into(), second: None, at: now, options: Default::default() },
            also_ordered_by: Default::default(),
            phase: StopPhase::PoweringOff { is_all_at_once: false },
            phase_since: now,
            advanced_at: now,
            powers_off: true,
            deadline: None,
            scope,
            owed_noout: Default::default(),
            owes_arming_ha: false,
            attempts: Default::default(),
            wait: None,
        };

        let guest = GuestActivity { kind: GuestKind::Qemu, power: PowerState::Stopped, lock: None, uptime_secs: 0 };
        let pve1 = NodeActivity {
            has_answered_directly: true,
            uptime_secs: 3600,
            boot_delay_secs: 0,
            version: "9.2.11".to_owned(),
            guests: [(GUEST, guest)].into(),
            tasks: Vec::new(),
        };
        Self { work, stop, pve1 }
    }

    fn start_guest(&mut self) {
        self.pve1.guests.values_mut().for_each(|guest| guest.power = PowerState::Running);
    }

    /// Gives it a deadline of eight minutes, of which this many seconds have passed.
    fn set_deadline(&mut self, secs_passed: u64) {
        self.stop.deadline = Some(StopDeadline::new(secs_after_noon(NOW - secs_passed), Period::mins(8), 1));
    }

    fn check(&mut self, action: &StopAction) -> Result<(), String> {
        let reading = Seen::known(self.pve1.clone(), self.work.seen.at);
        self.work.seen.whole_cluster.nodes.insert("pve1".into(), reading);
        check_intent(&Intent::of_stop_action(action, &self.stop), &self.work.view()).map_err(|wait| wait.to_string())
    }

    fn assert_refuses(&mut self, action: &StopAction, reason: &str) {
        let refusal = self.check(action).expect_err(reason);
        assert!(refusal.contains(reason), "{action:?}: {refusal}");
    }
}

fn node_off() -> StopAction {
    StopAction::NodeOff { node: "pve1".into() }
}

#[test]
fn a_node_goes_off_without_quorum_but_not_under_a_guest() {
    let mut ordered = OrderedStop::new();
    change_snapshots(&mut ordered.work.seen, |cluster| cluster.quorate = false);
    assert_eq!(ordered.check(&node_off()), Ok(()));
    ordered.assert_refuses(&StopAction::DisarmHa { until_boot: false }, "quorum");

    ordered.start_guest();
    ordered.assert_refuses(&node_off(), "guest 101");
    ordered.set_deadline(419);
    ordered.assert_refuses(&node_off(), "guest 101");
    ordered.set_deadline(420);
    assert_eq!(ordered.check(&node_off()), Ok(()));
}

#[test]
fn only_a_deadline_ends_a_backup_or_leaves_guests_to_their_node() {
    let end_backup = StopAction::EndBackup { node: "pve1".into() };
    let mut ordered = OrderedStop::new();
    ordered.start_guest();
    ordered.stop.scope.nodes.values_mut().for_each(|node| node.is_left_to_itself = true);
    ordered.assert_refuses(&node_off(), "guest 101");
    ordered.assert_refuses(&end_backup, "approved");

    ordered.set_deadline(60);
    assert_eq!(ordered.check(&node_off()), Ok(()));
    assert_eq!(ordered.check(&end_backup), Ok(()));
}

#[test]
fn a_node_that_is_unread_goes_off_only_for_a_deadline() {
    let unread_off = StopAction::NodeOff { node: "pve2".into() };
    let mut ordered = OrderedStop::new();
    assert!(ordered.check(&unread_off).is_err());

    ordered.set_deadline(419);
    assert!(ordered.check(&unread_off).is_err());
    ordered.set_deadline(420);
    assert_eq!(ordered.check(&unread_off), Ok(()));
}

#[test]
fn pitlanes_own_guest_goes_off_with_its_node() {
    let mut ordered = OrderedStop::new();
    ordered.start_guest();
    ordered.stop.scope.own_guest = Some(GUEST);

    assert_eq!(ordered.check(&node_off()), Ok(()));
}

#[test]
fn a_node_that_has_booted_since_the_order_stays_on() {
    let mut ordered = OrderedStop::new();
    ordered.set_deadline(420);
    ordered.pve1.uptime_secs = 90;

    ordered.assert_refuses(&node_off(), "has booted");
}

#[test]
fn a_guest_is_forced_only_with_a_deadline_and_when_its_time_is_over() {
    let force = StopAction::ForceStop { guest: GUEST, kind: GuestKind::Qemu, on: "pve1".into() };
    let with = |has_deadline: bool, force_at_secs: u64| {
        let mut ordered = OrderedStop::new();
        if has_deadline {
            ordered.set_deadline(60);
        }
        ordered.stop.scope.guests.values_mut().for_each(|guest| guest.force_at = Some(secs_after_noon(force_at_secs)));
        ordered.check(&force)
    };

    assert_eq!(with(true, NOW), Ok(()));
    assert!(with(true, NOW + 1).is_err());
    assert!(with(false, NOW).is_err());
}

#[test]
fn nothing_goes_down_that_the_order_does_not_cover() {
    let mut ordered = OrderedStop::new();
    ordered.stop.powers_off = false;
    ordered.assert_refuses(&node_off(), "approved");

    let shutdown = StopAction::Shutdown { guest: GUEST, kind: GuestKind::Qemu, on: "pve1".into() };
    assert_eq!(ordered.check(&shutdown), Ok(()));
    ordered.stop.phase = StopPhase::Interrupted { rebooted_node: None };
    ordered.assert_refuses(&shutdown, "approved");
}
