//! Tells the simulation's safety rules what a cluster cannot see: the mode, who said yes to what, and which nodes are
//! faulty. It reads what people asked for, and not what pitlane answered.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::cluster_stop::ClusterRequest;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{NodeName, Person};
use pitlane_model::recovery::RecoveryRequest;
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::{AutomationMode, DeclaredLocation, FaultResponse};
use pitlane_model::time::{Time, time_after};
use pitlane_sim::world::backups::guest_mac;
use pitlane_sim::world::permissions::{SimPermissions, SimWork};
use pitlane_sim::world::sensor::alert_episode;
use pitlane_sim::world::stop_judge::SimStopTerms;
use pitlane_sim::world::stop_rules::SimStopOrder;

use crate::harness::StoryRunner;

#[derive(Clone, Default)]
pub(crate) struct GivenApprovals {
    people: BTreeMap<SimWork, BTreeSet<Person>>,
    complete: BTreeSet<SimWork>,
    /// Who has ordered a stop of the whole cluster since the last start.
    stop_ordered_by: BTreeSet<Person>,
    /// The story's count of requests when none was last found waiting.
    answered_requests: u64,
}

impl StoryRunner {
    /// Call it before each turn.
    pub(crate) async fn report_safety_facts(&mut self) -> Result<(), String> {
        let cases = self.store.cached_cases().await?;
        let is_current = |work: &SimWork| match work {
            SimWork::Drain(node) | SimWork::Repair(node) => {
                cases.iter().any(|case| case.is_open() && &case.node == node)
            }
            _ => true,
        };
        self.approvals.people.retain(|work, _| is_current(work));
        self.approvals.complete.retain(is_current);
        let only_observes = self.rules.mode == AutomationMode::Observe;
        if !only_observes && self.approvals.answered_requests != self.request_count {
            self.record_waiting_approvals(&cases).await?;
        }
        let mut world = self.ports.lock_cluster();
        if self.rules.mode == AutomationMode::Act {
            self.approvals.complete.extend(world.nodes.keys().cloned().map(SimWork::Drain));
        }
        if !self.rules.rounds.schedules.is_empty() {
            self.approvals.complete.insert(SimWork::Update);
        }
        world.safety.permissions = Some(SimPermissions { only_observes, approved: self.approvals.complete.clone() });
        let draining = cases.iter().filter(|case| matches!(case.phase, Phase::Draining { .. }));
        world.safety.draining = draining.map(|case| case.node.clone()).collect();
        world.safety.faulty_since = self.find_faulty_nodes(|_, _| true);
        world.safety.faulty_after_abort =
            self.find_faulty_nodes(|fault, began| cases.iter().any(|case| was_aborted_before(case, fault, began)));
        Ok(())
    }

    async fn record_waiting_approvals(&mut self, cases: &[Case]) -> Result<(), String> {
        let state = self.store.load_state().await.map_err(|why| why.to_string())?;
        if state.requests.is_empty() {
            self.approvals.answered_requests = self.request_count;
        }
        let has_two_person_rule = self.has_two_person_rule();
        for request in &state.requests {
            if let RequestKind::Recovery(RecoveryRequest::Begin { node, .. } | RecoveryRequest::Approve { node, .. }) =
                &request.ask
            {
                self.approvals.complete.insert(SimWork::Repair(node.clone()));
            }
            let Some(work) = work_approved_by(&request.ask, cases) else { continue };
            let needs_two =
                has_two_person_rule && !matches!(request.ask, RequestKind::Round(RoundRequest::SaveSchedule { .. }));
            let people = self.approvals.people.entry(work.clone()).or_default();
            people.insert(request.by.clone());
            if !needs_two || people.len() > 1 {
                self.approvals.complete.insert(work);
            }
        }
        Ok(())
    }

