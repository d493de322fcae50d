//! `tickets`: where work orders go beside the built-in board, and the template that the section may name.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::ticket_template::TicketTemplate;
use pitlane_model::tickets::StatusWords;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::files::{self, Pem, Secret};
use super::formats::Sha256;
use super::mail::{self, MailSettings};
use super::mistakes::{Mistakes, Place};
use super::reader::{Document, read};
use super::section::Section;
use super::template_text::{names, no_template, text_of};
use super::ticket_template::{self, SHIPPED};

/// Where work orders go beside the built-in board, which always has them.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TicketSettings {
    #[serde(default)]
    pub kind: TicketKind,
    #[serde(default)]
    #[schemars(extend("format" = "url", "examples" = ["https://rt.example.org/"]))]
    pub url: String,
    /// Certificates (PEM) to believe instead of the machine's.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 of the one certificate that the server may show, in place of authorities.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    /// The certificate (PEM) by which the server knows pitlane, where it asks for one …
    #[serde(rename = "cert_file")]
    pub cert: Option<Pem>,
    /// … and its key (PEM).
    #[serde(rename = "key_file")]
    #[schemars(extend("format" = "key-file"))]
    pub key: Option<Secret>,
    /// kind rt: a file with the robot's token.
    #[serde(default, rename = "token_file")]
    pub token: Secret,
    /// kind rt: the queue that gets the tickets.
    #[serde(default)]
    #[schemars(extend("examples" = ["Hardware"]))]
    pub queue: String,
    /// kind rt: the custom field that holds the correlation id.
    #[serde(default = "correlation_field")]
    pub field: String,
    /// kind rt: whom the system mails as requestor. Nobody if not given.
    pub requestor: Option<String>,
    /// kind rt: what the words of its lifecycle mean.
    #[serde(default = "StatusWords::request_tracker")]
    pub statuses: StatusWords,
    /// kind http: how the system is asked. One of freshservice, gitlab, glpi, jira, otobo, redmine, servicenow, zammad, znuny, or a
    /// file of your own.
    #[schemars(with = "Option<PathBuf>", extend("format" = "path", "examples" = ["jira", "./desk.yaml"]))]
    pub template: Option<Box<TicketTemplate>>,
    /// kind http: what the template calls `values`.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// kind http: what the template calls `secrets`, each in a file of its own.
    #[serde(default, rename = "secret_files")]
    pub secrets: BTreeMap<String, Secret>,
    /// kind mail: the server, and the mailboxes that get the work orders.
    pub smtp: Option<MailSettings>,
    /// How long an answer is good; a hook makes it sooner.
    #[serde(default = "minute")]
    pub poll: Period,
    /// A file with the secret of `/tickets/hook/SECRET`. Without it there is no hook.
    #[serde(rename = "hook_secret_file")]
    pub hook_secret: Option<Secret>,
}

fn correlation_field() -> String {
    "CorrelationId".to_owned()
}

