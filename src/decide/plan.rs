//! The plan for one node: the one that is shown, approved and carried out.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::{Case, Origin};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, Opinion, Power};
use pitlane_model::owed::Whereabouts;
use pitlane_model::plan::{Expected, How, Move, Plan};
use pitlane_model::rates::{Forecast, Rates};
use pitlane_model::rules::{HelperSetup, Mode, Policy, Rules};
use pitlane_model::seen::{Blind, Trouble};
use pitlane_model::wait::{Source, Wait};

use super::ha;
use super::live::{self, Departure, Hop, PlacementRequest};
use super::own_guest;
use super::promised::promised;
use super::residents;
use super::view::View;
use super::way::{Obstacle, Targets, Way, way};

/// A plan, and what keeps it from being whole.
#[derive(Clone, Debug, PartialEq)]
pub struct Planned {
    pub plan: Plan,
    /// Guests that no way leads off the node.
    pub stuck: Vec<Wait>,
    /// Guests that have a way and no place to go to.
    pub unplaced: Vec<Wait>,
    /// Nodes whose loss could not be absorbed afterwards, with the guests that would find no place.
    pub fragile: Vec<(NodeName, Vec<GuestId>)>,
    /// Guests elsewhere that might make room, and have not been read in full yet.
    pub ask_about: BTreeSet<GuestId>,
    /// For the person who approves.
    pub warnings: Vec<Wait>,
}

/// Will a person read this case's plan before it is carried out?
pub fn agreed(case: Option<&Case>, policy: &Policy, rules: &Rules) -> bool {
    let person = case.is_none_or(|case| matches!(case.origin, Origin::Person { .. }));
    person || rules.mode_of(policy) != Mode::Act
}

/// A plan that does nothing.
pub fn empty(node: &NodeName) -> Plan {
    Plan {
        node: node.clone(),
        maintenance: false,
        noout: None,
        moves: Vec::new(),
        ha: BTreeMap::new(),
        ha_expected: BTreeMap::new(),
        stops: BTreeMap::new(),
        stays: BTreeMap::new(),
        in_place: BTreeSet::new(),
        canary: None,
        warnings: Vec::new(),
        forecast: None,
    }
}

/// Makes the plan for `node` from what is seen now.
///
/// # Errors
/// Something needed for it cannot be seen.
pub fn plan(node: &NodeName, case: Option<&Case>, policy: &Policy, view: &View) -> Result<Planned, Wait> {
    make(node, case, policy, view, None)
}

/// Why a guest goes elsewhere whose move failed.
pub const MOVE_FAILED: &str = "its move there failed";

/// What a plan that is made on the way keeps of the one before.
pub struct PriorPlan<'a> {
    pub approved: &'a Plan,
    /// As planned last.
    pub moves: &'a [Move],
    /// Guests whose target does not take them any more, and why.
    pub lost: &'a BTreeMap<GuestId, String>,
    /// Where moves of a guest have failed: it is sent there only if that is its target already.
    pub failed_at: &'a BTreeMap<GuestId, BTreeSet<NodeName>>,
    pub within: Within,
}

impl PriorPlan<'_> {
    fn approves(&self, guest: GuestId, how: How) -> bool {
        self.approved.moves.iter().any(|m| m.guest == guest && m.how == how)
    }
}

/// Where guests may go that need another target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Within {
    /// To any target of the approved plan: that much a person has agreed to.
    Approved,
    Anywhere,
}

/// Plans again for a node that is being drained: finished moves stay, those under way are waited for, and all others keep
/// their targets as far as these still work. Guests that were not approved are not planned.
///
/// # Errors
/// Something needed for it cannot be seen.
pub fn again(case: &Case, policy: &Policy, view: &View, prior: &PriorPlan) -> Result<Planned, Wait> {
    make(&case.node, Some(case), policy, view, Some(prior))
}

