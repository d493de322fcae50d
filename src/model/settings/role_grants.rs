//! Which groups and privileges at an identity provider give which role.

use std::collections::BTreeSet;

use crate::ids::ClusterName;
use crate::roles::Role;

/// One entry of a provider's list of roles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoleGrant {
    pub grantee: Grantee,
    pub role: Role,
    /// The clusters of a fleet for which the role is valid; `None` means all.
    pub clusters: Option<BTreeSet<ClusterName>>,
}

/// Who gets a role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Grantee {
    /// The members of this group.
    Group(String),
    /// Everybody who has this Proxmox privilege on `/`.
    Privilege(String),
}

/// Returns the first entry that applies to a person. The order decides because roles cannot be ranked: neither
/// `technician` nor `approve` includes the other.
pub fn find_role_grant<'a>(grants: &'a [RoleGrant], groups: &[String], privileges: &[String]) -> Option<&'a RoleGrant> {
    grants.iter().find(|grant| match &grant.grantee {
        Grantee::Group(group) => groups.contains(group),
        Grantee::Privilege(privilege) => privileges.contains(privilege),
    })
}
