//! Gives Alertmanager the alert of a drill, where Prometheus cannot raise it.

use pitlane_model::alert::labels::Labels;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use serde_json::json;

use super::calls::AlertmanagerCall;
use super::poll::Alertmanagers;

impl Alertmanagers {
    /// The alert ends by itself at `until`.
    ///
    /// # Errors
    /// No instance answers, or one refuses it.
    pub async fn post_test_alert(&self, labels: &Labels, summary: &str, until: Time) -> Result<(), PortError> {
        let body = json!([{"labels": labels, "annotations": {"summary": summary}, "endsAt": until.to_string()}]);
        let all: Vec<usize> = (0..self.instances.len()).collect();
        self.send_to_one_instance(&all, AlertmanagerCall::PostTestAlert, Some(body)).await
    }
}
