//! Turns the answer at the terminal into the approval of the case's plan. If that differs from the plan that was shown,
//! the changes are named, and the person is asked again only if a guest is affected more or there is a new risk.

use std::time::Duration;

use pitlane_model::api::views::CaseView;
use pitlane_model::case::Case;
use pitlane_model::ids::{CaseId, PlanHash};
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::plan::{Plan, PlanChange};
use pitlane_model::request::RequestKind;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::{Drain, preview};
use crate::exit::{CliError, CliExit, CliResult};
use crate::follow::CaseFollower;
use crate::request::submit_and_await_acceptance;
use crate::{node_state, outcome, question};

/// How often the case's plan may differ from the one that the person was asked about. It then changes faster than
/// anybody can answer.
const QUESTIONS_MAX: usize = 5;
/// How long the case gets to take up a plan that was read a moment after its last poll.
const NEXT_POLL_WITHIN: Duration = Duration::from_secs(5);

/// What the person at the terminal has agreed to.
pub(super) enum Consent {
    None,
    ToPlan(Box<Plan>),
}

impl Consent {
    fn is_given_for(&self, hash: &PlanHash, case: &Case) -> bool {
        [self.hash_as_shown(), self.hash_with_timing_of(case)].iter().flatten().any(|agreed| agreed == hash)
    }

    pub(super) fn hash_as_shown(&self) -> Option<PlanHash> {
        let Self::ToPlan(plan) = self else { return None };
        Some(plan.approval_hash())
    }

    /// Giving up a date changes a plan's hash, and nothing that the plan does.
    pub(super) fn hash_with_timing_of(&self, case: &Case) -> Option<PlanHash> {
        let Self::ToPlan(plan) = self else { return None };
        let timing_changes = case.schedule.timing_changes;
        Some(Plan { timing_changes, ..Plan::clone(plan) }.approval_hash())
    }
}

fn awaited_plan(case: &Case) -> Option<&PlanHash> {
    match &case.wait {
        Some(Wait::Approval(ApprovalWait::Approval { hash })) if case.approvable_plan() == Some(hash) => Some(hash),
        _ => None,
    }
}

fn sends_letters(view: &CaseView) -> bool {
    view.letters_on_approval.is_some_and(|count| count > 0)
}

fn describe_changes(changes: &[PlanChange]) -> Message {
    if changes.is_empty() {
        return Message::new();
    }
    message!("The plan has changed: {}.\n", changes.iter().map(|change| &change.text).join_messages("; "))
}

impl Drain<'_> {
    /// Follows the case until the node is drained.
    pub(super) async fn follow_with_consent(&self, mut follower: CaseFollower<'_>, mut consent: Consent) -> CliResult {
        let id = follower.case_id();
        let waits_for_others = !self.may_ask() && self.args.wait.wait;
        let mut questions = 0;
        let mut revision_when_asked = None;
        while let Some(view) = follower.follow_until(|case| !waits_for_others && awaited_plan(case).is_some()).await? {
            let Some(hash) = awaited_plan(&view.case).filter(|_| self.may_ask()) else {
                return Err(
                    follower.unfinished_case_error(CliExit::Waiting, "nothing moves until the plan is approved")
                );
            };
            // The first question could not say how many letters the approval sends.
            if !consent.is_given_for(hash, &view.case) || (sends_letters(&view) && questions == 0) {
                questions += 1;
                if questions > QUESTIONS_MAX {
                    return Err(follower.unfinished_case_error(CliExit::Waiting, "the plan keeps changing"));
                }
                revision_when_asked = Some(view.case.facts().revision());
                consent = match self.ask_about_current_plan(&view, &consent).await? {
                    Some(consent) => consent,
                    None => return self.decline(&view.case, &follower).await,
                };
                if !consent.is_given_for(hash, &view.case) {
                    tokio::time::sleep(NEXT_POLL_WITHIN).await;
                }
                // The case may have another plan by now.
                continue;
            }
            let shown = revision_when_asked.clone().unwrap_or_else(|| view.case.facts().revision());
            self.client.set_revision_of_next_request(shown);
            let approve = RequestKind::Approve { case: id, hash: hash.clone() };
            match submit_and_await_acceptance(self.client, &approve, None).await {
                Err(error) if error.exit == CliExit::Refused && self.has_plan_changed(id, hash).await => {}
                answer => drop(answer?),
            }
        }
        self.ensure_safe_to_power_off(id).await
    }

    /// Asks only if the case awaits an approval.
    pub(super) async fn ask_once_and_approve(&self, id: CaseId) -> Result<(), CliError> {
        let view = outcome::fetch_settled_case(self.client, id).await?;
        let Some(hash) = awaited_plan(&view.case) else { return Ok(()) };
        let Some(consent) = self.ask_about_current_plan(&view, &Consent::None).await? else { return Ok(()) };
        if !consent.is_given_for(hash, &view.case) {
            self.printer.print_hint("The plan has changed, so nothing was approved.");
            return Ok(());
        }
        self.client.set_revision_of_next_request(view.case.facts().revision());
        let approve = RequestKind::Approve { case: id, hash: hash.clone() };
        submit_and_await_acceptance(self.client, &approve, None).await.map(drop)
    }

    /// Returns `None` if the answer is no.
    async fn ask_about_current_plan(&self, view: &CaseView, earlier: &Consent) -> Result<Option<Consent>, CliError> {
        let node = &self.node;
        let judged = self.fetch_plan().await?;
        let judged = judged.for_manual_drain();
        let Some(plan) = &judged.plan else { return Ok(Some(Consent::None)) };

        let mut text = Message::new();
        if let Consent::ToPlan(agreed) = earlier {
            let changes = plan.list_changes_since(agreed);
            text = describe_changes(&changes);
            if !sends_letters(view) && !changes.iter().any(|change| change.needs_new_yes) {
                if !changes.is_empty() {
                    self.printer.print_hint(text + "No guest is affected more, so your yes stands.");
                }
                return Ok(Some(Consent::ToPlan(Box::new(plan.clone()))));
            }
        }

        text.push(preview::format_drain_preview(judged));
        text.push(node_state::format_date_and_letters(view));
        let when = if view.case.schedule.pending_date().is_some() { " at that date" } else { "" };
        let is_agreed = question::ask_yes_or_no(&text, &format!("Drain {node}{when}?")).await;
        Ok(is_agreed.then(|| Consent::ToPlan(Box::new(plan.clone()))))
    }

    async fn has_plan_changed(&self, id: CaseId, hash: &PlanHash) -> bool {
        self.client.fetch_case(id).await.is_ok_and(|view| awaited_plan(&view.case) != Some(hash))
    }

    /// After a no, a case that this command opened is closed again, unless it has changed the cluster.
    async fn decline(&self, case: &Case, follower: &CaseFollower<'_>) -> CliResult {
        if case.schedule.emergency {
            let text = message!(
                "the plan was not approved, and the maintenance has no date; to give it one: [pitlane drain {} --at TIME]",
                case.node
            );
            return Err(follower.unfinished_case_error(CliExit::Refused, text));
        }
        if !self.is_only_request_for_case(case.id).await {
            return Err(follower.unfinished_case_error(CliExit::Refused, "the plan was not approved"));
        }
        self.close_unstarted_case(case.id, "its plan was not approved").await?;
        Err(CliError::new(CliExit::Refused, format!("{} was not drained; nothing was changed", self.node)))
    }
}
