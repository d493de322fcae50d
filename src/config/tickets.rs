//! The section `tickets`: the ticket system that gets work orders in addition to the built-in board, and its template.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::settings::ticket_template::TicketTemplate;
use pitlane_model::settings::tickets::TicketStatusNames;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::connection::{ClientCertificateSettings, report_tls_setting_mistakes};
use super::files::{self, Pem, Secret};
use super::formats::Sha256;
use super::mail::{self, MailSettings};
use super::mistakes::{Mistakes, SourcePosition};
use super::proxy::{ProxySettings, report_proxy_mistakes};
use super::reader::{CheckedDocument, parse_document};
use super::section::SectionChecker;
use super::template_text::{find_shipped_template, unknown_template_message, used_variables};
use super::ticket_template::{self, SHIPPED_TICKET_TEMPLATES};

/// The ticket system that receives work orders. The built-in board always has them too.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct TicketSettings {
    /// The type of ticket system.
    #[serde(default)]
    pub kind: TicketKind,
    /// Kinds `rt` and `http`: the ticket system's base URL.
    #[serde(default)]
    #[schemars(extend("format" = "url", "examples" = ["https://rt.example.org/"]))]
    pub url: String,
    /// A PEM file with the CA certificates to trust instead of the system's.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 fingerprint of the only server certificate to accept, instead of a CA.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    #[serde(flatten)]
    pub client_certificate: ClientCertificateSettings,
    #[serde(flatten)]
    pub proxy: ProxySettings,
    /// Kind `rt`: a file with the token of pitlane's account.
    #[serde(default, rename = "token_file")]
    pub token: Secret,
    /// Kind `rt`: the queue in which tickets are created.
    #[serde(default)]
    #[schemars(extend("examples" = ["Hardware"]))]
    pub queue: String,
    /// Kind `rt`: the custom field that holds the correlation id, by which pitlane finds its tickets.
    #[serde(default = "default_correlation_field")]
    pub field: String,
    /// Kind `rt`: the tickets' requestor, whom Request Tracker emails. Default: nobody.
    pub requestor: Option<String>,
    /// Kind `rt`: the status names of the queue's lifecycle. pitlane sets the first name of `open`, `done` and
    /// `cancelled`.
    #[serde(default = "TicketStatusNames::request_tracker_defaults")]
    pub statuses: TicketStatusNames,
    /// Kind `http`: the system's API: freshservice, gitlab, glpi, jira, otobo, redmine, servicenow, zammad, znuny, or a
    /// template file of your own.
    #[schemars(with = "Option<PathBuf>", extend("format" = "path", "examples" = ["jira", "./desk.yaml"]))]
    pub template: Option<Box<TicketTemplate>>,
    /// Kind `http`: settings that the template needs, such as the project.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// Kind `http`: a file for each secret that the template needs.
    #[serde(default, rename = "secret_files")]
    pub secrets: BTreeMap<String, Secret>,
    /// Kind `mail`: the mail server and the recipients of work orders.
    pub smtp: Option<MailSettings>,
    /// How often a ticket's status is read. The hook reports changes sooner.
    #[serde(default = "default_poll_interval")]
    pub poll: Period,
    /// A file with the secret in `/tickets/hook/SECRET`, the URL that the ticket system calls on a change. Without it,
    /// the hook is off.
    #[serde(rename = "hook_secret_file")]
    pub hook_secret: Option<Secret>,
}

fn default_correlation_field() -> String {
    "CorrelationId".to_owned()
}

