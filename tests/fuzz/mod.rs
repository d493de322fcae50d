//! Builds each fuzz target as an ordinary test, so that a change which breaks one is noticed without a nightly compiler.
//! `tests/fuzz/run` does the fuzzing.

/// Replaces libFuzzer's macro with a test that runs the target on empty input.
macro_rules! fuzz_target {
    (|$input:ident: $kind:ty| $body:block) => {
        #[test]
        fn survives_empty_input() {
            fn run_target($input: $kind) $body
            run_target(Default::default());
        }
    };
}

#[path = "targets/backup_lists.rs"]
mod backup_lists;
#[path = "targets/ceph_json.rs"]
mod ceph_json;
#[path = "targets/configuration.rs"]
mod configuration;
#[path = "targets/customers.rs"]
mod customers;
#[path = "targets/day_rule.rs"]
mod day_rule;
#[path = "targets/icalendar.rs"]
mod icalendar;
#[path = "targets/ipmi_output.rs"]
mod ipmi_output;
#[path = "targets/migration_log.rs"]
mod migration_log;
#[path = "targets/planner.rs"]
mod planner;
#[path = "targets/policies.rs"]
mod policies;
#[path = "targets/pve_disks.rs"]
mod pve_disks;
#[path = "targets/redfish.rs"]
mod redfish;
#[path = "targets/tables.rs"]
mod tables;
#[path = "targets/typed_time.rs"]
mod typed_time;
#[path = "targets/upid.rs"]
mod upid;
#[path = "targets/webhook.rs"]
mod webhook;
#[path = "targets/webhook_report.rs"]
mod webhook_report;
