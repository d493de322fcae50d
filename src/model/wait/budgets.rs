//! Reasons to wait: budgets and calendars.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::HARM_OF_TWO_NODES_OUT;
use super::{NodeOutCause, OtherMaintenance, ResolvedBy};
use crate::calendar::CalendarClosure;
use crate::ids::{BudgetName, ClusterName, NodeName};
use crate::message::{JoinMessages, Message, ToMessage, display_as_message, message};
use crate::text::words::{format_count, format_list};
use crate::time::{Period, format_in_days};

/// A reason to wait that concerns budgets and calendars.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BudgetWait {
    NodesOut {
        out: Vec<NodeName>,
        max: u32,
        /// The cases of these nodes. Empty unless every one of them is out for maintenance.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        maintenances: Vec<OtherMaintenance>,
        /// Why those of them count as out that are online, and that no case has taken out.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        causes: Vec<(NodeName, NodeOutCause)>,
    },
    SharedBudgetSpent {
        budget: BudgetName,
        out: Vec<(ClusterName, NodeName)>,
        max: u32,
    },
    DomainOut {
        domain: String,
        out: NodeName,
    },
    /// Two drains could start in this turn, but each plan assumes that the other node stays in service. This case
    /// therefore waits for the drain of `first`.
    #[serde(rename = "one-by-one")]
    OtherDrainFirst {
        first: NodeName,
    },
    /// The case is not evaluated yet, because no node may leave now. The field `before` counts the cases that have
    /// waited longer.
    Queued {
        before: usize,
    },
    #[serde(rename = "drains-today")]
    DailyDrainLimit {
        count: u32,
        max: u32,
    },
    /// Alarms have already drained this node as often as is allowed within `within`.
    #[serde(rename = "attempts-spent")]
    NodeDrainLimit {
        node: NodeName,
        count: u32,
        max: u32,
        within: Period,
    },
    /// The drain and the return would take longer than the policy's time limit (`time_box`). The policy is set to
    /// cancel a case that would overrun (`back_out`).
    TimeBoxTooShort {
        needs: Period,
        within: Period,
    },
    /// The calendar is closed, or does not stay open for as long as the drain takes.
    OutsideWindow {
        #[serde(flatten)]
        shut: CalendarClosure,
    },
    /// The time is uncertain, so the calendar cannot be evaluated.
    #[serde(rename = "clock-unsure")]
    ClocksDisagree,
}

impl ToMessage for BudgetWait {
    fn to_message(&self) -> Message {
        match self {
            Self::NodesOut { maintenances, .. } if !maintenances.is_empty() => Message::from(format_list(maintenances)),
            Self::NodesOut { out, max, causes, .. } if !causes.is_empty() => message!(
                "already out: {} (at most {max} at once), because {}",
                format_list(out),
                format_list(causes.iter().map(|(node, cause)| cause.describe(node)))
            ),
            Self::NodesOut { out, max, .. } => message!("already out: {} (at most {max} at once)", format_list(out)),
            Self::SharedBudgetSpent { budget, out, max } => message!(
                "budget {budget}: already out: {} (at most {max} at once)",
                format_list(out.iter().map(|(cluster, node)| message!("{node} of {cluster}")))
            ),
            Self::DomainOut { domain, out } => message!("{out} of the same failure domain {domain} is out"),
            Self::OtherDrainFirst { first } => message!("{first} starts first; drains start one at a time"),
            Self::Queued { before } => message!("{} before it", format_count(*before, "case")),
            Self::DailyDrainLimit { count, max } => {
                message!("{} in the last 24 hours (at most {max})", format_count(*count as usize, "drain"))
            }
            Self::NodeDrainLimit { node, count, max, within } => message!(
                "alerts took {node} out {count} times within {} (at most {max}), and it fails again",
                format_in_days(*within)
            ),
            Self::TimeBoxTooShort { needs, within } => {
                message!("the drain and the failback take about {needs}, and the time limit is {within}")
            }
            Self::OutsideWindow { shut } => message!("{shut}"),
            Self::ClocksDisagree => {
                message!("pitlane's clock differs from the nodes', so it is unknown whether the calendar is open")
            }
        }
    }
}

