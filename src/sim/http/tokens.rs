//! API tokens and what they may do. Api two knows no passwords, no tickets and no users beside its tokens.

use std::collections::{BTreeMap, BTreeSet};

use subtle::ConstantTimeEq;

use crate::World;
use crate::world::rights::{Rights, rights_on};

/// An API token with its privileges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// `user@realm!tokenid`.
    pub id: String,
    pub secret: String,
    /// `None`: as the world's own list for pitlane's token says, at each call: a story may take rights away in the middle.
    rights: Option<Rights>,
}

/// The id under which the world files what pitlane does.
pub(super) const PITLANE: &str = "pitlane@pve!ctl";

impl Token {
    /// `rights`: privileges for each path.
    pub fn new(id: &str, secret: &str, rights: &[(&str, &[&str])]) -> Self {
        let owned = |privileges: &[&str]| privileges.iter().map(|&name| name.to_owned()).collect();
        let rights = rights.iter().map(|(path, privileges)| ((*path).to_owned(), owned(privileges)));
        Self { id: id.to_owned(), secret: secret.to_owned(), rights: Some(rights.collect()) }
    }

    /// pitlane's own token, as the world knows it. Its tasks are the world's `pitlane@pve!ctl`'s.
    pub fn pitlane(secret: &str) -> Self {
        Self { id: PITLANE.to_owned(), secret: secret.to_owned(), rights: None }
    }

    /// What the header must carry.
    pub fn header(&self) -> String {
        format!("PVEAPIToken={}={}", self.id, self.secret)
    }

    /// The token with the rights that it has now.
    pub(super) fn in_world(&self, world: &World) -> Self {
        let rights = self.rights.clone().unwrap_or_else(|| world.token.clone());
        Self { rights: Some(rights), ..self.clone() }
    }

    fn on(&self, path: &str) -> Option<&BTreeSet<String>> {
        rights_on(self.rights.as_ref()?, path)
    }

    /// Is any of these held on the path?
    pub fn may(&self, path: &str, any_of: &[&str]) -> bool {
        self.on(path).is_some_and(|privileges| any_of.iter().any(|&name| privileges.contains(name)))
    }

    /// `GET /access/permissions`: path → privilege → does it hold below, too. Here all do.
    pub fn dump(&self, path: Option<&str>) -> BTreeMap<String, BTreeMap<String, u8>> {
        const SHOWN: [&str; 8] =
            ["/", "/access", "/access/groups", "/nodes", "/pool", "/sdn", "/storage", "/vms"];
        let granted = self.rights.iter().flat_map(|rights| rights.keys().map(String::as_str));
        let paths: BTreeSet<&str> = match path {
            Some(path) => BTreeSet::from([path]),
            None => SHOWN.into_iter().chain(granted).collect(),
        };
        let on = |path: &str| {
            let privileges = self.on(path).filter(|privileges| !privileges.is_empty())?;
            Some((path.to_owned(), privileges.iter().map(|name| (name.clone(), 1)).collect()))
        };
        paths.into_iter().filter_map(on).collect()
    }
}

/// The token that the header names, or Proxmox's reason for 401.
pub(super) fn authenticate<'a>(tokens: &'a [Token], header: Option<&str>) -> Result<&'a Token, &'static str> {
    const FAILED: &str = "Authentication failed!";
    let header = header.ok_or("No ticket")?;
    let value = header.strip_prefix("PVEAPIToken").ok_or("No ticket")?;
    let value = value.strip_prefix(['=', ' ']).ok_or(FAILED)?;
    let value = super::request::decoded(value.trim());
    let (id, secret) = value.split_once('=').ok_or(FAILED)?;
    let token = tokens.iter().find(|token| token.id == id).ok_or(FAILED)?;
    if bool::from(token.secret.as_bytes().ct_eq(secret.as_bytes())) { Ok(token) } else { Err(FAILED) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wrong_header_has_its_reason() {
        let tokens = [Token::new("a@pve!b", "s", &[])];
        assert_eq!(authenticate(&tokens, None), Err("No ticket"));
        for wrong in ["PVEAPIToken=a@pve!b=t", "PVEAPIToken=a@pve!c=s", "PVEAPIToken=nonsense", "PVEAPIToken"]
        {
            assert_eq!(authenticate(&tokens, Some(wrong)), Err("Authentication failed!"), "{wrong}");
        }
        for right in ["PVEAPIToken=a@pve!b=s", "PVEAPIToken a@pve!b=s", "PVEAPIToken=a%40pve%21b=s"] {
            assert!(authenticate(&tokens, Some(right)).is_ok(), "{right}");
        }
    }
}
