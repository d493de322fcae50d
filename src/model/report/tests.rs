use std::time::Duration;

use super::promises::compare_promised_with_actual_duration;
use super::*;
use crate::case::CaseEnding;
use crate::fault::FaultKey;
use crate::guest_watch::{ObservedMove, SignOfLife};
use crate::ids::{GuestId, Person};
use crate::journal::{CaseEvent, DrainEvent, HoldEvent, JournalEvent, PersonEvent, RepairEvent, ReturnEvent};
use crate::observed::GuestKind;
use crate::plan::MoveMethod;
use crate::rules::ProofCheck;
use crate::time::time_after;
use crate::wait::{CheckWait, ClusterWait, DrainWait, GuestWait, HaWait, Wait};

pub(super) fn test_time_at_second(secs: u64) -> Time {
    time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
}

pub(super) fn journal_entry(secs: u64, event: impl Into<JournalEvent>) -> JournalEntry {
    JournalEntry { at: test_time_at_second(secs), case: Some(CaseId(1)), what: event.into() }
}

pub(super) fn build_report(entries: &[JournalEntry], now_secs: u64) -> CaseReport {
    CaseReport::new(CaseId(1), "pve2".into(), entries, Vec::new(), test_time_at_second(now_secs))
}

fn test_person() -> Person {
    Person::from("alice")
}

fn verdict_wait_event(reasons: Vec<Wait>) -> JournalEvent {
    CaseEvent::Waits { wait: CheckWait::verdict(reasons).into() }.into()
}

fn simple_case_journal() -> Vec<JournalEntry> {
    let votes = Wait::Cluster(ClusterWait::QuorumAtRisk { votes_left: 1, votes_total: 3 });
    vec![
        journal_entry(0, CaseEvent::PersonOpened { node: "pve2".into(), by: test_person(), reason: "fan".into() }),
        journal_entry(10, verdict_wait_event(vec![votes.clone(), Wait::Ha(HaWait::HaDisarmed)])),
        journal_entry(20, PersonEvent::Remark { by: test_person(), text: "on it".into(), plain: true }),
        journal_entry(70, verdict_wait_event(vec![votes])),
        journal_entry(100, DrainEvent::DrainBegins { node: "pve2".into() }),
        journal_entry(110, HoldEvent::NooutAsked { host: "pve2".into() }),
        journal_entry(
            120,
            DrainEvent::GuestLeaves {
                guest: GuestId(7),
                name: "c".into(),
                to: "pve3".into(),
                how: MoveMethod::Restart,
            },
        ),
        journal_entry(
            150,
            DrainEvent::GuestArrived {
                guest: GuestId(7),
                name: "c".into(),
                node: "pve3".into(),
                took: Period::secs(30),
            },
        ),
        journal_entry(200, RepairEvent::HandedOver { node: "pve2".into() }),
        journal_entry(300, RepairEvent::NodeBack { node: "pve2".into() }),
        journal_entry(300, RepairEvent::ProofBegins { soak: Period::secs(60) }),
        journal_entry(420, RepairEvent::Proved { soak: Period::secs(60) }),
        journal_entry(420, ReturnEvent::ReturnBegins { why: CaseEnding::Returned }),
        journal_entry(440, HoldEvent::NooutGone { host: "pve2".into() }),
        journal_entry(450, ReturnEvent::GuestHome { guest: GuestId(7), name: "c".into(), took: None }),
        journal_entry(460, CaseEvent::Closed { ending: CaseEnding::Returned, took: Period::secs(460), stay: 0 }),
    ]
}

#[test]
fn waits_are_summed_and_a_remark_does_not_end_one() {
    let report = build_report(&simple_case_journal(), 9_999);
    let waits: Vec<(u64, u32)> = report.waits.iter().map(|w| (w.took.0.as_secs(), w.times)).collect();
    assert_eq!(waits, [(90, 2), (60, 1)], "{:?}", report.waits);
    assert!(report.waits[0].would_have.as_ref().is_some_and(|text| text.contains("majority")));
}

