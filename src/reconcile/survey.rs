//! Reads the backups, replication jobs and processors of the nodes that need a verdict.
//!
//! Listing backups is slow, and slower the more there are, so it is done at most every few minutes. A failed read is
//! retried sooner, but not in every turn, to spare a backup server that is already struggling.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::join_all;
use pitlane_decide::ReadShortcuts;
use pitlane_decide::recovery::has_current_backup_lists;
use pitlane_model::case::Phase;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{BackupSource, NodeSurvey, StorageDefinition, TokenPrivileges};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use super::backup_lists::{BackupListLimit, BackupLister, LONG_LIST_TIMEOUT};
use super::member_conditions::{CONDITION_REREAD_AFTER, update_member_conditions};
use super::observe::advance_observation_to_now;
use super::reader::{SOURCE_TIMEOUT, TimeLimit};
use super::{Ports, Reconciler};

/// How often backups are listed again, so a backup that has just ended is seen after this time at the latest.
pub(super) const REREAD_AFTER: Duration = Duration::from_secs(300);
/// The shorter interval that applies if part of a survey could not be read.
const RETRY_INCOMPLETE_AFTER: Duration = Duration::from_secs(60);

impl Reconciler {
    /// Reads the node's backups, replication jobs and processors ahead of its next verdict. This is for a process that
    /// runs no turns and therefore has no recovery catalog. Use one `lister` for all nodes.
    pub async fn prefetch_survey(&self, node: &NodeName, lister: &BackupLister, privileges: Option<&TokenPrivileges>) {
        let inputs = self.current_inputs();
        let avoid = BTreeSet::from([node.clone()]);
        let survey = read_survey_with_long_timeout(&inputs.ports, lister, privileges, node, &avoid).await;
        self.snapshot
            .send_modify(|snapshot| drop(Arc::make_mut(snapshot).observed.surveys.insert(node.clone(), survey)));
    }
}

/// Reads a survey and waits for each list of backups as long as Proxmox itself would. Never call this within a turn.
pub(super) async fn read_survey_with_long_timeout(
    ports: &Ports,
    lister: &BackupLister,
    privileges: Option<&TokenPrivileges>,
    node: &NodeName,
    avoid: &BTreeSet<NodeName>,
) -> NodeSurvey {
    let mut survey = ports.pve.survey_node_with_long_timeout(node, avoid).await;
    if let Some(privileges) = privileges {
        let limit = BackupListLimit::EachWithin(LONG_LIST_TIMEOUT);
        lister.complete_survey(&mut survey, node, privileges, |member| avoid.contains(member), limit).await;
    }
    survey
}

pub(super) struct Surveys {
    pub by_node: BTreeMap<NodeName, NodeSurvey>,
    pub without_backups: BTreeSet<NodeName>,
}

/// Reads what would be too old at `needed_at`, and takes the rest from `previous`.
pub(super) async fn read_surveys(
    ports: &Ports,
    read_plan: &ReadPlan,
    previous: &Observed,
    shortcuts: &ReadShortcuts,
    needed_at: Time,
) -> Surveys {
    let deadline = tokio::time::Instant::now() + SOURCE_TIMEOUT;
    let avoid = &read_plan.avoided_members;

    let mut by_node = BTreeMap::new();
    let mut without_backups = BTreeSet::new();
    let mut reads = Vec::new();
    for node in &read_plan.surveys {
        let needs_backups = !shortcuts.returning_nodes.contains(node);
        let has_backups = !previous.surveys_without_backups.contains(node);
        let earlier = previous.surveys.get(node).filter(|_| has_backups || !needs_backups);
        let read = if let Some(survey) = earlier.filter(|survey| may_reuse_survey(survey, previous, needed_at)) {
            by_node.insert(node.clone(), survey.clone());
            without_backups.extend(previous.surveys_without_backups.get(node).cloned());
            continue;
        } else if needs_backups {
            read_survey_within_turn(ports, node, avoid).left_future()
        } else {
            without_backups.insert(node.clone());
            read_survey_for_return(ports, node, avoid).right_future()
        };
        reads.push(read.map(|survey| (node.clone(), survey)));
    }

    let updates = update_member_conditions(&mut by_node, ports, avoid, needed_at, shortcuts.needs_services(previous));
    let (new_surveys, ()) = tokio::join!(join_all(reads), updates);
    by_node.extend(new_surveys);
    super::target_links::add_links(&mut by_node, ports, deadline).await;
    Surveys { by_node, without_backups }
}

async fn read_survey_for_return(ports: &Ports, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
    let now = ports.clock.now();
    let survey = TimeLimit::OF_SOURCE.wait_for("Proxmox", ports.pve.survey_node_without_backups(node, avoid)).await;
    survey.unwrap_or_else(|late| failed_survey(now, late))
}

