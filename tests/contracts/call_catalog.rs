//! Checks the published list of calls that pitlane can make to other systems: it is complete, no code bypasses it, and
//! no call destroys anything.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use pitlane::adapters::ceph::CephCommand;
use pitlane::adapters::list_possible_external_calls;
use pitlane::adapters::pve::call_list::{PveMajorVersion, example_calls};
use pitlane::model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};

fn repo_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read_repo_file(path: &str) -> String {
    fs::read_to_string(repo_root().join(path)).unwrap_or_else(|why| panic!("{path}: {why}"))
}

/// Returns every source file of the program, without its unit tests and comments.
fn program_sources() -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let mut dirs: Vec<PathBuf> = vec![repo_root().join("src")];
    while let Some(dir) = dirs.pop() {
        for entry in fs::read_dir(dir).expect("sources").map(|entry| entry.expect("an entry").path()) {
            let name = entry.strip_prefix(repo_root()).expect("below the root").display().to_string();
            if entry.is_dir() {
                dirs.push(entry);
            } else if name.ends_with(".rs") && !name.ends_with("tests.rs") && !name.contains("/tests/") {
                let whole = read_repo_file(&name);
                let code = whole.split("\n#[cfg(test)]").next().unwrap_or_default();
                let code: Vec<&str> = code.lines().map(|l| l.split("//").next().unwrap_or_default()).collect();
                found.insert(name, code.join("\n"));
            }
        }
    }
    assert!(found.len() > 200, "the sources were found");
    found
}

/// Returns the source files selected by `among` that contain any of these strings.
fn files_containing(words: &[&str], among: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let holds = |code: &str| words.iter().any(|word| code.contains(word));
    program_sources().into_iter().filter(|(name, code)| among(name) && holds(code)).map(|(name, _)| name).collect()
}

fn string_set(names: &[&str]) -> BTreeSet<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// Counts the variants of the enum that starts with `head` in `file`.
fn count_variants(file: &str, head: &str) -> usize {
    let code = read_repo_file(file);
    let body = code.split(head).nth(1).unwrap_or_else(|| panic!("{file} has no {head}"));
    let body = body.split("\n}").next().unwrap_or_default();
    body.lines().filter(|l| l.trim_start().starts_with(|c: char| c.is_ascii_uppercase())).count()
}

fn write_calls(system: ExternalSystem) -> BTreeSet<String> {
    let all = list_possible_external_calls()
        .into_iter()
        .filter(|call| call.system == system && call.effect != CallEffect::Read);
    all.map(|call| format!("{} {}", call.method, call.path)).collect()
}

/// The list that auditors read must match the program's own. `PITLANE_BLESS=1` rewrites it.
#[test]
fn the_published_list_is_the_programs_own() {
    let path = repo_root().join("src/assets/calls.json");
    let now = serde_json::to_string_pretty(&list_possible_external_calls()).expect("JSON") + "\n";
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(&path, &now).expect("writable");
    }
    let published = fs::read_to_string(&path).expect("src/assets/calls.json");
    assert!(published == now, "src/assets/calls.json is stale; PITLANE_BLESS=1 writes it, then read what changed");
    let read: Vec<ExternalCall> = serde_json::from_str(&published).expect("machines can read it");
    assert_eq!(read, list_possible_external_calls());
}

