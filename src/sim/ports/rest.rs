//! The other ports: the helper, Ceph, sensors, BMCs, work orders.

use std::collections::BTreeSet;

use async_trait::async_trait;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, HostName, NodeName, OsdId, TicketRef};
use pitlane_model::notice::Notice;
use pitlane_model::observed::software::Software;
use pitlane_model::observed::{
    AlarmsView, BmcView, CephView, HelperView, Inventory, LocateTarget, OkToStop, Reading, WorkOrderView,
};
use pitlane_model::round::Job;
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::silence::{Silence, SilencesView};
use pitlane_model::step::{StepId, Switch, WorkOrder};
use pitlane_model::time::Time;
use pitlane_ports::{Alarms, Bmc, Ceph, EndSilence, Helper, Notifier, Sensors, Tickets};

use super::SimulatedPorts;
use crate::World;
use crate::world::board::OrderMessage;
use crate::world::{Actor, Call};

/// What the script calls itself.
const HELPER_VERSION: &str = "1";

/// A member whose helper answers; one with quorum if there is any.
fn helper(world: &World, avoid: impl Fn(&NodeName) -> bool) -> Result<NodeName, Trouble> {
    if world.helper.is_empty() {
        return Err(Trouble::NotConfigured("the root helper is not installed".into()));
    }
    let answering = || world.helper.iter().filter(|n| !avoid(n) && world.helper_on(n).is_ok());
    answering()
        .find(|n| world.quorate(n))
        .or_else(|| answering().next())
        .cloned()
        .ok_or_else(|| Trouble::Unreachable("no member's helper answers".into()))
}

#[async_trait]
impl Helper for SimulatedPorts {
    async fn show(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        let shown = self.ask(Call::HelperShow, |world| {
            let member = helper(world, |n| avoid.contains(n))?;
            let quorate = world.quorate(&member);
            let (version, nodes_max) = (HELPER_VERSION.into(), world.helper_max);
            let votes_expected = Some(world.votes().expected());
            Ok((HelperView { member, version, quorate, nodes_max, votes_expected }, world.ours()))
        });
        seen(shown)
    }

    async fn software(&self, node: &NodeName) -> Result<Software, Trouble> {
        self.ask(Call::WorkLook, |world| world.work_look(node))
    }

    async fn begin_job(&self, node: &NodeName, id: &str, job: &Job) -> Result<(), Trouble> {
        self.act(Call::WorkBegin, |world| world.work_begin(node, id, job))
    }

    async fn maintenance(&self, node: &NodeName, to: Switch) -> Result<(), Trouble> {
        self.act(Call::HelperMaintenance, |world| {
            let via = helper(world, |n| n == node)?;
            world.helper_maintenance(Actor::Pitlane, &via, node, to)
        })
    }

    async fn noout(&self, host: &HostName, to: Switch, avoid: &NodeName) -> Result<(), Trouble> {
        self.act(Call::HelperNoout, |world| {
            let via = helper(world, |n| n == avoid)?;
            world.helper_noout(Actor::Pitlane, &via, host, to)
        })
    }

    async fn fail_mgr(&self, mgr: &str, avoid: &NodeName) -> Result<(), Trouble> {
        self.act(Call::HelperFailMgr, |world| {
            let via = helper(world, |n| n == avoid)?;
            world.helper_fail_mgr(Actor::Pitlane, &via, mgr)
        })
    }
}

#[async_trait]
impl Ceph for SimulatedPorts {
    async fn look(&self) -> Seen<CephView> {
        seen(self.ask(Call::CephLook, |world| Ok((world.see_ceph()?, world.ours()))))
    }

    async fn ok_to_stop(&self, host: &HostName, view: &CephView) -> Seen<OkToStop> {
        seen(self.ask(Call::OkToStop, |world| {
            let osds: BTreeSet<_> = view.osds_of(host).map(|(id, _)| *id).collect();
            if osds.is_empty() {
                return Err(Trouble::Refused(format!("the tree has no OSDs under {host}")));
            }
            Ok((world.ask_ok_to_stop(&osds)?, world.ours()))
        }))
    }

