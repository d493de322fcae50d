//! The root helper `pitlane-hand` on the members, over SSH with a forced command: what Proxmox's API cannot do.
//!
//! It must never: ask through a node that is to be avoided (it may be half dead, and the answer with it); ask another
//! member after one has refused; or believe a member that calls itself by another name than the one we dialled.
//!
//! The script itself is `src/adapters/helper/pitlane-hand`; its head lists the verbs and the exit codes.

mod error;
mod ssh;
mod verb;
mod work;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use async_trait::async_trait;
pub use error::HelperError;
use futures::stream::{self, StreamExt as _};
use pitlane_model::ids::{HostName, NodeName};
use pitlane_model::observed::software::Software;
use pitlane_model::observed::{HelperVersion, HelperView};
use pitlane_model::round::Job;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::Switch;
use pitlane_ports::{Clock, Helper};
use serde::Deserialize;
pub use ssh::{HelperConfig, Member};
use tokio::time::Instant;
pub use verb::Verb;
use verb::word;

/// Of the script beside this file. It rises with each change that members have to take over.
const VERSION: u64 = 2;

/// Members that are asked at the same time, when all of them are.
const AT_ONCE: usize = 8;

/// The helpers of one cluster.
pub struct SshHelper {
    config: HelperConfig,
    clock: Arc<dyn Clock>,
}

/// What `show` prints, as far as we need it.
#[derive(Debug, Deserialize)]
struct Shown {
    /// The helper's version.
    hand: u64,
    /// The member's own name for itself; null when it does not know.
    node: Option<String>,
    /// null: it cannot say.
    quorate: Option<bool>,
    /// CRUSH bucket → flags; null: no Ceph, or it does not answer there.
    #[serde(default)]
    crush_node_flags: Option<BTreeMap<String, BTreeSet<String>>>,
    /// Nodes that it lets be out at a time; helpers of before do not say it, and let one.
    #[serde(default = "one")]
    nodes_max: u32,
    #[serde(default)]
    votes_expected: Option<u32>,
}

fn one() -> u32 {
    1
}

impl Shown {
    /// What this member printed.
    fn by(member: &Member, stdout: &str) -> Result<Self, HelperError> {
        let garbled = |why: String| HelperError::Garbled { member: member.node.clone(), why };
        let shown: Self = serde_json::from_str(stdout.trim()).map_err(|e| garbled(e.to_string()))?;
        match shown.node.as_deref() {
            // Else we would go through the very node that is to be avoided, and never notice.
            Some(name) if name == member.node.as_str() => Ok(shown),
            Some(other) => Err(garbled(format!("it calls itself {other}; are the addresses mixed up?"))),
            None => Err(garbled("it does not know its own name".to_owned())),
        }
    }
}

impl SshHelper {
    pub fn new(config: HelperConfig, clock: Arc<dyn Clock>) -> Self {
        Self { config, clock }
    }

