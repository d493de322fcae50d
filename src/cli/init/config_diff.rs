//! Compares what `init` discovered with the existing configuration. Comments, key order and settings that the operator
//! added are ignored.

use pitlane_config::{ConfigFile, Mistakes, parse_document};
use serde_json::Value;

/// The keys of the settings whose values `init` discovers or whose files it creates. The endpoints are compared
/// separately.
const DISCOVERED_KEYS: [&str; 12] = [
    "self",
    "policies",
    "proxmox.token_file",
    "proxmox.ca_file",
    "proxmox.fingerprints",
    "proxmox.maintenance_api",
    "hand",
    "backup_servers",
    "ceph",
    "http.tokens_file",
    "monitor",
    "bmc",
];

pub(crate) fn differing_config_keys(existing_config: &str, discovered_config: &str) -> Vec<&'static str> {
    let [existing_config, discovered_config] = [existing_config, discovered_config].map(|text| {
        parse_document::<ConfigFile>(text, &mut Mistakes::default()).map_or(Value::Null, |document| document.json)
    });
    let mut keys = DISCOVERED_KEYS.to_vec();
    keys.retain(|key| {
        !has_all_discovered_settings(
            value_at_dotted_key(&existing_config, key),
            value_at_dotted_key(&discovered_config, key),
        )
    });
    let key = "proxmox.endpoints";
    if needs_endpoint_update(value_at_dotted_key(&existing_config, key), value_at_dotted_key(&discovered_config, key)) {
        keys.push(key);
    }
    // Report the domains only if none are configured. The operator's domains are more likely to match the alerts than
    // those discovered with `hostname -d`.
    let key = "mapping.domains";
    if value_at_dotted_key(&existing_config, key).is_null() && !value_at_dotted_key(&discovered_config, key).is_null() {
        keys.push(key);
    }
    keys
}

fn value_at_dotted_key<'a>(document: &'a Value, key: &str) -> &'a Value {
    key.split('.').fold(document, |value, name| &value[name])
}

fn has_all_discovered_settings(existing: &Value, discovered: &Value) -> bool {
    match (existing, discovered) {
        (_, Value::Null) => true,
        (_, Value::Object(discovered)) => {
            discovered.iter().all(|(key, value)| has_all_discovered_settings(&existing[key], value))
        }
        (Value::Array(existing), Value::Array(discovered)) => {
            existing.len() == discovered.len()
                && discovered.iter().all(|new| existing.iter().any(|old| has_all_discovered_settings(old, new)))
        }
        _ => existing == discovered,
    }
}

/// Whether the configured endpoints need an update. They do if a member's address changed, or if only one endpoint is
/// configured and a second was discovered. Two endpoints are enough, because any member lists all the others.
fn needs_endpoint_update(existing: &Value, discovered: &Value) -> bool {
    let [existing, discovered] = [existing, discovered].map(|list| list.as_array().map_or(&[][..], Vec::as_slice));
    discovered.iter().any(|new| match existing.iter().find(|old| old["node"] == new["node"]) {
        Some(old) => old["url"] != new["url"],
        None => existing.len() < 2,
    })
}

#[cfg(test)]
mod tests {
    use super::differing_config_keys;
    use crate::args::DiscoverArgs;
    use crate::discover::{DiscoveredCeph, DiscoveredCluster, ExistingSetup, render_config_yaml};

    fn config_yaml_discovered_via_member(member_number: usize, member_count: usize) -> String {
        let name = |n| format!("pve{n}").as_str().into();
        let found = DiscoveredCluster {
            member: name(member_number),
            version: None,
            quorate: true,
            nodes: (1..=member_count).map(|n| (name(n), Some(format!("192.0.2.{n}")))).collect(),
            guests: 40 + member_number,
            ha_guests: None,
            ceph: DiscoveredCeph::None,
            lacking: Vec::new(),
            backup_storages: None,
        };
        let args = DiscoverArgs {
            endpoint: format!("https://192.0.2.{member_number}:8006"),
            api_token_file: "secrets/proxmox".into(),
            api_ca_file: Some("ca.pem".into()),
            fingerprint: None,
        };
        render_config_yaml(&found, &args, &ExistingSetup { helper: true, ..ExistingSetup::default() })
    }

    #[test]
    fn keys_differ_for_a_changed_cluster_but_not_for_another_member() {
        let existing = config_yaml_discovered_via_member(1, 5).replace("mode: observe", "mode: approve");
        for (found, expected) in [
            (config_yaml_discovered_via_member(2, 5), &[][..]),
            (config_yaml_discovered_via_member(5, 5), &[]),
            (config_yaml_discovered_via_member(1, 6), &["hand"]),
            (config_yaml_discovered_via_member(1, 4), &["hand"]),
            (
                config_yaml_discovered_via_member(1, 5).replace("192.0.2.2", "192.0.2.22"),
                &["hand", "proxmox.endpoints"],
            ),
            (config_yaml_discovered_via_member(1, 5).replace("setup: none", "setup: external"), &["ceph"]),
        ] {
            assert_eq!(differing_config_keys(&existing, &found), expected, "{found}");
        }
    }
}
