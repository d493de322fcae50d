//! The cluster-wide responses: members, quorum, the resource list and the datacenter options.

use pitlane_model::observed::EnforcedGuestIds;
use serde::Deserialize;

use super::{PerlBool, PerlInt, PerlMap, PerlShortString, PerlStat, PerlString};

/// The response of `/cluster/status`: one row for the cluster (absent on a standalone node) and one for each node.
#[derive(Debug, Clone, Deserialize)]
#[serde(transparent)]
pub struct ClusterStatusResponse(pub Vec<ClusterStatusRow>);

/// A row of `/cluster/status`, for the cluster or for a node.
#[derive(Debug, Clone, Deserialize)]
pub struct ClusterStatusRow {
    /// What the row describes: `cluster` or `node`.
    #[serde(rename = "type")]
    pub kind: PerlShortString,
    pub name: Option<PerlShortString>,
    /// In the cluster's row: whether the contacted member has quorum.
    pub quorate: Option<PerlBool>,
    /// In a node's row: whether the node is in the same corosync group as the contacted member.
    pub online: Option<PerlBool>,
    /// The node's IP address. It is missing for an offline node just after a start.
    pub ip: Option<PerlShortString>,
    /// In a node's row: whether this node is the contacted member.
    pub local: Option<PerlBool>,
}

impl ClusterStatusResponse {
    pub(crate) fn cluster_row(&self) -> Option<&ClusterStatusRow> {
        self.0.iter().find(|row| &*row.kind == "cluster")
    }

    pub fn member_rows(&self) -> impl Iterator<Item = &ClusterStatusRow> {
        self.0.iter().filter(|row| &*row.kind == "node")
    }

    pub(crate) fn offline_members(&self) -> Vec<String> {
        let offline = self.member_rows().filter(|row| row.online.is_some_and(|flag| !flag.0));
        offline.filter_map(|row| row.name.as_deref()).map(str::to_owned).collect()
    }

    /// Returns whether the contacted member has quorum, or `None` if the response does not say.
    pub fn reported_quorum(&self) -> Option<bool> {
        self.cluster_row()?.quorate.map(|flag| flag.0)
    }
}

/// A row of `/cluster/resources`: a guest, a node, a storage, or a kind that pitlane does not use.
///
/// A guest's node and lock are current. The figures and `status` lag by up to 10 s, and by five minutes for a dead
/// node.
#[derive(Debug, Clone, Deserialize)]
pub struct ResourceRow {
    /// The kind of resource, such as `qemu`, `lxc`, `node`, `storage`, `sdn` or `network`.
    #[serde(rename = "type")]
    pub kind: PerlShortString,
    pub id: PerlShortString,
    pub node: Option<PerlShortString>,
    pub vmid: Option<PerlInt>,
    /// The guest's name. It is missing once the guest's node has been dead for five minutes.
    pub name: Option<PerlShortString>,
    pub status: Option<PerlShortString>,
    pub lock: Option<PerlShortString>,
    pub template: Option<PerlBool>,
    /// For a guest, its HA state. For a node, a state such as `online` or `maintenance`, which does not say whether it
    /// is reachable.
    pub hastate: Option<PerlShortString>,
    pub pool: Option<PerlShortString>,
    /// A node's architecture. It is missing for `x86_64`.
    #[serde(rename = "host-arch")]
    pub host_arch: Option<PerlShortString>,
    pub maxcpu: Option<PerlStat>,
    /// The load, as a share of `maxcpu`.
    pub cpu: Option<PerlStat>,
    /// The memory size in bytes.
    pub maxmem: Option<PerlStat>,
    pub mem: Option<PerlStat>,
    /// Only on 9.x: the memory that a VM uses on its node. With a balloon driver, `mem` is the guest's own view
    /// instead.
    pub memhost: Option<PerlStat>,
    pub disk: Option<PerlStat>,
    pub maxdisk: Option<PerlStat>,
    /// The uptime in seconds.
    pub uptime: Option<PerlInt>,
    pub storage: Option<PerlShortString>,
    pub shared: Option<PerlBool>,
}

/// A row of `/cluster/config/nodes`: the corosync configuration.
#[derive(Debug, Clone, Deserialize)]
pub struct ClusterMemberRow {
    /// The node's name. Newer versions repeat it as `name`.
    pub node: PerlString,
    pub quorum_votes: Option<PerlInt>,
    pub ring0_addr: Option<PerlString>,
    pub ring1_addr: Option<PerlString>,
}

