//! The contract, on a ticket system that makes every mistake that we know of.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_net::http::Failure;

use super::*;

/// A ticket system in memory.
#[derive(Default)]
struct Shelf {
    tickets: Vec<Ticket>,
    comments: Vec<(String, String, String)>,
    /// Numbers that the search does not show.
    hidden: BTreeSet<String>,
    lag: Duration,
    /// One ticket at most keeps the field; the others lose it without a word.
    unique: bool,
    /// The field is never kept.
    forgets: bool,
    /// A yes to a change of status, and nothing changes.
    deaf: bool,
    /// The ticket is created and the answer is lost.
    lost: u32,
    /// What the search shows instead of the tickets: how they were a while ago.
    index: Option<Vec<Ticket>>,
    /// Our token ended: the search shows an empty list, and no ticket has a page.
    stranger: bool,
}

#[derive(Clone, Default)]
struct Memory(Arc<Mutex<Shelf>>);

impl Memory {
    fn data(&self) -> std::sync::MutexGuard<'_, Shelf> {
        lock(&self.0)
    }

    fn is(&self, number: usize) -> WorkOrderStatus {
        self.data().tickets[number - 1].status
    }

    fn person_sets(&self, number: usize, status: WorkOrderStatus) {
        self.data().tickets[number - 1].status = status;
    }
}

#[async_trait]
impl TicketSystem for Memory {
    async fn find(&self, _id: &str, depth: Depth) -> Result<Vec<Ticket>, TicketError> {
        let data = self.data();
        if data.stranger {
            return Ok(Vec::new());
        }
        let seen = |t: &&Ticket| {
            !data.hidden.contains(&t.number) && (depth == Depth::Titles || t.carries == Carries::Id)
        };
        Ok(data.index.as_ref().unwrap_or(&data.tickets).iter().filter(seen).cloned().collect())
    }

    async fn create(&self, ticket: &NewTicket<'_>) -> Result<String, TicketError> {
        let mut data = self.data();
        let number = (data.tickets.len() + 1).to_string();
        let taken = data.unique && data.tickets.iter().any(|t| t.carries == Carries::Id);
        let carries = if taken || data.forgets { Carries::TitleOnly } else { Carries::Id };
        let status = WorkOrderStatus::Open;
        let (name, title) = (format!("T{number}"), ticket.title.clone());
        data.tickets.push(Ticket { name, number, carries, status, title, owner: None, url: None });
        if data.lost > 0 {
            data.lost -= 1;
            let failure = Failure::Closed("reset".into());
            return Err(TicketError::Call { system: "T".into(), doing: "creating", failure });
        }
        Ok(data.tickets.len().to_string())
    }

    async fn read(&self, number: &str, id: &str) -> Result<Ticket, TicketError> {
        let data = self.data();
        let found = data.tickets.iter().find(|t| t.number == number && !data.stranger).cloned();
        found.ok_or_else(|| TicketError::NoTicket(id.to_owned()))
    }

    async fn adopt(&self, number: &str, _id: &str) -> Result<(), TicketError> {
        let mut data = self.data();
        let keeps = !data.forgets;
        for ticket in data.tickets.iter_mut().filter(|t| keeps && t.number == number) {
            ticket.carries = Carries::Id;
        }
        Ok(())
    }

    async fn become_(&self, number: &str, to: Become, _text: &str) -> Result<(), TicketError> {
        let mut data = self.data();
        let hears = !data.deaf;
        for ticket in data.tickets.iter_mut().filter(|t| hears && t.number == number) {
            ticket.status = match to {
                Become::Open => WorkOrderStatus::Open,
                Become::Closed => WorkOrderStatus::Done,
                Become::Cancelled => WorkOrderStatus::Cancelled,
            };
        }
        Ok(())
    }

    async fn comment(&self, number: &str, receipt: &str, text: &str) -> Result<(), TicketError> {
        self.data().comments.push((number.to_owned(), receipt.to_owned(), text.to_owned()));
        Ok(())
    }

    async fn has_comment(&self, number: &str, receipt: &str) -> Result<bool, TicketError> {
        Ok(self.data().comments.iter().any(|(n, r, _)| n == number && r == receipt))
    }

    async fn retitle(&self, number: &str, title: &str) -> Result<(), TicketError> {
        for ticket in self.data().tickets.iter_mut().filter(|t| t.number == number) {
            title.clone_into(&mut ticket.title);
        }
        Ok(())
    }

    async fn preflight(&self) -> Vec<String> {
        Vec::new()
    }

    async fn knows_us(&self) -> Result<(), TicketError> {
        match self.data().stranger {
            true => Err(TicketError::Unauthorised {
                system: "T".into(),
                status: reqwest::StatusCode::UNAUTHORIZED,
            }),
            false => Ok(()),
        }
    }

