//! From the file's words to the planner's nouns. Everything that does not hang together is told, all of it.

use std::collections::HashMap;

use pitlane_planner::instance::{Guest, Instance, Kind, Node, Params, Role, Rule, Storage};

use super::wire::{GuestFile, InstanceFile, NodeFile, NodeStateFile};

/// Something that is wrong: where (a dotted path), and what to write instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wrong {
    pub path: String,
    pub text: String,
}

/// More memory, disk or devices than this is a slip of the unit.
const MIB_MAX: f64 = 1e12;

/// Name → its place in the list.
type Places<'a> = HashMap<&'a str, usize>;

struct Names<'a> {
    nodes: Places<'a>,
    guests: Places<'a>,
    storages: Places<'a>,
    devices: Places<'a>,
}

/// # Errors
/// Names that are not there, sizes that are none, and what contradicts itself.
pub fn instance(file: &InstanceFile) -> Result<Instance, Vec<Wrong>> {
    let mut wrong = Mistakes(Vec::new());
    let of_nodes = file.nodes.iter().flat_map(|node| node.devices.keys());
    let of_guests = file.guests.iter().flat_map(|guest| guest.devices.keys());
    let mut devices = Places::new();
    for device in of_nodes.chain(of_guests) {
        let next = devices.len();
        devices.entry(device).or_insert(next);
    }
    let names = Names {
        nodes: wrong.places("node", file.nodes.iter().map(|node| node.id.as_str())),
        guests: wrong.places("guest", file.guests.iter().map(|guest| guest.id.as_str())),
        storages: file.storages.keys().enumerate().map(|(i, name)| (name.as_str(), i)).collect(),
        devices,
    };
    let mut devices = vec![String::new(); names.devices.len()];
    for (name, at) in &names.devices {
        devices[*at] = (*name).to_owned();
    }
    wrong.request(file, &names);
    let nodes =
        file.nodes.iter().enumerate().map(|(i, one)| node(i, one, file, &names, &mut wrong)).collect();
    let guests = file.guests.iter().enumerate().map(|(i, one)| guest(i, one, &names, &mut wrong)).collect();
    let mut rules = Vec::with_capacity(file.rules.len());
    for (i, rule) in file.rules.iter().enumerate() {
        let guests = rule.guests.iter().enumerate();
        let guests = guests.filter_map(|(j, guest)| {
            wrong.find(&names.guests, "guest", guest, || format!("rules.{i}.guests.{j}"))
        });
        rules.push(Rule {
            id: rule.id.clone(),
            kind: rule.kind,
            guests: guests.collect(),
            strict: rule.strict,
        });
    }
    if !wrong.0.is_empty() {
        return Err(wrong.0);
    }
    let p = &file.params;
    let storages = file.storages.iter();
    Ok(Instance {
        id: file.id.clone(),
        kind: file.kind,
        params: Params {
            cpu_overcommit: p.cpu_overcommit,
            n_plus_one: p.n_plus_one,
            slots_out: p.slots_out as usize,
            slots_in: p.slots_in as usize,
            max_parallel: p.max_parallel.map(|n| n as usize),
            stream: p.stream_mbps,
            setup: p.setup_s,
            restart: p.restart_s,
            cold: p.cold_s,
            offline: p.offline_s,
            disk_slower: 1.0,
        },
        storages: storages.map(|(name, one)| Storage { name: name.clone(), shared: one.shared }).collect(),
        devices,
        nodes,
        guests,
        rules,
    })
}

/// What is wrong so far. Paths are made only when they are needed: there are many guests.
struct Mistakes(Vec<Wrong>);

impl Mistakes {
    fn tell(&mut self, path: impl Into<String>, text: impl Into<String>) {
        self.0.push(Wrong { path: path.into(), text: text.into() });
    }

    fn places<'a>(&mut self, what: &str, names: impl Iterator<Item = &'a str>) -> Places<'a> {
        let mut places = Places::new();
        for (i, name) in names.enumerate() {
            if let Some(first) = places.insert(name, i) {
                let text = format!("{what} {name} stands here twice, first as {what}s.{first}");
                self.tell(format!("{what}s.{i}.id"), text);
            }
        }
        places
    }

    fn find(
        &mut self,
        places: &Places,
        what: &str,
        name: &str,
        path: impl FnOnce() -> String,
    ) -> Option<usize> {
        let found = places.get(name).copied();
        if found.is_none() {
            self.tell(path(), format!("there is no {what} {name:?} among {what}s"));
        }
        found
    }

    fn number(&mut self, value: f64, positive: bool, path: impl FnOnce() -> String) {
        if !(0.0..MIB_MAX).contains(&value) || positive && value == 0.0 {
            let least = if positive { "more than 0" } else { "0 or more" };
            self.tell(path(), format!("{value} makes no sense here; write {least}"));
        }
    }

    /// MiB, whole ones.
    fn mib(&mut self, value: f64, path: impl Fn() -> String) -> i64 {
        self.number(value, false, &path);
        if value.is_finite() && value.fract() != 0.0 {
            self.tell(path(), format!("{value} is no whole number of MiB"));
        }
        value as i64
    }

    /// What is asked for as a whole.
    fn request(&mut self, file: &InstanceFile, names: &Names) {
        let p = &file.params;
        for (name, value, positive) in [
            ("setup_s", p.setup_s, false),
            ("restart_s", p.restart_s, false),
            ("cold_s", p.cold_s, false),
            ("offline_s", p.offline_s, false),
            ("stream_mbps", p.stream_mbps, true),
            ("cpu_overcommit", p.cpu_overcommit, true),
        ] {
            self.number(value, positive, || format!("params.{name}"));
        }
        for (name, slots) in [
            ("slots_out", p.slots_out),
            ("slots_in", p.slots_in),
            ("max_parallel", p.max_parallel.unwrap_or(1)),
        ] {
            if slots == 0 {
                self.tell(format!("params.{name}"), "with 0 nothing would ever move; write 1 or more");
            }
        }
        for (list, nodes) in [("drain", &file.drain), ("returning", &file.returning)] {
            for (i, node) in nodes.iter().enumerate() {
                self.find(&names.nodes, "node", node, || format!("{list}.{i}"));
            }
        }
        match file.kind {
            Kind::Drain if file.drain.is_empty() => {
                self.tell("drain", "kind is drain, but no node is named; write for example [\"n01\"]");
            }
            Kind::Return if !file.drain.is_empty() => {
                let text = "kind is return: nothing is drained; leave it empty, or write kind: drain";
                self.tell("drain", text);
            }
            _ => {}
        }
    }
}

