//! `config discover`: what a cluster says of itself, as a whole configuration file to begin with.
//!
//! It writes nothing and asks nothing but what the token may see. What cannot be found out (the helper's key, Ceph's
//! key, the people's tokens) stands there as a comment that says where it is made.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::Declared;
use serde_json::json;

use super::Say;
use super::args::DiscoverArgs;

/// What was found, in words that need no Proxmox.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Discovered {
    /// The member that answered.
    pub member: NodeName,
    pub version: Option<String>,
    pub quorate: bool,
    /// Member → its address in the cluster's network, where that is told.
    pub nodes: BTreeMap<NodeName, Option<String>>,
    pub guests: usize,
    /// Guests that HA manages; `None`: HA could not be seen.
    pub ha_guests: Option<usize>,
    pub ceph: Ceph,
    /// Privilege and path that a drain needs and the token lacks.
    pub lacking: Vec<(String, String)>,
}

/// What Ceph there is.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case", tag = "setup")]
pub enum Ceph {
    None,
    External { storages: Vec<String> },
    Hyperconverged { osds: u64 },
    Unclear { why: String },
}

/// What is there already, and needs no comment that says how to make it.
#[derive(Clone, Debug, Default)]
pub struct Ready {
    /// `secrets/hand` and `known_hosts`.
    pub helper: bool,
    /// `secrets/ceph.client.pitlane.keyring` and `ceph.conf`.
    pub ceph_key: bool,
    /// `tokens.yaml`.
    pub tokens: bool,
    /// `policies`.
    pub policies: bool,
    /// Of members whose certificate the cluster's authority does not vouch for.
    pub fingerprints: BTreeMap<String, String>,
    /// Member → URL, where the system's authorities vouch for all of them.
    pub urls: BTreeMap<String, String>,
    /// The members' DNS domains.
    pub domains: BTreeSet<String>,
    /// Where pitlane itself runs.
    pub runs_on: Declared,
}

/// Prints the configuration; with `--json` what was found.
pub fn print(found: &Discovered, args: &DiscoverArgs, say: Say) {
    let text = yaml(found, args, &Ready::default());
    say.print(&json!({"found": found, "configuration": text}), || text.clone());
}

