//! Templates of notices: those that come with the program, and whether a template can be filled with what a channel gives it.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::Value;
use pitlane_model::notice_template::NoticeTemplate;

use super::section::Section;
use super::template_text::{Form, Given, fill, names, shipped, try_out};

/// Name and text.
pub const SHIPPED: [(&str, &str); 9] = shipped!(
    "notices":
    "gotify",
    "matrix",
    "mattermost",
    "ntfy",
    "opsgenie",
    "pagerduty",
    "slack",
    "teams",
    "telegram",
);

/// What every notice has.
const ALWAYS: [&str; 6] = ["title", "body", "urgency", "at", "sender", "key"];
/// Some notices have none.
const SOMETIMES: [&str; 4] = ["node", "case", "link", "to"];

/// Where a text stands, the text, and what it has to be.
type Text<'t> = (String, &'t str, Form);

fn texts(template: &NoticeTemplate) -> Vec<Text<'_>> {
    let mut all: Vec<Text> = vec![
        ("path".to_owned(), &template.path, Form::Plain),
        ("body".to_owned(), &template.body, Form::Json),
    ];
    let headers = template.headers.iter();
    all.extend(headers.map(|(name, text)| (format!("headers.{name}"), text.as_str(), Form::Plain)));
    if let Some(end) = &template.end {
        all.push(("end.path".to_owned(), &end.path, Form::Plain));
        all.push(("end.body".to_owned(), &end.body, Form::Json));
    }
    all
}

/// Stand-ins for what the text uses. `sometimes`: for what a notice need not have.
fn given(used: &BTreeSet<String>, sometimes: &Value) -> Given {
    let x = || Value::from("x");
    let mut given: Given = ALWAYS.map(|name| (name, x())).into();
    given.extend(SOMETIMES.map(|name| (name, sometimes.clone())));
    if used.contains("token") {
        given.insert("token", x());
    }
    let values = used.iter().filter_map(|name| name.strip_prefix("values."));
    given.insert("values", values.map(|name| (name.to_owned(), x())).collect::<BTreeMap<_, _>>().into());
    given
}

/// Whether all texts can be filled, with everything that a notice may have and with as little as it may have.
pub fn check(template: &NoticeTemplate, file: &mut Section) {
    for (path, text, form) in texts(template) {
        let used = names(text);
        let (full, least) = (given(&used, &Value::from("x")), given(&used, &Value::from(())));
        let given = if fill(text, &full, form).is_err() { full } else { least };
        try_out(file, &path, text, &given, form);
    }
}

/// What a channel has to give to this template: `token`, or names such as `values.topic`. Some that it uses may be left out.
pub fn needs(template: &NoticeTemplate) -> BTreeSet<String> {
    let mut needs = BTreeSet::new();
    for (_, text, form) in texts(template) {
        let used = names(text);
        for name in used.iter().filter(|name| *name == "token" || name.starts_with("values.")) {
            let others: BTreeSet<String> = used.iter().filter(|other| *other != name).cloned().collect();
            if fill(text, &given(&others, &Value::from("x")), form).is_err() {
                needs.insert(name.clone());
            }
        }
    }
    needs
}
