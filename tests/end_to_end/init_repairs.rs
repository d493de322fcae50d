//! `pitlane init` sets up automatic repairs at a terminal, with a real sshd, a real mail server and OpenIPMI's simulator.
//! `pages` plays the start page's ways from an existing configuration, and with Prometheus.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::Value;

use super::pages::blocks::read_doc_blocks;
use super::pages::sandbox::{ON_SEPARATE_HOST, SandboxCluster, plug_in_bmc, run_in_sandbox, start_commands};
use crate::terminal::{Terminal, Transcript};

const CONFIG: &str = "/etc/pitlane/pitlane.yaml";
const PASSWORD: &str = "correct horse";

async fn serve_cluster_and_install() -> SandboxCluster {
    let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_ceph(1).build();
    let cluster = SandboxCluster::serve(world, 1.0).await;
    run("src/packaging/install").await.assert_ends(0, &[]);
    cluster
}

async fn run(commands: &str) -> Transcript {
    start_commands(ON_SEPARATE_HOST, commands).wait_for_end().await
}

fn start_init(options: &str) -> Terminal {
    start_commands(ON_SEPARATE_HOST, &format!("exec pitlane init root@192.0.2.11 {options}"))
}

/// Starts a relay that needs STARTTLS and a login, and whose certificate the host trusts. Returns its port. It ends with
/// the sandbox.
fn start_relay() -> String {
    let mut lab = Command::new(ON_SEPARATE_HOST);
    lab.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/smtp-lab"));
    let output = lab.args(["up", "--dir", "/run/relay", "--tls", "starttls", "--password", PASSWORD]).output();
    let facts: Value = serde_json::from_slice(&output.expect("it starts").stdout).expect("the lab's facts");

    let authorities = "/etc/ssl/certs/ca-certificates.crt";
    let [known, relay] = [authorities, "/run/relay/cert.pem"].map(|file| fs::read_to_string(file).expect(file));
    fs::write(authorities, known + &relay).expect("our own machine");
    facts["port"].to_string()
}

fn read_mails() -> Vec<String> {
    let files = fs::read_dir("/run/relay/mail").expect("the relay's directory");
    files.map(|file| fs::read_to_string(file.expect("an entry").path()).expect("a mail")).collect()
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn one_command_and_six_typed_answers_lead_to_a_passed_drill_in_mode_act() {
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        let _bmc = plug_in_bmc();
        let relay = format!("127.0.0.1:{}", start_relay());
        let target =
            "sendmail: mail-to-root\n\tmailto-user root@pam\n\nsmtp: ours\n\tserver localhost\n\tusername pitlane\n";
        fs::write("/etc/pve/notifications.cfg", target).expect("our own machine");

        let typed = [
            ("Go on?", "y"),
            ("Does this host run outside", "y"),
            ("Mail relay", &relay),
            ("Password", PASSWORD),
            ("Listen on the network?", "y"),
            ("Drain for a failed fan", "y"),
        ];
        let mut asked = Vec::new();
        let reply = |question: &str| {
            assert!(!asked.contains(&question.to_owned()), "{question} is asked again");
            asked.push(question.to_owned());
            typed
                .iter()
                .find(|(beginning, _)| question.starts_with(beginning))
                .map_or("", |(_, answer)| answer)
                .to_owned()
        };
        let init = start_init("").answer_until_end(reply).await;

        let sheet = "\"done\" will come from the job sheet at https://192.0.2.5:9690";
        init.assert_ends(0, &["sensor    passed", "of which browsers warn", "The drill has passed."]);
        assert!(init.shown.replace('\n', " ").split_whitespace().collect::<Vec<_>>().join(" ").contains(sheet));
        assert!(!init.shown.contains(PASSWORD));
        assert_page_shows_questions_in_order(&asked);

        let mails = read_mails();
        for subject in ["a test notification", "TEST: a drill for pve1"] {
            assert!(mails.iter().any(|mail| mail.contains(subject) && mail.contains("ops@example.org")), "{mails:?}");
        }
        for secret in ["mail", "tls.key"] {
            let mode = fs::metadata(format!("/etc/pitlane/secrets/{secret}")).expect(secret).permissions().mode();
            assert_eq!(mode & 0o777, 0o600, "{secret}");
        }

        // The certificate is not for 127.0.0.1, where the command asks.
        run("pitlane status; pitlane policy list").await.assert_ends(0, &["mode act"]);
        assert!(fs::read_to_string("/etc/pitlane/policies/fan.yaml").expect("the policy").contains("mode: act"));

        let again = start_init("").answer_until_end(|question| {
            assert!(question.starts_with("Go on?"), "nothing is missing, but it asks: {question}");
            "y".to_owned()
        });
        again.await.assert_ends(0, &["already matches"]);
    });
}

