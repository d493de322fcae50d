//! API tokens and their privileges.

use std::collections::{BTreeMap, BTreeSet};

use subtle::ConstantTimeEq;

use crate::SimCluster;
use crate::world::rights::{SimPrivileges, effective_privileges};

/// An API token with its privileges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimApiToken {
    /// The token's id, as `user@realm!tokenid`.
    pub id: String,
    pub secret: String,
    /// The token's privileges, or `None` for pitlane's token. The privileges of pitlane's token are read from the
    /// simulation at each call, so that a running test can remove them.
    rights: Option<SimPrivileges>,
}

/// The id of pitlane's token. The simulation attributes calls with this id to pitlane.
pub(super) const PITLANE_TOKEN_ID: &str = "pitlane@pve!ctl";

impl SimApiToken {
    /// Creates a token. `rights` lists its privileges for each ACL path.
    pub fn new(id: &str, secret: &str, privileges_by_path: &[(&str, &[&str])]) -> Self {
        let owned = |privileges: &[&str]| privileges.iter().map(|&name| name.to_owned()).collect();
        let privileges_by_path =
            privileges_by_path.iter().map(|(path, privileges)| ((*path).to_owned(), owned(privileges)));
        Self { id: id.to_owned(), secret: secret.to_owned(), rights: Some(privileges_by_path.collect()) }
    }

    /// Creates pitlane's own token, `pitlane@pve!ctl`, whose privileges are kept in the simulation.
    pub fn for_pitlane(secret: &str) -> Self {
        Self { id: PITLANE_TOKEN_ID.to_owned(), secret: secret.to_owned(), rights: None }
    }

    /// Returns the value of the `Authorization` header for this token.
    pub fn authorization_header(&self) -> String {
        format!("PVEAPIToken={}={}", self.id, self.secret)
    }

    pub(super) fn with_current_rights(&self, world: &SimCluster) -> Self {
        let rights = self.rights.clone().unwrap_or_else(|| world.token.clone());
        Self { rights: Some(rights), ..self.clone() }
    }

    fn privileges_on(&self, path: &str) -> Option<&BTreeSet<String>> {
        effective_privileges(self.rights.as_ref()?, path)
    }

    /// Returns whether the token has any of these privileges on the path.
    pub fn has_privilege(&self, path: &str, accepted_privileges: &[&str]) -> bool {
        self.privileges_on(path)
            .is_some_and(|privileges| accepted_privileges.iter().any(|&name| privileges.contains(name)))
    }

    /// Returns the data of `GET /access/permissions`: the privileges on each path with their propagate flag, which is
    /// always 1 here.
    pub(crate) fn privilege_propagate_flags_by_path(
        &self,
        path: Option<&str>,
    ) -> BTreeMap<String, BTreeMap<String, u8>> {
        const DEFAULT_PATHS: [&str; 8] =
            ["/", "/access", "/access/groups", "/nodes", "/pool", "/sdn", "/storage", "/vms"];
        let granted = self.rights.iter().flat_map(|rights| rights.keys().map(String::as_str));
        let paths: BTreeSet<&str> = match path {
            Some(path) => BTreeSet::from([path]),
            None => DEFAULT_PATHS.into_iter().chain(granted).collect(),
        };
        let on = |path: &str| {
            let privileges = self.privileges_on(path).filter(|privileges| !privileges.is_empty())?;
            Some((path.to_owned(), privileges.iter().map(|name| (name.clone(), 1)).collect()))
        };
        paths.into_iter().filter_map(on).collect()
    }
}

/// Returns the token that the header authenticates, or Proxmox's reason phrase for the 401 response.
pub(super) fn authenticate_token<'a>(
    tokens: &'a [SimApiToken],
    header: Option<&str>,
) -> Result<&'a SimApiToken, &'static str> {
    const FAILED: &str = "Authentication failed!";
    let header = header.ok_or("No ticket")?;
    let value = header.strip_prefix("PVEAPIToken").ok_or("No ticket")?;
    let value = value.strip_prefix(['=', ' ']).ok_or(FAILED)?;
    let value = super::request::percent_decode(value.trim());
    let (id, secret) = value.split_once('=').ok_or(FAILED)?;
    let token = tokens.iter().find(|token| token.id == id).ok_or(FAILED)?;
    if bool::from(token.secret.as_bytes().ct_eq(secret.as_bytes())) { Ok(token) } else { Err(FAILED) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wrong_header_has_its_reason() {
        let tokens = [SimApiToken::new("a@pve!b", "s", &[])];
        assert_eq!(authenticate_token(&tokens, None), Err("No ticket"));
        for wrong in ["PVEAPIToken=a@pve!b=t", "PVEAPIToken=a@pve!c=s", "PVEAPIToken=nonsense", "PVEAPIToken"] {
            assert_eq!(authenticate_token(&tokens, Some(wrong)), Err("Authentication failed!"), "{wrong}");
        }
        for right in ["PVEAPIToken=a@pve!b=s", "PVEAPIToken a@pve!b=s", "PVEAPIToken=a%40pve%21b=s"] {
            assert!(authenticate_token(&tokens, Some(right)).is_ok(), "{right}");
        }
    }
}
