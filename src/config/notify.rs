//! The section `notify`: the notification channels, and which of them get which notices.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::notice::{ChannelHost, ChannelName, NotifyRules};
use pitlane_model::rules::Policy;
use pitlane_model::settings::notice_template::NoticeTemplate;
use pitlane_model::text::address::ensure_unambiguous_host;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::connection::{ClientCertificateSettings, report_tls_setting_mistakes};
use super::files::{self, Pem, Secret};
use super::formats::{Sha256, is_unencrypted_remote};
use super::mail::{self, MailSettings};
use super::mistakes::{Mistakes, SourcePosition};
use super::notice_template::{self, SHIPPED_NOTICE_TEMPLATES};
use super::proxy::{PROXY_KEYS, ProxySettings, report_proxy_mistakes};
use super::reader::{CheckedDocument, parse_document};
use super::section::SectionChecker;
use super::template_text::{find_shipped_template, unknown_template_message};

/// Where notifications to operators are sent.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NotifySettings {
    /// The notification channels, by a name of your choice. Each has `webhook`, `webhook_file` or `smtp`.
    pub channels: BTreeMap<ChannelName, ChannelSettings>,
    /// The channels that page the on-call person.
    page: Vec<ChannelName>,
    /// The channels for notifications that can wait until the morning.
    tell: Vec<ChannelName>,
}

/// One channel: `webhook` or `smtp`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ChannelSettings {
    /// The URL to which each notification is posted as JSON, with an `Idempotency-Key` header.
    #[schemars(extend("format" = "url", "examples" = ["https://oncall.example/pitlane"]))]
    pub webhook: Option<String>,
    /// A file with the webhook URL, instead of `webhook`, for services whose URL is the secret.
    #[serde(rename = "webhook_file")]
    pub secret_webhook: Option<Secret>,
    /// Sends each notification as one email.
    pub smtp: Option<MailSettings>,
    /// The request format of a webhook: gotify, matrix, mattermost, ntfy, opsgenie, pagerduty, slack, teams, telegram,
    /// or a template file of your own. Default: pitlane's own JSON. With checkmk-downtime, icinga-downtime or
    /// zabbix-downtime the channel sets downtimes instead, and is not listed in `page` or `tell`.
    #[schemars(with = "Option<PathBuf>", extend("format" = "path", "examples" = ["slack", "./gateway.yaml"]))]
    pub template: Option<Box<NoticeTemplate>>,
    /// Settings that the template needs, such as a chat id or a topic.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// A file with the webhook's token on one line. It is sent as a bearer token, or where the template puts it.
    #[serde(rename = "token_file")]
    pub token: Option<Secret>,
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
    /// The node of this cluster on which the receiving service runs, if any.
    node: Option<NodeName>,
    /// The guest of this cluster in which the receiving service runs, if any.
    guest: Option<u32>,
}

impl ChannelSettings {
    pub(crate) fn is_for_downtimes(&self) -> bool {
        self.template.as_ref().is_some_and(|template| template.downtime)
    }
}

impl NotifySettings {
    pub(crate) fn to_rules(&self) -> NotifyRules {
        let home = |channel: &ChannelSettings| match (&channel.node, channel.guest) {
            (Some(node), _) => Some(ChannelHost::Node(node.clone())),
            (None, guest) => guest.map(|id| ChannelHost::Guest(GuestId(id))),
        };
        let homes = self.channels.iter().filter_map(|(name, channel)| Some((name.clone(), home(channel)?)));
        let opens =
            |channel: &ChannelSettings| channel.template.as_ref().is_some_and(|t| t.end.is_some() && !t.downtime);
        let downtimes = self.channels.iter().filter(|(_, channel)| channel.is_for_downtimes());
        let incidents = self.channels.iter().filter(|(_, channel)| opens(channel));
        NotifyRules {
            channels_in_cluster: homes.collect(),
            incidents: incidents.map(|(name, _)| name.clone()).collect(),
            downtimes: downtimes.map(|(name, _)| name.clone()).collect(),
            page: self.page.clone(),
            tell: self.tell.clone(),
        }
    }
}

/// Checks the rules that span several keys of `notify`.
pub(crate) fn report_notify_section_mistakes(file: &mut SectionChecker) {
    let channels = file.child_keys("notify.channels");
    for name in &channels {
        if !name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_')) || name.len() > 63 {
            let text = format!("{name:?} is not a valid name; write letters, digits, - and _, at most 63");
            file.report_mistake("notify.channels", text);
        } else if let Some(mut channel) = file.subsection(&format!("notify.channels.{name}")) {
            report_channel_mistakes(&mut channel);
        }
    }
    for list in ["page", "tell"] {
        for (i, name) in file.get_list(&format!("notify.{list}")).iter().enumerate() {
            if let Some(name) = name.as_str().filter(|name| !channels.contains(name))
                && !file.mistakes().is_left_out(&format!("notify.channels.{name}"))
            {
                file.report_mistake(&format!("notify.{list}.{i}"), unknown_channel_message(name, &channels));
            }
        }
    }
}

/// Replaces each channel's template name with the parsed template, or with null if the template cannot be loaded.
pub(crate) fn resolve_notice_templates(document: &mut CheckedDocument, mistakes: &mut Mistakes) {
    let mut file = SectionChecker::for_document(document, mistakes);
    let mut read = Vec::new();
    for name in file.child_keys("notify.channels") {
        let channel = file.subsection(&format!("notify.channels.{name}"));
        if let Some(mut channel) = channel.filter(|channel| channel.has_valid_value("template")) {
            read.push((name.to_owned(), load_channel_template(&mut channel).unwrap_or_default()));
        }
    }
    for list in ["page", "tell"] {
        for (i, listed) in file.get_list(&format!("notify.{list}")).iter().enumerate() {
            let is_listed = |name: &String| listed.as_str() == Some(name.as_str());
            if let Some((name, _)) =
                read.iter().find(|(name, template)| is_listed(name) && template["downtime"] == true)
            {
                file.report_mistake(&format!("notify.{list}.{i}"), downtime_channel_message(name));
            }
        }
    }
    for (name, template) in read {
        document.json["notify"]["channels"][&name]["template"] = template;
    }
}