#[test]
fn a_failed_arrival_blocks_until_it_is_retried() {
    let guest = GuestId(3);
    let wait = Wait::Guest(GuestWait::ArrivalFailed { guest, node: "pve2".into(), has_run_there: false });
    let entries = [
        journal_entry(10, DrainEvent::GuestUnhealthy { wait }),
        journal_entry(12, DrainEvent::RunsAgain { guest, name: "c".into() }),
        journal_entry(70, DrainEvent::Retried { by: test_person(), guests: vec![guest] }),
    ];
    let blocked_secs = |entries: &[JournalEntry]| -> Vec<u64> {
        let report = build_report(entries, 400);
        report.waits.iter().map(|wait| wait.took.0.as_secs()).collect()
    };

    assert_eq!(blocked_secs(&entries), [60]);
    assert_eq!(blocked_secs(&entries[..2]), [390]);
}

#[test]
fn promises_are_compared_with_actual_durations() {
    let report = build_report(&simple_case_journal(), 9_999);
    let soak = report.promises.first().expect("the soak was promised");
    assert_eq!((soak.promised, soak.took, soak.kept), (Period::secs(60), Some(Period::secs(120)), Some(false)));
    assert_eq!((report.guests.moved, report.guests.restarted, report.guests.home), (1, 1, 1));
    assert_eq!(
        report.held,
        [HeldItem {
            what: "noout on pve2".into(),
            since: test_time_at_second(110),
            until: Some(test_time_at_second(440))
        }]
    );
    let phases: Vec<(PhaseName, u64)> = report.phases.iter().map(|s| (s.phase, s.took.0.as_secs())).collect();
    let expected = [
        (PhaseName::Preparing, 100),
        (PhaseName::Draining, 100),
        (PhaseName::HandedOver, 100),
        (PhaseName::Proving, 120),
        (PhaseName::GivingBack, 40),
    ];
    assert_eq!(phases, expected);
}

/// A case opened by an alarm, in which two moves fail, two guests do not return, and the first repair fails.
fn troubled_case_journal() -> Vec<JournalEntry> {
    let node = || "pve2".into();
    let name = || "c".to_owned();
    let fault = FaultKey { node: node(), class: "fan".into(), component: "FAN3".into() };
    let broken =
        JournalEvent::Repair(RepairEvent::ProofBroken { check: ProofCheck::SensorsOk, why: "it reads bad".into() });
    let fails = |guest| JournalEvent::Drain(DrainEvent::MoveFailed { guest: GuestId(guest), error: "no".into() });
    let stays = |guest| {
        JournalEvent::Return(ReturnEvent::StaysAway { guest: GuestId(guest), name: name(), why: "no room".into() })
    };
    let soak = Period::secs(60);
    vec![
        journal_entry(0, CaseEvent::AlarmOpened { node: node(), fault: fault.clone() }),
        journal_entry(5, CaseEvent::ConfirmedSteady { fault, spell: Period::secs(5) }),
        journal_entry(15, DrainEvent::DrainBegins { node: node() }),
        journal_entry(20, fails(7)),
        journal_entry(25, fails(8)),
        journal_entry(30, RepairEvent::HandedOver { node: node() }),
        journal_entry(60, RepairEvent::NodeBack { node: node() }),
        journal_entry(60, RepairEvent::ProofBegins { soak }),
        journal_entry(80, broken),
        journal_entry(120, RepairEvent::NodeBack { node: node() }),
        journal_entry(150, RepairEvent::WorkResumed),
        journal_entry(200, RepairEvent::NodeBack { node: node() }),
        journal_entry(230, ReturnEvent::ReturnBegins { why: CaseEnding::Returned }),
        journal_entry(240, stays(7)),
        journal_entry(240, stays(8)),
        journal_entry(270, CaseEvent::Closed { ending: CaseEnding::Returned, took: Period::secs(270), stay: 2 }),
    ]
}

#[test]
fn each_work_period_is_reported_and_a_failed_repair_begins_a_new_one() {
    let report = build_report(&troubled_case_journal(), 9_999);
    let phases: Vec<(PhaseName, u64)> = report.phases.iter().map(|s| (s.phase, s.took.0.as_secs())).collect();
    let expected = [
        (PhaseName::Confirming, 5),
        (PhaseName::Preparing, 10),
        (PhaseName::Draining, 15),
        (PhaseName::HandedOver, 30),
        (PhaseName::Proving, 20),
        (PhaseName::HandedOver, 40),
        (PhaseName::Proving, 30),
        (PhaseName::HandedOver, 50),
        (PhaseName::Proving, 30),
        (PhaseName::GivingBack, 40),
    ];
    assert_eq!(phases, expected);
}

