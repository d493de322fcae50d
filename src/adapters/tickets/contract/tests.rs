//! Tests the shared ticket logic against a fake system that can misbehave in every known way.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::settings::tickets::ticket_correlation_id;
use pitlane_net::http::HttpCallError;

use super::*;

/// The state of an in-memory ticket system, with switches for its misbehaviour.
#[derive(Default)]
struct FakeSystemState {
    tickets: Vec<ExternalTicket>,
    comments: Vec<(String, String, String)>,
    /// The numbers of tickets that the search does not show.
    hidden: BTreeSet<String>,
    lag: Duration,
    /// Whether the correlation field must be unique. A second ticket with the same value is then silently stored
    /// without the field.
    unique: bool,
    /// The correlation field is never stored.
    drops_field: bool,
    /// Status changes are acknowledged but not applied.
    ignores_status_changes: bool,
    /// How many create calls succeed but lose their response.
    lost_responses: u32,
    /// An outdated search index, which searches use instead of `tickets`.
    index: Option<Vec<ExternalTicket>>,
    /// The token has expired: searches return an empty list, and no ticket can be read.
    token_expired: bool,
}

#[derive(Clone, Default)]
struct FakeTicketSystem(Arc<Mutex<FakeSystemState>>);

impl FakeTicketSystem {
    fn lock_state(&self) -> std::sync::MutexGuard<'_, FakeSystemState> {
        self.0.lock_ignoring_poison()
    }

    fn ticket_status(&self, number: usize) -> WorkOrderStatus {
        let TicketStatus::Known(status) = self.lock_state().tickets[number - 1].status else { panic!("it is unknown") };
        status
    }

    fn set_status_manually(&self, number: usize, status: WorkOrderStatus) {
        self.lock_state().tickets[number - 1].status = TicketStatus::Known(status);
    }
}

#[async_trait]
impl TicketSystem for FakeTicketSystem {
    async fn find_tickets(&self, _id: &str, depth: SearchScope) -> Result<Vec<ExternalTicket>, TicketError> {
        let data = self.lock_state();
        if data.token_expired {
            return Ok(Vec::new());
        }
        let seen = |t: &&ExternalTicket| {
            !data.hidden.contains(&t.number) && (depth == SearchScope::FieldAndTitle || t.case_link == CaseLink::Id)
        };
        Ok(data.index.as_ref().unwrap_or(&data.tickets).iter().filter(seen).cloned().collect())
    }

    async fn create_ticket(&self, ticket: &NewTicket<'_>) -> Result<String, TicketError> {
        let mut data = self.lock_state();
        let number = (data.tickets.len() + 1).to_string();
        let taken = data.unique && data.tickets.iter().any(|t| t.case_link == CaseLink::Id);
        let case_link = if taken || data.drops_field { CaseLink::TitleOnly } else { CaseLink::Id };
        let status = TicketStatus::Known(WorkOrderStatus::Open);
        let name = format!("T{number}");
        let title = ticket.title.clone();
        data.tickets.push(ExternalTicket { name, number, case_link, status, title, owner: None, url: None });
        if data.lost_responses > 0 {
            data.lost_responses -= 1;
            let failure = HttpCallError::Closed("reset".into());
            return Err(TicketError::Call { system: "T".into(), doing: "creating", failure });
        }
        Ok(data.tickets.len().to_string())
    }

    async fn read_ticket(&self, number: &str, id: &str) -> Result<ExternalTicket, TicketError> {
        let data = self.lock_state();
        let found = data.tickets.iter().find(|t| t.number == number && !data.token_expired).cloned();
        found.ok_or_else(|| TicketError::NoTicket(id.to_owned()))
    }

    async fn set_correlation_id(&self, number: &str, _id: &str) -> Result<(), TicketError> {
        let mut data = self.lock_state();
        let keeps = !data.drops_field;
        for ticket in data.tickets.iter_mut().filter(|t| keeps && t.number == number) {
            ticket.case_link = CaseLink::Id;
        }
        Ok(())
    }

    async fn set_status(&self, number: &str, to: TargetStatus, _text: &str) -> Result<(), TicketError> {
        let mut data = self.lock_state();
        let hears = !data.ignores_status_changes;
        for ticket in data.tickets.iter_mut().filter(|t| hears && t.number == number) {
            ticket.status = TicketStatus::Known(match to {
                TargetStatus::Open => WorkOrderStatus::Open,
                TargetStatus::Closed => WorkOrderStatus::Done,
                TargetStatus::Cancelled => WorkOrderStatus::Cancelled,
            });
        }
        Ok(())
    }

