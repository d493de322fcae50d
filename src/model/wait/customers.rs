//! Reasons to wait: planned work and customers.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{GuestId, NodeName};
use crate::message::{JoinMessages, Message, message, name_guests};
use crate::text::words::{format_count, format_list};
use crate::time::Time;

/// A reason to wait that concerns planned work and customers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum CustomerWait {
    #[says("the maintenance is planned for {begins}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{begins}")]
    Scheduled { begins: Time },

    #[says("the maintenance could not begin at {begins}, and has no new date")]
    #[remedy("[pitlane drain {node} --at TIME], or [pitlane cancel {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{begins}")]
    DateMissed { node: NodeName, begins: Time },

    /// `round` names the round whose announcement stands for the node, here and in the next reason.
    #[serde(rename = "customers-not-asked")]
    #[says("the maintenance is not announced, and affects {}", describe_affected_customers(*customers, unowned))]
    #[remedy(unannounced_work_remedy(node, round.as_deref(), case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = format!("{customers}/{}", unowned.len()))]
    WorkNotAnnounced {
        node: NodeName,
        customers: usize,
        unowned: Vec<GuestId>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        round: Option<String>,
    },

    #[says(describe_customer_requests(*objections, *calls))]
    #[remedy(objection_remedy(node, round.as_deref(), case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{objections}/{calls}")]
    CustomersObject {
        node: NodeName,
        objections: usize,
        calls: usize,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        round: Option<String>,
    },

    /// Customers have not answered. `needed` counts the answers that no operator can waive. `due` means that the date
    /// of the work has come.
    #[says(
        "{}no answer from {}",
        if *due { "the maintenance cannot begin: " } else { "" },
        format_count(*customers, "customer")
    )]
    #[remedy(silent_customers_remedy(*needed, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{customers}/{needed}/{due}")]
    CustomersSilent { customers: usize, needed: usize, due: bool },

    #[says("the new plan interrupts {}, which was not announced", name_guests(guests))]
    #[remedy("[pitlane proceed {case} --emergency --reason WHY], or [pitlane cancel {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = format_list(guests))]
    HarmNotAnnounced { guests: Vec<GuestId> },

    #[says("no owner is known for {}, which the maintenance interrupts", name_guests(guests))]
    #[remedy(
        "name the owner (docs/how-to/maintenance-windows.md); or, unless customers.unowned is wait: \
         [pitlane proceed {case} --reason WHY]"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = format_list(guests))]
    OwnerUnknown { guests: Vec<GuestId> },
}

fn unannounced_work_remedy(node: &NodeName, round: Option<&str>, case: CaseArgument) -> Message {
    let announce = match round {
        Some(round) => message!("[pitlane update reschedule {round} --at TIME] announces it for all remaining nodes"),
        None => message!("[pitlane drain {node} --at TIME] announces it"),
    };
    message!("{announce}; if it cannot wait: [pitlane proceed {case} --emergency --reason WHY]")
}

fn objection_remedy(node: &NodeName, round: Option<&str>, case: CaseArgument) -> Message {
    match round {
        Some(round) => message!(
            "[pitlane customers calls {round}] lists them; record their answers, or move it: \
             [pitlane update reschedule {round} --at TIME]"
        ),
        None => message!(
            "[pitlane customers calls {case}] lists them; record their answers, or move it: \
             [pitlane drain {node} --at TIME]"
        ),
    }
}

fn silent_customers_remedy(needed: usize, case: CaseArgument) -> Message {
    let record = message!("[pitlane customers calls {case}] lists them; record their answers");
    if needed > 0 { record } else { message!("{record}, or go on without: [pitlane proceed {case} --reason WHY]") }
}

fn describe_affected_customers(customer_count: usize, unowned_guests: &[GuestId]) -> Message {
    let unowned_guests =
        (!unowned_guests.is_empty()).then(|| message!("{} without a known owner", name_guests(unowned_guests)));
    let customers = (customer_count > 0).then(|| Message::from(format_count(customer_count, "customer")));
    customers.into_iter().chain(unowned_guests).join_messages(" and ")
}

fn describe_customer_requests(objection_count: usize, call_request_count: usize) -> String {
    let requests =
        [(objection_count, "another time"), (call_request_count, "a call")].into_iter().filter(|(n, _)| *n > 0);
    format_list(requests.map(|(n, what)| format!("{} asked for {what}", format_count(n, "customer"))))
}
