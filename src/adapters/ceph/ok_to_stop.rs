//! Asks Ceph whether OSDs may stop together, and checks its answer.

use std::collections::BTreeSet;

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::seen::{PortError, Seen};
use tokio::time::sleep;

use super::wire::{self, OkToStopResponse};
use super::{CallScope, CephClient, CephCommand, CephError, CephOutput};

impl CephClient {
    // Ceph would approve stopping OSDs that do not exist, so a host without OSDs is refused here.
    pub(super) async fn query_host_ok_to_stop(
        &self,
        host: &HostName,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<OkToStop, CephError> {
        let osds: BTreeSet<_> = view.osds_on_host(host).map(|(id, _)| *id).collect();
        if osds.is_empty() {
            return Err(CephError::InvalidRequest(format!("the tree shows no OSD on a host named {host}")));
        }
        self.run_ok_to_stop(osds, avoid).await
    }

    pub(super) async fn query_osds_ok_to_stop(
        &self,
        osds: &BTreeSet<OsdId>,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<OkToStop, CephError> {
        if let Some(unknown) = osds.iter().find(|id| !view.osds.contains_key(id)) {
            return Err(CephError::InvalidRequest(format!("the tree shows no OSD {unknown}")));
        }
        if osds.is_empty() {
            return Err(CephError::InvalidRequest("no OSD is named".to_owned()));
        }
        self.run_ok_to_stop(osds.clone(), avoid).await
    }

    /// Ceph approves even without quorum, so the answer counts only together with a view from the same observation.
    async fn run_ok_to_stop(&self, osds: BTreeSet<OsdId>, avoid: &BTreeSet<NodeName>) -> Result<OkToStop, CephError> {
        let scope = CallScope::new(self.timeouts.ok_to_stop, avoid);
        let command = CephCommand::OkToStop(osds.clone());
        let answer = loop {
            let answer = self.run_command(&command, scope).await?;
            match answer.rc {
                0 | 16 => break answer,
                // EAGAIN: a manager has just taken over, and will know the answer shortly.
                11 if self.timeouts.pause < scope.time_left() => sleep(self.timeouts.pause).await,
                _ => return Err(CephError::from_output(&command.command_line(), &answer)),
            }
        };
        parse_ok_to_stop(osds, &answer)
    }

    /// Converts the result of `ok-to-stop` to an observation dated now. The result describes the moment of the last
    /// attempt, however long the retries took.
    pub(super) fn observation_from_result(&self, result: Result<OkToStop, CephError>) -> Seen<OkToStop> {
        match result {
            Ok(result) => Seen::known(result, self.clock.now()),
            Err(error) => PortError::from(error).into(),
        }
    }
}

pub(super) fn parse_ok_to_stop(osds: BTreeSet<OsdId>, answer: &CephOutput) -> Result<OkToStop, CephError> {
    let command = CephCommand::OkToStop(osds.clone());
    let body: OkToStopResponse = wire::parse_output(&command, &answer.stdout)?;
    let garbled = |why: &str| Err(CephError::BadResponse { command: command.command_line(), why: why.to_owned() });
    if body.osds != osds.iter().map(|id| id.0).collect() {
        return garbled("it is about other OSDs than those asked for");
    }
    if body.ok_to_stop != (answer.rc == 0) {
        return garbled("its exit code and its body disagree");
    }
    Ok(OkToStop { asked: osds, ok: body.ok_to_stop, ok_pgs: body.num_ok_pgs, bad_pgs: body.num_not_ok_pgs })
}
