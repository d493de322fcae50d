//! Tests the page of a failed node in each of its states, and the requests that its forms store.

use axum::http::StatusCode;
use pitlane_model::api::recovery::{
    BackupOption, GuestExecutionView, GuestRestoreState, GuestRestoreView, NodeOffEvidence, PowerControl, PowerOffer,
    RecoveryAction, RecoveryApprovalView, RecoveryInstruction, RecoveryOffer, RecoveryPlan, RecoveryView,
};
use pitlane_model::ids::{GuestId, PlanHash};
use pitlane_model::message::message;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{DataState, RecoveryApproval, RecoveryRequest, RestoreMethod, RestorePlan};
use pitlane_model::request::RequestKind;
use pitlane_model::roles::Role;
use pitlane_model::time::Period;

use super::browser::{assert_says, open_as, submit_as, text_between};
use super::fakes::{time_after_noon, web_fixture};
use super::readiness::fixture_showing;

const HASH: &str = "4c1f09a7e2d34c1f09a7e2d3";

fn restored_guest(id: u32, name: &str, execution: GuestExecutionView) -> GuestRestoreView {
    let method = RestoreMethod::Restore { from: "pbs".into(), volume: None, to: "tank".into() };
    let way = RestorePlan::new(method, None, DataState::AsOf(time_after_noon(0)));
    GuestRestoreView {
        guest: GuestId(id),
        name: name.into(),
        owner: Some("brook".parse().expect("a customer")),
        state: GuestRestoreState::Waits,
        was_off: false,
        way: "restore from pbs to tank on pve4".into(),
        takes: Some(Period::mins(38)),
        back_at: Some(time_after_noon(38 * 60)),
        lost: message!("up to {}", Period::mins(312)),
        notes: Vec::new(),
        todo: Some(RecoveryInstruction::new("As root on pve4:", [format!("qmrestore backup {id}")])),
        way_back: Some(RestorePlan { target: Some("pve4".into()), ..way }),
        data_loss: Some(Period::mins(312)),
        promised: Some(Period::mins(30)),
        execution: Some(execution),
        backups: Vec::new(),
        given_up_backups: Vec::new(),
        untried_backup: None,
        failed_at: None,
    }
}

fn power_offer(refusal: Option<&str>) -> PowerOffer {
    PowerOffer { refusal: refusal.map(Into::into), guests: Vec::new(), even_if_online: false }
}

/// pve3 is offline, and nothing shows yet that it is off.
fn unproved_plan() -> RecoveryPlan {
    let step = |command: &str, action| RecoveryInstruction::new("Do this:", [command.to_owned()]).with_action(action);
    let needs_person = GuestExecutionView::NeedsPerson { why: "it uses a graphics card of pve3".into() };
    RecoveryPlan {
        node: "pve3".into(),
        at: time_after_noon(0),
        headline: "pve3 is offline: 3 guests down".into(),
        since: Some(time_after_noon(0)),
        offline: true,
        case: None,
        begun: false,
        first: vec![
            step("pitlane recovery begin pve3", RecoveryAction::Begin { node: "pve3".into() }),
            step("pitlane recovery power-off pve3", RecoveryAction::PowerOff { node: "pve3".into() }),
            step("pitlane recovery off pve3", RecoveryAction::ConfirmPowerOff { node: "pve3".into() }),
        ],
        witnesses: vec![NodeOffEvidence { witness: "the BMC".into(), proves: false, says: "the power is on".into() }],
        lines: vec![
            restored_guest(301, "<b>db</b>", GuestExecutionView::Offered),
            restored_guest(302, "scans", GuestExecutionView::Offered),
            restored_guest(310, "render", needs_person),
        ],
        home: Vec::new(),
        away: Vec::new(),
        moving_back: Vec::new(),
        staying: Vec::new(),
        unowned: Vec::new(),
        approval: Some(RecoveryApprovalView { why_no_offer: Some("pve3 may run".into()), ..Default::default() }),
        power: Some(PowerControl {
            state: Some(OnOff::On),
            off: power_offer(None),
            on: power_offer(Some("it is on")),
            order: None,
        }),
    }
}