/// The response of `/cluster/config/qdevice`; an empty object if the member runs no client of a quorum device.
#[derive(Debug, Clone, Deserialize)]
#[serde(transparent)]
pub(crate) struct QdeviceResponse(pub PerlMap<PerlString>);

impl QdeviceResponse {
    pub(crate) fn is_configured(&self) -> bool {
        !self.0.is_empty()
    }

    /// Whether the device gives its votes to the contacted member. Even when connected, it may give them to nobody.
    pub(crate) fn is_casting_vote(&self) -> bool {
        let field = |key: &str| self.0.get(key).map(|text| &**text);
        field("State") == Some("Connected") && field("Last poll call").is_none_or(|call| call.ends_with("(cast vote)"))
    }

    /// The server's address or name. Corosync appends the port, also to an IPv6 address, without brackets.
    pub(crate) fn server_host(&self) -> Option<String> {
        let text = self.0.get("QNetd host")?.0.as_str();
        Some(text.rsplit_once(':').map_or(text, |(host, _)| host).to_owned())
    }

    /// Derives the quorum device's votes, which the API does not report. For an even number of nodes, `pvecm`
    /// configures one vote. For an odd number it configures none, and corosync then uses `total_node_votes` minus one.
    pub(crate) fn vote_count(&self, node_count: usize, total_node_votes: u32) -> u32 {
        let splits_evenly = match self.0.get("Algorithm").map(|name| &**name) {
            Some(name) => name == "Fifty-Fifty split",
            None => node_count.is_multiple_of(2),
        };
        match (self.is_configured(), splits_evenly) {
            (false, _) => 0,
            (true, true) => 1,
            (true, false) => total_node_votes.saturating_sub(1),
        }
    }
}

/// The firewall options of the datacenter or of a guest.
#[derive(Debug, Clone, Deserialize)]
pub struct FirewallOptionsResponse {
    /// The datacenter's may be the time at which it was switched on.
    pub enable: Option<PerlInt>,
}

impl FirewallOptionsResponse {
    pub(crate) fn is_off(&self) -> bool {
        self.enable.is_none_or(|enable| enable.0 == 0)
    }
}

/// The response of `/cluster/options`: the settings of `datacenter.cfg` that pitlane uses.
#[derive(Debug, Clone, Deserialize)]
pub struct ClusterOptionsResponse {
    pub crs: Option<PropertyString>,
    pub max_workers: Option<PerlInt>,
    pub bwlimit: Option<PropertyString>,
    pub migration: Option<PropertyString>,
    #[serde(rename = "next-id")]
    pub next_id: Option<PropertyString>,
}

impl ClusterOptionsResponse {
    pub(crate) fn migration_network_cidr(&self) -> Option<String> {
        Some(self.migration.as_ref()?.0.get("network")?.0.clone())
    }

    /// Whether HA chooses nodes by counting guests, which is its default.
    pub(crate) fn uses_basic_scheduler(&self) -> bool {
        self.crs.as_ref().and_then(|crs| crs.0.get("ha")).is_none_or(|word| &**word == "basic")
    }

    /// Returns how many migrations HA runs at a time from one node.
    pub(crate) fn max_ha_workers(&self) -> Option<u32> {
        self.max_workers.and_then(|workers| u32::try_from(workers.0).ok()).filter(|workers| *workers > 0)
    }

    /// Returns the bandwidth limit of one migration in bytes per second. The option is in KiB/s, and 0 means no limit.
    pub(crate) fn max_migration_bytes_per_sec(&self) -> Option<u64> {
        let fields = &self.bwlimit.as_ref()?.0;
        let kib: f64 = fields.get("migration").or(fields.get("default"))?.parse().ok()?;
        (kib > 0.0).then_some((kib * 1024.0) as u64)
    }

    /// A boundary that is not set has Proxmox's default, which is enforced too.
    pub(crate) fn enforced_guest_ids(&self) -> Option<EnforcedGuestIds> {
        let fields = &self.next_id.as_ref()?.0;
        let is_on = |name: &str| fields.get(name).is_some_and(|word| matches!(&**word, "1" | "on" | "yes" | "true"));
        let number = |name: &str| fields.get(name).and_then(|word| word.parse::<u32>().ok());
        is_on("enforce").then(|| EnforcedGuestIds {
            lower: number("lower").unwrap_or(100),
            upper: number("upper").unwrap_or(1_000_000),
            is_unique: is_on("unique"),
        })
    }

