//! Chooses how one guest is recovered: from its shared disks, else from its replica, else from its backup.

mod first_choice;
mod lost_disks;
mod restore_target;

pub(crate) use lost_disks::firmware_state_finding;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::storage_of;
use pitlane_model::recovery::{DataState, GuestRecoveryInfo, RestoreMethod, RestorePlan, RestoreTime, StartDoubt};
use pitlane_model::text::words::{format_list, format_size};
use pitlane_model::time::{Period, Time};

use super::backups::{BackupChoice, LostResources, why_storages_hidden};
use super::capacity::RecoveryCapacity;
use super::facts::RecoveryFacts;
use super::ownership::BackupOwner;
use super::rates::estimate_restore_time;
use super::{backup_jobs, commands, ha_restarts};
use crate::placement::{ArrivalMethod, GuestNeeds, UnmetRequirement};

/// HA waits two minutes for the dead node's lock.
const HA_RESTART_TIME: Period = Period::mins(3);
/// The time that an operator needs to paste the commands and see the guest start.
const MANUAL_START_TIME: Period = Period::mins(1);

pub(crate) struct RestorePlanner<'a> {
    pub will: &'a GuestRecoveryInfo,
    pub loss: &'a LostResources,
    /// When the fault occurred.
    pub at: Time,
    /// The backups and replicas that were tried and failed.
    pub failed: &'a [String],
    pub capacity: &'a RecoveryCapacity<'a>,
    pub facts: &'a RecoveryFacts<'a>,
}

