//! The date of a round, and how its plan is kept current until then.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Round, RoundNode, RoundPlanState};
use crate::calendar::Calendar;
use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::time::{Time, time_after};
use crate::wait::Wait;

/// How late a round may begin if no calendar limits it. Whoever chose the date has gone home after that.
const GRACE_WITHOUT_CALENDAR: Duration = Duration::from_secs(4 * 3600);
/// How late a round may begin in a window that stays open for days.
const GRACE_MAX: Duration = Duration::from_secs(24 * 3600);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundDate {
    pub begins: Time,
    /// If no node has begun by this time, the date is missed. It is not made up.
    pub begin_by: Time,
    /// The round has become the cluster's one running round. Until then it is upcoming, and holds up nothing.
    pub is_reached: bool,
}

/// The planning of a round that has a date or refreshes the package lists.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RoundPreparation {
    pub pass: Option<PlanningPass>,
    /// When the last pass ended.
    pub planned_at: Option<Time>,
    /// Why the last pass refused the plan. The round does not begin until a later pass accepts it.
    pub refusals: Vec<String>,
    /// What last kept the round's case from beginning. It explains a missed date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<Wait>,
    /// From when the cluster that the round waits for lets nodes begin. Only the forecast reads it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub precedent: Option<super::PrecedentOutlook>,
    /// The download of the node that is drained next.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub download: Option<super::PackageDownload>,
}

/// One attempt to plan a round. It works on its own copy of the nodes, so the round keeps its previous plan meanwhile.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlanningPass {
    /// When the pass began. It is part of the ID of the refresh jobs.
    pub since: Time,
    pub nodes: Vec<RoundNode>,
    /// The nodes whose package lists still have to be refreshed.
    pub to_refresh: BTreeSet<NodeName>,
    /// When a node last finished its refresh, or else when the pass began.
    pub progress_at: Time,
    /// When it was noticed that the refresh takes too long.
    pub stalled_at: Option<Time>,
    pub refresh_failures: BTreeMap<NodeName, String>,
}

impl RoundDate {
    /// The date of a round that begins at `begins`.
    ///
    /// # Errors
    /// The calendar is closed at that time.
    pub fn beginning_at(begins: Time, calendar: Option<&Calendar>) -> Result<Self, Message> {
        let Some(calendar) = calendar else {
            return Ok(Self { begins, begin_by: time_after(begins, GRACE_WITHOUT_CALENDAR), is_reached: false });
        };
        match calendar.find_open_span(begins, |_| true) {
            Some(span) if span.opens == begins => {
                Ok(Self { begins, begin_by: time_after(begins, span.duration().min(GRACE_MAX)), is_reached: false })
            }
            next => Err(message!(
                "calendar {} is closed at {}; name a time when it is open{}",
                calendar.name,
                begins,
                next.map(|span| message!(", such as {}", calendar.local_moment(span.opens).to_calendar_time()))
                    .unwrap_or_default()
            )),
        }
    }
}

impl RoundPreparation {
    /// The most nodes that refresh their lists at once, which spares the repositories and bounds the SSH calls of a turn.
    const REFRESHES_AT_ONCE: usize = 8;

    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// The nodes that are refreshing their package lists, or are about to.
    pub fn refreshing_nodes(&self) -> impl Iterator<Item = &NodeName> {
        self.pass.iter().flat_map(|pass| &pass.to_refresh).take(Self::REFRESHES_AT_ONCE)
    }
}

impl Round {
    /// Whether the round still waits to become the cluster's running round.
    pub fn is_upcoming(&self) -> bool {
        !self.status.has_ended() && self.date.is_some_and(|date| !date.is_reached)
    }

    /// Whether any node has been drained or finished.
    pub fn has_begun(&self) -> bool {
        self.nodes.iter().any(|node| node.work_began_at.or(node.done_at()).is_some())
    }

    /// Whether the nodes have been planned, and none that was not skipped has anything to do.
    pub fn has_nothing_to_do(&self) -> bool {
        self.latest_plan().is_some()
            && self.remaining_nodes().all(|node| node.plan.as_ref().is_some_and(|plan| plan.idle))
            && !self.has_begun()
    }

    /// Whether apt keeps packages back on one of the planned nodes.
    pub fn has_kept_back_packages(&self) -> bool {
        self.nodes.iter().filter_map(|entry| entry.plan.as_ref()).any(|plan| plan.has_kept_back)
    }

    /// Whether the round is planned in passes. Any other round is planned once, in place.
    pub fn is_planned_in_passes(&self) -> bool {
        self.date.is_some() || self.file.refresh
    }

    /// The unplanned round for which the nodes' guests and packages are being read, if any.
    pub fn draft_being_planned(&self) -> Option<Self> {
        let nodes = match &self.preparation.pass {
            Some(pass) if pass.to_refresh.is_empty() => &pass.nodes,
            None if self.latest_plan().is_none() && self.date.is_none() => &self.nodes,
            _ => return None,
        };
        Some(Self { nodes: nodes.clone(), plan: RoundPlanState::Planning, ..self.clone() })
    }
}
