//! `resolve` and `policy test --alert`: which node, class and part each alert of a file means, and why; or which two
//! answers conflict, or that none names a member. The same code answers that places alerts in service.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use pitlane_decide::{Cluster, ResolveStep, explain_alert, place_alert};
use pitlane_model::address;
use pitlane_model::fault::Misfit;
use pitlane_model::ids::NodeName;
use pitlane_model::matcher::Labels;
use pitlane_model::observed::{CephView, NodeRow, Opinion};
use pitlane_model::rules::{Rules, no_reading};
use serde::Serialize;
use serde_json::Value;

use super::Say;
use super::exit::{Ended, Exit, Stop};
use super::input;

/// An answer for people; whoever has more asks for JSON.
const TOLD_MAX: usize = 500;

/// What the answers are held against.
pub struct Against {
    pub members: Opinion,
    pub ceph: Option<CephView>,
    pub rules: Rules,
}

/// One label set of the file, and what it means.
#[derive(Debug, Serialize)]
struct Answer {
    labels: Labels,
    /// How often the file tells it.
    times: usize,
    tried: Vec<ResolveStep>,
    node: Option<NodeName>,
    policy: Option<String>,
    action: Option<String>,
    class: Option<String>,
    component: Option<String>,
    /// What named the node: `label hostname`.
    node_by: Option<String>,
    /// The label that named the part.
    component_by: Option<String>,
    /// Why it leads to no fault.
    why: Option<String>,
    /// A policy wants it and nobody can say whose it is, or it cannot be read.
    lost: bool,
}

/// Answers for every alert of the file.
pub fn run(file: &Path, against: &Against, say: Say) -> Ended {
    let Found { alerts, unreadable } = alerts(&input::json(file, "it must be JSON")?);
    if alerts.is_empty() && unreadable.is_empty() {
        let text =
            "holds no alert; it must be a webhook's body, a listing of Alertmanager's API, or a recording";
        return Err(Stop::new(Exit::Usage, format!("{} {text}", input::name(file))));
    }
    let mut answers: Vec<Answer> =
        alerts.into_iter().map(|(labels, times)| answer(labels, times, against)).collect();
    let lost = answers.iter().filter(|answer| answer.lost).count();
    let misread = unreadable.len();
    answers.extend(unreadable.into_iter().map(|(labels, why)| Answer {
        times: 1,
        why: Some(why),
        lost: true,
        ..Answer::of(labels)
    }));
    say.print(&answers, || text(&answers, lost, misread));
    Ok(if lost + misread > 0 { Exit::Failed } else { Exit::Done })
}

impl Answer {
    fn of(labels: Labels) -> Self {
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

fn answer(labels: Labels, times: usize, against: &Against) -> Answer {
    let cluster = Cluster { members: &against.members, ceph: against.ceph.as_ref() };
    let (tried, node) = explain_alert(&labels, &against.rules, cluster);
    let wanted = against.rules.policies.iter().any(|policy| policy.wants(&labels));
    let lost = wanted && node.is_err();
    let mut answer = Answer { times, tried, node: node.ok(), lost, ..Answer::of(labels) };
    match place_alert(&answer.labels, cluster, &against.rules) {
        Ok((key, policy)) => {
            answer.node_by = answer.tried.iter().find_map(|tried| tried.by.clone());
            let part = policy.component_labels.iter().find(|label| answer.labels.get(label).is_some());
            answer.component_by = part.cloned();
            answer.policy = Some(policy.name.to_string());
            answer.action = Some(policy.respond.action.to_string());
            answer.class = Some(key.class);
            answer.component = Some(key.component);
        }
        Err(Misfit::NoPolicy) => answer.why = Some(unwanted(&answer.labels)),
        Err(why) => answer.why = Some(why.to_string()),
    }
    answer
}

/// Why no policy matches it, as far as its labels tell.
fn unwanted(labels: &Labels) -> String {
    let hint = if no_reading(labels) {
        "; it says that Grafana could not read its data, not that a part fails"
    } else if labels.get("alarm_class").is_none_or(str::is_empty) {
        "; it has no label alarm_class. Add one to its alerting rule, for example `labels: {alarm_class: psu}`"
    } else {
        ""
    };
    format!("{}{hint}", Misfit::NoPolicy)
}

fn text(answers: &[Answer], lost: usize, misread: usize) -> String {
    let mut out = String::new();
    for answer in answers.iter().take(TOLD_MAX) {
        let name = answer.labels.get("alertname").unwrap_or("an alert without a name");
        out.push_str(&format!("{name}, told {}:\n", times(answer.times)));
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
                answer
                    .component
                    .as_deref()
                    .filter(|c| !c.is_empty())
                    .map_or(String::new(), |c| format!(" {c}")),
                answer.policy.as_deref().unwrap_or_default(),
                answer.action.as_deref().unwrap_or_default(),
                by(answer)
            )),
            (Some(why), Some(node)) => out.push_str(&format!("  means   {node}, and leads nowhere: {why}\n")),
            (why, None) => {
                out.push_str(&format!("  means   nobody: {}\n", why.as_deref().unwrap_or_default()))
            }
        }
    }
    if answers.len() > TOLD_MAX {
        out.push_str(&format!("… and {} more; --json tells all.\n", answers.len() - TOLD_MAX));
    }
    out.push_str(&format!(
        "{} different alerts; {lost} that a policy wants and that name no single member.\n",
        answers.len()
    ));
    if misread > 0 {
        out.push_str(&format!("{misread} cannot be read, here and in service.\n"));
    }
    out
}

