//! What a round is waiting for, and who has to act. The cause may be its own case or another case that goes first.

use crate::case::Case;
use crate::ids::NodeName;
use crate::message::{JoinMessages, Message, message};
use crate::rounds::{Round, RoundHalt};
use crate::text::words::format_list;
use crate::wait::{ApprovalWait, BudgetWait, CheckWait, MaintenanceWait, RepairWait, RoundWait, Wait};

#[derive(Default)]
pub struct RoundBlocker {
    pub what: Option<Message>,
    /// What to do; `None` if the round continues by itself.
    pub remedy: Option<Message>,
    /// An operator has to act. A technician who works on another case does not count.
    pub needs_a_person: bool,
}

impl RoundBlocker {
    /// What blocks the round. `current_case` is the round's case, and is also in `cases`.
    pub fn for_round(round: &Round, current_case: Option<&Case>, cases: &[Case]) -> Self {
        if let Some(case) = current_case.filter(|case| is_case_stuck(case)) {
            let (what, remedy) =
                case.wait.as_ref().map(|wait| (describe_wait(wait, round), wait.remedy_for_case(case.id))).unzip();
            let what = what.map(|what| {
                if case.is_updated_in_place() && case.is_working_on_node() {
                    message!("{what}; {}", crate::rounds::warn_of_guests_on_node(&case.node))
                } else {
                    what
                }
            });
            return Self {
                what: what.map(|what| what + describe_other_halts(round, case)),
                remedy,
                needs_a_person: true,
            };
        }
        let Some(wait) = &round.wait else {
            return current_case.and_then(|case| Self::for_nodes_no_case_brings_back(case, cases)).unwrap_or_default();
        };
        if let Wait::Round(RoundWait::OtherCaseFirst { case, .. }) = wait
            && let Some(first) = cases.iter().find(|first| first.id == *case)
            && let Some(behind) = Self::for_case(first, cases)
        {
            return Self { what: behind.what.map(|what| message!("{wait}: {what}")), ..behind };
        }
        let needs_a_person = wait.needs_operator_action();
        let remedy = std::iter::once(wait.remedy()).chain(round.describe_kernel_rollback()).join_messages("; ");
        Self { what: Some(describe_wait(wait, round)), remedy: needs_a_person.then_some(remedy), needs_a_person }
    }

    /// What blocks `case`; `None` if it will close by itself.
    fn for_case(case: &Case, cases: &[Case]) -> Option<Self> {
        let wait = case.wait.as_ref()?;
        let what = Some(message!("{wait}"));
        let id = case.id;
        match wait {
            Wait::Approval(ApprovalWait::ObserveOnly) => {
                let remedy = message!("{}; or [pitlane cancel {id}]", wait.remedy());
                Some(Self { what, remedy: Some(remedy), needs_a_person: true })
            }
            _ if case.needs_a_person() => {
                Some(Self { what, remedy: Some(wait.remedy_for_case(id)), needs_a_person: true })
            }
            Wait::Repair(RepairWait::Technician | RepairWait::DisksWithTechnician { .. }) => {
                Some(Self { what, remedy: Some(wait.remedy_for_case(id)), needs_a_person: false })
            }
            _ => Self::for_awaited_out_of_service_nodes(case, cases),
        }
    }

    /// If `case` waits for other nodes to return to service, reports what keeps those nodes from returning.
    fn for_awaited_out_of_service_nodes(case: &Case, cases: &[Case]) -> Option<Self> {
        let out = awaited_nodes(case);
        let mut holders = cases.iter().filter(|other| out.contains(&&other.node) && awaited_nodes(other).is_empty());
        Self::for_nodes_no_case_brings_back(case, cases).or_else(|| {
            let (holder, behind) = holders.find_map(|holder| Some((holder, Self::for_case(holder, cases)?)))?;
            Some(Self { what: behind.what.map(|what| message!("{} is out: {what}", holder.node)), ..behind })
        })
    }

    /// Reports a blocker if `case` waits for nodes that are out of service and that no case will bring back.
    fn for_nodes_no_case_brings_back(case: &Case, cases: &[Case]) -> Option<Self> {
        let is_held = |node: &NodeName| cases.iter().any(|other| &other.node == node && other.is_holding_node());
        let lost: Vec<&NodeName> = awaited_nodes(case).into_iter().filter(|node| !is_held(node)).collect();
        (!lost.is_empty()).then(|| Self {
            what: case.wait.as_ref().map(Message::from),
            remedy: Some(message!("bring {} back into service; no case of pitlane does", format_list(lost))),
            needs_a_person: true,
        })
    }
}

/// A pause, and each of several halts, is told with its time.
fn describe_wait(wait: &Wait, round: &Round) -> Message {
    let halts = round.status.halts();
    let needs_times = halts.len() > 1 || halts.iter().any(|halt| halt.by.is_some());
    if needs_times && matches!(wait, Wait::Round(RoundWait::RoundHalted { .. })) {
        message!("the rolling update is halted: {}", RoundHalt::describe_all(halts))
    } else {
        message!("{wait}")
    }
}

/// The halts that stay when the stuck case's node is repeated or skipped, as the end of a sentence.
fn describe_other_halts(round: &Round, case: &Case) -> Message {
    let others: Vec<_> = round.status.halts().iter().filter(|halt| halt.node.as_ref() != Some(&case.node)).collect();
    let is_told = matches!(case.wait, Some(Wait::Round(RoundWait::RoundHalted { .. })));
    if others.is_empty() || is_told || round.status.is_stopping() {
        return Message::new();
    }
    message!("; the rolling update is also halted: {}", RoundHalt::describe_all(others))
}

/// Whether the case needs an operator, or needs a technician because the node failed its health checks.
pub(super) fn is_case_stuck(case: &Case) -> bool {
    case.needs_a_person() || case.wait == Some(Wait::Repair(RepairWait::Technician))
}

fn awaited_nodes(case: &Case) -> Vec<&NodeName> {
    let reasons = match &case.wait {
        Some(Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons })) => {
            reasons.as_slice()
        }
        other => other.as_slice(),
    };
    let out = reasons.iter().find_map(|reason| match reason {
        Wait::Budget(BudgetWait::NodesOut { out, .. })
        | Wait::Maintenance(MaintenanceWait::HelperLimit { out, .. }) => Some(out.as_slice()),
        Wait::Budget(BudgetWait::DomainOut { out, .. }) => Some(std::slice::from_ref(out)),
        _ => None,
    });
    out.unwrap_or_default().iter().collect()
}
