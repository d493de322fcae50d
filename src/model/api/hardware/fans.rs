//! What the monitor knows of each node's fans, and the warnings about nodes whose fans are not watched.

use super::gaps::{WatchGapKind, find_watch_gaps};
use super::sources::{SourceState, list_watched_sources};
use super::unrated_parts::is_rated_part;
use crate::fan_watch::{BmcFans, OwnEvidence, WatchProblem, describe_watch_problems_of_some};
use crate::ids::NodeName;
use crate::in_band::InBandObstacle;
use crate::message::Message;
use crate::monitor::labels::AlertOrigin;
use crate::monitor::reading::{MonitorSource, PartClass};
use crate::monitor::rules::MonitorRules;
use crate::monitor::status::NodeHardware;
use crate::observation::Observed;
use crate::text::sanitize::join_into_one_line;
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;

pub fn collect_own_evidence(observed: &Observed, rules: &MonitorRules) -> OwnEvidence {
    let members = observed.pve.first.last_value().into_iter().flat_map(|cluster| cluster.nodes.keys());
    let unread = NodeHardware::default();
    let describe = |node: &NodeName| {
        let hardware = observed.hardware.get(node).map_or(&unread, |hardware| &**hardware);
        (node.clone(), describe_bmc_fans(node, hardware, rules, observed.at))
    };

    let mut origins = observed.episodes.iter().map(|episode| AlertOrigin::of_labels(&episode.labels));
    OwnEvidence {
        bmcs: members.filter(|node| rules.is_source_enabled(node, MonitorSource::BmcSummary)).map(describe).collect(),
        has_delivered_alerts: origins.any(|origin| origin == AlertOrigin::Alertmanager),
    }
}

pub(super) fn describe_bmc_fans(node: &NodeName, hardware: &NodeHardware, rules: &MonitorRules, now: Time) -> BmcFans {
    let Some(status) = hardware.sources.get(&MonitorSource::BmcSummary) else { return BmcFans::Pending };
    let problem = || describe_why_fans_are_unread(node, hardware, rules, now);
    match hardware.in_band_obstacle {
        None => {}
        Some(InBandObstacle::NodeStarting) => return BmcFans::Pending,
        // It raises no fault, because it says nothing about the BMC.
        Some(_) => return BmcFans::Unavailable { problem: problem() },
    }
    match SourceState::from_status(status, now) {
        SourceState::Current => {}
        SourceState::Pending => return BmcFans::Pending,
        SourceState::Old | SourceState::Failed => return BmcFans::Silent { problem: problem() },
        SourceState::Absent => return BmcFans::Unavailable { problem: problem() },
    }

    let fans = status.readings.parts.iter().filter(|part| part.class == PartClass::Fan && is_rated_part(part));
    let fans = fans.filter(|fan| !rules.is_part_ignored(node, PartClass::Fan, &fan.name));
    let fans: Vec<String> = fans.map(|fan| join_into_one_line(&fan.name)).collect();
    if !fans.is_empty() {
        return BmcFans::Read { fans };
    }
    // Only an entry for all fans matches a fan without a name.
    let are_ignored = rules.is_part_ignored(node, PartClass::Fan, "");
    let problem = if are_ignored { "monitor.ignore hides the fans; remove that entry".to_owned() } else { problem() };
    BmcFans::Unavailable { problem }
}

/// Takes the words of the hardware report, for the one source that has the fans.
fn describe_why_fans_are_unread(node: &NodeName, hardware: &NodeHardware, rules: &MonitorRules, now: Time) -> String {
    let mut sources = list_watched_sources(node, hardware, rules, now);
    sources.retain(|watched| watched.source == MonitorSource::BmcSummary);

    let is_reason =
        |kind| !matches!(kind, WatchGapKind::MonitorOff | WatchGapKind::AssumedEmpty | WatchGapKind::NeverWatched);
    let gap = find_watch_gaps(node, hardware, &sources, rules).into_iter().find(|gap| is_reason(gap.kind));
    gap.map_or_else(|| "the BMC reports no fan".to_owned(), |gap| format!("{}; {}", gap.why, gap.remedy))
}

impl TurnSnapshot {
    /// A sentence for each reason why the fans of nodes in service are not known to be watched.
    pub fn watch_warnings(&self) -> Vec<Message> {
        let expected = self.observed.fan_watch.iter().filter(|(_, tracked)| tracked.is_expected);
        let watches = expected.map(|(node, tracked)| (node, &tracked.watch));
        let lines = describe_watch_problems_of_some(watches, self.observed.fan_watch.len());
        lines.into_iter().filter(|(problem, _)| **problem != WatchProblem::Pending).map(|(_, text)| text).collect()
    }
}
