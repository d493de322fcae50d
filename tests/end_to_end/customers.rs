//! Customers from end to end: the real program, a real mail server, and a real browser.
//!
//! The cluster runs in real time, because work with a date begins only while the members' clocks agree with pitlane's.

use std::future::IntoFuture as _;
use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::routing::{get, post};
use pitlane::model::observed::GuestKind;
use pitlane::model::time::Time;
use pitlane::sim::World;
use serde_json::{Value, json};

use crate::end_to_end::lab::Lab;
use crate::end_to_end::site::{MANUAL, QUICK, SOON, Site, free_port};

/// What the mail server does depends on the mailbox: delayed, cut off after the text, refused.
const ODD: [&str; 3] = ["later", "cut", "gone"];

/// Returns the address of the public pages.
fn configure(site: &Site, relay: &Lab, channels: &str, customers: &str) -> String {
    let (public, port) = (format!("127.0.0.1:{}", free_port()), relay.fact("port"));
    site.put("policies/manual.yaml", &MANUAL.replace(", osds_up, pgs_clean", ""));
    site.configure(&format!(
        "mode: approve\n{QUICK}ceph: {{setup: none}}\npacking: {{slots_out: 20, slots_in: 20}}
public: {{provider: Example Hosting, url: 'http://{public}', listen: '{public}', mail: help@example.org}}
notify:
  channels:
    relay: {{smtp: {{host: 127.0.0.1, port: {port}, tls: none, from: help@example.org, to: [ops@example.org]}}}}
    {channels}
customers: {{mail: [relay], letters_per_minute: 1000, {customers}}}\n"
    ));
    format!("http://{public}")
}

