//! What people say about a recovery.

use pitlane_model::case::{Origin, Phase};
use pitlane_model::ids::{CaseId, GuestId, NodeName, Person};
use pitlane_model::note::{Note, Noted};
use pitlane_model::observed::Power;
use pitlane_model::plain::plain;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{LineEnd, Outage, RecoveryAsk, Trial};
use pitlane_model::state::Decision;
use pitlane_model::step::Switch;
use pitlane_model::time::{Period, age};
use pitlane_model::words::list;

use super::facts::Facts;
use super::outages::{Outages, note};
use super::{lines, lost_quorum, witnesses};
use crate::requests::{MANUAL, new_case};
use crate::turn::Turn;
use crate::view::View;

/// A guest that stopped so shortly before may have stopped because of the fault.
const STOPPED_BY_FAULT: Period = Period::mins(30);

/// The case that it is about, or why it is refused.
type Reply = Result<Option<CaseId>, String>;

struct Request<'r> {
    by: &'r Person,
    all: &'r mut Vec<Outage>,
    facts: &'r Facts<'r>,
    out: &'r mut Decision,
}

pub fn apply<'a>(
    ask: &RecoveryAsk,
    by: &Person,
    outages: &mut Outages<'a>,
    turns: &mut Vec<Turn<'a>>,
    next_case: &mut u64,
    out: &mut Decision,
) -> Reply {
    let Outages { view, facts, all } = outages;
    let facts = facts
        .as_ref()
        .ok_or("the wills cannot be read, or recovery.enabled is false; pitlane recovery says which")?;
    let mut request = Request { by, all, facts, out };
    match ask {
        RecoveryAsk::Begin { node, storages } => {
            let outage = request.declare(node, storages)?;
            let turn = strand(&request.all[outage], by, turns, next_case, view)?;
            let outage = &mut request.all[outage];
            (outage.case, outage.announced, outage.begun_by) = (Some(turn.case.id), true, Some(by.clone()));
            outage.unpaged_since = None;
            outage.backups_requested_at = Some(view.now);
            turn.note(Noted::RecoveryBegun {
                node: node.clone(),
                by: by.clone(),
                cause: outage.cause(),
                guests: outage.lines.iter().filter(|line| line.will.runs).count(),
            });
            Ok(outage.case)
        }
        RecoveryAsk::Off { node, serial } => request.off(node, &plain(serial)),
        RecoveryAsk::Done { guest } => request.mark(*guest, Some(LineEnd::Marked), ""),
        RecoveryAsk::Skip { guest, reason } => request.mark(*guest, Some(LineEnd::Skipped), reason),
        RecoveryAsk::Failed { guest, reason } => request.mark(*guest, None, reason),
        RecoveryAsk::Close { node } => request.close(node),
        RecoveryAsk::Tried { guest, from, to, took } => request.tried(*guest, from, to, *took),
    }
}

/// The node's case, or a new one. A drain ends here: these guests cannot be migrated.
fn strand<'t, 'a>(
    outage: &Outage,
    by: &Person,
    turns: &'t mut Vec<Turn<'a>>,
    next_case: &mut u64,
    view: &'a View<'a>,
) -> Result<&'t mut Turn<'a>, String> {
    let stranded = Phase::Stranded { since: view.now, cancelled: None };
    let at = turns.iter().position(|turn| turn.case.node == outage.node).unwrap_or(turns.len());
    if at == turns.len() {
        let policy = view
            .rules
            .policy(&MANUAL.into())
            .ok_or("there is no policy manual; put policies/manual.yaml back")?;
        let origin = Origin::Person { by: by.clone(), reason: outage.cause(), yes: false };
        turns.push(Turn::new(
            view,
            new_case(CaseId(*next_case), &outage.node, policy.name.clone(), origin, stranded, view),
        ));
        *next_case += 1;
    } else if matches!(
        turns[at].case.phase,
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. }
    ) {
        (turns[at].case.phase, turns[at].case.in_place) = (stranded, None);
    }
    Ok(&mut turns[at])
}

