use pitlane_config::MailSettings;
use pitlane_model::settings::mail::MailLogin;
use pitlane_model::time::{Period, Time, time_after};
use serde_json::{Value, json};

use super::*;
use crate::init::repairs::mail_setup::PASSWORD_FILE;
use crate::init::terminal::ScriptedAnswers;

/// `mail` needs STARTTLS on port 587 and the password `right`; `both` also relays on port 25. `plain` has only port 25
/// without encryption. `own` has a certificate of its own, and that of `exim` ends today. None takes mail from banned@
/// or to gone@, its refusal of odd@ names no cause, and it puts later@ off.
async fn test_at_fake_relay(mail: MailSettings, test: MailTest) -> Result<(), MailTestFailure> {
    let needs_login = match (mail.host.as_str(), mail.port(), mail.tls) {
        ("mail" | "both", 587, MailTls::Starttls) => true,
        ("plain", 25, MailTls::Starttls) => return Err(MailTestFailure::NoStartTls),
        (host @ ("own" | "exim"), 25, MailTls::Starttls) if mail.fingerprint.is_none() => {
            let left = Period::hours(if host == "own" { 9_000 } else { 2 });
            let expires_at = Some(time_after(Time::now(), left.0));
            return Err(MailTestFailure::UntrustedCertificate { fingerprint: "AB".to_owned(), expires_at });
        }
        ("plain" | "own" | "exim" | "both", 25, _) | ("localhost", 25, MailTls::None) => false,
        _ => return Err(MailTestFailure::Server("connection refused".to_owned())),
    };

    let is_logged_in = match mail.to_login() {
        Some(MailLogin::Password { password, .. }) if password == "right" => true,
        Some(_) => return Err(MailTestFailure::Login("535".to_owned())),
        None => false,
    };
    let is_to = |user: &str| mail.to.iter().any(|to| to.starts_with(user));
    match test {
        MailTest::Connection | MailTest::Sender => Ok(()),
        _ if needs_login && !is_logged_in => Err(MailTestFailure::Login("554".to_owned())),
        _ if mail.from.starts_with("banned@") => Err(MailTestFailure::Sender("553".to_owned())),
        _ if is_to("gone@") => Err(MailTestFailure::Recipient("550".to_owned())),
        _ if is_to("odd@") => Err(MailTestFailure::Server("524".to_owned())),
        _ if is_to("later@") => Err(MailTestFailure::Deferred("450 Greylisted".to_owned())),
        MailTest::Recipients | MailTest::Delivery => Ok(()),
    }
}

/// Returns the section for the tickets, and all that was shown. It expects every answer to be asked for.
async fn answer_in_run(typed: &str, run: &mut UnfinishedRun) -> (Option<Value>, String) {
    let proposals = MailProposals { notified: Some("root@example.org".to_owned()), ..MailProposals::default() };
    let mut answers = ScriptedAnswers::new(typed);

    let dialogue = MailDialogue::new(run.mail.clone(), proposals, &test_at_fake_relay, run, &mut answers);
    let section = match dialogue.ask(true).await {
        Ok(MailAnswer::Mail(setup)) => Some(setup.to_section(&setup.technicians)),
        _ => None,
    };

    assert!(answers.left.is_empty(), "{:#?}", answers.shown);
    (section, answers.shown.join("\n"))
}

fn first_run() -> UnfinishedRun {
    let mut run = UnfinishedRun::default();
    run.is_brief = true;
    run
}

async fn answer(typed: &str) -> Option<Value> {
    answer_in_run(typed, &mut first_run()).await.0
}

#[tokio::test]
async fn enter_takes_everything_but_the_relay() {
    let expected = json!({"host": "localhost", "port": 25, "tls": "none", "from": "pitlane@example.org", "to": ["root@example.org"]});
    assert_eq!(answer("localhost|||").await, Some(expected));
}

#[tokio::test]
async fn only_the_wrong_answer_is_asked_again() {
    let typed = "|nowhere|mail|banned@example.org|wrong||right|no address||ann@example.org|gone@example.org|a@example.org, b@example.org";

    let expected = json!({
        "host": "mail", "port": 587, "tls": "starttls", "user": "banned@example.org", "password_file": PASSWORD_FILE,
        "from": "ann@example.org", "to": ["a@example.org", "b@example.org"],
    });
    assert_eq!(answer(typed).await, Some(expected));
}

#[tokio::test]
async fn an_unclear_refusal_asks_for_the_relay_and_then_for_the_recipient() {
    let section = answer("plain|y||odd@example.org||a@example.org").await.expect("a relay");
    assert_eq!(section["to"], json!(["a@example.org"]));
}

#[tokio::test]
async fn less_protection_needs_a_yes() {
    assert_eq!(answer("plain||own|||none").await, None);
    assert_eq!(answer("plain|y||").await.expect("a relay")["tls"], "unencrypted");
    assert_eq!(answer("own|n|y||").await.expect("a relay")["tls"], "unencrypted");

    let pinned = answer("own|y|||").await.expect("a relay");
    assert_eq!((&pinned["tls"], &pinned["fingerprint"]), (&json!("starttls"), &json!("AB")));
}

#[tokio::test]
async fn a_certificate_that_ends_soon_is_not_pinned() {
    let (section, shown) = answer_in_run("exim|y||", &mut first_run()).await;

    assert_eq!(section.expect("a relay")["tls"], "unencrypted");
    assert!(shown.contains("which ends on") && !shown.contains("Trust it"), "{shown}");
}

#[tokio::test]
async fn another_port_is_tried_if_the_first_wants_a_login() {
    let (section, shown) = answer_in_run("both|||", &mut first_run()).await;

    assert_eq!(section.expect("a relay")["port"], 25);
    assert!(shown.contains("On port 587, 554.\nSo pitlane uses port 25 of both"), "{shown}");
}

#[tokio::test]
async fn whoever_has_no_login_can_choose_another_relay() {
    assert_eq!(answer("mail||||localhost||").await.expect("a relay")["host"], "localhost");
}

#[tokio::test]
async fn a_mail_that_is_put_off_is_not_said_to_be_taken() {
    let (section, shown) = answer_in_run("localhost||later@example.org|", &mut first_run()).await;

    assert!(section.is_some());
    assert!(shown.matches("450 Greylisted").count() == 1 && !shown.contains("has taken"), "{shown}");
}

#[tokio::test]
async fn a_tested_password_is_not_asked_again_and_goes_to_no_other_relay() {
    let mut run = first_run();
    answer_in_run("mail|ann|right|^C", &mut run).await;

    let (section, shown) = answer_in_run("|||", &mut run).await;
    assert_eq!(section.expect("a relay")["user"], "ann");
    assert!(!shown.contains("Password"), "{shown}");

    assert!(answer_in_run("both||right||", &mut run).await.1.contains("Password"));
}