    async fn add_comment(&self, number: &str, receipt: &str, text: &str) -> Result<(), TicketError> {
        self.lock_state().comments.push((number.to_owned(), receipt.to_owned(), text.to_owned()));
        Ok(())
    }

    async fn has_comment(&self, number: &str, receipt: &str) -> Result<bool, TicketError> {
        Ok(self.lock_state().comments.iter().any(|(n, r, _)| n == number && r == receipt))
    }

    async fn set_title(&self, number: &str, title: &str) -> Result<(), TicketError> {
        for ticket in self.lock_state().tickets.iter_mut().filter(|t| t.number == number) {
            title.clone_into(&mut ticket.title);
        }
        Ok(())
    }

    async fn find_configuration_problems(&self) -> Vec<String> {
        Vec::new()
    }

    async fn check_authentication(&self) -> Result<(), TicketError> {
        if self.lock_state().token_expired {
            Err(TicketError::Unauthorised { system: "T".into(), status: reqwest::StatusCode::UNAUTHORIZED })
        } else {
            Ok(())
        }
    }

    fn ticket_number_from_display_name(&self, name: &str) -> Option<String> {
        name.strip_prefix('T').map(str::to_owned)
    }

    fn done_status_name(&self) -> Option<&str> {
        Some("closed")
    }

    fn search_index_lag(&self) -> Duration {
        self.lock_state().lag
    }
}

struct ManualClock(Mutex<Time>);

impl Clock for ManualClock {
    fn now(&self) -> Time {
        *self.0.lock_ignoring_poison()
    }
}

const CASE: CaseId = CaseId(1);

fn step_id(subject: &str) -> StepId {
    StepId::new(CASE, &subject.into())
}

fn sample_work_order() -> WorkOrder {
    let checklist = vec!["clean the fan".to_owned()];
    WorkOrder { node: NodeName::from("pve2"), title: "pve2: FAN3".into(), body: "It fails.".into(), checklist }
}

fn new_clock() -> Arc<ManualClock> {
    Arc::new(ManualClock(Mutex::new("2026-01-01T00:00:00Z".parse().expect("a valid instant"))))
}

/// Creates the ticket port as a freshly started process would, on the same ticket system.
fn new_ticket_port(system: &FakeTicketSystem) -> TeamTickets {
    TeamTickets::new(Box::new(system.clone()), "T", "lab", new_clock())
}

async fn open_work_order(tickets: &TeamTickets) -> Result<TicketRef, PortError> {
    tickets.open_work_order(&step_id("work-order"), CASE, &sample_work_order()).await
}

#[tokio::test]
async fn an_answer_that_was_lost_leaves_one_ticket() {
    let system = FakeTicketSystem::default();
    system.lock_state().lost_responses = 1;
    assert!(matches!(open_work_order(&new_ticket_port(&system)).await, Err(PortError::TooSlow(_))));
    // Open the work order again from a new process, as after a crash.
    assert_eq!(open_work_order(&new_ticket_port(&system)).await, Ok(TicketRef("T1".into())));
    assert_eq!(open_work_order(&new_ticket_port(&system)).await, Ok(TicketRef("T1".into())));
    assert_eq!(system.lock_state().tickets.len(), 1);
}

#[tokio::test]
async fn of_two_tickets_the_lowest_counts_and_the_other_is_cancelled_with_a_comment() {
    for unique in [false, true] {
        let system = FakeTicketSystem::default();
        system.lock_state().unique = unique;
        // A second writer creates a duplicate because the search hides the first ticket.
        open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
        system.lock_state().hidden.insert("1".into());
        let second = TeamTickets::new(Box::new(system.clone()), "T", "lab", new_clock());
        let ticket = sample_work_order();
        let id = ticket_correlation_id("lab", CASE);
        let title = format!("{} [{id}]", ticket.title);
        system
            .create_ticket(&NewTicket { id: &id, case: CASE, title, body: String::new(), order: &ticket })
            .await
            .expect("created");
        system.lock_state().hidden.clear();
        assert_eq!(open_work_order(&second).await, Ok(TicketRef("T1".into())), "unique: {unique}");
        assert_eq!(system.ticket_status(1), WorkOrderStatus::Open);
        assert_eq!(system.ticket_status(2), WorkOrderStatus::Cancelled);
        assert!(system.lock_state().comments.iter().any(|(n, _, text)| n == "2" && text.contains("duplicate of T1")));
    }
}

