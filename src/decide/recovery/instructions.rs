//! A plan for a tired person: what comes first, and for each guest the one thing to do now.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Guest;
use pitlane_model::recovery::{
    Advice, DataState, LineEnd, LineState, LineView, Outage, PlanLine, RecoveryPlan, Way,
};
use pitlane_model::time::{age, to_the_second};
use pitlane_model::words::{count, list, upper};

use super::facts::Facts;
use super::forecast::{self, Forecast, HA_WITHIN};
use super::lines::ha_state;
use super::rooms::Rooms;
use super::{backup_reading, commands, home, lost_quorum, news, node_loss_texts, plan, witnesses};

const TAKE_FROM_HA: &str =
    "HA cannot bring it back. Take it from HA, as root on any member; then this line shows the next step:";

/// Of the node's outage, or else for the day on which it dies.
pub fn of(node: &NodeName, facts: &Facts) -> Option<RecoveryPlan> {
    let (view, outages) = (facts.view, &facts.view.state.outages);
    let offline = facts.nodes.get(node).is_some_and(|row| !row.online);
    let Some(at) = outages
        .iter()
        .rposition(|outage| &outage.node == node && !outage.closed && !(offline && outage.is_past()))
    else {
        return facts.nodes.contains_key(node).then(|| on_paper(node, offline, facts));
    };
    let outage = &outages[at];
    let reader = Reader {
        outage,
        facts,
        cleared: witnesses::cleared(outage, view),
        back: news::expected(outage, &outages[..at], facts),
    };
    let of_node = outages.iter().filter(|outage| &outage.node == node && !outage.closed);
    let open = outage.lines.iter().any(|line| line.end.is_none());
    Some(RecoveryPlan {
        node: node.clone(),
        at: view.now,
        headline: outage.headline(),
        since: Some(outage.since),
        offline: outage.offline(),
        case: outage.case,
        begun: outage.begun_by.is_some(),
        first: if open { reader.first() } else { Vec::from_iter(lost_quorum::advice(facts)) },
        witnesses: if open && outage.offline() { witnesses::of(outage, view) } else { Vec::new() },
        lines: outage.lines.iter().map(|line| reader.line(line)).collect(),
        home: of_node
            .filter_map(|outage| Some(home::of(outage, view.cluster().ok()?, facts)))
            .flatten()
            .collect(),
    })
}

fn on_paper(node: &NodeName, offline: bool, facts: &Facts) -> RecoveryPlan {
    let outage = plan::on_paper(node, &Rooms::new(facts), facts);
    let reader = Reader { outage: &outage, facts, cleared: false, back: Forecast::new() };
    let rule = format!(
        "The commands are comments. Remove the # only when the cluster has quorum and you have seen that {node} is off: a node that is \
         only cut off goes on writing."
    );
    RecoveryPlan {
        node: node.clone(),
        at: outage.since,
        headline: if offline {
            outage.cause()
        } else {
            format!("If {node} dies: the plan for {}", count(outage.lines.len(), "guest"))
        },
        since: None,
        offline,
        case: None,
        begun: false,
        first: blind(facts)
            .into_iter()
            .chain(lost_quorum::advice_beforehand(node, facts))
            .chain(node_loss_texts::advice(&facts.loss(&outage), facts))
            .chain([Advice::new(rule, [])])
            .collect(),
        witnesses: Vec::new(),
        lines: outage.lines.iter().map(|line| reader.line(line)).collect(),
        home: Vec::new(),
    }
}

fn blind(facts: &Facts) -> Option<Advice> {
    let text = "Do nothing until the cluster has quorum: bring members back. Do not lower the expected votes, because the other side may be at work.";
    lost_quorum::advice(facts)
        .or_else(|| facts.view.cluster().err().map(|wait| Advice::new(format!("{wait}. {text}"), [])))
}

struct Reader<'a> {
    outage: &'a Outage,
    facts: &'a Facts<'a>,
    cleared: bool,
    back: Forecast,
}

