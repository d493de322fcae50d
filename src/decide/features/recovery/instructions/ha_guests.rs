//! Whether a guest is left to HA, or has to be taken out of it.

use pitlane_model::api::recovery::{GuestRestoreState, RecoveryInstruction};
use pitlane_model::recovery::{GuestRestore, RestoreMethod};
use pitlane_model::text::words::format_list;
use pitlane_model::time::age_at;
use pitlane_model::wait::start_services_remedy;

use super::InstructionBuilder;
use crate::features::recovery::outage::guest_ha_state;
use crate::features::recovery::plan::HA_RESTART_TIMEOUT;
use crate::features::recovery::printed::command_to_set_ha_state;
use crate::view::Reading;

const REMOVE_FROM_HA_TEXT: &str =
    "HA cannot recover it. Take it out of HA, as root on any node; then this line shows the next step:";

impl InstructionBuilder<'_> {
    /// The next action for a guest that HA manages. It never moves the guest's configuration file, because that would
    /// stop HA for the whole cluster.
    pub(super) fn next_action_for_ha(&self, restore: &GuestRestore) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let view = self.facts.view;
        let state = guest_ha_state(recovery_info.guest, self.facts);

        // HA will not recover a guest that it has given up, nor one whose node lives and has only lost a storage.
        // `recovery_info.ha` is cleared once HA has given the guest up.
        let given_up = state == Some("error")
            || (!recovery_info.ha && state == Some("stopped"))
            || (!self.outage.is_node_offline() && self.outage.affects_guest(recovery_info));
        if given_up {
            // From the state `error`, HA accepts only `disabled`, and needs one of its cycles to notice the change.
            let block = [
                format!("{} && sleep 30 &&", command_to_set_ha_state(recovery_info, "disabled")),
                command_to_set_ha_state(recovery_info, "ignored"),
            ];
            let advice = RecoveryInstruction::new(REMOVE_FROM_HA_TEXT, block);
            return if state == Some("error") {
                (GuestRestoreState::Ready, advice)
            } else {
                self.comment_out_unsafe_commands(advice)
            };
        }

        if let Some(advice) = self.advise_starting_ha_services(restore) {
            return (GuestRestoreState::NoWay, advice);
        }

        let late = self.outage.response.is_reported()
            && recovery_info.was_running
            && self
                .outage
                .availability
                .offline_since()
                .is_some_and(|since| age_at(view.now, since) >= HA_RESTART_TIMEOUT);
        // HA leaves guests in `freeze` if their node never returns from a reboot, and in `recovery` if a strict rule
        // allows no node.
        if late && matches!(state, Some("freeze" | "recovery")) {
            return self.comment_out_unsafe_commands(RecoveryInstruction::new(
                REMOVE_FROM_HA_TEXT,
                [command_to_set_ha_state(recovery_info, "ignored")],
            ));
        }

        let text = match restore.restore_plan.way {
            _ if late => {
                "HA is late: see ha-manager status, and whether it is armed. If a person has moved the file of an HA guest, put back the one that the master's log names."
            }
            RestoreMethod::Ha => "Never move the file of an HA guest: that stops HA for the whole cluster.",
            _ => {
                "Do not move its file. HA will take it to a node without its disks; then this line shows the next step."
            }
        };
        (if late { GuestRestoreState::NoWay } else { GuestRestoreState::LeftToHa }, RecoveryInstruction::new(text, []))
    }

    /// HA also assigns guests to a node on which its daemons do not run. It then neither starts them nor gives up.
    fn advise_starting_ha_services(&self, restore: &GuestRestore) -> Option<RecoveryInstruction> {
        let cluster = self.facts.view.cluster().for_display()?;
        let node = &cluster.guests.get(&restore.recovery_info.guest)?.node;
        if !restore.recovery_info.was_running || node == &self.outage.node || !cluster.is_online(node) {
            return None;
        }
        let machine = self.facts.cluster.machines.get(node)?;
        let stopped: Vec<String> = machine.stopped_ha_services().map(str::to_owned).collect();
        (!stopped.is_empty()).then(|| {
            let remedy = start_services_remedy(node, &stopped);
            let text = format!("HA cannot start it, because {node} does not run {}: {remedy}.", format_list(&stopped));
            RecoveryInstruction::new(text, [])
        })
    }
}
