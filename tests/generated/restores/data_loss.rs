//! Compares the data that a recovered guest really has with what pitlane said about it.

use pitlane_model::api::recovery::{GuestCard, GuestRestoreState, GuestRestoreView, RecoveryPlan};
use pitlane_model::customers::{CustomerLetter, LetterOccasion};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{DataState, RestoreMethod};
use pitlane_model::time::Time;
use pitlane_sim::SimCluster;
use pitlane_sim::world::guest_disks::{SimDisk, SimDiskData};
use pitlane_stories::listed_volumes::volumes_listed_as_outdated;

use super::{RestoreCheck, RestoreProperty};

pub(crate) struct RecoveryStatements<'a> {
    /// The status just before the failure; empty if nobody read it.
    pub cards: &'a [GuestCard],
    pub plan: &'a RecoveryPlan,
    pub letters: &'a [CustomerLetter],
}

struct StatedLoss {
    property: RestoreProperty,
    disk_keys: Vec<String>,
    data: DataState,
}

struct RecoveredDisks {
    guest: GuestId,
    before: Vec<SimDisk>,
    after: Vec<SimDisk>,
    restored_from: Option<Time>,
}

/// The script must not have changed a guest after `since`.
pub(crate) fn judge_recovered_guests(world: &SimCluster, since: Time, said: &RecoveryStatements) -> Vec<RestoreCheck> {
    let outdated = volumes_listed_as_outdated(said.plan);
    let mut checks = Vec::new();
    for line in said.plan.lines.iter().filter(|line| line.state == GuestRestoreState::Done) {
        let Some(disks) = find_recovered_disks(world, line.guest, &said.plan.node, since) else { continue };
        checks.extend(said.stated_losses(line).iter().flat_map(|stated| disks.judge_stated_loss(stated)));
        checks.extend(disks.before.iter().filter_map(|old| disks.judge_old_volume(old, &outdated, world)));
    }
    checks
}

/// `None` unless the guest runs and was taken from its node exactly once, so that one plan answers for all its losses.
fn find_recovered_disks(world: &SimCluster, id: GuestId, failed: &NodeName, since: Time) -> Option<RecoveredDisks> {
    let guest = world.guests.get(&id).filter(|guest| guest.is_active())?;
    let takeovers: Vec<_> = world.backups.earlier_contents.get(&id)?.iter().filter(|(at, _)| *at > since).collect();
    let [(_, taken)] = takeovers[..] else { return None };
    (&taken.guest.node == failed).then(|| RecoveredDisks {
        guest: id,
        before: taken.disks_with_data(),
        after: world.disks_of_guest(id),
        restored_from: guest.volumes.restored_from,
    })
}

impl RecoveryStatements<'_> {
    fn stated_losses(&self, line: &GuestRestoreView) -> Vec<StatedLoss> {
        // A person has recovered the guest in another way, about which pitlane promised nothing.
        let Some(planned) = &line.way_back else { return Vec::new() };
        let mut ways = vec![(RestoreProperty::PlanNamesLostDisk, planned)];
        if let Some(card) = self.cards.iter().find(|card| card.guest == line.guest)
            && !matches!(card.way_back.way, RestoreMethod::None { .. })
        {
            ways.push((RestoreProperty::StatusNamesLostDisk, &card.way_back));
        }
        let stated = ways.into_iter().map(|(property, way)| StatedLoss {
            property,
            disk_keys: way.unrecovered_disks.clone(),
            data: way.data,
        });
        stated.chain(self.loss_in_last_letter(line.guest)).collect()
    }

    fn loss_in_last_letter(&self, id: GuestId) -> Option<StatedLoss> {
        let own =
            self.letters.iter().filter(|letter| Some(letter.case) == self.plan.case && letter.guests.contains_key(&id));
        let last =
            own.filter(|letter| letter.occasion == LetterOccasion::Recovered).max_by_key(|letter| letter.number)?;
        let effect = &last.guests[&id];
        Some(StatedLoss {
            property: RestoreProperty::LetterNamesLostDisk,
            disk_keys: effect.losses.disks.iter().map(|disk| disk.key.clone()).collect(),
            // A customer who reads nothing about data takes it to be whole.
            data: effect.data.unwrap_or(DataState::Whole),
        })
    }
}

impl RecoveredDisks {
    fn find_data_of(&self, old: &SimDisk) -> Option<&SimDiskData> {
        self.after.iter().map(|disk| &disk.data).find(|data| data.data_name() == old.data.data_name())
    }

    fn judge_stated_loss(&self, stated: &StatedLoss) -> Vec<RestoreCheck> {
        let lost = self.before.iter().filter(|old| self.find_data_of(old).is_none());
        let disks = lost.map(|old| RestoreCheck {
            property: stated.property,
            holds: stated.disk_keys.contains(&old.config.key),
            subject: format!("guest {} lost {}", self.guest, old.config.key),
        });
        let age = self.restored_from.map(|backup_at| RestoreCheck {
            property: RestoreProperty::DataIsAsNewAsSaid,
            holds: match stated.data {
                DataState::Whole => false,
                DataState::AsOf(said) => said <= backup_at,
                DataState::Unknown => true,
            },
            subject: format!("guest {} has data of {backup_at}, not {:?}", self.guest, stated.data),
        });
        disks.chain(age).collect()
    }

    fn judge_old_volume(&self, old: &SimDisk, outdated: &[&str], world: &SimCluster) -> Option<RestoreCheck> {
        let volume = old.config.volume.as_str();
        let is_listed = outdated.contains(&volume);
        let subject = format!("{volume} is left over");
        let Some(data) = self.find_data_of(old) else {
            return Some(RestoreCheck { property: RestoreProperty::LostDiskIsNotOutdated, holds: !is_listed, subject });
        };
        // Intact data of a failed node's local volume is a replica. On shared storage it is the volume itself.
        let has_copy = matches!(data, SimDiskData::Restored(_)) || !world.is_shared_storage(old.config.storage_name());
        is_listed.then_some(RestoreCheck { property: RestoreProperty::OutdatedVolumeHasCopy, holds: has_copy, subject })
    }
}
