//! Fuzzes the reply to one Ceph command. The client must return either a complete view with monitor quorum or
//! "unknown", and may accept `ok-to-stop` only for the requested OSDs and with exit code 0.
//!
//! The first input byte chooses the command and its exit code; the rest is its output. All other commands return the
//! recorded output of a healthy cluster.
#![cfg_attr(not(test), no_main)]

/// The healthy cluster that the contract tests also use.
#[allow(clippy::duplicate_mod, dead_code, reason = "a fuzz target is a program of its own")]
#[path = "../../contracts/ceph_healthy.rs"]
mod ceph_healthy;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use async_trait::async_trait;
#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::ceph::{CephClient, CephCommand, CephError, CephOutput, CephRunner, CephTimeouts};
use pitlane::model::ids::{HostName, NodeName};
use pitlane::model::seen::Seen;
use pitlane::model::time::Time;
use pitlane::ports::{CephPort, Clock};
use serde_json::{Value, json};

const COMMANDS: [&str; 9] = [
    "status",
    "osd tree",
    "osd dump",
    "quorum_status",
    "osd crush rule dump",
    "mgr dump",
    "osd metadata",
    "osd ok-to-stop",
    "fs dump",
];
const EXIT_CODES: [i32; 4] = [0, 16, 22, 1];

static HEALTHY: LazyLock<BTreeMap<&str, Value>> = LazyLock::new(ceph_healthy::healthy_outputs);

struct FuzzedRunner {
    fuzzed_command: &'static str,
    rc: i32,
    stdout: String,
}

#[async_trait]
impl CephRunner for FuzzedRunner {
    async fn run_command(
        &self,
        command: &CephCommand,
        _: Duration,
        _: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        let line = command.command_line();
        if line.starts_with(self.fuzzed_command) {
            return Ok(CephOutput { rc: self.rc, stdout: self.stdout.clone(), stderr: String::new() });
        }
        let stdout = match command {
            CephCommand::OkToStop(ids) => {
                let osds: Vec<_> = ids.iter().map(|id| id.0).collect();
                json!({"ok_to_stop": true, "osds": osds, "num_ok_pgs": 1, "num_not_ok_pgs": 0}).to_string()
            }
            // The client runs `fs dump` only if the status has no `fsmap`.
            CephCommand::Status if self.fuzzed_command == "fs dump" => {
                let mut status = HEALTHY["status"].clone();
                status.as_object_mut().expect("an object").remove("fsmap");
                status.to_string()
            }
            _ => HEALTHY.get(line.as_str()).map(Value::to_string).unwrap_or_default(),
        };
        Ok(CephOutput { rc: 0, stdout, stderr: String::new() })
    }
}

struct FixedClock;

impl Clock for FixedClock {
    fn now(&self) -> Time {
        Time::UNIX_EPOCH
    }
}

thread_local! {
    static RUNTIME: tokio::runtime::Runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
}

fuzz_target!(|data: &[u8]| {
    let Some((first, rest)) = data.split_first() else { return };
    let fuzzed_command = COMMANDS[usize::from(*first) % COMMANDS.len()];
    let rc = EXIT_CODES[usize::from(*first) / COMMANDS.len() % EXIT_CODES.len()];
    let stdout = String::from_utf8_lossy(rest).into_owned();
    let client = CephClient::new(
        Arc::new(FuzzedRunner { fuzzed_command, rc, stdout }),
        Arc::new(FixedClock),
        CephTimeouts::default(),
    );
    RUNTIME.with(|runtime| {
        runtime.block_on(async {
            let Seen::Known { value: view, .. } = client.observe_ceph(&[].into()).await else { return };
            assert!(view.has_quorum(), "a view without monitor quorum");
            assert!(
                rc == 0 || fuzzed_command == "osd ok-to-stop",
                "{fuzzed_command} failed with {rc}, yet the view is known"
            );
            let hosts: Vec<HostName> = view.hosts.values().cloned().collect();
            for host in hosts.iter().take(4) {
                if let Seen::Known { value, .. } = client.check_host_ok_to_stop(host, &view, &[].into()).await {
                    let host_osds: Vec<_> = view.osds_on_host(host).map(|(id, _)| *id).collect();
                    assert!(
                        !host_osds.is_empty() && value.asked.iter().copied().eq(host_osds),
                        "other OSDs than asked for"
                    );
                    assert!(!value.ok || fuzzed_command != "osd ok-to-stop" || rc == 0, "approved with exit code {rc}");
                }
            }
        });
    });
});
