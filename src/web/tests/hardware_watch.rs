//! Tests that the overview is green only for hardware that is read and good.

use std::sync::Arc;

use pitlane_model::alert::labels::Labels;
use pitlane_model::fan_watch::{FanWatch, TrackedFanWatch, WatchProblem};
use pitlane_model::ids::NodeName;

use super::browser::{assert_says, open_page, text_between};
use super::fakes::{WebFixture, time_after_noon};
use super::node_and_overview::{add_firing_alert, fixture_with_nodes};

/// The last turn has seen no case. pve2 is watched, and pve1 has had `alert` since noon.
fn quiet_fixture(alert: Result<Labels, WatchProblem>) -> WebFixture {
    let fixture = fixture_with_nodes(2, true, &[]);
    fixture.change_snapshot(|snapshot| {
        Arc::make_mut(&mut snapshot.state).cases.clear();
        for (node, alert) in [("pve1", alert), ("pve2", Ok(Labels::new()))] {
            let tracked = TrackedFanWatch::following(None, FanWatch { reading: None, alert }, true, time_after_noon(0));
            snapshot.observed.fan_watch.insert(node.into(), tracked);
        }
    });
    fixture
}

fn tile_of_pve1(page: &str) -> &str {
    text_between(text_between(page, r#"id="nodes""#, "</ul>"), "/nodes/pve1", "</li>")
}

#[tokio::test]
async fn each_tile_says_whether_its_hardware_is_watched() {
    for (alert, banner, row) in [
        (Ok(Labels::new()), "call ok", "good"),
        (Err(WatchProblem::BmcSilent("it hangs".into())), "call you", "fans not watched"),
        (Err(WatchProblem::NoAlertSource), "call idle", "not watched"),
        (Err(WatchProblem::OtherSystem), "call idle", "fans not checked"),
    ] {
        let is_watched = alert.is_ok();

        let page = open_page(&quiet_fixture(alert), "/").await;

        assert_says(&page, &[banner]);
        assert_says(text_between(tile_of_pve1(&page), "Hardware", "</dd>"), &[row]);
        assert_eq!(page.matches(r#"rect class="base""#).count(), 1 + usize::from(is_watched), "{page}");
    }
}

#[tokio::test]
async fn unwatched_nodes_are_named_also_while_the_watched_one_is_out() {
    let fixture = quiet_fixture(Err(WatchProblem::BmcUnavailable("the node has no BMC".into())));
    fixture.change_snapshot(|snapshot| {
        snapshot.observed.fan_watch.get_mut(&NodeName::from("pve2")).expect("it is tracked").is_expected = false;
    });

    assert_says(&open_page(&fixture, "/").await, &["fans of pve1 are not watched"]);
}

#[tokio::test]
async fn a_failing_part_is_amber_before_its_fault_is_confirmed() {
    let fixture = quiet_fixture(Ok(Labels::new()));
    add_firing_alert(&fixture, "pve1");

    let page = open_page(&fixture, "/").await;

    assert_says(&page, &["call you", "Failing now: temperature Inlet of pve1", "card tile you"]);
    assert_says(text_between(tile_of_pve1(&page), "Hardware", "</dd>"), &["say you", "Temperature Inlet"]);
}
