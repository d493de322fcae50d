//! What a seed stands for: a difficult cluster, pitlane's configuration, and a list of events.

use pitlane_sim::world::SeededRng;

use super::damage::{NodeDamage, draw_damage};
use super::pairs::ACTIVITIES;
use crate::clusters::cluster::GeneratedCluster;
use crate::restores::changes::draw_earlier_configurations;

const EVENTS_PER_SEQUENCE: usize = 9;
/// One seed in so many compares the answers of the features, which is slow and needs readings that do not fail.
const COMPARING_SEEDS_APART: u64 = 8;
/// One seed in so many aims its troubles at an activity.
const AIMING_SEEDS_APART: u64 = 2;
const BACKUP_SCHEDULES: [&str; 3] = ["hourly", "mon..fri 02:00", "sun 01:00"];
pub(super) const SERIAL: &str = "5N81-4D2W";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum EventKind {
    Drain,
    PlannedDrain,
    Update,
    ScheduledUpdate,
    RestoreTest,
    Recovery,
    Failback,
    PowerOrder,
    /// People do what pitlane asks.
    Cooperation,
    /// Somebody types a command that a message suggests.
    Advice,
    /// One of the lasting troubles ends.
    Relief,
    Alarm,
    Death,
    CutOff,
    Abort,
    Mode,
    Reload,
    Pause,
    FailingCall,
    FailingMigration,
    FailingStart,
    Lock,
    Crash,
}

impl EventKind {
    const WORK: [Self; 8] = [
        Self::Drain,
        Self::PlannedDrain,
        Self::Update,
        Self::ScheduledUpdate,
        Self::RestoreTest,
        Self::Recovery,
        Self::Failback,
        Self::PowerOrder,
    ];
    pub(super) const TROUBLES: [Self; 13] = [
        Self::Alarm,
        Self::Death,
        Self::CutOff,
        Self::Drain,
        Self::Abort,
        Self::Mode,
        Self::Reload,
        Self::Pause,
        Self::FailingCall,
        Self::FailingMigration,
        Self::FailingStart,
        Self::Lock,
        Self::Crash,
    ];
}

/// An event has its own seed, so that it makes the same choices when others are removed.
#[derive(Clone, Copy)]
pub(super) struct PlannedEvent {
    pub kind: EventKind,
    pub seed: u64,
    pub gap: EventGap,
}

/// What happens before the next event.
#[derive(Clone, Copy)]
pub(super) enum EventGap {
    Random,
    None,
    /// People cooperate until this activity is in progress.
    Until(&'static str),
}

#[derive(Clone)]
pub(super) struct SequencePlan {
    pub cluster: GeneratedCluster,
    pub events: Vec<PlannedEvent>,
    pub compares_answers: bool,
    pub damage: Option<NodeDamage>,
}

impl SequencePlan {
    pub(super) fn from_seed(seed: u64) -> Self {
        let mut rng = SeededRng::new(!seed);
        let mut cluster = GeneratedCluster::from_seed(seed);
        add_settings(&mut cluster, &mut rng);
        let damage = draw_damage(seed, &mut cluster);
        let compares_answers = seed.is_multiple_of(COMPARING_SEEDS_APART);
        if !compares_answers {
            draw_earlier_configurations(seed, &mut cluster);
        }
        if seed % AIMING_SEEDS_APART == 1 {
            let events = aim_troubles_at_activities((seed / AIMING_SEEDS_APART) as usize, &mut rng);
            return Self { cluster, events, compares_answers, damage };
        }
        let [work, troubles, responses] = if compares_answers {
            [
                vec![EventKind::Drain, EventKind::PlannedDrain, EventKind::Update],
                vec![EventKind::Alarm, EventKind::Alarm, EventKind::Death, EventKind::Pause, EventKind::Abort],
                vec![EventKind::Advice, EventKind::Advice, EventKind::Relief],
            ]
        } else {
            [
                // Drains are the most common work, so they are never switched off.
                [random_subset(&EventKind::WORK, &mut rng), vec![EventKind::Drain]].concat(),
                random_subset(&EventKind::TROUBLES, &mut rng),
                vec![EventKind::Cooperation, EventKind::Cooperation, EventKind::Relief],
            ]
        };
        let events = (0..EVENTS_PER_SEQUENCE).map(|_| {
            let kinds = match rng.next_below(100) {
                0..40 => &work,
                40..82 => &troubles,
                _ => &responses,
            };
            PlannedEvent {
                kind: kinds[rng.next_below(kinds.len() as u64) as usize],
                seed: rng.next_below(u64::MAX),
                gap: EventGap::Random,
            }
        });
        Self { cluster, events: events.collect(), compares_answers, damage }
    }

