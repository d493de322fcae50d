//! Reasons to wait: budgets and calendars.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::HARM_OF_TWO_NODES_OUT;
use super::{NodeOutCause, OtherMaintenance};
use crate::calendar::CalendarClosure;
use crate::ids::{BudgetName, ClusterName, NodeName};
use crate::message::{JoinMessages, Message, message};
use crate::text::words::{format_count, format_list};
use crate::time::{Period, format_in_days};

/// A reason to wait that concerns budgets and calendars.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum BudgetWait {
    #[says(describe_nodes_out(out, *max, maintenances, causes))]
    #[remedy(nodes_out_remedy(maintenances, causes))]
    #[prevents(HARM_OF_TWO_NODES_OUT)]
    #[wait(by = OtherCase, obstacle = Temporary, warning = MustEndFirst)]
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

    #[says(
        "budget {budget}: already out: {} (at most {max} at once)",
        format_list(out.iter().map(|(cluster, node)| message!("{node} of {cluster}")))
    )]
    #[remedy("wait until it is back, or raise {budget} in shared_budgets")]
    #[prevents(HARM_OF_TWO_NODES_OUT)]
    #[wait(by = OtherCase, obstacle = Temporary, warning = MustEndFirst)]
    SharedBudgetSpent { budget: BudgetName, out: Vec<(ClusterName, NodeName)>, max: u32 },

    #[says("{out} of the same failure domain {domain} is out")]
    #[remedy("wait until it is back, or change budgets.domains")]
    #[prevents(HARM_OF_TWO_NODES_OUT)]
    #[wait(by = OtherCase, obstacle = Temporary, warning = MustEndFirst)]
    DomainOut { domain: String, out: NodeName },

    /// Two drains could start in this turn, but each plan assumes that the other node stays in service. This case
    /// therefore waits for the drain of `first`.
    #[serde(rename = "one-by-one")]
    #[says("{first} starts first; drains start one at a time")]
    #[remedy("nothing; it is decided at the next poll")]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    OtherDrainFirst { first: NodeName },

    /// The case is not evaluated yet, because no node may leave now. The field `before` counts the cases that have
    /// waited longer.
    #[says("{} before it", format_count(*before, "case"))]
    #[remedy("nothing; it is checked when it is next in the queue; [pitlane check NODE] checks it now")]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    Queued { before: usize },

    #[serde(rename = "drains-today")]
    #[says("{} in the last 24 hours (at most {max})", format_count(*count as usize, "drain"))]
    #[remedy("wait, drain the node by hand, or raise budgets.drains_per_day_max")]
    #[prevents(HARM_OF_REPEATED_DRAINS)]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    DailyDrainLimit { count: u32, max: u32 },

    /// Alarms have already drained this node as often as is allowed within `within`.
    #[serde(rename = "attempts-spent")]
    #[says(
        "alerts took {node} out {count} times within {} (at most {max}), and it fails again",
        format_in_days(*within)
    )]
    #[remedy(
        "have the part replaced, or [pitlane drain {node} --reason …]: budgets.attempts_per_node limits only alerts"
    )]
    #[prevents(HARM_OF_REPEATED_DRAINS)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NodeDrainLimit { node: NodeName, count: u32, max: u32, within: Period },

    /// The drain and the return would take longer than the policy's time limit (`time_box`). The policy is set to
    /// cancel a case that would overrun (`back_out`).
    #[says("the drain and the failback take about {needs}, and the time limit is {within}")]
    #[remedy("raise respond.time_box, or set on_overrun: tell in the policy")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    TimeBoxTooShort { needs: Period, within: Period },

    /// The calendar is closed, or does not stay open for as long as the drain takes.
    #[says("{shut}")]
    #[remedy(calendar_remedy(shut))]
    #[prevents("guests would have been moved at an hour at which nobody is there to look after them")]
    #[wait(
        by = if shut.opens.is_some() { Itself } else { Operator },
        obstacle = Temporary,
        warning = MustEndFirst,
        key = shut.stable_key()
    )]
    OutsideWindow {
        #[serde(flatten)]
        shut: CalendarClosure,
    },

    /// The time is uncertain, so the calendar cannot be evaluated.
    #[serde(rename = "clock-unsure")]
    #[says("pitlane's clock differs from the nodes', so it is unknown whether the calendar is open")]
    #[remedy("fix the clock: [$ chronyc tracking], here and on the nodes")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    ClocksDisagree,
}

const HARM_OF_REPEATED_DRAINS: &str =
    "guests would have been moved again and again for something that moving them does not fix";

fn describe_nodes_out(
    out: &[NodeName],
    max: u32,
    maintenances: &[OtherMaintenance],
    causes: &[(NodeName, NodeOutCause)],
) -> Message {
    if !maintenances.is_empty() {
        return format_list(maintenances).into();
    }
    let already_out = message!("already out: {} (at most {max} at once)", format_list(out));
    if causes.is_empty() {
        return already_out;
    }
    message!("{already_out}, because {}", format_list(causes.iter().map(|(node, cause)| cause.describe(node))))
}

fn nodes_out_remedy(maintenances: &[OtherMaintenance], causes: &[(NodeName, NodeOutCause)]) -> Message {
    if !maintenances.is_empty() {
        return maintenances.iter().map(OtherMaintenance::remedy).join_messages("; or ");
    }
    if !causes.is_empty() {
        let remedies = causes.iter().map(|(node, cause)| cause.remedy(node)).join_messages("; ");
        return message!("{remedies}; or raise budgets.nodes_out_max");
    }
    message!(
        "wait until it is back, or raise budgets.nodes_out_max; list nodes that are meant to be off in \
         budgets.spare_nodes"
    )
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
