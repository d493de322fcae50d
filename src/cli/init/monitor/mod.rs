//! Sets up the hardware monitor, from options or by asking at the terminal. It stays off unless it is asked for or
//! agreed to, and no BMC's address is written into the configuration before its login has worked.

mod bmc_login;
mod dialogue;
mod in_band;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use bmc_login::{BmcAddress, BmcTester, LoginFailure, SystemBmcTester, test_bmc_login};
use futures::future::join_all;
use in_band::InBandNodes;
use pitlane_config::{BmcNode, ClusterConfig};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::text::words::format_list;
use pitlane_net::tls::CertificateFingerprint;
use serde_json::{Value, json};

use super::file_change::parse_valid_config;
use super::own_certificate::NewFile;
use super::repairs::AnsweredPart;
use super::terminal::{Questions, TerminalQuestions};
use super::unfinished::UnfinishedRun;
use super::{InitArgs, InitRun, LocalBackend, usage_error};
use crate::exit::{CliError, CliExit};
use crate::input;
use crate::question::is_interactive;
use crate::systemd_unit::instructions_for_starting_service;

/// The monitor is switched on, with these BMCs.
#[derive(Clone, Debug, Default)]
pub(crate) struct MonitorSetup {
    bmcs: BTreeMap<NodeName, BmcNode>,
    /// Set if the other nodes' BMCs are read through the helper.
    in_band: Option<InBandNodes>,
}

/// Reads the options before anything is changed on the cluster. Returns `None` if they do not ask for the monitor.
pub(super) fn read_monitor_options(args: &InitArgs) -> Result<Option<MonitorSetup>, CliError> {
    let (Some(user), Some(password_file)) = (&args.bmc_user, &args.bmc_password_file) else {
        return Ok(args.monitor.then(MonitorSetup::default));
    };
    if password_file.as_os_str() == "-" && args.answer.as_ref() == Some(password_file) {
        return Err(usage_error(
            "--answer and --bmc-password-file cannot both read standard input; name a file for one",
        ));
    }
    let text = input::read_text(password_file)?;
    let password = text.trim_end_matches(['\r', '\n']);
    if !is_valid_password(password) {
        return Err(usage_error(format!(
            "--bmc-password-file: {} must hold one line, the password alone",
            password_file.display()
        )));
    }
    let mut bmcs = BTreeMap::new();
    for option in &args.bmc {
        let (node, address) = split_node_option("--bmc", option, "https://192.0.2.21")?;
        let address = BmcAddress::parse(address).map_err(|why| usage_error(format!("--bmc {node}: {why}")))?;
        if bmcs.insert(node.clone(), address.with_account(user, password)).is_some() {
            return Err(usage_error(format!("--bmc names {node} twice; a node has one BMC")));
        }
    }
    for option in &args.bmc_fingerprint {
        let (node, pin) = split_node_option("--bmc-fingerprint", option, "AB:CD:…")?;
        let wrong = |why: String| usage_error(format!("--bmc-fingerprint {node}: {why}"));
        let pin: CertificateFingerprint = pin.parse().map_err(|why| wrong(format!("{why}")))?;
        let bmc = bmcs.get_mut(&node).filter(|bmc| bmc.redfish.is_some());
        bmc.ok_or_else(|| wrong(format!("it needs --bmc {node}=https://ADDRESS")))?.fingerprint = Some(pin.to_string());
    }
    Ok(Some(MonitorSetup { bmcs, in_band: None }))
}

fn split_node_option<'a>(name: &str, option: &'a str, example: &str) -> Result<(NodeName, &'a str), CliError> {
    let malformed = || usage_error(format!("{name} needs a node and a value: write {name} pve1={example}"));
    let (node, value) = option.split_once('=').ok_or_else(malformed)?;
    Ok((crate::parse_node_name(node)?, value))
}

fn is_valid_password(password: &str) -> bool {
    !password.is_empty() && !password.contains(|c: char| c.is_control() && c != '\t')
}

