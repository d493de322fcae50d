//! Compares the privileges of pitlane's Proxmox token with those it needs and those it should not have, and checks the
//! capabilities of its Ceph key.

use serde::{Deserialize, Serialize};

use crate::observed::TokenPrivileges;
use crate::observed::maintenance_api::MAINTENANCE_PRIVILEGE;

/// Privileges with which a token could destroy data or escalate its rights, each with an explanation. pitlane needs
/// none of them, except for the two that list backups and the one for HA maintenance through the API.
pub(crate) const DESTRUCTIVE_PRIVILEGES: [(&str, &str); 12] = [
    ("Sys.Modify", "stops other users' tasks, changes nodes, and removes parts of Ceph"),
    ("Sys.Console", "opens a root shell, and removes resources of HA"),
    ("Sys.AccessNetwork", "makes nodes fetch from addresses of its choice"),
    ("Datastore.Allocate", "removes storages, volumes and backups"),
    ("Datastore.AllocateSpace", "fills storages, and with VM.Backup removes backups; needed only to list them"),
    ("VM.Allocate", "destroys guests"),
    ("VM.Config.Disk", "destroys disks of guests"),
    ("VM.Snapshot.Rollback", "discards what a guest wrote since a snapshot"),
    ("VM.Backup", "with Datastore.AllocateSpace removes backups; needed only to list them"),
    ("VM.GuestAgent.Unrestricted", "runs commands inside guests"),
    ("Permissions.Modify", "gives itself every other privilege"),
    ("User.Modify", "takes over accounts with more privileges"),
];

/// The destructive privileges that Proxmox requires for listing backups.
const BACKUP_PRIVILEGES: [&str; 2] = ["VM.Backup", "Datastore.AllocateSpace"];

const CAN_DELETE_BACKUPS: &str = "the Proxmox API token can delete backups, because it has VM.Backup and \
                                  Datastore.AllocateSpace; the helper or an audit-only token of the Backup Server lists \
                                  them without these (docs/reference/permissions.md#backups). To keep them, set \
                                  recovery.accept_backup_privileges: true";

/// Optional privileges: a drain works without them, but less well. Each entry lists the privileges of which one is
/// enough, their path, and what happens without them.
pub(crate) const OPTIONAL_PRIVILEGES: [(&[&str], &str, &str); 3] = [
    (
        &["Datastore.Audit", "Datastore.AllocateSpace"],
        "/storage",
        "storages are not listed, so a shared one counts as local",
    ),
    (&["SDN.Audit", "SDN.Use"], "/sdn", "bridges are not compared, so a guest may be sent where its bridge is missing"),
    (&["VM.PowerMgmt"], "/vms", "a guest that is off or frozen after its move stays so"),
];

/// The entries of `OPTIONAL_PRIVILEGES` that the token lacks.
pub fn missing_optional_privileges_with_path_and_effect(
    privileges: &TokenPrivileges,
) -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    let lacking = |(any, path, _): &(&[&str], &str, &str)| !any.iter().any(|one| privileges.has_privilege(one, path));
    OPTIONAL_PRIVILEGES.into_iter().filter(lacking).map(|(any, path, without)| (any[0], path, without))
}

/// The result of checking a Proxmox token's privileges.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenRights {
    /// Required privileges that are missing, such as `VM.Migrate on /vms`. Without them, lists are silently incomplete
    /// or migrations are refused.
    pub lacks: Vec<String>,
    /// Optional privileges that are missing, such as `SDN.Audit on /sdn: bridges are not compared …`.
    #[serde(default)]
    pub also_lacks: Vec<String>,
    /// Destructive privileges that the token has, such as `Sys.Modify on /: changes nodes …`.
    pub too_much: Vec<String>,
    /// The dangerous privileges in `too_much` without which Proxmox does not list backups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    needed_for_backups: Vec<String>,
    /// The entry of `too_much` without which the API does not switch HA maintenance.
    #[serde(skip)]
    needed_for_maintenance: Option<String>,
}

