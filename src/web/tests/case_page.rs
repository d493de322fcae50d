//! Tests what the case page folds away, and what it offers.

use axum::http::StatusCode;
use pitlane_model::conversation::ConversationEntry;
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::journal::PersonEvent;
use pitlane_model::request::RequestKind;
use pitlane_model::roles::Role;
use pitlane_model::wait::{CheckWait, HaWait, ShutdownOffer, Wait};

use super::browser::{assert_says, open_page, submit_as, text_between};
use super::fakes::web_fixture;

#[tokio::test]
async fn the_title_says_when_a_person_is_needed() {
    let fixture = web_fixture();
    let title = async || text_between(&open_page(&fixture, "/cases/7").await, "<title>", "</title>").to_owned();
    assert_eq!(title().await, "pve2: fan · pitlane");
    fixture.set_phase(pitlane_model::case::Phase::new_preparing(super::time_after_noon(0)));
    fixture.set_wait(CheckWait::verdict([Wait::Ha(HaWait::HaDisarmed)].into_iter().collect()).into());
    assert_eq!(title().await, "pve2 needs you · pve2: fan · pitlane");
}

#[tokio::test]
async fn the_journal_is_folded_and_rare_actions_are_in_one_menu() {
    let page = open_page(&web_fixture(), "/cases/7").await;
    let timeline = text_between(&page, r#"id="progress""#, "</section>");
    assert!(timeline.contains("alice") && !timeline.contains("<details open"), "{timeline}");
    let (before, menu) = page.split_once("<summary>More actions</summary>").expect("the menu");
    for action in ["/cases/7/vendor", "/cases/7/accept", "Undo the changes without pitlane"] {
        assert!(menu.contains(action) && !before.contains(action), "{action}");
    }
}

#[tokio::test]
async fn a_case_offers_only_the_requests_that_it_would_accept() {
    let mut fixture = web_fixture();
    // This also gives the last turn a cluster.
    fixture.set_all_untrusted_text("web1");
    let offered = async || {
        let page = open_page(&fixture, "/cases/7").await;
        let mut names = vec!["abort", "accept", "done", "heal", "retire"];
        names.retain(|name| page.contains(&format!("/cases/7/{name}")));
        names
    };
    assert_eq!(offered().await, ["abort", "accept", "done"]);
    fixture.change_snapshot(|snapshot| {
        let pitlane_model::seen::Seen::Known { value: cluster, .. } = &mut snapshot.observed.pve.first else {
            panic!("the cluster is known")
        };
        cluster.nodes.values_mut().for_each(|node| node.online = false);
    });
    assert_eq!(offered().await, ["abort", "accept", "done", "retire"]);
    fixture.set_phase(pitlane_model::case::Phase::Stranded { since: super::time_after_noon(0), cancelled: None });
    assert_eq!(offered().await, ["retire"]);
}

#[tokio::test]
async fn one_guest_can_be_tried_again() {
    let fixture = web_fixture();
    fixture.store.fail_migration_of(GuestId(101));
    assert_says(
        &open_page(&fixture, "/cases/7").await,
        &["1 guest in trouble", "No route", r#"name="guest" value="101""#],
    );
    for (fields, status) in [
        ("guest=101", StatusCode::SEE_OTHER),
        ("guest=", StatusCode::SEE_OTHER),
        ("guest=web", StatusCode::BAD_REQUEST),
    ] {
        assert_eq!(submit_as(&fixture, Role::Operate, "/cases/7/retry", fields).await.0, status, "{fields}");
    }
    let asked: Vec<RequestKind> = fixture.store.stored_requests().into_iter().map(|request| request.ask).collect();
    assert_eq!(asked, [Some(GuestId(101)), None].map(|guest| RequestKind::Retry { case: CaseId(7), guest }));
}

#[tokio::test]
async fn a_case_that_guests_block_offers_their_shutdown() {
    let fixture = web_fixture();
    let shutdown_offer = Some(ShutdownOffer { node: "pve2".into(), guests: [GuestId(101), GuestId(102)].into() });
    fixture.set_phase(pitlane_model::case::Phase::new_preparing(super::time_after_noon(0)));
    fixture.set_wait(CheckWait::Verdict { reasons: vec![Wait::Ha(HaWait::HaDisarmed)], shutdown_offer }.into());

    let page = open_page(&fixture, "/cases/7").await;
    assert_says(text_between(&page, r#"action="/drain""#, "</form>"), &[r#"name="shut_down" value="101,102""#]);
}

#[tokio::test]
async fn the_form_for_finished_work_has_no_box_that_would_be_refused() {
    let page = open_page(&web_fixture(), "/cases/7").await;
    let form = text_between(&page, "/cases/7/done", "</form>");
    assert!(form.contains("It is done") && !form.contains("hands_off"), "{form}");
}

#[tokio::test]
async fn the_newest_note_stands_outside_the_folded_journal() {
    let fixture = web_fixture();
    for text in ["Fan ordered", "Hands come at 9"] {
        fixture
            .store
            .append_to_journal(PersonEvent::Remark { by: "kim".into(), text: text.into(), plain: true }.into());
    }

    let page = open_page(&fixture, "/cases/7").await;

    assert_says(text_between(&page, r#"id="note""#, "</section>"), &["Note by kim", "Hands come at 9"]);
}

#[tokio::test]
async fn the_page_shows_ticks_and_serial_checks() {
    let fixture = web_fixture();
    let step = text_between(
        text_between(&open_page(&fixture, "/cases/7").await, r#"<ol class="list">"#, "</ol>"),
        "<li>",
        "</li>",
    )
    .to_owned();
    for entry in [
        ConversationEntry::StepTicked { step },
        ConversationEntry::SerialChecked { right: false, typed: "4711".into() },
    ] {
        fixture.store.append_to_journal(PersonEvent::Conversation { by: "tom".into(), entry }.into());
    }

    let page = open_page(&fixture, "/cases/7").await;

    assert_says(&page, &["The technician was last at the wrong server."]);
    assert_says(text_between(&page, r#"<ol class="list">"#, "</li>"), &["done"]);
}

#[tokio::test]
async fn the_first_person_is_not_offered_the_second_approval() {
    for (first_person, is_offered) in [("kim", true), ("mara", false)] {
        let mut fixture = web_fixture();
        fixture.make_case_await_approval();
        fixture.store.await_second_person_besides(first_person);

        let page = open_page(&fixture, "/cases/7").await;

        assert_eq!(page.contains("/cases/7/approve"), is_offered, "{page}");
    }
}
