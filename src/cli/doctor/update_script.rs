//! The findings about the script `pitlane-work` on the nodes: whether it answers, and has what the schedules and the
//! unfinished rolling updates need.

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

pub(super) fn add_update_script_findings(
    answers: &[UpdateScriptAnswer],
    config: &ClusterConfig,
    findings: &mut DoctorFindings,
) {
    let answering = find_nodes(answers, |_| true);
    if !answering.is_empty() {
        findings.works.push(message!("pitlane-work answers on {}", format_list(answering)));
    }
    for (node, answer) in answers {
        if let Err(why) = answer {
            findings.missing.push(message!("pitlane-work on {node}: {why} ({MANUAL})"));
        }
    }
    let unpinned = find_nodes(answers, |software| !software.names_pinned);
    if !unpinned.is_empty() {
        findings.could_be_added.push(message!(
            "names of network cards are not pinned on {}, and may change with a kernel; pin them with \
             pve-network-interface-pinning, then drain and reboot the node, without applying or reverting the changes",
            format_list(unpinned)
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
    if let Some(name) = &file.check {
        let hashes = list_hashes(answers, file, |software| software.checks.get(name));
        lines.extend(describe_file_problem(&subject, "check", name, &hashes));
    }
    if let Some(name) = &file.script {
        let hashes = list_hashes(answers, file, |software| software.scripts.get(name));
        lines.extend(describe_file_problem(&subject, "script", name, &hashes));
    }
    lines
}

/// The hash of one file on each node of the update that has answered.
fn list_hashes<'a>(
    answers: &'a [UpdateScriptAnswer],
    file: &RoundFile,
    read_hash: impl Fn(&'a NodeSoftware) -> Option<&'a String>,
) -> Vec<(&'a NodeName, Option<&'a String>)> {
    let included = answers.iter().filter(|(node, _)| file.includes_node(node));
    included.filter_map(|(node, answer)| Some((node, read_hash(answer.as_ref().ok()?)))).collect()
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
fn find_nodes(answers: &[UpdateScriptAnswer], condition: impl Fn(&NodeSoftware) -> bool) -> Vec<&NodeName> {
    let found = answers.iter().filter(|(_, answer)| answer.as_ref().is_ok_and(&condition));
    found.map(|(node, _)| node).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_model::rules::rounds::RoundWork;

    use super::*;

    fn answer_with_check(node: &str, hash: Option<&str>) -> UpdateScriptAnswer {
        let software = NodeSoftware {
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
        ];
        let mut file = RoundFile::new("monthly", RoundWork::Upgrade);
        assert!(describe_unmet_needs(&answers, "schedule", &file).is_empty());
        file.check = Some("storage".to_owned());
        for (expected, node) in [
            ("the schedule monthly uses the check storage, which is missing on pve3,", "pve3"),
            ("which differs between the nodes", "pve2"),
        ] {
            let lines = describe_unmet_needs(&answers, "schedule", &file);
            assert!(lines[0].contains(expected), "{lines:?}");
            file.except.push(node.into());
        }
        assert!(describe_unmet_needs(&answers, "schedule", &file).is_empty());
    }
}