#[test]
fn every_call_is_in_the_list() {
    let code = read_repo_file("src/adapters/pve/calls.rs").replace("pub(crate) fn ", "pub fn ");
    let made: BTreeSet<&str> = code
        .match_indices("\npub fn ")
        .filter_map(|(at, head)| code[at + head.len()..].split(['(', '<']).next())
        .collect();
    let listed: BTreeSet<&str> = example_calls(PveMajorVersion::Nine).iter().map(|call| call.name).collect();
    assert_eq!(made, listed);
    let kinds: BTreeSet<String> =
        CephCommand::one_example_of_each_kind().iter().map(|c| format!("{:?}", std::mem::discriminant(c))).collect();
    assert_eq!(kinds.len(), count_variants("src/adapters/ceph/command.rs", "enum CephCommand {"));
    for (system, file, head, words) in [
        (ExternalSystem::Helper, "src/adapters/helper_calls/verb.rs", "enum HelperVerb<'a> {", 2),
        (ExternalSystem::BackupServer, "src/adapters/backup_server/calls.rs", "enum BackupServerCall<'a> {", 9),
        (ExternalSystem::Alertmanager, "src/adapters/alertmanager/calls.rs", "enum AlertmanagerCall<'a> {", 9),
        (ExternalSystem::RequestTracker, "src/adapters/tickets/rt/calls.rs", "enum RtCall<'a> {", 9),
    ] {
        let word = |call: &ExternalCall| {
            format!("{} {}", call.method, call.path.replace("work-begin ID ", ""))
                .split(' ')
                .take(words + 1)
                .collect::<Vec<_>>()
                .join(" ")
        };
        // The restore script's requests are constants of its own adapter.
        let is_listed = |call: &&ExternalCall| call.system == system && !call.path.starts_with("pitlane-restore ");
        let distinct: BTreeSet<String> = list_possible_external_calls().iter().filter(is_listed).map(word).collect();
        assert_eq!(distinct.len(), count_variants(file, head), "{distinct:?}");
    }
}

/// An unused call would ask for a privilege that pitlane does not need.
#[test]
fn every_listed_proxmox_call_is_used() {
    let own = |name: &str| name.starts_with("src/adapters/pve/") && !name.ends_with("/call_list.rs");
    let code: String = program_sources().into_iter().filter(|(name, _)| own(name)).map(|(_, code)| code).collect();
    for call in example_calls(PveMajorVersion::Nine) {
        let made = code.contains(&format!("calls::{}(", call.name));
        assert!(made, "{} is never made; take it out of calls.rs", call.name);
    }
}

#[test]
fn no_code_calls_proxmox_outside_the_list() {
    // `Method::` needs the character before it, or `MoveMethod::` would match.
    let building = ["PveCall::new(", "Call::get(", "Call::on_node(", "Call::<", " Method::", "(Method::", ":Method::"];
    let makers = files_containing(&building, |name| name.starts_with("src/adapters/pve/"));
    assert_eq!(makers, string_set(&["src/adapters/pve/calls.rs", "src/adapters/pve/request.rs"]));
    // The API's path and token header appear only where requests are built and in the call list, apart from the
    // simulation and the demo.
    let addressed = files_containing(&["api2/json", "PVEAPIToken"], |name| {
        !name.starts_with("src/sim/") && !name.starts_with("src/demo/")
    });
    let wanted =
        ["src/adapters/backup_server/calls.rs", "src/adapters/pve/request.rs", "src/adapters/pve/call_list.rs"];
    assert_eq!(addressed, string_set(&wanted));
    let senders = files_containing(&["to_http("], |_| true);
    assert_eq!(senders, string_set(&["src/adapters/pve/client.rs", "src/adapters/pve/request.rs"]));
}

/// Lists the adapter files that may use HTTP methods which change something, for any system.
#[test]
fn only_listed_files_make_http_writes() {
    let changing = [
        "Method::POST",
        "Method::PUT",
        "Method::PATCH",
        "Method::DELETE",
        ".post(",
        ".put(",
        ".patch(",
        ".patch_resource(",
        ".delete(",
    ];
    let wanted = [
        "src/adapters/alertmanager/calls.rs",
        "src/adapters/bmc/redfish/http.rs",
        "src/adapters/bmc/redfish/mod.rs",     // calls http.rs
        "src/adapters/bmc/redfish/power.rs",   // switches power, with an account of its own
        "src/adapters/bmc/redfish/session.rs", // logs in and out
        "src/adapters/notify/service.rs",
        "src/adapters/notify/service/downtime.rs", // calls service.rs
        "src/adapters/notify/webhook.rs",
        "src/adapters/pve/calls.rs",
        "src/adapters/pve/request.rs", // encodes the parameters for each method
        "src/adapters/tickets/http/client.rs",
        "src/adapters/tickets/rt/calls.rs",
    ];
    assert_eq!(files_containing(&changing, |name| name.starts_with("src/adapters/")), string_set(&wanted));
    let clients = files_containing(&["reqwest"], |name| !name.starts_with("src/adapters/"));
    assert_eq!(
        clients,
        string_set(&[
            "src/cli/client/endpoint.rs",
            "src/cli/client/mod.rs",
            "src/net/http/failure.rs",
            "src/net/http/proxy.rs",
            "src/net/http/retry_after.rs",
            "src/net/http/mod.rs"
        ]),
        "the command line asks our own service; src/net knows no system"
    );
    let redfish = program_sources().remove("src/adapters/bmc/redfish/http.rs").expect("there");
    assert!(
        !redfish.contains("POST") && !redfish.contains("DELETE"),
        "only the login and the power account send a POST"
    );
}

