//! `pitlane init` sets up the hardware monitor, with OpenIPMI's simulator and a served Redfish tree as BMCs, and
//! `doctor` checks the result.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use pitlane::model::ids::NodeName;
use pitlane::model::text::sanitize::quote_for_shell;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::init::{create_member_root, run_on_member};
use super::lab::{LabEnvironment, write_script};
use super::site::{EVENT_TIMEOUT, TestSite, small_cluster};
use crate::contracts::redfish_server::{RedfishServer, ServedVendor};

const CONFIG: &str = "new/pitlane.yaml";

/// A site whose node has run the setup script, and a BMC that needs a workaround.
struct NewInstallation {
    site: TestSite,
    lab: LabEnvironment,
    endpoint: String,
    bmc_address: String,
}

/// Returns a loopback address whose port 8006 closes every connection. pitlane tries that port on the nodes that it
/// discovers.
async fn occupy_proxmox_port() -> String {
    for last in 1..=254 {
        let address = format!("127.0.40.{last}");
        if let Ok(listener) = tokio::net::TcpListener::bind((address.as_str(), 8006)).await {
            tokio::spawn(async move { while listener.accept().await.is_ok() {} });
            return address;
        }
    }
    panic!("port 8006 is taken on every address");
}

impl NewInstallation {
    async fn prepare() -> Self {
        let mut world = small_cluster(1);
        let address = occupy_proxmox_port().await;
        world.nodes.values_mut().for_each(|node| node.address = address.clone());
        let site = TestSite::new(world, 1.0).await;
        let lab = LabEnvironment::start("bmc-lab", &["--only", "ipmi", "--power", "on"]);
        let endpoint = site.api.endpoints[&NodeName::from("pve1")].clone();
        let bmc_address = format!("ipmi://{}?workarounds=opensesspriv", lab.get_fact("ipmi"));
        let new = Self { site, lab, endpoint, bmc_address };
        create_member_root(&new.site.path("member"), &new.site.api.ca_pem);
        let (_, script) = new.run_pitlane(&["init", "--print"]).await;
        // Without host keys, no helper is configured, so nothing connects by SSH.
        let answer = run_on_member(&new.site.path("member"), &script);
        let lines: Vec<&str> = answer.lines().filter(|line| !line.contains("AAAAHOST")).collect();
        new.site.write_file("answer", &lines.join("\n"));
        new
    }

    fn build_command(&self, program: &str) -> tokio::process::Command {
        let mut command = tokio::process::Command::new(program);
        command.current_dir(self.site.path("")).env("HOME", self.site.path("")).env("PITLANE_CONFIG", CONFIG);
        // No service runs, and the default port may be somebody else's.
        command.env("PITLANE_URL", format!("http://{}", self.site.listen_address())).kill_on_drop(true);
        command
    }

