//! Properties of every plan, tested on small clusters that can be worked out by hand and on random ones.

mod by_hand;
mod free_slots;
mod plan_check;
mod random;
mod room;

use super::instance::{
    PlanKind, PlannerAffinityKind, PlannerAffinityRule, PlannerGuest, PlannerInstance, PlannerMoveMethod,
    PlannerNPlusOne, PlannerNode, PlannerNodeRole, PlannerParams, PlannerStorage,
};
use super::{PlannerOptions, SearchEffort};

/// Default options with the short search.
pub(crate) fn quick_options() -> PlannerOptions {
    PlannerOptions { effort: SearchEffort::Quick, ..PlannerOptions::default() }
}

/// A guest with `memory` MiB that migrates live and does not write to its memory.
pub(crate) fn live_guest(id: &str, node: usize, memory: i64) -> PlannerGuest {
    PlannerGuest {
        id: id.to_owned(),
        node,
        running: true,
        cpus: 2,
        memory,
        used: memory as f64,
        dirty: 0.0,
        way: PlannerMoveMethod::Live,
        may_stop: false,
        ha: true,
        disks: vec![(0, 1000)],
        devices: Vec::new(),
        allowed: None,
        restarts: None,
        prefer: Vec::new(),
        home: None,
    }
}

pub(crate) fn strict_rule(kind: PlannerAffinityKind, guests: &[usize]) -> PlannerAffinityRule {
    PlannerAffinityRule { id: "r".into(), kind, guests: guests.to_vec(), strict: true }
}

/// Returns a cluster whose nodes have 100 000 MiB and 10 Gbit/s. The first node is to be drained.
pub(crate) fn test_instance(node_count: usize, guests: Vec<PlannerGuest>) -> PlannerInstance {
    let node = |at: usize| PlannerNode {
        id: format!("n{at:02}"),
        cores: 32.0,
        memory: 100_000,
        nic: 10_000.0,
        role: if at == 0 { PlannerNodeRole::Leaving } else { PlannerNodeRole::Open },
        storages: vec![(0, None), (1, Some(100_000))],
        devices: Vec::new(),
    };
    PlannerInstance {
        id: "t".into(),
        kind: PlanKind::Drain,
        params: PlannerParams {
            cpu_overcommit: 4.0,
            n_plus_one: PlannerNPlusOne::Off,
            slots_out: 4,
            slots_in: 4,
            max_parallel: None,
            stream: 8000.0,
            setup: 3.0,
            restart: 12.0,
            cold: 45.0,
            offline: 2.0,
            disk_slower: 1.0,
        },
        storages: vec![
            PlannerStorage { name: "ceph".into(), shared: true },
            PlannerStorage { name: "local".into(), shared: false },
        ],
        devices: Vec::new(),
        nodes: (0..node_count).map(node).collect(),
        guests,
        rules: Vec::new(),
    }
}
