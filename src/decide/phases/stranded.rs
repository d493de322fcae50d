//! The node died with guests aboard, or lost their storage. There is nothing to migrate, and nothing new is taken:
//! noout on a dead node keeps Ceph from healing. HA and people bring the guests back; then it is the technician's.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::note::Noted;
use pitlane_model::wait::Wait;

use crate::effects::{give_noout_back, give_silence_back, open_work_order};
use crate::emptiness;
use crate::turn::Turn;

pub(super) fn turn(turn: &mut Turn) -> Result<Phase, Wait> {
    let node = turn.case.node.clone();
    let cluster = turn.view.cluster()?;
    let order = open_work_order(turn);
    // This death is none of our doing: people have to get its alarms. Nothing waits for it here.
    drop(give_silence_back(turn));
    if turn.case.heal {
        give_noout_back(turn)?;
    }
    if cluster.online(&node) {
        // It came back by itself, or lost only a storage, and it is still sick.
        // Judged anew; what is held stays held meanwhile.
        match &turn.down {
            None => turn.note(Noted::NodeBack { node }),
            Some(down) if down.is_empty() => {}
            Some(_) => return Err(Wait::StorageLost { node }),
        }
        // "Heal" was requested for the dead node. It lives, so what its service takes is held again.
        turn.case.heal = false;
        if let Phase::Stranded { cancelled: Some(cancelled), .. } = &turn.case.phase {
            // Called off before it died: the technician says "hands off", and no guest is moved again.
            return Ok(turn.handed_over(Handover::Halfway, Some(cancelled.clone())));
        }
        return Ok(Phase::preparing(turn.view.now));
    }
    // The plan knows which guests were off anyway. The cluster's list forgets that after five minutes.
    let aboard = turn.down.clone().unwrap_or_else(|| emptiness::stranded(cluster, &turn.case));
    // A ticket system that is down holds nothing up; the work order stands on the board, and is tried again.
    let open = matches!(order, Ok(()) | Err(Wait::EffectFails { .. }));
    if !open || !aboard.is_empty() {
        order?;
    }
    if aboard.is_empty() {
        turn.note(Noted::HandedOver { node });
        let died = turn.case.phase.since();
        let Phase::Stranded { cancelled, .. } = turn.case.phase.clone() else { return Err(Wait::Technician) };
        return Ok(turn.handed_over(Handover::Died { at: died }, cancelled));
    }
    Err(Wait::StrandedGuests { guests: aboard.into_iter().collect() })
}
