//! Notices are messages that pitlane sends to operators. `Page` wakes a person; `Tell` can wait until morning.
//!
//! A notice is stored in the same commit as the decision to send it. It is then delivered at least once, always under
//! the same ID.
//!
//! A notice never says that a machine is safe to touch. Such a statement is true only for seconds, but mail is kept for
//! years.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::console_page::ConsolePage;
use super::ids::{CaseId, GuestId, NodeName};
use super::seen::PortError;
use super::time::{Time, time_after};

/// A notice's ID, sent as idempotency key and as `Message-ID`. It is derived from the case or fault and the subject,
/// never from pitlane's clock or randomness. An occurrence of a fault is identified by the start time that Alertmanager
/// reports.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NoticeId(pub String);

impl NoticeId {
    pub fn for_case(case: CaseId, subject: &str) -> Self {
        Self(format!("case-{case}/{subject}"))
    }
}

impl fmt::Display for NoticeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

/// A channel's name, from the configuration.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(transparent)]
pub struct ChannelName(pub String);

impl fmt::Display for ChannelName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl From<&str> for ChannelName {
    fn from(name: &str) -> Self {
        Self(name.to_owned())
    }
}

/// How soon a person has to read a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoticeUrgency {
    /// A person must read the notice immediately, at any hour.
    Page,
    /// A person can read the notice at the next opportunity.
    Tell,
}

impl NoticeUrgency {
    pub fn name(self) -> &'static str {
        match self {
            Self::Page => "page",
            Self::Tell => "tell",
        }
    }
}

/// One message to operators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    pub id: NoticeId,
    pub at: Time,
    pub urgency: NoticeUrgency,
    /// A single line that begins with the node's name.
    pub title: String,
    /// The title, what the reader should do, the facts, and what pitlane is doing. Each is a paragraph.
    pub body: String,
    pub node: Option<NodeName>,
    pub case: Option<CaseId>,
    /// The receiving channels. If empty, the notice is only stored, as for faults that are merely recorded and in mode
    /// `observe`.
    pub to: Vec<ChannelName>,
    /// Earlier notices that this one resolves.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ends: Vec<NoticeId>,
    /// The page on which the reader acts, if it is not the default of [`linked_page`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub links_to: Option<ConsolePage>,
    /// Set if the notice starts a downtime in a monitoring system or, with `ends`, ends one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub downtime: Option<NoticeDowntime>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoticeDowntime {
    /// The names under which the monitoring system may know the node and its BMC.
    pub hosts: BTreeSet<String>,
    /// When the downtime ends by itself.
    pub until: Time,
}

/// The page to which a notice links. By default that is its case, or else its node, or else the overview.
pub fn linked_page(chosen: Option<&ConsolePage>, case: Option<CaseId>, node: Option<&NodeName>) -> ConsolePage {
    let own = chosen.cloned().or(case.map(ConsolePage::Case));
    own.or_else(|| node.cloned().map(ConsolePage::Node)).unwrap_or(ConsolePage::Overview)
}

impl Notice {
    /// The notice's link, if the address of the cluster's pages is known. It is built when the notice is sent, so a
    /// notice that waits in the outbox follows a change of that address.
    pub fn link(&self, pages_url: Option<&str>) -> Option<String> {
        let page = linked_page(self.links_to.as_ref(), self.case, self.node.as_ref());
        pages_url.map(|url| format!("{url}{}", page.path()))
    }
}

/// A notice that has not yet reached one of its channels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndeliveredNotice {
    pub notice: Notice,
    pub channel: ChannelName,
    /// The number of failed attempts.
    pub tries: u32,
    /// The time of the last attempt or, before the first, when the notice was stored.
    pub at: Time,
}

impl UndeliveredNotice {
    /// Whether this notice would start a downtime that is already over, by its time or by an end among `undelivered`.
    /// Sent after its end, it would hide alerts of a node that is back in service.
    pub fn is_obsolete_downtime(&self, undelivered: &[Self], now: Time) -> bool {
        let Some(downtime) = self.notice.downtime.as_ref().filter(|_| self.notice.ends.is_empty()) else {
            return false;
        };
        let is_its_end = |other: &Self| other.channel == self.channel && other.notice.ends.contains(&self.notice.id);
        downtime.until <= now || undelivered.iter().any(is_its_end)
    }
}

/// A channel that has been refusing notices or not answering for a long time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailingChannel {
    /// The oldest notice that the channel has not received. Its ID distinguishes this period of failure from other
    /// ones.
    pub first: NoticeId,
    pub trouble: PortError,
}

/// When to retry a delivery or step that has failed `failures` times: after 5 s, doubling up to five minutes.
pub fn next_retry_time(last_attempt: Time, failures: u32) -> Time {
    let pause = Duration::from_secs(5).saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1)));
    time_after(last_attempt, pause.min(Duration::from_secs(300)))
}

/// The number of failed attempts after which a channel counts as failing. With pauses of 5 s, 10 s, 20 s and so on,
/// this takes two and a half minutes.
pub const FAILING_AFTER_ATTEMPTS: u32 = 6;

/// Which channels receive which notices, and on which nodes or guests the channels run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotifyRules {
    pub page: Vec<ChannelName>,
    pub tell: Vec<ChannelName>,
    /// The channels that depend on a node or guest of this cluster.
    #[serde(rename = "homes")]
    pub channels_in_cluster: BTreeMap<ChannelName, ChannelHost>,
    /// Channels where a notice opens an incident, which has to be closed again.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub incidents: BTreeSet<ChannelName>,
    /// Channels that set a downtime in a monitoring system, and get no other notices.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub downtimes: BTreeSet<ChannelName>,
}

/// The node or guest on which a channel runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChannelHost {
    Node(NodeName),
    Guest(GuestId),
}

/// Channels of `notify.channels`. A list that is left out is taken from the configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Recipients")]
pub struct NoticeRecipients {
    /// The channels that page the on-call person. Default: the configuration's `notify.page`.
    pub page: Option<Vec<ChannelName>>,
    /// The channels for notifications that can wait. Default: the configuration's `notify.tell`.
    pub tell: Option<Vec<ChannelName>>,
}

impl NotifyRules {
    /// The channels that receive a notice. The recipients of the case's or fault's policy take precedence over the
    /// configured ones.
    pub fn channels_for(
        &self,
        urgency: NoticeUrgency,
        policy_recipients: Option<&NoticeRecipients>,
    ) -> Vec<ChannelName> {
        let (own, all) = match urgency {
            NoticeUrgency::Page => (policy_recipients.and_then(|own| own.page.as_ref()), &self.page),
            NoticeUrgency::Tell => (policy_recipients.and_then(|own| own.tell.as_ref()), &self.tell),
        };
        own.unwrap_or(all).clone()
    }
}
