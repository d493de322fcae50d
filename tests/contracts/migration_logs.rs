//! Tests migration logs: the simulated ones match the recorded format and what the simulation did, and the adapter
//! reads only the useful parts of a log.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::decide::learning;
use pitlane::model::ids::{GuestId, NodeName, Upid};
use pitlane::model::observed::{PveTask, TaskEnd, TaskLog};
use pitlane::model::rates::{MeasuredMigration, MigrationRates};
use pitlane::model::seen::PortError;
use pitlane::ports::PvePort;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{GIB, MigrationFault, SimActor, SimClusterBuilder, SimMigrateCall, SimTaskState};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::contracts::pve_scripted::{ScriptedReply, healthy_cluster, recorded_reply, scripted_adapter};

const MIB: u64 = 1 << 20;
const UPID: &str = "UPID:pve2:00000BB9:0005BD43:6B022668:qmigrate:100:pitlane@pve!ctl:";

/// Migrates a simulated guest from pve1 to pve2, and runs the simulation until the task has ended.
fn run_migration(
    builder: SimClusterBuilder,
    guest: u32,
    fault: Option<MigrationFault>,
) -> (SimCluster, PveTask, TaskLog) {
    let mut world = builder.build();
    let id = GuestId(guest);
    if let Some(how) = fault {
        world.inject_migration_fault(id, how);
    }
    let call = SimMigrateCall {
        guest: id,
        kind: world.guests[&id].kind,
        node: "pve1".into(),
        target: "pve2".into(),
        online: true,
        with_local_disks: true,
        restart: true,
    };
    let upid = world.request_migration(SimActor::Pitlane, &"pve3".into(), &call).expect("accepted");
    for _ in 0..4_000 {
        let task = world.tasks.iter().find(|task| task.upid == upid).expect("a task");
        if let SimTaskState::Ended { at, status } = &task.state {
            let ended = Some(TaskEnd { at: *at, status: status.clone() });
            let kind = task.kind.to_owned();
            let started = task.started;
            let log = TaskLog { lines: task.log_lines(), cut: false };
            let task = PveTask { upid, node: "pve1".into(), kind, guest: Some(id), started, ended };
            return (world, task, log);
        }
        world.advance_secs(1);
    }
    panic!("the migration does not end");
}

fn measure_migration(builder: SimClusterBuilder, guest: u32) -> MeasuredMigration {
    let (world, task, log) = run_migration(builder, guest, None);
    let used = world.guests[&GuestId(guest)].memory_used;
    learning::measure_migration(&task, &log, Some(used)).unwrap_or_else(|| panic!("unreadable: {log:#?}"))
}

/// Normalizes a log line's numbers and size units, so that lines of the same kind compare equal.
fn line_pattern(line: &str) -> String {
    let mut shape = String::new();
    for c in line.chars() {
        let c = if c.is_ascii_digit() { '0' } else { c };
        if c != '0' || !shape.ends_with('0') {
            shape.push(c);
        }
    }
    // Treat all size units as equal.
    ["KiB", "GiB", "TiB"].iter().fold(shape, |shape, unit| shape.replace(unit, "MiB"))
}

fn log_lines_of(reply: ScriptedReply) -> Vec<String> {
    let ScriptedReply::Data(rows) = reply else { panic!("a recorded success") };
    let text = |row: &Value| row["t"].as_str().expect("a line").to_owned();
    rows.as_array().expect("rows").iter().map(text).collect()
}

#[test]
fn a_simulated_log_has_the_recorded_lines_in_the_recorded_order() {
    let recorded: Vec<String> =
        log_lines_of(recorded_reply("task-log-migrate-online")).iter().map(|line| line_pattern(line)).collect();
    let (_, _, log) =
        run_migration(SimCluster::builder(3).with_guest(101, "pve1", |g| g.memory_used = 8 * GIB), 101, None);
    let mut at = 0;
    for line in &log.lines {
        let shape = line_pattern(line);
        let found = recorded[at..].iter().position(|known| *known == shape);
        // Do not advance past the match, because progress lines repeat.
        at += found.unwrap_or_else(|| panic!("{line}: no such line is recorded from here on"));
    }
    assert!(log.lines.len() >= 20, "{log:#?}");
    let (_, _, failed) = run_migration(
        SimCluster::builder(3).with_vm(101, "pve1"),
        101,
        Some(MigrationFault::Aborted("Can't connect to destination address using public key".into())),
    );
    let known = log_lines_of(self::recorded_reply("task-log-error-migrate-to-dead-node"));
    let known: BTreeSet<String> = known.iter().map(|line| line_pattern(line)).collect();
    assert!(failed.lines.iter().all(|line| known.contains(&line_pattern(line))), "{failed:#?}");
}