/// Loads the template that a channel names, and reports its mistakes and the settings that the channel lacks for it.
fn load_channel_template(channel: &mut SectionChecker) -> Option<Value> {
    let path = PathBuf::from(channel.get_str("template")?);
    let written = channel.raw_text("template")?;
    let text = match find_shipped_template(written, &SHIPPED_NOTICE_TEMPLATES) {
        Some(text) => text.to_owned(),
        None => files::read_text(&path)
            .map_err(|why| {
                channel.report_mistake(
                    "template",
                    unknown_template_message(written, &why.to_string(), &SHIPPED_NOTICE_TEMPLATES),
                )
            })
            .ok()?,
    };
    let template = channel.with_mistakes_attributed_to_file(&path, |mistakes| {
        let document = parse_document::<NoticeTemplate>(&text, mistakes)?;
        let template: NoticeTemplate = document.deserialize_if_valid(mistakes)?;
        notice_template::report_notice_template_mistakes(
            &template,
            &mut SectionChecker::for_document(&document, mistakes),
        );
        Some(template)
    })?;
    for name in notice_template::required_channel_setting_names(&template) {
        let (key, what) = match name.as_str() {
            "token" => ("token_file", ", a file with the token in one line"),
            value => (value, ""),
        };
        if !channel.is_key_in_file(key) {
            channel.report_mistake("template", format!("{} needs {key} beside it{what}", template.service));
        }
    }
    serde_json::to_value(template).ok()
}

/// Checks that the channels named in policies exist. Otherwise an urgent notice to such a channel would be lost.
pub(crate) fn report_unknown_channels_in_policies(
    policies: &[Policy],
    document: &CheckedDocument,
    mistakes: &mut Mistakes,
) {
    let channels = document.json["notify"]["channels"].as_object();
    let channels: Vec<&str> = channels.into_iter().flat_map(|all| all.keys().map(String::as_str)).collect();
    let own_file = mistakes.current_file().to_owned();
    for policy in policies {
        let own = policy.notify.page.iter().chain(&policy.notify.tell).flatten();
        for ChannelName(name) in own {
            mistakes.switch_to_file(&own_file);
            if mistakes.is_left_out(&format!("notify.channels.{name}")) {
                continue;
            }
            let message = if !channels.contains(&name.as_str()) {
                unknown_channel_message(name, &channels)
            } else if document.json["notify"]["channels"][name]["template"]["downtime"] == true {
                downtime_channel_message(name)
            } else {
                continue;
            };
            mistakes.switch_to_file(format!("policy {}", policy.name));
            mistakes.add_mistake(SourcePosition::START, format!("notify: {message}"));
        }
    }
}

fn report_channel_mistakes(channel: &mut SectionChecker) {
    let ways = ["webhook", "smtp", "webhook_file"];
    if channel.is_key_in_file("template") && !ways.iter().any(|way| channel.is_key_in_file(way)) {
        channel.report_mistake("template", "it needs webhook beside it, the address of the service");
    } else {
        channel.report_unless_exactly_one_key_set(&ways);
    }
    if let Some(address) = channel.get_str("webhook_file") {
        let is_one = address.parse::<http::Uri>().is_ok_and(|url| url.scheme().is_some() && url.host().is_some());
        // Do not echo the address: it is a secret.
        if !is_one || is_unencrypted_remote(address) {
            channel.report_mistake("webhook_file", "the file must hold an address with https://");
        } else if let Err(why) = ensure_unambiguous_host(address) {
            channel.report_mistake("webhook_file", why);
        }
    }
    if channel.has_valid_value("values") && !channel.is_key_in_file("template") {
        channel.report_mistake("values", "only a template uses them; write template beside it");
    }
    channel.report_if_both_keys_set("node", "guest");
    channel.report_secrets_sent_without_https("webhook", &["token_file"]);
    report_tls_setting_mistakes(channel, "fingerprint");
    report_proxy_mistakes(channel, &["webhook", "webhook_file"]);
    if channel.get_str("token_file").is_some_and(|token| !token.chars().all(|c| c.is_ascii_graphic())) {
        channel.report_mistake("token_file", "it must hold one line without spaces");
    }
    let Some(mut smtp) = channel.subsection("smtp") else { return };
    mail::check_smtp_section(&mut smtp);
    for key in ["template", "token_file", "ca_file", "fingerprint", "cert_file", "key_file"] {
        if channel.has_valid_value(key) {
            channel.report_mistake(key, "it belongs to a webhook; for mail it stands in smtp");
        }
    }
    for key in PROXY_KEYS {
        if channel.has_valid_value(key) {
            channel.report_mistake(key, "mail does not go through an HTTP proxy; take it out");
        }
    }
}

fn downtime_channel_message(name: &str) -> String {
    format!("the channel {name} sets downtimes and notifies nobody; take it out of this list")
}

fn unknown_channel_message(name: &str, channels: &[&str]) -> String {
    match channels {
        [] => format!("there is no channel {name}; add it to notify.channels"),
        known => format!("there is no channel {name}; the channels are {}", known.join(", ")),
    }
}
