//! Draws a healthy cluster, small or large and idle or full, whose guests fit without any one node.

use super::super::cluster::GeneratedCluster;
use super::Work;
use super::events::HARMLESS_EVENTS;
use super::ha_rules::draw_ha_rules;
use crate::random::RandomStream;

/// What the system, pitlane's default reserve and an uneven packing take of each node's memory.
const UNUSABLE_GIB: u64 = 10;
const GUESTS_PER_NODE_MAX: u64 = 8;
const EVENT_PERCENT: u8 = 25;

pub(crate) struct HealthySite {
    pub(super) work: Work,
    pub nodes: Vec<String>,
    /// The node that is drained, is updated or dies.
    pub subject: String,
    pub has_ceph: bool,
    /// The VMs on the subject.
    pub vms: Vec<u32>,
    pub ha_guests: Vec<u32>,
}

pub(super) fn draw_healthy_cluster(seed: u64) -> GeneratedCluster {
    draw_site_and_cluster(seed, Work::of_seed(seed)).1
}

/// The seed's healthy cluster, in which some VMs fail at or after one of their moves.
pub(super) fn draw_cluster_with_failing_guests(seed: u64) -> GeneratedCluster {
    let (site, mut cluster) = draw_site_and_cluster(seed, Work::of_seed(seed));
    let mut rng = RandomStream::from_seed(seed).stream("failing guests");
    for id in site.vms.iter().take(2) {
        let nth = 1 + rng.next_below(2);
        let delay = rng.pick_one(&[0, 1, 4, 15, 75, 130, 450]);
        let mishap = rng.pick_one(&["crashes", "hangs", "panics"]);
        cluster
            .lines
            .push(format!("at 0s guest {id} has heartbeat\nat 1s guest {id} after move {nth} by {delay}s {mishap}"));
    }
    cluster
}

pub(in crate::clusters) fn draw_site_and_cluster(seed: u64, work: Work) -> (HealthySite, GeneratedCluster) {
    let seed_rng = RandomStream::from_seed(seed);
    let mut rng = seed_rng.stream("healthy site");
    let count = rng.pick_one(&[3, 3, 4, 5, 6]);
    let node_gib = rng.pick_one(&[32, 64]);
    let threads = rng.pick_one(&[4, 16]);
    let nodes: Vec<String> = (1..=count).map(|number| format!("pve{number}")).collect();
    let subject = rng.pick_one(&nodes);
    let has_ceph = rng.roll_percent(50);
    let mut site = HealthySite { work, nodes, subject, has_ceph, vms: Vec::new(), ha_guests: Vec::new() };

    let mut header = format!("nodes {count} gib {node_gib}\nchannels pager ops\nsoak 10s\nbmc\nmonitor proxmox bmc\n");
    header += if has_ceph { "ceph 2\n" } else { "" };
    header += match site.work {
        Work::Drain => "",
        Work::Update => "rounds\nsystem all offers kernel 7.0.14-2-pve\n",
        Work::Recovery => "recovery rate pbs 100\nrestore-script\n",
    };
    header.extend(site.nodes.iter().map(|node| format!("node {node} threads {threads}\n")));
    let share_gib = (node_gib - UNUSABLE_GIB) * (count - 1) / count;
    let mut lines = site.draw_guests(share_gib, threads, &mut rng);
    lines.extend(draw_ha_rules(&site, &mut seed_rng.stream("HA rules")));
    for (name, event) in HARMLESS_EVENTS {
        lines.extend(seed_rng.feature(name, EVENT_PERCENT).and_then(|mut stream| event(&site, &mut stream)));
    }
    let cluster = GeneratedCluster::from_lines(header, lines, &site.subject);
    (site, cluster)
}

impl HealthySite {
    /// Each node's guests have at most `share_gib`. HA ignores memory, so a site that uses it keeps half of that free.
    fn draw_guests(&mut self, share_gib: u64, threads: u64, rng: &mut RandomStream) -> Vec<String> {
        let uses_ha = rng.roll_percent(40);
        let used_gib = if uses_ha { share_gib / 2 } else { share_gib };
        let guest_count = rng.pick_one(&[2, 4, GUESTS_PER_NODE_MAX]).min(used_gib);
        let guest_gib = (used_gib / guest_count).min(4);
        let container_percent = rng.pick_one(&[0, 30, 90]);
        let mut lines = Vec::new();
        for (number, node) in (1..).zip(&self.nodes) {
            for id in (1..=guest_count as u32).map(|nth| number * 100 + nth) {
                let is_vm = !rng.roll_percent(container_percent);
                // Proxmox lists a container without a limit with all threads of its node.
                let cpus = if is_vm { 2 } else { rng.pick_one(&[2, threads]) };
                let has_ha = uses_ha && rng.roll_percent(60);
                let needs_restore = !has_ha && self.work == Work::Recovery && rng.roll_percent(40);
                let kind = if is_vm { "vm" } else { "ct" };
                let extra = match (has_ha, needs_restore) {
                    (true, _) => " ha",
                    (false, true) => " disk 8",
                    (false, false) => "",
                };
                lines.push(format!("{kind} {id} on {node} gib {guest_gib} cpus {cpus}{extra}"));
                self.vms.extend((is_vm && *node == self.subject).then_some(id));
                self.ha_guests.extend(has_ha.then_some(id));
            }
        }
        lines
    }
}
