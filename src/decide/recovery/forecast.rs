//! When each guest is back. Restores from one server wait for each other, so their times add up. Starts do not wait for restores.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{Outage, PlanLine, Way};
use pitlane_model::time::{Time, after};

use super::facts::Facts;
use super::node_loss::has_no_forecast;

/// A line that is late still needs this part of its time.
const LATE_PART: u32 = 5;
/// Later than this after the death, HA has failed and its time is unknown.
pub const HA_WITHIN: Duration = Duration::from_secs(600);

/// Guest → when it is back, where that is known.
pub type Forecast = BTreeMap<GuestId, Time>;

/// Server of backups (`None`: the person who pastes) → when it is free (`None`: unknown).
type Queues<'a> = BTreeMap<Option<&'a String>, Option<Time>>;

/// If people go on at `now`. `earlier`: outages whose restores come first.
pub fn of(outage: &Outage, earlier: &[Outage], now: Time, facts: &Facts) -> Forecast {
    let mut queues = Queues::new();
    for other in earlier.iter().filter(|other| other.begun_by.is_some() && other.cause_lasts()) {
        run(other, now, &mut queues, facts);
    }
    run(outage, now, &mut queues, facts)
}

fn run<'a>(outage: &'a Outage, now: Time, queues: &mut Queues<'a>, facts: &Facts<'a>) -> Forecast {
    let mut back: Forecast = outage
        .lines
        .iter()
        .filter_map(|line| Some((line.will.guest, line.back_at().or(line.running_since)?)))
        .collect();
    let open = outage
        .lines
        .iter()
        .filter(|line| line.end.is_none() && line.running_since.is_none() && line.has_way());
    let mut open: Vec<_> = open.collect();
    open.sort_by_key(|line| line.started_at.unwrap_or(Time::MAX));
    for (n, line) in open.iter().enumerate() {
        let takes = line.way.takes.map(|takes| takes.0);
        let end = |begins: Option<Time>| Some(after(begins?, takes?).max(after(now, takes? / LATE_PART)));
        let ends = if line.way.way == Way::Ha {
            end(outage.offline_since.filter(|since| now < after(*since, HA_WITHIN)))
        } else {
            let mut needed =
                open[..n].iter().filter(|other| line.started_at.is_none() && waits_for(line, other, facts));
            let ready = needed.try_fold(line.started_at.unwrap_or(now), |at, other| {
                Some(at.max(*back.get(&other.will.guest)?))
            });
            let free = queues.entry(server(line, facts)).or_insert(Some(Time::MIN));
            let ends = end(ready.zip(*free).map(|(ready, free)| ready.max(free)));
            // While a line waits for another, the person goes on with the next.
            *free = if server(line, facts).is_some() && ready.is_some() {
                ends
            } else {
                end(free.map(|free| free.max(now)))
            };
            ends
        };
        let ends = ends
            .filter(|_| !(outage.offline() && has_no_forecast(&line.will, &line.way, &outage.node, facts)));
        back.extend(ends.filter(|_| line.way.obstacle.is_none()).map(|at| (line.will.guest, at)));
    }
    back
}

fn server<'a>(line: &'a PlanLine, facts: &Facts<'a>) -> Option<&'a String> {
    let Way::Restore { from, .. } = &line.way.way else { return None };
    facts.cluster.stores.get(from).and_then(|store| store.base.as_ref()).or(Some(from))
}

/// The other one is needed by all, serves a storage of this one, or comes before it in its owner's start order.
pub fn waits_for(line: &PlanLine, other: &PlanLine, facts: &Facts) -> bool {
    let serves =
        |storage: &str| facts.servers.get(storage).is_some_and(|server| server.guest == other.will.guest);
    let order = |line: &PlanLine| line.will.setup.start_order.unwrap_or(u32::MAX);
    facts.rules.first.contains(&other.will.guest)
        || match &line.way.way {
            Way::Restore { from, to, .. } => serves(from) || serves(to),
            _ => line.will.setup.disks.iter().any(|disk| serves(disk.storage())),
        }
        || (line.will.owner == other.will.owner && order(other) < order(line))
}
