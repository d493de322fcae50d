//! A fake store with one case, number 7, which is handed over. The store panics if the API or the console writes
//! anything but a request.

use pitlane_model::report::ReportPeriod;
use std::collections::BTreeMap;
use std::sync::Mutex;

use async_trait::async_trait;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes};
use pitlane_model::api::views::{UnreadableDeliveries, UnreadableDelivery};
use pitlane_model::case::rounds::NodeWork;
use pitlane_model::case::{Case, CaseOrigin, ConversationState, Handover, Phase};
use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, GuestId, NodeName, RequestId};
use pitlane_model::journal::{CaseEvent, JournalEntry, JournalEvent, PersonEvent, RepairEvent};
use pitlane_model::owed::{Debt, FailedMigrations, Owed, WorkOrderDebt};
use pitlane_model::part_place::PartPlace;
use pitlane_model::rates::{DrainForecast, DrainTimes, ForecastBasis};
use pitlane_model::recovery::{Outage, TestCopy};
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::seen::PortError;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{StepAttempt, StepId, StepOutcome};
use pitlane_model::time::Time;
use pitlane_model::wait::{ApprovalWait, CephWait, RepairWait, Wait};
use pitlane_ports::{ArchivePort, CaseFilter, CommitError, IngestCounts, StorePort};

use super::time_after_noon;

#[derive(Default)]
pub(crate) struct FakeWebStore {
    requests: Mutex<Vec<OperatorRequest>>,
    /// Overrides the phase of case 7, which is `HandedOver` by default.
    pub(super) phase: Mutex<Option<Phase>>,
    /// Overrides the wait of case 7. It is ignored while the case awaits approval of a plan.
    pub(crate) wait: Mutex<Option<Wait>>,
    /// Makes case 7 a case of a rolling update.
    pub(crate) work: Mutex<Option<Box<NodeWork>>>,
    /// A fault of case 7, with the place of its part.
    pub(crate) located_fault: Mutex<Option<(FaultKey, PartPlace)>>,
    /// Untrusted text to use for every name that comes from outside. If empty, ordinary names are used.
    pub(super) untrusted_text: Mutex<String>,
    /// Why the turn refuses every request; `None` if it accepts them.
    refusal: Mutex<Option<String>>,
    /// A guest of case 7 whose migration has failed.
    failed_guest: Mutex<Option<GuestId>>,
    first_approver: Mutex<Option<pitlane_model::ids::Person>>,
    conversation: Mutex<ConversationState>,
    /// The entries that follow the usual ones in the journal of case 7.
    later_events: Mutex<Vec<JournalEvent>>,
}

impl FakeWebStore {
    fn untrusted_text(&self) -> String {
        self.untrusted_text.lock().expect("no test panics holding it").clone()
    }

    /// Returns case 7 with the overrides applied.
    pub(super) fn current_case(&self) -> Case {
        let phase = self.phase.lock().expect("no test panics holding it").clone();
        let case = handed_over_case();
        let untrusted = self.untrusted_text();
        let mut case = Case { phase: phase.unwrap_or(case.phase.clone()), ..case };
        let wait = match &case.phase {
            Phase::Preparing { shown: Some(hash), .. } => {
                let hash = hash.clone();
                Some(Wait::Approval(match self.first_approver.lock().expect("no test panics holding it").clone() {
                    Some(first) => ApprovalWait::SecondPerson { hash, besides: [first].into() },
                    None => ApprovalWait::Approval { hash },
                }))
            }
            _ => self.wait.lock().expect("no test panics holding it").clone(),
        };
        if !untrusted.is_empty() {
            case.origin = CaseOrigin::Person { by: untrusted.as_str().into(), reason: untrusted.clone(), yes: false };
            case.faults = [FaultKey {
                node: "pve2".into(),
                class: untrusted.as_str().into(),
                component: untrusted.as_str().into(),
            }]
            .into();
            case.wait = Some(Wait::Ceph(CephWait::CephHealth { code: untrusted.clone(), summary: untrusted }));
        }
        if let Some((fault, place)) = self.located_fault.lock().expect("no test panics holding it").clone() {
            case.faults.insert(fault.clone());
            case.parts.places.insert(fault, place);
        }
        case.wait = wait.or(case.wait);
        if let Some(guest) = *self.failed_guest.lock().expect("no test panics holding it") {
            let phase = case.phase.since();
            let why = "no route".to_owned();
            let failure = FailedMigrations { phase, failed: 3, last: phase, why, cleared: false, given_up: true };
            case.owed.tries.insert(guest, failure);
        }
        case.work = self.work.lock().expect("no test panics holding it").clone();
        case.conversation = self.conversation.lock().expect("no test panics holding it").clone();
        case
    }

