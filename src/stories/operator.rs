//! Script commands for an operator at the command line. Typed commands go through the program's own parser.
//!
//! - `at 1m check pve1`: adds the verdict, its warnings and the plan's hash to the history.
//! - `at 1m concerns`: adds the cluster's assessment, which the overview and `pitlane status` show.
//! - `at 2m types "pitlane drain pve1 --yes"`: submits the request, unless the command line refuses it.

use std::cell::RefCell;

use clap::{CommandFactory as _, FromArgMatches as _};
use pitlane_cli::{CancelArgs, CaseRef, CliArgs, CliCommand, DoneArgs, RoundCommand};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::assessment::ConcernKind;
use pitlane_model::case::Phase;
use pitlane_model::ids::{CaseId, GuestId, NodeName, PlanHash, RequestId};
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::Wait;
use pitlane_ports::LiveQueries as _;

use crate::harness::StoryRunner;

thread_local! {
    /// Cached, because building the parser takes longer than a turn.
    static PARSER: RefCell<clap::Command> = RefCell::new(CliArgs::command());
}

pub fn is_subcommand(word: &str) -> bool {
    PARSER.with_borrow(|parser| parser.find_subcommand(word).is_some())
}

/// Parses a command line, which must begin with `pitlane`.
pub fn parse_command_line(line: &str) -> Result<CliCommand, String> {
    let matches = PARSER.with_borrow_mut(|parser| parser.try_get_matches_from_mut(line.split_whitespace()));
    let cli = matches.and_then(|matches| CliArgs::from_arg_matches(&matches));
    cli.map_err(|why| why.kind().to_string())?.command.ok_or_else(|| "no command".to_owned())
}

impl StoryRunner {
    pub async fn request_verdict(&self, node: &NodeName) -> Result<VerdictWithPlan, String> {
        self.reconciler.assess_node(node).await.map_err(|why| why.to_string())
    }

    pub async fn remark_check_result(&mut self, node: &str) -> Result<(), String> {
        let VerdictWithPlan { verdict, plan, .. } = self.request_verdict(&node.into()).await?;
        self.observations.record_verdict(self.now(), node, &verdict);
        let plan =
            plan.map_or_else(|| "no plan".to_owned(), |plan| format!("plan {}", plan.approval_hash().short_form()));
        let warnings: String = verdict.warnings().map(|warning| format!("; warning: {warning}")).collect();
        let downtime: String = verdict.planned_downtime().map(|note| format!("; downtime: {note}")).collect();
        self.remarks
            .push((self.now(), format!("(check {node}: {}; {plan}{downtime}{warnings})", describe_verdict(&verdict))));
        Ok(())
    }

    pub(super) fn remark_concerns(&mut self) {
        let assessment = self.reconciler.subscribe_snapshots().borrow().assessment_at(self.now());
        for missing in assessment.lost_quorum.iter().flat_map(|lost| &lost.missing) {
            self.remarks.push((self.now(), format!("({} ran: {})", missing.node, missing.guest_names.join(", "))));
        }
        for concern in assessment.concerns {
            let text = format!("(concern {:?} for {}: {})", concern.kind, concern.actor, concern.headline);
            self.remarks.push((self.now(), text));
            if concern.kind == ConcernKind::Work && concern.guests_down > 0 {
                self.remarks.push((self.now(), format!("({})", concern.detail)));
            }
        }
    }

    pub async fn type_command(&mut self, line: &str) -> Result<(), String> {
        let kind = match self.request_for(parse_command_line(line)?).await {
            Ok(kind) => kind.ok_or("that command asks for nothing")?,
            Err(why) => {
                self.remarks.push((self.now(), format!("({line}: {why})")));
                return Ok(());
            }
        };
        if matches!(kind, RequestKind::Pause { .. } | RequestKind::Resume) {
            self.ports.lock_cluster().kill_switch = kind != RequestKind::Resume;
        }
        self.request_count += 1;
        let id = RequestId(format!("ask-{:03}", self.request_count));
        let request = OperatorRequest {
            id,
            by: "operator".into(),
            at: self.now(),
            ask: kind,
            revision: self.old_page.take_revision_if_sent(),
        };
        self.ports.lock_cluster().safety.may_shut_down.extend(request.ask.guests_to_shut_down());
        self.store.submit_request(&request).await.map_err(|why| why.to_string())
    }

