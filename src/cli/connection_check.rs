//! `config check --send`: checks that the systems named in the configuration are reachable and grant the permissions
//! that pitlane needs. Each notification channel gets a test notice; all other systems are only queried.

use pitlane_model::api::coverage::SensorCoverage;
use pitlane_model::api::rights::{CephRights, TokenRights};
use pitlane_model::ids::NodeName;
use pitlane_model::notice::ChannelName;
use pitlane_model::observed::HelperVersion;
use pitlane_model::seen::PortError;
use serde::Serialize;
use serde_json::{Value, json};

use super::doctor::drain_blockers::find_drain_blockers;
use super::{
    CliError, CliExit, CliResult, ConnectionTestResults, GlobalArgs, LocalBackend, Printer, SystemChecks,
    TicketCheckResult, local,
};

type ChannelTestResult = (ChannelName, Result<(), PortError>);
type HelperTestResult = (NodeName, Result<HelperVersion, PortError>);

/// Checks the configuration, then tests every channel and outside system that it names.
pub(crate) async fn check_connections(global: &GlobalArgs, backend: &dyn LocalBackend, printer: Printer) -> CliResult {
    let Ok(service) = pitlane_config::load_service_config(&global.config) else {
        return local::check_config(global, false, printer);
    };
    let cluster_config =
        service.find_cluster(global.cluster.as_deref()).map_err(|text| CliError::new(CliExit::Usage, text))?;
    let ConnectionTestResults { systems, channels, alertmanager, design } =
        backend.test_connections(cluster_config).await;
    let blockers = find_drain_blockers(cluster_config, design.as_ref());
    let SystemChecks { token_rights: rights, ceph_rights: ceph, helpers, sensors, fan_watch, tickets } = systems;
    let watch = fan_watch.map(|readings| readings.judge(None, cluster_config)).unwrap_or_default();
    let alerting_problems = watch.describe_setup_mistakes();
    let all: Vec<_> = channels
        .iter()
        .map(|(name, sent)| json!({"channel": name, "error": sent.as_ref().err().map(ToString::to_string)}))
        .collect();
    let tables = &cluster_config.tables.reports;
    let failed = channels.iter().any(|(_, sent)| sent.is_err())
        || tables.iter().any(|table| !table.is_readable())
        || tickets.as_ref().is_some_and(|tickets| !tickets.lacks.is_empty())
        || (alertmanager.is_some() && !alerting_problems.is_empty())
        || matches!(&rights, Some(Ok(found)) if !found.lacks.is_empty())
        || matches!(&alertmanager, Some(Err(PortError::Refused(_))))
        || match &ceph {
            Some(Ok(found)) => !found.lacks.is_empty(),
            // `Refused` means that Ceph does not know pitlane's key.
            Some(Err(why)) => matches!(why, PortError::Refused(_)),
            None => false,
        };
    let answer = json!({
        "mistakes": [],
        "blocks_drains": blockers,
        "tables": tables,
        "channels": all,
        "tickets": tickets,
        "token": result_to_json(rights.as_ref()),
        "ceph": result_to_json(ceph.as_ref()),
        "helpers": helpers.iter().map(helper_result_to_json).collect::<Vec<_>>(),
        "sensors": result_to_json(sensors.as_ref()),
        "alerting_problems": alerting_problems,
        "alertmanager": alertmanager.as_ref().map(|answer| json!({"error": answer.as_ref().err().map(ToString::to_string)})),
    });
    printer.print_result(&answer, || {
        tables.iter().map(|table| format!("{table}.\n")).collect::<String>()
            + &format_channel_results(&channels)
            + &format_ticket_result(tickets.as_ref())
            + &format_token_result(rights.as_ref())
            + &format_ceph_result(ceph.as_ref())
            + &format_helper_results(&helpers)
            + &format_sensor_result(sensors.as_ref())
            + &alerting_problems.iter().map(|problem| format!("{problem}.\n")).collect::<String>()
            + &format_alertmanager_result(alertmanager.as_ref())
            + &blockers.iter().map(|blocker| format!("Blocks every drain: {blocker}.\n")).collect::<String>()
    });
    Ok(if failed { CliExit::Failed } else { CliExit::Done })
}

fn result_to_json<T: Serialize>(result: Option<&Result<T, PortError>>) -> Option<Value> {
    result.map(|result| match result {
        Ok(found) => json!(found),
        Err(why) => json!({"error": why.to_string()}),
    })
}

