//! Tests the pages about rolling updates in each of their states, and the requests that their forms store.

mod forms;
mod halts;

use std::sync::Arc;

use pitlane_model::case::Case;
use pitlane_model::case::rounds::{NodeWork, WorkResult, WorkStage};
use pitlane_model::harm::DowntimeKind;
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::plan::{AffectedGuest, GuestFate, PlanApproval, PlanEffect};
use pitlane_model::record::Record as _;
use pitlane_model::roles::Role;
use pitlane_model::rounds::{
    PlannedDowntime, Round, RoundDate, RoundEnd, RoundEnding, RoundNodePlan, RoundNodeState, RoundPlan, ScheduleOrigin,
};
use pitlane_model::rules::rounds::{RebootMode, RoundFile, RoundWork};
use pitlane_model::time::{Period, Time};
use pitlane_model::timeline::TimelineEntry;
use pitlane_model::wait::{RoundWait, Wait, WorkWait};
use serde_json::json;

use crate::console::formatting::{format_time_of_day, format_weekday_and_date};
use crate::tests::browser::{assert_says, open_as, open_page, text_between};
use crate::tests::fakes::{WebFixture, time_after_noon, web_fixture};

const PAGE: &str = "/rounds/january";

/// The window of the calendar `nights` opens ten hours after noon.
fn night_after(days: u64) -> Time {
    time_after_noon((days * 24 + 10) * 3_600)
}

fn time_before_noon(secs: u64) -> Time {
    time_after_noon(0) - Period::secs(secs).0
}

/// Each node has one container and `guests - 1` VMs. The last guest of pve2 cannot move.
fn plan_of_node(node: u32, guests: u32) -> RoundNodePlan {
    let mut plan = RoundNodePlan { guests: guests as usize, move_secs: 300, packages: 3, ..RoundNodePlan::default() };
    let mut effect = PlanEffect::default();
    for n in 0..guests {
        let (name, fate, downtime) = match n {
            0 => (format!("wiki{node}"), GuestFate::Restarts, Some(DowntimeKind::Restart)),
            _ if (node, n) == (2, guests - 1) => {
                ("<render>".into(), GuestFate::OffDuringTheWork, Some(DowntimeKind::Off))
            }
            _ => (format!("vm{node}-{n}"), GuestFate::KeepsRunning, None),
        };
        effect.guests.insert(GuestId(node * 100 + n), AffectedGuest { name, fate });
        plan.downtime.0.extend(downtime.map(|kind| (GuestId(node * 100 + n), kind)));
    }
    RoundNodePlan { effect: Some(effect), reboot: Some("kernel 7.0.14-2-pve".into()), ..plan }
}

/// A round whose plan waits for approval, with its date in the coming night.
fn offered_round(nodes: u32, guests_per_node: u32) -> Round {
    let mut file = RoundFile { when: Some("nights".into()), ..RoundFile::new("january", RoundWork::Upgrade) };
    file.first.soak = Period::hours(1);
    let node = |n: u32| {
        let plan = plan_of_node(n, guests_per_node);
        let result = WorkResult::default();
        json!({"node": format!("pve{n}"), "state": {"is": "waiting"}, "plan": plan, "cases": [], "result": result})
    };
    let nodes: Vec<_> = (1..=nodes).map(node).collect();
    let round = json!({
        "file": file, "by": "mara", "started_at": time_after_noon(0), "yes": false, "nodes": nodes, "known_faults": [],
        "story": [],
    });
    let mut round: Round = serde_json::from_value(round).expect("a round");
    let versions =
        |pairs: &[(&str, &str)]| pairs.iter().map(|(name, v)| ((*name).to_owned(), (*v).to_owned())).collect();
    let plans = round.nodes.iter().filter_map(|node| node.plan.as_ref());
    let plan = RoundPlan {
        packages: versions(&[
            ("proxmox-kernel-7.0.14-2-pve-signed", "7.0.14-2"),
            ("pve-manager", "9.2.5"),
            ("openssl", "3.5.5-1"),
        ]),
        installed: versions(&[("pve-manager", "9.2.3"), ("openssl", "3.5.4-1")]),
        downtime: PlannedDowntime(plans.flat_map(|plan| plan.downtime.0.clone()).collect()),
        ..RoundPlan::default()
    };
    let hash = plan.approval_hash(&round.file);
    round.plan.offer_plan_for_approval(plan);
    let news = "the standing approval does not cover downtime by shutdown".to_owned();
    round.wait = Some(Wait::Round(RoundWait::RoundApproval { round: "january".into(), hash, news, second: false }));
    round.date = Some(RoundDate { begins: night_after(0), begin_by: night_after(1), is_reached: false });
    round
}