    /// The request that the command would send, or `None` if it only reads. Returns an error if the command line itself
    /// would refuse.
    pub async fn request_for(&self, command: CliCommand) -> Result<Option<RequestKind>, String> {
        Ok(Some(match command {
            CliCommand::Drain(args) => {
                let node = NodeName::from(args.node.as_str());
                let shut_down = args.guests_to_shut_down();
                let reason = args.reason;
                let yes = args.yes;
                if let Some(at) = args.date.at {
                    let at = at.resolve_at(self.now()).map_err(|why| why.to_string())?;
                    return Ok(Some(RequestKind::Schedule {
                        node,
                        reason,
                        yes,
                        at,
                        lasts: args.date.lasts,
                        shut_down,
                    }));
                }
                if args.now {
                    let case = self.resolve_case(CaseRef::Node(node))?;
                    return Ok(Some(RequestKind::Proceed { case, reason: "it is wanted now".into(), emergency: true }));
                }
                let judged = self.reconciler.assess_drain(&node, &shut_down).await.map_err(|why| why.to_string())?;
                let verdict = &judged.for_manual_drain().verdict;
                if !verdict.is_clear() && !args.when_clear {
                    return Err(describe_verdict(verdict));
                }
                RequestKind::Drain { node, reason, yes, shut_down, no_ticket: false, approved_plan: None }
            }
            CliCommand::Approve { case, in_place: true, .. } => {
                RequestKind::ApproveInPlace { case: self.resolve_case(case)? }
            }
            CliCommand::Approve { case, plan, .. } => {
                let plan = plan.ok_or("--plan is missing")?;
                RequestKind::Approve { case: self.resolve_case(case)?, hash: PlanHash(plan) }
            }
            CliCommand::Done(DoneArgs { case, note, leave_guests, leave_containers, .. }) => RequestKind::Done {
                case: self.resolve_case(case)?,
                note,
                hands_off: false,
                leave_guests,
                leave_containers,
            },
            CliCommand::Cancel(args) => return Ok(self.next_request_of_cancel(args)),
            CliCommand::Accept { case, part, reason } => {
                RequestKind::Accept { case: self.resolve_case(case)?, part, reason }
            }
            CliCommand::Heal { case } => RequestKind::Heal { case: self.resolve_case(case)? },
            CliCommand::Retry { case, guest } => {
                RequestKind::Retry { case: self.resolve_case(case)?, guest: guest.map(GuestId) }
            }
            CliCommand::Proceed(args) => RequestKind::Proceed {
                case: self.resolve_case(args.case.as_case().map_err(|why| why.to_string())?.clone())?,
                reason: args.reason,
                emergency: args.emergency,
            },
            CliCommand::Pause { update: None, reason } => RequestKind::Pause { reason },
            CliCommand::Resume { update: None } => RequestKind::Resume,
            CliCommand::Pause { update: Some(round), reason } => {
                RequestKind::Round(RoundRequest::Pause { round, reason })
            }
            CliCommand::Resume { update: Some(round) } => {
                RequestKind::Round(RoundRequest::Resume { round, reason: String::new() })
            }
            CliCommand::Round(command) => return Ok(round_request(command).map(RequestKind::Round)),
            _ => return Ok(None),
        }))
    }

    /// `cancel` sends up to two requests, each when the one before it is answered. `None` if it only follows.
    fn next_request_of_cancel(&self, args: CancelArgs) -> Option<RequestKind> {
        let state = self.reconciler.subscribe_snapshots().borrow().state.clone();
        let id = args.work.as_case().ok().and_then(|case| self.resolve_case(case.clone()).ok());
        let reason = args.reason;
        let Some(open) = state.cases.iter().find(|case| Some(case.id) == id) else {
            return Some(RequestKind::Round(RoundRequest::Stop { round: args.work.as_name()?.to_owned(), reason }));
        };
        let case = open.id;
        match open.phase {
            // At a terminal, the command asks for the confirmation.
            _ if args.gone => Some(RequestKind::Retire { case, reason, hands_off: true }),
            Phase::HandedOver { claim: None, cancelled: Some(_), .. } if args.hands_off => Some(RequestKind::Done {
                case,
                note: String::new(),
                hands_off: true,
                leave_guests: false,
                leave_containers: false,
            }),
            Phase::HandedOver { claim: None, .. } => Some(RequestKind::Abort { case, reason }),
            Phase::GivingBack { .. } => None,
            _ => Some(RequestKind::Abort { case, reason }),
        }
    }

    fn resolve_case(&self, case: CaseRef) -> Result<CaseId, String> {
        match case {
            CaseRef::Case(id) => Ok(id),
            CaseRef::Node(node) => {
                let state = self.reconciler.subscribe_snapshots().borrow().state.clone();
                let found = state.cases.iter().find(|case| case.node == node);
                found.map(|case| case.id).ok_or_else(|| format!("{node} has no open case"))
            }
        }
    }
}

fn round_request(command: RoundCommand) -> Option<RoundRequest> {
    Some(match command {
        RoundCommand::Approve { round, plan } => RoundRequest::Approve { round, hash: PlanHash(plan) },
        RoundCommand::Pause { round, reason } => RoundRequest::Pause { round, reason },
        RoundCommand::Resume { round, reason } => RoundRequest::Resume { round, reason },
        RoundCommand::Skip { round, node, reason } => RoundRequest::Skip { round, node: node.as_str().into(), reason },
        RoundCommand::Again { round, node } => RoundRequest::Again { round, node: node.as_str().into() },
        _ => return None,
    })
}

fn describe_verdict(verdict: &Verdict) -> String {
    let reasons: Vec<String> = verdict.blocking_reasons().iter().map(Wait::to_string).collect();
    if verdict.is_clear() { "YES".to_owned() } else { format!("NO, {}", reasons.join("; ")) }
}
