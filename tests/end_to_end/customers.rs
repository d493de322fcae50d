//! Tests customer letters end to end, with the real program, a real mail server and a real browser.
//!
//! The cluster runs in real time, because scheduled work starts only while the members' clocks agree with pitlane's.

use std::future::IntoFuture as _;
use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::routing::{get, post};
use pitlane::model::observed::GuestKind;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::{Value, json};

use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite, free_port};

/// Mailboxes for which the mail server defers the message, disconnects after the body, or rejects it, in this order.
const FAILING_MAILBOXES: [&str; 3] = ["later", "cut", "gone"];

/// Writes the configuration and returns the URL of the status page.
fn write_customer_config(site: &TestSite, relay: &LabEnvironment, channels: &str, customers: &str) -> String {
    let public = format!("127.0.0.1:{}", free_port());
    let port = relay.get_fact("port");
    site.write_file("policies/manual.yaml", &MANUAL_POLICY.replace(", osds_up, pgs_clean", ""));
    site.write_config(&format!(
        "mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\npacking: {{slots_out: 20, slots_in: 20}}
public: {{provider: Example Hosting, url: 'http://{public}', listen: '{public}', mail: help@example.org}}
notify:
  channels:
    relay: {{smtp: {{host: 127.0.0.1, port: {port}, tls: none, from: help@example.org, to: [ops@example.org]}}}}
    {channels}
customers: {{mail: [relay], letters_per_minute: 1000, {customers}}}\n"
    ));
    format!("http://{public}")
}

