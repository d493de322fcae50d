//! `config discover`: prints a complete starter configuration from what a cluster reports about itself.
//!
//! It writes nothing, and reads only what the token may see. Settings that cannot be discovered (the helper's key,
//! users' tokens) appear as comments that point to the instructions.

use pitlane_model::ids::GuestId;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::BackupDatastore;
use pitlane_model::rules::{AutomationMode, DeclaredLocation};
use pitlane_net::tls::TlsTrust;
use serde_json::json;

use super::Printer;
use super::args::DiscoverArgs;
use super::exit::{CliError, CliExit};
use super::init::{MonitorSetup, SshAddress, backup_access};
use super::proxmox_section::ProxmoxSection;

/// How to reach one node of a cluster that is not configured yet.
#[derive(Clone, Debug)]
pub struct ApiConnection {
    pub url: String,
    pub token_file: PathBuf,
    pub trust: TlsTrust,
}

impl ApiConnection {
    pub(crate) fn from_args(args: &DiscoverArgs) -> Result<Self, CliError> {
        let trust = match &args.api_ca_file {
            Some(file) => TlsTrust::File(file.clone()),
            None => TlsTrust::from_config(None, args.fingerprint.as_slice())
                .map_err(|why| CliError::new(CliExit::Usage, format!("--fingerprint: {why}")))?,
        };
        Ok(Self { url: args.endpoint.clone(), token_file: args.api_token_file.clone(), trust })
    }
}

/// What was discovered about a cluster, independent of Proxmox's wire formats.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct DiscoveredCluster {
    /// The cluster's name in Proxmox.
    pub name: Option<String>,
    /// The member that answered.
    pub member: NodeName,
    pub version: Option<String>,
    pub quorate: bool,
    /// Each member's address in the cluster network, if it is reported.
    pub nodes: BTreeMap<NodeName, Option<String>>,
    pub guests: usize,
    #[serde(skip)]
    pub guest_ids: BTreeSet<GuestId>,
    /// The number of HA-managed guests; `None` if the HA state could not be read.
    pub ha_guests: Option<usize>,
    pub ceph: DiscoveredCeph,
    /// The privileges that a drain needs and the API token lacks, each with the Proxmox path on which it is needed.
    pub lacking: Vec<(String, String)>,
    /// The storages that may hold backups, each with its datastore if it is on a Backup Server; `None` if they could not
    /// be read.
    pub backup_storages: Option<BTreeMap<String, Option<BackupDatastore>>>,
}

/// Why a cluster could not be discovered.
#[derive(Debug)]
pub enum DiscoveryError {
    /// Proxmox answered 401: it does not accept the API token.
    NotAuthenticated(CliError),
    /// A server answered, but the TLS handshake failed.
    Untrusted(CliError),
    Other(CliError),
}

impl From<CliError> for DiscoveryError {
    fn from(error: CliError) -> Self {
        Self::Other(error)
    }
}

impl From<DiscoveryError> for CliError {
    fn from(error: DiscoveryError) -> Self {
        match error {
            DiscoveryError::NotAuthenticated(error)
            | DiscoveryError::Untrusted(error)
            | DiscoveryError::Other(error) => error,
        }
    }
}

/// The kind of Ceph setup that was found.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case", tag = "setup")]
pub enum DiscoveredCeph {
    None,
    External { storages: Vec<String> },
    Hyperconverged { osds: u64 },
    Unclear { why: String },
}

/// The files and settings that already exist. The generated configuration refers to them; for missing ones it has only
/// an explanatory comment.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExistingSetup {
    /// The value of the key `name`.
    pub name: Option<String>,
    /// A person at a terminal gets mode approve, and a script mode observe.
    pub asks_before_moving: bool,
    /// Whether `secrets/hand` and `known_hosts` exist.
    pub helper: bool,
    /// Whether `secrets/restore` exists, and the nodes have the restore script.
    pub restore_key: bool,
    /// Whether `secrets/work` exists, and the nodes have the script for rolling updates.
    pub update_key: bool,
    /// The files with tokens for Backup Servers that exist.
    pub backup_token_files: BTreeSet<String>,
    /// Whether the site uses `secrets/ceph.client.pitlane.keyring` and `ceph.conf`.
    pub ceph_key: bool,
    /// Whether `tokens.yaml` exists.
    pub tokens: bool,
    /// Whether the directory `policies` exists.
    pub policies: bool,
    /// Whether the token was given the privilege to switch HA maintenance.
    pub maintenance_api: bool,
    /// Where the nodes' SSH servers are. A node that is missing gets the address that the cluster reports.
    pub ssh_addresses: Vec<SshAddress>,
    /// The members' DNS domains.
    pub domains: BTreeSet<String>,
    /// Where pitlane itself runs.
    pub runs_on: DeclaredLocation,
    /// Set if the hardware monitor is wanted.
    pub monitor: Option<MonitorSetup>,
}

