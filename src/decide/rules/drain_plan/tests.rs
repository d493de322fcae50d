//! Tests of replanning a drain.

use pitlane_model::observed::GuestKind;

use super::*;
use crate::fixture::{empty_test_plan, observed_cluster, running_vm_on};

#[test]
fn replanning_keeps_to_the_approved_targets_if_asked_to() {
    let go = |guest, to: &str| PlannedMigration {
        guest: GuestId(guest),
        name: "c".into(),
        kind: GuestKind::Qemu,
        to: to.into(),
        how: MoveMethod::Live,
        from: None,
        after: Vec::new(),
        expected: None,
    };
    let approved = Plan { moves: vec![go(7, "pve3"), go(8, "pve4"), go(9, "pve4")], ..empty_test_plan() };
    let mut cluster = observed_cluster().pve.first.last_value().expect("it is seen").clone();
    cluster.guests = [(7, "pve2"), (8, "pve2"), (9, "pve4")].map(|(id, on)| (GuestId(id), running_vm_on(on))).into();
    let lost = [(GuestId(8), "too full".to_owned())].into();
    let request_of = |within| {
        let moves = &approved.moves;
        let failed_at = BTreeMap::new();
        let mut request = PlacementRequest::default();
        let prior = PriorPlan { approved: &approved, moves, lost: &lost, failed_at: &failed_at, within };
        apply_prior_plan(&mut request, None, Some(&prior), &cluster);
        request
    };
    let within = request_of(TargetScope::Approved);
    assert_eq!(within.targets, Some(["pve3".into(), "pve4".into()].into()));
    assert_eq!(within.earlier_targets, [(GuestId(7), "pve3".into())].into(), "a guest that has not arrived goes on");
    assert_eq!(within.lost.keys().copied().collect::<Vec<_>>(), [GuestId(8)]);
    assert_eq!(request_of(TargetScope::Anywhere).targets, None);
}