/// The configuration file. Every line of it is one that `config check` accepts.
pub fn yaml(found: &Discovered, args: &DiscoverArgs, ready: &Ready) -> String {
    let mut out = String::new();
    let mut line = |text: &str| {
        out.push_str(text);
        out.push('\n');
    };
    let version = found.version.as_deref().unwrap_or("(version not told)");
    line(&format!(
        "# Found through {}: Proxmox VE {version}, {} members, {} guests.",
        found.member,
        found.nodes.len(),
        found.guests
    ));
    if !found.quorate {
        line("# WARNING: this member has no quorum; what it says may be old. Ask another one.");
    }
    line(&match found.ha_guests {
        Some(0) => "# HA manages no guest.".to_owned(),
        Some(n) => format!("# HA manages {n} of the guests: HA maintenance needs the helper below."),
        None => "# HA could not be seen.".to_owned(),
    });
    for (privilege, path) in &found.lacking {
        line(&format!("# WARNING: the token lacks {privilege} on {path}; see docs/ACCESS.md#proxmox"));
    }
    line("");
    line("mode: observe                 # touches nothing; approve and act come later");
    line("# Where pitlane itself runs: {outside: true}, {vmid: N} or {node: NAME}. Mode act needs it.");
    line(&match &ready.runs_on {
        Declared::Unset => "# self: {outside: true}".to_owned(),
        Declared::Outside => "self: {outside: true}".to_owned(),
        Declared::Guest(id) => format!("self: {{vmid: {id}}}"),
        Declared::Node(node) => format!("self: {{node: {node}}}"),
    });
    if ready.policies {
        line("policies: policies            # which alarms count, and what happens then");
    }
    line("");
    line("proxmox:");
    line(match args.api_ca_file.is_none() && args.fingerprint.is_none() {
        true => "  endpoints:                  # every member that may be asked",
        false => "  endpoints:                  # one is enough: the other members are found through it",
    });
    line(&format!("    - {{node: {}, url: {:?}}}", found.member, args.endpoint));
    for (node, url) in more_endpoints(found, args, ready) {
        line(&format!("    - {{node: {node}, url: {url:?}}}"));
    }
    line(&format!("  token_file: {:?}", args.api_token_file.display().to_string()));
    match (&args.api_ca_file, &args.fingerprint) {
        (Some(file), _) => line(&format!("  ca_file: {:?}", file.display().to_string())),
        (None, Some(pin)) => {
            line("  fingerprints:               # a member without one is not asked:");
            line("  # openssl x509 -in /etc/pve/local/pveproxy-ssl.pem -noout -fingerprint -sha256");
            line(
                "  # (pve-ssl.pem where that file is missing). A pin ends when its certificate is renewed; pitlane doctor says when.",
            );
            line(&format!("    {}: [{pin:?}]", found.member));
            for node in found.nodes.keys().filter(|node| **node != found.member) {
                line(&match ready.fingerprints.get(node.as_str()) {
                    Some(pin) => format!("    {node}: [{pin:?}]"),
                    None => format!("    # {node}: [\"AB:CD:…\"]"),
                });
            }
        }
        (None, None) if !ready.urls.is_empty() => {
            line("  # The system's certificate authorities vouch for these names.")
        }
        (None, None) => line("  # ca_file: pve-root-ca.pem  # without it only named endpoints are asked"),
    }
    line("");
    line(
        "# Alerts may name a member with these domains. One from another domain drains no node without approval.",
    );
    line(&match ready.domains.is_empty() {
        true => "# mapping: {domains: [example.org]}".to_owned(),
        false => format!("mapping: {{domains: {}}}", json!(ready.domains)),
    });
    line("");
    let off = if ready.helper { "" } else { "# " };
    line("# The root helper does what the API cannot: HA maintenance.");
    if !ready.helper {
        line("# docs/ACCESS.md#helper makes its key.");
    }
    line(&format!("{off}hand:"));
    line(&format!("{off}  key: secrets/hand"));
    line(&format!("{off}  known_hosts: known_hosts"));
    line(&format!("{off}  members:"));
    for (node, address) in &found.nodes {
        let address = address.as_deref().unwrap_or("ADDRESS");
        line(&format!("{off}    - {{node: {node}, address: {address:?}}}"));
    }
    line("");
    for text in ceph(&found.ceph, ready) {
        line(&text);
    }
    line("");
    line("# Sensors are read here; without it checks with sensors_ok never pass.");
    line("# prometheus: {url: \"http://127.0.0.1:9090\"}");
    line("");
    line("http:");
    line("  listen: 127.0.0.1:9690");
    line(match ready.tokens {
        true => "  tokens_file: tokens.yaml    # who may ask what",
        false => "  # tokens_file: tokens.yaml  # who may ask what; docs/ACCESS.md#tokens",
    });
    out
}

/// Two more, so that the service finds its cluster also while the first member is down. Only where their certificates are
/// known, and where the first one shows that nothing stands between the members and us.
fn more_endpoints(found: &Discovered, args: &DiscoverArgs, ready: &Ready) -> Vec<(NodeName, String)> {
    // The system's authorities vouch for no member that is found through the cluster, so all are named.
    if !ready.urls.is_empty() {
        let others = ready.urls.iter().filter(|(node, _)| *node != found.member.as_str());
        return others.map(|(node, url)| (node.as_str().into(), url.clone())).collect();
    }
    let direct = |address: &String| match address.contains(':') {
        true => format!("https://[{address}]:8006"),
        false => format!("https://{address}:8006"),
    };
    let first = found.nodes.get(&found.member).and_then(Option::as_ref).map(direct);
    if first.as_ref() != Some(&args.endpoint) {
        return Vec::new();
    }
    let believed =
        |node: &NodeName| args.api_ca_file.is_some() || ready.fingerprints.contains_key(node.as_str());
    let others = found.nodes.iter().filter(|(node, _)| **node != found.member && believed(node));
    others.filter_map(|(node, address)| Some((node.clone(), direct(address.as_ref()?)))).take(2).collect()
}

