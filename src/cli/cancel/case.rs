//! `cancel` for a case, in each of its phases.

use pitlane_model::api::views::NodeSummary;
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::message::{Message, message};
use pitlane_model::owed::GuestLocation;
use pitlane_model::request::RequestKind;
use pitlane_model::text::words::{format_guest_ids, format_list};
use pitlane_model::wait::{ApprovalWait, ClusterWait, Wait};

use super::faults::describe_remaining_faults;
use super::{Cancellation, nothing_cancelled_error};
use crate::exit::{CliError, CliExit, CliResult};
use crate::follow::{CaseFollower, WaitGoal};
use crate::{LoopTask, next_steps, question, request};

impl Cancellation<'_> {
    pub(super) async fn cancel_case(&self, id: CaseId) -> CliResult {
        let case = self.client.fetch_case(id).await?.case;
        ensure_no_report_is_open(&case)?;
        let is_stranded = matches!(case.phase, Phase::Stranded { .. });
        let mut is_hands_off =
            self.args.hands_off && !matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
        if self.args.gone {
            self.give_up_node(&case).await?;
        } else if is_stranded && !self.is_node_online(&case).await? {
            // The loop refuses this, and says what helps.
            self.submit(self.abort_request(id)).await?;
        } else if is_already_ending(&case) {
            self.printer.print_hint(format!("{} is already returning to service.", case.node));
        } else {
            self.end_work(&case).await?;
            is_hands_off |= is_stranded;
        }
        if !self.printer.is_interactive() {
            request::print_acceptance(Some(id), self.printer);
        }

        let may_ask_again = self.may_ask() && !self.args.hands_off && !may_somebody_work_on_server(&case);
        self.follow_to_end(id, is_hands_off, may_ask_again).await
    }

    fn abort_request(&self, case: CaseId) -> RequestKind {
        RequestKind::Abort { case, reason: self.args.reason.clone() }
    }

    async fn end_work(&self, case: &Case) -> Result<(), CliError> {
        let mut preview = describe_undoing(case);
        if let Some(warning) = describe_remaining_faults(&self.status, case) {
            preview.push(warning);
        }
        if may_somebody_work_on_server(case) {
            return self.abort_with_hands_off(case, &preview).await;
        }
        self.confirm(&preview, &format!("Cancel the maintenance of {}?", case.node)).await?;
        if self.skip_node_if_update_goes_on(case).await? {
            return Ok(());
        }
        self.submit(self.abort_request(case.id)).await
    }

    async fn give_up_node(&self, case: &Case) -> Result<(), CliError> {
        let node = &case.node;
        if matches!(case.phase, Phase::GivingBack { why: CaseEnding::Retired { .. }, .. }) {
            return Ok(());
        }
        // The loop decides this. Here it only spares a question.
        if self.is_node_online(case).await? {
            let text =
                message!("{node} is online, so it is not gone. To return it to service: [pitlane cancel {node}]");
            return Err(CliError::new(CliExit::Refused, text));
        }
        let preview = describe_giving_up(case);
        let hands_off = matches!(case.phase, Phase::HandedOver { .. }) && may_somebody_work_on_server(case);
        if !hands_off {
            self.confirm(&preview, &format!("Give {node} up?")).await?;
        } else if self.is_somebody_working(case, &preview).await? {
            let text = message!("nothing was cancelled.\n{}", self.describe_hands_off_command(case));
            return Err(CliError::new(CliExit::Refused, text));
        }
        self.submit(RequestKind::Retire { case: case.id, reason: self.args.reason.clone(), hands_off }).await
    }

    async fn is_node_online(&self, case: &Case) -> Result<bool, CliError> {
        let nodes: Vec<NodeSummary> = self.client.get_json("/api/v1/nodes").await?;
        Ok(nodes.iter().any(|node| node.name == case.node && node.online == Some(true)))
    }

    /// Takes the answer from `--hands-off`, or asks for it.
    ///
    /// # Errors
    /// Nobody has answered.
    async fn is_somebody_working(&self, case: &Case, preview: &Message) -> Result<bool, CliError> {
        let node = &case.node;
        if self.args.hands_off {
            self.confirm(preview, &format!("Cancel the maintenance of {node}?")).await?;
            Ok(false)
        } else if self.may_ask() {
            let text =
                message!("{preview}That begins once nobody works on the server. To cancel nothing, press Enter.");
            let answer = question::ask_without_default(text, &format!("Is anybody working on {node}?")).await;
            answer.ok_or_else(nothing_cancelled_error)
        } else {
            let later = self.describe_hands_off_command(case);
            let text = message!("nothing was cancelled, because somebody may be working on {node}.\n{later}");
            Err(CliError::new(CliExit::Refused, text))
        }
    }

    fn describe_hands_off_command(&self, case: &Case) -> Message {
        let gone = Vec::from_iter(self.args.gone.then_some("--gone"));
        message!("When nobody works on the server: [pitlane cancel {} {gone..} --hands-off]", case.node)
    }

    /// Cancels work that has been handed over. Nothing is undone until a person says that nobody works on the server.
    async fn abort_with_hands_off(&self, case: &Case, preview: &Message) -> Result<(), CliError> {
        let Case { id, node, .. } = case;
        let is_somebody_working = self.is_somebody_working(case, preview).await?;
        if case.pending_cancellation().is_none() {
            self.submit(self.abort_request(*id)).await?;
        }
        if is_somebody_working {
            // Without the service, this is the turn that writes the cancellation on the work order.
            self.client.ensure_loop_does(LoopTask::Work(node.clone())).await?;
            let later = self.describe_hands_off_command(case);
            let text =
                message!("the work on {node} is cancelled, and nothing is undone yet. Tell them to stop.\n{later}");
            return Err(CliError::new(CliExit::Waiting, text));
        }
        if matches!(self.client.fetch_case(*id).await?.case.phase, Phase::HandedOver { claim: None, .. }) {
            self.submit(RequestKind::Done {
                case: *id,
                note: String::new(),
                hands_off: true,
                leave_guests: false,
                leave_containers: false,
            })
            .await?;
        }
        Ok(())
    }

    /// Follows until the case is closed. It ends at once if only a person can let the case go on.
    async fn follow_to_end(&self, id: CaseId, mut is_hands_off: bool, mut may_ask_again: bool) -> CliResult {
        let mut follower = CaseFollower::new(self.client, id, WaitGoal::Closed, &self.deadline, self.printer);
        loop {
            let Some(view) = follower.follow_until(|case| find_obstacle(case).is_some()).await? else {
                return Ok(CliExit::Done);
            };
            let case = &view.case;
            // The case was handed over only after the person had said that nobody works on the server.
            if std::mem::take(&mut is_hands_off) && may_somebody_work_on_server(case) {
                self.submit(RequestKind::Done {
                    case: id,
                    note: String::new(),
                    hands_off: true,
                    leave_guests: false,
                    leave_containers: false,
                })
                .await?;
                continue;
            }
            // The node was handed over while the person answered the first question.
            let is_handed_over = matches!(case.phase, Phase::HandedOver { .. }) && may_somebody_work_on_server(case);
            if is_handed_over && std::mem::take(&mut may_ask_again) {
                let preview = message!("{} was handed over meanwhile. {}", case.node, describe_undoing(case));
                self.abort_with_hands_off(case, &preview).await?;
                continue;
            }
            return Err(follower.unfinished_case_error(CliExit::Waiting, find_obstacle(case).unwrap_or_default()));
        }
    }
}

