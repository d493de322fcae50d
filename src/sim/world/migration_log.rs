//! Writes a migration's task log. The lines follow a log recorded from a real cluster, so pitlane gets the same
//! information from a simulated migration as from a real one.

use std::fmt::Write as _;

use pitlane_model::observed::GuestKind;
use pitlane_model::time::{Time, age_at};

use super::SimCluster;
use super::migration_progress::SimMigration;

/// Limits a task's log, so that a task that hangs for days does not fill memory.
const LINES_MAX: usize = 2_000;
/// The base downtime for sending a guest's last pages and device state. Each guest adds a few milliseconds of its own.
const DOWNTIME_MS: u64 = 20;
/// The bytes of VM state beyond the guest's memory: devices, firmware and video memory.
const EXTRA_STATE_BYTES: u64 = (64 << 20) + (1 << 19);

impl SimCluster {
    /// Appends a line to the log of the task at `task_index`, with a timestamp from the node's own clock.
    pub(super) fn log_timestamped(&mut self, task_index: usize, time: Time, text: &str) {
        let Some(task) = self.tasks.get_mut(task_index) else { return };
        let ahead = self.nodes.get(&task.node).map_or(0, |node| node.clock_ahead);
        let shown = time.saturating_add(jiff::SignedDuration::from_secs(ahead)).unwrap_or(time);
        if task.log.len() < LINES_MAX {
            task.log.push(format!("{} {text}", shown.strftime("%Y-%m-%d %H:%M:%S")));
        }
    }

    /// Writes the first lines of a migration's log, once the task holds the guest's lock.
    pub(super) fn log_lock_taken(&mut self, task_index: usize, migration: &SimMigration) {
        let id = migration.call.guest;
        let since = migration.stepped;
        if migration.call.kind == GuestKind::Lxc {
            if migration.was_running {
                self.log_timestamped(task_index, since, &format!("shutdown CT {id}"));
            }
            return;
        }
        self.log_timestamped(
            task_index,
            since,
            "conntrack state migration not supported or disabled, active connections might get dropped",
        );
        self.log_migration_start(task_index, since, migration);
        if migration.was_running {
            self.log_timestamped(
                task_index,
                since,
                &format!("starting VM {id} on remote node '{}'", migration.call.target),
            );
        }
    }

    pub(super) fn log_migration_start(&mut self, task_index: usize, time: Time, migration: &SimMigration) {
        let short = if migration.call.kind == GuestKind::Lxc { "CT" } else { "VM" };
        let id = migration.call.guest;
        let to = &migration.call.target;
        let address = self.nodes.get(to).map_or_else(String::new, |node| node.address.clone());
        self.log_timestamped(
            task_index,
            time,
            &format!("starting migration of {short} {id} to node '{to}' ({address})"),
        );
    }

    /// Logs that the task had to wait for another task's lock.
    pub(super) fn log_lock_wait(&mut self, task_index: usize) {
        self.log_without_timestamp(task_index, "trying to acquire lock...");
        self.log_without_timestamp(task_index, " OK");
    }

    pub(super) fn log_copy_start(&mut self, task_index: usize, migration: &SimMigration) {
        let now = self.now;
        if migration.call.kind == GuestKind::Lxc {
            self.log_migration_start(task_index, now, migration);
        }
        if migration.was_running && migration.call.kind == GuestKind::Qemu {
            self.log_timestamped(task_index, now, "start remote tunnel");
            self.log_timestamped(task_index, now, "ssh tunnel ver 1");
            if migration.disks > 0 {
                self.log_timestamped(task_index, now, "starting storage migration");
                self.log_without_timestamp(task_index, "drive mirror is starting for drive-scsi0");
            } else {
                self.log_memory_copy_start(task_index, migration);
            }
        } else if migration.disks > 0 {
            self.log_timestamped(task_index, now, "copying local disk images")
        }
    }

    fn log_memory_copy_start(&mut self, task_index: usize, migration: &SimMigration) {
        let socket = format!("unix:/run/qemu-server/{}.migrate", migration.call.guest);
        let now = self.now;
        self.log_timestamped(task_index, now, &format!("starting online/live migration on {socket}"));
        for text in ["set migration capabilities", "migration downtime limit: 100 ms", "migration cachesize: 32.0 MiB"]
        {
            self.log_timestamped(task_index, now, text);
        }
        self.log_timestamped(task_index, now, "set migration parameters");
        self.log_timestamped(task_index, now, &format!("start migrate command to {socket}"));
    }

