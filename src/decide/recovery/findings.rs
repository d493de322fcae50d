//! What is wrong with one card, and what to do. The texts name no ages, so that guests with the same finding can be listed together.

use pitlane_model::recovery::{
    DataState, Finding, FindingKind as Kind, LastBackup, ReplicaState, Way, WayBack,
};
use pitlane_model::time::Period;
use pitlane_model::words::list;

use super::backups::{Choice, Flaw, hidden_storages};
use super::ways::WayFinder;
use super::{jobs, verdict};

pub struct Subject<'a> {
    /// For the loss of the node and of all storages under the guest.
    pub finder: &'a WayFinder<'a>,
    pub choice: &'a Choice<'a>,
    pub backup: &'a LastBackup,
    /// After the loss of the node alone.
    pub way: &'a WayBack,
    pub back_in: Option<Period>,
}

fn finding(kind: Kind, text: String, remedy: &str) -> Option<Finding> {
    Some(Finding { kind, text, remedy: remedy.to_owned() })
}

impl Subject<'_> {
    /// The most harmful first.
    pub fn findings(&self) -> Vec<Finding> {
        let WayFinder { will, loss, facts, .. } = self.finder;
        let job = jobs::finding(
            will,
            loss,
            matches!(self.backup, LastBackup::Good { .. } | LastBackup::Doubtful { .. }),
            facts,
        );
        let mut all = vec![
            self.backup(),
            self.doubtful(),
            self.unreadable(),
            self.trial(),
            job,
            self.replication(),
            self.not_backed_up(),
            self.newer_than_backup(),
        ];
        all.extend(super::node_loss_texts::findings(will, facts));
        // Without the storages it is not known which disks are local.
        if hidden_storages(&facts.cluster.privileges).is_none() {
            all.extend([self.way(), self.not_replicated(), self.ha(), self.time()]);
            all.extend(self.way.doubts.iter().map(|doubt| {
                finding(
                    Kind::MayNotStart,
                    format!("it may not start elsewhere: {}", doubt.reason),
                    &doubt.remedy,
                )
            }));
        }
        all.push(super::ways::firmware_state_finding(will, self.way));
        let mut all: Vec<Finding> = all.into_iter().flatten().collect();
        all.sort_by_key(|finding| finding.kind);
        all
    }

    fn way(&self) -> Option<Finding> {
        match &self.way.way {
            Way::None { why } => finding(
                Kind::NoWayBack,
                format!("no way back: {why}"),
                "give it shared disks, a replica, or a backup elsewhere with room to restore it",
            ),
            _ => finding(
                Kind::CannotStart,
                format!("it cannot start elsewhere: {}", self.way.obstacle.as_ref()?),
                self.way
                    .remedy
                    .as_deref()
                    .unwrap_or("provide that on another node, or list the guest in recovery.accept"),
            ),
        }
    }

    fn backup(&self) -> Option<Finding> {
        let (kind, elsewhere) =
            (Kind::NoGoodBackup, "back it up to a storage outside its node and its own storage");
        match self.backup {
            LastBackup::Good { .. }
            | LastBackup::Doubtful { .. }
            | LastBackup::Broken { .. }
            | LastBackup::ForeignKey { .. } => None,
            LastBackup::Missing => finding(kind, "it has no backup".to_owned(), elsewhere),
            LastBackup::AtRisk { found, why } => {
                finding(kind, format!("its only backup is on {}, and {why}", found.store), elsewhere)
            }
            LastBackup::Old { found } => {
                let max = self.finder.facts.view.rules.limits.recovery.backup_max_age;
                finding(
                    kind,
                    format!("its newest good backup, on {}, is older than {max}", found.store),
                    "see why its backup job fails, or raise limits.backup_max_age",
                )
            }
            LastBackup::Unseen { why, unanswered: true } => finding(
                Kind::BackupsUnseen,
                format!("its backups are not observable: {why}"),
                pitlane_model::wait::BackupLack::unseen_remedy(true),
            ),
            LastBackup::Unseen { why, .. } => finding(
                Kind::BackupsUnseen,
                format!("its backups are not observable: {why}"),
                "look at them by hand; docs/ACCESS.md names the rights that let pitlane list them",
            ),
        }
    }

    fn doubtful(&self) -> Option<Finding> {
        let newer = self.choice.passed_over.iter().find_map(|(copy, flaw)| match flaw {
            Flaw::Doubtful(why) => {
                Some(format!("a newer backup on {} may be another guest's: {why}", copy.store))
            }
            // With a good backup of its own before it, somebody else still writes under its ID.
            Flaw::Foreign(why) if self.choice.best.is_some() => {
                Some(format!("a newer backup on {} is another guest's: {why}", copy.store))
            }
            _ => None,
        });
        let own = self.choice.best.zip(self.choice.doubt.as_ref());
        let own =
            own.map(|(copy, why)| format!("its backup on {} may be another guest's: {why}", copy.store));
        finding(
            Kind::BackupDoubtful,
            own.or(newer)?,
            "back it up now; give each cluster its own namespace or directory",
        )
    }

    fn unreadable(&self) -> Option<Finding> {
        self.choice.passed_over.iter().find_map(|(copy, flaw)| {
            let remedy = match flaw {
                Flaw::Broken => "back it up again, and look at the backup server's disks",
                Flaw::ForeignKey => "give the storage that key, or back it up again; keep a copy of the key outside the cluster",
                _ => return None,
            };
            finding(Kind::BackupUnreadable, format!("a recent backup on {} cannot be restored: {flaw}", copy.store), remedy)
        })
    }

    fn trial(&self) -> Option<Finding> {
        let (guest, trials) = (self.finder.will.guest, &self.finder.facts.view.state.trials);
        let last = trials
            .iter()
            .filter(|trial| trial.guest == guest)
            .max_by_key(|trial| trial.at)
            .filter(|last| last.took.is_none())?;
        finding(
            Kind::TrialFailed,
            format!("its last trial restore, from {}, failed", last.from),
            &format!("mend the cause and try again: pitlane recovery trial {guest}"),
        )
    }

    fn replication(&self) -> Option<Finding> {
        let WayFinder { will, at, facts, .. } = self.finder;
        let limits = &facts.view.rules.limits.recovery;
        let look = format!("see pvesr status on {}", will.node);
        will.replicas.iter().find_map(|job| {
            let (state, remedy) = match verdict::replica(job, *at, limits).state {
                ReplicaState::Current => return None,
                ReplicaState::Disabled => ("is switched off".to_owned(), "switch it on in Datacenter, Replication; that overwrites the guest's disks on the job's target"),
                ReplicaState::Failing { .. } => ("fails".to_owned(), look.as_str()),
                ReplicaState::Never => ("has never run".to_owned(), look.as_str()),
                ReplicaState::Late => (format!("is more than {} behind", limits.replication_max_lag), "let it run more often, or raise limits.replication_max_lag"),
            };
            finding(Kind::Replication, format!("its replication to {} {state}", list(&job.target)), remedy)
        })
    }

    fn not_replicated(&self) -> Option<Finding> {
        let WayFinder { will, facts, .. } = self.finder;
        will.replicas.first()?;
        // A disk that is in no backup either is meant to be lost: swap, a cache.
        let disk =
            will.setup.disks.iter().find(|disk| {
                !disk.replicated && disk.backed_up && !facts.cluster.is_shared(disk.storage())
            })?;
        finding(
            Kind::DiskNotReplicated,
            format!("its replica lacks {}", disk.key),
            "clear \"Skip replication\" on that disk",
        )
    }

    fn not_backed_up(&self) -> Option<Finding> {
        let disk = self.finder.will.setup.disks.iter().find(|disk| !disk.backed_up)?;
        finding(
            Kind::DiskNotBackedUp,
            format!("its backups lack {}", disk.key),
            "set \"Backup\" on that disk, if its data matters",
        )
    }

    fn newer_than_backup(&self) -> Option<Finding> {
        let (will, data) = (self.finder.will, DataState::AsOf(self.choice.best?.backup.at));
        let disk = will.setup.disks.iter().find(|disk| disk.backed_up && !will.is_in_backup(disk, data))?;
        finding(
            Kind::DiskNotBackedUp,
            format!("its backup is older than its disk {}", disk.key),
            "back it up now",
        )
    }

    fn ha(&self) -> Option<Finding> {
        let text = (self.finder.will.ha && self.way.way != Way::Ha)
            .then_some("HA would move it to a node that lacks its local disks")?;
        finding(
            Kind::HaOnLocalDisk,
            text.to_owned(),
            "give it shared or replicated disks, or take it out of HA",
        )
    }

    fn time(&self) -> Option<Finding> {
        if let (None, Some(basis)) = (self.way.takes, &self.way.basis) {
            return finding(Kind::RateUnknown, basis.clone(), "measure it: pitlane recovery trial");
        }
        let promised = self
            .finder
            .facts
            .rules
            .promise(self.finder.will)
            .filter(|promised| self.back_in > Some(*promised))?;
        finding(
            Kind::TooSlow,
            format!("it needs longer than the promised {promised}"),
            "give it a replica or shared disks",
        )
    }
}
