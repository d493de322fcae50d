//! Tests the data loss on the cards, and its totals.

use pitlane_model::api::recovery::{DataLossOutlook, GuestCard, RecoveryOutlook};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::ReplicationJob;
use pitlane_model::recovery::{CardColour, FindingKind, GuestRecoveryInfo};
use pitlane_model::seen::PortError;
use pitlane_model::time::Period;

use super::tests::{TestCluster, backed_up_guest, node_name};
use crate::features::recovery::plan::RecoveryFacts;
use crate::features::recovery::readiness::cards::guest_cards;
use crate::features::recovery::readiness::red_cards::count_cards;
use crate::fixture::{NOW, secs_after_noon};
use crate::view::DecisionView;

/// A guest with a local disk, and with backups that are this many seconds old.
fn guest_with_backups(ages: &[u64]) -> GuestRecoveryInfo {
    let mut guest = backed_up_guest(1, &node_name(1), "tank");
    let template = guest.backups.remove(0);
    for age in ages {
        let mut copy = template.clone();
        copy.backup.at = secs_after_noon(NOW - age);
        copy.backup.volume = format!("pbs:backup/vm/1/{age}");
        let description = guest.descriptions[&template.backup.volume].clone();
        guest.descriptions.insert(copy.backup.volume.clone(), description);
        guest.backups.push(copy);
    }
    guest
}

fn cluster_with(guest: GuestRecoveryInfo, promised: Period) -> TestCluster {
    let mut cluster = TestCluster::new(3, 256, 1000);
    cluster.rules.recovery.lose_at_most = Some(promised);
    cluster.add_guest(guest);
    cluster
}

fn only_card(cluster: &TestCluster) -> GuestCard {
    let view = DecisionView::new(&cluster.state, &cluster.seen, &cluster.rules);
    guest_cards(None, &RecoveryFacts::new(&cluster.catalog, &view)).remove(0)
}

#[test]
fn the_promise_is_compared_with_the_worst_case_between_two_backups() {
    const HOUR: u64 = 3600;
    for (ages, worst_hours, is_red, why) in [
        (&[HOUR, 5 * HOUR + 7][..], Some(4), false, "a few seconds of delay do not count"),
        (&[HOUR, 9 * HOUR], Some(8), true, "a fresh backup does not hide the interval"),
        (&[HOUR, 2 * HOUR, 10 * HOUR], Some(8), true, "nor does a manual one"),
        (&[HOUR, 2 * HOUR, 3 * HOUR, 20 * HOUR], Some(1), false, "older ones are pruned"),
        (&[6 * HOUR, 7 * HOUR], Some(6), true, "the job has stopped"),
        (&[HOUR], None, false, "one backup shows no interval"),
        (&[5 * HOUR], None, true, "but its age counts"),
    ] {
        let card = only_card(&cluster_with(guest_with_backups(ages), Period::hours(4)));
        assert_eq!(card.data_loss.now, Some(Period::secs(ages[0])), "{why}");
        assert_eq!(card.data_loss.worst, worst_hours.map(Period::hours), "{why}");
        assert_eq!(card.has_finding(FindingKind::TooMuchDataLoss), is_red, "{why}");
        assert_eq!(card.colour == CardColour::Red, is_red, "{why}");
    }
}

#[test]
fn a_promise_is_neither_kept_nor_broken_while_the_backups_cannot_be_listed() {
    for (age_hours, listed_outlook) in [(1, DataLossOutlook::AsPromised), (5, DataLossOutlook::TooMuch)] {
        let mut cluster = cluster_with(guest_with_backups(&[age_hours * 3600]), Period::hours(4));
        cluster.rules.recovery.back_within = Some(Period::hours(4));
        let card = only_card(&cluster);
        assert_eq!((card.recovery_outlook(), card.data_loss_outlook()), (RecoveryOutlook::AsPromised, listed_outlook));

        let store = cluster.catalog.cluster.stores.get_mut("pbs").expect("the backup storage");
        store.backups = PortError::Unreachable("no route".into()).into();
        let card = only_card(&cluster);
        assert_eq!(
            (card.recovery_outlook(), card.data_loss_outlook(), card.colour),
            (RecoveryOutlook::Unknown, DataLossOutlook::Unknown, CardColour::Yellow)
        );
    }
}

#[test]
fn a_broken_backup_does_not_shorten_the_interval() {
    let mut guest = guest_with_backups(&[3600, 7200, 10_800]);
    guest.backups[1].backup.verified = Some(false);
    assert_eq!(only_card(&cluster_with(guest, Period::hours(4))).data_loss.worst, Some(Period::hours(2)));
}

#[test]
fn a_replica_loses_up_to_its_interval_and_shared_disks_lose_nothing() {
    let mut guest = guest_with_backups(&[3600, 9 * 3600]);
    guest.replicas.push(ReplicationJob {
        job: "1-0".to_owned(),
        guest: GuestId(1),
        target: Some(node_name(2)),
        disabled: false,
        synced: Some(secs_after_noon(NOW - 120)),
        failed: 0,
        error: None,
        interval: Some(Period::mins(15)),
        runs: Default::default(),
    });
    let card = only_card(&cluster_with(guest, Period::mins(10)));
    assert_eq!((card.data_loss.now, card.data_loss.worst), (Some(Period::mins(2)), Some(Period::mins(15))));
    assert_eq!(card.findings[0].remedy, "replicate it more often, or give it shared disks");

    let shared = only_card(&cluster_with(backed_up_guest(1, &node_name(1), "ceph"), Period::default()));
    assert_eq!((shared.data_loss.at_most(), shared.colour), (Some(Period::default()), CardColour::Green));
}

#[test]
fn a_customers_promise_replaces_the_general_one_and_an_accepted_guest_is_still_counted() {
    let owner = Some("acme".parse().expect("a customer"));
    let mut cluster = cluster_with(GuestRecoveryInfo { owner, ..guest_with_backups(&[7200]) }, Period::hours(4));
    cluster.rules.recovery.promised_loss.insert("ACME".to_owned(), Period::hours(1));
    cluster.rules.recovery.guests_with_accepted_loss.insert(GuestId(1));
    let card = only_card(&cluster);
    assert_eq!((card.data_loss.promised, card.colour), (Some(Period::hours(1)), CardColour::Yellow));
    let counts = count_cards(&cluster.update_cache_and_assert_correct(""), None).readiness.expect("counted");
    assert_eq!((counts.over_promised_loss, counts.over_promised_time, counts.never_tested), (1, 0, 1));
}