fn offered_plan() -> RecoveryPlan {
    let mut plan = unproved_plan();
    plan.witnesses[0].proves = true;
    plan.power = None;
    plan.first = vec![
        RecoveryInstruction::new("Approve:", [format!("pitlane recovery approve pve3 --plan {HASH}")])
            .with_action(RecoveryAction::Approve { node: "pve3".into() }),
    ];
    plan.lines.iter_mut().for_each(|line| line.state = GuestRestoreState::Ready);
    let offer = RecoveryOffer {
        hash: PlanHash(HASH.into()),
        guests: vec![GuestId(301), GuestId(302)],
        data_loss: message!("db and scans lose {} of data.", Period::mins(312)),
        warnings: Vec::new(),
        last_back_at: Some(time_after_noon(38 * 60)),
        first_approver: None,
    };
    RecoveryPlan { approval: Some(RecoveryApprovalView { offer: Some(offer), ..Default::default() }), ..plan }
}

fn running_plan(percent: u8) -> RecoveryPlan {
    let mut plan = offered_plan();
    let since = time_after_noon(0);
    let step = "restoring the backup".into();
    let percent = Some(percent);
    plan.lines[0].execution =
        Some(GuestExecutionView::Running { node: "pve4".into(), since, step, steps_done: 2, steps: 4, percent });
    plan.lines[1].execution = Some(GuestExecutionView::Queued { waits_for: "the backup server".into() });
    let given = vec![RecoveryApproval { by: "mara".into(), second: None, at: since, hash: PlanHash(HASH.into()) }];
    let approval = Some(RecoveryApprovalView { given, ..Default::default() });
    RecoveryPlan { approval, first: Vec::new(), begun: true, ..plan }
}

async fn show(plan: RecoveryPlan, role: Role, query: &str) -> String {
    let fixture = fixture_showing(RecoveryView { plan: Some(plan), ..RecoveryView::default() });
    let (status, page) = open_as(&fixture, role, &format!("/recovery/pve3{query}")).await;
    assert!(status == StatusCode::OK && !page.contains("<b>db</b>"), "{status} {page}");
    page
}

#[track_caller]
fn assert_lacks(page: &str, unwanted: &[&str]) {
    for words in unwanted {
        assert!(!page.contains(words), "{words} is in\n{page}");
    }
}

#[tokio::test]
async fn before_the_node_is_known_to_be_off_there_is_no_approval_and_no_command() {
    let page = show(unproved_plan(), Role::Operate, "").await;
    assert_says(&page, &["First, make sure that pve3 is off", "/recovery/pve3/off", "Open it now", "graphics card"]);
    assert_eq!(page.matches("/recovery/pve3/power-off").count(), 1);
    assert_lacks(&page, &["/approve", "qmrestore", "pitlane recovery", "power-on"]);
    assert_lacks(&show(unproved_plan(), Role::Read, "").await, &["/recovery/pve3/", "brook"]);

    let mut plan = unproved_plan();
    plan.power.as_mut().expect("a BMC").off = power_offer(Some("its serial number is another server's"));
    let page = show(plan, Role::Operate, "").await;
    assert_says(&page, &["pitlane cannot switch it off: its serial number is another", "I have seen it off"]);
    assert_lacks(&page, &["/power-off"]);
}

#[tokio::test]
async fn without_quorum_the_page_offers_nothing_but_the_reason() {
    let first = vec![RecoveryInstruction::new("Do nothing until the cluster has quorum.", [])];
    let page = show(RecoveryPlan { first, power: None, ..unproved_plan() }, Role::Operate, "").await;
    assert_says(&page, &["The recovery is waiting", "Do nothing until the cluster has quorum."]);
    assert_lacks(&page, &["/recovery/pve3/off", "/approve", "qmrestore"]);
}

