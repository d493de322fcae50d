//! Offers to read each node's own BMC through the root helper, and gives the helper what it needs for that: a package, and the
//! operator's consent where the BMC is a watchdog.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_config::ClusterConfig;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::text::words::format_list;

use super::MonitorSetup;
use crate::Printer;
use crate::init::script_output::parse_script_output_sections;
use crate::init::{InitArgs, assemble_script, parse_section_key_values, quote_verbatim, run_script_on_member};
use crate::question::{ask_with_default_yes, ask_yes_or_no};

const SETUP_SCRIPT: &str = include_str!("freeipmi.sh");
const WATCHDOG_MARKER: &str = "/etc/pve/priv/pitlane-ipmi-watchdog";

/// The nodes whose kernel has found a BMC.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct InBandNodes {
    pub with_package: BTreeSet<NodeName>,
    pub without_package: BTreeSet<NodeName>,
    /// Their HA watchdog may be the BMC's, whose heartbeat waits while the BMC answers a read. Nobody has accepted
    /// that yet, so their helper refuses to read.
    pub with_watchdog: BTreeSet<NodeName>,
}

impl InBandNodes {
    /// Reads the setup script's sections `bmcs` and `accepted-watchdogs`, for the `members` only.
    pub(super) fn from_script_output(sections: &BTreeMap<String, String>, members: &[&NodeName]) -> Self {
        let reports = parse_section_key_values(sections, "bmcs");
        let accepted: Vec<&str> =
            sections.get("accepted-watchdogs").into_iter().flat_map(|names| names.lines()).collect();
        let mut nodes = Self::default();
        for &member in members {
            let has = |word| reports.get(member.as_str()).is_some_and(|line| line.split(' ').any(|one| one == word));
            if !has("device") {
                continue;
            }

            let group = if has("package") { &mut nodes.with_package } else { &mut nodes.without_package };
            group.insert(member.clone());
            if has("watchdog") && !accepted.contains(&member.as_str()) {
                nodes.with_watchdog.insert(member.clone());
            }
        }
        nodes
    }

    pub(super) fn list_all(&self) -> BTreeSet<&NodeName> {
        self.with_package.iter().chain(&self.without_package).collect()
    }

    pub(super) fn list_readable(&self) -> impl Iterator<Item = &NodeName> {
        self.with_package.difference(&self.with_watchdog)
    }
}

/// What the operator has agreed to change on the nodes.
#[derive(Default)]
struct AgreedChanges {
    packages: BTreeSet<NodeName>,
    watchdogs: BTreeSet<NodeName>,
}

/// What stands between the nodes and reading their BMCs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Situation {
    AlreadyOn,
    NotWanted,
    NeedsConsent,
    /// The options ask for the reads, and nobody is there to accept the risk for a watchdog.
    WatchdogNotAccepted,
    /// The options ask for the reads, and nothing needs a further answer.
    Requested,
}

/// Returns the nodes, unless their BMCs are not to be read this way. `wanted` is what the options ask for, and `config` the
/// configuration in force.
pub(super) async fn set_up_in_band(
    mut nodes: InBandNodes,
    wanted: Option<&MonitorSetup>,
    config: Option<&ClusterConfig>,
    args: &InitArgs,
    printer: Printer,
) -> Option<InBandNodes> {
    let may_ask = printer.is_interactive() && !args.yes;
    if nodes.list_all().is_empty() {
        if may_ask && wanted.is_none() && config.is_none() {
            printer
                .print_hint("No node shows a BMC (/dev/ipmi0), so no fan is watched: docs/how-to/monitor-hardware.md");
        }
        return None;
    }

    let may_log_in = may_ask && args.answer.is_none();
    let login = if may_log_in { args.member.as_deref() } else { None };

    let situation = classify_situation(&nodes, wanted.is_some(), config, may_ask);
    match situation {
        Situation::AlreadyOn | Situation::Requested => {}
        Situation::NotWanted => return None,
        Situation::NeedsConsent => {
            if !ask_for_consent(&nodes, login.is_some()).await {
                return None;
            }
        }
        Situation::WatchdogNotAccepted => {
            printer.print_hint(message!(
                "{}\nSo no BMC is read through the helper. To accept the risk, run this on a node and repeat the setup: {}",
                describe_watchdog(&nodes.with_watchdog),
                command_to_accept(&nodes.with_watchdog)
            ));
            return None;
        }
    }

    if let Some(login) = login {
        let changes = if situation == Situation::AlreadyOn {
            ask_to_complete_setup(&nodes).await
        } else {
            AgreedChanges { packages: nodes.without_package.clone(), watchdogs: nodes.with_watchdog.clone() }
        };
        apply_changes(&mut nodes, &changes, login, printer).await;
    }
    if !nodes.with_watchdog.is_empty() {
        printer.print_hint(message!(
            "{}\nSo the helper reads no BMC there. To accept the risk, run on a node: {}",
            describe_watchdog(&nodes.with_watchdog),
            command_to_accept(&nodes.with_watchdog)
        ));
    }
    if !nodes.without_package.is_empty() {
        printer.print_hint(message!(
            "No BMC is watched on {} until you run there: [$ apt-get install freeipmi-tools]",
            format_list(&nodes.without_package)
        ));
    }
    Some(nodes)
}

