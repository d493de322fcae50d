//! What the last turn found about pitlane's access to the cluster: its token, the pinned certificates, and losses.

use super::super::rights::TokenRights;
use crate::access::AccessPath;
use crate::certificate_pin::PinState;
use crate::message::Message;
use crate::turn_snapshot::TurnSnapshot;

impl TurnSnapshot {
    /// Checks the Proxmox token's privileges. Returns `None` if they have not been read yet.
    pub fn token_rights(&self, needed_privileges: &[(&str, &str)]) -> Option<TokenRights> {
        let mut rights = TokenRights::from_privileges(self.observed.pve.privileges.last_value()?, needed_privileges);
        if self.backup_privileges_accepted {
            rights.allow_backup_privileges();
        }
        if self.maintenance_privilege_accepted {
            rights.allow_maintenance_privilege();
        }
        Some(rights)
    }

    /// A warning, with the remedy, if the Proxmox token expires soon or has expired.
    pub fn token_expiry_warning(&self) -> Option<String> {
        let expiry = self.observed.pve.token.expiry.as_ref()?;
        expiry.stage_at(self.turn_at).map(|_| expiry.describe(self.turn_at))
    }

    /// A warning, with the remedy, for each access that a drain needs and that fails. A replaced pin has its own.
    pub fn access_warnings(&self) -> Vec<Message> {
        let has_pin_warning = |path: &AccessPath| match path {
            AccessPath::Endpoint(node) => matches!(self.pins.get(node), Some(PinState::Replaced { .. })),
            AccessPath::Helper(_) | AccessPath::Ceph => false,
        };
        let tests = self.observed.access.iter().filter(|(path, _)| !has_pin_warning(path));
        tests.filter_map(|(path, test)| Some(path.describe_failure(&test.repeated_failure()?.why))).collect()
    }

    /// A warning for each member whose pinned certificate was replaced or will be soon.
    pub fn certificate_pin_warnings(&self) -> Vec<String> {
        let ending = self.pins.iter().filter(|(_, pin)| pin.needs_attention(self.turn_at));
        ending.map(|(node, pin)| pin.describe(node.as_str())).collect()
    }
}
