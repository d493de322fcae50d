//! Who advances a case, and which command does so if nobody does.

use pitlane_model::api::views::{CaseListEntry, ServiceStatus};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};

use crate::client::ServiceClient;
use crate::systemd_unit::instructions_for_starting_service;

/// Who advances a case after this command has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CaseRunner {
    Service,
    OtherCommand { process: u32 },
    Nobody,
}

impl CaseRunner {
    /// `None` if the service goes on with the case, or the case waits for a person anyway.
    pub(crate) fn describe_how_case_goes_on(self, case: &Case) -> Option<Message> {
        self.describe_with_subject(case, "No service runs, so it")
    }

    /// `subject` begins the sentence, and stands for the case.
    fn describe_with_subject(self, case: &Case, subject: &str) -> Option<Message> {
        let node = &case.node;
        let next_run = NextRun::for_case(case)?;
        Some(match (self, next_run) {
            (Self::Service, _) => return None,
            (Self::OtherCommand { process }, _) => message!("Another command (process {process}) works on {node}.\n"),
            (Self::Nobody, NextRun::Command(verb)) => {
                message!("{subject} goes on only with: [pitlane {verb} {node}]\n")
            }
            (Self::Nobody, NextRun::Service) => message!(
                "{subject} does not go on. To start the service: {}\nTo take it back: [pitlane cancel {node}]\n",
                instructions_for_starting_service()
            ),
            (Self::Nobody, NextRun::DrainOrCancel) => message!(
                "{subject} has not been followed since. If {node} is back, go on with [pitlane drain {node}], or take \
                 the drain back with [pitlane cancel {node}]\n"
            ),
        })
    }
}

/// What has to run for a case to go on.
enum NextRun {
    Command(&'static str),
    Service,
    DrainOrCancel,
}

impl NextRun {
    fn for_case(case: &Case) -> Option<Self> {
        let is_cancelled = case.pending_cancellation().is_some();
        Some(match &case.phase {
            Phase::Closed { .. } | Phase::HandedOver { claim: None, .. } => return None,
            Phase::Stranded { .. } => Self::DrainOrCancel,
            Phase::GivingBack { why: CaseEnding::Aborted { .. } | CaseEnding::Retired { .. }, .. } => {
                Self::Command("cancel")
            }
            Phase::HandedOver { .. } | Phase::Proving { .. } if is_cancelled => Self::Command("cancel"),
            Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::GivingBack { .. } => Self::Command("done"),
            _ if case.needs_approval() && !case.belongs_to_round() => return None,
            _ if case.belongs_to_round() || case.schedule.pending_date().is_some() => Self::Service,
            Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } => Self::Command("drain"),
        })
    }
}

/// Without a service, says how each open case goes on. The caller has said that none runs.
pub(crate) async fn describe_how_cases_go_on(client: &ServiceClient, status: &ServiceStatus) -> Message {
    describe_each_case(client, status.cases.iter().collect(), "Case").await
}

/// Without a service, says how the open cases of all other nodes go on.
pub(crate) async fn describe_how_other_cases_go_on(
    client: &ServiceClient,
    status: &ServiceStatus,
    node: &NodeName,
) -> Message {
    let others = status.cases.iter().filter(|case| case.node != *node).collect();
    describe_each_case(client, others, "No service runs, so case").await
}

/// Each sentence begins with `lead`, followed by the case's number.
async fn describe_each_case(client: &ServiceClient, cases: Vec<&CaseListEntry>, lead: &str) -> Message {
    let mut text = Message::new();
    if client.has_service() {
        return text;
    }

    for listed in cases {
        // `pitlane status` lists a case that cannot be read.
        let Ok(view) = client.fetch_case(listed.id).await else { continue };
        let subject = format!("{lead} {} of {}", listed.id, listed.node);
        text.extend(client.find_case_runner(&listed.node).describe_with_subject(&view.case, &subject));
    }
    text
}
