//! The findings about the script `pitlane-work` on the nodes: whether it answers, and has what the schedules and the
//! unfinished rolling updates need.

use std::collections::BTreeSet;

use pitlane_config::ClusterConfig;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::api::rounds::{RoundView, ScheduleSource, ScheduleView};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::text::words::format_list;

use crate::client::ServiceClient;
use crate::{GlobalArgs, UpdateScriptAnswer};

const MANUAL: &str = "docs/reference/permissions.md#the-keys-for-updates-and-restores";

fn suggest_new_script() -> Message {
    message!("install this version's package pitlane-helper there, or run [pitlane init root@NODE] again")
}

pub(super) fn add_update_script_findings(
    answers: &[UpdateScriptAnswer],
    config: &ClusterConfig,
    findings: &mut DoctorFindings,
) {
    let answering = find_nodes(answers, |_, _| true);
    if !answering.is_empty() {
        findings.works.push(message!("pitlane-work answers on {}", format_list(answering)));
    }
    for (node, answer) in answers {
        if let Err(why) = answer {
            findings.missing.push(message!("pitlane-work on {node}: {why} ({MANUAL})"));
        }
    }
    let outdated = find_nodes(answers, |_, software| software.job_kinds.is_empty());
    if !outdated.is_empty() {
        findings.could_be_added.push(message!(
            "pitlane-work on {} is of an earlier version, which cannot refresh the package lists, update in place, run \
             checks or name security updates; {}",
            format_list(outdated),
            suggest_new_script()
        ));
    }
    let unpinned = find_nodes(answers, |_, software| !software.names_pinned);
    if !unpinned.is_empty() {
        findings.could_be_added.push(message!(
            "names of network cards are not pinned on {}, and may change with a kernel; pin them with \
             pve-network-interface-pinning, then drain and reboot the node, without applying or reverting the changes",
            format_list(unpinned)
        ));
    }
    let without_kept_back =
        find_nodes(answers, |_, software| software.upgrade.as_ref().is_some_and(|upgrade| upgrade.kept_back.is_none()));
    if !without_kept_back.is_empty() {
        findings.could_be_added.push(message!(
            "pitlane-work on {} does not report the packages that apt keeps back; {}",
            format_list(without_kept_back),
            suggest_new_script()
        ));
    }
    for schedule in &config.rules.rounds.schedules {
        findings.missing.extend(describe_unmet_needs(answers, "schedule", &schedule.file));
    }
}

/// Adds what only the service knows: the schedules that were saved in it, and the unfinished rolling updates. A service
/// that does not answer is reported elsewhere.
pub(super) async fn add_findings_for_stored_updates(
    answers: &[UpdateScriptAnswer],
    global: &GlobalArgs,
    findings: &mut DoctorFindings,
) {
    let Some(client) = ServiceClient::new(global).ok().filter(|_| !answers.is_empty()) else { return };
    let schedules: Vec<ScheduleView> = client.get_json("/api/v1/schedules").await.unwrap_or_default();
    for view in schedules.iter().filter(|view| view.source == ScheduleSource::Saved) {
        findings.missing.extend(describe_unmet_needs(answers, "schedule", &view.schedule.file));
    }
    let rounds: Vec<RoundView> = client.get_json("/api/v1/rounds").await.unwrap_or_default();
    for view in rounds.iter().filter(|view| view.end.is_none() && view.schedule.is_none()) {
        findings.missing.extend(describe_unmet_needs(answers, "rolling update", &view.file));
    }
}

