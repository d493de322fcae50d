//! Checks what could be recovered if the node, or its guests' storage, were lost. A guest without a good backup
//! elsewhere causes a warning, or a refusal if the configuration requires backups.

use std::collections::BTreeMap;

use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{LastBackup, RecoverabilityCard, ReplicaState};
use pitlane_model::rules::{BackupRequired, Policy};
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{BackupProblem, BackupWait, ReplicationProblem, Wait};

use super::bound_backup_jobs::list_runs_during_work;
use super::context::{CheckContext, CheckResult};
use crate::features::recovery::guest_cards_for_verdict;
use crate::view::Reading;

/// Returns the check, and the cards that it is based on.
pub(super) fn check_recoverability(context: &CheckContext, policy: &Policy) -> (VerdictCheck, Vec<RecoverabilityCard>) {
    let cards = guest_cards_for_verdict(context.node, context.view);
    let result = cards.as_ref().map_err(Wait::clone).map(|cards| evaluate_recoverability(context, cards, policy));
    let source = context.view.seen.surveys.get(context.node).map(|survey| &survey.stores);
    let check = match source {
        Some(stores) => context.finish_check(CheckName::Recoverability, stores, result),
        None => context.finish_check(CheckName::Recoverability, &context.view.seen.pve.first, result),
    };
    (check, cards.or_assume(Vec::new(), "the check reports it"))
}

fn evaluate_recoverability(context: &CheckContext, cards: &[RecoverabilityCard], policy: &Policy) -> CheckResult {
    let good = cards.iter().filter(|card| matches!(card.backup, LastBackup::Good { .. })).count();
    let replicated = cards.iter().filter(|card| !card.replicas.is_empty()).count();
    let mut result = CheckResult::new(format!(
        "{good} of {} with a good backup elsewhere, {replicated} replicated",
        format_count(cards.len(), "guest")
    ));

    let mut lacking: BTreeMap<BackupProblem, Vec<GuestId>> = BTreeMap::new();
    let mut ill: BTreeMap<ReplicationProblem, Vec<GuestId>> = BTreeMap::new();
    let mut unseen = None;
    let mut replicas_unseen = None;
    for card in cards {
        let lack = match &card.backup {
            LastBackup::Good { .. } => None,
            LastBackup::Old { .. } => Some(BackupProblem::Old),
            LastBackup::AtRisk { .. } => Some(BackupProblem::AtRisk),
            LastBackup::Broken { .. } => Some(BackupProblem::Broken),
            LastBackup::ForeignKey { .. } => Some(BackupProblem::ForeignKey),
            LastBackup::Missing => Some(BackupProblem::Missing),
            LastBackup::Doubtful { .. } => Some(BackupProblem::Doubtful),
            LastBackup::Unseen { why, unanswered } => {
                unseen.get_or_insert((why, *unanswered));
                None
            }
        };

        if let Some(lack) = lack {
            lacking.entry(lack).or_default().push(card.guest);
        }

        replicas_unseen = replicas_unseen.or(card.replicas_unseen.as_ref());
        let problem = card.replicas.iter().find_map(|replica| match replica.state {
            ReplicaState::Current | ReplicaState::Interrupted => None,
            ReplicaState::Failing { .. } => Some(ReplicationProblem::Failing),
            ReplicaState::Late => Some(ReplicationProblem::Late),
            ReplicaState::Disabled | ReplicaState::Never => Some(ReplicationProblem::Off),
        });
        if let Some(problem) = problem {
            ill.entry(problem).or_default().push(card.guest);
        }
    }

    let required = context.view.rules.limits.recovery.required == BackupRequired::Yes;
    let mut report = |wait: Wait| if required { result.add_blocker(wait) } else { result.add_warning(wait) };
    if let Some((why, unanswered)) = unseen {
        report(Wait::Backup(BackupWait::BackupsUnseen { why: why.clone(), unanswered }));
    }
    for (lack, guests) in lacking {
        report(Wait::Backup(BackupWait::NoGoodBackup { guests, lack }));
    }

    // A replica does not count as a backup, because it copies every mistake. So problems with replication are only
    // warnings, and never block a drain.
    if let Some(why) = replicas_unseen {
        result.add_warning(BackupWait::ReplicationUnseen { why: why.clone() });
    }
    for (ill, guests) in ill {
        result.add_warning(BackupWait::ReplicationUnhealthy { guests, ill });
    }
    for run in list_runs_during_work(context, policy) {
        result.add_warning(run);
    }

    result
}
