//! Hints about notification channels that are valid, but may leave an operator uninformed.

use pitlane_model::notice::ChannelName;

use super::load::ClusterConfig;
use super::notify::ChannelSettings;

/// The value of `service` in the shipped template for Teams.
const TEAMS: &str = "Microsoft Teams";

pub(crate) fn add_notify_hints(config: &ClusterConfig, hints: &mut Vec<String>) {
    let channels = &config.notify.channels;
    let rules = &config.rules.notify;
    if config.http.public_url.is_none() && !(rules.page.is_empty() && rules.tell.is_empty()) {
        hints.push(
            "no http.public_url: notifications have no links; write the address at which people open pitlane"
                .to_owned(),
        );
    }
    for (name, _) in channels.iter().filter(|(_, channel)| is_at_opsgenie(channel)) {
        hints.push(format!(
            "notify.channels.{name}: Opsgenie's API ends on 2027-04-05; its successor's webhook is \
             https://api.atlassian.com/jsm/ops/integration"
        ));
    }
    let is_teams = |name: &ChannelName| {
        channels
            .get(name)
            .and_then(|channel| channel.template.as_ref())
            .is_some_and(|template| template.service == TEAMS)
    };
    if !rules.page.is_empty() && rules.page.iter().all(is_teams) {
        hints.push(
            "notify.page has only Teams, which accepts a notification before its workflow runs, so a lost page goes \
             unnoticed; add another channel"
                .to_owned(),
        );
    }
}

fn is_at_opsgenie(channel: &ChannelSettings) -> bool {
    let url = channel.webhook.as_deref().or(channel.secret_webhook.as_ref().map(|secret| secret.0.as_str()));
    let url = url.and_then(|url| url.parse::<http::Uri>().ok());
    url.is_some_and(|url| url.host().is_some_and(|host| host.ends_with(".opsgenie.com")))
}
