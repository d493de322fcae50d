//! `resolve` and `policy test --alert`: explain which node, class and part each alert in a file maps to, or why it maps
//! to no single member. They use the same mapping code as the service.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use pitlane_decide::{ResolveStep, ResolverCluster, map_alert_to_fault, resolve_node_with_explanation};
use pitlane_model::alert::matcher::Labels;
use pitlane_model::fault::UnmappedReason;
use pitlane_model::ids::NodeName;
use pitlane_model::impl_to_json;
use pitlane_model::observed::{CephView, ClusterSnapshot, NodeStatus};
use pitlane_model::rules::{Rules, is_datasource_error};
use pitlane_model::text::address;
use serde::Serialize;
use serde_json::Value;

use super::Printer;
use super::exit::{CliError, CliExit, CliResult};
use super::input;

/// The most alerts in the text output; the JSON output has all.
const LISTED_MAX: usize = 500;

/// The cluster and the rules that alerts are resolved against.
pub(crate) struct ResolveContext {
    pub members: ClusterSnapshot,
    pub ceph: Option<CephView>,
    pub rules: Rules,
}

/// One label set from the file, and what it resolves to.
#[derive(Debug, Serialize)]
struct AlertResolution {
    labels: Labels,
    /// How often the label set occurs in the file.
    times: usize,
    tried: Vec<ResolveStep>,
    node: Option<NodeName>,
    policy: Option<String>,
    action: Option<String>,
    class: Option<String>,
    component: Option<String>,
    /// Where the node's name came from, such as `label hostname`.
    node_by: Option<String>,
    /// The label that named the part.
    component_by: Option<String>,
    /// Why the alert leads to no fault.
    why: Option<String>,
    /// Whether the alert is lost: it cannot be read, or a policy matches it but its node cannot be determined.
    lost: bool,
}

impl_to_json!(AlertResolution);

/// Resolves and prints every alert in the file.
pub(crate) fn print_alert_resolutions(alerts_file: &Path, context: &ResolveContext, printer: Printer) -> CliResult {
    let CollectedAlerts { alerts, unreadable } = collect_alerts(&input::read_json(alerts_file, "it must be JSON")?);
    if alerts.is_empty() && unreadable.is_empty() {
        let text = "holds no alert; it must be a webhook's body, a listing of Alertmanager's API, or a recording";
        return Err(CliError::new(CliExit::Usage, format!("{} {text}", input::display_name(alerts_file))));
    }
    let mut answers: Vec<AlertResolution> =
        alerts.into_iter().map(|(labels, times)| resolve_alert(labels, times, context)).collect();
    let lost = answers.iter().filter(|answer| answer.lost).count();
    let misread = unreadable.len();
    answers.extend(unreadable.into_iter().map(|(labels, why)| AlertResolution {
        times: 1,
        why: Some(why),
        lost: true,
        ..AlertResolution::from_labels(labels)
    }));
    printer.print_result(&answers, || format_resolutions(&answers, lost, misread));
    Ok(if lost + misread > 0 { CliExit::Failed } else { CliExit::Done })
}

impl AlertResolution {
    fn from_labels(labels: Labels) -> Self {
        Self {
            labels,
            times: 0,
            tried: Vec::new(),
            node: None,
            policy: None,
            action: None,
            class: None,
            component: None,
            node_by: None,
            component_by: None,
            why: None,
            lost: false,
        }
    }
}

