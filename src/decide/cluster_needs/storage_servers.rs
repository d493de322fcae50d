//! Which member or guest is the server of a shared storage. Names are compared as they are written, never resolved.

use std::collections::BTreeMap;
use std::net::IpAddr;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{NodeRow, Store};
use pitlane_model::recovery::RecoveryRules;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Server {
    Node(NodeName),
    Guest(GuestId),
}

/// A machine in a form that can be compared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Host {
    Address(IpAddr),
    /// The first label, in small letters: members do not tell their domain.
    Name(String),
}

impl Host {
    /// Accepts a port, as in an iSCSI portal, and a prefix length, as in a guest's configuration.
    pub fn parse(text: &str) -> Self {
        let text = text.trim().split('/').next().unwrap_or_default();
        let host = match text.strip_prefix('[') {
            Some(bracketed) => bracketed.split(']').next(),
            None if text.matches(':').count() == 1 => text.split(':').next(),
            None => None,
        };
        let host = host.unwrap_or(text);
        host.parse()
            .map_or_else(|_| Self::Name(host.split('.').next().unwrap_or(host).to_lowercase()), Self::Address)
    }

    pub fn is_loopback(&self) -> bool {
        match self {
            Self::Address(address) => address.is_loopback(),
            Self::Name(name) => name == "localhost",
        }
    }

    fn is(&self, text: &str) -> bool {
        *self == Self::parse(text)
    }
}

/// A guest that may be a server.
pub struct Candidate<'a> {
    pub id: GuestId,
    pub name: &'a str,
    /// Those in its configuration. An address that is set inside the guest is unknown.
    pub addresses: Vec<&'a str>,
}

pub struct ServerFinder<'a> {
    pub stores: &'a BTreeMap<String, Store>,
    pub rules: &'a RecoveryRules,
    pub nodes: &'a BTreeMap<NodeName, NodeRow>,
    /// Addresses of members beside the one in their row.
    pub addresses: Vec<(&'a NodeName, &'a String)>,
    pub guests: Vec<Candidate<'a>>,
}

impl<'a> ServerFinder<'a> {
    /// Storage → its server, for those that a member or one of `guests` serves.
    pub fn find_all(&self) -> BTreeMap<&'a str, Server> {
        let shared = self.stores.iter().filter(|(_, store)| store.shared);
        shared.filter_map(|(name, store)| Some((name.as_str(), self.find(name, store)?))).collect()
    }

    /// LVM on an iSCSI storage has that storage's server.
    fn find(&self, name: &str, store: &Store) -> Option<Server> {
        let base = store.on_storage.as_deref().and_then(|base| self.stores.get_key_value(base));
        let mut names = [Some(name), base.map(|(name, _)| name.as_str())].into_iter().flatten();
        if let Some(declared) = names.find_map(|name| self.declared(name)) {
            return declared;
        }
        // Gluster's server only tells the clients where the copies are.
        let server =
            base.map_or(store, |(_, base)| base).server.as_deref().filter(|_| store.kind != "glusterfs")?;
        let host = Host::parse(server);
        let guest = || {
            let answers =
                |guest: &&Candidate| host.is(guest.name) || guest.addresses.iter().any(|one| host.is(one));
            self.guests.iter().find(answers).map(|guest| Server::Guest(guest.id))
        };
        self.member(&host).cloned().map(Server::Node).or_else(guest)
    }

    /// `Some(None)`: it is declared to be outside the cluster.
    fn declared(&self, name: &str) -> Option<Option<Server>> {
        let node = self.rules.served_by_node.get(name).filter(|node| self.nodes.contains_key(*node));
        let guest = self.rules.served_by.get(name).map(|guest| Server::Guest(*guest));
        let server = node.cloned().map(Server::Node).or(guest);
        (server.is_some() || self.rules.served_outside.contains(name)).then_some(server)
    }

    pub fn member(&self, host: &Host) -> Option<&'a NodeName> {
        let mut rows = self.nodes.iter();
        let listed = rows.find(|(name, row)| {
            host.is(name.as_str()) || row.address.as_deref().is_some_and(|one| host.is(one))
        });
        let further = || self.addresses.iter().find(|(_, address)| host.is(address)).map(|(node, _)| *node);
        listed.map(|(name, _)| name).or_else(further)
    }
}
