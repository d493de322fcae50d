//! Channels for notices. An adapter makes one attempt to send a notice; `reconcile/delivery.rs` decides whether and
//! when to retry.

mod service;
mod smtp;
mod webhook;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
pub use service::{ServiceChannel, ServiceChannelConfig};
pub use smtp::MailChannel;
pub use webhook::{WebhookChannel, WebhookConfig, WebhookError};

/// Returns every call that pitlane can make to send a notice.
pub fn list_possible_notice_calls() -> Vec<ExternalCall> {
    let url = "the channel's URL; redirects are not followed";
    vec![
        ExternalCall::new(ExternalSystem::Notify, "POST", url, CallEffect::Tell, "the channel's token, if it has one"),
        ExternalCall::new(ExternalSystem::Notify, "PUT", url, CallEffect::Tell, "as the template in use says"),
        ExternalCall::new(ExternalSystem::Mail, "mail", "SMTP", CallEffect::Tell, "the right to hand in mail"),
    ]
}