    fn number_of(&self, name: &str) -> Option<String> {
        name.strip_prefix('T').map(str::to_owned)
    }

    fn done(&self) -> Option<&str> {
        Some("closed")
    }

    fn lag(&self) -> Duration {
        self.data().lag
    }
}

struct Ticking(Mutex<Time>);

impl Clock for Ticking {
    fn now(&self) -> Time {
        *lock(&self.0)
    }
}

const CASE: CaseId = CaseId(1);

fn key(subject: &str) -> StepId {
    StepId::new(CASE, subject)
}

fn order() -> WorkOrder {
    let checklist = vec!["clean the fan".to_owned()];
    WorkOrder {
        node: NodeName::from("pve2"),
        title: "pve2: FAN3".into(),
        body: "It fails.".into(),
        checklist,
    }
}

fn clock() -> Arc<Ticking> {
    Arc::new(Ticking(Mutex::new("2026-01-01T00:00:00Z".parse().expect("a valid instant"))))
}

/// A new process in front of the same system.
fn team(system: &Memory) -> TeamTickets {
    TeamTickets::new(Box::new(system.clone()), "T", "lab", clock())
}

async fn open(tickets: &TeamTickets) -> Result<TicketRef, Trouble> {
    tickets.open(&key("work-order"), CASE, &order()).await
}

#[tokio::test]
async fn an_answer_that_was_lost_leaves_one_ticket() {
    let system = Memory::default();
    system.data().lost = 1;
    assert!(matches!(open(&team(&system)).await, Err(Trouble::TooSlow(_))));
    // The process died meanwhile: another one asks again.
    assert_eq!(open(&team(&system)).await, Ok(TicketRef("T1".into())));
    assert_eq!(open(&team(&system)).await, Ok(TicketRef("T1".into())));
    assert_eq!(system.data().tickets.len(), 1);
}

#[tokio::test]
async fn of_two_tickets_the_lowest_counts_and_the_other_is_cancelled_with_a_word() {
    for unique in [false, true] {
        let system = Memory::default();
        system.data().unique = unique;
        // The search hid the first one from a second writer.
        open(&team(&system)).await.expect("a ticket");
        system.data().hidden.insert("1".into());
        let second = TeamTickets::new(Box::new(system.clone()), "T", "lab", clock());
        let ticket = order();
        let id = correlation("lab", CASE);
        let title = format!("{} [{id}]", ticket.title);
        system
            .create(&NewTicket { id: &id, case: CASE, title, body: String::new(), order: &ticket })
            .await
            .expect("created");
        system.data().hidden.clear();
        assert_eq!(open(&second).await, Ok(TicketRef("T1".into())), "unique: {unique}");
        assert_eq!(system.is(1), WorkOrderStatus::Open);
        assert_eq!(system.is(2), WorkOrderStatus::Cancelled);
        assert!(
            system.data().comments.iter().any(|(n, _, text)| n == "2" && text.contains("duplicate of T1"))
        );
    }
}

#[tokio::test]
async fn a_persons_copy_of_the_ticket_is_left_alone() {
    let system = Memory::default();
    open(&team(&system)).await.expect("a ticket");
    let copy = system.data().tickets[0].clone();
    system.data().tickets.push(Ticket {
        number: "2".into(),
        name: "T2".into(),
        title: format!("CLONE - {}", copy.title),
        ..copy
    });
    open(&team(&system)).await.expect("a ticket");
    assert_eq!(system.is(2), WorkOrderStatus::Open);
}

#[tokio::test]
async fn a_ticket_that_lost_its_field_is_adopted_and_never_made_again() {
    let system = Memory::default();
    system.data().forgets = true;
    for _ in 0..3 {
        let comments = open(&team(&system)).await.expect_err("it has no id");
        assert!(comments.text().contains("right"), "{comments}");
    }
    assert_eq!(system.data().tickets.len(), 1, "one ticket for each try");
    system.data().forgets = false;
    assert_eq!(open(&team(&system)).await, Ok(TicketRef("T1".into())));
}

#[tokio::test]
async fn where_the_search_lags_a_new_process_waits_before_it_creates() {
    let system = Memory::default();
    system.data().lag = Duration::from_secs(30);
    let time = clock();
    let tickets = TeamTickets::new(Box::new(system.clone()), "T", "lab", time.clone());
    assert!(matches!(open(&tickets).await, Err(Trouble::TooSlow(_))));
    assert_eq!(system.data().tickets.len(), 0);
    let later = pitlane_model::time::after(tickets.clock.now(), Duration::from_secs(30));
    *lock(&time.0) = later;
    assert!(open(&tickets).await.is_ok());
    // Not in the index yet; its own page is asked instead.
    system.data().hidden.insert("1".into());
    assert_eq!(open(&tickets).await, Ok(TicketRef("T1".into())));
    assert!(matches!(tickets.look(CASE).await, Seen::Known { .. }));
    assert_eq!(system.data().tickets.len(), 1);
}