impl Reader<'_> {
    fn first(&self) -> Vec<Advice> {
        let (outage, node) = (self.outage, &self.outage.node);
        if let Some(blind) = blind(self.facts) {
            return vec![blind];
        } else if !outage.cause_lasts() {
            return vec![Advice::new("The plan has stopped. Paste nothing from an older copy of it.", [])];
        }
        let mut all = Vec::new();
        if outage.offline() {
            all.extend(node_loss_texts::advice(&self.facts.loss(outage), self.facts));
        }
        if outage.begun_by.is_none() && (outage.down().next().is_some() || !outage.offline()) {
            let when = if outage.offline() {
                "If the guests are really down"
            } else {
                "If the storage will not be back soon"
            };
            all.push(Advice::new(
                format!("{when}, begin. That opens the case, and tells customers and the status page:"),
                [format!("pitlane recovery begin {node}")],
            ));
        }
        if outage.offline() && !self.cleared {
            let text = format!(
                "Without proof the commands are comments. Switch {node} off, read the serial number on it, and say so:"
            );
            all.push(Advice::new(text, [format!("pitlane recovery off {node} --serial SERIAL")]));
        }
        if self.cleared {
            let hangs = if outage.offline() {
                String::new()
            } else {
                format!(
                    " If a guest does not stop, switch {node} off. If the storage works again: pitlane recovery close {node}."
                )
            };
            let text = format!(
                "Paste the blocks in their order. While a restore runs, go on with the lines that need none. pitlane sees by itself when a \
                 guest is back.{hangs} If a replica or backup is no good: pitlane recovery failed GUEST --reason WHY"
            );
            all.push(Advice::new(text, []));
        }
        all
    }

    fn line(&self, line: &PlanLine) -> LineView {
        if let Some(waiting) = backup_reading::waiting_line(line, self.outage, self.facts) {
            return waiting;
        }
        let (will, way) = (&line.will, &line.way);
        let (state, todo) = match line.end {
            Some((LineEnd::Skipped, _)) => (LineState::Skipped, None),
            Some(_) => (LineState::Done, None),
            None => {
                let (state, todo) = self.todo(line);
                (state, Some(todo))
            }
        };
        let mut notes = Vec::from_iter((!will.runs).then(|| "it was off, and stays off".to_owned()));
        let planned = state.is_open()
            && (self.outage.hits(will) || matches!(state, LineState::UnderWay | LineState::LeftToHa));
        if planned {
            notes.extend(
                will.stopped_at
                    .filter(|_| will.runs)
                    .map(|at| format!("it stopped at {}; skip it if that was meant", to_the_second(at))),
            );
            let earlier = self.outage.down().take_while(|other| other.will.guest != will.guest);
            let needed: Vec<_> = earlier
                .filter(|other| way.target.is_some() && forecast::waits_for(line, other, self.facts))
                .map(|other| other.will.guest)
                .collect();
            notes.extend((!needed.is_empty()).then(|| format!("wait for {}", list(needed))));
            notes.extend(way.obstacle.iter().map(|why| format!("before it can start, mend this: {why}")));
            notes.extend(way.basis.iter().chain(&way.notes).cloned());
            notes.extend(backup_reading::notes(line, self.outage, self.facts));
        }
        let stays = state.is_open() && !planned;
        LineView {
            guest: will.guest,
            name: will.name.clone(),
            owner: will.owner.clone(),
            state,
            way: if stays { format!("stays on {}", will.node) } else { line.way_taken() },
            takes: way.takes.filter(|_| !stays),
            back_at: self.back.get(&will.guest).copied().filter(|_| !stays),
            lost: match stays {
                true => DataState::Whole.lost(self.outage.since, &[]),
                false => line.data().lost(self.outage.since, &line.disks_lost()),
            },
            notes,
            todo,
        }
    }

    fn todo(&self, line: &PlanLine) -> (LineState, Advice) {
        let (will, id, node) = (&line.will, line.will.guest, &self.outage.node);
        let cluster = self.facts.view.cluster().ok();
        let row = cluster.and_then(|cluster| cluster.guests.get(&id));
        let unlisted = cluster.is_some() && row.is_none();
        // A copy that has not started is outdated once the guest's own disks are back.
        let goes_on =
            |row: &&Guest| self.outage.hits(will) || line.way.copy().is_none() || row.lock.is_some();
        if let Some(row) =
            row.filter(|row| line.running_since.is_some() || (line.started_at.is_some() && goes_on(row)))
        {
            let rest = commands::finish(line, &row.node, self.outage, self.facts);
            return (LineState::UnderWay, under_way(line, row, rest));
        } else if row.map_or(will.ha, |row| row.ha) && !unlisted {
            return self.of_ha(line);
        } else if !self.outage.hits(will) {
            return self.at_home(line, row);
        }
        let (Some(target), true) = (&line.way.target, line.has_way()) else {
            let why = if let Way::None { why } = &line.way.way {
                upper(why)
            } else {
                "It has no target".to_owned()
            };
            let text = format!("{why}. Mend that, or repair {node}. To go on without it:");
            return (
                LineState::NoWay,
                Advice::new(text, [format!("pitlane recovery skip {id} --reason WHY")]),
            );
        };
        let lock = row.and_then(|row| row.lock.as_deref());
        let first = match lock {
            Some("migrate") => "It was being migrated: first end what is left of it on the other node. ",
            _ if unlisted => "Its file is parked already. ",
            _ => "",
        };
        let block = commands::bring_back(line, target, !unlisted, lock.is_some(), self.outage, self.facts);
        self.if_cleared(Advice::new(format!("{first}As root on {target}:"), block))
    }

    fn if_cleared(&self, mut advice: Advice) -> (LineState, Advice) {
        if self.cleared {
            return (LineState::Ready, advice);
        }
        advice.commands.iter_mut().for_each(|line| line.insert_str(0, "# "));
        (LineState::Waits, advice)
    }

    /// A file that is moved under HA stops HA for the whole cluster, so no command moves one.
    fn of_ha(&self, line: &PlanLine) -> (LineState, Advice) {
        let (will, view) = (&line.will, self.facts.view);
        let state = ha_state(will.guest, self.facts);
        let given_up = state == Some("error")
            || (!will.ha && state == Some("stopped"))
            || (!self.outage.offline() && self.outage.hits(will));
        if given_up {
            // From `error` HA accepts only `disabled`, and notices that within one of its rounds.
            let block = [
                format!("{} && sleep 30 &&", commands::set_ha(will, "disabled")),
                commands::set_ha(will, "ignored"),
            ];
            let advice = Advice::new(TAKE_FROM_HA, block);
            return if state == Some("error") { (LineState::Ready, advice) } else { self.if_cleared(advice) };
        }
        let late = self.outage.announced
            && will.runs
            && self.outage.offline_since.is_some_and(|since| age(view.now, since) >= HA_WITHIN);
        // A node that never returns from a reboot leaves its guests frozen, and a strict rule leaves them in recovery.
        if late && matches!(state, Some("freeze" | "recovery")) {
            return self.if_cleared(Advice::new(TAKE_FROM_HA, [commands::set_ha(will, "ignored")]));
        }
        let text = match line.way.way {
            _ if late => {
                "HA is late: see ha-manager status, and whether it is armed. If a person has moved the file of an HA guest, put back the one that the master's log names."
            }
            Way::Ha => "Never move the file of an HA guest: that stops HA for the whole cluster.",
            _ => {
                "Do not move its file. HA will take it to a node without its disks; then this line shows the next step."
            }
        };
        (if late { LineState::NoWay } else { LineState::LeftToHa }, Advice::new(text, []))
    }

    /// Its own disks are back, and they are newer than any copy.
    fn at_home(&self, line: &PlanLine, row: Option<&Guest>) -> (LineState, Advice) {
        let (will, node) = (&line.will, &self.outage.node);
        let (own, parked) = (commands::file(will, node), commands::parked(will, node, self.outage, 0));
        let back = match row {
            _ if self.facts.view.cluster().is_err() => {
                return (LineState::Waits, Advice::new("The cluster cannot be seen.", []));
            }
            Some(row) if &row.node == node && (will.setup.onboot || !will.runs) && row.lock.is_none() => {
                return (
                    LineState::Waits,
                    Advice::new(
                        format!(
                            "It stays on {node}. If it should run and does not: {}",
                            commands::start(will)
                        ),
                        [],
                    ),
                );
            }
            Some(row) if &row.node == node => Vec::from_iter(
                row.lock.as_ref().map(|_| format!("{} unlock {}", will.kind.program(), will.guest)),
            ),
            None if line.failed.is_empty() && &line.folder == node => {
                commands::move_file(&parked, &own).into()
            }
            _ => {
                let mut text = format!(
                    "Its newest disks are on {node}, and its file is not. Make sure that it runs nowhere. If it has a parked file, park the present \
                     one and use the oldest. Move the file to {own}, and start it there."
                );
                for disk in will.setup.disks.iter().filter(|disk| line.way.without.contains(&disk.key)) {
                    text.push_str(&format!(" Before the start, see that {} is {}.", disk.key, disk.volume));
                }
                return (LineState::NoWay, Advice::new(text, []));
            }
        };
        let block = commands::on(node, back.into_iter().chain(will.runs.then(|| commands::start(will))));
        (LineState::Ready, Advice::new(format!("Its own disks are back. As root on {node}:"), block))
    }
}

