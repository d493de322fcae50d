//! External ticket systems: Request Tracker, any system with a JSON API that a template describes, and mail.
//!
//! `contract.rs` has the logic that all systems share; each adapter supplies only the API calls. A ticket's "done" is
//! never trusted here: it is a technician's claim, and its consequences are decided elsewhere.

mod cached;
mod call;
mod contract;
mod error;
pub mod hook;
mod http;
mod ids;
mod linked;
mod mail;
mod mirrored;
mod rt;
mod status;

pub use cached::CachedTickets;
pub use contract::drill::mail_test_ticket;
pub use contract::{
    CaseLink, ExternalTicket, NewTicket, SearchScope, TargetStatus, TeamTickets, TicketSetupReport, TicketSystem,
};
pub use error::TicketError;
pub use http::{HttpTicketConfig, HttpTickets};
pub use linked::JobLinkTickets;
pub use mail::MailTickets;
pub use mirrored::MirroredTickets;
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
pub use rt::{RequestTracker, RtConfig};
pub use status::TicketStatus;

/// Lists the calls that pitlane can make to ticket systems.
///
/// For templates only the HTTP methods are listed, because the operator chooses the paths. A template may delete only
/// its own session; the configuration rejects any other deletion.
pub fn list_ticket_system_calls() -> Vec<ExternalCall> {
    let mut all = rt::RtCall::list_possible_api_calls();
    for method in ["GET", "POST", "PUT", "PATCH"] {
        let effect = if method == "GET" { CallEffect::Read } else { CallEffect::Tell };
        all.push(ExternalCall::new(
            ExternalSystem::TicketTemplate,
            method,
            "PATH",
            effect,
            "as the template in use says",
        ));
    }
    let needs = "session.close of a template that logs in";
    all.push(ExternalCall::new(ExternalSystem::TicketTemplate, "DELETE", "SESSION", CallEffect::Tell, needs));
    all
}

#[cfg(test)]
mod tests;