    /// Call it when the request is submitted. A start needs no permission, so it counts in the mode observe too.
    pub(crate) fn report_cluster_request(&mut self, request: &ClusterRequest, by: &Person) {
        let options = match request {
            ClusterRequest::Stop(options) => options,
            ClusterRequest::Start { without } => {
                self.approvals.stop_ordered_by.clear();
                return self.ports.lock_cluster().report_start_order(without);
            }
        };

        self.approvals.stop_ordered_by.insert(by.clone());
        let lacks_second_person = self.has_two_person_rule() && self.approvals.stop_ordered_by.len() < 2;
        if lacks_second_person || self.rules.mode == AutomationMode::Observe {
            return;
        }

        let mut world = self.ports.lock_cluster();
        let recovery = &self.rules.recovery;
        world.report_stop_terms(SimStopTerms {
            within: options.within.map(|within| within.0),
            first_guests: recovery.first.iter().copied().collect(),
            declared_storages: recovery.served_by.keys().chain(recovery.served_by_node.keys()).cloned().collect(),
        });

        let own = &self.rules.own;
        let own_guest = world.guests.iter().find(|(id, guest)| {
            own.declared == DeclaredLocation::Guest(**id) || own.macs.contains(&guest_mac(**id, guest.kind))
        });
        let own_guest = own_guest.map(|(id, _)| *id);
        let has_deadline = options.within.is_some();
        world.report_stop_order(SimStopOrder { powers_off: options.power_off, has_deadline, own_guest });
    }

    fn has_two_person_rule(&self) -> bool {
        self.rules.policies.iter().all(|policy| policy.respond.second_person)
    }

    /// The nodes with a firing alarm whose policy drains, each with the time at which that policy confirms it.
    fn find_faulty_nodes(&self, counts: impl Fn(&FaultKey, Time) -> bool) -> BTreeMap<NodeName, Time> {
        let mut faulty = BTreeMap::new();
        for (fault, began) in &self.firing {
            if !counts(fault, *began) {
                continue;
            }
            // An inlet's temperature is a fault of the room, although its alert has the class of other temperatures.
            let labels = alert_episode(fault, *began, None).labels;
            let mut matching = self.rules.policies.iter().filter(|policy| policy.matches_alert(&labels));
            if matching.any(|policy| policy.class == "room") {
                continue;
            }
            let policy = self.rules.policies.iter().find(|policy| policy.class == fault.class);
            if let Some(policy) = policy.filter(|policy| policy.respond.action == FaultResponse::Drain) {
                let confirmed = time_after(*began, policy.confirm.steady_for.0);
                let since = faulty.entry(fault.node.clone()).or_insert(confirmed);
                *since = confirmed.min(*since);
            }
        }
        faulty
    }
}

fn was_aborted_before(case: &Case, fault: &FaultKey, began: Time) -> bool {
    let Phase::GivingBack { why: CaseEnding::Aborted { .. }, since, .. } = &case.phase else { return false };
    case.node == fault.node && *since < began && !case.faults.contains(fault)
}

fn work_approved_by(request: &RequestKind, cases: &[Case]) -> Option<SimWork> {
    Some(match request {
        RequestKind::Drain { node, yes: true, .. }
        | RequestKind::Drain { node, approved_plan: Some(_), .. }
        | RequestKind::Schedule { node, yes: true, .. } => SimWork::Drain(node.clone()),
        RequestKind::Approve { case, .. } | RequestKind::ApproveInPlace { case } => {
            SimWork::Drain(cases.iter().find(|one| one.id == *case)?.node.clone())
        }
        RequestKind::Round(
            RoundRequest::Start { yes: true, .. }
            | RoundRequest::Start { hash: Some(_), .. }
            | RoundRequest::Approve { .. }
            | RoundRequest::SaveSchedule { .. },
        ) => SimWork::Update,
        RequestKind::Recovery(RecoveryRequest::Approve { .. }) => SimWork::Recovery,
        RequestKind::Recovery(RecoveryRequest::Failback { node, .. }) => SimWork::Failback(node.clone()),
        RequestKind::Recovery(RecoveryRequest::PowerOff { node, .. } | RecoveryRequest::PowerOn { node }) => {
            SimWork::Power(node.clone())
        }
        _ => return None,
    })
}
