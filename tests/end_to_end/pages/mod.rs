//! Executes the setup guides in `docs`. Every command that they show runs in order, in a sandbox (see the `machine`
//! script) next to a simulated cluster, and must print what the guide says. Stubs in `bin` replace Proxmox's programs.
//! Needs root.

mod answers;
pub mod blocks;
pub mod sandbox;
mod served;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::Value;

use self::blocks::{DocBlock, DocBlockKind};
use self::sandbox::{
    ON_SEPARATE_HOST, SandboxCluster, logged_pveum_calls, plug_in_bmc, run_in_sandbox, start_commands,
    start_monitoring_host,
};
use crate::end_to_end::site::MANUAL_POLICY;

/// How long a read-only command is repeated until it prints the documented output.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(330);
/// Configuration that shortens pitlane's intervals for tests.
const QUICK_LIMITS: &str = "limits: {clean_for: 2s, turn_busy: 1s, turn_quiet: 2s, step_for: 30s, fresh_for: 30s}\n";

/// For guides that mix commands for pitlane's host with commands for a node.
const ON_HOST_AND_NODES: &str = "env";

const WITH_THE_MONITOR: &str = "start/put-into-service.md#With the built-in monitor";
const WITH_PROMETHEUS: &str = "start/put-into-service.md#With Prometheus";

/// README's way: one command installs the program, and `pitlane init` creates the user and the unit.
const FROM_SOURCE: &[&str] = &[
    "start/install.md#Install from source",
    "start/quick-start.md",
    WITH_THE_MONITOR,
    "start/install.md#Back up",
    "start/install.md#Uninstall without the package",
];
/// The Debian package, `pitlane init`, the service, and at last its removal.
const WITH_THE_PACKAGE: &[&str] = &[
    "start/install.md#Build the release files",
    "start/install.md#Install the Debian package",
    "start/quick-start.md",
    WITH_PROMETHEUS,
    "integrations/alertmanager.md#Deliver alerts to pitlane",
    "start/install.md#Back up",
    "start/install.md#Upgrade",
    "start/install.md#Uninstall",
];
/// A verdict with nothing but an API token.
const TRIAL: &[&str] =
    &["start/install.md#Install from source", "reference/permissions.md#Try it with a read-only token"];
