//! Script commands about rounds.
//!
//! - `rounds`: configures the work key. Rounds may use the calendar of an earlier `when` line.
//! - `system all offers kernel 7.0.14-2-pve`: for all nodes or one, in the setup or as an event.
//! - `system all publishes openssl 3.5.4-1`, or `publishes kernel RELEASE`: pending only after a refresh, or after
//!   `lists refreshed`. Also `security PACKAGE`, `needs-drain PACKAGE REASON`, `has PACKAGE VERSION`, `holds PACKAGE`,
//!   `keeps-back PACKAGE dependency` (or `phasing`), `repository LINE`, `only-repository LINE` and `reboot due since 9d`.
//! - `system all check storage TEXT`: installs a check; `lacks check storage` removes it. `checks pass`, `checks fail`,
//!   `checks fail for 5m`, `checks fail after boot for 5m` and `checks hang` say what it answers.
//! - `system all dkms module r8168`: the running kernel has it, and an upgrade builds it unless the node `lacks-headers`.
//!   `dkms builds` does that by hand. After `dkms is unreported`, the node lists only the modules' names.
//! - `system all downloads for 60`: the offered packages are not cached, and take 60 s to fetch, unless `download-fails`.
//! - `system pve2 stays-down`: makes the node misbehave, as does `repository-fails`; `mended` clears all such
//!   quirks. `forgets jobs` ends its job and loses the records of all jobs.
//! - `at 10s round start "soak: 2m"`: the arguments are keys of the round file. `begin` also approves the plan, and
//!   `plan` only shows it. `start at 2026-12-08T22:00:00Z KEYS` or `start in 2d KEYS` gives it a date.
//!   Stories have short soaks, unless they say `"soak: unset"`.
//! - `at 1m round approve`; also `pause REASON`, `resume`, `stop`, `skip NODE`, `again NODE`, `show`, `report`, `replan`, and
//!   `reschedule at TIME` or `reschedule in 2d`. They concern the newest round; `round named may approve` another one.
//! - `at 90d round expect finished 3 asked 1`: fails unless there were so many rounds, all finished without leaving out
//!   a node that had work, and they needed a person so many times.

use pitlane_model::api::rounds::RoundView;
use pitlane_model::ids::{NodeName, RequestId};
use pitlane_model::journal::{CaseEvent, JournalEvent, UpdateEvent};
use pitlane_model::record::RecordFilter;
use pitlane_model::report::RoundReport;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::rounds::{Round, RoundEnding, RoundNode, RoundRequest};
use pitlane_model::rules::Rules;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::time::{Period, Time, time_after};
use pitlane_ports::{LiveQueries as _, RecordPort};
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimActor;
use pitlane_sim::world::own_checks::CheckOutcome;

use crate::harness::StoryRunner;
use crate::setup::parse_number;

const CHANGING_JOBS: [&str; 4] = ["upgrade", "reboot", "script", "installation"];
const DEFAULT_ROUND_KEYS: [&str; 4] = ["round: december", "work: upgrade", "soak: 20s", "first: {soak: 0s}"];

pub(crate) fn allow_rounds(rules: &mut Rules) {
    rules.rounds.allowed = true;
    rules.rounds.calendars.extend(rules.policies[0].respond.when.clone());
}

