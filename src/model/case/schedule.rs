//! Scheduled work: its date, what was approved for that date, and what allows it to begin without the customers'
//! answers.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Case, InPlaceRepair, Phase};
use crate::fault::FaultKey;
use crate::harm::GuestHarm;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::plan::{PlanApproval, TimingChanges};
use crate::time::{Time, age_at, time_after};
use crate::wait::{CustomerWait, TargetWait, Wait};

/// The scheduling state of a case. It is empty if the case begins as soon as possible and the cluster has no customers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkSchedule {
    pub date: Option<WorkDate>,
    /// Faults that an operator already knows about. These faults do not make the work start before its date.
    pub known_faults: BTreeSet<FaultKey>,
    /// The known faults that were confirmed after an operator last set the date.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub undecided_faults: BTreeSet<FaultKey>,
    #[serde(rename = "approved")]
    pub approval_for_date: Option<ApprovedEffect>,
    /// New warnings that are judged only shortly before the date: each one's sentence, by its deduplication key.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deferred_warnings: BTreeMap<String, String>,
    /// Why `approval_for_date` does not cover the current plan, as phrases for the person who is asked again.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unapproved_changes: Vec<String>,
    /// When an operator allowed the work to proceed although some customers had not answered yet.
    pub waived_at: Option<Time>,
    /// Guests that have no known owner to ask. An operator has allowed the work to proceed anyway.
    pub waived_guests: BTreeSet<GuestId>,
    /// The work does not wait for any customer. The journal records the reason.
    pub emergency: bool,
    /// When the guests began to migrate. From then on, neither the date nor customers' answers stop the work, unless a
    /// new plan does more harm than `harm_begun`.
    pub begun_at: Option<Time>,
    /// The harm to each guest according to the plan with which the work began.
    pub harm_begun: BTreeMap<GuestId, GuestHarm>,
    #[serde(skip_serializing_if = "TimingChanges::is_zero")]
    pub timing_changes: TimingChanges,
}

/// What decides when the work begins. It is derived from the stored fields of [`WorkSchedule`].
///
/// A schedule starts as `WhenReady`. [`WorkSchedule::set_date`] leads to `OnDate`, and
/// [`WorkSchedule::declare_emergency`] to `Emergency`; each undoes the other. [`WorkSchedule::waive_answers`] does not
/// change the timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkTiming {
    /// No date is ahead: there is none, or the work has begun.
    WhenReady,
    OnDate,
    /// The work waits for no date and no customer.
    Emergency,
}

/// What [`WorkSchedule::set_date`] has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkDateOutcome {
    /// The work has its first date, or another one.
    Scheduled,
    /// The date is the same, which decides that the faults that appeared meanwhile can wait for it.
    FaultsCanWait,
    Unchanged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkDate {
    pub begins: Time,
    pub ends: Time,
}

/// The approval of scheduled work. A plan's targets change many times within a week. The approval therefore covers
/// every plan that does no more harm and has no new warning, other than a deferred one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApprovedEffect {
    pub approval: PlanApproval,
    /// The approved harm to each guest that is affected at all.
    pub harm: BTreeMap<GuestId, GuestHarm>,
    /// What [`ApprovedEffect::names_of`] gives for the approved warnings.
    pub warnings: BTreeSet<String>,
}

impl ApprovedEffect {
    pub fn covers_warning(&self, warning: &Wait) -> bool {
        Self::names_of(warning).iter().all(|name| self.warnings.contains(name))
    }

    /// A warning is approved by its name, whatever it is about. Each risk of a target is a decision of its own.
    pub fn names_of(warning: &Wait) -> Vec<String> {
        match warning {
            Wait::Target(TargetWait::TargetAtRisk { .. }) => warning.consent_keys(),
            _ => vec![warning.name().to_owned()],
        }
    }
}

impl WorkSchedule {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn has_begun(&self) -> bool {
        self.begun_at.is_some()
    }

    /// The scheduled date, if the work has not begun yet.
    pub fn pending_date(&self) -> Option<WorkDate> {
        self.date.filter(|_| !self.has_begun())
    }

    pub fn timing(&self) -> WorkTiming {
        if self.pending_date().is_some() {
            WorkTiming::OnDate
        } else if self.emergency {
            WorkTiming::Emergency
        } else {
            WorkTiming::WhenReady
        }
    }

