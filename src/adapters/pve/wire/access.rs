//! The responses about the token's permissions and the Proxmox version.

use serde::Deserialize;

use super::{PerlBool, PerlMap, PerlString};

/// The response of `/access/permissions`: for each path and privilege, whether it propagates. A missing path has no
/// privileges, unless one above it propagates them.
#[derive(Debug, Clone, Deserialize)]
#[serde(transparent)]
pub struct PermissionsResponse(pub PerlMap<PerlMap<PerlBool>>);

impl PermissionsResponse {
    /// Whether the token has `privilege` on `path`. The closest listed path at or above `path` decides, because an
    /// entry replaces those of its parent paths.
    pub fn has_privilege(&self, path: &str, privilege: &str) -> bool {
        let mut at = path;
        loop {
            if let Some(privileges) = self.0.get(at) {
                let Some(PerlBool(propagates)) = privileges.get(privilege) else { return false };
                return at == path || *propagates;
            }
            match at.rfind('/') {
                _ if at == "/" => return false,
                Some(0) | None => at = "/",
                Some(cut) => at = &at[..cut],
            }
        }
    }
}

/// The response of `/version` and `/nodes/N/version`.
#[derive(Debug, Clone, Deserialize)]
pub struct VersionResponse {
    /// The Proxmox VE version, such as `9.2.11`.
    pub version: PerlString,
}

impl VersionResponse {
    /// Returns `(9, 2)` for `9.2.11`, or `None` if the text is not a version.
    pub fn major_minor(&self) -> Option<(u32, u32)> {
        let mut numbers = self.version.split(['.', '-', '~']).map(|n| n.parse().ok());
        Some((numbers.next()??, numbers.next()??))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deeper_entry_replaces_what_came_from_above() {
        let json = r#"{"/":{"VM.Audit":1,"Sys.Audit":0},"/vms/100":{"VM.Migrate":1}}"#;
        let permissions: PermissionsResponse = serde_json::from_str(json).expect("valid");
        assert!(permissions.has_privilege("/vms/101", "VM.Audit"), "propagates from the root");
        assert!(!permissions.has_privilege("/vms/100", "VM.Audit"), "replaced");
        assert!(permissions.has_privilege("/vms/100", "VM.Migrate"));
        assert!(permissions.has_privilege("/", "Sys.Audit"));
        assert!(!permissions.has_privilege("/nodes/a", "Sys.Audit"), "does not propagate");
    }

    #[test]
    fn major_and_minor_are_parsed_from_a_version() {
        let version = |text: &str| VersionResponse { version: PerlString(text.to_owned()) }.major_minor();
        assert_eq!(version("9.2.11"), Some((9, 2)));
        assert_eq!(version("8.4-1"), Some((8, 4)));
        assert_eq!(version("unknown"), None);
    }
}
