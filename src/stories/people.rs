//! Script events in which people act: operators who request and approve, and technicians who follow their page.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::conversation::{ConversationAction, ConversationSide, WorkDecision};
use pitlane_model::ids::{CaseId, GuestId, Person, PlanHash, RequestId};
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_model::wait::Wait;
use pitlane_ports::Clock as _;

use crate::cluster_stop::parse_cluster_request;
use crate::harness::StoryRunner;
use crate::script::{EventTime, ScriptEvent};
use crate::setup::parse_number;

impl StoryRunner {
    /// The technician opens the machine only if its page says that this is safe. Otherwise the event is retried every
    /// ten seconds, for up to ten minutes, and the closing of the machine waits too.
    pub(super) fn open_machine_when_safe(&mut self, node: &str) -> Result<(), String> {
        match self.power_off_status(node)? {
            Ok(()) => {
                self.awaiting_opening.remove(node);
                self.ports.lock_cluster().technician_opens_node(&node.into());
            }
            Err(why) if self.technician_retries == 0 => return Err(format!("not shown as safe: {why}")),
            Err(_) => {
                self.technician_retries -= 1;
                self.awaiting_opening.insert(node.to_owned());
                self.repeat_in_ten_seconds(&["technician", "opens", node]);
            }
        }
        Ok(())
    }

    pub(super) fn repeat_in_ten_seconds(&mut self, words: &[&str]) {
        let when = EventTime::At(age_at(self.now(), self.began) + Duration::from_secs(10));
        self.events.push(ScriptEvent { when, words: words.iter().map(|word| (*word).to_owned()).collect() });
    }

    /// Approves any plan that awaits approval, and repeats every ten seconds until the node is handed over.
    pub(super) async fn approve_pending_plans(&mut self) -> Result<(), String> {
        let open = self.newest_open_case().await?;
        match open.as_ref().map(|case| &case.phase) {
            Some(Phase::Preparing { shown: Some(_), approval: None, .. }) => self.submit_request(&["approve"]).await?,
            Some(Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::GivingBack { .. }) => {
                return Ok(());
            }
            _ => {}
        }
        self.repeat_in_ten_seconds(&["approver", "looks"]);
        Ok(())
    }

    /// The technician pulls a disk of a running node only if its page says that this is safe, and otherwise retries in
    /// ten seconds.
    pub(super) fn pull_disk_when_safe(&mut self, osd: &str, node: &str) -> Result<(), String> {
        match self.disk_pull_status(node)? {
            Ok(()) => {
                let id = pitlane_model::ids::OsdId(parse_number(osd)? as u32);
                self.ports.lock_cluster().technician_pulls_disk(id);
            }
            Err(why) if self.technician_retries == 0 => return Err(format!("not to be taken out: {why}")),
            Err(_) => {
                self.technician_retries -= 1;
                self.repeat_in_ten_seconds(&["technician", "pulls", osd, "of", node]);
            }
        }
        Ok(())
    }

    /// The technician replaces the part as soon as the job sheet is green.
    pub(super) fn swap_part_when_safe(&mut self, node: &str) -> Result<(), String> {
        match self.disk_pull_status(node)? {
            Ok(()) => {
                let turn = self.reconciler.subscribe_snapshots().borrow().clone();
                let case = turn.state.cases.iter().find(|case| case.node.as_str() == node).ok_or("no case")?;
                self.ports.lock_cluster().technician_swaps_part(case);
                self.remarks.push((self.now(), format!("(the technician swaps the part of {node})")));
            }
            Err(why) if self.technician_retries == 0 => return Err(format!("not to be taken out: {why}")),
            Err(_) => {
                self.technician_retries -= 1;
                self.repeat_in_ten_seconds(&["technician", "swaps", node]);
            }
        }
        Ok(())
    }

