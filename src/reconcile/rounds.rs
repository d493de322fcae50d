//! Reads what rounds need: the nodes' software, the running tasks, and the observations for planning a round.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::PveTask;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rounds::Round;
use pitlane_model::rules::Rules;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::Wait;

use super::observe::observe_all;
use super::reader::Reads;
use super::survey::is_survey_complete;
use super::{FleetRecords, Ports, StoreCache};

/// The maximum number of ssh processes per turn. Nodes beyond this limit are read in later turns.
pub(super) const SSH_CALLS_MAX: usize = 8;
const SLOW_READS_MAX: usize = 3;

pub(super) async fn refresh_stale_software_readings(
    ports: &Ports,
    read_plan: &ReadPlan,
    previous: &Observed,
) -> BTreeMap<NodeName, Seen<NodeSoftware>> {
    let mut all = BTreeMap::new();
    let mut due = Vec::new();
    for (node, age_max) in &read_plan.software {
        match previous.software.get(node) {
            Some(seen @ Seen::Known { at, .. }) if age_at(ports.clock.now(), *at) < age_max.0 => {
                drop(all.insert(node.clone(), seen.clone()))
            }
            _ => due.push(node),
        }
    }
    let mut reads = Reads::all_at_once();
    for node in due.into_iter().take(SSH_CALLS_MAX) {
        reads.add(node.clone(), read_node_software(ports, node));
    }
    all.extend(reads.collect().await);
    all
}

async fn read_node_software(ports: &Ports, node: &NodeName) -> Seen<NodeSoftware> {
    let Some(helper) = &ports.helper else {
        return PortError::NotConfigured("no root helper is configured".to_owned()).into();
    };
    ports.reader().read(node.as_str(), helper.read_software(node)).await
}

pub(super) async fn read_running_tasks(ports: &Ports, read_plan: &ReadPlan) -> Seen<Vec<PveTask>> {
    // The tasks also show whether a target is shutting down.
    let may_place_guests =
        !read_plan.surveys.is_empty() || !read_plan.guests.is_empty() || !read_plan.restore_jobs.is_empty();
    if !read_plan.running_tasks && !may_place_guests {
        return Seen::NotAsked;
    }
    ports.reader().read("Proxmox", ports.pve.read_running_tasks(&read_plan.avoided_members)).await
}

/// Plans a round as the turns would, but stores nothing. The inner error says what is wrong with the round file.
pub(super) async fn preview_round_or_explain_mistake(
    ports: &Ports,
    rules: &Rules,
    store_cache: &StoreCache,
    fleet_records: &FleetRecords,
    file: &RoundFile,
) -> Result<Result<Round, String>, PortError> {
    let mut state = StoredState {
        round: None,
        upcoming_rounds: Vec::new(),
        ..StoredState::clone(&*store_cache.load_state(ports).await?)
    };
    let nothing = Observed::empty_at(Time::MIN);
    let mut seen = observe_all(ports, rules, &ReadPlan::default(), &state, &nothing).await?;
    if matches!(seen.cluster_read_error(), Some(PortError::TooSlow(_))) {
        seen = observe_all(ports, rules, &ReadPlan::default(), &state, &nothing).await?;
    }
    seen.cluster_read_error().map_or(Ok(()), Err)?;
    let mut round = match pitlane_decide::draft_round(file, "pitlane".into(), &state, &seen, rules) {
        Ok(round) => round,
        Err(wrong) => return Ok(Err(wrong)),
    };
    let precedents = fleet_records.read_precedents(vec![file], &nothing, seen.at).await;
    // Limit the passes of the loop below. Each pass normally plans at least one node. A few extra passes allow for
    // readings that were too old when they arrived.
    let mut passes_left = round.nodes.len() + SLOW_READS_MAX;
    let mut was_last_pass_late = false;
    loop {
        state.round = Some(round.clone());
        seen = observe_all(ports, rules, &pitlane_decide::plan_reads(&state), &state, &seen).await?;
        seen.precedents.clone_from(&precedents);
        let (planned, progress) = pitlane_decide::continue_planning(round, &state, &seen, rules);
        // A busy node may answer late once. If the next answer is late too, the cause is another.
        let is_late = progress.as_ref().is_err_and(Wait::is_about_late_reading);
        let may_read_again = is_late && !was_last_pass_late;
        was_last_pass_late = is_late;
        if may_read_again {
            // A late survey would be used again.
            seen.surveys.retain(|_, survey| is_survey_complete(survey));
        }

        round = match (planned, progress) {
            (round, Ok(())) => return Ok(Ok(Round { wait: None, ..round })),
            (round, Err(wait)) if wait.needs_detailed_read() && passes_left > 0 => round,
            (round, Err(wait)) if (wait.is_about_stale_reading() || may_read_again) && passes_left > 0 => {
                Round { wait: Some(wait), ..round }
            }
            (_, Err(wait)) => return Err(PortError::Unreachable(format!("{wait}; {}", wait.remedy()))),
        };
        passes_left -= 1;
    }
}
