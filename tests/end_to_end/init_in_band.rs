//! `pitlane init` offers to read the nodes' own BMCs. In the sandbox, files below each member's root stand for the device, the
//! package and the watchdog, and a script stands for apt. The long stage `in_band` has the real ones.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use super::lab::write_script;
use super::pages::sandbox::{SandboxCluster, run_in_sandbox};

const CONFIG: &str = "/etc/pitlane/pitlane.yaml";
const APT_LOG: &str = "/run/apt-calls";
const DEVICE: &str = "dev/ipmi0";
const PACKAGE: &str = "usr/sbin/ipmi-sensors";
const WATCHDOG: &str = "sys/module/ipmi_watchdog";
const ACCEPTED_WATCHDOGS: &str = "/etc/pve/priv/pitlane-ipmi-watchdog";
const NO_NETWORK: &str = "no-network";
const IN_BAND: &str = "\nmonitor: {proxmox: true, bmc_in_band: true}\n";
const OFFER: &str = "Watch the hardware? [Y/n]";
const WATCHDOG_QUESTION: &str = "Read the BMCs all the same? [y/N]";
/// Its lists are empty at first, and their update fails for one repository, as without a subscription.
const APT_STUB: &str = r#"cd "$PITLANE_HAND_ROOT"
echo "${PWD##*/} $*" >>/run/apt-calls
[ ! -e no-network ] || { echo 'E: Failed to fetch'; exit 100; }
[ "$1" != update ] || { touch lists; echo 'E: 401 Unauthorized'; exit 100; }
[ -e lists ] || { echo 'E: Unable to locate package'; exit 100; }
case $* in *--no-download) install -D /dev/null usr/sbin/ipmi-sensors ;; esac"#;

/// Serves pve1 to pve3, each with these files.
async fn serve_nodes(files: [&[&str]; 3]) -> SandboxCluster {
    let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_ceph(1).build();
    let cluster = SandboxCluster::serve(world, 1.0).await;
    write_script(Path::new("/usr/local/bin/apt-get"), APT_STUB);

    for (number, files) in (1..).zip(files) {
        for file in files {
            let path = Path::new("/var/lib/members").join(format!("pve{number}/{file}"));
            fs::create_dir_all(path.parent().expect("a directory")).expect("our own machine");
            write_script(&path, "");
        }
    }
    cluster
}

/// Types ahead, and says no to all further questions. Returns what the terminal showed, as one line.
#[track_caller]
fn run_init(options: &str, typed: &str) -> String {
    let line = format!("\"$PITLANE_PROGRAM\" init root@192.0.2.11 --runs-on outside {options}");
    let mut terminal = Command::new("script");
    terminal.args(["-qec", &line, "/dev/null"]).env("NO_COLOR", "1").stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = terminal.spawn().expect("script, of util-linux");
    child.stdin.take().expect("piped").write_all(format!("{typed}n\nn\nn\n").as_bytes()).expect("it reads");

    let output = child.wait_with_output().expect("it started");
    let shown = String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(output.status.success(), "{shown}");
    shown
}

fn take_config() -> String {
    let config = fs::read_to_string(CONFIG).expect("init wrote it");
    fs::remove_file(CONFIG).expect("our own machine");
    config
}

fn read_apt_calls() -> String {
    fs::read_to_string(APT_LOG).unwrap_or_default()
}

fn read_accepted_watchdogs() -> String {
    fs::read_to_string(ACCEPTED_WATCHDOGS).unwrap_or_default()
}

