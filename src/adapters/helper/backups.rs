//! Lists the backups of a storage through the helper, which passes on what Proxmox shows to root.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestBackup;
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;
use serde::Deserialize;
use tokio::time::Instant;

use super::{HelperConfig, HelperError, HelperMember, HelperVerb};

/// How many nodes are tried for a shared storage. If that many fail, the next is unlikely to do better.
const NODES_TRIED_MAX: usize = 3;

/// Asks the first of `nodes` that can be reached and whose helper knows the verb.
pub(super) async fn list_backups(
    config: &HelperConfig,
    storage: &str,
    nodes: &[NodeName],
    timeout: Duration,
) -> Result<Vec<GuestBackup>, PortError> {
    if !is_storage_name(storage) {
        return Err(HelperError::NotAName(storage.to_owned()).into());
    }
    let until = Instant::now() + timeout;
    let members = nodes.iter().filter_map(|node| config.members.iter().find(|member| member.node == *node));
    let members: Vec<&HelperMember> = members.take(NODES_TRIED_MAX).collect();
    let mut failure = None;
    for member in members {
        let why = match list_backups_on_member(config, storage, member, until).await {
            Ok(backups) => return Ok(backups),
            Err(error @ (HelperError::NotInstalled { .. } | HelperError::Usage { .. })) => error.into(),
            Err(error) if error.is_unreachable() => error.into(),
            // Proxmox could not read the storage. That is no refusal, and no other node is likely to read it.
            Err(error @ HelperError::Tool { .. }) => return Err(PortError::Unreachable(error.to_string())),
            Err(error) => return Err(error.into()),
        };
        failure.get_or_insert(why);
    }
    Err(failure.unwrap_or_else(|| PortError::NotConfigured(format!("hand.members lacks {}", format_list(nodes)))))
}

async fn list_backups_on_member(
    config: &HelperConfig,
    storage: &str,
    member: &HelperMember,
    until: Instant,
) -> Result<Vec<GuestBackup>, HelperError> {
    let verb = HelperVerb::ListBackups(storage);
    let output = config.run_verb(member, verb, until.saturating_duration_since(Instant::now())).await?;
    if output.rc != 0 {
        return Err(HelperError::from_output(&member.node, &verb.to_args().join(" "), &output));
    }
    parse_helper_backup_list(&member.node, &output.stdout)
        .map_err(|why| HelperError::BadResponse { member: member.node.clone(), why })
}

/// The helper's own rule for storage names, which unlike node names may contain underscores.
fn is_storage_name(name: &str) -> bool {
    name.len() <= 128
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_'))
}

/// Parses the output of the verb `backups`. Empty files, and those whose guest or time is unknown, are left out.
///
/// # Errors
/// The output is malformed, or comes from another node, whose local storages hold other backups.
pub fn parse_helper_backup_list(node: &NodeName, stdout: &str) -> Result<Vec<GuestBackup>, String> {
    let list: ListedBackups =
        serde_json::from_str(stdout).map_err(|why| crate::text::sanitize_line(&why.to_string(), 200))?;
    if list.node != node.as_str() {
        return Err(format!("it calls itself {}; are the addresses mixed up?", sanitize_name(&list.node)));
    }
    list.backups.into_iter().filter_map(|row| row.into_backup().transpose()).collect()
}

#[derive(Deserialize)]
struct ListedBackups {
    node: String,
    backups: Vec<ListedVolume>,
}

#[derive(Deserialize)]
struct ListedVolume {
    volid: String,
    vmid: Option<PerlScalar>,
    ctime: Option<PerlScalar>,
    size: Option<PerlScalar>,
    encrypted: Option<PerlScalar>,
    notes: Option<PerlScalar>,
    verification: Option<ListedVerification>,
}

#[derive(Deserialize)]
struct ListedVerification {
    state: Option<String>,
    upid: Option<String>,
}

/// Perl prints a value as a number or as a string, depending on how it was last used.
#[derive(Deserialize)]
#[serde(untagged)]
enum PerlScalar {
    Number(i64),
    Text(String),
}

impl PerlScalar {
    fn into_text(self) -> String {
        match self {
            Self::Number(number) => number.to_string(),
            Self::Text(text) => text,
        }
    }
}

impl ListedVolume {
    fn into_backup(self) -> Result<Option<GuestBackup>, String> {
        let number = |name: &str, value: Option<PerlScalar>| {
            let parsed = value.map(|value| value.into_text().parse::<i64>()).transpose();
            parsed.map_err(|_| format!("the {name} of a backup is not a number"))
        };
        let guest = number("vmid", self.vmid)?.and_then(|id| u32::try_from(id).ok());
        let at = number("ctime", self.ctime)?.and_then(|at| Time::from_second(at).ok());
        let size = number("size", self.size)?;
        let Some((guest, at)) = guest.zip(at).filter(|_| size != Some(0)) else { return Ok(None) };
        Ok(Some(GuestBackup {
            guest: GuestId(guest),
            at,
            bytes: size.and_then(|size| u64::try_from(size).ok()).unwrap_or(0),
            verified: GuestBackup::parse_verification_state(
                self.verification.as_ref().and_then(|it| it.state.as_deref()),
            ),
            verified_at: GuestBackup::parse_verification_time(
                self.verification.as_ref().and_then(|it| it.upid.as_deref()),
            ),
            volume: self.volid,
            key: self.encrypted.map(PerlScalar::into_text),
            notes: self.notes.and_then(|notes| notes.into_text().lines().next().map(sanitize_name)),
        }))
    }
}
