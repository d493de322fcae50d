//! The `recovery` section of the configuration.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::GuestRecoveryInfo;
use crate::ids::{GuestId, NodeName};
use crate::machines::MachineDirectory;
use crate::rules::SizeText;
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields)]
pub struct RecoveryRules {
    /// `false`: no wills, no red cards, and no plan when a node dies.
    pub enabled: bool,
    /// How fast restores are, until one was measured. `limits.restore_rate` counts for other pairs.
    pub rates: Vec<DeclaredRate>,
    /// Guests that the recovery itself needs, in their order: firewall, name server.
    #[schemars(with = "Vec<u32>")]
    pub first: Vec<GuestId>,
    /// Storage → the guest that serves it. Needed only where the storage's `server` is neither the guest's name nor an address
    /// in its configuration.
    #[schemars(with = "BTreeMap<String, u32>")]
    pub served_by: BTreeMap<String, GuestId>,
    /// Storage → the member that serves it. Needed only where the storage's `server` is neither the member's name nor an address
    /// of its network interfaces.
    pub served_by_node: BTreeMap<String, NodeName>,
    /// Storages that no member or guest serves or holds copies of, whatever their type or their server's name suggests.
    pub served_outside: BTreeSet<String>,
    /// A guest that needs longer has a red card.
    pub back_within: Option<Period>,
    /// Customer → the same for their guests. The shortest promise comes first in a plan.
    pub promised: BTreeMap<String, Period>,
    /// Guests whose loss you accept: their cards are never red.
    #[schemars(with = "Vec<u32>")]
    pub accept: BTreeSet<GuestId>,
    /// How often you are reminded to try a restore; 0s: never.
    pub trial_every: Period,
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
    /// The storage that gets the disks; any if not given.
    pub to: Option<String>,
    /// Of whole disks, each second.
    #[schemars(with = "SizeText")]
    pub rate: u64,
}

impl RecoveryRules {
    pub fn promised_recovery_time(&self, recovery_info: &GuestRecoveryInfo) -> Option<Period> {
        let own = recovery_info
            .owner
            .as_ref()
            .and_then(|owner| self.promised.iter().find(|(id, _)| id.eq_ignore_ascii_case(owner.as_str())));
        own.map(|(_, within)| *within).or(self.back_within)
    }
}

impl Default for RecoveryRules {
    fn default() -> Self {
        Self {
            enabled: true,
            rates: Vec::new(),
            first: Vec::new(),
            served_by: BTreeMap::new(),
            served_by_node: BTreeMap::new(),
            served_outside: BTreeSet::new(),
            back_within: None,
            promised: BTreeMap::new(),
            accept: BTreeSet::new(),
            trial_every: Period::hours(7 * 24),
            machines: MachineDirectory::default(),
            service: None,
        }
    }
}
