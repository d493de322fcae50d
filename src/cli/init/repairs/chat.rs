//! Sets up a chat from the address of its webhook, which is a secret.

use pitlane_config::shipped::SHIPPED_NOTICE_TEMPLATES;
use pitlane_config::{ChannelSettings, Mistakes, parse_document};
use pitlane_model::message::message;
use pitlane_model::settings::mail::MailTls;
use pitlane_model::settings::notice_template::NoticeTemplate;
use serde_json::{Value, json};

use super::{AnsweredPart, CurrentConfig};
use crate::LocalBackend;
use crate::exit::CliError;
use crate::init::questions::CHAT_KIND;
use crate::init::terminal::Questions;

const CHANNEL: &str = "chat";
const URL_FILE: &str = "secrets/chat";
/// The templates that need nothing but the address.
const TEMPLATES: [&str; 3] = ["slack", "mattermost", "teams"];
const TEAMS_DOMAINS: [&str; 3] = [".logic.azure.com", ".powerplatform.com", ".webhook.office.com"];

/// Sends a test notification. The inner error says why the address cannot be used.
pub(super) async fn test_chat(
    url: &str,
    config: &CurrentConfig,
    backend: &dyn LocalBackend,
    questions: &mut dyn Questions,
) -> Result<Result<AnsweredPart, String>, CliError> {
    let Some(parsed) = url.parse::<http::Uri>().ok().filter(is_encrypted_or_local) else {
        return Ok(Err("write the webhook's whole address, which begins with https://".to_owned()));
    };
    if pitlane_net::tls::fetch_untrusted_fingerprint(url).await.is_some() {
        let why = "this host does not trust the chat's certificate. Copy its authority to /usr/local/share/ca-certificates/NAME.crt, \
                   run update-ca-certificates, and start again";
        return Ok(Err(why.to_owned()));
    }
    let template = match recognize_chat(&parsed) {
        Some(template) => template,
        None => ask_for_template(questions).await?,
    };

    let sent = match build_channel(url, template) {
        Some(channel) => backend.test_channel(&config.loaded, channel).await.map_err(|why| why.to_string()),
        None => Err(format!("the template {template} cannot be read")),
    };
    if let Err(why) = sent {
        return Ok(Err(why));
    }
    let tickets = if config.loaded.tickets.is_none() { " Tickets stay on the board of the web UI." } else { "" };
    questions.print_line(message!("The chat has taken a test notification.{tickets}"));

    let mut part = AnsweredPart { files: vec![(URL_FILE.to_owned(), format!("{url}\n"))], ..AnsweredPart::default() };
    let settings = json!({"webhook_file": URL_FILE, "template": template});
    part.change_setting(&format!("notify.channels.{CHANNEL}"), &Value::Null, settings);
    if config.written["notify"]["channels"][CHANNEL].is_null() {
        part.add_to_both_lists(CHANNEL, &config.written);
    }
    Ok(Ok(part))
}

fn is_encrypted_or_local(url: &http::Uri) -> bool {
    url.scheme_str() == Some("https") || url.host().is_some_and(MailTls::is_loopback_host)
}

fn recognize_chat(url: &http::Uri) -> Option<&'static str> {
    match url.host()? {
        "hooks.slack.com" => Some("slack"),
        host if TEAMS_DOMAINS.iter().any(|domain| host.ends_with(domain)) => Some("teams"),
        _ => url.path().contains("/hooks/").then_some("mattermost"),
    }
}

async fn ask_for_template(questions: &mut dyn Questions) -> Result<&'static str, CliError> {
    loop {
        let typed = questions.ask_line(CHAT_KIND.prompt, None).await?;
        match TEMPLATES.into_iter().find(|name| name.eq_ignore_ascii_case(&typed)) {
            Some(template) => return Ok(template),
            None => questions.object("write one of these three. For others, see docs/integrations/notifications.md"),
        }
    }
}

/// Loaded settings hold a file's contents, and a template itself, in place of their names.
fn build_channel(url: &str, template: &str) -> Option<ChannelSettings> {
    let (_, text) = SHIPPED_NOTICE_TEMPLATES.iter().find(|(name, _)| *name == template)?;
    let template = parse_document::<NoticeTemplate>(text, &mut Mistakes::default())?.json;
    serde_json::from_value(json!({"webhook_file": url, "template": template})).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chat_is_known_by_its_address_or_not_at_all() {
        for (url, expected) in [
            ("https://hooks.slack.com/services/T0/B0/x", Some("slack")),
            ("https://chat.example.org/hooks/x", Some("mattermost")),
            ("https://prod-1.westeurope.logic.azure.com:443/workflows/x?sig=y", Some("teams")),
            ("https://chat.example.org/x", None),
        ] {
            assert_eq!(recognize_chat(&url.parse().expect("an address")), expected);
            assert!(expected.is_none_or(|template| build_channel(url, template).is_some()), "{url}");
        }
    }
}
