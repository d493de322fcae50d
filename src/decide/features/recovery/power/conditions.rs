//! When a node may be switched off or on. The same conditions decide what the plan offers, whether an order is accepted,
//! and whether its command is sent.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{ClusterSnapshot, PowerState};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{GuestRestore, Outage, PowerReading, RestoreResult, format_power_command};
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::server_identity::ExpectedServer;
use pitlane_model::text::words::{format_guest_ids, format_list};
use pitlane_model::wait::Wait;

use crate::features::recovery::plan::RecoveryFacts;
use crate::gate::ensure_orders_act;
use crate::rules::cluster_needs::{StorageServer, obstacle_to_power_off, votes_left_without_node};
use crate::rules::node_off::{fresh_power_reading, may_run_taken_guests};
use crate::rules::own_guest::find_guest_running_pitlane;
use crate::view::Reading;

pub(super) struct PowerConditions<'a> {
    node: &'a NodeName,
    /// The node's newest outage.
    outage: Option<&'a Outage>,
    facts: &'a RecoveryFacts<'a>,
}

pub(super) fn describe_missing_outage(node: &NodeName) -> Message {
    message!("{node} has no open outage, and pitlane switches only a failed node; [pitlane recovery] lists the outages")
}

pub(super) fn describe_other_machine(node: &NodeName) -> Message {
    message!(
        "the BMC configured for {node} does not report the serial number that jobs.machines has for it, so it may \
         belong to another server; correct one of them"
    )
}

pub(super) fn describe_shared_serial(node: &NodeName) -> Message {
    message!(
        "another node's BMC also reports the serial number of {node}, so pitlane cannot tell the servers apart; \
         `[pitlane doctor]` names both"
    )
}

impl<'a> PowerConditions<'a> {
    pub(super) fn new(node: &'a NodeName, outage: Option<&'a Outage>, facts: &'a RecoveryFacts<'a>) -> Self {
        Self { node, outage, facts }
    }

    pub(super) fn ensure_no_order_is_running(&self) -> Result<(), Message> {
        if self.outage.is_some_and(Outage::has_running_power_order) {
            Err(message!("{} is being switched already; [pitlane recovery {}] shows the result", self.node, self.node))
        } else {
            Ok(())
        }
    }

    /// Checks every condition. For a node that is switched off while it is online, it returns the healthy guests that
    /// stop.
    pub(super) fn ensure_allowed(
        &self,
        to: OnOff,
        may_stop: Option<&BTreeSet<GuestId>>,
    ) -> Result<Option<BTreeSet<GuestId>>, Message> {
        self.ensure_pitlane_may_switch()?;
        let node = self.node;
        let cluster = self.facts.view.cluster().map_err(|wait| {
            message!("{wait}, so pitlane cannot tell whether it is safe to switch {node}; use its BMC or its button")
        })?;
        let (Some(outage), Some(_)) = (self.outage, cluster.nodes.get(node)) else {
            return Err(describe_missing_outage(node));
        };

        let may_run_guests = may_run_taken_guests(node, self.facts.view);
        if to == OnOff::On {
            return self.ensure_may_switch_on(outage, cluster).map(|()| None);
        } else if !outage.is_cause_present() {
            return Err(message!("{node} works again, and pitlane switches only a failed node"));
        } else if outage.response.is_closed() && !may_run_guests {
            return Err(describe_missing_outage(node));
        } else if outage.guests_still_down().next().is_none() && !may_run_guests {
            // With no guest waiting or running twice, nothing outweighs the risk of interrupting a firmware update.
            self.ensure_no_technician_has_node()?;
        }

        // The remaining checks protect what still runs on a node that is online.
        if !self.is_node_online(cluster) {
            return Ok(None);
        } else if outage.is_node_offline() {
            // The outage does not know yet that the node is back, and would count all its guests as down.
            return Err(message!(
                "a member lists {node} as online again; [pitlane recovery {node}] shows how it stands"
            ));
        }

        self.ensure_cluster_can_lose_node()?;
        let healthy = self.healthy_guests_that_would_stop();
        if may_stop.is_some_and(|allowed| healthy.is_subset(allowed)) {
            return Ok(Some(healthy));
        }

        let stops = if healthy.is_empty() {
            "no healthy guest".to_owned()
        } else {
            format!("the healthy {}", format_guest_ids(&Vec::from_iter(healthy.iter().copied())))
        };
        let command = format_power_command(node, OnOff::Off, Some(&healthy));
        Err(message!("{node} is online, and cutting its power stops {stops}; if you want that: {command}"))
    }

