use std::sync::Mutex;

use async_trait::async_trait;
use clap::Parser as _;
use pitlane_model::seen::PortError;

use super::*;
use crate::init::terminal::ScriptedAnswers;
use crate::{CliArgs, CliCommand};

/// Every BMC has a self-signed certificate and the password `right`. The IPMI host `recent` needs cipher suite 17, and
/// `old` has no Redfish.
#[derive(Default)]
struct FakeBmcs {
    logins: Mutex<Vec<String>>,
}

fn fake_fingerprint() -> String {
    ["AB"; 32].join(":")
}

#[async_trait]
impl BmcTester for FakeBmcs {
    async fn try_login(&self, node: &NodeName, bmc: &BmcNode) -> Result<(), PortError> {
        self.logins.lock().expect("no panic").push(format!("{node} {}", bmc.password.0));
        if bmc.ipmi.as_deref() == Some("recent") && bmc.cipher_suite != Some(17) {
            return Err(PortError::Unreachable("cipher suite id unavailable".into()));
        }
        if bmc.redfish.as_deref() == Some("https://old") {
            return Err(PortError::BadResponse("404".into()));
        }
        if bmc.password.0 == "right" && bmc.ipmi.as_deref() != Some("other") {
            Ok(())
        } else {
            Err(PortError::Refused("password invalid".into()))
        }
    }

    async fn find_untrusted_fingerprint(&self, _: &str) -> Option<String> {
        Some(fake_fingerprint())
    }
}

/// Plays the dialogue for pve1 to pve3 with answers that are separated by `|`. Returns the logins that were tried, too.
async fn answer_dialogue(answers: &'static str) -> (MonitorSetup, Vec<String>) {
    let members = ["pve1", "pve2", "pve3"].map(NodeName::from);
    let bmcs = FakeBmcs::default();
    let mut answers = ScriptedAnswers::new(answers);
    let setup = dialogue::ask_for_bmcs(&members.each_ref(), &bmcs, &mut UnfinishedRun::default(), &mut answers)
        .await
        .expect("nobody interrupts");
    (setup, bmcs.logins.into_inner().expect("no panic"))
}

#[tokio::test]
async fn without_a_bmc_only_proxmox_is_watched() {
    for answers in ["", "y|||", "y|end|ipmi://old||right"] {
        let setup = answer_dialogue(answers).await.0;
        assert_eq!(setup.render_config_lines(), ["monitor: {proxmox: true}"], "{answers}");
    }
}

#[tokio::test]
async fn only_logins_that_worked_are_written() {
    let answers = "y|http://bmc1|https://bmc1/login.html|ro|wrong|y|https://bmc1|ro|right|y|ipmi://recent|ipmi://other|ipmi://other||wrong|";
    let (setup, logins) = answer_dialogue(answers).await;
    assert_eq!(logins, ["pve1 wrong", "pve1 right", "pve2 right", "pve2 right", "pve3 right", "pve3 wrong"]);
    let expected = format!(
        r#"monitor: {{proxmox: true, bmc: true}}
bmc:
  nodes:
    "pve1":
      redfish: "https://bmc1"
      user: "ro"
      password_file: "secrets/bmc-pve1"
      fingerprint: "{}"
    "pve2":
      ipmi: "recent"
      user: "ro"
      password_file: "secrets/bmc-pve2"
      cipher_suite: 17"#,
        fake_fingerprint()
    );
    assert_eq!(setup.render_config_lines().join("\n"), expected);
}

#[tokio::test]
async fn an_address_without_a_protocol_gets_ipmi_only_if_redfish_does_not_answer() {
    let (setup, logins) = answer_dialogue("y|bmc1||wrong|y|bmc1||right|y|old|y|end").await;

    assert_eq!(logins, ["pve1 wrong", "pve1 right", "pve2 right", "pve2 right"]);
    assert_eq!(setup.bmcs["pve1"].redfish.as_deref(), Some("https://bmc1"));
    assert_eq!((setup.bmcs["pve2"].ipmi.as_deref(), &setup.bmcs["pve2"].fingerprint), (Some("old"), &None));
}

