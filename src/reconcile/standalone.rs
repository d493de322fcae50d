//! Limits the loop to one drain, for `drain --standalone`.

use pitlane_model::alert::AlertEpisode;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;

use crate::Reconciler;

/// The drain for which a command runs a loop of its own.
#[derive(Clone)]
pub struct StandaloneDrain {
    pub node: NodeName,
    /// What the hardware monitor found before the loop began. These alerts are never stored.
    pub alerts: Vec<AlertEpisode>,
}

impl Reconciler {
    #[must_use]
    pub fn with_standalone_drain(self, standalone: Option<StandaloneDrain>) -> Self {
        Self { standalone, ..self }
    }

    pub(crate) fn add_standalone_alerts(&self, observed: &mut Observed) {
        if let Some(drain) = &self.standalone {
            observed.episodes = Vec::from_iter(observed.episodes.iter().chain(&drain.alerts).cloned()).into();
        }
    }
}
