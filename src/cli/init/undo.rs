//! `init --undo`: removes what `init` created on the members, and the local secrets that gave access to them.
//! Configuration, policies and state are kept.

use super::unfinished::UNFINISHED_FILE;
use std::io::Write as _;

use pitlane_config::StoreLocation;
use pitlane_model::message::message;

use super::config_dir::ConfigDir;
use super::{ask_for_confirmation, assemble_script, run_script_on_member, usage_error};
use crate::args::InitArgs;
use crate::exit::{CliError, CliExit, CliResult};
use crate::{CASES_MAX, GlobalArgs, LocalBackend, Printer, store_location, systemd_unit};

const SCRIPT: &str = include_str!("undo.sh");
/// Secret files that are useless once their accounts are removed; a later `init` creates new ones.
const SECRETS: [&str; 8] = [
    "secrets/proxmox",
    "secrets/ceph.client.pitlane.keyring",
    "secrets/hand",
    "secrets/hand.pub",
    "secrets/restore",
    "secrets/restore.pub",
    "secrets/work",
    "secrets/work.pub",
];

const QUESTION: &str = "as root, pitlane will remove:
  the user pitlane@pve with its API tokens, and its roles
  the Ceph key client.pitlane, if there is one
  the SSH keys of the helper, the update script and the restore script, and these scripts in /usr/local/sbin on every node
If pitlane also runs on another machine, it loses its access, too.";

pub(crate) async fn run_init_undo(
    global: &GlobalArgs,
    args: &InitArgs,
    config_dir: &ConfigDir,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let script = assemble_script(SCRIPT, "");
    if args.print {
        let _ = std::io::stdout().write_all(script.as_bytes());
        printer.print_hint(message!(
            "When it has run: [pitlane init --undo --answer FILE], with what it printed, removes the secrets here."
        ));
        return Ok(CliExit::Done);
    }
    fail_if_debts_remain(global, backend).await?;
    let text = match (&args.answer, &args.member) {
        (Some(file), _) => crate::input::read_text(file)?,
        (None, Some(member)) => {
            ask_for_confirmation(
                member,
                &message!("{QUESTION}\nEvery command of it: [pitlane init --undo --print]"),
                args.yes,
            )
            .await?;
            // Remove the local API token file before running the script. The script revokes the token first, so the
            // token is useless even if the script fails later.
            config_dir.remove_file("secrets/proxmox")?;
            run_script_on_member(member, &script).await?
        }
        (None, None) => {
            return Err(usage_error(message!(
                "which cluster? Name one of its nodes: [pitlane init --undo root@192.0.2.11]"
            )));
        }
    };
    if !text.lines().any(|line| line.trim_end() == "--- end") {
        return Err(usage_error("the script did not finish on the node; run the same command again"));
    }
    for secret in SECRETS.into_iter().chain([UNFINISHED_FILE]) {
        config_dir.remove_file(secret)?;
    }
    printer.print_hint(message!(
        "pitlane has no access to the cluster any more. To restore it: [pitlane init root@NODE]\n\
         Its secrets are removed here; configuration and state are not. \
         To remove them too: {}",
        systemd_unit::instructions_for_uninstalling()
    ));
    Ok(CliExit::Done)
}

/// Refuses while anything is owed: without its permissions pitlane could not undo its changes to the cluster.
async fn fail_if_debts_remain(global: &GlobalArgs, backend: &dyn LocalBackend) -> Result<(), CliError> {
    let never_ran =
        |state: &StoreLocation| matches!(state, StoreLocation::Dir(dir) if !dir.join("pitlane.db").exists());
    if !global.config.exists() {
        return Ok(());
    }
    let state = store_location(global)?;
    if never_ran(&state) {
        return Ok(());
    }
    let unknown_error = |error: pitlane_model::seen::PortError| {
        CliError::new(
            CliExit::Unseen,
            message!("{error}; so it is unknown whether there are changes to undo in the cluster"),
        )
    };
    let archive = backend.open_archive(&state).await.map_err(unknown_error)?;
    if !archive.list_debts(CASES_MAX).await.map_err(unknown_error)?.is_empty() {
        return Err(CliError::new(
            CliExit::Refused,
            message!(
                "pitlane still has changes to undo in the cluster, and needs its privileges for that. See: [pitlane owed]"
            ),
        ));
    }
    Ok(())
}
