//! Proxmox VE, over its HTTP API.
//!
//! The layers, from the bottom up: [`transport`] moves bytes, [`client`] chooses the member to ask and enforces the
//! limits, [`error`] classifies failures, [`wire`] parses responses, and [`calls`] lists every request that pitlane can
//! make. [`views`] and [`detail`] convert responses to the model's types, and [`ProxmoxAdapter`] implements the port.
//!
//! This module never asks the node under maintenance about the cluster, never repeats a request whose outcome is
//! unknown, and never turns an unreadable response into an empty one. It has no call that deletes a guest, a disk, a
//! backup or a snapshot.

mod backup_description;
mod backup_rows;
pub(crate) mod bindings;
pub mod call_list;
pub mod calls;
mod capture;
mod ceph_detection;
pub mod classify;
pub mod client;
mod clocks;
mod cluster_tasks;
pub mod detail;
mod discovery;
mod disk_health;
pub mod endpoint;
pub mod error;
mod guest_actions;
pub mod ha_rules;
pub mod https;
mod identity;
mod inventory;
pub mod known_fields;
mod layout;
mod maintenance;
pub mod manager;
mod member_choice;
mod migration_network;
mod monitor;
mod network;
mod node_activity;
mod observe;
mod observe_details;
mod package_versions;
mod pins;
mod port_error;
mod port_names;
mod probe;
mod proxmox;
mod queued_reads;
mod replication_rows;
pub mod request;
mod requirements;
mod setup;
mod sign_in;
pub mod snapshot;
mod storage_paths;
mod survey;
mod task_log;
mod token_expiry;
pub mod transport;
mod unlisted;
pub mod upid;
pub mod views;
mod votes;
pub mod wire;

pub use backup_description::parse_backup_description;
pub use ceph_detection::DetectedCeph;
pub use client::{MemberRoute, PveCallLimits, PveClient, PveResponse};
pub use discovery::{DiscoveryTrust, NODE_CERTIFICATE_REMEDY, fetch_node_name};
pub use endpoint::PveEndpoint;
pub use error::{PveError, PveRefusal};
pub use https::{HttpsTransport, PveConnectionLimits};
pub use pitlane_net::tls::{CertificateFingerprint, TlsTrust};
pub use proxmox::{ProxmoxAdapter, ProxmoxMember, ProxmoxOptions};
pub use request::{ApiToken, PveCall};
pub use sign_in::ProxmoxSignIn;
pub use transport::{HttpTransport, TransportError};
pub use upid::ParsedUpid;
