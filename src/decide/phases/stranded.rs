//! The phase for a node that died with guests on it, or lost their storage. Nothing can be migrated, and no new flag is
//! set: noout on a dead node would keep Ceph from healing. HA and operators recover the guests, and then the node goes
//! to the technician.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::journal::JournalEvent;
use pitlane_model::wait::Wait;

use crate::effects::{open_work_order, release_noout, release_silence};
use crate::emptiness;
use crate::turn::CaseContext;

pub(super) fn run_stranded(turn: &mut CaseContext) -> Result<Phase, Wait> {
    let node = turn.case.node.clone();
    let cluster = turn.view.cluster()?;
    let order = open_work_order(turn);
    // The failure was not caused by maintenance, so its alerts must reach people. Nothing here waits for the silence to
    // end.
    drop(release_silence(turn));
    if turn.case.heal {
        release_noout(turn)?;
    }
    if cluster.is_online(&node) {
        // The node came back by itself or lost only a storage, and its fault remains. It gets a new verdict, and the
        // flags stay set meanwhile.
        match &turn.down_guests {
            None => turn.record_event(JournalEvent::NodeBack { node }),
            Some(down) if down.is_empty() => {}
            Some(_) => return Err(Wait::StorageLost { node }),
        }
        // Healing was requested for the dead node. It is running again, so its repair needs noout again.
        turn.case.heal = false;
        if let Phase::Stranded { cancelled: Some(cancelled), .. } = &turn.case.phase {
            // The case was cancelled before the node died: wait for the technician's "hands off", and move no more
            // guests.
            return Ok(turn.handed_over_phase(Handover::Halfway, Some(cancelled.clone())));
        }
        return Ok(Phase::new_preparing(turn.view.now));
    }
    // Prefer the recovery plan, which knows which guests were off anyway. The cluster's list loses that after five
    // minutes.
    let stranded_guests = turn.down_guests.clone().unwrap_or_else(|| emptiness::stranded_guests(cluster, &turn.case));
    // A failing ticket system delays nothing: the work order is shown on pitlane's own pages, and is retried.
    let open = matches!(order, Ok(()) | Err(Wait::StepFails { .. }));
    if !open || !stranded_guests.is_empty() {
        order?;
    }
    if stranded_guests.is_empty() {
        turn.record_event(JournalEvent::HandedOver { node });
        let died = turn.case.phase.since();
        let Phase::Stranded { cancelled, .. } = turn.case.phase.clone() else { return Err(Wait::Technician) };
        return Ok(turn.handed_over_phase(Handover::Died { at: died }, cancelled));
    }
    Err(Wait::StrandedGuests { guests: stranded_guests.into_iter().collect() })
}
