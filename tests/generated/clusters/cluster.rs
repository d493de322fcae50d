//! Generates a cluster from a seed, in the form of a story script's setup lines.

use std::fmt::Debug;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::Rules;
use pitlane_sim::SimCluster;
use pitlane_sim::world::served_storage::SimStorageProvider;

use super::features::{ClusterFeature, FEATURES};
use crate::random::RandomStream;
use pitlane_stories::{script, setup::build_cluster_and_rules};

/// How often a feature is drawn again when its lines do not fit the cluster.
const DRAWS_PER_FEATURE: usize = 3;
const GUEST_SIZES_GIB: &[u64] = &[2, 4, 8, 14];

#[derive(Clone, Debug)]
pub(crate) struct GeneratedCluster {
    /// Lines that every trial needs.
    header: String,
    /// The script lines for guests and features, which minimization may remove.
    pub lines: Vec<String>,
    /// The node that is drained or dies.
    pub subject: NodeName,
}

/// Random choices among the nodes and guests of one cluster.
pub(crate) struct ClusterRng {
    rng: RandomStream,
    pub nodes: Vec<String>,
    pub subject: String,
    /// The running guests on the `subject` node.
    pub guests: Vec<GuestDraft>,
}

#[derive(Clone, Copy)]
pub(crate) struct GuestDraft {
    pub id: u32,
    pub is_vm: bool,
    pub has_ha: bool,
}

impl GeneratedCluster {
    pub(crate) fn from_seed(seed: u64) -> Self {
        Self::draw(&RandomStream::from_seed(seed), FEATURES)
    }

    pub(super) fn from_lines(header: String, lines: Vec<String>, subject: &str) -> Self {
        Self { header, lines, subject: subject.into() }
    }

    pub(crate) fn draw(seed_rng: &RandomStream, features: &[ClusterFeature]) -> Self {
        let (mut cluster, mut rng) = Self::draw_nodes_and_guests(seed_rng, GUEST_SIZES_GIB);
        // Use only a few features per cluster; with all of them, every verdict would be NO.
        let percent = seed_rng.stream("share of features").pick_one(&[5, 10, 20]);
        for (name, feature) in features {
            let Some(stream) = seed_rng.feature(name, percent) else { continue };
            rng.rng = stream;
            let mut draws = (0..DRAWS_PER_FEATURE).filter_map(|_| feature(&mut rng));
            cluster = draws.find_map(|lines| cluster.with_lines(&lines)).unwrap_or(cluster);
        }
        if rng.nodes.len() == 2
            && let Some(mut stream) = seed_rng.feature("qdevice", 60)
        {
            cluster.lines.push("qdevice 1".to_owned());
            if stream.roll_percent(20) {
                cluster.lines.push(format!("qdevice client {} stops", stream.pick_one(&rng.nodes)));
            }
        }
        cluster
    }

    /// The seed's cluster, with pitlane on the `subject` node or in one of its guests.
    pub(crate) fn with_pitlane_inside(seed: u64) -> Self {
        let (_, mut rng) = Self::draw_nodes_and_guests(&RandomStream::from_seed(seed), GUEST_SIZES_GIB);
        let place = match rng.pick_guest() {
            Some(guest) if rng.roll_percent(80) => format!("guest {guest}"),
            _ => format!("node {}", rng.subject),
        };

        let mut cluster = Self::from_seed(seed);
        cluster.lines.push(format!("self {place}"));
        cluster
    }

    /// A cluster that can always be drained: it keeps its quorum, and any node has room for all guests that move.
    pub(crate) fn without_obstacles(seed: u64) -> Self {
        let (mut cluster, rng) = Self::draw_nodes_and_guests(&RandomStream::from_seed(seed), &[2, 4, 8]);
        if rng.nodes.len() == 2 {
            cluster.lines.push("qdevice 1".to_owned());
        }
        cluster
    }

    fn draw_nodes_and_guests(seed_rng: &RandomStream, guest_sizes_gib: &[u64]) -> (Self, ClusterRng) {
        let mut rng = seed_rng.stream("nodes and guests");
        let count = rng.pick_one(&[2, 3, 3, 3, 3, 4, 4, 5, 6, 7, 8]);
        let nodes: Vec<String> = (1..=count).map(|number| format!("pve{number}")).collect();
        let subject = rng.pick_one(&nodes);
        let header = format!("nodes {count} gib 64\nchannels pager ops\nsoak 10s\n");
        let mut cluster = Self { header, lines: Vec::new(), subject: subject.as_str().into() };
        let mut guests = Vec::new();
        for (number, node) in (1..).zip(&nodes) {
            let is_subject = *node == subject;
            let guest_count = if is_subject { rng.pick_one(&[1, 2, 3, 4]) } else { rng.pick_one(&[0, 1, 1, 2]) };
            for id in (1..=guest_count).map(|nth| number * 100 + nth) {
                let guest = GuestDraft { id, is_vm: rng.roll_percent(75), has_ha: rng.roll_percent(30) };
                let kind = if guest.is_vm { "vm" } else { "ct" };
                let ha = if guest.has_ha { " ha" } else { "" };
                cluster.lines.push(format!("{kind} {id} on {node} gib {}{ha}", rng.pick_one(guest_sizes_gib)));
                guests.extend(is_subject.then_some(guest));
            }
        }
        (cluster, ClusterRng { rng, nodes, subject, guests })
    }

