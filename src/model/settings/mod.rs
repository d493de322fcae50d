//! Settings that the configuration reads and that adapters and pages use. Those that decisions use are in `rules`.

pub mod database_address;
pub mod mail;
pub mod notice_template;
pub mod provider;
pub mod role_grants;
mod schema;
pub mod ticket_template;
pub mod tickets;
