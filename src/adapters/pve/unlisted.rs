//! Checks the members' own guest lists for requested guests that are missing from the cluster's resource list.
//!
//! The result is [`PortError::NotFound`] only if every online member was asked and none has the guest. A different
//! error is returned if a member does not answer, if a member lists the guest, or if the token may not see all guests.
//! Such an error does not prove that the guest is gone. The check runs only for missing guests. It runs last, so that
//! it delays no other read.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, stream};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PveView;
use pitlane_model::seen::{PortError, Seen};

use super::calls::{self, GuestKind};
use super::observe::ObservationReader;
use super::observe_details::LiveStatesByNode;
use super::views::guest_id_from_vmid;

/// How many members are asked concurrently.
const MEMBERS_AT_ONCE: usize = 16;

/// Each member's own guest list, or why it could not be read.
type GuestListsByMember = BTreeMap<NodeName, Result<BTreeSet<GuestId>, PortError>>;

impl ObservationReader<'_> {
    pub(super) async fn explain_unlisted_guests(
        &self,
        view: &PveView,
        guests: &[GuestId],
        live_states: &LiveStatesByNode,
    ) -> Vec<(GuestId, PortError)> {
        if guests.is_empty() {
            return Vec::new();
        }
        let all = |why: &PortError| guests.iter().map(|id| (*id, why.clone())).collect();
        let snapshot = match &view.first {
            Seen::Known { value, .. } if value.quorate => value,
            Seen::Known { value, .. } => {
                return all(&PortError::Refused(format!("{} has no quorum; its list may be old", value.member)));
            }
            Seen::Unknown { why } => return all(why),
            Seen::NotAsked => return all(&PortError::Refused("nobody was asked for a list".to_owned())),
        };
        if !view.privileges.last_value().is_some_and(|all| all.has_privilege("VM.Audit", "/vms")) {
            return all(&PortError::Refused("the API token lacks the right to list every guest".to_owned()));
        }
        // A loop instead of a closure, because the compiler cannot prove that a closure's future is `Send`.
        let mut reads = Vec::new();
        for name in snapshot.nodes.keys().filter(|name| snapshot.is_online(name)) {
            reads.push(self.member_guest_list(name, live_states));
        }
        let lists: GuestListsByMember = stream::iter(reads).buffer_unordered(MEMBERS_AT_ONCE).collect().await;
        guests.iter().map(|id| (*id, unlisted_guest_error(*id, &lists))).collect()
    }

    async fn member_guest_list(
        &self,
        name: &NodeName,
        live_states: &LiveStatesByNode,
    ) -> (NodeName, Result<BTreeSet<GuestId>, PortError>) {
        let list = match live_states.get(name) {
            Some(known) => known.as_ref().map(|live| live.keys().copied().collect()).map_err(Clone::clone),
            None => self.read_member_guest_list(name).await,
        };
        (name.clone(), list)
    }

    async fn read_member_guest_list(&self, name: &NodeName) -> Result<BTreeSet<GuestId>, PortError> {
        let (qemu, lxc) = tokio::try_join!(
            self.call_before_deadline(calls::node_guests(name.as_str(), GuestKind::Qemu), &self.route),
            self.call_before_deadline(calls::node_guests(name.as_str(), GuestKind::Lxc), &self.route),
        )?;
        Ok(qemu.value.iter().chain(&lxc.value).filter_map(|row| guest_id_from_vmid(row.vmid)).collect())
    }
}

fn unlisted_guest_error(id: GuestId, lists: &GuestListsByMember) -> PortError {
    for (name, list) in lists {
        match list {
            Ok(has) if has.contains(&id) => {
                return PortError::Refused(format!("{name} has guest {id}, and the cluster's list does not show it"));
            }
            Ok(_) => {}
            Err(why) => return why.clone(),
        }
    }
    PortError::NotFound(format!("no node has guest {id}"))
}