/// Devices by their places, with how many there are.
fn counted(devices: &std::collections::BTreeMap<String, u32>, names: &Names) -> Vec<(usize, i64)> {
    devices.iter().filter_map(|(name, n)| Some((*names.devices.get(name.as_str())?, i64::from(*n)))).collect()
}

fn node(i: usize, node: &NodeFile, file: &InstanceFile, names: &Names, wrong: &mut Mistakes) -> Node {
    let path = |key: &str| format!("nodes.{i}.{key}");
    let all = wrong.mib(node.mem_mib, || path("mem_mib"));
    let reserved = wrong.mib(node.mem_reserved_mib, || path("mem_reserved_mib"));
    if reserved > all {
        wrong.tell(path("mem_reserved_mib"), format!("{reserved} is more than mem_mib, {all}"));
    }
    wrong.number(node.cpu, false, || path("cpu"));
    wrong.number(node.nic_mbps, true, || path("nic_mbps"));
    let mut storages = Vec::with_capacity(node.storages.len());
    for (name, free) in &node.storages {
        let path = path(&format!("storages.{name}"));
        let Some(at) = wrong.find(&names.storages, "storage", name, || path.clone()) else { continue };
        let shared = file.storages.get(name).is_none_or(|s| s.shared);
        if free.is_none() && !shared {
            let text = format!("storage {name} is local: its free MiB count, write them instead of null");
            wrong.tell(&path, text);
        }
        // Free space is what is there, below nothing included: a full thin pool shows such numbers.
        if free.is_some_and(|mib| !mib.is_finite() || mib.abs() >= MIB_MAX) {
            wrong.tell(&path, "that is no number of MiB");
        }
        storages.push((at, free.map(|mib| mib.floor() as i64)));
    }
    let leaving = file.drain.contains(&node.id);
    if node.state == NodeStateFile::Drain && !leaving {
        wrong.tell(path("state"), format!("{} is in state drain, but drain does not name it", node.id));
    }
    Node {
        id: node.id.clone(),
        cores: node.cpu,
        memory: all - reserved,
        nic: node.nic_mbps,
        role: match node.state {
            _ if leaving => Role::Leaving,
            NodeStateFile::Online => Role::Open,
            _ => Role::Closed,
        },
        storages,
        devices: counted(&node.devices, names),
    }
}

fn guest(i: usize, guest: &GuestFile, names: &Names, wrong: &mut Mistakes) -> Guest {
    let path = |key: &str| format!("guests.{i}.{key}");
    let memory = wrong.mib(guest.mem_mib, || path("mem_mib"));
    wrong.number(guest.mem_used_mib, false, || path("mem_used_mib"));
    wrong.number(guest.dirty_mbps, false, || path("dirty_mbps"));
    let mut disks = Vec::with_capacity(guest.disks.len());
    for (j, (storage, mib)) in guest.disks.iter().enumerate() {
        let mib = wrong.mib(*mib, || path(&format!("disks.{j}.1")));
        let at = wrong.find(&names.storages, "storage", storage, || path(&format!("disks.{j}.0")));
        disks.extend(at.map(|at| (at, mib)));
    }
    // One that is not there was told; nobody reads its place.
    let mut find = |name: &str, key: &dyn Fn() -> String| {
        wrong.find(&names.nodes, "node", name, || path(&key())).unwrap_or_default()
    };
    let node = find(&guest.node, &|| "node".to_owned());
    let home = guest.home.as_ref().map(|home| find(home, &|| "home".to_owned()));
    let mut list = |key: &str, nodes: &Option<Vec<String>>| -> Option<Vec<usize>> {
        let nodes = nodes.as_ref()?.iter().enumerate();
        let mut found: Vec<usize> = nodes.map(|(j, node)| find(node, &|| format!("{key}.{j}"))).collect();
        found.sort_unstable();
        found.dedup();
        Some(found)
    };
    let (allowed, prefer) = (list("allowed", &guest.allowed), list("prefer", &guest.prefer));
    Guest {
        id: guest.id.clone(),
        node,
        running: guest.running,
        cpus: guest.cpu,
        memory,
        used: guest.mem_used_mib,
        dirty: guest.dirty_mbps,
        way: guest.migrate,
        may_stop: guest.may_stop,
        ha: guest.ha,
        disks,
        devices: counted(&guest.devices, names),
        restarts: allowed.clone(),
        allowed,
        prefer: prefer.unwrap_or_default(),
        home,
    }
}