/// `rest`: the steps of its block that come after the move or the restore, where there are more than the start.
fn under_way(line: &PlanLine, row: &Guest, rest: Option<Vec<String>>) -> Advice {
    let (id, node, restored) = (line.will.guest, &row.node, line.is_restore());
    if line.running_since.is_some() {
        return Advice::new(format!("It is on {node}; pitlane looks once more."), []);
    } else if restored && row.lock.is_some() {
        let unlock = format!("{} unlock {id}", row.kind.program());
        return Advice::new(format!("It is being restored on {node}. If no task runs there: {unlock}"), []);
    }
    let (start, done) = (commands::start(&line.will), format!("pitlane recovery done {id}"));
    let finish = match (&rest, line.will.runs) {
        (None, true) => format!("{start} there"),
        (None, false) => done,
        (Some(_), true) if line.way.obstacle.is_none() => "paste the rest of its block there".to_owned(),
        (Some(_), true) => format!("paste the rest of its block there, remove the obstacle, then {start}"),
        (Some(_), false) => format!("paste the rest of its block there, then {done}"),
    };
    let text = if restored {
        format!(
            "It is on {node} and does not run. If the restore ended well: {finish}. If not: pitlane recovery failed {id} --reason WHY"
        )
    } else {
        format!("It is on {node} and does not run: {finish}.")
    };
    Advice::new(text, rest.unwrap_or_default())
}
