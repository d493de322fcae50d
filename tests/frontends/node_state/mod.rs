//! The pages, the API, the command line and the metrics must agree on a node's state, and on who has to act.

mod assessment;
mod served_turn;
mod situations;

use pitlane::model::api::views::ClusterSummary;
use pitlane::model::conversation::ProblemKind;
use pitlane::model::customers::AnswerChoice::{Call, Later, Read};
use pitlane::model::recovery::{CardColour, RecoveryRequest};
use pitlane::model::request::RequestKind;
use pitlane::model::rules::AutomationMode;
use pitlane::model::seen::PortError;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::NodeOutCause;
use pitlane::ports::StorePort as _;
use served_turn::ServedTurn;
use situations::*;

const SERIAL: Option<&str> = Some("5N81-4D2W");

/// The part of `page` from the first `start` up to the next `end`.
fn part_of<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    let rest = &page[page.find(start).unwrap_or_else(|| panic!("{start} is not in\n{page}"))..];
    rest.split(end).next().unwrap_or(rest)
}

fn banner_of(page: &str) -> &str {
    part_of(page, "<section class=\"call ", "</section>")
}

fn tile_of_pve2(overview: &str) -> &str {
    let mut tiles = overview.split("<li class=\"card tile ").skip(1);
    part_of(tiles.nth(1).expect("a tile for each node"), "", "</li>")
}

#[track_caller]
fn assert_says(text: &str, present: &[&str], absent: &[&str]) {
    present.iter().for_each(|words| assert!(text.contains(words), "{words} is not in\n{text}"));
    absent.iter().for_each(|words| assert!(!text.contains(words), "{words} is in\n{text}"));
}

#[tokio::test]
async fn every_front_end_agrees_on_the_condition_and_on_who_must_act() {
    let answered = answered_while_another_node_is_out;
    let down = Some("pve2 has failed: 2 guests are down");
    for (name, turn, condition, actor, headline) in [
        ("quiet", quiet(), "in-service", "nobody", None),
        ("just offline", just_offline(), "not-seen", "nobody", None),
        ("failed", failed(), "failed", "operator", down),
        ("recovery begun", recovery_begun(), "failed", "operator", down),
        ("proved off", proved_off(), "failed", "operator", down),
        ("guests recovered", guests_recovered(), "failed", "technician", Some("pve2 has failed")),
        ("recovery disabled", stranded_without_recovery(), "failed", "operator", down),
        ("storage lost", storage_lost(), "failed", "operator", Some("pve2 has lost a storage: 2 guests are down")),
        ("with the technician", with_technician(), "out", "technician", None),
        ("question", technician_wrote(None), "out", "operator", None),
        ("report", technician_wrote(Some(ProblemKind::MoreDamage)), "out", "operator", None),
        ("approval", awaiting_approval(), "waits", "operator", None),
        ("guest down", guest_down_in_observe(), "waits", "operator", None),
        ("no answer", answered(&[]), "waits", "pitlane", None),
        ("objection", answered(&[Later]), "waits", "operator", None),
        ("wish for a call", answered(&[Call]), "waits", "operator", None),
        ("objection settled", answered(&[Later, Read]), "waits", "pitlane", None),
    ] {
        println!("situation: {name}");
        check_front_ends(turn, condition, actor, headline).await;
    }
}

