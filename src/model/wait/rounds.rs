//! Reasons to wait: a rolling update as a whole.

use serde::{Deserialize, Serialize};

use super::RoundWaitReason;
use super::reason::Reason;
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{CaseId, NodeName, PlanHash};
use crate::message::Message;
use crate::text::words::format_reason_as_suffix;
use crate::time::Time;

/// A reason to wait that concerns a rolling update as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum RoundWait {
    /// The round's plan needs an approval. `news` describes how the plan differs from the approved one; it is empty for
    /// the first plan.
    #[says(
        "plan {} of the rolling update needs {}{}",
        hash.short_form(),
        if *second { "a second person's approval" } else { "an approval" },
        Message::from_stored(&format_reason_as_suffix(news))
    )]
    #[remedy(
        "read it with [pitlane update show {round}], then [pitlane update approve {round} --plan {}]",
        hash.short_form()
    )]
    #[wait(
        by = Operator,
        obstacle = Temporary,
        warning = MustEndFirst,
        key = format!("{}/{second}", hash.short_form())
    )]
    RoundApproval { round: String, hash: PlanHash, news: String, second: bool },

    #[says("the rolling update is halted: {why:stored}")]
    #[remedy("[pitlane resume {round}], or [pitlane cancel {round}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{why}")]
    RoundHalted { round: String, why: String },

    #[says("{reason}")]
    #[remedy(reason.remedy(round).unwrap_or_else(|| NOTHING_TO_DO.into()))]
    #[wait(
        by = reason.resolved_by(),
        obstacle = Temporary,
        warning = MustEndFirst,
        key = reason.deduplication_key(),
        journaled = !matches!(reason, RoundWaitReason::OwnCheck { .. })
    )]
    RoundWaiting { round: String, reason: RoundWaitReason },

    #[says("the first nodes are monitored with their guests until {until}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{until}")]
    FirstSoak { until: Time },

    #[says("the node before it is monitored with its guests until {until}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{until}")]
    PreviousNodeSoaks { until: Time },

    /// The finding halts the round if it lasts.
    #[says("the updated {node} is checked again: {finding:stored}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    UpdatedNodeInDoubt { node: NodeName, finding: String },

    #[says("case {case} of {node} goes first")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{case}")]
    OtherCaseFirst { case: CaseId, node: NodeName },

    /// The round cannot go around the planned maintenance of its next node, and updates that node afterwards.
    #[says("{node} is updated after its case {case}, planned for {begins}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{case}/{begins}")]
    PlannedWorkFirst { round: String, case: CaseId, node: NodeName, begins: Time },

    /// A Proxmox task on `node` is restarting services. Proxmox's guided restart of Ceph is such a task.
    #[says("Proxmox restarts services, by a task on {node}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst)]
    ServicesRestart { node: NodeName },

    #[says("the work cannot begin on {node}: {why:stored}")]
    #[remedy("fix that, and the rolling update continues; or [pitlane update skip {round} {node}]")]
    #[wait(
        by = Operator,
        obstacle = Temporary,
        warning = MustEndFirst,
        key = format!("{node}/{}", why.replace(char::is_numeric, ""))
    )]
    NodeUnfit { round: String, node: NodeName, why: String },
}
