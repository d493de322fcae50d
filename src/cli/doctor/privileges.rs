//! Privileges that single features need. Proxmox hides what a token may not see, so such a feature fails without an error.

use pitlane_config::Config;
use pitlane_model::customers::OwnerSource;
use pitlane_model::observed::Privileges;
use pitlane_model::rights::unhelped;
use pitlane_model::rules::{ImmovablePolicy, Required};

const INIT: &str = "pitlane init MEMBER gives it";
const BACKUPS: &str = "the commands are in docs/ACCESS.md#backups";

/// A privilege that the token lacks.
pub struct LackingPrivilege {
    /// A feature that is in use depends on it.
    pub needed: bool,
    /// With the consequence and the remedy.
    pub text: String,
}

pub fn lacking(config: &Config, privileges: &Privileges) -> Vec<LackingPrivilege> {
    let mut all = Vec::new();
    let mut add = |needed, what: &str, remedy: &str| {
        all.push(LackingPrivilege { needed, text: format!("the token of Proxmox lacks {what}; {remedy}") });
    };
    let rules = &config.rules;
    let shuts_down =
        rules.policies.iter().any(|policy| policy.respond.immovable == ImmovablePolicy::ShutDown);
    for (privilege, path, without) in unhelped(privileges) {
        // Every verdict compares storages and bridges.
        add(privilege != "VM.PowerMgmt" || shuts_down, &format!("{privilege} on {path}: {without}"), INIT);
    }
    let has = |privilege: &str, path: &str| is_granted_within(privileges, privilege, path);
    if !has("Pool.Audit", "/pool") {
        let owners = rules.customers.as_ref().is_some_and(|rules| rules.owners.contains(&OwnerSource::Pool));
        let without = match owners {
            true => "customers who own guests by their pool are unknown, and get no letter",
            false => "a backup job for a pool counts for every guest",
        };
        add(owners, &format!("Pool.Audit on /pool: {without}"), INIT);
    }
    if !has("Datastore.Allocate", "/storage") {
        let pair = [("VM.Backup", "/vms"), ("Datastore.AllocateSpace", "/storage")];
        let absent: Vec<_> = pair.into_iter().filter(|(privilege, path)| !has(privilege, path)).collect();
        // Whoever gave one of the two wants backups to be checked.
        let needed = requires_backups(config) || absent.len() == 1;
        for (privilege, path) in absent {
            add(needed, &format!("{privilege} on {path}: backups are not observable"), BACKUPS);
        }
    }
    all
}

/// The configuration drains no node without a look at the backups.
pub fn requires_backups(config: &Config) -> bool {
    config.rules.limits.recovery.required == Required::Yes
}

/// On the path itself, or on one pool, storage or guest below it.
fn is_granted_within(privileges: &Privileges, privilege: &str, path: &str) -> bool {
    let below = format!("{path}/");
    privileges.allows(privilege, path)
        || privileges
            .granted
            .iter()
            .any(|(at, granted)| at.starts_with(&below) && granted.contains(privilege))
}