/// Prints the configuration; with `--json`, also the discovered facts.
pub(crate) fn print_discovered_config(discovered: &DiscoveredCluster, args: &DiscoverArgs, printer: Printer) {
    let proxmox = ProxmoxSection::from_discover_args(discovered, args);
    let text = render_config_yaml(discovered, &proxmox, &ExistingSetup::default());
    printer.print_result(&json!({"found": discovered, "configuration": text}), || text.clone());
}

/// Renders the configuration file, in a form that `config check` accepts.
pub(crate) fn render_config_yaml(
    discovered: &DiscoveredCluster,
    proxmox: &ProxmoxSection,
    existing: &ExistingSetup,
) -> String {
    let mut out = String::new();
    let mut line = |text: &str| {
        out.push_str(text);
        out.push('\n');
    };
    let version = discovered.version.as_deref().unwrap_or("(version unknown)");
    line(&format!(
        "# Found through {}: Proxmox VE {version}, {} nodes, {} guests.",
        discovered.member,
        discovered.nodes.len(),
        discovered.guests
    ));
    if !discovered.quorate {
        line("# WARNING: this node has no quorum; what it says may be old. Ask another one.");
    }
    line(&match discovered.ha_guests {
        Some(0) => "# HA manages no guest.".to_owned(),
        Some(n) => format!("# HA manages {n} of the guests: HA maintenance needs the helper below."),
        None => "# HA could not be read.".to_owned(),
    });
    for (privilege, path) in &discovered.lacking {
        line(&format!("# WARNING: the token lacks {privilege} on {path}; see docs/reference/permissions.md#proxmox"));
    }
    line("");
    if let Some(name) = &existing.name {
        line(&format!("name: {:<23} # tickets are found by it, so keep it", json!(name).to_string()));
    }
    let mode = if existing.asks_before_moving { AutomationMode::Approve } else { AutomationMode::Observe }.to_string();
    line(&format!(
        "mode: {mode:<23} # observe touches nothing, approve needs a yes, and act leaves that to each policy"
    ));
    line("# Where pitlane itself runs: {outside: true}, {vmid: N} or {node: NAME}. Mode act needs it.");
    line(&match &existing.runs_on {
        DeclaredLocation::Unset => "# self: {outside: true}".to_owned(),
        DeclaredLocation::Outside => "self: {outside: true}".to_owned(),
        DeclaredLocation::Guest(id) => format!("self: {{vmid: {id}}}"),
        DeclaredLocation::Node(node) => format!("self: {{node: {node}}}"),
    });
    if existing.policies {
        line("policies: policies            # which alerts count, and what happens then");
    }
    line("");
    proxmox.render_config_lines(discovered).iter().for_each(|text| line(text));
    if existing.maintenance_api {
        line("  maintenance_api: true       # HA maintenance through the API where a node offers it");
    }
    line("");
    line("# Alerts may name a node with these domains. One from another domain drains no node without approval.");
    line(&if existing.domains.is_empty() {
        "# mapping: {domains: [example.org]}".to_owned()
    } else {
        format!("mapping: {{domains: {}}}", json!(existing.domains))
    });
    line("");
    let off = if existing.helper { "" } else { "# " };
    line("# The root helper does what the API cannot: HA maintenance. It also lists the backups.");
    if !existing.helper {
        line("# docs/reference/permissions.md#helper makes its key.");
    }
    line(&format!("{off}hand:"));
    line(&format!("{off}  key: secrets/hand"));
    if existing.update_key {
        line(&format!("{off}  work_key: secrets/work"));
    }
    if existing.restore_key {
        line(&format!("{off}  restore_key: secrets/restore"));
    }
    line(&format!("{off}  known_hosts: known_hosts"));
    line(&format!("{off}  members:"));
    for (node, address) in &discovered.nodes {
        if let Some(tried) = existing.ssh_addresses.iter().find(|tried| tried.member.node == *node) {
            line(&format!("{off}    {}", tried.render_list_item()));
            continue;
        }
        let address = address.as_deref().unwrap_or("ADDRESS");
        line(&format!("{off}    - {{node: {node}, address: {address:?}}}"));
    }
    line("");
    if let Some(storages) = &discovered.backup_storages {
        backup_access::render_config_lines(storages, &existing.backup_token_files).iter().for_each(|text| line(text));
    }
    for text in render_ceph_section(&discovered.ceph, existing) {
        line(&text);
    }
    line("");
    line("# pitlane can watch disks and BMCs itself: docs/how-to/monitor-hardware.md");
    match &existing.monitor {
        Some(monitor) => monitor.render_config_lines().iter().for_each(|text| line(text)),
        None => line("# monitor: {proxmox: true, bmc: true}"),
    }
    line("");
    line("# Optional: confirm and verify the alerts of your exporters by their sensors.");
    line("# prometheus: {url: \"http://127.0.0.1:9090\"}");
    line("");
    line("http:");
    line("  listen: 127.0.0.1:9690");
    line(if existing.tokens {
        "  tokens_file: tokens.yaml    # who may ask what"
    } else {
        "  # tokens_file: tokens.yaml  # who may ask what; docs/reference/permissions.md#tokens"
    });
    out
}