    /// Asks the first member that can be reached. Gives its stdout, and says who it was.
    async fn ask(
        &self,
        verb: Verb<'_>,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<(&Member, String), HelperError> {
        let words = verb.words();
        let until = Instant::now() + self.config.whole;
        let mut tried = Vec::new();
        for member in self.config.members.iter().filter(|m| !avoid.contains(&m.node)) {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                break;
            }
            match self.ask_member(member, &words, left.min(self.config.call)).await {
                Ok(stdout) => return Ok((member, stdout)),
                Err(error) if error.unreached() => tried.push(error),
                Err(error) => return Err(error),
            }
        }
        match (tried.len(), tried.pop()) {
            (1, Some(only)) => Err(only),
            (0, _) if self.config.members.is_empty() => Err(HelperError::NoMembers),
            (0, _) => Err(HelperError::Nobody("every member with the helper is to be avoided".into())),
            (_, last) => {
                let all: Vec<String> = tried.iter().chain(&last).map(HelperError::to_string).collect();
                Err(HelperError::Nobody(all.join("; ")))
            }
        }
    }

    async fn ask_member(
        &self,
        member: &Member,
        words: &[&str],
        limit: std::time::Duration,
    ) -> Result<String, HelperError> {
        let output = self.config.ask(member, words, limit).await?;
        match output.rc {
            0 => Ok(output.stdout),
            _ => Err(HelperError::of(&member.node, &words.join(" "), &output)),
        }
    }

    async fn try_show(&self, avoid: &BTreeSet<NodeName>) -> Result<Shown, HelperError> {
        let (member, stdout) = self.ask(Verb::Show, avoid).await?;
        Shown::by(member, &stdout)
    }

    /// What is installed on each member, in the order of the configuration.
    pub async fn versions(&self) -> Vec<(NodeName, Result<HelperVersion, Trouble>)> {
        let version = async |member: &Member| {
            let stdout = self.ask_member(member, &Verb::Show.words(), self.config.call).await?;
            Ok(HelperVersion { installed: Shown::by(member, &stdout)?.hand, brought: VERSION })
        };
        let all = self.config.members.iter().map(|member| async {
            (member.node.clone(), version(member).await.map_err(|error: HelperError| error.into()))
        });
        let all: Vec<_> = all.collect();
        stream::iter(all).buffered(AT_ONCE).collect().await
    }

    /// HA takes up to 20 s to show a request, so that is for the next look; noout can be read back at once.
    async fn try_noout(&self, host: &HostName, to: Switch, avoid: &NodeName) -> Result<(), HelperError> {
        let avoid = BTreeSet::from([avoid.clone()]);
        let name = plain(host.as_str())?;
        let doubt = match self.ask(Verb::Noout(to, name), &avoid).await {
            Ok(_) => None,
            Err(doubt) if doubt.leaves_doubt() => Some(doubt),
            Err(error) => return Err(error),
        };
        let shown = self.try_show(&avoid).await;
        let flags = shown.as_ref().ok().and_then(|shown| shown.crush_node_flags.as_ref());
        let has_noout = flags.map(|f| f.get(name).is_some_and(|of_host| of_host.contains("noout")));
        match (has_noout == Some(to == Switch::On), doubt) {
            (true, _) => Ok(()),
            (false, Some(doubt)) => Err(doubt),
            (false, None) => {
                let member = shown?.node.as_deref().unwrap_or_default().into();
                let what = format!("noout {} {host}", word(to));
                Err(match has_noout {
                    Some(_) => HelperError::NotDone { member, what },
                    None => {
                        HelperError::Garbled { member, why: "it shows no Ceph flags to read back".to_owned() }
                    }
                })
            }
        }
    }
}

fn plain(name: &str) -> Result<&str, HelperError> {
    if ssh::is_plain_name(name) { Ok(name) } else { Err(HelperError::NotAName(name.to_owned())) }
}

#[async_trait]
impl Helper for SshHelper {
    async fn show(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        let at = self.clock.now();
        match self.try_show(avoid).await {
            Ok(shown) => {
                let member = shown.node.unwrap_or_default().as_str().into();
                // A member that cannot say whether it has quorum has none to offer.
                let quorate = shown.quorate == Some(true);
                let (nodes_max, votes_expected) = (shown.nodes_max, shown.votes_expected);
                let version = shown.hand.to_string();
                Seen::known(HelperView { member, version, quorate, nodes_max, votes_expected }, at)
            }
            Err(error) => Trouble::from(error).into(),
        }
    }

    async fn software(&self, node: &NodeName) -> Result<Software, Trouble> {
        work::look(&self.config, node).await
    }

    async fn begin_job(&self, node: &NodeName, id: &str, job: &Job) -> Result<(), Trouble> {
        work::begin(&self.config, node, id, job).await
    }

    async fn maintenance(&self, node: &NodeName, to: Switch) -> Result<(), Trouble> {
        let verb = Verb::Maintenance(to, plain(node.as_str())?);
        self.ask(verb, &BTreeSet::from([node.clone()])).await?;
        Ok(())
    }

    async fn noout(&self, host: &HostName, to: Switch, avoid: &NodeName) -> Result<(), Trouble> {
        Ok(self.try_noout(host, to, avoid).await?)
    }

    async fn fail_mgr(&self, mgr: &str, avoid: &NodeName) -> Result<(), Trouble> {
        self.ask(Verb::FailMgr(plain(mgr)?), &BTreeSet::from([avoid.clone()])).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_version_is_the_scripts_own() {
        let script = include_str!("pitlane-hand");
        assert!(script.contains(&format!("\nVERSION={}\n", super::VERSION)));
    }
}