#[test]
fn each_recorded_pause_is_that_of_its_log() {
    for name in ["task-log-migrate-online", "get-nodes-tasks-log-migrate-online", "task-log-migrate-cloudinit-local"] {
        let lines = log_lines_of(recorded_reply(name));
        let logged = lines.iter().find_map(|line| line.split_once(" - downtime ")?.1.strip_suffix(" ms")?.parse().ok());
        assert!(logged.is_some(), "{name}");

        let measured = learning::measure_migration(&successful_task(), &TaskLog { lines, cut: false }, None);
        assert_eq!(measured.expect(name).downtime_ms, logged, "{name}");
    }
}

#[test]
fn measurements_from_a_simulated_log_match_the_simulation() {
    let quiet = |g: &mut pitlane::sim::world::SimGuest| {
        g.memory_used = 16 * GIB;
        g.dirty_rate = 0;
    };
    let one = measure_migration(SimCluster::builder(3).with_guest(101, "pve1", quiet), 101);
    let sent = one.memory.expect("it was live");
    assert!(sent.bytes.abs_diff(16 * GIB) < GIB / 8, "{sent:?}");
    let rate = sent.rate.expect("it took long enough");
    assert!(rate.abs_diff(700 * MIB) < 35 * MIB, "one stream carries 700 MiB/s there: {} MiB/s", rate / MIB);
    assert_eq!((one.from.as_str(), one.to.as_str(), one.ran), ("pve1", "pve2", true));
    assert!(one.dirty.is_some_and(|dirty| dirty < 10 * MIB), "{one:?}");
    assert!(one.fixed_ms.is_some_and(|ms| (2_000..=10_000).contains(&ms)), "{one:?}");

    let busy = measure_migration(
        SimCluster::builder(3).with_guest(101, "pve1", |g| {
            g.memory_used = 16 * GIB;
            g.dirty_rate = 200 * MIB;
        }),
        101,
    );
    let dirty = busy.dirty.expect("more was sent than there is");
    assert!(dirty.abs_diff(200 * MIB) < 20 * MIB, "{} MiB/s", dirty / MIB);

    let local = |g: &mut pitlane::sim::world::SimGuest| {
        g.local_disks.insert("local-lvm:vm-101-disk-0".to_owned(), 32 * GIB);
    };
    let disks =
        measure_migration(SimCluster::builder(3).with_guest(101, "pve1", local), 101).disks.expect("it has a disk");
    assert_eq!(disks.bytes, 32 * GIB);
    assert!(disks.rate.is_some_and(|rate| rate.abs_diff(700 * MIB) < 70 * MIB), "{disks:?}");

    let container = measure_migration(SimCluster::builder(3).with_container(201, "pve1"), 201);
    assert!(container.ran && container.memory.is_none());
    assert!(container.downtime_ms.is_some_and(|ms| (4_000..=15_000).contains(&ms)), "{container:?}");
}

#[test]
fn a_simulated_migration_that_went_wrong_measures_nothing() {
    for how in [
        MigrationFault::Aborted("no".into()),
        MigrationFault::ProblemsAtSource,
        MigrationFault::StuckAtSource,
        MigrationFault::StoppedAtTarget,
        MigrationFault::Killed,
    ] {
        let (_, task, log) = run_migration(SimCluster::builder(3).with_vm(101, "pve1"), 101, Some(how.clone()));
        assert_eq!(learning::measure_migration(&task, &log, None), None, "{how:?}: {log:#?}");
    }
}

fn avoiding_pve1() -> BTreeSet<NodeName> {
    [NodeName::from("pve1")].into()
}

#[tokio::test(start_paused = true)]
async fn a_log_is_read_in_one_call_and_never_through_the_node_under_maintenance() {
    let script =
        Arc::new(healthy_cluster().with_reply("GET /nodes/pve2/tasks/*", recorded_reply("task-log-migrate-online")));
    let log = scripted_adapter(&script).read_task_log(&Upid(UPID.into()), &avoiding_pve1()).await.expect("a log");
    assert_eq!((log.lines.len(), log.cut), (30, false));
    assert_eq!(script.logged_requests().len(), 1, "{:?}", script.logged_requests());
    assert!(
        script.logged_requests()[0].starts_with("pve2: GET /nodes/pve2/tasks/UPID%3Apve2"),
        "{:?}",
        script.logged_requests()
    );
}