/// The tarball, and access to the cluster set up without `pitlane init`.
const BY_HAND: &[&str] = &[
    "start/install.md#Build the release files",
    "start/install.md#Install the tarball",
    "start/install.md#Create the user and the unit",
    "reference/permissions.md#Proxmox",
    "reference/permissions.md#Certificates of the nodes",
    "reference/permissions.md#Ceph",
    "reference/permissions.md#Helper",
    "reference/permissions.md#Tokens",
    "reference/configuration.md",
    "reference/hardware-monitoring.md#Connect a BMC",
    "integrations/alertmanager.md#Keep your pagers quiet during the work",
    "start/install.md#Uninstall without the package",
];

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn from_nothing_to_the_service_and_back() {
    run_in_sandbox(follow_guides(WITH_THE_PACKAGE, guide_cluster(), ON_SEPARATE_HOST));
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn from_a_checkout_to_the_service_and_back() {
    run_in_sandbox(follow_guides(FROM_SOURCE, guide_cluster(), ON_SEPARATE_HOST));
}

#[test]
#[ignore = "part of the end-to-end tests: tests/run end_to_end.services"]
fn the_first_drain_of_the_readme_is_that_of_the_guides() {
    let followed = FROM_SOURCE.iter().flat_map(|place| blocks::read_doc_blocks(place));
    let followed: String =
        followed.filter(|block| block.kind == DocBlockKind::Commands).map(|block| block.text).collect();
    // The guide also asks again before the node is switched off.
    let followed = followed.replace("pitlane show pve3\n", "");

    let readme = blocks::read_doc_blocks("../README.md");
    let lines = || readme.iter().flat_map(|block| block.text.lines());
    let init = lines().find(|line| line.starts_with("pitlane init")).and_then(|line| line.split("  #").next());
    let drain = lines().find_map(|line| line.strip_prefix("# "));
    let done = lines().find_map(|line| line.strip_prefix("When the work is done: "));
    let commands = [init, drain, done].map(|command| command.expect("README shows the command").trim());
    // README links to the installation.
    let readme = format!("src/packaging/install\n{}\n", commands.join("\n"));

    assert!(followed.starts_with(&readme), "README:\n{readme}\nthe guides:\n{followed}");
}

#[test]
#[ignore = "part of the end-to-end tests: tests/run end_to_end.services"]
fn the_way_with_prometheus_has_at_most_eight_commands_and_ten_lines() {
    let blocks = blocks::read_doc_blocks(WITH_PROMETHEUS);
    let edits: Vec<usize> = blocks.iter().filter_map(|block| Some(block.file_addition()?.1.lines().count())).collect();
    let typed = blocks.iter().filter(|block| block.kind == DocBlockKind::Commands);
    let commands: usize = typed.map(|block| block.text.lines().count()).sum();

    // An editor is a command too.
    assert!(commands + edits.len() <= 8 && edits.iter().sum::<usize>() <= 10, "{commands} commands, lines: {edits:?}");
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn access_by_hand() {
    run_in_sandbox(follow_guides(BY_HAND, guide_cluster(), ON_HOST_AND_NODES));
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_token_is_enough_for_a_yes_without_ceph() {
    let mut cluster = guide_cluster();
    cluster.ceph = None;
    run_in_sandbox(follow_guides(TRIAL, cluster, ON_HOST_AND_NODES));
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn every_command_block_of_the_start_pages_is_run() {
    let followed = [FROM_SOURCE, WITH_THE_PACKAGE, BY_HAND].concat().into_iter().flat_map(blocks::read_doc_blocks);
    let followed: BTreeSet<String> = followed.map(|block| block.location).collect();
    let pages = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/start")).expect("the start pages");
    let not_run: Vec<String> = pages
        .map(|page| format!("start/{}", page.expect("an entry").file_name().to_string_lossy()))
        .flat_map(|page| blocks::read_doc_blocks(&page))
        .filter(|block| block.kind != DocBlockKind::File && !followed.contains(&block.location))
        .map(|block| block.location)
        .collect();
    assert!(not_run.is_empty(), "add the sections of these blocks to one of the lists above: {not_run:?}");
}

/// Executes and checks the guides' code blocks from top to bottom.
async fn follow_guides(pages: &[&str], cluster: SimCluster, wrapper: &str) {
    let site = SandboxCluster::serve(cluster, 10.0).await;
    if wrapper == ON_SEPARATE_HOST {
        start_monitoring_host();
    }

    for &page in pages {
        let _bmc = (page == WITH_THE_MONITOR).then(plug_in_bmc);
        site.follow_page(page, wrapper).await;
    }
}

/// Merges as a person would: lists grow, and a receiver replaces that of the same name.
fn merge_yaml(old: &mut Value, new: Value) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            new.into_iter().for_each(|(key, value)| merge_yaml(old.entry(key).or_insert(Value::Null), value));
        }
        (Value::Array(old), Value::Array(new)) => {
            old.retain(|item| item["name"].is_null() || new.iter().all(|new| new["name"] != item["name"]));
            old.extend(new);
        }
        (old, new) => *old = new,
    }
}

fn add_to_file(path: &str, addition: &str) {
    let old = fs::read_to_string(path).unwrap_or_default();
    let text = if old.is_empty() || ![".yml", ".yaml"].iter().any(|ending| path.ends_with(ending)) {
        old + addition
    } else {
        let [mut merged, addition] = [&old, addition].map(|text| serde_saphyr::from_str::<Value>(text).expect(text));
        merge_yaml(&mut merged, addition);
        serde_saphyr::to_string(&merged).expect("it was YAML")
    };
    fs::write(path, text).unwrap_or_else(|why| panic!("{path}: {why}"));
}

/// The last command, if it is read-only and may therefore be repeated until its output matches.
fn last_read_only_command(commands: &str) -> Option<&str> {
    let last = commands.lines().last()?;
    let looks = ["alerts", "cases", "check", "owed", "show", "status"];
    let command = last.strip_prefix("pitlane ")?.split_whitespace().next()?;
    looks.contains(&command).then_some(last)
}

/// The block's commands, with the placeholder `HASH` replaced by the plan hash from the previous output.
fn fill_placeholders(block: &DocBlock, output: &str) -> String {
    let hash = output
        .split(|c: char| !c.is_ascii_alphanumeric())
        .find(|word| word.len() >= 12 && word.chars().all(|c| c.is_ascii_hexdigit()));
    match hash {
        Some(hash) => block.text.replace("HASH", hash),
        None => block.text.clone(),
    }
}

fn guide_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(Time::now())
        .with_vm(101, "pve1")
        .with_vm(201, "pve2")
        .with_guest(202, "pve2", |guest| guest.devices = vec!["hostpci0".to_owned()])
        .with_vm(301, "pve3")
        .with_container(302, "pve3")
        .with_ceph(1)
        .build()
}