#[test]
fn guests_that_stayed_away_and_moves_that_failed_are_counted_one_by_one() {
    let guests = build_report(&troubled_case_journal(), 9_999).guests;
    assert_eq!((guests.moves_failed, guests.stay, guests.home), (2, 2, 0));
}

#[test]
fn unpaid_debts_stand_out_in_the_report() {
    let entries = &simple_case_journal()[..9];
    let text = build_report(entries, 1_000).to_string();
    assert!(text.contains("noout on pve2: since 2026-03-01T10:01:50Z, NOT YET UNDONE"), "{text}");
    assert!(text.contains("It is still open."), "{text}");
}

/// The deadline named in the notice applies, even if the maintenance's time limit would give a later one.
#[test]
fn a_promised_time_is_compared_with_the_end() {
    let mut entries = simple_case_journal();
    let late = JournalEvent::Repair(RepairEvent::LastSafeAbort {
        within: Period::secs(600),
        ends: test_time_at_second(400),
        way_back: Period::secs(30),
        choose: false,
    });
    entries.insert(9, journal_entry(310, late));
    let report = build_report(&entries, 9_999);
    let time_box = report.promises.last().expect("the time box was promised");
    assert_eq!((time_box.by, time_box.kept), (Some(test_time_at_second(400)), Some(false)), "{time_box}");
    let text = report.to_string();
    assert!(text.contains("(people were told 2026-03-01T10:06:40Z), took 5m50s: NOT kept"), "{text}");
}

#[test]
fn a_period_has_each_case_and_each_interrupted_guest() {
    let closed = CaseSummary::from_report(&build_report(&simple_case_journal(), 9_999));
    let open = CaseSummary::from_report(&build_report(&simple_case_journal()[..9], 9_999));
    assert_eq!((closed.held_for, open.held_for), (Period::secs(360), Period::secs(9_899)));
    assert_eq!((closed.promised, closed.kept, open.promised), (1, 0, 0));

    let mut all = CaseReportList::new(test_time_at_second(0), test_time_at_second(9_999));
    all.add_case(CaseSummary { case: CaseId(2), node: "pve3".into(), ..open });
    all.add_case(closed);
    let text = all.to_string();
    for line in [
        "- cases: 2, of these still open: 1",
        "- durations as expected: 0 of 1",
        "- guests moved: 2, of these with a restart: 2",
        "Guests had 2 interruptions of 1m in all, and the longest lasted 30s. The period had no outages.",
        "| 2026-03-01T10:07:40Z | pve2 | 1 | fan | the node is back in service | 7m40s | 6m | 1 |",
        "| 2026-03-01T10:00:00Z | pve3 | 2 | fan | still open | 2h46m39s | 2h44m59s | 1 |",
        "| 2026-03-01T10:07:40Z | pve2 | 1 | 7 (c) | maintenance | 30 |",
        "- case 1 (pve2): verifying the repair: expected 1m, took 2m: NOT kept",
    ] {
        assert!(text.lines().any(|shown| shown == line), "{line} in:\n{text}");
    }
}

#[test]
fn the_totals_cover_the_cases_that_have_no_row() {
    let case = CaseSummary::from_report(&build_report(&simple_case_journal(), 9_999));
    let mut all = CaseReportList::new(test_time_at_second(0), test_time_at_second(9_999));
    (0..1_200).for_each(|_| all.add_case(case.clone()));

    assert_eq!((all.totals.cases, all.totals.moved, all.totals.interrupted_secs), (1_200, 1_200, 36_000));
    assert!(all.to_string().contains("The totals cover all 1200 cases, and the tables the newest 1000."));
}