    /// Whether either of the two members that were asked lists the node as online.
    pub(super) fn is_node_online(&self, cluster: &ClusterSnapshot) -> bool {
        let second = self
            .facts
            .view
            .second_member_snapshot(self.node)
            .if_known("an order is sent only after the second member has answered")
            .flatten();
        cluster.is_online(self.node) || second.is_some_and(|second| second.is_online(self.node))
    }

    /// The running guests that the outage has not hit: those on the node, and those that use a storage which the node or
    /// one of its guests serves.
    pub(super) fn healthy_guests_that_would_stop(&self) -> BTreeSet<GuestId> {
        // If unknown, every power order is refused.
        let (Some(outage), Ok(cluster)) = (self.outage, self.facts.view.cluster()) else { return BTreeSet::new() };
        let is_here = |server: &StorageServer| match server {
            StorageServer::Node(node) => node == self.node,
            StorageServer::Guest(id) => cluster.guests.get(id).is_some_and(|row| &row.node == self.node),
        };
        let served = self.facts.losses.servers.iter().filter(|(_, server)| is_here(server));
        let served: BTreeSet<String> = served.map(|(name, _)| (*name).to_owned()).collect();
        let running = cluster.guests.iter().filter(|(_, row)| row.power != PowerState::Stopped && !row.template);
        let stopping = running.filter(|(id, row)| {
            if &row.node == self.node {
                !outage.find_restore(**id).is_some_and(|restore| outage.affects_guest(&restore.recovery_info))
            } else {
                self.facts.guests.get(*id).is_some_and(|guest| guest.has_disk_on(&served))
            }
        });
        stopping.map(|(id, _)| *id).collect()
    }

    /// The guests whose configuration is still on the node, and that Proxmox or HA starts when the node is back.
    pub(super) fn guests_started_at_boot(&self) -> Vec<GuestId> {
        // If unknown, every power order is refused.
        let Ok(cluster) = self.facts.view.cluster() else { return Vec::new() };
        let starting = cluster.guests_on(self.node).filter(|(id, row)| {
            let saved = self.outage.and_then(|outage| outage.find_restore(**id)).map(|line| &line.recovery_info);
            let saved = saved.or_else(|| self.facts.guests.get(*id));
            !row.template && saved.is_some_and(|guest| if row.ha { guest.was_running } else { guest.setup.onboot })
        });
        starting.map(|(id, _)| *id).collect()
    }

    fn ensure_pitlane_may_switch(&self) -> Result<(), Message> {
        let node = self.node;
        let view = self.facts.view;
        let expected = ExpectedServer::of_node(node, &view.rules.recovery.machines);
        if !self.facts.rules.power_nodes.contains(node) {
            Err(message!("the BMC of {node} has no account for switching power; set bmc.nodes.{node}.power"))
        } else if expected.serial.is_empty() {
            Err(message!(
                "pitlane switches only a server that it knows by its serial number; set jobs.machines.{node}.serial"
            ))
        } else if let Err(doubt) = expected.identifying_serial() {
            Err(message!("pitlane does not switch {node}: {doubt}; set jobs.machines.{node}.serial to its own number"))
        } else if fresh_power_reading(node, view) == Ok(PowerReading::OtherMachine) {
            Err(describe_other_machine(node))
        } else if fresh_power_reading(node, view) == Ok(PowerReading::SharedSerial) {
            Err(describe_shared_serial(node))
        } else if ensure_orders_act(view.rules).is_err() {
            Err(message!("the mode is observe, so pitlane changes nothing; set mode: approve"))
        } else if let Some(by) = view.name_of_pausing_person_or_file() {
            Err(message!("pitlane is paused by {by}; resume it first"))
        } else {
            Ok(())
        }
    }