    /// Sets the date that an operator has chosen while knowing of `confirmed_faults`.
    pub fn set_date(&mut self, date: WorkDate, confirmed_faults: BTreeSet<FaultKey>) -> WorkDateOutcome {
        // Setting a date, even the same one, answers the question whether new faults can wait for it.
        let had_undecided_faults = !self.undecided_faults.is_empty();
        self.undecided_faults.clear();
        if self.date == Some(date) {
            return if had_undecided_faults { WorkDateOutcome::FaultsCanWait } else { WorkDateOutcome::Unchanged };
        }

        self.date = Some(date);
        self.known_faults = confirmed_faults;
        // A decision not to wait for customers does not carry over to another date.
        self.waived_at = None;
        self.emergency = false;
        WorkDateOutcome::Scheduled
    }

    /// Drops the date, unless the work has begun, and waits for no customer.
    pub fn declare_emergency(&mut self) {
        self.emergency = true;
        if !self.has_begun() {
            self.date = None;
        }
    }

    /// Lets the work proceed without the missing answers, and although `unowned_guests` have no owner to ask.
    pub fn waive_answers(&mut self, now: Time, unowned_guests: impl IntoIterator<Item = GuestId>) {
        self.waived_at = Some(now);
        self.waived_guests.extend(unowned_guests);
    }
}

impl WorkDate {
    /// Whether more than half of the announced window has passed. If the work began now, it would end long after the
    /// announced end.
    pub fn is_missed(&self, now: Time) -> bool {
        now > time_after(self.begins, age_at(self.ends, self.begins) / 2)
    }
}

/// The open case that acts on the node. A node has two cases only while a rolling update overtakes its planned
/// maintenance, whose case is the older one.
pub fn find_acting_case<'c>(open_cases: &'c [Case], node: &NodeName) -> Option<&'c Case> {
    open_cases.iter().filter(|case| &case.node == node).max_by_key(|case| acting_priority(case))
}

/// The result of [`find_acting_case`] for every node that has a case.
pub(crate) fn acting_cases_by_node(open_cases: &[Case]) -> BTreeMap<&NodeName, &Case> {
    let mut acting = BTreeMap::new();
    for case in open_cases {
        let first: &mut &Case = acting.entry(&case.node).or_insert(case);
        *first = std::cmp::max_by_key(*first, case, |case| acting_priority(case));
    }
    acting
}

fn acting_priority(case: &Case) -> (bool, CaseId) {
    (case.is_holding_node(), case.id)
}

/// The open case that a request for the node means. If a rolling update has overtaken the node's planned maintenance,
/// that is the case of the maintenance.
pub fn find_requested_case<'c>(open_cases: impl IntoIterator<Item = &'c Case>, node: &NodeName) -> Option<&'c Case> {
    open_cases.into_iter().filter(|case| &case.node == node).min_by_key(|case| case.id)
}

/// Orders the open cases so that the first one of a node is the one that acts on it.
pub fn put_overtaken_cases_last(cases: &mut [Case]) {
    let acting: BTreeSet<CaseId> = acting_cases_by_node(cases).values().map(|case| case.id).collect();
    cases.sort_by_key(|case| !acting.contains(&case.id));
}

impl Case {
    /// Whether the case's date has passed without the work. The case then does nothing until it gets a new date.
    pub fn has_missed_date(&self) -> bool {
        let date = self.schedule.pending_date().map(|date| date.begins);
        matches!(self.wait, Some(Wait::Customer(CustomerWait::DateMissed { begins, .. })) if Some(begins) == date)
    }

    /// Whether the case may need its node at `time` or earlier. A case without a date may need it at any moment.
    pub fn is_due_by(&self, time: Time) -> bool {
        let is_preparing = matches!(self.phase, Phase::Preparing { .. });
        // A worn disk can wait for weeks until a person decides about it.
        if is_preparing && self.in_place.is_some() && self.needs_a_person() {
            return false;
        }
        if self.in_place.as_ref().is_some_and(InPlaceRepair::needs_no_flag) && !self.is_holding_node() {
            return false;
        }
        let date = self.schedule.pending_date().filter(|_| is_preparing);
        !self.has_missed_date() && date.is_none_or(|date| date.begins <= time)
    }

    /// When the case's maintenance is planned to end; `None` if it has no date, or has missed or overrun it.
    pub fn planned_end(&self, now: Time) -> Option<Time> {
        self.schedule.date.map(|date| date.ends).filter(|ends| *ends > now && !self.has_missed_date())
    }
}
