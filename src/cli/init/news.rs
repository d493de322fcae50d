//! What `init` found that the existing configuration does not say. Comments, order and a person's own settings are no news.

use pitlane_config::{ConfigFile, Mistakes, read};
use serde_json::Value;

/// The settings that `init` finds out or makes files for, beside the endpoints.
const FOUND: [&str; 8] = [
    "self",
    "policies",
    "proxmox.token_file",
    "proxmox.ca_file",
    "proxmox.fingerprints",
    "hand",
    "ceph",
    "http.tokens_file",
];

/// The keys that differ.
pub fn keys(existing: &str, found: &str) -> Vec<&'static str> {
    let [existing, found] = [existing, found].map(|text| {
        read::<ConfigFile>(text, &mut Mistakes::default()).map_or(Value::Null, |document| document.json)
    });
    let mut keys = FOUND.to_vec();
    keys.retain(|key| !contains(at(&existing, key), at(&found, key)));
    let key = "proxmox.endpoints";
    if new_endpoint(at(&existing, key), at(&found, key)) {
        keys.push(key);
    }
    // Whoever wrote domains knows better than `hostname -d` which ones the alerts use.
    let key = "mapping.domains";
    if at(&existing, key).is_null() && !at(&found, key).is_null() {
        keys.push(key);
    }
    keys
}

fn at<'a>(file: &'a Value, key: &str) -> &'a Value {
    key.split('.').fold(file, |value, name| &value[name])
}

fn contains(existing: &Value, found: &Value) -> bool {
    match (existing, found) {
        (_, Value::Null) => true,
        (_, Value::Object(found)) => found.iter().all(|(key, value)| contains(&existing[key], value)),
        (Value::Array(existing), Value::Array(found)) => {
            existing.len() == found.len()
                && found.iter().all(|new| existing.iter().any(|old| contains(old, new)))
        }
        _ => existing == found,
    }
}

/// A member has another address, or there is no spare endpoint yet. Any member leads to all others.
fn new_endpoint(existing: &Value, found: &Value) -> bool {
    let [existing, found] = [existing, found].map(|list| list.as_array().map_or(&[][..], Vec::as_slice));
    found.iter().any(|new| match existing.iter().find(|old| old["node"] == new["node"]) {
        Some(old) => old["url"] != new["url"],
        None => existing.len() < 2,
    })
}

#[cfg(test)]
mod tests {
    use super::keys;
    use crate::args::DiscoverArgs;
    use crate::discover::{Ceph, Discovered, Ready, yaml};

    fn found_through(member: usize, members: usize) -> String {
        let name = |n| format!("pve{n}").as_str().into();
        let found = Discovered {
            member: name(member),
            version: None,
            quorate: true,
            nodes: (1..=members).map(|n| (name(n), Some(format!("192.0.2.{n}")))).collect(),
            guests: 40 + member,
            ha_guests: None,
            ceph: Ceph::None,
            lacking: Vec::new(),
        };
        let args = DiscoverArgs {
            endpoint: format!("https://192.0.2.{member}:8006"),
            api_token_file: "secrets/proxmox".into(),
            api_ca_file: Some("ca.pem".into()),
            fingerprint: None,
        };
        yaml(&found, &args, &Ready { helper: true, ..Ready::default() })
    }

    #[test]
    fn asking_another_member_brings_no_news_and_a_changed_cluster_does() {
        let existing = found_through(1, 5).replace("mode: observe", "mode: approve");
        for (found, expected) in [
            (found_through(2, 5), &[][..]),
            (found_through(5, 5), &[]),
            (found_through(1, 6), &["hand"]),
            (found_through(1, 4), &["hand"]),
            (found_through(1, 5).replace("192.0.2.2", "192.0.2.22"), &["hand", "proxmox.endpoints"]),
            (found_through(1, 5).replace("setup: none", "setup: external"), &["ceph"]),
        ] {
            assert_eq!(keys(&existing, &found), expected, "{found}");
        }
    }
}
