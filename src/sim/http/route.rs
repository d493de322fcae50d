//! Describes a route of the simulated API: its path, its parameters and the privileges it requires. The table of routes
//! is in [`super::routes`].

use super::call::{CallResult, SimApiCall};
use super::params::{ParamSpec, ParamType, required_param};

/// One route of the simulated API, with its handler.
pub(super) struct SimRoute {
    pub method: &'static str,
    /// The path template, with `{name}` for each path parameter.
    pub path: &'static str,
    /// The route's parameters, apart from those in the path.
    pub params: &'static [ParamSpec],
    pub privileges: RoutePrivileges,
    pub handler: RouteHandler,
}

/// The privileges that a route requires.
#[derive(Clone, Copy)]
pub(super) enum RoutePrivileges {
    /// The route needs no token.
    World,
    /// Any valid token may call the route. The response contains only what that token may see.
    AnyToken,
    /// The token needs one of these privileges on the ACL path, after its `{name}` placeholders are filled in.
    On(&'static str, &'static [&'static str]),
}

/// The function that answers calls to a route.
pub(super) type RouteHandler = fn(&mut SimApiCall<'_>) -> CallResult;

impl SimRoute {
    /// Returns the values of the path parameters if `path` matches this route.
    pub(crate) fn path_params_if_matching(&self, path: &[String]) -> Option<Vec<(&'static str, String)>> {
        let parts: Vec<&'static str> = self.path.split('/').filter(|part| !part.is_empty()).collect();
        if parts.len() != path.len() {
            return None;
        }
        let mut named = Vec::new();
        for (part, given) in parts.into_iter().zip(path) {
            match placeholder_name(part) {
                Some(name) => named.push((name, given.clone())),
                None if part == given => {}
                None => return None,
            }
        }
        Some(named)
    }

    /// Returns the path parameters, which are always required, followed by those in `params`.
    pub(crate) fn all_params(&self) -> Vec<ParamSpec> {
        let listed = |name: &str| self.params.iter().any(|param| param.name == name);
        let in_path = self.path.split('/').filter_map(placeholder_name).filter(|name| !listed(name)).map(|name| {
            let kind = match name {
                "node" => ParamType::Node,
                "vmid" => ParamType::Vmid,
                _ => ParamType::Text,
            };
            required_param(name, kind)
        });
        in_path.chain(self.params.iter().copied()).collect()
    }

    /// Returns whether the call runs on the node named in the path, whichever member received it.
    pub(crate) fn runs_on_named_node(&self) -> bool {
        self.path.starts_with("/nodes/{node}")
    }
}

fn placeholder_name(segment: &'static str) -> Option<&'static str> {
    segment.strip_prefix('{')?.strip_suffix('}')
}
