use pitlane_model::state::StoredState;

use super::renamed::adopt_new_part_names;
use super::*;
use crate::fixture::{NOW, case_in_phase, observed_cluster, secs_after_noon, test_rules};

fn good_part(serial: Option<&str>, size: Option<u64>) -> HardwarePart {
    HardwarePart { serial: serial.map(str::to_owned), good: Some(true), size, ..HardwarePart::default() }
}

fn inventory_of(parts: &[(PartKind, &str, HardwarePart)]) -> PartInventory {
    let parts = parts.iter().map(|(kind, slot, part)| (PartKey::new(*kind, *slot), part.clone()));
    PartInventory { parts: parts.collect(), ..PartInventory::default() }
}

fn differences_text(source: PartSource, before: &PartInventory, after: &PartInventory) -> Vec<String> {
    let at = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
    let base = InventoryBaseline { at, inventory: before.clone() };
    find_differences(source, &base, after).iter().map(|(key, d)| d.describe_for_part(key, source)).collect()
}

#[test]
fn a_part_that_is_not_listed_any_more_is_gone() {
    let before = inventory_of(&[(PartKind::PowerSupply, "PS1", good_part(Some("A"), None))]);
    assert_eq!(
        differences_text(PartSource::Bmc, &before, &inventory_of(&[])),
        ["power supply PS1 is gone, says the BMC"]
    );
}

#[test]
fn a_part_that_no_longer_tells_its_serial_is_not_known_to_be_there() {
    let before = inventory_of(&[(PartKind::PowerSupply, "PS1", good_part(Some("A"), None))]);
    let now = inventory_of(&[(PartKind::PowerSupply, "PS1", good_part(None, None))]);
    assert_eq!(
        differences_text(PartSource::Bmc, &before, &now),
        ["power supply PS1 no longer tells its serial, says the BMC"]
    );
}

#[test]
fn a_new_serial_in_the_same_slot_is_a_replacement() {
    let before = inventory_of(&[(PartKind::PowerSupply, "PS1", good_part(Some("A"), None))]);
    let now = inventory_of(&[(PartKind::PowerSupply, "PS1", good_part(Some("B"), None))]);
    assert_eq!(differences_text(PartSource::Bmc, &before, &now), ["power supply PS1 was replaced by B"]);
}

#[test]
fn a_broken_new_part_does_not_count_as_a_replacement() {
    let before = inventory_of(&[(PartKind::PowerSupply, "PS1", good_part(Some("A"), None))]);
    let bad = HardwarePart { good: Some(false), text: "failed".into(), ..good_part(Some("B"), None) };
    let now = inventory_of(&[(PartKind::PowerSupply, "PS1", bad)]);
    let words = differences_text(PartSource::Bmc, &before, &now);
    assert_eq!(words, ["power supply PS1 reads failed, says the BMC, and was good before"]);
}

#[test]
fn a_disk_that_went_and_one_that_came_are_a_swap_unless_the_new_one_is_smaller() {
    let before = inventory_of(&[(PartKind::Disk, "S1", good_part(Some("S1"), Some(960 << 30)))]);
    let swapped = inventory_of(&[(PartKind::Disk, "S2", good_part(Some("S2"), Some(960 << 30)))]);
    assert_eq!(differences_text(PartSource::Proxmox, &before, &swapped), ["disk S1 was replaced by S2"]);
    let stick = inventory_of(&[(PartKind::Disk, "S2", good_part(Some("S2"), Some(16 << 30)))]);
    assert_eq!(differences_text(PartSource::Proxmox, &before, &stick), ["disk S1 is gone, says Proxmox"]);
}

#[test]
fn a_disk_of_the_same_class_is_a_replacement_and_a_usb_stick_is_none() {
    let disk = |serial, gb: u64, is_foreign| {
        inventory_of(&[(
            PartKind::Disk,
            serial,
            HardwarePart { is_foreign, ..good_part(Some(serial), Some(gb << 30)) },
        )])
    };
    let compare = |after| differences_text(PartSource::Proxmox, &disk("A", 500, false), &after);
    assert_eq!(compare(disk("B", 480, false)), ["disk A was replaced by B"]);
    assert_eq!(compare(disk("B", 512, true)), ["disk A is gone, says Proxmox"]);
}

