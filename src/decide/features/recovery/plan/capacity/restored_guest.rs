//! Whether a guest can start on a node with the configuration that its backup holds.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestRequirements, SettingNeed};
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, RecoveryNeeds};

use super::RecoveryCapacity;
use crate::rules::placement::{ArrivalMethod, GuestNeeds, UnmetRequirement, find_tie_to_node};

const BACK_UP_AGAIN: &str = "back it up now, because a restore brings back the settings of the backup";

impl<'a> RecoveryCapacity<'a> {
    /// Returns what the guest needs in order to start after a restore, apart from a storage for its disks.
    pub(crate) fn guest_needs_after_restore<'w>(
        &self,
        guest: &'w GuestRecoveryInfo,
        backup: &'w RecoveryNeeds<'_>,
    ) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        let mut needs = self.guest_needs_with_setup(guest, &backup.setup, ArrivalMethod::StartByHand);
        let of_disks = backup.setup.disk_storages();
        needs.storages.retain(|storage| !of_disks.contains(*storage) && self.facts.cluster.is_storage_shared(storage));
        // The guest's own node may have lost a bridge since the backup.
        let bridges = backup.setup.network_option_values("bridge");
        needs.bridges.extend(bridges.filter(|bridge| !uses_bridge(guest, bridge) && self.is_bridge_listed(bridge)));
        needs
    }

    /// Returns why the restored guest would not start on `node`, worded as a complete clause.
    pub(crate) fn obstacle_after_restore(
        &self,
        guest: &GuestRecoveryInfo,
        backup: &RecoveryNeeds<'_>,
        needs: &GuestNeeds,
        node: &NodeName,
    ) -> Option<UnmetRequirement> {
        // A guest that has been given a device since its backup may not work without it. A device that only the backup
        // has is an obstacle too, because an older script would start the guest with it.
        find_tie_to_node(&self.guest_needs(guest, ArrivalMethod::StartByHand))
            .or_else(|| find_tie_to_node(needs).map(attribute_to_backup))
            .or_else(|| find_displaced_path(guest, backup))
            .or_else(|| {
                let unmet = self.unmet_requirement(needs, node)?;
                let current = guest.needs_of_backup(None);
                let fits_today =
                    self.unmet_requirement(&self.guest_needs_after_restore(guest, &current), node).is_none();
                Some(if fits_today { attribute_to_backup(unmet) } else { unmet })
            })
            .or_else(|| {
                let shortage = self.memory_obstacle(guest, backup, node)?;
                Some(if backup.memory > guest.memory { attribute_to_backup(shortage) } else { shortage })
            })
    }

    /// Free memory is not considered.
    pub(crate) fn unmet_requirement_of_test_copy(
        &self,
        guest: &GuestRecoveryInfo,
        backup: &RecoveryNeeds<'_>,
        node: &NodeName,
    ) -> Option<UnmetRequirement> {
        // The copy loses its network, devices, scripts and images, so it needs none of them.
        let requirements = GuestRequirements {
            mappings: Default::default(),
            files: Default::default(),
            ..backup.setup.requirements.clone()
        };

        let offers = &self.facts.view.rules.packing.every_node_offers;
        let is_kept_in_copy = |need: &&SettingNeed| need.is_numa_binding() && !need.is_declared_in(offers);
        let isolated = GuestNeeds {
            requirements: &requirements,
            storages: Default::default(),
            bridges: Default::default(),
            devices: Vec::new(),
            local_volumes: Vec::new(),
            local_cd: None,
            settings: requirements.settings.iter().filter(is_kept_in_copy).collect(),
            local_snippets: Vec::new(),
            ..self.guest_needs_after_restore(guest, backup)
        };
        self.unmet_requirement(&isolated, node)
    }

    pub(crate) fn is_target_unfit_for_backup(&self, restore: &GuestRestore) -> bool {
        let Some(target) = &restore.restore_plan.target else { return false };
        let backup = restore.planned_needs();
        let needs = self.guest_needs_after_restore(&restore.recovery_info, &backup);
        find_tie_to_node(&needs).is_some()
            || find_displaced_path(&restore.recovery_info, &backup).is_some()
            || self.unmet_requirement(&needs, target).is_some()
    }

    /// A bridge that only the backup uses and no node lists is gone, or hidden from the API token.
    pub(crate) fn find_unlisted_bridge_of_backup(
        &self,
        guest: &GuestRecoveryInfo,
        backup: &RecoveryNeeds<'_>,
    ) -> Option<UnmetRequirement> {
        let declared = &self.facts.view.rules.packing.every_node_offers;
        let mut former = backup.setup.network_option_values("bridge").filter(|bridge| !uses_bridge(guest, bridge));
        let bridge = former.find(|bridge| !self.is_bridge_listed(bridge) && !declared.contains(*bridge))?;
        Some(UnmetRequirement {
            reason: format!("its backup uses bridge {bridge}, which no node lists"),
            remedy: BACK_UP_AGAIN.to_owned(),
            is_certain: false,
            risk: None,
        })
    }

    fn is_bridge_listed(&self, bridge: &str) -> bool {
        self.facts.cluster.machines.values().any(|machine| machine.bridges.contains(bridge))
    }
}

/// The guest would start on an empty or outdated volume, although its data is intact.
fn find_displaced_path(guest: &GuestRecoveryInfo, backup: &RecoveryNeeds<'_>) -> Option<UnmetRequirement> {
    let key = guest.find_displaced_shared_path(&backup.setup)?;
    let source = &guest.setup.shared_paths[key].source;
    Some(UnmetRequirement {
        reason: format!("its backup has an earlier volume in the place of {key}, which must be {source} again"),
        remedy: BACK_UP_AGAIN.to_owned(),
        is_certain: true,
        risk: None,
    })
}

fn uses_bridge(guest: &GuestRecoveryInfo, bridge: &str) -> bool {
    guest.setup.network_option_values("bridge").any(|used| used == bridge)
}

fn attribute_to_backup(mut unmet: UnmetRequirement) -> UnmetRequirement {
    unmet.reason = format!("with the settings of its backup, {}", unmet.reason);
    BACK_UP_AGAIN.clone_into(&mut unmet.remedy);
    unmet
}
