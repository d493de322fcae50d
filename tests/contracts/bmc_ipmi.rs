//! Tests the monitor's reads over IPMI against scripts that replay FreeIPMI's recorded output from `tests/data/ipmi`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, IpmiConfig};
use pitlane::model::monitor::event_log::{LogPage, LogPosition};
use pitlane::model::monitor::reading::PartHealth::{self, Absent, Critical, Good, Unknown, Warning};
use pitlane::model::monitor::reading::PartReadings;
use pitlane::model::seen::PortError;
use pitlane::ports::BmcMonitorPort;

use crate::end_to_end::lab::{RealClock, poll_until, write_script};

/// Stands in for each program. It notes the call, and runs the file `instead` if there is one.
const REPLAY_SCRIPT: &str = r#"cd "${0%/*}"
echo "${0##*/} $*" >>calls
[ ! -e instead ] || . ./instead
case "${0##*/} $*" in
ipmi-sensors*--verbose*) cat sensor-definitions.txt ;;
ipmi-sensors*--output-sensor-state*) cat sensor-states.txt ;;
ipmi-sensors*) cat sensor-readings.txt ;;
ipmi-raw*) cat log-overview.txt ;;
ipmi-sel*--display-range=15-*) tail -n 3 log-records.txt ;;
ipmi-sel*) cat log-records.txt ;;
bmc-info*--get-device-id*) cat device-info.txt ;;
bmc-info*) echo 'privilege level insufficient' >&2; exit 1 ;;
ipmi-fru*--device-id=0*) cat own-record.txt ;;
ipmi-chassis*) cat chassis-status.txt ;;
esac"#;
const RECORD_15: &str = "0F 00 02 18 30 00 00 20 00 04 04 03 81 50 50 14";
const RECORD_17: &str = "11 00 02 18 30 00 00 20 00 04 04 03 81 54 50 05";

pub(super) struct ReplayedBmc {
    dir: tempfile::TempDir,
    pub(super) adapter: BmcAdapter,
}

impl ReplayedBmc {
    pub(super) fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/ipmi")).expect("recordings") {
            let entry = entry.expect("a file");
            fs::copy(entry.path(), dir.path().join(entry.file_name())).expect("a copy");
        }
        write_script(&dir.path().join("replay"), REPLAY_SCRIPT);
        for program in ["ipmi-sensors", "ipmi-raw", "ipmi-sel", "ipmi-chassis", "ipmi-fru", "bmc-info"] {
            std::os::unix::fs::symlink("replay", dir.path().join(program)).expect("a link");
        }
        let config = IpmiConfig {
            // Clients with the same address wait for each other. Only the scripts see it.
            address: dir.path().display().to_string(),
            user: "pitlane".to_owned(),
            password: "secret".to_owned(),
            cipher_suite: None,
            workarounds: Vec::new(),
            programs: Some(dir.path().to_owned()),
        };
        let nodes = [("pve1".into(), BmcConfig::Ipmi(config))].into();
        let adapter = BmcAdapter::new(nodes, dir.path().join("private"), Arc::new(RealClock)).expect("a good account");
        Self { dir, adapter }
    }

    pub(super) fn edit_file(&self, name: &str, edit: impl FnOnce(String) -> String) {
        let path = self.dir.path().join(name);
        fs::write(&path, edit(fs::read_to_string(&path).unwrap_or_default())).expect("our own directory");
    }

    /// Returns the calls since the last time, one for each line.
    fn take_calls(&self) -> String {
        let path = self.dir.path().join("calls");
        let calls = fs::read_to_string(&path).expect("a program was run");
        fs::remove_file(path).expect("our own directory");
        calls
    }

    pub(super) async fn read_summary(&self) -> Result<PartReadings, PortError> {
        self.adapter.read_summary(&"pve1".into()).await
    }

    pub(super) async fn read_log(&self, position: Option<&LogPosition>) -> Result<LogPage, PortError> {
        self.adapter.read_event_log(&"pve1".into(), position).await
    }
}

fn list_parts_not_good(readings: &PartReadings) -> Vec<(&str, PartHealth, &str)> {
    let parts = readings.parts.iter().filter(|part| part.health != Good);
    parts.map(|part| (part.name.as_str(), part.health, part.text.as_str())).collect()
}

fn list_events(page: &LogPage) -> Vec<(&str, PartHealth)> {
    page.events.iter().map(|event| (event.part.as_str(), event.health)).collect()
}

