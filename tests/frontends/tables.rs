//! The tables of customers and machines from outside: what `config check` and `doctor` say, and that a broken file
//! never replaces the last good one.

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt as _;
use std::time::{Duration, SystemTime};

use serde_json::Value;

use super::test_service::{TestService, create_config_dir, wait_until};
use super::{interactive_command, run_pitlane};

const TABLES_CONFIG: &str = "public: {provider: A, url: 'https://a.example', mail: a@a.example, listen: '127.0.0.1:0'}
notify: {channels: {relay: {smtp: {host: 127.0.0.1, port: 1, from: a@a.example, to: [a@a.example]}}}}
customers: {file: customers.csv, mail: [relay]}
jobs: {machines_file: machines.csv}
";
const CUSTOMERS: &str = "ID,Company Name,Email Address,Turnover\nacme,Acme Ltd,it@acme.example,9\nbakery,Bakery,,1\n";
const MACHINES: &str = "Hostname,Rack,Serial #\nPVE1,14,5N81-4D1W\n";

fn create_dir_with_tables() -> tempfile::TempDir {
    let dir = create_config_dir("");
    let config = fs::read_to_string(dir.path().join("pitlane.yaml")).expect("readable") + TABLES_CONFIG;
    for (name, text) in [("pitlane.yaml", config.as_str()), ("customers.csv", CUSTOMERS), ("machines.csv", MACHINES)] {
        fs::write(dir.path().join(name), text).expect("writable");
    }
    dir
}

#[test]
fn config_check_and_doctor_say_what_was_read_and_fail_if_nothing_was() {
    let dir = create_dir_with_tables();
    let run = |words: &[&str]| run_pitlane(dir.path(), &[&["--config", "pitlane.yaml"], words].concat());
    let check = run(&["config", "check"]);
    let doctor = run(&["--url", "http://127.0.0.1:1", "doctor"]);
    assert_eq!(check.0, 0, "{check:?}");
    for expected in [
        "customers.file: 2 customers, 1 with an address, no guests; columns not read: Turnover",
        "jobs.machines_file: 1 machine, 1 with a serial number, 1 with a place; all columns are read",
        "jobs.machines_file has no serial number for pve2,",
    ] {
        assert!(check.1.contains(expected) && doctor.1.contains(expected), "{expected}\n{}\n{}", check.1, doctor.1);
    }
    assert!(!dir.path().join("state/tables").exists(), "only the service writes copies");

    fs::write(dir.path().join("customers.csv"), "id,name,mail\n").expect("writable");
    let (code, out, _) = run(&["config", "check"]);
    assert!(code == 1 && !out.contains("is good") && out.contains("has no rows"), "{code} {out}");
    let json: Value = serde_json::from_str(&run(&["--json", "config", "check"]).1).expect("JSON");
    assert!(json["tables"][0]["error"].is_string() && json["tables"][1]["read"]["entries"] == 1, "{json}");
}

#[test]
fn the_last_good_tables_outlast_a_reload_and_a_restart() {
    let mut service = TestService::start_with_command(create_dir_with_tables(), interactive_command());
    let copy = service.dir.path().join("state/tables/customers");
    wait_until("the list is copied", || copy.exists());
    assert_eq!(fs::metadata(&copy).expect("there").permissions().mode() & 0o777, 0o600);
    let export = |service: &TestService| service.http_get("/api/v1/customers/acme", "operate");
    service.write_file("machines.csv", "Hostname,Rack,Serial #\nPVE1,\"14,5N81-4D1W\n");
    let cut_off = "id,name,mail\nacme,Acme,it@acme.example\nbak";
    for broken in [cut_off, "id,name,mail\n", "id,mail,name\nacme,it@acme.example,\"Acme\nbakery,b@b.example,Bakery\n"]
    {
        service.write_file("customers.csv", broken);
        assert_eq!(service.run_cli("operate", &["reload"]).0, 0);
        assert!(export(&service).contains("\"Acme Ltd\""), "after a reload: {}", export(&service));
        service = service.kill_and_restart();
        assert!(export(&service).contains("\"Acme Ltd\""), "after a restart: {}", export(&service));
    }
    let expected =
        "a quote is not closed; close it, or remove it. The last good copy is used: 1 machine, 1 with a serial";
    assert!(service.log_text().contains(expected), "{}", service.log_text());

    let two_days_ago = SystemTime::now() - Duration::from_secs(2 * 24 * 3600);
    File::open(&copy).and_then(|file| file.set_modified(two_days_ago)).expect("ours");
    service = service.kill_and_restart();
    assert!(export(&service).contains("line 2: a quote is not closed"), "an old copy: {}", export(&service));

    service.write_file("customers.csv", &CUSTOMERS.replace("Acme Ltd", "Acme plc"));
    assert_eq!(service.run_cli("operate", &["reload"]).0, 0);
    assert!(export(&service).contains("\"Acme plc\"") && service.read_file("state/tables/customers").contains("plc"));

    service.write_file("pitlane.yaml", &service.read_file("pitlane.yaml").replace("customers: {", "# {"));
    assert_eq!(service.run_cli("operate", &["reload"]).0, 0);
    assert!(!copy.exists(), "names and addresses go with their section");
}

#[test]
fn the_manual_states_the_limits_that_the_program_enforces() {
    let dir = create_dir_with_tables();
    let manual = include_str!("../../docs/reference/configuration.md").replace('\n', " ");
    let check = || run_pitlane(dir.path(), &["--config", "pitlane.yaml", "config", "check"]).1;
    File::create(dir.path().join("customers.csv")).and_then(|file| file.set_len(17 << 20)).expect("writable");
    assert!(check().contains("larger than 16 MiB") && manual.contains("16 MiB"));
    for (yaml, said, stated) in [
        (format!("a: {}{}", "[".repeat(30), "]".repeat(30)), "nested more than 24 deep", "24 levels"),
        ("a: &x 1".to_owned(), "anchors are not used", "anchors, aliases and tags are refused"),
    ] {
        fs::write(dir.path().join("pitlane.yaml"), yaml).expect("writable");
        assert!(check().contains(said) && manual.contains(stated), "{}", check());
    }
}
