//! The simulated ports other than Proxmox: the helper, Ceph, sensors, alarms, BMCs, notices and tickets.

use std::collections::BTreeSet;

use async_trait::async_trait;
use pitlane_model::alert::silence::{DesiredSilence, SilencesView};
use pitlane_model::fault::FaultKey;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{CaseId, HostName, NodeName, OsdId, TicketRef};
use pitlane_model::notice::Notice;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::drbd::DrbdVolume;
use pitlane_model::observed::finished_nodes::CephCrash;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::{
    AlarmsView, BmcView, CephView, GuestBackup, HelperView, LocateTarget, OkToStop, PartInventory, SensorReading,
    WorkOrderView,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{PowerCallOutcome, PowerReading};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::Time;
use pitlane_ports::{AlarmPort, BmcPort, CephPort, HelperPort, Notifier, SensorPort, SilenceSelector, TicketPort};

use super::SimulatedPorts;
use crate::SimCluster;
use crate::world::tickets::OrderMessage;
use crate::world::{PortCall, SimActor};

/// The version that the helper script reports.
const HELPER_VERSION: &str = "1";

/// Picks a member whose helper responds, preferring one with quorum.
fn pick_helper_member(world: &SimCluster, is_avoided: impl Fn(&NodeName) -> bool) -> Result<NodeName, PortError> {
    if world.helper.is_empty() {
        return Err(PortError::NotConfigured("the root helper is not installed".into()));
    }
    let answering = || world.helper.iter().filter(|n| !is_avoided(n) && world.require_helper_on(n).is_ok());
    answering()
        .find(|n| world.has_quorum(n))
        .or_else(|| answering().next())
        .cloned()
        .ok_or_else(|| PortError::Unreachable("no member's helper answers".into()))
}

#[async_trait]
impl HelperPort for SimulatedPorts {
    async fn read_helper_status(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        let shown = self.run_query(PortCall::HelperShow, |world| {
            let member = pick_helper_member(world, |n| avoid.contains(n))?;
            let quorate = world.has_quorum(&member);
            let version = HELPER_VERSION.into();
            let nodes_max = world.helper_max;
            let votes_expected = Some(world.configured_votes().expected_votes());
            let may_disarm_ha = world.helper_may_disarm_ha;
            Ok((HelperView { member, version, quorate, nodes_max, votes_expected, may_disarm_ha }, world.pitlane_now()))
        });
        result_to_seen(shown)
    }

    async fn find_helper_failure(&self, node: &NodeName) -> Option<PortError> {
        self.lock_cluster().require_helper_on(node).err()
    }

    async fn probe_node_ssh(&self, node: &NodeName) -> Option<String> {
        let world = self.lock_cluster();
        let member = world.nodes.get(node)?;
        let answers = member.is_reachable() && !world.is_path_to_nodes_lost();
        answers.then(|| format!("{} (SSH, port 22)", member.address))
    }

    async fn list_backups(
        &self,
        storage: &str,
        nodes: &[NodeName],
        _: std::time::Duration,
    ) -> Result<Vec<GuestBackup>, PortError> {
        if !self.lock_cluster().backups.helper_lists {
            return Err(PortError::NotConfigured(format!("pitlane-hand does not know `backups {storage}`")));
        }
        self.run_query(PortCall::HelperShow, |world| {
            let member = pick_helper_member(world, |node| !nodes.contains(node))?;
            if world.backups.stores.get(storage).is_none_or(|store| store.hangs) {
                Err(PortError::TooSlow("its backups were not listed in time".to_owned()))
            } else {
                Ok(world.all_backups_on(storage, &member))
            }
        })
    }

    async fn read_links(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        self.run_query(PortCall::HelperLinks, |world| world.read_links(node))
    }

    async fn read_drbd_volumes(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError> {
        self.run_query(PortCall::HelperDrbd, |world| world.read_drbd_volumes(node))
    }

    async fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError> {
        self.run_query(PortCall::WorkLook, |world| world.read_software(node))
    }

    async fn begin_job(&self, node: &NodeName, id: &str, job: &HelperJob) -> Result<(), PortError> {
        self.run_action(PortCall::WorkBegin, |world| world.begin_update_script_job(node, id, job))
    }

    async fn set_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), PortError> {
        self.run_action(PortCall::HelperMaintenance, |world| {
            let via = pick_helper_member(world, |n| n == node)?;
            world.helper_set_maintenance(SimActor::Pitlane, &via, node, to)
        })
    }

    async fn end_backup(&self, node: &NodeName) -> Result<(), PortError> {
        self.run_action(PortCall::HelperEndBackup, |world| {
            world.require_helper_may_end_backup(node)?;
            world.end_backup(SimActor::Pitlane, node);
            Ok(())
        })
    }

    async fn set_ha_armed(&self, to: OnOff) -> Result<(), PortError> {
        self.run_action(PortCall::HelperArming, |world| world.helper_set_ha_armed(&pick_arming_member(world)?, to))
    }

    async fn disarm_ha_until_boot(&self) -> Result<(), PortError> {
        self.run_action(PortCall::HelperArming, |world| {
            world.helper_set_ha_armed(&pick_arming_member(world)?, OnOff::Off)?;
            world.mark_for_arming_at_boot();
            Ok(())
        })
    }
}

/// The real adapter asks another member after a failure, and so gets to one that has the command.
fn pick_arming_member(world: &SimCluster) -> Result<NodeName, PortError> {
    pick_helper_member(world, |member| !world.has_arming_commands(member))
        .or_else(|_| pick_helper_member(world, |_| false))
}

#[async_trait]
impl CephPort for SimulatedPorts {
    async fn observe_ceph(&self, _: &BTreeSet<NodeName>) -> Seen<CephView> {
        result_to_seen(self.run_query(PortCall::CephLook, |world| Ok((world.read_ceph()?, world.pitlane_now()))))
    }

    async fn check_host_ok_to_stop(&self, host: &HostName, view: &CephView, _: &BTreeSet<NodeName>) -> Seen<OkToStop> {
        result_to_seen(self.run_query(PortCall::OkToStop, |world| {
            let osds: BTreeSet<_> = view.osds_on_host(host).map(|(id, _)| *id).collect();
            if osds.is_empty() {
                return Err(PortError::Refused(format!("the tree has no OSDs under {host}")));
            }
            Ok((world.query_ok_to_stop(&osds)?, world.pitlane_now()))
        }))
    }

    async fn check_osds_ok_to_stop(
        &self,
        osds: &BTreeSet<OsdId>,
        view: &CephView,
        _: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop> {
        result_to_seen(self.run_query(PortCall::OkToStop, |world| {
            if let Some(unknown) = osds.iter().find(|id| !view.osds.contains_key(id)) {
                return Err(PortError::Refused(format!("the tree has no OSD {unknown}")));
            }
            Ok((world.query_ok_to_stop(osds)?, world.pitlane_now()))
        }))
    }

    async fn read_crashes(&self, _: &BTreeSet<NodeName>) -> Result<Vec<CephCrash>, PortError> {
        self.run_query(PortCall::CephCrashes, |world| world.list_ceph_crashes())
    }

    async fn set_noout(&self, host: &HostName, to: OnOff, avoid: &BTreeSet<NodeName>) -> Result<(), PortError> {
        self.run_action(PortCall::CephNoout, |world| {
            if !world.ceph_through_helper {
                return world.set_noout(SimActor::Pitlane, host, to);
            }
            let via = pick_helper_member(world, |node| avoid.contains(node))?;
            world.helper_set_noout(SimActor::Pitlane, &via, host, to)
        })
    }

    async fn fail_mgr(&self, mgr: &str, avoid: &BTreeSet<NodeName>) -> Result<(), PortError> {
        self.run_action(PortCall::CephFailMgr, |world| {
            if !world.ceph_through_helper {
                return world.fail_mgr(SimActor::Pitlane, mgr);
            }
            let via = pick_helper_member(world, |node| avoid.contains(node))?;
            world.helper_fail_over_ceph_manager(SimActor::Pitlane, &via, mgr)
        })
    }
}

#[async_trait]
impl SensorPort for SimulatedPorts {
    async fn read_sensor(&self, fault: &FaultKey, _query: &SensorQuery) -> Seen<SensorReading> {
        self.run_query(PortCall::SensorRead, |world| Ok(world.read_sensor(fault))).unwrap_or_else(Seen::from)
    }
}

#[async_trait]
impl AlarmPort for SimulatedPorts {
    async fn poll_alerts(&self) -> Seen<AlarmsView> {
        result_to_seen(self.run_query(PortCall::AlarmsPoll, |world| Ok((world.poll_alarms()?, world.pitlane_now()))))
    }

    async fn list_silences(&self) -> Seen<SilencesView> {
        result_to_seen(self.run_query(PortCall::SilenceLook, |world| Ok((world.read_silences()?, world.pitlane_now()))))
    }

    async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError> {
        self.run_action(PortCall::SilenceSet, |world| world.set_pitlane_silence(silence, until))
    }

    async fn end_silence(&self, which: &SilenceSelector) -> Result<(), PortError> {
        self.run_action(PortCall::SilenceEnd, |world| {
            let ours = world.read_silences()?.silences;
            let matching = ours.into_iter().filter(|silence| {
                silence.active
                    && !silence.edited
                    && match which {
                        SilenceSelector::Mark(mark) => silence.mark == *mark,
                        SilenceSelector::Id(id) => silence.id == *id,
                    }
            });
            matching.into_iter().try_for_each(|silence| world.end_silence(SimActor::Pitlane, &silence.id))
        })
    }
}

#[async_trait]
impl BmcPort for SimulatedPorts {
    async fn observe_bmc(&self, node: &NodeName) -> Seen<BmcView> {
        result_to_seen(self.run_query(PortCall::BmcLook, |world| Ok((world.read_bmc(node)?, world.pitlane_now()))))
    }

    async fn read_inventory(&self, node: &NodeName) -> Seen<PartInventory> {
        result_to_seen(self.run_action(PortCall::BmcInventory, |world| world.read_bmc_inventory_with_read_time(node)))
    }

    fn forget_in_band_inventory(&self, node: &NodeName) {
        self.lock_cluster().forget_failed_parts_list(node);
    }

    async fn set_locate_led(&self, node: &NodeName, target: &LocateTarget, to: OnOff) -> Result<(), PortError> {
        self.run_action(PortCall::BmcLocate, |world| world.set_locate_led(SimActor::Pitlane, node, target, to))
    }

    async fn observe_power(&self, node: &NodeName, serial: &str) -> Seen<PowerReading> {
        result_to_seen(
            self.run_query(PortCall::BmcLook, |world| Ok((world.read_bmc_power(node, serial)?, world.pitlane_now()))),
        )
    }

    async fn switch_power(&self, node: &NodeName, serial: &str, to: OnOff) -> PowerCallOutcome {
        let outcome = self.run_action(PortCall::BmcPower, |world| world.switch_power_by_bmc(node, serial, to));
        outcome.unwrap_or_else(|error| PowerCallOutcome::Doubtful { why: error.to_string() })
    }
}

#[async_trait]
impl Notifier for SimulatedPorts {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.run_action(PortCall::Notify, |world| {
            // The kill switch is not checked here, because pitlane may send notices even while the switch is pulled.
            *world.delivered_notices.entry(notice.id.clone()).or_default() += 1;
            Ok(())
        })
    }
}

#[async_trait]
impl TicketPort for SimulatedPorts {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        self.run_action(PortCall::TicketOpen, |world| Ok(world.open_work_order(key, case, order)))
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.run_action(PortCall::TicketTell, |world| world.write_to_order(key, case, OrderMessage::Reopen, text))
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.run_action(PortCall::TicketTell, |world| world.write_to_order(key, case, OrderMessage::Comment, text))
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.run_action(PortCall::TicketTell, |world| world.write_to_order(key, case, OrderMessage::Close, text))
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        result_to_seen(
            self.run_query(PortCall::TicketLook, |world| Ok((world.read_work_order(case)?, world.pitlane_now()))),
        )
    }
}

fn result_to_seen<T>(timed_result: Result<(T, pitlane_model::time::Time), PortError>) -> Seen<T> {
    match timed_result {
        Ok((value, at)) => Seen::known(value, at),
        Err(why) => why.into(),
    }
}
