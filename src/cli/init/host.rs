//! Creates on pitlane's own host what the Debian package would: the user `pitlane`, its directories and its systemd
//! unit. The unit is written last, so a host that has one is left alone, and an interrupted run is offered again.

use std::path::Path;
use std::process::Stdio;

use pitlane_model::message::{Message, message};
use tokio::process::Command;

use super::config_dir::is_running_as_root;
use super::usage_error;
use crate::args::DEFAULT_CONFIG;
use crate::exit::{CliError, CliExit, CliResult};
use crate::files::SYSTEMD_UNIT;
use crate::systemd_unit::{LOCAL_UNIT_PATH, has_unit};
use crate::{GlobalArgs, Printer};

const SCRIPT: &str = include_str!("host.sh");
/// Where the unit finds the program without the package. It may not read home directories.
const INSTALLED_PROGRAM: &str = "/usr/local/bin/pitlane";
pub(super) const HOST_SETUP_TEXT: &str = "On this host, it creates the system user pitlane, gives it /etc/pitlane and \
/var/lib/pitlane, and writes its systemd unit, which it does not start yet.";

/// Whether this host lacks what the service needs, and this process can create it.
pub(super) fn can_set_host_up(global: &GlobalArgs) -> bool {
    !has_unit() && ensure_unit_can_work(global).is_ok()
}

/// `init --host-only`.
pub(super) async fn run_host_setup(global: &GlobalArgs, printer: Printer) -> CliResult {
    if has_unit() {
        printer.print_hint("This host has pitlane's unit already. Nothing was changed.");
        return Ok(CliExit::Done);
    }

    ensure_unit_can_work(global).map_err(usage_error)?;
    create_user_and_unit(printer).await?;
    Ok(CliExit::Done)
}

fn ensure_unit_can_work(global: &GlobalArgs) -> Result<(), Message> {
    if global.config.as_path() != Path::new(DEFAULT_CONFIG) {
        return Err(message!("the unit reads {DEFAULT_CONFIG}; leave out --config and PITLANE_CONFIG"));
    }
    if !is_running_as_root() {
        return Err(message!("only root can create a user and a unit; run this as root"));
    }
    if !Path::new(INSTALLED_PROGRAM).exists() {
        return Err(message!("the unit starts {INSTALLED_PROGRAM}, which is missing; copy the program there"));
    }
    Ok(())
}

pub(super) async fn create_user_and_unit(printer: Printer) -> Result<(), CliError> {
    let failed = |why: String| {
        CliError::new(
            CliExit::Failed,
            format!("this host is not set up: {why}. Fix that, and run the same command again"),
        )
    };

    let status = Command::new("sh").args(["-c", SCRIPT]).stdin(Stdio::null()).status().await;
    let status = status.map_err(|why| failed(format!("sh: {why}")))?;
    if !status.success() {
        return Err(failed("the user or a directory could not be created, see above".to_owned()));
    }

    // systemd finds a new unit without a reload.
    let written = pitlane_files::write_atomically(Path::new(LOCAL_UNIT_PATH), SYSTEMD_UNIT, 0o644, None);
    written.map_err(|why| failed(format!("{LOCAL_UNIT_PATH} cannot be written: {why}")))?;

    printer.print_hint("The user pitlane, its directories and its unit are in place.");
    Ok(())
}
