//! The findings on a guest's recovery card, each with its remedy. The texts contain no ages, so that guests with the
//! same finding can be listed together.

use pitlane_model::api::recovery::DataLoss;
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::{
    BackupMatch, DataState, FindingKind, LastBackup, RecoveryFinding, ReplicaState, RestoreMethod, RestorePlan,
    RestoreTestResult,
};
use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;

use super::data_loss::data_loss_finding;
use super::node_loss_texts::node_loss_findings;
use crate::features::recovery::plan::{
    BackupChoice, BackupFlaw, GuestBackupSchedule, OverdueBackup, RestorePlanner, backup_job_finding,
    firmware_state_finding, guessed_content_finding, jobs_selecting_guest, test_rules_if_enabled, why_storages_hidden,
};
use crate::features::recovery::restore_tests::{is_first_test_missed, is_test_overdue};
use crate::rules::replication::{awaited_run, replica_state};

pub(crate) struct CardInputs<'a> {
    /// A planner that assumes the loss of the node and of all storages that the guest uses.
    pub planner: &'a RestorePlanner<'a>,
    pub choice: &'a BackupChoice<'a>,
    pub backup: &'a LastBackup,
    pub schedule: &'a GuestBackupSchedule<'a>,
    /// The restore plan if only the node is lost.
    pub restore_plan: &'a RestorePlan,
    pub recovery_time: Option<Period>,
    pub data_loss: DataLoss,
}

fn build_finding(kind: FindingKind, text: String, remedy: impl Into<Message>) -> Option<RecoveryFinding> {
    Some(RecoveryFinding { kind, text, remedy: remedy.into() })
}

