//! The first question of `init`. It names everything that its yes grants or creates, on the cluster and on this host.

use std::io::IsTerminal as _;
use std::path::Path;

use pitlane_model::message::{Message, message};

use super::host::HOST_SETUP_TEXT;
use super::optional_scripts::{RESTORE_SCRIPT, UPDATE_SCRIPT};
use super::usage_error;
use crate::args::InitArgs;
use crate::exit::{CliError, CliExit};
use crate::question::ask_yes_or_no;

const CONFIRMATION_TEXT: &str = "pitlane will create the user pitlane@pve with an API token (read; migrate, start and shut down \
guests), and a root script with its SSH key (HA maintenance mode; list backups; read Ceph and BMCs; set noout).";
const UPGRADE_CONFIRMATION_TEXT: &str = "pitlane has access already. It renews its roles and its scripts, as an \
upgrade needs, and creates what is missing. Your configuration changes only as you answer.";
const MAINTENANCE_CONFIRMATION_TEXT: &str = "
With --maintenance-api the token also gets Sys.Modify on /. pitlane uses it only for HA maintenance mode, but a thief could
destroy Ceph pools and change backup jobs with it: docs/reference/permissions.md#ha-maintenance-through-the-api";
const CLUSTER_STOP_CONFIRMATION_TEXT: &str = "
With --cluster-stop the token also gets Sys.PowerMgmt on /nodes, and the helper may end backups, disarm HA and set noout
on all hosts. Every node gets a unit that arms HA again after a power failure. A thief could switch all nodes off with that
access: docs/reference/permissions.md#stop-the-cluster";

pub(super) fn describe_setup(args: &InitArgs, config_dir: &Path, is_upgrade: bool, sets_host_up: bool) -> Message {
    let intro = if is_upgrade { UPGRADE_CONFIRMATION_TEXT } else { CONFIRMATION_TEXT };
    let maintenance = if args.maintenance_api { MAINTENANCE_CONFIRMATION_TEXT } else { "" };
    let cluster_stop = if args.cluster_stop { CLUSTER_STOP_CONFIRMATION_TEXT } else { "" };
    let scripts = [(UPDATE_SCRIPT, args.update_key), (RESTORE_SCRIPT, args.restore_key)]
        .map(|(script, is_requested)| script.describe_for_confirmation(is_requested, config_dir));
    let host = if sets_host_up { format!("\n{HOST_SETUP_TEXT}") } else { String::new() };

    message!(
        "{intro}\nTo read the commands first: [pitlane init --print]{maintenance}{cluster_stop}{}{host}",
        scripts.concat()
    )
}

/// Asks the user to confirm, unless `--yes` was given.
pub(super) async fn ask_for_confirmation(member: &str, question: &Message, skip_prompt: bool) -> Result<(), CliError> {
    if skip_prompt {
        return Ok(());
    }
    if !std::io::stdin().is_terminal() {
        return Err(usage_error(message!(
            "there is no terminal on which to confirm; write [pitlane init {member} --yes]"
        )));
    }

    let is_agreed = ask_yes_or_no(message!("On {member}, {question}"), "Go on?").await;
    if is_agreed { Ok(()) } else { Err(CliError::new(CliExit::Refused, "nothing was changed")) }
}
