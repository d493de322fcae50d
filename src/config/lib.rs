//! Reads the YAML files of configuration and policies, and reports every mistake with its position and a suggested fix.
//!
//! The files never contain secrets; they name the files or environment variables that do. This module only reads and
//! never opens a connection.
//!
//! To add a setting, add a field to the type of its section. That one type defines the syntax, the schema for editors
//! and the value in use. A rule that spans several keys goes into the check function in the same file.

// The following modules read a file, validate it against its schema and collect its mistakes.
mod files;
mod formats;
pub mod mistakes;
mod pem;
mod reader;
mod section;
mod table;
mod table_copy;
pub mod wall_time;
mod yaml_edits;
mod yaml_pitfalls;
mod yaml_tree;

// The following modules handle files other than `pitlane.yaml`: tokens, ticket templates, calendars, policies, their
// tests, and the input of the offline planner.
pub mod calendar_test;
pub mod calendars;
mod icalendar;
pub mod planning;
pub mod policy;
pub mod policy_test;
mod promql_lint;
pub mod rounds;
pub mod shipped;
mod template_text;
pub mod texts;
mod ticket_template;
mod token_edits;
mod tokens;

// The following modules define `pitlane.yaml` and its sections.
mod alarms;
mod backup_servers;
mod bmc;
mod cluster;
mod connection;
pub mod customers;
pub mod exporters;
mod file;
mod http;
mod ipmi;
mod jobs;
mod logo;
mod machines;
mod mail;
mod mapping;
mod monitor;
mod notice_template;
mod notify;
mod own_location;
mod people;
mod proxy;
mod restore_tests;
mod sign_in;
mod status_page;
mod store;
mod tickets;
mod unused_entries;
pub mod update_schedules;

// The following modules load the configuration of a cluster or a fleet, give hints about it, and locate the service and
// its state.
mod fleet;
mod hints;
mod load;
mod locations;
mod names;
mod notify_hints;
mod proxmox_access;
mod tables;

pub use bmc::BmcNode;
pub use cluster::{HelperMemberSettings, ProxmoxSettings};
pub use connection::{ClientCertificateSettings, LoginSettings};
pub use file::{ConfigFile, LogFormat};
pub use files::{Pem, ReadTextError, Secret, read_piped_text, read_secret, read_text_limited, read_text_or_report};
pub use fleet::{ServiceConfig, cluster_state_dir, load_service_config, load_usable_service_config};
pub use formats::{is_dns_name, validate_cluster_name};
pub use hints::{
    config_hints_for_all_clusters, config_hints_for_cluster, config_hints_with_members, hints_that_block_drains,
    warn_if_no_source_of_alerts, warn_if_runtime_directory_is_missing, warn_if_too_few_nodes_can_be_queried,
};
pub use icalendar::{EventUse, parse_icalendar};
pub use load::{ClusterConfig, load_cluster_config};
pub use locations::{
    PolicySettings, ServiceAddress, StoreLocation, find_cluster_file, find_fleet_store_locations, find_store_location,
    find_tokens_file,
};
pub use machines::parse_machine_table;
pub use mail::{MailSettings, parse_mail_address};
pub use mistakes::{Mistake, Mistakes, SourcePosition};
pub use names::references::NameReferences;
pub use names::{CustomerNames, ReportedNames, UnknownName, find_unknown_names};
pub use notify::ChannelSettings;
pub use pem::{ServerCertificate, read_server_certificate};
pub use proxmox_access::find_proxmox_access;
pub use proxy::ProxySettings;
pub use reader::{parse_document, schema_of};
pub use sign_in::{OidcSettings, ProxmoxSignInSettings, SignInSettings};
pub use status_page::{CopySettings, PublicSettings};
pub use store::{PostgresSettings, RetentionSettings, StoreBackupSettings};
pub use table::{TABLE_MAX, TableReport, TableSummary, read_table_file};
pub use table_copy::TableCopy;
pub use tables::LoadedTables;
pub use tickets::{TicketKind, TicketSettings};
pub use token_edits::{TokensText, format_token_entry};
pub use tokens::{TokensFile, parse_tokens_file};
pub use yaml_edits::{format_yaml_entry, with_yaml_change, with_yaml_value};

#[cfg(test)]
mod tests;