    pub(super) fn setup_lines(&self) -> String {
        let always = "short-waits\nwhen daily UTC mon-sun 08:00-23:00\nrounds\nwhen any\nalertmanagers 1\n\
            recovery rate pbs 200\nrestore-script\nat 0s system all offers kernel 7.0.14-2-pve\n\
            at 0s system all works for 20\nat 0s system all boots in 30\n";
        self.cluster.to_script() + always
    }

    /// Removes every event and setup line that the failure does not need.
    pub(super) fn shrink(mut self, still_fails: impl Fn(&Self) -> bool) -> Self {
        for index in (0..self.events.len()).rev() {
            let mut smaller = self.clone();
            smaller.events.remove(index);
            if still_fails(&smaller) {
                self = smaller;
            }
        }
        // Most setup lines are not needed, so several are tried at once first.
        for count in [5, 1] {
            for last in (0..self.cluster.lines.len()).rev().step_by(count) {
                let mut indices = (0..=last).rev().take(count);
                let cluster = indices.try_fold(self.cluster.clone(), |cluster, index| cluster.without_line(index));
                if let Some(smaller) = cluster.map(|cluster| Self { cluster, ..self.clone() }).filter(&still_fails) {
                    self = smaller;
                }
            }
        }
        self
    }
}

/// Some activities last only seconds, so troubles at random times seldom meet them. The first activity and its first
/// trouble go through all pairs as `pair_number` counts up.
fn aim_troubles_at_activities(pair_number: usize, rng: &mut SeededRng) -> Vec<PlannedEvent> {
    let mut events = Vec::new();
    for pair in [pair_number, rng.next_below(u64::from(u32::MAX)) as usize] {
        let (activity, kind) = ACTIVITIES[pair % ACTIVITIES.len()];
        events.push(PlannedEvent { kind, seed: rng.next_below(u64::MAX), gap: EventGap::Until(activity) });
        let mut trouble = pair / ACTIVITIES.len() % EventKind::TROUBLES.len();
        for gap in [EventGap::None, EventGap::Random, EventGap::Random] {
            events.push(PlannedEvent { kind: EventKind::TROUBLES[trouble], seed: rng.next_below(u64::MAX), gap });
            trouble = rng.next_below(EventKind::TROUBLES.len() as u64) as usize;
        }
    }
    events
}

/// Switches most kinds off, so that the others occur often enough to meet.
fn random_subset(kinds: &[EventKind], rng: &mut SeededRng) -> Vec<EventKind> {
    loop {
        let subset: Vec<_> = kinds.iter().copied().filter(|_| rng.random_bool_with_percent_chance(35)).collect();
        if !subset.is_empty() {
            return subset;
        }
    }
}

fn add_settings(cluster: &mut GeneratedCluster, rng: &mut SeededRng) {
    let node = cluster.subject.clone();
    let other = if node.as_str() == "pve1" { "pve2" } else { "pve1" };
    let backup_schedule = BACKUP_SCHEDULES[rng.next_below(BACKUP_SCHEDULES.len() as u64) as usize];
    let optional = [
        (50, "mode approve".to_owned()),
        (8, "mode observe".to_owned()),
        (15, "second-person".to_owned()),
        (15, "budget nodes 2\nhelper allows 2".to_owned()),
        (80, "budget drains 9".to_owned()),
        (50, "containers restart".to_owned()),
        (50, format!("ct 950 on {node} gib 2")),
        (10, format!("ct 951 on {node} gib 2\ncustomer acme owns 951")),
        (50, format!("vm 952 on {node} gib 2 disk 2\nreplica 952 on {other}\nreplica 952 runs */5")),
        (75, format!("bmc\nrecovery power {node} {SERIAL}\nbmc {node} serial {SERIAL}")),
        (10, format!("system {node} offers openssl 3.5.4-1\nsystem {node} holds openssl")),
        (10, format!("system {other} offers curl 8.14.1-3\nsystem {other} keeps-back curl phasing")),
        (4, format!("system {node} offers rsync 3.4.1-6\nsystem {node} keeps-back rsync dependency")),
        (30, format!("job nightly planned {backup_schedule}")),
    ];
    for (percent, lines) in optional {
        if rng.random_bool_with_percent_chance(percent)
            && let Some(larger) = cluster.with_lines(&lines)
        {
            *cluster = larger;
        }
    }
}
