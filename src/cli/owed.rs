//! `pitlane owed`: asks the service, or reads its database if the service is down, which is when this command is needed
//! most.

use pitlane_config::StoreLocation;
use pitlane_model::api::views::OwedView;
use pitlane_model::ids::ClusterName;
use pitlane_model::impl_to_json;
use pitlane_model::message::{JoinMessages, message};
use pitlane_model::seen::PortError;
use serde::Serialize;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{CASES_MAX, GlobalArgs, LocalBackend, Printer, store_location, text};

pub(crate) async fn run_owed_command(
    global: &GlobalArgs,
    offline: bool,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    if offline && global.cluster.is_none() {
        let fleet = pitlane_config::find_fleet_store_locations(&global.config)
            .map_err(|text| CliError::new(CliExit::Usage, text))?;
        if !fleet.is_empty() {
            return print_fleet_owed(fleet, backend, printer).await;
        }
    }
    let answer = if offline { None } else { fetch_owed_from_service(global, printer).await? };
    let all = match answer {
        Some(all) => all,
        None => read_owed_from_database(&store_location(global)?, backend).await?,
    };
    printer.print_result(&all, || text::format_owed(&all));
    Ok(CliExit::Done)
}

/// Asks the service what is owed. Returns `None` if the service cannot be asked and its database can be tried instead.
async fn fetch_owed_from_service(global: &GlobalArgs, printer: Printer) -> Result<Option<Vec<OwedView>>, CliError> {
    let answer = match ServiceClient::new(global) {
        Ok(client) => client.get_json("/api/v1/owed").await,
        // Do not return this error yet. Even without an API token, the code below can fall back to the database.
        Err(stop) => Err(stop),
    };
    match answer {
        Err(stop) if matches!(stop.exit, CliExit::Unseen | CliExit::Usage) && store_location(global).is_ok() => {
            let why = if stop.exit == CliExit::Unseen { "No service answers".into() } else { stop.text };
            printer.print_hint(message!("{why}. Reading its database instead."));
            Ok(None)
        }
        answer => answer.map(Some),
    }
}

async fn read_owed_from_database(
    location: &StoreLocation,
    backend: &dyn LocalBackend,
) -> Result<Vec<OwedView>, CliError> {
    let unknown_error = |error: PortError| CliError::new(CliExit::Unseen, error.to_string());
    let archive = backend.open_archive(location).await.map_err(unknown_error)?;
    archive.list_debts(CASES_MAX).await.map_err(unknown_error)
}

#[derive(Serialize)]
struct OwedToCluster {
    cluster: ClusterName,
    #[serde(flatten)]
    view: OwedView,
}

impl_to_json!(OwedToCluster);

/// Prints what is owed in every cluster. An unreadable database does not hide the others, and is never reported as
/// "nothing is owed".
async fn print_fleet_owed(
    cluster_stores: Vec<(ClusterName, StoreLocation)>,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let mut all = Vec::new();
    let mut lines = String::new();
    let mut unread = Vec::new();
    for (cluster, state) in cluster_stores {
        match read_owed_from_database(&state, backend).await {
            Ok(views) if views.is_empty() => {}
            Ok(views) => {
                lines.push_str(&format!("# cluster {cluster}\n{}", text::format_owed(&views)));
                all.extend(views.into_iter().map(|view| OwedToCluster { cluster: cluster.clone(), view }));
            }
            Err(stop) => unread.push(message!("cluster {cluster}: {stop}")),
        }
    }
    if !all.is_empty() {
        printer.print_result(&all, || lines);
    } else if unread.is_empty() {
        printer.print_result(&all, || text::format_owed(&[]));
    }
    if unread.is_empty() {
        Ok(CliExit::Done)
    } else {
        Err(CliError::new(CliExit::Unseen, unread.iter().join_messages("\n")))
    }
}