    /// Whether HA moves guests by itself to balance the load (since 9.1).
    pub fn has_auto_rebalance(&self) -> bool {
        self.crs.as_ref().and_then(|crs| crs.0.get("ha-auto-rebalance")).is_some_and(|word| &**word == "1")
    }
}

/// A property string. Most versions send it as an object, and others as `a=b,c=d`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PropertyString(pub PerlMap<PerlString>);

impl<'de> Deserialize<'de> for PropertyString {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<PropertyString, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum ObjectOrText {
            Object(PerlMap<PerlString>),
            Written(String),
        }
        Ok(PropertyString(match ObjectOrText::deserialize(deserializer)? {
            ObjectOrText::Object(table) => table,
            ObjectOrText::Written(text) => {
                let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
                PerlMap(pairs.map(|(name, value)| (name.to_owned(), PerlString(value.to_owned()))).collect())
            }
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_may_come_as_object_or_as_text() {
        for json in [r#"{"crs":{"ha-auto-rebalance":1}}"#, r#"{"crs":"ha-auto-rebalance=1"}"#] {
            let options: ClusterOptionsResponse = serde_json::from_str(json).expect(json);
            assert!(options.has_auto_rebalance(), "{json}");
        }
        let unset: ClusterOptionsResponse = serde_json::from_str("{}").expect("empty");
        assert_eq!((unset.max_ha_workers(), unset.max_migration_bytes_per_sec()), (None, None));
        let limited = r#"{"bwlimit":"clone=5,migration=102400","max_workers":"6"}"#;
        let limited: ClusterOptionsResponse = serde_json::from_str(limited).expect("options");
        assert_eq!((limited.max_ha_workers(), limited.max_migration_bytes_per_sec()), (Some(6), Some(100 << 20)));
    }

    #[test]
    fn a_qdevices_votes_are_expected_whether_it_gives_them_or_not() {
        let read = |json: &str| serde_json::from_str::<QdeviceResponse>(json).expect(json);
        let none = read("{}");
        assert!(!none.is_configured() && none.vote_count(4, 4) == 0);
        let even = r#""Model":"Net","Algorithm":"Fifty-Fifty split""#;
        let odd = r#""Model":"Net","Algorithm":"LMS""#;
        for (fields, state, nodes, votes, gives) in [
            (even, r#""State":"Connected","Last poll call":"2026-12-18T17:00:00 (cast vote)""#, 4, 1, true),
            (even, r#""State":"Connected","Last poll call":"2026-12-18T17:00:00""#, 4, 1, false),
            (odd, r#""State":"Connected""#, 3, 2, true),
            (odd, r#""State":"Connect failed""#, 3, 2, false),
            (r#""Model":"Net""#, r#""State":"Disconnected""#, 5, 4, false),
            (r#""Model":"Net""#, r#""State":"Connecting""#, 2, 1, false),
        ] {
            let qdevice = read(&format!("{{{fields},{state}}}"));
            assert_eq!(
                (qdevice.vote_count(nodes, nodes as u32), qdevice.is_casting_vote()),
                (votes, gives),
                "{fields} {state}"
            );
        }
    }

    #[test]
    fn next_id_refuses_a_former_id_only_where_it_is_enforced() {
        for (json, is_refused) in [
            (r#"{"next-id":{"unique":1,"lower":500}}"#, false),
            (r#"{"next-id":{"enforce":1,"unique":1}}"#, true),
            (r#"{"next-id":{"enforce":1,"lower":"101"}}"#, false),
            (r#"{"next-id":{"enforce":1,"lower":"102"}}"#, true),
            (r#"{"next-id":"enforce=1,upper=101"}"#, true),
        ] {
            let options: ClusterOptionsResponse = serde_json::from_str(json).expect(json);
            let guest = pitlane_model::ids::GuestId(101);
            assert_eq!(options.enforced_guest_ids().is_some_and(|ids| !ids.may_reuse(guest)), is_refused, "{json}");
        }
    }
}
