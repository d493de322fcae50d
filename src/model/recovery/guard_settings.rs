//! What the guards of a job or a printed block must know of the plan. The JSON form is the script's input.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The bytes that a recovery's restore leaves free for the other guests of its storage. It is less than a restore test
/// leaves, because a guest that does not fit stays down.
pub const RECOVERY_SPACE_RESERVE: u64 = 4 << 30;

/// The sizes of the guest are not given: the node reads them from the backup, or from the guest's configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuardSettings {
    /// The space that must stay free on the storage after a restore.
    pub keep_free_space_mib: u64,
    /// The memory that the node must have available beyond the guest's configured memory. It is negative if the plan
    /// counts on reclaimable memory, or on a guest that uses less than it may. `None`: memory is not checked.
    pub memory_margin_mib: Option<i64>,
    /// `None`: the disks are not checked before the guest's file is moved or parked.
    pub movable_disks: Option<MovableDisks>,
    /// Only the reserve is checked. The script restores no such guest.
    #[serde(skip)]
    pub is_storage_overbooked: bool,
}

/// The disks with which a guest's file may be moved to another node, or parked for a restore.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovableDisks {
    /// The volumes that the plan was made for.
    pub volumes: BTreeSet<String>,
    /// The shared storages that the new node can use. A disk that was added or moved there does not affect the plan.
    /// Empty for a restore, which would leave such a disk out.
    pub storages: BTreeSet<String>,
}
