//! Tests that the status page shows only the history that was observed, and promises only what belongs to its headline.

use pitlane::decide::decide_reminders;
use pitlane::model::json::ToJson as _;
use pitlane::model::notice::NotifyRules;
use pitlane::model::status_page::{DayObservation, StatusPageData, StatusPost};
use pitlane::model::time::Time;
use pitlane::readers::FromJson as _;
use pitlane::web::status_page::render_site_files;
use serde_json::{Value, json};

use super::status_page_fire::{add_post, at_minute, empty_site};

const DAY: i64 = 24 * 60;

/// The bars of the last days for each service, oldest first: `.` not observed, `g` good, `o` servers off, `i` incident.
fn last_days(site: &StatusPageData, now: Time) -> Vec<String> {
    let page = render_site_files(site, now).remove("index.html").expect("a front page");
    let letter = |bar: &str| match bar.split('"').next() {
        Some("idle") => '.',
        Some("good") => 'g',
        Some("pit") => 'o',
        Some("you") => 'i',
        other => panic!("{other:?}"),
    };
    let bars_of = |rest: &str| {
        let bars: String =
            rest.split("</svg>").take(1).flat_map(|svg| svg.split("<rect class=\"").skip(1)).map(letter).collect();
        assert_eq!(bars.len(), 60);
        bars.trim_start_matches('.').to_owned()
    };
    page.split("<svg class=\"days\"").skip(1).map(bars_of).collect()
}

fn observe(site: &mut StatusPageData, minute: i64, observation: DayObservation) {
    let day = site.settings.provider.zone.local_time(at_minute(minute)).date();
    site.observed.add_observation(at_minute(minute), day, observation);
}

fn add_maintenance(site: &mut StatusPageData, harm: &str, stages: &[(i64, &str)]) {
    let update = |(minute, stage): &(i64, &str)| {
        json!({
            "at": at_minute(*minute), "begins": at_minute(*minute), "ends": at_minute(minute + 300), "change": "stage",
            "stage": stage, "eta": "on-time", "harm": harm, "emergency": false,
        })
    };
    let mut earlier: Vec<Value> = stages.iter().map(update).collect();
    let latest = earlier.pop();
    let work = json!({"case": site.maintenances.len() + 1, "earlier": earlier, "latest": latest});
    site.maintenances.push(serde_json::from_value(work).expect("a maintenance"));
}

#[test]
fn only_observed_days_are_green() {
    let mut site = empty_site();
    assert_eq!(last_days(&site, at_minute(0)), [""]);
    // pitlane does not run on the third day.
    [0, DAY, 3 * DAY].into_iter().for_each(|minute| observe(&mut site, minute, DayObservation::NoFailure));
    assert_eq!(last_days(&site, at_minute(4 * DAY)), ["gg.g."]);
    let files = render_site_files(&site, at_minute(4 * DAY));
    assert!(files["index.html"].contains("No incident reported. Days without data: 57"));
    assert!(files["history/index.html"].contains("Our records begin on Wednesday 10 March 2027."));
    let components: Value = serde_json::from_str(&files["api/v2/components.json"]).expect("JSON");
    let component = &components["components"][0];
    assert_eq!([&component["created_at"], &component["start_date"]], ["2027-03-10T00:00:00Z", "2027-03-10"]);
}

#[test]
fn a_page_from_before_the_upgrade_keeps_its_incidents_and_claims_no_good_day() {
    let mut site = empty_site();
    add_post(&mut site, json!({"say": "known"}), at_minute(0));
    add_post(&mut site, json!({"say": "resolved"}), at_minute(5));
    let mut released = site.to_json_value();
    released.as_object_mut().expect("an object").remove("observed").expect("the new key");
    let mut site = StatusPageData::from_json(released.to_string().as_bytes()).expect("a state file");
    observe(&mut site, 3 * DAY, DayObservation::NoFailure);
    assert_eq!(last_days(&site, at_minute(3 * DAY)), ["i..g"]);
}

#[test]
fn days_on_which_servers_were_off_are_marked() {
    let mut site = empty_site();
    site.settings.services.push("Network".to_owned());
    (0..7).for_each(|day| observe(&mut site, day * DAY, DayObservation::NoFailure));
    add_maintenance(&mut site, "off", &[(0, "announced"), (2 * DAY - 30, "moving"), (2 * DAY + 30, "done")]);
    add_maintenance(&mut site, "nothing", &[(3 * DAY, "moving"), (3 * DAY + 60, "done")]);
    add_maintenance(&mut site, "off", &[(3 * DAY, "announced"), (4 * DAY, "cancelled")]);
    observe(&mut site, 5 * DAY + 10, DayObservation::GuestsDown);
    observe(&mut site, 5 * DAY + 20, DayObservation::NoFailure);
    assert_eq!(last_days(&site, at_minute(6 * DAY)), ["googgog", "ggggggg"]);
}

#[test]
fn an_incident_never_borrows_the_promise_of_a_maintenance() {
    let mut site = empty_site();
    add_maintenance(&mut site, "nothing", &[(0, "working")]);
    add_post(&mut site, json!({"say": "found"}), at_minute(1));
    site.posts[0].next = None;
    let page = &render_site_files(&site, at_minute(2))["index.html"];
    assert!(!page.contains("Next update by"), "{page}");
}

#[test]
fn nobody_is_reminded_of_a_post_that_pitlane_writes_unless_it_fails_to() {
    let mut site = empty_site();
    let post = add_post(&mut site, json!({"say": "found", "next": "+30m"}), at_minute(0));
    site.posts = vec![StatusPost { next_by_pitlane: true, ..post }];
    let reminders =
        |minute| decide_reminders(&site, None, &[], &NotifyRules::default(), at_minute(minute)).notices.len();
    assert_eq!([28, 31, 33].map(reminders), [0, 0, 1]);
}
