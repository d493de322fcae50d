//! The plan for one node: the one that is shown, approved and carried out.

mod bound_backup_jobs;
mod container_targets;
mod departures;
mod doubtful_targets;
mod guest_placer;
mod inner_networks;
mod new_homes;
mod one_way_moves;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use bound_backup_jobs::is_left_out_of_backups_on;
pub(crate) use container_targets::may_request_ha_move;
use container_targets::{ContainerTargets, forecast_moves_by_maintenance, narrow_container_targets};
use departures::DeparturePlanner;
use doubtful_targets::{avoid_doubtful_targets, warn_of_risks};
use guest_placer::{GuestPlacer, PlacedGuests};
use inner_networks::group_guests_by_inner_bridge;
pub(crate) use new_homes::{find_tie_to_home, list_limited_containers};
use one_way_moves::avoid_one_way_moves;
use pitlane_model::case::Case;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, Guest, PowerState};
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::{MoveMethod, MoveTiming, Plan, PlannedMigration};
use pitlane_model::rates::{DrainForecast, MigrationRates};
use pitlane_model::rules::{HelperSetup, Policy};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::wait::{AccessWait, DrainWait, HaWait, ReadingSource, TargetWait, Wait};

use crate::rules::capacity::processor_load::overload_warning;
use crate::rules::ha::HaForecast;
use crate::rules::migratability::{Migratability, MigrationTargets, migratability_in_case};
use crate::rules::own_guest::move_guest_running_pitlane_first;
use crate::rules::pending_moves::targets_planned_by_other_cases;
use crate::rules::planner_input::{GuestDeparture, PlacedMove, PlacementRequest};
use crate::rules::targets::MigrationObstacle;
use crate::view::{DecisionView, Reading};

/// A plan, together with the guests that it cannot move or place.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PlanWithProblems {
    pub plan: Plan,
    /// Guests that cannot leave the node by any method.
    pub stuck: Vec<Wait>,
    /// Guests that could move but have no target.
    pub unplaced: Vec<Wait>,
    /// The guests that `stuck` and `unplaced` are about.
    pub guests_in_the_way: BTreeSet<GuestId>,
    /// Nodes whose loss could not be absorbed afterwards, with the guests that would find no place.
    pub nodes_without_spare: Vec<(NodeName, Vec<GuestId>)>,
    /// Guests on other nodes that might make room, and whose details have not been read yet.
    pub guests_to_read: BTreeSet<GuestId>,
    /// Warnings for the person who approves the plan.
    pub warnings: Vec<Wait>,
}

/// A plan that does nothing.
pub(crate) fn empty_plan(node: &NodeName) -> Plan {
    Plan {
        node: node.clone(),
        maintenance: false,
        noout: None,
        moves: Vec::new(),
        ha: BTreeMap::new(),
        ha_expected: BTreeMap::new(),
        ha_requests: BTreeMap::new(),
        timing_changes: Default::default(),
        stops: BTreeMap::new(),
        starts_at_boot: BTreeSet::new(),
        stays: BTreeMap::new(),
        in_place: BTreeSet::new(),
        disks: BTreeSet::new(),
        part_in_place: None,
        canary: None,
        warnings: Vec::new(),
        design_limits: Vec::new(),
        forecast: None,
    }
}

/// Makes the plan for `node` from the current observation.
///
/// # Errors
/// Something that the plan needs is not observed.
pub(crate) fn plan_drain(
    node: &NodeName,
    case: Option<&Case>,
    policy: &Policy,
    view: &DecisionView,
) -> Result<PlanWithProblems, Wait> {
    // Nodes to which every migration of this case has failed are avoided, unless a guest has no place without them.
    if let Some(case) = case.filter(|case| !case.owed.failed_targets.is_empty())
        && let Some(planned) = plan_drain_without_targets(case, &case.owed.failed_targets, policy, view)?
    {
        return Ok(planned);
    }
    let plan_with = |containers: &ContainerTargets| build_plan(node, case, policy, view, None, None, containers);
    let usual = plan_with(&ContainerTargets::new())?;
    match case {
        Some(case) => narrow_container_targets(usual, case, view, plan_with),
        None => Ok(usual),
    }
}

/// Makes a plan in which pitlane sends no guest to the `avoided` nodes. Returns `None` if a guest has no place then.
///
/// # Errors
/// Something that the plan needs is not observed.
pub(crate) fn plan_drain_without_targets(
    case: &Case,
    avoided: &BTreeSet<NodeName>,
    policy: &Policy,
    view: &DecisionView,
) -> Result<Option<PlanWithProblems>, Wait> {
    let targets = view.cluster()?.nodes.keys().filter(|node| !avoided.contains(*node)).cloned().collect();
    let planned = build_plan(&case.node, Some(case), policy, view, None, Some(targets), &ContainerTargets::new())?;
    Ok((planned.unplaced.is_empty() && planned.stuck.is_empty()).then_some(planned))
}

