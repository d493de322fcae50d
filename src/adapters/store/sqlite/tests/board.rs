//! Tests of the built-in ticket system.

use super::*;

#[tokio::test]
async fn repeated_ticket_operations_take_effect_once() {
    let fixture = StoreFixture::new();
    let board = fixture.store().ticket_board();
    let id = |subject: &str| StepId::new(CaseId(1), &subject.into());
    let order = WorkOrder {
        node: "pve1".into(),
        title: "pve1: FAN3 failing".into(),
        body: "see the sheet".into(),
        checklist: vec!["compare the serial".into()],
    };
    assert!(matches!(board.observe_work_order(CaseId(1)).await, Seen::Unknown { why: PortError::Refused(_) }));
    assert!(board.add_comment(&id("c"), CaseId(1), "to nobody").await.is_err());
    for _ in 0..2 {
        let ticket = board.open_work_order(&id("open"), CaseId(1), &order).await;
        assert_eq!(ticket, Ok(TicketRef::from("WO-1")));
        board.add_comment(&id("comment/1"), CaseId(1), "a second alarm").await.expect("said");
    }
    let status = async || match board.observe_work_order(CaseId(1)).await {
        Seen::Known { value, at } => {
            assert_eq!(at, fixture.clock.now());
            value.status
        }
        other => panic!("{other:?}"),
    };
    assert_eq!(status().await, WorkOrderStatus::Open);
    let done = RequestKind::Done {
        case: CaseId(1),
        note: "new fan".into(),
        hands_off: false,
        leave_guests: false,
        leave_containers: false,
    };
    fixture.store().submit_request(&operator_request("r1", done)).await.expect("stored");
    assert_eq!(status().await, WorkOrderStatus::Open, "asked, not yet accepted");
    let accepted = RequestReply::Accepted { case: Some(CaseId(1)) };
    let replies = BTreeMap::from([(RequestId::from("r1"), accepted)]);
    fixture.commit(TurnDecision { replies, ..TurnDecision::default() }).await.expect("commits");
    assert_eq!(status().await, WorkOrderStatus::Done);
    board.reopen_work_order(&id("reopen/2"), CaseId(1), "it still rattles").await.expect("said");
    assert_eq!(status().await, WorkOrderStatus::Open);
    board.close_work_order(&id("close"), CaseId(1), "called off").await.expect("said");
    board.reopen_work_order(&id("reopen/2"), CaseId(1), "an echo after a crash").await.expect("heard before");
    assert_eq!(status().await, WorkOrderStatus::Cancelled, "an echo must not reopen it");
    let sheet = board.find_sheet(CaseId(1)).await.expect("reads").expect("is there");
    let comments: Vec<&str> = sheet.comments.iter().map(|comment| comment.text.as_str()).collect();
    assert_eq!(comments, ["a second alarm", "it still rattles", "called off"]);
    assert_eq!((sheet.order, sheet.closed_at.is_some()), (order.clone(), true));
    let second = board.open_work_order(&id("open/another"), CaseId(1), &order).await;
    assert_eq!(second, Ok(TicketRef::from("WO-2")), "another key is another work order, as anywhere else");
    assert_eq!(board.list_sheets(9).await.expect("reads").len(), 2);
}
