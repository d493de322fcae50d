//! Handlers for backups, backup jobs and replication jobs.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{GuestBackup, GuestKind, JobGuests, storage_name_of_volume};
use serde_json::{Value, json};

use super::cluster::guest_type_name;
use super::json_object;
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::world::SimRefusal;

impl SimApiCall<'_> {
    /// Handles `/nodes/N/storage/S/content`. Only backups are simulated, and those that the token may not see are
    /// silently omitted.
    pub(crate) fn get_storage_content(&self) -> CallResult {
        let storage = self.params.get_text("storage").unwrap_or_default();
        let Some(store) = self.world.backups.stores.get(&storage) else {
            let known = super::storage::node_storages(self.world, self.executing_node).contains_key(&storage);
            return if known {
                Ok(SimResponse::from_data(json!([])))
            } else {
                Err(SimRefusal::server_error(format!("storage '{storage}' does not exist")))
            };
        };
        if store.hangs {
            return Err(SimRefusal::server_error(format!("{storage}: error fetching snapshots - 500 timeout")));
        }
        let wanted = self.params.get_number("vmid");
        let kind = self.params.get_text("content");
        let rows = self.world.all_backups_on(&storage, self.executing_node).into_iter().filter(|backup| {
            kind.as_deref().is_none_or(|kind| kind == "backup")
                && wanted.is_none_or(|id| id == i64::from(backup.guest.0))
                && self.may_see_backups_of(&storage, backup.guest)
        });
        let pbs = store.kind == "pbs";
        Ok(SimResponse::from_data(rows.map(|backup| self.backup_row(&backup, pbs)).collect::<Vec<_>>()))
    }

    /// Handles `/nodes/N/vzdump/extractconfig`.
    pub(crate) fn get_backup_config(&self) -> CallResult {
        let volume = self.params.get_text("volume").unwrap_or_default();
        if let Some(backup) = self.world.find_backup_volume(self.executing_node, &volume)
            && !self.may_see_backups_of(storage_name_of_volume(&volume), backup.guest)
        {
            return Err(SimRefusal::permission_denied(&format!("/vms/{}", backup.guest), "VM.Backup"));
        }
        let content = self.world.open_backup(self.executing_node, &volume)?;
        Ok(SimResponse::from_data(json!(content.extracted_config())))
    }

    fn may_see_backups_of(&self, storage: &str, guest: GuestId) -> bool {
        let path = format!("/storage/{storage}");
        self.token.has_privilege(&path, &["Datastore.Allocate"])
            || self.token.has_privilege(&path, &["Datastore.AllocateSpace"])
                && self.token.has_privilege(&format!("/vms/{guest}"), &["VM.Backup"])
    }

    fn backup_row(&self, backup: &GuestBackup, is_pbs: bool) -> Value {
        let lxc = self.world.guests.get(&backup.guest).is_some_and(|guest| guest.kind == GuestKind::Lxc);
        let subtype = if lxc { "lxc" } else { "qemu" };
        let format = match (is_pbs, lxc) {
            (true, false) => "pbs-vm",
            (true, true) => "pbs-ct",
            (false, false) => "vma.zst",
            (false, true) => "tar.zst",
        };
        let state = backup.verified.map(|good| if good { "ok" } else { "failed" });
        let started = backup.verified_at.unwrap_or(backup.at).as_second();
        let upid = format!("UPID:pbs:00000400:00000800:00000001:{started:08X}:verificationjob:main:root@pam:");
        json_object([
            ("volid", Some(json!(backup.volume))),
            ("encrypted", backup.key.as_ref().map(|key| json!(key))),
            ("notes", backup.notes.as_ref().map(|notes| json!(notes))),
            ("content", Some(json!("backup"))),
            ("format", Some(json!(format))),
            ("subtype", Some(json!(subtype))),
            ("vmid", Some(json!(backup.guest.0))),
            ("ctime", Some(json!(backup.at.as_second()))),
            ("size", Some(json!(backup.bytes))),
            ("verification", state.map(|state| json!({ "state": state, "upid": upid }))),
        ])
    }

    /// Handles `/cluster/backup`.
    pub(crate) fn get_backup_jobs(&self) -> CallResult {
        let ids = |ids: &std::collections::BTreeSet<GuestId>| {
            (!ids.is_empty()).then(|| json!(ids.iter().map(GuestId::to_string).collect::<Vec<_>>().join(",")))
        };
        let rows = self.world.backups.schedule.iter().map(|job| {
            json_object([
                ("id", Some(json!(job.id))),
                ("type", Some(json!("vzdump"))),
                ("notes-template", self.world.backups.notes_template.as_ref().map(|text| json!(text))),
                ("mode", Some(json!("snapshot"))),
                ("schedule", Some(json!(self.world.backup_schedule_of(&job.id)))),
                ("next-run", self.world.next_backup_run(&job.id).map(|at| json!(at.as_second()))),
                ("prune-backups", Some(json!({ "keep-last": "3" }))),
                ("enabled", Some(json!(u8::from(job.enabled)))),
                ("storage", job.storage.as_ref().map(|name| json!(name))),
                ("node", job.node.as_ref().map(|name| json!(name))),
                ("all", matches!(job.guests, JobGuests::AllBut(_)).then(|| json!(1))),
                match &job.guests {
                    JobGuests::AllBut(excluded) => ("exclude", ids(excluded)),
                    JobGuests::Listed(listed) => ("vmid", ids(listed)),
                    JobGuests::Pool(pool) => ("pool", Some(json!(pool))),
                },
            ])
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    /// Handles `/nodes/N/replication`, which lists the jobs of the guests on that node.
    pub(crate) fn get_replication_jobs(&self) -> CallResult {
        let wanted = self.params.get_number("guest");
        let here = self.world.guests.iter().filter(|(id, guest)| {
            &guest.node == self.executing_node
                && wanted.is_none_or(|wanted| wanted == i64::from(id.0))
                && self.may_see_guest(**id)
        });
        let here =
            here.flat_map(|(id, guest)| self.world.replication_jobs(*id).into_iter().map(move |job| (guest, job)));
        let rows = here.map(|(guest, job)| {
            let last = job.synced.map_or(0, |at| at.as_second());
            let number = job.job.rsplit('-').next().and_then(|number| number.parse::<u32>().ok());
            json_object([
                ("id", Some(json!(job.job))),
                ("guest", Some(json!(job.guest.0))),
                ("vmtype", Some(json!(guest_type_name(guest.kind)))),
                ("jobnum", Some(json!(number.unwrap_or_default()))),
                ("type", Some(json!("local"))),
                ("source", Some(json!(self.executing_node))),
                ("target", job.target.as_ref().map(|target| json!(target))),
                ("schedule", Some(json!(self.world.replication_schedule_of(&job.job)))),
                ("disable", job.disabled.then(|| json!(1))),
                ("last_sync", Some(json!(last))),
                ("last_try", Some(json!(job.runs.last_try.map_or(0, |at| at.as_second())))),
                ("next_sync", Some(json!(job.runs.next.map_or(0, |at| at.as_second())))),
                ("duration", Some(json!(2.5))),
                ("fail_count", Some(json!(job.failed))),
                ("error", job.error.as_ref().map(|error| json!(error))),
            ])
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }
}
