//! The shipped notice templates, and checks that a template can be rendered with the values that a channel provides.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::value::{Serde, Value};
use pitlane_model::settings::notice_template::NoticeTemplate;

use super::section::SectionChecker;
use super::template_text::{
    RenderFormat, TemplateVariables, report_render_failure, shipped, used_variables, validate_template_rendering,
};

/// The name and text of each shipped notice template.
pub const SHIPPED_NOTICE_TEMPLATES: [(&str, &str); 12] = shipped!(
    "notices":
    "checkmk-downtime",
    "gotify",
    "icinga-downtime",
    "matrix",
    "mattermost",
    "ntfy",
    "opsgenie",
    "pagerduty",
    "slack",
    "teams",
    "telegram",
    "zabbix-downtime",
);

/// Template variables that every notice has.
const REQUIRED_VARIABLES: [&str; 6] = ["title", "body", "urgency", "at", "sender", "key"];
/// Template variables that some notices lack.
const OPTIONAL_VARIABLES: [&str; 4] = ["node", "case", "link", "to"];

/// One text of a notice template: its key path in the file, the text itself, and the format that it must have when
/// rendered.
type TemplatePart<'t> = (String, &'t str, RenderFormat);

fn template_parts(template: &NoticeTemplate) -> Vec<TemplatePart<'_>> {
    let mut all: Vec<TemplatePart> = vec![
        ("path".to_owned(), &template.path, RenderFormat::Plain),
        ("body".to_owned(), &template.body, RenderFormat::Json),
    ];
    let headers = template.headers.iter();
    all.extend(headers.map(|(name, text)| (format!("headers.{name}"), text.as_str(), RenderFormat::Plain)));
    for (index, request) in template.before.iter().enumerate() {
        all.push((format!("before.{index}.path"), &request.path, RenderFormat::Plain));
        all.extend(request.body.as_deref().map(|body| (format!("before.{index}.body"), body, RenderFormat::Json)));
    }
    if let Some(end) = &template.end {
        all.push(("end.path".to_owned(), &end.path, RenderFormat::Plain));
        all.push(("end.body".to_owned(), &end.body, RenderFormat::Json));
    }
    all
}

/// Builds sample values for the variables in `used_names`. Each of the `OPTIONAL_VARIABLES` gets `optional_value`.
fn build_sample_variables(
    template: &NoticeTemplate,
    used_names: &BTreeSet<String>,
    optional_value: &Value,
) -> TemplateVariables {
    let x = || Value::from("x");
    let mut given: TemplateVariables = REQUIRED_VARIABLES.map(|name| (name, x())).into();
    given.extend(OPTIONAL_VARIABLES.map(|name| (name, optional_value.clone())));
    if template.downtime {
        let names = template.before.iter().flat_map(|request| request.keep.keys());
        let found: BTreeMap<String, Value> = names.map(|name| (name.clone(), optional_value.clone())).collect();
        given.insert("found", found.into());
        let downtime = serde_json::json!({
            "hosts": ["x", "y"], "start": "x", "end": "x", "start_unix": 1, "end_unix": 2,
            "is_ending": !optional_value.is_none(),
        });
        given.insert("downtime", Value::from(Serde(downtime)));
    }
    if used_names.contains("token") {
        given.insert("token", x());
    }
    let values = used_names.iter().filter_map(|name| name.strip_prefix("values."));
    given.insert("values", values.map(|name| (name.to_owned(), x())).collect::<BTreeMap<_, _>>().into());
    given
}

/// Checks that every text renders, both with all optional variables and with none.
pub(crate) fn report_notice_template_mistakes(template: &NoticeTemplate, file: &mut SectionChecker) {
    if template.downtime && template.end.is_none() {
        file.report_mistake("downtime", "it needs end beside it, the request that ends the downtime");
    }
    if !template.downtime && !template.before.is_empty() {
        file.report_mistake("before", "only a template with downtime: true sends these requests");
    }
    for (path, text, form) in template_parts(template) {
        let used = used_variables(text);
        let full = build_sample_variables(template, &used, &Value::from("x"));
        let least = build_sample_variables(template, &used, &Value::from(()));
        let given = if validate_template_rendering(text, &full, form).is_err() { full } else { least };
        report_render_failure(file, &path, text, &given, form);
    }
}

/// The settings that a channel must provide for this template: `token`, or names such as `values.topic`. A setting is
/// required only if the template fails to render without it.
pub(crate) fn required_channel_setting_names(template: &NoticeTemplate) -> BTreeSet<String> {
    let mut needs = BTreeSet::new();
    for (_, text, form) in template_parts(template) {
        let used = used_variables(text);
        for name in used.iter().filter(|name| *name == "token" || name.starts_with("values.")) {
            let others: BTreeSet<String> = used.iter().filter(|other| *other != name).cloned().collect();
            if validate_template_rendering(text, &build_sample_variables(template, &others, &Value::from("x")), form)
                .is_err()
            {
                needs.insert(name.clone());
            }
        }
    }
    needs
}
