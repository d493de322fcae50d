//! Single unknown readings, in combinations that the simulated cluster does not produce.

use pitlane_model::ids::GuestId;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{GuestDetail, PowerState};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::wait::Wait;

use super::evacuate::record_guest_homes;
use super::moves::guest::record_guest_debt;
use super::return_home::home_storages::wait_for_storages;
use crate::features::case_context::CaseContext;
use crate::fixture::*;
use crate::view::DecisionView;

const GUEST: GuestId = GuestId(7);

/// Runs `step` in a drain of `pve2` that shuts the guest down.
fn run_with(trouble: fn(&mut Observed), step: fn(&mut CaseContext) -> Result<(), Wait>) -> Result<(), Wait> {
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |cluster| cluster.guests = [(GUEST, running_vm_on("pve2"))].into());
    seen.pve.guests.insert(GUEST, Seen::known(GuestDetail::default(), seen.at));
    add_surveys(&mut seen);
    trouble(&mut seen);
    let state = StoredState::default();
    let rules = test_rules();
    let view = DecisionView::new(&state, &seen, &rules);
    let mut plan = empty_test_plan();
    plan.stops.insert(GUEST, "it has a device".to_owned());
    step(&mut CaseContext::new(&view, case_in_phase(draining_phase(NOW, plan))))
}

fn fail_guest_read(seen: &mut Observed) {
    seen.pve.guests.insert(GUEST, PortError::Unreachable("no route".into()).into());
}

#[test]
fn an_unknown_power_state_is_not_recorded_as_running() {
    let hide_power = |seen: &mut Observed| {
        fail_guest_read(seen);
        change_snapshots(seen, |cluster| cluster.guests.values_mut().for_each(|row| row.power = PowerState::Unknown));
    };
    assert_eq!(run_with(fail_guest_read, record_guest_homes), Ok(()));
    assert!(run_with(hide_power, record_guest_homes).is_err());
}

#[test]
fn storages_do_not_count_as_active_while_the_guest_or_its_home_is_unread() {
    fn check_storages(context: &mut CaseContext) -> Result<(), Wait> {
        let guest = running_vm_on("pve3");
        record_guest_debt(context, GUEST, &guest, &"pve2".into());
        wait_for_storages(context, GUEST, &guest, &context.case.owed.guests[&GUEST])
    }
    let hide_status = |seen: &mut Observed| {
        change_snapshots(seen, |cluster| cluster.nodes.values_mut().for_each(|row| row.capacity = None));
    };
    assert_eq!(run_with(|_| {}, check_storages), Ok(()));
    assert!(run_with(fail_guest_read, check_storages).is_err());
    assert!(run_with(hide_status, check_storages).is_err());
}
