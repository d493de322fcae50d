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

pub(super) const CONFIG: &str = "/etc/pitlane/pitlane.yaml";
pub(super) const PASSWORD: &str = "correct horse";

pub(super) async fn serve_cluster_and_install() -> SandboxCluster {
    let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_ceph(1).build();
    let cluster = SandboxCluster::serve(world, 1.0).await;
    run("src/packaging/install").await.assert_ends(0, &[]);
    cluster
}

pub(super) async fn run(commands: &str) -> Transcript {
    start_commands(ON_SEPARATE_HOST, commands).wait_for_end().await
}

pub(super) fn start_init(options: &str) -> Terminal {
    start_commands(ON_SEPARATE_HOST, &format!("exec pitlane init root@192.0.2.11 {options}"))
}

/// Starts a relay that needs STARTTLS and a login, and whose certificate the host trusts. Returns its port. It ends with
/// the sandbox.
pub(super) fn start_relay() -> String {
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

/// `typed` has the beginnings of questions with their answers, and Enter takes the others. Returns the questions too.
pub(super) async fn run_init_with(typed: &[(&str, &str)]) -> (Transcript, Vec<String>) {
    let mut asked = Vec::new();
    let reply = |question: &str| {
        assert!(asked.len() < 40, "it asks without end: {asked:#?}");
        asked.push(question.to_owned());
        typed.iter().find(|(beginning, _)| question.starts_with(beginning)).map_or("", |(_, answer)| answer).to_owned()
    };
    (start_init("").answer_until_end(reply).await, asked)
}

fn read_file(name: &str) -> String {
    fs::read_to_string(format!("/etc/pitlane/{name}")).expect(name)
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn ten_questions_lead_to_a_passed_drill_and_a_second_run_changes_their_answers() {
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        let _bmc = plug_in_bmc();
        let relay = format!("127.0.0.1:{}", start_relay());

        let (init, asked) = run_init_with(&[
            ("Go on?", "y"),
            ("Does this host run outside", "y"),
            ("Mail relay", &relay),
            ("User name", "pitlane"),
            ("Password", PASSWORD),
            ("Listen on the network?", "y"),
        ])
        .await;

        let sheet = "\"done\" will come from the job sheet at https://192.0.2.5:9690";
        init.assert_ends(
            0,
            &["system user pitlane", "has taken a test mail", "sensor    passed", "The drill has passed."],
        );
        assert!(init.shown.replace('\n', " ").split_whitespace().collect::<Vec<_>>().join(" ").contains(sheet));
        assert!(!init.shown.contains(PASSWORD));
        assert_eq!(asked.len(), 10, "{asked:#?}");
        assert_page_shows_questions_in_order(&asked);

        let mails = read_mails();
        for subject in ["a test notification", "TEST: a drill for pve1"] {
            assert!(mails.iter().any(|mail| mail.contains(subject) && mail.contains("ops@example.org")), "{mails:?}");
        }
        for secret in ["mail", "tls.key", "tls-authority.key"] {
            let mode = fs::metadata(format!("/etc/pitlane/secrets/{secret}")).expect(secret).permissions().mode();
            assert_eq!(mode & 0o777, 0o600, "{secret}");
        }
        let with_authority = "curl --silent --show-error --fail --cacert /etc/pitlane/tls-authority.pem";
        run(&format!("{with_authority} https://192.0.2.5:9690/livez")).await.assert_ends(0, &[]);

        let first = read_file("pitlane.yaml").replace("\nnotify:", "\n# Ask Ann first.\nnotify:");
        fs::write(CONFIG, &first).expect("our own machine");
        let (upgrade, asked) = run_init_with(&[("Go on?", "y")]).await;
        upgrade.assert_ends(0, &["already matches"]);
        assert_eq!(asked.len(), 2, "{asked:#?}");

        let (_, asked) = run_init_with(&[("Go on?", "y"), ("Change the settings", "y")]).await;
        assert!(!asked.iter().any(|question| question.starts_with("Password")), "{asked:#?}");
        assert_eq!(read_file("pitlane.yaml"), first, "Enter keeps each answer");

        let (changed, _) = run_init_with(&[
            ("Go on?", "y"),
            ("Change the settings", "y"),
            ("Sender's address", "watch@example.org"),
            ("Who gets the tickets", "hands@example.org"),
            ("Drain for a failed fan", "y"),
        ])
        .await;
        changed.assert_ends(0, &["- mode: approve", "+ mode: act", "The drill has passed."]);
        let config = read_file("pitlane.yaml");
        assert!(config.contains("# Ask Ann first.") && config.matches("watch@example.org").count() == 2, "{config}");
        assert!(read_mails().iter().any(|mail| mail.contains("TEST: a drill") && mail.contains("hands@example.org")));
        // The certificate is not for 127.0.0.1, where the command asks.
        run("pitlane status").await.assert_ends(0, &["mode act"]);
        assert!(read_file("policies/fan.yaml").contains("mode: act"));

        let (ended, _) = run_init_with(&[("Go on?", "y"), ("Change the settings", "y"), ("Listen on", "\x04")]).await;
        ended.assert_ends(130, &["interrupted"]);
        assert_eq!(read_file("pitlane.yaml"), config, "Ctrl-D is no answer");

        run_init_with(&[
            ("Go on?", "y"),
            ("Change the settings", "y"),
            ("Drain for a failed fan", "n"),
            ("Restart", "n"),
        ])
        .await;
        assert!(
            read_file("pitlane.yaml").contains("mode: approve")
                && read_file("policies/fan.yaml").contains("mode: approve")
        );
    });
}

