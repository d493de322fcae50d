//! Two real services share one real PostgreSQL. One leads; the standby accepts requests and takes over when the leader
//! shuts down, dies or is stopped. The cluster is unreachable, which does not matter here.

use std::fs;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane::adapters::store;
use pitlane::model::time::Time;
use pitlane::ports::{Clock, StorePort as _};
use serde_json::Value;

use crate::frontends::run_pitlane;
use crate::frontends::test_service::{TestService, create_config_dir};
use pitlane_stories::postgres::{TestDatabase, shared_database, unique_cluster_name};

/// The shortest lease that the configuration allows.
const LEASE: &str = "6s";

/// Longer than any command waits, so a request submitted to the standby succeeds only if it wakes the leader.
const IDLE_TURN_INTERVAL: &str = "10m";

/// Creates a configuration directory whose store is this database.
fn postgres_config_dir(database: &TestDatabase, name: &str) -> tempfile::TempDir {
    let dir = create_config_dir("");
    let path = dir.path().join("pitlane.yaml");
    let text = fs::read_to_string(&path).expect("just written");
    let url = database.url();
    let store = format!("store: {{postgres: {{url: '{url}', lease: {LEASE}}}}}");
    fs::write(&path, format!("name: {name}\n{text}{store}\nlimits: {{turn_quiet: {IDLE_TURN_INTERVAL}}}\n"))
        .expect("writable");
    dir
}

fn start_instance(database: &TestDatabase, name: &str) -> TestService {
    TestService::start_with_command(
        postgres_config_dir(database, name),
        Command::new(assert_cmd::cargo::cargo_bin("pitlane")),
    )
}

fn fetch_status(service: &TestService) -> Value {
    let answer = service.http_get("/api/v1/status", "read");
    let body = answer.split("\r\n\r\n").nth(1).unwrap_or_default();
    serde_json::from_str(body).unwrap_or_else(|_| panic!("{answer}"))
}

/// Whether the service has completed a turn and names no other instance as leader.
fn is_leader(service: &TestService) -> bool {
    let status = fetch_status(service);
    status["led_by"].is_null() && !status["turn_at"].is_null()
}

fn is_standby(service: &TestService) -> bool {
    fetch_status(service)["led_by"].is_string()
}

fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(Instant::now() < deadline, "not within 60 s: {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn one_of_two_instances_leads_and_the_other_takes_over() {
    let database = shared_database();
    let name = unique_cluster_name().0;
    let first = start_instance(&database, &name);
    wait_until("the first one manages it", || is_leader(&first));
    let mut second = start_instance(&database, &name);
    wait_until("the second one waits", || is_standby(&second));
    assert!(is_leader(&first), "nothing was taken from it");
    assert!(second.get_without_token("/readyz").contains("200 OK"), "it takes in what it is told");

    // The standby accepts a request, the leader decides it, and both report the result.
    let (code, out, err) = second.run_cli("operate", &["pause", "--reason", "storm"]);
    assert_eq!(code, 0, "{out}{err}");
    wait_until("both know of the pause", || {
        [&first, &second].iter().all(|service| fetch_status(service)["paused"]["reason"] == "storm")
    });
    let (code, out, err) = second.run_cli("read", &["status"]);
    assert!(code == 0 && out.contains("manages this cluster"), "{code}: {out}{err}");

    // Kill the leader, so that it cannot release its lease.
    first.send_signal("KILL");
    wait_until("the second one goes on", || is_leader(&second));
    assert_eq!(fetch_status(&second)["paused"]["reason"], "storm", "it knows what the first one knew");
    let mut third = start_instance(&database, &name);
    wait_until("the third one waits", || is_standby(&third));

    // Stop the new leader for longer than its lease, then resume it.
    second.send_signal("STOP");
    wait_until("the third one goes on", || is_leader(&third));
    second.send_signal("CONT");
    wait_until("the second one has understood", || is_standby(&second));
    assert!(second.log_text().contains("is lost"), "{}", second.log_text());
    assert!(is_leader(&third), "nothing was taken from it");

    // A leader that shuts down releases its lease, so the standby need not wait for it to expire.
    assert_eq!(third.terminate(), 0);
    assert!(third.log_text().contains("is released"), "{}", third.log_text());
    wait_until("the second one goes on again", || is_leader(&second));
    let (code, out, err) = second.run_cli("operate", &["resume"]);
    assert_eq!(code, 0, "{out}{err}");

    // All instances wrote to the same journal.
    let offline = |args: &[&str]| run_pitlane(second.dir.path(), &[&["--config", "pitlane.yaml"], args].concat());
    for args in [&["audit", "verify"][..], &["store", "verify"], &["owed", "--offline"]] {
        let (code, out, err) = offline(args);
        assert_eq!(code, 0, "{args:?}: {out}{err}");
    }
    let (_, journal, _) = offline(&["audit", "export"]);
    let paused = journal.find("storm");
    let resumed = journal.rfind("esumed");
    assert!(paused.is_some() && resumed > paused, "{journal}");
    let (code, _, err) = offline(&["store", "backup", "copy.db"]);
    assert!(code == 2 && err.contains("pg_dump"), "{code}: {err}");
    assert_eq!(second.terminate(), 0);
}

