//! Chooses how one guest is recovered: from its shared disks, else from its replica, else from its backup.

mod first_choice;
mod lost_disks;
mod restore_losses;
mod restore_target;

use std::time::Duration;

pub(crate) use lost_disks::firmware_state_finding;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{
    DataState, FailedAttempt, GuestRecoveryInfo, RecoveryNeeds, RestoreMethod, RestorePlan, RestoreTestResult,
    RestoreTime, StartDoubt,
};
use pitlane_model::rules::recovery::RecoveryRules;
use pitlane_model::text::words::{format_list, format_size};
use pitlane_model::time::{Period, Time};

use super::backups::{BackupChoice, LostResources, is_job_enabled_on_node, jobs_selecting_guest, why_storages_hidden};
use super::capacity::RecoveryCapacity;
use super::facts::{RecoveryFacts, config_path};
use super::ha_restarts::find_ha_start_obstacles;
use super::rates::estimate_guest_restore_time;
use crate::rules::capacity::space_with_reserve;
use crate::rules::placement::{ArrivalMethod, GuestNeeds, UnmetRequirement};

/// The time that HA needs to restart a guest of a dead node. It includes the two minutes that HA waits for that node's
/// lock.
const HA_RESTART_TIME: Period = Period::mins(3);
/// The time that an operator needs to paste the commands and see the guest start.
const MANUAL_START_TIME: Period = Period::mins(1);
/// The time that `pitlane-restore` needs for its checks, the configuration file and the start of the guest.
const SCRIPT_START_TIME: Period = Period::secs(15);
/// Shorter recovery times are given in seconds, because rounding them to minutes would add more than a tenth.
const EXACT_TIME_MAX: Duration = Duration::from_secs(600);

pub(crate) struct RestorePlanner<'a> {
    pub recovery_info: &'a GuestRecoveryInfo,
    pub loss: &'a LostResources,
    /// When the fault occurred.
    pub at: Time,
    /// The backups and replicas that were tried and failed.
    pub failed: &'a [FailedAttempt],
    pub capacity: &'a RecoveryCapacity<'a>,
    pub facts: &'a RecoveryFacts<'a>,
}