    pub(crate) fn change_conversation(&self, change: impl FnOnce(&mut ConversationState)) {
        change(&mut self.conversation.lock().expect("no test panics holding it"));
    }

    pub(crate) fn await_second_person_besides(&self, first: &str) {
        *self.first_approver.lock().expect("no test panics holding it") = Some(first.into());
    }

    pub(crate) fn append_to_journal(&self, event: JournalEvent) {
        self.later_events.lock().expect("no test panics holding it").push(event);
    }

    pub(crate) fn refuse_requests(&self, why: &str) {
        *self.refusal.lock().expect("no test panics holding it") = Some(why.to_owned());
    }

    pub(crate) fn fail_migration_of(&self, guest: GuestId) {
        *self.failed_guest.lock().expect("no test panics holding it") = Some(guest);
    }

    pub(crate) fn stored_requests(&self) -> Vec<OperatorRequest> {
        self.requests.lock().expect("no test panics holding it").clone()
    }
}

pub(super) fn handed_over_case() -> Case {
    let debt = Debt {
        since: time_after_noon(0),
        reason: "case 7".into(),
        alarm_at: time_after_noon(3600),
        seen: true,
        unsure: false,
    };
    let order = WorkOrderDebt {
        warning: None,
        warned: 0,
        since: time_after_noon(0),
        round: 1,
        ticket: None,
        has_repair_failed: false,
        mentioned_faults: Default::default(),
        why: Default::default(),
    };
    let origin = CaseOrigin::Person { by: "alice".into(), reason: "fan".into(), yes: false };
    let phase = Phase::HandedOver {
        since: time_after_noon(0),
        handover: Handover::Died { at: time_after_noon(0) },
        claim: None,
        cancelled: None,
    };
    Case {
        faults: [FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN3".into() }].into(),
        owed: Owed { maintenance: Some(debt), work_order: Some(order), ..Owed::default() },
        wait: Some(RepairWait::Technician.into()),
        pause: None,
        drain_timer: Some(DrainTimes {
            paused_secs: None,
            since: time_after_noon(0),
            until: Some(time_after_noon(905)),
            total_secs: None,
            planned: Some(DrainForecast { secs: 840, stream: 1 << 30, basis: ForecastBasis::Default }),
        }),
        revision: 3,
        ..Case::new(CaseId(7), "pve2".into(), "manual".into(), origin, phase, time_after_noon(0))
    }
}

#[async_trait]
impl StorePort for FakeWebStore {
    async fn load_state(&self) -> Result<StoredState, PortError> {
        Ok(StoredState::default())
    }

    async fn load_alert_episodes(&self, _: Time) -> Result<AlertEpisodes, PortError> {
        Ok(AlertEpisodes::default())
    }

    async fn commit_decision(&self, _: &TurnDecision, _: Time) -> Result<(), CommitError> {
        panic!("a front end committed a decision")
    }

    async fn record_step_outcome(&self, _: &StepId, _: Time, _: &StepOutcome) -> Result<(), PortError> {
        panic!("a front end took a step")
    }

    async fn ingest_alerts(&self, _: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        Ok(IngestCounts::default())
    }

    async fn sync_active_alerts(
        &self,
        _: Vec<pitlane_model::alert::ListedAlert>,
        _: Vec<pitlane_model::alert::EpisodeKey>,
        _: Time,
    ) -> Result<IngestCounts, PortError> {
        panic!("a front end synchronized alerts")
    }

    async fn save_unreadable_alert_delivery(&self, _: &[u8], _: &str, _: Time) -> Result<(), PortError> {
        Ok(())
    }

    async fn save_measurements(&self, _: Vec<pitlane_model::rates::MeasuredMigration>) -> Result<(), PortError> {
        panic!("a front end measured something")
    }

    async fn load_measurements(&self) -> Result<Vec<pitlane_model::rates::MeasuredMigration>, PortError> {
        Ok(Vec::new())
    }

    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError> {
        let mut all = self.requests.lock().expect("no test panics holding it");
        if all.iter().all(|r| r.id != request.id) {
            all.push(request.clone());
        }
        Ok(())
    }

    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError> {
        let known = self.stored_requests().iter().any(|r| &r.id == id);
        Ok(known.then(|| match self.refusal.lock().expect("no test panics holding it").clone() {
            Some(why) => RequestReply::Refused { why: why.into(), outdated: false },
            None => RequestReply::Accepted { case: Some(CaseId(7)) },
        }))
    }
}

#[async_trait]
impl ArchivePort for FakeWebStore {
    async fn list_matching_cases(&self, _: CaseFilter, _: usize) -> Result<Vec<Case>, PortError> {
        Ok(vec![self.current_case()])
    }

    async fn list_cases_of_period(&self, _: ReportPeriod) -> Result<Vec<(CaseId, NodeName)>, PortError> {
        let case = self.current_case();
        Ok(vec![(case.id, case.node)])
    }

    async fn list_outage_ends(&self, _: ReportPeriod) -> Result<Vec<JournalEntry>, PortError> {
        Ok(self.read_journal(None, 0, usize::MAX).await?.into_iter().map(|(_, entry)| entry).collect())
    }

    async fn list_outages(&self) -> Result<Vec<Outage>, PortError> {
        Ok(Vec::new())
    }

    async fn find_cluster_stop(&self) -> Result<Option<ClusterStop>, PortError> {
        Ok(None)
    }

    async fn list_test_copies(&self) -> Result<Vec<TestCopy>, PortError> {
        Ok(Vec::new())
    }

    async fn find_case(&self, id: CaseId) -> Result<Option<Case>, PortError> {
        Ok((id == CaseId(7)).then(|| self.current_case()))
    }

    async fn read_journal(
        &self,
        case: Option<CaseId>,
        after: u64,
        _: usize,
    ) -> Result<Vec<(u64, JournalEntry)>, PortError> {
        let what = JournalEvent::Case(CaseEvent::PersonOpened {
            node: "pve2".into(),
            by: "alice".into(),
            reason: "fan".into(),
        });
        let mut all = vec![what];
        let untrusted = self.untrusted_text();
        if !untrusted.is_empty() {
            let by = pitlane_model::ids::Person::from(untrusted.as_str());
            let text = untrusted;
            let technician = || pitlane_model::ids::Person::from("technician at the machine");
            all.extend([
                JournalEvent::Case(CaseEvent::PersonOpened {
                    node: "pve2".into(),
                    by: by.clone(),
                    reason: text.clone(),
                }),
                JournalEvent::Person(PersonEvent::Remark { by, text: text.clone(), plain: true }),
                JournalEvent::Person(PersonEvent::Remark { by: technician(), text: text.clone(), plain: true }),
                JournalEvent::Repair(RepairEvent::ClaimedDone { by: technician(), note: text }),
            ]);
        }
        all.extend(self.later_events.lock().expect("no test panics holding it").clone());
        let wanted = after < 1 && case != Some(CaseId(8));
        let entry = |what| JournalEntry { at: time_after_noon(0), case: Some(CaseId(7)), what };
        Ok((1..).zip(all.into_iter().map(entry)).filter(|_| wanted).collect())
    }

    async fn last_journal_sequence(&self) -> Result<u64, PortError> {
        Ok(1)
    }

    async fn verify_and_summarize_journal(&self) -> Result<String, PortError> {
        match self.untrusted_text() {
            text if text.is_empty() => Ok("The journal is whole: 2500 entries.".into()),
            text => Err(PortError::BadResponse(format!("entry 3 does not match its hash: {text}"))),
        }
    }

    async fn export_numbered_journal_lines(
        &self,
        case: Option<CaseId>,
        after_sequence: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, PortError> {
        let length = case.map_or(2_500, |case| u64::from(case == CaseId(7)));
        Ok((after_sequence + 1..=length).take(limit).map(|seq| (seq, format!("{{\"seq\":{seq}}}"))).collect())
    }

    async fn read_attempt_log(&self, _: CaseId) -> Result<BTreeMap<StepId, StepAttempt>, PortError> {
        Ok(BTreeMap::new())
    }

    async fn list_unreadable_deliveries(&self, newest: usize) -> Result<UnreadableDeliveries, PortError> {
        let one =
            UnreadableDelivery { at: time_after_noon(0), why: "no JSON".into(), size: 5, beginning: "hello".into() };
        Ok(UnreadableDeliveries { count: 1, newest: vec![one; newest.min(1)] })
    }
}