fn resolve_alert(labels: Labels, occurrences: usize, context: &ResolveContext) -> AlertResolution {
    let cluster = ResolverCluster { members: &context.members, ceph: context.ceph.as_ref() };
    let (tried, node) = resolve_node_with_explanation(&labels, &context.rules, cluster);
    let wanted = context.rules.policies.iter().any(|policy| policy.matches_alert(&labels));
    let lost = wanted && node.is_err();
    let mut answer =
        AlertResolution { times: occurrences, tried, node: node.ok(), lost, ..AlertResolution::from_labels(labels) };
    match map_alert_to_fault(&answer.labels, cluster, &context.rules) {
        Ok((key, policy)) => {
            answer.node_by = answer.tried.iter().find_map(|tried| tried.by.clone());
            let part = policy.component_labels.iter().find(|label| answer.labels.get(label).is_some());
            answer.component_by = part.cloned();
            answer.policy = Some(policy.name.to_string());
            answer.action = Some(policy.respond.action.to_string());
            answer.class = Some(key.class);
            answer.component = Some(key.component);
        }
        Err(UnmappedReason::NoPolicy) => answer.why = Some(explain_unmatched_alert(&answer.labels)),
        Err(why) => answer.why = Some(why.to_string()),
    }
    answer
}

/// Explains why no policy matches an alert, as far as its labels show.
fn explain_unmatched_alert(labels: &Labels) -> String {
    let hint = if is_datasource_error(labels) {
        "; it says that Grafana could not read its data, not that a part fails"
    } else if labels.get("alarm_class").is_none_or(str::is_empty) {
        "; it has no label alarm_class. Add one to its alerting rule, for example `labels: {alarm_class: psu}`"
    } else {
        ""
    };
    format!("{}{hint}", UnmappedReason::NoPolicy)
}

fn format_resolutions(resolutions: &[AlertResolution], nodeless_alert_count: usize, unreadable_count: usize) -> String {
    let mut out = String::new();
    for answer in resolutions.iter().take(LISTED_MAX) {
        let name = answer.labels.get("alertname").unwrap_or("an alert without a name");
        out.push_str(&format!("{name}, told {}:\n", format_occurrences(answer.times)));
        let labels: Vec<String> = answer
            .labels
            .iter()
            .filter(|(name, _)| *name != "alertname")
            .map(|(name, value)| format!("{name}={value:?}"))
            .collect();
        out.push_str(&format!("  labels  {}\n", labels.join(" ")));
        for tried in &answer.tried {
            out.push_str(&format!("  {:7} {}\n", tried.step, tried.text));
        }
        match (&answer.why, &answer.node) {
            (None, Some(node)) => out.push_str(&format!(
                "  means   {}{} of {node}; policy {}, action {}\n  by      {}\n",
                answer.class.as_deref().unwrap_or_default(),
                answer.component.as_deref().filter(|c| !c.is_empty()).map_or(String::new(), |c| format!(" {c}")),
                answer.policy.as_deref().unwrap_or_default(),
                answer.action.as_deref().unwrap_or_default(),
                describe_source_labels(answer)
            )),
            (Some(why), Some(node)) => out.push_str(&format!("  means   {node}, and leads nowhere: {why}\n")),
            (why, None) => out.push_str(&format!("  means   nobody: {}\n", why.as_deref().unwrap_or_default())),
        }
    }
    if resolutions.len() > LISTED_MAX {
        out.push_str(&format!("… and {} more; --json lists all.\n", resolutions.len() - LISTED_MAX));
    }
    out.push_str(&format!(
        "{} different alerts; {nodeless_alert_count} that a policy wants and that name no single node.\n",
        resolutions.len()
    ));
    if unreadable_count > 0 {
        out.push_str(&format!("{unreadable_count} cannot be read, here and in service.\n"));
    }
    out
}

/// Names the labels from which the node and the part were read.
fn describe_source_labels(resolution: &AlertResolution) -> String {
    let node = resolution.node_by.as_deref().unwrap_or_default();
    match &resolution.component_by {
        Some(label) => format!("{node} for the node, label {label} for the part"),
        None => format!("{node} for the node; no label names the part"),
    }
}

fn format_occurrences(count: usize) -> String {
    if count == 1 { "once".to_owned() } else { format!("{count} times") }
}

#[derive(Debug, Default)]
struct CollectedAlerts {
    /// Each label set with the number of its occurrences.
    alerts: BTreeMap<Labels, usize>,
    /// Alerts that have a label whose value is not a string. Each entry holds the alert's other labels and the error
    /// message.
    unreadable: Vec<(Labels, String)>,
}