#[tokio::test]
async fn a_ticket_that_was_opened_and_is_not_found_is_neither_closed_nor_opened_twice() {
    let system = Memory::default();
    let first = team(&system);
    let ticket = open(&first).await.expect("a ticket");
    system.data().stranger = true;
    let restarted = team(&system);
    restarted.remember(CASE, &ticket).await;
    // The third process knows nothing of it: its open was never written down.
    for (tickets, why) in
        [(first, "T1 was opened"), (restarted, "T1 was opened"), (team(&system), "our token")]
    {
        let close = key("work-order/close-1");
        let closed =
            tickets.close(&close, CASE, "Closed.").await.expect_err("nobody knows what became of it");
        assert!(closed.text().contains(why), "{closed}");
        assert!(open(&tickets).await.is_err());
        assert!(matches!(tickets.look(CASE).await, Seen::Unknown { .. }));
    }
    system.data().stranger = false;
    assert_eq!(system.data().tickets.len(), 1);
    assert_eq!(system.is(1), WorkOrderStatus::Open);
}

#[tokio::test]
async fn what_a_ticket_is_its_own_page_says_and_not_the_search() {
    let system = Memory::default();
    let ticket = open(&team(&system)).await.expect("a ticket");
    let before = system.data().tickets.clone();
    system.data().index = Some(before);
    system.person_sets(1, WorkOrderStatus::Done);
    let remembers = team(&system);
    remembers.remember(CASE, &ticket).await;
    for tickets in [team(&system), remembers] {
        let Seen::Known { value, .. } = tickets.look(CASE).await else { panic!("it is there") };
        assert_eq!((value.status, &value.ticket), (WorkOrderStatus::Done, &ticket));
    }
    // Not in the search at all: its number follows from the name that was written down.
    system.data().index = Some(Vec::new());
    let remembers = team(&system);
    remembers.remember(CASE, &ticket).await;
    assert!(matches!(remembers.look(CASE).await, Seen::Known { .. }));
    assert_eq!(remembers.close(&key("work-order/close-1"), CASE, "Closed.").await, Ok(()));
}

#[tokio::test]
async fn a_yes_without_a_deed_is_no_yes() {
    let system = Memory::default();
    open(&team(&system)).await.expect("a ticket");
    system.data().deaf = true;
    let comments =
        team(&system).close(&key("work-order/close-1"), CASE, "Closed.").await.expect_err("still open");
    assert!(comments.text().contains("did not do it: T1 is open"), "{comments}");
}

#[tokio::test]
async fn saying_it_twice_is_saying_it_once() {
    let system = Memory::default();
    open(&team(&system)).await.expect("a ticket");
    for _ in 0..2 {
        team(&system).comment(&key("work-order/also"), CASE, "Also: FAN4.").await.expect("said");
    }
    assert_eq!(system.data().comments.len(), 1);
}

#[tokio::test]
async fn an_echo_of_a_reopening_does_not_undo_the_technicians_work() {
    let system = Memory::default();
    open(&team(&system)).await.expect("a ticket");
    system.person_sets(1, WorkOrderStatus::Done);
    let reopen = key("work-order/reopen-2");
    team(&system).reopen(&reopen, CASE, "Not done yet.").await.expect("reopened");
    assert_eq!(system.is(1), WorkOrderStatus::Open);
    system.person_sets(1, WorkOrderStatus::Done);
    team(&system).reopen(&reopen, CASE, "Not done yet.").await.expect("said before");
    assert_eq!(system.is(1), WorkOrderStatus::Done);
}

#[tokio::test]
async fn one_that_was_never_written_is_closed_and_never_created_by_that() {
    let system = Memory::default();
    assert_eq!(team(&system).close(&key("work-order/close-1"), CASE, "Closed.").await, Ok(()));
    assert!(matches!(team(&system).look(CASE).await, Seen::Unknown { .. }));
    assert!(system.data().tickets.is_empty());
}

#[tokio::test]
async fn a_ticket_of_an_earlier_life_is_opened_anew() {
    let system = Memory::default();
    open(&team(&system)).await.expect("a ticket");
    system.person_sets(1, WorkOrderStatus::Done);
    // Our memory is lost, and case 1 is another one now: its work is not done because the old one's was.
    open(&team(&system)).await.expect("the same ticket");
    assert_eq!(system.is(1), WorkOrderStatus::Open);
    assert!(system.data().comments.iter().any(|(_, _, text)| text.contains("clean the fan")));
}

#[test]
fn nine_is_lower_than_ten() {
    let mut all = ["OPS-10", "10", "OPS-9", "9"];
    all.sort_by_key(|number| rank(number));
    assert_eq!(all, ["9", "10", "OPS-9", "OPS-10"]);
}
