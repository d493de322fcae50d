//! Adapters for the outside systems, one folder each. No adapter depends on another.

pub mod alertmanager;
pub mod bmc;
pub mod ceph;
mod child;
pub mod customers;
pub mod helper;
pub mod notify;
pub mod pve;
pub mod sensors;
pub mod smtp;
pub mod status_page;
pub mod store;
mod template;
mod text;
pub mod tickets;

use pitlane_model::api::call_catalog::ExternalCall;

/// Returns every call that pitlane can make to an outside system.
pub fn list_calls() -> Vec<ExternalCall> {
    let mut all = [
        pve::call_list::list_calls(),
        helper::HelperVerb::list_calls(),
        ceph::CephCommand::list_calls(),
        bmc::list_calls(),
        sensors::list_calls(),
        alertmanager::AlertmanagerCall::list_calls(),
        tickets::list_ticket_system_calls(),
        notify::list_calls(),
        status_page::list_calls(),
        customers::list_calls(),
    ]
    .concat();
    all.sort();
    all
}
