//! The scenarios that a user starts in the served demo. Those about a dead node are in `dead_node`, and those about
//! scheduled updates in `update_scenarios`.

use std::fmt;

use pitlane_config::rounds::parse_round_file;
use pitlane_model::api::demo::{DemoOutcome, DemoScenario, MAINTENANCE_NODE};
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, NodeName, Person, RequestId};
use pitlane_model::request::{OperatorRequest, RequestKind, RequestReply};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::time::{Period, Time, age_at, format_in_days, time_after};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::typed_time::read_duration;
use pitlane_model::wait::{RepairWait, Wait};
use pitlane_ports::{StorePort, random_hex};

use super::environment::DemoEnvironment;
use super::files::ROLLING_UPDATE_FILE;
use super::people::set_part_broken;
use super::to_anyhow;

/// One day more than the week of notice that customers get by default.
const MAINTENANCE_IN: Period = Period::hours(8 * 24);
const SKIP_MAX: Period = Period::hours(180 * 24);
/// How many turns a skip takes at most. More would make the user wait.
const SKIP_TURNS_MAX: u64 = 40;
/// A skip of this length takes fewer turns, because each one finds everything outdated and reads it again.
const LONG_SKIP_SECS: u64 = 3 * 24 * 3_600;
const LONG_SKIP_TURNS: u64 = 10;
/// A node's update advances by one step in each turn, so longer steps would keep the node out for the whole skip.
const STEP_SECS_MAX_WHILE_UPDATING: u64 = 90;
/// The shipped policies confirm a fault after ten minutes.
const CONFIRMED_WITHIN_SECS: u64 = 15 * 60;
const REPLY_TURNS_MAX: usize = 20;

/// Why a scenario cannot be played, and what to do instead. Any other error ends the demo.
#[derive(Debug)]
pub(super) struct NotPossible(pub String);

impl fmt::Display for NotPossible {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

pub(super) fn not_possible(why: impl fmt::Display) -> anyhow::Error {
    anyhow::Error::msg(NotPossible(why.to_string()))
}

/// `next` are commands without the program's name.
pub(super) fn describe_outcome(text: String, page: &str, next: &[&str]) -> DemoOutcome {
    DemoOutcome { text, next: next.iter().map(|command| format!("pitlane {command}")).collect(), page: page.to_owned() }
}

impl DemoEnvironment {
    pub(super) async fn play_scenario(&self, scenario: DemoScenario, by: Person) -> anyhow::Result<DemoOutcome> {
        match scenario {
            DemoScenario::BreakFan { node } => self.break_part(node, "fan", "FAN1").await,
            DemoScenario::BreakDisk { node } => self.break_part(node, "disk", "sdb").await,
            DemoScenario::BreakRepair => Ok(self.break_next_repair()),
            DemoScenario::HangGuest => Ok(self.hang_guest_after_next_move()),
            DemoScenario::KillNode { node } => self.kill_node(&node).await,
            DemoScenario::LoseQuorum => self.lose_quorum().await,
            DemoScenario::ReviveNode { node } => self.revive_node(&node).await,
            DemoScenario::RestoreGuest { guest } => self.restore_guests(guest).await,
            DemoScenario::FailBack { node } => self.move_guests_back(&node, by).await,
            DemoScenario::PlanMaintenance { node } => self.plan_maintenance(node, by).await,
            DemoScenario::RollingUpdate => self.start_rolling_update(by).await,
            DemoScenario::ScheduledUpdate => self.skip_to_scheduled_update().await,
            DemoScenario::NewPackages => Ok(self.offer_newer_packages()),
            DemoScenario::BreakUpdate => Ok(self.break_next_installation()),
            DemoScenario::Skip { time } => self.skip_time(&time).await,
        }
    }

    pub(super) fn is_node_powered(&self, node: &NodeName) -> anyhow::Result<bool> {
        let cluster = self.ports.lock_cluster();
        let powered = cluster.nodes.get(node).map(|node| node.is_powered());
        let last = cluster.nodes.len();
        powered.ok_or_else(|| not_possible(format!("the demo has no node {node}; its nodes are pve1 to pve{last}")))
    }