/// The reason given when a guest gets a new target after a failed move.
pub(crate) const MOVE_FAILED: &str = "its move there failed";

/// What replanning during a drain keeps from the previous plan.
pub(crate) struct PriorPlan<'a> {
    pub approved: &'a Plan,
    /// The moves of the most recent plan.
    pub moves: &'a [PlannedMigration],
    /// Guests whose target has stopped accepting them, with the reason.
    pub lost: &'a BTreeMap<GuestId, String>,
    /// For each guest, the target nodes to which its moves have failed. Replanning may keep such a node as the guest's
    /// target, but never chooses it anew.
    pub failed_at: &'a BTreeMap<GuestId, BTreeSet<NodeName>>,
    pub within: TargetScope,
}

impl PriorPlan<'_> {
    fn is_move_approved(&self, guest: GuestId, method: MoveMethod) -> bool {
        self.approved.moves.iter().any(|m| m.guest == guest && m.how == method)
    }
}

/// The nodes from which replanning may choose a new target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TargetScope {
    /// Any target of the approved plan, which a person has already agreed to.
    Approved,
    Anywhere,
}

/// Replans a running drain. Finished moves stay, running ones are waited for, and the others keep their targets if
/// those still work. Guests that were not approved are not planned.
///
/// # Errors
/// Something that the plan needs is not observed.
pub(crate) fn replan_drain(
    case: &Case,
    policy: &Policy,
    view: &DecisionView,
    prior: &PriorPlan,
) -> Result<PlanWithProblems, Wait> {
    build_plan(&case.node, Some(case), policy, view, Some(prior), None, &ContainerTargets::new())
}

fn build_plan(
    node: &NodeName,
    case: Option<&Case>,
    policy: &Policy,
    view: &DecisionView,
    prior: Option<&PriorPlan>,
    targets: Option<BTreeSet<NodeName>>,
    containers: &ContainerTargets,
) -> Result<PlanWithProblems, Wait> {
    let cluster = view.cluster()?;

    // A canary is needed only if no guest has moved yet; after that, migration is known to work.
    let canary = policy.respond.canary && case.is_none_or(|case| case.owed.guests.is_empty());
    let mut request = PlacementRequest { leaving: Some(node.clone()), targets, canary, ..PlacementRequest::default() };
    apply_prior_plan(&mut request, case, prior, cluster);

    for (id, targets) in containers {
        let others = cluster.nodes.keys().filter(|other| !targets.contains(*other));
        request.lost.entry(*id).or_default().extend(others.map(|other| (other.clone(), "it cannot stay".to_owned())));
    }

    let plan = Plan {
        maintenance: needs_ha_maintenance(view)?,
        noout: view.crush_host_unless_split(node)?.cloned(),
        ..empty_plan(node)
    };

    let predicted = forecast_moves_by_maintenance(node, case, containers, view)?;
    let mut departures =
        DeparturePlanner { view, predicted, containers, plan, stuck: Vec::new(), warnings: Vec::new() };
    for (id, guest) in cluster.guests_on(node) {
        check_memory_size_known(*id, guest)?;
        let migratability = migratability_in_case(*id, guest, case, policy, view)?;
        if let Some(prior) = prior
            && let Migratability::Move(how) = &migratability
            && !prior.is_move_approved(*id, *how)
        {
            continue;
        }
        if let Some(departure) = departures.plan_departure(*id, guest, migratability)? {
            request.going.insert(*id, departure);
        }
    }
    let DeparturePlanner { predicted, mut plan, stuck, mut warnings, .. } = departures;
    if !policy.respond.hookscripts_everywhere {
        warnings.extend(hook_script_warnings(&request.going, view));
    }

    let is_first_plan = prior.is_none();
    if is_first_plan {
        request.promised = targets_planned_by_other_cases(node, view);
    }
    let placer = GuestPlacer { node, case, policy, view, is_first_plan };
    let together = group_guests_by_inner_bridge(node, &request, prior.map(|prior| prior.approved), view);
    let mut placed = placer.place(PlacementRequest { together, ..request.clone() })?;
    // If no node takes them all, a person decides whether they may part.
    if is_first_plan && !placed.placement.left.is_empty() && !placed.request.together.is_empty() {
        placed = placer.place(request)?;
    }
    let PlacedGuests { request, placement, guests_to_read } = avoid_doubtful_targets(placed, &placer, prior)?;
    let placement = avoid_one_way_moves(placement, &request, node, case, view)?;
    warnings.extend(warn_of_risks(&placement, &request.going, &plan, view)?);

    let stuck_guests = request.going.iter().filter(|(_, departure)| **departure == GuestDeparture::Stuck);
    let mut guests_in_the_way: BTreeSet<GuestId> = stuck_guests.map(|(id, _)| *id).collect();
    let mut unplaced = Vec::new();
    for (guest, blockers) in placement.left {
        guests_in_the_way.insert(guest);
        let overfilled = predicted.as_ref().and_then(|predicted| ha_overfill_wait(guest, predicted, &blockers));
        unplaced.push(overfilled.unwrap_or_else(|| no_target_wait(guest, blockers)));
    }

    warnings.extend(target_warnings(&placement.hops, node, policy, view)?);
    warnings.extend(overload_warning(placement.hops.iter().map(|hop| (hop.guest, &hop.to)), cluster));

    plan.moves = migrations_made_by_pitlane(&placement.hops, &request, cluster, view.migration_rates());
    let by_ha = placement.hops.iter().filter(|hop| plan.ha.contains_key(&hop.guest));
    plan.ha_expected = by_ha.map(|hop| (hop.guest, expected_move_timing(hop, view.migration_rates()))).collect();
    let requested = placement.hops.iter().filter(|hop| containers.contains_key(&hop.guest));
    let requested = requested.filter(|hop| plan.ha.contains_key(&hop.guest));
    plan.ha_requests = requested.map(|hop| (hop.guest, hop.to.clone())).collect();
    plan.canary = placement.canary;
    move_guest_running_pitlane_first(&mut plan, view)?;
    if request.canary && plan.canary.is_none() {
        warnings.push(DrainWait::NoCanary.into());
    }

    if !placement.hops.is_empty() {
        plan.forecast = Some(drain_forecast(node, placement.secs, view));
    }
    Ok(PlanWithProblems {
        plan,
        stuck,
        unplaced,
        guests_in_the_way,
        nodes_without_spare: placement.nodes_without_spare,
        guests_to_read,
        warnings,
    })
}

