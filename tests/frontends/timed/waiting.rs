//! Tests `--wait` on a drain that cannot finish. On a terminal and in a pipe, it must name the guest, the reason and
//! the command that helps.

use std::process::{Command, Output, Stdio};

use pitlane::model::ids::GuestId;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::MigrationFault;
use serde_json::Value;

use super::piped::interrupt_once_printed;
use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

const MIGRATION_ERROR: &str = "storage 'iso' is not online";
const COLUMNS: usize = 80;

/// Starts pitlane on a cluster in which migrations of guest 101 always fail and guest 202 has a passthrough device.
async fn start_site() -> TestSite {
    let mut world = SimCluster::builder(3)
        .starting_at(Time::now())
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_guest(202, "pve2", |guest| guest.devices.push("hostpci0".to_owned()))
        .build();
    for _ in 0..100 {
        world.inject_migration_fault(GuestId(101), MigrationFault::Aborted(MIGRATION_ERROR.to_owned()));
    }
    let mut site = TestSite::new(world, 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let limits = QUICK_CONFIG.replace("limits: {", "limits: {migration_tries_max: 1, ");
    site.write_config(&format!("mode: approve\n{limits}ceph: {{setup: none}}\n"));
    site.start_service().await;
    site
}

/// Opens case 1 by the command, and waits until the case names this reason to wait.
async fn open_case_and_wait_for_reason(site: &TestSite, words: &[&str], reason: &str) {
    let opened = site.run_cli("alice", words).await;
    assert_eq!(opened.code, 0, "{opened:?}");
    let has_reason = |view: &Option<Value>| view.as_ref().is_some_and(|view| view["case"]["wait"]["wait"] == reason);
    site.wait_until(reason, EVENT_TIMEOUT, async || site.api_get("/api/v1/cases/1").await, has_reason).await;
}

fn with_site_environment(site: &TestSite, mut command: Command) -> Command {
    let environment = [("PITLANE_CONFIG", "pitlane.yaml"), ("PITLANE_TOKEN_FILE", "alice"), ("TERM", "xterm")];
    command.current_dir(site.path("")).envs(environment).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Runs pitlane on an 80-column terminal. Returns the exit code and every line that was displayed at any time.
async fn run_on_terminal(site: &TestSite, words: &str) -> (Option<i32>, Vec<String>) {
    let pitlane = assert_cmd::cargo::cargo_bin("pitlane");
    let mut command = with_site_environment(site, Command::new("script"));
    let words = format!("stty cols {COLUMNS} rows 24; {} {words}", pitlane.display());
    command.args(["-qec", &words, "/dev/null"]).stdin(Stdio::null());
    let out = run_to_completion(command).await;
    let text = String::from_utf8(out.stdout).expect("text");
    // Treat every escape sequence as the start of a new line.
    let moves = regex::Regex::new(r"\x1b\[[0-9;?]*[A-Za-z]|\r").expect("a pattern");
    let text = moves.replace_all(&text, "\n");
    let lines = text.lines().map(str::trim_end).filter(|line| !line.is_empty());
    (out.status.code(), lines.map(str::to_owned).collect())
}

async fn run_to_completion(mut command: Command) -> Output {
    tokio::task::spawn_blocking(move || command.output().expect("it starts")).await.expect("no panic")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_drain_with_a_stuck_guest_says_which_one_why_and_what_helps() {
    let site = start_site().await;
    open_case_and_wait_for_reason(&site, &["drain", "pve1", "--reason", "fan", "--yes"], "move-fails").await;
    let (code, lines) = run_on_terminal(&site, "drain pve1 --wait --timeout 10s").await;
    let text = lines.join("\n");
    assert_eq!(code, Some(5), "{text}");
    let bars: Vec<&String> = lines.iter().filter(|line| line.starts_with("draining [")).collect();
    assert!(!bars.is_empty() && bars.iter().all(|bar| !bar.contains("0/0")), "{text}");
    let after = text.split("pitlane: the wait ended after 10s.").nth(1).expect("it says how the case stands");
    for words in [
        "Case 1: pve1 is being drained",
        "Waits: guest 101 did not move in ",
        MIGRATION_ERROR,
        "What helps: fix the cause; pitlane retry 1 101 tries at once",
        "To take it back: pitlane cancel pve1",
    ] {
        assert!(after.split_whitespace().collect::<Vec<_>>().join(" ").contains(words), "{words}: not in\n{text}");
    }

    // Run it again with output to a pipe, and interrupt it with SIGINT.
    let CliOutput { code, out, err } =
        interrupt_once_printed(&site, &["drain", "pve1", "--wait"], MIGRATION_ERROR).await;
    assert_eq!(code, 130, "{err}");
    assert!(!out.contains('\u{1b}'), "{out}");
    assert!(err.contains("Case 1: pve1 is being drained") && err.contains("retry 1 101"), "{err}");
    assert_eq!(err.matches("What helps").count(), 2, "once when it began, once at the end: {err}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_drain_that_may_not_begin_says_which_guest_stands_in_the_way() {
    let site = start_site().await;
    open_case_and_wait_for_reason(&site, &["drain", "pve2", "--when-clear"], "verdict").await;
    let (code, lines) = run_on_terminal(&site, "drain pve2 --when-clear --wait --timeout 10s").await;
    let text = lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join(" ");
    assert_eq!(code, Some(5), "{text}");
    for words in ["Case 1: the maintenance of pve2 has not begun", "guest 202", "hostpci0", "What helps: "] {
        assert!(text.contains(words), "{words}: not in\n{text}");
    }

    let ended = site.run_cli("alice", &["cancel", "pve2"]).await;
    assert_eq!(ended.code, 0, "{ended:?}");
    let again = site.run_cli("alice", &["cancel", "pve2"]).await;
    assert!(again.code == 3 && again.err.contains("pve2 has no open case"), "{again:?}");
}

/// Tests tab completion in bash.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn tab_offers_the_nodes_and_cases_of_the_service() {
    let site = start_site().await;
    let opened = site.run_cli("alice", &["drain", "pve1", "--reason", "fan"]).await;
    assert_eq!(opened.code, 0, "{opened:?}");
    for (line, offered) in [
        ("pitlane dra", "drain"),
        ("pitlane drain ", "pve1 pve2 pve3"),
        ("pitlane --drain ", "pve1 pve2 pve3"),
        ("pitlane check pve2", "pve2"),
        ("pitlane cancel ", "1 pve1"),
        ("pitlane show pv", "pve1"),
        ("pitlane drain pve1 --reas", "--reason"),
    ] {
        assert_eq!(complete_in_bash(&site, line).await, offered, "{line}");
    }
}

/// Returns the completions for `line`, calling the registered function as readline would.
async fn complete_in_bash(site: &TestSite, line: &str) -> String {
    let pitlane = assert_cmd::cargo::cargo_bin("pitlane");
    let script = r#"
        PATH=$1:$PATH; source <(pitlane completions bash)
        read -ra COMP_WORDS <<<"$2"; [[ $2 == *' ' ]] && COMP_WORDS+=("")
        COMP_LINE=$2 COMP_POINT=${#2} COMP_TYPE=9 COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        registered=$(complete -p pitlane); registered=${registered##*-F }
        ${registered% *} pitlane "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}"
        echo "${COMPREPLY[@]}"
    "#;
    let mut command = with_site_environment(site, Command::new("bash"));
    command.args(["--norc", "-c", script, "bash"]).arg(pitlane.parent().expect("a directory")).arg(line);
    let out = run_to_completion(command).await;
    assert!(out.stderr.is_empty(), "{}", String::from_utf8_lossy(&out.stderr));
    String::from_utf8(out.stdout).expect("text").split_whitespace().collect::<Vec<_>>().join(" ")
}
