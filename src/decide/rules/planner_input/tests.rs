use pitlane_model::observation::Observed;
use pitlane_model::observed::{Guest, GuestDetail, HaRules, NodeAffinity, StorageStatus};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;

use super::*;
use crate::fixture::{NOW, change_snapshots, observed_cluster, running_vm_on, secs_after_noon, test_rules};

const GUEST: GuestId = GuestId(7);

/// Guest 7 leaves `pve2`, with 60 GiB on `local-lvm`.
fn drain_request(method: MoveMethod) -> (PlacementRequest, Observed) {
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |snapshot| {
        snapshot.guests.insert(GUEST, Guest { ha: true, ..running_vm_on("pve2") });
        for (node, free) in [("pve3", 60_u64 << 30), ("pve4", 59 << 30)] {
            let storage = StorageStatus { shared: false, free: Some(free), inactive: false };
            let row = snapshot.nodes.get_mut(node).expect("a member");
            row.storages.insert("local-lvm".into(), storage);
        }
    });
    let local_disks = [("local-lvm:vm-7-disk-0".to_owned(), 60 << 30)].into();
    seen.pve
        .guests
        .insert(GUEST, Seen::known(GuestDetail { local_disks, ..GuestDetail::default() }, secs_after_noon(NOW)));
    (
        PlacementRequest {
            leaving: Some("pve2".into()),
            going: [(GUEST, GuestDeparture::Ours(method))].into(),
            ..PlacementRequest::default()
        },
        seen,
    )
}

fn run_placement(request: &PlacementRequest, observed: &Observed) -> GuestPlacement {
    let state = StoredState::default();
    let rules = test_rules();
    place_guests(request, &DecisionView::new(&state, observed, &rules)).expect("all is seen")
}

#[test]
fn a_refusal_names_the_storage_that_is_missing_or_too_full() {
    let (request, mut seen) = drain_request(MoveMethod::LiveWithDisks);
    let to: Vec<NodeName> = run_placement(&request, &seen).hops.into_iter().map(|hop| hop.to).collect();
    assert_eq!(to, ["pve3".into()], "its disk just fits there, and nowhere else");
    change_snapshots(&mut seen, |snapshot| {
        let row = snapshot.nodes.get_mut("pve3").expect("a member");
        row.storages.insert("local-lvm".into(), StorageStatus { shared: false, free: Some(1 << 30), inactive: false });
    });
    let left = run_placement(&request, &seen).left.remove(&GUEST).expect("it stays");
    let reasons: Vec<(&str, &str)> =
        left.iter().map(|(node, obstacle)| (node.as_str(), obstacle.why.as_str())).collect();
    let full = "storage local-lvm is too full";
    assert_eq!(reasons, [("pve1", "it does not have storage local-lvm"), ("pve3", full), ("pve4", full)]);
}

/// HA restarts a guest only where a strict rule allows it, so only those nodes count for N+1.
#[test]
fn a_guest_bound_by_a_strict_rule_starts_again_only_there() {
    let restarts = |strict, ha| {
        let (request, mut seen) = drain_request(MoveMethod::Live);
        change_snapshots(&mut seen, |snapshot| snapshot.guests.get_mut(&GUEST).map_or((), |guest| guest.ha = ha));
        let rule = NodeAffinity {
            rule: "near".into(),
            guests: [GUEST].into(),
            nodes: [("pve2".into(), 0), ("pve4".into(), 0)].into(),
            strict,
        };
        let known = HaRules { nodes: vec![rule], ..HaRules::default() };
        seen.pve.ha_rules = Seen::known(known, secs_after_noon(NOW));
        let state = StoredState::default();
        let rules = test_rules();
        let live =
            LivePlanInput::from_request(&request, &DecisionView::new(&state, &seen, &rules)).expect("all is seen");
        live.placing.guests[0].restarts.clone()
    };
    assert_eq!(restarts(true, true), Some(vec![1, 3]));
    assert_eq!(restarts(false, true), None, "only a wish: anywhere, when none of them is there");
    assert_eq!(restarts(true, false), None, "HA does not know it");
}
