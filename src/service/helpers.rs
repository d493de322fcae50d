//! The helper on each member, asked by a person: the loop asks the first that answers, so one that is missing elsewhere would
//! be noticed only when it is needed.

use std::sync::Arc;

use pitlane_config::Config;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::HelperVersion;
use pitlane_model::seen::Trouble;
use pitlane_ports::Clock;

/// Asks the helper of every configured member for its version; nothing changes there. Empty: no helper is configured.
pub async fn ask(config: &Config, clock: Arc<dyn Clock>) -> Vec<(NodeName, Result<HelperVersion, Trouble>)> {
    match super::outside::helper(config, &clock) {
        Some(helper) => helper.versions().await,
        None => Vec::new(),
    }
}
