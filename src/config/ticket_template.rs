//! Checks a ticket template by rendering each text with sample values. An unknown variable, a typo or an invalid JSON
//! body is thus reported when the file is read, and not during maintenance.

use std::collections::BTreeMap;

use minijinja::Value;
use pitlane_model::settings::ticket_template::{MethodName, RequestTemplate, TicketTemplate};

use super::section::SectionChecker;
use super::template_text::{RenderFormat, report_render_failure, shipped};

/// The name and text of each shipped ticket template.
pub const SHIPPED_TICKET_TEMPLATES: [(&str, &str); 9] = shipped!(
    "tickets":
    "freshservice",
    "gitlab",
    "glpi",
    "jira",
    "otobo",
    "redmine",
    "servicenow",
    "zammad",
    "znuny",
);

/// Renders every text of a ticket template with sample values, and reports the failures. `value_names` and
/// `secret_names` are the variables that the configuration provides to the template.
pub(crate) fn report_ticket_template_mistakes(
    template: &TicketTemplate,
    value_names: &[String],
    secret_names: &[String],
    file: &mut SectionChecker,
) {
    let stand_ins = |names: &[String]| -> Value {
        names.iter().map(|name| (name.clone(), "x".to_owned())).collect::<BTreeMap<_, _>>().into()
    };
    let variables = BTreeMap::from([("values", stand_ins(value_names)), ("secrets", stand_ins(secret_names))]);
    let mut check = TemplateChecker { file, variables };
    if let Some(session) = &template.session {
        check.report_request_mistakes("session.open", &session.open, &[]);
        check.variables.insert("session", Value::from("x"));
        if let Some(close) = &session.close {
            check.report_request_mistakes("session.close", close, &[]);
        }
    }
    for (name, text) in &template.headers {
        check.report_unrenderable_text(&format!("headers.{name}"), text, &[], RenderFormat::Plain);
    }
    // The variables that each request may use in addition to `values` and `secrets`.
    let on_ticket = &["ticket"][..];
    let change = &["ticket", "text"][..];
    for (path, request, names) in [
        ("find.request", Some(&template.find.request), &["id"][..]),
        ("create.request", Some(&template.create.request), &["id", "case", "node", "title", "body"]),
        ("read.request", Some(&template.read.request), on_ticket),
        ("adopt", template.adopt.as_ref(), &["ticket", "id"]),
        ("comment", Some(&template.comment), &["ticket", "text", "receipt"]),
        ("comments.request", template.comments.as_ref().map(|c| &c.request), on_ticket),
        ("reopen", Some(&template.reopen), change),
        ("close", Some(&template.close), change),
        ("cancel", Some(&template.cancel), change),
    ] {
        if let Some(request) = request {
            check.report_request_mistakes(path, request, names);
        }
    }
    for (i, request) in template.check.iter().enumerate() {
        check.report_request_mistakes(&format!("check.{i}"), request, &[]);
    }
    if let Some(page) = &template.page {
        check.report_unrenderable_text("page", page, on_ticket, RenderFormat::Plain);
    }
    if !template.comment.body.as_deref().unwrap_or_default().contains("receipt") {
        check.file.report_mistake(
            "comment.body",
            "it must use receipt, by which pitlane recognises a comment that it has posted",
        );
    }
}

struct TemplateChecker<'f, 'd> {
    file: &'f mut SectionChecker<'d>,
    variables: BTreeMap<&'static str, Value>,
}

impl TemplateChecker<'_, '_> {
    fn report_request_mistakes(&mut self, key_path: &str, request: &RequestTemplate, variable_names: &[&'static str]) {
        if request.method == MethodName::DELETE && key_path != "session.close" {
            let text = "pitlane deletes nothing in a ticket system; DELETE may stand in session.close alone";
            self.file.report_mistake(&format!("{key_path}.method"), text);
        }
        let mut variable_names = variable_names.to_vec();
        if let Some(first) = &request.first {
            self.report_unrenderable_text(
                &format!("{key_path}.first.path"),
                &first.path,
                &variable_names,
                RenderFormat::Plain,
            );
            self.report_unrenderable_text(
                &format!("{key_path}.first.is"),
                &first.is,
                &variable_names,
                RenderFormat::Plain,
            );
            variable_names.push("found");
        }
        self.report_unrenderable_text(&format!("{key_path}.path"), &request.path, &variable_names, RenderFormat::Plain);
        for (name, text) in &request.headers {
            self.report_unrenderable_text(
                &format!("{key_path}.headers.{name}"),
                text,
                &variable_names,
                RenderFormat::Plain,
            );
        }
        if let Some(body) = &request.body {
            self.report_unrenderable_text(&format!("{key_path}.body"), body, &variable_names, RenderFormat::Json);
        }
    }

    fn report_unrenderable_text(
        &mut self,
        key_path: &str,
        text: &str,
        variable_names: &[&'static str],
        render_format: RenderFormat,
    ) {
        let mut given = self.variables.clone();
        given.extend(variable_names.iter().map(|name| (*name, Value::from("x"))));
        if variable_names.contains(&"body") {
            given.insert("checklist", Value::from(vec!["x"]));
            given.insert("link", Value::from("x"));
        }
        report_render_failure(self.file, key_path, text, &given, render_format);
    }
}
