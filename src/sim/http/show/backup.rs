//! Backups on storages, and replication jobs.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Backup, GuestKind, JobGuests};
use serde_json::{Value, json};

use super::cluster::kind_word;
use super::object;
use crate::http::answer::Answer;
use crate::http::call::{Call, CallResult};
use crate::world::Refusal;

/// Replication runs so often.
const EVERY_SECS: i64 = 900;

impl Call<'_> {
    /// `/nodes/N/storage/S/content`: only backups are simulated. What the token may not see is left out in silence.
    pub fn storage_content(&self) -> CallResult {
        let storage = self.params.text("storage").unwrap_or_default();
        let Some(store) = self.world.backups.stores.get(&storage) else {
            let known = super::storage::storages_of(self.world, self.at).contains_key(&storage);
            return match known {
                true => Ok(Answer::data(json!([]))),
                false => Err(Refusal::died(format!("storage '{storage}' does not exist"))),
            };
        };
        if store.hangs {
            return Err(Refusal::died(format!("{storage}: error fetching snapshots - 500 timeout")));
        }
        let wanted = self.params.number("vmid");
        let kind = self.params.text("content");
        let rows = self.world.all_backups_on(&storage, self.at).into_iter().filter(|backup| {
            kind.as_deref().is_none_or(|kind| kind == "backup")
                && wanted.is_none_or(|id| id == i64::from(backup.guest.0))
                && self.sees_backups_of(&storage, backup.guest)
        });
        let pbs = store.kind == "pbs";
        Ok(Answer::data(rows.map(|backup| self.backup_row(&backup, pbs)).collect::<Vec<_>>()))
    }

    fn sees_backups_of(&self, storage: &str, guest: GuestId) -> bool {
        let path = format!("/storage/{storage}");
        self.token.may(&path, &["Datastore.Allocate"])
            || self.token.may(&path, &["Datastore.AllocateSpace"])
                && self.token.may(&format!("/vms/{guest}"), &["VM.Backup"])
    }

    fn backup_row(&self, backup: &Backup, pbs: bool) -> Value {
        let lxc = self.world.guests.get(&backup.guest).is_some_and(|guest| guest.kind == GuestKind::Lxc);
        let subtype = if lxc { "lxc" } else { "qemu" };
        let format = match (pbs, lxc) {
            (true, false) => "pbs-vm",
            (true, true) => "pbs-ct",
            (false, false) => "vma.zst",
            (false, true) => "tar.zst",
        };
        let state = backup.verified.map(|good| if good { "ok" } else { "failed" });
        object([
            ("volid", Some(json!(backup.volume))),
            ("encrypted", backup.key.as_ref().map(|key| json!(key))),
            ("notes", backup.notes.as_ref().map(|notes| json!(notes))),
            ("content", Some(json!("backup"))),
            ("format", Some(json!(format))),
            ("subtype", Some(json!(subtype))),
            ("vmid", Some(json!(backup.guest.0))),
            ("ctime", Some(json!(backup.at.as_second()))),
            ("size", Some(json!(backup.bytes))),
            ("verification", state.map(|state| json!({ "state": state, "upid": "UPID:pbs:verify" }))),
        ])
    }

    /// `/cluster/backup`
    pub fn backup_jobs(&self) -> CallResult {
        let ids = |ids: &std::collections::BTreeSet<GuestId>| {
            (!ids.is_empty()).then(|| json!(ids.iter().map(GuestId::to_string).collect::<Vec<_>>().join(",")))
        };
        let rows = self.world.backups.schedule.iter().map(|job| {
            object([
                ("id", Some(json!(job.id))),
                ("type", Some(json!("vzdump"))),
                ("notes-template", self.world.backups.notes_template.as_ref().map(|text| json!(text))),
                ("mode", Some(json!("snapshot"))),
                ("schedule", Some(json!("01:00"))),
                ("next-run", Some(json!(self.world.last_night().as_second() + 86_400))),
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
        Ok(Answer::data(rows.collect::<Vec<_>>()))
    }

    /// `/nodes/N/replication`: jobs whose guest is there.
    pub fn replication(&self) -> CallResult {
        let wanted = self.params.number("guest");
        let here = self.world.guests.iter().filter(|(id, guest)| {
            &guest.node == self.at
                && wanted.is_none_or(|wanted| wanted == i64::from(id.0))
                && self.sees_guest(**id)
        });
        let here =
            here.flat_map(|(id, guest)| self.world.jobs_of(*id).into_iter().map(move |job| (guest, job)));
        let rows = here.map(|(guest, job)| {
            let last = job.synced.map_or(0, |at| at.as_second());
            let number = job.job.rsplit('-').next().and_then(|number| number.parse::<u32>().ok());
            object([
                ("id", Some(json!(job.job))),
                ("guest", Some(json!(job.guest.0))),
                ("vmtype", Some(json!(kind_word(guest.kind)))),
                ("jobnum", Some(json!(number.unwrap_or_default()))),
                ("type", Some(json!("local"))),
                ("source", Some(json!(self.at))),
                ("target", job.target.as_ref().map(|target| json!(target))),
                ("schedule", Some(json!("*/15"))),
                ("disable", job.disabled.then(|| json!(1))),
                ("last_sync", Some(json!(last))),
                ("last_try", Some(json!(last))),
                ("next_sync", Some(json!(last + EVERY_SECS))),
                ("duration", Some(json!(2.5))),
                ("fail_count", Some(json!(job.failed))),
                ("error", job.error.as_ref().map(|error| json!(error))),
            ])
        });
        Ok(Answer::data(rows.collect::<Vec<_>>()))
    }
}
