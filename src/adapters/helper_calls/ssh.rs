//! Runs one command on one member over ssh. No shell, agent or ssh configuration of the local machine is used: every
//! setting is on the command line, and a member is trusted only by the configured host key.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use pitlane_model::api::call_catalog::CallEffect;
use pitlane_model::ids::NodeName;
use tokio::time::Instant;

use super::{HelperError, HelperVerb, SharedConnections};
use crate::child::{ChildError, ChildInvocation, ChildOutput, run_child};

/// The size limit for the output. The largest is a list of backups, with about 450 bytes for each.
const OUTPUT_MAX: usize = 48 << 20;

/// How to reach the helper.
#[derive(Clone, Debug)]
pub struct HelperConfig {
    /// The client, normally `/usr/bin/ssh`.
    pub ssh: PathBuf,
    pub key: PathBuf,
    /// The key for `pitlane-work`; without it, rounds are not possible.
    pub work_key: Option<PathBuf>,
    pub known_hosts: PathBuf,
    pub user: String,
    /// The members, in the order in which they are tried.
    pub members: Vec<HelperMember>,
    /// The deadline for one call to one member. The helper allows a request 15 s, and a healthy member
    /// answers in two seconds.
    pub call_timeout: Duration,
    /// The deadline for one request, across all members that are tried.
    pub total_timeout: Duration,
    /// Without them, each read logs in. A change always does.
    pub connections: Option<SharedConnections>,
}

/// A member on which the helper is installed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HelperMember {
    pub node: NodeName,
    pub address: String,
    pub port: u16,
}

const SSH_OPTIONS: [&str; 15] = [
    "BatchMode=yes",
    "StrictHostKeyChecking=yes",
    "GlobalKnownHostsFile=/dev/null",
    "UpdateHostKeys=no",
    "PreferredAuthentications=publickey",
    "IdentitiesOnly=yes",
    "IdentityAgent=none",
    "ConnectTimeout=5",
    "ConnectionAttempts=1",
    // With these two options, a member that dies during a call is noticed after ten seconds.
    "ServerAliveInterval=5",
    "ServerAliveCountMax=2",
    "ControlPath=none",
    "ClearAllForwardings=yes",
    "ForwardAgent=no",
    "LogLevel=ERROR",
];

impl HelperConfig {
    /// Logs in to one member and runs a command. Any exit code is returned as output.
    pub(crate) async fn run_with_own_login(
        &self,
        member: &HelperMember,
        command: &[&str],
        input: &str,
        limit: Duration,
    ) -> Result<ChildOutput, HelperError> {
        self.run_ssh(member, &[], command, input, limit).await
    }

    /// Like [`Self::run_with_own_login`], for a command that only reads. It may be sent twice.
    pub(crate) async fn run_over_shared_connection(
        &self,
        member: &HelperMember,
        command: &[&str],
        input: &str,
        limit: Duration,
    ) -> Result<ChildOutput, HelperError> {
        let socket_name = SharedConnections::socket_name(self, member);
        if let Some(connections) = &self.connections
            && let Some(options) = connections.prepare_options(&socket_name)
        {
            let began = Instant::now();
            let _login = connections.claim_or_await_login(&socket_name).await;
            let time_left = limit.saturating_sub(began.elapsed());

            let output = self.run_ssh(member, &options, command, input, time_left).await?;
            // ssh gives up if it cannot create the socket, as with a long path or a full disk.
            let is_socket_unusable = output.rc == 255 && output.stderr.contains(&socket_name);
            if !is_socket_unusable {
                return Ok(output);
            }
        }

        self.run_with_own_login(member, command, input, limit).await
    }

    /// Sends a read over the shared connection, and a change with a login of its own.
    pub(crate) async fn run_verb(
        &self,
        member: &HelperMember,
        verb: HelperVerb<'_>,
        limit: Duration,
    ) -> Result<ChildOutput, HelperError> {
        let words = verb.to_args();
        match verb.call_effect() {
            CallEffect::Read => self.run_over_shared_connection(member, &words, "", limit).await,
            _ => self.run_with_own_login(member, &words, "", limit).await,
        }
    }

    /// Whether the member's sshd proves its host key. No key is offered, because checking one hangs together with
    /// `/etc/pve`, which holds root's `authorized_keys`. Only a server that needs no login would run the command.
    pub(crate) async fn is_server_alive(&self, member: &HelperMember, command: &[&str]) -> bool {
        let result =
            self.run_ssh(member, &["PreferredAuthentications=none".to_owned()], command, "", self.call_timeout).await;
        // ssh reserves the exit code 255 for its own errors.
        result.is_ok_and(|output| (0..255).contains(&output.rc) || output.stderr.contains("Permission denied ("))
    }

    async fn run_ssh(
        &self,
        member: &HelperMember,
        overriding_options: &[String],
        command: &[&str],
        input: &str,
        limit: Duration,
    ) -> Result<ChildOutput, HelperError> {
        let mut args: Vec<OsString> = ["-F", "/dev/null", "-T"].map(Into::into).into();
        if input.is_empty() {
            args.push("-n".into());
        }
        args.extend(["-i".into(), self.key.clone().into_os_string()]);
        // ssh takes the first value of each option.
        for option in overriding_options.iter().map(String::as_str).chain(SSH_OPTIONS) {
            args.extend(["-o".into(), option.into()]);
        }
        // Quoted, because ssh splits this value at spaces.
        args.extend(["-o".into(), format!("UserKnownHostsFile=\"{}\"", self.known_hosts.display()).into()]);
        args.extend(["-p".into(), member.port.to_string().into()]);
        args.extend(["-l".into(), self.user.clone().into(), "--".into(), member.address.clone().into()]);
        args.extend(command.iter().map(Into::into));
        let call = ChildInvocation { program: &self.ssh, args, input, limit, output_max: OUTPUT_MAX };
        run_child(call).await.map_err(|source| match source {
            ChildError::TooSlow { limit } => HelperError::TooSlow { member: member.node.clone(), limit },
            source => HelperError::Ssh { member: member.node.clone(), source },
        })
    }
}

/// Applies the helper's own rule for names before sending one, because a name with a space would become two arguments
/// on the member.
pub(crate) fn is_safe_as_argument(name: &str) -> bool {
    (1..=63).contains(&name.len())
        && name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '-')
}
