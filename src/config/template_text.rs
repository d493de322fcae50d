//! Shared code for ticket and notice templates. Each text is rendered with sample values when its file is read, so that
//! mistakes are reported with their line.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::{AutoEscape, Environment, UndefinedBehavior, Value};

use super::mistakes::closest_match;
use super::section::SectionChecker;

/// Embeds the named templates from a directory under `src/assets`, as `(name, text)` pairs.
macro_rules! shipped {
    ($directory:literal: $($name:literal),+ $(,)?) => {
        [$(($name, include_str!(concat!("../assets/", $directory, "/", $name, ".yaml")))),+]
    };
}
pub(super) use shipped;

pub(crate) fn find_shipped_template(template_name: &str, shipped: &[(&str, &'static str)]) -> Option<&'static str> {
    shipped.iter().find(|(name, _)| *name == template_name).map(|(_, text)| *text)
}

/// The message for a name that is neither a shipped template nor a readable file.
pub(crate) fn unknown_template_message(template_name: &str, read_error: &str, shipped: &[(&str, &str)]) -> String {
    let names: Vec<&str> = shipped.iter().map(|(name, _)| *name).collect();
    match closest_match(template_name, names.iter().copied()) {
        Some(name) => format!("there is no template {template_name}; did you mean {name}?"),
        None => format!("{read_error}; the templates that come with pitlane are {}", names.join(", ")),
    }
}

/// The format that a rendered text must have.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum RenderFormat {
    Plain,
    Json,
}

/// The variables that a template text may use.
pub(crate) type TemplateVariables = BTreeMap<&'static str, Value>;

/// Renders `text` with sample values, and reports a failure at the key `path`.
pub(crate) fn report_render_failure(
    file: &mut SectionChecker,
    key_path: &str,
    text: &str,
    variables: &TemplateVariables,
    render_format: RenderFormat,
) {
    if let Err(why) = validate_template_rendering(text, variables, render_format) {
        file.report_mistake(key_path, why);
    }
}

/// # Errors
/// The text cannot be rendered, or the result should be JSON and is not.
pub(crate) fn validate_template_rendering(
    text: &str,
    variables: &TemplateVariables,
    render_format: RenderFormat,
) -> Result<(), String> {
    let filled = template_environment(render_format).render_str(text, variables.clone()).map_err(|error| {
        let may: Vec<&str> = variables.keys().copied().collect();
        let why = error.detail().map_or_else(|| error.kind().to_string(), str::to_owned);
        let line = error.line().map(|n| format!(" in its line {n}")).unwrap_or_default();
        format!("it cannot be filled{line}: {why}; it may use {}", may.join(", "))
    })?;
    if render_format == RenderFormat::Plain {
        return Ok(());
    }
    serde_json::from_str::<serde::de::IgnoredAny>(&filled).map(drop).map_err(|error| {
        format!(
            "it is not JSON when it is filled: {error}; values bring their own quotes, write {{\"title\": {{{{ title \
             }}}}}}"
        )
    })
}

/// The variables that a text uses, such as `title` or `values.topic`.
pub(crate) fn used_variables(text: &str) -> BTreeSet<String> {
    let env = template_environment(RenderFormat::Plain);
    let names = env.template_from_str(text).map(|text| text.undeclared_variables(true));
    names.unwrap_or_default().into_iter().collect()
}

fn template_environment(render_format: RenderFormat) -> Environment<'static> {
    let mut env = Environment::new();
    env.set_undefined_behavior(UndefinedBehavior::Strict);
    env.add_filter("base64", |text: String| text);
    env.add_filter("cut", |text: String, _max: usize| text);
    env.set_auto_escape_callback(move |_| match render_format {
        RenderFormat::Plain => AutoEscape::None,
        RenderFormat::Json => AutoEscape::Json,
    });
    env
}
