//! The phase for a node that died with guests on it, or lost their storage. Nothing can be migrated, and no new flag is
//! set: noout on a dead node would keep Ceph from healing. HA and operators recover the guests, and then the node goes
//! to the technician.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::journal::RepairEvent;
use pitlane_model::wait::{DrainWait, RepairWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{open_work_order, release_silence};

pub(super) fn run_stranded_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    let node = context.case.node.clone();
    let cluster = context.view.cluster()?;
    let order = open_work_order(context);
    // The failure was not caused by maintenance, so the silence is ended to let its alerts reach people. The case goes
    // on even if that fails.
    drop(release_silence(context));

    if cluster.is_online(&node) {
        // The node came back by itself or lost only a storage, and its fault remains. It gets a new verdict, and the
        // flags stay set meanwhile.
        match &context.guests_down_in_ongoing_outage {
            None => context.record_event(RepairEvent::NodeBack { node }),
            Some(down) if down.is_empty() => {}
            Some(_) => return Err(DrainWait::StorageLost { node }.into()),
        }
        // An operator asked to let Ceph heal while the node was dead. The node is running again, so its repair needs
        // noout again.
        context.case.may_ceph_heal = false;
        if let Phase::Stranded { cancelled: Some(cancelled), .. } = &context.case.phase {
            // The case was cancelled before the node died: wait for the technician's "hands off", and move no more
            // guests.
            return Ok(context.handed_over_phase(Handover::Halfway, Some(cancelled.clone())));
        }
        return Ok(Phase::new_preparing(context.view.now));
    }

    // Take the stranded guests from the recovery plan if there is one, because it knows which guests were already off.
    // Proxmox's guest list forgets that after five minutes.
    let stranded_guests = context
        .guests_down_in_ongoing_outage
        .clone()
        .unwrap_or_else(|| crate::rules::emptiness::stranded_guests(cluster, &context.case));

    // A failing ticket system delays nothing: the work order is shown on pitlane's own pages, and is retried.
    // If unknown, the wait is returned below.
    let open = matches!(order, Ok(()) | Err(Wait::Repair(RepairWait::StepFails { .. })));
    if !open || !stranded_guests.is_empty() {
        order?;
    }

    if stranded_guests.is_empty() {
        context.record_event(RepairEvent::HandedOver { node });
        let died = context.case.phase.since();
        // Unreachable: nothing above has changed the phase.
        let Phase::Stranded { cancelled, .. } = context.case.phase.clone() else {
            return Err(Wait::Repair(RepairWait::Technician));
        };
        return Ok(context.handed_over_phase(Handover::Died { at: died }, cancelled));
    }
    Err(DrainWait::StrandedGuests { guests: stranded_guests.into_iter().collect() }.into())
}