impl RestorePlanner<'_> {
    /// `by_ha` means that HA will start the guest on another node, whether or not its disks are there.
    pub(crate) fn best_plan(&self, by_ha: bool) -> RestorePlan {
        let (recovery_info, lost) = (self.will, self.facts.lost_disks(self.will, self.loss));
        let of_ha = |data| RestorePlan::new(RestoreMethod::Ha, Some(HA_RESTART_TIME), data);
        let unread = !self.facts.guests.contains_key(&recovery_info.guest);
        let unknown = unread.then(|| {
            format!(
                "its configuration was never read; root finds it in {}",
                commands::config_path(recovery_info, &recovery_info.node)
            )
        });
        match unknown.or_else(|| why_storages_hidden(&self.facts.cluster.privileges)) {
            Some(_) if by_ha => of_ha(DataState::Unknown),
            Some(why) => RestorePlan::unrecoverable(why),
            None if lost.is_empty() && by_ha => {
                with_obstacles(of_ha(DataState::Whole), ha_restarts::find_obstacles(recovery_info, None, self.capacity))
            }
            None if lost.is_empty() => self.plan_config_move(),
            None => match self.plan_replica_start(&lost) {
                Some(RestorePlan { without, data, .. }) if by_ha && without.is_empty() => {
                    let synced = recovery_info.replicas.iter().filter(|job| job.synced.is_some());
                    let replicas = synced.filter_map(|job| job.target.as_ref()).collect();
                    with_obstacles(
                        of_ha(data),
                        ha_restarts::find_obstacles(recovery_info, Some(&replicas), self.capacity),
                    )
                }
                Some(replica) => self.choose_replica_or_restore(replica, &lost),
                None => self.plan_move_or_restore(&lost),
            },
        }
    }

    fn plan_config_move(&self) -> RestorePlan {
        let storages = self.will.setup.disk_storages();
        let mut able = self.capacity.other_nodes_by_free_memory(&self.loss.node);
        able.retain(|node| self.capacity.can_reach_disks(self.will, node));
        let needs = self.capacity.guest_needs(self.will, ArrivalMethod::StartByHand);
        let can_start = |node: &&&NodeName| self.capacity.start_obstacle(self.will, &needs, node).is_none();
        let is_sure = |node: &&&NodeName| self.capacity.start_doubts(&needs, node).is_empty();
        // A node that lacks only memory still counts, because an operator can free some.
        let is_fit = |node: &&&NodeName| self.capacity.unmet_requirement(&needs, node).is_none();
        let best = able.iter().filter(can_start).find(is_sure).or_else(|| able.iter().find(can_start));
        match best.or_else(|| able.iter().find(is_fit)).or(able.first()) {
            Some(node) => self.with_start_target(
                node,
                &needs,
                RestorePlan::new(RestoreMethod::Move, Some(MANUAL_START_TIME), DataState::Whole),
            ),
            None => {
                RestorePlan::unrecoverable(format!("no other node in service has storage {}", format_list(&storages)))
            }
        }
    }

    /// Completes the plan of a restore with `node` as its target.
    fn with_restore_target(&self, node: &NodeName, way: RestorePlan) -> RestorePlan {
        self.with_start_target(node, &self.capacity.guest_needs_after_restore(self.will), way)
    }

    fn with_start_target(&self, node: &NodeName, needs: &GuestNeeds, way: RestorePlan) -> RestorePlan {
        let obstacle = self.capacity.start_obstacle(self.will, needs, node);
        let found = obstacle.into_iter().chain(self.capacity.start_doubts(needs, node)).collect();
        with_obstacles(RestorePlan { target: Some(node.clone()), ..way }, found)
    }

    pub(crate) fn choose_backup(&self) -> BackupChoice<'_> {
        self.facts.backup_stores().choose_backup(
            &BackupOwner::from_recovery_info(self.will),
            &self.will.backups,
            self.loss,
            self.at,
            |copy| self.reason_to_reject(&copy.store, &copy.backup.volume),
        )
    }

    fn reason_to_reject(&self, store: &str, copy: &String) -> Option<String> {
        if self.failed.contains(copy) {
            return Some("its restore failed".to_owned());
        }
        let server = self.facts.servers.get(store)?;
        let lost = super::node_loss::is_server_data_lost(server, self.loss, self.facts);
        (lost || server.guest == self.will.guest)
            .then(|| format!("its server is guest {}, whose disks are lost, too", server.id_and_name()))
    }

    pub(crate) fn plan_restore(&self) -> RestorePlan {
        let choice = self.choose_backup();
        let mut way = match (choice.best, self.guess_backup_storage()) {
            (Some(copy), _) => {
                self.plan_restore_from(&copy.store, Some(&copy.backup.volume), DataState::AsOf(copy.backup.at))
            }
            (None, Some(store)) => self.plan_restore_from(store, None, DataState::Unknown),
            (None, None) => RestorePlan::unrecoverable("no backup or replica is known that survives".to_owned()),
        };
        way.notes.splice(..0, choice.plan_notes());
        way
    }

    /// Guesses the storage of the guest's backups if they cannot be listed: its backup job's storage, or else any
    /// shared one.
    fn guess_backup_storage(&self) -> Option<&String> {
        let (stores, jobs) = (self.facts.backup_stores(), backup_jobs::jobs_selecting_guest(self.will, self.facts));
        let job_of = |name: &String| {
            jobs.iter()
                .filter(|job| job.storage.as_ref() == Some(name))
                .map(|job| backup_jobs::is_enabled_on(job, &self.will.node))
                .max()
        };
        let possible = stores.stores.iter().filter(|(name, store)| {
            store.shared
                && stores.why_unlisted(name, self.will.guest).is_some()
                && stores.shared_fate_reason(name, self.loss).or_else(|| self.reason_to_reject(name, name)).is_none()
        });
        possible.map(|(name, _)| name).max_by_key(|name| job_of(name))
    }

    fn plan_restore_from(&self, store: &str, volume: Option<&String>, data: DataState) -> RestorePlan {
        let (setup, from) = (&self.will.setup, storage_of(store));
        let Some((node, to)) = self.find_restore_target(store) else {
            return RestorePlan::unrecoverable(format!(
                "no other node that reaches {from} has {} free on one storage",
                format_size(self.will.restore_bytes())
            ));
        };
        let mut way = RestorePlan::new(
            RestoreMethod::Restore { from: from.to_owned(), volume: volume.cloned(), to: to.clone() },
            None,
            data,
        );
        set_restore_time(&mut way, estimate_restore_time(setup.backup_bytes(), from, to, self.facts.view));
        if volume.is_none() {
            way.notes.push(format!(
                "the backups on {from} cannot be listed, so the commands take the newest one that is finished and fits the guest, and print its date"
            ));
        }
        self.add_restore_losses(&mut way, node, to);
        self.with_restore_target(node, way)
    }
}

fn with_obstacles(mut way: RestorePlan, found: Vec<UnmetRequirement>) -> RestorePlan {
    for UnmetRequirement { reason, remedy, is_certain } in found {
        if is_certain {
            (way.obstacle, way.remedy) = (Some(reason), Some(remedy).filter(|remedy| !remedy.is_empty()));
        } else {
            way.notes.push(reason.clone());
            way.doubts.push(StartDoubt { reason, remedy });
        }
    }
    way
}

pub(crate) fn set_restore_time(way: &mut RestorePlan, restore: RestoreTime) {
    way.takes =
        restore.at_least.map(|copying| Period::rounded_up_to_minutes(copying.0.saturating_add(MANUAL_START_TIME.0)));
    way.basis = Some(restore.basis);
}
