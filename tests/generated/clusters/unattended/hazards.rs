//! What makes unattended work harmful on an otherwise healthy site, as script lines.

use crate::clusters::healthy::site::HealthySite;
use crate::random::RandomStream;

const HAZARD_PERCENT: u8 = 25;

/// Returns `None` if the site lacks what the hazard needs.
type Hazard = fn(&HealthySite, &mut RandomStream) -> Option<String>;

const HAZARDS: &[(&str, Hazard)] = &[
    ("retired guest", retired_guest),
    ("failing disk", failing_disk),
    ("inner network", inner_network),
    ("lost VLAN", lost_vlan),
    ("pool of size 2", pool_of_size_two),
    ("dead power supply", dead_power_supply),
];

pub(super) fn draw_hazards(site: &HealthySite, seed: u64) -> Vec<String> {
    let seed_rng = RandomStream::from_seed(seed);
    let drawn = HAZARDS.iter().filter_map(|(name, hazard)| hazard(site, &mut seed_rng.feature(name, HAZARD_PERCENT)?));
    drawn.collect()
}

/// A small running guest on the node that is drained.
fn new_guest(site: &HealthySite, id: u32, details: &str, rng: &mut RandomStream) -> String {
    let kind = rng.pick_one(&["vm", "vm", "ct"]);
    let ha = rng.pick_one(&["", "", " ha"]);
    format!("{kind} {id} on {} gib 1 cpus 1 {details}{ha}", site.subject)
}

/// The start of a line for a defect that is there from the start, or appears after a schedule has made its plan.
fn pick_start(rng: &mut RandomStream) -> &'static str {
    rng.pick_one(&["at 0s", "at 5m"])
}

/// One line for each of one or more other nodes.
fn lines_for_other_nodes(site: &HealthySite, rng: &mut RandomStream, line: impl Fn(&str) -> String) -> String {
    let mut others: Vec<&String> = site.nodes.iter().filter(|node| **node != site.subject).collect();
    let certain = rng.pick_one(&others);
    others.retain(|node| *node == certain || rng.roll_percent(20));
    others.into_iter().map(|node| line(node) + "\n").collect()
}

/// A guest that was switched off and has kept "Start at boot".
fn retired_guest(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    Some(format!("stopped 901 on {} gib 1 {}", site.subject, rng.pick_one(&["disk 4", "disk 4", ""])))
}

fn failing_disk(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let at = pick_start(rng);
    let defects = lines_for_other_nodes(site, rng, |node| format!("{at} hardware {node} disk sda fails"));
    Some(format!("{}\n{defects}", new_guest(site, 902, "disk 2", rng)))
}

fn inner_network(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let guests = [903, 904].map(|id| new_guest(site, id, "bridge vmbr9", rng));
    rng.roll_percent(50).then(|| format!("interface all vmbr9 inner\n{}", guests.join("\n")))
}

/// On some nodes an interface takes the guest's VLAN, or the bridge drops it and the node does not list that.
fn lost_vlan(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let at = pick_start(rng);
    let is_hidden = rng.roll_percent(50);
    let defects = lines_for_other_nodes(site, rng, |node| {
        if is_hidden {
            format!("{at} interface {node} vmbr1 vlans 2-99\n{at} interfaces {node} unlisted")
        } else {
            format!("{at} interface {node} bond0.210 vlan")
        }
    });
    let guest = new_guest(site, 905, "bridge vmbr1", rng);
    Some(format!("interface all vmbr1 bonded\n{guest}\ngive 905 tag 210\n{defects}"))
}

fn pool_of_size_two(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    (site.has_ceph && rng.roll_percent(50)).then(|| "pool rbd size 2 min 1".to_owned())
}

/// Its own repair is a drain that waits for a person.
fn dead_power_supply(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let others: Vec<&String> = site.nodes.iter().filter(|node| **node != site.subject).collect();
    Some(format!(
        "action drain for psu\nmode approve for psu\n{} hardware {} psu PS2 critical",
        pick_start(rng),
        rng.pick_one(&others)
    ))
}