fn make(
    node: &NodeName,
    case: Option<&Case>,
    policy: &Policy,
    view: &View,
    prior: Option<&PriorPlan>,
) -> Result<Planned, Wait> {
    let agreed = agreed(case, policy, view.rules);
    let cluster = view.cluster()?;
    let mut request = PlacementRequest { leaving: Some(node.clone()), ..PlacementRequest::default() };
    // Once something has moved, the way between the nodes is known.
    request.canary = policy.respond.canary && case.is_none_or(|case| case.owed.guests.is_empty());
    keep_promises(&mut request, case, prior, cluster);
    let mut plan = empty(node);
    plan.maintenance = needs_maintenance(view)?;
    plan.noout = view.one_host(node)?.cloned();
    let predicted = ha::forecast(node, cluster, view.ha()?, view.ha_rules()?);
    let mut departures = Departures { view, predicted, plan, stuck: Vec::new(), warnings: Vec::new() };
    let mut scripts: BTreeMap<&String, Vec<GuestId>> = BTreeMap::new();
    for (id, guest) in cluster.guests_on(node) {
        sized(*id, guest)?;
        let way = way(*id, guest, policy, agreed, view)?;
        if matches!(way, Way::Move(how) if prior.is_some_and(|prior| !prior.approves(*id, how))) {
            continue;
        }
        let Some(departure) = departures.of(*id, guest, way)? else { continue };
        if matches!(departure, Departure::Ours(_) | Departure::Ha(_))
            && let Some(script) = view.guest(*id).ok().and_then(|detail| detail.hookscript.as_ref())
        {
            scripts.entry(script).or_default().push(*id);
        }
        request.going.insert(*id, departure);
    }
    let Departures { predicted, mut plan, stuck, mut warnings, .. } = departures;
    if !policy.respond.hookscripts_everywhere {
        let needed = scripts.into_iter();
        warnings
            .extend(needed.map(|(script, guests)| Wait::HookscriptNeeded { script: script.clone(), guests }));
    }
    if prior.is_none() {
        request.promised = promised(node, view);
        request.residents = residents::that_may_move(node, policy, agreed, view)?;
    }
    let placement = live::place_guests(&request, view)?;
    let ask_about = residents::ask_about(node, &placement, view)?;
    let mut unplaced = Vec::new();
    for (guest, blockers) in placement.left {
        let overfilled = predicted.as_ref().and_then(|predicted| overfilled(guest, predicted, &blockers));
        unplaced.push(overfilled.unwrap_or_else(|| no_target(guest, blockers)));
    }
    plan.moves = moves(&placement.hops, &request, cluster, view.rates());
    warnings.extend(doubts(&placement.hops, node, policy, view)?);
    let by_ha = placement.hops.iter().filter(|hop| plan.ha.contains_key(&hop.guest));
    plan.ha_expected = by_ha.map(|hop| (hop.guest, expected(hop, view.rates()))).collect();
    plan.canary = placement.canary;
    if case.is_some_and(|case| case.work.is_some()) {
        own_guest::goes_first(&mut plan, view)?;
    }
    if request.canary && plan.canary.is_none() {
        warnings.push(Wait::NoCanary);
    }
    plan.forecast = (!placement.hops.is_empty()).then(|| Forecast {
        secs: view.rates().promised(placement.secs),
        stream: view.rates().stream.value.min(view.rates().nic(node, view.rules.packing.nic(node))),
        basis: view.rates().basis(),
    });
    Ok(Planned { plan, stuck, unplaced, fragile: placement.fragile, ask_about, warnings })
}

/// What an earlier plan promised, and what is done of it.
fn keep_promises(
    request: &mut PlacementRequest,
    case: Option<&Case>,
    prior: Option<&PriorPlan>,
    cluster: &Opinion,
) {
    let owed = case.into_iter().flat_map(|case| &case.owed.guests);
    request.done =
        owed.filter(|(_, d)| matches!(d.at, Whereabouts::Away { .. })).map(|(id, _)| *id).collect();
    let Some(prior) = prior else { return };
    let home = |m: &Move| m.from.clone().unwrap_or_else(|| prior.approved.node.clone());
    for m in prior.moves.iter().filter(|m| cluster.guests.get(&m.guest).is_some_and(|g| g.node == home(m))) {
        if m.from.is_some() {
            request.residents.insert(m.guest, m.how);
        }
        let failed = prior.failed_at.get(&m.guest).into_iter().flatten().filter(|node| **node != m.to);
        let mut never: BTreeMap<NodeName, String> =
            failed.map(|node| (node.clone(), MOVE_FAILED.to_owned())).collect();
        match prior.lost.get(&m.guest) {
            Some(why) => drop(never.insert(m.to.clone(), why.clone())),
            None => drop(request.keep.insert(m.guest, m.to.clone())),
        }
        if !never.is_empty() {
            request.lost.insert(m.guest, never);
        }
    }
    if prior.within == Within::Approved {
        request.targets = Some(prior.approved.targets().into_iter().cloned().collect());
    }
}

