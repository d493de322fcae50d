//! Script commands about guests' backups, usable in the setup or as events.
//!
//! - `backed-up 101 5h [on nas] [notes TEXT] [gib 500] [unfinished] [unverified]`: adds a backup of that age. The
//!   nightly job then skips the guest.
//! - `verified 101 29h failed`; also `ok`: the server verifies the newest backup that has at least that age.
//! - `pruned 101`: deletes all its backups.
//! - `made 101 1h`: sets the age of its `ctime`.
//! - `replaced 101 by NAME [clone]`: another guest takes its ID, and the old backups stay.
//! - `destroyed 101`: removes the guest; `restored 101` brings the same guest back.
//! - `renamed 101 NAME`
//! - `notes-template TEXT`
//! - `slow-list pbs`: listing this storage takes longer than a poll may.

use pitlane_model::time::{Period, Time};
use pitlane_sim::SimCluster;
use pitlane_sim::world::GIB;
use pitlane_sim::world::backups::SimBackup;

use crate::guest_change_commands::change_guest_at;
use crate::recovery::parse_guest_id;
use crate::setup::parse_number;

pub(crate) fn apply_backup_command(world: &mut SimCluster, words: &[&str]) -> Result<(), String> {
    match words {
        ["backed-up", guest, aged, details @ ..] => {
            let backup =
                with_backup_details(SimBackup { at: time_ago(world, aged)?, ..world.nightly_backup() }, details)?;
            world.backups.custom_backups.entry(parse_guest_id(guest)?).or_default().push(backup);
        }
        ["verified", guest, aged, state @ ("ok" | "failed")] => {
            let newest = time_ago(world, aged)?;
            let backups = world.backups.custom_backups.get_mut(&parse_guest_id(guest)?).ok_or("no such backups")?;
            let backup = backups.iter_mut().filter(|backup| backup.at <= newest).max_by_key(|backup| backup.at);
            let backup = backup.ok_or("no backup is so old")?;
            backup.verified = Some(*state == "ok");
            backup.verified_at = Some(world.now);
        }
        ["pruned", guest] => drop(world.backups.custom_backups.insert(parse_guest_id(guest)?, Vec::new())),
        ["made", guest, aged] => {
            let ctime = Some(time_ago(world, aged)?);
            world.backups.origins.entry(parse_guest_id(guest)?).or_default().ctime = ctime;
        }
        ["replaced", guest, "by", name, how @ ..] => {
            let guest = parse_guest_id(guest)?;
            world.preserve_backup_content(guest, world.now);
            let mut row = world.parked.remove(&guest).or(world.guests.remove(&guest)).ok_or("no such guest")?;
            row.name = (*name).to_owned();
            row.started = Some(world.now);
            world.guests.insert(guest, row);
            world.give_id_to_new_guest(guest, how.is_empty().then_some(world.now));
        }
        ["changed", guest, rest @ ..] => {
            let (at, change) = match rest {
                [aged, "ago", change @ ..] => (time_ago(world, aged)?, change),
                _ => (world.now, rest),
            };
            change_guest_at(world, parse_guest_id(guest)?, at, change)?;
        }
        ["destroyed", guest] => world.parked.extend(world.guests.remove_entry(&parse_guest_id(guest)?)),
        ["restored", guest] => world.guests.extend(world.parked.remove_entry(&parse_guest_id(guest)?)),
        ["renamed", guest, name] => {
            world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?.name = (*name).to_owned()
        }
        ["notes-template", text] => world.backups.notes_template = Some((*text).to_owned()),
        ["slow-list", storage] => drop(world.backups.slow.insert((*storage).to_owned())),
        _ => return Err("no such thing in a world".to_owned()),
    }
    Ok(())
}

fn with_backup_details(backup: SimBackup, details: &[&str]) -> Result<SimBackup, String> {
    match details {
        [] => Ok(backup),
        ["on", store, rest @ ..] => with_backup_details(SimBackup { store: (*store).to_owned(), ..backup }, rest),
        ["notes", text, rest @ ..] => {
            with_backup_details(SimBackup { notes: Some((*text).to_owned()), ..backup }, rest)
        }
        ["gib", gib, rest @ ..] => {
            with_backup_details(SimBackup { bytes: Some(parse_number(gib)? * GIB), ..backup }, rest)
        }
        ["unfinished", rest @ ..] => with_backup_details(SimBackup { bytes: Some(1), verified: None, ..backup }, rest),
        ["unverified", rest @ ..] => with_backup_details(SimBackup { verified: None, ..backup }, rest),
        [word, ..] => Err(format!("{word} is no property of a backup")),
    }
}

fn time_ago(world: &SimCluster, span: &str) -> Result<Time, String> {
    let span: Period = span.parse().map_err(|why| format!("{why}"))?;
    world.now.checked_sub(span.0).map_err(|why| why.to_string())
}
