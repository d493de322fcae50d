//! Sends notices and work orders through a real mail server, to mailboxes that defer, reject, disconnect or hang.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::notify::MailChannel;
use pitlane::adapters::smtp::SmtpConfig;
use pitlane::adapters::store;
use pitlane::adapters::tickets::MailTickets;
use pitlane::model::customers::{LetterMessage, RouteOutcome};
use pitlane::model::ids::CaseId;
use pitlane::model::notice::{Notice, NoticeId, NoticeUrgency};
use pitlane::model::observed::WorkOrderStatus;
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::settings::mail::{MailLogin, MailTls};
use pitlane::model::step::{StepId, WorkOrder};
use pitlane::net::tls::TlsTrust;
use pitlane::ports::{CustomerChannel, Notifier, TicketPort};
use serde_json::Value;

use crate::end_to_end::lab::{LabEnvironment, RealClock};

const CASE: CaseId = CaseId(7);

/// Starts an unencrypted mail server on loopback, like a relay on the same machine.
fn start_plain_relay() -> LabEnvironment {
    LabEnvironment::start("smtp-lab", &["--tls", "none"])
}

fn mail_config(lab: &LabEnvironment, tls: MailTls, to: &[&str]) -> SmtpConfig {
    // The program installs the provider at startup. Installing it twice is harmless.
    pitlane::net::tls::install_crypto_provider();
    SmtpConfig {
        host: "127.0.0.1".into(),
        port: lab.get_fact("port").parse().expect("a port"),
        tls,
        login: None,
        trust: TlsTrust::File(lab.get_fact("ca").into()),
        from: "pitlane@lab.example".into(),
        from_name: None,
        helo_name: None,
        to: to.iter().map(|who| format!("{who}@lab.example")).collect(),
        limit: None,
    }
}

fn new_mail_channel(lab: &LabEnvironment, to: &[&str]) -> MailChannel {
    MailChannel::new(mail_config(lab, MailTls::None, to), "lab").expect("is made")
}

fn sample_notice() -> Notice {
    Notice {
        id: NoticeId("case-7/died".into()),
        at: "2026-01-01T12:00:00Z".parse().expect("a valid instant"),
        urgency: NoticeUrgency::Page,
        title: "pve2 failed with guests on it".into(),
        body: "What to do:\n.\nlook at the Lüfter.\n".into(),
        node: Some("pve2".into()),
        case: Some(CASE),
        to: vec!["ops".into()],
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    }
}

/// All messages that the server accepted, in order.
pub fn received_mails(lab: &LabEnvironment) -> Vec<Value> {
    let mut names: Vec<_> = std::fs::read_dir(lab.get_fact("mail"))
        .expect("the lab's directory")
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|end| end == "json"))
        .collect();
    names.sort();
    let read = |path: &std::path::PathBuf| {
        serde_json::from_slice(&std::fs::read(path).expect("readable")).expect("the lab writes JSON")
    };
    names.iter().map(read).collect()
}

/// The message's recipients, without their domain.
fn recipients_of(letter: &Value) -> String {
    let all = letter["to"].as_array().expect("a list").iter();
    all.map(|who| who.as_str().unwrap_or_default().replace("@lab.example", "")).collect::<Vec<_>>().join(" ")
}

pub fn mail_header(letter: &Value, name: &str) -> String {
    let text = letter["text"].as_str().expect("a text");
    let head = text.split("\r\n\r\n").next().unwrap_or_default().replace("\r\n ", " ");
    let line = head.lines().find_map(|line| line.strip_prefix(&format!("{name}: ")));
    line.unwrap_or_else(|| panic!("no {name} in {text}")).to_owned()
}