/// Why a cancelled case cannot end without a person.
fn find_obstacle(case: &Case) -> Option<Message> {
    let node = &case.node;
    match &case.wait {
        Some(Wait::Approval(ApprovalWait::Paused { .. })) => {
            Some(message!("it is cancelled, but nothing is undone during the pause"))
        }
        Some(Wait::Cluster(ClusterWait::NodeNotBack)) => Some(message!(
            "it is cancelled, but {node} is off. Switch it on; if it never returns: [pitlane cancel {node} --gone]"
        )),
        _ if matches!(case.phase, Phase::HandedOver { .. }) && may_somebody_work_on_server(case) => {
            Some(message!("it is cancelled, but somebody may be working on {node}"))
        }
        _ => None,
    }
}

/// A report says that somebody is at the server and needs an answer.
fn ensure_no_report_is_open(case: &Case) -> Result<(), CliError> {
    let Some(report) = case.conversation.undecided_report() else { return Ok(()) };
    let text = message!("nothing was cancelled: {report}. Answer that first: {}", report.remedy_for_case(case.id));
    Err(CliError::new(CliExit::Refused, text))
}

fn is_already_ending(case: &Case) -> bool {
    match &case.phase {
        Phase::GivingBack { .. } | Phase::Closed { .. } => true,
        Phase::HandedOver { .. } | Phase::Proving { .. } => {
            case.pending_cancellation().is_some() && !may_somebody_work_on_server(case)
        }
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } | Phase::Stranded { .. } => false,
    }
}

/// Whether a person may be working on the server: it is handed over or has failed, or an earlier work order is
/// still out.
fn may_somebody_work_on_server(case: &Case) -> bool {
    match &case.phase {
        Phase::HandedOver { claim, .. } => {
            claim.is_none() && case.active_helper_work().is_none() && !case.is_updated_in_place()
        }
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } => case.owed.work_order.is_some(),
        Phase::Stranded { .. } => true,
        Phase::Proving { .. } | Phase::GivingBack { .. } | Phase::Closed { .. } => false,
    }
}