#[test]
fn only_listed_files_run_programs() {
    let runners = files_containing(&["child::{", "child::run", "process::Command"], |_| true);
    let wanted = [
        "src/adapters/bmc/ipmi/mod.rs",
        "src/adapters/bmc/ipmi/through_helper.rs", // only reads a program's output
        "src/adapters/ceph/runner.rs",
        "src/adapters/ceph/error.rs", // only reads a program's output
        "src/adapters/child.rs",
        "src/adapters/helper_calls/error.rs", // only reads a program's output
        "src/adapters/helper_calls/ssh.rs",
        "src/adapters/status_page/mod.rs",
        "src/build.rs",                       // asks git for the commit; it is not part of the program
        "src/cli/init/host.rs",               // creates the service's user on this host, after a yes
        "src/cli/init/member_script.rs",      // once during setup, with the operator's own login
        "src/cli/init/repairs/local_exim.rs", // asks Exim how it would route an address
        "src/cli/init/repairs/network.rs",    // asks for this host's name
        "src/cli/init/service_start.rs",      // starts the service, after a yes
        "src/cli/init/ssh_keys.rs",
        "src/stories/postgres.rs", // starts the tests' database; it is not part of the program
    ];
    let strange: Vec<_> = runners.difference(&string_set(&wanted)).cloned().collect();
    assert!(strange.is_empty(), "these run programs beside the list: {strange:?}");
}

/// Lists every call that changes something, by system. Adding one here must be a deliberate decision.
#[test]
fn no_call_destroys_anything() {
    let proxmox = [
        // The only DELETE. It cancels a running task: a migration that takes too long.
        "DELETE /api2/json/nodes/NODE/tasks/UPID",
        "POST /api2/json/nodes/NODE/lxc/VMID/migrate",
        "POST /api2/json/nodes/NODE/lxc/VMID/status/resume",
        "POST /api2/json/nodes/NODE/lxc/VMID/status/shutdown",
        "POST /api2/json/nodes/NODE/lxc/VMID/status/start",
        "POST /api2/json/nodes/NODE/qemu/VMID/migrate",
        "POST /api2/json/nodes/NODE/qemu/VMID/status/resume",
        "POST /api2/json/nodes/NODE/qemu/VMID/status/shutdown",
        "POST /api2/json/nodes/NODE/qemu/VMID/status/start",
        "PUT /api2/json/nodes/NODE/maintenance",
        // These three belong to a cluster stop. The first two cut a guest's power, and only with a deadline.
        "POST /api2/json/nodes/NODE/lxc/VMID/status/stop",
        "POST /api2/json/nodes/NODE/qemu/VMID/status/stop",
        "POST /api2/json/nodes/NODE/status",
    ];
    assert_eq!(write_calls(ExternalSystem::Proxmox), string_set(&proxmox));
    let ceph = ["run ceph mgr fail MGR", "run ceph osd set-group noout HOST", "run ceph osd unset-group noout HOST"];
    assert_eq!(write_calls(ExternalSystem::Ceph), string_set(&ceph));
    let helper = [
        "run pitlane-hand backup-stop NODE",
        "run pitlane-hand ha arm",
        "run pitlane-hand ha disarm",
        "run pitlane-hand ha disarm-until-boot",
        "run pitlane-hand maintenance off NODE",
        "run pitlane-hand maintenance on NODE",
        "run pitlane-hand mgr-fail MGR",
        "run pitlane-hand noout off HOST",
        "run pitlane-hand noout on HOST",
        "run pitlane-restore restore-begin",
        "run pitlane-restore restore-cancel ID",
        "run pitlane-work work-begin ID check NAME HASH",
        "run pitlane-work work-begin ID download",
        "run pitlane-work work-begin ID in-place HASH",
        "run pitlane-work work-begin ID reboot",
        "run pitlane-work work-begin ID refresh",
        "run pitlane-work work-begin ID script NAME HASH",
        "run pitlane-work work-begin ID upgrade HASH",
    ];
    assert_eq!(write_calls(ExternalSystem::Helper), string_set(&helper));
    let bmc = [
        "PATCH /redfish/v1/LINK",
        // These three switch power. They need an account of their own, and an operator's order.
        "POST /redfish/v1/Systems/ID/Actions/ComputerSystem.Reset",
        "run ipmi-chassis --chassis-control=POWER-DOWN",
        "run ipmi-chassis --chassis-control=POWER-UP",
        "run ipmi-chassis --chassis-identify=FORCE",
        "run ipmi-chassis --chassis-identify=TURN-OFF",
    ];
    assert_eq!(write_calls(ExternalSystem::Bmc), string_set(&bmc));
    assert_eq!(write_calls(ExternalSystem::BackupServer), string_set(&[]));
    assert_eq!(write_calls(ExternalSystem::Prometheus), string_set(&[]));
    let alertmanager = [
        "DELETE /api/v2/silence/ID",
        "POST /api/v2/silences",
        // The test alert of a drill that an operator has confirmed. It ends by itself.
        "POST /api/v2/alerts",
    ];
    assert_eq!(write_calls(ExternalSystem::Alertmanager), string_set(&alertmanager));
}

