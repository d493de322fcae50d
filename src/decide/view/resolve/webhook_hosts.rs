//! Finds the node of an alert from the plain webhook, whose host is often the node's BMC.

use pitlane_model::alert::matcher::Labels;
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::rules::NodeMapping;
use pitlane_model::text::address;
use pitlane_model::webhook::HOST_LABEL;

use super::NodeSearch;

impl NodeSearch<'_> {
    /// Matches the host and its address against the BMCs. The webhook chooses the host's label, so it also matches that
    /// against the members if `mapping.node_labels` lacks it, and returns it if it names none.
    pub(super) fn match_webhook_host_returning_non_member(
        &mut self,
        labels: &Labels,
        mapping: &NodeMapping,
    ) -> Option<(String, String)> {
        if AlertOrigin::of_labels(labels) != AlertOrigin::Webhook {
            return None;
        }

        for value in [HOST_LABEL, "instance"].into_iter().filter_map(|label| labels.get(label)) {
            let name = address::canonical_address(value);
            // What the operator wrote into the map takes precedence.
            if !mapping.map.contains_key(name.as_ref())
                && let Some(node) = mapping.bmc_hosts.get(&name.to_ascii_lowercase())
                && self.cluster.members.nodes.contains_key(node)
            {
                let text = || format!("bmc.nodes says that {value} is the BMC of {node}");
                self.record_match("map", node.clone(), format!("the BMC {value}"), text);
            }
        }

        let host = labels.get(HOST_LABEL).filter(|_| !mapping.node_labels.iter().any(|label| label == HOST_LABEL))?;
        (!self.match_member_name(HOST_LABEL, host, &mapping.site)).then(|| (HOST_LABEL.to_owned(), host.to_owned()))
    }
}
