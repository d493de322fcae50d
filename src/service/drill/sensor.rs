//! The drill's first link: a source must have a current reading of a fan of the node.

use pitlane_model::api::drill::DrillResult::{self, Failed, NotChecked, Passed, Waiting};
use pitlane_model::fan_watch::{FanReading, FanWatch, WatchProblem};
use pitlane_model::seen::PortError;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_reconcile::FreshFanWatch;

use super::Drill;

impl Drill {
    pub(super) async fn test_sensor(&self) -> Result<DrillResult, PortError> {
        let node = &self.request.node;
        let fresh = self.read_fan_watch().await?;
        let watch = self.find_own_watch(&fresh)?;
        if let Some(FanReading { source, fans }) = &watch.reading {
            let count = format_count(fans.len(), "fan");
            return Ok(Passed(format!("{} reads {count} of {node}: {}", source.describe_reader(), format_list(fans))));
        }

        let problem = watch.problem().unwrap_or(&WatchProblem::NoFanSource);
        let text = format!("no fan of {node} is read: {problem}");
        Ok(match problem {
            // A drill often follows a restart of pitlane or Prometheus.
            WatchProblem::Pending | WatchProblem::PrometheusUnread(PortError::Unreachable(_)) => Waiting(text),
            WatchProblem::NoSeries { .. } if self.has_prometheus_just_begun().await? => Waiting(text),
            WatchProblem::OtherSystem | WatchProblem::PrometheusUnset | WatchProblem::RulesUnknown(_) => {
                NotChecked(format!("pitlane cannot see the fans of {node}: {problem}"))
            }
            _ => Failed(text),
        })
    }

    /// Such a Prometheus may not have scraped every target yet.
    async fn has_prometheus_just_begun(&self) -> Result<bool, PortError> {
        let Some(prometheus) = self.connect_prometheus()? else { return Ok(false) };
        Ok(prometheus.list_series("count(up offset 1m)").await?.is_empty())
    }

    pub(super) async fn read_fan_watch(&self) -> Result<FreshFanWatch, PortError> {
        // An instance that does not lead has to ask the BMC itself, which the other links do not need.
        let node = self.request.link.depends_on_sensor().then_some(&self.request.node);
        self.leadership.reconciler_for_queries().read_fan_watch(node).await
    }

    pub(super) fn find_own_watch<'a>(&self, fresh: &'a FreshFanWatch) -> Result<&'a FanWatch, PortError> {
        let node = &self.request.node;
        fresh.watch.nodes.get(node).ok_or_else(|| PortError::NotFound(format!("{node} is not a node of this cluster")))
    }
}
