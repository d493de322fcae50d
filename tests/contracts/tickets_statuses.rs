//! Tests what happens to a ticket in a status that its template does not list.

use pitlane::model::observed::WorkOrderStatus;
use pitlane::model::seen::PortError;
use pitlane::ports::TicketPort;

use crate::contracts::tickets_server::{CASE, new_ticket_adapter, open_work_order, step_id, work_order_status};
use crate::contracts::tickets_systems::{TICKET_SYSTEMS, TicketFixture};

#[tokio::test]
async fn a_status_that_the_template_does_not_name_is_an_error() {
    for setup in TICKET_SYSTEMS {
        let fixture = TicketFixture::start(&setup).await;
        let name = setup.name;
        open_work_order(&new_ticket_adapter(fixture.new_client())).await.unwrap_or_else(|why| panic!("{name}: {why}"));
        fixture.set_ticket_status("77");
        let result = work_order_status(&new_ticket_adapter(fixture.new_client())).await.expect_err(name);
        assert!(matches!(&result, PortError::BadResponse(why) if why.contains("\"77\"")), "{name}: {result}");
    }
}

#[tokio::test]
async fn a_ticket_in_an_unknown_status_is_found_commented_reopened_and_closed() {
    for setup in TICKET_SYSTEMS {
        let fixture = TicketFixture::start(&setup).await;
        let name = setup.name;
        let tickets = new_ticket_adapter(fixture.new_client());
        let opened = open_work_order(&tickets).await;

        fixture.set_ticket_status("77");
        assert_eq!(open_work_order(&new_ticket_adapter(fixture.new_client())).await, opened, "{name}");
        assert_eq!(tickets.add_comment(&step_id("work-order/also"), CASE, "Also FAN4.").await, Ok(()), "{name}");
        assert_eq!(fixture.stored_tickets()[0].status, "77", "{name}");

        assert_eq!(tickets.reopen_work_order(&step_id("work-order/reopen-2"), CASE, "Again.").await, Ok(()), "{name}");
        assert_eq!(work_order_status(&tickets).await, Ok(WorkOrderStatus::Open), "{name}");

        fixture.set_ticket_status("77");
        assert_eq!(
            tickets.close_work_order(&step_id("work-order/close-2"), CASE, "Called off.").await,
            Ok(()),
            "{name}"
        );
        assert_eq!(work_order_status(&tickets).await, Ok(WorkOrderStatus::Done), "{name}");
        let comments = fixture.stored_tickets()[0].comments.concat();
        assert!(
            ["Also FAN4.", "Again.", "Called off."].iter().all(|text| comments.contains(text)),
            "{name}: {comments}"
        );
    }
}

#[tokio::test]
async fn jiras_own_and_translated_statuses_are_read_by_their_category_but_never_guessed_to_be_done() {
    let mut fixture = TicketFixture::start(&TICKET_SYSTEMS[0]).await;
    fixture.config.values.insert("done_status".to_owned(), "Fertig".to_owned());
    let tickets = new_ticket_adapter(fixture.new_client());
    open_work_order(&tickets).await.expect("a ticket");
    for (status, expected) in [
        ("Selected for Development", Some(WorkOrderStatus::Open)),
        ("In Arbeit", Some(WorkOrderStatus::InProgress)),
        ("Fertig", Some(WorkOrderStatus::Done)),
        ("Abgebrochen", None),
    ] {
        fixture.set_ticket_status(status);
        assert_eq!(work_order_status(&tickets).await.ok(), expected, "{status}");
    }
    assert!(fixture.stored_tickets()[0].body.contains("set this ticket to \"Fertig\""));

    assert_eq!(tickets.close_work_order(&step_id("work-order/close-1"), CASE, "Called off.").await, Ok(()));
    assert_eq!(fixture.stored_tickets()[0].status, "Abgebrochen", "it was finished already");
}
