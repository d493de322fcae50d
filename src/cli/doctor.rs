//! `pitlane doctor`: checks that everything pitlane needs is in place. It reports what is missing, which privileges can
//! be removed, and what could be added, including after an upgrade. It only reads, whereas `config check --send` also
//! sends a notice to each channel.

mod backups;
mod certificates;
pub(crate) mod drain_blockers;
mod names;
mod privileges;
mod proxmox_api;
mod restore_script;
mod unattended_stop;
mod update_script;
mod verdicts;

use std::path::Path;

use pitlane_config::{ClusterConfig, shipped};
use pitlane_model::access::AccessPath;
use pitlane_model::api::demo::DemoMails;
use pitlane_model::api::doctor::{DoctorFindings, describe_service_problems};
use pitlane_model::api::hardware::HardwareReport;
use pitlane_model::api::views::ServiceStatus;
use pitlane_model::fan_watch::OwnEvidence;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::rules::AutomationMode;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{
    Diagnosis, FanWatchReadings, GlobalArgs, LocalBackend, LoopCaller, Printer, SystemChecks, UpdateScriptAnswer,
    local, systemd_unit,
};

/// Replaces the hints about the configuration, which would call the simulated systems missing.
const DEMO_FINDING: &str =
    "this is the demo: Ceph, the helper, the sensors and the alerts are simulated, and need no configuration";

fn suggest_monitor() -> Message {
    message!(
        "no monitor: pitlane does not read disks and BMCs itself, and knows only the alerts that it is \
                            sent; [pitlane init root@NODE --monitor] sets it up"
    )
}

pub(crate) async fn run_doctor(global: &GlobalArgs, backend: &dyn LocalBackend, printer: Printer) -> CliResult {
    let Ok(service) = pitlane_config::load_service_config(&global.config) else {
        if let Some(text) = super::check::missing_setup_hint(global) {
            printer.print_hint(&text);
        }
        return local::check_config(global, false, printer);
    };
    let config = service.find_cluster(global.cluster.as_deref()).map_err(|text| CliError::new(CliExit::Usage, text))?;
    let status = async { ServiceClient::new(global)?.get_json::<ServiceStatus>("/api/v1/status").await };
    let mut findings = DoctorFindings::default();
    let (status, SystemFacts { update_scripts, may_power_off, fan_watch }) =
        tokio::join!(status, add_external_system_findings(config, backend, &mut findings));
    let members = status.as_ref().map(|status| status.members.clone()).unwrap_or_default();
    let hardware = if status.is_ok() { fetch_hardware_report(global).await } else { None };
    if status.is_ok() && is_service_a_demo(global).await {
        findings.works.push(DEMO_FINDING.into());
    } else {
        add_config_findings(config, &members, &mut findings);
        let own = hardware.as_ref().and_then(|report| report.fan_evidence.as_ref());
        add_watch_findings(fan_watch, own, config, &mut findings);
    }
    hardware.iter().for_each(|report| findings.add_hardware_coverage(report));
    if status.is_ok() {
        update_script::add_findings_for_stored_updates(&update_scripts, global, &mut findings).await;
    }
    if status.as_ref().is_ok_and(|status| status.assessment.find_cluster_stop().is_some()) {
        let finding = message!("a stop of the whole cluster is in force; [pitlane cluster start] ends it");
        findings.could_be_added.push(finding.clone());
        findings.blocks_drains.push(finding);
    } else if may_power_off {
        unattended_stop::add_unattended_stop_finding(global, backend, &mut findings).await;
    }
    if status.is_ok() || is_service_expected(global, backend) {
        findings
            .could_be_added
            .extend(pitlane_config::warn_if_runtime_directory_is_missing(config).into_iter().map(Message::from));
        findings.missing.splice(0..0, find_running_service_problems(status));
    } else {
        let start = systemd_unit::instructions_for_starting_service();
        findings.could_be_added.push(message!("the service, for alerts, updates and the web UI: {start}"));
    }
    printer.print_prose(&findings, || format_findings(&findings));
    Ok(if findings.missing.is_empty() { CliExit::Done } else { CliExit::Failed })
}

/// A service is also expected at a URL, and for a cluster whose loop no command may run.
fn is_service_expected(global: &GlobalArgs, backend: &dyn LocalBackend) -> bool {
    if global.url.is_some() {
        return true;
    }
    let command_loop = backend.prepare_command_loop(global, LoopCaller { token: None });
    command_loop.ok().is_none_or(|command_loop| command_loop.is_service_expected())
}

