//! A configuration that says "no Ceph on the nodes" switches off every check of Ceph, so it is itself checked.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::wait::{AccessWait, CephWait, ReadingSource, Wait};

use crate::view::DecisionView;

/// # Errors
/// The node runs a Ceph that the configuration denies, or that cannot be ruled out.
pub(crate) fn ensure_no_undeclared_ceph(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    // Unless Ceph is declared, every node that is read in detail has this reading. No other node may leave.
    let Some(reading) = view.seen.runs_ceph.get(node) else { return Ok(()) };
    if view.has_ceph() || !view.cluster()?.is_online(node) {
        return Ok(());
    }

    // The observation limits the reading's age.
    match reading.fresh_value(view.now, Duration::MAX) {
        Ok(false) => Ok(()),
        Ok(true) => Err(undeclared_ceph_wait()),
        Err(why) => Err(AccessWait::CannotSee { source: ReadingSource::Ceph, why }.into()),
    }
}

fn undeclared_ceph_wait() -> Wait {
    let presence = "nodes run its OSDs or monitors, and ceph.setup says that none does".to_owned();
    CephWait::CephUnexpected { presence }.into()
}