fn approved_round(by: &str) -> Round {
    let mut round = offered_round(3, 3);
    let hash = round.latest_plan().expect("a plan").approval_hash(&round.file);
    round.plan.approve_offer(PlanApproval { by: by.into(), at: time_after_noon(0), hash, second: None });
    Round { wait: None, ..round }
}

/// pve1 is done, and pve2 is with the helper in case 7.
fn running_round() -> Round {
    let mut round = approved_round("mara");
    round.date = None;
    round.file.when = None;
    round.file.first.soak = Period::secs(0);
    round.nodes[0].work_began_at = Some(time_before_noon(2_820));
    round.nodes[0].state = RoundNodeState::Done { at: time_before_noon(600), watched: true };
    round.nodes[1].work_began_at = Some(time_before_noon(540));
    round.nodes[1].cases = vec![CaseId(7)];
    round
}

fn fixture_with_calendar() -> WebFixture {
    let mut fixture = web_fixture();
    let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
    let nights = json!({"name": "nights", "zone": "UTC", "open": [{"days": days, "from": "22:00", "to": "04:00"}]});
    let rules = &mut Arc::make_mut(&mut fixture.app.rules).rounds;
    rules.allowed = true;
    rules.calendars = vec![serde_json::from_value(nights).expect("a calendar")];
    fixture
}

/// Stores `round`. With a `stage`, the fixture's case belongs to it; otherwise no case is open.
async fn fixture_showing(round: &Round, stage: Option<(WorkStage, Option<Wait>)>) -> WebFixture {
    let fixture = fixture_with_calendar();
    fixture.app.records.write_records(vec![round.to_write()]).await.expect("the store works");
    fixture.change_snapshot(|snapshot| {
        let state = Arc::make_mut(&mut snapshot.state);
        let case = state.cases.pop().zip(stage).map(|(case, (stage, wait))| Case {
            work: Some(Box::new(node_work(stage))),
            wait,
            ..case
        });
        *fixture.store.work.lock().expect("no test panics holding it") =
            case.as_ref().and_then(|case| case.work.clone());
        *fixture.store.wait.lock().expect("no test panics holding it") =
            case.as_ref().and_then(|case| case.wait.clone());
        state.cases = case.into_iter().collect();
        if round.is_upcoming() {
            state.upcoming_rounds.push(round.clone())
        } else {
            state.round = Some(round.clone()).filter(|round| !round.status.has_ended());
        }
    });
    fixture
}

fn node_work(stage: WorkStage) -> NodeWork {
    let has_failed = matches!(stage, WorkStage::Failed { .. });
    let lines =
        if has_failed { vec!["No space left on device".to_owned(), "E: dpkg <failed>".to_owned()] } else { Vec::new() };
    let work = json!({
        "round": "january", "work": RoundWork::Upgrade, "reboot": RebootMode::IfNeeded, "soak": "5m", "back_within": "20m",
        "attempt": 1, "stage": stage, "since": time_before_noon(120), "old_kernel": "7.0.12-1-pve", "bridges": [],
        "newer": [], "reported": false, "result": WorkResult { lines, ..WorkResult::default() },
    });
    serde_json::from_value(work).expect("a node's work")
}

async fn render_round(round: &Round) -> String {
    open_page(&fixture_showing(round, None).await, PAGE).await
}

