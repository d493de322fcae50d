//! Checks that the alert that opened the case is still active, by asking the source that raised it.
//!
//! Alertmanager's webhook may arrive minutes late or twice, so Alertmanager itself must list the alert before a node is
//! drained. An alert of the built-in monitor needs a fresh reading. The plain webhook cannot be asked, so its last report
//! counts. One source is enough, even if another cannot be read.

use pitlane_model::alert::AlertEpisode;
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading};
use pitlane_model::observed::AlarmsView;
use pitlane_model::rules::AlarmsSetup;
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::{Time, age_at};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{AlarmWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::part_health::monitor::{cannot_see_monitor, ensure_fresh};
use crate::view::{
    DecisionView, Reading, count_firings_in_window, has_own_alert, is_same_part_name, last_monitor_readings,
};

pub(super) fn check_alarms(context: &CheckContext) -> VerdictCheck {
    let view = context.view;
    let not_applicable = |why: &str| context.not_applicable_check(CheckName::Alarms, why);
    let faults = context.case.map_or_else(Vec::new, |case| faults_of_case(case, view));
    let has_own_alerts = faults.iter().any(|fault| has_own_alert(fault));
    // `Delivered`: alerts only arrive, and there is no Alertmanager to ask.
    if view.rules.alarms == AlarmsSetup::Delivered && !has_own_alerts {
        return not_applicable("configured: no Alertmanager is asked");
    }
    match context.case {
        None => not_applicable("not started by an alert"),
        Some(case) if matches!(case.origin, CaseOrigin::Person { .. }) => not_applicable("requested by an operator"),
        // A case with debts has already passed this check, before it made its first change to the cluster.
        Some(case) if !case.owed.is_settled() => not_applicable("the node is already being drained"),
        Some(Case { phase: Phase::GivingBack { .. }, .. }) => not_applicable("the alert's case is closing"),
        Some(case) if has_own_alerts => check_alerts_of_all_sources(context, case, &faults),
        Some(case) => context.finish_check(CheckName::Alarms, &view.seen.alarms, evaluate_listed_alerts(view, case)),
    }
}

fn faults_of_case<'a>(case: &Case, view: &'a DecisionView) -> Vec<&'a Fault> {
    case.faults
        .iter()
        .filter_map(|key| view.find_fault(key).if_known("the check of quorum or of Ceph refuses then").flatten())
        .collect()
}

fn evaluate_listed_alerts(view: &DecisionView, case: &Case) -> Result<CheckResult, Wait> {
    let alarms = view.listed_alarms()?;
    let mut standing = 0;
    let mut missed = None;
    for key in &case.faults {
        match view.find_fault(key)? {
            Some(fault) if is_alert_listed(fault, alarms, view) => standing += 1,
            _ => missed = missed.or(Some(key)),
        }
    }
    let mut result = CheckResult::new(format!("{standing} of {} faults listed", case.faults.len()));
    if let (0, Some(fault)) = (standing, missed) {
        result.add_blocker(AlarmWait::AlarmNotListed { fault: fault.clone() });
    }
    Ok(result)
}

/// Whether Alertmanager lists the fault's alert, or, for a flapping fault, has listed it within the policy's window.
fn is_alert_listed(fault: &Fault, alarms: &AlarmsView, view: &DecisionView) -> bool {
    let ours = |key| fault.episodes.iter().any(|episode| episode.key() == key);
    if alarms.listed.iter().any(|listed| ours(listed.episode.key())) {
        return true;
    }
    let Some(policy) = view.rules.find_policy(&fault.policy) else { return false };
    let recent = |episode: &AlertEpisode| {
        alarms.last_listed.get(&episode.key()).is_some_and(|last| age_at(view.now, *last) <= policy.confirm.within.0)
    };
    is_flapping(fault, view) && fault.episodes.iter().any(recent)
}

fn is_flapping(fault: &Fault, view: &DecisionView) -> bool {
    let policy = view.rules.find_policy(&fault.policy);
    policy.is_some_and(|policy| count_firings_in_window(fault, policy, view.now) >= policy.confirm.or_episodes)
}

/// What one source says about a fault: the time of its evidence if the fault is present, and `None` if it is over.
type SourceAnswer = Result<Option<Time>, Wait>;

