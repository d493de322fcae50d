//! Finds what a newer Proxmox lists and pitlane does not know, for `doctor`. Decoding ignores an unknown field, because
//! refusing it would stop all work after an update. An unknown type makes the guests unknown that depend on the object.

mod table;

use std::collections::BTreeSet;

use futures::future::join_all;
use pitlane_model::text::sanitize::sanitize_name;
use serde_json::{Map, Value};
pub use table::ObjectList;

use super::request::PveCall;
use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter};

type ListedObject = Map<String, Value>;

impl ProxmoxAdapter {
    /// Returns phrases such as "the field weight of HA rules". A list that cannot be read is left out.
    pub async fn find_unknown_fields(&self) -> BTreeSet<String> {
        let route = MemberRoute::default();
        let mut lists: Vec<(ObjectList, PveCall<Vec<ListedObject>>)> = vec![
            (ObjectList::HaRules, calls::ha_rules().with_response_type()),
            (ObjectList::HaResources, calls::ha_resources().with_response_type()),
            (ObjectList::SdnZones, calls::sdn_zones().with_response_type()),
        ];
        if let Ok(status) = self.client.send_call(&calls::cluster_status(), &route).await {
            let online = status.value.member_rows().filter(|row| row.online.is_some_and(|flag| flag.0));
            for node in online.filter_map(|row| row.name.as_deref()) {
                lists.push((ObjectList::ReplicationJobs, calls::replication_jobs(node).with_response_type()));
            }
        }

        let answers = join_all(lists.iter().map(|(_, call)| self.client.send_call(call, &route)).collect::<Vec<_>>());
        let mut unknown = BTreeSet::new();
        for ((list, _), answer) in lists.iter().zip(answers.await) {
            let objects = answer.map(|answer| answer.value).unwrap_or_default();
            unknown.extend(objects.iter().flat_map(|object| describe_unknown_parts(*list, object)));
        }
        unknown
    }
}

fn describe_unknown_parts(list: ObjectList, object: &ListedObject) -> Vec<String> {
    let Some(kind) = object.get("type").and_then(Value::as_str) else { return Vec::new() };
    let Some(known) = list.known_fields(kind) else {
        return vec![format!("the type {} of {}", sanitize_name(kind), list.title())];
    };

    let known: BTreeSet<&str> = known.collect();
    let unknown = object.keys().filter(|field| !known.contains(field.as_str()));
    unknown.map(|field| format!("the field {} of {}", sanitize_name(field), list.title())).collect()
}