impl TokenRights {
    /// Compares a token's privileges with `needed`, the pairs of privilege and path that the verdict's checks require.
    pub fn from_privileges(privileges: &TokenPrivileges, needed_privileges_and_paths: &[(&str, &str)]) -> Self {
        let lacks =
            needed_privileges_and_paths.iter().filter(|(privilege, path)| !privileges.has_privilege(privilege, path));
        let describe_if_granted = |(privilege, how): &(&str, &str)| {
            let paths = privileges.granted.iter().filter(|(_, granted)| granted.contains(*privilege));
            // A privilege on `/` is inherited by all other paths, so only `/` is reported.
            let mut paths: Vec<&str> = paths.map(|(path, _)| path.as_str()).collect();
            if paths.contains(&"/") {
                paths = vec!["/"];
            }
            (!paths.is_empty()).then(|| format!("{privilege} on {}: {how}", paths.join(", ")))
        };
        let for_backups = DESTRUCTIVE_PRIVILEGES.iter().filter(|(privilege, _)| BACKUP_PRIVILEGES.contains(privilege));
        let (modify, root) = MAINTENANCE_PRIVILEGE;
        let for_maintenance = DESTRUCTIVE_PRIVILEGES
            .iter()
            .find(|(privilege, _)| *privilege == modify)
            .filter(|_| privileges.has_privilege(modify, root));
        Self {
            lacks: lacks.map(|(privilege, path)| format!("{privilege} on {path}")).collect(),
            also_lacks: missing_optional_privileges_with_path_and_effect(privileges)
                .map(|(privilege, path, without)| format!("{privilege} on {path}: {without}"))
                .collect(),
            too_much: DESTRUCTIVE_PRIVILEGES.iter().filter_map(describe_if_granted).collect(),
            needed_for_backups: for_backups.filter_map(describe_if_granted).collect(),
            needed_for_maintenance: for_maintenance.and_then(describe_if_granted),
        }
    }

    /// Accepts the two destructive privileges that are needed to list backups, by removing them from `too_much`.
    pub fn allow_backup_privileges(&mut self) {
        self.too_much.retain(|line| !self.needed_for_backups.contains(line));
        self.needed_for_backups.clear();
    }

    /// Accepts the destructive privilege that HA maintenance through the API needs, if it is granted where it is needed.
    pub fn allow_maintenance_privilege(&mut self) {
        let accepted = self.needed_for_maintenance.take();
        self.too_much.retain(|line| Some(line) != accepted.as_ref());
    }

    /// Whether the token suffices for a drain and could not destroy anything if it were stolen.
    pub fn is_acceptable(&self) -> bool {
        self.lacks.is_empty() && self.too_much.is_empty()
    }

    /// One line per problem, with its remedy.
    pub fn describe_problems(&self) -> Vec<String> {
        self.describe_missing().chain(self.describe_excessive()).collect()
    }

    pub fn describe_missing(&self) -> impl Iterator<Item = String> {
        let line = |right| format!("the Proxmox API token lacks {right}; see docs/reference/permissions.md#proxmox");
        self.lacks.iter().map(line)
    }

    /// One line per dangerous privilege. The two that are needed to list backups share one line.
    pub fn describe_excessive(&self) -> impl Iterator<Item = String> {
        let can_list_backups = self.needed_for_backups.len() == BACKUP_PRIVILEGES.len();
        let others =
            self.too_much.iter().filter(move |right| !(can_list_backups && self.needed_for_backups.contains(right)));
        let line = |right| format!("the Proxmox API token has a dangerous privilege, {right}; remove it if you can");
        others.map(line).chain(can_list_backups.then(|| CAN_DELETE_BACKUPS.to_owned()))
    }
}

/// All Ceph capabilities that pitlane needs, in the syntax of `ceph auth caps`.
pub const CEPH_CAPABILITIES: &str = r#"mon 'allow r, allow command "osd set-group" with flags=noout, allow command "osd unset-group" with flags=noout, allow command "mgr fail"' mgr 'allow r'"#;

/// The result of checking the capabilities of pitlane's Ceph key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CephRights {
    /// The key's name, such as `client.pitlane`.
    pub key: String,
    /// The missing capabilities, such as `mon 'allow command "mgr fail"'`.
    pub lacks: Vec<String>,
    /// Capabilities that could not be tested, each with the reason.
    pub unclear: Vec<String>,
    /// The helper uses the node's own key, which pitlane never sees.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub through_helper: bool,
}