fn minute() -> Period {
    Period::secs(60)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TicketKind {
    /// The built-in board alone.
    #[default]
    Board,
    /// Request Tracker 5.
    Rt,
    /// Any other system, told by a template.
    Http,
    /// Mailboxes; the built-in board carries what becomes of the work.
    Mail,
}

/// What each kind needs, and what it may have. Other keys would be believed to do something.
const KINDS: [(&str, &[&str], &[&str]); 4] = [
    ("board", &[], &[]),
    (
        "rt",
        &["url", "token_file", "queue"],
        &[
            "ca_file",
            "fingerprint",
            "cert_file",
            "key_file",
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
            "poll",
            "hook_secret_file",
            "values",
            "secret_files",
        ],
    ),
    ("mail", &["smtp"], &[]),
];

/// What the section may not say.
pub fn check(tickets: &mut Section) {
    if tickets.written("kind") && !tickets.has("kind") {
        // What it should have been cannot be known.
        return;
    }
    let kind = tickets.text("kind").unwrap_or("board");
    for (_, needs, may) in KINDS.iter().filter(|(name, ..)| *name == kind) {
        for key in needs.iter().filter(|key| !tickets.written(key)).collect::<Vec<_>>() {
            tickets.wrong(key, format!("kind {kind} needs it"));
        }
        for key in tickets.keys("") {
            if key != "kind" && !needs.contains(&key) && !may.contains(&key) {
                let reads =
                    |(_, needs, may): &&(&str, &[&str], &[&str])| needs.contains(&key) || may.contains(&key);
                let others: Vec<&str> = KINDS.iter().filter(reads).map(|(name, ..)| *name).collect();
                let text = format!(
                    "it says nothing for kind {kind}; take it out, or write kind: {}",
                    others.join(" or ")
                );
                tickets.wrong(key, text);
            }
        }
    }
    tickets.own_certificate();
    tickets.not_both("ca_file", "fingerprint");
    tickets.encrypted("url", &["token_file", "secret_files"]);
    if let Some(own) = tickets.text("url").filter(|_| kind == "rt").and_then(without_rest) {
        tickets.wrong(
            "url",
            format!("pitlane adds REST/2.0 itself; write the address of Request Tracker, {own}"),
        );
    }
    if let Some(secret) = tickets.text("hook_secret_file") {
        let plain = secret.bytes().all(|b| b.is_ascii_alphanumeric() || b"._~-".contains(&b));
        if secret.len() < 16 || !plain {
            let text =
                "the secret stands in a URL; write 16 or more letters, digits, ., _, ~ or - into the file";
            tickets.wrong("hook_secret_file", text);
        }
    }
    if let Some(mut smtp) = tickets.within("smtp") {
        mail::check(&mut smtp);
    }
    one_meaning(tickets);
}

/// The address up to Request Tracker's own REST path, where somebody wrote that, too.
fn without_rest(url: &str) -> Option<&str> {
    let at = url.to_ascii_lowercase().find("/rest/")?;
    Some(&url[..=at])
}

/// A word that stands for two statuses would make the answer depend on their order.
fn one_meaning(file: &mut Section) {
    if let Some(word) = file.get::<StatusWords>("statuses").as_ref().and_then(StatusWords::twice) {
        file.wrong("statuses", format!("{word:?} stands there twice; a word means one thing"));
    }
}

/// The template takes the place of its name; nothing does if something is wrong with it, or if no template is needed.
pub fn read_template(document: &mut Document, mistakes: &mut Mistakes) {
    let mut file = Section::of(document, mistakes);
    let Some(mut tickets) = file.within("tickets").filter(|tickets| tickets.has("template")) else { return };
    let read = if tickets.text("kind") == Some("http") { named_template(&mut tickets) } else { None };
    document.json["tickets"]["template"] = read.unwrap_or_default();
}

fn named_template(tickets: &mut Section) -> Option<Value> {
    let path = PathBuf::from(tickets.text("template")?);
    let written = tickets.as_written("template")?;
    let keys = |key: &str| tickets.keys(key).into_iter().map(str::to_owned).collect::<Vec<_>>();
    let (values, secrets) = (keys("values"), keys("secret_files"));
    let shipped = text_of(written, &SHIPPED);
    let lacks = shipped.map(|text| lacks(text, &values, &secrets)).unwrap_or_default();
    for key in &lacks {
        tickets.wrong("template", format!("{written} needs {key} beside it"));
    }
    if shipped.is_none() && !path.exists() {
        let why = format!("cannot read {}: there is no such file", path.display());
        tickets.wrong("template", no_template(written, &why, &SHIPPED));
        return None;
    }
    tickets.named_file(&path, |mistakes| {
        let before = mistakes.list().len();
        let text = match shipped {
            Some(_) if !lacks.is_empty() => return None,
            Some(text) => text.to_owned(),
            None => files::text_or_mistake(&path, Place::START, mistakes)?,
        };
        template(&text, &values, &secrets, mistakes).filter(|_| mistakes.list().len() == before)
    })
}

/// The keys that a template uses and nobody wrote.
fn lacks(template: &str, values: &[String], secrets: &[String]) -> Vec<String> {
    let lacks = |name: &String| match name.split_once('.')? {
        ("values", name) if !values.iter().any(|has| has == name) => Some(format!("values.{name}")),
        ("secrets", name) if !secrets.iter().any(|has| has == name) => Some(format!("secret_files.{name}")),
        _ => None,
    };
    names(template).iter().filter_map(lacks).collect()
}

fn template(text: &str, values: &[String], secrets: &[String], mistakes: &mut Mistakes) -> Option<Value> {
    let document = read::<TicketTemplate>(text, mistakes)?;
    let template: Option<TicketTemplate> = document.value(mistakes);
    let file = &mut Section::of(&document, mistakes);
    one_meaning(file);
    ticket_template::check(&template?, values, secrets, file);
    Some(document.json)
}
