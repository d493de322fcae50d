//! Tests the simulated script and the safety rules for restores.

use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{BackupSearch, MigrationMode};

use super::faults::SimBackupSetting;
use super::*;
use crate::world::{GIB, PartitionKind, SimGuest};

const VM: GuestId = GuestId(101);
const OTHER_VM: GuestId = GuestId(102);
const COPY: GuestId = GuestId(9000);

/// 101 has a local disk of 2 GiB, which takes 11 s to restore. 102 is on shared storage. Both run on pve2.
fn cluster_with_script() -> SimCluster {
    let local_disk = |guest: &mut SimGuest| guest.local_disks = [("local-lvm:vm-101-disk-0".into(), 2 * GIB)].into();
    let builder = SimCluster::builder(3).with_guest(101, "pve2", local_disk).with_vm(102, "pve2");
    builder.with_change(SimCluster::install_restore_script).build()
}

fn cluster_with_dead_node() -> SimCluster {
    let mut world = cluster_with_script();
    world.node_dies(&"pve2".into());
    world.advance_secs(10);
    world
}

fn job_on_pve1(id: &str, guest: GuestId, steps: Vec<RestoreStep>) -> RestoreJob {
    RestoreJob { id: id.to_owned(), node: "pve1".into(), guest, kind: GuestKind::Qemu, copy: None, steps, guards: None }
}

fn find_newest_backup() -> RestoreStep {
    let storage = "pbs".to_owned();
    RestoreStep::FindBackup(BackupSearch {
        storage,
        volume: None,
        identifiers: Vec::new(),
        not_before: None,
        avoided: Vec::new(),
    })
}

fn restore_test_job() -> RestoreJob {
    let steps = vec![
        find_newest_backup(),
        RestoreStep::RestoreCopy { storage: "local-lvm".into() },
        RestoreStep::IsolateCopy,
        RestoreStep::StartCopy,
        RestoreStep::AskAgent { seconds: 60 },
        RestoreStep::RemoveCopy,
    ];
    RestoreJob { copy: Some(COPY), ..job_on_pve1("test", VM, steps) }
}

fn cleanup_job(copy: GuestId) -> RestoreJob {
    RestoreJob { copy: Some(copy), ..job_on_pve1("cleanup", VM, vec![RestoreStep::RemoveCopy]) }
}

fn restore_job(id: &str, guest: GuestId, from: &str) -> RestoreJob {
    let steps = vec![
        find_newest_backup(),
        RestoreStep::ParkConfig { node: from.into(), suffix: id.to_owned() },
        RestoreStep::Restore { storage: "local-lvm".into() },
    ];
    job_on_pve1(id, guest, steps)
}

fn move_and_start_job() -> RestoreJob {
    let move_config = RestoreStep::MoveConfig { from: "pve2".into(), to: "pve1".into() };
    job_on_pve1("move", OTHER_VM, vec![move_config, RestoreStep::Start])
}

fn status_of_job(world: &SimCluster, id: &str) -> RestoreJobStatus {
    world.read_restore_jobs(&"pve1".into()).unwrap().jobs[id].clone()
}

fn run_to_end(world: &mut SimCluster, job: &RestoreJob) -> RestoreJobStatus {
    world.begin_restore_job(job).unwrap();
    while world.restore_script.has_running_job() {
        world.advance_secs(1);
    }
    status_of_job(world, &job.id)
}

#[test]
fn a_copy_is_listed_like_any_guest_until_the_test_removes_it() {
    let mut world = cluster_with_script();
    world.begin_restore_job(&restore_test_job()).unwrap();
    world.advance_secs(6);
    let listed = world.cluster_snapshot(&"pve3".into()).guests[&COPY].clone();
    assert_eq!((listed.name.as_str(), listed.lock.as_deref()), ("VM 9000", Some("create")));
    assert_eq!(status_of_job(&world, "test").percent, Some(48));
    world.advance_secs(10);
    let setup = world.guest_setup(COPY, &world.guests[&COPY]);
    assert!(world.guests[&COPY].is_active() && setup.network.is_empty() && setup.tags.contains(COPY_TAG));
    let status = run_to_end(&mut world, &restore_test_job());
    assert_eq!(status.state, RestoreJobState::Succeeded);
    assert_eq!((status.restore_millis, status.boot_millis), (Some(11_000), Some(20_000)));
    assert!(world.test_copy_ids().is_empty() && world.restore_script.copies.is_empty());
    assert_eq!(world.restore_script.watch.restores.len(), 1, "the repeated call ran nothing");
}

