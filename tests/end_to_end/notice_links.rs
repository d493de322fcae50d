//! From a request for planned work in a fleet to the operators' notices and the customer's letter, with the real program
//! and a strict mail server.

use pitlane::model::console_page::ConsolePage;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::Value;

use crate::contracts::notify_services::start_fake_service;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite, free_port};
use crate::end_to_end::smtp_real::{mail_header, received_mails};
use crate::frontends::sign_in::sign_in_with_token;

/// Configures a fleet with the cluster `berlin`. Its notices go by mail, by plain webhook and by a template. The first
/// relay for letters refuses its sender.
fn write_fleet(site: &TestSite, relay: &LabEnvironment, webhooks: &str) {
    let url = &site.url;
    let listen = site.listen_address();
    let port = relay.get_fact("port");
    let http = format!("http: {{listen: '{listen}', public_url: '{url}/', tokens_file: tokens.yaml}}");
    site.write_file("pitlane.yaml", &format!("state: state\nkill_file: stop\n{http}\nclusters: clusters\n"));
    site.write_file("policies/manual.yaml", &MANUAL_POLICY.replace(", osds_up, pgs_clean", ""));
    site.write_file("customers.csv", "id,mail,guests\nbakery,it@bäcker.example,101\n");
    let quick = QUICK_CONFIG.replace("policies: policies", "policies: ../policies");
    let proxmox = site.proxmox_section();
    let public = format!("127.0.0.1:{}", free_port());
    let smtp = format!("host: 127.0.0.1, port: {port}, tls: none, to: [ops@example.org]");
    site.write_file(
        "clusters/berlin.yaml",
        &format!(
            "mode: approve\nself: {{outside: true}}\nceph: {{setup: none}}\n{quick}{proxmox}
public: {{provider: Example Hosting, url: 'http://{public}', listen: '{public}', mail: help@example.org}}
notify:
  channels:
    refusing: {{smtp: {{{smtp}, from: banned@example.org}}}}
    relay: {{smtp: {{{smtp}, from: help@example.org}}}}
    plain: {{webhook: '{webhooks}/plain'}}
    chat: {{webhook: '{webhooks}/chat', template: mattermost}}
  tell: [relay, plain, chat]
customers: {{mail: [refusing, relay], file: ../customers.csv}}
"
        ),
    );
}

/// Waits for the first mail to `address`, and returns it with its text, in which soft line breaks are removed.
async fn wait_for_mail(site: &TestSite, relay: &LabEnvironment, address: &str) -> (Value, String) {
    let find = async || received_mails(relay).into_iter().find(|mail| mail["to"][0] == address);
    let mail = site.wait_until(address, EVENT_TIMEOUT, find, Option::is_some).await.expect("it was just seen");
    let text = mail["text"].as_str().expect("a text").replace("=\r\n", "");
    (mail, text)
}

/// Returns the page with no-break spaces as ordinary ones, or `None` for an error or a redirect to the sign-in page.
async fn open_page(url: &str, cookie: &str) -> Option<String> {
    let client = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build().expect("a client");
    let request = client.get(url).header("cookie", cookie.split(';').next().unwrap_or_default());
    let response = request.send().await.ok().filter(|response| response.status().is_success())?;
    Some(response.text().await.ok()?.replace('\u{a0}', " "))
}

fn text_between<'a>(text: &'a str, before: &str, after: &str) -> &'a str {
    let found = text.split_once(before).and_then(|(_, rest)| rest.split_once(after));
    found.unwrap_or_else(|| panic!("no {before:?} in {text}")).0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn every_channel_links_to_the_case_and_everybody_reads_the_same_pause() {
    let relay = LabEnvironment::start("smtp-lab", &["--tls", "none"]);
    let (webhooks, posted) = start_fake_service(|_| (200, None, "ok".to_owned())).await;
    let world = SimCluster::builder(3).starting_at(Time::now()).with_container(101, "pve1").with_vm(102, "pve1");
    let mut site = TestSite::new(world.build(), 1.0).await;
    write_fleet(&site, &relay, &webhooks);
    site.start_service().await;
    let run = async |words: &[&str]| {
        let output = site.run_cli("alice", &[&["--cluster", "berlin"][..], words].concat()).await;
        assert_eq!(output.code, 0, "{output:?}");
    };
    run(&["drain", "pve1", "--at", "+20h", "--for", "1h", "--reason", "new firmware"]).await;

    let link = format!("{}/clusters/berlin/cases/1", site.url);
    let (mail, notice) = wait_for_mail(&site, &relay, "ops@example.org").await;
    assert_eq!(mail_header(&mail, "From"), "\"pitlane berlin\" <help@example.org>");
    let both = async || posted.lock().expect("unhurt").clone();
    let posts = site.wait_until("both webhooks", EVENT_TIMEOUT, both, |posts| posts.len() >= 2).await;
    let body_at = |path: &str| &posts.iter().find(|post| post.path == path).expect(path).body;
    assert_eq!(body_at("/plain")["link"], link.as_str());
    for text in [notice.clone(), body_at("/plain").to_string(), body_at("/chat").to_string()] {
        for part in [link.as_str(), "Reason: new firmware, asked by alice", " UTC", "restarted twice", "to 1 customer"]
        {
            assert!(text.contains(part), "no {part:?} in {text}");
        }
    }

    let cookie = tokio::task::block_in_place(|| sign_in_with_token(site.listen_address(), "alice"));
    let case_page = open_page(&link, &cookie).await.expect("the link opens");
    let pause = text_between(&notice, "for about ", " each");
    assert_eq!(text_between(&case_page, "off for about ", " now"), pause);
    for page in [
        ConsolePage::Overview,
        ConsolePage::Node("pve1".into()),
        ConsolePage::Recovery,
        ConsolePage::Schedules,
        ConsolePage::RestorePlan("pve1".into()),
        ConsolePage::StatusPageEditor,
    ] {
        let url = format!("{}/clusters/berlin{}", site.url, page.path());
        site.wait_until(&url, EVENT_TIMEOUT, async || open_page(&url, &cookie).await, Option::is_some).await;
    }

    run(&["approve", "1", "--plan", &text_between(&notice, "--plan ", "\n")[..12]]).await;
    // The second relay is used at once, although `give_way_after` is five minutes.
    let (mail, letter) = wait_for_mail(&site, &relay, "it@xn--bcker-gra.example").await;
    assert_eq!(text_between(&letter, "for about ", " each"), pause);
    assert_eq!(mail_header(&mail, "From"), "\"Example Hosting\" <help@example.org>");
    assert!(mail_header(&mail, "Subject").starts_with("Planned work on your servers: "), "{letter}");
}
