//! Every kind of action counts against the same room.

use pitlane_model::observed::Guest;
use pitlane_model::plan::MoveMethod;
use pitlane_model::wait::DrainWait;

use super::*;

const OTHER: GuestId = GuestId(102);
const KINDS_THAT_NEED_ROOM: [ActionKind; 5] = [Evacuate, Return, Recover, Failback, RestoreTest];

fn guest_as_large_as_a_node(node: &str) -> Guest {
    Guest { name: "large".into(), memory: 100 << 30, ..running_vm_on(node) }
}

fn detail_with_60_gib_on_tank() -> GuestDetail {
    GuestDetail { local_disks: [("tank:vm-101-disk-0".into(), 60 << 30)].into(), ..Default::default() }
}

fn migration_of_other_guest(kind: ActionKind) -> Intent<'static> {
    Intent::of_migration(kind, OTHER, &"pve2".into(), MoveMethod::Live)
}

#[test]
fn a_full_node_gets_no_guest() {
    for kind in KINDS_THAT_NEED_ROOM {
        assert_refused_after(kind, |work| work.add_guest(OTHER, guest_as_large_as_a_node("pve2")), "memory");
    }
}

#[test]
fn an_action_takes_its_room_in_the_turn_that_clears_it() {
    for kind in KINDS_THAT_NEED_ROOM {
        let mut work = ApprovedWork::new(kind);
        work.add_guest(OTHER, guest_as_large_as_a_node("pve3"));
        work.seen.pve.guests.insert(OTHER, Seen::known(GuestDetail::default(), work.seen.at));
        let view = work.view();
        assert_eq!(check_intent(&work.intent(), &view), Ok(()), "{kind:?}");
        clear_action((), &migration_of_other_guest(MoveBack), &view).expect("it is exempt");
        let refusal = check_intent(&work.intent(), &view).expect_err("pve2 is full");
        assert!(refusal.to_string().contains("memory"), "{kind:?}: {refusal}");
    }
}

#[test]
fn a_test_copy_takes_storage_from_a_failback_but_not_from_itself() {
    let add_copy: WorkChange = |work| {
        set_detail(&mut work.seen, detail_with_60_gib_on_tank());
        assert_eq!(work.check(), Ok(()));
        work.state.test_ledger.copies.push(work.copy.clone());
    };
    assert_refused_after(Failback, add_copy, "tank is too full");
    let mut resent = ApprovedWork::new(RestoreTest);
    add_copy(&mut resent);
    assert_eq!(resent.check(), Ok(()));
}

#[test]
fn an_arriving_guest_with_unknown_disks_holds_up_only_those_that_need_local_storage() {
    for (kind, expected) in [(RestoreTest, Err(DrainWait::GuestMoving { guest: OTHER }.into())), (Evacuate, Ok(()))] {
        let mut work = ApprovedWork::new(kind);
        work.add_guest(OTHER, running_vm_on("pve3"));
        let view = work.view();
        room::reserve_room(&migration_of_other_guest(Evacuate), &view).expect("it is listed");
        assert_eq!(check_intent(&work.intent(), &view), expected, "{kind:?}");
    }
}
