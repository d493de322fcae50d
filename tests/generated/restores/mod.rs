//! Changes guests after their backups, and judges their restores by the simulated world. Both generators use it.

pub(crate) mod changes;
mod data_loss;

use pitlane_model::recovery::RECOVERY_SPACE_RESERVE;
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_sim::SimCluster;

pub(crate) use data_loss::{RecoveryStatements, judge_recovered_guests};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RestoreProperty {
    StatusNamesLostDisk,
    PlanNamesLostDisk,
    LetterNamesLostDisk,
    DataIsAsNewAsSaid,
    LostDiskIsNotOutdated,
    OutdatedVolumeHasCopy,
    TestKeepsReserve,
    RecoveryKeepsReserve,
    RestoreFitsMemory,
}

impl RestoreProperty {
    pub(crate) const ALL: [Self; 9] = [
        Self::StatusNamesLostDisk,
        Self::PlanNamesLostDisk,
        Self::LetterNamesLostDisk,
        Self::DataIsAsNewAsSaid,
        Self::LostDiskIsNotOutdated,
        Self::OutdatedVolumeHasCopy,
        Self::TestKeepsReserve,
        Self::RecoveryKeepsReserve,
        Self::RestoreFitsMemory,
    ];
}

/// One occasion on which a property could have been broken.
pub(crate) struct RestoreCheck {
    pub property: RestoreProperty,
    pub holds: bool,
    pub subject: String,
}

/// Judges every restore so far. No generator changes the reserve of restore tests.
pub(crate) fn judge_space_and_memory(world: &SimCluster) -> Vec<RestoreCheck> {
    let space = world.backups.space_demands.iter().map(|demand| {
        let (property, reserve) = if demand.is_test {
            (RestoreProperty::TestKeepsReserve, RestoreTestRules::default().keep_free_space)
        } else {
            (RestoreProperty::RecoveryKeepsReserve, RECOVERY_SPACE_RESERVE)
        };
        RestoreCheck { property, holds: demand.bytes + reserve <= demand.free_bytes, subject: format!("{demand:?}") }
    });
    let memory = world.backups.memory_demands.iter().map(|demand| RestoreCheck {
        property: RestoreProperty::RestoreFitsMemory,
        holds: demand.needed_bytes <= demand.total_bytes,
        subject: format!("{demand:?}"),
    });
    space.chain(memory).collect()
}
