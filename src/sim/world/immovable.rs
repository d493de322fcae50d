//! Guests that Proxmox does not move: what it says at once, what it finds only in the task, and what a guest lacks where it
//! arrives.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, Replica};
use pitlane_model::time::Time;

use super::leave_checks::foreign_volume;
use super::migrate::MigrateCall;
use super::moving::IllMove;
use super::{Actor, Guest, Refusal, World};

/// The last error of a scan that found a volume which cannot go; the line before it says why.
const SCAN: &str = "Problem found while scanning volumes - can't migrate VM - check log";

impl World {
    /// Why a migration of the guest to that node, asked for with the right options, would not end with the guest there in the
    /// state that it has.
    pub fn migration_refusal(&self, id: GuestId, target: &NodeName) -> Option<String> {
        let guest = self.guests.get(&id)?;
        let (kind, node, target) = (guest.kind, guest.node.clone(), target.clone());
        let call = MigrateCall {
            guest: id,
            kind,
            node,
            target,
            online: true,
            with_local_disks: true,
            restart: true,
        };
        if let Some(refusal) = self.refuse_replicated(&call).err().filter(|_| !self.ha.manages(id)) {
            return Some(refusal.text);
        }
        self.binding_refusal(guest, &call, guest.aboard()).or_else(|| {
            match self.will_fail(Actor::Human, &call)? {
                (None, IllMove::Aborted(error)) => Some(error),
                (line, _) => line,
            }
        })
    }

    /// A guest's replication jobs. One that was followed by its guest is turned around: it leads back to where the guest was.
    pub(crate) fn jobs_of(&self, id: GuestId) -> Vec<Replica> {
        let Some(guest) = self.guests.get(&id) else { return Vec::new() };
        let home = self.origin.get(&id).map(|(node, _)| node.clone());
        let jobs = self.backups.jobs.iter().filter(|job| job.guest == id).cloned();
        let turned = |job: Replica| match job.target.as_ref() == Some(&guest.node) {
            true => Replica { target: home.clone(), ..job },
            false => job,
        };
        let quarter = Time::from_second(self.now.as_second() / 900 * 900).ok();
        let run = |job: Replica| match !job.disabled && self.backups.punctual.contains(&job.job) {
            true => Replica { synced: quarter, ..job },
            false => job,
        };
        jobs.map(turned).map(run).collect()
    }

    fn job_to(&self, id: GuestId, target: &NodeName) -> Option<Replica> {
        self.jobs_of(id).into_iter().find(|job| job.target.as_ref() == Some(target))
    }

    /// Bytes of disks that this move copies. Where a replica is, next to nothing.
    pub(super) fn bytes_to_copy(&self, call: &MigrateCall) -> u64 {
        let replicated = self.job_to(call.guest, &call.target).is_some_and(|job| job.current());
        match self.guests.get(&call.guest) {
            Some(guest) if !replicated => guest.local_disks.values().sum(),
            _ => 0,
        }
    }

    /// Proxmox moves a replicated machine that runs only to a replica. HA forces it.
    pub(super) fn refuse_replicated(&self, call: &MigrateCall) -> Result<(), Refusal> {
        let runs =
            self.guests.get(&call.guest).is_some_and(|guest| guest.aboard() && guest.kind == GuestKind::Qemu);
        if !runs || self.jobs_of(call.guest).is_empty() || self.job_to(call.guest, &call.target).is_some() {
            return Ok(());
        }
        let target = &call.target;
        Err(Refusal::died(format!(
            "Cannot live-migrate replicated VM to node '{target}' - not a replication target. Use 'force' to override."
        )))
    }

    /// How this move will fail, with the line that the task's log has before its error.
    pub(super) fn will_fail(&self, by: Actor, call: &MigrateCall) -> Option<(Option<String>, IllMove)> {
        let guest = self.guests.get(&call.guest)?;
        if let Some((line, error)) = self.scan_error(guest, call) {
            return Some((line, IllMove::Aborted(error)));
        }
        // HA's containers are stopped before, and started by HA.
        if !guest.aboard() || by == Actor::Ha && guest.kind == GuestKind::Lxc {
            return None;
        }
        let (lacks, how) = match guest.kind {
            GuestKind::Qemu => (self.incoming_refusal(call.guest, &call.target)?, IllMove::ProblemsAtSource),
            GuestKind::Lxc => (self.start_refusal(call.guest, &call.target)?, IllMove::StoppedAtTarget),
        };
        Some((Some(format!("[{}] {lacks}", call.target)), how))
    }

    fn scan_error(&self, guest: &Guest, call: &MigrateCall) -> Option<(Option<String>, String)> {
        let scan = |volume: &str, why: &str| {
            Some((Some(format!("can't migrate local disk '{volume}': {why}")), SCAN.to_owned()))
        };
        if let Some(image) = &guest.local_cdrom {
            return scan(image, "local cdrom image");
        }
        if let Some((volume, why)) = foreign_volume(call.guest, guest) {
            return scan(volume, &why);
        }
        let storages = &self.nodes.get(&call.target)?.storages;
        let copied = guest.local_disks.keys().chain(&guest.cloudinit);
        let mut copied_to = copied.filter_map(|volume| Some(volume.split_once(':')?.0));
        if let Some(down) = copied_to.find(|name| storages.get(*name).is_some_and(|storage| storage.inactive))
        {
            return Some((None, format!("storage '{down}' is not online")));
        }
        if let Some((line, error)) = guest.volume_error(&call.target) {
            return Some((Some(line), error));
        }
        let job = self.job_to(call.guest, &call.target);
        if let Some(error) = job.as_ref().filter(|job| job.failed > 0).and_then(|job| job.error.clone()) {
            return Some((None, error));
        }
        let volume = guest.local_disks.keys().next()?;
        if let Some((base, _)) = volume.split_once("/vm-").filter(|(base, _)| base.contains("base-")) {
            let base = base.rsplit([':', '/']).next().unwrap_or(base);
            return Some((None, format!("can't migrate '{volume}' as it's a clone of '{base}'")));
        }
        if guest.snapshots.is_empty() {
            return None;
        }
        match guest.kind {
            GuestKind::Qemu if guest.aboard() && job.is_none() => {
                scan(volume, "online storage migration not possible if non-replicated snapshot exists")
            }
            // Local storages of the world are no ZFS.
            _ => scan(volume, "non-migratable snapshot exists"),
        }
    }
}
