//! `pitlane init` against Debian's Postfix and Exim. It says that the relay has taken its mail exactly if a notification
//! arrives, also after a restart of the relay.

use std::fs;
use std::process::Command;

use super::init_repairs::{CONFIG, run, serve_cluster_and_install, start_init};
use super::pages::sandbox::run_in_sandbox;

const LAB: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/relay-lab");
const ELSEWHERE: &str = "ops@example.org";
const ON_RELAY: &str = "root@localhost";

struct Row {
    /// The arguments of `relay-lab up`.
    setup: &'static str,
    user: &'static str,
    recipient: &'static str,
    does_mail_arrive: bool,
    /// What `init` has to show.
    words: &'static str,
}

const fn row(
    setup: &'static str,
    user: &'static str,
    recipient: &'static str,
    does_mail_arrive: bool,
    words: &'static str,
) -> Row {
    Row { setup, user, recipient, does_mail_arrive, words }
}

const POSTFIX: [Row; 6] = [
    row("postfix", "none", ELSEWHERE, false, "(454): 4.7.1 <ops@example.org>: Relay access denied"),
    row("postfix", "none", ON_RELAY, true, "port 25 of mail.example.org, with STARTTLS"),
    row("postfix network", "none", ELSEWHERE, true, "Trust it until then?"),
    row("postfix login", "pitlane", ELSEWHERE, true, "port 587 of mail.example.org, with STARTTLS"),
    row("postfix login", "stranger", ELSEWHERE, false, "535 5.7.8"),
    row("postfix login network", "none", ELSEWHERE, true, "So pitlane uses port 25"),
];

const EXIM: [Row; 5] = [
    row("exim on-this-host", "none", ELSEWHERE, false, "would take the mail and bounce it"),
    row("exim on-this-host", "none", ON_RELAY, true, "port 25 of 127.0.0.1"),
    row("exim network", "none", ELSEWHERE, true, "port 25 of mail.example.org, without encryption"),
    row("exim login", "pitlane", ELSEWHERE, false, "Give the relay a certificate that lasts"),
    row("exim login certificate", "pitlane", ELSEWHERE, true, "Trust it until then?"),
];

fn check_rows(rows: &[Row]) {
    assert!(Command::new(LAB).arg("prepare").status().expect("it starts").success());
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        for row in rows {
            check_row(row).await;
        }
    });
}

async fn check_row(row: &Row) {
    run(&format!("rm -f /etc/pitlane/{{pitlane.yaml,secrets/mail}}; {LAB} up {}", row.setup)).await.assert_ends(0, &[]);
    let is_local = row.setup.contains("on-this-host");
    let host = if is_local { "127.0.0.1" } else { "mail.example.org" };

    // Whoever is asked for the relay or the login again gives up.
    let mut relays = [host].into_iter();
    let mut users = [row.user].into_iter();
    let reply = |question: &str| {
        match question.split(' ').next().unwrap_or_default() {
            "Mail" => relays.next().unwrap_or("none"),
            "User" => users.next().unwrap_or("none"),
            "Password:" => "secret",
            "Who" => row.recipient,
            "Go" | "Trust" | "Use" => "y",
            _ => "n",
        }
        .to_owned()
    };
    let init = start_init("--runs-on outside").answer_until_end(reply).await;
    let shown = init.shown.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(init.code == 0 && shown.contains(row.words), "{}: {shown}", row.setup);
    assert_eq!(shown.contains("has taken a test mail"), row.does_mail_arrive, "{}: {shown}", row.setup);

    if !row.does_mail_arrive {
        let tls = if is_local { "none" } else { "unencrypted" };
        let smtp = format!("{{host: {host}, tls: {tls}, from: pitlane@example.org, to: [{}]}}", row.recipient);
        let by_hand = format!("notify: {{channels: {{mail: {{smtp: {smtp}}}}}, page: [mail], tell: [mail]}}\n");
        fs::write(CONFIG, fs::read_to_string(CONFIG).expect("init wrote it") + &by_hand).expect("our own machine");
    }
    let sent = run(&format!("{LAB} restart; pitlane config check --send || true; {LAB} mail {}", row.recipient)).await;
    assert_eq!(
        sent.shown.contains("arrived: a test notification"),
        row.does_mail_arrive,
        "{}: {}",
        row.setup,
        sent.shown
    );
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn with_postfix_init_says_that_mail_works_exactly_if_it_arrives() {
    check_rows(&POSTFIX);
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn with_exim_init_says_that_mail_works_exactly_if_it_arrives() {
    check_rows(&EXIM);
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn doctor_warns_of_a_pin_on_the_certificate_that_exim_makes_and_of_an_own_one_that_ends() {
    assert!(Command::new(LAB).arg("prepare").status().expect("it starts").success());
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        let script = format!(
            r#"{LAB} up exim network
pitlane init root@192.0.2.11 --runs-on outside --yes
cd /etc/pitlane
pin=$(openssl s_client -starttls smtp -connect mail.example.org:25 </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256)
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=watch1 -keyout tls.key -out tls.pem
echo "  tls: {{cert: tls.pem, key: tls.key}}" >>pitlane.yaml
echo "tickets: {{kind: mail, smtp: {{host: mail.example.org, port: 25, fingerprint: '${{pin#*=}}', from: a@example.org, to: [b@example.org]}}}}" >>pitlane.yaml
stty cols 400
pitlane doctor || true"#
        );
        run(&script)
            .await
            .assert_ends(0, &["tickets.smtp: the relay's pinned certificate ends on", "http.tls.cert ends on"]);
    });
}
