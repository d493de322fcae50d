//! What the monitor does not watch on a node, why, and what helps.

use serde::{Deserialize, Serialize};

use super::ignore_entries::has_effect_on_node;
use super::parts::class_title;
use super::sources::{SourceState, WatchedSource};
use super::unrated_parts::{find_slots_assumed_empty, find_unrated_parts, is_rated_part, list_bmc_readings};
use crate::ids::NodeName;
use crate::in_band::InBandObstacle;
use crate::monitor::reading::{MonitorSource, PartClass, PartCounter, PartHealth, PartReading};
use crate::monitor::rules::{IgnoredParts, MonitorRules};
use crate::monitor::status::NodeHardware;
use crate::text::sanitize::join_into_one_line;
use crate::text::words::format_list;

const BMC_SUBJECTS: &str = "fans, power supplies, temperatures, memory, storage controllers and the disks behind them";
pub(super) const OTHER_SENDER_REMEDY: &str = "let another monitoring system report them";

/// The texts do not name the node, so that equal gaps of many nodes can be shown as one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchGap {
    pub kind: WatchGapKind,
    pub what: String,
    pub why: String,
    pub remedy: String,
    /// Set if the gap is a BMC that cannot be asked through the root helper.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_band_obstacle: Option<InBandObstacle>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WatchGapKind {
    MonitorOff,
    NoBmc,
    /// A source has no current reading.
    NoAnswer,
    /// A source answers, but refuses or fails for some of its parts.
    Incomplete,
    /// A critical sensor is taken for an empty slot, and nobody has confirmed that.
    AssumedEmpty,
    NotOffered,
    NoSmart,
    NoWear,
    BehindController,
    NoEventLog,
    Ignored,
    NeverWatched,
}

