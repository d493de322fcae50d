//! Whether a ticket template's texts can be filled: each is filled once with stand-ins, so that a name that is not there,
//! a slip of the pen or a body that is no JSON is told with its place when the file is read, not when a node is out.

use std::collections::BTreeMap;

use minijinja::Value;
use pitlane_model::ticket_template::{MethodName, RequestTemplate, TicketTemplate};

use super::section::Section;
use super::template_text::{Form, shipped, try_out};

/// Name and text.
pub const SHIPPED: [(&str, &str); 9] = shipped!(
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

/// `values` and `secrets`: the names that the configuration gives to the template.
pub fn check(template: &TicketTemplate, values: &[String], secrets: &[String], file: &mut Section) {
    let stand_ins = |names: &[String]| -> Value {
        names.iter().map(|name| (name.clone(), "x".to_owned())).collect::<BTreeMap<_, _>>().into()
    };
    let given = BTreeMap::from([("values", stand_ins(values)), ("secrets", stand_ins(secrets))]);
    let mut check = Check { file, given };
    if let Some(session) = &template.session {
        check.request("session.open", &session.open, &[]);
        check.given.insert("session", Value::from("x"));
        check.request("session.close", &session.close, &[]);
    }
    for (name, text) in &template.headers {
        check.fill(&format!("headers.{name}"), text, &[], Form::Plain);
    }
    // What each request may use beside `values` and `secrets`.
    let (on_ticket, change) = (&["ticket"][..], &["ticket", "text"][..]);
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
            check.request(path, request, names);
        }
    }
    for (i, request) in template.check.iter().enumerate() {
        check.request(&format!("check.{i}"), request, &[]);
    }
    if let Some(page) = &template.page {
        check.fill("page", page, on_ticket, Form::Plain);
    }
    if !template.comment.body.as_deref().unwrap_or_default().contains("receipt") {
        check
            .file
            .wrong("comment.body", "it must use receipt, by which a comment is known to have been said");
    }
}

struct Check<'f, 'd> {
    file: &'f mut Section<'d>,
    given: BTreeMap<&'static str, Value>,
}

impl Check<'_, '_> {
    fn request(&mut self, path: &str, request: &RequestTemplate, names: &[&'static str]) {
        if request.method == MethodName::DELETE && path != "session.close" {
            let text = "pitlane deletes nothing in a ticket system; DELETE may stand in session.close alone";
            self.file.wrong(&format!("{path}.method"), text);
        }
        let mut names = names.to_vec();
        if let Some(first) = &request.first {
            self.fill(&format!("{path}.first.path"), &first.path, &names, Form::Plain);
            self.fill(&format!("{path}.first.is"), &first.is, &names, Form::Plain);
            names.push("found");
        }
        self.fill(&format!("{path}.path"), &request.path, &names, Form::Plain);
        for (name, text) in &request.headers {
            self.fill(&format!("{path}.headers.{name}"), text, &names, Form::Plain);
        }
        if let Some(body) = &request.body {
            self.fill(&format!("{path}.body"), body, &names, Form::Json);
        }
    }

    fn fill(&mut self, path: &str, text: &str, names: &[&'static str], form: Form) {
        let mut given = self.given.clone();
        given.extend(names.iter().map(|name| (*name, Value::from("x"))));
        if names.contains(&"body") {
            given.insert("checklist", Value::from(vec!["x"]));
        }
        try_out(self.file, path, text, &given, form);
    }
}
