//! Notification channels: which adapter serves which channel, and the delivery of notices.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::tz::TimeZone;
use pitlane_adapters::local_times::WithLocalTimes;
use pitlane_adapters::notify::{MailChannel, ServiceChannel, ServiceChannelConfig, WebhookChannel, WebhookConfig};
use pitlane_adapters::smtp::SmtpConfig;
use pitlane_cli::CliError;
use pitlane_config::{ChannelSettings, ClusterConfig, MailSettings};
use pitlane_model::ids::ClusterName;
use pitlane_model::notice::{ChannelName, Notice, NoticeId, NoticeUrgency};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_ports::{CustomerChannel, Notifier};
use pitlane_reconcile::delivery::{NoticeChannels, NoticeDelivery};

use super::connection::{build_client_certificate, build_proxy, build_tls_trust};
use super::store_handles::StoreHandles;
use super::{ClusterContext, usage_error};

/// Builds the background delivery of notices, which works only while the lease in `store_handles` is held.
pub(crate) fn build_notice_delivery(
    channels: NoticeChannels,
    context: &ClusterContext,
    store_handles: &StoreHandles,
) -> NoticeDelivery {
    let metrics = context.metrics.clone();
    let on_result = Arc::new(move |_: &ChannelName, sent: &Result<(), PortError>| metrics.count_notice_attempt(sent));
    NoticeDelivery::new(store_handles.outbox.clone(), channels, context.clock.clone(), on_result)
        .with_lease(store_handles.lease.clone())
}

/// Builds all notification channels of a configuration. `cluster` is the cluster's name in a fleet.
///
/// # Errors
/// A channel's configuration is invalid.
pub(crate) fn build_channels(
    config: &ClusterConfig,
    cluster: Option<&ClusterName>,
) -> Result<NoticeChannels, CliError> {
    let channels = config.notify.channels.iter();
    channels.map(|(name, settings)| Ok((name.clone(), build_notifier(name, settings, config, cluster)?))).collect()
}

/// A notifier that prefixes each notice's title and id with the cluster's name. Each cluster numbers its own cases, so
/// "case 7" alone would be ambiguous. The mail adapter adds the name itself.
struct ClusterNotifier {
    cluster: ClusterName,
    inner: Arc<dyn Notifier>,
}

impl ClusterNotifier {
    fn with_cluster_prefix(&self, notice: &Notice) -> Notice {
        let id = |id: &NoticeId| NoticeId(format!("{}/{id}", self.cluster));
        let title = format!("{}: {}", self.cluster, notice.title);
        Notice { id: id(&notice.id), title, ends: notice.ends.iter().map(id).collect(), ..notice.clone() }
    }
}

#[async_trait]
impl Notifier for ClusterNotifier {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.inner.send_notice(&self.with_cluster_prefix(notice)).await
    }

    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.inner.send_test_notice(&self.with_cluster_prefix(notice)).await
    }
}

/// Sends a test notice to each channel, and returns the results.
pub(crate) async fn send_test_notices(config: &ClusterConfig) -> Vec<(ChannelName, Result<(), PortError>)> {
    let at = Time::now();
    // Use a new id each time, so that no receiver drops the notice as a duplicate.
    let notice = Notice {
        id: NoticeId(format!("test/{at}")),
        at,
        urgency: NoticeUrgency::Tell,
        title: "pitlane: a test notification".to_owned(),
        body: "Somebody asked pitlane to test this channel. There is nothing to do.\n".to_owned(),
        node: None,
        case: None,
        to: Vec::new(),
        ends: Vec::new(),
        links_to: None,
        downtime: None,
    };
    let mut results = Vec::new();
    for (name, settings) in &config.notify.channels {
        let sent = match build_notifier(name, settings, config, None) {
            Ok(channel) => channel.send_test_notice(&notice).await,
            Err(stop) => Err(PortError::NotConfigured(stop.to_string())),
        };
        results.push((name.clone(), sent));
    }
    results
}