    /// Logs one second of copying. `migration` is the state after that second. Both rates are in bytes per second.
    pub(super) fn log_progress(
        &mut self,
        task_index: usize,
        migration: &SimMigration,
        bytes_left_before: u64,
        transfer_rate: u64,
        dirty_rate: u64,
    ) {
        if !migration.was_running || migration.call.kind == GuestKind::Lxc {
            return;
        }
        let now = self.now;
        let disks_left = migration.left.saturating_sub(migration.memory);
        if bytes_left_before > migration.memory {
            let copied = migration.disks - disks_left;
            let all = migration.disks;
            let percent = copied as f64 * 100.0 / all as f64;
            let secs = age_at(now, migration.copy_since.unwrap_or(now)).as_secs();
            let ready = if disks_left == 0 { ", ready" } else { "" };
            let text = format!(
                "transferred {} of {} ({percent:.2}%) in {}{ready}",
                PveByteSize(copied),
                PveByteSize(all),
                format_duration(secs)
            );
            self.log_without_timestamp(task_index, &format!("drive-scsi0: {text}"));
            if disks_left == 0 {
                self.log_without_timestamp(task_index, "all 'mirror' jobs are ready");
                self.log_memory_copy_start(task_index, migration);
            }
        } else if migration.left > 0 {
            let sent = PveByteSize(migration.sent);
            let all = PveByteSize(self.configured_guest_memory_bytes(migration) + EXTRA_STATE_BYTES);
            let mut text =
                format!("migration active, transferred {sent} of {all} VM-state, {}/s", PveByteSize(transfer_rate));
            if dirty_rate > transfer_rate {
                let _ = write!(text, ", VM dirties lots of memory: {}/s", PveByteSize(dirty_rate));
            }
            self.log_timestamped(task_index, now, &text);
        }
        if migration.left > 0 {
            return;
        }
        let secs = age_at(now, migration.copy_since.unwrap_or(now)).as_secs();
        if let Some(speed) = (self.configured_guest_memory_bytes(migration) + EXTRA_STATE_BYTES).checked_div(secs) {
            let downtime = DOWNTIME_MS + u64::from(migration.call.guest.0) % 7;
            let text = format!("average migration speed: {}/s - downtime {downtime} ms", PveByteSize(speed));
            self.log_timestamped(task_index, now, &text);
        }
        self.log_timestamped(
            task_index,
            now,
            &format!("migration completed, transferred {} VM-state", PveByteSize(migration.sent)),
        );
        self.log_timestamped(task_index, now, "migration status: completed");
    }

    /// Logs that a container has arrived on its target and is being started.
    pub(super) fn log_container_start(&mut self, task_index: usize) {
        let now = self.now;
        self.log_timestamped(task_index, now, "start final cleanup");
        self.log_timestamped(task_index, now, "start container on target node");
    }

    /// Logs the result line that precedes the task's final status.
    pub(super) fn log_migration_result(&mut self, task_index: usize, status: &str) {
        let now = self.now;
        let Some(task) = self.tasks.get(task_index) else { return };
        let secs = age_at(now, task.started).as_secs();
        let took = format!("(duration {:02}:{:02}:{:02})", secs / 3600, secs / 60 % 60, secs % 60);
        match status {
            "OK" => self.log_timestamped(task_index, now, &format!("migration finished successfully {took}")),
            "migration problems" => {
                self.log_timestamped(task_index, now, &format!("ERROR: migration finished with problems {took}"))
            }
            _ => {}
        }
    }

    /// Appends a line without a timestamp, like the output of a program that the task runs.
    fn log_without_timestamp(&mut self, task_index: usize, text: &str) {
        if let Some(task) = self.tasks.get_mut(task_index).filter(|task| task.log.len() < LINES_MAX) {
            task.log.push(text.to_owned());
        }
    }

    fn configured_guest_memory_bytes(&self, migration: &SimMigration) -> u64 {
        self.guests.get(&migration.call.guest).map_or(migration.memory, |guest| guest.memory)
    }
}

/// Displays a number of bytes as Proxmox does: `80.6 MiB`.
struct PveByteSize(u64);

impl std::fmt::Display for PveByteSize {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut value = self.0 as f64;
        let mut unit = "B";
        for larger in ["KiB", "MiB", "GiB", "TiB"] {
            if value < 1024.0 {
                break;
            }
            value /= 1024.0;
            unit = larger;
        }
        write!(f, "{value:.1} {unit}")
    }
}

/// Formats seconds as Proxmox does: `1m 4s`.
fn format_duration(secs: u64) -> String {
    let parts = [(secs / 3600, "h"), (secs / 60 % 60, "m")];
    let mut text: String = parts.iter().filter(|(n, _)| *n > 0).map(|(n, unit)| format!("{n}{unit} ")).collect();
    let _ = write!(text, "{}s", secs % 60);
    text
}
