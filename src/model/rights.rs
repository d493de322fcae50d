//! What our token may do at Proxmox, held against what pitlane needs, and against what a program that destroys nothing
//! should not be able to do; and what our key may do at Ceph.

use serde::{Deserialize, Serialize};

use super::observed::Privileges;

/// With one of these a token could destroy things, or grant itself the right to: privilege, and with what. No call of pitlane
/// needs any of them, but two without which backups cannot be listed.
pub const DESTROYS: [(&str, &str); 12] = [
    ("Sys.Modify", "stops foreign tasks, changes nodes, and removes parts of Ceph"),
    ("Sys.Console", "opens a root shell, and removes resources of HA"),
    ("Sys.AccessNetwork", "makes nodes fetch from addresses of its choice"),
    ("Datastore.Allocate", "removes storages, volumes and backups"),
    (
        "Datastore.AllocateSpace",
        "fills storages, and with VM.Backup removes backups; wanted only to list them",
    ),
    ("VM.Allocate", "destroys guests"),
    ("VM.Config.Disk", "destroys disks of guests"),
    ("VM.Snapshot.Rollback", "throws away what a guest wrote since a snapshot"),
    ("VM.Backup", "with Datastore.AllocateSpace removes backups; wanted only to list them"),
    ("VM.GuestAgent.Unrestricted", "runs commands inside guests"),
    ("Permissions.Modify", "gives itself every other privilege"),
    ("User.Modify", "takes over accounts that may more"),
];

/// Without one of these a drain goes on, and less of it is seen or done: any of the privileges, path, and what is missing then.
pub const HELPS: [(&[&str], &str, &str); 3] = [
    (
        &["Datastore.Audit", "Datastore.AllocateSpace"],
        "/storage",
        "storages are not seen, so a shared one counts as local",
    ),
    (
        &["SDN.Audit", "SDN.Use"],
        "/sdn",
        "bridges are not compared, so a guest may be sent where its bridge is missing",
    ),
    (&["VM.PowerMgmt"], "/vms", "a guest that is off or frozen after its move stays so"),
];

/// Those of `HELPS` that a token has not.
pub fn unhelped(privileges: &Privileges) -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    let lacking =
        |(any, path, _): &(&[&str], &str, &str)| !any.iter().any(|one| privileges.allows(one, path));
    HELPS.into_iter().filter(lacking).map(|(any, path, without)| (any[0], path, without))
}

/// What was found about a token.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenRights {
    /// `VM.Migrate on /vms`: without it lists are shorter in silence, or moves are refused.
    pub lacks: Vec<String>,
    /// `SDN.Audit on /sdn: bridges are not compared …`: a drain goes on without it.
    #[serde(default)]
    pub also_lacks: Vec<String>,
    /// `Sys.Modify on /: changes nodes …`: what it could destroy.
    pub too_much: Vec<String>,
}

impl TokenRights {
    /// `needed`: privilege and path of what the checks of the verdict ask for.
    pub fn of(privileges: &Privileges, needed: &[(&str, &str)]) -> Self {
        let lacks = needed.iter().filter(|(privilege, path)| !privileges.allows(privilege, path));
        let too_much = DESTROYS.iter().flat_map(|(privilege, how)| {
            let paths = privileges.granted.iter().filter(|(_, granted)| granted.contains(*privilege));
            // Where it holds above, the branches below only repeat it.
            let mut paths: Vec<&str> = paths.map(|(path, _)| path.as_str()).collect();
            if paths.contains(&"/") {
                paths = vec!["/"];
            }
            (!paths.is_empty()).then(|| format!("{privilege} on {}: {how}", paths.join(", ")))
        });
        Self {
            lacks: lacks.map(|(privilege, path)| format!("{privilege} on {path}")).collect(),
            also_lacks: unhelped(privileges)
                .map(|(privilege, path, without)| format!("{privilege} on {path}: {without}"))
                .collect(),
            too_much: too_much.collect(),
        }
    }

    /// Where backups must be listed, the two privileges for that are not too much.
    pub fn keep_backup_privileges(&mut self) {
        let is_for_backups =
            |line: &str| matches!(line.split(' ').next(), Some("VM.Backup" | "Datastore.AllocateSpace"));
        self.too_much.retain(|line| !is_for_backups(line));
    }