pub(crate) fn apply_system_command(world: &mut SimCluster, which: &str, words: &[&str]) -> Result<(), String> {
    let nodes: Vec<NodeName> = if which == "all" { world.nodes.keys().cloned().collect() } else { vec![which.into()] };
    let now = world.now;
    for name in &nodes {
        let system = &mut world.nodes.get_mut(name).ok_or("no such node")?.system;
        match *words {
            ["offers", "kernel", release] => system.offer_kernel(release),
            ["offers", package, version] => system.offer_package(package, version),
            ["publishes", "kernel", release] => system.repositories.publish_kernel(release),
            ["publishes", package, version] => system.repositories.publish_package(package, version),
            ["lists", "refreshed"] => system.refresh_package_lists(),
            ["security", package] => drop(system.repositories.security.insert(package.into())),
            ["needs-drain", package, why] => drop(system.repositories.restarting.insert(package.into(), why.into())),
            ["has", package, version] => drop(system.software.packages.insert(package.into(), version.into())),
            ["holds", package] => drop(system.software.held.insert(package.into())),
            ["keeps-back", package, reason] => {
                let reason = serde_json::from_value(reason.into()).map_err(|why| why.to_string())?;
                system.kept_back.insert(package.into(), reason);
            }
            ["only-repository", line] => system.software.repositories = [line.into()].into(),
            ["reboot", "due", "since", age] => {
                system.software.next_kernel = Some("7.0.14-2-pve".into());
                system.reboot_due_since = Some(now - parse_period(age)?.0);
            }
            ["check", check, text] => system.put_check(check, text),
            ["lacks", "check", check] => drop(system.software.checks.remove(check)),
            ["checks", "pass"] => system.checks.outcome = CheckOutcome::Passes,
            ["checks", "fail"] => system.checks.outcome = CheckOutcome::Fails,
            ["checks", "hang"] => system.checks.outcome = CheckOutcome::Hangs,
            ["checks", "fail", "for", span] => {
                system.checks.outcome = CheckOutcome::FailsUntil(time_after(now, parse_period(span)?.0));
            }
            ["checks", "fail", "after", "boot", "for", span] => {
                system.checks.resync_secs = parse_period(span)?.0.as_secs()
            }
            ["removes", package] => {
                system.offered.removals.insert(package.into());
                system.offered.refusal = Some(format!("the upgrade would remove {package}"));
            }
            ["script", script, text] => system.put_script(script, text),
            ["repository", line] => drop(system.software.repositories.insert(line.into())),
            ["lists", "aged", days] => system.software.lists_age = Some(parse_number(days)? * 86_400),
            ["forgets", "jobs"] => system.forget_jobs(),
            ["dkms", "builds"] => system.build_dkms_modules(),
            ["dkms", "is", "unreported"] => system.software.dkms_kernels.clear(),
            ["dkms", "module", module] => system.add_dkms_module(module),
            ["pinned"] => system.software.pinned_kernel = Some(system.software.kernel.clone()),
            ["boots", "in", secs] => system.boot_secs = parse_number(secs)?,
            ["downloads", "for", secs] => system.cache.download_secs = parse_number(secs)?,
            ["works", "for", secs] => system.job_secs = parse_number(secs)?,
            ["mended"] => {
                system.quirks.clear();
                system.kept_back.clear();
                system.software.broken.clear();
                system.software.bridges.insert("vmbr0".into());
            }
            ["upgraded", "by", "hand"] => world.install_upgrades(name),
            ["restarts", "services", "for", secs] => world.human_restarts_services(name, parse_number(secs)?),
            // A newly started guest gets the newest machine version that its node supports.
            ["starts", guest, "afresh"] => {
                let newest = world.nodes[name].machine.revisions.last().cloned();
                let guest = world.guests.iter_mut().find(|(id, one)| id.to_string() == guest && &one.node == name);
                guest.ok_or("that guest is not there")?.1.machine = newest;
            }
            [quirk] => drop(system.quirks.insert(serde_json::from_value(quirk.into()).map_err(|why| why.to_string())?)),
            _ => return Err("no such thing in a system".to_owned()),
        }
    }
    Ok(())
}

pub(crate) fn parse_period(text: &str) -> Result<Period, String> {
    text.parse().map_err(|_| format!("{text} is no duration"))
}