async fn operator(site: &Site, command: &str) -> String {
    let said = site.said("alice", &command.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(said.code, 0, "{command}: {said:?}");
    said.out
}

async fn ledger_says(site: &Site, expected: &str) {
    let ledger = async || operator(site, "customers ledger 1").await;
    site.until(expected, 3 * SOON, ledger, |ledger| ledger.contains(expected)).await;
}

/// A step of `tests/pages/customers.py`.
async fn customers_do(step: &str, site: &Site, relay: &Lab) {
    let top = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut python = tokio::process::Command::new(top.join("target/labs/python/bin/python"));
    python.arg("-B").arg(top.join("tests/pages/customers.py")).args([step, &relay.fact("mail"), &site.url]);
    let output = python.kill_on_drop(true).output().await.expect("tests/lab/install-python makes it");
    assert!(output.status.success(), "{step}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Forty containers on pve1, whose owners are named in all four ways; and one guest that moves live.
fn forty() -> (World, String) {
    let mut world = World::builder(3).at(Time::now()).node_gib(512).vm(200, "pve1");
    let mut list =
        "\u{feff}ID;Name;E-Mail;Phone;Language;Time zone;Guests\r\nlive;Live;live@example.org;;;;200\r\n"
            .to_owned();
    for n in 0..40 {
        let id = ODD.get(n).map_or_else(|| format!("firm{n}"), |odd| (*odd).to_owned());
        let (language, vmid) = (["en", "de", "fr"][n % 3], 100 + n as u32);
        let listed = if n % 4 == 3 { vmid.to_string() } else { String::new() };
        list += &format!(
            "{id};<b>{id}</b> & Söhne;{id}@example.org;+44 1632 9601{n:02};{language};Europe/Paris;{listed}\r\n"
        );
        world = world.guest(vmid, "pve1", |guest| {
            (guest.kind, guest.cpus, guest.name) = (GuestKind::Lxc, 1, format!("shop-{id}"));
            match n % 4 {
                0 => guest.tags = vec!["web".into(), format!("customer-{id}")],
                1 => guest.notes = Some(format!("root password: hunter2\n**Customer:** {id}\n")),
                2 => guest.pool = Some(id.clone()),
                _ => {}
            }
        });
    }
    let mut world = world.build();
    (world.safety.slots_out, world.safety.slots_in) = (20, 20);
    (world, list)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forty_customers_are_asked_before_their_guests_restart() {
    let (relay, (world, list)) = (Lab::up("smtp-lab", &["--tls", "none"]), forty());
    let mut site = Site::open(world, 1.0).await;
    site.put("customers.csv", &list);
    let public = configure(&site, &relay, "", "file: customers.csv");
    site.start().await;

    operator(&site, "drain pve1 --at +20h --for 1h --reason firmware").await;
    ledger_says(&site, "Letters to 40 customers: 40 not sent yet.\nNo letter is needed for 1 customer.")
        .await;
    assert!(operator(&site, "customers preview 1 firm4").await.contains("shop-firm4: Startet zweimal neu"));
    operator(&site, "customers test 1 firm4").await;
    let letters = async || std::fs::read_dir(relay.fact("mail")).expect("the mailboxes").count();
    assert_eq!(letters().await, 1, "only the test has left");
    let case = site.phase(1, "preparing", SOON).await;
    operator(
        &site,
        &format!("approve 1 --plan {}", case["case"]["phase"]["shown"].as_str().expect("a plan")),
    )
    .await;
    site.until("some letters have left", SOON, letters, |letters| *letters > 5).await;
    site.kill().await;
    site.start().await;
    ledger_says(&site, "1 bounced and 39 accepted by the relay").await;

    customers_do("answer", &site, &relay).await;
    ledger_says(&site, "2 objected, 1 wants a call, 1 bounced, 1 link opened and 35 answered").await;
    let calls = operator(&site, "customers calls 1").await;
    assert!(
        calls.lines().count() == 6 && calls.contains("+44 1632 960102") && calls.contains("550"),
        "{calls}"
    );
    assert_eq!(site.said("tom", &["customers", "calls", "1"]).await.out, "", "a technician reads no names");
    site.until(
        "the objections hold",
        SOON,
        async || site.story(1).await,
        |story| story.contains("2 customers asked for another time"),
    )
    .await;

    operator(&site, "drain pve1 --at +15s").await;
    ledger_says(&site, "1 wants a call, 1 bounced and 38 accepted by the relay").await;
    customers_do("agree", &site, &relay).await;
    site.until(
        "the date has come",
        2 * SOON,
        async || site.story(1).await,
        |story| story.contains("the work cannot begin"),
    )
    .await;
    assert_eq!(site.strays(), [].into(), "one customer has not answered");
    operator(&site, "customers answer 1 gone read --text telephoned").await;
    site.phase(1, "handed-over", 5 * SOON).await;
    operator(&site, "done 1").await;
    site.phase(1, "closed", 5 * SOON).await;
    assert_eq!(site.strays(), [].into());
    customers_do("read", &site, &relay).await;

    for path in [
        "index.html",
        "m/1.html",
        "feed.atom",
        "maintenance.ics",
        "api/v2/summary.json",
        "api/v2/scheduled-maintenances.json",
    ] {
        let answer =
            reqwest::get(format!("{public}/{path}")).await.and_then(reqwest::Response::error_for_status);
        let text = answer.expect(path).text().await.expect(path);
        assert!(
            ["pve1", "shop-", "firm1", "Söhne"].iter().all(|name| !text.contains(name)),
            "{path}: {text}"
        );
    }
    for path in ["/metrics", "/api/v1/observed", "/api/v1/journal"] {
        let text = site.get(path).await.expect(path).to_string().replace("shop-firm", "");
        assert!(["firm1", "Söhne", "hunter2"].iter().all(|name| !text.contains(name)), "{path}");
    }
    let post = site.said("alice", &["post", "The shop of firm7 is slow", "--next", "15m"]).await;
    assert!(post.code != 0 && post.err.contains("customer (firm7)"), "{post:?}");
    assert!(operator(&site, "customers export firm4").await.contains("inventory"));
    operator(&site, "customers forget firm4").await;
    assert!(!operator(&site, "customers export firm4").await.contains("inventory"));
    customers_do("forgotten", &site, &relay).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_job_overruns_while_mail_is_down_and_the_customer_hears_of_it() {
    let (relay, texts) = (Lab::up("smtp-lab", &["--tls", "none"]), Arc::new(Mutex::new(Vec::new())));
    let list = json!([{"id": "acme", "mail": ["old@example.org", "acme@example.org"], "channels": "sms:+441632960123", "guests": [101]}]);
    let received = texts.clone();
    let sms =
        move |axum::Json(text): axum::Json<Value>| async move { received.lock().expect("unhurt").push(text) };
    let routes =
        axum::Router::new().route("/list", get(async move || axum::Json(list))).route("/sms", post(sms));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let others = format!("http://{}", listener.local_addr().expect("bound"));
    tokio::spawn(axum::serve(listener, routes).into_future());
    let mut site = Site::open(World::builder(3).at(Time::now()).ct(101, "pve1").build(), 1.0).await;
    site.put("sms.yaml", "service: SMS\nbody: '{\"to\": {{ to }}, \"text\": {{ title ~ \" \" ~ link }}}'\n");
    let sms = format!("sms: {{webhook: '{others}/sms', template: ./sms.yaml}}");
    let public = configure(&site, &relay, &sms, &format!("url: '{others}/list', give_way_after: 1s"));
    site.start().await;

    operator(&site, "drain pve1 --at +1h --yes").await;
    ledger_says(&site, "1 accepted by the relay").await;
    operator(&site, "customers answer 1 acme bounced").await;
    let letters = async || std::fs::read_dir(relay.fact("mail")).expect("the mailboxes").count();
    site.until("the second address has the letter", SOON, letters, |letters| *letters == 2).await;
    operator(&site, "drain pve1 --at +8s --for 24s").await;
    operator(&site, "customers answer 1 acme read").await;
    site.phase(1, "draining", SOON).await;
    drop(relay);

    let last = async || texts.lock().expect("unhurt").last().map(Value::to_string).unwrap_or_default();
    let late =
        site.until("the delay is told", 2 * SOON, last, |text| text.contains("The work takes longer")).await;
    assert!(
        ["+441632960123", "next message by", &format!("{public}/a/")].iter().all(|part| late.contains(part)),
        "{late}"
    );
    site.phase(1, "handed-over", SOON).await;
    operator(&site, "done 1").await;
    site.until("the end is told", 2 * SOON, last, |text| text.contains("The work is over")).await;
}