#[test]
fn a_container_is_off_for_its_measured_pauses() {
    let restarting_secs = |pauses_ms: [Option<u64>; 2]| {
        let moves = pauses_ms.map(|pause_ms| ObservedMove {
            from: "pve2".into(),
            to: "pve3".into(),
            arrived_at: test_time_at_second(150),
            pause_ms,
            sign_of_life: SignOfLife::SeenAlive,
        });
        let guest = MovedGuest {
            guest: GuestId(7),
            name: "c".into(),
            kind: GuestKind::Lxc,
            moves: moves.into(),
            trouble: None,
        };
        let report =
            CaseReport::new(CaseId(1), "pve2".into(), &simple_case_journal(), vec![guest], test_time_at_second(999));
        assert_eq!(report.touched[0].restarts, 2);
        report.touched[0].restarting.0.as_secs()
    };

    assert_eq!(restarting_secs([Some(13_000), Some(12_000)]), 25);
    assert_eq!(restarting_secs([Some(13_000), None]), 30, "the journal's figure stands in for an unknown pause");
}

#[test]
fn a_pause_is_no_time_of_verifying() {
    let soak = Period::mins(10);
    let pause = CaseEvent::PauseEnded { since: test_time_at_second(100), took: Period::secs(420) };
    let entries = [
        journal_entry(0, RepairEvent::NodeBack { node: "pve2".into() }),
        journal_entry(0, RepairEvent::ProofBegins { soak }),
        journal_entry(520, pause),
        journal_entry(520, RepairEvent::ProofBegins { soak }),
        journal_entry(1_120, RepairEvent::Proved { soak }),
    ];
    let report = build_report(&entries, 1_120);

    assert_eq!((report.promises[0].took, report.promises[0].kept), (Some(soak), Some(true)));
    assert!(report.to_string().contains("- verifying: 18m40s, of which 7m paused"), "{report}");
}

#[test]
fn a_broken_promise_is_a_value_for_pages_and_a_sentence_in_json() {
    let summary = CaseSummary::from_report(&build_report(&simple_case_journal(), 9_999));

    assert_eq!(summary.broken_promises.len(), 1);
    let durations = String::from(summary.broken_promises[0].describe_durations());
    assert_eq!(durations, "verifying the repair: expected 1m, took 2m");

    let json = serde_json::to_value(&summary).expect("serializable");
    assert_eq!(json["broken"], serde_json::json!(["verifying the repair: expected 1m, took 2m: NOT kept"]));
    assert!(json.get("broken_promises").is_none());
}

#[test]
fn an_end_that_the_next_turn_sees_keeps_its_promise() {
    for (took, kept) in [(62, true), (75, true), (76, false)] {
        let promise = compare_promised_with_actual_duration("the soak", Period::secs(60), Period::secs(took));
        assert_eq!(promise.kept, Some(kept), "{promise}");
    }
    assert_eq!(
        compare_promised_with_actual_duration("the box", Period::hours(4), Period::secs(4 * 3600 + 61)).kept,
        Some(false)
    );
}

#[test]
fn interruptions_are_summed_per_guest() {
    let name = || "c".to_owned();
    let node = || "pve3".into();
    let leaves = |guest, how| {
        JournalEvent::Drain(DrainEvent::GuestLeaves { guest: GuestId(guest), name: name(), to: node(), how })
    };
    let arrived = |guest| {
        JournalEvent::Drain(DrainEvent::GuestArrived {
            guest: GuestId(guest),
            name: name(),
            node: node(),
            took: Period::secs(1),
        })
    };
    let home = |guest| JournalEvent::Return(ReturnEvent::GuestHome { guest: GuestId(guest), name: name(), took: None });
    let entries = [
        journal_entry(0, leaves(1, MoveMethod::Live)),
        journal_entry(0, leaves(2, MoveMethod::Restart)),
        journal_entry(0, DrainEvent::ShutsDown { guest: GuestId(3), name: name(), why: "no target".into() }),
        journal_entry(20, DrainEvent::GuestShutDown { guest: GuestId(3), name: name() }),
        journal_entry(30, arrived(2)),
        journal_entry(50, DrainEvent::MoveFailed { guest: GuestId(1), error: "no".into() }),
        journal_entry(60, leaves(1, MoveMethod::Live)),
        journal_entry(70, arrived(1)),
        journal_entry(100, ReturnEvent::GoesHome { guest: GuestId(1), name: name(), how: MoveMethod::Live }),
        journal_entry(105, home(1)),
        journal_entry(200, ReturnEvent::StartedAgain { guest: GuestId(3), name: name() }),
        journal_entry(201, home(3)),
        journal_entry(300, leaves(4, MoveMethod::Offline)),
        journal_entry(310, arrived(4)),
    ];
    let report = build_report(&entries, 400);
    let touched: Vec<String> = report.interrupted_guests().map(ToString::to_string).collect();
    assert_eq!(touched, ["3 (c): off for 3m1s", "2 (c): off for about 30s in 1 restart"]);
    assert_eq!(report.touched[2].locked, Period::secs(65));

    assert_eq!(report.guests.moved, 3);
    assert_eq!(Vec::from_iter(report.touched.iter().filter(|one| one.moved).map(|one| one.guest.0)), [2, 1, 4]);
    assert!(report.to_string().contains("- 4 (c) moved while it was off"), "{report}");
}