fn outcome_kind(sent: &Result<(), PortError>) -> &'static str {
    sent.as_ref().err().map_or("arrived", PortError::metric_label)
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_deferred_recipient_is_retried_and_the_others_get_it_once() {
    let lab = start_plain_relay();
    let channel = new_mail_channel(&lab, &["ann", "later", "gone", "bob"]);
    let first = channel.send_notice(&sample_notice()).await;
    assert!(matches!(&first, Err(PortError::Refused(why)) if why.contains("later@lab.example: ")), "{first:?}");
    assert_eq!(outcome_kind(&channel.send_notice(&sample_notice()).await), "arrived");
    let letters = received_mails(&lab);
    assert_eq!(letters.iter().map(recipients_of).collect::<Vec<_>>(), ["ann bob", "later"]);
    assert_eq!(mail_header(&letters[0], "Message-ID"), mail_header(&letters[1], "Message-ID"));
    assert_eq!(mail_header(&letters[0], "Subject"), "[pitlane lab] pve2 failed with guests on it");
    assert_eq!(mail_header(&letters[0], "Auto-Submitted"), "auto-generated");
    assert_eq!(mail_header(&letters[0], "Importance"), "high");
    assert_eq!(mail_header(&letters[0], "References"), mail_header(&letters[0], "In-Reply-To"));
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_unknown_mailbox_blocks_no_other_and_a_test_notice_reports_it() {
    let lab = start_plain_relay();
    let some = new_mail_channel(&lab, &["ann", "gone", "bob"]);
    assert_eq!(outcome_kind(&some.send_notice(&sample_notice()).await), "arrived");
    assert_eq!(received_mails(&lab).iter().map(recipients_of).collect::<Vec<_>>(), ["ann bob"]);
    let error = some.send_test_notice(&sample_notice()).await.expect_err("one of them is gone").to_string();
    assert!(error.contains("gone@lab.example: ") && error.contains("nobody of that name"), "{error}");
    let nobody = new_mail_channel(&lab, &["gone"]).send_notice(&sample_notice()).await;
    assert!(matches!(&nobody, Err(PortError::Refused(why)) if why.contains("no recipient accepts it")), "{nobody:?}");
    assert_eq!(received_mails(&lab).len(), 2);
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_letter_that_may_have_arrived_is_sent_again_as_the_same_letter() {
    let lab = start_plain_relay();
    let first = new_mail_channel(&lab, &["ann", "cut"]).send_notice(&sample_notice()).await;
    assert_eq!(outcome_kind(&first), "too_slow", "{first:?}");
    // A new channel, as after a restart, knows only the stored notice.
    assert_eq!(outcome_kind(&new_mail_channel(&lab, &["ann", "cut"]).send_notice(&sample_notice()).await), "arrived");
    let letters = received_mails(&lab);
    assert_eq!(letters.len(), 2);
    assert_eq!(letters[0]["text"], letters[1]["text"], "the same to the last byte");
    let later = Notice { at: "2027-01-01T12:00:00Z".parse().expect("a valid instant"), ..sample_notice() };
    new_mail_channel(&lab, &["ann"]).send_notice(&later).await.expect("arrives");
    let again = self::received_mails(&lab);
    assert_ne!(
        mail_header(&again[2], "Message-ID"),
        mail_header(&letters[0], "Message-ID"),
        "of another life of the state"
    );
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_refused_greeting_or_sender_is_no_bounce() {
    let lab = LabEnvironment::start("smtp-lab", &["--tls", "none", "--helo", "out.lab.example"]);
    let letter = LetterMessage {
        id: "1".into(),
        thread: "1".into(),
        at: sample_notice().at,
        reply_to: "help@lab.example".into(),
        sender: "Example Hosting".into(),
        subject: "Planned work".into(),
        summary: String::new(),
        body: "Hello.\n".into(),
        link: String::new(),
        calendar: String::new(),
    };
    let send = async |config: SmtpConfig, address: &str| {
        MailChannel::new(config, "lab").expect("is made").send_to_address(address, &letter).await
    };
    let unknown = mail_config(&lab, MailTls::None, &["ops"]);
    let known = SmtpConfig { helo_name: Some("out.lab.example".into()), ..unknown.clone() };
    for (config, reply) in [
        (SmtpConfig { helo_name: Some("other.lab.example".into()), ..unknown }, "Helo command rejected"),
        (SmtpConfig { from: "banned@lab.example".into(), ..known.clone() }, "Sender address rejected"),
    ] {
        let outcome = send(config, "ann@lab.example").await;
        let names_remedy = |why: &str| why.contains(reply) && why.contains("helo_name");
        assert!(matches!(&outcome, RouteOutcome::Refused(why) if names_remedy(why)), "{outcome:?}");
    }
    let gone = send(known.clone(), "gone@lab.example").await;
    assert!(matches!(gone, RouteOutcome::Bounced(_)), "{gone:?}");
    let renamed = SmtpConfig { from_name: Some("Example Support".into()), ..known.clone() };
    for config in [known, renamed] {
        assert_eq!(send(config, "ann@lab.example").await, RouteOutcome::Accepted);
    }
    let senders: Vec<String> = received_mails(&lab).iter().map(|mail| mail_header(mail, "From")).collect();
    assert_eq!(senders, ["\"Example Hosting\" <pitlane@lab.example>", "\"Example Support\" <pitlane@lab.example>"]);
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_long_title_is_cut_in_the_subject_and_whole_in_the_text() {
    let lab = start_plain_relay();
    let title = format!("pve2: guest 101 did not move: {}end", "migration aborted ".repeat(7));
    let channel = new_mail_channel(&lab, &["ann"]).with_pages_url(Some("https://pitlane.example".into()));
    channel.send_notice(&Notice { title: title.clone(), ..sample_notice() }).await.expect("arrives");
    let mail = received_mails(&lab).remove(0);
    let subject = mail_header(&mail, "Subject");
    assert!(
        subject.len() <= 78 && subject.starts_with("[pitlane lab] pve2: guest 101") && subject.ends_with("..."),
        "{subject}"
    );
    let text = mail["text"].as_str().expect("a text").replace("=\r\n", "");
    assert!(text.contains(&format!("\r\n\r\n{title}\r\n\r\nWhat to do:")), "{text}");
    assert!(text.contains("fter.\r\nhttps://pitlane.example/cases/7\r\n"), "{text}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_hanging_server_times_out() {
    let lab = start_plain_relay();
    let hasty = SmtpConfig { limit: Some(Duration::from_millis(800)), ..mail_config(&lab, MailTls::None, &["slow"]) };
    let sent = MailChannel::new(hasty, "lab").expect("is made").send_notice(&sample_notice()).await;
    assert_eq!(outcome_kind(&sent), "too_slow", "{sent:?}");
    let nowhere = SmtpConfig { port: 1, ..mail_config(&lab, MailTls::None, &["ann"]) };
    let sent = MailChannel::new(nowhere, "lab").expect("is made").send_notice(&sample_notice()).await;
    assert_eq!(outcome_kind(&sent), "unreachable", "{sent:?}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn passwords_travel_encrypted_or_not_at_all() {
    for (way, tls) in [("starttls", MailTls::Starttls), ("tls", MailTls::Tls)] {
        let lab = LabEnvironment::start("smtp-lab", &["--tls", way, "--password", "s3cret"]);
        let login =
            |password: &str| Some(MailLogin::Password { user: "pitlane".to_owned(), password: password.to_owned() });
        let send = async |config: SmtpConfig| {
            MailChannel::new(config, "lab").expect("is made").send_notice(&sample_notice()).await
        };
        let good = SmtpConfig { login: login("s3cret"), ..mail_config(&lab, tls, &["ann"]) };
        let wrong = send(SmtpConfig { login: login("guessed"), ..good.clone() }).await;
        assert!(matches!(&wrong, Err(PortError::Refused(why)) if why.contains("login")), "{way}: {wrong:?}");
        let anonymous = send(SmtpConfig { login: None, ..good.clone() }).await;
        assert_eq!(outcome_kind(&anonymous), "refused", "{way}: {anonymous:?}");
        let untrusted = send(SmtpConfig { trust: TlsTrust::System, ..good.clone() }).await;
        assert_eq!(outcome_kind(&untrusted), "unreachable", "{way}: {untrusted:?}");
        assert!(received_mails(&lab).is_empty(), "{way}: something was sent");
        assert_eq!(outcome_kind(&send(good).await), "arrived", "{way}");
        let letters = received_mails(&lab);
        assert_eq!((letters.len(), &letters[0]["tls"], &letters[0]["login"]), (1, &true.into(), &true.into()));
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn nothing_is_sent_to_a_server_without_starttls() {
    let lab = start_plain_relay();
    let sent = MailChannel::new(mail_config(&lab, MailTls::Starttls, &["ann"]), "lab").expect("is made");
    let sent = sent.send_notice(&sample_notice()).await;
    assert!(matches!(&sent, Err(PortError::Refused(why)) if why.contains("no STARTTLS")), "{sent:?}");
    assert!(received_mails(&lab).is_empty());
}

fn new_mailed_tickets(lab: &LabEnvironment, state: &Path, to: &[&str]) -> (MailTickets, store::SqlStore) {
    let store = store::open_store(state, Arc::new(RealClock)).expect("a fresh store");
    let post = mail_config(lab, MailTls::None, to);
    let mailed = MailTickets::new(Arc::new(store.ticket_board()), post, "lab", Arc::new(RealClock)).expect("is made");
    (mailed, store)
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_mailed_work_order_is_one_thread_and_is_kept_on_the_board() {
    let lab = start_plain_relay();
    let dir = tempfile::tempdir().expect("a directory");
    let (mailed, store) = new_mailed_tickets(&lab, dir.path(), &["hands", "gone", "cut"]);
    let order = WorkOrder {
        node: "pve2".into(),
        title: "pve2: fan".into(),
        body: "Fan 3 stands still.".into(),
        checklist: vec!["Ask pitlane before you begin.".into()],
    };
    let key = |what: &str| StepId::new(CASE, &what.into());
    let broken = mailed.open_work_order(&key("work-order"), CASE, &order).await.expect_err("the connection was cut");
    assert_eq!(broken.metric_label(), "too_slow", "{broken}");
    let ticket = mailed.open_work_order(&key("work-order"), CASE, &order).await.expect("the second time it arrives");
    mailed.reopen_work_order(&key("reopen/1"), CASE, "It stands still again.").await.expect("arrives");
    mailed.close_work_order(&key("work-order-closed"), CASE, "Called off.").await.expect("arrives");

    let letters = received_mails(&lab);
    let ids: Vec<String> = letters.iter().map(|letter| mail_header(letter, "Message-ID")).collect();
    assert_eq!(letters.len(), 4);
    assert_eq!(ids[0], ids[1], "the second try is the same letter");
    assert!(ids[1] != ids[2] && ids[2] != ids[3] && ids[1] != ids[3], "{ids:?}");
    for later in &letters[2..] {
        assert_eq!(
            (mail_header(later, "In-Reply-To"), mail_header(later, "References")),
            (ids[0].clone(), ids[0].clone())
        );
    }
    for letter in &letters {
        assert!(
            !letter["text"].as_str().expect("a text").contains("Auto-Submitted"),
            "a help desk would drop {letter}"
        );
    }
    assert_eq!(mail_header(&letters[0], "Subject"), "pve2: fan [pitlane:lab:case-7]");
    let text = letters[0]["text"].as_str().expect("a text");
    assert!(text.contains("- Ask pitlane before you begin.") && text.contains("Nobody reads"), "{text}");
    let says_how_to_report = |n: usize| letters[n]["text"].as_str().expect("a text").contains("When the work is done");
    assert!(says_how_to_report(2) && !says_how_to_report(3), "a closed work order asks for no report");
    assert!(!text.contains("In-Reply-To"), "the first one answers nobody: {text}");

    let sheet = store.ticket_board().find_sheet(CASE).await.expect("readable").expect("it is there");
    assert_eq!(sheet.ticket, ticket);
    let missed = sheet.comments.iter().filter(|comment| comment.text.contains("did not reach gone@")).count();
    assert_eq!(missed, 3, "{sheet:?}");
    let Seen::Known { value, .. } = mailed.observe_work_order(CASE).await else { panic!("the board is there") };
    assert_eq!((value.ticket, value.status), (ticket, WorkOrderStatus::Cancelled));
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_mail_server_that_is_down_leaves_the_work_order_on_the_board() {
    let lab = start_plain_relay();
    let dir = tempfile::tempdir().expect("a directory");
    let store = store::open_store(dir.path(), Arc::new(RealClock)).expect("a fresh store");
    let post = SmtpConfig { port: 1, ..mail_config(&lab, MailTls::None, &["hands"]) };
    let mailed = MailTickets::new(Arc::new(store.ticket_board()), post, "lab", Arc::new(RealClock)).expect("is made");
    let order = WorkOrder { node: "pve2".into(), title: "fan".into(), body: "Fan 3.".into(), checklist: Vec::new() };
    let key = StepId::new(CASE, &"work-order".into());
    for _ in 0..2 {
        let down = mailed.open_work_order(&key, CASE, &order).await.expect_err("nobody is there");
        assert_eq!(down.metric_label(), "unreachable", "{down}");
    }
    assert_eq!(store.ticket_board().list_sheets(10).await.expect("readable").len(), 1);
}
