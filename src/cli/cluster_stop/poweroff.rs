//! `pitlane cluster poweroff`: the way down when a stop has failed. It relies on nothing that can have caused the failure.

use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::text::words::format_list;
use serde_json::json;

use crate::exit::{CliError, CliExit, CliResult};
use crate::{GlobalArgs, LocalBackend, Printer, question};

pub(crate) async fn run_poweroff(
    global: &GlobalArgs,
    yes: bool,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    if global.url.is_some() {
        let text = "this command acts on the cluster of this host's configuration; leave out --url and PITLANE_URL";
        return Err(CliError::new(CliExit::Usage, text));
    }
    let proxmox = pitlane_config::find_proxmox_access(&global.config, global.cluster.as_deref())
        .map_err(|text| CliError::new(CliExit::Usage, text))?;
    question::confirm(Message::new(), "Shut down all nodes and their guests now?", yes, printer).await?;

    let mut told = Vec::new();
    let mut failures = Vec::new();
    for (node, result) in backend.power_off_all_nodes(&proxmox).await? {
        match result {
            Ok(()) => told.push(node),
            Err(error) => failures.push(message!("{node} has not confirmed the order to shut down: {error}")),
        }
    }

    if !told.is_empty() {
        let text = format!("Told to shut down: {}.", format_list(&told));
        printer.print_event(text, || json!({"event": "told", "nodes": told}));
    }
    if failures.is_empty() {
        Ok(CliExit::Done)
    } else {
        Err(CliError::new(CliExit::Unseen, failures.iter().join_messages("\n")))
    }
}
