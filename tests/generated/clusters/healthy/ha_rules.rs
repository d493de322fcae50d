//! HA rules that a healthy site can have: each holds at the start, and leaves its guests a node during the work.

use super::site::HealthySite;
use crate::random::RandomStream;

const RULE_PERCENT: u8 = 50;

/// Draws rules of all four kinds for the subject's HA guests, as script lines. Each is drawn for one guest, and reaches
/// that guest's partner too.
pub(super) fn draw_ha_rules(site: &HealthySite, rng: &mut RandomStream) -> Vec<String> {
    let (here, elsewhere): (Vec<u32>, Vec<u32>) =
        site.ha_guests.iter().partition(|id| node_of_guest(**id) == site.subject);
    if here.is_empty() {
        return Vec::new();
    }
    let mut open_nodes: Vec<&String> = site.nodes.iter().filter(|node| **node != site.subject).collect();
    let mut lines = Vec::new();

    let mut group = vec![here[0]];
    if let Some(partner) = here.get(1).filter(|_| rng.roll_percent(RULE_PERCENT)) {
        lines.push(format!("together pair {} {partner}", here[0]));
        group.push(*partner);
    }

    // The last guest is one of the pair only if there is no third.
    let last = here[here.len() - 1];
    if !elsewhere.is_empty() && rng.roll_percent(RULE_PERCENT) {
        let twin = rng.pick_one(&elsewhere);
        lines.push(format!("apart twins {last} {twin}"));
        if group.contains(&last) {
            open_nodes.retain(|node| **node != node_of_guest(twin));
        }
    }

    let guest = rng.pick_one(&group);
    let target = rng.pick_one(&open_nodes);
    let others: Vec<&String> = site.nodes.iter().filter(|node| **node != site.subject && *node != target).collect();
    let avoided = rng.pick_one(&others);
    let subject = &site.subject;
    let node_rules = [
        format!("prefers home {guest} on {subject}"),
        format!("strict licence {guest} on {subject} {target}"),
        format!("avoids slow {guest} on {avoided}"),
        format!("never old {guest} on {avoided}"),
    ];
    lines.extend(rng.roll_percent(80).then(|| rng.pick_one(&node_rules)));
    lines
}

fn node_of_guest(id: u32) -> String {
    format!("pve{}", id / 100)
}