#[test]
fn a_test_that_fails_or_is_cancelled_removes_its_copy() {
    let mut world = cluster_with_script();
    world.restore_script.faults.guests.entry(VM).or_default().restores_fail_at.push(40);
    let status = run_to_end(&mut world, &restore_test_job());
    assert_eq!((status.state, status.percent), (RestoreJobState::Failed, Some(40)));
    assert!(world.test_copy_ids().is_empty());
    world.begin_restore_job(&RestoreJob { id: "second".into(), ..restore_test_job() }).unwrap();
    world.advance_secs(20);
    assert_eq!(world.test_copy_ids(), [COPY]);
    world.cancel_restore_job(&"pve1".into(), "second").unwrap();
    assert_eq!(status_of_job(&world, "second").state, RestoreJobState::Cancelled);
    assert!(world.test_copy_ids().is_empty());
}

#[test]
fn a_cancelled_id_is_never_begun() {
    let mut world = cluster_with_script();
    world.cancel_restore_job(&"pve1".into(), "test").unwrap();
    assert_eq!(run_to_end(&mut world, &restore_test_job()).state, RestoreJobState::Cancelled);
}

#[test]
fn a_reboot_loses_the_job_and_leaves_the_copy_for_a_cleanup() {
    let mut world = cluster_with_script();
    let node = NodeName::from("pve1");
    world.begin_restore_job(&restore_test_job()).unwrap();
    world.advance_secs(20);
    world.node_dies(&node);
    world.node_boots(&node);
    world.advance_secs(70);
    assert_eq!(status_of_job(&world, "test").state, RestoreJobState::Lost);
    assert_eq!(world.read_restore_jobs(&node).unwrap().copies, [(COPY, "test".to_owned())].into());
    assert_eq!(run_to_end(&mut world, &cleanup_job(COPY)).state, RestoreJobState::Succeeded);
    assert!(world.test_copy_ids().is_empty());
}

#[test]
fn restores_from_one_storage_share_its_rate() {
    let mut world = cluster_with_dead_node();
    world.begin_restore_job(&restore_job("large", OTHER_VM, "pve2")).unwrap();
    assert_eq!(run_to_end(&mut world, &restore_job("small", VM, "pve2")).restore_millis, Some(21_000));
}

#[test]
fn a_failed_restore_leaves_an_empty_vm_that_a_second_attempt_parks() {
    let mut world = cluster_with_dead_node();
    world.restore_script.faults.guests.entry(VM).or_default().restores_fail_at.push(40);
    assert_eq!(run_to_end(&mut world, &restore_job("first", VM, "pve2")).state, RestoreJobState::Failed);
    assert!(world.guest_setup(VM, &world.guests[&VM]).disks.is_empty());
    assert_eq!(run_to_end(&mut world, &restore_job("second", VM, "pve1")).state, RestoreJobState::Succeeded);
    assert_eq!((world.guests[&VM].name.as_str(), world.guests[&VM].local_disks.len()), ("vm101", 1));
}

#[test]
fn a_returning_node_starts_only_its_own_guests_and_gets_the_others_back_by_migration() {
    let mut world = cluster_with_dead_node();
    run_to_end(&mut world, &move_and_start_job());
    world.node_boots(&"pve2".into());
    world.advance_secs(70);
    assert_eq!(world.guests_running_on(&"pve2".into()).map(|(id, _)| *id).collect::<Vec<_>>(), [VM]);
    let migration = |to: &str| {
        let step = RestoreStep::Migrate { to: to.into(), how: MigrationMode::Online, storages: BTreeMap::new() };
        job_on_pve1(to, OTHER_VM, vec![step])
    };
    assert_eq!(run_to_end(&mut world, &migration("pve3")).refusal, Some(RestoreRefusal::NotOurs));
    assert_eq!(run_to_end(&mut world, &migration("pve2")).state, RestoreJobState::Succeeded);
    assert!(world.is_in_initial_state(OTHER_VM));
}

#[test]
fn a_restored_guest_is_not_started_if_its_node_has_returned() {
    let mut world = cluster_with_dead_node();
    run_to_end(&mut world, &restore_job("restore", VM, "pve2"));
    world.node_boots(&"pve2".into());
    world.advance_secs(70);
    let status = run_to_end(&mut world, &job_on_pve1("start", VM, vec![RestoreStep::Start]));
    assert_eq!(status.refusal, Some(RestoreRefusal::NodeOnline));
    assert!(!world.guests[&VM].is_active());
}

#[test]
fn a_node_gives_up_a_guest_only_in_its_own_job_and_only_with_an_unreadable_disk() {
    let mut world = cluster_with_script();
    let node = NodeName::from("pve2");
    world.nodes.get_mut(&node).unwrap().storages.get_mut("local-lvm").unwrap().inactive = true;
    let steps = vec![
        RestoreStep::Stop { node: node.clone() },
        RestoreStep::ParkConfig { node: node.clone(), suffix: "0".into() },
    ];
    let status = run_to_end(&mut world, &job_on_pve1("foreign", VM, steps.clone()));
    assert_eq!(status.refusal, Some(RestoreRefusal::NodeOnline));
    for guest in [VM, OTHER_VM] {
        let job = RestoreJob { node: node.clone(), ..job_on_pve1(&guest.to_string(), guest, steps.clone()) };
        world.begin_restore_job(&job).unwrap();
    }
    world.advance_secs(5);
    assert!(!world.guests.contains_key(&VM) && world.is_in_initial_state(OTHER_VM));
}

