//! A round's progress and forecast as the status page and the letters state them.

use std::time::Duration;

use pitlane_model::case::schedule::WorkDate;
use pitlane_model::case::{Case, Phase};
use pitlane_model::customers::GuestEffects;
use pitlane_model::harm::GuestHarm;
use pitlane_model::rounds::{NodeSlot, Round, RoundNode};
use pitlane_model::status_page::maintenance::{EtaStatus, MaintenanceChange, MaintenanceStage, MaintenanceUpdate};
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::Wait;

use crate::features::customers::{add_worse_effects, guest_effects_of_node, round_announcing_case};
use crate::features::status_page::{PublicProgress, UPDATE_INTERVAL, latest_public_update};
use crate::view::{ConversionResult, DecisionView, Reading, is_clock_trusted};

/// A wait between two nodes is published as a pause if it is longer than this.
const PAUSE_MIN: Duration = Duration::from_secs(30 * 60);
/// A promised end has at least this margin, and is rounded up to a multiple of it.
const END_MARGIN: Duration = Duration::from_secs(15 * 60);

/// The nodes that a round's announcement still stands for, and when they are expected to have their turn.
pub(super) struct RoundOutline<'r> {
    round: &'r Round,
    view: &'r DecisionView<'r>,
    cases: &'r [Case],
    /// What the status page last said about the round.
    published: Option<MaintenanceUpdate>,
    nodes: Vec<&'r RoundNode>,
    /// The slots of `nodes`; `None` if the round waits for something without a known end.
    slots: Option<Vec<NodeSlot>>,
}

impl<'r> RoundOutline<'r> {
    /// `cases` are the open cases at the end of this turn.
    pub(super) fn new(
        round: &'r Round,
        published: Option<MaintenanceUpdate>,
        cases: &'r [Case],
        view: &'r DecisionView<'r>,
    ) -> Self {
        let speaks_for_itself = |case: &&Case| {
            let is_withdrawn = matches!(case.phase, Phase::GivingBack { .. }) && !case.schedule.has_begun();
            !is_withdrawn && round.announcement_for_case(case, latest_public_update(case.id, view).is_some()).is_none()
        };
        let is_announced_apart =
            |entry: &RoundNode| cases.iter().filter(speaks_for_itself).any(|case| entry.cases.contains(&case.id));
        let nodes = round.nodes_to_drain().filter(|entry| !is_announced_apart(entry)).collect();
        let mut outline = Self { round, view, cases, published, nodes, slots: None };
        outline.slots = outline.forecast_slots();
        outline
    }

    fn forecast_slots(&self) -> Option<Vec<NodeSlot>> {
        let round = self.round;
        let now = self.view.now;
        let calendar = self.view.rules.rounds.calendar_for(&round.file).for_display()?;
        let needs_person = round.status.is_halted()
            || round.wait.as_ref().is_some_and(Wait::needs_operator_action)
            || round.current_case(self.cases).is_some_and(Case::needs_a_person);
        let mut slots = match self.awaited_start() {
            // An announcement needs an end, so assume that whatever is in the way today is gone by the date.
            Some(_) => round
                .expected_timeline(calendar, self.cases, now)
                .or_else(|| round.expected_timeline(calendar, &[], now))?,
            None if needs_person => return None,
            None => round.expected_timeline(calendar, self.cases, now)?,
        };
        slots.retain(|slot| self.nodes.iter().any(|entry| entry.node == slot.node));
        Some(slots)
    }

    /// The round's date, as long as no drain has begun for it.
    fn awaited_start(&self) -> Option<Time> {
        let date = self.round.date.as_ref()?;
        let is_moved = date.begins > self.view.now && self.round.plan.was_approved();
        let is_under_way = self.published.is_some_and(|last| last.stage.is_under_way()) && !is_moved;
        (!is_under_way && !self.is_draining()).then_some(date.begins)
    }

    /// Whether the announced period has passed without a drain. Usually the round has ended by then, but not if it has
    /// updated a node in place.
    fn has_announced_period_passed(&self) -> bool {
        let announced = self.published.filter(|last| Some(last.begins) == self.awaited_start());
        announced.is_some_and(|last| {
            if is_clock_trusted(self.view) {
                self.view.now > last.ends
            } else {
                last.stage == MaintenanceStage::Postponed
            }
        })
    }

    /// Whether a node that the announcement stands for is out of service.
    pub(super) fn is_draining(&self) -> bool {
        self.round.current_case(self.cases).is_some_and(|case| {
            case.schedule.has_begun() && case.is_holding_node() && round_announcing_case(case, self.view).is_some()
        })
    }

