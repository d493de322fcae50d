//! The privileges of API tokens.

use std::collections::{BTreeMap, BTreeSet};

use super::{SimActor, SimCluster, SimRefusal};

/// The privileges on each ACL path. As in Proxmox, an entry for a deeper path replaces those above it.
pub type SimPrivileges = BTreeMap<String, BTreeSet<String>>;

/// Returns the privileges on `path`. Only the deepest entry that covers the path counts.
pub(crate) fn effective_privileges<'a>(rights: &'a SimPrivileges, path: &str) -> Option<&'a BTreeSet<String>> {
    let below = |at: &str| path.strip_prefix(at).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let covering = rights.iter().filter(|(at, _)| *at == "/" || below(at));
    covering.max_by_key(|(at, _)| at.len()).map(|(_, privileges)| privileges)
}

impl SimCluster {
    /// Refuses with 403 if `actor` lacks the privilege. People and HA act as root.
    pub(crate) fn require_privilege(&self, actor: SimActor, path: &str, privilege: &str) -> Result<(), SimRefusal> {
        if actor != SimActor::Pitlane || self.has_privilege(path, privilege) {
            return Ok(());
        }
        Err(SimRefusal::permission_denied(path, privilege))
    }

    /// Returns whether pitlane's token has the privilege on `path`.
    pub fn has_privilege(&self, path: &str, privilege: &str) -> bool {
        effective_privileges(&self.token, path).is_some_and(|rights| rights.contains(privilege))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deeper_path_replaces_the_one_above() {
        let rights: SimPrivileges = [("/", &["Sys.Audit", "VM.Audit"][..]), ("/vms", &["VM.Migrate"])]
            .map(|(path, names)| (path.to_owned(), names.iter().map(|&name| name.to_owned()).collect()))
            .into();
        let may = |path, name| effective_privileges(&rights, path).is_some_and(|names| names.contains(name));
        assert!(may("/nodes/pve1", "Sys.Audit"));
        assert!(may("/vms/100", "VM.Migrate"));
        assert!(!may("/vms/100", "VM.Audit"), "replaced, not added");
        assert!(may("/vmsother", "VM.Audit"), "a path is not a prefix of letters");
    }
}
