//! Compares the simulated HA manager with recordings of HA on a real cluster.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use pitlane::adapters::pve::manager;
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::HaView;
use pitlane::model::on_off::OnOff;
use pitlane::sim::SimCluster;
use pitlane::sim::world::SimRunState;
use serde_json::Value;

/// The polls of one recorded scenario: the time, the poll's name, and the response.
struct HaTimeline(Vec<(f64, String, Value)>);

impl HaTimeline {
    fn from_file(file: &str) -> Self {
        let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/data/pve/recordings").join(file);
        let text = fs::read(path).expect("a recording");
        let recording: Value = serde_json::from_slice(&text).expect("JSON");
        let samples = recording["samples_on_change"].as_array().expect("samples").iter();
        let good = samples.filter(|sample| sample["http"] == 200);
        let polls = good.map(|sample| {
            let poll = sample["poll"].as_str().expect("a poll").to_owned();
            (sample["t"].as_f64().expect("a time"), poll, sample["body"].clone())
        });
        Self(polls.collect())
    }

    /// Returns the last response to this poll at or before `at` seconds.
    fn last_response(&self, poll: &str, at: f64) -> &Value {
        let mut before = self.0.iter().filter(|(t, name, _)| name == poll && *t <= at);
        &before.next_back().expect("it was asked before").2
    }

    fn ha_view_at(&self, at: f64) -> HaView {
        let status = serde_json::from_value(self.last_response("ha-manager-status", at).clone()).expect("it decodes");
        manager::ha_view_from_status(status).expect("with quorum")
    }

    /// Builds a three-node simulated cluster with each guest's node, run state and HA state as recorded at `at`
    /// seconds.
    fn sim_cluster_at(&self, at: f64, no_failback: &[u32]) -> SimCluster {
        let mut builder = SimCluster::builder(3);
        let rows = self.last_response("cluster-resources", at).as_array().expect("rows");
        for row in rows.iter().filter(|row| row["type"] == "qemu") {
            let id = row["id"].as_str().and_then(|id| id.strip_prefix("qemu/")).expect("an id");
            let id = id.parse().expect("a number");
            let runs = row["status"] == "running";
            builder = builder.with_guest(id, row["node"].as_str().expect("a node"), |guest| {
                guest.run = if runs { SimRunState::Running } else { SimRunState::Stopped };
                guest.template = row["template"] == 1;
            });
        }
        let managed: Vec<u32> = self.ha_view_at(at).services.keys().map(|id| id.0).collect();
        let mut world = builder.with_ha_guests(&managed).build();
        for id in no_failback {
            world.ha.resources.get_mut(&GuestId(*id)).expect("managed").failback = false;
        }
        world
    }
}

fn switch_maintenance(world: &mut SimCluster, node: &str, to: OnOff) {
    world.human_sets_maintenance(&node.into(), to);
    world.advance_secs(60);
}

/// Returns the node that each HA guest is on, or is migrating to.
fn ha_destinations(ha: &HaView) -> BTreeMap<GuestId, NodeName> {
    ha.services.iter().map(|(id, s)| (*id, s.target.as_ref().unwrap_or(&s.node).clone())).collect()
}

/// pve3 runs one HA guest and one other, and pve2 runs six others. The basic scheduler counts them all.
#[test]
fn the_scheduler_counts_every_running_guest() {
    let recording = HaTimeline::from_file("ha-maintenance-local-iso-timeline.json");
    let mut world = recording.sim_cluster_at(0.5, &[106]);
    let iso = Some("local:iso/tool.iso".to_owned());
    world.guests.get_mut(&GuestId(123)).expect("it is there").local_cdrom = iso;
    world.human_sets_maintenance(&"pve1".into(), OnOff::On);
    while world.ha.services[&GuestId(123)].target.is_none() {
        world.advance_secs(1);
    }
    let recorded = ha_destinations(&recording.ha_view_at(20.5));
    assert_eq!(ha_destinations(&world.ha_view()), recorded);
    assert!([106, 123, 130].iter().all(|id| recorded[&GuestId(*id)] == "pve3".into()), "{recorded:?}");
    // An older release counts only HA guests, so it chooses pve2, which runs none.
    let mut older = recording.sim_cluster_at(0.5, &[106]);
    older.nodes.values_mut().for_each(|node| node.version = "8.4.14".to_owned());
    older.human_sets_maintenance(&"pve1".into(), OnOff::On);
    older.advance_secs(60);
    assert_eq!(older.guests[&GuestId(106)].node, "pve2".into());
}

/// When the second node enters maintenance, HA moves on guests from the first and loses track of their original node.
/// One guest has no failback.
#[test]
fn with_two_nodes_in_maintenance_ha_fails_back_only_to_the_last() {
    let recording = HaTimeline::from_file("ha-two-nodes-maintenance-timeline.json");
    let mut world = recording.sim_cluster_at(27.0, &[106]);
    for (node, to, at) in
        [("pve1", OnOff::On, 55.5), ("pve3", OnOff::On, 95.0), ("pve1", OnOff::Off, 118.0), ("pve3", OnOff::Off, 157.0)]
    {
        switch_maintenance(&mut world, node, to);
        let recorded = recording.ha_view_at(at);
        assert_eq!(ha_destinations(&world.ha_view()), ha_destinations(&recorded), "{node} {to:?}");
        let remembered = |ha: &HaView, id| ha.services[&GuestId(id)].maintenance_node.clone();
        assert_eq!(remembered(&world.ha_view(), 106), remembered(&recorded, 106), "{node} {to:?}");
    }
    assert_eq!(world.guests[&GuestId(130)].node, "pve3".into(), "it was on pve1 before both");
}
