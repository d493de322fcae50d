//! Tests the slow calls that the adapter makes only if the read plan needs them: for QEMU's run state of a VM, because
//! a node's list shows a hung VM as running, and for a node's services.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observation::ReadPlan;
use pitlane::ports::PvePort;
use serde_json::json;

use crate::contracts::guest_migratability::script_with_guest;
use crate::contracts::pve_scripted::{ScriptedReply, healthy_cluster, recorded_reply, scripted_adapter};

const VM: GuestId = GuestId(120);
const STATUS_CALL: &str = "GET /nodes/pve1/qemu/120/status/current";

#[tokio::test(start_paused = true)]
async fn the_run_state_of_a_listed_vm_is_read_only_if_the_plan_asks_for_it() {
    for (run_states, expected, call_count) in [(BTreeSet::from([VM]), Some("io-error"), 1), (BTreeSet::new(), None, 0)]
    {
        let list = json!([{"vmid": 120, "status": "running"}]);
        let status = json!({"vmid": 120, "status": "running", "qmpstatus": "io-error"});
        let preconditions = recorded_reply("get-qemu-migrate-preconditions-ha-strict");
        let script = script_with_guest(VM.0, "qemu", json!({"onboot": 1}), preconditions)
            .with_reply("GET /nodes/pve1/qemu", ScriptedReply::Data(list))
            .with_reply(STATUS_CALL, ScriptedReply::Data(status));
        let script = Arc::new(script);
        let nodes = BTreeSet::from([NodeName::from("pve1")]);
        let read_plan = ReadPlan { nodes, guests: BTreeSet::from([VM]), run_states, ..ReadPlan::default() };

        let view = scripted_adapter(&script).observe_by_plan(&read_plan, &BTreeSet::new()).await;

        let seen = &view.guests[&VM];
        let live = seen.last_value().and_then(|detail| detail.live.as_ref()).unwrap_or_else(|| panic!("{seen:?}"));
        assert_eq!(live.qemu.as_deref(), expected);
        assert_eq!(script.count_requests(STATUS_CALL), call_count);
    }
}

#[tokio::test(start_paused = true)]
async fn services_are_listed_only_if_the_plan_asks_for_them() {
    let node = NodeName::from("pve1");
    let nodes = BTreeSet::from([node.clone()]);
    for (services, call_count) in [(nodes.clone(), 1), (BTreeSet::new(), 0)] {
        let script = Arc::new(healthy_cluster());
        let read_plan = ReadPlan { nodes: nodes.clone(), services, ..ReadPlan::default() };

        let view = scripted_adapter(&script).observe_by_plan(&read_plan, &BTreeSet::new()).await;

        let detail = view.nodes[&node].last_value().expect("the node is read");
        assert_eq!(detail.services.is_some(), call_count == 1);
        assert_eq!(script.count_requests("GET /nodes/pve1/services"), call_count);
    }
}
