//! Sends one notice for all cards that have turned red. A finding is reported again only if it returns more than eight
//! days after it was fixed.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::api::recovery::group_guests_by_finding;
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{CardCounts, FindingKind, GuestRecoveryInfo, ReadinessCounts, RecoveryCatalog, RedCause};
use pitlane_model::rules::AutomationMode;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words;
use pitlane_model::text::words::{capitalize_first, format_count};
use pitlane_model::time::{Time, age_at};

use super::card_cache::{CardCache, CardSummary};
use crate::features::notices::{add_journal_entry, notice_text};
use crate::features::recovery::notices::add_recovery_notice;
use crate::features::recovery::plan::{BackupOwner, BackupOwnership, RecoveryFacts};
use crate::view::DecisionView;

/// How long a finding must stay fixed before it can alert again. It is longer than a week, so that a backup or replica
/// that is late on a daily or weekly schedule alerts only once.
const REALERT_AFTER: Duration = Duration::from_secs(8 * 24 * 3600);
/// How long after a case closes the cluster still counts as disturbed. A replication job that failed while its target
/// node was down needs up to half an hour to retry.
const SETTLE_TIME: Duration = Duration::from_secs(3600);

/// Saves how many cards have each colour, and returns the cards.
pub(crate) fn record_card_counts(
    catalog: &RecoveryCatalog,
    cards: &mut CardCache,
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> Vec<CardSummary> {
    let all = cards.update_summaries(&RecoveryFacts::new(catalog, view));
    let counts = count_cards(&all, catalog.cluster.read_at);
    decision.records.extend((counts != view.state.card_counts).then(|| counts.to_write()));
    all
}

pub(crate) fn alert_on_red_cards(
    catalog: &mut RecoveryCatalog,
    all: Vec<CardSummary>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    // When telling has just become possible, forget which findings were reported. They were only written to the journal,
    // and must now be sent too.
    let can_tell = view.rules.mode != AutomationMode::Observe && !view.rules.notify.tell.is_empty();
    if can_tell && !catalog.cluster.pages {
        for recovery_info in catalog.guests.values_mut() {
            recovery_info.paged.clear();
        }
    }
    catalog.cluster.pages = can_tell;

    let is_disturbed = is_cluster_disturbed(view);
    let has_test_copy = view.state.test_ledger.active_copy().is_some();
    let open_restores = view.state.outages.iter().flat_map(|outage| outage.guests_still_down());
    let guests_down: Vec<_> = open_restores.map(|restore| restore.recovery_info.guest).collect();

    let mut turned_red = Vec::new();
    for mut card in all {
        let Some(recovery_info) = catalog.guests.get_mut(&card.guest) else { continue };
        if guests_down.contains(&recovery_info.guest) {
            continue;
        }

        // During an outage the guest's replication is disabled on purpose until its failback.
        let is_guest_disturbed = is_disturbed || view.state.is_in_outage(recovery_info.guest);
        let awaits_list = !card.red_findings.is_empty() && may_next_list_have_own_backup(recovery_info);
        card.red_findings.retain(|finding| {
            // A finding that was paged already stays, so that it does not count as fixed.
            if recovery_info.paged.contains_key(&finding.kind) {
                return true;
            }
            let may_go_away_by_itself = awaits_list
                || (is_guest_disturbed && finding.kind.depends_on_other_nodes())
                || (has_test_copy && finding.kind.depends_on_free_room());
            !may_go_away_by_itself
        });

        retain_new_findings(&mut card, recovery_info, view.now);
        if !card.red_findings.is_empty() {
            turned_red.push(card);
        }
    }

    notify_red_cards(&turned_red, view, decision);
}

pub(super) fn count_cards(all: &[CardSummary], read_at: Option<Time>) -> CardCounts {
    let count_with = |kind: FindingKind| all.iter().filter(|card| card.kinds.contains(&kind)).count();
    let mut cards = BTreeMap::new();
    let mut last_tests = BTreeMap::new();
    all.iter().for_each(|card| *cards.entry(card.colour).or_default() += 1);
    let tests = all.iter().filter_map(|card| card.last_test);
    tests.clone().for_each(|(result, _)| *last_tests.entry(result).or_default() += 1);
    let red_kinds = |card: &CardSummary| card.red_findings.iter().map(|finding| finding.kind).collect();
    let readiness = ReadinessCounts {
        over_promised_time: count_with(FindingKind::TooSlow),
        over_promised_loss: count_with(FindingKind::TooMuchDataLoss),
        last_tests,
        never_tested: all.iter().filter(|card| card.last_test.is_none()).count(),
        tests_overdue: count_with(FindingKind::TestOverdue),
        oldest_test_at: tests.map(|(_, at)| at).min(),
        red_cause: RedCause::find_most_frequent(all.iter().map(red_kinds)),
    };
    CardCounts { read_at, cards, readiness: Some(readiness) }
}

/// Whether a node is out of service or recently was. New findings that depend on other nodes are then not alerted,
/// because operators already know the cause.
fn is_cluster_disturbed(view: &DecisionView) -> bool {
    view.state.cases.iter().any(|case| case.is_holding_node())
        || view.state.past.iter().any(|case| age_at(view.now, case.closed_at) < SETTLE_TIME)
        || view.state.outages.iter().any(|outage| !outage.response.is_closed() && outage.is_cause_present())
}

/// Whether all saved backups have turned out to be another guest's, while older ones have not been looked at.
pub(super) fn may_next_list_have_own_backup(guest: &GuestRecoveryInfo) -> bool {
    let owner = BackupOwner::from_recovery_info(guest);
    let mut ownerships = guest.backups.iter().map(|copy| owner.classify_backup(&copy.backup, None));
    guest.history.has_unsaved_backups
        && !guest.descriptions.is_empty()
        && ownerships.all(|ownership| matches!(ownership, BackupOwnership::Foreign(_)))
}

/// Keeps only the findings that were not alerted yet, and records them as alerted.
fn retain_new_findings(card: &mut CardSummary, recovery_info: &mut GuestRecoveryInfo, now: Time) {
    recovery_info.red_since = if card.red_findings.is_empty() { None } else { recovery_info.red_since.or(Some(now)) };
    // `paged` maps each alerted finding to the time of its fix. The next line clears that time for those that remain.
    recovery_info.paged.retain(|_, fixed_at| age_at(now, *fixed_at.get_or_insert(now)) < REALERT_AFTER);
    card.red_findings.retain(|finding| recovery_info.paged.insert(finding.kind, None).is_none());
}

/// The most findings listed in one notice and in the journal.
const FINDINGS_MAX: usize = 20;

/// Sends one notice about the cards that turned red. `new_cards` holds them with only their new findings.
pub(crate) fn notify_red_cards(new_cards: &[CardSummary], view: &DecisionView, decision: &mut TurnDecision) {
    let grouped =
        group_guests_by_finding(new_cards.iter().map(|card| (card.guest, card.colour, card.red_findings.as_slice())));

    let mut todo = "pitlane recovery shows the recovery status of all guests.".to_owned();
    for (_, finding, guests) in grouped.iter().take(FINDINGS_MAX).cloned() {
        todo += &format!(
            "\n- {}: {}. {}.",
            capitalize_first(&words::format_guest_ids(&guests)),
            join_into_one_line(&finding.text),
            capitalize_first(&finding.remedy)
        );
        add_journal_entry(
            view,
            decision,
            RecoveryEvent::RedCard { guests, finding: join_into_one_line(&finding.text) },
        );
    }

    if let Some((_, worst, guests)) = grouped.first() {
        let risks = format_count(new_cards.len(), "new recovery risk");
        let whom = match guests.len() {
            1 => words::format_guest_ids(guests),
            count => format!("each of {count} guests"),
        };
        let title = format!("{risks}; the worst, for {whom}: {}", worst.text);
        let does = "tells you this once. Nothing is broken yet, but these guests would come back late or not at all.";
        let text = notice_text(Tell, &format!("red-cards/{}", view.now), title, does, todo);
        add_recovery_notice(text, None, true, view, decision);
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::recovery::{BackupCopy, BackupDescription};
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::features::recovery::readiness::catalog::CatalogReadPlan;
    use crate::fixture::{observed_cluster, running_vm_on, unverified_backup};
    use crate::view::LastReading;

    #[test]
    fn another_guests_backups_alert_only_when_no_older_one_is_left_to_read() {
        let id = GuestId(101);
        let volume = "pbs:backup/vm/101/1".to_owned();
        let mut guest = GuestRecoveryInfo::from_listed_guest(id, &running_vm_on("pve1"));
        guest.setup.identity.uuid = Some("own".to_owned());
        let mut description = BackupDescription::default();
        description.setup.identity.uuid = Some("other".to_owned());
        guest.descriptions.insert(volume.clone(), description);
        let backup = unverified_backup(id, 0, volume);
        guest.backups.push(BackupCopy { store: "pbs".to_owned(), backup, may_share_damage: false });
        assert!(!may_next_list_have_own_backup(&guest));
        guest.history.has_unsaved_backups = true;
        assert!(may_next_list_have_own_backup(&guest));

        let state = StoredState::default();
        let seen = observed_cluster();
        let cluster = seen.pve.first.last_known("the fixture has a cluster").expect("a cluster");
        let mut catalog = RecoveryCatalog::default();
        catalog.cluster.read_at = Some(seen.at);
        assert!(!CatalogReadPlan::new(&catalog, cluster, &state, seen.at, false).copies);
        catalog.guests.insert(id, guest.clone());
        assert!(CatalogReadPlan::has_early_reads(&catalog, &state));
        assert!(CatalogReadPlan::new(&catalog, cluster, &state, seen.at, false).copies);

        guest.setup.identity.uuid = Some("other".to_owned());
        assert!(!may_next_list_have_own_backup(&guest));
    }
}
