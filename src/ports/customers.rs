//! The ports needed to send letters to customers.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::customers::{CustomerList, CustomerRoute, LetterMessage, Letterhead, RouteOutcome};
use pitlane_model::notice::ChannelName;
use pitlane_model::seen::PortError;

use super::RecordPort;

/// The operator's list of customers.
#[async_trait]
pub trait CustomerSource: Send + Sync {
    async fn load_customers(&self) -> Result<Arc<CustomerList>, PortError>;
}

/// A list that never changes.
#[async_trait]
impl CustomerSource for Arc<CustomerList> {
    async fn load_customers(&self) -> Result<Arc<CustomerList>, PortError> {
        Ok(self.clone())
    }
}

/// A channel for letters to customers. The message's ID is the idempotency key.
#[async_trait]
pub trait CustomerChannel: Send + Sync {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome;
}

/// Everything needed to send the letters of one cluster.
pub struct LetterPorts {
    pub customers: Box<dyn CustomerSource>,
    pub channels: BTreeMap<ChannelName, Arc<dyn CustomerChannel>>,
    pub records: Arc<dyn RecordPort>,
    pub letterhead: Letterhead,
    /// The recipient of test letters.
    pub test_to: Option<CustomerRoute>,
}

impl LetterPorts {
    pub async fn send_letter(&self, route: &CustomerRoute, message: &LetterMessage) -> RouteOutcome {
        match self.channels.get(&route.channel) {
            Some(channel) => channel.send_to_address(&route.address, message).await,
            None => RouteOutcome::Failed(format!("there is no channel {}", route.channel)),
        }
    }
}
