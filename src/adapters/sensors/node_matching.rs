//! Matches samples to nodes. Exporters add no label that names the node, so a site either adds its own label or has
//! only the scrape target's address. Alerts are matched to nodes in the same two ways.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::NodeMapping;

/// The label matcher by which policies select a node's samples.
const NODE_MATCHER: &str = r#"node="{{ node }}""#;

/// The ways to find a node's samples if they have no label `node`. They come from the `mapping` setting, which also
/// matches alerts to nodes.
#[derive(Default)]
pub(super) struct NodeMatchers {
    labels: Vec<String>,
    /// A regular expression for the optional domain after a node name: one of this site's domains, or any if none is
    /// configured.
    domain: String,
    /// A matcher on the label `cluster` that excludes samples of other clusters; empty if no cluster name is
    /// configured.
    cluster_matcher: String,
    /// The addresses that the mapping lists for each node, escaped for a regular expression.
    addresses: BTreeMap<NodeName, Vec<String>>,
}

impl NodeMatchers {
    pub(super) fn new(mapping: &NodeMapping) -> Self {
        let NodeMapping { node_labels, map, site: cluster_matcher, .. } = mapping;
        let any = |names: &mut dyn Iterator<Item = &String>| {
            names.map(|name| regex::escape(name)).collect::<Vec<_>>().join("|")
        };
        let domain = if cluster_matcher.domains.is_empty() {
            r"(\..+)?".to_owned()
        } else {
            format!(r"(\.(.+\.)?(?i:{}))?", any(&mut cluster_matcher.domains.iter()))
        };
        let clusters = any(&mut cluster_matcher.clusters.iter());
        let cluster_matcher = regex_matcher("cluster", &format!("(?i:|{clusters})"));
        let mut addresses = BTreeMap::<_, Vec<_>>::new();
        for (address, node) in map {
            addresses.entry(node.clone()).or_default().push(regex::escape(address));
        }
        let cluster_matcher = if clusters.is_empty() { String::new() } else { format!(", {cluster_matcher}") };
        Self { labels: node_labels.clone(), domain, cluster_matcher, addresses }
    }

    /// Rewrites the query to match the node by each alternative label, joined with `or`. Returns `None` if the query
    /// does not select by the label `node`.
    pub(crate) fn query_by_alternative_node_labels(&self, template: &str, node: &NodeName) -> Option<String> {
        let name = format!("(?i:{}){}", regex::escape(node.as_str()), self.domain);
        let hosts = self.addresses.get(node).into_iter().flatten().chain([&name]).cloned();
        let hosts = hosts.collect::<Vec<_>>().join("|");
        let instance = regex_matcher("instance", &format!(r"(https?://)?\[?({hosts})\]?(:[0-9]+)?/?"));
        let labels = self.labels.iter().map(|label| regex_matcher(label, &name)).chain([instance]);
        let all: Option<Vec<String>> = labels
            .map(|matcher| replace_node_matcher(template, &format!("{matcher}{}", self.cluster_matcher)))
            .collect();
        // The query may end with a PromQL comment, so a line break must come before the closing parenthesis.
        all.map(|all| all.iter().map(|query| format!("({query}\n)")).collect::<Vec<_>>().join(" or "))
    }
}

/// Rewrites the query to match all scrape targets. Returns `None` if it does not select by the label `node`.
pub(super) fn query_for_all_targets(template: &str) -> Option<String> {
    replace_node_matcher(template, r#"instance=~".*""#)
}

fn replace_node_matcher(template: &str, matcher: &str) -> Option<String> {
    let mut pieces = template.split(NODE_MATCHER);
    let mut query = pieces.next()?.to_owned();
    let mut found = false;
    for piece in pieces {
        // Do not replace the end of a longer label name, such as `chassis_node="{{ node }}"`.
        let whole = !query.ends_with(|c: char| c.is_ascii_alphanumeric() || c == '_');
        query.push_str(if whole { matcher } else { NODE_MATCHER });
        query.push_str(piece);
        found |= whole;
    }
    found.then_some(query)
}

fn regex_matcher(label: &str, pattern: &str) -> String {
    format!(r#"{label}=~"{}""#, pattern.replace('\\', r"\\").replace('"', r#"\""#))
}

#[cfg(test)]
mod tests {
    use pitlane_model::alert::site::AlertSite;

    use super::*;

    #[test]
    fn the_fallback_query_tries_every_label_that_may_name_the_node() {
        let mapping = NodeMapping {
            node_labels: vec!["hostname".into()],
            map: [("10.0.0.21".into(), "pve2".into()), ("10.0.0.22".into(), "pve3".into())].into(),
            ..NodeMapping::default()
        };
        let naming = NodeMatchers::new(&mapping);
        let asked =
            naming.query_by_alternative_node_labels(r#"x{node="{{ node }}", name="F"} == bool 0"#, &"pve2".into());
        let expected = concat!(
            r#"(x{hostname=~"(?i:pve2)(\\..+)?", name="F"} == bool 0"#,
            "\n) or (",
            r#"x{instance=~"(https?://)?\\[?(10\\.0\\.0\\.21|(?i:pve2)(\\..+)?)\\]?(:[0-9]+)?/?", name="F"} == bool 0"#,
            "\n)"
        );
        assert_eq!(asked.as_deref(), Some(expected));
        for own in [r#"x{node=~"{{ node }}"}"#, r#"x{chassis_node="{{ node }}"}"#, "up"] {
            assert_eq!(
                naming.query_by_alternative_node_labels(own, &"pve2".into()),
                None,
                "{own} is written for another label"
            );
        }
    }

    #[test]
    fn a_node_of_the_same_name_at_another_site_is_not_matched() {
        let set = |name: &str| [name.to_owned()].into();
        let site = AlertSite { clusters: set("berlin"), domains: set("berlin.example.org"), configured: true };
        let naming =
            NodeMatchers::new(&NodeMapping { node_labels: vec!["host".into()], site, ..NodeMapping::default() });
        let asked =
            naming.query_by_alternative_node_labels(r#"up{node="{{ node }}"}"#, &"pve2".into()).expect("a question");
        let first = r#"(up{host=~"(?i:pve2)(\\.(.+\\.)?(?i:berlin\\.example\\.org))?", cluster=~"(?i:|berlin)"}"#;
        assert!(asked.starts_with(first), "{asked}");
    }
}