    pub(crate) fn to_script(&self) -> String {
        format!("{}{}\n", self.header, self.lines.join("\n"))
    }

    /// This cluster without one script line, or `None` if the result could not exist.
    pub(crate) fn without_line(&self, line: usize) -> Option<Self> {
        let mut smaller = self.clone();
        smaller.lines.remove(line);
        // The builder panics if a line names something that the removed line defined.
        let built = std::panic::catch_unwind(|| smaller.build_simulation()).ok()?;
        built.is_ok_and(|(world, rules)| could_exist(&world, &rules)).then_some(smaller)
    }

    pub(crate) fn with_lines(&self, lines: &str) -> Option<Self> {
        let mut larger = self.clone();
        larger.lines.extend(lines.lines().map(str::to_owned));
        let (world, rules) = larger.build_simulation().unwrap_or_else(|why| panic!("{why}\n{}", larger.to_script()));
        could_exist(&world, &rules).then_some(larger)
    }

    pub(crate) fn build_simulation(&self) -> Result<(SimCluster, Rules), String> {
        build_cluster_and_rules(&script::parse_story_script(&self.to_script())?)
    }
}

/// Whether every guest could have been started on its node, HA would leave it there, and the configuration matches the
/// cluster.
fn could_exist(world: &SimCluster, rules: &Rules) -> bool {
    let has_memory = world.nodes.iter().all(|(name, node)| {
        world.node_memory_needed_bytes(name) + node.host_memory.cache <= node.memory
            && rules.packing.reclaimable_memory <= node.host_memory.cache
    });
    let has_servers = world.served.storages.values().all(|storage| match storage.provider {
        SimStorageProvider::Guest(id) => {
            world.guests.contains_key(&id) && world.served.guest_addresses.contains_key(&id)
        }
        _ => true,
    });
    let has_ha = |id| world.ha.is_managed(id);
    has_memory
        && has_servers
        && world.ha.node_rules.iter().flat_map(|rule| &rule.guests).all(|id| has_ha(*id))
        && world.ha.avoid_rules.iter().flat_map(|rule| &rule.guests).all(|id| has_ha(*id))
        && world.ha.guest_rules.iter().flat_map(|rule| &rule.guests).all(|id| has_ha(*id))
        && world.guests.iter().all(|(id, guest)| {
            let revisions = &world.nodes[&guest.node].machine.revisions;
            world.guest_start_refusal_message(*id, &guest.node).is_none()
                && !world.is_guest_cut_off_on(*id, &guest.node)
                && (!has_ha(*id) || !world.ha.nodes[&guest.node].has_never_reported)
                && guest.memory_used <= guest.memory
                && guest.machine.as_ref().is_none_or(|machine| revisions.contains(machine))
                && (!has_ha(*id) || world.ha.candidate_nodes(*id).contains(&guest.node))
        })
}

impl ClusterRng {
    pub(crate) fn pick_one<T: Clone + Debug>(&mut self, among: &[T]) -> T {
        self.rng.pick_one(among)
    }

    pub(crate) fn roll_percent(&mut self, share: u8) -> bool {
        self.rng.roll_percent(share)
    }

    /// Picks a guest on the `subject` node that satisfies the predicate.
    pub(crate) fn pick_guest_where(&mut self, is_wanted: impl Fn(&GuestDraft) -> bool) -> Option<u32> {
        let ids: Vec<u32> = self.guests.iter().filter(|guest| is_wanted(guest)).map(|guest| guest.id).collect();
        (!ids.is_empty()).then(|| self.pick_one(&ids))
    }

    pub(crate) fn pick_guest(&mut self) -> Option<u32> {
        self.pick_guest_where(|_| true)
    }

    pub(crate) fn pick_vm(&mut self) -> Option<u32> {
        self.pick_guest_where(|guest| guest.is_vm)
    }

    /// Picks a random subset of the nodes other than `subject`; it may be empty.
    pub(crate) fn pick_other_nodes(&mut self) -> Vec<String> {
        let percent = self.pick_one(&[30, 60, 100]);
        let mut nodes = self.nodes.clone();
        nodes.retain(|node| *node != self.subject && self.roll_percent(percent));
        nodes
    }

    /// The `subject` node and a random subset of the others, separated by spaces.
    pub(crate) fn subject_and_others(&mut self) -> String {
        let others = self.pick_other_nodes();
        std::iter::once(self.subject.clone()).chain(others).collect::<Vec<_>>().join(" ")
    }

    /// Concatenates the script lines that `lines` returns for a random subset of the other nodes.
    pub(crate) fn lines_for_other_nodes(&mut self, lines: impl Fn(&mut Self, &str) -> String) -> String {
        self.pick_other_nodes().iter().map(|node| lines(self, node) + "\n").collect()
    }
}
