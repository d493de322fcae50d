//! Runs the checks of `pitlane doctor` inside the service, for the console, and those of a drill.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_config::ClusterConfig;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::api::drill::{DrillRequest, DrillResult};
use pitlane_model::api::hardware::collect_own_evidence;
use pitlane_ports::DoctorPort;

use super::ClusterContext;
use super::drill::Drill;
use super::leadership::Leadership;
use super::local_backend::InProcessBackend;

/// Checks the systems of the configuration that is in force.
pub(crate) struct ConfiguredDoctor {
    pub config: ClusterConfig,
    pub context: ClusterContext,
    pub leadership: Arc<Leadership>,
}

#[async_trait]
impl DoctorPort for ConfiguredDoctor {
    async fn examine_setup(&self) -> DoctorFindings {
        let snapshot = self.leadership.subscribe_snapshot().borrow().clone();
        let own =
            snapshot.led_by.is_none().then(|| collect_own_evidence(&snapshot.observed, &self.config.rules.monitor));
        pitlane_cli::examine_setup(&self.config, own.as_ref(), &InProcessBackend).await
    }

    async fn test_drill_link(&self, request: DrillRequest) -> DrillResult {
        let Self { config, context, leadership } = self;
        let drill = Drill { config: config.clone(), context: context.clone(), leadership: leadership.clone(), request };
        // A task of its own closes what it has opened, even if the caller hangs up.
        tokio::spawn(drill.test_link()).await.unwrap_or_else(|error| DrillResult::Failed(error.to_string()))
    }
}

/// Checks the demo, which simulates systems that its configuration does not name.
pub(crate) struct DemoDoctor(pub ClusterConfig);

#[async_trait]
impl DoctorPort for DemoDoctor {
    async fn examine_setup(&self) -> DoctorFindings {
        pitlane_cli::examine_demo_setup(&self.0, &InProcessBackend).await
    }
}
