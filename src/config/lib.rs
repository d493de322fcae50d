//! Configuration and policies: YAML files, read once, every mistake told with its place and what to write instead.
//!
//! Secrets never stand in these files: they name files or environment variables that hold them. Reading ends here;
//! nothing in here opens a connection.
//!
//! To add a setting, add it to the type that has its neighbours. The type is how the setting is written, described for editors
//! and used; a rule across several keys goes into the `check` beside it.

// How a file is read: mistakes, texts and their formats, what a name stands for, a file against its schema.
mod files;
mod formats;
pub mod mistakes;
mod pem;
mod reader;
mod section;
mod table;
mod tree;
mod typed;
pub mod wall;

// Files of their own: tokens, templates of ticket systems, calendars, policies, their tests, and the offline planner's.
pub mod calendar_test;
pub mod calendars;
pub mod planning;
pub mod policy;
pub mod policy_test;
mod query;
pub mod round;
pub mod shipped;
mod template_text;
pub mod texts;
mod ticket_template;
mod tokens;

// The sections of `pitlane.yaml`, and the whole of it.
mod alarms;
mod bmc;
mod cluster;
pub mod customers;
pub mod exporters;
mod file;
mod http;
mod jobs;
mod machines;
mod mail;
mod mapping;
mod notice_template;
mod notify;
mod own;
mod public;
mod store;
mod tickets;

// What the process is told: one cluster or a fleet, what is still worth knowing, and where things are.
mod address;
mod fleet;
mod hints;
mod load;

pub use address::{
    PolicySettings, ServiceAddress, Whereabouts, cluster_file, fleet_whereabouts, whereabouts,
};
pub use bmc::BmcNode;
pub use cluster::{HelperMember, ProxmoxSettings};
pub use file::{ConfigFile, LogFormat};
pub use files::{Pem, Secret, Unreadable, piped, secret_in, text_or_mistake, text_within};
pub use fleet::{Service, serve, state_of};
pub use formats::cluster_name;
pub use hints::{hints, hints_of};
pub use load::{Config, load};
pub use mail::MailSettings;
pub use mistakes::{Mistake, Mistakes, Place};
pub use notify::ChannelSettings;
pub use public::{CopySettings, PublicSettings};
pub use reader::{read, schema_of};
pub use store::{Backup, Database, Keep};
pub use tickets::{TicketKind, TicketSettings};
pub use tokens::{TokensFile, read_tokens};

#[cfg(test)]
mod tests;