#[tokio::test]
async fn a_persons_copy_of_the_ticket_is_left_alone() {
    let system = FakeTicketSystem::default();
    open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    let copy = system.lock_state().tickets[0].clone();
    system.lock_state().tickets.push(ExternalTicket {
        number: "2".into(),
        name: "T2".into(),
        title: format!("CLONE - {}", copy.title),
        ..copy
    });
    open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    assert_eq!(system.ticket_status(2), WorkOrderStatus::Open);
}

#[tokio::test]
async fn a_ticket_that_lost_its_field_is_adopted_and_never_made_again() {
    let system = FakeTicketSystem::default();
    system.lock_state().drops_field = true;
    for _ in 0..3 {
        let comments = open_work_order(&new_ticket_port(&system)).await.expect_err("it has no id");
        assert!(comments.message().contains("right"), "{comments}");
    }
    assert_eq!(system.lock_state().tickets.len(), 1, "one ticket for each try");
    system.lock_state().drops_field = false;
    assert_eq!(open_work_order(&new_ticket_port(&system)).await, Ok(TicketRef("T1".into())));
}

#[tokio::test]
async fn where_the_search_lags_a_new_process_waits_before_it_creates() {
    let system = FakeTicketSystem::default();
    system.lock_state().lag = Duration::from_secs(30);
    let time = new_clock();
    let tickets = TeamTickets::new(Box::new(system.clone()), "T", "lab", time.clone());
    assert!(matches!(open_work_order(&tickets).await, Err(PortError::TooSlow(_))));
    assert_eq!(system.lock_state().tickets.len(), 0);
    let later = pitlane_model::time::time_after(tickets.clock.now(), Duration::from_secs(30));
    *time.0.lock_ignoring_poison() = later;
    assert!(open_work_order(&tickets).await.is_ok());
    // The ticket is not in the search index yet, so it is read by its number.
    system.lock_state().hidden.insert("1".into());
    assert_eq!(open_work_order(&tickets).await, Ok(TicketRef("T1".into())));
    assert!(matches!(tickets.observe_work_order(CASE).await, Seen::Known { .. }));
    assert_eq!(system.lock_state().tickets.len(), 1);
}

#[tokio::test]
async fn a_ticket_that_was_opened_and_is_not_found_is_neither_closed_nor_opened_twice() {
    let system = FakeTicketSystem::default();
    let first = new_ticket_port(&system);
    let ticket = open_work_order(&first).await.expect("a ticket");
    system.lock_state().token_expired = true;
    let restarted = new_ticket_port(&system);
    restarted.register_known_ticket(CASE, &ticket).await;
    // The first two ports know that the ticket was opened. The third does not, as if that had never been recorded.
    for (tickets, why) in
        [(first, "T1 was opened"), (restarted, "T1 was opened"), (new_ticket_port(&system), "accept the token")]
    {
        let close = step_id("work-order/close-1");
        let closed =
            tickets.close_work_order(&close, CASE, "Closed.").await.expect_err("nobody knows what became of it");
        assert!(closed.message().contains(why), "{closed}");
        assert!(open_work_order(&tickets).await.is_err());
        assert!(matches!(tickets.observe_work_order(CASE).await, Seen::Unknown { .. }));
    }
    system.lock_state().token_expired = false;
    assert_eq!(system.lock_state().tickets.len(), 1);
    assert_eq!(system.ticket_status(1), WorkOrderStatus::Open);
}

#[tokio::test]
async fn the_status_is_read_from_the_ticket_and_not_from_the_search() {
    let system = FakeTicketSystem::default();
    let ticket = open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    let before = system.lock_state().tickets.clone();
    system.lock_state().index = Some(before);
    system.set_status_manually(1, WorkOrderStatus::Done);
    let remembers = new_ticket_port(&system);
    remembers.register_known_ticket(CASE, &ticket).await;
    for tickets in [new_ticket_port(&system), remembers] {
        let Seen::Known { value, .. } = tickets.observe_work_order(CASE).await else { panic!("it is there") };
        assert_eq!((value.status, &value.ticket), (WorkOrderStatus::Done, &ticket));
    }
    // The search does not show the ticket at all. The port must derive the ticket's number from the name that was
    // registered.
    system.lock_state().index = Some(Vec::new());
    let remembers = new_ticket_port(&system);
    remembers.register_known_ticket(CASE, &ticket).await;
    assert!(matches!(remembers.observe_work_order(CASE).await, Seen::Known { .. }));
    assert_eq!(remembers.close_work_order(&step_id("work-order/close-1"), CASE, "Closed.").await, Ok(()));
}

