//! The lines in which an existing configuration follows the cluster and the options of `init`. It adds nothing else,
//! because the operator may have removed it.

use super::access::SILENT_REMARK;
use serde_json::Value;

use super::config_diff::value_at_dotted_key;
use super::file_change::{SettingChange, change_settings, parse_valid_config};

/// A value that the operator has written stays.
const ADDED_KEYS: [&str; 5] = ["self", "proxmox.maintenance_api", "hand.work_key", "hand.restore_key", "ceph.setup"];
const REPLACED_KEYS: [&str; 3] = ["monitor.proxmox", "monitor.bmc", "monitor.bmc_in_band"];
const MEMBERS_KEY: &str = "hand.members";

/// Returns `None` if the configuration cannot be edited, or has or would get a mistake.
pub(super) fn follow_cluster(existing_text: &str, discovered_text: &str) -> Option<String> {
    let existing = parse_valid_config(existing_text)?;
    let discovered = parse_valid_config(discovered_text)?;
    // A fleet's file has no settings of a cluster.
    if !existing["clusters"].is_null() {
        return None;
    }

    let mut changes = Vec::new();
    for key in ADDED_KEYS.into_iter().chain(REPLACED_KEYS) {
        let old = value_at_dotted_key(&existing, key);
        let new = value_at_dotted_key(&discovered, key);
        if !new.is_null() && (old.is_null() || REPLACED_KEYS.contains(&key)) {
            changes.push(SettingChange::new(key, old, new.clone()));
        }
    }
    changes.extend(follow_nodes(&existing, &discovered));
    change_settings(&without_outdated_remarks(existing_text, discovered_text), &changes)
}

fn without_outdated_remarks(existing_text: &str, discovered_text: &str) -> String {
    let answering = discovered_text.lines().filter(|line| line.contains("address:") && !line.ends_with(SILENT_REMARK));
    answering.fold(existing_text.to_owned(), |text, line| text.replace(&format!("{line}{SILENT_REMARK}"), line))
}

fn follow_nodes(existing: &Value, discovered: &Value) -> Vec<SettingChange> {
    let members = list_nodes(value_at_dotted_key(discovered, MEMBERS_KEY));
    // Without the helper, the discovered configuration does not list every node.
    let has_left = |node: &str| !members.is_empty() && !members.contains(&node);
    // An endpoint that was found may need the cluster's authority.
    let has_same_trust = existing["proxmox"]["ca_file"] == discovered["proxmox"]["ca_file"];
    let reached = list_nodes(&existing["proxmox"]["endpoints"]);
    let lacks_endpoint = |node: &str| has_same_trust && !reached.contains(&node);

    let mut changes = Vec::new();
    for key in ["proxmox.endpoints", MEMBERS_KEY] {
        let old = value_at_dotted_key(existing, key);
        let Some(entries) = old.as_array() else { continue };
        let listed = list_nodes(old);
        let found = value_at_dotted_key(discovered, key).as_array().into_iter().flatten();
        let added = found.filter(|entry| (key == MEMBERS_KEY || has_same_trust) && !listed.contains(&name_node(entry)));
        let kept = entries.iter().filter(|entry| !has_left(name_node(entry)));
        changes.push(SettingChange::new(key, old, kept.chain(added).cloned().collect()));
    }

    for (key, is_for_any_node) in [("proxmox.fingerprints", false), ("bmc.nodes", true)] {
        let old = value_at_dotted_key(existing, key);
        for (node, entry) in value_at_dotted_key(discovered, key).as_object().into_iter().flatten() {
            if old[node].is_null() && (is_for_any_node || lacks_endpoint(node)) {
                changes.push(SettingChange::new(format!("{key}.{node}"), &Value::Null, entry.clone()));
            }
        }
        for (node, entry) in old.as_object().into_iter().flatten().filter(|(node, _)| has_left(node)) {
            changes.push(SettingChange::new(format!("{key}.{node}"), entry, Value::Null));
        }
    }
    changes
}

fn list_nodes(entries: &Value) -> Vec<&str> {
    entries.as_array().into_iter().flatten().map(name_node).collect()
}

fn name_node(entry: &Value) -> &str {
    entry["node"].as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::file_change::FileChange;

    const EXISTING: &str = "# Ours.
mode: act
hand:
  key: secrets/hand
  restore_key: /keys/restore   # moved
  known_hosts: known_hosts
  members:
    - {node: pve1, address: old.example.org}

monitor: {bmc_in_band: false}
";
    const DISCOVERED: &str = "mode: approve
mapping: {domains: [example.org]}
hand:
  key: secrets/hand
  work_key: secrets/work
  restore_key: secrets/restore
  known_hosts: known_hosts
  members: [{node: pve1, address: 192.0.2.11}, {node: pve2, address: 192.0.2.12}]
monitor: {proxmox: true, bmc_in_band: true}
bmc: {nodes: {pve2: {ipmi: bmc2, user: ro, password_file: secrets/bmc-pve2}}}
";

    #[test]
    fn only_what_is_missing_is_added_and_shown() {
        let new = follow_cluster(EXISTING, DISCOVERED).expect("an ordinary layout");

        let change = FileChange { file: "pitlane.yaml".into(), old: EXISTING.to_owned(), new: new.clone() };
        let expected = r#"pitlane.yaml:
    hand:
  +     - {node: pve2, address: "192.0.2.12"}
  +   work_key: secrets/work
  - monitor: {bmc_in_band: false}
  + monitor: {proxmox: true, bmc_in_band: true}
  + bmc:
  +   nodes: {pve2: {ipmi: bmc2, user: ro, password_file: secrets/bmc-pve2}}
"#;
        assert_eq!(change.describe().to_string(), expected);
        assert_eq!(follow_cluster(&new, DISCOVERED), Some(new));
    }

    #[test]
    fn a_file_that_has_or_would_get_a_mistake_is_left_alone() {
        for existing in ["mode: acts\n", "clusters: clusters\n", "mode: act # without the helper\n"] {
            assert_eq!(follow_cluster(existing, DISCOVERED), None, "{existing}");
        }
    }

    #[test]
    fn both_lists_follow_a_node_that_has_joined_and_one_that_has_left() {
        let config = |endpoints: &[u8], members: &[u8]| {
            let endpoint = |n: &u8| format!("    - {{node: pve{n}, url: \"https://192.0.2.{n}:8006\"}}\n");
            let member = |n: &u8| format!("    - {{node: pve{n}, address: \"192.0.2.{n}\"}}\n");
            format!(
                "proxmox:\n  endpoints:\n{}  token_file: t\nhand:\n  key: k\n  known_hosts: h\n  members:\n{}",
                endpoints.iter().map(endpoint).collect::<String>(),
                members.iter().map(member).collect::<String>()
            )
        };

        // pve2 was down during the first run.
        let existing = config(&[1, 5], &[1, 2, 5]).replace("192.0.2.2\"}", &format!("192.0.2.2\"}}{SILENT_REMARK}"));
        let followed = follow_cluster(&existing, &config(&[2, 1, 6], &[1, 2, 6]));

        assert_eq!(followed, Some(config(&[1, 2, 6], &[1, 2, 6])));
    }
}
