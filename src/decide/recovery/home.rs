//! The way home: what the node starts when it returns, what would overwrite its old disks, and what is left over.

use std::collections::BTreeMap;

use super::commands;
use super::facts::Facts;
use crate::model::ids::NodeName;
use crate::model::observed::{Disk, Guest, GuestKind, Opinion};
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
    all.extend(away.iter().chain(&aboard).filter_map(|(line, row)| left_over(line, row, facts)));
    let taken_from_ha =
        away.iter().chain(&aboard).filter(|(line, row)| line.was_ha && !row.ha && line.back_at().is_some());
    let to_ha: Vec<_> = taken_from_ha
        .map(|(line, _)| commands::set_ha(&line.will, if line.will.runs { "started" } else { "stopped" }))
        .collect();
    all.extend((!to_ha.is_empty()).then(|| Advice::new("Give these back to HA:", to_ha)));
    if !outage.cause_lasts() || !outage.declared.is_empty() {
        all.extend(migrations(&away));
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

/// A replica's old disks become the replica. After a restore they belong to no guest. People delete what stands here, and a new disk
/// may get the name of an old one. So it needs the will from the guest's present node, and leaves out what that uses.
fn left_over(line: &PlanLine, row: &Guest, facts: &Facts) -> Option<Advice> {
    let (will, restored) = (&line.will, matches!(line.way.way, Way::Restore { .. }));
    let now = facts
        .wills
        .get(&will.guest)
        .filter(|now| now.node == row.node && left_disks(line) && line.back_at().is_some())?;
    let left_out =
        |disk: &&Disk| matches!(&line.way.way, Way::Replica { without, .. } if without.contains(&disk.key));
    let mut all = Vec::new();
    for disk in will.setup.disks.iter().filter(|disk| restored || left_out(disk)) {
        let in_use = now.setup.disks.iter().any(|used| used.volume == disk.volume);
        let live = |node: &NodeName| {
            node == &now.node
                || now.replicas.iter().any(|job| !job.disabled && job.target.as_ref() == Some(node))
        };
        let replicas = will
            .replicas
            .iter()
            .filter(|job| disk.replicated && job.synced.is_some())
            .filter_map(|job| job.target.as_ref());
        let nodes: Vec<_> =
            [&will.node].into_iter().chain(replicas).filter(|node| !(in_use && live(node))).collect();
        let volume = format!("{} ({})", disk.volume, size(disk.bytes));
        all.extend(match facts.cluster.is_shared(disk.storage()) {
            true => (!in_use).then_some(volume),
            false => (!nodes.is_empty()).then(|| format!("{volume} on {}", list(nodes))),
        });
    }
    all.extend(restored.then(|| format!("the files {}.conf.parked-*", will.guest)));
    (!all.is_empty()).then(|| Advice::new(format!("Left over of {}: {}.", will.label(), all.join("; ")), []))
}

/// One advice for each node and warning. HA's guests follow HA's rules.
fn migrations(away: &[(&PlanLine, &Guest)]) -> impl Iterator<Item = Advice> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for (PlanLine { will, way, .. }, row) in
        away.iter().filter(|(line, row)| line.back_at().is_some() && !row.ha)
    {
        let (id, home) = (will.guest, word(will.node.as_str()));
        let warning = match way.way {
            _ if will.replicas.is_empty() => "",
            Way::Restore { .. } => {
                " Their old replicas do not fit any more: remove the jobs first, which deletes the copies on each job's target."
            }
            _ => " That runs their replication, even a held one.",
        };
        let text =
            format!("When {home} is proved healthy, these can go home.{warning} As root on {}:", row.node);
        all.entry(text).or_default().push(match will.kind {
            GuestKind::Qemu if way.data == DataState::Whole => format!("qm migrate {id} {home} --online"),
            GuestKind::Qemu => format!("qm migrate {id} {home} --online --with-local-disks"),
            GuestKind::Lxc => format!("pct migrate {id} {home} --restart"),
        });
    }
    all.into_iter().map(|(text, commands)| Advice::new(text, commands))
}
