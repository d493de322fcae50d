//! Which ticket a case gets when case numbers repeat, and how outside text arrives in it.

use std::sync::Arc;

use pitlane::adapters::store::SqlStore;
use pitlane::adapters::tickets::TeamTickets;
use pitlane::model::case::Case;
use pitlane::model::observed::WorkOrderStatus;
use pitlane::model::state::TurnDecision;
use pitlane::model::step::WorkOrder;
use pitlane::ports::{StorePort, TicketPort};

use super::tickets_server::{CASE, new_ticket_adapter, open_work_order, sample_work_order, step_id, work_order_status};
use super::tickets_systems::{TICKET_SYSTEMS, TicketFixture};
use super::webhook_server::TestWallClock;

fn case_opened_at(time: &str) -> Case {
    Case { id: CASE, ..Case::trial_of_manual_drain("pve2".into(), time.parse().expect("a time")) }
}

/// An adapter whose store has only this case.
async fn new_adapter_for(case: &Case, fixture: &TicketFixture) -> TeamTickets {
    let store = SqlStore::in_memory(Arc::new(TestWallClock));
    let decision = TurnDecision { cases: vec![case.clone()], ..TurnDecision::default() };
    store.commit_decision(&decision, case.opened_at).await.expect("commits");
    new_ticket_adapter(fixture.new_client()).with_archive(Arc::new(store))
}

#[tokio::test]
async fn a_case_with_a_repeated_number_gets_its_own_ticket() {
    for setup in TICKET_SYSTEMS {
        let fixture = TicketFixture::start(&setup).await;
        let first = new_adapter_for(&case_opened_at("2026-03-01T10:00:00Z"), &fixture).await;
        open_work_order(&first).await.expect("opens");
        first.close_work_order(&step_id("work-order/close-1"), CASE, "Closed.").await.expect("closes");

        // The second adapter stands for a restart, which must find the ticket again.
        for _ in 0..2 {
            let second = new_adapter_for(&case_opened_at("2026-03-02T10:00:00Z"), &fixture).await;
            open_work_order(&second).await.expect("opens");
            assert_eq!(fixture.stored_tickets().len(), 2, "{}", setup.name);
        }
        assert_eq!(work_order_status(&first).await, Ok(WorkOrderStatus::Done), "{}", setup.name);
    }
}

#[tokio::test]
async fn the_ticket_of_a_released_version_is_still_found() {
    let mut stored = serde_json::to_value(case_opened_at("2026-03-01T10:00:00Z")).expect("JSON");
    stored.as_object_mut().expect("an object").remove("has_dated_ticket_id");
    let released: Case = serde_json::from_value(stored).expect("a case");

    for setup in TICKET_SYSTEMS {
        let fixture = TicketFixture::start(&setup).await;
        open_work_order(&new_ticket_adapter(fixture.new_client())).await.expect("opens");
        assert!(fixture.stored_tickets()[0].title.ends_with("[pitlane:lab:case-1]"), "{}", setup.name);

        let upgraded = new_adapter_for(&released, &fixture).await;
        assert_eq!(work_order_status(&upgraded).await, Ok(WorkOrderStatus::Open), "{}", setup.name);
    }
}

#[tokio::test]
async fn outside_text_cannot_end_the_block_around_it() {
    let pasted = "see the log:\n```\n</pre>\n# fan 2 stalls";
    for (name, start, end) in [("gitlab", "```", "```"), ("redmine", "<pre>", "</pre>")] {
        let setup = TICKET_SYSTEMS.into_iter().find(|setup| setup.name == name).expect("a shipped template");
        let fixture = TicketFixture::start(&setup).await;
        let tickets = new_ticket_adapter(fixture.new_client());
        let order = WorkOrder { body: pasted.to_owned(), ..sample_work_order() };
        tickets.open_work_order(&step_id("work-order"), CASE, &order).await.expect("opens");
        tickets.add_comment(&step_id("work-order/also/fan/</pre>"), CASE, pasted).await.expect("comments");

        let ticket = fixture.stored_tickets().remove(0);
        for text in [&ticket.body, &ticket.comments[0]] {
            let inside = text.strip_prefix(start).and_then(|rest| rest.strip_suffix(end)).expect("one block");
            assert!(inside.contains("# fan 2 stalls") && !inside.contains(end), "{name}: {text}");
        }
    }
}

#[tokio::test]
async fn the_job_sheets_link_also_stands_outside_the_block() {
    let link = "https://pitlane.example.org/job/1-abc";
    let order =
        WorkOrder { body: format!("Your job sheet, with what is safe now: {link}\n\nText"), ..sample_work_order() };
    for name in ["freshservice", "gitlab", "glpi", "jira", "redmine"] {
        let setup = TICKET_SYSTEMS.into_iter().find(|setup| setup.name == name).expect("a shipped template");
        let fixture = TicketFixture::start(&setup).await;
        let tickets = new_ticket_adapter(fixture.new_client());
        tickets.open_work_order(&step_id("work-order"), CASE, &order).await.expect("opens");

        let body = fixture.stored_tickets().remove(0).body;
        assert!(body.contains("Open the job sheet") || body.starts_with(link), "{name}: {body}");
    }
}
