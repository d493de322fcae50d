//! Reasons to wait: the repair and the health checks after it.

use serde::{Deserialize, Serialize};

use super::node_difference::{NodeDifference, remedy_for_differences};
use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use super::{ResolvedBy, Wait};
use crate::conversation::ProblemKind;
use crate::ids::{NodeName, OsdId, Person, TicketRef};
use crate::message::{Message, message};
use crate::on_off::OnOff;
use crate::rules::ProofCheck;
use crate::step_key::StepKey;
use crate::text::words::{format_list, format_osd_ids, format_reason_as_suffix};
use crate::time::Time;

/// A reason to wait that concerns the repair and the health checks after it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum RepairWait {
    #[says("the work on the node is not done yet")]
    #[remedy("[pitlane done {case}] when the work is done")]
    #[wait(by = Technician, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    Technician,

    #[says("the work on {} is not done yet; the node stays in service", format_osd_ids(osds))]
    #[remedy("[pitlane done {case}] when the disk is replaced")]
    #[wait(by = Technician, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}", journaled = false)]
    DisksWithTechnician { osds: Vec<OsdId> },

    #[serde(rename = "hands-off")]
    #[says("cancelled; the work on the server has to stop first")]
    #[remedy("when nobody works on the server: [pitlane cancel {case} --hands-off]")]
    #[wait(by = Technician, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    HandsOffPending,

    /// No operator has decided on the technician's report, which is message `number` of the conversation.
    #[says("the technician reports {problem}{}", format_reason_as_suffix(text))]
    #[remedy("[pitlane answer {case} TEXT] with --stop or --go-on")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{number}")]
    ProblemReported { number: u32, problem: ProblemKind, text: String },

    #[says("{by} has stopped the work")]
    #[remedy("[pitlane answer {case} TEXT --go-on] when the work may go on")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    WorkStopped { by: Person },

    #[says("pitlane is writing to the work order")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    WorkOrderPending,

    /// A person rejected or cancelled the work order in the ticket system.
    #[says(
        "work order {ticket} was cancelled in the ticket system; nobody has confirmed that work on the server has \
         stopped"
    )]
    #[remedy("ask who cancelled it; open it again there, or [pitlane cancel {case}], or [pitlane done {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    WorkOrderCancelled { ticket: TicketRef },

    #[says(describe_unproved_check(why, *delay))]
    #[remedy(unproved_check_remedy(*check, *delay, case))]
    #[wait(
        by = select_resolver(*check, *delay),
        obstacle = Temporary,
        warning = MustEndFirst,
        key = unproved_check_key(*check, *delay)
    )]
    Unproved {
        check: ProofCheck,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        delay: Option<ProofDelay>,
    },

    /// The node has had time to start, and still lacks something that worked before.
    #[says("{node} fails its health checks: {}", NodeDifference::describe_all(differences))]
    #[remedy(remedy_for_differences(node, differences, case))]
    #[wait(
        by = Operator,
        obstacle = Temporary,
        warning = MustEndFirst,
        key = format_list(differences.iter().map(|one| &one.name))
    )]
    NodeDiffers { node: NodeName, differences: Vec<NodeDifference> },

    #[says("all health checks pass; monitored until {until}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{until}", journaled = false)]
    Soaking { until: Time },

    #[says("the locate LED of {node} is not yet off")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    LocateStillOn { node: NodeName },

    #[says("the silence for {node} in Alertmanager has not ended yet; it expires at {until}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    SilenceStillSet { node: NodeName, until: Time },

    #[serde(rename = "effect-fails")]
    #[says("{effect} failed: {error}")]
    #[remedy(failed_step_remedy(effect, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{effect}")]
    StepFails { effect: StepKey, error: String },
}

/// Why a health check does not pass although nothing speaks against the repair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProofDelay {
    /// The part's sensor reads good and all other checks pass, but its alert rule still looks back on the fault.
    AlertEnding,
    /// A pool is being rebuilt onto the new disk.
    Rebuilding,
    /// The work has just ended. Daemons are starting, and the sensors' samples may be older than the repair. Also a
    /// reading that has been missing only briefly.
    Starting,
    /// The source for the check does not answer.
    Unreadable,
}

impl Wait {
    /// Whether the repair has passed its checks, so that only time has to pass.
    pub fn is_repair_confirmed(&self) -> bool {
        matches!(
            self,
            Self::Repair(
                RepairWait::Soaking { .. } | RepairWait::Unproved { delay: Some(ProofDelay::AlertEnding), .. }
            )
        )
    }

    /// Whether a reading is missing, so that the wait says nothing about the state of the cluster.
    pub fn is_gap_in_readings(&self) -> bool {
        matches!(self, Self::Access(_) | Self::Repair(RepairWait::Unproved { delay: Some(ProofDelay::Unreadable), .. }))
    }
}

fn describe_unproved_check(why: &str, delay: Option<ProofDelay>) -> Message {
    match delay {
        Some(ProofDelay::AlertEnding) => message!("the repair is good so far: {why:stored}"),
        _ => message!("health checks not passed yet: {why:stored}"),
    }
}

fn select_resolver(check: ProofCheck, delay: Option<ProofDelay>) -> ResolvedBy {
    if delay.is_some_and(|delay| delay != ProofDelay::Unreadable) {
        return ResolvedBy::Itself;
    }
    match check {
        ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => ResolvedBy::Itself,
        ProofCheck::AlertsClear | ProofCheck::SensorsOk | ProofCheck::OsdsUp | ProofCheck::Inventory => {
            ResolvedBy::Operator
        }
    }
}

fn unproved_check_key(check: ProofCheck, delay: Option<ProofDelay>) -> String {
    if delay == Some(ProofDelay::AlertEnding) { format!("{check}/ending") } else { check.to_string() }
}

fn unproved_check_remedy(check: ProofCheck, delay: Option<ProofDelay>, case: CaseArgument) -> Message {
    if select_resolver(check, delay) == ResolvedBy::Itself {
        return NOTHING_TO_DO.into();
    }
    match check {
        ProofCheck::AlertsClear => {
            message!(
                "check that no alert of the node fires, and that Alertmanager answers if one is configured; to return the \
                 node with its fault: [pitlane cancel {case}]"
            )
        }
        ProofCheck::SensorsOk => message!(
            "check the part and its sensor; to continue without the BMC: [pitlane accept {case} bmc --reason …]; \
             without the sensor: [pitlane accept {case} sensor --reason …]"
        ),
        ProofCheck::OsdsUp => message!(
            "[$ ceph osd tree]; bring them up, or make new ones; if fewer are meant: [pitlane accept {case} osds --reason …]"
        ),
        ProofCheck::Inventory => message!(
            "put the part back, or fix the source that lists it; if it is intended: [pitlane accept {case} PART \
             --reason …]; to continue without the BMC: [pitlane accept {case} bmc --reason …]"
        ),
        ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => NOTHING_TO_DO.into(),
    }
}

fn failed_step_remedy(step: &StepKey, case: CaseArgument) -> Message {
    match step {
        StepKey::Silence(OnOff::Off) => message!("check Alertmanager, or wait until the silence expires"),
        StepKey::WorkOrder(_) => {
            message!("check the ticket system; the web UI has the work order, and pitlane retries")
        }
        StepKey::Locate(_, OnOff::Off) => {
            message!("see the log; [pitlane accept {case} led --reason …] leaves the LED as it is")
        }
        _ => message!("see the log; pitlane tries again"),
    }
}