/// Tests the BMCs of the options, and offers to read the others through the helper. If the monitor is `wanted` without
/// addresses, it asks at the terminal for those of the remaining nodes.
pub(super) async fn determine_monitor_setup(
    mut wanted: Option<MonitorSetup>,
    run: InitRun<'_>,
    members: &[&NodeName],
    sections: &BTreeMap<String, String>,
    unfinished: &mut UnfinishedRun,
) -> Result<Option<MonitorSetup>, CliError> {
    let InitRun { global, args, backend, printer, .. } = run;
    let tester = SystemBmcTester(backend);
    if let Some(setup) = wanted.take_if(|setup| !setup.bmcs.is_empty()) {
        let tested = test_bmcs_from_options(setup, members, &tester).await?;
        printer.print_hint(format!("The BMC login works for {}.", format_list(tested.bmcs.keys())));
        wanted = Some(tested);
    }

    let service = pitlane_config::load_service_config(&global.config).ok();
    let config = service.as_ref().and_then(|service| service.find_cluster(global.cluster.as_deref()).ok());
    // A configuration with mistakes may watch the hardware already.
    if wanted.is_none() && config.is_none() && global.config.exists() {
        return Ok(None);
    }

    let has_address = |node: &NodeName| {
        wanted.as_ref().is_some_and(|setup| setup.bmcs.contains_key(node))
            || config.is_some_and(|config| config.rules.monitor.bmc_endpoints.contains_key(node))
    };
    let without_address: Vec<&NodeName> = members.iter().copied().filter(|node| !has_address(node)).collect();
    let found = InBandNodes::from_script_output(sections, &without_address);
    let in_band = in_band::set_up_in_band(found, wanted.as_ref(), config, args, printer).await;

    let Some(mut setup) = wanted else {
        let is_new = in_band.is_some() && !config.is_some_and(|config| config.rules.monitor.bmc_in_band);
        return Ok(is_new.then(|| MonitorSetup { bmcs: BTreeMap::new(), in_band }));
    };

    let covered = in_band.as_ref().map(InBandNodes::list_all).unwrap_or_default();
    let remaining: Vec<&NodeName> = members.iter().copied().filter(|node| !covered.contains(node)).collect();
    if setup.bmcs.is_empty() && !remaining.is_empty() && !args.yes && is_interactive() {
        if !covered.is_empty() {
            printer.print_hint(format!("\nThe helper reads no BMC on {}.", format_list(&remaining)));
        }
        setup = dialogue::ask_for_bmcs(&remaining, &tester, unfinished, &mut TerminalQuestions).await?;
    }
    Ok(Some(MonitorSetup { in_band, ..setup }))
}

/// For a site that wants repairs, and has no other way to its fans.
pub(super) async fn ask_for_bmc_addresses(
    members: &[&NodeName],
    backend: &dyn LocalBackend,
    unfinished: &mut UnfinishedRun,
    questions: &mut dyn Questions,
) -> Result<AnsweredPart, CliError> {
    let setup = dialogue::ask_for_bmcs(members, &SystemBmcTester(backend), unfinished, questions).await?;
    let mut part = AnsweredPart { files: setup.list_password_files(), ..AnsweredPart::default() };
    if !setup.bmcs.is_empty() {
        let sections = parse_valid_config(&setup.render_config_lines().join("\n")).unwrap_or_default();
        ["monitor", "bmc"].iter().for_each(|key| part.change_setting(key, &Value::Null, sections[key].clone()));
    }
    Ok(part)
}

/// The first node whose BMC the configuration reads, by its address or through the helper.
pub(super) fn find_watched_node(
    config: &ClusterConfig,
    members: &[&NodeName],
    sections: &BTreeMap<String, String>,
) -> Option<NodeName> {
    let rules = &config.rules.monitor;
    let in_band = InBandNodes::from_script_output(sections, members);
    let through_helper = in_band.list_readable().next().filter(|_| rules.bmc_in_band);
    rules.bmc_endpoints.keys().next().or(through_helper).cloned()
}

