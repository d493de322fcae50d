//! A round as announced work: which cases it speaks for, and how it affects the guests of its nodes.

use pitlane_model::case::{Case, Phase};
use pitlane_model::customers::{GuestEffects, RoundOwnerHints};
use pitlane_model::harm::{DowntimeKind, GuestHarm};
use pitlane_model::ids::GuestId;
use pitlane_model::plan::RestartPause;
use pitlane_model::rounds::{Round, RoundAnnouncement, RoundNode};
use pitlane_model::rules::MANUAL_POLICY;

use super::audience::new_guest_effect;
use super::work::{AnnouncedWork, WorkScope};
use crate::features::status_page::latest_public_update;
use crate::rules::planned_work::harm_of_fate;
use crate::view::{DecisionView, Reading};

impl<'a> AnnouncedWork<'a> {
    pub(crate) fn of_round(
        round: &Round,
        announcement: &RoundAnnouncement,
        remaining_guests: Option<GuestEffects>,
        view: &DecisionView<'a>,
    ) -> Self {
        let node_out = round.nodes_to_drain().find(|entry| entry.work_began_at.is_some() && !entry.result.in_place);
        Self {
            number: announcement.number,
            scope: WorkScope::Round { remaining_guests },
            planned_start: round.date.as_ref().map(|date| date.begins),
            node: node_out.map(|entry| entry.node.clone()),
            policy_rules: view.rules.find_policy(&MANUAL_POLICY.into()).and_then(|policy| policy.customers.as_ref()),
            waived_at: announcement.waived_at,
            waived_guests: announcement.waived_guests.clone(),
        }
    }
}

/// The round whose announcement stands for this case. Such a case writes no letters and publishes nothing.
pub(crate) fn round_announcing_case<'a>(
    case: &Case,
    view: &DecisionView<'a>,
) -> Option<(&'a Round, &'a RoundAnnouncement)> {
    let name = &case.work.as_ref()?.round;
    let round = view.state.unfinished_rounds().find(|round| round.name() == name.as_str())?;
    let has_own_maintenance = latest_public_update(case.id, view).is_some();
    Some((round, round.announcement_for_case(case, has_own_maintenance)?))
}

/// The guests of a node that a round has drained and that has since become a repair. Its case has no plan left from
/// which to tell their owners.
pub(super) fn guests_of_case_that_left_its_round<'a>(
    case: &Case,
    view: &DecisionView<'a>,
) -> Option<(GuestEffects, Option<&'a RoundOwnerHints>)> {
    let is_out = case.schedule.has_begun() && matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
    let round = view.state.round.as_ref().filter(|round| is_out && round.announcement.is_some())?;
    let entry = round.nodes.iter().find(|entry| !case.belongs_to_round() && entry.cases.contains(&case.id))?;
    Some((guest_effects_of_node(entry, view), view.state.owner_hints_of(round)))
}

/// The effect of draining this node on each guest. A plan that a released version stored names only the guests that
/// are interrupted.
pub(crate) fn guest_effects_of_node(entry: &RoundNode, view: &DecisionView) -> GuestEffects {
    let Some(plan) = &entry.plan else { return GuestEffects::new() };
    let effect_on = |id: GuestId, name: String, harm: GuestHarm| {
        let usual_pause = || RestartPause::for_guest(id, None, view.migration_rates()).to_period();
        (id, new_guest_effect(name, harm, plan.restart_pauses.get(&id).copied().unwrap_or_else(usual_pause)))
    };
    if let Some(effect) = &plan.effect {
        let guests = effect.guests.iter();
        return guests.map(|(id, guest)| effect_on(*id, guest.name.clone(), harm_of_fate(guest.fate))).collect();
    }
    let name_of = |id: GuestId| {
        let guest = view.cluster().for_display().and_then(|cluster| cluster.guests.get(&id));
        guest.map_or_else(|| id.to_string(), |guest| guest.name.clone())
    };
    let harm_of = |kind| if kind == DowntimeKind::Off { GuestHarm::Off } else { GuestHarm::Restart };
    plan.downtime.0.iter().map(|(id, kind)| effect_on(*id, name_of(*id), harm_of(*kind))).collect()
}

/// Adds the effects of another node. A guest that also makes room for that node's guests keeps its worst effect.
pub(crate) fn add_worse_effects(all: &mut GuestEffects, further: GuestEffects) {
    for (id, effect) in further {
        if all.get(&id).is_none_or(|known| known.harm < effect.harm) {
            all.insert(id, effect);
        }
    }
}