#[track_caller]
fn assert_says(shown: &str, phrases: &[&str]) {
    for phrase in phrases {
        assert!(shown.contains(phrase), "{phrase:?} is not in\n{shown}");
    }
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn enter_installs_the_package_where_it_is_needed_and_switches_the_monitor_on() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE], &[DEVICE, PACKAGE], &[]]).await;

        let shown = run_init("", "y\n\n");

        assert_says(&shown, &["installs Debian's freeipmi-tools on pve1.", OFFER, "BMC of pve1 and pve2 are watched"]);
        assert!(!shown.contains(WATCHDOG_QUESTION) && !shown.contains("Do the nodes have BMCs"), "{shown}");
        let calls = read_apt_calls();
        assert!(calls.lines().all(|call| call.starts_with("pve1 ")), "{calls}");
        assert!(calls.contains("--no-install-recommends") && !calls.contains("freeipmi "), "{calls}");

        let again = run_init("", "y\n");
        assert!(again.contains("already matches") && !again.contains("[Y/n]"), "{again}");
        assert_eq!(read_apt_calls(), calls);

        let config = take_config();
        assert!(config.contains(IN_BAND) && !config.contains("\nbmc:"), "{config}");
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn without_consent_nothing_is_installed_or_watched() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE], &[DEVICE, PACKAGE], &[DEVICE]]).await;

        for (options, typed, is_offered) in
            [("", "y\nn\n", true), ("", "y\nj\n", true), ("", "y\n\x04", true), ("--yes", "", false)]
        {
            let shown = run_init(options, typed);

            assert_eq!(shown.contains(OFFER), is_offered, "{shown}");
            assert_eq!(shown.contains(&format!("Please answer y or n. {OFFER}")), typed.contains('j'), "{shown}");
            assert!(!take_config().contains("\nmonitor:") && !shown.contains("watched"), "{typed:?}: {shown}");
            assert_eq!(read_apt_calls(), "");
        }
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_script_installs_nothing_and_is_told_the_command() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE], &[DEVICE, PACKAGE], &[]]).await;

        let shown = run_init("--monitor --yes", "");

        assert_says(&shown, &["No BMC is watched on pve1 until", "apt-get install freeipmi-tools", "BMC of pve2 are"]);
        assert!(take_config().contains(IN_BAND));
        assert_eq!(read_apt_calls(), "");
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn an_address_is_asked_only_for_a_node_that_the_helper_cannot_read() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE, PACKAGE], &[], &[DEVICE, PACKAGE]]).await;

        let shown = run_init("--monitor", "y\n\ny\n\n");

        assert_says(&shown, &["BMC of pve2: "]);
        assert!(!shown.contains("BMC of pve1: ") && !shown.contains("installs"), "{shown}");
        assert!(take_config().contains(IN_BAND));
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn the_watchdog_needs_a_yes_of_its_own() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE], &[DEVICE, PACKAGE, WATCHDOG], &[DEVICE]]).await;

        for (options, typed, is_accepted) in
            [("--monitor --yes", "", false), ("", "y\n\n\n", false), ("", "y\n\ny\n", true)]
        {
            let shown = run_init(options, typed);

            assert_says(&shown, &["ipmi_watchdog is loaded on pve2."]);
            assert_eq!(shown.contains(WATCHDOG_QUESTION), options.is_empty(), "{shown}");
            assert_eq!(take_config().contains(IN_BAND), is_accepted, "{shown}");
            assert_eq!(read_apt_calls().is_empty(), !is_accepted, "{shown}");
            assert_eq!(read_accepted_watchdogs(), if is_accepted { "pve2\n" } else { "" }, "{shown}");
        }
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_watchdog_that_is_loaded_later_is_asked_about_until_it_is_accepted() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE, PACKAGE]; 3]).await;
        run_init("--monitor --yes", "");
        fs::create_dir_all(format!("/var/lib/members/pve3/{WATCHDOG}")).expect("our own machine");

        for (options, typed) in [("--yes", ""), ("", "y\n\n")] {
            let shown = run_init(options, typed);

            assert_says(&shown, &["ipmi_watchdog is loaded on pve3.", &format!("pve3 >>{ACCEPTED_WATCHDOGS}")]);
            assert_eq!(read_accepted_watchdogs(), "");
        }

        let shown = run_init("", "y\ny\n");
        assert!(shown.contains(WATCHDOG_QUESTION) && !shown.contains("reads no BMC"), "{shown}");
        assert_eq!(read_accepted_watchdogs(), "pve3\n");
        assert!(!run_init("", "y\n").contains("ipmi_watchdog"));

        let undo = ["init", "--undo", "--yes", "root@192.0.2.11"];
        let program = std::env::var("PITLANE_PROGRAM").expect("the sandbox sets it");
        assert!(Command::new(program).args(undo).status().expect("it starts").success());
        assert!(!Path::new(ACCEPTED_WATCHDOGS).exists());
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_failed_installation_is_reported_and_offered_again() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE], &[DEVICE, NO_NETWORK], &[DEVICE]]).await;

        let shown = run_init("", "y\n\n");

        let failure = "could not be installed on pve2: E: Failed to fetch";
        assert_says(&shown, &[failure, "No BMC is watched on pve2 until", "BMC of pve1 and pve3 are watched"]);

        fs::remove_file(format!("/var/lib/members/pve2/{NO_NETWORK}")).expect("our own machine");
        let shown = run_init("", "y\n\n");

        assert_says(&shown, &["Install it? [Y/n]", "pitlane: freeipmi-tools on pve2", "already matches"]);
        assert!(!shown.contains("No BMC is watched") && take_config().contains(IN_BAND), "{shown}");
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn an_existing_configuration_is_not_said_to_watch_the_hardware() {
    run_in_sandbox(async {
        let _cluster = serve_nodes([&[DEVICE, PACKAGE]; 3]).await;
        run_init("--yes", "");
        let config = fs::read_to_string(CONFIG).expect("init wrote it");

        for (options, typed) in [("", "y\n\nn\n"), ("--monitor --yes", "")] {
            let shown = run_init(options, typed);

            assert_says(&shown, &["not watched yet. Copy `monitor:` from /etc/pitlane/pitlane.yaml.new"]);
            assert!(!shown.contains("are watched"), "{shown}");
            assert!(fs::read_to_string(format!("{CONFIG}.new")).expect("it is offered").contains(IN_BAND));
            assert_eq!(fs::read_to_string(CONFIG).expect("it stays"), config);
        }

        fs::write(CONFIG, config + "prometheus: {url: \"http://127.0.0.1:9090\"}\n").expect("our own machine");
        assert!(!run_init("", "y\n").contains(OFFER), "a site with Prometheus is not asked");
    });
}