/// Decides how each guest leaves the node, and collects what that means for the plan.
struct Departures<'a> {
    view: &'a View<'a>,
    /// Where HA will put its guests; `None` where that cannot be predicted.
    predicted: Option<ha::Forecast>,
    plan: Plan,
    stuck: Vec<Wait>,
    warnings: Vec<Wait>,
}

impl Departures<'_> {
    /// `None`: the guest stays on the node.
    fn of(&mut self, id: GuestId, guest: &Guest, way: Way) -> Result<Option<Departure>, Wait> {
        Ok(Some(match way {
            Way::Ha => self.by_ha(id, guest)?,
            Way::Move(how) => {
                if how.restarts() {
                    self.warnings.push(Wait::ContainerRestarts { guest: id });
                }
                Departure::Ours(how)
            }
            Way::ShutDown(why) => {
                self.warnings.push(Wait::ShutsDown { guest: id });
                self.plan.stops.insert(id, why);
                Departure::Down
            }
            Way::Stays(why) => {
                self.plan.stays.insert(id, why);
                return Ok(None);
            }
            Way::Stuck(obstacle) => self.stuck(obstacle.wait(id)),
        }))
    }

    /// HA moves its guests without asking: there has to be room where it will put them.
    fn by_ha(&mut self, id: GuestId, guest: &Guest) -> Result<Departure, Wait> {
        if guest.kind == GuestKind::Lxc && guest.power != Power::Stopped {
            self.warnings.push(Wait::ContainerRestarts { guest: id });
        }
        let (view, leaving) = (self.view, self.plan.node.clone());
        let mut nodes = match ha::candidates(id, &leaving, view.cluster()?, view.ha()?, view.ha_rules()?) {
            Ok(nodes) => nodes,
            Err(no_place) => return Ok(self.stuck(no_place)),
        };
        self.plan.ha.insert(id, nodes.clone());
        if let Some(predicted) = &self.predicted {
            let Some(to) = predicted.to.get(&id) else {
                let why = predicted.stalls.get(&id).cloned();
                let why = why.unwrap_or_else(|| "its manager does not move it".to_owned());
                return Ok(self.stuck(Wait::HaNoCandidate { guest: id, why, help: None }));
            };
            nodes = [to.clone()].into();
        }
        // HA does not check whether the node takes the guest, and tries for ever.
        if let Ok(detail) = view.guest(id) {
            let targets = Targets::of_drain(id, guest, detail, &leaving, view)?.moved_by_ha();
            if let Some((node, no)) = nodes.iter().find_map(|node| Some((node, targets.refusal(node)?))) {
                let why = format!("it may choose {node}, which is unfit ({})", no.why);
                let help =
                    no.special_help().map(|help| format!("{help}; or keep it off {node} with an HA rule"));
                return Ok(self.stuck(Wait::HaNoCandidate { guest: id, why, help }));
            }
        }
        Ok(Departure::Ha(nodes))
    }

    fn stuck(&mut self, why: Wait) -> Departure {
        self.stuck.push(why);
        Departure::Stuck
    }
}

/// HA will put the guest on a node that has no room for it.
fn overfilled(guest: GuestId, predicted: &ha::Forecast, blockers: &[(NodeName, Obstacle)]) -> Option<Wait> {
    let node = predicted.to.get(&guest)?;
    let (_, no) = blockers.iter().find(|(name, _)| name == node)?;
    Some(Wait::HaOverfills { guest, node: node.clone(), why: no.why.clone(), help: no.special_help() })
}

/// With the remedy for the first node that has one of its own: one open node is enough.
fn no_target(guest: GuestId, blockers: Vec<(NodeName, Obstacle)>) -> Wait {
    let help = blockers.iter().find_map(|(_, no)| no.special_help());
    Wait::NoTarget { guest, blockers: blockers.into_iter().map(|(node, no)| (node, no.why)).collect(), help }
}

