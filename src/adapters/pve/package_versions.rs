//! Reads the versions of the packages that Proxmox lists without the privilege Sys.Modify.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::patches::ListedPackages;
use pitlane_model::seen::PortError;

use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter};

impl ProxmoxAdapter {
    pub(super) async fn fetch_package_versions(
        &self,
        node: &NodeName,
        avoided_nodes: &BTreeSet<NodeName>,
    ) -> Result<ListedPackages, PortError> {
        let route = MemberRoute::excluding_nodes(avoided_nodes);
        let status = self.client.send_call(&calls::node_status(node.as_str()), &route).await?.value;
        let unnamed = || PortError::BadResponse(format!("{node} does not name its running kernel"));
        let kernel = status.current_kernel.and_then(|kernel| kernel.release).ok_or_else(unnamed)?.0;
        let mut listed = ListedPackages { kernel, ..ListedPackages::default() };
        for row in self.client.send_call(&calls::package_versions(node.as_str()), &route).await?.value {
            // A removed package whose configuration files remain has an old version too.
            let is_installed = row.state.as_deref() == Some("Installed");
            let Some(installed) = row.installed.filter(|_| is_installed) else { continue };
            listed.candidates.extend(row.candidate.map(|candidate| (row.name.0.clone(), candidate.0)));
            listed.installed.insert(row.name.0, installed.0);
        }
        Ok(listed)
    }
}