async fn run_as_operator(site: &TestSite, command: &str) -> String {
    let output = site.run_cli("alice", &command.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(output.code, 0, "{command}: {output:?}");
    output.out
}

async fn wait_for_ledger_text(site: &TestSite, expected: &str) {
    let ledger = async || run_as_operator(site, "customers ledger 1").await;
    site.wait_until(expected, 3 * EVENT_TIMEOUT, ledger, |ledger| ledger.contains(expected)).await;
}

/// Waits until the journal says that letters were written for this occasion.
async fn wait_for_letters(site: &TestSite, occasion: &str) {
    let is_written = |line: &Value| {
        let event = &line["note"]["what"];
        event["noted"] == "letters-written" && event["occasion"] == occasion
    };
    let story = async || site.api_get("/api/v1/cases/1").await.expect("an answer")["story"].take();
    let has_entry = |story: &Value| story.as_array().expect("a list").iter().any(is_written);
    site.wait_until(&format!("letters are written: {occasion}"), EVENT_TIMEOUT, story, has_entry).await;
}

/// Runs one step of `tests/pages/customers.py`, which acts as the customers in a browser.
async fn run_browser_step(step: &str, site: &TestSite, relay: &LabEnvironment) {
    let top = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut python = tokio::process::Command::new(top.join("target/labs/python/bin/python"));
    python.arg("-B").arg(top.join("tests/pages/customers.py")).args([step, &relay.get_fact("mail"), &site.url]);
    let output = python.kill_on_drop(true).output().await.expect("tests/lab/install-python makes it");
    assert!(output.status.success(), "{step}: {}", String::from_utf8_lossy(&output.stderr));
}

/// A cluster and its customer list. pve1 has forty containers, whose owners are assigned by tag, notes, pool or list,
/// and one VM that migrates live.
fn cluster_with_forty_customers() -> (SimCluster, String) {
    let mut world = SimCluster::builder(3).starting_at(Time::now()).with_node_memory_gib(512).with_vm(200, "pve1");
    let mut list =
        "\u{feff}ID;Name;E-Mail;Phone;Language;Time zone;Guests\r\nlive;Live;live@example.org;;;;200\r\n".to_owned();
    for n in 0..40 {
        let id = FAILING_MAILBOXES.get(n).map_or_else(|| format!("firm{n}"), |odd| (*odd).to_owned());
        let language = ["en", "de", "fr"][n % 3];
        let vmid = 100 + n as u32;
        let listed = if n % 4 == 3 { vmid.to_string() } else { String::new() };
        list += &format!(
            "{id};<b>{id}</b> & Söhne;{id}@example.org;+44 1632 9601{n:02};{language};Europe/Paris;{listed}\r\n"
        );
        world = world.with_guest(vmid, "pve1", |guest| {
            guest.kind = GuestKind::Lxc;
            guest.cpus = 1;
            guest.name = format!("shop-{id}");
            match n % 4 {
                0 => guest.tags = vec!["web".into(), format!("customer-{id}")],
                1 => guest.notes = Some(format!("root password: hunter2\n**Customer:** {id}\n")),
                2 => guest.pool = Some(id.clone()),
                _ => {}
            }
        });
    }
    let mut world = world.build();
    world.safety.slots_out = 20;
    world.safety.slots_in = 20;
    (world, list)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn forty_customers_are_asked_before_their_guests_restart() {
    let relay = LabEnvironment::start("smtp-lab", &["--tls", "none"]);
    let (world, list) = cluster_with_forty_customers();
    let mut site = TestSite::new(world, 1.0).await;
    site.write_file("customers.csv", &list);
    let public = write_customer_config(&site, &relay, "", "file: customers.csv");
    site.start_service().await;

    run_as_operator(&site, "drain pve1 --at +20h --for 1h --reason firmware").await;
    wait_for_ledger_text(
        &site,
        "Notifications to 40 customers: 40 not sent yet.\nNo notification is needed for 1 customer.",
    )
    .await;
    assert!(run_as_operator(&site, "customers preview 1 firm4").await.contains("shop-firm4: Startet zweimal neu"));
    run_as_operator(&site, "customers test 1 firm4").await;
    let letters = async || std::fs::read_dir(relay.get_fact("mail")).expect("the mailboxes").count();
    assert_eq!(letters().await, 1, "only the test has left");
    let case = site.wait_for_phase(1, "preparing", EVENT_TIMEOUT).await;
    run_as_operator(&site, &format!("approve 1 --plan {}", case["case"]["phase"]["shown"].as_str().expect("a plan")))
        .await;
    site.wait_until("some letters have left", EVENT_TIMEOUT, letters, |letters| *letters > 5).await;
    site.kill_service().await;
    site.start_service().await;
    wait_for_ledger_text(&site, "1 bounced and 39 sent").await;

    run_browser_step("answer", &site, &relay).await;
    wait_for_ledger_text(&site, "2 objected, 1 wants a call, 1 bounced, 1 link opened and 35 answered").await;
    let calls = run_as_operator(&site, "customers calls 1").await;
    assert!(calls.lines().count() == 6 && calls.contains("+44 1632 960102") && calls.contains("550"), "{calls}");
    assert_eq!(site.run_cli("tom", &["customers", "calls", "1"]).await.out, "", "a technician reads no names");
    site.wait_until(
        "the objections hold",
        EVENT_TIMEOUT,
        async || site.case_journal(1).await,
        |journal| journal.contains("2 customers asked for another time"),
    )
    .await;

    run_as_operator(&site, "drain pve1 --at +15s").await;
    wait_for_ledger_text(&site, "1 wants a call, 1 bounced and 38 sent").await;
    run_browser_step("agree", &site, &relay).await;
    site.wait_until(
        "the date has come",
        2 * EVENT_TIMEOUT,
        async || site.case_journal(1).await,
        |journal| journal.contains("the maintenance cannot begin"),
    )
    .await;
    assert_eq!(site.displaced_guests(), [].into(), "one customer has not answered");
    run_as_operator(&site, "customers answer 1 gone read --text telephoned").await;
    site.wait_for_phase(1, "handed-over", 5 * EVENT_TIMEOUT).await;
    run_as_operator(&site, "done 1").await;
    site.wait_for_phase(1, "closed", 5 * EVENT_TIMEOUT).await;
    assert_eq!(site.displaced_guests(), [].into());
    run_browser_step("read", &site, &relay).await;

    for path in [
        "index.html",
        "m/1.html",
        "feed.atom",
        "maintenance.ics",
        "api/v2/summary.json",
        "api/v2/scheduled-maintenances.json",
    ] {
        let answer = reqwest::get(format!("{public}/{path}")).await.and_then(reqwest::Response::error_for_status);
        let text = answer.expect(path).text().await.expect(path);
        assert!(["pve1", "shop-", "firm1", "Söhne"].iter().all(|name| !text.contains(name)), "{path}: {text}");
    }
    for path in ["/metrics", "/api/v1/observed", "/api/v1/journal"] {
        let text = site.api_get(path).await.expect(path).to_string().replace("shop-firm", "");
        assert!(["firm1", "Söhne", "hunter2"].iter().all(|name| !text.contains(name)), "{path}");
    }
    let post = site.run_cli("alice", &["post", "The shop of firm7 is slow", "--next", "15m"]).await;
    assert!(post.code != 0 && post.err.contains("customer (firm7)"), "{post:?}");
    assert!(run_as_operator(&site, "customers export firm4").await.contains("inventory"));
    run_as_operator(&site, "customers forget firm4").await;
    assert!(!run_as_operator(&site, "customers export firm4").await.contains("inventory"));
    run_browser_step("forgotten", &site, &relay).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_job_overruns_while_mail_is_down_and_the_customer_hears_of_it() {
    let relay = LabEnvironment::start("smtp-lab", &["--tls", "none"]);
    let texts = Arc::new(Mutex::new(Vec::new()));
    let list = json!([{"id": "acme", "mail": ["old@example.org", "acme@example.org"], "channels": "sms:+441632960123", "guests": [101]}]);
    let received = texts.clone();
    let sms = move |axum::Json(text): axum::Json<Value>| async move { received.lock().expect("unhurt").push(text) };
    let routes = axum::Router::new().route("/list", get(async move || axum::Json(list))).route("/sms", post(sms));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let others = format!("http://{}", listener.local_addr().expect("bound"));
    tokio::spawn(axum::serve(listener, routes).into_future());
    let mut site =
        TestSite::new(SimCluster::builder(3).starting_at(Time::now()).with_container(101, "pve1").build(), 1.0).await;
    site.write_file("sms.yaml", "service: SMS\nbody: '{\"to\": {{ to }}, \"text\": {{ title ~ \" \" ~ link }}}'\n");
    let sms = format!("sms: {{webhook: '{others}/sms', template: ./sms.yaml}}");
    let public = write_customer_config(&site, &relay, &sms, &format!("url: '{others}/list', give_way_after: 1s"));
    site.start_service().await;

    run_as_operator(&site, "drain pve1 --at +1h --yes").await;
    wait_for_ledger_text(&site, "1 sent").await;
    run_as_operator(&site, "customers answer 1 acme bounced").await;
    let letters = async || std::fs::read_dir(relay.get_fact("mail")).expect("the mailboxes").count();
    site.wait_until("the second address has the letter", EVENT_TIMEOUT, letters, |letters| *letters == 2).await;
    // A migration without bandwidth keeps the case in the phase `draining`.
    let stream_max = std::mem::take(&mut site.world.lock().expect("unhurt").stream_max);
    // The drain must begin in the first half of its window, and the delay is told at the window's end.
    run_as_operator(&site, "drain pve1 --at +10s --for 1m").await;
    // An earlier answer would count for the earlier date.
    wait_for_letters(&site, "moved").await;
    drop(relay);
    run_as_operator(&site, "customers answer 1 acme read").await;
    site.wait_for_phase(1, "draining", EVENT_TIMEOUT).await;
    site.world.lock().expect("unhurt").stream_max = stream_max;

    let last = async || texts.lock().expect("unhurt").last().map(Value::to_string).unwrap_or_default();
    let late = site
        .wait_until("the delay is told", 2 * EVENT_TIMEOUT, last, |text| text.contains("The work takes longer"))
        .await;
    assert!(
        ["+441632960123", "next message by", &format!("{public}/a/")].iter().all(|part| late.contains(part)),
        "{late}"
    );
    site.wait_for_phase(1, "handed-over", EVENT_TIMEOUT).await;
    run_as_operator(&site, "done 1").await;
    site.wait_until("the end is told", 2 * EVENT_TIMEOUT, last, |text| text.contains("The work is over")).await;
}