async fn read_survey_within_turn(ports: &Ports, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
    let now = ports.clock.now();
    match TimeLimit::OF_SOURCE.wait_for("Proxmox", ports.pve.survey_node(node, avoid)).await {
        Ok(survey) => NodeSurvey { lacks_hidden_backups: BackupLister::from_ports(ports).has_sources(), ..survey },
        Err(late) => failed_survey(now, late),
    }
}

/// Lists the backups that Proxmox's API hides, unless the recovery catalog has them. Call it after the other readings,
/// which the lists would slow down on busy nodes.
pub(super) async fn add_hidden_backups(
    observed: &mut Observed,
    ports: &Ports,
    rules: &Rules,
    state: &StoredState,
    avoid: &BTreeSet<NodeName>,
    deadline: tokio::time::Instant,
) {
    let is_draining = |node: &NodeName| {
        state.cases.iter().any(|case| case.node == *node && matches!(case.phase, Phase::Draining { .. }))
    };
    let needs_lists = |node: &NodeName| !is_draining(node) && !has_current_backup_lists(node, observed, rules);
    let lacking = observed.surveys.iter().filter(|(node, survey)| survey.lacks_hidden_backups && needs_lists(node));
    let nodes: BTreeSet<NodeName> = lacking.map(|(node, _)| node.clone()).collect();
    let Some(privileges) = observed.pve.privileges.last_value().filter(|_| !nodes.is_empty()) else { return };

    let lister = &BackupLister::from_ports(ports);
    let surveys = observed.surveys.iter_mut().filter(|(node, _)| nodes.contains(*node));
    join_all(surveys.map(|(node, survey)| async move {
        let is_avoided = |member: &NodeName| member == node || avoid.contains(member);
        lister.complete_survey(survey, node, privileges, is_avoided, BackupListLimit::AllUntil(deadline)).await;
        survey.lacks_hidden_backups = false;
    }))
    .await;
    advance_observation_to_now(observed, ports);
}

fn may_reuse_survey(survey: &NodeSurvey, previous: &Observed, now: Time) -> bool {
    let age_max = if is_survey_complete(survey) { REREAD_AFTER } else { RETRY_INCOMPLETE_AFTER };
    age_at(now, survey.asked_at) < age_max && !lacks_member_that_came_online(survey, previous)
}

/// A survey has no members at all if their list could not be read; that one is retried by its age.
fn lacks_member_that_came_online(survey: &NodeSurvey, previous: &Observed) -> bool {
    let Seen::Known { value: cluster, at } = &previous.pve.first else { return false };
    let lacks_member = cluster.nodes.iter().any(|(node, row)| row.online && !survey.machines.contains_key(node));
    lacks_member && !survey.machines.is_empty() && age_at(*at, survey.asked_at) >= CONDITION_REREAD_AFTER
}

/// Drops the surveys that were made while their own node was offline, once it is back, so that the next pass reads them.
/// Its guests' needs are judged by comparing it with their targets, and would otherwise pass as mere doubts.
pub(super) fn drop_surveys_of_returned_nodes(observed: &mut Observed, previous: &Observed) {
    let Some(cluster) = observed.pve.first.last_value() else { return };
    let was_online = |node| previous.pve.first.last_value().is_none_or(|earlier| earlier.is_online(node));
    let has_returned = |node| cluster.is_online(node) && !was_online(node);
    let returned: Vec<&NodeName> = cluster.nodes.keys().filter(|node| has_returned(node)).collect();
    observed.surveys.retain(|node, survey| !returned.contains(&node) || survey.machines.contains_key(node));
}

pub(super) fn is_survey_complete(survey: &NodeSurvey) -> bool {
    let known = |store: &StorageDefinition| match &store.backups {
        // A Backup Server goes on reading its manifests after the time-out, so asking sooner would only slow it down.
        Seen::Unknown { why: PortError::TooSlow(_) } => store.origin.source == BackupSource::BackupServer,
        Seen::Unknown { .. } => false,
        Seen::Known { .. } | Seen::NotAsked => true,
    };
    survey.replicas.last_value().is_some()
        && survey.stores.last_value().is_some_and(|stores| stores.values().all(known))
        && survey.machines.values().all(|machine| machine.last_value().is_some())
}

fn failed_survey(asked_at: Time, why: PortError) -> NodeSurvey {
    let replicas = why.clone().into();
    NodeSurvey { asked_at, replicas, stores: why.into(), lacks_hidden_backups: false, machines: BTreeMap::new() }
}
