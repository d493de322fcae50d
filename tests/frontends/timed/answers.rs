//! Takes a node through a maintenance with nothing but the commands that each answer ends with, on 80 columns in Berlin.

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::Value;

use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};
use crate::frontends::isolated_command;

const COLUMNS: usize = 80;

async fn start_site() -> TestSite {
    let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").build();
    let mut site = TestSite::new(world, 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site.start_service().await;
    site
}

/// Runs a command line and returns its standard output, or its standard error if it is expected to fail. An underscore
/// stands for a space inside an argument.
async fn run_in_berlin(site: &TestSite, line: &str, expected_code: i32) -> String {
    let mut command = isolated_command(&site.path(""));
    command.envs([("PITLANE_CONFIG", "pitlane.yaml"), ("PITLANE_TOKEN_FILE", "alice"), ("TZ", "Europe/Berlin")]);
    command.env("COLUMNS", COLUMNS.to_string()).args(line.split(' ').skip(1).map(|word| word.replace('_', " ")));
    let output = tokio::task::spawn_blocking(move || command.output().expect("it starts")).await.expect("no panic");
    let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("text"));
    assert_eq!(output.status.code(), Some(expected_code), "{line}: {out}{err}");
    if !line.contains("--json") {
        let utc = regex::Regex::new(r"\d\d:\d\d:\d\dZ").expect("a pattern");
        assert!(!utc.is_match(&out) && out.lines().all(|one| one.chars().count() <= COLUMNS), "{line}: {out}");
    }
    if expected_code == 0 { out } else { err }
}

