//! Holds pitlane's reading of HA's rules against the migration preconditions of the guests that were read.

use std::collections::BTreeMap;

use futures::future::join_all;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{HaRuleDoubt, HaRules, HaView, PveView};
use pitlane_model::seen::{PortError, Seen};

use super::HaRestrictions;
use crate::pve::calls::{self, GuestOnNode};
use crate::pve::manager::ha_view_from_status;
use crate::pve::observe::ObservationReader;

impl ObservationReader<'_> {
    /// Records the guests whose restrictions the rules do not explain. A guest, a node or a rule may change between two
    /// calls, so a difference is dropped if a second reading does not show it.
    pub(in crate::pve) async fn cross_check_ha_rules(
        &self,
        view: &mut PveView,
        restrictions: &BTreeMap<GuestId, HaRestrictions>,
    ) {
        let (Some(rules), Some(ha)) = (view.ha_rules.last_value(), view.ha.last_value()) else { return };
        let unsuspected = restrictions.iter().filter(|(id, _)| !rules.doubts.contains_key(id));
        let mut doubts: BTreeMap<GuestId, HaRuleDoubt> = unsuspected
            .filter_map(|(id, found)| Some((*id, found.find_doubt(rules, ha, release_of_guests_node(*id, view))?)))
            .collect();
        if doubts.is_empty() {
            return;
        }

        if let Ok((rules, ha)) = self.read_rules_and_status_again().await {
            let readings = doubts.keys().map(|id| self.find_guest_if_explained(*id, &rules, &ha, view));
            for id in join_all(readings.collect::<Vec<_>>()).await.into_iter().flatten() {
                doubts.remove(&id);
            }
        }

        if let Seen::Known { value, .. } = &mut view.ha_rules {
            value.doubts.extend(doubts);
        }
    }

    async fn read_rules_and_status_again(&self) -> Result<(HaRules, HaView), PortError> {
        let (rules, _) = self.read_rules_and_groups(&self.route).await?;
        let status = self.call_before_deadline(calls::ha_manager_status(), &self.route).await?.value;
        Ok((rules, ha_view_from_status(status)?))
    }

    /// Reads the guest's preconditions again, and returns its ID if the rules explain them.
    async fn find_guest_if_explained(
        &self,
        id: GuestId,
        rules: &HaRules,
        ha: &HaView,
        view: &PveView,
    ) -> Option<GuestId> {
        let guest = view.first.last_value()?.guests.get(&id)?;
        let on_node = GuestOnNode { node: guest.node.as_str(), kind: guest.kind, vmid: id.0 };
        let response = self.read_migration_preconditions(on_node).await.ok()?;

        // A guest whose migration has begun is locked, and has no preconditions.
        let restrictions = response.and_then(|response| HaRestrictions::from_preconditions(id, &guest.node, &response));
        let doubt = restrictions.and_then(|found| found.find_doubt(rules, ha, release_of_guests_node(id, view)));
        doubt.is_none().then_some(id)
    }
}

fn release_of_guests_node(id: GuestId, view: &PveView) -> Option<&str> {
    let node = &view.first.last_value()?.guests.get(&id)?.node;
    Some(&view.nodes.get(node)?.last_value()?.version)
}
