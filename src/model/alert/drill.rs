//! The harmless alert of `pitlane drill`. The shipped rule gives it the labels of a failed fan, so that it takes the same
//! routes.

use super::labels::Labels;

pub const DRILL_ALERT_NAME: &str = "PitlaneDrill";
/// The label with the ID of the drill.
pub const DRILL_ID_LABEL: &str = "drill";

pub fn is_drill_alert(labels: &Labels) -> bool {
    labels.get("alertname") == Some(DRILL_ALERT_NAME)
}

/// The alert takes the routes of a real fan's, and its name keeps it from becoming a fault.
pub fn to_drill_alert(fan_alert: &Labels, id: &str) -> Labels {
    fan_alert.with_label("alertname", DRILL_ALERT_NAME).with_label(DRILL_ID_LABEL, id)
}
