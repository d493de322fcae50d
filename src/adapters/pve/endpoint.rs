//! The address of a cluster member that calls can be sent to.

use std::fmt;

/// One member of the cluster as an entry point: its node name and its address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PveEndpoint {
    /// The node's name in the cluster. It decides whether the endpoint must be avoided.
    pub node: String,
    /// Scheme, host and port, without a path: `https://10.0.0.11:8006`.
    pub base: String,
}

impl PveEndpoint {
    /// An endpoint for `node` at `base`; a trailing slash is dropped.
    pub fn new(node: impl Into<String>, base: impl Into<String>) -> PveEndpoint {
        let base = base.into();
        PveEndpoint { node: node.into(), base: base.trim_end_matches('/').to_owned() }
    }
}

impl fmt::Display for PveEndpoint {
    /// Prints only the node's name, to keep addresses out of logs.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.node)
    }
}