/// Checks what every front end says about pve2. `headline` is given if the node has failed.
async fn check_front_ends(turn: TurnSnapshot, condition: &str, actor: &str, headline: Option<&str>) {
    let needs_operator = actor == "operator";
    let has_case = !turn.state.cases.is_empty();
    let fleet_line = ClusterSummary::from_snapshot("lab".into(), AutomationMode::Approve, &turn, noon());
    assert_eq!(fleet_line.person_needed.len(), usize::from(needs_operator));
    let served = ServedTurn::start(turn, SERIAL).await;

    let node = &served.api_json("/api/v1/nodes").await[1];
    let situation = &node["situation"];
    assert_eq!((situation["condition"].as_str(), situation["actor"].as_str()), (Some(condition), Some(actor)));
    assert_eq!(node["state"] == "needs-person", needs_operator);
    assert_eq!(&served.api_json("/api/v1/status").await["nodes"][1], situation);

    let metrics = served.api_text("read", "/metrics").await;
    assert_says(&metrics, &[&format!("pitlane_node_condition{{condition=\"{condition}\",node=\"pve2\"}} 1")], &[]);
    assert_eq!(metrics.contains("pitlane_person_needed{node=\"pve2\"} 1"), needs_operator);

    let mut printed = vec![served.command("status").await];
    assert_eq!(printed[0].to_lowercase().contains("\npve2 is offline, "), condition == "not-seen", "{}", printed[0]);
    let overview = served.page("operate", "/").await;
    let node_page = served.page("operate", "/nodes/pve2").await;
    let mut pages = vec![overview.clone()];
    if has_case {
        assert_eq!(&served.api_json("/api/v1/cases/1").await["situation"], situation);
        printed.push(served.command("show 1").await);
        pages.push(served.page("operate", "/cases/1").await);
    }
    for text in &printed {
        assert_eq!(text.contains("pve2 needs an operator"), needs_operator, "{text}");
        assert_says(text, headline.as_slice(), &[]);
    }
    let colour = match headline {
        Some(_) => "no\"",
        None if needs_operator => "you\"",
        None => "",
    };
    let tile = tile_of_pve2(&overview);
    assert!(tile.starts_with(colour), "{tile}");
    assert_eq!(tile.contains("Needs you"), needs_operator && headline.is_none(), "{tile}");
    assert_eq!(node_page.contains("Needs you"), tile.contains("Needs you"));
    for banner in pages.iter().map(|page| banner_of(page)) {
        assert_says(banner, &[&format!("class=\"call {colour}")], &[]);
        assert_says(banner, headline.as_slice(), &[if needs_operator { "Nothing for you" } else { "needs you" }]);
    }
    if let Some(headline) = headline {
        assert_says(banner_of(&node_page), &[headline], &[]);
        if needs_operator {
            assert_says(&served.page("operate", "/news").await, &[headline], &["No incident is open"]);
        }
    }
}

#[tokio::test]
async fn a_failed_node_looks_failed_before_and_after_the_recovery_begins() {
    for turn in [failed(), recovery_begun()] {
        let has_case = !turn.state.cases.is_empty();
        let served = ServedTurn::start(turn, SERIAL).await;
        let overview = served.page("operate", "/").await;
        assert_says(part_of(&overview, "class=\"failed no\"", "</ol>"), &["pve2", "Confirm it is off <small>now"], &[]);
        assert_says(&overview, &["<h2>Failed</h2>"], &["<h2>In maintenance</h2>", "<ol class=\"lane\""]);
        let tile = tile_of_pve2(&overview);
        assert_says(tile, &["Failed", "no answer since", "2 guests down"], &["Drained", "None in 7 days"]);
        assert_says(&overview, &["aria-label=\"pve2: has failed\""], &[]);
        let node_page = served.page("operate", "/nodes/pve2").await;
        assert_says(&node_page, &["href=\"/recovery/pve2\"", "5N81-"], &["4D2W", "action=\"/drain\""]);
        assert_says(&served.command("status").await, &["pitlane recovery off pve2 --serial SERIAL"], &[]);
        if has_case {
            assert_says(&served.page("operate", "/cases/1").await, &[], &["pve2: pve2", "4D2W"]);
            assert_says(&served.command("show 1").await, &["Switch it off"], &["Do not power it off"]);
        }
    }
    let served = ServedTurn::start(guests_recovered(), SERIAL).await;
    let overview = served.page("operate", "/").await;
    assert_says(part_of(&overview, "Handed over</h3>", "</li>"), &["car no", "pve2"], &[]);
    assert_says(&overview, &[], &["class=\"failed no\""]);
    assert_says(&served.page("operate", "/nodes/pve2").await, &["5N81-4D2W"], &[]);
    assert_says(&served.command("show 1").await, &["pve2 has failed, and was confirmed off"], &["Do not power it off"]);
}

