//! What an operator does before the first guest: restore quorum, confirm that the node is off, and begin or approve.

use pitlane_model::api::recovery::{RecoveryAction, RecoveryInstruction};
use pitlane_model::message::{Message, message};

use super::InstructionBuilder;
use crate::features::recovery::execution::approval_instructions;
use crate::features::recovery::outage::lost_quorum_advice;
use crate::features::recovery::plan::{RecoveryFacts, unowned_guests};
use crate::features::recovery::readiness::node_loss_advice;

impl InstructionBuilder<'_> {
    pub(super) fn initial_instructions(&self) -> Vec<RecoveryInstruction> {
        let outage = self.outage;
        let node = &self.outage.node;
        if let Some(advice) = no_quorum_advice(self.facts) {
            return vec![advice];
        } else if !outage.is_cause_present() {
            return vec![RecoveryInstruction::new("The plan has stopped. Paste nothing from an older copy of it.", [])];
        } else if outage.is_node_starting(self.facts.view.now) {
            let text = format!("{node} is starting. Recover no guest until it has joined the cluster.");
            return vec![RecoveryInstruction::new(text, [])];
        }

        let mut all = Vec::new();
        if outage.is_node_offline() {
            all.extend(node_loss_advice(&self.facts.loss_in_outage(outage), self.facts));
        }

        let is_offered = self.approval.is_some_and(|approval| approval.offer.is_some());
        // Approving an offered plan also begins the recovery, so `begin` is suggested only without an offer.
        if !outage.response.was_begun()
            && !is_offered
            && (outage.guests_still_down().next().is_some() || !outage.is_node_offline())
        {
            let when = if outage.is_node_offline() {
                "If the guests are really down"
            } else {
                "If the storage will not be back soon"
            };
            all.push(
                RecoveryInstruction::suggesting(
                    format!("{when}, begin. That {}:", self.facts.view.rules.site_features().describe_recovery_start()),
                    [message!("[pitlane recovery begin {node}]")],
                )
                .with_action(RecoveryAction::Begin { node: node.clone() }),
            );
        }

        all.extend(RecoveryInstruction::for_unowned_guests(&unowned_guests(outage, self.facts.view)));
        if outage.is_node_offline() && !self.may_run_commands {
            let what = if self.approval.is_some() { "Nothing is run" } else { "The commands are commented out" };
            let text = format!(
                "{what} until {node} is confirmed off. Power it off, read the serial number \
                 on it, and confirm:"
            );
            all.push(
                RecoveryInstruction::suggesting(text, [message!("[pitlane recovery off {node} --serial SERIAL]")])
                    .with_action(RecoveryAction::ConfirmPowerOff { node: node.clone() }),
            );
        }

        all.extend(self.approval.iter().flat_map(|approval| approval_instructions(approval, outage, self.facts.view)));
        if self.may_run_commands && !is_offered && outage.execution.approvals.is_empty() {
            let hangs = if outage.is_node_offline() {
                Message::new()
            } else {
                message!(
                    " If a guest does not stop, switch {node} off. If the storage works again: [pitlane recovery close {node}]."
                )
            };
            let text = message!(
                "Paste the blocks in their order. While a restore runs, go on with the lines that need none. pitlane \
                 detects when a guest is back.{hangs} If a replica or backup is no good: [pitlane recovery failed \
                 GUEST --reason WHY]"
            );
            all.push(RecoveryInstruction::new(text, []));
        }
        all
    }
}

pub(super) fn no_quorum_advice(facts: &RecoveryFacts) -> Option<RecoveryInstruction> {
    let text = "Do nothing until the cluster has quorum: bring nodes back. Do not lower the expected votes, because \
                the other partition may still be running.";
    lost_quorum_advice(facts)
        .or_else(|| facts.view.cluster().err().map(|wait| RecoveryInstruction::new(message!("{wait}. {text}"), [])))
}