struct RealClock;

impl Clock for RealClock {
    fn now(&self) -> Time {
        Time::now()
    }
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn a_state_directory_moves_into_the_database_once() {
    let database = shared_database();
    let name = unique_cluster_name().0;
    let dir = postgres_config_dir(&database, &name);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("starts");
    runtime.block_on(async {
        let store = store::open_store(&dir.path().join("state"), Arc::new(RealClock)).expect("opens");
        store.save_unreadable_alert_delivery(b"?", "no JSON", RealClock.now()).await.expect("stores");
    });
    let ask = |args: &[&str]| run_pitlane(dir.path(), &[&["--config", "pitlane.yaml"], args].concat());
    let (code, out, err) = ask(&["store", "migrate"]);
    assert!(code == 0 && out.contains("1 unreadable deliveries"), "{code}: {out}{err}");
    let (code, out, err) = ask(&["store", "verify"]);
    assert!(code == 0 && out.contains("1 unreadable deliveries"), "{code}: {out}{err}");
    let (code, _, err) = ask(&["store", "migrate"]);
    assert!(code == 3 && err.contains("moved"), "{code}: {err}");
    // Starting on the migrated directory fails with a message that says where the data went.
    let text = fs::read_to_string(dir.path().join("pitlane.yaml")).expect("readable");
    let alone = text.split("store:").next().expect("a part");
    fs::write(dir.path().join("pitlane.yaml"), alone).expect("writable");
    let (code, _, err) = ask(&["run"]);
    assert!(code != 0 && err.contains(&name) && err.contains("store.postgres"), "{code}: {err}");
}

/// Creates the configuration directory of a fleet of two unreachable clusters, with the store in this database.
fn fleet_config_dir(database: &TestDatabase, names: [&str; 2]) -> tempfile::TempDir {
    let dir = create_config_dir("");
    let path = dir.path().join("pitlane.yaml");
    let alone = fs::read_to_string(&path).expect("just written");
    let of = |key: &str| alone.lines().skip_while(|line| !line.starts_with(key)).collect::<Vec<_>>();
    let proxmox: Vec<&str> = of("proxmox").into_iter().take_while(|line| !line.starts_with("ceph")).collect();
    let proxmox = proxmox.join("\n").replace("token_file: pve", "token_file: ../pve");
    fs::create_dir(dir.path().join("clusters")).expect("a directory");
    for (n, name) in names.into_iter().enumerate() {
        // Give each cluster its own member addresses; nothing listens on them.
        let proxmox = proxmox.replace("127.0.0.1", &format!("127.0.0.{}", n + 1));
        let text = format!("mode: approve\n{proxmox}\nceph: {{setup: none}}\n");
        fs::write(dir.path().join(format!("clusters/{name}.yaml")), text).expect("writable");
    }
    let http = of("http")[0];
    let url = database.url();
    let [a, b] = names;
    let text = format!(
        "kill_file: stop\n{http}\nclusters: clusters\nshared_budgets:\n  - {{name: one, nodes_out_max: 1, clusters: [{a}, {b}]}}\n\
         store: {{postgres: {{url: '{url}', lease: {LEASE}}}}}\n"
    );
    fs::write(&path, text).expect("writable");
    dir
}

fn fetch_cluster_list(service: &TestService) -> Vec<Value> {
    let answer = service.http_get("/api/v1/clusters", "read");
    let body = answer.split("\r\n\r\n").nth(1).unwrap_or_default();
    serde_json::from_str(body).unwrap_or_else(|_| panic!("{answer}"))
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn every_cluster_of_a_fleet_has_one_leader_and_fails_over() {
    let database = shared_database();
    let names = [unique_cluster_name().0, unique_cluster_name().0];
    let dir = || fleet_config_dir(&database, [&names[0], &names[1]]);
    let program = || Command::new(assert_cmd::cargo::cargo_bin("pitlane"));
    let text = |line: &Value| line["text"].as_str().unwrap_or_default().to_owned();
    let turns =
        |service: &TestService| fetch_cluster_list(service).iter().all(|line| text(line).contains("cannot be read"));
    let waits =
        |service: &TestService| fetch_cluster_list(service).iter().all(|line| text(line).contains("manages it"));
    let first = TestService::start_with_command(dir(), program());
    wait_until("the first one turns for both", || turns(&first));
    let second = TestService::start_with_command(dir(), program());
    wait_until("the second one waits for both", || waits(&second));
    assert!(turns(&first), "nothing was taken from it");
    let mut second = second;
    let (code, out, err) = second.run_cli("operate", &["--cluster", &names[1], "pause", "--reason", "storm"]);
    assert_eq!(code, 0, "{out}{err}");
    first.send_signal("KILL");
    wait_until("the second one goes on with both", || {
        fetch_cluster_list(&second).iter().all(|line| !text(line).contains("manages it") && !line["turn_at"].is_null())
    });
    let paused = |name: &str| {
        let answer = second.http_get(&format!("/clusters/{name}/api/v1/status"), "read");
        answer.contains("storm")
    };
    assert!(paused(&names[1]) && !paused(&names[0]), "each has its own pause");
    let offline = |args: &[&str]| run_pitlane(second.dir.path(), &[&["--config", "pitlane.yaml"], args].concat());
    let (code, out, err) = offline(&["--cluster", &names[1], "store", "verify"]);
    assert_eq!(code, 0, "{out}{err}");
    assert_eq!(second.terminate(), 0);
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn a_reload_takes_no_lease_and_counts_for_whoever_leads_later() {
    let database = shared_database();
    let name = unique_cluster_name().0;
    let first = start_instance(&database, &name);
    wait_until("the first one manages it", || is_leader(&first));
    let second = start_instance(&database, &name);
    wait_until("the second one waits", || is_standby(&second));
    let holder = fetch_status(&second)["led_by"].clone();
    let mode = |service: &TestService, wanted: &str| service.run_cli("read", &["status"]).1.contains(wanted);
    let observes = |service: &TestService| {
        service
            .write_file("pitlane.yaml", &service.read_file("pitlane.yaml").replace("mode: approve", "mode: observe"));
        service.send_signal("HUP");
        wait_until("it was read again", || service.log_text().contains("was read again"));
    };

    // The leader keeps its lease and applies the new configuration.
    assert!(mode(&first, "mode approve"));
    observes(&first);
    wait_until("the leader observes", || mode(&first, "mode observe"));
    // Wait longer than one lease, to check that it is still being renewed.
    let since = Instant::now();
    wait_until("a lease and more", || since.elapsed() > Duration::from_secs(8));
    assert_eq!(fetch_status(&second)["led_by"], holder);
    assert_eq!(first.log_text().matches("is the leader for cluster").count(), 1, "{}", first.log_text());

    // The standby reloads too, and applies the new configuration once it leads.
    observes(&second);
    first.send_signal("KILL");
    wait_until("the second one goes on", || is_leader(&second));
    wait_until("the new leader observes", || mode(&second, "mode observe"));
}
