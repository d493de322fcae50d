//! Holds the table of known fields against Proxmox's schema and recordings. The schema's GET methods declare little more
//! than an object's ID, so the fields are taken from the POST that creates it.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::adapters::pve::ha_rules::REQUESTED_STATES;
use pitlane::adapters::pve::known_fields::ObjectList;
use pitlane::adapters::pve::wire::RawTargetObstacles;
use serde_json::{Value, json};

use crate::contracts::pve_schema::schema_methods;
use crate::contracts::pve_scripted::{ScriptedReply, healthy_cluster, recorded_reply, scripted_adapter};

fn parameters_of_post(path: &str) -> Vec<Value> {
    let methods = schema_methods();
    let post = methods.iter().find(|method| method["path"] == path && method["method"] == "POST");
    post.expect("the method")["params"].as_array().expect("parameters").clone()
}

fn values_of<'a>(parameters: &'a [Value], name: &str) -> BTreeSet<&'a str> {
    let parameter = parameters.iter().find(|parameter| parameter["name"] == name).expect("the parameter");
    parameter["enum"].as_array().expect("values").iter().filter_map(Value::as_str).collect()
}

#[test]
fn every_type_and_field_of_the_schema_is_known() {
    for (list, path) in [
        (ObjectList::HaRules, "/cluster/ha/rules"),
        (ObjectList::HaResources, "/cluster/ha/resources"),
        (ObjectList::ReplicationJobs, "/cluster/replication"),
        (ObjectList::SdnZones, "/cluster/sdn/zones"),
    ] {
        let parameters = parameters_of_post(path);
        let fields_of = |kind| list.known_fields(kind).unwrap_or_else(|| panic!("{path} has the type {kind}"));
        let known: BTreeSet<&str> = values_of(&parameters, "type").into_iter().flat_map(fields_of).collect();

        // The token of SDN's lock is not stored.
        let names = parameters.iter().filter_map(|parameter| parameter["name"].as_str());
        let unknown: Vec<&str> = names.filter(|name| !known.contains(name) && *name != "lock-token").collect();
        assert!(unknown.is_empty(), "{path}: {unknown:?}");
    }
}

#[test]
fn the_schema_has_the_states_and_affinities_that_are_read() {
    assert_eq!(values_of(&parameters_of_post("/cluster/ha/resources"), "state"), REQUESTED_STATES.into());
    assert_eq!(values_of(&parameters_of_post("/cluster/ha/rules"), "affinity"), ["positive", "negative"].into());
}

#[test]
fn every_obstacle_and_cause_in_the_schema_of_the_preconditions_is_read() {
    let methods = schema_methods();
    for (path, field) in [
        ("/nodes/{node}/qemu/{vmid}/migrate", "not_allowed_nodes"),
        ("/nodes/{node}/lxc/{vmid}/migrate", "not-allowed-nodes"),
    ] {
        let get = methods.iter().find(|method| method["path"] == path && method["method"] == "GET");
        let obstacles = &get.expect("the method")["returns"]["properties"][field]["properties"];

        for name in obstacles.as_object().expect("the obstacles").keys() {
            let read: RawTargetObstacles = serde_json::from_value(json!({name: []})).expect("an empty list");
            assert!(read.other.is_empty(), "{path}: {name}");
        }

        let causes = &obstacles["blocking-ha-resources"]["items"]["properties"]["cause"]["enum"];
        assert_eq!(causes, &json!(["node-affinity", "resource-affinity"]), "{path}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_recorded_objects_have_no_unknown_field() {
    let cluster =
        healthy_cluster().with_reply("GET /nodes/pve1/replication", recorded_reply("get-nodes-replication-job"));
    assert_eq!(scripted_adapter(&Arc::new(cluster)).find_unknown_fields().await, BTreeSet::new());
}

#[tokio::test(start_paused = true)]
async fn each_unknown_field_and_type_is_named_once() {
    let rule = |name: &str| json!({"rule": name, "type": "resource-affinity", "strict": 0});
    let resources =
        json!([{"sid": "vm:101", "type": "vm", "priority": 5}, {"sid": "ct:200", "type": "ct", "priority": 1}]);
    let cluster = healthy_cluster()
        .with_reply("GET /cluster/ha/rules", ScriptedReply::Data(json!([rule("a"), rule("b")])))
        .with_reply("GET /cluster/ha/resources", ScriptedReply::Data(resources))
        .with_reply("GET /cluster/sdn/zones", ScriptedReply::Data(json!([{"zone": "z", "type": "geneve", "port": 1}])))
        .with_reply(
            "GET /nodes/pve3/replication",
            ScriptedReply::Data(json!([{"id": "1-0", "type": "local", "raw": 1}])),
        );

    let unknown = scripted_adapter(&Arc::new(cluster)).find_unknown_fields().await;
    let expected = [
        "the field priority of HA resources",
        "the field raw of replication jobs",
        "the field strict of HA rules",
        "the type geneve of SDN zones",
    ];
    assert_eq!(unknown, expected.map(str::to_owned).into());
}
