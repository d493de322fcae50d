//! The way home: what the node starts when it returns, what would overwrite its old disks, and what is left over.

use super::commands;
use super::facts::Facts;
use crate::model::observed::{Guest, GuestKind, Opinion};
use crate::model::plain::shell_word as word;
use crate::model::recovery::{Advice, DataState, LineEnd, Outage, PlanLine, Way};
use crate::model::words::{list, size};

/// It goes on from a copy, so its old disks hold data that is nowhere else.
pub fn left_disks(line: &PlanLine) -> bool {
    let gone = line.started_at.is_some() || line.folder != line.will.node;
    gone && line.way.data != DataState::Whole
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
    all.extend(outage.lines.iter().filter_map(|line| left_over(line, outage, facts)));
    let taken_from_ha =
        away.iter().chain(&aboard).filter(|(line, row)| line.was_ha && !row.ha && line.back_at().is_some());
    let to_ha: Vec<_> = taken_from_ha
        .map(|(line, _)| commands::set_ha(&line.will, if line.will.runs { "started" } else { "stopped" }))
        .collect();
    all.extend((!to_ha.is_empty()).then(|| Advice::new("Give these back to HA:", to_ha)));
    if !outage.cause_lasts() || !outage.declared.is_empty() {
        all.extend(
            away.iter()
                .filter(|(line, row)| line.back_at().is_some() && !row.ha)
                .map(|(line, row)| migration(line, row)),
        );
        if !all.is_empty() && outage.over_at.is_some() {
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

/// A replica's old disks become the replica. After a restore they belong to no guest.
fn left_over(line: &PlanLine, outage: &Outage, facts: &Facts) -> Option<Advice> {
    let will = &line.will;
    let restored = matches!(line.way.way, Way::Restore { .. });
    let mut all = Vec::new();
    for disk in will.setup.disks.iter().filter(|disk| {
        restored || matches!(&line.way.way, Way::Replica { without, .. } if without.contains(&disk.key))
    }) {
        let replicas = will
            .replicas
            .iter()
            .filter(|job| disk.replicated && job.synced.is_some())
            .filter_map(|job| job.target.as_ref());
        let nodes = format!(" on {}", list([&outage.node].into_iter().chain(replicas)));
        all.push(format!(
            "{} ({}){}",
            disk.volume,
            size(disk.bytes),
            if facts.cluster.is_shared(disk.storage()) { "" } else { &nodes }
        ));
    }
    all.extend(restored.then(|| format!("the files {}.conf.parked-*", will.guest)));
    (left_disks(line) && !all.is_empty())
        .then(|| Advice::new(format!("Left over of {}: {}.", will.label(), all.join("; ")), []))
}

fn migration(line: &PlanLine, row: &Guest) -> Advice {
    let (will, home) = (&line.will, word(line.will.node.as_str()));
    let command = match will.kind {
        GuestKind::Qemu if line.way.data == DataState::Whole => {
            format!("qm migrate {} {home} --online", will.guest)
        }
        GuestKind::Qemu => format!("qm migrate {} {home} --online --with-local-disks", will.guest),
        GuestKind::Lxc => format!("pct migrate {} {home} --restart", will.guest),
    };
    let warning = if will.replicas.is_empty() { "" } else { " That runs its replication, even a held one." };
    Advice::new(
        format!(
            "When {home} is proved healthy, {} can go home.{warning} As root on {}:",
            will.label(),
            row.node
        ),
        [command],
    )
}