fn build_notifier(
    name: &ChannelName,
    channel: &ChannelSettings,
    config: &ClusterConfig,
    cluster: Option<&ClusterName>,
) -> Result<Arc<dyn Notifier>, CliError> {
    let adapter: Arc<dyn Notifier> = build_channel_adapter(name, channel, config, cluster)?;
    let inner: Arc<dyn Notifier> = Arc::new(WithLocalTimes { inner: adapter, zone: TimeZone::system() });
    Ok(match cluster.filter(|_| channel.smtp.is_none()) {
        Some(cluster) => Arc::new(ClusterNotifier { cluster: cluster.clone(), inner }),
        None => inner,
    })
}

/// Builds the configured channels for sending letters to customers.
///
/// # Errors
/// A channel's configuration is invalid.
pub(crate) fn build_customer_channels(
    config: &ClusterConfig,
) -> Result<BTreeMap<ChannelName, Arc<dyn CustomerChannel>>, CliError> {
    let channels = config.notify.channels.iter();
    channels
        .map(|(name, settings)| Ok((name.clone(), build_channel_adapter(name, settings, config, None)? as _)))
        .collect()
}

trait ChannelAdapter: Notifier + CustomerChannel {}

impl<A: Notifier + CustomerChannel> ChannelAdapter for A {}

fn build_channel_adapter(
    name: &ChannelName,
    channel: &ChannelSettings,
    config: &ClusterConfig,
    cluster: Option<&ClusterName>,
) -> Result<Arc<dyn ChannelAdapter>, CliError> {
    let section = format!("notify.channels.{name}");
    let wrong = |why: String| usage_error(format!("{section}: {why}"));
    let pages = config.http.public_url.as_deref().map(|url| cluster_pages_url(url, cluster));
    if let Some(mail) = &channel.smtp {
        let name = config.cluster.as_deref().unwrap_or_default();
        return Ok(Arc::new(
            MailChannel::new(build_smtp_config(mail, &format!("{section}.smtp"))?, name)
                .map_err(|e| wrong(e.to_string()))?
                .with_pages_url(pages),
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
        client_certificate,
        ..
    } = channel.clone();
    let webhook = webhook.or(secret_webhook.map(|address| address.0));
    let url = webhook.unwrap_or_default().parse().map_err(|e| wrong(format!("webhook: {e}")))?;
    let webhook = WebhookConfig {
        url,
        bearer: token.map(|token| token.0),
        trust: build_tls_trust(&section, ca_pem, fingerprint.as_slice())?,
        certificate: build_client_certificate(client_certificate),
        proxy: build_proxy(&section, &channel.proxy)?,
        limit: None,
    };
    let all: Result<Arc<dyn ChannelAdapter>, _> = match template {
        None => WebhookChannel::new(webhook).map(|webhook| Arc::new(webhook.with_pages_url(pages)) as _),
        Some(template) => {
            // In a fleet, `ClusterNotifier` already adds the cluster's name.
            let name = config.cluster.clone().filter(|_| cluster.is_none());
            let service = ServiceChannelConfig { webhook, template: *template, values, cluster: name, pages };
            ServiceChannel::new(service).map(|service| Arc::new(service) as _)
        }
    };
    all.map_err(|e| wrong(e.to_string()))
}

/// The base URL of this cluster's web pages.
fn cluster_pages_url(public_url: &str, cluster: Option<&ClusterName>) -> String {
    let root = public_url.trim_end_matches('/');
    cluster.map_or_else(|| root.to_owned(), |cluster| format!("{root}/clusters/{cluster}"))
}

/// Converts mail settings to an SMTP configuration. `section` is their configuration path, for error messages.
///
/// # Errors
/// A fingerprint is malformed.
pub(crate) fn build_smtp_config(mail: &MailSettings, section: &str) -> Result<SmtpConfig, CliError> {
    let port = mail.port();
    let login = mail.to_login();
    let MailSettings { host, tls, ca_pem, fingerprint, from, from_name, helo_name, to, .. } = mail.clone();
    let trust = build_tls_trust(section, ca_pem, fingerprint.as_slice())?;
    Ok(SmtpConfig { host, port, tls, login, trust, from, from_name, helo_name, to, limit: None })
}