    fn ensure_cluster_can_lose_node(&self) -> Result<(), Message> {
        let node = self.node;
        let view = self.facts.view;
        let refusal = |wait: Wait| message!("{node} is online and must stay on: {wait}");

        view.ensure_guests_visible().map_err(refusal)?;
        let votes = votes_left_without_node(node, view).map_err(refusal)?;
        let monitors = obstacle_to_power_off(node, view).map_err(refusal)?;
        if let Some(obstacle) = votes.quorum_obstacle().or(monitors) {
            return Err(refusal(obstacle));
        }

        let stopped = self.facts.losses.ceph.iter().filter(|(_, by_node)| by_node.contains_key(node));
        let stopped: Vec<_> = stopped.map(|(storage, _)| storage).collect();
        if !stopped.is_empty() {
            return Err(message!("{node} is online and must stay on: Ceph needs it for {}", format_list(stopped)));
        }

        let hosts_pitlane = match &view.rules.own.declared {
            DeclaredLocation::Node(own) => own == node,
            DeclaredLocation::Guest(id) => {
                view.cluster().is_known_and("every power order is refused without the cluster", |cluster| {
                    cluster.guests.get(id).is_some_and(|row| &row.node == node)
                })
            }
            DeclaredLocation::Outside | DeclaredLocation::Unset => false,
        };
        let own_guest = match find_guest_running_pitlane(node, view) {
            // The node's guests are read once the order is accepted, and this check runs again before it is sent.
            Err(unread) if unread.needs_detailed_read() => None,
            found => found.map_err(refusal)?,
        };
        if hosts_pitlane || own_guest.is_some() {
            return Err(message!("pitlane itself runs on {node}; move it first, or use the server's BMC or button"));
        }
        Ok(())
    }

    fn ensure_may_switch_on(&self, outage: &Outage, cluster: &ClusterSnapshot) -> Result<(), Message> {
        let node = self.node;
        if self.is_node_online(cluster) {
            return Err(message!("{node} is online, so its power is on"));
        }
        self.ensure_no_technician_has_node()?;

        let guests_where = |condition: &dyn Fn(&GuestRestore) -> bool| -> Vec<GuestId> {
            outage.lines.iter().filter(|line| condition(line)).map(|line| line.recovery_info.guest).collect()
        };
        let in_jobs = guests_where(&|line| {
            line.execution.has_unfinished_changes() || (line.progress.is_open() && line.execution.is_queued())
        });
        if !in_jobs.is_empty() {
            return Err(message!(
                "pitlane is recovering {}; [pitlane recovery {node}] shows how that stands",
                format_guest_ids(&in_jobs)
            ));
        }

        let half_recovered = guests_where(&|line| line.progress.is_open() && line.progress.started_at().is_some());
        if !half_recovered.is_empty() {
            return Err(message!(
                "the recovery of {} has begun and not ended; finish or skip it first: [pitlane recovery {node}]",
                format_guest_ids(&half_recovered)
            ));
        }

        let starting = self.guests_started_at_boot();
        let doubled = guests_where(&|line| {
            line.progress.result() == Some(RestoreResult::Marked) && starting.contains(&line.recovery_info.guest)
        });
        if doubled.is_empty() {
            return Ok(());
        }
        Err(message!(
            "{node} would start a second copy of what is marked as recovered: {}; park the configuration first, as \
             [pitlane recovery {node}] shows",
            format_guest_ids(&doubled)
        ))
    }

    fn ensure_no_technician_has_node(&self) -> Result<(), Message> {
        // A `claim` is the report that the work is done.
        let has_technician = |case: &&Case| {
            matches!(case.phase, Phase::HandedOver { claim: None, .. }) && case.active_helper_work().is_none()
        };
        let Some(case) = self.open_case().filter(has_technician) else { return Ok(()) };
        let is_cancelled = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), .. });
        let id = case.id;
        let command =
            if is_cancelled { message!("[pitlane cancel {id} --hands-off]") } else { message!("[pitlane done {id}]") };
        Err(message!(
            "{} is handed over in case {id}, so somebody may be working on it; when the work is over: {command}",
            self.node
        ))
    }

    fn open_case(&self) -> Option<&'a Case> {
        self.facts.view.state.cases.iter().find(|case| &case.node == self.node)
    }
}
