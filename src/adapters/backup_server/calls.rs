//! The complete list of requests that pitlane sends to a Backup Server.

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_net::http::percent_encode;

/// One GET request. A `namespace` of `None` is the root namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BackupServerCall<'a> {
    /// The token's own privileges, on one path or on all.
    Permissions {
        path: Option<&'a str>,
    },
    Snapshots {
        store: &'a str,
        namespace: Option<&'a str>,
    },
    Groups {
        store: &'a str,
        namespace: Option<&'a str>,
    },
    Namespaces {
        store: &'a str,
    },
    /// The number of backup groups in all namespaces.
    Counts {
        store: &'a str,
    },
}

impl<'a> BackupServerCall<'a> {
    pub(super) fn path(self) -> String {
        let (store, last) = match self {
            Self::Permissions { .. } => return "/api2/json/access/permissions".to_owned(),
            Self::Snapshots { store, .. } => (store, "snapshots"),
            Self::Groups { store, .. } => (store, "groups"),
            Self::Namespaces { store } => (store, "namespace"),
            Self::Counts { store } => (store, "status"),
        };
        format!("/api2/json/admin/datastore/{}/{last}", percent_encode(store))
    }

    fn parameter(self) -> Option<(&'static str, &'a str)> {
        match self {
            Self::Permissions { path } => path.map(|path| ("path", path)),
            Self::Snapshots { namespace, .. } | Self::Groups { namespace, .. } => namespace.map(|name| ("ns", name)),
            Self::Namespaces { .. } => None,
            Self::Counts { .. } => Some(("verbose", "true")),
        }
    }

    pub(super) fn path_and_query(self) -> String {
        match self.parameter() {
            Some((name, value)) => format!("{}?{name}={}", self.path(), percent_encode(value)),
            None => self.path(),
        }
    }

    pub(crate) fn list_possible_calls() -> Vec<ExternalCall> {
        let store = "STORE";
        let namespace = Some("NAMESPACE");
        let on_namespace = "Datastore.Audit on /datastore/STORE/NAMESPACE";
        let on_store = "Datastore.Audit on /datastore/STORE";
        let all = [
            (BackupServerCall::Permissions { path: Some("PATH") }, "anybody"),
            (BackupServerCall::Snapshots { store, namespace }, on_namespace),
            (BackupServerCall::Groups { store, namespace }, on_namespace),
            (BackupServerCall::Namespaces { store }, on_store),
            (BackupServerCall::Counts { store }, on_store),
        ];
        let describe = |(call, needs): (BackupServerCall, &str)| ExternalCall {
            parameters: call.parameter().iter().map(|(name, _)| (*name).to_owned()).collect(),
            ..ExternalCall::new(ExternalSystem::BackupServer, "GET", call.path(), CallEffect::Read, needs)
        };
        all.map(describe).into()
    }
}