#[track_caller]
fn assert_order(page: &str, texts: &[&str]) {
    assert_says(page, texts);
    let page = page.replace('\u{a0}', " ");
    assert!(texts.iter().map(|text| page.find(text)).is_sorted(), "{texts:?} are in another order in\n{page}");
}

#[tokio::test]
async fn the_approval_names_the_date_and_the_guests_with_the_worst_first() {
    let fixture = fixture_showing(&offered_round(3, 3), None).await;
    let page = open_page(&fixture, PAGE).await;
    let day = format_weekday_and_date(night_after(0)).replace('\u{a0}', " ");
    assert_order(
        &page,
        &[
            &format!("May pitlane update 3 nodes on {day}?"),
            &format!("from {} to about", format_time_of_day(night_after(0))),
            "1 guest is off for about",
            ", 3 restart.",
            "The standing approval does not cover downtime by shutdown.",
            "Approve the rolling update",
            "&lt;render&gt; is shut down on",
            "3 containers restart twice",
            "wiki1",
            "5 guests keep running",
            "grey: the window",
            "<b>Kernel</b>",
            "9.2.3 →</span> 9.2.5",
            "1 other package",
            "3.5.4-1 →</span> 3.5.5-1",
            "Not on this date?",
        ],
    );
    assert_eq!(page.matches(r#"<rect class="plan""#).count(), 3);
    assert_eq!(page.matches(r#"<rect class="late""#).count(), 1);
    assert!(!page.contains("style="), "the content security policy forbids inline styles");
    let (_, of_reader) = open_as(&fixture, Role::Read, PAGE).await;
    assert!(!of_reader.contains("/approve") && !of_reader.contains("/reschedule"), "{of_reader}");
}

#[tokio::test]
async fn the_overview_asks_for_the_approval_of_an_upcoming_round() {
    let page = open_page(&fixture_showing(&offered_round(3, 3), None).await, "/").await;
    assert_says(text_between(&page, "<h1>", "</h1>"), &["Rolling update january waits for an approval"]);
    assert_says(text_between(&page, "Planned work", "</table>"), &["3 nodes to do, not approved yet"]);
    let page = open_page(&fixture_showing(&approved_round("mara"), None).await, "/").await;
    assert!(!page.contains("waits for an approval") && page.contains("3 nodes to do<"), "{page}");
}

#[tokio::test]
async fn a_hundred_nodes_get_one_chart_for_each_night_on_a_short_page() {
    let page = render_round(&offered_round(100, 50)).await;
    let nights = page.matches("grey: the window").count();
    assert!(nights >= 9 && page.matches(r#"<rect class="plan""#).count() == 100, "{nights} nights");
    assert_eq!(text_between(&page, "What guests will notice", "Later: ").matches("gantt nodes").count(), 2);
    assert_says(&page, &["100 containers restart twice", "and 92 more", "4899 guests keep running", "and 4699 more"]);
    assert!(page.len() < 130_000, "{} bytes", page.len());
}

#[tokio::test]
async fn an_approved_round_says_who_approved_it() {
    let page = render_round(&approved_round("mara")).await;
    assert_says(&page, &["Nothing for you to do.", "mara approved it", "Stop the rolling update"]);
    let schedule = ScheduleOrigin { name: "monthly".into(), standing_approval: None };
    let round = approved_round(&schedule.acting_person().to_string());
    let page = render_round(&Round { schedule: Some(schedule), ..round }).await;
    assert_says(&page, &["The standing approval of schedule monthly covers this plan.", "Skip this date"]);
    assert!(!page.contains("/approve"), "{page}");
}

#[tokio::test]
async fn guests_of_a_node_that_is_updated_in_place_notice_nothing() {
    let mut round = offered_round(2, 3);
    round.nodes[1].plan.as_mut().expect("a plan").in_place = true;
    let page = render_round(&round).await;
    assert_says(&page, &["1 guest restarts.", "1 node is updated in place", ", in place</small>"]);
    assert!(!page.contains("&lt;render&gt;"), "{page}");
}

#[tokio::test]
async fn a_running_round_shows_the_bars_first_and_its_own_forecast() {
    let rebooting = WorkStage::Rebooting { boot_id: "first".into(), kernel: None };
    let wait = WorkWait::HelperWorking { node: "pve2".into(), doing: "reboots".into() };
    let fixture = fixture_showing(&running_round(), Some((rebooting, Some(wait.into())))).await;
    assert_order(
        &open_page(&fixture, PAGE).await,
        &[
            "pve2 is rebooting. Nothing for you to do.",
            "Pause after pve2",
            "1 of 3</dd>",
            "Updated</span> in 37 min",
            r#"<rect class="run""#,
            r#"<li class="past">Installation"#,
            r#"aria-current="step">Reboot"#,
            "Now: &lt;render&gt; is shut down",
            "Still to come: wiki3 restarts twice",
            "Over: wiki1 restarted",
        ],
    );
    let overview = open_page(&fixture, "/").await;
    let time_after =
        |words: &str| text_between(&overview, &format!(r#"{words} <time datetime=""#), "\"").parse::<Time>();
    let back = time_after("Back at about").expect("a time");
    assert!(time_after_noon(0) < back && back < time_after_noon(1_800) && !overview.contains("Back by"), "{overview}");
}

#[tokio::test]
async fn a_node_that_waits_for_the_soak_of_another_is_not_shown_as_installing() {
    let wait = RoundWait::PreviousNodeSoaks { until: time_after_noon(240) };
    let fixture = fixture_showing(&running_round(), Some((WorkStage::NotBegun, Some(wait.into())))).await;
    assert_order(&open_page(&fixture, PAGE).await, &["pve2 is waiting. Nothing for you to do.", "Waiting</span>"]);
}

#[tokio::test]
async fn a_changed_plan_shows_only_the_differences() {
    let mut round = approved_round("mara");
    let mut plan = round.latest_plan().expect("a plan").clone();
    plan.packages.extend([("openssl".to_owned(), "3.5.6-1".to_owned()), ("curl".to_owned(), "8.1".to_owned())]);
    round.plan.offer_plan_for_approval(plan);
    let page = render_round(&round).await;
    assert_says(&page, &["May pitlane go on with a changed plan?", "Approve the changed plan"]);
    let changes = text_between(&page, "What has changed", "</section>");
    assert_says(changes, &["3.5.5-1 →</span> 3.5.6-1", "not in the plan →</span> 8.1"]);
    assert!(!changes.contains("pve-manager") && !changes.contains("restart"), "{changes}");
}

#[tokio::test]
async fn an_ended_round_says_how_it_ended_and_offers_nothing() {
    let mut missed = offered_round(3, 3);
    missed.journal.push(TimelineEntry { at: time_after_noon(0), text: "Nobody approved it.".into() });
    for (mut round, how, expected) in [
        (missed, RoundEnding::Missed, ["missed its date on", "Nobody approved it. The date is not made up."]),
        (running_round(), RoundEnding::Stopped, ["Stopped: 1 of 3 nodes updated", "Not updated: pve2 and pve3."]),
    ] {
        round.end_with(RoundEnd { at: time_after_noon(0), how });
        let page = render_round(&round).await;
        assert_says(&page, &expected);
        assert!(!page.contains(r#"action="/rounds/"#) && !page.contains(r#"class="plan""#), "{page}");
    }
}

#[tokio::test]
async fn a_plan_names_the_nodes_that_it_leaves_out() {
    let mut round = offered_round(3, 2);
    round.file.except = vec!["pve5".into()];
    assert_says(&render_round(&round).await, &["It leaves out pve5."]);
}

#[tokio::test]
async fn a_node_that_was_updated_before_the_plan_changed_keeps_its_own_version() {
    let mut round = running_round();
    let planned = round.latest_plan().expect("a plan").packages.clone();
    round.nodes[0].result.installed = planned.clone();
    assert!(!render_round(&round).await.contains("before the plan changed"));

    let name = planned.keys().next().expect("a package");
    round.nodes[0].result.installed.insert(name.clone(), "0.9-old".to_owned());
    assert_says(&render_round(&round).await, &[&format!("{name} on {}", round.nodes[0].node), "0.9-old"]);
}