#[tokio::test]
async fn every_setting_that_is_written_loads() {
    let answers = "y|https://bmc1?system=1|ro|right|y|ipmi://recent|ipmi://old:624?workarounds=opensesspriv,authcap";
    let setup = answer_dialogue(answers).await.0;
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::create_dir(dir.path().join("secrets")).expect("ours");
    for node in setup.bmcs.keys() {
        std::fs::write(dir.path().join(password_file_name(node)), "right\n").expect("ours");
    }
    std::fs::write(dir.path().join("token"), "pitlane@pve!main=00000000-0000-0000-0000-000000000000").expect("ours");
    let proxmox = "proxmox: {token_file: token, endpoints: [{node: pve1, url: 'https://192.0.2.1:8006'}]}";
    let file = dir.path().join("pitlane.yaml");
    std::fs::write(&file, format!("{proxmox}\n{}\n", setup.render_config_lines().join("\n"))).expect("ours");
    let config = pitlane_config::load_cluster_config(&file).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    assert_eq!(config.bmc.nodes["pve1"].system.as_deref(), Some("1"));
    assert_eq!(config.bmc.nodes["pve2"].cipher_suite, Some(17));
    assert_eq!(config.bmc.nodes["pve3"].workarounds, ["opensesspriv", "authcap"]);
}

#[tokio::test]
async fn no_password_goes_to_a_certificate_that_was_not_confirmed() {
    let (setup, logins) = answer_dialogue("y|bmc1||right|n|end").await;
    assert!(setup.bmcs.is_empty() && logins.is_empty(), "{logins:?}");
}

#[tokio::test]
async fn mistakes_in_the_options_name_the_option_and_the_remedy() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("password");
    std::fs::write(&file, "right\r\n").expect("ours");
    let run = async |options: &str| {
        let line = format!("pitlane init pve1 --bmc-user ro --bmc-password-file {} {options}", file.display());
        let Some(CliCommand::Init(args)) = CliArgs::parse_from(line.split(' ')).command else { panic!("{line}") };
        let setup = read_monitor_options(&args)?.expect("--bmc asks for the monitor");
        test_bmcs_from_options(setup, &[&"pve1".into()], &FakeBmcs::default()).await
    };
    let pinned = format!("--bmc-fingerprint pve1={}", fake_fingerprint());
    for (options, expected) in [
        ("--bmc https://bmc1", "write --bmc pve1=https://"),
        ("--bmc pve1=192.0.2.21", "https://ADDRESS for Redfish, or ipmi://ADDRESS"),
        ("--bmc pve1=http://bmc1", "https://ADDRESS for Redfish"),
        ("--bmc pve1=https://ro:secret@bmc1", "without a user and password"),
        ("--bmc pve1=ipmi://a --bmc pve1=ipmi://b", "names pve1 twice"),
        ("--bmc pve1=ipmi://old?cipher=17", "only ?workarounds="),
        ("--bmc pve1=ipmi://192.0.2.021", "without leading zeros"),
        ("--bmc pve9=ipmi://old", "its nodes are pve1"),
        ("--bmc pve1=https://bmc1 --bmc-fingerprint pve1=AB", "is not a SHA-256 fingerprint"),
        (&format!("--bmc pve1=ipmi://old {pinned}"), "it needs --bmc pve1=https://"),
        ("--bmc pve1=https://bmc1 --yes", pinned.as_str()),
    ] {
        let error = run(options).await.expect_err(options);
        assert!(error.text.contains(expected) && !error.text.contains("secret"), "{options}: {error}");
    }
    assert_eq!(run(&format!("--bmc pve1=https://bmc1 {pinned}")).await.expect("it works").bmcs.len(), 1);
}
