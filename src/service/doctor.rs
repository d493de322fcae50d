//! Runs the checks of `pitlane doctor` inside the service, for the console.

use async_trait::async_trait;
use pitlane_config::ClusterConfig;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_ports::DoctorPort;

use super::local_backend::InProcessBackend;

/// Checks the systems of the configuration that is in force.
pub(crate) struct ConfiguredDoctor(pub ClusterConfig);

#[async_trait]
impl DoctorPort for ConfiguredDoctor {
    async fn examine_setup(&self) -> DoctorFindings {
        pitlane_cli::examine_setup(&self.0, &InProcessBackend).await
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
