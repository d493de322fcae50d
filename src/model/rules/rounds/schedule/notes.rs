//! What keeps a correct schedule from running as intended: minutes that were meant as months, the mode, and customers
//! whose answers are waited for.

use std::collections::BTreeSet;

use super::super::super::customers::NoAnswerRule;
use super::super::super::{AutomationMode, Rules};
use super::super::ApprovedDowntime;
use super::UpdateSchedule;
use crate::harm::GuestHarm;
use crate::rules::MANUAL_POLICY;
use crate::time::Period;

impl UpdateSchedule {
    /// What its operator should know although it is no mistake, each with a remedy.
    pub fn notes_with_remedies(&self, rules: &Rules) -> Vec<String> {
        let policy = rules.find_policy(&MANUAL_POLICY.into());
        let mut notes = Vec::new();
        for (key, period) in [("reboot_due", self.reboot_due), ("plan_ahead", self.plan_ahead)] {
            let warning = period.and_then(Period::warn_if_only_minutes);
            notes.extend(warning.map(|warning| format!("{key}: {warning}")));
        }
        if policy.map_or(rules.mode, |policy| rules.effective_mode(policy)) == AutomationMode::Observe {
            let place = if rules.mode == AutomationMode::Observe { "the configuration" } else { "the policy manual" };
            notes.push(format!(
                "nothing will run on its dates, because the mode is observe; to let it run, change mode in {place}"
            ));
        }
        let Some((customers, approval)) = rules.customers.as_ref().zip(self.standing_approval.as_ref()) else {
            return notes;
        };
        let own_rules = policy.and_then(|policy| policy.customers.as_ref());
        let harms: BTreeSet<GuestHarm> = approval.downtime.iter().map(|kind| harm_of_downtime(*kind)).collect();
        for harm in harms {
            let consequence = match customers.rule_for(harm, own_rules).silence {
                NoAnswerRule::GoOn => continue,
                NoAnswerRule::Ask => "or you go on without them (silence: ask)",
                NoAnswerRule::Wait => "(silence: wait)",
            };
            let key = if harm == GuestHarm::Off { "outage" } else { "restart" };
            notes.push(format!(
                "the standing approval covers downtime, but a node still waits until the affected customers answer \
                 {consequence}; to run without their answers, write silence: go_on in customers.effects.{key} of the \
                 policy manual or of the configuration"
            ));
        }
        notes
    }
}

fn harm_of_downtime(kind: ApprovedDowntime) -> GuestHarm {
    match kind {
        ApprovedDowntime::Restart | ApprovedDowntime::RestartWithHook | ApprovedDowntime::DiskCopy => {
            GuestHarm::Restart
        }
        ApprovedDowntime::Shutdown => GuestHarm::Off,
    }
}
