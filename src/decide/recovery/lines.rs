//! Follows an outage in the cluster's list: what is broken, which guests it hits, and how far each of them is.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::{Handover, Phase};
use pitlane_model::ids::GuestId;
use pitlane_model::note::{Note, Noted};
use pitlane_model::observed::{Guest, Opinion, Power};
use pitlane_model::owed::Whereabouts;
use pitlane_model::recovery::{DataState, LineEnd, Outage, PlanLine, Way, Will};
use pitlane_model::state::Decision;
use pitlane_model::time::{Period, Time, age};

use super::facts::Facts;
use super::rates::at_rate;
use super::ways::set_time;
use super::wills::inactive_storages;

/// A moved guest is listed with its last word from the dead node, until its new node reports. Nodes report every 10 s.
const RUNS_FOR: Duration = Duration::from_secs(20);
/// Turns are 10 s apart, so a shorter restore cannot be timed.
const TIMED_FROM: Duration = Duration::from_secs(60);
/// In a longer time without a look, the node may have been back.
pub const UNSEEN_MAX: Duration = Duration::from_secs(600);

pub fn observe(outage: &mut Outage, cluster: &Opinion, facts: &Facts, out: &mut Decision) {
    let now = facts.view.now;
    let unseen = age(now, outage.seen_at);
    if unseen > UNSEEN_MAX {
        (outage.seen_off_by, outage.offline_since) = (None, outage.offline_since.and(Some(now)));
    }
    if unseen > UNSEEN_MAX / 5 {
        outage.seen_at = now;
    }
    observe_cause(outage, cluster, facts);
    for n in 0..outage.lines.len() {
        let hit = outage.hits(&outage.lines[n].will);
        let line = &mut outage.lines[n];
        let Some(row) = follow(line, hit, cluster, facts) else { continue };
        let (guest, name) = (line.will.guest, line.will.name.clone());
        let down = Period::whole_minutes(age(line.back_at().unwrap_or(now), outage.since));
        let what = Noted::GuestRecovered { guest, name, node: row.node.clone(), down };
        out.notes.extend(outage.announced.then_some(Note { at: now, case: outage.case, what }));
        correct_times(outage, n, facts);
    }
}

pub fn observe_cause(outage: &mut Outage, cluster: &Opinion, facts: &Facts) {
    let (node, before) = (outage.node.clone(), (outage.offline(), outage.storages.clone()));
    if cluster.online(&node) {
        // The machine was off, so a storage that was given up may be repaired. From here on Proxmox's word counts.
        if outage.offline() {
            outage.declared.clear();
        }
        (outage.offline_since, outage.seen_off_by) = (None, None);
        if cluster.nodes.get(&node).is_some_and(|row| row.capacity.is_some()) {
            let aboard = cluster.guests_on(&node).filter_map(|(id, _)| facts.wills.get(id));
            let used: BTreeSet<_> = aboard
                .chain(outage.lines.iter().map(|line| &line.will))
                .flat_map(|will| will.setup.storages())
                .collect();
            outage.storages = &inactive_storages(&node, cluster) & &used;
        } else if !outage.announced {
            // Its status daemon hangs: the rows of its storages only expired first.
            outage.storages.clear();
        }
    } else {
        outage.offline_since.get_or_insert(facts.view.now);
    }
    outage.storages.extend(outage.declared.clone());
    if before != (outage.offline(), outage.storages.clone()) && outage.cause_lasts() {
        plan_anew(outage);
        outage.backups_requested_at = Some(facts.view.now);
        if !before.0 && (outage.offline() || !outage.storages.is_subset(&before.1)) {
            outage.unpaged_since.get_or_insert(facts.view.now);
        }
    }
    // A storage that only a person called lost may be repaired by now.
    if outage.over_at.is_none()
        || outage.offline()
        || outage.storages != before.1
        || outage.storages != outage.declared
    {
        add_lines(outage, cluster, facts);
    }
}

/// A guest that was back and is hit again gets a new line.
fn add_lines(outage: &mut Outage, cluster: &Opinion, facts: &Facts) {
    let node = outage.node.clone();
    for (id, row) in cluster.guests_on(&node) {
        let will = will_at_the_fault(*id, row, facts);
        let known = outage
            .line(*id)
            .is_some_and(|line| !matches!(line.end, Some((LineEnd::AtHome | LineEnd::Elsewhere, _))));
        if !known && !will.template && outage.hits(&will) {
            outage.closed &= !will.runs;
            outage.lines.retain(|line| line.will.guest != *id);
            outage.lines.push(PlanLine::new(will));
        }
    }
}

pub fn plan_anew(outage: &mut Outage) {
    outage
        .lines
        .iter_mut()
        .filter(|line| line.end.is_none() && line.started_at.is_none())
        .for_each(PlanLine::forget_way);
}