    /// Runs the commands of each disk's step. With `keeps_watching`, does so every ten seconds while a case is open.
    pub(super) fn follow_disk_steps(&mut self, keeps_watching: bool) {
        let turn = self.reconciler.subscribe_snapshots().borrow().clone();
        for case in &turn.state.cases {
            // A step is shown until pitlane has seen its effect, and nobody runs it twice.
            let Some(step) = case.wait.as_ref().map(|wait| (case.id, wait.deduplication_key())) else { continue };
            if !matches!(case.wait, Some(Wait::DiskStep(_))) || !self.followed_steps.insert(step) {
                continue;
            }
            let result = self.ports.lock_cluster().operator_follows_disk_step(case);
            let lines = result.unwrap_or_else(|refusal| vec![refusal]);
            let now = self.now();
            self.remarks.extend(lines.into_iter().map(|line| (now, format!("(root on {}: {line})", case.node))));
        }
        if keeps_watching && (turn.turn_at == Time::MIN || turn.state.cases.iter().any(Case::is_open)) {
            self.repeat_in_ten_seconds(&["operator", "follows"]);
        }
    }

    pub(super) async fn submit_request(&mut self, words: &[&str]) -> Result<(), String> {
        let (person, words) = match words {
            ["by", name, rest @ ..] => (Some(*name), rest),
            ["cluster", .., "as", name] => (Some(*name), &words[..words.len() - 2]),
            rest => (None, rest),
        };
        let (open, words) = match words {
            ["case", id, rest @ ..] => (self.find_case(CaseId(parse_number(id)?)).await?, rest),
            ["about", node, rest @ ..] => {
                let cases = self.store.cached_cases().await?;
                (cases.iter().find(|case| case.is_open() && case.node.as_str() == *node).cloned(), rest)
            }
            rest => (self.newest_open_case().await?, rest),
        };
        let case = || open.as_ref().map(|case| case.id).unwrap_or(CaseId(0));
        let done = |note: &str, option: &str| RequestKind::Done {
            case: case(),
            note: note.to_owned(),
            hands_off: option == "hands-off",
            leave_guests: option == "leave-guests",
            leave_containers: option == "leave-containers",
        };
        let kind = match words {
            ["drain", node, options @ ..] => {
                let (yes, shut_down) = parse_drain_options(options)?;
                RequestKind::Drain {
                    node: (*node).into(),
                    reason: "new firmware".into(),
                    yes,
                    shut_down,
                    no_ticket: false,
                    approved_plan: None,
                }
            }
            ["plan", node, "in", ahead, "for", lasts, options @ ..] => {
                let span = |text: &str| text.parse::<Period>().map_err(|why| why.to_string());
                let at = time_after(self.now(), span(ahead)?.0);
                let lasts = Some(span(lasts)?);
                let (yes, shut_down) = parse_drain_options(options)?;
                RequestKind::Schedule { node: (*node).into(), reason: "new firmware".into(), yes, at, lasts, shut_down }
            }
            [how @ ("proceed" | "emergency"), reason] => {
                RequestKind::Proceed { case: case(), reason: (*reason).to_owned(), emergency: *how == "emergency" }
            }
            ["approve"] => RequestKind::Approve { case: case(), hash: pending_plan_hash(open.as_ref())? },
            ["approve", "in-place"] => RequestKind::ApproveInPlace { case: case() },
            ["approve", hash] => RequestKind::Approve { case: case(), hash: PlanHash((*hash).to_owned()) },
            ["abort", reason] => RequestKind::Abort { case: case(), reason: (*reason).to_owned() },
            ["done"] => done("", ""),
            ["done", option @ ("leave-guests" | "leave-containers")] => done("", option),
            ["done", note] => done(note, ""),
            ["hands-off"] => done("", "hands-off"),
            ["note", text] => RequestKind::Note { case: case(), text: (*text).to_owned(), call: false },
            ["call", text] => RequestKind::Note { case: case(), text: (*text).to_owned(), call: true },
            ["retire", reason] => RequestKind::Retire { case: case(), reason: (*reason).to_owned(), hands_off: false },
            ["accept", part, reason] => {
                RequestKind::Accept { case: case(), part: (*part).to_owned(), reason: (*reason).to_owned() }
            }
            ["heal"] => RequestKind::Heal { case: case() },
            ["retry"] => RequestKind::Retry { case: case(), guest: None },
            ["retry", guest] => RequestKind::Retry { case: case(), guest: Some(GuestId(parse_number(guest)? as u32)) },
            ["pause", reason] => RequestKind::Pause { reason: (*reason).to_owned() },
            ["resume"] => RequestKind::Resume,
            ["cluster", request @ ..] => RequestKind::Cluster(parse_cluster_request(request)?),
            other => RequestKind::Conversation { case: case(), action: parse_conversation_action(other)? },
        };
        let technician = match &kind {
            RequestKind::Conversation { action, .. } => !action.is_by_operator(),
            other => matches!(other, RequestKind::Done { leave_guests: false, leave_containers: false, .. }),
        };
        let by = Person::from(person.unwrap_or(if technician { "technician" } else { "operator" }));
        self.request_count += 1;
        let request = OperatorRequest {
            id: self.last_request_id(),
            by,
            at: self.ports.now(),
            ask: kind,
            revision: self.old_page.take_revision_if_sent(),
        };
        match &request.ask {
            RequestKind::Pause { .. } => self.ports.lock_cluster().kill_switch = true,
            RequestKind::Resume => self.ports.lock_cluster().kill_switch = false,
            RequestKind::Cluster(order) => self.report_cluster_request(order, &request.by),
            _ => {}
        }
        self.ports.lock_cluster().safety.may_shut_down.extend(request.ask.guests_to_shut_down());
        self.store.submit_request(&request).await.map_err(|t| t.to_string())
    }

