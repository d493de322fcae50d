//! Ways to people. An adapter sends one notice once when asked; whether and when to try again is decided in `reconcile/delivery.rs`.

mod service;
mod smtp;
mod webhook;

use pitlane_model::reach::{Call, Effect, System};
pub use service::{Service, ServiceConfig};
pub use smtp::MailChannel;
pub use webhook::{Webhook, WebhookConfig, WebhookError};

/// What pitlane can say to people.
pub fn statement() -> Vec<Call> {
    let url = "the channel's URL; redirects are not followed";
    vec![
        Call::new(System::Notify, "POST", url, Effect::Tell, "the channel's token, if it has one"),
        Call::new(System::Notify, "PUT", url, Effect::Tell, "as the template in use says"),
        Call::new(System::Mail, "mail", "SMTP", Effect::Tell, "the right to hand in mail"),
    ]
}
