//! The port to Ceph.

use std::collections::BTreeSet;

use async_trait::async_trait;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::finished_nodes::CephCrash;
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::{PortError, Seen};

/// Ceph, accessed through the root helper or a local client. No change is sent through a node in `avoid`, and a read
/// only if no other node answers.
#[async_trait]
pub trait CephPort: Send + Sync {
    /// Observes Ceph. The monitors' quorum is read first, in the same poll as everything else.
    async fn observe_ceph(&self, avoid: &BTreeSet<NodeName>) -> Seen<CephView>;
    /// Observes Ceph, and asks in the same client whether `osds` may stop together. Only a yes is returned; without one,
    /// the question has to be asked by itself.
    async fn observe_ceph_with_approval(
        &self,
        _osds: &BTreeSet<OsdId>,
        avoid: &BTreeSet<NodeName>,
    ) -> (Seen<CephView>, Option<OkToStop>) {
        (self.observe_ceph(avoid).await, None)
    }
    /// Asks `osd ok-to-stop` for all OSDs of the host together, as listed in the OSD tree.
    async fn check_host_ok_to_stop(
        &self,
        host: &HostName,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop>;
    /// Asks `osd ok-to-stop` for exactly these OSDs together. This method itself refuses an OSD that is missing from
    /// the OSD tree, because Ceph would report it as safe to stop.
    async fn check_osds_ok_to_stop(
        &self,
        osds: &BTreeSet<OsdId>,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop>;
    /// Lists the crashes of daemons that nobody has archived.
    async fn read_crashes(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<CephCrash>, PortError>;
    async fn set_noout(&self, host: &HostName, state: OnOff, avoid: &BTreeSet<NodeName>) -> Result<(), PortError>;
    async fn fail_mgr(&self, mgr: &str, avoid: &BTreeSet<NodeName>) -> Result<(), PortError>;
}