    pub(super) fn last_request_id(&self) -> RequestId {
        RequestId(format!("ask-{:03}", self.request_count))
    }

    pub(super) async fn find_case(&self, id: CaseId) -> Result<Option<Case>, String> {
        let cases = self.store.list_cases(100).await.map_err(|t| t.to_string())?;
        Ok(cases.into_iter().find(|case| case.id == id))
    }

    async fn newest_open_case(&self) -> Result<Option<Case>, String> {
        let cases = self.store.list_cases(100).await.map_err(|t| t.to_string())?;
        Ok(cases.into_iter().filter(Case::is_open).max_by_key(|case| case.id))
    }
}

/// Parses `say TEXT`, `report PROBLEM TEXT`, `answer TEXT`, `stop TEXT`, `go-on TEXT [seen N]`, `read N` or `new-link`.
fn parse_conversation_action(words: &[&str]) -> Result<ConversationAction, String> {
    let say = |text: &str, report| ConversationAction::Say { text: text.to_owned(), report, photos: Vec::new() };
    let answer = |text: &str, then, seen| ConversationAction::Answer { text: text.to_owned(), then, seen };
    Ok(match *words {
        ["say", text] => say(text, None),
        ["report", problem, text] => say(text, Some(problem.parse()?)),
        ["answer", text] => answer(text, None, None),
        ["stop", text] => answer(text, Some(WorkDecision::Stop), None),
        ["go-on", text] => answer(text, Some(WorkDecision::GoOn), None),
        ["go-on", text, "seen", seen] => answer(text, Some(WorkDecision::GoOn), Some(parse_number(seen)? as u32)),
        ["read", up_to] => {
            ConversationAction::Read { side: ConversationSide::Technician, up_to: parse_number(up_to)? as u32 }
        }
        ["new-link"] => ConversationAction::NewLink,
        _ => return Err("nobody can ask that".to_owned()),
    })
}

/// Reads `[yes] [shut-down ID…]`.
fn parse_drain_options(words: &[&str]) -> Result<(bool, BTreeSet<GuestId>), String> {
    let rest = words.strip_prefix(&["yes"]).unwrap_or(words);
    let guests = match rest {
        [] => rest,
        ["shut-down", guests @ ..] => guests,
        _ => return Err(format!("{rest:?} are no options of a drain")),
    };
    let guests = guests.iter().map(|id| Ok(GuestId(parse_number(id)? as u32))).collect::<Result<_, String>>()?;
    Ok((rest.len() < words.len(), guests))
}

fn pending_plan_hash(case: Option<&Case>) -> Result<PlanHash, String> {
    match case.map(|case| &case.phase) {
        Some(Phase::Preparing { shown: Some(hash), .. }) => Ok(hash.clone()),
        _ => Err("no plan is shown".to_owned()),
    }
}