impl RestorePlanner<'_> {
    /// The best way to recover the guest. `is_started_by_ha` means that HA will start it on another node, whether or
    /// not its disks are there.
    pub(crate) fn best_plan(&self, is_started_by_ha: bool) -> RestorePlan {
        let recovery_info = self.recovery_info;
        let lost = self.facts.lost_disks(self.recovery_info, self.loss);
        let of_ha = |data| RestorePlan::new(RestoreMethod::Ha, Some(HA_RESTART_TIME), data);

        let unread = !self.facts.guests.contains_key(&recovery_info.guest);
        let unknown = unread.then(|| {
            format!(
                "its configuration was never read; root finds it in {}",
                config_path(recovery_info, &recovery_info.node)
            )
        });

        match unknown.or_else(|| why_storages_hidden(&self.facts.cluster.privileges)) {
            Some(_) if is_started_by_ha => of_ha(DataState::Unknown),
            Some(why) => RestorePlan::unrecoverable(why),
            // An operator has reported that the start from the guest's own disks has failed.
            None if self.has_failed(RestorePlan::OWN_DISKS_ID) => self.plan_restore(),
            None if lost.is_empty() && is_started_by_ha => {
                with_obstacles(of_ha(DataState::Whole), find_ha_start_obstacles(recovery_info, None, self.capacity))
            }
            None if lost.is_empty() => self.plan_config_move(),
            None => match self.plan_replica_start(&lost) {
                // HA can start a replica only if it has every lost disk.
                Some(RestorePlan { unrecovered_disks, data, .. })
                    if is_started_by_ha && unrecovered_disks.is_empty() =>
                {
                    let synced = recovery_info.replicas.iter().filter(|job| job.synced.is_some());
                    let replicas = synced.filter_map(|job| job.target.as_ref()).collect();
                    with_obstacles(
                        of_ha(self.capacity.ha.oldest_replica_time(recovery_info).map_or(data, DataState::AsOf)),
                        find_ha_start_obstacles(recovery_info, Some(&replicas), self.capacity),
                    )
                }
                Some(replica) => self.choose_replica_or_restore(replica, &lost),
                None => self.plan_move_or_restore(&lost),
            },
        }
    }

    fn plan_config_move(&self) -> RestorePlan {
        let storages = self.recovery_info.setup.disk_storages();
        let mut able = self.capacity.other_nodes_by_free_memory(&self.loss.node);
        able.retain(|node| self.capacity.can_reach_disks(self.recovery_info, node));

        let needs = self.capacity.guest_needs(self.recovery_info, ArrivalMethod::StartByHand);
        let can_start = |node: &&&NodeName| self.capacity.start_obstacle(self.recovery_info, &needs, node).is_none();
        let is_sure = |node: &&&NodeName| self.capacity.possible_start_obstacles(&needs, node).is_empty();
        // A node that lacks only memory still counts, because an operator can free some.
        let is_fit = |node: &&&NodeName| self.capacity.unmet_requirement(&needs, node).is_none();
        let is_sound = |node: &&&NodeName| !self.capacity.has_fault(node);
        let best = able.iter().filter(is_sound).filter(can_start).find(is_sure).or_else(|| able.iter().find(can_start));

        match best.or_else(|| able.iter().find(is_fit)).or(able.first()) {
            Some(node) => self.with_target_and_start_obstacles(
                node,
                &needs,
                RestorePlan::new(RestoreMethod::Move, Some(start_time(self.facts.rules)), DataState::Whole),
            ),
            None => {
                RestorePlan::unrecoverable(format!("no other node in service has storage {}", format_list(&storages)))
            }
        }
    }

    /// Completes the plan of a restore with `node` as its target.
    fn with_restore_target(&self, node: &NodeName, backup: &RecoveryNeeds<'_>, plan: RestorePlan) -> RestorePlan {
        let guest = self.recovery_info;
        let needs = self.capacity.guest_needs_after_restore(guest, backup);
        let mut found = Vec::from_iter(self.capacity.obstacle_after_restore(guest, backup, &needs, node));
        found.extend(self.capacity.possible_start_obstacles(&needs, node));
        found.extend(self.capacity.find_unlisted_bridge_of_backup(guest, backup));
        with_obstacles(RestorePlan { target: Some(node.clone()), ..plan }, found)
    }

    fn with_target_and_start_obstacles(&self, node: &NodeName, needs: &GuestNeeds, plan: RestorePlan) -> RestorePlan {
        let obstacle = self.capacity.start_obstacle(self.recovery_info, needs, node);
        let found = obstacle.into_iter().chain(self.capacity.possible_start_obstacles(needs, node)).collect();
        with_obstacles(RestorePlan { target: Some(node.clone()), ..plan }, found)
    }

    fn has_failed(&self, source_id: &str) -> bool {
        self.failed.iter().any(|attempt| attempt.is_of_source(source_id))
    }

    pub(crate) fn choose_backup(&self) -> BackupChoice<'_> {
        self.facts.choose_guest_backup(self.recovery_info, self.loss, self.failed)
    }

    pub(crate) fn plan_restore(&self) -> RestorePlan {
        let choice = self.choose_backup();
        let mut plan = match (choice.best, self.guess_backup_storage()) {
            (Some(copy), _) => {
                self.plan_restore_from(&copy.store, Some(&copy.backup.volume), DataState::AsOf(copy.backup.at))
            }
            (None, Some(store)) => self.plan_restore_from(store, None, DataState::Unknown),
            (None, None) if choice.has_backup_with_other_identity() => RestorePlan::unrecoverable(
                "its backup may be another guest's, and is restored only after pitlane recovery choose".to_owned(),
            ),
            (None, None) => RestorePlan::unrecoverable("no backup or replica is known that survives".to_owned()),
        };
        plan.notes.splice(..0, choice.plan_notes().into_iter().chain(self.describe_failed_test(&choice)));
        plan
    }

    /// Names a failed test that the plan could not avoid: every backup has failed, or it is not known which one did.
    fn describe_failed_test(&self, choice: &BackupChoice) -> Option<String> {
        let test = self.facts.tests.newest_of(self.recovery_info)?;
        let tested = test.automatic.as_ref().and_then(|details| details.backup.as_ref());
        let is_avoided =
            tested.is_some() && choice.usable.first().is_some_and(|best| Some(&best.backup.volume) != tested);
        (test.result() == RestoreTestResult::Failed && !is_avoided)
            .then(|| format!("its last restore test, from {}, failed", tested.unwrap_or(&test.from)))
    }

    /// Guesses the storage of the guest's backups if they cannot be listed: its backup job's storage, or else any
    /// shared one.
    pub(crate) fn guess_backup_storage(&self) -> Option<&String> {
        let stores = self.facts.backup_stores();
        let jobs = jobs_selecting_guest(self.recovery_info, self.facts);
        let job_of = |name: &String| {
            jobs.iter()
                .filter(|job| job.storage.as_ref() == Some(name))
                .map(|job| is_job_enabled_on_node(job, &self.recovery_info.node))
                .max()
        };
        let possible = stores.stores.iter().filter(|(name, store)| {
            store.shared
                && stores.why_backups_unlisted(name, self.recovery_info.guest).is_some()
                && stores
                    .why_storage_is_lost_with_guest(name, self.loss)
                    .or_else(|| self.facts.why_backup_server_is_lost(name, self.recovery_info.guest, self.loss))
                    .is_none()
                && !self.has_failed(name)
        });
        possible.map(|(name, _)| name).max_by_key(|name| job_of(name))
    }

    pub(crate) fn plan_restore_from(&self, store: &str, volume: Option<&String>, data: DataState) -> RestorePlan {
        let from = storage_name_of_volume(store);
        let backup = self.recovery_info.needs_of_backup(volume.map(String::as_str));
        let fitting = self.find_target_node_and_storage(store, &backup);
        let overbooked = if fitting.is_none() { self.find_storage_to_overbook(store, &backup) } else { None };
        let Some((node, to)) = fitting.or(overbooked.map(|(node, to, _)| (node, to))) else {
            return RestorePlan::unrecoverable(format!(
                "no other node that reaches {from} has {} free on one storage",
                format_size(space_with_reserve(backup.space))
            ));
        };

        let mut plan = RestorePlan::new(
            RestoreMethod::Restore { from: from.to_owned(), volume: volume.cloned(), to: to.clone() },
            None,
            data,
        );
        set_restore_time(
            &mut plan,
            estimate_guest_restore_time(self.recovery_info, backup.copied_bytes, from, to, self.facts),
            self.facts.rules,
        );
        if volume.is_none() {
            plan.notes.push(format!(
                "the backups on {from} cannot be listed, so the commands take the newest one that is finished and fits the guest, and print its date"
            ));
        }

        self.add_restore_losses(&mut plan, node, to);
        plan.is_overbooked = overbooked.is_some();
        let mut doubts = Vec::from_iter(self.find_stopping_restore_storage(to));
        doubts.extend(overbooked.map(|(.., free)| describe_overbooking(to, backup.space, free)));
        doubts.extend(self.find_overfull_container_volume(&backup, to));
        doubts.extend(self.find_refused_guest_id());

        self.with_restore_target(node, &backup, with_obstacles(plan, doubts))
    }

    /// The guest's configuration file is set aside before a restore, so Proxmox judges its ID like a new guest's.
    fn find_refused_guest_id(&self) -> Option<UnmetRequirement> {
        let enforced = self.capacity.ha.rules?.datacenter.enforced_ids?;
        (!enforced.may_reuse(self.recovery_info.guest)).then(|| {
            UnmetRequirement::new_possible(
                "Proxmox can refuse a restore under its ID while the datacenter option next-id has enforce=1"
                    .to_owned(),
                "remove enforce=1 from next-id in /etc/pve/datacenter.cfg, at the latest before a restore".to_owned(),
            )
        })
    }

    /// A restore makes volumes of the configured size, which may have held the files only because ZFS compressed them.
    fn find_overfull_container_volume(&self, backup: &RecoveryNeeds<'_>, to: &str) -> Option<UnmetRequirement> {
        let files = backup.data_bytes?;
        let compresses = self.facts.cluster.stores.get(to)?.kind == "zfspool";
        (self.recovery_info.kind == GuestKind::Lxc && files > backup.space && !compresses).then(|| {
            let sizes = format!("{}, and its volumes only {}", format_size(files), format_size(backup.space));
            UnmetRequirement::new_possible(
                format!("its files have {sizes}, so the restore may need a larger --rootfs {to}:GIB"),
                "enlarge its volume with pct resize, and back it up".to_owned(),
            )
        })
    }

    /// Ceph can stop with the failed node. A guest that has disks there already gets a finding of its own.
    fn find_stopping_restore_storage(&self, storage: &str) -> Option<UnmetRequirement> {
        let node = &self.loss.node;
        let losses = &self.facts.losses;
        let stops = losses.ceph.get(storage)?.contains_key(node);
        (stops && losses.find_stopped_ceph_storage(self.recovery_info, node).is_none()).then(|| UnmetRequirement {
            reason: format!("it is restored to storage {storage}, which stops while {node} is off"),
            remedy: "make room on another storage, or give Ceph enough monitors and copies".to_owned(),
            is_certain: false,
            risk: None,
        })
    }
}

