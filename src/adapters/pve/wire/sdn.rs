//! The responses about software-defined networks.

use serde::Deserialize;

use super::{PerlInt, PerlList, PerlString};

/// A row of `/cluster/sdn/zones`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct SdnZoneRow {
    pub zone: PerlString,
    #[serde(rename = "type")]
    pub kind: Option<PerlString>,
    pub bridge: Option<PerlString>,
    /// The outer VLAN of a QinQ zone.
    pub tag: Option<PerlInt>,
    /// The exit nodes of an EVPN zone.
    #[serde(default)]
    pub exitnodes: PerlList,
    #[serde(rename = "exitnodes-primary")]
    pub exitnodes_primary: Option<PerlString>,
}

/// A row of `/cluster/sdn/vnets`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct VnetRow {
    pub vnet: PerlString,
    pub zone: Option<PerlString>,
    /// A VLAN, or the ID of a VXLAN.
    pub tag: Option<PerlInt>,
}

/// A row of `/nodes/N/sdn/zones/Z/content`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct VnetStatusRow {
    pub vnet: PerlString,
    /// `available`, `pending` or `error`.
    pub status: Option<PerlString>,
}
