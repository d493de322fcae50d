//! `pitlane hardware --capture` and `--from`: saves what a node's BMC and disks answer, and reads such a file.

use std::path::Path;

use pitlane_model::api::hardware::{HardwareReport, describe_part_health};

use super::args::GlobalArgs;
use super::check::describe_config_mistakes;
use super::exit::{CliError, CliExit, CliResult};
use super::hardware::print_hardware_report;
use super::{LocalBackend, Printer};

/// A capture, and what the monitor makes of the answers before and after they were anonymized.
pub struct CapturedHardware {
    pub text: String,
    pub live: HardwareReport,
    pub replayed: HardwareReport,
}

pub(crate) async fn save_capture(
    global: &GlobalArgs,
    node: &str,
    file: &Path,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let usage = |text: String| CliError::new(CliExit::Usage, text);
    let node = super::parse_node_name(node)?;
    let name = file.display();
    if file.symlink_metadata().is_ok() {
        return Err(usage(format!("{name} exists already; name a new file, or read this one with --from")));
    }
    let service = pitlane_config::load_usable_service_config(&global.config)
        .map_err(|mistakes| CliError::new(CliExit::Usage, describe_config_mistakes(global, &mistakes)))?;
    let config = service.find_cluster(global.cluster.as_deref()).map_err(usage)?;
    printer.print_hint(format!("Reading the hardware of {node}. A slow BMC takes several minutes."));
    let captured = backend.capture_hardware(config, &node).await?;
    pitlane_files::write_atomically(file, &captured.text, 0o644, None)
        .map_err(|why| CliError::new(CliExit::Failed, format!("{name} cannot be written: {why}")))?;
    printer
        .print_hint(format!("Saved {name}. Look through it before you share it. The report below is not anonymized."));
    if list_healths(&captured.live) != list_healths(&captured.replayed) {
        printer.print_hint("Warning: the file gives another result than the node did. Please say so in your report.");
    }
    print_hardware_report(&captured.live, true, printer)
}

pub(crate) async fn show_capture(file: &Path, backend: &dyn LocalBackend, printer: Printer) -> CliResult {
    let report = backend.read_hardware_capture(file).await?;
    if report.nodes.is_empty() {
        return Err(CliError::new(CliExit::Usage, format!("{} holds no answers", file.display())));
    }
    print_hardware_report(&report, true, printer)
}

/// The health of the node and of each part. They are sorted, because other names give another order.
fn list_healths(report: &HardwareReport) -> Vec<&'static str> {
    let parts = report.nodes.iter().flat_map(|view| &view.groups).flat_map(|group| &group.parts);
    let mut healths: Vec<_> = parts.map(|part| describe_part_health(part.health)).collect();
    healths.sort_unstable();
    healths.extend(report.nodes.iter().map(|view| describe_part_health(view.health)));
    healths
}
