//! Fuzzes the parser of migration task logs. No parsed value may make the forecast panic.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::decide::learning::measure_migration;
use pitlane::model::ids::{GuestId, Upid};
use pitlane::model::observed::{PveTask, TaskEnd, TaskLog};
use pitlane::model::rates::{MeasuredMigration, MigrationRates};
use pitlane::model::time::{Time, time_after};

fuzz_target!(|text: &str| {
    let log = TaskLog { lines: text.lines().map(str::to_owned).collect(), cut: text.len() % 2 == 1 };
    let started = Time::UNIX_EPOCH;
    let ended = time_after(started, std::time::Duration::from_secs(600));
    let task = PveTask {
        upid: Upid("UPID:pve1:00000BB9:0005BD43:6B022668:qmigrate:100:pitlane@pve!ctl:".into()),
        node: "pve1".into(),
        kind: "qmigrate".into(),
        guest: Some(GuestId(100)),
        started,
        ended: Some(TaskEnd { at: ended, status: "OK".into() }),
    };
    for used in [None, Some(0), Some(4 << 30), Some(u64::MAX)] {
        let Some(measured) = measure_migration(&task, &log, used) else { continue };
        let stored = serde_json::to_string(&measured).expect("a measurement can be written");
        let back: MeasuredMigration = serde_json::from_str(&stored).expect("what was written can be read");
        assert_eq!(back, measured);
        // Forecasts aggregate several measurements, so try that too.
        let many = vec![measured.clone(); 5];
        let _ = MigrationRates::from_measurements(&many, ended);
        let _ = MigrationRates::from_measurements(&[measured], ended);
    }
});
