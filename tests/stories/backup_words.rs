//! Whose backups there are. In the setting, or as events.
//!
//! ```text
//! backed-up 101 5h [on nas] [notes TEXT] [gib 500] [unfinished] [unverified]   so long ago; the nightly job leaves it out
//! pruned 101                                    all its backups are deleted
//! made 101 1h                                   its ctime is so long ago
//! replaced 101 by NAME [clone]                  destroyed, and another guest has its ID; the old backups stay
//! destroyed 101                                 `restored 101` brings the same guest back
//! renamed 101 NAME
//! notes-template TEXT
//! slow-list pbs                                 it takes longer than a look may
//! ```

use pitlane::model::time::{Period, Time};
use pitlane::sim::World;
use pitlane::sim::world::GIB;
use pitlane::sim::world::backups::StoredBackup;

use crate::stories::recovery::id;
use crate::stories::setting::number;

pub fn in_world(world: &mut World, words: &[&str]) -> Result<(), String> {
    match words {
        ["backed-up", guest, aged, details @ ..] => {
            let backup = stored(StoredBackup { at: ago(world, aged)?, ..world.nightly_backup() }, details)?;
            world.backups.odd.entry(id(guest)?).or_default().push(backup);
        }
        ["pruned", guest] => drop(world.backups.odd.insert(id(guest)?, Vec::new())),
        ["made", guest, aged] => {
            let ctime = Some(ago(world, aged)?);
            world.backups.origins.entry(id(guest)?).or_default().ctime = ctime;
        }
        ["replaced", guest, "by", name, how @ ..] => {
            let guest = id(guest)?;
            let mut row =
                world.parked.remove(&guest).or(world.guests.remove(&guest)).ok_or("no such guest")?;
            (row.name, row.started) = ((*name).to_owned(), Some(world.now));
            world.guests.insert(guest, row);
            let origin = world.backups.origins.entry(guest).or_default();
            origin.predecessors += 1;
            origin.ctime = how.is_empty().then_some(world.now);
        }
        ["destroyed", guest] => world.parked.extend(world.guests.remove_entry(&id(guest)?)),
        ["restored", guest] => world.guests.extend(world.parked.remove_entry(&id(guest)?)),
        ["renamed", guest, name] => {
            world.guests.get_mut(&id(guest)?).ok_or("no such guest")?.name = (*name).to_owned()
        }
        ["notes-template", text] => world.backups.notes_template = Some((*text).to_owned()),
        ["slow-list", storage] => drop(world.backups.slow.insert((*storage).to_owned())),
        _ => return Err("no such thing in a world".to_owned()),
    }
    Ok(())
}

fn stored(backup: StoredBackup, details: &[&str]) -> Result<StoredBackup, String> {
    match details {
        [] => Ok(backup),
        ["on", store, rest @ ..] => stored(StoredBackup { store: (*store).to_owned(), ..backup }, rest),
        ["notes", text, rest @ ..] => {
            stored(StoredBackup { notes: Some((*text).to_owned()), ..backup }, rest)
        }
        ["gib", gib, rest @ ..] => stored(StoredBackup { bytes: Some(number(gib)? * GIB), ..backup }, rest),
        ["unfinished", rest @ ..] => stored(StoredBackup { bytes: Some(1), verified: None, ..backup }, rest),
        ["unverified", rest @ ..] => stored(StoredBackup { verified: None, ..backup }, rest),
        [word, ..] => Err(format!("{word} is no property of a backup")),
    }
}

fn ago(world: &World, span: &str) -> Result<Time, String> {
    let span: Period = span.parse().map_err(|why| format!("{why}"))?;
    world.now.checked_sub(span.0).map_err(|why| why.to_string())
}