fn render_ceph_section(discovered: &DiscoveredCeph, existing: &ExistingSetup) -> Vec<String> {
    let mut out = String::new();
    let _ = match discovered {
        DiscoveredCeph::None => writeln!(out, "ceph: {{setup: none}}          # no Ceph was found"),
        DiscoveredCeph::External { storages } => {
            writeln!(out, "# Storages of a Ceph elsewhere: {}.\nceph: {{setup: external}}", storages.join(", "))
        }
        DiscoveredCeph::Hyperconverged { osds } if existing.ceph_key => writeln!(
            out,
            "# Ceph runs on the nodes: {osds} OSDs.\nceph:\n  setup: hyperconverged\n  client: {{keyring: \
             secrets/ceph.client.pitlane.keyring, conf: ceph.conf}}"
        ),
        DiscoveredCeph::Hyperconverged { osds } => writeln!(
            out,
            "# Ceph runs on the nodes: {osds} OSDs. pitlane reaches it through the helper.\n\
             ceph:\n  setup: hyperconverged\n  # client: {{keyring: secrets/ceph.client.pitlane.keyring}}   # \
             a local client instead: docs/reference/ceph.md"
        ),
        DiscoveredCeph::Unclear { why } => writeln!(
            out,
            "# Whether there is Ceph is unknown ({}). Write none, external or hyperconverged.\n# ceph: {{setup: \
             hyperconverged}}",
            why.replace('\n', " ")
        ),
    };
    out.lines().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_config::{ConfigFile, Mistakes, parse_document};

    use super::*;
    use crate::proxmox_section::NodeEndpoint;

    fn render_for_args(discovered: &DiscoveredCluster, args: &DiscoverArgs, existing: &ExistingSetup) -> String {
        render_config_yaml(discovered, &ProxmoxSection::from_discover_args(discovered, args), existing)
    }

    fn sample_discovery(ceph: DiscoveredCeph) -> DiscoveredCluster {
        DiscoveredCluster {
            name: None,
            member: "pve1".into(),
            version: Some("9.2.11".into()),
            quorate: true,
            nodes: [("pve1".into(), Some("192.0.2.11".into())), ("pve2".into(), None)].into(),
            guests: 40,
            guest_ids: BTreeSet::new(),
            ha_guests: Some(12),
            ceph,
            lacking: vec![("VM.Migrate".into(), "/vms".into())],
            backup_storages: None,
        }
    }

    fn sample_args(ca_file: Option<&str>, fingerprint: Option<&str>) -> DiscoverArgs {
        DiscoverArgs {
            endpoint: "https://192.0.2.11:8006".into(),
            api_token_file: "secrets/proxmox".into(),
            api_ca_file: ca_file.map(Into::into),
            fingerprint: fingerprint.map(str::to_owned),
        }
    }

    #[test]
    fn what_is_printed_is_a_configuration_whatever_was_found() {
        let pin = "AB".repeat(32);
        for ceph in [
            DiscoveredCeph::None,
            DiscoveredCeph::External { storages: vec!["rbd".into()] },
            DiscoveredCeph::Hyperconverged { osds: 9 },
            DiscoveredCeph::Unclear { why: "got\ntimeout".into() },
        ] {
            for args in [sample_args(Some("ca.pem"), None), sample_args(None, Some(&pin)), sample_args(None, None)] {
                let text = render_for_args(&sample_discovery(ceph.clone()), &args, &ExistingSetup::default());
                let mut mistakes = Mistakes::for_file("found.yaml");
                let document = parse_document::<ConfigFile>(&text, &mut mistakes);
                assert!(mistakes.is_empty() && document.is_some(), "{mistakes}\n{text}");
                // The commented-out helper section must also be valid once it is enabled.
                let whole = text.replace("\n# hand", "\nhand").replace("\n#   ", "\n  ").replace("\n#     ", "\n    ");
                let mut mistakes = Mistakes::for_file("whole.yaml");
                parse_document::<ConfigFile>(&whole, &mut mistakes);
                assert!(mistakes.is_empty(), "{mistakes}\n{whole}");
            }
        }
    }

    #[test]
    fn all_that_init_can_set_up_is_a_configuration() {
        let guest = DeclaredLocation::Guest(GuestId(100));
        for runs_on in [DeclaredLocation::Outside, DeclaredLocation::Node("pve1".into()), guest] {
            let setup = ExistingSetup {
                helper: true,
                restore_key: true,
                update_key: true,
                ceph_key: true,
                tokens: true,
                policies: true,
                maintenance_api: true,
                domains: ["example.org".to_owned()].into(),
                runs_on,
                ..ExistingSetup::default()
            };
            let mut discovered = sample_discovery(DiscoveredCeph::Hyperconverged { osds: 9 });
            discovered.nodes.insert("pve2".into(), Some("fd00::12".into()));
            let text = render_for_args(&discovered, &sample_args(Some("ca.pem"), None), &setup);
            let mut mistakes = Mistakes::for_file("found.yaml");
            parse_document::<ConfigFile>(&text, &mut mistakes);
            assert!(mistakes.is_empty() && text.contains("work_key"), "{mistakes}\n{text}");
        }
    }

    #[test]
    fn other_members_are_listed_if_trusted_and_reached_directly() {
        let mut discovered = sample_discovery(DiscoveredCeph::None);
        discovered.nodes.insert("pve2".into(), Some("fd00::12".into()));
        let more = |discovered: &DiscoveredCluster, args| {
            ProxmoxSection::from_discover_args(discovered, &args).endpoints.split_off(1)
        };
        let pve2 = NodeEndpoint::new(&"pve2".into(), "https://[fd00::12]:8006");
        assert_eq!(more(&discovered, sample_args(Some("ca.pem"), None)), [pve2]);
        assert_eq!(more(&discovered, sample_args(None, Some("AB"))), [], "its certificate is unknown");
        discovered.nodes.insert("pve1".into(), Some("10.0.0.1".into()));
        assert_eq!(more(&discovered, sample_args(Some("ca.pem"), None)), [], "we come by another way");
    }

    #[test]
    fn the_configuration_mentions_what_is_missing() {
        let text = render_for_args(
            &sample_discovery(DiscoveredCeph::Hyperconverged { osds: 9 }),
            &sample_args(None, None),
            &ExistingSetup::default(),
        );
        for words in ["lacks VM.Migrate on /vms", "HA manages 12", "9 OSDs", "# prometheus", "# hand:", "pve2"] {
            assert!(text.contains(words), "{words} is not in\n{text}");
        }
    }
}
