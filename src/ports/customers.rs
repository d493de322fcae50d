//! What it takes to write to customers.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::customers::{CustomerList, Letterhead, Message, Route, RouteOutcome};
use pitlane_model::notice::ChannelName;
use pitlane_model::seen::Trouble;

use super::Records;

/// The operator's list of customers.
#[async_trait]
pub trait Customers: Send + Sync {
    async fn list(&self) -> Result<Arc<CustomerList>, Trouble>;
}

/// A list that never changes.
#[async_trait]
impl Customers for Arc<CustomerList> {
    async fn list(&self) -> Result<Arc<CustomerList>, Trouble> {
        Ok(self.clone())
    }
}

/// A way to customers. The message's id is the idempotency key.
#[async_trait]
pub trait CustomerChannel: Send + Sync {
    async fn send_to(&self, address: &str, message: &Message) -> RouteOutcome;
}

/// All of it, for one cluster.
pub struct Mailing {
    pub customers: Box<dyn Customers>,
    pub channels: BTreeMap<ChannelName, Arc<dyn CustomerChannel>>,
    pub records: Arc<dyn Records>,
    pub letterhead: Letterhead,
    /// Who gets a letter that is sent as a test.
    pub test_to: Option<Route>,
}

impl Mailing {
    pub async fn send(&self, route: &Route, message: &Message) -> RouteOutcome {
        match self.channels.get(&route.channel) {
            Some(channel) => channel.send_to(&route.address, message).await,
            None => RouteOutcome::Failed(format!("there is no channel {}", route.channel)),
        }
    }
}