fn helper_result_to_json((node, result): &HelperTestResult) -> Value {
    let version = result.as_ref().ok();
    let error = result.as_ref().err().map(ToString::to_string);
    json!({
        "node": node,
        "version": version.map(|version| version.installed),
        "old": version.map(|version| version.is_outdated()),
        "error": error,
    })
}

fn format_channel_results(channels: &[ChannelTestResult]) -> String {
    let line = |(name, sent): &ChannelTestResult| match sent {
        Ok(()) => format!("{name}: a test notification was accepted.\n"),
        Err(why) => format!("{name}: {why}.\n"),
    };
    if channels.is_empty() {
        "There is no channel; add notify.channels to get notifications.\n".to_owned()
    } else {
        channels.iter().map(line).collect()
    }
}

fn format_token_result(result: Option<&Result<TokenRights, PortError>>) -> String {
    match result {
        None => String::new(),
        Some(Err(why)) => format!("token: its privileges in Proxmox cannot be read: {why}.\n"),
        Some(Ok(found)) => {
            let cluster_config = "token: it may do at Proxmox what pitlane needs, and has no dangerous privilege that the configuration does not accept.\n";
            let bad = found.describe_problems().into_iter().map(|line| format!("token: NOT GOOD: {line}.\n"));
            let hints = found.also_lacks.iter().map(|right| format!("token: it lacks {right}.\n"));
            found.is_acceptable().then(|| cluster_config.to_owned()).into_iter().chain(bad).chain(hints).collect()
        }
    }
}

fn format_alertmanager_result(result: Option<&Result<(), PortError>>) -> String {
    match result {
        None => String::new(),
        Some(Ok(())) => "alertmanager: it answers.\n".to_owned(),
        Some(Err(why)) => format!("alertmanager: {why}.\n"),
    }
}

fn format_ceph_result(result: Option<&Result<CephRights, PortError>>) -> String {
    match result {
        None => String::new(),
        Some(Err(why)) => format!("ceph: {why}.\n"),
        Some(Ok(found)) if found.through_helper => "ceph: it answers through the helper.\n".to_owned(),
        Some(Ok(found)) if found.is_acceptable() => {
            format!("ceph: the key {} may do what pitlane needs.\n", found.key)
        }
        Some(Ok(found)) => {
            let lines = found.describe_problems().into_iter().map(|line| format!("ceph: NOT GOOD: {line}.\n"));
            let remedy = found.grant_command().map(|command| format!("ceph: to fix it, run on a node: {command}\n"));
            lines.chain(remedy).collect()
        }
    }
}

/// Formats one line for each member's helper. A failing helper does not fail `config check --send`, because the helper
/// on one member is enough to drain another member.
fn format_helper_results(result: &[HelperTestResult]) -> String {
    let line = |(node, result): &HelperTestResult| match result {
        Err(why) => format!("helper: {}; to fix it, see docs/reference/permissions.md#helper\n", why.message()),
        Ok(version) if version.is_outdated() => format!(
            "helper: {node}: version {} is older than this pitlane's, {}; install the new one: docs/reference/permissions.md#helper\n",
            version.installed, version.brought
        ),
        Ok(version) => format!("helper: {node}: version {} answers.\n", version.installed),
    };
    result.iter().map(line).collect()
}

/// Formats which nodes the sensor queries cover. Missing sensors do not fail `config check --send`, because few nodes
/// have every kind of hardware part.
fn format_sensor_result(result: Option<&Result<SensorCoverage, PortError>>) -> String {
    match result {
        None => String::new(),
        Some(Err(why)) => format!("prometheus: the sensors cannot be read: {why}.\n"),
        Some(Ok(found)) if found.gaps.is_empty() => {
            "prometheus: each policy that asks it has a sample of each node.\n".to_owned()
        }
        Some(Ok(found)) => found.describe_gaps().iter().map(|line| format!("prometheus: {line}.\n")).collect(),
    }
}

fn format_ticket_result(result: Option<&TicketCheckResult>) -> String {
    let Some(TicketCheckResult { saw, lacks }) = result else {
        return String::new();
    };
    let lines = saw.iter().map(|line| format!("tickets: {line}.\n"));
    lines.chain(lacks.iter().map(|line| format!("tickets: NOT GOOD: {line}.\n"))).collect()
}