impl CephRights {
    pub fn record_capability_check(&mut self, capability: &str, allowed: Result<bool, String>) {
        match allowed {
            Ok(true) => {}
            Ok(false) => self.lacks.push(capability.to_owned()),
            Err(why) => self.unclear.push(format!("{capability}: {why}")),
        }
    }

    pub fn is_acceptable(&self) -> bool {
        self.lacks.is_empty() && self.unclear.is_empty()
    }

    /// One line per missing or untested capability.
    pub fn describe_problems(&self) -> Vec<String> {
        let key = &self.key;
        let lacks = self.lacks.iter().map(|capability| format!("Ceph's key {key} lacks {capability}"));
        let unclear = self
            .unclear
            .iter()
            .map(|capability| format!("a capability of Ceph's key {key} could not be tested: {capability}"));
        lacks.chain(unclear).collect()
    }

    /// The shell command that grants the missing capabilities, to be run on a member.
    pub fn grant_command(&self) -> Option<String> {
        let Self { key, lacks, .. } = self;
        (!lacks.is_empty()).then(|| format!("ceph auth caps {key} {CEPH_CAPABILITIES}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token_privileges(privileges_by_path: &[(&str, &[&str])]) -> TokenPrivileges {
        let owned = |list: &[&str]| list.iter().map(|p| (*p).to_owned()).collect();
        TokenPrivileges {
            granted: privileges_by_path.iter().map(|(path, list)| ((*path).to_owned(), owned(list))).collect(),
        }
    }

    const NEEDED: [(&str, &str); 3] = [("Sys.Audit", "/"), ("VM.Audit", "/vms"), ("VM.Migrate", "/vms")];

    #[test]
    fn the_roles_of_the_manual_are_enough_and_not_too_much() {
        let audit = ["Sys.Audit", "VM.Audit", "Datastore.Audit", "Mapping.Audit"];
        let drain = [&audit[..], &["VM.Migrate", "VM.PowerMgmt"]].concat();
        let found = TokenRights::from_privileges(&token_privileges(&[("/", &audit), ("/vms", &drain)]), &NEEDED);
        assert!(found.is_acceptable() && found.describe_problems().is_empty(), "{found:?}");
    }

    #[test]
    fn only_the_privileges_for_listing_backups_can_be_allowed() {
        let granted = token_privileges(&[("/", &["VM.Backup", "Datastore.AllocateSpace", "Datastore.Allocate"])]);
        let mut found = TokenRights::from_privileges(&granted, &[]);
        assert_eq!(found.too_much.len(), 3);
        let as_received: TokenRights =
            serde_json::from_value(serde_json::to_value(&found).expect("it is JSON")).expect("it reads back");
        let lines = as_received.describe_problems();
        assert!(lines.len() == 2 && lines[0].contains("Datastore.Allocate on /"), "{lines:?}");
        assert_eq!(lines[1], CAN_DELETE_BACKUPS);
        found.allow_backup_privileges();
        assert_eq!(found.describe_problems(), lines[..1]);
        assert_eq!(found.too_much, ["Datastore.Allocate on /: removes storages, volumes and backups"]);
    }

    #[test]
    fn opting_in_to_the_maintenance_call_accepts_only_sys_modify_on_the_root() {
        for (path, still_reported) in [("/", 1), ("/nodes", 2)] {
            let mut found =
                TokenRights::from_privileges(&token_privileges(&[(path, &["Sys.Modify", "Sys.Console"])]), &[]);
            found.allow_maintenance_privilege();
            assert_eq!(found.too_much.len(), still_reported, "{found:?}");
        }
    }

    #[test]
    fn what_could_destroy_is_named_with_its_path() {
        let all = token_privileges(&[
            ("/", &["Sys.Audit", "Sys.Modify"]),
            ("/nodes", &["Sys.Audit", "Sys.Modify"]),
            ("/storage/local", &["Datastore.Allocate"]),
            ("/vms", &["VM.Audit", "VM.Allocate"]),
        ]);
        let found = TokenRights::from_privileges(&all, &NEEDED);
        assert_eq!(found.lacks, ["VM.Migrate on /vms"]);
        let named: Vec<&str> = found.too_much.iter().map(|text| text.split(':').next().unwrap_or_default()).collect();
        assert_eq!(named, ["Sys.Modify on /", "Datastore.Allocate on /storage/local", "VM.Allocate on /vms"]);
        assert_eq!(found.describe_problems().len(), 4);
    }
}