#[test]
fn the_script_refuses_with_a_cause() {
    type Preparation = fn(&mut SimCluster);
    let start = job_on_pve1("start", VM, vec![RestoreStep::Start]);
    let table: [(Preparation, RestoreJob, RestoreRefusal); 8] = [
        (|_| (), move_and_start_job(), RestoreRefusal::NodeOnline),
        (|_| (), start, RestoreRefusal::NotOurs),
        (|_| (), cleanup_job(OTHER_VM), RestoreRefusal::NotOurs),
        (
            |world| world.partition_node(&"pve1".into(), PartitionKind::Corosync),
            restore_test_job(),
            RestoreRefusal::NoQuorum,
        ),
        (
            |world| world.restore_script.faults.guests.entry(OTHER_VM).or_default().ha_takes_it = true,
            move_and_start_job(),
            RestoreRefusal::HaGuest,
        ),
        (
            |world| world.restore_script.faults.stranger_takes_copy_id = true,
            restore_test_job(),
            RestoreRefusal::WouldOverwrite,
        ),
        (add_old_volume, restore_test_job(), RestoreRefusal::WouldOverwrite),
        (add_raw_mount, restore_test_job(), RestoreRefusal::NotIsolated),
    ];
    for (prepare, job, refusal) in table {
        let mut world = cluster_with_script();
        prepare(&mut world);
        assert_eq!(run_to_end(&mut world, &job).refusal, Some(refusal), "{job:?}");
        assert!(world.test_copy_ids().is_empty() && world.is_in_initial_state(OTHER_VM), "{job:?}");
    }
}

fn add_old_volume(world: &mut SimCluster) {
    world.restore_script.faults.old_volumes.insert(COPY, "local-lvm".to_owned());
}

fn add_raw_mount(world: &mut SimCluster) {
    world.restore_script.faults.guests.entry(VM).or_default().in_backup.insert(SimBackupSetting::RawMount);
}

fn cluster_whose_script_refuses_nothing() -> SimCluster {
    let mut world = cluster_with_script();
    world.restore_script.faults.refuses_nothing = true;
    world
}

#[test]
#[should_panic(expected = "guest 102 starts while it still runs on pve2")]
fn taking_a_guest_from_a_node_that_is_only_cut_off_panics() {
    let mut world = cluster_with_script();
    world.partition_node(&"pve2".into(), PartitionKind::Network);
    world.advance_secs(10);
    run_to_end(&mut world, &move_and_start_job());
}

#[test]
#[should_panic(expected = "the test copy 9000 starts with [NetworkCard, HookScript, Device, SharedFolder]")]
fn starting_a_copy_that_is_not_isolated_panics() {
    let mut world = cluster_whose_script_refuses_nothing();
    let mut job = restore_test_job();
    world.restore_script.faults.guests.entry(VM).or_default().in_backup =
        [SimBackupSetting::HookScript, SimBackupSetting::Device, SimBackupSetting::SharedFolder].into();
    job.steps.retain(|step| *step != RestoreStep::IsolateCopy);
    run_to_end(&mut world, &job);
}

#[test]
#[should_panic(expected = "job cleanup removes guest 102, which is not its test copy")]
fn removing_another_guest_panics() {
    run_to_end(&mut cluster_whose_script_refuses_nothing(), &cleanup_job(OTHER_VM));
}

#[test]
#[should_panic(expected = "job test frees an old volume with the ID 9000")]
fn removing_an_old_volume_with_the_copy_panics() {
    let mut world = cluster_whose_script_refuses_nothing();
    add_old_volume(&mut world);
    run_to_end(&mut world, &restore_test_job());
}

#[test]
#[should_panic(expected = "job start frees the volume local-lvm:vm-101-disk-0")]
fn freeing_a_volume_of_the_jobs_own_guest_panics() {
    let mut world = cluster_with_script();
    let before = world.guests_before_step();
    world.guests.get_mut(&VM).unwrap().local_disks.clear();
    world.assert_step_changed_only_its_guest(&job_on_pve1("start", VM, Vec::new()), &before);
}

#[test]
#[should_panic(expected = "job isolate changes guest 102, which is in no job")]
fn changing_a_guest_that_is_in_no_job_panics() {
    let job = RestoreJob { copy: Some(OTHER_VM), ..job_on_pve1("isolate", VM, vec![RestoreStep::IsolateCopy]) };
    run_to_end(&mut cluster_whose_script_refuses_nothing(), &job);
}

#[test]
#[should_panic(expected = "guest 101 is restored twice after one approval")]
fn a_second_restore_after_one_approval_panics() {
    let mut world = cluster_with_dead_node();
    world.record_recovery_approval();
    run_to_end(&mut world, &restore_job("first", VM, "pve2"));
    run_to_end(&mut world, &restore_job("second", VM, "pve1"));
}