#[tokio::test]
async fn sensors_are_judged_by_their_states_and_named_as_in_the_parts_list() {
    let bmc = ReplayedBmc::new();
    let readings = bmc.read_summary().await.expect("readings");
    let expected = [
        ("FAN2", Warning, "1500 RPM, below the warning threshold"),
        ("CPU1 Temp", Critical, "96 C, above the critical threshold"),
        ("PS1 Status", Absent, "absent"),
        ("PS2 Status", Critical, "input lost"),
        ("Mem ECC", Warning, "correctable error"),
        ("Drive 0", Warning, "failure predicted"),
    ];
    assert_eq!(list_parts_not_good(&readings), expected);
    let is_occupied = |name: &str| readings.parts.iter().any(|part| part.name == name && part.is_slot_occupied);
    assert_eq!(["FAN2", "PS1 Status", "PS2 Status"].map(is_occupied), [true, false, true]);
    let inventory = bmc.adapter.read_inventory_now(&"pve1".into()).await;
    let slots = inventory.last_value().expect("a parts list").parts.keys().map(|key| key.slot.as_str());
    let listed: BTreeSet<&str> = slots.filter(|slot| !slot.ends_with("Input Power")).collect();
    let present = readings.parts.iter().filter(|part| part.health != Absent);
    assert_eq!(present.map(|part| part.name.as_str()).collect::<BTreeSet<_>>(), listed);
}

/// Reads the recordings whose names begin with `variety`.
async fn read_variety(variety: &str, before_each_program: &str) -> PartReadings {
    let bmc = ReplayedBmc::new();
    for kind in ["definitions", "readings"] {
        let recording = fs::read_to_string(bmc.dir.path().join(format!("{variety}-{kind}.txt"))).expect("a recording");
        bmc.edit_file(&format!("sensor-{kind}.txt"), |_| recording);
    }
    bmc.edit_file("instead", |_| before_each_program.to_owned());
    bmc.read_summary().await.expect("readings")
}

#[tokio::test]
async fn a_fan_on_another_lun_is_unknown_and_no_empty_slot() {
    let unread = |name| (name, Unknown, "not read: it is on LUN 1 of controller 20h");
    assert_eq!(list_parts_not_good(&read_variety("two-luns", "").await), ["FAN3", "FAN4"].map(unread));
}

#[tokio::test]
async fn definitions_that_break_off_leave_the_earlier_sensors_watched_and_name_the_later_ones() {
    let break_off = "case $* in *--verbose*) cat sensor-definitions.txt; exit 1 ;; esac";
    let readings = read_variety("partial", break_off).await;
    let states: Vec<_> = readings.parts.iter().map(|part| (part.name.as_str(), part.health)).collect();
    assert_eq!(states[..4], [("FAN1", Good), ("FAN2", Unknown), ("FAN3", Unknown), ("FAN4", Good)]);
    assert_eq!(states[5..7], [("PS1 Status", Unknown), ("PS2 Status", Unknown)]);

    let without_any = read_variety("partial", "case $* in *--verbose*) exit 1 ;; esac").await;
    assert_eq!((without_any.parts[0].name.as_str(), without_any.parts[0].health), ("FAN1", Good));
}

#[tokio::test]
async fn sensors_with_one_name_stay_apart_in_readings_and_in_the_log() {
    let bmc = ReplayedBmc::new();
    bmc.read_summary().await.expect("readings");
    for file in ["sensor-definitions.txt", "sensor-readings.txt"] {
        bmc.edit_file(file, |text| text.replace("PS1 Status", "PS, Status").replace("PS2 Status", "PS, Status"));
    }
    let readings = bmc.read_summary().await.expect("the changed names are read");
    let supplies = [("PS, Status", Absent, "absent"), ("PS, Status #12", Critical, "input lost")];
    assert_eq!(list_parts_not_good(&readings)[2..4], supplies);
    let page = bmc.read_log(Some(&LogPosition::default())).await.expect("a page");
    assert_eq!(list_events(&page)[2..4], [("PS, Status", Absent), ("PS, Status #12", Critical)]);
}

#[tokio::test]
async fn a_fan_without_a_reading_is_absent_unless_no_fan_has_one() {
    let bmc = ReplayedBmc::new();
    let first_fan = "1,FAN1,Fan,N/A,RPM,N/A\n";
    for (second_fan, expected) in [
        ("2,FAN2,Fan,8000.00,RPM,00C0h", [Absent, Good]),
        ("2,FAN2,Fan,N/A,RPM,N/A", [Unknown, Unknown]),
        ("2,FAN2,Fan,0.00,RPM,0000h", [Unknown, Unknown]),
    ] {
        bmc.edit_file("sensor-readings.txt", |_| format!("{first_fan}{second_fan}\n"));
        let parts = bmc.read_summary().await.expect("readings").parts;
        assert_eq!(parts.iter().map(|part| part.health).collect::<Vec<_>>(), expected, "{second_fan}");
    }
}

#[tokio::test]
async fn the_recorded_log_has_one_event_for_each_change() {
    let bmc = ReplayedBmc::new();
    let page = bmc.read_log(Some(&LogPosition::default())).await.expect("a page");
    let expected = [
        ("FAN3", Critical),
        ("FAN2", Warning),
        ("PS1 Status", Absent),
        ("PS2 Status", Critical),
        ("Drive 0", Warning),
        ("Mem ECC", Warning),
        ("CPU1 Temp", Critical),
        ("FAN3", Good),
    ];
    assert_eq!(list_events(&page), expected);
    // The simulator's clock is not set, so FreeIPMI's text has no times.
    let second = |index: usize| page.events[index].created.expect("a time").as_second();
    assert_eq!(second(7) - second(0), 3);
}

