use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::labels::Labels;
use pitlane_model::case::{CaseEnding, Handover};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::GuestId;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::owed::{Debt, GuestDebt, GuestLocation};
use pitlane_model::state::StoredState;

use super::health_checks::proof_check_results;
use super::*;
use crate::fixture::{
    NOW, case_in_phase, change_snapshots, observed_cluster, running_vm_on, secs_after_noon, set_nodes_offline,
    test_rules,
};
use crate::view::{DecisionView, DerivedFaults};

/// An observation in which both members report `pve2` offline with a guest on it.
fn observed_dead_node() -> Observed {
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |snapshot| drop(snapshot.guests.insert(GuestId(7), running_vm_on("pve2"))));
    set_nodes_offline(&mut seen, &["pve2"]);
    seen
}

/// The outcome of the confirming phase for a case that does or does not hold noout.
fn outcome_of_confirming_phase(observed: &Observed, holds_noout: bool) -> &'static str {
    let state = StoredState::default();
    let rules = test_rules();
    let view = DecisionView::new(&state, observed, &rules);
    let mut case = case_in_phase(Phase::Confirming { since: secs_after_noon(0) });
    case.faults.insert(FaultKey { node: "pve2".into(), class: "psu".into(), component: "PS1".into() });
    let debt = Debt {
        since: secs_after_noon(0),
        reason: String::new(),
        alarm_at: secs_after_noon(NOW),
        seen: true,
        unsure: false,
    };
    case.owed.noout = holds_noout.then(|| ("pve2".into(), debt));
    match confirming::run_confirming_phase(&mut CaseContext::new(&view, case)) {
        Ok(Phase::Stranded { .. }) => "stranded",
        Ok(_) => "goes on",
        Err(_) => "waits",
    }
}

#[test]
fn a_dying_node_strands_a_confirming_case_only_if_it_holds_something() {
    assert_eq!(outcome_of_confirming_phase(&observed_dead_node(), true), "stranded");
    assert_eq!(outcome_of_confirming_phase(&observed_dead_node(), false), "waits", "nothing of it is ours yet");
    assert_eq!(outcome_of_confirming_phase(&observed_cluster(), true), "waits");
}

/// The fault fires again while one guest is home, one is returning, one is away and one was given up.
#[test]
fn a_stopped_return_records_every_guests_location() {
    let state = StoredState::default();
    let rules = test_rules();
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |snapshot| {
        let places = [(6, "pve2"), (7, "pve3"), (8, "pve3"), (9, "pve4")];
        snapshot.guests.extend(places.map(|(id, node)| (GuestId(id), running_vm_on(node))));
    });
    let mut view = DecisionView::new(&state, &seen, &rules);
    let key = FaultKey { node: "pve2".into(), class: "psu".into(), component: "PS1".into() };
    let fires = AlertEpisode {
        fingerprint: "psu".into(),
        labels: Labels::new(),
        starts_at: secs_after_noon(NOW - 10),
        received_at: secs_after_noon(NOW - 10),
        ends_at: None,
        annotations: Default::default(),
    };
    let faults = vec![Fault { key, policy: "psu".into(), episodes: vec![fires], place: Default::default() }];
    view.derived = DerivedFaults { faults, ..DerivedFaults::default() }.into();
    let stays = GuestLocation::Stays { node: Some("pve4".into()), why: "no room".into() };
    let coming = |secs| GuestLocation::Returning { from: "pve3".into(), since: secs_after_noon(NOW - secs) };
    let away = GuestLocation::Away { node: "pve3".into() };
    let mut case = case_in_phase(Phase::GivingBack {
        since: secs_after_noon(NOW - 60),
        why: CaseEnding::Returned,
        clean_since: None,
        handover: Some(Handover::Died { at: secs_after_noon(0) }),
        return_moves: Vec::new(),
    });
    for (id, at) in [(6, coming(60)), (7, coming(5)), (8, away.clone()), (9, stays.clone())] {
        let debt = GuestDebt {
            name: "c".into(),
            kind: GuestKind::Qemu,
            home: "pve2".into(),
            power_to_restore: PowerState::Running,
            ha: false,
            uses_host_cpu: false,
            no_failback: false,
            first_home: None,
            at,
            missing: None,
        };
        case.owed.guests.insert(GuestId(id), debt);
    }
    let mut context = CaseContext::new(&view, case);
    assert!(matches!(giving_back::run_giving_back_phase(&mut context), Ok(Phase::Preparing { .. })));
    let now: Vec<_> = context.case.owed.guests.into_values().map(|debt| debt.at).collect();
    assert_eq!(now, [GuestLocation::OnNode, coming(5), away, stays]);
}

#[test]
fn checks_of_ceph_are_not_shown_as_good_without_ceph() {
    use pitlane_model::case::DoneClaim;
    use pitlane_model::rules::{CephSetup, ProofCheck};
    let all = [ProofCheck::NodeServices, ProofCheck::TimeSync, ProofCheck::OsdsUp, ProofCheck::PgsClean];
    let state = StoredState::default();
    let observed = observed_cluster();
    let at = secs_after_noon(0);
    let claim = DoneClaim { by: "technician".into(), at, note: String::new(), source: Default::default() };
    let phase =
        Phase::Proving { since: at, handover: Handover::Died { at }, claim, soaking_since: None, cancelled: None };
    for (ceph, expected) in [(CephSetup::None, &all[..2]), (CephSetup::Hyperconverged, &all[..])] {
        let mut rules = test_rules();
        rules.ceph = ceph;
        rules.policies[0].prove.checks = all.to_vec();
        let view = DecisionView::new(&state, &observed, &rules);
        let shown = proof_check_results(&CaseContext::new(&view, case_in_phase(phase.clone())));
        assert_eq!(shown.iter().map(|status| status.check).collect::<Vec<_>>(), expected);
    }
}