    /// A drain can use it, and a thief could destroy nothing with it.
    pub fn good(&self) -> bool {
        self.lacks.is_empty() && self.too_much.is_empty()
    }

    /// A line for each thing that is not as it should be, with what to do.
    pub fn lines(&self) -> Vec<String> {
        self.lacks_lines().chain(self.too_much_lines()).collect()
    }

    pub fn lacks_lines(&self) -> impl Iterator<Item = String> {
        let line = |right| format!("the token of Proxmox lacks {right}; see docs/ACCESS.md#proxmox");
        self.lacks.iter().map(line)
    }

    pub fn too_much_lines(&self) -> impl Iterator<Item = String> {
        let line = |right| format!("the token of Proxmox could destroy, by {right}; take it away if you can");
        self.too_much.iter().map(line)
    }
}

/// All capabilities that pitlane needs at Ceph, as `ceph auth caps` takes them.
pub const CEPH_CAPABILITIES: &str = r#"mon 'allow r, allow command "osd set-group" with flags=noout, allow command "osd unset-group" with flags=noout, allow command "mgr fail"' mgr 'allow r'"#;

/// What was found about our key at Ceph.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CephRights {
    /// `client.pitlane`.
    pub key: String,
    /// `mon 'allow command "mgr fail"'`.
    pub lacks: Vec<String>,
    /// Capabilities that could not be tried, each with why.
    pub unclear: Vec<String>,
}

impl CephRights {
    pub fn add(&mut self, capability: &str, allowed: Result<bool, String>) {
        match allowed {
            Ok(true) => {}
            Ok(false) => self.lacks.push(capability.to_owned()),
            Err(why) => self.unclear.push(format!("{capability}: {why}")),
        }
    }

    pub fn good(&self) -> bool {
        self.lacks.is_empty() && self.unclear.is_empty()
    }

    /// A line for each thing that is not as it should be.
    pub fn lines(&self) -> Vec<String> {
        let key = &self.key;
        let lacks = self.lacks.iter().map(|capability| format!("Ceph's key {key} lacks {capability}"));
        let unclear = self
            .unclear
            .iter()
            .map(|capability| format!("whether Ceph's key {key} has it is unknown: {capability}"));
        lacks.chain(unclear).collect()
    }

    /// The command that gives the key what it lacks, for a member's shell.
    pub fn remedy(&self) -> Option<String> {
        let Self { key, lacks, .. } = self;
        (!lacks.is_empty()).then(|| format!("ceph auth caps {key} {CEPH_CAPABILITIES}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn privileges(all: &[(&str, &[&str])]) -> Privileges {
        let owned = |list: &[&str]| list.iter().map(|p| (*p).to_owned()).collect();
        Privileges { granted: all.iter().map(|(path, list)| ((*path).to_owned(), owned(list))).collect() }
    }

    const NEEDED: [(&str, &str); 3] = [("Sys.Audit", "/"), ("VM.Audit", "/vms"), ("VM.Migrate", "/vms")];

    #[test]
    fn the_roles_of_the_manual_are_enough_and_not_too_much() {
        let audit = ["Sys.Audit", "VM.Audit", "Datastore.Audit", "Mapping.Audit"];
        let drain = [&audit[..], &["VM.Migrate", "VM.PowerMgmt"]].concat();
        let found = TokenRights::of(&privileges(&[("/", &audit), ("/vms", &drain)]), &NEEDED);
        assert!(found.good() && found.lines().is_empty(), "{found:?}");
    }

    #[test]
    fn what_could_destroy_is_named_with_its_path() {
        let all = privileges(&[
            ("/", &["Sys.Audit", "Sys.Modify"]),
            ("/nodes", &["Sys.Audit", "Sys.Modify"]),
            ("/storage/local", &["Datastore.Allocate"]),
            ("/vms", &["VM.Audit", "VM.Allocate"]),
        ]);
        let found = TokenRights::of(&all, &NEEDED);
        assert_eq!(found.lacks, ["VM.Migrate on /vms"]);
        let named: Vec<&str> =
            found.too_much.iter().map(|text| text.split(':').next().unwrap_or_default()).collect();
        assert_eq!(named, ["Sys.Modify on /", "Datastore.Allocate on /storage/local", "VM.Allocate on /vms"]);
        assert_eq!(found.lines().len(), 4);
    }
}
