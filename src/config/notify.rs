//! `notify`: the channels to people, and who is told what.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::notice::{ChannelHome, ChannelName, NotifyRules};
use pitlane_model::notice_template::NoticeTemplate;
use pitlane_model::rules::Policy;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::files::{self, Pem, Secret};
use super::formats::{Sha256, in_the_clear};
use super::mail::{self, MailSettings};
use super::mistakes::{Mistakes, Place};
use super::notice_template::{self, SHIPPED};
use super::reader::{Document, read};
use super::section::Section;
use super::template_text::{no_template, text_of};

/// Who is told what, and over which channels.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NotifySettings {
    /// Name → how it is reached.
    pub channels: BTreeMap<ChannelName, ChannelSettings>,
    /// Channels that wake somebody.
    page: Vec<ChannelName>,
    /// Channels for what can wait until the morning.
    tell: Vec<ChannelName>,
}

/// One channel: `webhook` or `smtp`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChannelSettings {
    /// Every notice is posted here as JSON, with the header Idempotency-Key.
    #[schemars(extend("format" = "url", "examples" = ["https://oncall.example/pitlane"]))]
    pub webhook: Option<String>,
    /// In place of `webhook`: a file with the address, for services whose address is the secret.
    #[serde(rename = "webhook_file")]
    pub secret_webhook: Option<Secret>,
    /// Every notice is one letter to these mailboxes.
    pub smtp: Option<MailSettings>,
    /// Of a webhook: how the service behind it takes notices. One of gotify, matrix, mattermost, ntfy, opsgenie, pagerduty,
    /// slack, teams, telegram, or a file of your own. Not given: pitlane's own JSON.
    #[schemars(with = "Option<PathBuf>", extend("format" = "path", "examples" = ["slack", "./gateway.yaml"]))]
    pub template: Option<Box<NoticeTemplate>>,
    /// What the template calls `values`.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// Of a webhook: a file with one line, sent as bearer token, or where the template puts it.
    #[serde(rename = "token_file")]
    pub token: Option<Secret>,
    /// Of a webhook: certificates (PEM) to believe, instead of those of the machine.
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
    /// The member of this cluster that the channel runs on, if it does.
    node: Option<NodeName>,
    /// The guest of this cluster that the channel runs in, if it does.
    guest: Option<u32>,
}

impl NotifySettings {
    pub fn rules(&self) -> NotifyRules {
        let home = |channel: &ChannelSettings| match (&channel.node, channel.guest) {
            (Some(node), _) => Some(ChannelHome::Node(node.clone())),
            (None, guest) => guest.map(|id| ChannelHome::Guest(GuestId(id))),
        };
        let homes = self.channels.iter().filter_map(|(name, channel)| Some((name.clone(), home(channel)?)));
        let opens = |channel: &ChannelSettings| channel.template.as_ref().is_some_and(|t| t.end.is_some());
        let incidents = self.channels.iter().filter(|(_, channel)| opens(channel));
        NotifyRules {
            homes: homes.collect(),
            incidents: incidents.map(|(name, _)| name.clone()).collect(),
            page: self.page.clone(),
            tell: self.tell.clone(),
        }
    }
}

/// What the section may not say.
pub fn check(file: &mut Section) {
    let channels = file.keys("notify.channels");
    for name in &channels {
        if !name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_')) || name.len() > 63 {
            let text = format!("{name:?} is no name; write letters, digits, - and _, at most 63");
            file.wrong("notify.channels", text);
        } else if let Some(mut channel) = file.within(&format!("notify.channels.{name}")) {
            check_channel(&mut channel);
        }
    }
    for list in ["page", "tell"] {
        for (i, name) in file.list(&format!("notify.{list}")).iter().enumerate() {
            if let Some(name) = name.as_str().filter(|name| !channels.contains(name)) {
                file.wrong(&format!("notify.{list}.{i}"), unknown(name, &channels));
            }
        }
    }
}

