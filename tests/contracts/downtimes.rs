//! The downtime templates against local servers, for the systems that no lab has: Checkmk, and Zabbix from 6.4 on.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use pitlane::adapters::notify::{ServiceChannel, ServiceChannelConfig, WebhookConfig};
use pitlane::config::ChannelSettings;
use pitlane::model::notice::{Notice, NoticeDowntime, NoticeId, NoticeUrgency};
use pitlane::model::state::TurnDecision;
use pitlane::model::time::{Time, time_after};
use pitlane::net::tls::TlsTrust;
use pitlane::ports::{NoticeOutbox, Notifier, StorePort};
use pitlane::reconcile::delivery::NoticeDelivery;
use serde_json::json;

use super::notify_services::start_fake_service;
use crate::end_to_end::lab::RealClock;

/// Builds the only channel of this configuration file.
pub fn build_downtime_channel(file: &Path) -> ServiceChannel {
    let config = pitlane::config::load_cluster_config(file).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let ChannelSettings { webhook, template, values, token, ca_pem, .. } =
        config.notify.channels.values().next().expect("one channel").clone();
    let trust = TlsTrust::from_config(ca_pem.map(Into::into), &[]).expect("a certificate");
    let url = webhook.expect("written").parse().expect("a URL");
    let bearer = token.map(|token| token.0);
    let webhook = WebhookConfig { url, bearer, trust, certificate: None, proxy: None, limit: None };
    let template = *template.expect("written");
    let cluster = Some("lab".into());
    ServiceChannel::new(ServiceChannelConfig { webhook, template, values, cluster, pages: None }).expect("is made")
}

pub fn downtime_notice(host: &str, is_ending: bool) -> Notice {
    let start = NoticeId("downtime/case-7/1".into());
    let at = Time::now();
    Notice {
        id: if is_ending { NoticeId(format!("{start}/end")) } else { start.clone() },
        at,
        urgency: NoticeUrgency::Tell,
        title: "pve1 is under maintenance (case 7)".into(),
        body: String::new(),
        node: Some("pve1".into()),
        case: None,
        to: vec!["it".into()],
        ends: if is_ending { vec![start] } else { Vec::new() },
        links_to: None,
        downtime: Some(NoticeDowntime {
            hosts: [host.to_owned(), "a\"b".to_owned()].into(),
            until: time_after(at, Duration::from_secs(3600)),
        }),
    }
}

fn shipped_downtime_channel(template: &str, url: &str) -> ServiceChannel {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("token"), "secret").expect("writes");
    let channel = json!({"webhook": url, "template": template, "token_file": "token", "values": {"user": "pitlane"}});
    fs::write(dir.path().join("pitlane.yaml"), json!({"notify": {"channels": {"it": channel}}}).to_string())
        .expect("writes");
    build_downtime_channel(&dir.path().join("pitlane.yaml"))
}

#[tokio::test]
async fn a_recent_zabbix_gets_the_token_only_in_the_header_and_none_for_its_version() {
    let (url, arrived) = start_fake_service(|request| {
        let result = match request.body["method"].as_str() {
            Some("apiinfo.version") => json!("7.4.1"),
            Some("host.get") => json!([{"hostid": "10"}]),
            _ => json!([]),
        };
        (200, None, json!({"result": result}).to_string())
    })
    .await;
    shipped_downtime_channel("zabbix-downtime", &url)
        .send_notice(&downtime_notice("pve1", false))
        .await
        .expect("is set");
    let arrived = arrived.lock().expect("unhurt");
    let logins: Vec<&str> = arrived.iter().map(|request| request.header_value("authorization")).collect();
    assert_eq!(logins, ["", "Bearer secret", "Bearer secret", "Bearer secret"]);
    assert!(arrived.iter().all(|request| request.body["auth"].is_null()));
    assert_eq!(arrived[3].body["params"]["hosts"], json!([{"hostid": "10"}]));
}

#[tokio::test]
async fn checkmk_deletes_by_the_comment_before_it_sets_a_downtime_and_at_its_end() {
    let (url, arrived) = start_fake_service(|_| (204, None, String::new())).await;
    let channel = shipped_downtime_channel("checkmk-downtime", &url);
    for is_ending in [false, true] {
        channel.send_notice(&downtime_notice("pve1", is_ending)).await.expect("is sent");
    }
    let arrived = arrived.lock().expect("unhurt");
    let paths: Vec<&str> =
        arrived.iter().map(|request| request.path.trim_start_matches("/domain-types/downtime/")).collect();
    assert_eq!(paths, ["actions/delete/invoke", "collections/host", "collections/service", "actions/delete/invoke"]);
    assert_eq!(arrived[1].header_value("authorization"), "Bearer pitlane secret");
    assert_eq!(arrived[1].body["query"]["expr"][0], json!({"op": "=", "left": "name", "right": "a\"b"}));
    assert_eq!(arrived[2].body["comment"], "pitlane lab.downtime.case-7.1");
    assert_eq!(arrived[3].body["query"]["right"], arrived[2].body["comment"]);
}

#[tokio::test]
async fn a_downtime_that_could_not_be_set_is_not_set_after_its_end() {
    let is_up = Arc::new(AtomicBool::new(false));
    let answers = is_up.clone();
    let (url, arrived) =
        start_fake_service(move |_| (if answers.load(Ordering::SeqCst) { 204 } else { 503 }, None, String::new()))
            .await;
    let dir = tempfile::tempdir().expect("a directory");
    let store = pitlane::adapters::store::open_store(dir.path(), Arc::new(RealClock)).expect("opens");
    let channel: Arc<dyn Notifier> = Arc::new(shipped_downtime_channel("checkmk-downtime", &url));
    let delivery = NoticeDelivery::new(
        Arc::new(store.clone()),
        [("it".into(), channel)].into(),
        Arc::new(RealClock),
        Arc::new(|_, _| {}),
    );
    for is_ending in [false, true] {
        is_up.store(is_ending, Ordering::SeqCst);
        let decision = TurnDecision { notices: vec![downtime_notice("pve1", is_ending)], ..TurnDecision::default() };
        store.commit_decision(&decision, Time::now()).await.expect("commits");
        delivery.deliver_due_notices().await.expect("reads the outbox");
    }
    assert_eq!(store.list_undelivered().await.expect("reads"), []);
    assert!(arrived.lock().expect("unhurt").iter().all(|request| request.path.ends_with("/delete/invoke")));
}
