//! Notification channels: which adapter serves which channel, and the delivery of notices.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_adapters::notify::{MailChannel, Service, ServiceConfig, Webhook, WebhookConfig};
use pitlane_adapters::smtp::PostConfig;
use pitlane_cli::Stop;
use pitlane_config::{ChannelSettings, Config, MailSettings};
use pitlane_model::ids::ClusterName;
use pitlane_model::notice::{ChannelName, Notice, NoticeId, Urgency};
use pitlane_model::seen::Trouble;
use pitlane_model::time::Time;
use pitlane_ports::{CustomerChannel, Notifier};
use pitlane_reconcile::delivery::{Channels, Delivery};

use super::outside::{own_certificate, trust};
use super::stored::Stored;
use super::{ClusterContext, usage};

/// Delivers notices to people, beside the turns, as long as the right lasts that `stored` has.
pub fn delivery(channels: Channels, context: &ClusterContext, stored: &Stored) -> Delivery {
    let metrics = context.metrics.clone();
    let on_result = Arc::new(move |_: &ChannelName, sent: &Result<(), Trouble>| metrics.notice(sent));
    Delivery::new(stored.outbox.clone(), channels, context.clock.clone(), on_result)
        .under(stored.lease.clone())
}

/// All channels of a configuration. `cluster`: which one of a fleet it is.
///
/// # Errors
/// A matter of configuration.
pub fn channels(config: &Config, cluster: Option<&ClusterName>) -> Result<Channels, Stop> {
    let channels = config.notify.channels.iter();
    channels.map(|(name, settings)| Ok((name.clone(), channel(name, settings, config, cluster)?))).collect()
}

/// Says which cluster of a fleet it is, as mails do by themselves. Cases are counted in each of them: `case 7` alone, as a title or as an idempotency key,
/// would be that of another.
struct ClusterNotifier {
    cluster: ClusterName,
    all: Arc<dyn Notifier>,
}

impl ClusterNotifier {
    fn named(&self, notice: &Notice) -> Notice {
        let id = |id: &NoticeId| NoticeId(format!("{}/{id}", self.cluster));
        let title = format!("{}: {}", self.cluster, notice.title);
        Notice { id: id(&notice.id), title, ends: notice.ends.iter().map(id).collect(), ..notice.clone() }
    }
}

#[async_trait]
impl Notifier for ClusterNotifier {
    async fn send(&self, notice: &Notice) -> Result<(), Trouble> {
        self.all.send(&self.named(notice)).await
    }

    async fn try_out(&self, notice: &Notice) -> Result<(), Trouble> {
        self.all.try_out(&self.named(notice)).await
    }
}

/// Sends a test notice to each channel; what became of it.
pub async fn test(config: &Config) -> Vec<(ChannelName, Result<(), Trouble>)> {
    let at = Time::now();
    // A person looks for this one: a new id each time, so that no receiver takes it for the last one.
    let notice = Notice {
        id: NoticeId(format!("test/{at}")),
        at,
        urgency: Urgency::Tell,
        title: "pitlane: a test notice".to_owned(),
        body: "Somebody asked pitlane to try this channel. There is nothing to do.\n".to_owned(),
        node: None,
        case: None,
        to: Vec::new(),
        ends: Vec::new(),
    };
    let mut results = Vec::new();
    for (name, settings) in &config.notify.channels {
        let sent = match channel(name, settings, config, None) {
            Ok(channel) => channel.try_out(&notice).await,
            Err(stop) => Err(Trouble::NotConfigured(stop.text)),
        };
        results.push((name.clone(), sent));
    }
    results
}

fn channel(
    name: &ChannelName,
    channel: &ChannelSettings,
    config: &Config,
    cluster: Option<&ClusterName>,
) -> Result<Arc<dyn Notifier>, Stop> {
    let all: Arc<dyn Notifier> = adapter(name, channel, config, cluster)?;
    Ok(match cluster.filter(|_| channel.smtp.is_none()) {
        Some(cluster) => Arc::new(ClusterNotifier { cluster: cluster.clone(), all }),
        None => all,
    })
}

/// The same channels as ways to customers.
///
/// # Errors
/// A matter of configuration.
pub fn customer_channels(config: &Config) -> Result<BTreeMap<ChannelName, Arc<dyn CustomerChannel>>, Stop> {
    let channels = config.notify.channels.iter();
    channels.map(|(name, settings)| Ok((name.clone(), adapter(name, settings, config, None)? as _))).collect()
}

trait Adapter: Notifier + CustomerChannel {}

impl<A: Notifier + CustomerChannel> Adapter for A {}

fn adapter(
    name: &ChannelName,
    channel: &ChannelSettings,
    config: &Config,
    cluster: Option<&ClusterName>,
) -> Result<Arc<dyn Adapter>, Stop> {
    let place = format!("notify.channels.{name}");
    let wrong = |why: String| usage(format!("{place}: {why}"));
    if let Some(mail) = &channel.smtp {
        let name = config.cluster.as_deref().unwrap_or_default();
        return Ok(Arc::new(
            MailChannel::new(post(mail, &format!("{place}.smtp"))?, name)
                .map_err(|e| wrong(e.to_string()))?,
        ));
    }
    let ChannelSettings {
        webhook,
        secret_webhook,
        template,
        values,
        token,
        ca_pem,
        fingerprint,
        cert,
        key,
        ..
    } = channel.clone();
    let webhook = webhook.or(secret_webhook.map(|address| address.0));
    let url = webhook.unwrap_or_default().parse().map_err(|e| wrong(format!("webhook: {e}")))?;
    let webhook = WebhookConfig {
        url,
        bearer: token.map(|token| token.0),
        trust: trust(&place, ca_pem, fingerprint.as_slice())?,
        certificate: own_certificate(cert, key),
        limit: None,
    };
    let all: Result<Arc<dyn Adapter>, _> = match template {
        None => Webhook::new(webhook).map(|webhook| Arc::new(webhook) as _),
        Some(template) => {
            let pages = config.http.public_url.as_deref().map(|url| pages(url, cluster));
            // A fleet's notices name their cluster already.
            let name = config.cluster.clone().filter(|_| cluster.is_none());
            let service = ServiceConfig { webhook, template: *template, values, cluster: name, pages };
            Service::new(service).map(|service| Arc::new(service) as _)
        }
    };
    all.map_err(|e| wrong(e.to_string()))
}

/// Where the pages of this cluster begin.
fn pages(public_url: &str, cluster: Option<&ClusterName>) -> String {
    let root = public_url.trim_end_matches('/');
    cluster.map_or_else(|| root.to_owned(), |cluster| format!("{root}/clusters/{cluster}"))
}

/// A mail server as the section at `place` says.
///
/// # Errors
/// A matter of configuration.
pub fn post(mail: &MailSettings, place: &str) -> Result<PostConfig, Stop> {
    let (port, login) = (mail.port(), mail.login());
    let MailSettings { host, tls, ca_pem, fingerprint, from, to, .. } = mail.clone();
    let trust = trust(place, ca_pem, fingerprint.as_slice())?;
    Ok(PostConfig { host, port, tls, login, trust, from, to, limit: None })
}
