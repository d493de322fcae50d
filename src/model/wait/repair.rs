//! Reasons to wait: the repair and the health checks after it.

use serde::{Deserialize, Serialize};

use super::node_difference::{NodeDifference, remedy_for_differences};
use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use super::{ResolvedBy, Wait};
use crate::conversation::ProblemKind;
use crate::ids::{NodeName, OsdId, Person, TicketRef};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::on_off::OnOff;
use crate::rules::ProofCheck;
use crate::step_key::StepKey;
use crate::text::words::{format_list, format_osd_ids, format_reason_as_suffix};
use crate::time::Time;

/// A reason to wait that concerns the repair and the health checks after it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RepairWait {
    Technician,
    DisksWithTechnician {
        osds: Vec<OsdId>,
    },
    #[serde(rename = "hands-off")]
    HandsOffPending,
    /// No operator has decided on the technician's report, which is message `number` of the conversation.
    ProblemReported {
        number: u32,
        problem: ProblemKind,
        text: String,
    },
    WorkStopped {
        by: Person,
    },
    WorkOrderPending,
    /// A person rejected or cancelled the work order in the ticket system.
    WorkOrderCancelled {
        ticket: TicketRef,
    },
    Unproved {
        check: ProofCheck,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        delay: Option<ProofDelay>,
    },
    /// The node has had time to start, and still lacks something that worked before.
    NodeDiffers {
        node: NodeName,
        differences: Vec<NodeDifference>,
    },
    Soaking {
        until: Time,
    },
    LocateStillOn {
        node: NodeName,
    },
    SilenceStillSet {
        node: NodeName,
        until: Time,
    },
    #[serde(rename = "effect-fails")]
    StepFails {
        effect: StepKey,
        error: String,
    },
}

/// Why a health check does not pass although nothing speaks against the repair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProofDelay {
    /// The part's sensor reads good and all other checks pass, but its alert rule still looks back on the fault.
    AlertEnding,
    /// A pool is being rebuilt onto the new disk.
    Rebuilding,
    /// The work has just ended. Daemons are starting, and the sensors' samples may be older than the repair.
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

impl ToMessage for RepairWait {
    fn to_message(&self) -> Message {
        match self {
            Self::Technician => message!("the work on the node is not done yet"),
            Self::DisksWithTechnician { osds } => {
                message!("the work on {} is not done yet; the node stays in service", format_osd_ids(osds))
            }
            Self::HandsOffPending => message!("cancelled; the work on the server has to stop first"),
            Self::ProblemReported { problem, text, .. } => {
                message!("the technician reports {problem}{}", format_reason_as_suffix(text))
            }
            Self::WorkStopped { by } => message!("{by} has stopped the work"),
            Self::WorkOrderPending => message!("pitlane is writing to the work order"),
            Self::WorkOrderCancelled { ticket } => message!(
                "work order {ticket} was cancelled in the ticket system; nobody has confirmed that work on the \
                 server has stopped"
            ),
            Self::Unproved { why, delay: Some(ProofDelay::AlertEnding), .. } => {
                message!("the repair is good so far: {why:stored}")
            }
            Self::Unproved { why, .. } => message!("health checks not passed yet: {why:stored}"),
            Self::NodeDiffers { node, differences } => {
                message!("{node} fails its health checks: {}", NodeDifference::describe_all(differences))
            }
            Self::Soaking { until } => {
                message!("all health checks pass; monitored until {}", until)
            }
            Self::LocateStillOn { node } => message!("the locate LED of {node} is not yet off"),
            Self::SilenceStillSet { node, until } => {
                message!("the silence for {node} in Alertmanager has not ended yet; it expires at {}", until)
            }
            Self::StepFails { effect, error } => message!("{effect} failed: {error}"),
        }
    }
}

display_as_message!(RepairWait);

impl Reason for RepairWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::Technician => message!("[pitlane done {case}] when the work is done"),
            Self::DisksWithTechnician { .. } => message!("[pitlane done {case}] when the disk is replaced"),
            Self::HandsOffPending => message!("when nobody works on the server: [pitlane cancel {case} --hands-off]"),
            Self::ProblemReported { .. } => message!("[pitlane answer {case} TEXT] with --stop or --go-on"),
            Self::WorkStopped { .. } => message!("[pitlane answer {case} TEXT --go-on] when the work may go on"),
            Self::WorkOrderCancelled { .. } => {
                message!(
                    "ask who cancelled it; open it again there, or [pitlane cancel {case}], or [pitlane done {case}]"
                )
            }
            Self::Unproved { .. } if self.resolved_by() == ResolvedBy::Itself => NOTHING_TO_DO.into(),
            Self::Unproved { check, .. } => unproved_check_remedy(*check, case),
            Self::NodeDiffers { node, differences } => remedy_for_differences(node, differences, case),
            Self::StepFails { effect, .. } => failed_step_remedy(effect, case),
            Self::WorkOrderPending
            | Self::Soaking { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => NOTHING_TO_DO.into(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::Unproved { delay: Some(delay), .. } if *delay != ProofDelay::Unreadable => ResolvedBy::Itself,
            Self::Unproved { check, .. } => match check {
                ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => ResolvedBy::Itself,
                ProofCheck::AlertsClear | ProofCheck::SensorsOk | ProofCheck::OsdsUp | ProofCheck::Inventory => {
                    ResolvedBy::Operator
                }
            },
            Self::WorkOrderPending
            | Self::Soaking { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => ResolvedBy::Itself,
            Self::Technician | Self::DisksWithTechnician { .. } | Self::HandsOffPending => ResolvedBy::Technician,
            Self::ProblemReported { .. }
            | Self::WorkStopped { .. }
            | Self::WorkOrderCancelled { .. }
            | Self::NodeDiffers { .. }
            | Self::StepFails { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::ProblemReported { number, .. } => Some(number.to_string()),
            Self::DisksWithTechnician { osds } => Some(format!("{osds:?}")),
            Self::Soaking { until } => Some(until.to_string()),
            Self::Unproved { check, delay: Some(ProofDelay::AlertEnding), .. } => Some(format!("{check}/ending")),
            Self::Unproved { check, .. } => Some(check.to_string()),
            Self::NodeDiffers { differences, .. } => Some(format_list(differences.iter().map(|one| &one.name))),
            Self::StepFails { effect, .. } => Some(effect.to_string()),
            Self::Technician
            | Self::HandsOffPending
            | Self::WorkStopped { .. }
            | Self::WorkOrderPending
            | Self::WorkOrderCancelled { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => None,
        }
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(
            self,
            Self::LocateStillOn { .. }
                | Self::SilenceStillSet { .. }
                | Self::WorkOrderPending
                | Self::Soaking { .. }
                | Self::Technician
                | Self::DisksWithTechnician { .. }
                | Self::HandsOffPending
        )
    }
}

fn unproved_check_remedy(check: ProofCheck, case: CaseArgument) -> Message {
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
