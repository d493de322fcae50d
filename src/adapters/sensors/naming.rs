//! Which samples are of a node. Exporters carry no label of their own that names it: sites write one, or have the target's
//! address alone, and alerts are placed by either.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::Mapping;

/// How policies ask for a node's samples.
const ASKED: &str = r#"node="{{ node }}""#;

/// How samples may name a node beside the label `node`, as `mapping` says it of alerts.
#[derive(Default)]
pub(super) struct Naming {
    labels: Vec<String>,
    /// What may follow a name: the domains of this site, or any.
    domain: String,
    /// Another site's samples bear its name.
    site: String,
    /// Addresses of each node that are written in the map.
    addresses: BTreeMap<NodeName, Vec<String>>,
}

impl Naming {
    pub fn new(mapping: &Mapping) -> Self {
        let Mapping { node_labels, map, site } = mapping;
        let any = |names: &mut dyn Iterator<Item = &String>| {
            names.map(|name| regex::escape(name)).collect::<Vec<_>>().join("|")
        };
        let domain = match site.domains.is_empty() {
            true => r"(\..+)?".to_owned(),
            false => format!(r"(\.(.+\.)?(?i:{}))?", any(&mut site.domains.iter())),
        };
        let clusters = any(&mut site.clusters.iter());
        let site = matcher("cluster", &format!("(?i:|{clusters})"));
        let mut addresses = BTreeMap::<_, Vec<_>>::new();
        for (address, node) in map {
            addresses.entry(node.clone()).or_default().push(regex::escape(address));
        }
        let site = if clusters.is_empty() { String::new() } else { format!(", {site}") };
        Self { labels: node_labels.clone(), domain, site, addresses }
    }

    /// The question again, once for each other way; `None`: it does not ask by the label `node`.
    pub fn otherwise(&self, template: &str, node: &NodeName) -> Option<String> {
        let name = format!("(?i:{}){}", regex::escape(node.as_str()), self.domain);
        let hosts = self.addresses.get(node).into_iter().flatten().chain([&name]).cloned();
        let hosts = hosts.collect::<Vec<_>>().join("|");
        let instance = matcher("instance", &format!(r"(https?://)?\[?({hosts})\]?(:[0-9]+)?/?"));
        let labels = self.labels.iter().map(|label| matcher(label, &name)).chain([instance]);
        let all: Option<Vec<String>> =
            labels.map(|matcher| instead(template, &format!("{matcher}{}", self.site))).collect();
        // The line's end closes a comment.
        all.map(|all| all.iter().map(|query| format!("({query}\n)")).collect::<Vec<_>>().join(" or "))
    }
}

/// The question for the samples of any machine.
pub(super) fn of_anybody(template: &str) -> Option<String> {
    instead(template, r#"instance=~".*""#)
}

fn instead(template: &str, matcher: &str) -> Option<String> {
    let mut pieces = template.split(ASKED);
    let mut query = pieces.next()?.to_owned();
    let mut found = false;
    for piece in pieces {
        // `chassis_node="{{ node }}"` is another label.
        let whole = !query.ends_with(|c: char| c.is_ascii_alphanumeric() || c == '_');
        query.push_str(if whole { matcher } else { ASKED });
        query.push_str(piece);
        found |= whole;
    }
    found.then_some(query)
}

fn matcher(label: &str, pattern: &str) -> String {
    format!(r#"{label}=~"{}""#, pattern.replace('\\', r"\\").replace('"', r#"\""#))
}

#[cfg(test)]
mod tests {
    use pitlane_model::alert::site::Site;

    use super::*;

    #[test]
    fn the_same_question_is_asked_by_every_label_that_may_name_the_node() {
        let mapping = Mapping {
            node_labels: vec!["hostname".into()],
            map: [("10.0.0.21".into(), "pve2".into()), ("10.0.0.22".into(), "pve3".into())].into(),
            site: Site::default(),
        };
        let naming = Naming::new(&mapping);
        let asked = naming.otherwise(r#"x{node="{{ node }}", name="F"} == bool 0"#, &"pve2".into());
        let expected = concat!(
            r#"(x{hostname=~"(?i:pve2)(\\..+)?", name="F"} == bool 0"#,
            "\n) or (",
            r#"x{instance=~"(https?://)?\\[?(10\\.0\\.0\\.21|(?i:pve2)(\\..+)?)\\]?(:[0-9]+)?/?", name="F"} == bool 0"#,
            "\n)"
        );
        assert_eq!(asked.as_deref(), Some(expected));
        for own in [r#"x{node=~"{{ node }}"}"#, r#"x{chassis_node="{{ node }}"}"#, "up"] {
            assert_eq!(naming.otherwise(own, &"pve2".into()), None, "{own} is written for another label");
        }
    }

    #[test]
    fn another_sites_namesake_is_not_asked() {
        let set = |name: &str| [name.to_owned()].into();
        let site = Site { clusters: set("berlin"), domains: set("berlin.example.org"), said: true };
        let naming = Naming::new(&Mapping { node_labels: vec!["host".into()], site, ..Mapping::default() });
        let asked = naming.otherwise(r#"up{node="{{ node }}"}"#, &"pve2".into()).expect("a question");
        let first =
            r#"(up{host=~"(?i:pve2)(\\.(.+\\.)?(?i:berlin\\.example\\.org))?", cluster=~"(?i:|berlin)"}"#;
        assert!(asked.starts_with(first), "{asked}");
    }
}
