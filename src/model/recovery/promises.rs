//! Finds the recovery time and the data loss that the owner of a guest was promised.

use std::collections::BTreeMap;

use super::GuestRecoveryInfo;
use crate::rules::recovery::RecoveryRules;
use crate::time::Period;

impl RecoveryRules {
    pub fn promised_recovery_time(&self, recovery_info: &GuestRecoveryInfo) -> Option<Period> {
        find_owners_promise(&self.promised, recovery_info).or(self.back_within)
    }

    pub fn promised_data_loss(&self, recovery_info: &GuestRecoveryInfo) -> Option<Period> {
        find_owners_promise(&self.promised_loss, recovery_info).or(self.lose_at_most)
    }
}

fn find_owners_promise(promises: &BTreeMap<String, Period>, recovery_info: &GuestRecoveryInfo) -> Option<Period> {
    let owner = recovery_info.owner.as_ref()?;
    promises.iter().find(|(id, _)| id.eq_ignore_ascii_case(owner.as_str())).map(|(_, promised)| *promised)
}
