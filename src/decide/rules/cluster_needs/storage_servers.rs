//! Which member or guest is the server of a shared storage. Names are compared as they are written, never resolved.

use std::collections::BTreeMap;
use std::net::IpAddr;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{NodeStatus, StorageDefinition};
use pitlane_model::rules::recovery::RecoveryRules;

use crate::view::ConversionResult;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum StorageServer {
    Node(NodeName),
    Guest(GuestId),
}

/// A host's address or name, normalised for comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ServerHost {
    Address(IpAddr),
    /// The first DNS label in lower case, because members do not report their domain.
    Name(String),
}

impl ServerHost {
    /// Parses an address or a host name. A port (as in an iSCSI portal) or a prefix length (as in a guest's
    /// configuration) is dropped.
    pub(crate) fn parse(text: &str) -> Self {
        let text = text.trim().split('/').next().unwrap_or_default();
        let host = match text.strip_prefix('[') {
            Some(bracketed) => bracketed.split(']').next(),
            None if text.matches(':').count() == 1 => text.split(':').next(),
            None => None,
        };
        let host = host.unwrap_or(text);
        host.parse::<IpAddr>()
            .into_option()
            .map_or_else(|| Self::Name(host.split('.').next().unwrap_or(host).to_lowercase()), Self::Address)
    }

    pub(crate) fn is_loopback(&self) -> bool {
        match self {
            Self::Address(address) => address.is_loopback(),
            Self::Name(name) => name == "localhost",
        }
    }

    fn matches_text(&self, text: &str) -> bool {
        *self == Self::parse(text)
    }
}

/// A guest that may be a storage server.
pub(crate) struct ServerCandidate<'a> {
    pub id: GuestId,
    pub name: &'a str,
    /// The addresses in the guest's configuration. An address that is set inside the guest is unknown.
    pub addresses: Vec<&'a str>,
}

pub(crate) struct ServerFinder<'a> {
    pub stores: &'a BTreeMap<String, StorageDefinition>,
    pub rules: &'a RecoveryRules,
    pub nodes: &'a BTreeMap<NodeName, NodeStatus>,
    /// Further addresses of members, besides the one in the member list.
    pub addresses: Vec<(&'a NodeName, &'a String)>,
    pub guests: Vec<ServerCandidate<'a>>,
}

impl<'a> ServerFinder<'a> {
    /// Maps each storage that a member or one of `guests` serves to its server.
    pub(crate) fn find_all_servers(&self) -> BTreeMap<&'a str, StorageServer> {
        let shared = self.stores.iter().filter(|(_, store)| store.shared);
        shared.filter_map(|(name, store)| Some((name.as_str(), self.find_server(name, store)?))).collect()
    }

    /// Finds the member or guest that serves the storage. LVM on an iSCSI or NVMe storage has the server of that storage.
    fn find_server(&self, storage_name: &str, store: &StorageDefinition) -> Option<StorageServer> {
        let base = store.on_storage.as_deref().and_then(|base| self.stores.get_key_value(base));
        let mut names = [Some(storage_name), base.map(|(storage_name, _)| storage_name.as_str())].into_iter().flatten();
        if let Some(declared) = names.find_map(|storage_name| self.declared_server(storage_name)) {
            return declared;
        }
        // Ignore Gluster's `server`: it only tells the clients where the replicas are.
        let server = base.map_or(store, |(_, base)| base).server.as_deref().filter(|_| store.kind != "glusterfs")?;
        server.split(',').find_map(|address| self.find_server_with_address(&ServerHost::parse(address)))
    }

    pub(super) fn find_server_with_address(&self, host: &ServerHost) -> Option<StorageServer> {
        let guest = || {
            let answers = |guest: &&ServerCandidate| {
                host.matches_text(guest.name) || guest.addresses.iter().any(|one| host.matches_text(one))
            };
            self.guests.iter().find(answers).map(|guest| StorageServer::Guest(guest.id))
        };
        self.find_member(host).cloned().map(StorageServer::Node).or_else(guest)
    }

    /// The server that pitlane's configuration declares. `Some(None)` if it is declared to be outside the cluster.
    fn declared_server(&self, storage_name: &str) -> Option<Option<StorageServer>> {
        let node = self
            .find_declaration(&self.rules.served_by_node, storage_name)
            .filter(|node| self.nodes.contains_key(*node));
        let guest =
            self.find_declaration(&self.rules.served_by, storage_name).map(|guest| StorageServer::Guest(*guest));
        let server = node.cloned().map(StorageServer::Node).or(guest);
        (server.is_some() || self.rules.served_outside.contains(storage_name)).then_some(server)
    }

    /// A name in another letter case counts too, unless it is that of another storage.
    fn find_declaration<'d, T>(&self, declared: &'d BTreeMap<String, T>, storage_name: &str) -> Option<&'d T> {
        let is_meant = |name: &str| name.eq_ignore_ascii_case(storage_name) && !self.stores.contains_key(name);
        declared
            .get(storage_name)
            .or_else(|| declared.iter().find(|(name, _)| is_meant(name)).map(|(_, server)| server))
    }

    pub(crate) fn find_member(&self, host: &ServerHost) -> Option<&'a NodeName> {
        let mut rows = self.nodes.iter();
        let listed = rows.find(|(name, row)| {
            host.matches_text(name.as_str()) || row.address.as_deref().is_some_and(|one| host.matches_text(one))
        });
        let further = || self.addresses.iter().find(|(_, address)| host.matches_text(address)).map(|(node, _)| *node);
        listed.map(|(name, _)| name).or_else(further)
    }
}