/// Collects the labels of every alert, at any depth of `json`. The labels of an alert group itself do not count as an
/// alert.
fn collect_alerts(json: &Value) -> CollectedAlerts {
    let mut found = CollectedAlerts::default();
    collect_alerts_into(json, &mut found);
    found
}

fn collect_alerts_into(json: &Value, collected: &mut CollectedAlerts) {
    match json {
        Value::Array(all) => all.iter().for_each(|one| collect_alerts_into(one, collected)),
        Value::Object(fields) => {
            let found_labels = fields
                .get("labels")
                .filter(|_| !fields.contains_key("alerts"))
                .and_then(parse_labels_and_first_error_message);
            if let Some((labels, wrong)) = found_labels {
                match wrong {
                    None => *collected.alerts.entry(labels).or_default() += 1,
                    Some(wrong) => collected.unreadable.push((labels, wrong)),
                }
                return;
            }
            fields.values().for_each(|one| collect_alerts_into(one, collected));
        }
        _ => {}
    }
}

/// Parses an alert's labels. Returns those whose values are strings, and an error message for the first value that is
/// not a string. A label with an empty value counts as absent.
fn parse_labels_and_first_error_message(json: &Value) -> Option<(Labels, Option<String>)> {
    let values =
        json.as_object().filter(|values| !values.values().any(|value| value.is_array() || value.is_object()))?;
    let wrong = values.iter().find(|(_, value)| !value.is_string());
    let wrong = wrong.map(|(name, value)| match value {
        Value::Null => format!("label {name} is null, no text; leave it out"),
        value => format!("label {name} is {value}, no text; put it in quotes"),
    });
    let texts = values.iter().filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
    let all: Labels = texts.filter(|(_, value)| !value.is_empty()).collect();
    (!all.is_empty() || wrong.is_some()).then_some((all, wrong))
}

/// Parses `--members`: either `pve1,pve2=10.0.0.2`, or the name of a file with one member per line.
///
/// # Errors
/// The list is empty, or a name is not a valid Proxmox node name.
pub(crate) fn parse_members(text: &str) -> Result<ClusterSnapshot, CliError> {
    let file = Path::new(text);
    let list = if file.is_file() { input::read_text(file)? } else { text.to_owned() };
    let mut nodes = BTreeMap::new();
    let lines = list.lines().map(|line| line.split('#').next().unwrap_or_default());
    for word in lines
        .flat_map(|line| line.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';')))
        .filter(|word| !word.is_empty())
    {
        let (name, address) = match word.split_once('=') {
            Some((name, address)) => (name, Some(address::canonical_address(address).into_owned())),
            None => (word, None),
        };
        let row = NodeStatus { online: true, address, capacity: None, architecture: None, storages: BTreeMap::new() };
        nodes.insert(super::parse_node_name(name)?, row);
    }
    let first: BTreeSet<&NodeName> = nodes.keys().collect();
    let Some(member) = first.first().map(|name| (*name).clone()) else {
        return Err(CliError::new(CliExit::Usage, "--members names no node; write pve1,pve2 or a file's name"));
    };
    Ok(ClusterSnapshot { member, cluster: None, quorate: true, nodes, guests: BTreeMap::new() })
}

#[cfg(test)]
mod tests {
    use pitlane_config::policy;
    use serde_json::json;

    use super::*;

    fn test_context() -> ResolveContext {
        let mut mistakes = pitlane_config::Mistakes::default();
        ResolveContext {
            members: parse_members("pve1,pve2=10.0.0.2 pve3").unwrap_or_else(|stop| panic!("{stop}")),
            ceph: None,
            rules: policy::minimal_rules(policy::load_policies(None, &mut mistakes)),
        }
    }

