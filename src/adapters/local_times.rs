//! Rewrites the UTC timestamps in notifications and work orders as local times, at the moment they leave pitlane. What
//! is stored, and every id, keeps UTC, so a change of zone sends nothing twice.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::tz::TimeZone;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::local_time::localize_stored_text;
use pitlane_model::notice::Notice;
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_ports::{Notifier, TicketPort};

/// A notification channel or a ticket system that receives times in `zone`.
pub struct WithLocalTimes<Port: ?Sized> {
    pub inner: Arc<Port>,
    pub zone: TimeZone,
}

impl<Port: ?Sized> WithLocalTimes<Port> {
    fn localize_times(&self, text: &str) -> String {
        localize_stored_text(text, &self.zone)
    }

    fn localize_notice(&self, notice: &Notice) -> Notice {
        Notice { title: self.localize_times(&notice.title), body: self.localize_times(&notice.body), ..notice.clone() }
    }
}

#[async_trait]
impl<Port: Notifier + ?Sized> Notifier for WithLocalTimes<Port> {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.inner.send_notice(&self.localize_notice(notice)).await
    }

    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.inner.send_test_notice(&self.localize_notice(notice)).await
    }
}

#[async_trait]
impl<Port: TicketPort + ?Sized> TicketPort for WithLocalTimes<Port> {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        let order = WorkOrder { body: self.localize_times(&order.body), ..order.clone() };
        self.inner.open_work_order(key, case, &order).await
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.inner.reopen_work_order(key, case, &self.localize_times(text)).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.inner.add_comment(key, case, &self.localize_times(text)).await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.inner.close_work_order(key, case, &self.localize_times(text)).await
    }

    async fn register_known_ticket(&self, case: CaseId, ticket: &TicketRef) {
        self.inner.register_known_ticket(case, ticket).await;
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        self.inner.observe_work_order(case).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use pitlane_model::notice::{NoticeId, NoticeUrgency};

    use super::*;

    const STORED: &str = "done by 2027-01-12T21:00:00Z.";
    const SHOWN: &str = "done by 2027-01-12 22:00 CET.";

    #[derive(Default)]
    struct Receiver(Mutex<Vec<String>>);

    impl Receiver {
        fn record(&self, texts: &[&str]) -> Result<(), PortError> {
            self.0.lock().expect("not poisoned").extend(texts.iter().map(|text| (*text).to_owned()));
            Ok(())
        }
    }

    #[async_trait]
    impl Notifier for Receiver {
        async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
            self.record(&[&notice.id.0, &notice.title, &notice.body])
        }
    }

    #[async_trait]
    impl TicketPort for Receiver {
        async fn open_work_order(&self, _: &StepId, _: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
            self.record(&[&order.body]).map(|()| "T1".into())
        }

        async fn reopen_work_order(&self, _: &StepId, _: CaseId, text: &str) -> Result<(), PortError> {
            self.record(&[text])
        }

        async fn add_comment(&self, _: &StepId, _: CaseId, text: &str) -> Result<(), PortError> {
            self.record(&[text])
        }

        async fn close_work_order(&self, _: &StepId, _: CaseId, text: &str) -> Result<(), PortError> {
            self.record(&[text])
        }

        async fn observe_work_order(&self, _: CaseId) -> Seen<WorkOrderView> {
            Seen::Unknown { why: PortError::NotConfigured("not read in this test".into()) }
        }
    }

    fn receiver_in_berlin() -> WithLocalTimes<Receiver> {
        WithLocalTimes { inner: Arc::default(), zone: TimeZone::get("Europe/Berlin").expect("a zone") }
    }

    #[tokio::test]
    async fn a_notification_shows_local_times_and_keeps_its_id() {
        let channel = receiver_in_berlin();
        let id = "vendor/late/2027-01-12T21:00:00Z";
        let notice = Notice {
            id: NoticeId(id.to_owned()),
            at: jiff::Timestamp::UNIX_EPOCH,
            urgency: NoticeUrgency::Tell,
            title: STORED.to_owned(),
            body: STORED.to_owned(),
            node: None,
            case: None,
            to: Vec::new(),
            ends: Vec::new(),
            links_to: None,
            downtime: None,
        };
        channel.send_notice(&notice).await.expect("sent");
        assert_eq!(*channel.inner.0.lock().expect("not poisoned"), [id, SHOWN, SHOWN]);
    }

    #[tokio::test]
    async fn every_text_of_a_work_order_shows_local_times() {
        let tickets = receiver_in_berlin();
        let key = StepId("1/step".to_owned());
        let case = CaseId(1);
        let order = WorkOrder { node: "pve1".into(), title: "Fan".into(), body: STORED.into(), checklist: Vec::new() };
        tickets.open_work_order(&key, case, &order).await.expect("opened");
        tickets.add_comment(&key, case, STORED).await.expect("commented");
        tickets.reopen_work_order(&key, case, STORED).await.expect("reopened");
        tickets.close_work_order(&key, case, STORED).await.expect("closed");
        assert_eq!(*tickets.inner.0.lock().expect("not poisoned"), [SHOWN; 4]);
    }
}
