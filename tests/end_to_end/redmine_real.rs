//! Tests the shipped Redmine template against a real Redmine: tickets are never duplicated, a technician's status
//! changes are seen, and an expired API key is detected.

use std::path::Path;
use std::sync::Arc;

use pitlane::adapters::tickets::{HttpTicketConfig, HttpTickets, TeamTickets};
use pitlane::config::load_cluster_config;
use pitlane::model::ids::{CaseId, NodeName};
use pitlane::model::observed::WorkOrderStatus;
use pitlane::model::seen::Seen;
use pitlane::model::step::{StepId, WorkOrder};
use pitlane::ports::TicketPort;
use serde_json::{Value, json};

use crate::end_to_end::lab::{LabEnvironment, RealClock};

const CASE: CaseId = CaseId(1);

/// The configuration that the template's header and `docs/integrations/ticket-systems.md` describe.
fn redmine_config(lab: &LabEnvironment) -> HttpTicketConfig {
    let dir = tempfile::tempdir().expect("a directory");
    let template = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets/tickets/redmine.yaml");
    let text = format!(
        "name: lab\ntickets:\n  kind: http\n  url: {}\n  template: {}\n  values: {{project: {}, tracker: {}, open_status: New, \
         done_status: Closed, cancelled_status: Rejected}}\n  secret_files: {{key: key}}\n",
        lab.get_fact("url"),
        template.display(),
        lab.get_fact("project"),
        lab.get_fact("tracker"),
    );
    std::fs::write(dir.path().join("key"), lab.get_fact("key")).expect("writable");
    std::fs::write(dir.path().join("pitlane.yaml"), text).expect("writable");
    let config = load_cluster_config(&dir.path().join("pitlane.yaml")).unwrap_or_else(|m| panic!("{m}"));
    let tickets = config.file.tickets.expect("a ticket system");
    HttpTicketConfig {
        url: tickets.url.parse().expect("an address"),
        trust: pitlane::net::tls::TlsTrust::System,
        certificate: None,
        proxy: None,
        template: *tickets.template.expect("a template"),
        values: tickets.values,
        secrets: tickets.secrets.into_iter().map(|(name, secret)| (name, secret.0)).collect(),
    }
}

/// Creates a ticket adapter with nothing cached, as after a restart of pitlane.
fn new_ticket_adapter(config: &HttpTicketConfig) -> TeamTickets {
    let desk = HttpTickets::new(config.clone()).expect("a good configuration");
    TeamTickets::new(Box::new(desk), "Redmine", "lab", Arc::new(RealClock))
}

/// Sets the ticket's status, given by Redmine's numeric id, as the technician.
async fn set_ticket_status(lab: &LabEnvironment, ticket: &str, status: u32) {
    let url = format!("{}/issues/{ticket}.json", lab.get_fact("url"));
    let ask = reqwest::Client::new().put(url).header("X-Redmine-API-Key", lab.get_fact("technician"));
    let said = ask.json(&json!({"issue": {"status_id": status}})).send().await.expect("Redmine answers");
    assert!(said.status().is_success(), "{}", said.status());
}

async fn fetch_issue(lab: &LabEnvironment, ticket: &str) -> Value {
    let url = format!("{}/issues/{ticket}.json?include=journals", lab.get_fact("url"));
    let ask = reqwest::Client::new().get(url).header("X-Redmine-API-Key", lab.get_fact("technician"));
    ask.send().await.expect("Redmine answers").json().await.expect("JSON")
}

async fn work_order_status(tickets: &TeamTickets) -> WorkOrderStatus {
    match tickets.observe_work_order(CASE).await {
        Seen::Known { value, .. } => value.status,
        other => panic!("{other:?}"),
    }
}

fn step_id(subject: &str) -> StepId {
    StepId::new(CASE, &subject.into())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.tickets"]
async fn a_real_redmine_holds_the_contract() {
    pitlane::net::tls::install_crypto_provider();
    let lab = tokio::task::spawn_blocking(|| LabEnvironment::start("redmine-lab", &[])).await.expect("Redmine is up");
    let config = redmine_config(&lab);
    assert_eq!(new_ticket_adapter(&config).find_configuration_problems().await, Vec::<String>::new());
    let order = WorkOrder {
        node: NodeName::from("pve2"),
        title: "pve2: FAN3 \"failing\" & <flapping>".into(),
        body: "It comes and goes.".into(),
        checklist: vec!["clean the fan".into()],
    };
    let open = async |config: &HttpTicketConfig| {
        new_ticket_adapter(config).open_work_order(&step_id("work-order"), CASE, &order).await
    };
    let ticket = open(&config).await.expect("a ticket");
    // A restarted pitlane must find the ticket even if it is closed, or it would create a second one.
    set_ticket_status(&lab, &ticket.0, 5).await;
    assert_eq!(work_order_status(&new_ticket_adapter(&config)).await, WorkOrderStatus::Done);
    assert_eq!(open(&config).await.as_ref(), Ok(&ticket));
    assert_eq!(work_order_status(&new_ticket_adapter(&config)).await, WorkOrderStatus::Open);
    set_ticket_status(&lab, &ticket.0, 2).await;
    assert_eq!(work_order_status(&new_ticket_adapter(&config)).await, WorkOrderStatus::InProgress);
    for _ in 0..2 {
        new_ticket_adapter(&config)
            .add_comment(&step_id("work-order/also"), CASE, "Also: \"FAN4\".")
            .await
            .expect("said");
    }
    let seen = fetch_issue(&lab, &ticket.0).await;
    assert!(seen["issue"]["description"].as_str().is_some_and(|text| text.contains("- clean the fan")), "{seen}");
    let notes = seen["issue"]["journals"].as_array().expect("a list").iter();
    let also: Vec<_> = notes.filter(|note| note["notes"].as_str().is_some_and(|n| n.contains("FAN4"))).collect();
    assert!(matches!(also.as_slice(), [one] if one["private_notes"] == true), "{also:?}");

    // Redmine treats a wrong key as an anonymous user and returns an empty list.
    let mut expired_key = config.clone();
    expired_key.secrets.insert("key".into(), "ended".into());
    let said = open(&expired_key).await.expect_err("nobody knows us");
    assert!(said.message().contains("does not accept the token"), "{said}");
    let close = step_id("work-order/close-1");
    assert!(new_ticket_adapter(&expired_key).close_work_order(&close, CASE, "Closed: returned.").await.is_err());
    assert_eq!(work_order_status(&new_ticket_adapter(&config)).await, WorkOrderStatus::InProgress);

    assert_eq!(new_ticket_adapter(&config).close_work_order(&close, CASE, "Closed: returned.").await, Ok(()));
    assert_eq!(work_order_status(&new_ticket_adapter(&config)).await, WorkOrderStatus::Done);
}