display_as_message!(BudgetWait);

impl Reason for BudgetWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::NodesOut { maintenances, .. } if !maintenances.is_empty() => {
                maintenances.iter().map(OtherMaintenance::remedy).join_messages("; or ")
            }
            Self::NodesOut { causes, .. } if !causes.is_empty() => {
                let remedies = causes.iter().map(|(node, cause)| cause.remedy(node)).join_messages("; ");
                message!("{remedies}; or raise budgets.nodes_out_max")
            }
            Self::NodesOut { .. } => message!(
                "wait until it is back, or raise budgets.nodes_out_max; list nodes that are meant to be off in \
                 budgets.spare_nodes"
            ),
            Self::SharedBudgetSpent { budget, .. } => {
                message!("wait until it is back, or raise {budget} in shared_budgets")
            }
            Self::DomainOut { .. } => message!("wait until it is back, or change budgets.domains"),
            Self::OtherDrainFirst { .. } => message!("nothing; it is decided at the next poll"),
            Self::Queued { .. } => {
                message!("nothing; it is checked when it is next in the queue; [pitlane check NODE] checks it now")
            }
            Self::DailyDrainLimit { .. } => {
                message!("wait, drain the node by hand, or raise budgets.drains_per_day_max")
            }
            Self::NodeDrainLimit { node, .. } => message!(
                "have the part replaced, or [pitlane drain {node} --reason …]: budgets.attempts_per_node limits only alerts"
            ),
            Self::TimeBoxTooShort { .. } => message!("raise respond.time_box, or set on_overrun: tell in the policy"),
            Self::OutsideWindow { shut } => calendar_remedy(shut),
            Self::ClocksDisagree => message!("fix the clock: [$ chronyc tracking], here and on the nodes"),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::OutsideWindow { shut } => {
                if shut.opens.is_some() {
                    ResolvedBy::Itself
                } else {
                    ResolvedBy::Operator
                }
            }
            Self::OtherDrainFirst { .. } | Self::Queued { .. } => ResolvedBy::Itself,
            Self::DailyDrainLimit { .. } => ResolvedBy::Time,
            Self::NodesOut { .. } | Self::SharedBudgetSpent { .. } | Self::DomainOut { .. } => ResolvedBy::OtherCase,
            Self::NodeDrainLimit { .. } | Self::TimeBoxTooShort { .. } | Self::ClocksDisagree => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::OutsideWindow { shut } => Some(shut.stable_key()),
            Self::NodesOut { .. }
            | Self::SharedBudgetSpent { .. }
            | Self::DomainOut { .. }
            | Self::OtherDrainFirst { .. }
            | Self::Queued { .. }
            | Self::DailyDrainLimit { .. }
            | Self::NodeDrainLimit { .. }
            | Self::TimeBoxTooShort { .. }
            | Self::ClocksDisagree => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::NodesOut { .. } | Self::DomainOut { .. } | Self::SharedBudgetSpent { .. } => HARM_OF_TWO_NODES_OUT,
            Self::DailyDrainLimit { .. } | Self::NodeDrainLimit { .. } => {
                "guests would have been moved again and again for something that moving them does not fix"
            }
            Self::OutsideWindow { .. } => {
                "guests would have been moved at an hour at which nobody is there to look after them"
            }
            _ => return None,
        })
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::OtherDrainFirst { .. } | Self::Queued { .. })
    }
}

fn calendar_remedy(closure: &CalendarClosure) -> Message {
    if closure.opens.is_some() {
        return message!(
            "nothing; it starts automatically then; to begin sooner, add also_open to the calendar, and [pitlane reload]"
        );
    }
    let which = if closure.needs.is_some() { "a longer window" } else { "a window" };
    message!("give {} {which} (open, also_open), and [pitlane reload]", closure.calendar)
}
