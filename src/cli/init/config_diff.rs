//! Compares what `init` discovered with the existing configuration. Comments, key order and settings that the operator
//! added are ignored.

use pitlane_config::{ConfigFile, Mistakes, parse_document};
use serde_json::Value;

use super::access::SSH_PORT;

/// The keys of the settings whose values `init` discovers or whose files it creates.
const DISCOVERED_KEYS: [&str; 10] = [
    "self",
    "policies",
    "proxmox.token_file",
    "proxmox.maintenance_api",
    "hand",
    "backup_servers",
    "ceph",
    "http.tokens_file",
    "monitor",
    "bmc",
];

/// These keys work only together. So if the configured ones fail, each difference counts, also an entry that must go.
const API_KEYS: [&str; 3] = ["proxmox.endpoints", "proxmox.ca_file", "proxmox.fingerprints"];

pub(crate) fn differing_config_keys(
    existing_config: &str,
    discovered_config: &str,
    is_api_configured_well: bool,
) -> Vec<&'static str> {
    let [existing_config, discovered_config] = [existing_config, discovered_config].map(parse_with_ssh_ports);
    let mut keys = DISCOVERED_KEYS.to_vec();
    keys.retain(|key| {
        !has_all_discovered_settings(
            value_at_dotted_key(&existing_config, key),
            value_at_dotted_key(&discovered_config, key),
        )
    });
    if !is_api_configured_well {
        let differs =
            |key: &&str| value_at_dotted_key(&existing_config, key) != value_at_dotted_key(&discovered_config, key);
        keys.extend(API_KEYS.into_iter().filter(differs));
    }
    // Report the domains only if none are configured. The operator's domains are more likely to match the alerts than
    // those discovered with `hostname -d`.
    let key = "mapping.domains";
    if value_at_dotted_key(&existing_config, key).is_null() && !value_at_dotted_key(&discovered_config, key).is_null() {
        keys.push(key);
    }
    keys
}

/// Fills in the default port, so that a port that must go is a difference.
fn parse_with_ssh_ports(text: &str) -> Value {
    let document = parse_document::<ConfigFile>(text, &mut Mistakes::default());
    let mut config = document.map_or(Value::Null, |document| document.json);

    let members = config.pointer_mut("/hand/members").and_then(Value::as_array_mut);
    for member in members.into_iter().flatten().filter_map(Value::as_object_mut) {
        member.entry("port").or_insert(SSH_PORT.into());
    }
    config
}

pub(super) fn value_at_dotted_key<'a>(document: &'a Value, key: &str) -> &'a Value {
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

#[cfg(test)]
mod tests {
    use super::differing_config_keys;
    use crate::args::DiscoverArgs;
    use crate::discover::{DiscoveredCeph, DiscoveredCluster, ExistingSetup, render_config_yaml};
    use crate::proxmox_section::ProxmoxSection;

    fn config_yaml_discovered_via_member(member_number: usize, member_count: usize) -> String {
        let name = |n| format!("pve{n}").as_str().into();
        let found = DiscoveredCluster {
            name: None,
            member: name(member_number),
            version: None,
            quorate: true,
            nodes: (1..=member_count).map(|n| (name(n), Some(format!("192.0.2.{n}")))).collect(),
            guests: 40 + member_number,
            guest_ids: Default::default(),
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
        let proxmox = ProxmoxSection::from_discover_args(&found, &args);
        render_config_yaml(&found, &proxmox, &ExistingSetup { helper: true, ..ExistingSetup::default() })
    }

    #[test]
    fn keys_differ_for_a_changed_cluster_but_not_for_another_member() {
        let existing = config_yaml_discovered_via_member(1, 5).replace("mode: observe", "mode: approve");
        for (found, expected) in [
            (config_yaml_discovered_via_member(2, 5), &[][..]),
            (config_yaml_discovered_via_member(5, 5), &[]),
            (config_yaml_discovered_via_member(1, 6), &["hand"]),
            (config_yaml_discovered_via_member(1, 4), &["hand"]),
            (config_yaml_discovered_via_member(1, 5).replace("setup: none", "setup: external"), &["ceph"]),
        ] {
            assert_eq!(differing_config_keys(&existing, &found, true), expected, "{found}");
        }
    }

    #[test]
    fn a_changed_address_and_an_entry_that_must_go_are_named() {
        let found = config_yaml_discovered_via_member(1, 3);
        let pin = format!("  fingerprints: {{pve1: [{}]}}\n  ca_file", "AB".repeat(32));
        for (existing, expected) in [
            (found.replace("192.0.2.2", "192.0.2.22"), &["hand", "proxmox.endpoints"][..]),
            (found.replace("  ca_file", &pin), &["proxmox.fingerprints"]),
            (found.replace("address:", "port: 2222, address:"), &["hand"]),
            (found.replace("address:", "port: 22, address:"), &[]),
        ] {
            assert_eq!(differing_config_keys(&existing, &found, false), expected, "{existing}");
        }
    }
}