#[tokio::test]
async fn an_acknowledged_status_change_that_is_not_applied_is_an_error() {
    let system = FakeTicketSystem::default();
    open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    system.lock_state().ignores_status_changes = true;
    let comments = new_ticket_port(&system)
        .close_work_order(&step_id("work-order/close-1"), CASE, "Closed.")
        .await
        .expect_err("still open");
    assert!(comments.message().contains("did not do it: T1 is open"), "{comments}");
}

#[tokio::test]
async fn a_repeated_comment_is_posted_once() {
    let system = FakeTicketSystem::default();
    open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    for _ in 0..2 {
        new_ticket_port(&system).add_comment(&step_id("work-order/also"), CASE, "Also: FAN4.").await.expect("said");
    }
    assert_eq!(system.lock_state().comments.len(), 1);
}

#[tokio::test]
async fn a_repeated_reopen_does_not_undo_the_technicians_work() {
    let system = FakeTicketSystem::default();
    open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    system.set_status_manually(1, WorkOrderStatus::Done);
    let reopen = step_id("work-order/reopen-2");
    new_ticket_port(&system).reopen_work_order(&reopen, CASE, "Not done yet.").await.expect("reopened");
    assert_eq!(system.ticket_status(1), WorkOrderStatus::Open);
    system.set_status_manually(1, WorkOrderStatus::Done);
    new_ticket_port(&system).reopen_work_order(&reopen, CASE, "Not done yet.").await.expect("said before");
    assert_eq!(system.ticket_status(1), WorkOrderStatus::Done);
}

#[tokio::test]
async fn closing_a_ticket_that_was_never_opened_succeeds_and_creates_none() {
    let system = FakeTicketSystem::default();
    assert_eq!(
        new_ticket_port(&system).close_work_order(&step_id("work-order/close-1"), CASE, "Closed.").await,
        Ok(())
    );
    assert!(matches!(new_ticket_port(&system).observe_work_order(CASE).await, Seen::Unknown { .. }));
    assert!(system.lock_state().tickets.is_empty());
}

#[tokio::test]
async fn a_ticket_from_before_a_store_reset_is_reopened() {
    let system = FakeTicketSystem::default();
    open_work_order(&new_ticket_port(&system)).await.expect("a ticket");
    system.set_status_manually(1, WorkOrderStatus::Done);
    // Imitate a lost store, in which case numbers start again at 1. The new case 1 finds the old ticket, and must not
    // inherit its status "done".
    open_work_order(&new_ticket_port(&system)).await.expect("the same ticket");
    assert_eq!(system.ticket_status(1), WorkOrderStatus::Open);
    assert!(system.lock_state().comments.iter().any(|(_, _, text)| text.contains("clean the fan")));
}

#[test]
fn nine_is_lower_than_ten() {
    let mut all = ["OPS-10", "10", "OPS-9", "9"];
    all.sort_by_key(|number| natural_sort_key_for_ticket(number));
    assert_eq!(all, ["9", "10", "OPS-9", "OPS-10"]);
}

#[tokio::test]
async fn the_technician_is_told_even_if_an_unknown_status_cannot_be_left() {
    let system = FakeTicketSystem::default();
    let port = new_ticket_port(&system);
    port.open_work_order(&step_id("work-order"), CASE, &sample_work_order()).await.expect("a ticket");
    system.lock_state().tickets[0].status = TicketStatus::Unknown { why: "waiting".into(), is_finished: false };
    system.lock_state().ignores_status_changes = true;

    assert_eq!(port.reopen_work_order(&step_id("reopen"), CASE, "Again.").await, Ok(()));
    let still_open = port.close_work_order(&step_id("close"), CASE, "Called off.").await.expect_err("it is not closed");
    assert!(still_open.message().ends_with("T1 is waiting"), "{still_open}");
    assert_eq!(Vec::from_iter(system.lock_state().comments.iter().map(|(.., text)| text)), ["Again.", "Called off."]);
}