impl Request<'_> {
    fn current(&self, node: &NodeName) -> Option<usize> {
        self.all.iter().position(|outage| &outage.node == node && !outage.is_past())
    }

    /// The place of the node's outage, with these storages given up.
    fn declare(&mut self, node: &NodeName, storages: &[String]) -> Result<usize, String> {
        let (view, at) = (self.facts.view, self.current(node));
        let cluster = view
            .cluster()
            .map_err(|wait| format!("{wait}; pitlane recovery {node} shows the plan all the same"))?;
        let mut outage = at.map_or_else(|| Outage::new(node.clone(), view.now), |at| self.all[at].clone());
        if at.is_none() && !cluster.nodes.contains_key(node) {
            return Err(format!(
                "{node} is not a member of the cluster; members are {}",
                list(cluster.nodes.keys())
            ));
        }
        self.known_storages(storages)?;
        if storages.iter().any(|name| !outage.declared.contains(name)) {
            outage.declared.extend(storages.iter().cloned());
            lines::plan_anew(&mut outage);
        } else if let Some(first) = outage.begun_by.as_ref().filter(|_| !outage.closed) {
            return Err(format!(
                "{first} has begun it already, and there is only one plan: pitlane recovery {node}"
            ));
        }
        lines::observe_cause(&mut outage, cluster, self.facts);
        let reopened = std::mem::take(&mut outage.closed);
        for line in &mut outage.lines {
            line.end.take_if(|(end, _)| reopened && *end == LineEnd::Skipped);
            line.will.runs |=
                line.will.stopped_at.is_some_and(|at| age(outage.since, at) < STOPPED_BY_FAULT.0);
        }
        if !outage.cause_lasts() || outage.lines.iter().all(|line| !line.will.runs) {
            return Err(format!(
                "no guest of {node} is known to be down; if a storage under them is lost, name it with --storage"
            ));
        }
        match at {
            Some(at) => self.all[at] = outage,
            None => self.all.push(outage),
        }
        Ok(at.unwrap_or(self.all.len() - 1))
    }

    fn known_storages(&self, names: &[String]) -> Result<(), String> {
        let known: Vec<_> = self.facts.cluster.stores.keys().filter(|name| !name.contains('@')).collect();
        let unknown: Vec<_> =
            names.iter().filter(|name| !known.contains(name)).map(|name| plain(name)).collect();
        if unknown.is_empty() {
            Ok(())
        } else {
            Err(format!("there is no storage {}; storages are {}", list(unknown), list(known)))
        }
    }

    fn off(&mut self, node: &NodeName, serial: &str) -> Reply {
        let view = self.facts.view;
        let fits = self.facts.rules.machines.get(node).and_then(|machine| machine.is_it(serial));
        if serial.is_empty() || serial == "SERIAL" {
            return Err("write the serial number that stands on the machine".to_owned());
        } else if fits == Some(false) {
            return Err(format!(
                "{serial} is not the serial number of {node}; you may be at the wrong machine"
            ));
        } else if witnesses::power(node, view) == Ok(Switch::On) {
            return Err(format!("the BMC of {node} says that its power is on; switch it off first"));
        }
        lost_quorum::open_outage(node, self.all, self.facts);
        let at = self.current(node).filter(|at| self.all[*at].offline());
        let outage = &mut self.all[at.ok_or_else(|| format!("no cluster with quorum lists {node} as offline with guests; pitlane recovery {node} tells more"))?];
        outage.seen_off_by = Some(self.by.clone());
        note(
            outage,
            Noted::SeenOff { node: node.clone(), by: self.by.clone(), serial: serial.to_owned() },
            view,
            self.out,
        );
        Ok(outage.case)
    }

    /// `end` is `None` for a copy that failed. That also opens a line again, because a guest may boot with broken disks.
    fn mark(&mut self, guest: GuestId, end: Option<LineEnd>, reason: &str) -> Reply {
        let view = self.facts.view;
        let mut open = self.all.iter_mut().rev().filter(|outage| !outage.closed);
        let found = open.find_map(|outage| {
            Some((outage.lines.iter().position(|line| line.will.guest == guest)?, outage))
        });
        let (at, outage) = found
            .ok_or_else(|| format!("guest {guest} is in no plan; pitlane recovery lists the outages"))?;
        let line = &mut outage.lines[at];
        let mark = match end {
            Some(LineEnd::Marked) if line.back_at().is_some() => return Ok(outage.case),
            Some(end) => {
                line.end = Some((end, line.running_since.unwrap_or(view.now)));
                if end == LineEnd::Marked { "done" } else { "skipped" }
            }
            None => {
                let row = view.cluster().map_err(|wait| wait.to_string())?.guests.get(&guest);
                if let Some(row) = row.filter(|row| row.node != outage.node && row.power == Power::Running) {
                    return Err(format!("guest {guest} runs on {}; stop it first", row.node));
                }
                if let Some(row) = row.filter(|row| row.lock.as_deref() == Some("create")) {
                    return Err(format!(
                        "guest {guest} is locked by its restore; if no task runs: {} unlock {guest} on {}",
                        row.kind.program(),
                        row.node
                    ));
                }
                let copy = line.way.copy().ok_or_else(|| {
                    format!("the way of {guest} uses no copy; if its disks are lost: pitlane recovery begin {} --storage NAME", outage.node)
                })?;
                line.failed.push(copy.clone());
                line.folder = row.map_or(&line.folder, |row| &row.node).clone();
                (line.end, line.started_at, line.running_since) = (None, None, None);
                line.forget_way();
                "failed"
            }
        };
        let what = Noted::LineMarked {
            guest,
            name: line.will.name.clone(),
            by: self.by.clone(),
            mark: mark.to_owned(),
            reason: reason.to_owned(),
        };
        if end.is_none() {
            outage.backups_requested_at = Some(view.now);
        }
        lines::correct_times(outage, at, self.facts);
        note(outage, what, view, self.out);
        Ok(outage.case)
    }

    /// Also takes back a storage that was given up by mistake.
    fn close(&mut self, node: &NodeName) -> Reply {
        let view = self.facts.view;
        let cluster = view.cluster().map_err(|wait| wait.to_string())?;
        let outage = self.all.iter_mut().rev().find(|outage| &outage.node == node && !outage.closed);
        let outage = outage.ok_or_else(|| format!("{node} has no outage; pitlane recovery lists them"))?;
        let before = outage.clone();
        outage.declared.clear();
        if !outage.is_past() {
            lines::observe_cause(outage, cluster, self.facts);
        }
        let whole = !outage.cause_lasts();
        if !whole && outage.begun_by.is_some() && outage.down().next().is_some() {
            *outage = before;
            return Err(format!(
                "{}, and people wait for them; mark each as done or skip it first",
                outage.headline()
            ));
        }
        for line in &mut outage.lines {
            let runs = cluster
                .guests
                .get(&line.will.guest)
                .is_some_and(|row| &row.node == node && row.power == Power::Running);
            let end = if whole && runs {
                LineEnd::AtHome
            } else if line.running_since.is_some() {
                LineEnd::Elsewhere
            } else {
                LineEnd::Skipped
            };
            line.end.get_or_insert((end, view.now));
        }
        (outage.closed, outage.announced) = (true, true);
        note(outage, Noted::OutageClosed { node: node.clone(), by: self.by.clone() }, view, self.out);
        Ok(outage.case)
    }

    fn tried(&mut self, guest: GuestId, from: &str, to: &str, took: Option<Period>) -> Reply {
        let will =
            self.facts.wills.get(&guest).ok_or_else(|| {
                format!("guest {guest} has no card; name the guest whose backup you restored")
            })?;
        let (from, to, at) = (from.to_owned(), to.to_owned(), self.facts.view.now);
        self.known_storages(&[from.clone(), to.clone()])?;
        if took.is_some_and(|took| took < Period::secs(1) || took > Period::hours(30 * 24)) {
            return Err("write how long the restore took, between 1s and 30d, such as 12m30s".to_owned());
        }
        let trial =
            Trial { guest, from, to, bytes: will.setup.backup_bytes(), took, at, by: self.by.clone() };
        self.out.records.push(trial.put());
        self.out.notes.push(Note { at, case: None, what: Noted::RestoreTried { trial } });
        Ok(None)
    }
}
