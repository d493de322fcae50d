//! Tests the shipped notification templates against local servers that accept only what each service documents, and
//! refuse as it does.

use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, Method, Response, StatusCode, Uri};
use pitlane::adapters::notify::{ServiceChannel, ServiceChannelConfig, WebhookChannel, WebhookConfig};
use pitlane::config::ChannelSettings;
use pitlane::model::ids::CaseId;
use pitlane::model::notice::{Notice, NoticeId, NoticeUrgency};
use pitlane::model::seen::PortError;
use pitlane::net::tls::TlsTrust;
use pitlane::ports::Notifier;
use serde_json::Value;

use super::webhook_server::serve_on_loopback;
use crate::contracts::notify_forms::{SERVICES, ServiceContract};

/// One request that a fake service received.
#[derive(Clone, Debug)]
pub struct ReceivedRequest {
    pub method: Method,
    /// The path with its query, exactly as it was sent.
    pub path: String,
    pub headers: HeaderMap,
    pub body: Value,
}

impl ReceivedRequest {
    pub fn header_value(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }
}

/// A response: the status, an optional `Retry-After`, and the body.
pub type ServiceResponse = (u16, Option<u32>, String);

/// Serves `answer` on a free loopback port. Returns the URL and the requests received.
pub async fn start_fake_service(
    answer: impl Fn(&ReceivedRequest) -> ServiceResponse + Send + Sync + 'static,
) -> (String, Arc<Mutex<Vec<ReceivedRequest>>>) {
    pitlane::net::tls::install_crypto_provider();
    let arrived: Arc<Mutex<Vec<ReceivedRequest>>> = Arc::default();
    let answer = Arc::new(answer);
    let all = arrived.clone();
    let router = Router::new().fallback(async move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
        let body = serde_json::from_slice(&body).unwrap_or_default();
        let one = ReceivedRequest { method, path: uri.to_string(), headers, body };
        all.lock().expect("unhurt").push(one.clone());
        let (status, wait, text) = answer(&one);
        let mut response = Response::new(Body::from(text));
        *response.status_mut() = StatusCode::from_u16(status).expect("a status");
        if let Some(wait) = wait {
            response.headers_mut().insert("retry-after", wait.into());
        }
        response
    });
    (format!("http://{}", serve_on_loopback(router).await), arrived)
}

/// Returns the channel's settings, loaded from a real configuration file.
fn load_channel_settings(form: &ServiceContract, url: &str) -> ChannelSettings {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("token"), form.token).expect("writes");
    let values: BTreeMap<_, _> = form.values.iter().copied().collect();
    let mut channel = serde_json::json!({
        "webhook": format!("{url}{}", form.webhook), "template": form.template, "values": values});
    if !form.token.is_empty() {
        channel["token_file"] = "token".into();
    }
    let text = serde_json::json!({"notify": {"channels": {"it": channel}, "page": ["it"]}}).to_string();
    let file = dir.path().join("pitlane.yaml");
    fs::write(&file, text).expect("writes");
    let config =
        pitlane::config::load_cluster_config(&file).unwrap_or_else(|mistakes| panic!("{}: {mistakes}", form.template));
    config.notify.channels.values().next().expect("one channel").clone()
}

fn service_notifier(form: &ServiceContract, url: &str, pages: Option<&str>) -> ServiceChannel {
    let ChannelSettings { webhook, template, values, token, .. } = load_channel_settings(form, url);
    let url = webhook.expect("written").parse().expect("a URL");
    let bearer = token.map(|token| token.0);
    let webhook = WebhookConfig { url, bearer, trust: TlsTrust::System, certificate: None, proxy: None, limit: None };
    let template = *template.expect("written");
    let pages = pages.map(str::to_owned);
    ServiceChannel::new(ServiceChannelConfig { webhook, template, values, cluster: Some("lab".into()), pages })
        .expect("is made")
}

/// Text with markup and mentions, which every service must treat as plain text.
pub const HOSTILE_TEXT: &str = "pve2: \"FAN 3\" <!channel> @all *b* _i_ [a](http://x.example) ```x``` <b>&amp;";

fn hostile_notice(id: &str) -> Notice {
    Notice {
        id: NoticeId(id.to_owned()),
        at: "2026-01-01T12:00:00Z".parse().expect("a valid instant"),
        urgency: NoticeUrgency::Page,
        title: HOSTILE_TEXT.into(),
        body: format!("{HOSTILE_TEXT}\n\nWhat pitlane does: waits.\n\nWhat to do: look.\n"),
        node: Some("pve2".into()),
        case: Some(CaseId(7)),
        to: Vec::new(),
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    }
}

/// Returns the extreme cases of a notice: complete, minimal, and far too long.
fn sample_notices() -> [Notice; 3] {
    let long = format!("{HOSTILE_TEXT} ü\n").repeat(2_000);
    let bare = Notice {
        node: None,
        case: None,
        urgency: NoticeUrgency::Tell,
        body: "Nothing to do.\n".into(),
        ..hostile_notice("test/1")
    };
    [
        hostile_notice("case-7/died"),
        bare,
        Notice { title: HOSTILE_TEXT.repeat(30), body: long, ..hostile_notice("case-7/long") },
    ]
}