/// Each template takes the place of its name; nothing does if something is wrong with it, or with what the channel gives it.
pub fn read_templates(document: &mut Document, mistakes: &mut Mistakes) {
    let mut file = Section::of(document, mistakes);
    let mut read = Vec::new();
    for name in file.keys("notify.channels") {
        let channel = file.within(&format!("notify.channels.{name}"));
        if let Some(mut channel) = channel.filter(|channel| channel.has("template")) {
            read.push((name.to_owned(), template(&mut channel).unwrap_or_default()));
        }
    }
    for (name, template) in read {
        document.json["notify"]["channels"][&name]["template"] = template;
    }
}

/// The template that a channel names, if all is well with it.
fn template(channel: &mut Section) -> Option<Value> {
    let path = PathBuf::from(channel.text("template")?);
    let written = channel.as_written("template")?;
    let text = match text_of(written, &SHIPPED) {
        Some(text) => text.to_owned(),
        None => files::text(&path)
            .map_err(|why| channel.wrong("template", no_template(written, &why.to_string(), &SHIPPED)))
            .ok()?,
    };
    let template = channel.named_file(&path, |mistakes| {
        let document = read::<NoticeTemplate>(&text, mistakes)?;
        let template: NoticeTemplate = document.value(mistakes)?;
        notice_template::check(&template, &mut Section::of(&document, mistakes));
        Some(template)
    })?;
    for name in notice_template::needs(&template) {
        let (key, what) = match name.as_str() {
            "token" => ("token_file", ", a file with the token in one line"),
            value => (value, ""),
        };
        if !channel.written(key) {
            channel.wrong("template", format!("{} needs {key} beside it{what}", template.service));
        }
    }
    serde_json::to_value(template).ok()
}

/// Channels that policies name must be there, or a page would go nowhere on the night when it is needed.
pub fn check_policies(policies: &[Policy], document: &Document, mistakes: &mut Mistakes) {
    let channels = document.json["notify"]["channels"].as_object();
    let channels: Vec<&str> = channels.into_iter().flat_map(|all| all.keys().map(String::as_str)).collect();
    for policy in policies {
        let own = policy.notify.page.iter().chain(&policy.notify.tell).flatten();
        for name in own.filter(|name| !channels.contains(&name.0.as_str())) {
            mistakes.turn_to(format!("policy {}", policy.name));
            mistakes.add(Place::START, format!("notify: {}", unknown(&name.0, &channels)));
        }
    }
}

fn check_channel(channel: &mut Section) {
    let ways = ["webhook", "smtp", "webhook_file"];
    if channel.written("template") && !ways.iter().any(|way| channel.written(way)) {
        channel.wrong("template", "it needs webhook beside it, the address of the service");
    } else {
        channel.one_of(&ways);
    }
    if let Some(address) = channel.text("webhook_file") {
        let is_one =
            address.parse::<http::Uri>().is_ok_and(|url| url.scheme().is_some() && url.host().is_some());
        // Not repeated: it is a secret.
        if !is_one || in_the_clear(address) {
            channel.wrong("webhook_file", "the file must hold an address with https://");
        }
    }
    if channel.has("values") && !channel.written("template") {
        channel.wrong("values", "only a template uses them; write template beside it");
    }
    channel.not_both("node", "guest");
    channel.encrypted("webhook", &["token_file"]);
    channel.own_certificate();
    channel.not_both("ca_file", "fingerprint");
    if channel.text("token_file").is_some_and(|token| !token.chars().all(|c| c.is_ascii_graphic())) {
        channel.wrong("token_file", "it must hold one line without spaces");
    }
    let Some(mut smtp) = channel.within("smtp") else { return };
    mail::check(&mut smtp);
    for key in ["template", "token_file", "ca_file", "fingerprint", "cert_file", "key_file"] {
        if channel.has(key) {
            channel.wrong(key, "it belongs to a webhook; for mail it stands in smtp");
        }
    }
}

fn unknown(name: &str, channels: &[&str]) -> String {
    match channels {
        [] => format!("there is no channel {name}; add it to notify.channels"),
        known => format!("there is no channel {name}; the channels are {}", known.join(", ")),
    }
}
