//! The lines of a plan: a way for each guest, and their order.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{Outage, PlanLine, Way, WayBack};
use pitlane_model::time::Time;

use super::backups::Loss;
use super::facts::Facts;
use super::node_loss::with_age_of_server;
use super::rooms::Rooms;
use super::ways::WayFinder;

/// As if the node had died at the last reading.
pub fn on_paper(node: &NodeName, rooms: &Rooms, facts: &Facts) -> Outage {
    let at = facts.cluster.read_at.unwrap_or(facts.view.now);
    let aboard = facts.wills.values().filter(|will| &will.node == node && !will.template);
    let mut outage = Outage {
        offline_since: Some(at),
        lines: aboard.cloned().map(PlanLine::new).collect(),
        ..Outage::new(node.clone(), at)
    };
    complete(&mut outage, &mut rooms.clone(), facts, true);
    outage
}

/// Finds ways for the lines that have none. The other lines stay as they are: a person may be pasting them.
pub fn complete(outage: &mut Outage, rooms: &mut Rooms, facts: &Facts, reorder: bool) {
    let (loss, at, offline) = (facts.loss(outage), outage.since, outage.offline());
    let wanting = |line: &PlanLine| line.end.is_none() && !line.has_way();
    if reorder {
        // Room goes to the first in the order, and the order needs the times. So first each guest is planned as if it were alone.
        let alone = |line: &PlanLine| {
            if wanting(line) { way(line, &loss, at, offline, rooms, facts) } else { line.way.clone() }
        };
        let ways: Vec<_> = outage.lines.iter().map(alone).collect();
        outage.lines = in_order(std::mem::take(&mut outage.lines).into_iter().zip(ways).collect(), facts);
    }
    for line in outage.lines.iter_mut().filter(|line| wanting(line)) {
        line.way = way(line, &loss, at, offline, rooms, facts);
        rooms.book(line);
    }
}

fn way(line: &PlanLine, loss: &Loss, at: Time, offline: bool, rooms: &Rooms, facts: &Facts) -> WayBack {
    let finder = WayFinder { will: &line.will, loss, at, failed: &line.failed, rooms, facts };
    let way = with_age_of_server(finder.find(line.will.ha && offline), &line.will, loss, facts);
    if line.failed.is_empty() || !matches!(way.way, Way::None { .. }) {
        return way;
    }
    let mut again = WayFinder { failed: &[], ..finder }.find(false);
    again.notes.insert(0, "every copy has failed, so this is the best one again".to_owned());
    again
}

/// HA's guests; what the recovery needs; then customers, the shortest promise first and else the one who is done soonest. Within a
/// customer: start order, then the shortest. Guests that were off come last.
fn in_order(mut lines: Vec<(PlanLine, WayBack)>, facts: &Facts) -> Vec<PlanLine> {
    let takes = |way: &WayBack| way.takes.map_or(Duration::MAX, |takes| takes.0);
    let mut totals = BTreeMap::new();
    for (line, way) in lines.iter().filter(|(line, way)| line.will.runs && way.target.is_some()) {
        let total: &mut Duration = totals.entry(line.will.owner.clone()).or_default();
        *total = total.saturating_add(takes(way));
    }
    lines.sort_by_cached_key(|(PlanLine { will, .. }, way)| {
        let serves = facts.servers.values().any(|server| server.guest == will.guest);
        let needed = facts
            .rules
            .first
            .iter()
            .position(|first| *first == will.guest)
            .or(serves.then_some(facts.rules.first.len()));
        let promise = facts.rules.promise(will).map_or(Duration::MAX, |within| within.0);
        let customer = (promise, will.owner.is_none(), totals.get(&will.owner).copied(), will.owner.clone());
        let own =
            (will.setup.start_order.unwrap_or(u32::MAX), takes(way), will.setup.backup_bytes(), will.guest);
        (!will.runs, way.way != Way::Ha, needed.unwrap_or(usize::MAX), customer, own)
    });
    lines.into_iter().map(|(line, _)| line).collect()
}
