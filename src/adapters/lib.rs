//! The outside systems, one folder each; none knows another.

pub mod alertmanager;
pub mod bmc;
pub mod ceph;
mod child;
pub mod customer_list;
pub mod helper;
pub mod notify;
pub mod pve;
pub mod sensors;
pub mod site_copy;
pub mod smtp;
pub mod store;
mod template;
mod text;
pub mod tickets;

use pitlane_model::reach::Call;

/// Everything that pitlane can say to the systems around it.
pub fn statement() -> Vec<Call> {
    let mut all = [
        pve::statement::statement(),
        helper::Verb::statement(),
        ceph::Command::statement(),
        bmc::statement(),
        sensors::statement(),
        alertmanager::ApiCall::statement(),
        tickets::statement(),
        notify::statement(),
        site_copy::statement(),
        customer_list::statement(),
    ]
    .concat();
    all.sort();
    all
}
