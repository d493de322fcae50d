//! Lines of a script about rounds.
//!
//! ```text
//! rounds                                     the key is configured; rounds know the calendar of a `when` above it
//! system all offers kernel 7.0.14-2-pve      or one node; as an event, too
//! system pve2 stays-down                     a quirk; `mended` ends them all
//! at 10s round start "soak: 2m"              keys of its file; `begin` approves the plan unread, `plan` only shows it
//! at 1m round approve                        pause, resume, stop, skip NODE, again NODE, show, report
//! ```

use pitlane::model::ids::{NodeName, RequestId};
use pitlane::model::record::Select;
use pitlane::model::report::Report;
use pitlane::model::request::{Ask, Request};
use pitlane::model::round::{Round, RoundAsk, RoundFile, RoundReport, RoundView};
use pitlane::model::rules::Rules;
use pitlane::ports::{Looker as _, Records};
use pitlane::sim::World;
use pitlane::sim::world::Actor;

use crate::stories::harness::Teller;
use crate::stories::setting::number;

const DEFAULTS: [&str; 4] = ["round: december", "work: upgrade", "soak: 20s", "first: {soak: 0s}"];

pub fn allow(rules: &mut Rules) {
    rules.rounds.allowed = true;
    rules.rounds.calendars.extend(rules.policies[0].respond.when.clone());
}

pub fn system(world: &mut World, which: &str, words: &[&str]) -> Result<(), String> {
    let nodes: Vec<NodeName> =
        if which == "all" { world.nodes.keys().cloned().collect() } else { vec![which.into()] };
    for name in &nodes {
        let system = &mut world.nodes.get_mut(name).ok_or("no such node")?.system;
        match *words {
            ["offers", "kernel", release] => system.offer_kernel(release),
            ["offers", package, version] => system.offer(package, version),
            ["removes", package] => {
                system.offered.removals.insert(package.into());
                system.offered.refusal = Some(format!("the upgrade would remove {package}"));
            }
            ["script", script, text] => system.put_script(script, text),
            ["repository", line] => drop(system.software.repositories.insert(line.into())),
            ["lists", "aged", days] => system.software.lists_age = Some(number(days)? * 86_400),
            ["pinned"] => system.software.pinned_kernel = Some(system.software.kernel.clone()),
            ["boots", "in", secs] => system.boot_secs = number(secs)?,
            ["works", "for", secs] => system.job_secs = number(secs)?,
            ["mended"] => {
                system.quirks.clear();
                system.software.broken.clear();
                system.software.bridges.insert("vmbr0".into());
            }
            ["upgraded", "by", "hand"] => world.install(name),
            ["restarts", "services", "for", secs] => world.human_restarts_services(name, number(secs)?),
            // A guest that is started afresh gets the newest machine of its node.
            ["starts", guest, "afresh"] => {
                let newest = world.nodes[name].machine.revisions.last().cloned();
                let guest =
                    world.guests.iter_mut().find(|(id, one)| id.to_string() == guest && &one.node == name);
                guest.ok_or("that guest is not there")?.1.machine = newest;
            }
            [quirk] => drop(
                system.quirks.insert(serde_json::from_value(quirk.into()).map_err(|why| why.to_string())?),
            ),
            _ => return Err("no such thing in a system".to_owned()),
        }
    }
    Ok(())
}

/// Every job that ran, in its order. The crash tests compare it: none may run twice.
pub fn jobs(world: &World) -> String {
    let ran = world.effects.iter().filter(|effect| {
        effect.by == Actor::Pitlane && ["upgrade", "reboot", "script"].contains(&effect.kind)
    });
    let ran: Vec<String> = ran.map(|effect| format!("{} {}", effect.kind, effect.subject)).collect();
    if ran.is_empty() { String::new() } else { format!("jobs: {}\n", ran.join(", ")) }
}

fn file(keys: &[&str]) -> Result<RoundFile, String> {
    let key = |line: &str| line.split(':').next().map(str::to_owned);
    let defaults = DEFAULTS.iter().filter(|default| keys.iter().all(|line| key(line) != key(default)));
    let lines: Vec<&str> = defaults.chain(keys).copied().collect();
    pitlane::config::round::parse("round", &lines.join("\n")).map_err(|mistakes| mistakes.to_string())
}

impl Teller {
    pub async fn of_round(&mut self, words: &[&str]) -> Result<(), String> {
        let (by, words) = match words {
            ["by", name, rest @ ..] => (*name, rest),
            rest => ("operator", rest),
        };
        let (round, reason) = ("december".to_owned(), String::new());
        let ask = match *words {
            [how @ ("start" | "begin"), ref keys @ ..] => {
                RoundAsk::Start { file: Box::new(file(keys)?), yes: how == "begin" }
            }
            ["approve"] => {
                let hash =
                    self.view(&self.round().await?.ok_or("no round")?).to_approve.ok_or("no plan waits")?;
                RoundAsk::Approve { round, hash }
            }
            ["pause"] => RoundAsk::Pause { round, reason },
            ["resume"] => RoundAsk::Resume { round, reason },
            ["stop"] => RoundAsk::Stop { round, reason },
            ["skip", node] => RoundAsk::Skip { round, node: node.into(), reason },
            ["again", node] => RoundAsk::Again { round, node: node.into() },
            _ => return self.look_at_round(words).await,
        };
        self.asked += 1;
        let request = Request {
            id: RequestId(format!("ask-{}", self.asked)),
            by: by.into(),
            at: self.now(),
            ask: Ask::Round(ask),
        };
        self.store.request(&request).await.map_err(|why| why.to_string())
    }

    /// The newest.
    pub async fn round(&self) -> Result<Option<Round>, String> {
        let records: &dyn Records = &*self.store.all;
        Ok(records.read(Select::All).await.map_err(|why| why.to_string())?.pop())
    }

    async fn look_at_round(&mut self, words: &[&str]) -> Result<(), String> {
        let text = match (words, self.round().await?) {
            (["plan", keys @ ..], _) => {
                let planned =
                    self.reconciler.plan_round(&file(keys)?).await.map_err(|why| why.to_string())?;
                planned.map_or_else(|wrong| wrong, |round| self.view(&round).to_string())
            }
            (["show"], Some(round)) => self.view(&round).to_string(),
            (["report"], Some(round)) => self.report(&round).await?.to_string(),
            _ => return Err("nobody can ask that of a round now".to_owned()),
        };
        let lines: String =
            text.lines().filter(|line| !line.is_empty()).map(|line| format!("\n          {line}")).collect();
        self.remarks.push((self.now(), format!("(round {}){lines}", words[0])));
        Ok(())
    }

    async fn report(&self, round: &Round) -> Result<RoundReport, String> {
        let mut cases = Vec::new();
        for (node, id) in round.nodes.iter().flat_map(|entry| entry.cases.iter().map(|id| (&entry.node, *id)))
        {
            let notes = self.store.journal(Some(id), 0, 10_000).await.map_err(|why| why.to_string())?;
            let notes: Vec<_> = notes.into_iter().map(|(_, note)| note).collect();
            cases.push(Report::of(id, node.clone(), &notes, self.now()));
        }
        Ok(RoundReport::of(round, self.view(round), &cases))
    }

    fn view(&self, round: &Round) -> RoundView {
        RoundView::of(round, &self.reconciler.shown().borrow().state.cases, &self.rules.rounds, self.now())
    }
}