fn ceph(found: &Ceph, ready: &Ready) -> Vec<String> {
    let mut out = String::new();
    let _ = match found {
        Ceph::None => writeln!(out, "ceph: {{setup: none}}          # no Ceph was found"),
        Ceph::External { storages } => {
            writeln!(
                out,
                "# Storages of a Ceph elsewhere: {}.\nceph: {{setup: external}}",
                storages.join(", ")
            )
        }
        Ceph::Hyperconverged { osds } if ready.ceph_key => writeln!(
            out,
            "# Ceph runs on the members: {osds} OSDs.\nceph:\n  setup: hyperconverged\n  client: {{keyring: \
             secrets/ceph.client.pitlane.keyring, conf: ceph.conf}}"
        ),
        Ceph::Hyperconverged { osds } => writeln!(
            out,
            "# Ceph runs on the members: {osds} OSDs. Until its key is there Ceph cannot be seen, and unknown is no.\n\
             ceph:\n  setup: hyperconverged\n  # client: {{keyring: secrets/ceph.client.pitlane.keyring}}   # \
             docs/ACCESS.md#ceph"
        ),
        Ceph::Unclear { why } => writeln!(
            out,
            "# Whether there is Ceph could not be told ({}). Write none, external or hyperconverged.\n# ceph: {{setup: \
             none}}",
            why.replace('\n', " ")
        ),
    };
    out.lines().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_config::{ConfigFile, Mistakes, read};

    use super::*;

    fn found(ceph: Ceph) -> Discovered {
        Discovered {
            member: "pve1".into(),
            version: Some("9.2.11".into()),
            quorate: true,
            nodes: [("pve1".into(), Some("192.0.2.11".into())), ("pve2".into(), None)].into(),
            guests: 40,
            ha_guests: Some(12),
            ceph,
            lacking: vec![("VM.Migrate".into(), "/vms".into())],
        }
    }

    fn args(ca: Option<&str>, pin: Option<&str>) -> DiscoverArgs {
        DiscoverArgs {
            endpoint: "https://192.0.2.11:8006".into(),
            api_token_file: "secrets/proxmox".into(),
            api_ca_file: ca.map(Into::into),
            fingerprint: pin.map(str::to_owned),
        }
    }

    #[test]
    fn what_is_printed_is_a_configuration_whatever_was_found() {
        let pin = "AB".repeat(32);
        for ceph in [
            Ceph::None,
            Ceph::External { storages: vec!["rbd".into()] },
            Ceph::Hyperconverged { osds: 9 },
            Ceph::Unclear { why: "got\ntimeout".into() },
        ] {
            for args in [args(Some("ca.pem"), None), args(None, Some(&pin)), args(None, None)] {
                let text = yaml(&found(ceph.clone()), &args, &Ready::default());
                let mut mistakes = Mistakes::of("found.yaml");
                let document = read::<ConfigFile>(&text, &mut mistakes);
                assert!(mistakes.is_empty() && document.is_some(), "{mistakes}\n{text}");
                // What is commented out must be right, too, once it is wanted.
                let whole = text
                    .replace("\n# hand", "\nhand")
                    .replace("\n#   ", "\n  ")
                    .replace("\n#     ", "\n    ");
                let mut mistakes = Mistakes::of("whole.yaml");
                read::<ConfigFile>(&whole, &mut mistakes);
                assert!(mistakes.is_empty(), "{mistakes}\n{whole}");
            }
        }
    }

    #[test]
    fn other_members_are_named_where_they_are_believed_and_reached_directly() {
        let mut found = found(Ceph::None);
        found.nodes.insert("pve2".into(), Some("fd00::12".into()));
        let more = |found: &Discovered, args| more_endpoints(found, &args, &Ready::default());
        let pve2 = ("pve2".into(), "https://[fd00::12]:8006".to_owned());
        assert_eq!(more(&found, args(Some("ca.pem"), None)), [pve2]);
        assert_eq!(more(&found, args(None, Some("AB"))), [], "its certificate is unknown");
        found.nodes.insert("pve1".into(), Some("10.0.0.1".into()));
        assert_eq!(more(&found, args(Some("ca.pem"), None)), [], "we come by another way");
    }

    #[test]
    fn what_is_missing_is_said() {
        let text = yaml(&found(Ceph::Hyperconverged { osds: 9 }), &args(None, None), &Ready::default());
        for words in
            ["lacks VM.Migrate on /vms", "HA manages 12", "9 OSDs", "# prometheus", "# hand:", "pve2"]
        {
            assert!(text.contains(words), "{words} is not in\n{text}");
        }
    }
}
