//! A BMC that is read through its own node cannot be asked while the node is off, or lacks what the read needs. The
//! node is then not watched, which is no fault: only a BMC that was asked can be silent.

use std::time::Duration;

use pitlane_model::in_band::InBandObstacle;
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::seen::PortError;

use super::ReadAnswer;
use super::node::NodeMonitor;

impl NodeMonitor {
    pub(super) fn is_read_in_band(&self) -> bool {
        self.rules.is_read_in_band(&self.record.node)
    }

    /// Shows that the BMC is not read while its node is offline, nor until the first answer afterwards.
    pub(super) fn follow_node_of_in_band_bmc(&mut self) {
        if !self.is_read_in_band() || !self.is_source_enabled(MonitorSource::BmcSummary) {
            return;
        }

        let is_shown_offline = self.hardware.in_band_obstacle == Some(InBandObstacle::NodeOffline);
        let obstacle = match (self.is_online, is_shown_offline) {
            (false, false) => InBandObstacle::NodeOffline,
            (true, true) => InBandObstacle::NodeStarting,
            (false, true) | (true, false) => return,
        };

        self.silent_since = None;
        self.hardware.set_in_band_obstacle(Some(obstacle));
        for source in [MonitorSource::BmcSummary, MonitorSource::BmcEventLog] {
            self.publish_failure(source, PortError::from(obstacle).into_plain_error());
        }
    }

    /// Notes whether the read has reached the BMC, and returns the answer with an ordinary error.
    pub(super) fn note_in_band_obstacle(
        &mut self,
        source: MonitorSource,
        answer: Result<ReadAnswer, PortError>,
        elapsed: Duration,
    ) -> Result<ReadAnswer, PortError> {
        if !source.is_from_bmc() || !self.is_read_in_band() {
            return answer;
        }
        let obstacle = match answer.as_ref().err() {
            Some(PortError::InBand(obstacle, _)) => Some(*obstacle),
            _ => None,
        };

        if source == MonitorSource::BmcSummary {
            if obstacle.is_none() && self.hardware.in_band_obstacle.is_some() {
                // The log is asked rarely after it has met the same obstacle.
                self.timers.entry(MonitorSource::BmcEventLog).or_default().retry_if_failed(elapsed);
            }
            self.hardware.set_in_band_obstacle(obstacle);
        } else if source == MonitorSource::BmcEventLog && obstacle.is_some() {
            // Otherwise the log itself would be blamed until the next summary.
            self.hardware.set_in_band_obstacle(obstacle);
        }

        let has_listed_parts = self.record.listed_classes.contains_key(&MonitorSource::BmcSummary);
        answer.map_err(|why| match why {
            // A BMC that has listed parts is still there, and may know of a fault.
            PortError::InBand(obstacle, text) if has_listed_parts && obstacle.is_lack_of_setup() => {
                PortError::Unreachable(text)
            }
            PortError::InBand(InBandObstacle::NoDevice, text) => PortError::NotFound(text),
            other => other.into_plain_error(),
        })
    }
}
