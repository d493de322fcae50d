//! Checks the Proxmox privileges that individual features need. A feature fails silently if its privilege is missing,
//! because Proxmox just hides what a token may not see.

use pitlane_config::ClusterConfig;
use pitlane_model::api::rights::missing_optional_privileges_with_path_and_effect;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::TokenPrivileges;
use pitlane_model::rules::customers::OwnerSource;
use pitlane_model::rules::{BackupRequired, ImmovablePolicy};

const BACKUPS_REMEDY: &str = "the helper or an audit-only token of the Backup Server lists them without that \
                              privilege, which could delete them: docs/reference/permissions.md#backups";

/// A privilege that the token lacks.
pub(crate) struct LackingPrivilege {
    /// Whether a feature that is in use depends on the privilege.
    pub needed: bool,
    /// A message that names the privilege, the consequence and the remedy.
    pub text: Message,
}

/// `lists_backups` says whether some storage's backups can be listed only with this token.
pub(crate) fn find_lacking_privileges(
    config: &ClusterConfig,
    privileges: &TokenPrivileges,
    lists_backups: bool,
) -> Vec<LackingPrivilege> {
    let init_remedy = message!("grant it with `[pitlane init root@NODE]`");
    let mut all = Vec::new();
    let mut add = |needed, what: &str, remedy: &Message| {
        all.push(LackingPrivilege { needed, text: message!("the token of Proxmox lacks {what}; {remedy}") });
    };
    let rules = &config.rules;
    let shuts_down = rules.policies.iter().any(|policy| policy.respond.immovable == ImmovablePolicy::ShutDown);
    for (privilege, path, without) in missing_optional_privileges_with_path_and_effect(privileges) {
        // The privileges to read storages and bridges are always needed; `VM.PowerMgmt` only if a policy shuts guests
        // down.
        add(privilege != "VM.PowerMgmt" || shuts_down, &format!("{privilege} on {path}: {without}"), &init_remedy);
    }
    let has = |privilege: &str, path: &str| is_granted_at_or_below(privileges, privilege, path);
    if !has("Pool.Audit", "/pool") {
        let owners = rules.customers.as_ref().is_some_and(|rules| rules.owners.contains(&OwnerSource::Pool));
        let without = if owners {
            "customers who own guests by their pool are unknown, and get no email"
        } else {
            "a backup job for a pool counts for every guest"
        };
        add(owners, &format!("Pool.Audit on /pool: {without}"), &init_remedy);
    }
    if lists_backups && !has("Datastore.Allocate", "/storage") {
        let pair = [("VM.Backup", "/vms"), ("Datastore.AllocateSpace", "/storage")];
        let absent: Vec<_> = pair.into_iter().filter(|(privilege, path)| !has(privilege, path)).collect();
        // Listing backups takes both of these privileges. If exactly one was granted, the operator evidently wants
        // backups to be checked. The other one then counts as needed.
        let needed = requires_backups(config) || absent.len() == 1;
        for (privilege, path) in absent {
            add(needed, &format!("{privilege} on {path}: backups are not observable"), &BACKUPS_REMEDY.into());
        }
    }
    all
}

pub(super) fn may_switch_nodes_off(privileges: &TokenPrivileges) -> bool {
    is_granted_at_or_below(privileges, "Sys.PowerMgmt", "/nodes")
}

/// Whether the configuration requires checking backups before a drain.
fn requires_backups(config: &ClusterConfig) -> bool {
    config.rules.limits.recovery.required == BackupRequired::Yes
}

/// Whether the privilege is granted on `path` itself, or on any pool, storage or guest below it.
fn is_granted_at_or_below(privileges: &TokenPrivileges, privilege: &str, path: &str) -> bool {
    let below = format!("{path}/");
    privileges.has_privilege(privilege, path)
        || privileges.granted.iter().any(|(at, granted)| at.starts_with(&below) && granted.contains(privilege))
}
