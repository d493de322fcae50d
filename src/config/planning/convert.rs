//! Converts the offline planner's parsed input file to the planner's types, and reports every inconsistency in it.

use std::collections::HashMap;

use pitlane_planner::instance::{
    PlanKind, PlannerAffinityRule, PlannerGuest, PlannerInstance, PlannerNode, PlannerNodeRole, PlannerParams,
    PlannerStorage,
};

use super::wire::{GuestFile, InstanceFile, NodeFile, NodeStateFile};

/// A mistake in the planner's input file: the dotted key path, and a message that says what to write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InstanceMistake {
    pub path: String,
    pub text: String,
}

/// The upper limit for sizes in MiB. Larger numbers are rejected, because they suggest a wrong unit.
const MIB_MAX: f64 = 1e12;

/// Maps a name to its index in the list.
type IndexByName<'a> = HashMap<&'a str, usize>;

struct NameIndexes<'a> {
    nodes: IndexByName<'a>,
    guests: IndexByName<'a>,
    storages: IndexByName<'a>,
    devices: IndexByName<'a>,
}

/// # Errors
/// Unknown names, invalid sizes and contradictions.
pub(crate) fn convert_instance(file: &InstanceFile) -> Result<PlannerInstance, Vec<InstanceMistake>> {
    let mut mistakes = InstanceMistakes(Vec::new());
    let of_nodes = file.nodes.iter().flat_map(|node| node.devices.keys());
    let of_guests = file.guests.iter().flat_map(|guest| guest.devices.keys());
    let mut devices = IndexByName::new();
    for device in of_nodes.chain(of_guests) {
        let next = devices.len();
        devices.entry(device).or_insert(next);
    }
    let names = NameIndexes {
        nodes: mistakes.index_unique_names("node", file.nodes.iter().map(|node| node.id.as_str())),
        guests: mistakes.index_unique_names("guest", file.guests.iter().map(|guest| guest.id.as_str())),
        storages: file.storages.keys().enumerate().map(|(i, name)| (name.as_str(), i)).collect(),
        devices,
    };
    let mut devices = vec![String::new(); names.devices.len()];
    for (name, at) in &names.devices {
        devices[*at] = (*name).to_owned();
    }
    mistakes.report_parameter_and_node_list_mistakes(file, &names);
    let nodes =
        file.nodes.iter().enumerate().map(|(i, one)| convert_node(i, one, file, &names, &mut mistakes)).collect();
    let guests = file.guests.iter().enumerate().map(|(i, one)| convert_guest(i, one, &names, &mut mistakes)).collect();
    let mut rules = Vec::with_capacity(file.rules.len());
    for (i, rule) in file.rules.iter().enumerate() {
        let guests = rule.guests.iter().enumerate();
        let guests = guests.filter_map(|(j, guest)| {
            mistakes.find_index_or_report(&names.guests, "guest", guest, || format!("rules.{i}.guests.{j}"))
        });
        rules.push(PlannerAffinityRule {
            id: rule.id.clone(),
            kind: rule.kind,
            guests: guests.collect(),
            strict: rule.strict,
        });
    }
    if !mistakes.0.is_empty() {
        return Err(mistakes.0);
    }
    let p = &file.params;
    let storages = file.storages.iter();
    Ok(PlannerInstance {
        id: file.id.clone(),
        kind: file.kind,
        params: PlannerParams {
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
        storages: storages.map(|(name, one)| PlannerStorage { name: name.clone(), shared: one.shared }).collect(),
        devices,
        nodes,
        guests,
        rules,
    })
}

/// The mistakes found so far. The methods take key paths as closures, so that a path is built only when there is a
/// mistake. That saves time in a file with many guests.
struct InstanceMistakes(Vec<InstanceMistake>);

impl InstanceMistakes {
    fn add_mistake(&mut self, path: impl Into<String>, text: impl Into<String>) {
        self.0.push(InstanceMistake { path: path.into(), text: text.into() });
    }

    fn index_unique_names<'a>(&mut self, item_kind: &str, names: impl Iterator<Item = &'a str>) -> IndexByName<'a> {
        let mut indexes = IndexByName::new();
        for (i, name) in names.enumerate() {
            if let Some(first) = indexes.insert(name, i) {
                let text = format!("{item_kind} {name} stands here twice, first as {item_kind}s.{first}");
                self.add_mistake(format!("{item_kind}s.{i}.id"), text);
            }
        }
        indexes
    }

    fn find_index_or_report(
        &mut self,
        indexes: &IndexByName,
        item_kind: &str,
        name: &str,
        path: impl FnOnce() -> String,
    ) -> Option<usize> {
        let found = indexes.get(name).copied();
        if found.is_none() {
            self.add_mistake(path(), format!("there is no {item_kind} {name:?} among {item_kind}s"));
        }
        found
    }

    fn report_number_out_of_range(&mut self, value: f64, must_be_positive: bool, path: impl FnOnce() -> String) {
        if !(0.0..MIB_MAX).contains(&value) || must_be_positive && value == 0.0 {
            let least = if must_be_positive { "more than 0" } else { "0 or more" };
            self.add_mistake(path(), format!("{value} makes no sense here; write {least}"));
        }
    }

    /// Checks that `value` is a whole number of MiB, and converts it.
    fn convert_to_whole_mib_or_report(&mut self, value: f64, path: impl Fn() -> String) -> i64 {
        self.report_number_out_of_range(value, false, &path);
        if value.is_finite() && value.fract() != 0.0 {
            self.add_mistake(path(), format!("{value} is no whole number of MiB"));
        }
        value as i64
    }

    /// Checks the parameters and the lists of nodes to drain or refill.
    fn report_parameter_and_node_list_mistakes(&mut self, file: &InstanceFile, names: &NameIndexes) {
        let p = &file.params;
        for (name, value, positive) in [
            ("setup_s", p.setup_s, false),
            ("restart_s", p.restart_s, false),
            ("cold_s", p.cold_s, false),
            ("offline_s", p.offline_s, false),
            ("stream_mbps", p.stream_mbps, true),
            ("cpu_overcommit", p.cpu_overcommit, true),
        ] {
            self.report_number_out_of_range(value, positive, || format!("params.{name}"));
        }
        for (name, slots) in
            [("slots_out", p.slots_out), ("slots_in", p.slots_in), ("max_parallel", p.max_parallel.unwrap_or(1))]
        {
            if slots == 0 {
                self.add_mistake(format!("params.{name}"), "with 0 nothing would ever move; write 1 or more");
            }
        }
        for (list, nodes) in [("drain", &file.drain), ("returning", &file.returning)] {
            for (i, node) in nodes.iter().enumerate() {
                self.find_index_or_report(&names.nodes, "node", node, || format!("{list}.{i}"));
            }
        }
        match file.kind {
            PlanKind::Drain if file.drain.is_empty() => {
                self.add_mistake("drain", "kind is drain, but no node is named; write for example [\"n01\"]");
            }
            PlanKind::Return if !file.drain.is_empty() => {
                let text = "kind is return: nothing is drained; leave it empty, or write kind: drain";
                self.add_mistake("drain", text);
            }
            _ => {}
        }
    }
}