/// `noun` says what `file` belongs to.
fn describe_unmet_needs(answers: &[UpdateScriptAnswer], noun: &str, file: &RoundFile) -> Vec<Message> {
    let subject = message!("the {noun} {}", file.round);
    let mut lines = Vec::new();
    let settings = [
        ("refresh", "refresh", file.refresh),
        ("in_place", "in-place", file.in_place),
        ("check", "check", file.check.is_some()),
    ];
    let mut too_old = BTreeSet::new();
    let mut keys = Vec::new();
    for (key, job_kind, _) in settings.into_iter().filter(|(_, _, is_set)| *is_set) {
        let nodes =
            find_nodes(answers, |node, software| file.includes_node(node) && !software.job_kinds.contains(job_kind));
        keys.extend((!nodes.is_empty()).then_some(key));
        too_old.extend(nodes);
    }
    if !too_old.is_empty() {
        let keys = format_list(keys);
        let nodes = format_list(too_old);
        lines.push(message!(
            "{subject} uses {keys}, for which pitlane-work on {nodes} is too old; {}",
            suggest_new_script()
        ));
    }
    if let Some(name) = &file.check {
        let hashes = list_hashes(answers, file, |software| {
            software.job_kinds.contains("check").then(|| software.checks.get(name))
        });
        lines.extend(describe_file_problem(&subject, "check", name, &hashes));
    }
    if let Some(name) = &file.script {
        let hashes = list_hashes(answers, file, |software| Some(software.scripts.get(name)));
        lines.extend(describe_file_problem(&subject, "script", name, &hashes));
    }
    lines
}

/// The hash of one file on each node of the update. `read_hash` returns `None` for a node that cannot tell.
fn list_hashes<'a>(
    answers: &'a [UpdateScriptAnswer],
    file: &RoundFile,
    read_hash: impl Fn(&'a NodeSoftware) -> Option<Option<&'a String>>,
) -> Vec<(&'a NodeName, Option<&'a String>)> {
    let included = answers.iter().filter(|(node, _)| file.includes_node(node));
    included.filter_map(|(node, answer)| Some((node, read_hash(answer.as_ref().ok()?)?))).collect()
}

fn describe_file_problem(
    subject: &str,
    kind: &str,
    name: &str,
    hashes: &[(&NodeName, Option<&String>)],
) -> Option<Message> {
    let lacking: Vec<_> = hashes.iter().filter(|(_, hash)| hash.is_none()).map(|(node, _)| node).collect();
    let problem = if !lacking.is_empty() {
        message!("is missing on {}, or is not root's alone or not executable", format_list(lacking))
    } else if hashes.iter().any(|(_, hash)| *hash != hashes[0].1) {
        message!("differs between the nodes")
    } else {
        return None;
    };
    let manual = if kind == "check" {
        "docs/how-to/rolling-updates.md#run-your-own-check"
    } else {
        "docs/reference/rolling-updates.md#your-own-script"
    };
    Some(message!(
        "{subject} uses the {kind} {name}, which {problem}; install the same file as /etc/pitlane-work/{kind}s/{name} on \
         every node ({manual})"
    ))
}

/// The nodes that answered and fulfil the condition.
fn find_nodes(answers: &[UpdateScriptAnswer], condition: impl Fn(&NodeName, &NodeSoftware) -> bool) -> Vec<&NodeName> {
    let found = answers.iter().filter(|(node, answer)| answer.as_ref().is_ok_and(|software| condition(node, software)));
    found.map(|(node, _)| node).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_model::rules::rounds::RoundWork;

    use super::*;

    fn answer_with_check(node: &str, hash: Option<&str>) -> UpdateScriptAnswer {
        let software = NodeSoftware {
            job_kinds: ["refresh", "in-place", "check"].map(str::to_owned).into(),
            checks: hash.map(|hash| ("storage".to_owned(), hash.to_owned())).into_iter().collect(),
            ..Default::default()
        };
        (node.into(), Ok(software))
    }

    #[test]
    fn only_what_an_update_uses_on_its_own_nodes_is_missing() {
        let answers = [
            answer_with_check("pve1", Some("a")),
            answer_with_check("pve2", Some("b")),
            answer_with_check("pve3", None),
            ("pve4".into(), Ok(NodeSoftware::default())),
        ];
        let mut file = RoundFile::new("monthly", RoundWork::Upgrade);
        assert!(describe_unmet_needs(&answers, "schedule", &file).is_empty());
        file.refresh = true;
        file.check = Some("storage".to_owned());
        for (expected, node) in [
            ("the schedule monthly uses refresh and check, for which pitlane-work on pve4 is too old", "pve4"),
            ("uses the check storage, which is missing on pve3,", "pve3"),
            ("which differs between the nodes", "pve2"),
        ] {
            let lines = describe_unmet_needs(&answers, "schedule", &file);
            assert!(lines[0].contains(expected), "{lines:?}");
            file.except.push(node.into());
        }
        assert!(describe_unmet_needs(&answers, "schedule", &file).is_empty());
    }
}