#[test]
fn a_lun_may_vanish_as_a_whole_but_may_not_lose_paths() {
    let listed = |paths: usize, wwn: Option<&str>| {
        let mut path = HardwarePart { is_foreign: true, ..good_part(Some("L"), None) };
        path.identity.wwn = wwn.map(str::to_owned);
        let rows = ["L", "L#2", "L#3", "L#4", "L#5"].map(|name| (PartKind::Disk, name, path.clone()));
        inventory_of(&rows[..paths])
    };
    let compare =
        |paths: usize, wwn: Option<&str>| differences_text(PartSource::Proxmox, &listed(4, wwn), &listed(paths, wwn));

    assert_eq!(compare(2, Some("600a")), ["LUN L has only 2 of its 4 storage paths, says Proxmox"]);
    for paths in [0, 4, 5] {
        assert!(compare(paths, Some("600a")).is_empty(), "{paths}");
    }
    assert!(compare(2, None).is_empty(), "virtual media with one serial number are no paths");

    let unread = PartInventory { unseen: [(PartKind::Disk, "no report".to_owned())].into(), ..listed(0, None) };
    assert_eq!(differences_text(PartSource::Proxmox, &listed(4, Some("600a")), &unread).len(), 1);
}

#[test]
fn one_new_disk_does_not_stand_for_two() {
    let disk = |serial| (PartKind::Disk, serial, good_part(Some(serial), None));
    let before = inventory_of(&[disk("S1"), disk("S2")]);
    let words = differences_text(PartSource::Proxmox, &before, &inventory_of(&[disk("S3")]));
    assert_eq!(words, ["disk S1 was replaced by S3", "disk S2 is gone, says Proxmox"]);
}

#[test]
fn a_missing_module_shows_as_less_memory_and_the_kernels_share_does_not() {
    let total = |gib: u64, kib: u64| {
        inventory_of(&[(PartKind::Memory, "total", good_part(None, Some((gib << 30) - (kib << 10))))])
    };
    assert!(differences_text(PartSource::Proxmox, &total(256, 0), &total(256, 900)).is_empty());
    let words = differences_text(PartSource::Proxmox, &total(256, 0), &total(240, 0));
    assert_eq!(words, ["memory total: 245760 MiB where there were 262144, says Proxmox"]);
}

#[test]
fn a_part_is_named_by_its_slot_or_in_full_and_never_by_guess() {
    let at = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
    let both = inventory_of(&[
        (PartKind::Fan, "1", good_part(None, None)),
        (PartKind::PowerSupply, "1", good_part(None, None)),
    ]);
    let parts = CaseHardware {
        baseline: [(PartSource::Bmc, InventoryBaseline { at, inventory: both })].into(),
        ..CaseHardware::default()
    };
    assert_eq!(find_part_by_name(&parts, "Fan 1"), Ok(PartKey::new(PartKind::Fan, "1")));
    assert!(find_part_by_name(&parts, "1").is_err_and(|why| why.contains("may be")));
    assert_eq!(find_part_by_name(&parts, "FAN9"), Err("the list of parts has no FAN9".to_owned()));
}

fn merged_baseline(source: PartSource, first_reading: &PartInventory, later_reading: &PartInventory) -> PartInventory {
    let at = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
    merge_into_baseline(source, &InventoryBaseline { at, inventory: first_reading.clone() }, later_reading)
}

#[test]
fn what_vanished_after_the_first_reading_stays_on_record() {
    let card = |slot| (PartKind::Nic, slot, good_part(None, None));
    let first = inventory_of(&[card("eno1"), card("eno2")]);
    let then = inventory_of(&[card("eno1"), card("eno3")]);
    let record = merged_baseline(PartSource::Proxmox, &first, &then);
    assert_eq!(record, inventory_of(&[card("eno1"), card("eno2"), card("eno3")]), "it grows and loses nothing");
    assert_eq!(
        differences_text(PartSource::Proxmox, &record, &then),
        ["network card eno2 is gone, says Proxmox"],
        "and the proof misses what vanished"
    );
    assert_eq!(merged_baseline(PartSource::Proxmox, &record, &inventory_of(&[])), record);
}

