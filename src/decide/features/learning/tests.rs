//! Tests with recorded logs, logs in the wording of older and newer Proxmox versions, and malformed logs.

use std::time::Duration;

use pitlane_model::ids::{GuestId, Upid};
use pitlane_model::observed::TaskEnd;
use pitlane_model::rates::MeasuredTransfer;
use pitlane_model::time::{Time, time_after};

use super::failure_reason::parse_failure_reason;
use super::*;

const MIB: u64 = 1 << 20;

fn log_from_text(text: &str) -> TaskLog {
    TaskLog { lines: text.lines().map(str::to_owned).collect(), cut: false }
}

fn log_from_recording(json: &str) -> TaskLog {
    let json: serde_json::Value = serde_json::from_str(json).expect("a recording");
    let rows = json.pointer("/response/body/data").and_then(serde_json::Value::as_array).expect("a log");
    TaskLog { lines: rows.iter().map(|row| row["t"].as_str().expect("a line").to_owned()).collect(), cut: false }
}

fn time_at(secs: u64) -> Time {
    time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
}

fn task_with_status(status: &str) -> PveTask {
    PveTask {
        upid: Upid("UPID:pve2:1".into()),
        node: "pve2".into(),
        kind: "qmigrate".into(),
        guest: Some(GuestId(100)),
        started: time_at(0),
        ended: Some(TaskEnd { at: time_at(24), status: status.into() }),
    }
}

fn parse_log(log: &TaskLog) -> Option<MeasuredMigration> {
    log::parse_migration_log(&task_with_status("OK"), time_at(24), log)
}

macro_rules! recording {
    ($name:literal) => {
        log_from_recording(include_str!(concat!("../../../../tests/data/pve/recordings/", $name, ".json")))
    };
}

#[test]
fn a_recorded_live_migration_is_read() {
    let measured = parse_log(&recording!("task-log-migrate-online")).expect("it went well");
    assert_eq!((measured.to.as_str(), measured.ran, measured.downtime_ms), ("pve1", true, Some(6)));
    let sent = measured.memory.expect("it sent its memory");
    assert_eq!((sent.bytes / MIB, sent.millis), (101, 11_000));
    let rate = sent.rate.expect("long enough");
    assert!((8 * MIB..10 * MIB).contains(&rate), "the limit was 8 MiB/s, {rate} is what a page of zeros weighs");
    assert_eq!(measured.fixed_ms, Some(7_000), "the wait for the lock is no part of the setup");
    assert_eq!((measured.disks, measured.dirty), (None, None));
}

#[test]
fn a_pause_lasts_until_the_mirrors_of_local_disks_have_ended() {
    let lines = [
        "2026-11-21 23:00:00 starting migration of VM 101 to node 'pve2' (192.0.2.12)",
        "2026-11-21 23:00:03 starting online/live migration on unix:/run/qemu-server/101.migrate",
        "2026-11-21 23:00:06 average migration speed: 688.3 MiB/s - downtime 41 ms",
        "2026-11-21 23:00:06 migration status: completed",
        "mirror-scsi0: mirror-job finished",
        "2026-11-21 23:00:09 stopping NBD storage migration server on target.",
        "2026-11-21 23:00:14 migration finished successfully (duration 00:00:14)",
    ];
    let log = TaskLog { lines: lines.map(str::to_owned).to_vec(), cut: false };
    assert_eq!(parse_log(&log).expect("it went well").downtime_ms, Some(3_041));
}

#[test]
fn a_migration_too_short_for_a_rate_still_gives_the_other_figures() {
    let measured = parse_log(&recording!("get-nodes-tasks-log-migrate-online")).expect("it went well");
    assert_eq!(measured.memory, Some(MeasuredTransfer { bytes: 2_306_867, millis: 1_000, rate: None }));
    assert_eq!((measured.downtime_ms, measured.fixed_ms), (Some(2), Some(7_000)));
    let measured = parse_log(&recording!("task-log-migrate-offline")).expect("it went well");
    assert_eq!((measured.to.as_str(), measured.ran, measured.fixed_ms), ("pve3", false, Some(3_000)));
}

#[test]
fn what_failed_or_never_ended_or_is_no_migration_measures_nothing() {
    for failed in [
        recording!("task-log-error-migrate-to-dead-node"),
        recording!("task-log-worker-killed"),
        recording!("task-log-ha-migrate-stuck"),
        recording!("task-log-hamigrate"),
        recording!("task-log-node-migrateall"),
        recording!("task-log-shutdown-timeout"),
        TaskLog::default(),
    ] {
        assert_eq!(parse_log(&failed), None, "{failed:?}");
    }
    let good = recording!("task-log-migrate-online");
    assert!(measure_migration(&task_with_status("OK"), &good, None).is_some());
    assert!(measure_migration(&task_with_status("WARNINGS: 1"), &good, None).is_some());
    for status in ["migration problems", "unexpected status"] {
        assert_eq!(measure_migration(&task_with_status(status), &good, None), None, "{status}");
    }
}

