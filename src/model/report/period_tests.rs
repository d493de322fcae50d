//! What a period's report says of outages and failbacks, and what a case's report says has blocked it.

use super::tests::{build_report, journal_entry, test_time_at_second};
use super::*;
use crate::ids::GuestId;
use crate::journal::HoldEvent;
use crate::observed::GuestKind;
use crate::rules::ProofCheck;
use crate::wait::{GuestDownCause, GuestWait, ProofDelay, RepairWait};

fn outage_over(secs: u64, down_secs: Option<u64>, case: Option<CaseId>) -> JournalEntry {
    let outcome = GuestOutcome {
        guest: GuestId(7),
        name: "db".into(),
        way: String::new(),
        down: down_secs.map(Period::secs),
        down_since: Some(test_time_at_second(0)),
        forecast: None,
        promised: None,
        lost: String::new(),
        losses: Default::default(),
        red_since: None,
        method: None,
        data: None,
        has_no_owner: false,
    };
    JournalEntry {
        case,
        ..journal_entry(secs, RecoveryEvent::OutageOver { node: "pve2".into(), guests: vec![outcome] })
    }
}

#[test]
fn an_outage_without_a_case_counts_once() {
    let report = |ends: &[JournalEntry]| {
        let mut all = CaseReportList::new(test_time_at_second(0), test_time_at_second(9_999));
        all.add_outages_without_case(ends);
        all
    };

    let started_late = report(&[outage_over(600, None, None), outage_over(900, Some(890), None)]);
    assert_eq!((started_late.totals.outages, started_late.totals.interrupted_secs), (1, 890));
    assert!(started_late.to_string().contains("| 2026-03-01T10:15:00Z | pve2 | - | 7 (db) | outage | 890 |"));

    let taken_into_case = report(&[outage_over(600, None, None), outage_over(900, Some(890), Some(CaseId(1)))]);
    assert_eq!(taken_into_case.totals, PeriodTotals::default());
}

#[test]
fn the_restart_of_a_failback_is_an_interruption_beside_that_of_the_outage() {
    let progress = FailbackEvent::Moved { guest: GuestId(7), name: "db".into(), restart: Some(Period::secs(20)) };
    let moved = journal_entry(5_000, RecoveryEvent::Failback { node: "pve2".into(), progress });

    let summary =
        CaseSummary::from_report(&build_report(&[outage_over(300, Some(300), Some(CaseId(1))), moved], 9_999));

    let interruptions: Vec<_> = summary.interrupted.iter().map(|one| (one.secs, one.by_outage)).collect();
    assert_eq!(interruptions, [(Some(300), true), (Some(20), false)]);
    assert_eq!((summary.moved, summary.restarted), (1, 1));
}

#[test]
fn a_hung_guest_blocks_the_drain_until_it_runs() {
    let guest = GuestId(7);
    let why = GuestDownCause::Hung("io-error".into());
    let wait = GuestWait::GuestDown { guest, kind: GuestKind::Qemu, node: "pve3".into(), why }.into();
    let journal = [
        journal_entry(0, DrainEvent::DrainBegins { node: "pve2".into() }),
        journal_entry(100, DrainEvent::GuestUnhealthy { wait }),
        journal_entry(200, DrainEvent::Retried { by: "alice".into(), guests: vec![guest] }),
        journal_entry(3_700, DrainEvent::RunsAgain { guest, name: "db".into() }),
    ];

    let took: Vec<Period> = build_report(&journal, 9_999).waits.iter().map(|wait| wait.took).collect();
    assert_eq!(took, [Period::hours(1)]);
}

#[test]
fn a_failed_repair_is_blamed_on_the_check_that_failed() {
    let why = "pitlane is reading the BMC".to_owned();
    let wait = RepairWait::Unproved { check: ProofCheck::SensorsOk, why, delay: Some(ProofDelay::Starting) }.into();
    let journal = [
        journal_entry(0, CaseEvent::Waits { wait }),
        journal_entry(180, RepairEvent::ProofBroken { check: ProofCheck::AlertsClear, why: "the alert fires".into() }),
    ];

    let waits = build_report(&journal, 9_999).waits;
    assert!(waits[0].what.ends_with("the alert fires"), "{waits:?}");
}

#[test]
fn only_a_drained_node_is_out_of_service() {
    let order = journal_entry(60, HoldEvent::NooutAsked { host: "pve2".into() });
    let drain = journal_entry(10, DrainEvent::DrainBegins { node: "pve2".into() });

    assert_eq!(build_report(&[order], 100).held_for, Period::secs(0));
    assert_eq!(build_report(&[drain], 100).held_for, Period::secs(90));
}
