//! Tests the settings of notification channels that use a template, and of mail servers that need no password.

use pitlane_model::ids::GuestId;
use pitlane_model::notice::ChannelHost;
use pitlane_model::settings::mail::{MailLogin, MailTls};

use super::{assert_each_edit_causes_one_mistake, load_config_and_format_mistakes, load_config_with_files};
use crate::notice_template::SHIPPED_NOTICE_TEMPLATES;

const VALID_CONFIG: &str = "notify:
  channels:
    ops: {webhook: 'https://ntfy.example', template: ntfy, values: {topic: pitlane}, guest: 105}
    pager: {webhook: 'https://events.example', template: pagerduty, token_file: token}
    own: {webhook: 'https://gateway.example', template: gateway.yaml}
  page: [pager]
";

const GATEWAY_TEMPLATE: &str = "service: the gateway
headers: {X-Urgency: '{{ urgency }}'}
body: '{\"text\": {{ title|cut(160) }}{% if link %}, \"url\": {{ link }}{% endif %}}'
";

const FILES: [(&str, &str); 3] = [("token", "abc\n"), ("gateway.yaml", GATEWAY_TEMPLATE), ("word", "a b c\n")];

#[test]
fn a_template_is_named_or_a_file() {
    let config = load_config_with_files(VALID_CONFIG, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let names = config.notify.channels.values().map(|channel| channel.template.as_ref().expect("one").service.as_str());
    assert_eq!(names.collect::<Vec<_>>(), ["ntfy", "the gateway", "PagerDuty"]);
    assert_eq!(config.rules.notify.incidents, ["pager".into()].into());
    assert_eq!(config.rules.notify.channels_in_cluster[&"ops".into()], ChannelHost::Guest(GuestId(105)));
}

#[test]
fn template_mistakes_are_reported_with_their_position() {
    assert_each_edit_causes_one_mistake(
        VALID_CONFIG,
        &[
            ("template: ntfy", "template: nfty", "ops.template: there is no template nfty; did you mean ntfy?"),
            ("template: ntfy", "template: my.yaml", "my.yaml: No such file"),
            (", values: {topic: pitlane}", "", "ops.template: ntfy needs values.topic beside it"),
            (", token_file: token", "", "pager.template: PagerDuty needs token_file beside it"),
            ("webhook: 'https://ntfy.example', ", "", "ops.template: it needs webhook beside it"),
            (
                "webhook: 'https://gateway.example'",
                "webhook_file: token",
                "own.webhook_file: the file must hold an address",
            ),
            (", template: gateway.yaml", ", values: {a: b}", "own.values: only a template uses them"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
    assert_each_edit_causes_one_mistake(
        GATEWAY_TEMPLATE,
        &[
            ("title|cut", "titel|cut", "gateway.yaml:3:7: body: it cannot be filled"),
            ("{{ title|cut(160) }}", "{{ title }} x", "it is not JSON when it is filled"),
            // After this edit, the template renders valid JSON only for notices that have a link.
            ("{% if link %}, ", ", {% if link %}", "it is not JSON when it is filled"),
            ("service: the gateway", "servce: x", "did you mean service?"),
        ],
        |text| load_config_and_format_mistakes(VALID_CONFIG, &[FILES[0], ("gateway.yaml", text)]),
    );
}

#[test]
fn all_mistakes_of_all_channels_come_at_once() {
    let said = load_config_and_format_mistakes(
        "notify:
  channels:
    a: {template: telegram, webhook: 'https://a.example'}
    b: {template: slak, webhook: 'https://a.example'}
    c: {template: slack}
    d: {template: gateway.yaml, webhook: 'https://a.example'}
",
        &[("gateway.yaml", "service: x\nbody: '{{ nobody }}'\n")],
    );
    for expected in
        ["token_file", "values.chat", "did you mean slack?", "c.template: it needs webhook", "gateway.yaml:2"]
    {
        assert!(said.contains(expected), "{expected} is not in\n{said}");
    }
    assert_eq!(said.lines().count(), 5, "{said}");
}

#[test]
fn a_downtime_channel_needs_its_login_and_is_no_recipient() {
    let good = "notify:
  channels:
    icinga: {webhook: 'https://a.example', template: icinga-downtime, token_file: token, values: {user: pitlane}}
  page: []
";
    let rules = load_config_with_files(good, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}")).rules.notify;
    assert!(rules.downtimes.len() == 1 && rules.incidents.is_empty(), "{rules:?}");
    assert_each_edit_causes_one_mistake(
        good,
        &[
            ("page: []", "page: [icinga]", "the channel icinga sets downtimes and notifies nobody"),
            (", token_file: token", "", "Icinga needs token_file"),
            (", values: {user: pitlane}", "", "Icinga needs values.user"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn every_shipped_template_is_valid_and_documented() {
    let manual = include_str!("../../../docs/integrations/notifications.md");
    for (name, _) in SHIPPED_NOTICE_TEMPLATES {
        assert!(
            manual.contains(&format!("(../../src/assets/notices/{name}.yaml)")),
            "docs/integrations/notifications.md lacks {name}"
        );
        let text = format!("notify: {{channels: {{it: {{webhook: 'https://a.example', template: {name}}}}}}}");
        let said = load_config_and_format_mistakes(&text, &[]);
        let own = said.lines().find(|line| line.contains(".yaml") && !line.contains("pitlane.yaml"));
        assert_eq!(own, None, "{said}");
    }
}

#[test]
fn mail_works_with_an_oauth_token_or_without_a_login() {
    let good = "notify:
  channels:
    ops:
      smtp:
        host: mail.example.org
        user: pitlane@example.org
        oauth_token_file: token
        from: pitlane@example.org
        to: [ann@example.org]
";
    let smtp = |text: &str| {
        let config = load_config_with_files(text, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        config.notify.channels[&"ops".into()].smtp.clone().expect("it is mail")
    };
    assert!(matches!(smtp(good).to_login(), Some(MailLogin::TokenFile { file, .. }) if file.ends_with("token")));
    let relay = "        user: pitlane@example.org\n        oauth_token_file: token\n";
    let relay = smtp(&good.replace(relay, "        tls: unencrypted\n"));
    assert_eq!((relay.tls, relay.port(), relay.to_login().is_none()), (MailTls::Unencrypted, 25, true));
    assert_each_edit_causes_one_mistake(
        good,
        &[
            ("        user: pitlane@example.org\n", "", "oauth_token_file: it needs user beside it"),
            ("token\n", "token\n        password_file: word\n", "write password_file or oauth_token_file, not both"),
            ("token\n", "token\n        tls: unencrypted\n", "oauth_token_file: it would be sent unencrypted"),
            ("token\n", "token\n        tls: none\n", "none is for a server on this host"),
            ("_file: token", "_file: nowhere", "oauth_token_file: cannot read"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn channels_that_can_lose_a_page_and_missing_links_get_a_hint() {
    let hints = |text: &str| {
        let config = load_config_with_files(text, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        crate::config_hints_for_cluster(&config).join("\n")
    };
    let doubtful = "notify:
  channels:
    chat: {webhook: 'https://teams.example', template: teams}
    pager: {webhook: 'https://api.eu.opsgenie.com', template: opsgenie, token_file: token}
  page: [chat]
";
    let good = doubtful
        .replace("[chat]", "[chat, pager]")
        .replace("api.eu.opsgenie.com", "api.atlassian.com/jsm/ops/integration");
    let good = good + "http: {public_url: 'https://pitlane.example'}\n";
    for hint in
        ["pager: Opsgenie's API ends on 2027-04-05", "notify.page has only Teams", "notifications have no links"]
    {
        assert!(hints(doubtful).contains(hint), "{hint}: {}", hints(doubtful));
        assert!(!hints(&good).contains(hint), "{hint}");
    }
}

#[test]
fn a_logo_that_cannot_be_used_is_noted_and_left_out() {
    let text = "public: {provider: A, url: 'https://a.example', mail: a@a.example, logo_file: logo}\n";
    let svg = "<svg xmlns='http://www.w3.org/2000/svg'/>";
    for (files, logo, note) in [
        (&[("logo", svg)][..], Some(svg), ""),
        (&[("logo", "GIF89a")][..], None, "is neither PNG nor SVG"),
        (&[("logo", svg.repeat(4_000).as_str())][..], None, "larger than 128 KiB"),
        (&[][..], None, "cannot read"),
    ] {
        let config = load_config_with_files(text, files).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert_eq!(config.public.as_ref().expect("written").to_provider().logo.as_deref(), logo);
        let notes: String = config.notes.iter().map(ToString::to_string).collect();
        assert!(notes.contains(note) && notes.contains("public.logo_file") == logo.is_none(), "{notes}");
    }
}
