//! Gives every shipped template a server that refuses each request and repeats it, piece by piece. No error may show a
//! secret.

use std::collections::BTreeMap;
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use pitlane::adapters::tickets::{HttpTicketConfig, HttpTickets, RequestTracker, RtConfig, TeamTickets};
use pitlane::model::settings::ticket_template::JsonPointer;
use pitlane::model::settings::tickets::TicketStatusNames;
use pitlane::net::tls::TlsTrust;
use pitlane::ports::Notifier;
use serde_json::{Value, json};

use super::downtimes::{build_downtime_channel, downtime_notice};
use super::notify_forms::SERVICES;
use super::notify_services::{ReceivedRequest, start_fake_service};
use super::tickets_server::{new_ticket_adapter, open_work_order};
use super::tickets_systems::{TICKET_SYSTEMS, TicketFixture};

/// URLs, JSON and Base64 each spell it differently.
const SECRET: &str = "hush/hush+hush:hush=";
const KEY_IN_URL: &str = "hushhushhushhushhush";
/// More than any request has pieces.
const TRIES: usize = 30;
/// An error quotes only 200 characters, so each piece repeats less than that.
const PIECE_LENGTH_MAX: usize = 150;

const DOWNTIME_TEMPLATES: [(&str, &[(&str, &str)]); 3] = [
    ("zabbix-downtime", &[]),
    ("icinga-downtime", &[("user", "pitlane")]),
    ("checkmk-downtime", &[("user", "pitlane")]),
];

fn split_into_pieces(request: &ReceivedRequest) -> Vec<String> {
    let headers = request.headers.iter().map(|(name, value)| format!("{name}: {}", value.to_str().expect("ASCII")));
    let fields = request.body.as_object().into_iter().flatten().map(|(name, value)| format!("{name}: {value}"));
    let pieces = [request.path.clone()].into_iter().chain(headers).chain(fields);
    pieces.map(|piece| piece.chars().take(PIECE_LENGTH_MAX).collect()).collect()
}

/// Returns the server's address. It repeats the next piece in each answer, which `wrap` makes of that text.
async fn start_repeating_server(wrap: fn(String) -> Value) -> String {
    let answered = AtomicUsize::new(0);
    let answer = move |request: &ReceivedRequest| {
        let pieces = split_into_pieces(request);
        let piece = &pieces[answered.fetch_add(1, Ordering::SeqCst) % pieces.len()];
        (422, None, wrap(format!("repeated {piece}")).to_string())
    };
    start_fake_service(answer).await.0
}

fn assert_secrets_are_blanked(name: &str, errors: &[String]) {
    assert!(errors.iter().any(|error| error.contains("repeated") && error.contains("[secret]")), "{name}: {errors:#?}");
    for error in errors {
        let decoded =
            error.split(' ').filter_map(|word| BASE64_STANDARD.decode(word).ok()).flatten().collect::<Vec<_>>();
        assert!(!error.contains("hush") && !String::from_utf8_lossy(&decoded).contains("hush"), "{name}: {error}");
    }
}

#[tokio::test]
async fn no_refusal_of_a_channel_shows_a_secret() {
    let services = SERVICES.iter().map(|form| (form.template, form.values, !form.token.is_empty()));
    let downtimes = DOWNTIME_TEMPLATES.map(|(template, values)| (template, values, true));
    for (template, values, has_token) in services.chain(downtimes) {
        let url = start_repeating_server(Value::from).await;
        let dir = tempfile::tempdir().expect("a directory");
        let values: BTreeMap<_, _> = values.iter().copied().collect();
        let mut channel = json!({"webhook": format!("{url}/{KEY_IN_URL}"), "template": template, "values": values});
        if has_token {
            fs::write(dir.path().join("token"), SECRET).expect("writes");
            channel["token_file"] = "token".into();
        }
        let file = dir.path().join("pitlane.yaml");
        fs::write(&file, json!({"notify": {"channels": {"it": channel}}}).to_string()).expect("writes");

        let channel = build_downtime_channel(&file);
        let mut errors = Vec::new();
        for _ in 0..TRIES {
            errors.push(channel.send_notice(&downtime_notice("pve1", false)).await.expect_err(template).to_string());
        }
        assert_secrets_are_blanked(template, &errors);
    }
}

async fn collect_refusals(tickets: &TeamTickets) -> Vec<String> {
    let mut errors = Vec::new();
    for _ in 0..TRIES {
        errors.push(open_work_order(tickets).await.expect_err("it is refused").to_string());
    }
    errors
}

#[tokio::test]
async fn no_refusal_of_a_ticket_system_shows_a_secret() {
    let wrap = |text| json!({"message": text});
    for setup in &TICKET_SYSTEMS {
        let HttpTicketConfig { mut template, values, secrets, .. } = TicketFixture::start(setup).await.config;
        template.why = vec![JsonPointer("/message".to_owned())];
        let config = HttpTicketConfig {
            url: start_repeating_server(wrap).await.parse().expect("a URL"),
            trust: TlsTrust::System,
            certificate: None,
            proxy: None,
            template,
            values,
            secrets: secrets.into_keys().map(|name| (name, SECRET.to_owned())).collect(),
        };
        let tickets = new_ticket_adapter(HttpTickets::new(config).expect("a good configuration"));
        assert_secrets_are_blanked(setup.name, &collect_refusals(&tickets).await);
    }

    let config = RtConfig {
        url: start_repeating_server(wrap).await.parse().expect("a URL"),
        token: SECRET.to_owned(),
        trust: TlsTrust::System,
        certificate: None,
        proxy: None,
        queue: "Hardware".into(),
        field: "CorrelationId".into(),
        requestor: None,
        statuses: TicketStatusNames::request_tracker_defaults(),
    };
    let tickets = new_ticket_adapter(RequestTracker::new(config).expect("a good configuration"));
    assert_secrets_are_blanked("Request Tracker", &collect_refusals(&tickets).await);
}