#[tokio::test]
async fn only_an_operator_can_choose_a_backup() {
    let mut plan = offered_plan();
    plan.lines[0].backups.push(BackupOption {
        volume: "pbs:backup/vm/301/1".into(),
        at: time_after_noon(0),
        data_loss: Period::hours(30),
        verified: true,
        planned: false,
        warning: None,
    });
    for query in ["", "?as=commands"] {
        let page = show(plan.clone(), Role::Operate, query).await;
        assert_says(&page, &["/recovery/pve3/choose", r#"value="pbs:backup/vm/301/1""#]);
        assert_lacks(&show(plan.clone(), Role::Approve, query).await, &["/recovery/pve3/choose"]);
    }
}

#[tokio::test]
async fn the_approval_names_the_lost_data_and_carries_the_hash() {
    let page = show(offered_plan(), Role::Approve, "").await;
    assert_says(&page, &["pve3 is off. May pitlane bring 2 guests back?", "db and scans lose 5 h 12 min of data."]);
    assert_says(&page, &[&format!(r#"name="plan" value="{HASH}""#), "38 min", "promised 30 min"]);
    assert_lacks(&page, &["pitlane recovery approve", "qmrestore backup 301", "/recovery/pve3/skip"]);
    let page = show(offered_plan(), Role::Technician, "").await;
    assert!(page.contains("role approve or operate") && !page.contains("/approve"), "{page}");
    assert_says(&show(offered_plan(), Role::Read, "?as=commands").await, &["qmrestore backup 301"]);
}

#[tokio::test]
async fn progress_is_shown_and_a_failure_brings_its_buttons() {
    let page = show(running_plan(32), Role::Operate, "").await;
    assert_says(
        &page,
        &[
            "render is still down: it uses a graphics card of pve3",
            "qmrestore backup 310",
            "waits for the backup server",
            "by mara",
        ],
    );
    assert_says(text_between(&page, r#"id="guests""#, "</section>"), &["32 %", r#"width="32%""#]);
    assert_says(&page, &["/recovery/pve3/stop", "That is later than promised."]);

    for has_next_copy in [true, false] {
        let mut plan = running_plan(32);
        plan.lines[1].execution = Some(GuestExecutionView::Failed {
            node: "pve4".into(),
            at: time_after_noon(0),
            step: "restoring the backup".into(),
            cause: "a chunk is broken".into(),
            lines: vec!["<b>db</b>: verify failed".into()],
            has_next_copy,
            next_copy_at: has_next_copy.then(|| time_after_noon(0) - jiff::SignedDuration::from_hours(28)),
            lacks_room: !has_next_copy,
        });
        let failed = show(plan, Role::Operate, "").await;
        assert_says(
            &failed,
            &["2 guests are still down", "scans is still down: a chunk is broken", "verify failed", "Try scans again"],
        );
        assert_eq!(failed.contains("Plan with the next backup"), has_next_copy);
        assert_eq!(failed.contains("It loses up to 28\u{a0}h."), has_next_copy);
        assert_eq!(failed.contains("Plan with another target"), !has_next_copy);
        assert!(!failed.contains("/stop"), "{failed}");
    }
}

/// Two guests are back, and render has no backup.
fn stuck_plan(power_on: PowerOffer) -> RecoveryPlan {
    let mut plan = running_plan(100);
    for line in &mut plan.lines[..2] {
        line.state = GuestRestoreState::Done;
        line.execution = None;
        line.todo = None;
    }
    let skip = RecoveryInstruction::new("To go on without it:", ["pitlane recovery skip 310".to_owned()]);
    plan.lines[2] = GuestRestoreView {
        state: GuestRestoreState::NoWay,
        owner: None,
        way_back: None,
        todo: Some(skip.with_action(RecoveryAction::SkipGuest)),
        ..restored_guest(310, "render", GuestExecutionView::NeedsPerson { why: "it has no backup".into() })
    };
    plan.unowned = vec![GuestId(310)];
    plan.first = Vec::from_iter(RecoveryInstruction::for_unowned_guests(&plan.unowned));
    let off = power_offer(Some("it is off"));
    RecoveryPlan { power: Some(PowerControl { state: Some(OnOff::Off), off, on: power_on, order: None }), ..plan }
}

#[tokio::test]
async fn a_stuck_recovery_begins_with_the_guest_its_cause_and_the_ways_that_are_left() {
    let plan = stuck_plan(PowerOffer { guests: vec![GuestId(310)], ..power_offer(None) });
    let page = show(plan.clone(), Role::Operate, "").await;
    let banner = text_between(&page, r#"<section class="call no">"#, "</section>");
    assert_says(banner, &["render is still down: it has no backup", "promised: 30 min", "it has no owner"]);
    assert_says(
        banner,
        &["render starts with it.", "Switch pve3 on through its BMC", "Leave render off", "It is back"],
    );
    assert_eq!(banner.matches("<form").count(), banner.matches(r#"name="revision""#).count());
    assert_says(&page, &["2 of 3 guests back", "2 guests lost data", "<summary>2 guests are back, the last at"]);
    assert_lacks(&page, &["pitlane recovery", "Before you go on", "/recovery/pve3/close", "/recovery/pve3/power-off"]);
    assert_lacks(&show(plan, Role::Approve, "").await, &["/recovery/pve3/", "Leave render off"]);

    let page = show(stuck_plan(power_offer(Some("pitlane is paused"))), Role::Operate, "").await;
    assert_says(&page, &["pitlane cannot switch it on yet: pitlane is paused.", "Leave render off"]);
    assert_lacks(&page, &["/power-on"]);
}

#[tokio::test]
async fn of_several_stuck_guests_the_one_with_the_nearest_promise_is_first() {
    let mut plan = stuck_plan(power_offer(None));
    let urgent = GuestRestoreView { guest: GuestId(311), name: "till".into(), ..plan.lines[2].clone() };
    plan.lines.push(GuestRestoreView { promised: Some(Period::mins(5)), ..urgent });
    let page = show(plan, Role::Operate, "").await;
    assert_says(&page, &["2 guests are still down", "Leave render off", "Leave till off"]);
    assert_eq!(text_between(text_between(&page, r#"id="stuck""#, "</section>"), "<b>", " is still down"), "till");
}

#[tokio::test]
async fn when_all_guests_are_back_the_page_leads_to_the_failback() {
    let mut plan = running_plan(100);
    plan.lines.iter_mut().for_each(|line| {
        line.state = GuestRestoreState::Done;
        line.todo = None;
    });
    let switch_on = RecoveryInstruction::new("Once it is repaired:", ["pitlane recovery power-on pve3".to_owned()]);
    plan.home = vec![switch_on.with_action(RecoveryAction::PowerOn { node: "pve3".into() })];
    let on = PowerOffer { guests: vec![GuestId(305)], ..power_offer(None) };
    plan.power = Some(PowerControl { state: Some(OnOff::Off), off: power_offer(Some("it is off")), on, order: None });
    let uninstructed = show(RecoveryPlan { home: Vec::new(), ..plan.clone() }, Role::Operate, "").await;
    assert_says(&uninstructed, &["Switch the power on", "It will start guest 305"]);
    let page = show(plan, Role::Operate, "").await;
    assert_says(&page, &["All guests are back", "3 of 3", "Switch pve3 on through its BMC"]);
    assert_eq!(page.matches("power-on").count(), 1);
}

#[tokio::test]
async fn a_guest_that_was_off_is_listed_apart_and_a_skipped_one_is_late() {
    let mut plan = running_plan(100);
    for line in &mut plan.lines {
        line.state = GuestRestoreState::Done;
        line.promised = Some(Period::hours(9));
        line.todo = None;
    }
    plan.lines[0].was_off = true;
    plan.lines[1].state = GuestRestoreState::Skipped;
    plan.case = Some(pitlane_model::ids::CaseId(7));
    let page = show(plan, Role::Operate, "").await;
    assert_says(&page, &[r#"href="/cases/7">Open the case"#, r#"action="/recovery/pve3/retry""#]);
    assert_says(
        &page,
        &["1 guest is back. Left out: ", " back after all", "1 of 2", "Was off, is now on pve4", "promised 9"],
    );
}

#[tokio::test]
async fn guests_that_were_off_are_offered_as_a_move() {
    let mut plan = offered_plan();
    plan.lines[0].was_off = true;
    let page = show(plan.clone(), Role::Approve, "").await;
    assert_says(&page, &["bring 1 guest back and move 1 stopped guest?", "Bring this guest back"]);

    plan.lines[1].was_off = true;
    let page = show(plan, Role::Approve, "").await;
    assert_says(&page, &["May pitlane move 2 stopped guests?", "Move the stopped guests", "Guests that were off"]);
}

#[tokio::test]
async fn each_form_stores_its_request_for_the_roles_that_may_send_it() {
    let node = || "pve3".into();
    let stop_guests = vec![GuestId(7), GuestId(8)];
    for (path, fields, request) in [
        (
            "/recovery/pve3/approve",
            &*format!("plan={HASH}"),
            RecoveryRequest::Approve { node: node(), plan: PlanHash(HASH.into()) },
        ),
        (
            "/recovery/pve3/choose",
            "guest=301&text=auto",
            RecoveryRequest::Choose { guest: GuestId(301), backup: "auto".into() },
        ),
        (
            "/recovery/pve3/failed",
            "guest=301&text=bad",
            RecoveryRequest::Failed { guest: GuestId(301), reason: "bad".to_owned(), source: None },
        ),
        ("/recovery/pve3/retry", "guest=301", RecoveryRequest::Retry { guest: GuestId(301) }),
        ("/recovery/pve3/failback", "guests=7", RecoveryRequest::Failback { node: node(), guests: vec![GuestId(7)] }),
        ("/recovery/pve3/stop", "", RecoveryRequest::Stop { node: node() }),
        ("/recovery/pve3/failback", "", RecoveryRequest::Failback { node: node(), guests: Vec::new() }),
        ("/recovery/pve3/power-on", "", RecoveryRequest::PowerOn { node: node() }),
        (
            "/recovery/pve3/power-off",
            "",
            RecoveryRequest::PowerOff { node: node(), even_if_online: false, stop_guests: Vec::new() },
        ),
        (
            "/recovery/pve3/power-off",
            "even_if_online=on&stop_guests=7,8",
            RecoveryRequest::PowerOff { node: node(), even_if_online: true, stop_guests },
        ),
        ("/guests/301/test", "", RecoveryRequest::Test { guest: GuestId(301) }),
    ] {
        let fixture = web_fixture();
        let is_approval = matches!(request, RecoveryRequest::Approve { .. });
        let (refused, allowed) =
            if is_approval { (Role::Technician, Role::Approve) } else { (Role::Approve, Role::Operate) };
        assert_eq!(submit_as(&fixture, refused, path, fields).await.0, StatusCode::FORBIDDEN, "{path}");
        assert_eq!(submit_as(&fixture, allowed, path, fields).await.0, StatusCode::SEE_OTHER, "{path}");
        let stored: Vec<_> = fixture.store.stored_requests().into_iter().map(|stored| stored.ask).collect();
        assert_eq!(stored, [RequestKind::Recovery(request)]);
    }
    let (status, _) = submit_as(&web_fixture(), Role::Operate, "/recovery/pve3/power-off", "stop_guests=db").await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn closing_a_recovery_says_how_many_guests_are_still_down() {
    let page = show(unproved_plan(), Role::Operate, "").await;
    assert_says(text_between(&page, "/recovery/pve3/close", "</form>"), &["Still down: 3 guests", "btn danger"]);
}

#[tokio::test]
async fn a_running_failback_can_be_stopped_and_closing_names_what_is_given_up() {
    let mut plan = running_plan(100);
    plan.lines.iter_mut().for_each(|line| line.state = GuestRestoreState::Done);
    plan.offline = false;
    plan.away = vec![GuestId(301), GuestId(305)];
    plan.moving_back = vec![GuestId(301)];
    plan.first.clear();
    plan.home = [RecoveryAction::Stop { node: "pve3".into() }, RecoveryAction::Close { node: "pve3".into() }]
        .map(|action| RecoveryInstruction::new("Next:", ["pitlane recovery".to_owned()]).with_action(action))
        .into();
    let page = show(plan, Role::Operate, "").await;

    assert_says(text_between(&page, r#"id="failback""#, "</section>"), &["/recovery/pve3/stop"]);
    assert_eq!(page.matches("/recovery/pve3/close").count(), 1);
    assert_says(
        text_between(&page, "<summary>Close the recovery</summary>", "</form>"),
        &["guests 301 and 305", "The running failback ends for good", "cannot be taken back"],
    );
}
