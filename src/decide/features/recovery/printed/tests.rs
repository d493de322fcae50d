//! Keeps the blocks current that `tests/lab/restore_guards.py` runs beside the script. `PITLANE_BLESS=1` rewrites them.

use std::fs;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::DriveSetting;
use pitlane_model::recovery::{DiskEntry, GuardSettings, GuestRecoveryInfo, RestoreJob, RestoreStep};

use super::step_printer::StepPrinter;
use super::wrap_commands_in_shell_block;
use crate::fixture::running_vm_on;

#[test]
fn the_labs_blocks_are_what_is_printed_for_its_jobs() {
    for name in ["move-vm", "restore-vm", "restore-container", "test-vm", "test-container"] {
        let stem = format!("{}/../../tests/data/restore-blocks/{name}", env!("CARGO_MANIFEST_DIR"));
        let json = fs::read_to_string(format!("{stem}.json")).expect("a file");
        let job: RestoreJob = serde_json::from_str(&json).expect("a job");
        let mut guest = GuestRecoveryInfo::from_listed_guest(job.guest, &running_vm_on("pve1"));
        guest.kind = job.kind;
        guest.setup.add_shared_path("scsi1", &DriveSetting::parse("/dev/mapper/lun,shared=1"));
        let printer = StepPrinter::for_copy(&guest, &job.node, job.copy.unwrap_or(job.guest));
        let commands = printer.print_guarded_steps(&job.steps, job.guards.as_ref().expect("guard settings"));
        assert_block_is_stored(&format!("{stem}.txt"), &job, commands);
        if name == "test-vm" {
            assert_block_is_stored(&format!("{stem}-removal.txt"), &job, printer.print_copy_removal("scratch"));
        }
    }
}

fn assert_block_is_stored(path: &str, job: &RestoreJob, commands: Vec<String>) {
    let block = format!("{}\n", wrap_commands_in_shell_block(&job.node, commands).join("\n"));
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(path, &block).expect("ours");
    }
    assert_eq!(fs::read_to_string(path).expect("a file"), block, "PITLANE_BLESS=1 rewrites {path}");
}

#[test]
fn a_disk_is_attached_only_if_the_parked_file_has_it() {
    let guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1"));
    let disk = DiskEntry { key: "scsi1".into(), volume: "nas:vm-101-disk-1".into(), options: None };
    let steps = [
        RestoreStep::AttachDisks { disks: vec![disk], protected: false },
        RestoreStep::ShowChanges { outage: "202608110300".into(), parked_on: Some("pve1".into()) },
    ];
    let settings = GuardSettings::default();
    let commands = StepPrinter::for_copy(&guest, &guest.node, guest.guest).print_guarded_steps(&steps, &settings);
    let first_use = commands.iter().find(|command| command.contains("nas:vm-101-disk-1")).expect("printed");
    assert!(first_use.contains(".parked-202608110300-0 | grep ^scsi1:"), "{first_use}");
}