/// Adds the case's finished moves and the prior plan's targets to the request.
fn apply_prior_plan(
    request: &mut PlacementRequest,
    case: Option<&Case>,
    prior: Option<&PriorPlan>,
    cluster: &ClusterSnapshot,
) {
    let owed = case.into_iter().flat_map(|case| &case.owed.guests);
    request.done = owed.filter(|(_, d)| matches!(d.at, GuestLocation::Away { .. })).map(|(id, _)| *id).collect();

    let Some(prior) = prior else { return };
    let home = |m: &PlannedMigration| m.from.clone().unwrap_or_else(|| prior.approved.node.clone());
    for m in prior.moves.iter().filter(|m| cluster.guests.get(&m.guest).is_some_and(|g| g.node == home(m))) {
        // Only a guest that makes room on another node has `from`.
        if m.from.is_some() {
            request.residents.insert(m.guest, m.how);
        }

        let failed = prior.failed_at.get(&m.guest).into_iter().flatten().filter(|node| **node != m.to);
        let mut never: BTreeMap<NodeName, String> = failed.map(|node| (node.clone(), MOVE_FAILED.to_owned())).collect();
        match prior.lost.get(&m.guest) {
            Some(why) => drop(never.insert(m.to.clone(), why.clone())),
            None => drop(request.earlier_targets.insert(m.guest, m.to.clone())),
        }
        if !never.is_empty() {
            request.lost.insert(m.guest, never);
        }
    }

    if prior.within == TargetScope::Approved {
        request.targets = Some(prior.approved.target_nodes().into_iter().cloned().collect());
    }
}

/// One warning for each hook script that a moving guest needs on its target.
fn hook_script_warnings(going: &BTreeMap<GuestId, GuestDeparture>, view: &DecisionView) -> Vec<Wait> {
    let mut guests_by_script: BTreeMap<&String, Vec<GuestId>> = BTreeMap::new();
    for (id, departure) in going {
        if !matches!(departure, GuestDeparture::Ours(_) | GuestDeparture::Ha(_)) {
            continue;
        }
        let detail = view.guest_detail(*id).if_known("only a guest that HA already moves may be unread");
        if let Some(script) = detail.and_then(|detail| detail.hookscript.as_ref()) {
            guests_by_script.entry(script).or_default().push(*id);
        }
    }

    let scripts = guests_by_script.into_iter();
    scripts
        .map(|(script, guests)| Wait::Target(TargetWait::HookscriptNeeded { script: script.clone(), guests }))
        .collect()
}

fn drain_forecast(node: &NodeName, planned_secs: f64, view: &DecisionView) -> DrainForecast {
    let rates = view.migration_rates();
    let network = rates.network_bytes_per_sec(node, view.rules.packing.configured_network_bytes_per_sec(node));
    DrainForecast {
        secs: rates.padded_forecast_secs(planned_secs),
        stream: rates.stream.value.min(network),
        basis: rates.forecast_basis(),
    }
}