    pub(super) fn has_nodes_to_drain(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// The effect on the guests of the selected nodes. An interrupted guest gets the time of its node.
    pub(super) fn guest_effects(&self, is_selected: impl Fn(&RoundNode) -> bool) -> GuestEffects {
        let mut all = GuestEffects::new();
        for entry in self.nodes.iter().filter(|entry| is_selected(entry)) {
            let expected = self.expected_period_of_node(entry);
            let mut guests = guest_effects_of_node(entry, self.view);
            for guest in guests.values_mut().filter(|guest| guest.harm > GuestHarm::Nothing) {
                guest.expected = expected;
            }
            add_worse_effects(&mut all, guests);
        }
        all
    }

    /// The period ends with the node's slot. It begins after the last pause before it, because the nodes ahead of it are
    /// often quicker than forecast.
    fn expected_period_of_node(&self, entry: &RoundNode) -> Option<WorkDate> {
        let mut period: Option<WorkDate> = None;
        for slot in self.slots.iter().flatten() {
            let without_pause = period.filter(|before| slot.begins <= time_after(before.ends, PAUSE_MIN));
            period =
                Some(WorkDate { begins: without_pause.map_or(slot.begins, |before| before.begins), ends: slot.ends });
            if slot.node == entry.node {
                return period;
            }
        }
        None
    }

    pub(super) fn public_progress(&self, harm: Option<GuestHarm>) -> PublicProgress {
        PublicProgress {
            stage: self.public_stage(),
            first_update: self.first_update(),
            harm,
            has_date: self.round.date.is_some(),
            is_date_approved: self.round.plan.was_approved(),
            expected_end: self.expected_end(),
        }
    }

    fn public_stage(&self) -> MaintenanceStage {
        let round = self.round;
        let last_stage = self.published.map(|last| last.stage);
        let is_under_way = last_stage.is_some_and(MaintenanceStage::is_under_way);
        // A halted round may still repeat a node.
        let has_drained_all = self.nodes.is_empty() && !round.status.is_halted();
        let next_slot = self.slots.iter().flatten().next();

        match last_stage {
            _ if round.status.has_ended() && is_under_way => MaintenanceStage::Done,
            _ if round.status.has_ended() => MaintenanceStage::Cancelled,
            _ if self.is_draining() => MaintenanceStage::Working,
            _ if is_under_way && has_drained_all => MaintenanceStage::Done,
            _ if self.has_announced_period_passed() => MaintenanceStage::Postponed,
            _ if self.awaited_start().is_some() => MaintenanceStage::Announced,
            Some(MaintenanceStage::Working)
                if next_slot.is_none_or(|slot| slot.begins > time_after(self.view.now, PAUSE_MIN)) =>
            {
                MaintenanceStage::Checking
            }
            Some(stage) => stage,
            None => MaintenanceStage::Working,
        }
    }

    /// The update that announces the round's date, or says that its first drain begins. An end that was announced is
    /// kept as long as it can be, because the forecast changes a little in every turn.
    fn first_update(&self) -> MaintenanceUpdate {
        let now = self.view.now;
        let start = self.awaited_start();
        let date = self.round.date.as_ref().map(|date| date.begins);
        let announced = self.published.filter(|last| !last.stage.is_under_way() && Some(last.begins) == date);
        let may_keep = |end: &Time| start.is_some() || self.expected_end().unwrap_or(now) < *end;
        let promised_end = announced.map(|last| last.ends).filter(may_keep).or_else(|| {
            let end = self.expected_end().or_else(|| Some(time_after(start?.max(now), self.working_time())))?;
            Some(self.add_margin(end))
        });

        MaintenanceUpdate {
            at: now,
            change: MaintenanceChange::Stage,
            stage: if start.is_some() { MaintenanceStage::Announced } else { MaintenanceStage::Working },
            begins: start.unwrap_or(now),
            ends: promised_end.unwrap_or_else(|| time_after(now, UPDATE_INTERVAL)),
            eta: if promised_end.is_some() { EtaStatus::OnTime } else { EtaStatus::Unknown },
            harm: GuestHarm::Nothing,
            emergency: false,
            rolling: true,
        }
    }

    fn expected_end(&self) -> Option<Time> {
        self.slots.iter().flatten().map(|slot| slot.ends).max()
    }

    fn working_time(&self) -> Duration {
        self.nodes.iter().map(|entry| self.round.expected_node_duration(entry)).sum()
    }

    /// Adds a quarter of the working time, since a missed end costs every waiting customer a letter.
    fn add_margin(&self, end: Time) -> Time {
        let end = time_after(end, END_MARGIN.max(self.working_time() / 4));
        let step = END_MARGIN.as_secs().cast_signed();
        Time::from_second((end.as_second() + step - 1).div_euclid(step) * step).or_fallback(end)
    }
}
