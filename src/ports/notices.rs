//! The ports that queue and deliver notices to operators.

use async_trait::async_trait;
use pitlane_model::notice::{ChannelName, Notice, NoticeId, UndeliveredNotice};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;

/// The queue of notices that are stored but not yet delivered.
#[async_trait]
pub trait NoticeOutbox: Send + Sync {
    /// Lists at most a thousand undelivered notices, oldest first.
    async fn list_undelivered(&self) -> Result<Vec<UndeliveredNotice>, PortError>;

    /// Durably records the result of one delivery attempt.
    async fn record_delivery(
        &self,
        id: &NoticeId,
        channel: &ChannelName,
        attempted_at: Time,
        result: &Result<(), PortError>,
    ) -> Result<(), PortError>;
}

/// A channel for notices. The notice's ID is the idempotency key, so a repeated send has no effect if the receiver
/// supports that.
#[async_trait]
pub trait Notifier: Send + Sync {
    /// Sends one notice through this channel.
    ///
    /// # Errors
    /// After [`PortError::TooSlow`], the notice may have arrived anyway.
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError>;

    /// Sends a test notice. Unlike a normal send, this fails if any one of several recipients is rejected.
    ///
    /// # Errors
    /// See [`Notifier::send_notice`].
    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.send_notice(notice).await
    }
}