#[tokio::test]
async fn the_count_of_red_guests_is_explained_while_a_node_is_out() {
    for (mut turn, is_explained) in [(quiet(), false), (with_technician(), true)] {
        state_of(&mut turn).card_counts.cards.insert(CardColour::Red, 32);
        let served = ServedTurn::start(turn, SERIAL).await;
        for text in [served.command("status").await, served.page("operate", "/").await] {
            assert_eq!(text.contains("With pve2 out of service"), is_explained, "{text}");
        }
    }
}

#[tokio::test]
async fn show_does_not_refer_to_itself() {
    let served = ServedTurn::start(stranded_without_recovery(), SERIAL).await;
    assert_says(&served.command("status").await, &["see pitlane show 1"], &[]);
    assert_says(&served.command("show 1").await, &["needs an operator"], &["see pitlane show"]);
}

async fn stored_requests(served: &ServedTurn) -> Vec<RequestKind> {
    let state = served.store.load_state().await.expect("the state");
    state.requests.into_iter().map(|request| request.ask).collect()
}

#[tokio::test]
async fn the_sheet_of_a_failed_node_asks_for_the_serial_and_then_for_the_power() {
    let served = ServedTurn::start(recovery_begun(), SERIAL).await;
    let sheet = served.sheet_path().await;
    let first = served.page("read", &sheet).await;
    assert_says(
        &first,
        &["READ THE SERIAL FIRST", "5N81-", "name=\"serial\""],
        &["4D2W", "DO NOT TOUCH", "It is off<"],
    );
    let wrong = served.page("read", &format!("{sheet}/off?serial=4D1W")).await;
    assert_says(&wrong, &["WRONG SERVER"], &["4D2W", "It is off<"]);
    served.post_form(&format!("{sheet}/off"), "serial=4D1W").await;
    assert_eq!(stored_requests(&served).await, []);
    assert_says(&served.page("read", &format!("{sheet}/off?serial=4d2w")).await, &["SWITCH IT OFF", "It is off<"], &[]);
    served.post_form(&format!("{sheet}/off"), "serial=4d2w").await;
    let off = RequestKind::Recovery(RecoveryRequest::Off { node: "pve2".into(), serial: "4d2w".into() });
    assert_eq!(stored_requests(&served).await, [off]);
}

#[tokio::test]
async fn a_sheet_confirms_no_power_off_that_it_did_not_ask_for() {
    let mut blind = recovery_begun();
    blind.observed.pve.first = PortError::Unreachable("no route".into()).into();
    for (turn, serial, board) in [
        (recovery_begun(), None, "CALL THE OPERATOR FIRST"),
        (blind, SERIAL, "DO NOT TOUCH"),
        (proved_off(), SERIAL, "DO NOT SWITCH IT ON"),
        (stranded_without_recovery(), SERIAL, "DO NOT TOUCH"),
    ] {
        let served = ServedTurn::start(turn, serial).await;
        let sheet = served.sheet_path().await;
        assert_says(&served.page("read", &sheet).await, &[board], &["/off\""]);
        served.post_form(&format!("{sheet}/off"), "serial=4D2W").await;
        assert_eq!(stored_requests(&served).await, [], "{board}");
    }
}

#[tokio::test]
async fn a_sheet_confirms_a_power_off_only_if_the_configuration_allows_it() {
    let served = ServedTurn::start_with_sheet_right(recovery_begun(), SERIAL, false).await;
    let sheet = served.sheet_path().await;
    assert_says(&served.page("read", &sheet).await, &["CALL THE OPERATOR FIRST"], &["/off\"", "4D2W"]);
    served.post_form(&format!("{sheet}/off"), "serial=4D2W").await;
    assert_eq!(stored_requests(&served).await, []);
}

