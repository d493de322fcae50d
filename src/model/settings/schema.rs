//! JSON schemas of the types that are written as strings in configuration files.

use crate::alert::matcher::LabelMatcher;
use crate::calendar::{CalendarDate, ClockTime, NamedTimeZone};
use crate::ids::{BudgetName, CalendarName, ClusterName, NodeName, PolicyName};
use crate::time::Period;

/// Implements `JsonSchema` for a type that is written as a string. The configuration reader checks values by the format's name.
#[macro_export]
macro_rules! text_format {
    ($type:ty, $name:literal, $format:literal, $example:literal $(, $key:literal: $value:tt)*) => {
        impl schemars::JsonSchema for $type {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> std::borrow::Cow<'static, str> {
                $name.into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!({"type": "string", "format": $format, "examples": [$example] $(, $key: $value)*})
            }
        }
    };
}

text_format!(Period, "Period", "duration", "10m");
text_format!(LabelMatcher, "Matcher", "matcher", r#"alarm_class="fan""#);
text_format!(NodeName, "NodeName", "node-name", "pve1");
text_format!(ClusterName, "ClusterName", "cluster-name", "lab");
text_format!(BudgetName, "BudgetName", "budget-name", "row-7");
text_format!(PolicyName, "PolicyName", "policy-name", "fan");
text_format!(CalendarName, "CalendarName", "calendar-name", "staffed-hours");
text_format!(ClockTime, "ClockTime", "time-of-day", "07:00");
text_format!(CalendarDate, "Date", "day", "2026-12-24");
text_format!(NamedTimeZone, "Zone", "time-zone", "Europe/Berlin");