/// Which labels it was read from.
fn by(answer: &Answer) -> String {
    let node = answer.node_by.as_deref().unwrap_or_default();
    match &answer.component_by {
        Some(label) => format!("{node} for the node, label {label} for the part"),
        None => format!("{node} for the node; no label names the part"),
    }
}

fn times(n: usize) -> String {
    if n == 1 { "once".to_owned() } else { format!("{n} times") }
}

/// The alerts of a file.
#[derive(Debug, Default)]
struct Found {
    /// Every label set, and how often it is there.
    alerts: BTreeMap<Labels, usize>,
    /// Label sets with a value that is no text: the rest of them, and what is wrong.
    unreadable: Vec<(Labels, String)>,
}

/// Every label set in it, wherever it stands. A group's own labels are no alert's.
fn alerts(json: &Value) -> Found {
    let mut found = Found::default();
    gather(json, &mut found);
    found
}

fn gather(json: &Value, found: &mut Found) {
    match json {
        Value::Array(all) => all.iter().for_each(|one| gather(one, found)),
        Value::Object(fields) => {
            let found_labels =
                fields.get("labels").filter(|_| !fields.contains_key("alerts")).and_then(labels);
            if let Some((labels, wrong)) = found_labels {
                match wrong {
                    None => *found.alerts.entry(labels).or_default() += 1,
                    Some(wrong) => found.unreadable.push((labels, wrong)),
                }
                return;
            }
            fields.values().for_each(|one| gather(one, found));
        }
        _ => {}
    }
}

/// The texts among them, and what is wrong with the first that is none. An empty label is an absent one.
fn labels(json: &Value) -> Option<(Labels, Option<String>)> {
    let values = json
        .as_object()
        .filter(|values| !values.values().any(|value| value.is_array() || value.is_object()))?;
    let wrong = values.iter().find(|(_, value)| !value.is_string());
    let wrong = wrong.map(|(name, value)| match value {
        Value::Null => format!("label {name} is null, no text; leave it out"),
        value => format!("label {name} is {value}, no text; put it in quotes"),
    });
    let texts = values.iter().filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
    let all: Labels = texts.filter(|(_, value)| !value.is_empty()).collect();
    (!all.is_empty() || wrong.is_some()).then_some((all, wrong))
}

