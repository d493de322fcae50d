//! A schedule as it is written: its own keys beside those of a round file. The latter are taken from [`RoundFile`], so
//! that a schedule has every key that a round file has.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::{Map, Value, json};

use super::super::{RoundFile, StandingApproval};
use super::{DayRule, UpdateSchedule};
use crate::time::Period;

#[derive(Serialize, Deserialize, JsonSchema)]
struct ScheduleKeys {
    /// The schedule's name. Its rolling updates are named after it and their day, such as `monthly-2027-01-12`.
    #[schemars(extend("examples" = ["monthly"]))]
    name: String,
    /// The day, in words: `Tuesday` (weekly), `second Tuesday` (monthly), `last Friday`, or `first Saturday of every
    /// third month`. Set this or `reboot_due`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    every: Option<DayRule>,
    /// Run when a node's reboot has been due for this long. Set this or `every`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reboot_due: Option<Period>,
    /// How long before its date a rolling update is planned and its plan is sent. Default: `7d` for a monthly
    /// schedule, otherwise `2d`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    plan_ahead: Option<Period>,
    /// The kinds of change and downtime that need no approval. Without it, a person approves every plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    standing_approval: Option<StandingApproval>,
    #[serde(flatten)]
    #[schemars(skip)]
    round_keys: Map<String, Value>,
}

/// The keys of a round file whose meaning or default differs in a schedule.
const CHANGED_DESCRIPTIONS: [(&str, &str); 4] = [
    ("when", "The name of a calendar. The date is its window that opens on the schedule's day, in its time zone."),
    (
        "work",
        "What is done on each node: upgrade its packages, only reboot it, or run a script. Default: `upgrade`, or \
         `reboot` with `reboot_due`.",
    ),
    ("reboot", "When a node is rebooted. Default: `always` for `work: reboot` with `every`, otherwise `if-needed`."),
    ("refresh", "Refresh the package lists on every node before planning. Default: `true` for `work: upgrade`."),
];

impl<'de> Deserialize<'de> for UpdateSchedule {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let ScheduleKeys { name, every, reboot_due, plan_ahead, standing_approval, mut round_keys } =
            ScheduleKeys::deserialize(deserializer)?;
        if round_keys.insert("round".to_owned(), name.into()).is_some() {
            return Err(de::Error::custom("a schedule has no key round; write name"));
        }
        let work = if reboot_due.is_some() { "reboot" } else { "upgrade" };
        let is_upgrade = *round_keys.entry("work").or_insert(work.into()) == "upgrade";
        round_keys.entry("refresh").or_insert(is_upgrade.into());
        if reboot_due.is_some() {
            round_keys.entry("reboot").or_insert("if-needed".into());
        }
        let file = RoundFile::deserialize(Value::Object(round_keys)).map_err(de::Error::custom)?;
        Ok(Self { every, reboot_due, plan_ahead, standing_approval, file })
    }
}

impl Serialize for UpdateSchedule {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { every, reboot_due, plan_ahead, standing_approval, file } = self.clone();
        let Value::Object(mut round_keys) = serde_json::to_value(&file).map_err(ser::Error::custom)? else {
            return Err(ser::Error::custom("a round file is an object"));
        };
        round_keys.remove("round");
        // A round file leaves this key out when it is off, which a schedule would read as on.
        round_keys.insert("refresh".to_owned(), file.refresh.into());
        ScheduleKeys { name: file.round, every, reboot_due, plan_ahead, standing_approval, round_keys }
            .serialize(serializer)
    }
}

impl JsonSchema for UpdateSchedule {
    fn schema_name() -> Cow<'static, str> {
        "UpdateSchedule".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let keys_of = |schema: Schema| schema.get("properties").and_then(Value::as_object).cloned().unwrap_or_default();
        let mut keys = keys_of(ScheduleKeys::json_schema(generator));
        keys.extend(keys_of(RoundFile::json_schema(generator)).into_iter().filter(|(key, _)| key != "round"));
        for (key, description) in CHANGED_DESCRIPTIONS {
            if let Some(Value::Object(schema)) = keys.get_mut(key) {
                schema.insert("description".to_owned(), json!(description));
                schema.remove("default");
            }
        }
        if let Some(Value::Object(when)) = keys.get_mut("when") {
            when.insert("examples".to_owned(), json!(["nights"]));
        }
        schemars::json_schema!({
            "description": "A rolling update that recurs.",
            "type": "object",
            "properties": keys,
            "required": ["name", "when"],
            "additionalProperties": false,
        })
    }
}
