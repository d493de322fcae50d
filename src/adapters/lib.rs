//! Adapters for the outside systems, one folder each. No adapter depends on another.

pub mod alertmanager;
pub mod backup_server;
pub mod bmc;
pub mod capture;
pub mod ceph;
mod child;
pub mod customers;
pub mod helper;
mod helper_calls;
pub mod local_times;
pub mod notify;
pub mod oidc;
pub mod pve;
pub mod sensors;
mod sent_secrets;
pub mod smtp;
pub mod status_page;
pub mod store;
mod template;
mod text;
pub mod tickets;
pub mod webhook;

use pitlane_model::api::call_catalog::ExternalCall;

/// Returns every call that pitlane can make to an outside system.
pub fn list_possible_external_calls() -> Vec<ExternalCall> {
    let mut all = [
        pve::call_list::list_possible_proxmox_calls(),
        helper_calls::HelperVerb::list_possible_calls(),
        helper::SshRestoreScript::list_possible_calls(),
        backup_server::BackupServerCall::list_possible_calls(),
        ceph::CephCommand::list_possible_calls(),
        bmc::list_possible_bmc_calls(),
        sensors::list_possible_prometheus_calls(),
        alertmanager::AlertmanagerCall::list_possible_calls(),
        tickets::list_ticket_system_calls(),
        notify::list_possible_notice_calls(),
        status_page::list_possible_status_page_calls(),
        customers::list_possible_customer_list_calls(),
        oidc::list_possible_identity_provider_calls(),
    ]
    .concat();
    all.sort();
    all
}
