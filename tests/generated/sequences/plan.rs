//! What a seed stands for: a difficult cluster, pitlane's configuration, and a list of events.

use super::absences::{PlannedAbsence, draw_absence};
use super::cluster_stop::draw_cluster_stop;
use super::damage::{NodeDamage, draw_damage};
use super::pairs::{ACTIVITIES, work_leading_to};
use crate::clusters::cluster::GeneratedCluster;
use crate::random::RandomStream;
use crate::restores::changes::draw_earlier_configurations;

const EVENTS_PER_SEQUENCE: usize = 9;
/// One seed in so many compares the answers of the features, which is slow and needs readings that do not fail.
const COMPARING_SEEDS_APART: u64 = 8;
/// One seed in so many aims its troubles at an activity.
const AIMING_SEEDS_APART: u64 = 2;
/// The side of the square of pairs that seeds aim at. It has spare rows and columns, so that a further activity or
/// trouble moves no other pair.
const PAIR_GRID_SIZE: usize = 20;
const _: () = assert!(ACTIVITIES.len() <= PAIR_GRID_SIZE && EventKind::TROUBLES.len() <= PAIR_GRID_SIZE);
const BACKUP_SCHEDULES: [&str; 3] = ["hourly", "mon..fri 02:00", "sun 01:00"];
pub(super) const SERIAL: &str = "5N81-4D2W";

/// Kinds are drawn by name, so renaming one changes the samples.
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
    /// pitlane is away for a day, and people undo its work.
    DayAway,
    /// The store returns to this moment after the work has ended.
    OldStore,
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
    /// These troubles follow the other events.
    pub(super) const ABSENCES: [Self; 2] = [Self::DayAway, Self::OldStore];
    /// Add entries at the end, because seeds aim at them by position.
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

/// An event has its own stream, so that it makes the same choices when others are removed.
#[derive(Clone)]
pub(super) struct PlannedEvent {
    pub kind: EventKind,
    pub rng: RandomStream,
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

impl PlannedEvent {
    fn new(kind: EventKind, gap: EventGap, rng: &RandomStream) -> Self {
        Self { kind, rng: rng.stream(&format!("{kind:?}")), gap }
    }
}

#[derive(Clone)]
pub(super) struct SequencePlan {
    pub cluster: GeneratedCluster,
    pub events: Vec<PlannedEvent>,
    pub compares_answers: bool,
    pub damage: Option<NodeDamage>,
    pub has_repairs_in_place: bool,
    /// For what people choose after the last event.
    pub closing_rng: RandomStream,
    pub absence: Option<PlannedAbsence>,
    /// Set if the sequence ends with a stop and a start of the whole cluster.
    pub cluster_stop_rng: Option<RandomStream>,
    /// The stop is that of a power failure, which lasts longer than the battery.
    pub is_power_failure: bool,
}

impl SequencePlan {
    pub(super) fn from_seed(seed: u64) -> Self {
        Self::draw(seed, &RandomStream::from_seed(seed), GeneratedCluster::from_seed(seed), &EventKind::TROUBLES)
    }

    /// Nothing happens before the power fails.
    pub(super) fn for_power_failure(seed: u64) -> Self {
        let rng = RandomStream::from_seed(seed).stream("power failure");
        Self {
            events: Vec::new(),
            compares_answers: false,
            damage: None,
            absence: None,
            cluster_stop_rng: Some(rng),
            is_power_failure: true,
            ..Self::from_seed(seed)
        }
    }

    pub(super) fn draw(seed: u64, rng: &RandomStream, mut cluster: GeneratedCluster, troubles: &[EventKind]) -> Self {
        add_settings(&mut cluster, rng);
        let damage = draw_damage(rng, &mut cluster);
        let has_repairs_in_place = super::parts::draw_parts(rng, &mut cluster);
        let compares_answers = seed.is_multiple_of(COMPARING_SEEDS_APART);
        if !compares_answers {
            draw_earlier_configurations(rng, &mut cluster);
        }
        let events = if seed % AIMING_SEEDS_APART == 1 {
            aim_troubles_at_activities((seed / AIMING_SEEDS_APART) as usize, troubles, rng)
        } else if compares_answers {
            let work = [EventKind::Drain, EventKind::PlannedDrain, EventKind::Update];
            let troubles = [EventKind::Alarm, EventKind::Alarm, EventKind::Death, EventKind::Pause, EventKind::Abort];
            draw_events(&work, &troubles, &[EventKind::Advice, EventKind::Advice, EventKind::Relief], rng)
        } else {
            // Drains are the most common work, so they are never switched off.
            let work = [random_subset(&EventKind::WORK, rng.stream("work")), vec![EventKind::Drain]].concat();
            let troubles = random_subset(troubles, rng.stream("troubles"));
            draw_events(&work, &troubles, &[EventKind::Cooperation, EventKind::Cooperation, EventKind::Relief], rng)
        };
        let cluster_stop_rng = draw_cluster_stop(rng);
        Self {
            cluster,
            events,
            compares_answers,
            damage,
            has_repairs_in_place,
            closing_rng: rng.stream("closing"),
            absence: draw_absence(rng),
            cluster_stop_rng,
            is_power_failure: false,
        }
    }