    async fn break_part(&self, node: NodeName, class: &str, part: &str) -> anyhow::Result<DemoOutcome> {
        if !self.is_node_powered(&node)? {
            return Err(not_possible(format!("{node} is off; choose another node")));
        }
        if let Some(case) = open_case_of(&self.last_turn(), &node) {
            let why = format!("{node} already has case {}; finish it first, or choose another node", case.id);
            return Err(not_possible(why));
        }
        let fault = FaultKey { node: node.clone(), class: class.to_owned(), component: part.to_owned() };
        set_part_broken(&mut self.ports.lock_cluster(), &fault, true);
        self.save_sim_cluster()?;
        self.actors.send_alert(&fault, self.now(), None).await.map_err(not_possible)?;
        let confirmed = |turn: &TurnSnapshot| {
            open_case_of(turn, &node).filter(|case| !matches!(case.phase, Phase::Confirming { .. })).map(|case| case.id)
        };
        let text = format!("The {class} {part} of {node} has failed, and its alert fires.");
        let Some(case) = self.run_turns_until(60, CONFIRMED_WITHIN_SECS, confirmed).await? else {
            return Ok(describe_outcome(format!("{text} The fault is not confirmed yet."), "/", &["status"]));
        };
        // The plan needs detailed readings, which follow in the next turns.
        let plan_shown = |turn: &TurnSnapshot| match &open_case_of(turn, &node)?.phase {
            Phase::Preparing { shown, .. } => shown.clone(),
            _ => None,
        };
        let hash = self
            .run_turns_until(2, 10, plan_shown)
            .await?
            .map_or_else(|| "HASH".to_owned(), |hash| hash.short_form().to_string());
        let text = format!(
            "{text}\nThe clock has skipped ahead until the fault was confirmed: it is case {case}.\n\
             When you report the work as done, the {class} has been replaced."
        );
        let next =
            [format!("show {node}"), format!("approve {node} --plan {hash} --wait"), format!("done {node} --wait")];
        Ok(describe_outcome(text, &format!("/cases/{case}"), &next.each_ref().map(String::as_str)))
    }

    async fn plan_maintenance(&self, node: NodeName, by: Person) -> anyhow::Result<DemoOutcome> {
        self.is_node_powered(&node)?;
        let at = time_after(self.now(), MAINTENANCE_IN.0).as_second();
        let at = Time::from_second(at - at.rem_euclid(3600))?;
        let reason = "new firmware".to_owned();
        let ask = RequestKind::Schedule {
            node: node.clone(),
            reason,
            yes: true,
            at,
            lasts: Some(Period::hours(2)),
            shut_down: Default::default(),
        };
        let page = self.submit_request(ask, by).await?.map_or_else(|| "/cases".to_owned(), |id| format!("/cases/{id}"));
        // The next turns approve the plan and send the emails.
        self.run_turns_until(2, 8, |_| None::<()>).await?;
        let customers = if node.as_str() == MAINTENANCE_NODE {
            "It restarts containers of acme and globex, so they get an email with a link to answer.".to_owned()
        } else {
            format!("No customer would notice it, so none gets an email. On {MAINTENANCE_NODE} two would.")
        };
        let text = format!("Maintenance of {node} is planned in eight days.\n{customers}");
        Ok(describe_outcome(text, &page, &["demo mails", &format!("customers ledger {node}"), "demo skip 8d"]))
    }

    async fn start_rolling_update(&self, by: Person) -> anyhow::Result<DemoOutcome> {
        let path = self.dir.join(ROLLING_UPDATE_FILE);
        let name = path.display().to_string();
        let text = pitlane_files::read_text(&path).map_err(|why| not_possible(format!("{name}: {why}")))?;
        let file = parse_round_file(&name, &text).map_err(not_possible)?;
        let round = file.round.clone();
        self.submit_request(
            RequestKind::Round(RoundRequest::Start { file: Box::new(file), yes: true, hash: None, at: None }),
            by,
        )
        .await?;
        let text = format!("The rolling update {round} has started. Its settings are in {name}.");
        Ok(describe_outcome(text, &format!("/rounds/{round}"), &["update show", &format!("update report {round}")]))
    }

    /// Stores a request in the user's name, and runs turns until it is accepted. Returns its case, if it has one.
    pub(super) async fn submit_request(&self, ask: RequestKind, by: Person) -> anyhow::Result<Option<CaseId>> {
        let request = OperatorRequest { id: RequestId(random_hex::<16>()), by, at: self.now(), ask, revision: None };
        self.store.submit_request(&request).await.map_err(to_anyhow)?;
        for _ in 0..REPLY_TURNS_MAX {
            self.run_turn_and_background_work().await?;
            match self.store.find_reply(&request.id).await.map_err(to_anyhow)? {
                Some(RequestReply::Accepted { case }) => return Ok(case),
                Some(RequestReply::Refused { why, .. }) => return Err(not_possible(why.to_string())),
                None => self.advance_time(1)?,
            }
        }
        Err(not_possible("pitlane has not answered the request yet; see pitlane status"))
    }