impl SandboxCluster {
    async fn follow_page(&self, page: &str, wrapper: &str) {
        let mut output = String::new();
        let mut before = String::new();
        for block in blocks::read_doc_blocks(page) {
            match block.kind {
                DocBlockKind::Commands => {
                    let commands = fill_placeholders(&block, &output);
                    output = self.run_in_terminal(wrapper, page, &block.location, &commands).await;
                    before = commands;
                }
                DocBlockKind::Output => {
                    let end = Instant::now() + OUTPUT_TIMEOUT;
                    while let Some(line) = block.first_line_missing_in(&output) {
                        let again = last_read_only_command(&before).filter(|_| Instant::now() < end);
                        let again = again
                            .unwrap_or_else(|| panic!("{}: nothing printed {line:?}, but:\n{output}", block.location));
                        tokio::time::sleep(Duration::from_secs(1)).await;
                        output = self.run_in_terminal(wrapper, page, &block.location, again).await;
                    }
                }
                DocBlockKind::File => {
                    block.file_addition().into_iter().for_each(|(path, text)| add_to_file(path, text))
                }
            }
            assert_eq!(self.api.safety_violation(), None, "{}", block.location);
        }
    }

    /// Runs the commands at a terminal, answers as the page says, and returns the output.
    async fn run_in_terminal(&self, wrapper: &str, page: &str, at: &str, commands: &str) -> String {
        let ended =
            start_commands(wrapper, commands).answer_until_end(|question| answers::answer(page, question)).await;
        let output = ended.shown;
        // A read-only command may also exit with 3 (refused) or 4 (not observed yet).
        let done = ended.code == 0 || last_read_only_command(commands).is_some() && matches!(ended.code, 3 | 4);
        assert!(
            done,
            "{at}: the commands fail:\n{commands}\n{output}\nIf a program is not found, tests/end_to_end/pages/bin needs one in its place."
        );
        self.apply_manual_steps();
        output
    }

    /// Performs the steps that the guides describe only in prose, and adds the settings that the test needs.
    fn apply_manual_steps(&self) {
        let secret = Path::new("/etc/pitlane/secrets/proxmox");
        if logged_pveum_calls().contains("token add pitlane@pve") && !secret.exists() {
            let _ = fs::write(secret, "pitlane@pve!ctl=secret\n");
        }
        let config = Path::new("/etc/pitlane/pitlane.yaml");
        if let Ok(text) = fs::read_to_string(config)
            && !text.contains("\nlimits:")
        {
            fs::write(config, text + QUICK_LIMITS).expect("our own machine");
            let _ = fs::write("/etc/pitlane/policies/manual.yaml", MANUAL_POLICY);
        }
    }
}
