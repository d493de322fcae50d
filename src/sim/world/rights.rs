//! What a token may do.

use std::collections::{BTreeMap, BTreeSet};

use super::{Actor, Refusal, World};

/// Path → privileges. A deeper path replaces what is above it, as in Proxmox.
pub type Rights = BTreeMap<String, BTreeSet<String>>;

/// The privileges on a path: the deepest entry that covers it counts, alone.
pub fn rights_on<'a>(rights: &'a Rights, path: &str) -> Option<&'a BTreeSet<String>> {
    let below = |at: &str| path.strip_prefix(at).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let covering = rights.iter().filter(|(at, _)| *at == "/" || below(at));
    covering.max_by_key(|(at, _)| at.len()).map(|(_, privileges)| privileges)
}

impl World {
    /// May this caller do that? People and HA are root.
    pub(crate) fn allow(&self, by: Actor, path: &str, privilege: &str) -> Result<(), Refusal> {
        if by != Actor::Pitlane || self.may(path, privilege) {
            return Ok(());
        }
        Err(Refusal::forbidden(path, privilege))
    }

    /// Has pitlane's token this right on the path?
    pub fn may(&self, path: &str, privilege: &str) -> bool {
        rights_on(&self.token, path).is_some_and(|rights| rights.contains(privilege))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deeper_path_replaces_the_one_above() {
        let rights: Rights = [("/", &["Sys.Audit", "VM.Audit"][..]), ("/vms", &["VM.Migrate"])]
            .map(|(path, names)| (path.to_owned(), names.iter().map(|&name| name.to_owned()).collect()))
            .into();
        let may = |path, name| rights_on(&rights, path).is_some_and(|names| names.contains(name));
        assert!(may("/nodes/pve1", "Sys.Audit"));
        assert!(may("/vms/100", "VM.Migrate"));
        assert!(!may("/vms/100", "VM.Audit"), "replaced, not added");
        assert!(may("/vmsother", "VM.Audit"), "a path is not a prefix of letters");
    }
}
