//! The `recovery` section of the configuration.

mod restore_tests;

use std::collections::{BTreeMap, BTreeSet};

pub use restore_tests::RestoreTestRules;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::SizeText;
use crate::ids::{GuestId, NodeName};
use crate::machines::MachineDirectory;
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
pub struct RecoveryRules {
    /// `false` turns off saved configurations, the recovery status of guests, and recovery plans.
    pub enabled: bool,
    /// Accepts that the API token has VM.Backup and Datastore.AllocateSpace, and turns off the warning about them.
    /// Proxmox requires both to list backups, but they also allow deleting backups. `limits.require_backup` implies
    /// this.
    pub accept_backup_privileges: bool,
    /// Restore rates to assume until one is measured. `limits.restore_rate` applies to other pairs of storages.
    pub rates: Vec<DeclaredRate>,
    /// The ids of guests that the recovery itself depends on, such as a firewall or DNS server, in the order in which
    /// to recover them.
    #[schemars(with = "Vec<u32>")]
    pub first: Vec<GuestId>,
    /// The id of the guest that serves a storage, by storage name. Needed only if the storage's `server` is neither the
    /// guest's name nor an address in its configuration.
    #[schemars(with = "BTreeMap<String, u32>")]
    pub served_by: BTreeMap<String, GuestId>,
    /// The node that serves a storage, by storage name. Needed only if the storage's `server` is neither the node's
    /// name nor one of its addresses.
    pub served_by_node: BTreeMap<String, NodeName>,
    /// Storages that depend on no node or guest of this cluster, whatever their type or server name suggests.
    pub served_outside: BTreeSet<String>,
    /// The recovery time objective (RTO). A guest that would take longer to recover has a red recovery status.
    pub back_within: Option<Period>,
    /// The recovery time objective for a customer's guests, by customer id. The shortest comes first in a recovery
    /// plan.
    pub promised: BTreeMap<String, Period>,
    /// The recovery point objective (RPO). A guest has a red recovery status if it can lose more data than this, now or
    /// just before its next backup or replication.
    pub lose_at_most: Option<Period>,
    /// The recovery point objective for a customer's guests, by customer id.
    pub promised_loss: BTreeMap<String, Period>,
    /// The ids of guests whose loss you accept. Their recovery status is never red.
    #[schemars(with = "Vec<u32>")]
    #[serde(rename = "accept")]
    pub guests_with_accepted_loss: BTreeSet<GuestId>,
    /// How often you are reminded to run a restore test; `0s` for never. With `tests` you are not reminded.
    pub trial_every: Period,
    /// Automatic restore tests, which need `hand.restore_key`. Without this section there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tests: Option<RestoreTestRules>,
    /// True if the SSH key for `pitlane-restore` (`hand.restore_key`) is configured. Without it pitlane only prints commands.
    #[schemars(skip)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_restore_key: bool,
    /// The nodes whose BMC has an account for switching power (`bmc.nodes.NODE.power`).
    #[schemars(skip)]
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub power_nodes: BTreeSet<NodeName>,
    /// From `jobs.machines`.
    #[schemars(skip)]
    pub machines: MachineDirectory,
    /// The first of `public.services`.
    #[schemars(skip)]
    pub service: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct DeclaredRate {
    /// The storage that holds the backup.
    pub from: String,
    /// The storage to which the disks are restored. Default: any.
    pub to: Option<String>,
    /// Bytes restored per second, measured against the disks' full size.
    #[schemars(with = "SizeText")]
    pub rate: u64,
}

impl Default for RecoveryRules {
    fn default() -> Self {
        Self {
            enabled: true,
            accept_backup_privileges: false,
            rates: Vec::new(),
            first: Vec::new(),
            served_by: BTreeMap::new(),
            served_by_node: BTreeMap::new(),
            served_outside: BTreeSet::new(),
            back_within: None,
            promised: BTreeMap::new(),
            lose_at_most: None,
            promised_loss: BTreeMap::new(),
            guests_with_accepted_loss: BTreeSet::new(),
            trial_every: Period::hours(7 * 24),
            tests: None,
            has_restore_key: false,
            power_nodes: BTreeSet::new(),
            machines: MachineDirectory::default(),
            service: None,
        }
    }
}