/// What the planned targets may lack, for all that can be seen.
fn doubts(hops: &[Hop], leaving: &NodeName, policy: &Policy, view: &View) -> Result<Vec<Wait>, Wait> {
    let mut all = Vec::new();
    for Hop { guest, to, .. } in hops {
        let (Some(row), Ok(detail)) = (view.cluster()?.guests.get(guest), view.guest(*guest)) else {
            continue;
        };
        let targets = Targets::of_drain(*guest, row, detail, leaving, view)?;
        for doubt in targets.doubts(to, policy.respond.hookscripts_everywhere) {
            all.push(Wait::TargetInDoubt {
                guest: *guest,
                node: to.clone(),
                why: doubt.reason,
                help: doubt.remedy,
            });
        }
    }
    Ok(all)
}

/// Those that are ours to move; what HA moves, it moves in an order of its own.
fn moves(hops: &[Hop], request: &PlacementRequest, cluster: &Opinion, rates: &Rates) -> Vec<Move> {
    let how = |id: &GuestId| match (request.going.get(id), request.residents.get(id)) {
        (Some(Departure::Ours(how)), _) | (None, Some(how)) => Some(*how),
        _ => None,
    };
    let ours = hops.iter().filter_map(|hop| {
        let guest = cluster.guests.get(&hop.guest)?;
        Some(Move {
            guest: hop.guest,
            name: guest.name.clone(),
            kind: guest.kind,
            to: hop.to.clone(),
            how: how(&hop.guest)?,
            from: hop.resident.then(|| guest.node.clone()),
            after: hop.after.iter().copied().filter(|other| how(other).is_some()).collect(),
            expected: Some(expected(hop, rates)),
        })
    });
    ours.collect()
}

fn expected(hop: &Hop, rates: &Rates) -> Expected {
    Expected { begins: rates.promised(hop.starts), ends: rates.promised(hop.ends) }
}

/// The list loses a guest's size when its node is silent for long. No guest can be placed by a size of zero.
///
/// # Errors
/// The size is not known.
fn sized(id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if guest.template || guest.power == Power::Stopped || guest.memory > 0 {
        return Ok(());
    }
    let why = Trouble::Nonsense(format!("the list shows no size for guest {id}"));
    Err(Wait::CannotSee { source: Source::Guest, why: Blind::Unknown(why) })
}

/// HA maintenance keeps HA from filling the node again. Without HA in use, or without the helper, there is none.
pub fn needs_maintenance(view: &View) -> Result<bool, Wait> {
    Ok(view.rules.helper == HelperSetup::Installed && view.ha()?.in_use())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{guest, plan, world};

    #[test]
    fn a_plan_made_on_the_way_keeps_to_the_approved_targets_where_it_has_to() {
        let go = |guest, to: &str| Move {
            guest: GuestId(guest),
            name: "c".into(),
            kind: GuestKind::Qemu,
            to: to.into(),
            how: How::Live,
            from: None,
            after: Vec::new(),
            expected: None,
        };
        let approved = Plan { moves: vec![go(7, "pve3"), go(8, "pve4"), go(9, "pve4")], ..plan() };
        let mut cluster = world().pve.first.any_age().expect("it is seen").clone();
        cluster.guests =
            [(7, "pve2"), (8, "pve2"), (9, "pve4")].map(|(id, on)| (GuestId(id), guest(on))).into();
        let lost = [(GuestId(8), "too full".to_owned())].into();
        let request_of = |within| {
            let (moves, failed_at, mut request) =
                (&approved.moves, BTreeMap::new(), PlacementRequest::default());
            let prior = PriorPlan { approved: &approved, moves, lost: &lost, failed_at: &failed_at, within };
            keep_promises(&mut request, None, Some(&prior), &cluster);
            request
        };
        let within = request_of(Within::Approved);
        assert_eq!(within.targets, Some(["pve3".into(), "pve4".into()].into()));
        assert_eq!(within.keep, [(GuestId(7), "pve3".into())].into(), "a guest that has not arrived goes on");
        assert_eq!(within.lost.keys().copied().collect::<Vec<_>>(), [GuestId(8)]);
        assert_eq!(request_of(Within::Anywhere).targets, None);
    }
}