#[tokio::test]
async fn a_poll_starts_two_programs_and_reads_only_new_records() {
    let bmc = ReplayedBmc::new();
    bmc.edit_file("log-overview.txt", |text| text.replace(RECORD_17, RECORD_15));
    let start = bmc.read_log(None).await.expect("a position");
    assert_eq!((start.events.len(), start.position.last_id.as_deref()), (0, Some("15")));
    bmc.read_summary().await.expect("readings");
    let mut all_calls = bmc.take_calls();

    bmc.read_summary().await.expect("readings");
    assert_eq!(bmc.read_log(Some(&start.position)).await.expect("a page"), start);
    let calls = bmc.take_calls();
    assert_eq!(calls.lines().count(), 2, "{calls}");

    let known = format!("rcvd: 43 00 10 00 {RECORD_15}\n");
    bmc.edit_file("log-overview.txt", |text| text.replace(RECORD_15, RECORD_17) + &known);
    let page = bmc.read_log(Some(&start.position)).await.expect("a page");
    assert_eq!(page.position.last_id.as_deref(), Some("17"));
    let calls = bmc.take_calls();
    assert!(calls.lines().count() == 2 && calls.contains("--display-range=15-"), "{calls}");
    all_calls += &calls;
    assert!(all_calls.lines().all(|call| call.contains("--privilege-level=USER")), "{all_calls}");
}

#[tokio::test]
async fn bad_output_is_refused_with_its_reason() {
    let sensors = "seq 3000 | sed 's/^/Record ID: /'; exit";
    let cases = [
        ("exec yes", "more than 1048576 bytes", "more than 1048576 bytes"),
        ("[ ${0##*/} = ipmi-raw ] || exec yes", "more than 1048576 bytes", "more than 2097152 bytes"),
        ("exit 0", "no sensor at all", "malformed"),
        (sensors, "more than 2000 sensors", "malformed"),
        ("[ ${0##*/} = ipmi-raw ] || { echo 'RID:[01]'; exit; }", "no sensor at all", "line 1 of the event log"),
        ("[ ${0##*/} = ipmi-raw ] || { head -n 3 log-records.txt; exit; }", "no sensor at all", "incomplete"),
        ("echo 'connection timeout' >&2; exit 1", "connection timeout", "connection timeout"),
        (r"printf 'rcvd: 40 C1\nrcvd: 43 C1\nrcvd: 43 C1\n'; exit", "no sensor at all", "no event log"),
        (
            r"[ ${0##*/} != ipmi-raw ] || { head -n 2 log-overview.txt; echo 'rcvd: 43 CB'; }; exit",
            "no sensor",
            "17 entries",
        ),
    ];
    let bmc = ReplayedBmc::new();
    for (script, summary_reason, log_reason) in cases {
        bmc.edit_file("instead", |_| script.to_owned());
        let error = bmc.read_summary().await.expect_err(script);
        assert!(error.message().contains(summary_reason), "{script}: {error:?}");
        let error = bmc.read_log(Some(&LogPosition::default())).await.expect_err(script);
        assert!(error.message().contains(log_reason), "{script}: {error:?}");
    }
}

#[tokio::test]
async fn a_hanging_program_is_the_only_session_and_ends_with_its_read() {
    let bmc = ReplayedBmc::new();
    bmc.edit_file("instead", |_| "echo $$ >pid.new; mv pid.new pid; exec sleep 600".to_owned());
    let read_pid = || async {
        tokio::time::sleep(Duration::from_millis(20)).await;
        fs::read_to_string(bmc.dir.path().join("pid")).ok()
    };
    let pid = tokio::select! {
        _ = async { tokio::join!(bmc.read_summary(), bmc.read_log(None)) } => panic!("the program hangs"),
        pid = poll_until("the program starts", Duration::from_secs(30), read_pid, Option::is_some) => pid.expect("seen"),
    };
    assert_eq!(bmc.take_calls().lines().count(), 1);
    // A process that has ended has no command line, even before it is reaped.
    let read_command = || async { fs::read(format!("/proc/{}/cmdline", pid.trim())).unwrap_or_default() };
    poll_until("the program is killed", Duration::from_secs(30), read_command, Vec::is_empty).await;
}

#[tokio::test]
async fn firmware_is_read_although_the_bmc_refuses_to_name_the_bios() {
    let bmc = ReplayedBmc::new();
    let node = "pve1".into();
    let read = bmc.adapter.read_firmware(&node).await.expect("versions");
    let fields = [&read.maker, &read.model, &read.bios, &read.bmc].map(Option::as_deref);
    assert_eq!(fields, [Some("Lab"), Some("Board"), None, Some("2.10")]);
    let answer = "case \"$*\" in *--get-system-info*) echo 'System Firmware Version       : 2.19.1'; exit;; esac";
    bmc.edit_file("instead", |_| answer.to_owned());
    assert_eq!(bmc.adapter.read_firmware(&node).await.expect("versions").bios.as_deref(), Some("2.19.1"));
}