#[test]
fn each_new_port_replaces_one_that_is_gone() {
    let card = |slot| (PartKind::Nic, slot, good_part(None, None));
    let before = inventory_of(&[card("eno1"), card("eno2")]);
    assert_eq!(
        differences_text(PartSource::Proxmox, &before, &inventory_of(&[card("ens2")])),
        ["network card eno1 was replaced by ens2", "network card eno2 is gone, says Proxmox"]
    );
}

#[test]
fn a_later_reading_that_knows_less_changes_nothing() {
    let psu = |serial, good, size| {
        let part = HardwarePart { serial, good, size, ..HardwarePart::default() };
        inventory_of(&[(PartKind::PowerSupply, "PS1", part)])
    };
    let first = psu(Some("A".into()), Some(true), Some(800));
    for less in [
        psu(None, Some(true), Some(800)),
        psu(Some("A".into()), Some(false), Some(800)),
        psu(Some("A".into()), Some(true), Some(400)),
        psu(Some("B".into()), Some(true), Some(800)),
    ] {
        assert_eq!(merged_baseline(PartSource::Bmc, &first, &less), first, "{less:?}");
    }
    // The size shrinks repeatedly, by a little each time.
    let mut record = first.clone();
    for size in [792, 784, 776, 768] {
        record = merged_baseline(PartSource::Bmc, &record, &psu(Some("A".into()), Some(true), Some(size)));
    }
    assert_eq!(record, first);
    let more = psu(Some("A".into()), Some(true), Some(900));
    assert_eq!(merged_baseline(PartSource::Bmc, &psu(None, None, Some(800)), &more), more, "what is learned counts");
}

#[test]
fn a_disk_swapped_before_the_drain_is_a_swap_afterwards() {
    let disk = |serial| (PartKind::Disk, serial, good_part(Some(serial), None));
    let first = inventory_of(&[disk("S1"), disk("S2")]);
    let then = inventory_of(&[disk("S1"), disk("S3")]);
    let record = merged_baseline(PartSource::Proxmox, &first, &then);
    assert_eq!(differences_text(PartSource::Proxmox, &record, &then), ["disk S2 was replaced by S3"]);
    let lost = inventory_of(&[disk("S1")]);
    assert_eq!(differences_text(PartSource::Proxmox, &record, &lost), ["disk S2 is gone, says Proxmox"]);
}

#[test]
fn a_kind_that_cannot_be_read_is_unknown_and_the_rest_is_compared() {
    let at = secs_after_noon(NOW);
    let disk = (PartKind::Disk, "Bay 0", good_part(None, None));
    let fan = (PartKind::Fan, "FAN1", good_part(None, None));
    let mut case = case_in_phase(Phase::Confirming { since: at });
    let inventory_then = inventory_of(&[disk.clone(), fan.clone()]);
    case.parts.baseline.insert(PartSource::Bmc, InventoryBaseline { at, inventory: inventory_then });
    let licence = || [(PartKind::Disk, "the BMC wants a licence".to_owned())].into();
    let compared = |parts: PartInventory| {
        let mut seen = observed_cluster();
        let lists = NodeInventories { asked_at: at, proxmox: Seen::NotAsked, bmc: Seen::known(parts, at) };
        seen.inventory.insert("pve2".into(), lists);
        let state = StoredState::default();
        let rules = test_rules();
        compare_parts_with_baseline(&case, &DecisionView::new(&state, &seen, &rules)).map_err(|mismatch| match mismatch
        {
            PartsMismatch::Unseen(wait) => wait.to_string(),
            PartsMismatch::Differs(text) => text,
        })
    };
    assert_eq!(compared(inventory_of(&[disk, fan.clone()])), Ok(()));
    let without = |parts: &[_]| PartInventory { unseen: licence(), ..inventory_of(parts) };
    let unseen = compared(without(std::slice::from_ref(&fan))).expect_err("nobody sees the disk");
    assert_eq!(unseen, "cannot read the BMC: refused: disk: the BMC wants a licence");
    assert_eq!(compared(without(&[])), Err("fan FAN1 is gone, says the BMC".to_owned()));
    // A kind of part that was never readable is not reported as missing later. Once it has been read, it is in the
    // baseline.
    let never = without(std::slice::from_ref(&fan));
    assert_eq!(merged_baseline(PartSource::Bmc, &never, &never), never);
    assert_eq!(
        merged_baseline(PartSource::Bmc, &never, &inventory_of(std::slice::from_ref(&fan))),
        inventory_of(&[fan])
    );
}