/// The wait if HA will put the guest on a node that has no room for it.
fn ha_overfill_wait(
    guest: GuestId,
    predicted: &HaForecast,
    blockers: &[(NodeName, MigrationObstacle)],
) -> Option<Wait> {
    let node = predicted.to.get(&guest)?;
    let (_, obstacle) = blockers.iter().find(|(name, _)| name == node)?;
    Some(Wait::Ha(HaWait::HaOverfills {
        guest,
        node: node.clone(),
        why: obstacle.why.clone(),
        help: obstacle.specific_remedy(),
    }))
}

/// The wait for a guest that no node can take. It shows the first specific remedy among the nodes, because fixing one
/// node is enough.
fn no_target_wait(guest: GuestId, blockers: Vec<(NodeName, MigrationObstacle)>) -> Wait {
    let help = blockers.iter().find_map(|(_, obstacle)| obstacle.specific_remedy());
    Wait::Target(TargetWait::NoTarget {
        guest,
        blockers: blockers.into_iter().map(|(node, obstacle)| (node, obstacle.why)).collect(),
        help,
    })
}

/// Warnings about requirements that the planned targets may not meet, and that put the guest at no risk.
fn target_warnings(
    moves_placed: &[PlacedMove],
    leaving: &NodeName,
    policy: &Policy,
    view: &DecisionView,
) -> Result<Vec<Wait>, Wait> {
    let mut all = Vec::new();
    for PlacedMove { guest, to, .. } in moves_placed {
        // If unknown, the plan has waited for the guest, unless HA already moves it.
        let (Some(row), Ok(detail)) = (view.cluster()?.guests.get(guest), view.guest_detail(*guest)) else {
            continue;
        };

        let targets = MigrationTargets::for_drain(*guest, row, detail, leaving, view)?;
        let doubts = targets.unverified_needs(to, policy.respond.hookscripts_everywhere);
        let is_off = detail.current_power(row.power) == PowerState::Stopped;
        for doubt in doubts.into_iter().filter(|doubt| is_off || doubt.risk.is_none()) {
            all.push(Wait::Target(TargetWait::TargetInDoubt {
                guest: *guest,
                node: to.clone(),
                why: doubt.reason,
                help: doubt.remedy,
            }));
        }
    }
    Ok(all)
}

/// The moves that pitlane makes itself. HA moves its guests in its own order.
fn migrations_made_by_pitlane(
    moves_placed: &[PlacedMove],
    request: &PlacementRequest,
    cluster: &ClusterSnapshot,
    rates: &MigrationRates,
) -> Vec<PlannedMigration> {
    let how = |id: &GuestId| match (request.going.get(id), request.residents.get(id)) {
        (Some(GuestDeparture::Ours(how)), _) | (None, Some(how)) => Some(*how),
        _ => None,
    };

    let ours = moves_placed.iter().filter_map(|hop| {
        let guest = cluster.guests.get(&hop.guest)?;
        Some(PlannedMigration {
            guest: hop.guest,
            name: guest.name.clone(),
            kind: guest.kind,
            to: hop.to.clone(),
            how: how(&hop.guest)?,
            from: hop.resident.then(|| guest.node.clone()),
            after: hop.after.iter().copied().filter(|other| how(other).is_some()).collect(),
            expected: Some(expected_move_timing(hop, rates)),
        })
    });
    ours.collect()
}

fn expected_move_timing(placed_move: &PlacedMove, rates: &MigrationRates) -> MoveTiming {
    MoveTiming {
        begins: rates.padded_forecast_secs(placed_move.starts),
        ends: rates.padded_forecast_secs(placed_move.ends),
    }
}

/// Checks that the guest's memory size is known. Proxmox's guest list loses it when the node has not reported for long,
/// and a size of zero would give a wrong plan.
///
/// # Errors
/// The size is not known.
fn check_memory_size_known(id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if guest.template || guest.power == PowerState::Stopped || guest.memory > 0 {
        return Ok(());
    }
    let why = PortError::BadResponse(format!("the list shows no size for guest {id}"));
    Err(AccessWait::CannotSee { source: ReadingSource::Guest, why: UnseenReason::Unknown(why) }.into())
}

/// HA maintenance keeps HA from moving guests back onto the node. It is needed only if HA is in use, and possible only
/// with the helper or through the API.
pub(crate) fn needs_ha_maintenance(view: &DecisionView) -> Result<bool, Wait> {
    let can_switch = view.rules.helper == HelperSetup::Installed || view.rules.maintenance_api;
    Ok(can_switch && view.ha_status()?.is_in_use())
}

#[cfg(test)]
mod tests;
