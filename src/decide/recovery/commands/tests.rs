//! Keeps the blocks current that `tests/lab/restore_guards.py` runs beside the script. `PITLANE_BLESS=1` rewrites them.

use std::fs;

use pitlane_model::recovery::{GuestRecoveryInfo, RestoreJob};

use super::{StepPrinter, wrap_commands_in_shell_block};
use crate::fixture::running_vm_on;

#[test]
fn the_labs_blocks_are_what_is_printed_for_its_jobs() {
    for name in ["move-vm", "restore-vm", "restore-container", "test-vm", "test-container"] {
        let stem = format!("{}/../../tests/data/restore-blocks/{name}", env!("CARGO_MANIFEST_DIR"));
        let json = fs::read_to_string(format!("{stem}.json")).expect("a file");
        let job: RestoreJob = serde_json::from_str(&json).expect("a job");
        let mut guest = GuestRecoveryInfo::from_listed_guest(job.guest, &running_vm_on("pve1"));
        guest.kind = job.kind;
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
