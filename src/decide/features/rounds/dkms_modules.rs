//! No node reboots into a kernel that lacks a DKMS module which the running one has. It may be the driver of its network
//! or storage. Without a kernel's headers DKMS skips the build, and the upgrade succeeds all the same.

use std::collections::BTreeSet;

use pitlane_model::case::rounds::NodeWork;
use pitlane_model::message::message;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rules::rounds::{RebootMode, RoundFile};
use pitlane_model::text::words::format_list;

use super::software_checks::pending_upgrade;

/// Why the drained node must not reboot, with what to do.
pub(super) fn reason_to_refuse_reboot(work: &NodeWork, software: &NodeSoftware) -> Option<String> {
    let kernel = software.next_kernel.as_deref().or(software.next_kernel_after_installing(&work.result.installed))?;
    // A new version of a module removes the old one from the running kernel too, even if it is then built for none.
    let needed = &work.dkms_modules | &software.list_dkms_modules_of(&software.kernel);
    describe_unreported_modules(software, kernel).or_else(|| describe_missing_modules(&needed, software, kernel))
}

/// What is known before the drain, so that no node is emptied for a reboot that would be refused.
pub(super) fn reason_to_refuse_planned_reboot(file: &RoundFile, software: &NodeSoftware) -> Option<String> {
    if file.reboot_mode() == RebootMode::Never {
        return None;
    }
    if let Some(upgrade) = pending_upgrade(file, software).filter(|upgrade| !upgrade.is_empty()) {
        // The installation may build what is missing.
        return describe_unreported_modules(software, software.next_kernel_after_installing(&upgrade.installs)?);
    }

    let kernel = software.next_kernel.as_deref()?;
    // So may the operator's script.
    let needed = if file.script.is_some() { BTreeSet::new() } else { software.list_dkms_modules_of(&software.kernel) };
    describe_unreported_modules(software, kernel).or_else(|| describe_missing_modules(&needed, software, kernel))
}

fn describe_unreported_modules(software: &NodeSoftware, kernel: &str) -> Option<String> {
    let unreported: Vec<&String> =
        software.dkms.iter().filter(|name| !software.dkms_kernels.contains_key(*name)).collect();
    if unreported.is_empty() || kernel == software.kernel {
        return None;
    }
    let modules = format_list(unreported);
    let finding = format!("pitlane-work does not say whether DKMS has built {modules} for kernel {kernel}");
    Some(message!("{finding}; run [pitlane init root@NODE] again").into())
}

/// A module that somebody has removed from DKMS is not missed.
fn describe_missing_modules(needed: &BTreeSet<String>, software: &NodeSoftware, kernel: &str) -> Option<String> {
    let missing = &(needed & &software.dkms) - &software.list_dkms_modules_of(kernel);
    if missing.is_empty() {
        return None;
    }
    let noun = if missing.len() == 1 { "module" } else { "modules" };
    Some(format!(
        "kernel {kernel} lacks the DKMS {noun} {}, so the node is not rebooted; run apt install proxmox-headers-{kernel} \
         and dkms autoinstall -k {kernel}",
        format_list(&missing)
    ))
}