/// Splits off a leading `at TIME` or `in DURATION`.
fn split_off_date<'w>(words: &'w [&'w str], now: Time) -> Result<(Option<Time>, &'w [&'w str]), String> {
    Ok(match words {
        ["at", time, rest @ ..] => (Some(time.parse().map_err(|_| format!("{time} is no time"))?), rest),
        ["in", span, rest @ ..] => (Some(time_after(now, parse_period(span)?.0)), rest),
        rest => (None, rest),
    })
}

/// Lists every job that changed a node, in order. The crash tests compare this list to detect a job that ran twice.
pub(crate) fn describe_jobs(world: &SimCluster) -> String {
    let ran =
        world.effects.iter().filter(|effect| effect.by == SimActor::Pitlane && CHANGING_JOBS.contains(&effect.kind));
    let ran: Vec<String> = ran.map(|effect| format!("{} {}", effect.kind, effect.subject)).collect();
    if ran.is_empty() { String::new() } else { format!("jobs: {}\n", ran.join(", ")) }
}

fn build_round_file(keys: &[&str]) -> Result<RoundFile, String> {
    let key = |line: &str| line.split(':').next().map(str::to_owned);
    let defaults = DEFAULT_ROUND_KEYS.iter().filter(|default| keys.iter().all(|line| key(line) != key(default)));
    let lines: Vec<&str> = defaults.chain(keys).copied().filter(|line| !line.ends_with(": unset")).collect();
    pitlane_config::rounds::parse_round_file("round", &lines.join("\n")).map_err(|mistakes| mistakes.to_string())
}

impl StoryRunner {
    pub async fn play_round_event(&mut self, words: &[&str]) -> Result<(), String> {
        let (by, words) = match words {
            ["by", name, rest @ ..] => (*name, rest),
            rest => ("operator", rest),
        };
        let (named, words) = match words {
            ["named", name, rest @ ..] => (self.newest_round_named(name).await?, rest),
            rest => (self.newest_round().await?, rest),
        };
        let round = named.as_ref().map_or("december", Round::name).to_owned();
        let reason = String::new();
        let kind = match *words {
            [how @ ("start" | "begin"), ref keys @ ..] => {
                let (at, keys) = split_off_date(keys, self.now())?;
                RoundRequest::Start { file: Box::new(build_round_file(keys)?), yes: how == "begin", hash: None, at }
            }
            ["reschedule", ref date @ ..] => {
                RoundRequest::Reschedule { round, at: split_off_date(date, self.now())?.0.ok_or("at TIME, or in 2d")? }
            }
            ["expect", "finished", rounds, "asked", times] => {
                return self.check_rounds_ran_by_themselves(parse_number(rounds)?, parse_number(times)?).await;
            }
            ["replan"] => RoundRequest::Replan { round },
            ["approve"] => {
                let hash = self.round_view(&named.ok_or("no round")?).to_approve.ok_or("no plan waits")?;
                RoundRequest::Approve { round, hash }
            }
            ["pause", ref why @ ..] => RoundRequest::Pause { round, reason: why.join(" ") },
            ["resume"] => RoundRequest::Resume { round, reason },
            ["stop"] => RoundRequest::Stop { round, reason },
            ["skip", node] => RoundRequest::Skip { round, node: node.into(), reason },
            ["again", node] => RoundRequest::Again { round, node: node.into() },
            _ => return self.remark_round(words, named).await,
        };
        self.request_count += 1;
        let request = OperatorRequest {
            id: RequestId(format!("ask-{:03}", self.request_count)),
            by: by.into(),
            at: self.now(),
            ask: RequestKind::Round(kind),
            revision: self.old_page.take_revision_if_sent(),
        };
        self.store.submit_request(&request).await.map_err(|why| why.to_string())
    }

    async fn check_rounds_ran_by_themselves(&self, round_count: u64, question_count: u64) -> Result<(), String> {
        let rounds = self.rounds_oldest_first().await?;
        let is_complete = |round: &&Round| {
            let is_idle = |entry: &RoundNode| entry.plan.as_ref().is_some_and(|plan| plan.idle);
            round.status.round_end().is_some_and(|end| end.how == RoundEnding::Finished)
                && round.nodes.iter().all(|entry| entry.done_at().is_some() || is_idle(entry))
        };
        let complete = rounds.iter().filter(is_complete).count();
        if complete != rounds.len() || complete as u64 != round_count {
            return Err(format!("{complete} of {} rounds updated all their nodes", rounds.len()));
        }
        let cases: Vec<_> = rounds.iter().flat_map(|round| &round.nodes).flat_map(|entry| &entry.cases).collect();
        let journal = self.store.read_journal(None, 0, 10_000).await.map_err(|why| why.to_string())?;
        let questions = journal.iter().map(|(_, entry)| entry).filter(|entry| match &entry.what {
            JournalEvent::Update(UpdateEvent::RoundWaits { wait, .. }) => wait.needs_operator_action(),
            JournalEvent::Case(CaseEvent::Waits { wait }) => {
                wait.needs_operator_action() && entry.case.is_some_and(|case| cases.contains(&&case))
            }
            other => matches!(other, JournalEvent::Update(UpdateEvent::RoundHalted { .. })),
        });
        let questions: Vec<String> = questions.map(|entry| entry.what.to_string()).collect();
        if questions.len() as u64 == question_count {
            Ok(())
        } else {
            Err(format!("a person was asked: {questions:?}"))
        }
    }

    /// The number of rounds, and the kinds of all their jobs in order, including refreshes and checks.
    pub async fn describe_rounds_and_job_kinds(&self) -> Result<String, String> {
        let rounds = self.rounds_oldest_first().await?.len();
        let is_job = |kind: &&str| CHANGING_JOBS.contains(kind) || ["refresh", "check"].contains(kind);
        let world = self.ports.lock_cluster();
        let by_pitlane = world.effects.iter().filter(|effect| effect.by == SimActor::Pitlane);
        let kinds: Vec<&str> = by_pitlane.map(|effect| effect.kind).filter(is_job).collect();
        Ok(format!("rounds: {rounds}, with {}\n", kinds.join(", ")))
    }

    pub async fn newest_round(&self) -> Result<Option<Round>, String> {
        Ok(self.rounds_oldest_first().await?.pop())
    }

    pub async fn rounds_oldest_first(&self) -> Result<Vec<Round>, String> {
        let records: &dyn RecordPort = &*self.store.inner;
        let mut rounds: Vec<Round> = records.read_records(RecordFilter::All).await.map_err(|why| why.to_string())?;
        rounds.sort_by_key(|round| round.started_at);
        Ok(rounds)
    }

    async fn newest_round_named(&self, name: &str) -> Result<Option<Round>, String> {
        let rounds = self.rounds_oldest_first().await?;
        rounds.into_iter().rfind(|round| round.name() == name).map(Some).ok_or_else(|| format!("no round {name}"))
    }

    async fn remark_round(&mut self, words: &[&str], round: Option<Round>) -> Result<(), String> {
        let text = match (words, round) {
            (["plan", keys @ ..], _) => {
                let planned = self
                    .reconciler
                    .plan_round_or_explain_mistake(&build_round_file(keys)?)
                    .await
                    .map_err(|why| why.to_string())?;
                if let Ok(round) = &planned {
                    self.observations.record_round_warnings(self.now(), round);
                }
                planned.map_or_else(|wrong| wrong, |round| self.round_view(&round).to_string())
            }
            (["show"], Some(round)) => self.round_view(&round).to_string(),
            (["report"], Some(round)) => self.round_report(&round).await?.to_string(),
            _ => return Err("nobody can ask that of a round now".to_owned()),
        };
        let lines: String =
            text.lines().filter(|line| !line.is_empty()).map(|line| format!("\n          {line}")).collect();
        self.remarks.push((self.now(), format!("(round {}){lines}", words[0])));
        Ok(())
    }

    async fn round_report(&self, round: &Round) -> Result<RoundReport, String> {
        let mut cases = Vec::new();
        for (node, id) in round.nodes.iter().flat_map(|entry| entry.cases.iter().map(|id| (&entry.node, *id))) {
            cases.push(self.build_case_report(id, node.clone()).await?);
        }
        Ok(RoundReport::from_round(round, self.round_view(round), &cases))
    }

    fn round_view(&self, round: &Round) -> RoundView {
        RoundView::from_round(
            round,
            &self.reconciler.subscribe_snapshots().borrow().state.cases,
            &self.rules.rounds,
            self.now(),
        )
    }
}