/// The one exception is the forced stop of a guest, which a cluster stop with a deadline sends.
#[test]
fn only_the_forced_stop_forces_and_nothing_skips() {
    let forbidden = [
        "force",
        "skiplock",
        "purge",
        "destroy-unreferenced-disks",
        "forceStop",
        "overrule-shutdown",
        "migration_type",
    ];
    for call in list_possible_external_calls() {
        for parameter in &call.parameters {
            let is_exception = call.path.ends_with("/VMID/status/stop") && parameter == "overrule-shutdown";
            let is_allowed = is_exception || !forbidden.contains(&parameter.as_str());
            assert!(is_allowed, "{} {} with {parameter}", call.method, call.path);
        }
    }

    let senders = files_containing(&["calls::stop_guest("], |_| true);
    assert_eq!(senders, string_set(&["src/adapters/pve/guest_actions.rs"]));
    let callers = files_containing(&[".force_guest_off("], |name| {
        !name.starts_with("src/sim/") && !name.starts_with("src/stories/")
    });
    assert_eq!(callers, string_set(&["src/reconcile/calls.rs"]));
}

/// The helper runs as root, so its script must contain no destructive action, whoever calls it.
#[test]
fn the_helper_has_no_destructive_action() {
    let script = read_repo_file("src/adapters/helper/pitlane-hand");
    let acts: BTreeSet<String> = script
        .lines()
        .map(str::trim)
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| line.split("act ").nth(1).filter(|_| line.contains("act ha-") || line.contains("act ceph")))
        .map(|rest| rest.split_whitespace().take(4).collect::<Vec<_>>().join(" "))
        .collect();
    assert!(!acts.is_empty(), "the script's acts were found");
    for act in &acts {
        for word in ["destroy", "purge", "rm", "remove", "delete", "zap", "out", "lost", "kill", "stop", "fence"] {
            assert!(act.split([' ', '-']).all(|part| part != word), "the helper can {act}");
        }
    }
    for tool in [
        "qm ",
        "pct ",
        "pvesm ",
        "pveceph ",
        "vzdump ",
        "wipefs",
        "mkfs",
        "rados ",
        "rbd ",
        "systemctl ",
        "reboot",
        "poweroff",
        " eval ",
    ] {
        // This one call ends a running backup, as the node's own shutdown does. It removes no finished one.
        let mut code =
            script.lines().map(str::trim).filter(|line| !line.starts_with('#') && *line != "act vzdump -stop");
        let uses = code.any(|line| line.contains(tool));
        assert!(!uses, "the helper runs {tool}");
    }
}
