//! Simulates the root helper script on a member.
//!
//! The helper refuses to set maintenance or noout if there is no quorum or the name is unknown. It also refuses to set
//! them on more nodes than root allows (one by default). It never refuses to clear them, although the underlying tools
//! may fail.

use pitlane_model::ids::{HostName, NodeName};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::PortError;

use super::{SimActor, SimCluster};

impl SimCluster {
    /// Checks that the helper on this member can be called.
    ///
    /// # Errors
    /// The helper is not installed there, or the member is down.
    pub(crate) fn require_helper_on(&self, helper_member: &NodeName) -> Result<(), PortError> {
        if !self.helper.contains(helper_member) {
            return Err(PortError::NotConfigured(format!("the root helper is not installed on {helper_member}")));
        }
        match self.nodes.get(helper_member) {
            Some(node) if node.is_reachable() && !self.is_path_to_nodes_lost() => Ok(()),
            _ => Err(PortError::Unreachable(format!("{helper_member}: no route to host"))),
        }
    }

    /// Simulates the helper's `maintenance on|off NODE`.
    ///
    /// # Errors
    /// The script refuses, or its tools fail.
    pub(crate) fn helper_set_maintenance(
        &mut self,
        actor: SimActor,
        helper_member: &NodeName,
        node: &NodeName,
        state: OnOff,
    ) -> Result<(), PortError> {
        self.require_helper_on(helper_member)?;
        // Check safety first: an unsafe request is a violation even if the helper would refuse it.
        self.assert_maintenance_change_is_safe(actor, node, state);
        if state == OnOff::On {
            self.require_helper_quorum(helper_member)?;
            if !self.nodes.contains_key(node) {
                return Err(helper_refusal(format!("{node} is not a member of this cluster")));
            }
            let others: Vec<String> = self
                .nodes
                .keys()
                .filter(|other| *other != node && self.ha.is_maintenance_requested(other))
                .map(ToString::to_string)
                .collect();
            if self.is_helper_nodes_out_limit_reached(others.len()) {
                return Err(helper_refusal(format!("in maintenance already: {}", others.join(" "))));
            }
        }
        self.set_maintenance(actor, helper_member, node, state).map_err(PortError::from)
    }

    /// Simulates the helper's `ha disarm|arm`.
    ///
    /// # Errors
    /// The script refuses, or `ha-manager` fails.
    pub(crate) fn helper_set_ha_armed(&mut self, helper_member: &NodeName, state: OnOff) -> Result<(), PortError> {
        self.require_helper_on(helper_member)?;
        if state == OnOff::Off {
            self.require_helper_quorum(helper_member)?;
            if !self.helper_may_disarm_ha {
                return Err(helper_refusal("disarming HA is not allowed".into()));
            }
        }
        self.queue_arming_command(SimActor::Pitlane, helper_member, state)?;
        self.ha.boot_mark.take_if(|mark| state == OnOff::Off || !mark.booted.contains(helper_member));
        Ok(())
    }

    /// Checks that the node's helper would accept `backup-stop NODE`.
    ///
    /// # Errors
    /// The script cannot be reached, does not know the verb, or refuses.
    pub(crate) fn require_helper_may_end_backup(&self, node: &NodeName) -> Result<(), PortError> {
        self.require_helper_on(node)?;
        if self.injected_failures.helper_lacks_backup_stop {
            return Err(PortError::NotConfigured(format!("the helper on {node} is too old to end a backup")));
        }
        if !self.helper_may_disarm_ha {
            return Err(helper_refusal("ending a backup is not allowed".into()));
        }
        Ok(())
    }

    /// Simulates the helper's `noout on|off HOST`.
    ///
    /// # Errors
    /// The script refuses, or Ceph does not respond.
    pub(crate) fn helper_set_noout(
        &mut self,
        actor: SimActor,
        helper_member: &NodeName,
        host: &HostName,
        state: OnOff,
    ) -> Result<(), PortError> {
        self.require_helper_on(helper_member)?;
        self.assert_noout_change_is_safe(actor, host, state);
        if state == OnOff::On {
            self.require_helper_quorum(helper_member)?;
            let seen = self.read_ceph()?;
            if !seen.hosts.values().any(|known| known == host) {
                return Err(helper_refusal(format!("{host} is not a CRUSH host")));
            }
            if seen.has_noout(host) {
                return Ok(());
            }
            let flagged = seen.host_flags.keys().filter(|place| place.is_bucket() && seen.has_noout(place));
            let others: Vec<&str> = flagged.map(HostName::as_str).collect();
            if !self.helper_may_disarm_ha && self.is_helper_nodes_out_limit_reached(others.len()) {
                return Err(helper_refusal(format!("noout is held already by {}", others.join(" "))));
            }
        }
        self.set_noout(actor, host, state)
    }

    /// Simulates the helper's `mgr-fail NAME`.
    ///
    /// # Errors
    /// There is no standby, the name is not a manager, or Ceph does not respond.
    pub(crate) fn helper_fail_over_ceph_manager(
        &mut self,
        actor: SimActor,
        helper_member: &NodeName,
        mgr: &str,
    ) -> Result<(), PortError> {
        self.require_helper_on(helper_member)?;
        self.require_helper_quorum(helper_member)?;
        let seen = self.read_ceph()?;
        if seen.active_mgr.as_deref() == Some(mgr) {
            if seen.standby_mgrs.is_empty() {
                return Err(helper_refusal("there is no standby manager".into()));
            }
            return self.fail_mgr(actor, mgr);
        }
        if seen.standby_mgrs.contains(mgr) {
            Ok(())
        } else {
            Err(helper_refusal(format!("{mgr} is not a Ceph manager")))
        }
    }

    fn is_helper_nodes_out_limit_reached(&self, nodes_out_count: usize) -> bool {
        nodes_out_count >= self.helper_max.max(1) as usize
    }

    fn require_helper_quorum(&self, helper_member: &NodeName) -> Result<(), PortError> {
        if self.has_quorum(helper_member) { Ok(()) } else { Err(helper_refusal("this member has no quorum".into())) }
    }
}

fn helper_refusal(text: String) -> PortError {
    PortError::Refused(format!("pitlane-hand: refused: {text}"))
}