    async fn may_stop(&self, osds: &BTreeSet<OsdId>, view: &CephView) -> Seen<OkToStop> {
        seen(self.ask(Call::OkToStop, |world| {
            if let Some(unknown) = osds.iter().find(|id| !view.osds.contains_key(id)) {
                return Err(Trouble::Refused(format!("the tree has no OSD {unknown}")));
            }
            Ok((world.ask_ok_to_stop(osds)?, world.ours()))
        }))
    }

    async fn noout(&self, host: &HostName, to: Switch) -> Result<(), Trouble> {
        self.act(Call::CephNoout, |world| world.set_noout(Actor::Pitlane, host, to))
    }

    async fn fail_mgr(&self, mgr: &str) -> Result<(), Trouble> {
        self.act(Call::CephFailMgr, |world| world.fail_mgr(Actor::Pitlane, mgr))
    }
}

#[async_trait]
impl Sensors for SimulatedPorts {
    async fn read(&self, fault: &FaultKey, _query: &SensorQuery) -> Seen<Reading> {
        self.ask(Call::SensorRead, |world| Ok(world.read_sensor(fault))).unwrap_or_else(Seen::from)
    }
}

#[async_trait]
impl Alarms for SimulatedPorts {
    async fn poll(&self) -> Seen<AlarmsView> {
        seen(self.ask(Call::AlarmsPoll, |world| Ok((world.see_alarms()?, world.ours()))))
    }

    async fn silences(&self) -> Seen<SilencesView> {
        seen(self.ask(Call::SilenceLook, |world| Ok((world.see_silences()?, world.ours()))))
    }

    async fn silence(&self, silence: &Silence, until: Time) -> Result<(), Trouble> {
        self.act(Call::SilenceSet, |world| world.pitlane_silences(silence, until))
    }

    async fn end_silence(&self, which: &EndSilence) -> Result<(), Trouble> {
        self.act(Call::SilenceEnd, |world| {
            let ours = world.see_silences()?.silences;
            let meant = ours.into_iter().filter(|silence| {
                silence.active
                    && !silence.edited
                    && match which {
                        EndSilence::Of(mark) => silence.mark == *mark,
                        EndSilence::Id(id) => silence.id == *id,
                    }
            });
            meant.into_iter().try_for_each(|silence| world.end_silence(Actor::Pitlane, &silence.id))
        })
    }
}

#[async_trait]
impl Bmc for SimulatedPorts {
    async fn look(&self, node: &NodeName) -> Seen<BmcView> {
        seen(self.ask(Call::BmcLook, |world| Ok((world.see_bmc(node)?, world.ours()))))
    }

    async fn inventory(&self, node: &NodeName) -> Seen<Inventory> {
        seen(self.act(Call::BmcInventory, |world| world.parts_outside(node)))
    }

    async fn locate(&self, node: &NodeName, target: &LocateTarget, to: Switch) -> Result<(), Trouble> {
        self.act(Call::BmcLocate, |world| world.locate(Actor::Pitlane, node, target, to))
    }
}

#[async_trait]
impl Notifier for SimulatedPorts {
    async fn send(&self, notice: &Notice) -> Result<(), Trouble> {
        self.act(Call::Notify, |world| {
            // Pulling the kill switch does not stop pages: this is the one effect that it lets through.
            *world.heard.entry(notice.id.clone()).or_default() += 1;
            Ok(())
        })
    }
}

#[async_trait]
impl Tickets for SimulatedPorts {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble> {
        self.act(Call::TicketOpen, |world| Ok(world.open_order(key, case, order)))
    }

    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.act(Call::TicketTell, |world| world.write_to_order(key, case, OrderMessage::Reopen, text))
    }

    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.act(Call::TicketTell, |world| world.write_to_order(key, case, OrderMessage::Comment, text))
    }

    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.act(Call::TicketTell, |world| world.write_to_order(key, case, OrderMessage::Close, text))
    }

    async fn look(&self, case: CaseId) -> Seen<WorkOrderView> {
        seen(self.ask(Call::TicketLook, |world| Ok((world.see_order(case)?, world.ours()))))
    }
}

fn seen<T>(answer: Result<(T, pitlane_model::time::Time), Trouble>) -> Seen<T> {
    match answer {
        Ok((value, at)) => Seen::known(value, at),
        Err(why) => why.into(),
    }
}