/// Checks the configuration and the systems that it names, from inside the service.
pub async fn examine_setup(
    config: &ClusterConfig,
    own: Option<&OwnEvidence>,
    backend: &dyn LocalBackend,
) -> DoctorFindings {
    let mut findings = DoctorFindings::default();
    let facts = add_external_system_findings(config, backend, &mut findings).await;
    add_config_findings(config, &[], &mut findings);
    add_watch_findings(facts.fan_watch, own, config, &mut findings);
    findings
}

/// Like [`examine_setup`], for the configuration of `pitlane demo --serve`.
pub async fn examine_demo_setup(config: &ClusterConfig, backend: &dyn LocalBackend) -> DoctorFindings {
    let mut findings = DoctorFindings::default();
    add_external_system_findings(config, backend, &mut findings).await;
    findings.works.push(DEMO_FINDING.into());
    findings
}

/// Only the service has the monitor's readings.
async fn fetch_hardware_report(global: &GlobalArgs) -> Option<HardwareReport> {
    ServiceClient::new(global).ok()?.get_json("/api/v1/hardware").await.ok()
}

/// Without `readings` the cluster cannot be read, which is reported as missing.
fn add_watch_findings(
    readings: Option<FanWatchReadings>,
    own: Option<&OwnEvidence>,
    config: &ClusterConfig,
    findings: &mut DoctorFindings,
) {
    if let Some(readings) = readings {
        findings.add_fan_watch(&readings.judge(own, config), own.is_some() && config.rules.monitor.is_enabled());
    }
}

/// Only a demo has this route.
async fn is_service_a_demo(global: &GlobalArgs) -> bool {
    let Ok(client) = ServiceClient::new(global) else { return false };
    client.get_json::<DemoMails>("/api/v1/demo/mails").await.is_ok()
}

fn add_config_findings(config: &ClusterConfig, discovered_members: &[NodeName], findings: &mut DoctorFindings) {
    findings
        .could_be_added
        .extend(pitlane_config::config_hints_with_members(config, discovered_members).into_iter().map(Message::from));
    if let Some(warning) = pitlane_config::warn_if_no_source_of_alerts(config) {
        // It stands under "Not watched".
        findings.could_be_added.retain(|hint| hint != warning);
    } else if !config.rules.monitor.is_enabled() {
        findings.could_be_added.push(suggest_monitor());
    }
    pitlane_config::hints_that_block_drains(config).iter().for_each(|hint| findings.add_drain_blocker(hint));
    if let Some(dir) = &config.file.policies {
        findings.could_be_added.extend(describe_differences_from_shipped_policies(dir));
    }
}

/// Returns the problems of the running service: it is unreachable or failing, or does not match the installed version
/// or configuration.
fn find_running_service_problems(status: Result<ServiceStatus, CliError>) -> Vec<Message> {
    let status = match status {
        Ok(status) => status,
        Err(error) if error.exit == CliExit::Unseen => {
            return vec![message!(
                "no service answers ({error}); start it: {}",
                systemd_unit::instructions_for_starting_service()
            )];
        }
        Err(error) => return vec![message!("the service cannot be asked: {error}")],
    };
    let mut missing = Vec::new();
    let ours = env!("CARGO_PKG_VERSION");
    if status.version != ours {
        missing.push(message!(
            "the service still runs version {}, and {ours} is installed: systemctl restart pitlane",
            status.version
        ));
    }
    missing.extend(describe_service_problems(&status));
    missing
}

/// What further checks need of the external systems.
struct SystemFacts {
    update_scripts: Vec<UpdateScriptAnswer>,
    /// The token may switch nodes off.
    may_power_off: bool,
    fan_watch: Option<FanWatchReadings>,
}

