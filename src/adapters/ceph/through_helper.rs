//! Runs Ceph's commands through the root helper on a member. pitlane's host then needs no Ceph client, no key and no
//! route to Ceph's network.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::seen::PortError;
use pitlane_model::text::words::format_list;
use tokio::time::Instant;

use super::runner::split_batch_output;
use super::{CephCommand, CephError, CephOutput, CephRunner};
use crate::helper_calls::{HelperConfig, HelperError, HelperMember, HelperVerb, MemberOrder};

/// It ends before a turn stops waiting, so that the error can say what each member answered.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// If Ceph itself is down, a large cluster must not get a login on every node. The next read tries other members.
const MEMBERS_PER_READ_MAX: usize = 5;

/// The runner for sites without `ceph.client`.
pub struct CephThroughHelper {
    config: HelperConfig,
    order: MemberOrder,
}

#[async_trait]
impl CephRunner for CephThroughHelper {
    async fn run_command(
        &self,
        command: &CephCommand,
        limit: Duration,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        match command {
            CephCommand::Noout(host, to) => self.send_change(HelperVerb::Noout(*to, host.as_str()), limit, avoid).await,
            CephCommand::FailMgr(name) => self.send_change(HelperVerb::FailMgr(name), limit, avoid).await,
            CephCommand::OkToStop(osds) => {
                let ids: Vec<String> = osds.iter().map(OsdId::to_string).collect();
                self.read_from_any_member(HelperVerb::OkToStop(&ids), limit, avoid).await
            }
            read => self.read_from_any_member(HelperVerb::CephRead(&[name_of_read(read)]), limit, avoid).await,
        }
    }

    async fn run_batch(
        &self,
        commands: &[CephCommand],
        limit: Duration,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<CephOutput>, CephError> {
        let names: Vec<String> = commands.iter().map(name_of_read).collect();
        let output = self.read_from_any_member(HelperVerb::CephRead(&names), limit, avoid).await?;
        Ok(split_batch_output(&output, commands))
    }

    fn checks_changes_itself(&self) -> bool {
        true
    }
}

impl CephThroughHelper {
    pub fn new(config: HelperConfig) -> Self {
        Self { order: MemberOrder::new(&config.members), config }
    }

    /// Asks only the member that answered the read before it. After a broken connection the change may still be under
    /// way there, and a refusal must not be bypassed.
    async fn send_change(
        &self,
        verb: HelperVerb<'_>,
        limit: Duration,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        let Some(member) = self.order.list_except(avoid).into_iter().next() else {
            let why = format!("hand.members names no node other than {}", format_list(avoid));
            return Err(CephError::Helper(PortError::NotConfigured(why)));
        };

        let error = match self.config.run_verb(&member, verb, limit).await {
            Ok(output) if output.rc == 0 => return Ok(output),
            Ok(output) => HelperError::from_output(&member.node, &verb.to_args().join(" "), &output),
            Err(error) => error,
        };

        // A member without Proxmox's quorum can read Ceph for ever, and never change it.
        self.order.move_to_back(&member.node);
        Err(CephError::Helper(error.into()))
    }

    /// Asks the next member only when one has failed, because a second client would slow a busy cluster down further.
    /// A member that stays silent uses up this read, and is the last to be asked in the next one.
    async fn read_from_any_member(
        &self,
        verb: HelperVerb<'_>,
        limit: Duration,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        let deadline = Instant::now() + limit.min(READ_TIMEOUT);
        let mut failures = BTreeMap::new();
        for member in self.order.list_with_avoided_last(avoid).into_iter().take(MEMBERS_PER_READ_MAX) {
            let time_left = deadline.saturating_duration_since(Instant::now());
            if time_left.is_zero() {
                break;
            }

            match self.read_from_member(&member, verb, time_left).await {
                Ok(output) => {
                    self.order.move_to_front(&member.node);
                    return Ok(output);
                }
                Err(error) => {
                    self.order.move_to_back(&member.node);
                    failures.insert(member.node, error);
                }
            }
        }
        Err(CephError::Helper(combine_failures(failures)))
    }

    async fn read_from_member(
        &self,
        member: &HelperMember,
        verb: HelperVerb<'_>,
        limit: Duration,
    ) -> Result<CephOutput, HelperError> {
        let output = self.config.run_verb(member, verb, limit).await?;

        match (verb, output.rc) {
            // Ceph's own exit codes for yes, "ask again" and no.
            (HelperVerb::OkToStop(_), 0 | 11 | 16) => Ok(output),
            (_, 0) if !output.stdout.trim().is_empty() => Ok(output),
            (_, 0 | 1) => {
                let text = format!("ceph failed: {}", crate::child::last_error_line(&output.stderr));
                Err(HelperError::Refused { member: member.node.clone(), text })
            }
            _ => Err(HelperError::from_output(&member.node, verb.to_args()[0], &output)),
        }
    }
}

fn name_of_read(command: &CephCommand) -> String {
    command.to_args().join("-")
}

/// The result is never a refusal. After a change, that would say that nothing was changed.
fn combine_failures(failures: BTreeMap<NodeName, HelperError>) -> PortError {
    if failures.is_empty() {
        return PortError::TooSlow("no time was left to ask a node".to_owned());
    }

    let is_verb_unknown = failures.values().all(|error| matches!(error, HelperError::Usage { .. }));
    let is_login_refused = failures.values().any(|error| matches!(error, HelperError::KeyRefused { .. }));
    let is_late = failures.values().any(|error| matches!(error, HelperError::TooSlow { .. }));
    let mut reasons: Vec<String> =
        failures.into_values().map(|error| PortError::from(error).message().to_owned()).collect();
    reasons.dedup();
    if is_login_refused {
        reasons.push("root must be able to log in, for which PermitRootLogin forced-commands-only is enough".into());
    }

    let text = reasons.join("; ");
    if is_verb_unknown {
        PortError::NotConfigured(text)
    } else if is_late {
        PortError::TooSlow(text)
    } else {
        PortError::Unreachable(text)
    }
}