impl CardInputs<'_> {
    /// Returns all findings, the most harmful first.
    pub(crate) fn findings(&self) -> Vec<RecoveryFinding> {
        let RestorePlanner { recovery_info, loss, facts, .. } = self.planner;
        let job = backup_job_finding(
            recovery_info,
            loss,
            matches!(self.backup, LastBackup::Good { .. } | LastBackup::Doubtful { .. }),
            facts,
        );

        let mut all = vec![
            self.backup_finding(),
            self.stalled_job_finding(),
            self.disabled_job_finding(),
            self.doubtful_backup_finding(),
            self.unreadable_backup_finding(),
            self.shared_damage_finding(),
            self.restore_test_finding(),
            self.earlier_failed_test_finding(),
            self.overdue_test_finding(),
            self.never_tested_finding(),
            job,
            self.replication_finding(),
            self.excluded_disk_finding(),
            self.disk_newer_than_backup_finding().or_else(|| self.skipped_efi_disk_finding()),
        ];
        all.extend(self.choice.best.map(|copy| guessed_content_finding(recovery_info, copy, facts)));
        all.extend(node_loss_findings(recovery_info, facts));

        // If storages are hidden from the API token, it is unknown which disks are local.
        if why_storages_hidden(&facts.cluster.privileges).is_none() {
            all.extend([
                self.restore_plan_finding(),
                self.unreplicated_disk_finding(),
                self.ha_local_disk_finding(),
                self.recovery_time_finding(),
                data_loss_finding(self.data_loss, self.restore_plan),
            ]);
            all.extend(self.restore_plan.doubts.iter().map(|doubt| {
                build_finding(
                    FindingKind::MayNotStart,
                    format!("it may not start elsewhere: {}", doubt.reason),
                    &doubt.remedy,
                )
            }));
        }

        all.push(firmware_state_finding(recovery_info, self.restore_plan));
        let mut all: Vec<RecoveryFinding> = all.into_iter().flatten().collect();
        all.sort_by_key(|finding| finding.kind);
        all
    }

    fn restore_plan_finding(&self) -> Option<RecoveryFinding> {
        match &self.restore_plan.way {
            RestoreMethod::None { why } => build_finding(
                FindingKind::NoWayBack,
                format!("cannot be recovered: {why}"),
                "give it shared disks, a replica, or a backup elsewhere with room to restore it",
            ),
            _ => build_finding(
                FindingKind::CannotStart,
                format!("it cannot start elsewhere: {}", self.restore_plan.obstacle.as_ref()?),
                self.restore_plan
                    .remedy
                    .as_deref()
                    .unwrap_or("provide that on another node, or list the guest in recovery.accept"),
            ),
        }
    }

    fn stalled_job_finding(&self) -> Option<RecoveryFinding> {
        if !matches!(self.backup, LastBackup::Good { .. }) {
            return None;
        }
        let newest_on = |store: &str| self.choice.usable.iter().find(|it| it.store == store).map(|it| it.backup.at);
        let oldest = self.choice.usable.last()?.backup.at;
        let job = self.schedule.find_stalled_job(newest_on, oldest, self.planner.at)?;
        let text = format!("it has a recent backup, but none from the last planned run of job {job}");
        build_finding(FindingKind::BackupDoubtful, text, "see the job's task log")
    }

    fn disabled_job_finding(&self) -> Option<RecoveryFinding> {
        let is_good = matches!(self.backup, LastBackup::Good { .. });
        if !is_good || !self.schedule.needs_disabled_job(self.choice.newest_usable_at()?, self.planner.at) {
            return None;
        }
        let jobs = jobs_selecting_guest(self.planner.recovery_info, self.planner.facts);
        let job = jobs.into_iter().find(|job| !job.enabled)?;
        let text = format!("its newest backup is more than a week old, and backup job {} is disabled", job.id);
        build_finding(FindingKind::BackupDoubtful, text, "enable or remove that job in Datacenter, Backup")
    }

    /// A guest that cannot be recovered without a backup, or whose ID has another guest's backups, gets no allowance.
    fn is_first_backup_awaited(&self) -> bool {
        let guest = self.planner.recovery_info;
        guest.backups.is_empty()
            && guest.history.predecessor.is_none()
            && !matches!(self.restore_plan.way, RestoreMethod::None { .. })
            && guest.setup.identity.ctime.is_some_and(|at| self.schedule.is_first_run_awaited(at, self.planner.at))
    }

    fn backup_finding(&self) -> Option<RecoveryFinding> {
        let kind = FindingKind::NoGoodBackup;
        let elsewhere = "back it up to a storage outside its node and its own storage";
        match self.backup {
            // Doubtful, broken and undecryptable backups have findings of their own.
            LastBackup::Good { .. }
            | LastBackup::Doubtful { .. }
            | LastBackup::Broken { .. }
            | LastBackup::ForeignKey { .. } => None,
            LastBackup::Missing if self.is_first_backup_awaited() => build_finding(
                FindingKind::BackupDoubtful,
                "it is new and has no backup yet".to_owned(),
                "back it up now, or wait for its backup job",
            ),
            LastBackup::Missing => {
                self.foreign_backups_finding().or_else(|| build_finding(kind, "it has no backup".to_owned(), elsewhere))
            }
            LastBackup::AtRisk { found, why } => {
                build_finding(kind, format!("its only backup is on {}, and {why}", found.store), elsewhere)
            }
            LastBackup::Old { found } => {
                let newest = self.choice.newest_usable_at()?;
                let overdue = self.schedule.find_overdue(newest, self.planner.at);
                if let Some(OverdueBackup::MissedRun { job }) = overdue {
                    let text = format!("it has no good backup from the last planned run of job {job}");
                    if self.schedule.may_still_be_queued(newest, self.planner.at) {
                        return build_finding(FindingKind::BackupDoubtful, text, "see whether the job still runs");
                    }
                    return build_finding(kind, text, "see the job's task log, and back it up now");
                }
                let max = self.planner.facts.view.rules.limits.recovery.backup_max_age;
                build_finding(
                    kind,
                    format!("its newest good backup, on {}, is older than {max}", found.store),
                    "see why its backup job fails, or raise limits.backup_max_age",
                )
            }
            LastBackup::Unseen { why, unanswered: true } => build_finding(
                FindingKind::BackupsUnseen,
                format!("its backups cannot be listed: {why}"),
                pitlane_model::wait::BackupProblem::unlisted_backups_remedy(true),
            ),
            LastBackup::Unseen { why, .. } => build_finding(
                FindingKind::BackupsUnseen,
                format!("its backups cannot be listed: {why}"),
                pitlane_model::wait::BackupProblem::unlisted_backups_remedy(false),
            ),
        }
    }

    /// Explains why the backups that Proxmox shows for the guest do not count.
    fn foreign_backups_finding(&self) -> Option<RecoveryFinding> {
        self.choice.passed_over.iter().find_map(|(_, flaw)| {
            let (whose, remedy) = match flaw {
                BackupFlaw::Foreign(_) => ("another guest's", message!("back it up now")),
                BackupFlaw::OtherIdentity(_) => (
                    "another guest's, unless its name, UUID or MAC address was changed",
                    message!(
                        "back it up now; in an outage, [pitlane recovery choose GUEST] offers the earlier backups"
                    ),
                ),
                _ => return None,
            };
            build_finding(FindingKind::NoGoodBackup, format!("it has no backup: those with its ID are {whose}"), remedy)
        })
    }

    /// A successful test of an older backup does not repair a newer one.
    fn earlier_failed_test_finding(&self) -> Option<RecoveryFinding> {
        let copy = self.choice.backup_to_test_again()?;
        // `restore_test_finding` reports a failure of the newest test.
        if self.planner.facts.tests.newest_of(self.planner.recovery_info)?.result() == RestoreTestResult::Failed {
            return None;
        }
        build_finding(
            FindingKind::TrialFailed,
            format!("a recent backup on {} has failed its restore test, so an older one is used", copy.store),
            message!(
                "back it up again, or fix the cause and repeat the test: [pitlane recovery {} GUEST]",
                self.test_command()
            ),
        )
    }

    fn doubtful_backup_finding(&self) -> Option<RecoveryFinding> {
        let newer = self.choice.passed_over.iter().find_map(|(copy, flaw)| match flaw {
            BackupFlaw::Doubtful(why) => {
                Some(format!("a newer backup on {} may be another guest's: {why}", copy.store))
            }
            // The newer backup is another guest's, although this guest has an older good one. So somebody else is still
            // writing backups under this guest's ID.
            BackupFlaw::Foreign(why) | BackupFlaw::OtherIdentity(why) if self.choice.best.is_some() => {
                Some(format!("a newer backup on {} is another guest's: {why}", copy.store))
            }
            _ => None,
        });
        let own = self.choice.best.zip(self.choice.doubt.as_ref());
        let own = own.map(|(copy, why)| format!("its backup on {} may be another guest's: {why}", copy.store));
        build_finding(
            FindingKind::BackupDoubtful,
            own.or(newer)?,
            "back it up now; give each cluster its own namespace or directory",
        )
    }

    fn unreadable_backup_finding(&self) -> Option<RecoveryFinding> {
        let last_resort = self.choice.unreadable_last_resort();
        self.choice.passed_over.iter().chain(&last_resort).find_map(|(copy, flaw)| {
            let remedy = match flaw {
                BackupFlaw::Broken | BackupFlaw::RestoreFailed => {
                    "back it up again, and look at the backup server's disks"
                }
                BackupFlaw::Denied => "make the storage's user the owner of that backup group, and of its sync job",
                BackupFlaw::ForeignKey => {
                    "give the storage that key, or back it up again; keep a copy of the key outside the cluster"
                }
                _ => return None,
            };
            build_finding(
                FindingKind::BackupUnreadable,
                format!("a recent backup on {} cannot be restored: {flaw}", copy.store),
                remedy,
            )
        })
    }

    fn shared_damage_finding(&self) -> Option<RecoveryFinding> {
        let store = &self.choice.copy_sharing_damage()?.store;
        build_finding(
            FindingKind::BackupDoubtful,
            format!(
                "its backup on {store} may be damaged: an older one, with which it shares data, has failed verification"
            ),
            "verify its newest backup on the backup server now; if that fails, back it up again",
        )
    }

    fn restore_test_finding(&self) -> Option<RecoveryFinding> {
        let RestorePlanner { recovery_info, facts, .. } = self.planner;
        let guest = recovery_info.guest;
        let last = facts.tests.newest_of(recovery_info)?;
        let reason = last.reason().map(|reason| format!(": {}", reason.trim_end_matches('.'))).unwrap_or_default();

        match last.result() {
            RestoreTestResult::Answered => None,
            RestoreTestResult::BootNotSeen => build_finding(
                FindingKind::BootNotSeen,
                format!("its last restore test restored it, but did not see it boot{reason}"),
                "see docs/how-to/recovery-readiness.md#if-the-boot-is-not-seen",
            ),
            RestoreTestResult::Failed => build_finding(
                FindingKind::TrialFailed,
                format!("its last restore test, from {}, failed{reason}", last.from),
                message!(
                    "fix the cause and repeat the restore test: [pitlane recovery {} {guest}]",
                    self.test_command()
                ),
            ),
        }
    }

    fn overdue_test_finding(&self) -> Option<RecoveryFinding> {
        let RestorePlanner { recovery_info, at, facts, .. } = self.planner;
        build_finding(
            FindingKind::TestOverdue,
            is_test_overdue(recovery_info, *at, facts).then(|| "its restore test is overdue".to_owned())?,
            message!("[pitlane recovery] says why tests wait; widen the calendar or the budget in recovery.tests"),
        )
    }

    fn never_tested_finding(&self) -> Option<RecoveryFinding> {
        // Without a backup there is nothing to test, and `backup_finding` says so.
        let has_no_backup = matches!(self.backup, LastBackup::Missing);
        if has_no_backup || !is_first_test_missed(self.planner.recovery_info, self.planner.facts) {
            return None;
        }
        build_finding(
            FindingKind::NeverTested,
            "its restore test is configured, but has never run to a result".to_owned(),
            message!("the guest's page and [pitlane recovery] say why; fix that, then: [pitlane recovery test GUEST]"),
        )
    }

    /// The subcommand of `pitlane recovery` with which this site tests a backup.
    fn test_command(&self) -> &'static str {
        if test_rules_if_enabled(self.planner.facts.view.rules).is_some() { "test" } else { "trial" }
    }

    fn replication_finding(&self) -> Option<RecoveryFinding> {
        let RestorePlanner { recovery_info, at, facts, .. } = self.planner;
        let limits = &facts.view.rules.limits.recovery;
        let remedy_text = format!("see pvesr status on {}", recovery_info.node);

        recovery_info.replicas.iter().find_map(|job| {
            let (state, remedy) = match replica_state(job, &recovery_info.node, *at, facts.view) {
                ReplicaState::Current | ReplicaState::Interrupted => return None,
                ReplicaState::Disabled => (
                    "is disabled".to_owned(),
                    "enable it in Datacenter, Replication; that overwrites the guest's disks on the job's target",
                ),
                ReplicaState::Failing { .. } => ("fails".to_owned(), remedy_text.as_str()),
                ReplicaState::Never => ("has never run".to_owned(), remedy_text.as_str()),
                ReplicaState::Late if awaited_run(job, limits).is_some() => {
                    ("has missed a planned run".to_owned(), remedy_text.as_str())
                }
                ReplicaState::Late => (
                    format!("is more than {} behind", limits.replication_max_lag),
                    "let it run more often, or raise limits.replication_max_lag",
                ),
            };
            build_finding(
                FindingKind::Replication,
                format!("its replication to {} {state}", format_list(&job.target)),
                remedy,
            )
        })
    }

    fn unreplicated_disk_finding(&self) -> Option<RecoveryFinding> {
        let RestorePlanner { recovery_info, facts, .. } = self.planner;
        if recovery_info.replicas.is_empty() {
            // Nobody expects a replica of a guest without a job.
            return None;
        }
        // Ignore a disk that is excluded from both replication and backups. It holds disposable data, such as swap or a
        // cache.
        let disk =
            recovery_info.setup.disks.iter().find(|disk| {
                !disk.replicated && disk.backed_up && !facts.cluster.is_storage_shared(disk.storage_name())
            })?;
        build_finding(
            FindingKind::DiskNotReplicated,
            format!("its replica lacks {}", disk.key),
            "clear \"Skip replication\" on that disk",
        )
    }

    fn excluded_disk_finding(&self) -> Option<RecoveryFinding> {
        let recovery_info = self.planner.recovery_info;
        let disk = recovery_info.setup.disks.iter().find(|disk| !disk.backed_up)?;
        let text = match self.choice.newest_backup_with(disk, recovery_info) {
            Some(_) => format!("a backup has {}, but its next backups will lack it", disk.key),
            None => format!("its backups lack {}", disk.key),
        };
        build_finding(FindingKind::DiskNotBackedUp, text, "set \"Backup\" on that disk, if its data matters")
    }

    fn disk_newer_than_backup_finding(&self) -> Option<RecoveryFinding> {
        let recovery_info = self.planner.recovery_info;
        let copy = self.choice.best?;
        let backup = recovery_info.content_of_listed_backup(copy);

        let mut clauses = Vec::new();
        for disk in &recovery_info.setup.disks {
            match recovery_info.find_disk_in_backup(disk, &backup, DataState::AsOf(copy.backup.at)) {
                None if disk.backed_up && !backup.has_skipped_efi_disk(disk) => {
                    let relation = if backup.has_left_out(disk) { "leaves out" } else { "is older than" };
                    clauses.push(format!("its backup {relation} its disk {}", disk.key));
                }
                Some((_, BackupMatch::Changed)) => {
                    clauses.push(format!("its {} was moved, enlarged or replaced after its backup", disk.key));
                }
                None | Some(_) => {}
            }
        }

        if clauses.is_empty() {
            return None;
        }
        build_finding(FindingKind::DiskNotBackedUp, clauses.join("; "), "back it up now")
    }

    fn skipped_efi_disk_finding(&self) -> Option<RecoveryFinding> {
        let guest = self.planner.recovery_info;
        let backup = guest.content_of_listed_backup(self.choice.best?);
        let disk = guest.setup.disks.iter().find(|disk| backup.has_skipped_efi_disk(disk))?;
        build_finding(
            FindingKind::DiskNotBackedUp,
            format!("its backup lacks {}, which Proxmox backs up only if the BIOS is OVMF", disk.key),
            "remove that disk if the VM uses SeaBIOS; otherwise back it up now",
        )
    }

    fn ha_local_disk_finding(&self) -> Option<RecoveryFinding> {
        let text = (self.planner.recovery_info.ha && self.restore_plan.way != RestoreMethod::Ha)
            .then_some("HA would move it to a node that lacks its local disks")?;
        build_finding(
            FindingKind::HaOnLocalDisk,
            text.to_owned(),
            "give it shared or replicated disks, or take it out of HA",
        )
    }

    fn recovery_time_finding(&self) -> Option<RecoveryFinding> {
        if let (None, Some(basis)) = (self.restore_plan.takes, &self.restore_plan.basis) {
            let remedy = match test_rules_if_enabled(self.planner.facts.view.rules) {
                Some(_) => message!("wait for a restore test, or start one: [pitlane recovery test GUEST]"),
                None => message!("measure it: [pitlane recovery trial]"),
            };
            return build_finding(FindingKind::RateUnknown, basis.clone(), remedy);
        }
        let promised = self
            .planner
            .facts
            .rules
            .promised_recovery_time(self.planner.recovery_info)
            .filter(|promised| self.recovery_time > Some(*promised))?;
        build_finding(
            FindingKind::TooSlow,
            format!("its recovery takes longer than the promised {promised}"),
            "give it a replica or shared disks",
        )
    }
}