    async fn skip_time(&self, typed: &str) -> anyhow::Result<DemoOutcome> {
        let span = read_duration(typed).map_err(not_possible)?;
        if span.0 > SKIP_MAX.0 {
            return Err(not_possible(format!("{typed} is too far; skip at most {}", format_in_days(SKIP_MAX))));
        }
        self.skip_until(time_after(self.now(), span.0)).await
    }

    /// Moves the clock to `end`, or to the date of work that comes before it.
    pub(super) async fn skip_until(&self, end: Time) -> anyhow::Result<DemoOutcome> {
        let start = self.now();
        // Maintenance whose window is skipped would be postponed.
        let turn = self.last_turn();
        let dates = turn.state.cases.iter().filter_map(|case| Some((case.schedule.date?.begins, &case.node)));
        let maintenance = dates.filter(|(begins, _)| start < *begins && *begins <= end).min();
        let end = maintenance.map_or(end, |(begins, _)| begins);
        let total_secs = age_at(end, start).as_secs();
        let turns = if total_secs < LONG_SKIP_SECS { SKIP_TURNS_MAX } else { LONG_SKIP_TURNS };
        let step_secs = total_secs.div_ceil(turns).max(10);
        let node_in_the_way = || self.node_being_updated().filter(|_| step_secs > STEP_SECS_MAX_WHILE_UPDATING);
        if let Some((node, name)) = node_in_the_way() {
            return Err(not_possible(format!(
                "rolling update {name} is working on {node}, which would stand still during a long skip; wait for it, \
                 or skip an hour at most: pitlane demo skip 10m"
            )));
        }
        // A schedule can create a rolling update on the way, so its date is looked up before each step.
        let due_round = loop {
            let round = self.next_round_date().filter(|(begins, _)| *begins <= end);
            let left = age_at(round.as_ref().map_or(end, |(begins, _)| *begins), self.now());
            let left_secs = left.as_secs() + u64::from(left.subsec_nanos() > 0);
            self.advance_time(step_secs.min(left_secs))?;
            self.run_turn_and_background_work().await?;
            if left_secs <= step_secs {
                break round;
            }
            if let Some((node, name)) = node_in_the_way() {
                let text = format!(
                    "{} It stopped because rolling update {name} is working on {node}.",
                    self.describe_skip_since(start)
                );
                return Ok(describe_outcome(text, &format!("/rounds/{name}"), &[&format!("update show {name}")]));
            }
        };
        let text = self.describe_skip_since(start);
        Ok(match (due_round, maintenance) {
            (Some((_, name)), _) => {
                let text = format!("{text} It stopped where rolling update {name} is due.");
                describe_outcome(text, &format!("/rounds/{name}"), &[&format!("update show {name}")])
            }
            (None, Some((_, node))) => {
                let text = format!("{text} It stopped where the maintenance of {node} is due.");
                describe_outcome(text, "/", &[&format!("show {node}")])
            }
            (None, None) => describe_outcome(text, "/", &["status"]),
        })
    }

    fn describe_skip_since(&self, start: Time) -> String {
        let skipped = format_in_days(Period::rounded_up_to_minutes(age_at(self.now(), start)));
        format!("The demo's clock has moved forward by {skipped}.")
    }

    /// The node that a rolling update is working on, and the update's name. A node that waits for a person does not
    /// count, because it stands still anyway.
    fn node_being_updated(&self) -> Option<(NodeName, String)> {
        let turn = self.last_turn();
        let round = turn.state.round.as_ref()?;
        let case = round.current_case(&turn.state.cases)?;
        let is_stuck = case.needs_a_person() || case.wait == Some(Wait::Repair(RepairWait::Technician));
        (case.is_working_on_node() && !is_stuck).then(|| (case.node.clone(), round.name().to_owned()))
    }
}

pub(super) fn open_case_of<'a>(turn: &'a TurnSnapshot, node: &NodeName) -> Option<&'a Case> {
    turn.state.cases.iter().find(|case| case.is_open() && &case.node == node)
}
