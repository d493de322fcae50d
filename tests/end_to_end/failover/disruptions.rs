//! Chooses disruptions of the instances from a seed, and applies them.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use tokio::task::JoinSet;

use super::LEASE;
use super::instance_group::{CLOSED, InstanceGroup};
use super::lease_watch::DisruptionTally;
use crate::end_to_end::namespaces::{ALL_LINKS, NetworkLink};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug)]
enum DisruptionKind {
    /// SIGKILL. The machine stays on the network.
    Kill,
    /// The machine vanishes without closing its connections.
    PowerLoss,
    /// SIGSTOP, longer than the lease.
    Stop,
    CutFrom(&'static [NetworkLink]),
}

#[derive(Clone, Copy, Debug)]
enum DisruptionTarget {
    Leader,
    Standby,
}

#[derive(Clone, Copy, Debug)]
struct Disruption {
    kind: DisruptionKind,
    target: DisruptionTarget,
    /// The disruption starts `delay` after the maintenance has reached this stage.
    stage: u8,
    delay: Duration,
    duration: Duration,
}

pub struct DisruptionSchedule(Vec<Disruption>);

impl fmt::Display for DisruptionSchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|t| {
            write!(f, "[{:?} of {:?} in {} after {:?} for {:?}] ", t.kind, t.target, t.stage, t.delay, t.duration)
        })
    }
}

impl DisruptionSchedule {
    pub fn from_rng(rng: &mut StdRng) -> Self {
        let mut all: Vec<Disruption> = (0..rng.random_range(2..=4)).map(|_| Disruption::from_rng(rng)).collect();
        all.sort_by_key(|disruption| disruption.stage);
        Self(all)
    }

    /// Applies all disruptions; some may overlap. One that has no available victim waits for one, unless the case
    /// closes first.
    pub async fn apply_all(self, group: Arc<InstanceGroup>, mut rng: StdRng) -> DisruptionTally {
        let mut tally = DisruptionTally::default();
        let mut running = JoinSet::new();
        for disruption in self.0 {
            while group.current_stage() < disruption.stage {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            tokio::time::sleep(disruption.delay).await;
            let victim = loop {
                if group.current_stage() == CLOSED {
                    break None;
                }
                match group.pick_victim(matches!(disruption.target, DisruptionTarget::Leader), &mut rng) {
                    Some(victim) => break Some(victim),
                    None => tokio::time::sleep(POLL_INTERVAL).await,
                }
            };
            let Some(victim) = victim else { break };
            tally = tally + disruption.as_tally();
            running.spawn(apply_disruption(disruption, group.clone(), victim));
            // The next disruption may overlap this one, but must not start before it.
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        while let Some(over) = running.join_next().await {
            over.expect("a hardship comes to its end");
        }
        tally
    }
}

impl Disruption {
    fn from_rng(rng: &mut StdRng) -> Self {
        const CUTS: [&[NetworkLink]; 4] = [
            &[NetworkLink::Database],
            &[NetworkLink::Database],
            &[NetworkLink::Cluster],
            &[NetworkLink::Database, NetworkLink::Cluster],
        ];
        let millis = |rng: &mut StdRng, from: u64, to: u64| Duration::from_millis(rng.random_range(from..to));
        let (kind, duration) = match rng.random_range(0..10) {
            0..=2 => (DisruptionKind::Kill, millis(rng, 0, 9_000)),
            3 => (DisruptionKind::PowerLoss, millis(rng, 0, 9_000)),
            4..=5 => (DisruptionKind::Stop, LEASE + millis(rng, 500, 6_000)),
            _ => (DisruptionKind::CutFrom(CUTS[rng.random_range(0..CUTS.len())]), millis(rng, 1_000, 14_000)),
        };
        let target = if rng.random_ratio(2, 3) { DisruptionTarget::Leader } else { DisruptionTarget::Standby };
        Self { kind, target, stage: rng.random_range(0..CLOSED), delay: millis(rng, 0, 4_000), duration }
    }

    fn as_tally(&self) -> DisruptionTally {
        let mut tally = DisruptionTally::default();
        match self.kind {
            DisruptionKind::Kill => tally.kills = 1,
            DisruptionKind::PowerLoss => {
                tally.kills = 1;
                tally.power_losses = 1;
            }
            DisruptionKind::Stop => tally.stops = 1,
            DisruptionKind::CutFrom([NetworkLink::Database]) => tally.cuts_from_database = 1,
            DisruptionKind::CutFrom([NetworkLink::Cluster]) => tally.cuts_from_cluster = 1,
            DisruptionKind::CutFrom(_) => tally.cuts_from_both = 1,
        }
        tally
    }
}

async fn apply_disruption(disruption: Disruption, group: Arc<InstanceGroup>, victim: usize) {
    let instance = &group.instances[victim];
    match disruption.kind {
        DisruptionKind::Kill => {
            instance.kill_process().await;
            tokio::time::sleep(disruption.duration).await;
            instance.start_process();
        }
        DisruptionKind::PowerLoss => {
            instance.machine.cut_links(&ALL_LINKS);
            instance.kill_process().await;
            tokio::time::sleep(disruption.duration).await;
            instance.machine.restore_links(&ALL_LINKS);
            instance.start_process();
        }
        DisruptionKind::Stop => {
            instance.set_stopped(true);
            tokio::time::sleep(disruption.duration).await;
            instance.set_stopped(false);
        }
        DisruptionKind::CutFrom(cables) => {
            instance.set_cut_off(cables.contains(&NetworkLink::Database));
            instance.machine.cut_links(cables);
            tokio::time::sleep(disruption.duration).await;
            instance.machine.restore_links(cables);
            instance.set_cut_off(false);
        }
    }
    instance.end_disruption();
}
