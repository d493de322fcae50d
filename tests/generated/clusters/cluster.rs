//! A cluster from a seed, as the setting of a story script.

use pitlane::model::ids::NodeName;
use pitlane::model::rules::Rules;
use pitlane::sim::World;
use pitlane::sim::world::Chance;
use pitlane::sim::world::served_storage::Provider;

use super::features::FEATURES;
use crate::stories::{script, setting::setting};

/// How often a feature is drawn again when its lines do not fit the cluster.
const DRAWS_PER_FEATURE: usize = 3;

#[derive(Clone, Debug)]
pub struct Cluster {
    /// Lines that every trial needs.
    header: String,
    /// Guests and features.
    pub lines: Vec<String>,
    /// The node that leaves or dies.
    pub subject: NodeName,
}

/// Random choices among the nodes and guests of one cluster.
pub struct Dice {
    chance: Chance,
    pub nodes: Vec<String>,
    pub subject: String,
    /// Running guests of the subject.
    pub guests: Vec<GuestDraft>,
}

#[derive(Clone, Copy)]
pub struct GuestDraft {
    pub id: u32,
    pub is_vm: bool,
    pub has_ha: bool,
}

impl Cluster {
    pub fn generate(seed: u64) -> Self {
        let mut dice =
            Dice { chance: Chance::new(seed), nodes: Vec::new(), subject: String::new(), guests: Vec::new() };
        let count = dice.pick(&[2, 3, 3, 3, 3, 4, 4, 5, 6, 7, 8]);
        dice.nodes = (1..=count).map(|number| format!("pve{number}")).collect();
        dice.subject = dice.pick(&dice.nodes.clone());
        let header = format!("nodes {count} gib 64\nchannels pager ops\nsoak 10s\n");
        let mut cluster = Self { header, lines: Vec::new(), subject: dice.subject.as_str().into() };
        for (number, node) in (1..).zip(dice.nodes.clone()) {
            let is_subject = node == dice.subject;
            let guests = if is_subject { dice.pick(&[1, 2, 3, 4]) } else { dice.pick(&[0, 1, 1, 2]) };
            for id in (1..=guests).map(|nth| number * 100 + nth) {
                let guest = GuestDraft { id, is_vm: dice.percent(75), has_ha: dice.percent(30) };
                let (kind, ha) =
                    (if guest.is_vm { "vm" } else { "ct" }, if guest.has_ha { " ha" } else { "" });
                cluster.lines.push(format!("{kind} {id} on {node} gib {}{ha}", dice.pick(&[2, 4, 8, 14])));
                dice.guests.extend(is_subject.then_some(guest));
            }
        }
        // Few features at a time: with all of them every verdict would be a NO.
        let percent = dice.pick(&[5, 10, 20]);
        for feature in FEATURES {
            if dice.percent(percent) {
                let mut draws = (0..DRAWS_PER_FEATURE).filter_map(|_| feature(&mut dice));
                cluster = draws.find_map(|lines| cluster.with(&lines)).unwrap_or(cluster);
            }
        }
        if count == 2 && dice.percent(60) {
            cluster.lines.push("qdevice 1".to_owned());
        }
        cluster
    }

    /// The setting of its story.
    pub fn text(&self) -> String {
        format!("{}{}\n", self.header, self.lines.join("\n"))
    }

    /// `None`: what remains could not exist.
    pub fn without(&self, line: usize) -> Option<Self> {
        let mut smaller = self.clone();
        smaller.lines.remove(line);
        smaller.build().is_ok_and(|(world, rules)| could_exist(&world, &rules)).then_some(smaller)
    }

    fn with(&self, lines: &str) -> Option<Self> {
        let mut larger = self.clone();
        larger.lines.extend(lines.lines().map(str::to_owned));
        let (world, rules) = larger.build().unwrap_or_else(|why| panic!("{why}\n{}", larger.text()));
        could_exist(&world, &rules).then_some(larger)
    }

    fn build(&self) -> Result<(World, Rules), String> {
        setting(&script::parse(&self.text())?)
    }
}

/// Every guest could have been started where it is, HA would leave it there, and the configuration tells the truth.
fn could_exist(world: &World, rules: &Rules) -> bool {
    let has_memory = world.nodes.iter().all(|(name, node)| {
        world.memory_needed(name) + node.host_memory.cache <= node.memory
            && rules.packing.reclaimable_memory <= node.host_memory.cache
    });
    let has_servers = world.served.storages.values().all(|storage| match storage.provider {
        Provider::Guest(id) => {
            world.guests.contains_key(&id) && world.served.guest_addresses.contains_key(&id)
        }
        _ => true,
    });
    let has_ha = |id| world.ha.manages(id);
    has_memory
        && has_servers
        && world.ha.node_rules.iter().flat_map(|rule| &rule.guests).all(|id| has_ha(*id))
        && world.ha.guest_rules.iter().flat_map(|rule| &rule.guests).all(|id| has_ha(*id))
        && world.guests.iter().all(|(id, guest)| {
            let revisions = &world.nodes[&guest.node].machine.revisions;
            world.start_refusal(*id, &guest.node).is_none()
                && guest.memory_used <= guest.memory
                && guest.machine.as_ref().is_none_or(|machine| revisions.contains(machine))
                && (!has_ha(*id) || world.ha.candidates(*id).contains(&guest.node))
        })
}

impl Dice {
    pub fn pick<T: Clone>(&mut self, among: &[T]) -> T {
        among[self.chance.below(among.len() as u64) as usize].clone()
    }

    pub fn percent(&mut self, share: u8) -> bool {
        self.chance.percent(share)
    }

    /// A guest of the subject, if one is like this.
    pub fn guest(&mut self, is_wanted: impl Fn(&GuestDraft) -> bool) -> Option<u32> {
        let ids: Vec<u32> =
            self.guests.iter().filter(|guest| is_wanted(guest)).map(|guest| guest.id).collect();
        (!ids.is_empty()).then(|| self.pick(&ids))
    }

    pub fn any_guest(&mut self) -> Option<u32> {
        self.guest(|_| true)
    }

    pub fn vm(&mut self) -> Option<u32> {
        self.guest(|guest| guest.is_vm)
    }

    /// None, some or all of the other nodes.
    pub fn others(&mut self) -> Vec<String> {
        let percent = self.pick(&[30, 60, 100]);
        let mut nodes = self.nodes.clone();
        nodes.retain(|node| *node != self.subject && self.percent(percent));
        nodes
    }

    /// The subject and [`Dice::others`], as words.
    pub fn subject_and_others(&mut self) -> String {
        let others = self.others();
        std::iter::once(self.subject.clone()).chain(others).collect::<Vec<_>>().join(" ")
    }

    /// Lines for each of [`Dice::others`].
    pub fn for_others(&mut self, lines: impl Fn(&mut Self, &str) -> String) -> String {
        self.others().iter().map(|node| lines(self, node) + "\n").collect()
    }
}