async fn test_bmcs_from_options(
    setup: MonitorSetup,
    members: &[&NodeName],
    tester: &dyn BmcTester,
) -> Result<MonitorSetup, CliError> {
    if let Some(stranger) = setup.bmcs.keys().find(|node| !members.contains(node)) {
        let members = format_list(members);
        return Err(usage_error(format!("--bmc: {stranger} is not a node of this cluster; its nodes are {members}")));
    }
    let test = |(node, bmc): (NodeName, BmcNode)| async move {
        let result = test_bmc_login(tester, &node, bmc).await;
        (node, result)
    };
    let mut bmcs = BTreeMap::new();
    let mut failures = String::new();
    for (node, result) in join_all(setup.bmcs.into_iter().map(test)).await {
        match result {
            Ok(bmc) => drop(bmcs.insert(node, bmc)),
            Err(LoginFailure::Refused(why) | LoginFailure::Other(why)) => {
                failures.push_str(&format!("\n- {node}: {why}"))
            }
            Err(LoginFailure::UntrustedCertificate(pin)) => failures.push_str(&format!(
                "\n- {node}: its certificate is not trusted, so no password was sent. If the BMC's own page shows this \
                 SHA-256 fingerprint, add --bmc-fingerprint {node}={pin}"
            )),
        }
    }
    if failures.is_empty() {
        return Ok(MonitorSetup { bmcs, in_band: None });
    }
    let text = format!(
        "not every BMC login works:{failures}\nNo configuration was written. Correct this, and run the command again"
    );
    Err(CliError::new(CliExit::Failed, text))
}

fn password_file_name(node: &NodeName) -> String {
    format!("secrets/bmc-{node}")
}

impl MonitorSetup {
    pub(super) fn list_password_files(&self) -> Vec<NewFile> {
        self.bmcs.iter().map(|(node, bmc)| (password_file_name(node), format!("{}\n", bmc.password.0))).collect()
    }

    pub(super) fn list_watched_nodes(&self) -> BTreeSet<&NodeName> {
        let in_band = self.in_band.iter().flat_map(InBandNodes::list_readable);
        self.bmcs.keys().chain(in_band).collect()
    }

    /// Says what is watched, judged by the configuration in force, which is in `file`.
    pub(super) fn describe_outcome(&self, config: Option<&ClusterConfig>, file: &Path) -> Message {
        if !config.is_some_and(|config| self.is_covered_by(&config.rules.monitor)) {
            let sections = if self.bmcs.is_empty() { "`monitor:`" } else { "`monitor:` and `bmc:`" };
            let file = file.display();
            return message!(
                "This hardware is not watched yet. Copy {sections} from {file}.new into {file}, and run [pitlane reload]."
            );
        }

        let nodes = self.list_watched_nodes();
        let start = instructions_for_starting_service();
        if nodes.is_empty() {
            return message!("The disks are watched while the service runs: {start}");
        }
        message!("The disks and the BMC of {} are watched while the service runs: {start}", format_list(nodes))
    }

    fn is_covered_by(&self, rules: &MonitorRules) -> bool {
        let has_addresses =
            self.bmcs.keys().all(|node| rules.is_watching_bmcs() && rules.bmc_endpoints.contains_key(node));
        rules.proxmox && has_addresses && (rules.bmc_in_band || self.in_band.is_none())
    }

    /// The lines of the sections `monitor` and `bmc`.
    pub(crate) fn render_config_lines(&self) -> Vec<String> {
        let in_band = if self.in_band.is_some() { ", bmc_in_band: true" } else { "" };
        if self.bmcs.is_empty() {
            return vec![format!("monitor: {{proxmox: true{in_band}}}")];
        }

        let monitor = format!("monitor: {{proxmox: true, bmc: true{in_band}}}");
        let mut lines = vec![monitor, "bmc:".to_owned(), "  nodes:".to_owned()];
        for (node, bmc) in &self.bmcs {
            // A node's name is quoted, because YAML would read a name such as 101 as a number.
            lines.push(format!("    {}:", json!(node)));
            let settings = [
                ("redfish", json!(bmc.redfish)),
                ("ipmi", json!(bmc.ipmi)),
                ("user", json!(bmc.user)),
                ("password_file", json!(password_file_name(node))),
                ("fingerprint", json!(bmc.fingerprint)),
                ("cipher_suite", json!(bmc.cipher_suite)),
                ("system", json!(bmc.system)),
                ("workarounds", json!((!bmc.workarounds.is_empty()).then_some(&bmc.workarounds))),
            ];
            let set = settings.into_iter().filter(|(_, value)| !value.is_null());
            lines.extend(set.map(|(key, value)| format!("      {key}: {value}")));
        }
        lines
    }
}
