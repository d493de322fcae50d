//! The end of `init` for a site that uses the service: it offers to start the service.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use pitlane_model::message::{Message, message};
use pitlane_model::time::Period;
use tokio::process::Command;

use super::config_dir::is_running_as_root;
use super::questions::{RESTART_AND_DRILL, RESTART_SERVICE, START_AND_DRILL, START_SERVICE};
use super::terminal::{Questions as _, TerminalQuestions};
use crate::args::DEFAULT_CONFIG;
use crate::client::{ServiceClient, may_service_listen};
use crate::exit::{CliError, CliExit};
use crate::follow::WaitDeadline;
use crate::systemd_unit::{has_unit, instructions_for_starting_service};
use crate::{GlobalArgs, Printer};

/// How long the service may take for its first reading of the cluster.
const READY_WITHIN: Period = Period::mins(1);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Returns whether the service runs with the new configuration. Otherwise it has said how to get there.
/// `with_drill` makes the question cover a drill too.
pub(super) async fn offer_service_start(
    global: &GlobalArgs,
    with_drill: bool,
    printer: Printer,
) -> Result<bool, CliError> {
    let is_running = may_service_listen(global).await;
    let (choice, arguments, by_hand) = if is_running {
        (
            if with_drill { &RESTART_AND_DRILL } else { &RESTART_SERVICE },
            &["restart", "pitlane"][..],
            "systemctl restart pitlane",
        )
    } else {
        (
            if with_drill { &START_AND_DRILL } else { &START_SERVICE },
            &["enable", "--now", "--quiet", "pitlane"][..],
            instructions_for_starting_service(),
        )
    };

    let is_possible = has_unit() && is_running_as_root() && global.config.as_path() == Path::new(DEFAULT_CONFIG);
    if !is_possible || !TerminalQuestions.ask_choice(choice, Message::new()).await {
        printer.print_hint(message!("The service has to be started for this: {by_hand}"));
        return Ok(false);
    }

    let status = Command::new("systemctl").args(arguments).stdin(Stdio::null()).status().await;
    if !status.is_ok_and(|status| status.success()) {
        let text = message!("the setup is complete, but the service has not started; see [$ journalctl -u pitlane]");
        return Err(CliError::new(CliExit::Failed, text));
    }
    wait_until_ready(&ServiceClient::new(global)?).await;
    Ok(true)
}

/// If it does not get ready, the next command says why.
async fn wait_until_ready(client: &ServiceClient) {
    let deadline = WaitDeadline::from_timeout(READY_WITHIN);
    while !deadline.has_passed() && !client.fetch_status().await.is_ok_and(|status| status.ready) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