/// Checks every external system that the configuration names.
async fn add_external_system_findings(
    config: &ClusterConfig,
    backend: &dyn LocalBackend,
    findings: &mut DoctorFindings,
) -> SystemFacts {
    let Diagnosis {
        systems,
        reachability: answers,
        judged,
        proxmox_api: api_checks,
        session_hint,
        pins,
        relay_pins,
        unrouted_alerts: unrouted,
        backups: backup_checks,
        customer_list,
        names: reported_names,
        restore_scripts,
        update_scripts,
    } = backend.diagnose_systems(config).await.without_offline_nodes();
    verdicts::add_verdict_findings(&judged, config, findings);
    if let Some(design) = &judged.design {
        drain_blockers::add_cluster_findings(config, design, findings);
    }
    findings.could_be_added.extend(session_hint.map(Message::from));
    names::add_name_findings(&reported_names, config, findings);
    restore_script::add_restore_script_findings(&restore_scripts, findings);
    update_script::add_update_script_findings(&update_scripts, config, findings);
    let SystemChecks { token_rights: rights, ceph_rights: ceph, helpers, sensors, fan_watch, tickets } = systems;
    // If Proxmox does not answer, that is reported once, below.
    if let (Some(checks), Some(Ok(_))) = (&api_checks, &rights) {
        proxmox_api::add_proxmox_api_findings(checks, config.helper.is_some(), findings);
    }
    if let Some(checks) = &backup_checks {
        backups::add_backup_findings(checks, config, findings);
    }
    let lists_backups = backup_checks.as_ref().is_none_or(backups::is_any_list_left_to_proxmox);
    let may_power_off = judged.privileges.as_ref().is_some_and(privileges::may_switch_nodes_off);
    let DoctorFindings { works, missing, expiring, too_much, could_be_added, .. } = findings;
    match rights {
        Some(Ok(found)) => {
            missing.extend(judged.failure.map(|why| message!("no node can be judged: {why}")));
            let lacking =
                judged.privileges.map(|granted| privileges::find_lacking_privileges(config, &granted, lists_backups));
            if found.lacks.is_empty() && lacking.as_ref().is_some_and(|all| !all.iter().any(|one| one.needed)) {
                works.push(message!("Proxmox answers, and the token may do all that is needed"));
            }
            missing.extend(found.describe_missing().map(Message::from));
            for privilege in lacking.into_iter().flatten() {
                if privilege.needed { &mut *missing } else { &mut *could_be_added }.push(privilege.text);
            }
            too_much.extend(found.describe_excessive().map(Message::from));
        }
        Some(Err(why)) => missing.push(message!("proxmox: the token's privileges cannot be read: {why}")),
        None => {}
    }
    match ceph {
        Some(Ok(found)) => {
            if found.describe_problems().is_empty() {
                works.push(message!("Ceph answers, and the key may do all that is needed"));
            }
            missing.extend(found.describe_problems().into_iter().map(Message::from));
            missing.extend(
                found.grant_command().map(|command| message!("to fix Ceph's key, run on a node: [$ {command}]")),
            );
        }
        Some(Err(why)) => missing.push(message!("ceph: {why}")),
        None => {}
    }
    let helped: Vec<_> = helpers.iter().filter(|(_, helper)| helper.is_ok()).map(|(node, _)| node.clone()).collect();
    if !helped.is_empty() {
        works.push(message!("the helper answers on {}", format_list(helped)));
    }
    for (node, helper) in helpers {
        match helper {
            Err(why) => missing.push(AccessPath::Helper(node).describe_failure(&why)),
            Ok(version) if version.is_outdated() => missing.push(message!(
                "the helper on {node} has version {}, and this pitlane brings {}; run [pitlane init root@NODE] again",
                version.installed,
                version.brought
            )),
            Ok(_) => {}
        }
    }
    for (section, answer) in answers {
        if answer.is_ok() {
            works.push(message!("{section} answers"));
        }
        missing.extend(answer.err().map(|why| message!("{section}: {why}")));
    }
    for table in config.tables.reports.iter().chain(customer_list.iter().map(|(table, _)| table)) {
        if table.is_readable() { &mut *works } else { &mut *missing }.push(message!("{table}"));
    }
    could_be_added.extend(customer_list.iter().flat_map(|(_, notes)| notes).map(|note| message!("{note}")));
    if !unrouted.is_empty() {
        missing.push(message!(
            "alertmanager: alerts about the nodes fire ({}), and none is routed to the receiver in alertmanager.receiver; \
             correct that name, or add the route of prometheus/alertmanager.yaml from `[pitlane files]`",
            format_list(unrouted.iter().take(5))
        ));
    }
    missing.extend(certificates::describe_ending_relay_pins(&relay_pins, Time::now()));
    missing.extend(certificates::describe_ending_own_certificate(config, Time::now()));
    for (server, pin) in pins {
        if pin.is_server_access_lost_or_expiring(Time::now()) { &mut *missing } else { &mut *expiring }
            .push(Message::from_stored(&pin.describe(&server)));
    }
    missing.extend(tickets.into_iter().flat_map(|found| found.lacks).map(|line| message!("tickets: {line}")));
    match sensors {
        Some(Ok(found)) => {
            could_be_added.extend(found.describe_gaps().into_iter().map(|line| message!("prometheus: {line}")))
        }
        Some(Err(why)) => missing.push(message!("prometheus: {why}")),
        None => {}
    }
    SystemFacts { update_scripts, may_power_off, fan_watch }
}