#[test]
fn a_guest_is_off_from_when_it_is_seen_down_until_it_is_seen_running() {
    let guest = GuestId(3);
    let name = || "c".to_owned();
    let asked = || JournalEvent::Drain(DrainEvent::ShutsDown { guest, name: name(), why: "no target".into() });
    let down = || JournalEvent::Drain(DrainEvent::GuestShutDown { guest, name: name() });
    let started = || JournalEvent::Return(ReturnEvent::StartedAgain { guest, name: name() });
    let runs = || JournalEvent::Drain(DrainEvent::RunsAgain { guest, name: name() });
    let home = || JournalEvent::Return(ReturnEvent::GuestHome { guest, name: name(), took: None });
    for (what, events, expected_secs) in [
        ("its node starts it", vec![(0, asked()), (10, down()), (70, runs()), (200, home())], 60),
        ("an older journal has only its return", vec![(0, asked()), (10, down()), (200, home())], 190),
        ("its node goes down twice", vec![(0, asked()), (10, down()), (20, runs()), (50, down()), (55, runs())], 15),
        ("it does not start yet", vec![(0, asked()), (10, down()), (100, started())], 390),
        ("an abort overtakes the shutdown", vec![(0, asked()), (30, started()), (40, home())], 40),
        ("it crashes after its return", vec![(0, home()), (30, started()), (35, runs())], 5),
        ("the journal does not say when it ran again", vec![(30, started()), (300, home())], 0),
        ("it ignores the shutdown", vec![(0, asked()), (300, home())], 0),
        ("its owner stopped it", vec![(10, down()), (200, home())], 0),
    ] {
        let entries: Vec<_> = events.into_iter().map(|(secs, event)| journal_entry(secs, event)).collect();
        let report = build_report(&entries, 400);
        assert_eq!(report.touched.first().map_or(0, |one| one.off.0.as_secs()), expected_secs, "{what}");
    }
}

#[test]
fn what_people_wrote_names_its_author() {
    let entries = [journal_entry(5, RepairEvent::ClaimedDone { by: "kim".into(), note: "new fan".into() })];
    let report = build_report(&entries, 10);
    assert_eq!(report.written, [WrittenNote { at: test_time_at_second(5), text: "new fan".into(), by: "kim".into() }]);
    assert!(report.to_string().contains("2026-03-01T10:00:05Z kim: new fan"));
}

#[test]
fn the_wait_for_stranded_guests_lasts_through_their_recovery() {
    let wait = DrainWait::StrandedGuests { guests: [GuestId(7)].into() }.into();
    let entries = [
        journal_entry(0, CaseEvent::Waits { wait }),
        journal_entry(0, RecoveryEvent::GuestsProvedOff { node: "pve2".into(), witness: "a person".into() }),
        journal_entry(600, RepairEvent::HandedOver { node: "pve2".into() }),
    ];
    assert_eq!(waits::summarize_waits(&entries, test_time_at_second(900))[0].took, Period::mins(10));
}

#[test]
fn the_wait_for_a_silent_guest_lasts_while_others_arrive() {
    let wait = GuestWait::GuestSilent { guest: GuestId(7), node: "pve1".into() }.into();
    let entries = [
        journal_entry(0, CaseEvent::Waits { wait }),
        journal_entry(19, ReturnEvent::GuestHome { guest: GuestId(8), name: "b".into(), took: None }),
        journal_entry(120, DrainEvent::AnswersAgain { guest: GuestId(7), name: "a".into() }),
    ];
    assert_eq!(waits::summarize_waits(&entries, test_time_at_second(900))[0].took, Period::mins(2));
}