/// The command with which an answer ends.
fn last_command(answer: &str) -> &str {
    let last = answer.lines().last().unwrap_or_default();
    &last[last.find("pitlane ").unwrap_or_else(|| panic!("no command ends\n{answer}"))..]
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn each_answer_says_what_is_true_and_ends_with_the_next_command() {
    let site = start_site().await;
    let run = async |line: &str| run_in_berlin(&site, line, 0).await;

    let plan = run("pitlane drain pve1 --dry-run").await;
    let opened = run(last_command(&plan)).await;
    let approve = last_command(&opened);
    assert!(approve.starts_with("pitlane approve 1 --plan ") && !opened.contains("by itself"), "{opened}");
    assert_eq!(last_command(&run_in_berlin(&site, "pitlane approve pve1", 2).await), approve);
    assert_eq!(last_command(&run("pitlane drain pve1 --dry-run").await), approve);
    assert_eq!(last_command(&run("pitlane show pve1").await), approve);

    let paused = run("pitlane pause").await;
    assert!(paused.contains("pitlane is paused"), "{paused}");
    assert!(run(last_command(&paused)).await.contains("pitlane is not paused"));

    let drained = run(&format!("{approve} --wait")).await;
    assert!(drained.contains("\nSafe to power off"), "{drained}");
    for answer in [&drained, &run("pitlane show pve1").await] {
        assert!(answer.ends_with("pitlane done pve1\nTo take it back: pitlane cancel pve1\n"), "{answer}");
    }
    for reading in ["status", "cases"] {
        assert_eq!(last_command(&run(&format!("pitlane {reading}")).await), "pitlane done pve1", "{reading}");
    }
    assert_eq!(run("pitlane cases").await.lines().count(), 3, "a header, the case, and the command");
    let status = run("pitlane status").await;
    let rows: Vec<String> = status.lines().map(|row| row.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    assert!(rows.iter().any(|row| row == "pve1 in maintenance 0 1 handed over whoever does the work"), "{status}");
    assert!(rows.iter().any(|row| row.starts_with("pve2 in service")), "{status}");
    assert!(run("pitlane check pve1").await.starts_with("pve1 is already in maintenance, in case 1."));

    let shown = run("pitlane show pve1").await;
    assert!(shown.contains("Work order:\n  [ ]  ") && shown.contains("Job sheet:"), "{shown}");
    assert!(shown.contains(" CET  ") || shown.contains(" CEST  "), "{shown}");
    let json: Value = serde_json::from_str(&run("pitlane --json show pve1").await).expect("JSON");
    assert!(json["checklist"][0]["done"] == false && json["now"].as_str().is_some_and(|now| now.ends_with('Z')));

    let done = run("pitlane done pve1").await;
    assert!(!done.contains("Safe to power off"), "{done}");
    assert_eq!(last_command(&done), "pitlane show 1");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn planned_work_is_shown_in_the_zone_in_which_it_was_typed() {
    let site = start_site().await;
    let planned = run_in_berlin(&site, "pitlane drain pve1 --at tomorrow_at_10pm --yes", 0).await;
    for answer in [planned, run_in_berlin(&site, "pitlane cases", 0).await] {
        assert!(answer.contains(" 22:00 CE"), "{answer}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_suggested_command_keeps_the_typed_options_and_works_when_pasted() {
    let site = start_site().await;
    std::fs::copy(site.path("pitlane.yaml"), site.path("v5.yaml")).expect("a copy");
    let answer = run_in_berlin(&site, "pitlane check --config v5.yaml", 0).await;
    let suggested = "pitlane --config v5.yaml check pve1";
    assert!(answer.contains(suggested), "{answer}");
    std::fs::remove_file(site.path("pitlane.yaml")).expect("it was there");
    run_in_berlin(&site, suggested, 0).await;

    let error = run_in_berlin(&site, "pitlane status", 2).await;
    assert!(error.contains("pitlane init root@NODE") && error.contains("pitlane demo"), "{error}");
    assert!(error.lines().all(|line| line.chars().count() <= COLUMNS), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn the_status_page_is_shown_in_the_callers_zone_and_within_the_width() {
    let world = SimCluster::builder(3).starting_at(Time::now()).build();
    let mut site = TestSite::new(world, 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let address = format!("127.0.0.1:{}", crate::end_to_end::site::free_port());
    let public = format!(
        "public: {{provider: Example Hosting, url: 'http://{address}', listen: '{address}', mail: help@example.org}}"
    );
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n{public}\n"));
    site.start_service().await;
    for line in ["pitlane post --say known", "pitlane news"] {
        let answer = run_in_berlin(&site, line, 0).await;
        assert!((answer.contains(" CET") || answer.contains(" CEST")) && answer.contains("UTC"), "{answer}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn giving_a_node_up_promises_no_return_to_service() {
    let site = start_site().await;
    let run = async |line: &str| run_in_berlin(&site, line, 0).await;
    run("pitlane drain pve1 --yes --wait").await;
    site.world.lock().expect("no panic").technician_opens_node(&"pve1".into());
    run("pitlane done pve1").await;

    // The request is refused until the service sees that the node is off.
    let retire = async || {
        let answer = site.run_cli("alice", &["cancel", "pve1", "--gone", "--reason", "scrapped"]).await;
        (answer.code, format!("{answer:?}"))
    };
    let (_, answer) = site.wait_until("the node is retired", EVENT_TIMEOUT, retire, |answer| answer.0 == 0).await;
    let is_closed_already = answer.contains("closed for pve1: retired by");
    assert!(answer.contains("pve1 is being retired, and no guest returns to it") || is_closed_already, "{answer}");
    assert!(answer.contains("No guest returns to pve1: all stay where they are."), "{answer}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_date_without_customers_mentions_none_and_is_given_up_with_drain() {
    let site = start_site().await;
    let mut answers = run_in_berlin(&site, "pitlane drain pve1 --at +2d --dry-run", 0).await;
    answers += &run_in_berlin(&site, "pitlane drain pve1 --at +2d --yes", 0).await;
    let refusal = run_in_berlin(&site, "pitlane proceed 1 --reason now", 3).await;
    assert_eq!(last_command(&refusal), "pitlane drain pve1 --now");
    for line in [last_command(&refusal), "pitlane show 1"] {
        answers += &run_in_berlin(&site, line, 0).await;
    }
    answers += &site.run_cli("alice", &["report", "1"]).await.out;
    for word in ["customer", "status page", "promise", "emergency", "technician"] {
        assert!(!answers.to_lowercase().contains(word), "{word} is in\n{answers}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn in_observe_mode_a_refused_update_leads_to_its_plan() {
    let mut site = TestSite::new(SimCluster::builder(3).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_file("policies/nights.calendar.yaml", include_str!("../../../policies/nights.calendar.yaml"));
    site.write_file("march.yaml", "round: march\nwork: reboot\n");
    site.write_config(&format!("mode: observe\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site.start_service().await;
    let refusal = run_in_berlin(&site, "pitlane update start march.yaml", 3).await;
    assert_eq!(last_command(&refusal), "pitlane update plan march.yaml");
    let checked = site.run_cli("alice", &["config", "check"]).await;
    assert!(!checked.out.contains("Calendar nights"), "an unused example: {checked:?}");
}
