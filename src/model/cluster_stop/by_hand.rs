//! How to start the cluster without pitlane, in case its host never returns.

use std::collections::BTreeMap;

use super::ClusterStop;
use crate::ids::NodeName;
use crate::text::sanitize::quote_for_shell;

impl ClusterStop {
    /// Shell commands and comments that undo what is owed, in their order. Empty once the cluster is started.
    pub fn commands_to_start_by_hand(&self) -> Vec<String> {
        if !self.is_in_force() {
            return Vec::new();
        }

        let mut lines = vec!["# Switch all nodes on. Wait until pvecm status lists them all.".to_owned()];
        if !self.owed_noout.is_empty() {
            lines.push("# Wait until ceph -s shows every placement group as active.".to_owned());
        }
        lines.push("# Then, as root on one node:".to_owned());

        lines.extend(self.commands_to_start_guests());
        if !self.owed_noout.is_empty() {
            let hosts: Vec<String> = self.owed_noout.iter().map(|host| quote_for_shell(host.as_str())).collect();
            lines.push(format!("ceph osd unset-group noout {}", hosts.join(" ")));
        }
        if self.owes_arming_ha {
            lines.push("ha-manager crm-command arm-ha".to_owned());
            if self.order.options.within.is_some() {
                lines.push("rm -rf /etc/pve/priv/pitlane-arm-at-boot".to_owned());
            }
        }

        for (id, _) in self.scope.owed_guests().filter(|(_, guest)| guest.was_stopped_through_ha) {
            lines.push(format!("ha-manager set {id} --state started"));
        }
        lines
    }

    /// One command for each rank and node. Proxmox skips the guests that run already.
    fn commands_to_start_guests(&self) -> Vec<String> {
        let mut groups: BTreeMap<(_, &NodeName), Vec<String>> = BTreeMap::new();
        for (id, guest) in self.scope.owed_guests() {
            groups.entry((guest.rank, &guest.node)).or_default().push(id.to_string());
        }

        let mut lines = Vec::new();
        for ((_, node), guests) in groups {
            let node = quote_for_shell(node.as_str());
            lines.push(format!("pvesh create /nodes/{node}/startall --force 1 --vms {}", guests.join(",")));
        }
        lines
    }
}
