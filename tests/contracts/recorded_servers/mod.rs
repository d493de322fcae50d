//! The recordings of `tests/data/servers`, and the faults that must follow from them. `monitor.rs` holds the built-in
//! monitor against this table, and `tests/contracts/real/recorded_servers.rs` the shipped rules.

mod monitor;

use std::collections::BTreeMap;
use std::path::Path;

/// Faults as their class and their part.
pub(super) type Faults = &'static [(&'static str, &'static str)];

/// A server that is in one state when it is first seen, and then in another.
#[derive(Debug)]
pub(super) struct ServerChange {
    pub server: &'static str,
    pub states: [&'static str; 2],
    pub by_rules: Faults,
    pub by_monitor: Faults,
}

const fn same(server: &'static str, states: [&'static str; 2], faults: Faults) -> ServerChange {
    ServerChange { server, states, by_rules: faults, by_monitor: faults }
}

const fn breaks(server: &'static str, state: &'static str, faults: Faults) -> ServerChange {
    same(server, ["healthy", state], faults)
}

const fn stays(server: &'static str, state: &'static str, faults: Faults) -> ServerChange {
    same(server, [state, state], faults)
}

impl ServerChange {
    const fn but_monitor_gives(self, by_monitor: Faults) -> Self {
        Self { by_monitor, ..self }
    }
}

pub(super) const CHANGES: &[ServerChange] = &[
    stays("dell", "healthy", &[]),
    stays("dell", "one-supply", &[]),
    breaks("dell", "off", &[]),
    breaks("dell", "dead-fan", &[("fan", "Fan2")]),
    breaks("dell", "failed-supply", &[("psu", "Status")]),
    breaks("dell", "hot-processor", &[("temperature", "Temp")]),
    breaks("dell", "warm-room", &[("temperature", "Inlet Temp")]),
    breaks("dell", "memory-warning", &[("ecc-correctable", "DIMM A1")]),
    breaks("dell", "memory-failure", &[("ecc", "DIMM A1")]),
    stays("hpe", "healthy", &[]),
    stays("hpe", "one-supply", &[]),
    stays("hpe", "dead-fan", &[("fan", "Fan 2")]),
    breaks("hpe", "off", &[]),
    breaks("hpe", "dead-fan", &[("fan", "Fan 2")]),
    breaks("hpe", "degraded-fan", &[("fan", "Fan 2")]),
    breaks("hpe", "failed-supply", &[("psu", "Power Supply 1")]),
    breaks("hpe", "hot-processor", &[("temperature", "02-CPU 1")]),
    breaks("hpe", "memory-warning", &[("ecc-correctable", "Memory Status")]),
    breaks("hpe", "memory-failure", &[("ecc", "Memory Status")]),
    stays("hpe-gen8", "healthy", &[]),
    breaks("hpe-gen8", "dead-fan", &[("fan", "Fan 2")]),
    breaks("hpe-gen8", "failed-supply", &[("psu", "Power Supply 1")]),
    breaks("hpe-gen8", "hot-processor", &[("temperature", "02-CPU 1")]),
    breaks("hpe-gen8", "memory-warning", &[("ecc-correctable", "Memory Status")]),
    breaks("hpe-gen8", "memory-failure", &[("ecc", "Memory Status")]),
    stays("supermicro", "healthy", &[]),
    stays("supermicro", "one-supply", &[]),
    breaks("supermicro", "off", &[]),
    breaks("supermicro", "dead-fan", &[("fan", "FAN2")]),
    breaks("supermicro", "failed-supply", &[("psu", "PS1 Status")]),
    breaks("supermicro", "hot-processor", &[("temperature", "CPU1 Temp")]),
    // The rules read the kernel's counter of a memory controller, and the monitor a log entry that names no sensor.
    breaks("supermicro", "memory-warning", &[("ecc-correctable", "0")]).but_monitor_gives(&[("ecc-correctable", "")]),
    breaks("supermicro", "memory-failure", &[("ecc", "0")]).but_monitor_gives(&[("ecc", "")]),
    // A fan that was dead from the start looks like an empty bay, unless a sensor tells its presence. The rules believe a
    // tachometer even so.
    stays("hpe-gen8", "dead-fan", &[]),
    stays("dell", "dead-fan", &[("fan", "Fan2")]).but_monitor_gives(&[]),
    // Only the monitor remembers which slots were occupied.
    breaks("dell", "pulled-fan", &[("fan", "Fan Redundancy")])
        .but_monitor_gives(&[("fan", "Fan Redundancy"), ("fan", "Fan2")]),
    breaks("dell", "pulled-supply", &[("psu", "PS Redundancy")])
        .but_monitor_gives(&[("psu", "PS Redundancy"), ("psu", "Status")]),
    breaks("hpe", "pulled-fan", &[("fan", "Fan 2")]).but_monitor_gives(&[("fan", "Fan 2"), ("fan", "Fans")]),
];

/// Returns the outputs of one recording by their names.
pub(super) fn read_recording(server: &str, state: &str) -> BTreeMap<String, String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/servers/{server}/{state}.txt"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    let outputs = text.split("==> ").filter_map(|output| output.split_once('\n'));
    outputs.map(|(name, output)| (name.to_owned(), output.to_owned())).collect()
}

#[test]
fn the_samples_that_claim_to_be_recorded_are_in_a_recording() {
    let mut states: Vec<_> = CHANGES.iter().map(|change| (change.server, change.states[1])).collect();
    states.extend(["kernel", "smartmon.sh"].map(|source| (source, "broken")));
    let metrics: String =
        states.into_iter().map(|(server, state)| read_recording(server, state)["metrics"].clone()).collect();

    let (recorded, _) = include_str!("../../data/exporters.md").split_once("## Written").expect("a heading");
    let samples: Vec<&str> = recorded.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next()).collect();
    assert!(samples.len() > 10, "{samples:?}");
    for sample in samples {
        // A counter that grows has no value in its row.
        let is_recorded = |line: &str| line == sample || (sample.ends_with('}') && line.starts_with(sample));
        assert!(metrics.lines().any(is_recorded), "{sample}");
    }
}
