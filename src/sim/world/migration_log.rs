//! Writes a migration's task log, line by line as recorded from a real cluster, so that pitlane learns the same from a
//! simulated migration as from a real one.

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
    /// Appends a line to the log of the task at index `at`, with a timestamp from the node's own clock.
    pub(super) fn log_timestamped(&mut self, at: usize, when: Time, text: &str) {
        let Some(task) = self.tasks.get_mut(at) else { return };
        let ahead = self.nodes.get(&task.node).map_or(0, |node| node.clock_ahead);
        let shown = when.saturating_add(jiff::SignedDuration::from_secs(ahead)).unwrap_or(when);
        if task.log.len() < LINES_MAX {
            task.log.push(format!("{} {text}", shown.strftime("%Y-%m-%d %H:%M:%S")));
        }
    }

    /// Logs the first lines, once the task holds the guest's lock.
    pub(super) fn log_lock_taken(&mut self, at: usize, moving: &SimMigration) {
        let (id, since) = (moving.call.guest, moving.stepped);
        if moving.call.kind == GuestKind::Lxc {
            if moving.was_running {
                self.log_timestamped(at, since, &format!("shutdown CT {id}"));
            }
            return;
        }
        self.log_timestamped(
            at,
            since,
            "conntrack state migration not supported or disabled, active connections might get dropped",
        );
        self.log_migration_start(at, since, moving);
        if moving.was_running {
            self.log_timestamped(at, since, &format!("starting VM {id} on remote node '{}'", moving.call.target));
        }
    }

    pub(super) fn log_migration_start(&mut self, at: usize, when: Time, moving: &SimMigration) {
        let short = if moving.call.kind == GuestKind::Lxc { "CT" } else { "VM" };
        let (id, to) = (moving.call.guest, &moving.call.target);
        let address = self.nodes.get(to).map_or_else(String::new, |node| node.address.clone());
        self.log_timestamped(at, when, &format!("starting migration of {short} {id} to node '{to}' ({address})"));
    }

    /// Logs that the task had to wait for another task's lock.
    pub(super) fn log_lock_wait(&mut self, at: usize) {
        self.log_plain(at, "trying to acquire lock...");
        self.log_plain(at, " OK");
    }

    pub(super) fn log_copy_start(&mut self, at: usize, moving: &SimMigration) {
        let now = self.now;
        if moving.call.kind == GuestKind::Lxc {
            self.log_migration_start(at, now, moving);
        }
        match moving.was_running && moving.call.kind == GuestKind::Qemu {
            false if moving.disks > 0 => self.log_timestamped(at, now, "copying local disk images"),
            false => {}
            true => {
                self.log_timestamped(at, now, "start remote tunnel");
                self.log_timestamped(at, now, "ssh tunnel ver 1");
                if moving.disks > 0 {
                    self.log_timestamped(at, now, "starting storage migration");
                    self.log_plain(at, "drive mirror is starting for drive-scsi0");
                } else {
                    self.log_memory_copy_start(at, moving);
                }
            }
        }
    }

    fn log_memory_copy_start(&mut self, at: usize, moving: &SimMigration) {
        let socket = format!("unix:/run/qemu-server/{}.migrate", moving.call.guest);
        let now = self.now;
        self.log_timestamped(at, now, &format!("starting online/live migration on {socket}"));
        for text in ["set migration capabilities", "migration downtime limit: 100 ms", "migration cachesize: 32.0 MiB"]
        {
            self.log_timestamped(at, now, text);
        }
        self.log_timestamped(at, now, "set migration parameters");
        self.log_timestamped(at, now, &format!("start migrate command to {socket}"));
    }

    /// Logs one second of copying. `moving` is the state after that second, and `before` the bytes that were left
    /// before it.
    pub(super) fn log_progress(&mut self, at: usize, moving: &SimMigration, before: u64, rate: u64, dirty: u64) {
        if !moving.was_running || moving.call.kind == GuestKind::Lxc {
            return;
        }
        let now = self.now;
        let disks_left = moving.left.saturating_sub(moving.memory);
        if before > moving.memory {
            let (copied, all) = (moving.disks - disks_left, moving.disks);
            let percent = copied as f64 * 100.0 / all as f64;
            let secs = age_at(now, moving.copy_since.unwrap_or(now)).as_secs();
            let ready = if disks_left == 0 { ", ready" } else { "" };
            let text = format!(
                "transferred {} of {} ({percent:.2}%) in {}{ready}",
                PveByteSize(copied),
                PveByteSize(all),
                format_duration(secs)
            );
            self.log_plain(at, &format!("drive-scsi0: {text}"));
            if disks_left == 0 {
                self.log_plain(at, "all 'mirror' jobs are ready");
                self.log_memory_copy_start(at, moving);
            }
        } else if moving.left > 0 {
            let (sent, all) =
                (PveByteSize(moving.sent), PveByteSize(self.configured_memory(moving) + EXTRA_STATE_BYTES));
            let mut text = format!("migration active, transferred {sent} of {all} VM-state, {}/s", PveByteSize(rate));
            if dirty > rate {
                let _ = write!(text, ", VM dirties lots of memory: {}/s", PveByteSize(dirty));
            }
            self.log_timestamped(at, now, &text);
        }
        if moving.left > 0 {
            return;
        }
        let secs = age_at(now, moving.copy_since.unwrap_or(now)).as_secs();
        if let Some(speed) = (self.configured_memory(moving) + EXTRA_STATE_BYTES).checked_div(secs) {
            let downtime = DOWNTIME_MS + u64::from(moving.call.guest.0) % 7;
            let text = format!("average migration speed: {}/s - downtime {downtime} ms", PveByteSize(speed));
            self.log_timestamped(at, now, &text);
        }
        self.log_timestamped(
            at,
            now,
            &format!("migration completed, transferred {} VM-state", PveByteSize(moving.sent)),
        );
        self.log_timestamped(at, now, "migration status: completed");
    }

    /// Logs that a container has arrived on its target and is being started.
    pub(super) fn log_container_start(&mut self, at: usize) {
        let now = self.now;
        self.log_timestamped(at, now, "start final cleanup");
        self.log_timestamped(at, now, "start container on target node");
    }

    /// Logs the result line that precedes the task's final status.
    pub(super) fn log_migration_result(&mut self, at: usize, status: &str) {
        let now = self.now;
        let Some(task) = self.tasks.get(at) else { return };
        let secs = age_at(now, task.started).as_secs();
        let took = format!("(duration {:02}:{:02}:{:02})", secs / 3600, secs / 60 % 60, secs % 60);
        match status {
            "OK" => self.log_timestamped(at, now, &format!("migration finished successfully {took}")),
            "migration problems" => {
                self.log_timestamped(at, now, &format!("ERROR: migration finished with problems {took}"))
            }
            _ => {}
        }
    }

    /// Appends a line without a timestamp, like the output of a program that the task runs.
    fn log_plain(&mut self, at: usize, text: &str) {
        if let Some(task) = self.tasks.get_mut(at).filter(|task| task.log.len() < LINES_MAX) {
            task.log.push(text.to_owned());
        }
    }

    fn configured_memory(&self, moving: &SimMigration) -> u64 {
        self.guests.get(&moving.call.guest).map_or(moving.memory, |guest| guest.memory)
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
            (value, unit) = (value / 1024.0, larger);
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
