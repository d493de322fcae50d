//! Exporters that report on the whole cluster: Proxmox's exporter and Ceph's manager. The labels of their scrape target name
//! the machine that they run on, which says nothing about the subject of an alert.

use pitlane_model::alert::matcher::Labels;
use pitlane_model::ceph_codes;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::text::address;

use super::{MemberMatch, ResolverCluster, find_member};

/// The default port of the Ceph manager's Prometheus module.
const CEPH_MANAGER_PORT: &str = ":9283";

/// Returns the Ceph health check that the alert reports, if any. Such an alert concerns no single host, because the
/// metric `ceph_health_detail` covers the whole cluster.
pub(super) fn ceph_health_check_name(labels: &Labels) -> Option<&str> {
    let name = labels.get("name").filter(|_| labels.get("ceph_daemon").is_none())?;
    // Also accept a name that only looks like a health code, because a newer Ceph may have codes that pitlane does not
    // know. No other metric of the Ceph manager has an upper-case `name` label.
    let looks_like_a_code = name.contains('_') && name.chars().all(|c| c.is_ascii_uppercase() || c == '_');
    (ceph_codes::find_health_code(name).is_some() || looks_like_a_code && is_from_ceph_manager(labels)).then_some(name)
}

/// Whether the alert comes from a cluster-wide exporter, so that `instance` only names the machine on which the
/// exporter runs.
pub(super) fn is_from_cluster_exporter(labels: &Labels) -> bool {
    labels.get("ceph_daemon").is_some() || has_node_id(labels) || is_from_ceph_manager(labels)
}

/// Returns the member on which the exporter runs, but only if the alert names the affected OSD or node in its
/// `ceph_daemon` or `id` label. A node label that names the exporter's member then only describes the scrape target, so
/// it is not a conflict.
pub(super) fn exporter_host(labels: &Labels, cluster: ResolverCluster) -> Option<NodeName> {
    let osd = labels.get("ceph_daemon").and_then(OsdId::from_daemon_name);
    let names_an_osd = osd.zip(cluster.ceph).is_some_and(|(osd, ceph)| ceph.osds.contains_key(&osd));
    let instance = labels.get("instance").filter(|_| names_an_osd || has_node_id(labels))?;
    match (address::parse_ip(instance), find_member(address::host_without_port(instance), cluster.members)) {
        (Some(ip), _) => {
            let mut members = cluster.members.nodes.iter();
            members.find(|(_, row)| row.address == Some(ip.to_string())).map(|(node, _)| node.clone())
        }
        (None, MemberMatch::One(node, _)) => Some(node),
        (None, MemberMatch::Many | MemberMatch::NoMember) => None,
    }
}

fn has_node_id(labels: &Labels) -> bool {
    labels.get("id").is_some_and(|id| id.starts_with("node/"))
}

/// Whether the alert comes from the Ceph manager's exporter. Alerts named `CephNode…` are excluded: Ceph's rules derive
/// them from node_exporter, whose `instance` is the affected machine.
fn is_from_ceph_manager(labels: &Labels) -> bool {
    let rule = labels.get("alertname").unwrap_or_default();
    let is_cephs_rule = labels.get("type") == Some("ceph_default") && !rule.starts_with("CephNode");
    is_cephs_rule || labels.get("instance").is_some_and(|instance| instance.ends_with(CEPH_MANAGER_PORT))
}