    #[test]
    fn bodies_listings_and_recordings_are_read() {
        let alert = json!({"labels": {"node": "pve1", "x": ""}, "status": "firing"});
        let group = json!({"labels": {"node": "group"}, "alerts": [alert]});
        for (file, times) in [
            (json!({"status": "firing", "groupLabels": {"node": "pve1"}, "alerts": [alert]}), 1),
            (json!([alert, alert]), 2),
            (json!([group]), 1),
            (json!({"deliveries": [{"body": {"alerts": [alert]}}], "timeline": [{"event": {"GET": [alert]}}]}), 2),
        ] {
            let found = collect_alerts(&file);
            assert_eq!(found.alerts.into_iter().collect::<Vec<_>>(), [([("node", "pve1")].into(), times)]);
        }
    }

    #[test]
    fn each_alert_is_resolved_with_an_explanation() {
        let of = |pairs: &[(&str, &str)]| {
            let labels: Labels = pairs.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
            resolve_alert(labels, 1, &test_context())
        };
        let fan = [("alarm_class", "fan"), ("severity", "critical"), ("name", "FAN3")];
        let good = of(&[&fan[..], &[("node", "PVE2.example.org")]].concat());
        assert_eq!((good.node, good.policy.as_deref(), good.lost), (Some("pve2".into()), Some("fan"), false));
        assert_eq!(good.component.as_deref(), Some("FAN3"));
        let named = of(&[&fan[..], &[("hostname", "pve2"), ("sensor", "FAN3")]].concat());
        let said = format_resolutions(&[named], 0, 0);
        assert!(said.contains("by      label hostname for the node, label name for the part"), "{said}");
        let bmc = of(&[&fan[..], &[("instance", "10.20.30.40:623")]].concat());
        assert!(bmc.lost && bmc.tried[0].text.contains("not the address of a node"), "{bmc:?}");
        let two = of(&[&fan[..], &[("node", "pve1"), ("instance", "10.0.0.2:9100")]].concat());
        assert!(two.lost && two.why.as_deref().is_some_and(|why| why.contains("says pve2")), "{two:?}");
        let other = of(&[("alertname", "DiskAlmostFull"), ("node", "pve1")]);
        assert_eq!((other.node.clone(), other.lost), (Some("pve1".into()), false));
        assert!(format_resolutions(&[bmc, two, other], 2, 0).contains("2 that a policy wants"));
    }

    #[test]
    fn an_alert_with_a_non_string_label_is_reported_with_the_valid_ones() {
        let good = json!({"labels": {"node": "pve2", "name": "F1"}});
        for (name, expected) in [
            (json!(3), "label name is 3, no text; put it in quotes"),
            (json!(null), "label name is null, no text; leave it out"),
            (json!(true), "label name is true, no text; put it in quotes"),
        ] {
            let found = collect_alerts(&json!({"alerts": [{"labels": {"node": "pve1", "name": name}}, good]}));
            assert_eq!(found.alerts.len(), 1);
            assert_eq!(found.unreadable, [([("node", "pve1")].into(), expected.to_owned())]);
        }
    }

    #[test]
    fn addresses_of_members_are_read_however_they_are_written() {
        let of = |text: &str| parse_members(text).unwrap_or_else(|stop| panic!("{stop}")).nodes;
        for text in ["pve1=[FD00::11]", "pve1=fd00:0::11/64", "pve1=fd00::11"] {
            assert_eq!(of(text)[&NodeName::from("pve1")].address.as_deref(), Some("fd00::11"), "{text}");
        }
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("members");
        std::fs::write(&file, "\u{feff}pve1=10.0.0.1/24; # first\r\npve2\r\n").expect("writable");
        let nodes = of(&file.display().to_string());
        assert_eq!(nodes.keys().map(NodeName::as_str).collect::<Vec<_>>(), ["pve1", "pve2"]);
        assert_eq!(nodes[&NodeName::from("pve1")].address.as_deref(), Some("10.0.0.1"));
    }

    #[test]
    fn an_empty_or_invalid_member_list_is_refused() {
        assert!(parse_members(" , ").is_err());
        assert!(parse_members("pve1,no node!").is_err());
    }
}