fn classify_situation(
    nodes: &InBandNodes,
    is_requested: bool,
    config: Option<&ClusterConfig>,
    may_ask: bool,
) -> Situation {
    if config.is_some_and(|config| config.rules.monitor.bmc_in_band) {
        return Situation::AlreadyOn;
    }

    // A site with Prometheus has its way to the sensors, and must not be asked at each upgrade.
    let has_prometheus = config.is_some_and(|config| config.file.prometheus.is_some());
    if may_ask && (is_requested || !has_prometheus) {
        Situation::NeedsConsent
    } else if !is_requested {
        Situation::NotWanted
    } else if nodes.with_watchdog.is_empty() {
        Situation::Requested
    } else {
        Situation::WatchdogNotAccepted
    }
}

/// One setting covers all nodes, so a no for those with the watchdog is a no for all.
async fn ask_for_consent(nodes: &InBandNodes, may_install: bool) -> bool {
    let mut offer = message!(
        "\npitlane can watch fans, power supplies, temperatures and memory through the BMC of {}, and all disks. It \
         only reads, and needs no BMC address or password.",
        format_list(nodes.list_all())
    );
    if may_install && !nodes.without_package.is_empty() {
        offer.push(message!(" For that, {}", describe_installation(nodes)));
    }

    ask_with_default_yes(offer, "Watch the hardware?").await && ask_about_watchdog(&nodes.with_watchdog).await
}

/// For a node that has joined or loaded the watchdog's module since the first run, or on which apt has failed.
async fn ask_to_complete_setup(nodes: &InBandNodes) -> AgreedChanges {
    let mut changes = AgreedChanges::default();

    let offer = message!("\nNot every BMC is watched. To read the others, {}", describe_installation(nodes));
    if !nodes.without_package.is_empty() && ask_with_default_yes(offer, "Install it?").await {
        changes.packages.clone_from(&nodes.without_package);
    }

    let with_watchdog = &nodes.with_watchdog & &(&nodes.with_package | &changes.packages);
    if ask_about_watchdog(&with_watchdog).await {
        changes.watchdogs = with_watchdog;
    }
    changes
}

async fn ask_about_watchdog(with_watchdog: &BTreeSet<NodeName>) -> bool {
    with_watchdog.is_empty() || ask_yes_or_no(describe_watchdog(with_watchdog), "Read the BMCs all the same?").await
}

fn describe_installation(nodes: &InBandNodes) -> Message {
    let nodes = format_list(&nodes.without_package);
    message!("pitlane logs in once more and installs Debian's freeipmi-tools on {nodes}.")
}

fn describe_watchdog(nodes: &BTreeSet<NodeName>) -> Message {
    message!(
        "The module ipmi_watchdog is loaded on {}. Its heartbeat has to wait while the BMC answers a read, and HA's \
         watchdog resets a node after 10 s without one: docs/how-to/monitor-hardware.md#the-ipmi-watchdog",
        format_list(nodes)
    )
}

fn command_to_accept(nodes: &BTreeSet<NodeName>) -> Message {
    message!("[$ printf '%s\\n' {} >>{WATCHDOG_MARKER}]", join_with_spaces(nodes))
}

fn join_with_spaces(nodes: &BTreeSet<NodeName>) -> String {
    nodes.iter().map(NodeName::as_str).collect::<Vec<_>>().join(" ")
}

/// A failure is only reported, because everything else works without the BMCs.
async fn apply_changes(nodes: &mut InBandNodes, changes: &AgreedChanges, login: &str, printer: Printer) {
    if changes.packages.is_empty() && changes.watchdogs.is_empty() {
        return;
    }

    let packages = quote_verbatim(&join_with_spaces(&changes.packages));
    let watchdogs = quote_verbatim(&join_with_spaces(&changes.watchdogs));
    let script = assemble_script(SETUP_SCRIPT, &format!("NODES={packages}\nWATCHDOGS={watchdogs}\n"));
    let output = match run_script_on_member(login, &script).await {
        Ok(output) => output,
        Err(error) => return printer.print_hint(message!("WARNING: {}", error.text)),
    };

    let Some(sections) = parse_script_output_sections(&output) else { return };
    nodes.with_watchdog.retain(|node| !changes.watchdogs.contains(node));
    for name in sections.get("installed").into_iter().flat_map(|names| names.lines()) {
        nodes.with_package.extend(nodes.without_package.take(&NodeName::from(name)));
    }
}