/// Describes how the policies in `dir` differ from the shipped ones. The directory is the operator's, so an upgrade
/// does not change it.
fn describe_differences_from_shipped_policies(dir: &Path) -> Vec<Message> {
    let mut absent = Vec::new();
    let mut other = Vec::new();
    for (path, text) in shipped::POLICIES {
        let name = path.trim_start_matches("policies/");
        match pitlane_files::read_text(&dir.join(name)) {
            Ok(there) if there == text || is_shipped_policy_set_to_act(&there, text) => {}
            Ok(_) => other.push(name),
            Err(_) => absent.push(name),
        }
    }
    let mut lines = Vec::new();
    let shown = dir.display();
    if !absent.is_empty() {
        lines.push(message!("{shown} lacks policies that come with this version: {}", format_list(&absent)));
    }
    if !other.is_empty() {
        lines.push(message!("{shown} has policies that differ from this version's: {}", format_list(&other)));
    }
    if !lines.is_empty() {
        lines.push(message!(
            "to compare policies: [$ pitlane files /tmp/pitlane && diff -r /tmp/pitlane/policies {shown}]"
        ));
    }
    lines
}

/// `init` makes this change, if the operator agrees.
fn is_shipped_policy_set_to_act(text: &str, shipped: &str) -> bool {
    let changed =
        pitlane_config::with_yaml_value(shipped, &["respond", "mode"], &serde_json::json!(AutomationMode::Act));
    changed.is_some_and(|changed| changed == text)
}

fn format_findings(findings: &DoctorFindings) -> Message {
    let optional: Vec<_> =
        findings.could_be_added.iter().filter(|line| !findings.blocks_drains.contains(line)).cloned().collect();
    let parts = [
        ("Works", &findings.works),
        ("By design", &findings.by_design),
        ("Missing", &findings.missing),
        ("Blocks every drain", &findings.blocks_drains),
        ("Not watched", &findings.not_watched),
        ("Expires", &findings.expiring),
        ("May be taken away", &findings.too_much),
        ("Could be added", &optional),
    ];
    let mut out = Message::new();
    for (title, lines) in parts.iter().filter(|(_, lines)| !lines.is_empty()) {
        out.push(message!("{title}:\n"));
        lines.iter().for_each(|line| out.push(message!("  - {line}\n")));
    }
    if findings.missing.is_empty() && findings.blocks_drains.is_empty() {
        out.push(format!("{}.\n", findings.describe_complete_setup()));
    } else if findings.missing.is_empty() {
        out.push(message!(
            "No node can be drained yet. Fix what blocks every drain, then run `[pitlane doctor]` again.\n"
        ));
    } else {
        out.push(message!("Fix what is missing, then run `[pitlane doctor]` again.\n"));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_change_that_init_makes_to_a_policy_is_no_difference() {
        let shipped = shipped::shipped_policy_text("fan").expect("it is shipped");
        let acting = pitlane_config::with_yaml_value(shipped, &["respond", "mode"], &"act".into()).expect("it is YAML");

        assert!(is_shipped_policy_set_to_act(&acting, shipped));
        assert!(!is_shipped_policy_set_to_act(&format!("{acting}# ours\n"), shipped));
    }

    #[test]
    fn what_blocks_every_drain_is_listed_once_and_decides_the_last_line() {
        let blocker = vec!["no ceph.client".into()];
        let findings = DoctorFindings { could_be_added: blocker.clone(), blocks_drains: blocker, ..Default::default() };
        let text = format_findings(&findings);
        assert!(text.starts_with("Blocks every drain:\n  - no ceph.client\nNo node can be drained yet."), "{text}");
    }
}