#[tokio::test]
async fn an_objection_stays_visible_in_the_customers_words_while_another_node_is_out() {
    for (choice, headline, count) in
        [(Later, "bakery objects", "1 customer objects"), (Call, "bakery wants a call", "1 customer wants a call")]
    {
        let served = ServedTurn::start(answered_while_another_node_is_out(&[choice]), SERIAL).await;
        for path in ["/", "/cases/1"] {
            assert_says(banner_of(&served.page("operate", path).await), &[headline, CUSTOMER_WORDS], &[]);
            assert_says(&served.page("read", path).await, &[count], &["bakery", CUSTOMER_WORDS, "needs you"]);
        }
        assert_says(part_of(&served.page("operate", "/").await, "Planned work", "</table>"), &[CUSTOMER_WORDS], &[]);
        assert_says(&served.command("show 1").await, &[headline, CUSTOMER_WORDS], &[]);
        for path in ["/api/v1/cases/1", "/api/v1/status", "/api/v1/nodes"] {
            assert_says(&served.api_text("read", path).await, &[], &["bakery", CUSTOMER_WORDS]);
        }
    }
}

/// The store of this test has no journal, so an overview that searched journals would find no question.
#[tokio::test]
async fn the_overview_shows_a_technicians_question_without_reading_any_journal() {
    let served = ServedTurn::start(technician_wrote(None), SERIAL).await;
    let overview = served.page("operate", "/").await;
    assert_says(banner_of(&overview), &["The technician at pve2 needs an answer", "May I switch it on?"], &[]);
}

#[tokio::test]
async fn the_date_and_the_letters_stand_where_people_approve() {
    let served = ServedTurn::start(awaiting_approval(), SERIAL).await;
    for path in ["/", "/cases/1"] {
        assert_says(banner_of(&served.page("operate", path).await), &["January", "3 customers are notified"], &[]);
    }
    let overview = served.page("read", "/").await;
    assert_says(
        part_of(&overview, "Planned work", "</table>"),
        &["January", "pve2: new firmware", "not notified yet"],
        &[],
    );
    assert_says(banner_of(&overview), &["waits for an approval"], &[]);
    assert_says(&served.command("show 1").await, &["Date: 2026-01-19 12:00 UTC", "an email to 3 customers"], &[]);
    let plan = served.command("drain pve2 --dry-run").await;
    assert_says(&plan, &["Date: 2026-01-19 12:00 UTC", "an email to 3 customers"], &[]);
}

#[tokio::test]
async fn a_nodes_page_says_when_its_backups_were_read() {
    let served = ServedTurn::start(quiet(), SERIAL).await;
    assert_says(part_of(&served.page("read", "/nodes/pve2").await, "Read at", "</p>"), &["4 min ago"], &[]);
}

#[tokio::test]
async fn the_status_tab_is_not_green_while_a_skipped_guest_is_down() {
    let page = ServedTurn::start(guest_skipped(), SERIAL).await.page("operate", "/news").await;
    assert_says(&page, &["Skipped and still down: 101 (web)."], &["class=\"call ok\""]);
}

#[tokio::test]
async fn status_says_why_a_node_without_a_case_counts_as_out() {
    let mut turn = quiet();
    turn.display.out_causes.insert("pve2".into(), NodeOutCause::HaMaintenance);
    let served = ServedTurn::start(turn, SERIAL).await;

    let expected = ["is in HA maintenance mode, so it counts as out", "node-maintenance disable pve2"];
    assert_says(&served.command("status").await, &expected, &[]);
    assert_eq!(served.api_json("/api/v1/status").await["nodes"][1]["out_cause"], "ha-maintenance");
}