fn describe_undoing(case: &Case) -> Message {
    let node = &case.node;
    let mut steps = Vec::new();
    let moved =
        list_guests(case, |at| matches!(at, GuestLocation::Leaving { to: Some(_), .. } | GuestLocation::Away { .. }));
    if !moved.is_empty() {
        steps.push(format!("moves {} back", format_guest_ids(&moved)));
    }
    let stopped = list_guests(case, GuestLocation::is_shut_down_by_plan);
    if !stopped.is_empty() {
        steps.push(format!("starts {} again", format_guest_ids(&stopped)));
    }
    steps.extend(describe_cleared_flags(case));
    let mut text = match case.schedule.pending_date() {
        Some(date) => message!("pitlane will drop the maintenance of {node} on {}.", date.begins),
        None if steps.is_empty() => {
            message!("Case {} of {node} has changed nothing, so nothing has to be undone.", case.id)
        }
        None => message!("To cancel case {} of {node}, pitlane {}.", case.id, format_list(steps)),
    };
    let migrating = list_guests(case, |at| matches!(at, GuestLocation::Leaving { to: Some(_), .. }));
    if !migrating.is_empty() {
        text.push(format!(
            " A running migration is not stopped, so {} must arrive first.",
            format_guest_ids(&migrating)
        ));
    }
    let going_down = list_guests(case, |at| matches!(at, GuestLocation::Leaving { to: None, .. }));
    if !going_down.is_empty() {
        text.push(format!(" The shutdown of {} has begun, and cannot be called off.", format_guest_ids(&going_down)));
    }
    text.extend(case.in_place.as_ref().and_then(|repair| repair.describe_steps_to_undo()).map(|it| message!(" {it}")));
    if case.active_helper_work().is_some() {
        text.push(" An installation or reboot that has begun is finished first.");
    }
    text + "\n"
}

fn describe_giving_up(case: &Case) -> Message {
    let mut text = describe_guests_of_gone_node(case);
    text.extend(describe_cleared_flags(case).map(|flags| message!("pitlane {flags}.\n")));
    text
}

fn describe_guests_of_gone_node(case: &Case) -> Message {
    let node = &case.node;
    let mut text = message!("No guest returns to {node}: all stay where they are.\n");
    let down = list_guests(case, |at| matches!(at, GuestLocation::OnNode | GuestLocation::ShutDown));
    if !down.is_empty() {
        text.push(message!("Down with the node: {}; see [pitlane recovery {node}]\n", format_guest_ids(&down)));
    }
    let leaving = list_guests(case, |at| matches!(at, GuestLocation::Leaving { .. }));
    if !leaving.is_empty() {
        let guests = format_guest_ids(&leaving);
        text.push(message!("Not seen to arrive, so probably down: {guests}; see [pitlane recovery {node}]\n"));
    }
    text
}

fn describe_cleared_flags(case: &Case) -> Option<String> {
    let flags = next_steps::list_flags(case.owed.noout.is_some(), case.owed.maintenance.is_some());
    (!flags.is_empty()).then(|| format!("clears {}", format_list(flags)))
}

fn list_guests(case: &Case, is_wanted: impl Fn(&GuestLocation) -> bool) -> Vec<GuestId> {
    case.owed.guests.iter().filter(|(_, debt)| is_wanted(&debt.at)).map(|(id, _)| *id).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::CaseOrigin;
    use pitlane_model::observed::{GuestKind, PowerState};
    use pitlane_model::owed::GuestDebt;
    use pitlane_model::time::Time;

    use super::*;

    fn describe_undoing_with_guest(at: GuestLocation) -> Message {
        let now = Time::UNIX_EPOCH;
        let origin = CaseOrigin::Person { by: "alice".into(), reason: "firmware".into(), yes: true };
        let mut case = Case::new(CaseId(1), "pve2".into(), "manual".into(), origin, Phase::new_preparing(now), now);
        let debt = GuestDebt {
            name: "db".to_owned(),
            kind: GuestKind::Qemu,
            home: case.node.clone(),
            power_to_restore: PowerState::Running,
            ha: false,
            uses_host_cpu: false,
            no_failback: false,
            first_home: None,
            at,
            missing: None,
        };
        case.owed.guests.insert(GuestId(102), debt);
        describe_undoing(&case)
    }

    #[test]
    fn only_a_migrating_guest_must_arrive_first() {
        let leaving = GuestLocation::Leaving { to: Some("pve1".into()), since: Time::UNIX_EPOCH };
        assert!(describe_undoing_with_guest(leaving).contains("102 must arrive first"));
        assert!(!describe_undoing_with_guest(GuestLocation::Away { node: "pve1".into() }).contains("arrive"));
    }
}