impl WatchGap {
    pub(super) fn new(
        kind: WatchGapKind,
        what: impl Into<String>,
        why: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Self {
        Self { kind, what: what.into(), why: why.into(), remedy: remedy.into(), in_band_obstacle: None }
    }
}

pub(super) fn find_watch_gaps(
    node: &NodeName,
    hardware: &NodeHardware,
    sources: &[WatchedSource],
    rules: &MonitorRules,
) -> Vec<WatchGap> {
    let mut gaps = find_unconfigured_sources(node, rules);
    let obstacle = hardware.in_band_obstacle;
    gaps.extend(obstacle.map(|obstacle| describe_in_band_obstacle(obstacle, hardware)));

    // The obstacle is the reason for everything that the BMC's sources lack.
    let is_unexplained = |watched: &&WatchedSource| obstacle.is_none() || !watched.source.is_from_bmc();
    let sources: &[WatchedSource] = &sources.iter().filter(is_unexplained).cloned().collect::<Vec<_>>();
    gaps.extend(find_unanswered_sources(sources, rules.is_read_in_band(node)));
    gaps.extend(find_incomplete_readings(hardware, sources));
    gaps.extend(find_slots_assumed_empty(hardware));
    gaps.extend(find_what_the_bmc_lacks(hardware, sources));
    gaps.extend(find_unrated_parts(hardware));
    gaps.extend(find_disks_without_smart(hardware, sources));
    let ignored = rules.ignore.iter().filter(|entry| has_effect_on_node(entry, node, hardware));
    gaps.extend(ignored.filter(|_| rules.is_enabled()).map(describe_ignored_parts));
    gaps.push(WatchGap::new(
        WatchGapKind::NeverWatched,
        "network cards and links, processors and graphics cards",
        "the monitor does not read them",
        OTHER_SENDER_REMEDY,
    ));
    gaps.extend(find_disks_of_unknown_wear(hardware));
    gaps
}

fn find_unconfigured_sources(node: &NodeName, rules: &MonitorRules) -> Vec<WatchGap> {
    let mut gaps = Vec::new();
    if !rules.proxmox {
        let what = "disks, ZFS pools and Ceph's device warnings";
        let why = "monitoring through Proxmox is off";
        gaps.push(WatchGap::new(WatchGapKind::MonitorOff, what, why, "set monitor.proxmox: true"));
    }
    if rules.bmc_in_band {
        return gaps;
    }
    let (kind, why, remedy) = match (rules.bmc, rules.bmc_endpoints.contains_key(node)) {
        (true, true) => return gaps,
        (true, false) => (
            WatchGapKind::NoBmc,
            "no BMC is configured",
            "set monitor.bmc_in_band: true, or add the node's BMC to bmc.nodes",
        ),
        (false, true) => (WatchGapKind::MonitorOff, "monitoring through the BMC is off", "set monitor.bmc: true"),
        (false, false) => (
            WatchGapKind::NoBmc,
            "no BMC is configured",
            "set monitor.bmc_in_band: true; or add the node's BMC to bmc.nodes, and set monitor.bmc: true",
        ),
    };
    gaps.push(WatchGap::new(kind, BMC_SUBJECTS, why, remedy));
    gaps
}

fn describe_in_band_obstacle(obstacle: InBandObstacle, hardware: &NodeHardware) -> WatchGap {
    let kind = if obstacle == InBandObstacle::NoDevice { WatchGapKind::NoBmc } else { WatchGapKind::NoAnswer };
    let failure = hardware.sources.get(&MonitorSource::BmcSummary).and_then(|status| status.failure.as_ref());
    let why = match (obstacle, failure) {
        (InBandObstacle::AccessRefused | InBandObstacle::HelperSilent, Some(failure)) => {
            format!("{} ({})", obstacle.reason(), join_into_one_line(failure.message()))
        }
        _ => obstacle.reason().to_owned(),
    };
    WatchGap {
        in_band_obstacle: Some(obstacle),
        ..WatchGap::new(kind, BMC_SUBJECTS, why, obstacle.remedy().to_string())
    }
}

/// One gap for Proxmox and one for the BMC in each state, because their sources usually fail together.
fn find_unanswered_sources(sources: &[WatchedSource], is_in_band: bool) -> Vec<WatchGap> {
    let mut gaps = Vec::new();
    for (is_bmc, system) in [(false, "Proxmox"), (true, "the BMC")] {
        for state in [SourceState::Failed, SourceState::Old, SourceState::Pending] {
            let alike = || sources.iter().filter(move |one| one.state == state && one.source.is_from_bmc() == is_bmc);
            let Some(first) = alike().next() else { continue };
            let (why, remedy) = match (&first.failure, state) {
                (_, SourceState::Pending) => ("the first reading has not arrived yet".to_owned(), "wait a few minutes"),
                (None, _) => (format!("the last reading from {system} is too old"), "see pitlane status and the log"),
                // The BMC's other sources come first, so they answer.
                (Some(why), _) if first.source == MonitorSource::BmcEventLog => (
                    format!("the BMC's event log cannot be used ({why})"),
                    if is_in_band {
                        "if the log is full, save it and clear it with ipmi-sel on the node"
                    } else {
                        "if the log is full, save it and clear it on the BMC; otherwise check the account's rights"
                    },
                ),
                (Some(why), _) if is_bmc && is_in_band => (
                    format!("the BMC cannot be read ({why})"),
                    "try ipmi-sensors on the node, and reset the BMC if it hangs",
                ),
                (Some(why), _) if is_bmc => (
                    format!("the BMC cannot be read ({why})"),
                    "check that it answers, and its address and account in bmc.nodes",
                ),
                (Some(why), _) => (
                    format!("Proxmox cannot be read ({why})"),
                    "if the node is on, check that it answers, and the rights of the API token",
                ),
            };
            let what = format_list(alike().flat_map(WatchedSource::describe_subjects));
            gaps.push(WatchGap::new(WatchGapKind::NoAnswer, what, why, remedy));
        }
    }
    gaps
}

fn find_incomplete_readings(hardware: &NodeHardware, sources: &[WatchedSource]) -> Vec<WatchGap> {
    let mut gaps = Vec::new();
    // Disks without SMART data are named one by one instead.
    let is_answering = |one: &&WatchedSource| one.state == SourceState::Current && one.source != MonitorSource::Smart;
    for watched in sources.iter().filter(is_answering) {
        let unread = hardware.sources.get(&watched.source).into_iter().flat_map(|status| &status.readings.unread);
        for (class, why) in unread {
            let (what, remedy) = match watched.source {
                MonitorSource::BmcEventLog => ("faults between two polls", "check the event log on the BMC"),
                source if source.is_from_bmc() => (
                    class_title(*class),
                    "look at the BMC's own page; if it shows them, check the account's rights and the licence",
                ),
                _ => (class_title(*class), "check them on the node"),
            };
            let why = format!("{} is incomplete ({})", describe_reading_of(watched), join_into_one_line(why));
            gaps.push(WatchGap::new(WatchGapKind::Incomplete, what, why, remedy));
        }
    }
    gaps.dedup();
    gaps
}

fn describe_reading_of(watched: &WatchedSource) -> &'static str {
    match watched.source {
        MonitorSource::BmcEventLog => "the BMC's event log",
        source if source.is_from_bmc() => "the BMC's answer",
        _ => "the answer of Proxmox",
    }
}

