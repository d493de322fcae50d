//! Executes the setup guides in `docs`. Every command that they show runs in order, in a sandbox (see the `machine`
//! script) next to a simulated cluster, and must print what the guide says. Stubs in `bin` replace Proxmox's programs.
//! Needs root.

pub mod blocks;
pub mod sandbox;
mod served;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use tokio::io::AsyncWriteExt as _;

use self::blocks::{DocBlock, DocBlockKind};
use self::sandbox::{SandboxCluster, logged_pveum_calls, run_in_sandbox};
use crate::end_to_end::site::MANUAL_POLICY;

/// The time limit for one block of commands.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(180);
/// How long a read-only command is repeated until it prints the documented output.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(330);
/// The relay on pitlane's host that the start page names. It discards all mail, and ends with the sandbox.
const START_MAIL_RELAY: &str =
    "nohup setsid -f /usr/bin/python3 -m aiosmtpd -n -l 127.0.0.1:25 </dev/null >/dev/null 2>&1";
/// The hardware exporter that the start page takes for granted.
const START_EXPORTER: &str = r#"mkdir /run/exporter
printf 'ipmi_fan_speed_state{name="FAN%s"} 0\n' 1 2 >/run/exporter/fans.txt
nohup setsid -f /usr/bin/python3 -m http.server -b 127.0.0.1 -d /run/exporter 9290 </dev/null >/dev/null 2>&1"#;
/// Configuration that shortens pitlane's intervals for tests.
const QUICK_LIMITS: &str = "limits: {clean_for: 2s, turn_busy: 1s, turn_quiet: 2s, step_for: 30s, fresh_for: 30s}\n";

/// A wrapper for commands: they reach only ports 22 and 8006 of the nodes, and find no `ceph`.
const ON_SEPARATE_HOST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/end_to_end/pages/separate-host");
/// For guides that mix commands for pitlane's host with commands for a node.
const ON_HOST_AND_NODES: &str = "env";

/// README's way: one command installs the program, and `pitlane init` creates the user and the unit.
const FROM_SOURCE: &[&str] = &[
    "start/install.md#Install from source",
    "start/quick-start.md",
    "start/put-into-service.md",
    "start/install.md#Back up",
    "start/install.md#Uninstall without the package",
];
/// The Debian package, `pitlane init`, the service, and at last its removal.
const WITH_THE_PACKAGE: &[&str] = &[
    "start/install.md#Build the release files",
    "start/install.md#Install the Debian package",
    "start/quick-start.md",
    "start/put-into-service.md",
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

    let readme = blocks::read_doc_blocks("../README.md#Use it");
    // README links to the installation.
    let readme = format!("src/packaging/install\n{}", readme[0].text);

    assert!(followed.starts_with(&readme), "README:\n{readme}\nthe guides:\n{followed}");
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
    site.run_in_terminal(wrapper, "the mail relay", START_MAIL_RELAY).await;
    site.run_in_terminal(wrapper, "the exporter", START_EXPORTER).await;
    let mut output = String::new();
    let mut before = String::new();
    for block in pages.iter().flat_map(|page| blocks::read_doc_blocks(page)) {
        match block.kind {
            DocBlockKind::Commands => {
                let commands = fill_placeholders(&block, &output);
                output = site.run_in_terminal(wrapper, &block.location, &commands).await;
                before = commands;
            }
            DocBlockKind::Output => {
                let end = Instant::now() + OUTPUT_TIMEOUT;
                while let Some(line) = block.first_line_missing_in(&output) {
                    let again = last_read_only_command(&before).filter(|_| Instant::now() < end);
                    let again =
                        again.unwrap_or_else(|| panic!("{}: nothing printed {line:?}, but:\n{output}", block.location));
                    tokio::time::sleep(Duration::from_secs(1)).await;
                    output = site.run_in_terminal(wrapper, &block.location, again).await;
                }
            }
            DocBlockKind::File => {
                if let Some((path, text)) = block.file_addition() {
                    let old = fs::read_to_string(path).unwrap_or_default();
                    fs::write(path, format!("{old}{text}"))
                        .unwrap_or_else(|why| panic!("{}: {path}: {why}", block.location));
                }
            }
        }
        assert_eq!(site.api.safety_violation(), None, "{}", block.location);
    }
}

/// The last command, if it is read-only and may therefore be repeated until its output matches.
fn last_read_only_command(commands: &str) -> Option<&str> {
    let last = commands.lines().last()?;
    let looks = ["alerts", "cases", "check", "nodes", "owed", "plan", "show", "status"];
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
    /// Runs the commands in a terminal, answers up to three prompts with "y", and returns the output.
    async fn run_in_terminal(&self, wrapper: &str, at: &str, commands: &str) -> String {
        let script =
            format!("stty cols 160\nset -eu -o pipefail\ntrap 'echo \"in line $((LINENO - 3))\"' ERR\n{commands}");
        fs::write("/run/commands", script).expect("our own machine");
        let mut shell = tokio::process::Command::new(wrapper);
        shell.args(["script", "--quiet", "--return", "--command", "bash /run/commands", "/dev/null"]);
        shell.env("NO_COLOR", "1").env("TERM", "dumb");
        let mut shell = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("script, of util-linux");
        let mut stdin = shell.stdin.take().expect("piped");
        stdin.write_all(b"y\ny\ny\n").await.expect("it listens");
        let out = tokio::time::timeout(BLOCK_TIMEOUT, shell.wait_with_output()).await;
        drop(stdin);
        let out = out.unwrap_or_else(|_| panic!("{at}: this does not end:\n{commands}")).expect("it started");
        let output = String::from_utf8_lossy(&out.stdout).replace('\r', "");
        // The answers are typed ahead, so the terminal has shown them before their questions.
        let output = output.replace("[y/N] ", "[y/N] y\n");
        // A read-only command may also exit with 3 (refused) or 4 (not observed yet).
        let done = out.status.success()
            || last_read_only_command(commands).is_some() && matches!(out.status.code(), Some(3 | 4));
        assert!(
            done,
            "{at}: the commands fail:\n{commands}\n{output}\nIf a program is not found, tests/end_to_end/pages/bin needs one in its place."
        );
        println!("{at}\n{commands}{output}");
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
            && !text.contains(QUICK_LIMITS)
        {
            fs::write(config, text + QUICK_LIMITS).expect("our own machine");
            let _ = fs::write("/etc/pitlane/policies/manual.yaml", MANUAL_POLICY);
        }
    }
}
