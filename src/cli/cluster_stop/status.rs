//! `pitlane cluster status`: whether the cluster is stopped, and on whose order.

use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::message::message;
use pitlane_model::text::words::format_list;
use serde_json::json;

use super::fetch_view;
use crate::Printer;
use crate::client::ServiceClient;
use crate::exit::{CliExit, CliResult};

pub(super) async fn show_stop_status(client: &ServiceClient, printer: Printer) -> CliResult {
    let view = fetch_view(client).await?;
    let stop = view.stop_in_force();
    let people = stop.map(ClusterStop::ordered_by).unwrap_or_default();

    let text = match stop {
        None => message!("The cluster is not stopped.\n"),
        Some(_) if people.is_empty() => message!("The cluster is being started.\n"),
        Some(_) => message!("A stop of the cluster is in force, ordered by {}.\n", format_list(&people)),
    };
    printer.print_result(&json!({"in_force": stop.is_some(), "ordered_by": people}), || text);
    Ok(CliExit::Done)
}
