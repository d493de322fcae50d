//! Tests of mirroring to the board and the team's system, and of caching ticket reads.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, NodeName, TicketRef};
use pitlane_model::observed::{WorkOrderStatus, WorkOrderView};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::{Time, time_after};
use pitlane_ports::{Clock, TicketPort};

use super::{CachedTickets, MirroredTickets};

/// A fake ticket port that counts its calls and can be marked as down.
#[derive(Default)]
struct CountingTickets {
    name: &'static str,
    down: AtomicBool,
    opened: AtomicUsize,
    changes: AtomicUsize,
    reads: AtomicUsize,
    remembered: Mutex<Vec<TicketRef>>,
}

impl CountingTickets {
    fn with_name(name: &'static str) -> Arc<Self> {
        Arc::new(Self { name, ..Self::default() })
    }

    fn count_call_or_fail_if_down(&self, counter: &AtomicUsize) -> Result<(), PortError> {
        if self.down.load(SeqCst) {
            return Err(PortError::Unreachable(format!("{} is down", self.name)));
        }
        counter.fetch_add(1, SeqCst);
        Ok(())
    }
}

#[async_trait]
impl TicketPort for CountingTickets {
    async fn open_work_order(&self, _key: &StepId, _case: CaseId, _order: &WorkOrder) -> Result<TicketRef, PortError> {
        self.count_call_or_fail_if_down(&self.opened).map(|()| TicketRef::from(self.name))
    }

    async fn reopen_work_order(&self, _key: &StepId, _case: CaseId, _text: &str) -> Result<(), PortError> {
        self.count_call_or_fail_if_down(&self.changes)
    }

    async fn add_comment(&self, _key: &StepId, _case: CaseId, _text: &str) -> Result<(), PortError> {
        self.count_call_or_fail_if_down(&self.changes)
    }

    async fn close_work_order(&self, _key: &StepId, _case: CaseId, _text: &str) -> Result<(), PortError> {
        self.count_call_or_fail_if_down(&self.changes)
    }

    async fn register_known_ticket(&self, _case: CaseId, ticket: &TicketRef) {
        self.remembered.lock().expect("unhurt").push(ticket.clone());
    }

    async fn observe_work_order(&self, _case: CaseId) -> Seen<WorkOrderView> {
        self.reads.fetch_add(1, SeqCst);
        if self.down.load(SeqCst) {
            PortError::Unreachable("down".into()).into()
        } else {
            Seen::known(WorkOrderView::from_status(self.name.into(), WorkOrderStatus::Open), Time::UNIX_EPOCH)
        }
    }
}

const CASE: CaseId = CaseId(1);

fn work_order_step_id() -> StepId {
    StepId::new(CASE, &"work-order".into())
}

fn sample_work_order() -> WorkOrder {
    let node = NodeName::from("pve2");
    WorkOrder { node, title: "t".into(), body: "b".into(), checklist: Vec::new() }
}

#[tokio::test]
async fn while_the_teams_system_is_down_the_board_is_written_and_the_step_fails() {
    let board = CountingTickets::with_name("WO-1");
    let team = CountingTickets::with_name("RT-7");
    let both = MirroredTickets { board: board.clone(), team: team.clone() };
    team.down.store(true, SeqCst);
    assert!(both.open_work_order(&work_order_step_id(), CASE, &sample_work_order()).await.is_err());
    assert!(both.add_comment(&work_order_step_id(), CASE, "x").await.is_err());
    assert!(both.reopen_work_order(&work_order_step_id(), CASE, "x").await.is_err());
    assert!(both.close_work_order(&work_order_step_id(), CASE, "x").await.is_err());
    assert_eq!((board.opened.load(SeqCst), board.changes.load(SeqCst)), (1, 3));
    team.down.store(false, SeqCst);
    assert_eq!(
        both.open_work_order(&work_order_step_id(), CASE, &sample_work_order()).await,
        Ok(TicketRef::from("RT-7"))
    );
    assert_eq!(both.close_work_order(&work_order_step_id(), CASE, "x").await, Ok(()));
}

#[tokio::test]
async fn reads_do_not_fall_back_to_the_board() {
    let board = CountingTickets::with_name("WO-1");
    let team = CountingTickets::with_name("RT-7");
    team.down.store(true, SeqCst);
    let both = MirroredTickets { board: board.clone(), team };
    assert!(matches!(both.observe_work_order(CASE).await, Seen::Unknown { .. }));
    assert_eq!(board.reads.load(SeqCst), 0);
}

#[tokio::test]
async fn a_board_only_work_order_is_not_expected_in_the_teams_system() {
    let board = CountingTickets::with_name("WO-1");
    let team = CountingTickets::with_name("RT-7");
    let both = MirroredTickets { board, team: team.clone() };
    both.register_known_ticket(CASE, &"WO-1".into()).await;
    both.register_known_ticket(CASE, &"RT-7".into()).await;
    assert_eq!(*team.remembered.lock().expect("unhurt"), [TicketRef::from("RT-7")]);
}

struct SteppedClock(Mutex<Time>);

impl Clock for SteppedClock {
    fn now(&self) -> Time {
        *self.0.lock().expect("unhurt")
    }
}

#[tokio::test]
async fn a_read_is_cached_until_it_expires_or_the_system_signals_a_change() {
    let team = CountingTickets::with_name("RT-7");
    let clock = Arc::new(SteppedClock(Mutex::new(Time::UNIX_EPOCH)));
    let polled = CachedTickets::new(team.clone(), Duration::from_secs(60), clock.clone());
    let wait = |secs| {
        let mut now = clock.0.lock().expect("unhurt");
        *now = time_after(*now, Duration::from_secs(secs));
    };
    let lookups = async || {
        polled.observe_work_order(CASE).await;
        team.reads.load(SeqCst)
    };
    assert_eq!(lookups().await, 1);
    wait(59);
    assert_eq!(lookups().await, 1);
    wait(1);
    assert_eq!(lookups().await, 2);
    polled.invalidate_cache();
    assert_eq!(lookups().await, 3);
    // A change made by pitlane invalidates the cached entry.
    polled.reopen_work_order(&work_order_step_id(), CASE, "x").await.expect("up");
    assert_eq!(lookups().await, 4);
    // A failed read is cached too, but for a shorter time than a successful one.
    team.down.store(true, SeqCst);
    polled.invalidate_cache();
    assert_eq!(lookups().await, 5);
    wait(14);
    assert_eq!(lookups().await, 5);
    wait(1);
    assert_eq!(lookups().await, 6);
}