/// The list's word is the newest, but a node that shuts down lists its guests as stopped.
fn will_at_the_fault(id: GuestId, row: &Guest, facts: &Facts) -> Will {
    // Nothing is known of the guests of a spare that has been off all along.
    let is_spare = facts.view.rules.budgets.spare_nodes.contains(&row.node);
    let listed = || Will { runs: !is_spare && row.power != Power::Stopped, ..Will::listed(id, row) };
    let will = facts.wills.get(&id).cloned().unwrap_or_else(listed);
    let meant_off = facts.view.state.cases.iter().filter(|case| case.node == row.node).any(|case| {
        let shut_down =
            |at: &Whereabouts| matches!(at, Whereabouts::ShutDown | Whereabouts::Leaving { to: None, .. });
        matches!(case.phase, Phase::HandedOver { handover: Handover::Drained { .. }, .. })
            || case.owed.guests.get(&id).is_some_and(|debt| shut_down(&debt.at))
    });
    Will {
        node: row.node.clone(),
        ha: row.ha,
        runs: row.power == Power::Running || (will.runs && !meant_off),
        ..will
    }
}

/// Its row, in the turn in which it is seen to be back.
fn follow<'c>(line: &mut PlanLine, hit: bool, cluster: &'c Opinion, facts: &Facts) -> Option<&'c Guest> {
    let (id, now) = (line.will.guest, facts.view.now);
    let row = cluster.guests.get(&id);
    if let Some((end, _)) = &mut line.end {
        let runs_at_home =
            !hit && row.is_some_and(|row| row.node == line.will.node && row.power == Power::Running);
        if runs_at_home && line.started_at.is_none() && *end != LineEnd::Elsewhere {
            *end = LineEnd::AtHome;
        }
        return None;
    }
    let restoring = row.is_some_and(|row| row.lock.as_deref() == Some("create"));
    if restoring && !line.is_restore() {
        line.way.data = DataState::Unknown;
    }
    if let Some(row) = row.filter(|row| row.ha || row.node == line.will.node) {
        line.folder = row.node.clone();
    }
    let moved = restoring || row.is_none_or(|row| row.node != line.folder);
    line.started_at = line.started_at.or(Some(now)).filter(|_| moved);
    if !moved {
        refresh(line, row.is_some_and(|row| row.ha), facts);
    }
    let at_home = row.is_some_and(|row| row.node == line.will.node);
    let works = |row: &&Guest| match line.will.runs {
        true => {
            row.power == Power::Running
                && !(at_home && hit)
                && (!row.ha || ha_state(id, facts) == Some("started"))
        }
        // A restore that fails leaves a stopped guest, too: a person has to mark that line.
        false => !at_home && !line.is_restore(),
    };
    let row = row.filter(|row| cluster.online(&row.node) && !restoring).filter(works);
    line.running_since = row.and(line.running_since.or(Some(now)));
    let since = line.running_since.filter(|since| age(now, *since) >= RUNS_FOR)?;
    line.end = Some((if at_home { LineEnd::AtHome } else { LineEnd::Elsewhere }, since));
    line.way.target = row.map(|row| row.node.clone());
    row
}

/// A line that is not begun is planned anew when HA gives it up, or its backups change.
fn refresh(line: &mut PlanLine, managed: bool, facts: &Facts) {
    if line.will.ha && (!managed || ha_state(line.will.guest, facts) == Some("error")) {
        line.will.ha = false;
        line.forget_way();
    }
    if let Some(newer) = facts.wills.get(&line.will.guest).filter(|newer| newer.backups != line.will.backups)
    {
        line.will.backups.clone_from(&newer.backups);
        if line.is_restore() {
            line.forget_way();
        }
    }
}

pub fn ha_state<'a>(guest: GuestId, facts: &Facts<'a>) -> Option<&'a str> {
    facts.view.ha().ok()?.services.get(&guest).map(|service| service.state.as_str())
}

/// The restores that have ended set the rate of the others between the same storages. Time in which several ran counts once.
pub fn correct_times(outage: &mut Outage, ended: usize, facts: &Facts) {
    let pair = |line: &PlanLine| match &line.way.way {
        Way::Restore { from, to, .. } => Some((from.clone(), to.clone())),
        _ => None,
    };
    let Some(storages) = pair(&outage.lines[ended]) else { return };
    let (over, open): (Vec<_>, Vec<_>) = outage
        .lines
        .iter_mut()
        .filter(|line| pair(line).as_ref() == Some(&storages))
        .partition(|line| line.end.is_some());
    let spans = over.iter().filter_map(|line| {
        Some((
            line.started_at.filter(|at| facts.view.watched(*at))?,
            line.back_at()?,
            line.will.setup.backup_bytes(),
        ))
    });
    let (mut until, mut took, mut bytes) = (Time::MIN, Duration::ZERO, 0_u64);
    let mut spans: Vec<_> = spans.collect();
    spans.sort();
    for (began, ended, size) in spans {
        took += age(ended, began.max(until));
        (until, bytes) = (until.max(ended), bytes.saturating_add(size));
    }
    if took >= TIMED_FROM && bytes > 0 {
        for line in open {
            set_time(
                &mut line.way,
                at_rate(line.will.setup.backup_bytes(), bytes / took.as_secs(), "as measured in this outage"),
            );
        }
    }
}
