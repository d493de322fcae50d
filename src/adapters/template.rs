//! Renders the templates of ticket systems and notification channels. Values are percent-encoded in paths and
//! JSON-encoded in bodies, so text from an alert cannot alter the request's structure. An undefined variable is an
//! error.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use minijinja::value::Value as TemplateValue;
use minijinja::{AutoEscape, Environment, Output, State, UndefinedBehavior};
use pitlane_model::settings::ticket_template::JsonPointer;
use pitlane_net::http::percent_encode;
use serde_json::Value;

use crate::text::truncate_with_marker;

/// A mistake in a configured template. The message never contains the variables' values.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TemplateRenderError {
    #[error("template cannot be filled: {0}")]
    Text(String),
    #[error("template's body is not JSON: {0}")]
    NoJson(serde_json::Error),
}

/// The variables that a template may use.
#[derive(Clone, Default)]
pub(crate) struct TemplateContext {
    variables: BTreeMap<&'static str, TemplateValue>,
}

impl TemplateContext {
    pub(crate) fn from_variables(variables: BTreeMap<&'static str, TemplateValue>) -> Self {
        Self { variables }
    }

    pub(crate) fn with_variable(mut self, name: &'static str, value: TemplateValue) -> Self {
        self.variables.insert(name, value);
        self
    }

    /// Renders a template without escaping, for example a header value.
    pub(crate) fn render_text(&self, template: &str) -> Result<String, TemplateRenderError> {
        self.render_in_environment(&template_environment(AutoEscape::None), template)
    }

    /// Renders a path and query. Values are percent-encoded; the template's own text is not.
    pub(crate) fn render_url(&self, template: &str) -> Result<String, TemplateRenderError> {
        let mut env = template_environment(AutoEscape::None);
        env.set_formatter(write_percent_encoded);
        self.render_in_environment(&env, template)
    }

    /// Renders a request body, checks that it is valid JSON, and returns it in compact form.
    pub(crate) fn render_json(&self, template: &str) -> Result<String, TemplateRenderError> {
        let text = self.render_in_environment(&template_environment(AutoEscape::Json), template)?;
        let value: Value = serde_json::from_str(&text).map_err(TemplateRenderError::NoJson)?;
        Ok(value.to_string())
    }

    fn render_in_environment(&self, env: &Environment, template: &str) -> Result<String, TemplateRenderError> {
        env.render_named_str("template", template, self.variables.clone()).map_err(|error| {
            TemplateRenderError::Text(error.detail().map_or_else(|| error.kind().to_string(), str::to_owned))
        })
    }
}

fn template_environment(escape: AutoEscape) -> Environment<'static> {
    let mut env = Environment::new();
    env.set_undefined_behavior(UndefinedBehavior::Strict);
    env.set_auto_escape_callback(move |_| escape.clone());
    env.add_filter("base64", |text: String| BASE64_STANDARD.encode(text));
    env.add_filter("cut", |text: String, max: usize| truncate_with_marker(&text, max));
    env
}

fn write_percent_encoded(out: &mut Output, _state: &mut State, value: &TemplateValue) -> Result<(), minijinja::Error> {
    if value.is_undefined() {
        return Err(minijinja::ErrorKind::UndefinedError.into());
    }
    Ok(out.write_str(&percent_encode(&value.to_string()))?)
}

/// The value at `pointer` in a response body, unless it is missing or null.
pub(crate) fn non_null_value_at<'a>(body: &'a Value, pointer: &JsonPointer) -> Option<&'a Value> {
    body.pointer(&pointer.0).filter(|value| !value.is_null())
}

/// A JSON string or number as text; `None` for other types.
pub(crate) fn scalar_to_string(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// The first non-empty value at any of these pointers, as text.
pub(crate) fn first_non_empty_text(body: &Value, pointers: &[JsonPointer]) -> Option<String> {
    let empty = |value: &Value| match value {
        Value::String(text) => text.is_empty(),
        Value::Array(all) => all.is_empty(),
        Value::Object(all) => all.is_empty(),
        _ => false,
    };
    let message = pointers.iter().filter_map(|pointer| non_null_value_at(body, pointer)).find(|value| !empty(value))?;
    Some(scalar_to_string(message).unwrap_or_else(|| message.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_context() -> TemplateContext {
        TemplateContext::default().with_variable("title", TemplateValue::from("a \"fan\"\n& <b> ü"))
    }

    #[test]
    fn nothing_breaks_out_of_a_body() {
        let body = sample_context().render_json(r#"{"title": {{ title }}, "n": 1}"#).expect("JSON");
        let value: Value = serde_json::from_str(&body).expect("JSON");
        assert_eq!(value["title"], "a \"fan\"\n& <b> ü");
    }

    #[test]
    fn nothing_breaks_out_of_a_path() {
        let path = sample_context().render_url("/x?q={{ title }}&n=1").expect("a path");
        assert_eq!(path, "/x?q=a%20%22fan%22%0A%26%20%3Cb%3E%20%C3%BC&n=1");
    }

    #[test]
    fn a_name_that_is_not_there_is_an_error() {
        for template in ["{{ nobody }}", "{{ title.deep }}"] {
            assert!(sample_context().render_url(template).is_err(), "{template}");
            assert!(sample_context().render_text(template).is_err(), "{template}");
            assert!(sample_context().render_json(template).is_err(), "{template}");
        }
    }

    #[test]
    fn base64_as_in_the_standard() {
        for (plain, coded) in [("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foobar", "Zm9vYmFy")] {
            let context = TemplateContext::default().with_variable("plain", TemplateValue::from(plain));
            assert_eq!(context.render_text("{{ plain | base64 }}").expect("a text"), coded);
        }
    }
}
