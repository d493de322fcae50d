//! `cancel` where more than a drain is at stake: a person at the server, a node that is gone or has failed, a schedule.

use serde_json::json;

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;

#[derive(Clone, Copy, Debug)]
enum Work {
    SomebodyIsWorking,
    OpenReport,
    NodeIsGone,
    FailedNode,
    Schedule,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn cancel_ends_every_kind_of_work() {
    let rows = [Work::SomebodyIsWorking, Work::OpenReport, Work::NodeIsGone, Work::FailedNode, Work::Schedule];
    check_rows(rows, async |work| match work {
        Work::SomebodyIsWorking => nothing_is_undone_while_somebody_works().await,
        Work::OpenReport => an_open_report_refuses_it().await,
        Work::NodeIsGone => guests_of_a_node_that_is_gone_stay_where_they_are().await,
        Work::FailedNode => a_failed_node_leads_to_its_recovery().await,
        Work::Schedule => a_schedule_is_removed().await,
    })
    .await;
}

async fn nothing_is_undone_while_somebody_works() {
    let lab = Homelab::new(Equipment::Plain).await;
    lab.drain().await;
    let actions = lab.count_actions();
    let from_script = lab.run("cancel pve3 --yes").await;
    assert!(from_script.code == 3 && from_script.err.contains("--hands-off"), "{from_script:?}");
    for (reply, code) in [("", 3), ("y", 5)] {
        assert!(lab.read_json("show pve3").await["case"]["phase"]["cancelled"].is_null());
        let mut cancel = lab.start_at_terminal("cancel pve3");
        cancel.answer("Is anybody working on pve3?", reply).await;
        cancel.wait_for_end().await.assert_ends(code, &[]);
    }
    assert!(lab.read_json("show pve3").await["case"]["phase"]["cancelled"].is_object());
    assert_eq!(lab.count_actions(), actions);

    lab.run_ok("cancel pve3 --hands-off").await;
    lab.assert_nothing_is_left().await;
}

async fn an_open_report_refuses_it() {
    let lab = Homelab::with_service(Equipment::Plain).await;
    lab.drain().await;
    let report = json!({"ask": "conversation", "case": 1, "do": "say", "text": "smoke", "report": "more-damage"});
    let request = lab.site.submit_request("tom", &report, "report").await.expect("an answer");
    let path = format!("/api/v1/requests/{}", request["request"].as_str().expect("its id"));
    let reply = async || lab.site.api_get(&path).await.unwrap_or_default();
    let limit = crate::end_to_end::site::EVENT_TIMEOUT;
    lab.site.wait_until("the report is stored", limit, reply, |it| it["reply"]["reply"] == "accepted").await;

    lab.run_and_agree("cancel pve3 --hands-off").await.assert_ends(3, &["nothing was cancelled"]);
    assert!(lab.read_json("show pve3").await["case"]["phase"]["cancelled"].is_null());
}

async fn guests_of_a_node_that_is_gone_stay_where_they_are() {
    let lab = Homelab::new(Equipment::Plain).await;
    lab.drain().await;
    lab.run_and_agree("cancel pve3 --gone").await.assert_ends(3, &["online"]);
    assert!(lab.read_json("show pve3").await["case"]["phase"]["cancelled"].is_null());

    lab.switch_node_off().await;
    let actions = lab.count_actions();
    lab.run_and_agree("cancel pve3 --gone").await.assert_ends(0, &[]);
    lab.assert_no_case_is_open().await;
    assert_eq!(lab.count_actions(), actions);
}

async fn a_failed_node_leads_to_its_recovery() {
    let lab = Homelab::with_service(Equipment::Plain).await;
    lab.let_node_die_during_drain().await;
    lab.run_and_agree("cancel pve3").await.assert_ends(3, &["pitlane recovery pve3"]);

    let given_up = lab.run_and_agree("cancel pve3 --gone").await;
    given_up.assert_ends(0, &["301"]);
    assert!(!given_up.shown.contains("returned to service"), "{}", given_up.shown);
    lab.assert_no_case_is_open().await;
}

async fn a_schedule_is_removed() {
    let mut lab = Homelab::new(Equipment::Full).await;
    let hours = "{days: [mon, tue, wed, thu, fri, sat, sun], from: '01:00', to: '05:00'}";
    lab.site.write_file("policies/nights.calendar.yaml", &format!("calendar: nights\nzone: UTC\nopen: [{hours}]\n"));
    lab.site.write_file("monthly.yaml", "name: monthly\nevery: second Tuesday\nwhen: nights\n");
    lab.start_service().await;
    lab.run_ok("update schedule add monthly.yaml").await;
    for (reply, code, is_kept) in [("n", 3, true), ("y", 0, false)] {
        let mut cancel = lab.start_at_terminal("cancel monthly");
        cancel.answer("[y/N]", reply).await;
        cancel.wait_for_end().await.assert_ends(code, &[]);
        let schedules = lab.read_json("update schedules").await;
        assert_eq!(schedules.to_string().contains("monthly"), is_kept, "{schedules}");
    }
}