/// Recorded while the network was cut: no progress for 40 s, then the earlier rate again.
const STALLED: &str = include_str!("../../../../tests/data/pve/logs/stalled.log");

#[test]
fn a_stall_counts_for_the_duration_but_not_for_the_rate() {
    let sent = parse_log(&log_from_text(STALLED)).and_then(|measured| measured.memory).expect("it sent its memory");
    assert_eq!(sent.millis, 46_000);
    let rate = sent.rate.expect("long enough");
    assert!((3_700_000..4_100_000).contains(&rate), "{rate}");
}

/// A log of PVE 8 and 9 with a local disk, a busy guest, xbzrle and a VFIO device.
const BUSY: &str = include_str!("../../../../tests/data/pve/logs/busy.log");

#[test]
fn local_disks_and_a_guest_that_rewrites_its_memory_are_read() {
    let measured = parse_log(&log_from_text(BUSY)).expect("it went well");
    assert_eq!(measured.memory, Some(MeasuredTransfer { bytes: 800 * MIB, millis: 4_000, rate: Some(200 * MIB) }));
    assert_eq!(measured.disks, Some(MeasuredTransfer { bytes: 32 << 30, millis: 128_000, rate: Some(256 * MIB) }));
    assert_eq!((measured.dirty, measured.downtime_ms), (Some(300 * MIB), Some(187)));
    assert_eq!(measured.fixed_ms, Some(8_000));
    // The middle of a long log is not read, so the number of disks is unknown.
    let cut = parse_log(&TaskLog { cut: true, ..log_from_text(BUSY) }).expect("it went well");
    assert_eq!((cut.disks, cut.fixed_ms, cut.memory), (None, None, measured.memory));
}

/// PVE 7 does not log the total that was sent.
#[test]
fn an_older_version_without_the_last_sum_is_read() {
    let older: Vec<&str> = STALLED.lines().filter(|line| !line.contains("completed, transferred")).collect();
    let sent =
        parse_log(&log_from_text(&older.join("\n"))).and_then(|measured| measured.memory).expect("it sent its memory");
    assert_eq!((sent.bytes, sent.millis), (24_117_248, 46_000));
}

#[test]
fn a_container_is_away_from_its_shutdown_to_its_start() {
    let measured = parse_log(&log_from_text(
        "\
2026-11-22 10:00:00 shutdown CT 105
2026-11-22 10:00:06 starting migration of CT 105 to node 'pve3' (10.99.0.13)
2026-11-22 10:00:06 volume 'ceph:vm-105-disk-0' is on shared storage 'ceph'
2026-11-22 10:00:07 start final cleanup
2026-11-22 10:00:08 start container on target node
2026-11-22 10:00:08 # /usr/bin/ssh -e none -o 'BatchMode=yes' root@10.99.0.13 pct start 105
2026-11-22 10:00:12 migration finished successfully (duration 00:00:12)
TASK OK",
    ));
    let measured = measured.expect("it went well");
    assert_eq!((measured.ran, measured.downtime_ms, measured.fixed_ms), (true, Some(12_000), Some(12_000)));
    assert_eq!(measured.memory, None);
}

#[test]
fn clocks_that_were_put_back_measure_nothing() {
    let back = STALLED.replace("00:21:2", "23:21:2").replace("11-22 23", "11-21 23");
    assert_eq!(parse_log(&log_from_text(&back)), None);
    let later = STALLED.replace("00:21:28", "00:20:50");
    let measured = parse_log(&log_from_text(&later)).expect("it went well");
    assert_eq!((measured.memory, measured.fixed_ms), (None, None), "no part is longer than the whole");
}

#[test]
fn bytes_sent_beyond_used_memory_give_the_dirty_rate() {
    let good = recording!("task-log-migrate-online");
    let dirty = |used| measure_migration(&task_with_status("OK"), &good, used).and_then(|measured| measured.dirty);
    let rate = parse_log(&good).and_then(|measured| measured.memory?.rate).expect("a rate");
    assert_eq!(dirty(None), None);
    assert_eq!(dirty(Some(500 * MIB)), Some(0), "pages of zeros are used and not sent");
    let half = dirty(Some(51 * MIB)).expect("known");
    assert!(half.abs_diff(rate / 2) < rate / 50, "{half} of {rate}");
}