fn describe_overbooking(storage: &str, size: u64, free: u64) -> UnmetRequirement {
    let sizes = format!("{}, and {storage} has only {} free", format_size(size), format_size(free));
    UnmetRequirement::new_possible(
        format!(
            "its disks have {sizes}; they fit only if they hold less data than that, and otherwise fill the storage"
        ),
        format!("make room on {storage}, or be ready to paste its commands"),
    )
}

fn with_obstacles(mut plan: RestorePlan, obstacles: Vec<UnmetRequirement>) -> RestorePlan {
    for UnmetRequirement { reason, remedy, is_certain, .. } in obstacles {
        if is_certain {
            plan.obstacle = Some(reason);
            plan.remedy = Some(remedy).filter(|remedy| !remedy.is_empty());
        } else {
            plan.notes.push(reason.clone());
            plan.doubts.push(StartDoubt { reason, remedy });
        }
    }
    plan
}

/// The time of a guest's recovery apart from the restore of its disks.
pub(crate) fn start_time(rules: &RecoveryRules) -> Period {
    if rules.has_restore_key { SCRIPT_START_TIME } else { MANUAL_START_TIME }
}

/// Rounds a recovery time up. What people do by hand is known to a minute at best, and so is a long restore.
pub(crate) fn round_recovery_time(time: Duration, rules: &RecoveryRules) -> Period {
    let is_exact = rules.has_restore_key && time < EXACT_TIME_MAX;
    if is_exact { Period::secs(time.as_secs().max(1)) } else { Period::rounded_up_to_minutes(time) }
}

pub(crate) fn set_restore_time(plan: &mut RestorePlan, restore: RestoreTime, rules: &RecoveryRules) {
    plan.takes =
        restore.at_least.map(|copying| round_recovery_time(copying.0.saturating_add(start_time(rules).0), rules));
    plan.basis = Some(restore.basis);
}