    pub(super) fn setup_lines(&self) -> String {
        let always = "short-waits\nwhen daily UTC mon-sun 08:00-23:00\nrounds\nwhen any\nalertmanagers 1\n\
            recovery rate pbs 200\nrestore-script\nat 0s system all offers kernel 7.0.14-2-pve\n\
            at 0s system all works for 20\nat 0s system all boots in 30\n";
        // The harness chooses a store that it can copy only if the script has a snapshot from the start.
        let has_old_store = self.absence.as_ref().is_some_and(|absence| absence.trouble == EventKind::OldStore);
        let snapshot = if has_old_store { "at 0s store snapshot\n" } else { "" };
        let stop_rng = self.cluster_stop_rng.as_ref().filter(|_| self.is_power_failure);
        let has_retired_vm = stop_rng.is_some_and(|rng| rng.feature("retired HA guest", 15).is_some());
        let retired_vm = if has_retired_vm { "stopped 9964 on pve1 gib 1 ha\n" } else { "" };
        self.cluster.to_script() + retired_vm + always + snapshot
    }

    /// Removes every event and setup line that the failure does not need.
    pub(super) fn shrink(mut self, still_fails: impl Fn(&Self) -> bool) -> Self {
        let without_stop = Self { cluster_stop_rng: None, ..self.clone() };
        if self.cluster_stop_rng.is_some() && still_fails(&without_stop) {
            self = without_stop;
        }
        let without_absence = Self { absence: None, ..self.clone() };
        if self.absence.is_some() && still_fails(&without_absence) {
            self = without_absence;
        }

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

fn draw_events(
    work: &[EventKind],
    troubles: &[EventKind],
    responses: &[EventKind],
    seed_rng: &RandomStream,
) -> Vec<PlannedEvent> {
    let events = (0..EVENTS_PER_SEQUENCE).map(|number| {
        let mut rng = seed_rng.stream(&format!("event {number}"));
        let kinds = match rng.next_below(100) {
            0..40 => work,
            40..82 => troubles,
            _ => responses,
        };
        PlannedEvent::new(rng.pick_one(kinds), EventGap::Random, &rng)
    });
    events.collect()
}

/// Some activities last only seconds, so troubles at random times seldom meet them. The first activity and its first
/// trouble go through all pairs as `pair_number` counts up.
fn aim_troubles_at_activities(
    pair_number: usize,
    troubles: &[EventKind],
    seed_rng: &RandomStream,
) -> Vec<PlannedEvent> {
    let activities = ACTIVITIES.map(|(name, _)| name);
    // Along the diagonals, so that even a few seeds aim at every activity and at every trouble.
    let column = pair_number % PAIR_GRID_SIZE;
    let row = (column + pair_number / PAIR_GRID_SIZE) % PAIR_GRID_SIZE;
    let mut rng = seed_rng.stream("pairs");
    let first_pair = (rng.pick_at(&activities, column), rng.pick_at(troubles, row));
    let second_pair = (rng.pick_one(&activities), rng.pick_one(troubles));
    let mut steps = Vec::new();
    for (activity, trouble) in [first_pair, second_pair] {
        steps.push((work_leading_to(activity), EventGap::Until(activity)));
        steps.push((trouble, EventGap::None));
        steps.push((rng.pick_one(troubles), EventGap::Random));
        steps.push((rng.pick_one(troubles), EventGap::Random));
    }
    let numbered = steps.into_iter().enumerate();
    numbered.map(|(number, (kind, gap))| PlannedEvent::new(kind, gap, &rng.stream(&number.to_string()))).collect()
}

/// Switches most kinds off, so that the others occur often enough to meet.
fn random_subset(kinds: &[EventKind], mut rng: RandomStream) -> Vec<EventKind> {
    let mut subset = kinds.to_vec();
    subset.retain(|kind| rng.feature(&format!("{kind:?}"), 35).is_some());
    if subset.is_empty() {
        subset.push(rng.pick_one(kinds));
    }
    subset
}

fn add_settings(cluster: &mut GeneratedCluster, rng: &RandomStream) {
    let node = cluster.subject.clone();
    let other = if node.as_str() == "pve1" { "pve2" } else { "pve1" };
    let backup_schedule = rng.stream("backup schedule").pick_one(&BACKUP_SCHEDULES);
    let optional = [
        ("approve mode", 50, "mode approve".to_owned()),
        ("observe mode", 8, "mode observe".to_owned()),
        ("second person", 15, "second-person".to_owned()),
        ("two nodes out", 15, "budget nodes 2\nhelper allows 2".to_owned()),
        ("many drains", 80, "budget drains 9".to_owned()),
        ("container restarts", 50, "containers restart".to_owned()),
        ("container", 50, format!("ct 950 on {node} gib 2")),
        ("customer", 10, format!("ct 951 on {node} gib 2\ncustomer acme owns 951")),
        ("replica", 50, format!("vm 952 on {node} gib 2 disk 2\nreplica 952 on {other}\nreplica 952 runs */5")),
        ("bmc", 75, format!("bmc\nrecovery power {node} {SERIAL}\nbmc {node} serial {SERIAL}")),
        ("held package", 10, format!("system {node} offers openssl 3.5.4-1\nsystem {node} holds openssl")),
        ("phased package", 10, format!("system {other} offers curl 8.14.1-3\nsystem {other} keeps-back curl phasing")),
        (
            "kept-back package",
            4,
            format!("system {node} offers rsync 3.4.1-6\nsystem {node} keeps-back rsync dependency"),
        ),
        ("backup job", 30, format!("job nightly planned {backup_schedule}")),
    ];
    for (name, percent, lines) in optional {
        if rng.feature(name, percent).is_some()
            && let Some(larger) = cluster.with_lines(&lines)
        {
            *cluster = larger;
        }
    }
}