fn find_what_the_bmc_lacks(hardware: &NodeHardware, sources: &[WatchedSource]) -> Vec<WatchGap> {
    let state_of = |source| sources.iter().find(|watched| watched.source == source).map(|watched| watched.state);
    let has_answered = |source| state_of(source).is_some_and(|state| !state.is_unanswered());
    let is_lacking = |class: &PartClass| {
        let is_in_summary = matches!(class, PartClass::Fan | PartClass::PowerSupply | PartClass::Temperature);
        let is_rated = |part: &PartReading| part.class == *class && is_rated_part(part);
        let mut readings = list_bmc_readings(hardware);
        has_answered(MonitorSource::BmcSummary)
            && (is_in_summary || has_answered(MonitorSource::BmcDetails))
            && !readings.any(|read| read.unread.contains_key(class) || read.parts.iter().any(is_rated))
    };
    let mut gaps = Vec::new();
    let classes = [
        PartClass::Fan,
        PartClass::PowerSupply,
        PartClass::Temperature,
        PartClass::Memory,
        PartClass::StorageController,
    ];
    let lacking: Vec<&str> = classes.into_iter().filter(is_lacking).map(class_title).collect();
    if !lacking.is_empty() {
        let why = "the BMC does not report their health";
        gaps.push(WatchGap::new(WatchGapKind::NotOffered, format_list(lacking), why, OTHER_SENDER_REMEDY));
    }
    if is_lacking(&PartClass::Disk) {
        gaps.push(WatchGap::new(
            WatchGapKind::BehindController,
            "disks behind a RAID controller, if the node has one",
            "Proxmox cannot see them, and the BMC reports the health of no disk",
            "use Redfish if the BMC has it, or let another monitoring system report them",
        ));
    }
    if state_of(MonitorSource::BmcEventLog) == Some(SourceState::Absent) {
        gaps.push(WatchGap::new(
            WatchGapKind::NoEventLog,
            "faults between two polls",
            "the BMC offers no event log",
            "switch the log on in the BMC, or shorten monitor.poll_every",
        ));
    }
    gaps
}

fn find_disks_without_smart(hardware: &NodeHardware, sources: &[WatchedSource]) -> Option<WatchGap> {
    sources.iter().find(|watched| watched.source == MonitorSource::Smart && watched.state == SourceState::Current)?;
    let disks = hardware.sources.get(&MonitorSource::Smart)?.readings.parts.iter();
    let names: Vec<String> = disks
        .filter(|disk| disk.health == PartHealth::Unknown)
        .map(|disk| join_into_one_line(disk.device.as_deref().unwrap_or(&disk.name)))
        .collect();
    (!names.is_empty()).then(|| {
        WatchGap::new(
            WatchGapKind::NoSmart,
            format!("the health of {}", format_list(names)),
            "there is no SMART data, because it has not been read yet, or the disk is a RAID volume or hangs",
            "try smartctl -H on the node; the disks of a RAID volume are watched through the BMC",
        )
    })
}

fn find_disks_of_unknown_wear(hardware: &NodeHardware) -> Option<WatchGap> {
    let disks = hardware.sources.get(&MonitorSource::Smart)?.readings.parts.iter();
    let names: Vec<String> = disks
        .filter(|part| part.disk.is_solid_state && matches!(part.health, PartHealth::Good | PartHealth::Warning))
        .filter(|part| !part.counters.contains_key(&PartCounter::LifeLeftPercent))
        .map(|part| join_into_one_line(part.device.as_deref().unwrap_or(&part.name)))
        .collect();
    (!names.is_empty()).then(|| {
        WatchGap::new(
            WatchGapKind::NoWear,
            format!("the wear of {}", format_list(names)),
            "the SMART data has no figure that is known to tell the wear of this model",
            "look for Percentage Used in smartctl -x on the node, or use the vendor's tool",
        )
    })
}

fn describe_ignored_parts(entry: &IgnoredParts) -> WatchGap {
    let what = match (entry.class, &entry.part) {
        (_, Some(part)) => format!("the part {}", join_into_one_line(part)),
        (Some(class), None) => class_title(class).to_owned(),
        (None, None) => "all parts".to_owned(),
    };
    WatchGap::new(
        WatchGapKind::Ignored,
        what,
        "monitor.ignore stops the monitor's alerts, but not those of Alertmanager or the webhook",
        "remove the entry to watch again, or turn the other alerts off at their sender",
    )
}