#[track_caller]
fn assert_page_shows_questions_in_order(asked: &[String]) {
    let blocks = read_doc_blocks("start/put-into-service.md#With the built-in monitor");
    let dialogue = blocks.iter().find(|block| block.text.starts_with("Go on?")).expect("the page's dialogue");
    let to_words = |line: &str| line.split(['[', ':']).next().unwrap_or_default().trim().to_owned();

    assert_eq!(
        Vec::from_iter(dialogue.text.lines().map(to_words)),
        Vec::from_iter(asked.iter().map(|line| to_words(line)))
    );
}

/// Answers each request as Mattermost does, and appends it to `/run/chat`.
const CHAT_SERVER: &str = r#"cat >/run/chat.py <<'END'
import http.server, os
class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/run/chat", "ab") as log: log.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok")
server = http.server.HTTPServer(("127.0.0.1", 8065), Chat)
open("/run/chat", "w").close()
server.serve_forever()
END
setsid -f python3 /run/chat.py </dev/null >/dev/null 2>&1
until [ -e /run/chat ]; do sleep 0.1; done"#;

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_chat_and_then_a_relay_fill_sections_that_are_empty() {
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        let relay = format!("127.0.0.1:{}", start_relay());
        run(CHAT_SERVER).await.assert_ends(0, &[]);
        run("pitlane init root@192.0.2.11 --runs-on outside --yes").await.assert_ends(0, &[]);
        let skeleton = read_file("pitlane.yaml") + "notify:\n  page: []\n  tell: []\ntickets:\n#  kind: rt\n";
        fs::write(CONFIG, skeleton).expect("our own machine");

        for channel in ["http://127.0.0.1:8065/hooks/key", &relay] {
            let (init, _) = run_init_with(&[
                ("Go on?", "y"),
                ("Set up automatic repairs?", "y"),
                ("Change the settings", "y"),
                ("Mail relay", channel),
                ("User name", "pitlane"),
                ("Password", PASSWORD),
                ("Who gets the tickets", "hands@example.org"),
                ("Start the service", "n"),
            ])
            .await;
            init.assert_ends(0, &["has taken a test", "Your answers are in"]);
        }

        let config = read_file("pitlane.yaml");
        for line in ["page: [chat, mail]", "tell: [chat, mail]", "hands@example.org", "#  kind: rt", "mode: observe"] {
            assert!(config.contains(line), "{line} is not in\n{config}");
        }
        assert!(!config.contains("hooks/key"), "the address is a secret");
        fs::write("/run/chat", "").expect("our own machine");
        run("pitlane config check --send || true").await;
        assert!(fs::read_to_string("/run/chat").expect("the log").contains("a test notification"));
    });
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
        interrupted.wait_for("Write these lines? [Y/n]").await;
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
            ("automatic repairs:", "127.0.0.1:1"),
            ("automatic repairs:", &relay),
            ("relay [none]:", "pitlane"),
            ("Password:", "wrong"),
            ("relay [pitlane]:", ""),
            ("Password:", PASSWORD),
            ("notified [ops@example.org]:", "later@example.org"),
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
