//! Describes the HTTP API of a notification service as data: one request that sends a notice, and optionally one that
//! closes an incident. `docs/reference/templates.md` explains how to write a template; `src/adapters/notify/service.rs` sends the
//! requests.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ticket_template::JsonPointer;

/// Everything about one service. Texts are templates; in a path every value is percent-encoded, in a body it becomes JSON,
/// quotes and all.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane notice template")]
pub struct NoticeTemplate {
    /// What people call it.
    pub service: String,
    /// The channel sets a downtime in a monitoring system while a node is worked on, and gets no other notifications.
    /// `body` sets it and `end` ends it. A request whose body is `null` is not sent.
    #[serde(default)]
    pub downtime: bool,
    /// For a downtime: the requests that are sent, in this order, before it is set and before it is ended.
    #[serde(default)]
    pub before: Vec<PreparatoryRequest>,
    #[serde(default)]
    pub method: NoticeMethod,
    /// Below the channel's `webhook`. Not given: the webhook itself.
    #[serde(default)]
    pub path: String,
    /// Sent with every request. One that is filled with nothing is left out.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    pub body: String,
    /// Where a notice opens an incident: what closes it again. `key` is that of the notice that opened it.
    pub end: Option<EndTemplate>,
    /// Statuses that mean yes. Not given: 200 to 299.
    #[serde(default)]
    pub ok: Vec<u16>,
    /// What a yes says beside its status; one of these has to hold.
    #[serde(default)]
    pub taken: Vec<AcceptanceCheck>,
    /// Where a no is explained; the first place where something stands.
    #[serde(default)]
    pub why: Vec<JsonPointer>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum NoticeMethod {
    #[default]
    POST,
    PUT,
}

/// A request that looks something up or prepares the next.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PreparatoryRequest {
    #[serde(default)]
    pub path: String,
    /// With a body the request is a POST, and without one a GET.
    pub body: Option<String>,
    /// Places in the response, by name. Later texts have what stands there as `found.NAME`, or none.
    #[serde(default)]
    pub keep: BTreeMap<String, JsonPointer>,
}

/// Closes one incident.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EndTemplate {
    #[serde(default)]
    pub method: NoticeMethod,
    #[serde(default)]
    pub path: String,
    pub body: String,
}

/// A place in an answer, and what has to be there. An answer that is no JSON is one text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Taken")]
pub struct AcceptanceCheck {
    pub at: JsonPointer,
    /// Not given: anything.
    pub is: Option<String>,
}
