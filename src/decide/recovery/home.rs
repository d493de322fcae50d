//! The way home: what the node starts when it returns, what would overwrite its old disks, and what is left over.

mod migration;
mod old_volumes;

use old_volumes::old_cloudinit_drive;
pub use old_volumes::old_cloudinit_warnings;
use pitlane_model::fault::Fault;
use pitlane_model::observed::{Guest, Opinion};
use pitlane_model::plain::shell_word as word;
use pitlane_model::recovery::{Advice, DataState, LineEnd, Outage, PlanLine, Way};
use pitlane_model::words::list;

use super::commands;
use super::facts::Facts;
use crate::turn::Turn;

/// It goes on from a copy or without a disk, so its old disks hold data that is nowhere else.
fn left_disks(line: &PlanLine) -> bool {
    has_left(line) && (line.way.data != DataState::Whole || !line.way.without.is_empty())
}

/// Its migration home would overwrite or double its old disks, or fail on its old cloud-init drive.
pub fn needs_a_person(line: &PlanLine, facts: Option<&Facts>) -> bool {
    let is_shared = |storage: &str| facts.is_none_or(|facts| facts.cluster.is_shared(storage));
    left_disks(line) || (!line.will.ha && old_cloudinit_drive(line, is_shared).is_some())
}

fn has_left(line: &PlanLine) -> bool {
    line.started_at.is_some() || line.folder != line.will.node
}

/// The node is back, and people bring its guests home. Each arrival would change the plan of a drain, and ask for approval again.
/// A case with a date, with an alarm that fires, or that holds something already must not wait for that.
pub fn delays_drain(outage: &Outage, turn: &Turn) -> bool {
    let (view, case) = (turn.view, &turn.case);
    let is_home = |line: &PlanLine| {
        let row = view.cluster().ok().and_then(|cluster| cluster.guests.get(&line.will.guest));
        row.is_some_and(|row| row.node == outage.node)
    };
    let returned = |line: &PlanLine| matches!(line.end, Some((LineEnd::Elsewhere, _))) && is_home(line);
    let is_quiet = |key| view.fault(key).is_ok_and(|fault| !fault.is_some_and(Fault::fires));
    outage.case == Some(case.id)
        && !outage.closed
        && !outage.cause_lasts()
        && case.schedule.date.is_none()
        && case.owed.but_the_order()
        && case.faults.iter().all(is_quiet)
        && (outage.down().next().is_some() || outage.lines.iter().any(returned))
}

/// A job of its new node will run to the old one.
pub fn is_unheld(line: &PlanLine, facts: &Facts) -> bool {
    let moved = facts.wills.get(&line.will.guest).filter(|now| now.node != line.will.node);
    moved.is_some_and(|now| now.replicas.iter().any(|job| !job.disabled))
}

/// Empty when the node is back and nothing is left to do.
pub fn of(outage: &Outage, cluster: &Opinion, facts: &Facts) -> Vec<Advice> {
    let listed = outage.lines.iter().filter_map(|line| Some((line, cluster.guests.get(&line.will.guest)?)));
    let (aboard, away): (Vec<_>, Vec<_>) = listed.partition(|(_, row)| row.node == outage.node);
    let mut all = if outage.offline() { at_boot(outage, &aboard) } else { Vec::new() };
    all.extend(replication(outage, facts));
    all.extend(away.iter().chain(&aboard).flat_map(|(line, row)| old_volumes::advice(line, row, facts)));
    let taken_from_ha =
        away.iter().chain(&aboard).filter(|(line, row)| line.was_ha && !row.ha && line.back_at().is_some());
    let to_ha: Vec<_> = taken_from_ha
        .map(|(line, _)| commands::set_ha(&line.will, if line.will.runs { "started" } else { "stopped" }))
        .collect();
    all.extend((!to_ha.is_empty()).then(|| Advice::new("Give these back to HA:", to_ha)));
    if !outage.cause_lasts() || !outage.declared.is_empty() {
        all.extend(migration::advice(&outage.node, &away, facts));
        if (!all.is_empty() || outage.lines.iter().any(left_disks)) && outage.over_at.is_some() {
            all.push(Advice::new(
                "When you need this list no longer:",
                [format!("pitlane recovery close {}", outage.node)],
            ));
        }
    }
    all
}

fn at_boot(outage: &Outage, aboard: &[(&PlanLine, &Guest)]) -> Vec<Advice> {
    let (node, own) = (&outage.node, aboard.iter().filter(|(_, row)| !row.ha).map(|(line, _)| *line));
    let (starts, stays): (Vec<_>, Vec<_>) = own.clone().partition(|line| line.will.setup.onboot);
    let ids = |lines: &[&PlanLine]| list(lines.iter().map(|line| line.will.guest));
    let mut all = vec![Advice::new(
        format!(
            "If {node} returned now, it would start by itself: {}. It would leave off: {}.",
            ids(&starts),
            ids(&stays)
        ),
        [],
    )];
    for line in own.filter(|line| matches!(line.end, Some((LineEnd::Marked, _)))) {
        let text = format!(
            "{} is marked as done, but its file is still on {node}. Park it, or it may run twice:",
            line.will.label()
        );
        all.push(Advice::new(text, [commands::park(line, node, outage).join(" && ")]));
    }
    all
}

fn replication(outage: &Outage, facts: &Facts) -> Vec<Advice> {
    let node = &outage.node;
    let (mut hold, mut release) = (Vec::new(), Vec::new());
    for line in &outage.lines {
        let now = facts.wills.get(&line.will.guest).unwrap_or(&line.will);
        if outage.cause_lasts() && (is_unheld(line, facts) || (line.way.way == Way::Ha && &now.node == node))
        {
            hold.extend(commands::hold_jobs(&line.will));
        }
        let held = now.replicas.iter().filter(|job| job.disabled && line.end.is_some());
        release.extend(held.map(|job| format!("pvesr enable {}", word(&job.job))));
    }
    let all = [
        (
            format!(
                "These jobs turn round, and will overwrite the old disks on {node} with their last minutes. Hold them before it returns:"
            ),
            hold,
        ),
        (
            format!(
                "These jobs are held. Their first run overwrites or deletes the old disks on {node}. When you need nothing from those:"
            ),
            release,
        ),
    ];
    all.into_iter().filter(|(_, jobs)| !jobs.is_empty()).map(|(text, jobs)| Advice::new(text, jobs)).collect()
}