#[tokio::test]
async fn each_service_takes_its_notices_with_a_link_and_without() {
    for form in SERVICES {
        let (url, arrived) = start_fake_service(|one| (form.answer)(one)).await;
        for pages in [Some("https://pitlane.example"), None] {
            for notice in sample_notices() {
                let sent = service_notifier(form, &url, pages).send_notice(&notice).await;
                let last = arrived.lock().expect("unhurt").last().cloned().expect("something arrived");
                assert_eq!(sent, Ok(()), "{}: {}\n{last:?}", form.template, notice.id);
                let text = last.body.to_string();
                let link = match notice.case {
                    Some(_) => "https://pitlane.example/cases/7",
                    None => "https://pitlane.example/",
                };
                assert_eq!(text.contains(link), pages.is_some(), "{}: {text}", form.template);
                let cut = text.contains("(cut)");
                assert_eq!(cut, notice.id.0 == "case-7/long", "{}: {text}", form.template);
            }
        }
    }
}

#[tokio::test]
async fn only_a_documented_success_response_counts_as_sent() {
    for form in SERVICES {
        for (status, text, kind, why) in form.refusals {
            let (url, _) = start_fake_service(|_| (*status, None, (*text).to_owned())).await;
            let sent = service_notifier(form, &url, None).send_notice(&hostile_notice("case-7/died")).await;
            let error = sent.expect_err(form.template);
            assert_eq!(error.metric_label(), *kind, "{}: {error}", form.template);
            assert!(error.to_string().contains(why), "{}: {error}", form.template);
            assert!(form.token.is_empty() || !error.to_string().contains(form.token), "{error}");
        }
    }
}

#[tokio::test]
async fn the_end_of_a_case_closes_what_its_notices_opened() {
    for form in SERVICES {
        let (url, arrived) = start_fake_service(|one| (form.answer)(one)).await;
        let channel = service_notifier(form, &url, None);
        let ids = ["case-7/died", "case-7/overrun"];
        for id in ids {
            channel.send_notice(&hostile_notice(id)).await.expect("sent");
        }
        let ends = ids.map(|id| NoticeId(id.to_owned())).to_vec();
        channel.send_notice(&Notice { ends, ..hostile_notice("case-7/closed") }).await.expect("sent");
        let all = std::mem::take(&mut *arrived.lock().expect("unhurt"));
        let mut opened = all[..2].to_vec();
        let mut closed = all[2..].to_vec();
        let Some(incident) = form.incident else {
            assert_eq!(closed.len(), 1, "{}: it is told as any other", form.template);
            continue;
        };
        opened.sort_by_key(&incident);
        closed.sort_by_key(&incident);
        let of = |all: &[ReceivedRequest], open| all.iter().map(|one| (open, incident(one).1)).collect::<Vec<_>>();
        assert_eq!(opened.iter().map(incident).collect::<Vec<_>>(), of(&opened, true), "{}", form.template);
        assert_eq!(closed.iter().map(incident).collect::<Vec<_>>(), of(&opened, false), "{}", form.template);
        // A test notice closes the incident that it opens.
        channel.send_test_notice(&hostile_notice("test/1")).await.expect("sent");
        let all = arrived.lock().expect("unhurt");
        let tried: Vec<_> = all.iter().map(incident).collect();
        assert_eq!((tried[0].0, tried[1].0, &tried[0].1), (true, false, &tried[1].1), "{}", form.template);
    }
}

#[tokio::test]
async fn nothing_is_sent_before_the_service_wants_to_be_asked_again() {
    let telegram = SERVICES.iter().find(|form| form.template == "telegram").expect("there");
    let busy = || {
        let first = std::sync::atomic::AtomicBool::new(true);
        move |_: &ReceivedRequest| {
            if first.swap(false, std::sync::atomic::Ordering::SeqCst) {
                (429, Some(1), r#"{"ok":false,"description":"Too Many Requests: retry after 1"}"#.to_owned())
            } else {
                (200, None, r#"{"ok":true}"#.to_owned())
            }
        }
    };
    for own in [false, true] {
        let (url, arrived) = start_fake_service(busy()).await;
        let channel: Box<dyn Notifier> = if own {
            let url = url.parse().expect("a URL");
            let webhook = WebhookConfig {
                url,
                bearer: None,
                trust: TlsTrust::System,
                certificate: None,
                proxy: None,
                limit: None,
            };
            Box::new(WebhookChannel::new(webhook).expect("is made"))
        } else {
            Box::new(service_notifier(telegram, &url, None))
        };
        // The channel counts as unreachable until then, so its other notices wait as well.
        for _ in 0..3 {
            let sent = channel.send_notice(&hostile_notice("case-7/died")).await;
            assert_eq!(sent.as_ref().err().map(PortError::metric_label), Some("unreachable"), "{sent:?}");
            assert_eq!(arrived.lock().expect("unhurt").len(), 1);
        }
        while channel.send_notice(&hostile_notice("case-7/died")).await.is_err() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        assert_eq!(arrived.lock().expect("unhurt").len(), 2);
    }
}
