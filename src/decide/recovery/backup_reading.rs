//! When the lists of backups are read during an outage. A backup may have been made or pruned since the last reading, so whatever
//! depends on the lists waits for a new one: blocks, letters and the status page.

use std::time::Duration;

use pitlane_model::observed::storage_of;
use pitlane_model::recovery::{Advice, DataState, LineState, LineView, Outage, PlanLine, Way};
use pitlane_model::seen::Seen;
use pitlane_model::state::State;
use pitlane_model::time::{Period, Time, age, just, to_the_second};

use super::facts::Facts;

/// Proxmox waits two minutes for a backup server. After this the last list counts, and the plan says how old it is.
const WAIT_MAX: Period = Period::mins(3);
/// While guests wait for a restore: a backup that was still running ends, and a server that did not answer is repaired.
const REREAD_EVERY: Duration = Duration::from_secs(3 * 60);

/// The newest request that waits for a reading.
pub fn backups_requested_at(state: &State) -> Option<Time> {
    state.outages.iter().filter_map(|outage| outage.backups_requested_at).max()
}

pub fn is_due(state: &State, read_at: Option<Time>, now: Time) -> bool {
    let needs_backup = |line: &PlanLine| {
        line.will.runs && is_open(line) && matches!(line.way.way, Way::Restore { .. } | Way::None { .. })
    };
    let guests_wait =
        state.outages.iter().any(|outage| outage.cause_lasts() && outage.lines.iter().any(needs_backup));
    backups_requested_at(state).is_some_and(|at| !is_answered(at, read_at, now))
        || (guests_wait && !read_at.is_some_and(|at| just(now, at, REREAD_EVERY)))
}

fn is_answered(requested_at: Time, read_at: Option<Time>, now: Time) -> bool {
    read_at.is_some_and(|at| (requested_at..=now).contains(&at))
}

fn is_open(line: &PlanLine) -> bool {
    line.end.is_none() && line.started_at.is_none()
}

/// Ends the wait when the lists have come or take too long. The lines that waited are planned again.
pub fn observe(outage: &mut Outage, facts: &Facts) {
    let Some(requested_at) = outage.backups_requested_at else { return };
    let view = facts.view;
    if !is_answered(requested_at, facts.cluster.read_at, view.now) {
        // The time in which pitlane did not run was no time to read.
        if !view.watched(requested_at) {
            outage.backups_requested_at = Some(view.now);
            return;
        } else if just(view.now, requested_at, WAIT_MAX.0) {
            return;
        }
    }
    outage.backups_requested_at = None;
    let (since, lasts) = (outage.since, outage.cause_lasts());
    for line in outage.lines.iter_mut().filter(|line| lasts && depends_on_backups(line, since, facts)) {
        line.forget_way();
    }
}

/// A backup can replace a replica only if that is late or lacks a disk.
fn depends_on_backups(line: &PlanLine, since: Time, facts: &Facts) -> bool {
    let lag_max = facts.view.rules.limits.recovery.replication_max_lag.0;
    is_open(line)
        && match (&line.way.way, line.way.data) {
            (Way::Restore { .. } | Way::None { .. }, _) => true,
            (Way::Replica { .. }, DataState::AsOf(at)) => {
                !line.way.without.is_empty() || age(since, at) > lag_max
            }
            _ => false,
        }
}

pub fn is_awaited(line: &PlanLine, outage: &Outage, facts: &Facts) -> bool {
    outage.backups_requested_at.is_some_and(|at| just(facts.view.now, at, WAIT_MAX.0))
        && outage.hits(&line.will)
        && depends_on_backups(line, outage.since, facts)
}

/// What the plan shows in place of a line that waits for the lists.
pub fn waiting_line(line: &PlanLine, outage: &Outage, facts: &Facts) -> Option<LineView> {
    let text = format!("The backups are being read again. That takes seconds, and at most {WAIT_MAX}.");
    is_awaited(line, outage, facts).then(|| LineView {
        guest: line.will.guest,
        name: line.will.name.clone(),
        owner: line.will.owner.clone(),
        state: LineState::Waits,
        way: "its way back depends on its backups".to_owned(),
        takes: None,
        back_at: None,
        lost: DataState::Unknown.lost(outage.since, &[]),
        notes: Vec::new(),
        todo: Some(Advice::new(text, [])),
    })
}

/// When the list behind a line was read, and which lists could not be read.
pub fn notes(line: &PlanLine, outage: &Outage, facts: &Facts) -> Vec<String> {
    if !depends_on_backups(line, outage.since, facts) {
        return Vec::new();
    }
    let (stores, loss) = (facts.stores(), facts.loss(outage));
    let (mut notes, mut is_listed) = (Vec::new(), false);
    for (name, store) in stores.stores.iter().filter(|(name, _)| stores.risk(name, &loss).is_none()) {
        match &store.backups {
            Seen::Unknown { why } => {
                let last = facts.cluster.listed_at.get(name).map(|at| to_the_second(*at));
                let last = last.map(|at| format!("; its list is of {at}")).unwrap_or_default();
                notes.push(format!("storage {} did not answer the last time: {why}{last}", storage_of(name)));
            }
            Seen::Known { .. } => is_listed |= stores.unseen(name, line.will.guest).is_none(),
            Seen::NotAsked => {}
        }
    }
    let which = if notes.is_empty() { "the backups" } else { "the other backups" };
    let read_at = facts.cluster.read_at.filter(|_| is_listed);
    notes.extend(read_at.map(|at| format!("{which} were read at {}", to_the_second(at))));
    notes
}
