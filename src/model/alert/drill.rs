//! The harmless alert of `pitlane drill`. The shipped rule gives it the labels of a failed fan, so that it takes the same
//! routes.

use super::labels::Labels;

pub const DRILL_ALERT_NAME: &str = "PitlaneDrill";
/// The label with the ID of the drill.
pub const DRILL_ID_LABEL: &str = "drill";

pub fn is_drill_alert(labels: &Labels) -> bool {
    labels.get("alertname") == Some(DRILL_ALERT_NAME)
}

/// The labels with which a real fan's alert would have arrived.
pub fn to_fan_alert(drill_labels: &Labels) -> Labels {
    drill_labels.with_label("alertname", "FanFailed").with_label("name", "FAN1")
}