#[track_caller]
fn assert_page_shows_questions_in_order(asked: &[String]) {
    let blocks = read_doc_blocks("start/put-into-service.md#With the built-in monitor");
    let dialogue = blocks.iter().find(|block| block.text.starts_with("Go on?")).expect("the page's dialogue");
    let to_words = |line: &str| line.split(['[', ':']).next().unwrap_or_default().trim().to_owned();

    // The page's site has the package, and a relay without a login.
    let asked =
        asked.iter().map(|line| to_words(line)).filter(|words| !["Create them?", "Password"].contains(&&**words));
    assert_eq!(dialogue.text.lines().map(to_words).collect::<Vec<_>>(), asked.collect::<Vec<_>>());
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn an_existing_configuration_gets_the_missing_lines_only_after_a_yes() {
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        run("pitlane init --host-only; pitlane init root@192.0.2.11 --runs-on outside --yes").await.assert_ends(0, &[]);
        let written = fs::read_to_string(CONFIG).expect("init wrote it");
        let of_pve3 = written.lines().rfind(|line| line.contains("node: pve3")).expect("a member");
        let own = format!("# Ask Ann first.\n{}", written.replace(&format!("{of_pve3}\n"), "")).replace('\n', "\r\n");
        fs::write(CONFIG, &own).expect("our own machine");
        let read_config = || fs::read_to_string(CONFIG).expect("it stays");

        run("pitlane init root@192.0.2.11 --update-key --yes").await.assert_ends(0, &["is unchanged"]);
        let mut interrupted = start_init("--update-key");
        interrupted.answer("Go on? [y/N]", "y").await;
        interrupted.wait_for("Write these lines? [y/N]").await;
        interrupted.press_ctrl_c().await;
        interrupted.wait_for_end().await.assert_ends(130, &["+   work_key: secrets/work", "node: pve3"]);
        assert_eq!(read_config(), own);

        let reply = |question: &str| if question.contains("automatic repairs") { "" } else { "y" }.to_owned();
        start_init("--update-key").answer_until_end(reply).await.assert_ends(0, &["The service runs"]);

        let config = read_config();
        let kept: String = config.split_inclusive("\r\n").filter(|line| own.contains(line)).collect();
        assert_eq!((kept, config.lines().count()), (own.clone(), own.lines().count() + 2), "{config}");
        run("runuser -u pitlane -- pitlane config check").await.assert_ends(0, &[]);
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn the_relay_judges_each_answer_and_ctrl_c_leaves_the_way_to_a_drain() {
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        let relay = format!("127.0.0.1:{}", start_relay());

        let mut init = start_init("--runs-on outside");
        for (ending, answer) in [
            ("Go on? [y/N]", "y"),
            ("Create them? [Y/n]", "n"),
            ("automatic repairs? [Y/n]", ""),
            ("Mail relay:", "127.0.0.1:1"),
            ("Mail relay [127.0.0.1:1]:", &relay),
            ("relay [none]:", "pitlane"),
            ("Password:", "wrong"),
            ("relay [pitlane]:", ""),
            ("Password:", PASSWORD),
            ("address [pitlane@example.org]:", "banned@example.org"),
            ("notified [ops@example.org]:", "later@example.org"),
            ("address [banned@example.org]:", "pitlane@example.org"),
            ("tickets [later@example.org]:", "gone@example.org"),
        ] {
            let question = init.wait_for_question().await.unwrap_or_default();
            assert!(question.ends_with(ending), "{ending} is not the end of\n{}", init.shown());
            init.type_line(answer).await;
        }
        init.wait_for("tickets [gone@example.org]: ").await;
        init.press_ctrl_c().await;

        init.wait_for_end().await.assert_ends(130, &["refused the login", "refused gone@example.org"]);
        assert_eq!(read_mails(), Vec::<String>::new());
        assert!(!fs::exists("/etc/pitlane/secrets/mail").expect("a directory"));
        run("pitlane check pve1").await.assert_ends(0, &["YES"]);
    });
}
