//! Tests the webhook notifier against a server that refuses, drops the connection or never responds, and that delivery
//! survives all of these.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane::adapters::notify::{WebhookChannel, WebhookConfig};
use pitlane::adapters::store::SqlStore;
use pitlane::model::notice::{ChannelName, Notice, NoticeId, NoticeUrgency};
use pitlane::model::seen::PortError;
use pitlane::model::state::TurnDecision;
use pitlane::model::time::{Time, time_after};
use pitlane::net::tls::TlsTrust;
use pitlane::ports::{Clock, NoticeOutbox, Notifier, StorePort};
use pitlane::reconcile::delivery::NoticeDelivery;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

const GENEROUS_TIMEOUT: Duration = Duration::from_secs(60);

/// How the server handles one request. They are used in order, and the last one repeats.
#[derive(Clone, Copy)]
enum WebhookBehaviour {
    Answers(&'static str),
    BreaksOff,
    Silent,
}

type ReceivedTexts = Arc<Mutex<Vec<String>>>;

/// Starts a server on a free loopback port. Returns its URL and the requests that it receives.
async fn start_server(behaviours: Vec<WebhookBehaviour>) -> (String, ReceivedTexts) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has a free port");
    let url = format!("http://{}/hook", listener.local_addr().expect("bound"));
    let received = ReceivedTexts::default();
    let all = received.clone();
    tokio::spawn(async move {
        let mut held = Vec::new();
        for n in 0.. {
            let Ok((mut stream, _)) = listener.accept().await else { return };
            let mut text = String::new();
            let mut part = [0; 4096];
            // Headers and body may arrive separately. The body is JSON, so the request ends with a brace.
            while !text.trim_end().ends_with('}') {
                match stream.read(&mut part).await {
                    Ok(n) if n > 0 => text.push_str(&String::from_utf8_lossy(&part[..n])),
                    _ => break,
                }
            }
            all.lock().expect("nobody panics with it").push(text);
            match behaviours[n.min(behaviours.len() - 1)] {
                WebhookBehaviour::Answers(line) => {
                    let answer = format!("HTTP/1.1 {line}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
                    let _ = stream.write_all(answer.as_bytes()).await;
                }
                WebhookBehaviour::BreaksOff => drop(stream),
                WebhookBehaviour::Silent => held.push(stream),
            }
        }
    });
    (url, received)
}

fn webhook_notifier(url: &str, limit: Duration) -> WebhookChannel {
    // The program installs the provider at startup. Installing it again has no effect.
    pitlane::net::tls::install_crypto_provider();
    let url = url.parse().expect("a URL");
    WebhookChannel::new(WebhookConfig {
        url,
        bearer: Some("secret".into()),
        trust: TlsTrust::System,
        certificate: None,
        proxy: None,
        limit: Some(limit),
    })
    .expect("is made")
}

fn test_noon() -> Time {
    "2026-01-01T12:00:00Z".parse().expect("a valid instant")
}

fn page_notice(id: &str) -> Notice {
    Notice {
        id: NoticeId(id.to_owned()),
        at: test_noon(),
        urgency: NoticeUrgency::Page,
        title: "pve2 died".into(),
        body: "What to do: look.\n".into(),
        node: Some("pve2".into()),
        case: None,
        to: vec!["oncall".into()],
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    }
}

#[tokio::test]
async fn each_webhook_failure_maps_to_its_error_kind() {
    for (behaviour, kind) in [
        (WebhookBehaviour::Answers("204 No Content"), "arrived"),
        (WebhookBehaviour::Answers("500 Internal Server Error"), "unreachable"),
        (WebhookBehaviour::Answers("403 Forbidden"), "refused"),
        (WebhookBehaviour::Answers("302 Found"), "refused"),
        (WebhookBehaviour::BreaksOff, "too_slow"),
    ] {
        let (url, received) = start_server(vec![behaviour]).await;
        let sent = webhook_notifier(&url, GENEROUS_TIMEOUT).send_notice(&page_notice("case-7/died")).await;
        assert_eq!(sent.as_ref().err().map_or("arrived", PortError::metric_label), kind, "{sent:?}");
        let text = received.lock().expect("nobody panics with it")[0].clone();
        assert!(text.to_lowercase().contains("idempotency-key: case-7/died"), "{text}");
        assert!(text.contains("Bearer secret") && text.contains("\"title\":\"pve2 died\""), "{text}");
    }
    let nobody =
        webhook_notifier("http://127.0.0.1:1/hook", GENEROUS_TIMEOUT).send_notice(&page_notice("case-7/died")).await;
    assert_eq!(nobody.err().map(|why| why.metric_label()), Some("unreachable"));
}

#[tokio::test]
async fn a_webhook_that_takes_the_notice_and_stays_silent_is_too_slow() {
    let (url, received) = start_server(vec![WebhookBehaviour::Silent]).await;
    let notifier = webhook_notifier(&url, GENEROUS_TIMEOUT);
    let notice = page_notice("case-7/died");
    let pause_clock_once_received = async {
        while received.lock().expect("nobody panics with it").is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        // A paused clock jumps to the call's deadline.
        tokio::time::pause();
    };
    let (sent, in_time) =
        tokio::join!(notifier.send_notice(&notice), tokio::time::timeout(GENEROUS_TIMEOUT, pause_clock_once_received));
    in_time.expect("the notice arrives");
    assert!(matches!(sent, Err(PortError::TooSlow(_))), "{sent:?}");
}

struct SettableClock(Mutex<Time>);

impl Clock for SettableClock {
    fn now(&self) -> Time {
        *self.0.lock().expect("nobody panics with it")
    }
}

#[tokio::test]
async fn a_notice_that_may_have_arrived_is_sent_again_under_the_same_id() {
    let (url, received) = start_server(vec![
        WebhookBehaviour::BreaksOff,
        WebhookBehaviour::Answers("500 Oh No"),
        WebhookBehaviour::Answers("200 OK"),
    ])
    .await;
    let clock = Arc::new(SettableClock(Mutex::new(test_noon())));
    let store = Arc::new(SqlStore::in_memory(clock.clone()));
    let decision = TurnDecision { notices: vec![page_notice("case-7/died")], ..TurnDecision::default() };
    store.commit_decision(&decision, test_noon()).await.expect("commits");
    let channels: BTreeMap<ChannelName, Arc<dyn Notifier>> =
        [("oncall".into(), Arc::new(webhook_notifier(&url, GENEROUS_TIMEOUT)) as Arc<dyn Notifier>)].into();
    let mut attempts = 0;
    while !store.list_undelivered().await.expect("reads").is_empty() {
        // Create a new `NoticeDelivery` each time, so that only stored state carries over.
        let delivery =
            NoticeDelivery::new(store.clone(), channels.clone(), clock.clone(), Arc::new(|_: &ChannelName, _| ()));
        delivery.deliver_due_notices().await.expect("reads");
        delivery.deliver_due_notices().await.expect("reads: not due yet, so nothing is sent");
        let mut now = clock.0.lock().expect("nobody panics with it");
        *now = time_after(*now, Duration::from_secs(10));
        attempts += 1;
        assert!(attempts < 5, "it never arrives");
    }
    assert_eq!(attempts, 3);
    let received = received.lock().expect("nobody panics with it");
    let same = received.iter().filter(|t| t.to_lowercase().contains("idempotency-key: case-7/died")).count();
    assert_eq!((received.len(), same), (3, 3));
}

/// Fails the notices whose IDs begin with a prefix, and lists the others.
#[derive(Default)]
struct ChoosyChannel {
    failure: Mutex<Option<(&'static str, PortError)>>,
    arrived: Mutex<Vec<String>>,
}

#[async_trait::async_trait]
impl Notifier for ChoosyChannel {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        if let Some((prefix, error)) = &*self.failure.lock().expect("nobody panics with it")
            && notice.id.0.starts_with(prefix)
        {
            return Err(error.clone());
        }
        self.arrived.lock().expect("nobody panics with it").push(notice.id.0.clone());
        Ok(())
    }
}

/// Stores three notices 50 s apart, and returns those that arrive in the first `secs`.
async fn deliver_three_notices(failure: (&'static str, PortError), fails_for_secs: u64, secs: u64) -> Vec<String> {
    let clock = Arc::new(SettableClock(Mutex::new(test_noon())));
    let store = Arc::new(SqlStore::in_memory(clock.clone()));
    let channel = Arc::new(ChoosyChannel::default());
    let channels = [("oncall".into(), channel.clone() as Arc<dyn Notifier>)].into();
    let delivery = NoticeDelivery::new(store.clone(), channels, clock.clone(), Arc::new(|_: &ChannelName, _| ()));

    let mut ids = ["first", "second", "third"].into_iter();
    for second in (0..=secs).step_by(5) {
        *clock.0.lock().expect("nobody panics with it") = time_after(test_noon(), Duration::from_secs(second));
        *channel.failure.lock().expect("nobody panics with it") = (second < fails_for_secs).then(|| failure.clone());
        if second % 50 == 0
            && let Some(id) = ids.next()
        {
            let decision = TurnDecision { notices: vec![page_notice(id)], ..TurnDecision::default() };
            store.commit_decision(&decision, clock.now()).await.expect("commits");
        }
        delivery.deliver_due_notices().await.expect("reads");
    }
    channel.arrived.lock().expect("nobody panics with it").clone()
}

#[tokio::test]
async fn a_command_delivers_its_last_notice_before_it_ends() {
    let clock = Arc::new(SettableClock(Mutex::new(test_noon())));
    let store = Arc::new(SqlStore::in_memory(clock.clone()));
    let channel = Arc::new(ChoosyChannel::default());
    let channels = [("oncall".into(), channel.clone() as Arc<dyn Notifier>)].into();
    let delivery = NoticeDelivery::new(store.clone(), channels, clock.clone(), Arc::new(|_: &ChannelName, _| ()));
    let decision = TurnDecision { notices: vec![page_notice("last")], ..TurnDecision::default() };
    store.commit_decision(&decision, clock.now()).await.expect("commits");

    let stop = tokio_util::sync::CancellationToken::new();
    stop.cancel();
    delivery.run_delivery_loop(Arc::default(), stop).await;

    assert_eq!(*channel.arrived.lock().expect("nobody panics with it"), ["last"]);
}

#[tokio::test]
async fn notices_arrive_in_order_after_their_channel_was_away() {
    for error in [PortError::Unreachable("down".into()), PortError::Refused("wrong password".into())] {
        for away_secs in [45, 90, 170, 650] {
            let arrived = deliver_three_notices(("", error.clone()), away_secs, 1000).await;
            assert_eq!(arrived, ["first", "second", "third"], "{error} for {away_secs} s");
        }
    }
}

#[tokio::test]
async fn a_notice_that_never_passes_holds_up_no_other() {
    for (error, within_secs) in [(PortError::Refused("400".into()), 100), (PortError::Unreachable("500".into()), 200)] {
        assert_eq!(deliver_three_notices(("first", error), u64::MAX, within_secs).await, ["second", "third"]);
    }
}