#[tokio::test(start_paused = true)]
async fn only_the_start_and_end_of_a_long_log_are_read() {
    let row = |n: u32| json!({"n": n, "t": "x".repeat(5_000)});
    let page: Vec<Value> = (1..=500).map(row).collect();
    let script =
        Arc::new(healthy_cluster().with_reply("GET /nodes/pve2/tasks/*", ScriptedReply::Page(json!(page), 9_000)));
    let log = scripted_adapter(&script).read_task_log(&Upid(UPID.into()), &avoiding_pve1()).await.expect("a log");
    assert_eq!((log.lines.len(), log.cut, script.logged_requests().len()), (600, true, 2));
    assert!(log.lines.iter().all(|line| line.len() <= 400), "no line is kept in full, however long");
}

#[tokio::test(start_paused = true)]
async fn an_unreadable_log_is_an_error() {
    let script = Arc::new(
        healthy_cluster().with_reply("GET /nodes/pve2/tasks/*", ScriptedReply::Error(595, "No route to host")),
    );
    let asked = scripted_adapter(&script);
    let result = asked.read_task_log(&Upid(UPID.into()), &avoiding_pve1()).await;
    assert!(matches!(result, Err(PortError::Unreachable(_))), "{result:?}");
    let result = asked.read_task_log(&Upid("nonsense".into()), &avoiding_pve1()).await;
    assert!(matches!(result, Err(PortError::BadResponse(_))), "{result:?}");
    // For a log that is gone, Proxmox returns a single error line.
    let script = Arc::new(
        healthy_cluster().with_reply("GET /nodes/pve2/tasks/*", recorded_reply("error-tasks-unknown-upid-log")),
    );
    let log = scripted_adapter(&script).read_task_log(&Upid(UPID.into()), &avoiding_pve1()).await.expect("a log");
    assert_eq!(log.lines, ["unable to open file - No such file or directory"]);
}

/// Two real logs: one from a network partition, and one with a local disk, an active guest, xbzrle and a VFIO device.
const REAL_LOGS: [&str; 2] = [include_str!("../data/pve/logs/stalled.log"), include_str!("../data/pve/logs/busy.log")];

fn successful_task() -> PveTask {
    let started = "2026-11-22T10:00:00Z".parse().expect("a time");
    PveTask {
        upid: Upid(UPID.into()),
        node: "pve2".into(),
        kind: "qmigrate".into(),
        guest: Some(GuestId(100)),
        started,
        ended: Some(TaskEnd { at: started, status: "OK".into() }),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_text_is_too_strange(text in "\\PC{0,400}", cut: bool) {
        let lines = text.lines().map(str::to_owned).collect();
        let _ = learning::measure_migration(&successful_task(), &TaskLog { lines, cut }, Some(MIB));
    }

    /// Real log lines are picked, reordered and corrupted. Any measurement taken from them must be plausible.
    #[test]
    fn no_mixture_of_real_lines_measures_the_impossible(
        picks in prop::collection::vec((0..60usize, 0..90usize, prop::option::of("[0-9.: A-Zi]{0,9}")), 0..60),
        cut: bool,
    ) {
        let real: Vec<&str> = REAL_LOGS.iter().flat_map(|log| log.lines()).collect();
        let bent = picks.into_iter().map(|(line, at, put)| {
            let mut line = real[line % real.len()].to_owned();
            if let Some(put) = put {
                line.insert_str(at.min(line.len()), &put);
            }
            line
        });
        let text = TaskLog { lines: bent.collect(), cut };
        let task = successful_task();
        if let Some(one) = learning::measure_migration(&task, &text, Some(MIB)) {
            let all = MigrationRates::from_measurements(std::slice::from_ref(&one), task.started);
            prop_assert_eq!(all.migrations, 1);
            prop_assert!(all.stream.value > 0 && all.disk.value > 0);
        }
    }
}

#[test]
fn the_cause_of_a_failed_copy_is_the_output_of_its_command() {
    let recorded = include_str!("../data/pve/logs/volume-exists.log");
    let reason = |text: &str| {
        learning::parse_failure_reason(&TaskLog { lines: text.lines().map(str::to_owned).collect(), cut: false })
    };
    let exists = "file '/var/lib/vz/images/102/vm-102-cloudinit.qcow2' already exists";
    assert_eq!(reason(recorded).as_deref(), Some(exists));
    let full = "dd: error writing 'standard output': No space left on device";
    assert_eq!(reason(&recorded.replace(exists, full)).as_deref(), Some(full));
    let without_cause = "storage migration for 'local:102/vm-102-cloudinit.qcow2' to storage 'local' failed - a command failed: exit code 255";
    assert_eq!(reason(&recorded.replace(exists, "4096 bytes copied")).as_deref(), Some(without_cause));
}
