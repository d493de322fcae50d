//! One guest's way back: its shared disks, else its replica, else its backup.

mod lost_disks;
mod restore_target;

pub use lost_disks::firmware_state_finding;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::storage_of;
use pitlane_model::recovery::{DataState, Doubt, RestoreTime, Way, WayBack, Will};
use pitlane_model::time::{Period, Time};
use pitlane_model::words::{list, size};

use super::backups::{Choice, Loss, hidden_storages};
use super::facts::Facts;
use super::ownership::BackupOwner;
use super::rates::restore_time;
use super::rooms::Rooms;
use super::{commands, ha_restarts, jobs};
use crate::placement::{Arrival, GuestNeeds, Unmet};

/// HA waits two minutes for the dead node's lock.
const BY_HA: Period = Period::mins(3);
/// To paste the commands and see the guest start.
const BY_HAND: Period = Period::mins(1);

pub struct WayFinder<'a> {
    pub will: &'a Will,
    pub loss: &'a Loss,
    /// When the fault came.
    pub at: Time,
    /// Copies that were tried in vain.
    pub failed: &'a [String],
    pub rooms: &'a Rooms<'a>,
    pub facts: &'a Facts<'a>,
}

impl WayFinder<'_> {
    /// `by_ha`: HA will start it on another node, whether or not its disks are there.
    pub fn find(&self, by_ha: bool) -> WayBack {
        let (will, lost) = (self.will, self.facts.lost_disks(self.will, self.loss));
        let of_ha = |data| WayBack::new(Way::Ha, Some(BY_HA), data);
        let unread = !self.facts.wills.contains_key(&will.guest);
        let unknown = unread.then(|| {
            format!("its configuration was never read; root finds it in {}", commands::file(will, &will.node))
        });
        match unknown.or_else(|| hidden_storages(&self.facts.cluster.privileges)) {
            Some(_) if by_ha => of_ha(DataState::Unknown),
            Some(why) => WayBack::none(why),
            None if lost.is_empty() && by_ha => {
                with_obstacles(of_ha(DataState::Whole), ha_restarts::find_obstacles(will, None, self.rooms))
            }
            None if lost.is_empty() => self.moved(),
            None => match self.replica(&lost) {
                Some(WayBack { without, data, .. }) if by_ha && without.is_empty() => {
                    let synced = will.replicas.iter().filter(|job| job.synced.is_some());
                    let replicas = synced.filter_map(|job| job.target.as_ref()).collect();
                    with_obstacles(
                        of_ha(data),
                        ha_restarts::find_obstacles(will, Some(&replicas), self.rooms),
                    )
                }
                Some(replica) => self.replica_or_restore(replica, &lost),
                None => self.move_or_restore(&lost),
            },
        }
    }

    fn moved(&self) -> WayBack {
        let storages = self.will.setup.storages();
        let mut able = self.rooms.beside(&self.loss.node);
        able.retain(|node| self.rooms.reaches_disks(self.will, node));
        let needs = self.rooms.needs(self.will, Arrival::StartByHand);
        let can_start = |node: &&&NodeName| self.rooms.obstacle_to(self.will, &needs, node).is_none();
        let is_sure = |node: &&&NodeName| self.rooms.doubts(&needs, node).is_empty();
        // Where only memory is missing, a person can make room.
        let is_fit = |node: &&&NodeName| self.rooms.unmet_on(&needs, node).is_none();
        let best = able.iter().filter(can_start).find(is_sure).or_else(|| able.iter().find(can_start));
        match best.or_else(|| able.iter().find(is_fit)).or(able.first()) {
            Some(node) => {
                self.start_on(node, &needs, WayBack::new(Way::Move, Some(BY_HAND), DataState::Whole))
            }
            None => WayBack::none(format!("no other node in service has storage {}", list(&storages))),
        }
    }

    /// For a restore.
    fn on(&self, node: &NodeName, way: WayBack) -> WayBack {
        self.start_on(node, &self.rooms.needs_after_restore(self.will), way)
    }

    fn start_on(&self, node: &NodeName, needs: &GuestNeeds, way: WayBack) -> WayBack {
        let obstacle = self.rooms.obstacle_to(self.will, needs, node);
        let found = obstacle.into_iter().chain(self.rooms.doubts(needs, node)).collect();
        with_obstacles(WayBack { target: Some(node.clone()), ..way }, found)
    }

    pub fn choice(&self) -> Choice<'_> {
        self.facts.stores().choose(
            &BackupOwner::of(self.will),
            &self.will.backups,
            self.loss,
            self.at,
            |copy| self.veto(&copy.store, &copy.backup.volume),
        )
    }

    fn veto(&self, store: &str, copy: &String) -> Option<String> {
        if self.failed.contains(copy) {
            return Some("its restore failed".to_owned());
        }
        let server = self.facts.servers.get(store)?;
        let lost = super::node_loss::loses_its_data(server, self.loss, self.facts);
        (lost || server.guest == self.will.guest)
            .then(|| format!("its server is guest {}, whose disks are lost, too", server.label()))
    }

    pub fn restore(&self) -> WayBack {
        let choice = self.choice();
        let mut way = match (choice.best, self.unlisted_store()) {
            (Some(copy), _) => {
                self.restore_from(&copy.store, Some(&copy.backup.volume), DataState::AsOf(copy.backup.at))
            }
            (None, Some(store)) => self.restore_from(store, None, DataState::Unknown),
            (None, None) => WayBack::none("no backup or replica is known that survives".to_owned()),
        };
        way.notes.splice(..0, choice.notes());
        way
    }

    /// Where its backups should be, if they cannot be listed: its job's storage, or else any shared one.
    fn unlisted_store(&self) -> Option<&String> {
        let (stores, jobs) = (self.facts.stores(), jobs::naming(self.will, self.facts));
        let job_of = |name: &String| {
            jobs.iter()
                .filter(|job| job.storage.as_ref() == Some(name))
                .map(|job| jobs::runs_on(job, &self.will.node))
                .max()
        };
        let possible = stores.stores.iter().filter(|(name, store)| {
            store.shared
                && stores.unseen(name, self.will.guest).is_some()
                && stores.risk(name, self.loss).or_else(|| self.veto(name, name)).is_none()
        });
        possible.map(|(name, _)| name).max_by_key(|name| job_of(name))
    }

    fn restore_from(&self, store: &str, volume: Option<&String>, data: DataState) -> WayBack {
        let (setup, from) = (&self.will.setup, storage_of(store));
        let Some((node, to)) = self.place_for_restore(store) else {
            return WayBack::none(format!(
                "no other node that reaches {from} has {} free on one storage",
                size(self.will.restore_bytes())
            ));
        };
        let mut way = WayBack::new(
            Way::Restore { from: from.to_owned(), volume: volume.cloned(), to: to.clone() },
            None,
            data,
        );
        set_time(&mut way, restore_time(setup.backup_bytes(), from, to, self.facts.view));
        if volume.is_none() {
            way.notes.push(format!(
                "the backups on {from} cannot be listed, so the commands take the newest one that is finished and fits the guest, and print its date"
            ));
        }
        self.add_restore_losses(&mut way, node, to);
        self.on(node, way)
    }
}

fn with_obstacles(mut way: WayBack, found: Vec<Unmet>) -> WayBack {
    for Unmet { reason, remedy, is_certain } in found {
        if is_certain {
            (way.obstacle, way.remedy) = (Some(reason), Some(remedy).filter(|remedy| !remedy.is_empty()));
        } else {
            way.notes.push(reason.clone());
            way.doubts.push(Doubt { reason, remedy });
        }
    }
    way
}

pub fn set_time(way: &mut WayBack, restore: RestoreTime) {
    way.takes = restore.at_least.map(|copying| Period::whole_minutes(copying.0.saturating_add(BY_HAND.0)));
    way.basis = Some(restore.basis);
}