    /// Returns the exit code, and standard output followed by standard error.
    async fn run_pitlane(&self, words: &[&str]) -> (Option<i32>, String) {
        let output = self.build_command(env!("CARGO_BIN_EXE_pitlane")).args(words).output().await.expect("it starts");
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).expect("text"))
    }

    async fn run_init_with_bmcs(&self, password: &str, bmcs: &[&str]) -> (Option<i32>, String) {
        self.site.write_file("typed-password", &format!("{password}\n"));
        let init = ["init", "--answer", "answer", "--endpoint", &self.endpoint, "--yes"];
        let account = ["--bmc-user", "pitlane", "--bmc-password-file", "typed-password"];
        self.run_pitlane(&[&init[..], &account, bmcs].concat()).await
    }

    /// Types each answer when its question appears, and expects no further question. Returns what the terminal showed.
    async fn run_init_at_terminal(&self, options: &str, answers: &[(&str, &str)]) -> String {
        // In place of a login on the node, this prints what the setup script printed there.
        write_script(&self.site.path("member/bin/ssh"), "cat >/dev/null; cat answer");
        let program = quote_for_shell(env!("CARGO_BIN_EXE_pitlane"));
        let line = format!("PATH=$PWD/member/bin:$PATH {program} init root@pve1{options} --endpoint {}", self.endpoint);
        let mut terminal = self.build_command("script");
        terminal
            .args(["-qec", &line, "/dev/null"])
            .env("SHELL", "/bin/sh")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = terminal.spawn().expect("script, of the package bsdutils");
        let mut keyboard = child.stdin.take().expect("piped");
        let mut screen = child.stdout.take().expect("piped");
        let mut shown = Vec::new();
        for (question, answer) in answers {
            while !shown.ends_with(question.as_bytes()) {
                let read = tokio::time::timeout(EVENT_TIMEOUT, screen.read_buf(&mut shown)).await;
                assert!(matches!(read, Ok(Ok(1..))), "no {question:?} in {}", String::from_utf8_lossy(&shown));
            }
            keyboard.write_all(format!("{answer}\n").as_bytes()).await.expect("it reads");
        }
        let has_ended = tokio::time::timeout(EVENT_TIMEOUT, screen.read_to_end(&mut shown)).await.is_ok();
        let shown = String::from_utf8_lossy(&shown).into_owned();
        assert!(has_ended && child.wait().await.expect("ours").success(), "{shown}");
        shown
    }

    fn read_config(&self) -> String {
        fs::read_to_string(self.site.path(CONFIG)).expect("it was written")
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn options_write_the_monitor_only_if_every_login_works() {
    let new = NewInstallation::prepare().await;
    let password = new.lab.get_fact("password");
    let bmc = format!("pve1={}", new.bmc_address);
    let redfish = RedfishServer::start(ServedVendor::Dell).await;
    redfish.lock_state().password = password.clone();
    let self_signed = format!("pve2={}", redfish.url());
    let pin = format!("pve2={}", redfish.fingerprint());
    let (code, output) = new.run_init_with_bmcs("wrong", &["--bmc", &bmc, "--bmc", &self_signed]).await;
    let remedy = format!("--bmc-fingerprint {pin}");
    assert!(redfish.take_requests().is_empty(), "nothing is sent before the certificate is confirmed");
    assert!(code == Some(1) && output.contains("pve1: refused") && output.contains(&remedy), "{remedy}: {output}");
    assert!(!new.site.path(CONFIG).exists() && !new.site.path("new/secrets/bmc-pve1").exists());

    let (code, output) =
        new.run_init_with_bmcs(&password, &["--bmc", &bmc, "--bmc", &self_signed, "--bmc-fingerprint", &pin]).await;
    assert!(code == Some(0) && output.contains("The BMC login works for pve1 and pve2."), "{output}");
    assert!(
        new.read_config().contains("\nmonitor: {proxmox: true, bmc: true}\n") && !new.read_config().contains(&password)
    );
    assert_eq!(fs::metadata(new.site.path("new/secrets/bmc-pve1")).expect("there").permissions().mode() & 0o777, 0o600);

    let (code, output) = new.run_pitlane(&["config", "check"]).await;
    assert!(code == Some(0) && !output.contains("prometheus") && !output.contains("alert"), "{output}");
    let (_, output) = new.run_pitlane(&["doctor"]).await;
    assert!(output.contains("bmc.nodes.pve1 answers") && output.contains("bmc.nodes.pve2 answers"), "{output}");
    assert!(redfish.lock_state().open_sessions.is_empty(), "init and doctor sign out");
    new.site.write_file("new/secrets/bmc-pve1", "changed\n");
    let (_, output) = new.run_pitlane(&["doctor"]).await;
    assert!(output.contains("bmc.nodes.pve1: refused"), "{output}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn at_a_terminal_init_asks_for_the_bmcs_and_hides_the_password() {
    let new = NewInstallation::prepare().await;
    let password = new.lab.get_fact("password");
    let answers = [
        ("Go on? [y/N] ", "y"),
        ("or node name] ", "y"),
        ("is enough. [y/N] ", "y"),
        ("BMC of pve1: ", &new.bmc_address),
        ("User [pitlane]: ", ""),
        ("Password: ", &password),
        ("BMC of pve2: ", "end"),
        ("automatic repairs: ", "none"),
    ];
    let shown = new.run_init_at_terminal(" --monitor", &answers).await;
    assert!(!shown.contains(&password), "{shown}");
    assert!(new.read_config().contains("password_file: \"secrets/bmc-pve1\""), "{}", new.read_config());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn with_two_times_yes_the_monitor_stays_off_and_doctor_warns() {
    let new = NewInstallation::prepare().await;
    let answers = [("Go on? [y/N] ", "y"), ("or node name] ", "y"), ("automatic repairs: ", "none")];
    let shown = new.run_init_at_terminal("", &answers).await;
    assert!(shown.contains("No node can be drained now"), "the questions do not depend on a verdict: {shown}");
    assert!(!new.read_config().contains("\nmonitor:"), "{shown}");
    let (_, output) = new.run_pitlane(&["doctor"]).await;
    assert!(output.contains("Not watched:\n  - the hardware is not watched"), "{output}");

    new.site.write_file(CONFIG, &format!("{}monitor: {{webhook: true}}\n", new.read_config()));
    new.run_pitlane(&["token", "add", "zabbix", "--role", "alerts"]).await;
    let (_, output) = new.run_pitlane(&["doctor"]).await;
    for complaint in ["the hardware is not watched", "no source of alerts", "no prometheus", "no alertmanager"] {
        assert!(!output.contains(complaint), "{output}");
    }
}
