//! Measures how fast the backups of a simulated cluster are read, when none has a description yet.

use std::sync::Arc;

use pitlane::adapters::store::SqlStore;
use pitlane::reconcile::{DESCRIPTIONS_PER_RENEWAL_MAX, Reconciler, load_recovery_catalog};
use pitlane::sim::{SimCluster, SimulatedPorts};
use tokio::sync::Notify;

use crate::minimal_ports::minimal_ports;
use crate::rules::bench_rules;

const TURNS_PER_MINUTE: u64 = 3;

pub async fn measure_descriptions(nodes: u32, guests: u32) {
    let mut builder = SimCluster::builder(nodes);
    for index in 0..guests {
        builder = builder.with_vm(100 + index, &format!("pve{}", index % nodes + 1));
    }
    let ports = SimulatedPorts::new(builder.build());
    let store = SqlStore::in_memory(Arc::new(ports.clone()));
    let reconciler = Reconciler::new(minimal_ports(&ports, &store), bench_rules(), Arc::new(Notify::new()));
    let reads_before = count_reads_of_quiet_turn(&reconciler, &ports).await;
    let mut described = 0;
    let mut minutes = 0;
    while described < guests as usize {
        let before = described;
        for _ in 0..TURNS_PER_MINUTE {
            reconciler.run_turn().await.expect("a turn");
            reconciler.renew_recovery_catalog().await.expect("a renewal");
            ports.advance_secs(60 / TURNS_PER_MINUTE);
        }
        let catalog = load_recovery_catalog(&store).await.expect("the catalog");
        described = catalog.guests.values().filter(|guest| !guest.descriptions.is_empty()).count();
        minutes += 1;
        let read = described - before;
        assert!((1..=DESCRIPTIONS_PER_RENEWAL_MAX).contains(&read), "{read} backups were read in minute {minutes}");
    }
    println!("the backups of {guests} guests were read in {minutes} simulated minutes");
    let reads_after = count_reads_of_quiet_turn(&reconciler, &ports).await;
    println!("a quiet turn makes {reads_before} reads without descriptions, and {reads_after} with them");
    assert!((1..=reads_before).contains(&reads_after), "descriptions add no read to a quiet turn");
}

/// The second of two turns is counted, because the first may have periodic readings to make.
async fn count_reads_of_quiet_turn(reconciler: &Reconciler, ports: &SimulatedPorts) -> usize {
    reconciler.run_turn().await.expect("a turn");
    ports.take_query_count();
    reconciler.run_turn().await.expect("a turn");
    ports.take_query_count()
}