fn default_poll_interval() -> Period {
    Period::secs(60)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TicketKind {
    /// Only the built-in board.
    #[default]
    Board,
    /// Request Tracker 5.
    Rt,
    /// Any other system, described by a template.
    Http,
    /// Email; progress is tracked on the built-in board.
    Mail,
}

/// The required and the optional keys for each kind of ticket system. Any other key is a mistake, because the operator
/// would expect it to have an effect.
const KEYS_BY_KIND: [(&str, &[&str], &[&str]); 4] = [
    ("board", &[], &[]),
    (
        "rt",
        &["url", "token_file", "queue"],
        &[
            "ca_file",
            "fingerprint",
            "cert_file",
            "key_file",
            "proxy",
            "proxy_file",
            "poll",
            "hook_secret_file",
            "field",
            "requestor",
            "statuses",
        ],
    ),
    (
        "http",
        &["url", "template"],
        &[
            "ca_file",
            "fingerprint",
            "cert_file",
            "key_file",
            "proxy",
            "proxy_file",
            "poll",
            "hook_secret_file",
            "values",
            "secret_files",
        ],
    ),
    ("mail", &["smtp"], &[]),
];

/// Checks the rules that span several keys of `tickets`.
pub(crate) fn report_tickets_section_mistakes(tickets: &mut SectionChecker) {
    if tickets.is_key_in_file("kind") && !tickets.has_valid_value("kind") {
        // With an invalid `kind`, the other keys cannot be checked.
        return;
    }
    let kind = tickets.get_str("kind").unwrap_or("board");
    for (_, needs, may) in KEYS_BY_KIND.iter().filter(|(name, ..)| *name == kind) {
        for key in needs.iter().filter(|key| !tickets.is_key_in_file(key)).collect::<Vec<_>>() {
            tickets.report_mistake(key, format!("kind {kind} needs it"));
        }
        for key in tickets.child_keys("") {
            if key != "kind" && !needs.contains(&key) && !may.contains(&key) {
                let reads = |(_, needs, may): &&(&str, &[&str], &[&str])| needs.contains(&key) || may.contains(&key);
                let others: Vec<&str> = KEYS_BY_KIND.iter().filter(reads).map(|(name, ..)| *name).collect();
                let text =
                    format!("it has no effect for kind {kind}; take it out, or write kind: {}", others.join(" or "));
                tickets.report_mistake(key, text);
            }
        }
    }
    report_tls_setting_mistakes(tickets, "fingerprint");
    report_proxy_mistakes(tickets, &["url"]);
    tickets.report_secrets_sent_without_https("url", &["token_file", "secret_files"]);
    if let Some(own) = tickets.get_str("url").filter(|_| kind == "rt").and_then(strip_rest_path) {
        tickets.report_mistake(
            "url",
            format!("pitlane adds REST/2.0 itself; write the address of Request Tracker, {own}"),
        );
    }
    if let Some(secret) = tickets.get_str("hook_secret_file") {
        let plain = secret.bytes().all(|b| b.is_ascii_alphanumeric() || b"._~-".contains(&b));
        if secret.len() < 16 || !plain {
            let text = "the secret stands in a URL; write 16 or more letters, digits, ., _, ~ or - into the file";
            tickets.report_mistake("hook_secret_file", text);
        }
    }
    if let Some(mut smtp) = tickets.subsection("smtp") {
        mail::check_smtp_section(&mut smtp);
    }
    report_duplicate_status_words(tickets);
}

/// Returns the part of `url` before Request Tracker's REST path, or `None` if it has no such path.
fn strip_rest_path(url: &str) -> Option<&str> {
    let at = url.to_ascii_lowercase().find("/rest/")?;
    Some(&url[..=at])
}

/// Reports a status name that appears twice under `statuses`. Its meaning would otherwise depend on the order of the
/// entries.
fn report_duplicate_status_words(file: &mut SectionChecker) {
    if let Some(word) =
        file.get::<TicketStatusNames>("statuses").as_ref().and_then(TicketStatusNames::find_duplicate_status_name)
    {
        file.report_mistake("statuses", format!("{word:?} is listed twice; give each status one meaning"));
    }
}

/// Replaces the template's name with the parsed template, or with null if it is invalid or not needed.
pub(crate) fn resolve_ticket_template(document: &mut CheckedDocument, mistakes: &mut Mistakes) {
    let mut file = SectionChecker::for_document(document, mistakes);
    let Some(mut tickets) = file.subsection("tickets").filter(|tickets| tickets.has_valid_value("template")) else {
        return;
    };
    let read = if tickets.get_str("kind") == Some("http") { load_named_template(&mut tickets) } else { None };
    document.json["tickets"]["template"] = read.unwrap_or_default();
}

fn load_named_template(tickets: &mut SectionChecker) -> Option<Value> {
    let path = PathBuf::from(tickets.get_str("template")?);
    let written = tickets.raw_text("template")?;
    let keys = |key: &str| tickets.child_keys(key).into_iter().map(str::to_owned).collect::<Vec<_>>();
    let values = keys("values");
    let secrets = keys("secret_files");
    let shipped = find_shipped_template(written, &SHIPPED_TICKET_TEMPLATES);
    let lacks = shipped.map(|text| missing_template_keys(text, &values, &secrets)).unwrap_or_default();
    for key in &lacks {
        tickets.report_mistake("template", format!("{written} needs {key} beside it"));
    }
    if shipped.is_none() && !path.exists() {
        let why = format!("cannot read {}: there is no such file", path.display());
        tickets.report_mistake("template", unknown_template_message(written, &why, &SHIPPED_TICKET_TEMPLATES));
        return None;
    }
    tickets.with_mistakes_attributed_to_file(&path, |mistakes| {
        let before = mistakes.as_slice().len();
        let text = match shipped {
            Some(_) if !lacks.is_empty() => return None,
            Some(text) => text.to_owned(),
            None => files::read_text_or_report(&path, SourcePosition::START, mistakes)?,
        };
        parse_ticket_template(&text, &values, &secrets, mistakes).filter(|_| mistakes.as_slice().len() == before)
    })
}

/// The configuration keys that the template uses but that are not set.
fn missing_template_keys(template: &str, value_names: &[String], secret_names: &[String]) -> Vec<String> {
    let lacks = |name: &String| match name.split_once('.')? {
        ("values", name) if !value_names.iter().any(|has| has == name) => Some(format!("values.{name}")),
        ("secrets", name) if !secret_names.iter().any(|has| has == name) => Some(format!("secret_files.{name}")),
        _ => None,
    };
    used_variables(template).iter().filter_map(lacks).collect()
}

fn parse_ticket_template(
    text: &str,
    value_names: &[String],
    secret_names: &[String],
    mistakes: &mut Mistakes,
) -> Option<Value> {
    let document = parse_document::<TicketTemplate>(text, mistakes)?;
    let template: Option<TicketTemplate> = document.deserialize_if_valid(mistakes);
    let file = &mut SectionChecker::for_document(&document, mistakes);
    report_duplicate_status_words(file);
    ticket_template::report_ticket_template_mistakes(&template?, value_names, secret_names, file);
    Some(document.json)
}
