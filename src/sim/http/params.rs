//! The parameters of a call, and their validation against a schema. A parameter that the schema does not list is
//! refused with Proxmox's own error message.

use std::collections::BTreeMap;

use serde_json::Value;

/// The parameters from the path, the query and the body, with their values unconverted.
#[derive(Clone, Debug, Default)]
pub(super) struct CallParams(pub BTreeMap<String, Value>);

impl CallParams {
    /// Returns a parameter as text, whatever its JSON type. Call this only after [`validation_errors_by_param`].
    pub(crate) fn get_text(&self, name: &str) -> Option<String> {
        self.0.get(name).map(value_as_text)
    }

    pub(crate) fn get_number(&self, name: &str) -> Option<i64> {
        self.get_text(name)?.parse().ok()
    }

    /// Returns whether a boolean parameter is true. An absent one is false.
    pub(crate) fn is_true(&self, name: &str) -> bool {
        matches!(self.get_text(name).as_deref(), Some("1"))
    }
}

/// Converts a JSON value to text. Booleans become 1 and 0, and strings stay as they are.
fn value_as_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Bool(yes) => u8::from(*yes).to_string(),
        other => other.to_string(),
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum ParamType {
    Text,
    /// An integer, with an optional minimum.
    Int(Option<i64>),
    Number,
    Bool,
    Node,
    Vmid,
    OneOf(&'static [&'static str]),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct ParamSpec {
    pub name: &'static str,
    pub kind: ParamType,
    pub optional: bool,
}

pub(super) const fn required_param(name: &'static str, kind: ParamType) -> ParamSpec {
    ParamSpec { name, kind, optional: false }
}

pub(super) const fn optional_param(name: &'static str, kind: ParamType) -> ParamSpec {
    ParamSpec { name, kind, optional: true }
}

/// Returns an error text for each invalid or missing parameter. The map is empty if all are valid.
pub(super) fn validation_errors_by_param<'a>(
    params: &CallParams,
    specs: impl Iterator<Item = &'a ParamSpec> + Clone,
) -> BTreeMap<String, String> {
    let mut errors = BTreeMap::new();
    for (name, value) in &params.0 {
        let wrong = match specs.clone().find(|param| param.name == name) {
            None => {
                Some("property is not defined in schema and the schema does not allow additional properties".to_owned())
            }
            Some(param) => describe_invalid_param_value(param.kind, value),
        };
        errors.extend(wrong.map(|text| (name.clone(), text)));
    }
    for param in specs.filter(|param| !param.optional && !params.0.contains_key(param.name)) {
        errors.insert(param.name.to_owned(), "property is missing and it is not optional".to_owned());
    }
    errors
}

fn describe_invalid_param_value(kind: ParamType, value: &Value) -> Option<String> {
    let text = value_as_text(value);
    let ill_typed = |name: &str| Some(format!("type check ('{name}') failed - got '{text}'"));
    match kind {
        ParamType::Text => None,
        ParamType::Bool => {
            if matches!(text.as_str(), "0" | "1") {
                None
            } else {
                ill_typed("boolean")
            }
        }
        ParamType::Number => {
            if text.parse::<f64>().is_ok_and(f64::is_finite) {
                None
            } else {
                ill_typed("number")
            }
        }
        ParamType::Int(least) => match (text.parse::<i64>(), least) {
            (Err(_), _) => ill_typed("integer"),
            (Ok(n), Some(least)) if n < least => Some(format!("value must have a minimum value of {least}")),
            (Ok(_), _) => None,
        },
        ParamType::Vmid => match text.parse::<u32>() {
            Err(_) => ill_typed("integer"),
            Ok(n) if !(100..=999_999_999).contains(&n) => {
                Some("invalid format - value does not look like a valid VM ID\n".to_owned())
            }
            Ok(_) => None,
        },
        ParamType::Node => {
            let name = !text.is_empty()
                && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
                && !text.starts_with('-')
                && !text.ends_with('-');
            (!name).then(|| "invalid format - value does not look like a valid node name\n".to_owned())
        }
        ParamType::OneOf(words) => (!words.contains(&text.as_str()))
            .then(|| format!("value '{text}' does not have a value in the enumeration '{}'", words.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn params_from_json(value: Value) -> CallParams {
        CallParams(value.as_object().expect("an object").clone().into_iter().collect())
    }

    #[test]
    fn unknown_and_invalid_params_are_refused_with_proxmox_messages() {
        let allowed = [
            required_param("target", ParamType::Node),
            optional_param("online", ParamType::Bool),
            optional_param("action", ParamType::OneOf(&["stop"])),
        ];
        assert!(
            validation_errors_by_param(&params_from_json(json!({"target": "pve1", "online": true})), allowed.iter())
                .is_empty()
        );
        let errors = validation_errors_by_param(
            &params_from_json(json!({"online": "on", "bogus": 1, "action": "reboot"})),
            allowed.iter(),
        );
        assert_eq!(errors["target"], "property is missing and it is not optional");
        assert_eq!(errors["online"], "type check ('boolean') failed - got 'on'");
        assert!(errors["bogus"].starts_with("property is not defined in schema"));
        assert_eq!(errors["action"], "value 'reboot' does not have a value in the enumeration 'stop'");
        assert_eq!(errors.len(), 4);
    }
}