/// The baseline's slot names after a turn in which the BMC lists `after`, and the result of the comparison.
fn baseline_slots_and_comparison_after_renaming(
    before: PartInventory,
    after: PartInventory,
) -> (Vec<String>, Result<(), String>) {
    let at = secs_after_noon(NOW);
    let mut case = case_in_phase(Phase::Confirming { since: at });
    case.parts.baseline.insert(PartSource::Bmc, InventoryBaseline { at, inventory: before });
    let mut seen = observed_cluster();
    let lists = NodeInventories { asked_at: at, proxmox: Seen::NotAsked, bmc: Seen::known(after, at) };
    seen.inventory.insert("pve2".into(), lists);
    let state = StoredState::default();
    let rules = test_rules();
    let view = DecisionView::new(&state, &seen, &rules);
    let mut context = CaseContext::new(&view, case);
    adopt_new_part_names(&mut context);
    let compared = compare_parts_with_baseline(&context.case, &view).map_err(|mismatch| match mismatch {
        PartsMismatch::Unseen(wait) => wait.to_string(),
        PartsMismatch::Differs(text) => text,
    });
    let record = &context.case.parts.baseline[&PartSource::Bmc].inventory.parts;
    (record.keys().map(|key| key.slot.clone()).collect(), compared)
}

#[test]
fn the_part_that_is_gone_is_named_although_another_has_taken_its_name() {
    let psu = |name, serial| (PartKind::PowerSupply, name, good_part(Some(serial), None));
    let before = inventory_of(&[psu("PSU", "A"), psu("PSU #2", "B")]);
    let (_, compared) = baseline_slots_and_comparison_after_renaming(before, inventory_of(&[psu("PSU", "B")]));
    assert_eq!(compared, Err("power supply PSU (A) is gone, says the BMC".to_owned()));
}

#[test]
fn a_renamed_part_is_the_same_part() {
    let psu = |name, serial| (PartKind::PowerSupply, name, good_part(serial, None));
    let old = || inventory_of(&[psu("HpePSU", Some("A")), psu("HpePSU #2", Some("B"))]);
    let bays = |names: [&str; 2]| names.map(str::to_owned).to_vec();
    // An update of pitlane changed the names. In the further examples a power supply was also replaced or pulled.
    let same = inventory_of(&[psu("HpePSU 1", Some("A")), psu("HpePSU 2", Some("B"))]);
    assert_eq!(baseline_slots_and_comparison_after_renaming(old(), same), (bays(["HpePSU 1", "HpePSU 2"]), Ok(())));
    let replaced = inventory_of(&[psu("HpePSU 1", Some("C")), psu("HpePSU 2", Some("B"))]);
    assert_eq!(baseline_slots_and_comparison_after_renaming(old(), replaced), (bays(["HpePSU 1", "HpePSU 2"]), Ok(())));
    let gone = inventory_of(&[psu("HpePSU 2", Some("B"))]);
    let said = Err("power supply HpePSU is gone, says the BMC".to_owned());
    assert_eq!(baseline_slots_and_comparison_after_renaming(old(), gone), (bays(["HpePSU", "HpePSU 2"]), said));
    let nameless = inventory_of(&[psu("HpePSU", None), psu("HpePSU #2", None)]);
    let bay = inventory_of(&[psu("HpePSU 1", None), psu("HpePSU 2", None)]);
    assert_eq!(baseline_slots_and_comparison_after_renaming(nameless, bay), (bays(["HpePSU 1", "HpePSU 2"]), Ok(())));
    // An update of the BMC's firmware changed the name.
    let fan = |name| inventory_of(&[(PartKind::Fan, name, good_part(Some("F"), None))]);
    assert_eq!(
        baseline_slots_and_comparison_after_renaming(fan("Fan 1"), fan("System Fan 1")),
        (vec!["System Fan 1".to_owned()], Ok(()))
    );
}