/// Converts device names to indexes, each with its count.
fn device_indexes_with_counts(
    devices: &std::collections::BTreeMap<String, u32>,
    names: &NameIndexes,
) -> Vec<(usize, i64)> {
    devices.iter().filter_map(|(name, n)| Some((*names.devices.get(name.as_str())?, i64::from(*n)))).collect()
}

fn convert_node(
    node_index: usize,
    node: &NodeFile,
    file: &InstanceFile,
    names: &NameIndexes,
    mistakes: &mut InstanceMistakes,
) -> PlannerNode {
    let path = |key: &str| format!("nodes.{node_index}.{key}");
    let all = mistakes.convert_to_whole_mib_or_report(node.mem_mib, || path("mem_mib"));
    let reserved = mistakes.convert_to_whole_mib_or_report(node.mem_reserved_mib, || path("mem_reserved_mib"));
    if reserved > all {
        mistakes.add_mistake(path("mem_reserved_mib"), format!("{reserved} is more than mem_mib, {all}"));
    }
    mistakes.report_number_out_of_range(node.cpu, false, || path("cpu"));
    mistakes.report_number_out_of_range(node.nic_mbps, true, || path("nic_mbps"));
    let mut storages = Vec::with_capacity(node.storages.len());
    for (name, free) in &node.storages {
        let path = path(&format!("storages.{name}"));
        let Some(at) = mistakes.find_index_or_report(&names.storages, "storage", name, || path.clone()) else {
            continue;
        };
        let shared = file.storages.get(name).is_none_or(|s| s.shared);
        if free.is_none() && !shared {
            let text = format!("storage {name} is local: its free MiB count, write them instead of null");
            mistakes.add_mistake(&path, text);
        }
        // Negative free space is valid: a full thin pool reports it.
        if free.is_some_and(|mib| !mib.is_finite() || mib.abs() >= MIB_MAX) {
            mistakes.add_mistake(&path, "that is no number of MiB");
        }
        storages.push((at, free.map(|mib| mib.floor() as i64)));
    }
    let leaving = file.drain.contains(&node.id);
    if node.state == NodeStateFile::Drain && !leaving {
        mistakes.add_mistake(path("state"), format!("{} is in state drain, but drain does not name it", node.id));
    }
    PlannerNode {
        id: node.id.clone(),
        cores: node.cpu,
        memory: all - reserved,
        nic: node.nic_mbps,
        role: match node.state {
            _ if leaving => PlannerNodeRole::Leaving,
            NodeStateFile::Online => PlannerNodeRole::Open,
            _ => PlannerNodeRole::Closed,
        },
        storages,
        devices: device_indexes_with_counts(&node.devices, names),
    }
}

fn convert_guest(
    guest_index: usize,
    guest: &GuestFile,
    names: &NameIndexes,
    mistakes: &mut InstanceMistakes,
) -> PlannerGuest {
    let path = |key: &str| format!("guests.{guest_index}.{key}");
    let memory = mistakes.convert_to_whole_mib_or_report(guest.mem_mib, || path("mem_mib"));
    mistakes.report_number_out_of_range(guest.mem_used_mib, false, || path("mem_used_mib"));
    mistakes.report_number_out_of_range(guest.dirty_mbps, false, || path("dirty_mbps"));
    let mut disks = Vec::with_capacity(guest.disks.len());
    for (j, (storage, mib)) in guest.disks.iter().enumerate() {
        let mib = mistakes.convert_to_whole_mib_or_report(*mib, || path(&format!("disks.{j}.1")));
        let at = mistakes.find_index_or_report(&names.storages, "storage", storage, || path(&format!("disks.{j}.0")));
        disks.extend(at.map(|at| (at, mib)));
    }
    // An unknown node is reported as a mistake, so its placeholder index 0 is never used.
    let mut find = |name: &str, key: &dyn Fn() -> String| {
        mistakes.find_index_or_report(&names.nodes, "node", name, || path(&key())).unwrap_or_default()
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
    let allowed = list("allowed", &guest.allowed);
    let prefer = list("prefer", &guest.prefer);
    PlannerGuest {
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
        devices: device_indexes_with_counts(&guest.devices, names),
        restarts: allowed.clone(),
        allowed,
        prefer: prefer.unwrap_or_default(),
        home,
    }
}
