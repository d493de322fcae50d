//! How each guest leaves a drained node: moved by pitlane, moved by HA, shut down, or not at all.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::plan::Plan;
use pitlane_model::wait::{GuestWait, HaWait, Wait};

use super::container_targets::ContainerTargets;
use crate::rules::ha::{HaForecast, candidate_nodes};
use crate::rules::ha_targets::find_unfit_ha_target;
use crate::rules::migratability::Migratability;
use crate::rules::planner_input::GuestDeparture;
use crate::view::{DecisionView, Reading};

/// Decides how each guest leaves the node, and collects what that means for the plan.
pub(super) struct DeparturePlanner<'a> {
    pub view: &'a DecisionView<'a>,
    /// Where HA will put its guests; `None` where that cannot be predicted.
    pub predicted: Option<HaForecast>,
    pub containers: &'a ContainerTargets,
    pub plan: Plan,
    pub stuck: Vec<Wait>,
    pub warnings: Vec<Wait>,
}

impl DeparturePlanner<'_> {
    /// Returns `None` if the guest stays on the node.
    pub(super) fn plan_departure(
        &mut self,
        id: GuestId,
        guest: &Guest,
        migratability: Migratability,
    ) -> Result<Option<GuestDeparture>, Wait> {
        Ok(Some(match migratability {
            Migratability::Ha => self.plan_ha_departure(id, guest)?,
            Migratability::Move(how) => {
                if how.is_restart() {
                    self.warnings.push(GuestWait::ContainerRestarts { guest: id }.into());
                }
                GuestDeparture::Ours(how)
            }
            Migratability::ShutDown(why) => {
                self.warnings.push(GuestWait::ShutsDown { guest: id }.into());
                self.plan.stops.insert(id, why);
                // "Start at boot" does not apply to HA's guests.
                let detail = self.view.guest_detail(id);
                if !guest.ha && detail.is_known_and("only a hint is missing", |detail| detail.onboot) {
                    self.plan.starts_at_boot.insert(id);
                }
                GuestDeparture::Down
            }
            Migratability::Stays(why) => {
                self.plan.stays.insert(id, why);
                return Ok(None);
            }
            Migratability::Stuck(obstacle) => self.record_stuck_guest(obstacle.into_wait(id)),
        }))
    }

    /// HA moves its guests without asking, so there must be room where it will put them.
    fn plan_ha_departure(&mut self, id: GuestId, guest: &Guest) -> Result<GuestDeparture, Wait> {
        if guest.kind == GuestKind::Lxc && guest.power != PowerState::Stopped {
            self.warnings.push(GuestWait::ContainerRestarts { guest: id }.into());
        }

        let view = self.view;
        let leaving = self.plan.node.clone();
        let mut nodes = match candidate_nodes(id, &leaving, view.cluster()?, view.ha_status()?, view.ha_rules()?) {
            Ok(nodes) => nodes,
            Err(no_place) => return Ok(self.record_stuck_guest(no_place)),
        };
        self.plan.ha.insert(id, nodes.clone());

        let candidates = nodes.clone();
        if let Some(requested) = self.containers.get(&id) {
            nodes.retain(|node| requested.contains(node));
        } else if let Some(predicted) = &self.predicted {
            let Some(to) = predicted.to.get(&id) else {
                let why = predicted.stalls.get(&id).cloned();
                let why = why.unwrap_or_else(|| "its manager does not move it".to_owned());
                return Ok(self.record_stuck_guest(HaWait::HaNoCandidate { guest: id, why, help: None }.into()));
            };
            nodes = [to.clone()].into();
        }

        let is_in_doubt = view.ha_rules()?.doubts.contains_key(&id);
        if let Some(unfit) = find_unfit_ha_target(id, guest, if is_in_doubt { &candidates } else { &nodes }, view)? {
            return Ok(self.record_stuck_guest(unfit.into()));
        }
        Ok(GuestDeparture::Ha(nodes))
    }

    fn record_stuck_guest(&mut self, wait: Wait) -> GuestDeparture {
        self.stuck.push(wait);
        GuestDeparture::Stuck
    }
}