/// The median is used because QEMU logs the dirty rate only while it is too high, and one burst is not typical of the
/// guest.
#[test]
fn the_dirty_rate_is_the_median_of_the_readings() {
    let head = "2026-03-01 10:00:00 starting migration of VM 100 to node 'pve1' (10.0.0.1)";
    let end = "2026-03-01 10:00:20 migration finished successfully (duration 00:00:20)";
    let lines = [9, 3, 900, 5, 7].iter().enumerate().map(|(i, rate)| {
        format!(
            "2026-03-01 10:00:{:02} migration active, transferred 1.0 GiB of 2.0 GiB VM-state, 1.0 GiB/s, VM dirties lots of memory: {rate}.0 MiB/s",
            i + 1
        )
    });
    let text = [head.to_owned()].into_iter().chain(lines).chain([end.to_owned()]).collect::<Vec<_>>().join("\n");
    let measured = parse_log(&log_from_text(&text)).expect("it went well");
    assert_eq!(measured.dirty, Some(7 * MIB));
}

/// Pairs recorded logs with the reason that the operator is shown.
#[test]
fn why_a_move_failed_is_found_in_its_log() {
    let reason_of = |log: TaskLog| parse_failure_reason(&log).unwrap_or_default();
    let table = [
        (
            reason_of(recording!("task-log-migrate-iso-local-running")),
            "can't migrate local disk 'local:iso/tool.iso': can't live migrate attached local disks without with-local-disks option",
        ),
        (
            reason_of(recording!("task-log-migrate-local-snapshot-running")),
            "can't migrate local disk 'local:124/vm-124-disk-0.qcow2': online storage migration not possible if \
             non-replicated snapshot exists",
        ),
        (
            reason_of(recording!("task-log-migrate-linked-clone-running")),
            "can't migrate 'local:126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2' as it's a clone of \
             'base-126-disk-0.qcow2'",
        ),
        (
            reason_of(recording!("task-log-migrate-linked-clone-base")),
            "can't migrate local disk 'local:126/base-126-disk-0.qcow2': referenced by linked clone(s)",
        ),
        (
            reason_of(recording!("task-log-migrate-hookscript-running")),
            "hookscript error for 128 on pre-start: script 'local:snippets/hook.pl' does not exist on pve3",
        ),
        (
            reason_of(recording!("task-log-migrate-replicated-running")),
            "missing replicate feature on volume 'local:127/vm-127-disk-0.raw'",
        ),
        (
            reason_of(recording!("task-log-error-migrate-to-dead-node")),
            "Can't connect to destination address using public key",
        ),
        (
            reason_of(recording!("frozen-guest-task-log")),
            "unable to open file '/etc/pve/nodes/pve2/qemu-server/140.conf.tmp.2653' - Permission denied",
        ),
        (
            reason_of(recording!("task-log-start-hookscript-missing")),
            "hookscript error for 128 on pre-start: script 'local:snippets/hook.pl' does not exist",
        ),
        (reason_of(recording!("task-log-worker-killed")), ""),
        (reason_of(recording!("task-log-migrate-online")), ""),
        (reason_of(log_from_text("ERROR: \u{7}\nTASK ERROR: migration problems")), "migration problems"),
    ];
    for (reason_of, expected) in table {
        assert_eq!(reason_of, expected);
    }
}

#[test]
fn progress_is_that_of_the_current_copy() {
    let figures = |text: &str| {
        let progress = parse_transfer_progress(&log_from_text(text))?;
        Some((progress.is_disk, progress.sent_bytes / MIB, progress.bytes_per_sec? / MIB))
    };
    assert_eq!(parse_transfer_progress(&log_from_text("2026-03-01 10:00:00 shutdown CT 100")), None);

    let disks = "drive-scsi1: transferred 8.0 GiB of 8.0 GiB (100.00%) in 40s\n\
                 drive-scsi0: transferred 1.0 GiB of 32.0 GiB (3.12%) in 8s\n";
    assert_eq!(figures(disks), Some((true, 1024, 128)));

    let memory = "2026-03-01 10:05:00 migration active, transferred 1.0 GiB of 8.0 GiB VM-state, 9.0 GiB/s\n\
                  2026-03-01 10:05:04 migration active, transferred 3.0 GiB of 8.0 GiB VM-state, 9.0 GiB/s\n";
    assert_eq!(figures(&format!("{disks}{memory}")), Some((false, 3072, 512)), "the logged rate counts zero pages");
}