fn check_alerts_of_all_sources(context: &CheckContext, case: &Case, faults: &[&Fault]) -> VerdictCheck {
    let answers: Vec<SourceAnswer> = faults.iter().map(|fault| ask_sources_of_fault(fault, context.view)).collect();
    let confirmed: Vec<Time> =
        answers.iter().filter_map(|answer| *answer.as_ref().if_known("the fault is not confirmed")?).collect();
    let mut result = CheckResult::new(format!("{} of {} faults still reported", confirmed.len(), case.faults.len()));
    let newest = confirmed.iter().max().map_or(Seen::NotAsked, |at| Seen::known((), *at));
    let result = match (confirmed.is_empty(), answers.into_iter().find_map(Result::err), faults.first()) {
        (true, Some(unknown), _) => Err(unknown),
        (true, None, Some(fault)) => {
            result.add_blocker(AlarmWait::FaultNotReported { fault: fault.key.clone() });
            Ok(result)
        }
        _ => Ok(result),
    };
    context.finish_check(CheckName::Alarms, &newest, result)
}

fn ask_sources_of_fault(fault: &Fault, view: &DecisionView) -> SourceAnswer {
    let origins = [AlertOrigin::Monitor, AlertOrigin::Webhook, AlertOrigin::Alertmanager];
    first_confirmation(origins.into_iter().map(|origin| {
        let episodes = fault.episodes.iter().filter(|episode| AlertOrigin::of_labels(&episode.labels) == origin);
        let fault = Fault {
            key: fault.key.clone(),
            policy: fault.policy.clone(),
            episodes: episodes.cloned().collect(),
            place: Default::default(),
        };

        match origin {
            _ if fault.episodes.is_empty() => Ok(None),
            AlertOrigin::Alertmanager if view.rules.alarms != AlarmsSetup::Delivered => {
                let is_listed = is_alert_listed(&fault, view.listed_alarms()?, view);
                Ok(view.seen.alarms.observed_at().filter(|_| is_listed))
            }
            // A flapping part may read good at this moment, so its episodes are the evidence.
            _ if is_flapping(&fault, view) => Ok(Some(view.now)),
            AlertOrigin::Monitor => {
                let firing = fault.episodes.iter().filter(|episode| episode.is_firing());
                first_confirmation(firing.map(|episode| ask_monitor(&fault, episode, view)))
            }
            AlertOrigin::Webhook | AlertOrigin::Alertmanager => Ok(fault.is_firing().then_some(view.now)),
        }
    }))
}

/// Combines answers: a confirmation wins, and otherwise a source that cannot be read leaves the question open.
fn first_confirmation(answers: impl Iterator<Item = SourceAnswer>) -> SourceAnswer {
    let mut combined = Ok(None);
    for answer in answers {
        match answer {
            Ok(Some(at)) => return Ok(Some(at)),
            Err(wait) if combined.is_ok() => combined = Err(wait),
            _ => {}
        }
    }
    combined
}

/// Looks for the fresh, bad reading behind a firing alert of the monitor.
fn ask_monitor(fault: &Fault, episode: &AlertEpisode, view: &DecisionView) -> SourceAnswer {
    let alarm_class = episode.labels.get("alarm_class").unwrap_or_default();
    let component = episode.labels.get("component").unwrap_or_default();
    // A disk that the BMC or Ceph reports alerts under Proxmox's name for it, which is found by serial number or OSD.
    let listed_disks = last_monitor_readings(view.seen, &fault.key.node, MonitorSource::DiskList);
    let listed_disk = listed_disks.iter().find(|disk| is_name_of_component(&disk.name, component));

    let sources = view.seen.hardware.get(&fault.key.node).into_iter().flat_map(|hardware| &hardware.sources);
    let mut answers = Vec::new();
    for (source, status) in sources {
        // The alert about a BMC that does not answer has no reading. The failing read is its evidence.
        if alarm_class == PartClass::System.alarm_class() && source.is_from_bmc() && status.failure.is_some() {
            return Ok(Some(view.now));
        }
        for part in &status.readings.parts {
            if part.class.alarm_class() != alarm_class || !is_part_of_alert(part, component, listed_disk) {
                continue;
            }
            match part.health {
                PartHealth::Unknown => {}
                PartHealth::Good => answers.push(ensure_fresh(status, view.now).map(|_| None)),
                _ => answers.push(ensure_fresh(status, view.now).map(Some)),
            }
        }
    }

    if answers.is_empty() {
        let why = PortError::NotFound(format!("the monitor has no current reading of {}", fault.key));
        return Err(cannot_see_monitor(UnseenReason::Unknown(why)));
    }
    first_confirmation(answers.into_iter())
}

/// Whether the alert's `component` means this part. `listed_disk` is the disk that Proxmox lists under that name.
fn is_part_of_alert(part: &PartReading, component: &str, listed_disk: Option<&PartReading>) -> bool {
    is_name_of_component(&part.name, component)
        || part.serial.as_ref().is_some_and(|serial| is_name_of_component(serial, component))
        || listed_disk.is_some_and(|disk| !disk.osds.is_disjoint(&part.osds))
}

fn is_name_of_component(name: &str, component: &str) -> bool {
    is_same_part_name(&sanitize_name(name), &sanitize_name(component))
}