/// Members by hand: `pve1,pve2=10.0.0.2`, or a file with one in each line.
///
/// # Errors
/// Nobody is named, or not as Proxmox would.
pub fn members(text: &str) -> Result<Opinion, Stop> {
    let file = Path::new(text);
    let list = if file.is_file() { input::text(file)? } else { text.to_owned() };
    let mut nodes = BTreeMap::new();
    let lines = list.lines().map(|line| line.split('#').next().unwrap_or_default());
    for word in lines
        .flat_map(|line| line.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';')))
        .filter(|word| !word.is_empty())
    {
        let (name, address) = match word.split_once('=') {
            Some((name, address)) => (name, Some(address::spelt(address).into_owned())),
            None => (word, None),
        };
        let row = NodeRow { online: true, address, capacity: None, storages: BTreeMap::new() };
        nodes.insert(super::node(name)?, row);
    }
    let first: BTreeSet<&NodeName> = nodes.keys().collect();
    let Some(member) = first.first().map(|name| (*name).clone()) else {
        return Err(Stop::new(Exit::Usage, "--members names nobody; write pve1,pve2 or a file's name"));
    };
    Ok(Opinion { member, cluster: None, quorate: true, nodes, guests: BTreeMap::new() })
}

#[cfg(test)]
mod tests {
    use pitlane_config::policy;
    use serde_json::json;

    use super::*;

    fn against() -> Against {
        let mut mistakes = pitlane_config::Mistakes::default();
        Against {
            members: members("pve1,pve2=10.0.0.2 pve3").unwrap_or_else(|stop| panic!("{stop}")),
            ceph: None,
            rules: policy::rules_of(policy::load(None, &mut mistakes)),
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
            (
                json!({"deliveries": [{"body": {"alerts": [alert]}}], "timeline": [{"event": {"GET": [alert]}}]}),
                2,
            ),
        ] {
            let found = alerts(&file);
            assert_eq!(found.alerts.into_iter().collect::<Vec<_>>(), [([("node", "pve1")].into(), times)]);
        }
    }

    #[test]
    fn each_alert_says_whom_it_means_and_why() {
        let of = |pairs: &[(&str, &str)]| {
            let labels: Labels = pairs.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
            answer(labels, 1, &against())
        };
        let fan = [("alarm_class", "fan"), ("severity", "critical"), ("name", "FAN3")];
        let good = of(&[&fan[..], &[("node", "PVE2.example.org")]].concat());
        assert_eq!((good.node, good.policy.as_deref(), good.lost), (Some("pve2".into()), Some("fan"), false));
        assert_eq!(good.component.as_deref(), Some("FAN3"));
        let named = of(&[&fan[..], &[("hostname", "pve2"), ("sensor", "FAN3")]].concat());
        let said = text(&[named], 0, 0);
        assert!(said.contains("by      label hostname for the node, label name for the part"), "{said}");
        let bmc = of(&[&fan[..], &[("instance", "10.20.30.40:623")]].concat());
        assert!(bmc.lost && bmc.tried[0].text.contains("no member's address"), "{bmc:?}");
        let two = of(&[&fan[..], &[("node", "pve1"), ("instance", "10.0.0.2:9100")]].concat());
        assert!(two.lost && two.why.as_deref().is_some_and(|why| why.contains("says pve2")), "{two:?}");
        let other = of(&[("alertname", "DiskAlmostFull"), ("node", "pve1")]);
        assert_eq!((other.node.clone(), other.lost), (Some("pve1".into()), false));
        assert!(text(&[bmc, two, other], 2, 0).contains("2 that a policy wants"));
    }

    #[test]
    fn an_alert_with_a_label_that_is_no_text_is_told_beside_the_good_ones() {
        let good = json!({"labels": {"node": "pve2", "name": "F1"}});
        for (name, expected) in [
            (json!(3), "label name is 3, no text; put it in quotes"),
            (json!(null), "label name is null, no text; leave it out"),
            (json!(true), "label name is true, no text; put it in quotes"),
        ] {
            let found = alerts(&json!({"alerts": [{"labels": {"node": "pve1", "name": name}}, good]}));
            assert_eq!(found.alerts.len(), 1);
            assert_eq!(found.unreadable, [([("node", "pve1")].into(), expected.to_owned())]);
        }
    }

    #[test]
    fn addresses_of_members_are_read_however_they_are_written() {
        let of = |text: &str| members(text).unwrap_or_else(|stop| panic!("{stop}")).nodes;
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
    fn nobody_is_no_member() {
        assert!(members(" , ").is_err());
        assert!(members("pve1,no node!").is_err());
    }
}
