//! When a backup that could not be read is tried again.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::recovery::{DescriptionFailure, RecoveryCatalog};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};

use super::read_plan::DescriptionRead;

/// The delay doubles with each failure, except for a guest that is down.
const FIRST_DELAY: Duration = Duration::from_secs(60);
/// One attempt serves a whole storage, so a newly installed script may be noticed soon.
const STORAGE_DELAY_MAX: Duration = Duration::from_secs(15 * 60);
/// Thousands of backups may fail singly, each with attempts of its own.
const BACKUP_DELAY_MAX: Duration = Duration::from_secs(4 * 3600);

type Failures = BTreeMap<String, DescriptionFailure>;

pub(super) fn record_failure(failures: &mut Failures, read: &DescriptionRead, errors: &[PortError], now: Time) {
    // A refusal or a bad response counts against this backup, and no answer at all against its whole storage.
    let denial = errors.iter().find(|error| DescriptionFailure::is_denial(error.message()));
    let answered = denial
        .or_else(|| errors.iter().find(|error| matches!(error, PortError::Refused(_) | PortError::BadResponse(_))));
    let Some(error) = answered.or(errors.first()) else { return };
    // A timeout may be the fault of either.
    let is_slow = errors.iter().any(|error| matches!(error, PortError::TooSlow(_)));
    let backup = (is_slow || answered.is_some()).then_some(&read.volume);
    let storage = (is_slow || answered.is_none()).then_some(&read.store);
    for key in backup.into_iter().chain(storage) {
        let attempts = count_failed_attempts(failures, key).saturating_add(1);
        let reason = error.message().to_owned();
        failures
            .insert(key.clone(), DescriptionFailure { reason, attempts, failed_at: now, is_denied: denial.is_some() });
    }
}

/// Makes every failed read due. The failures still count until a read succeeds.
pub fn retry_failed_descriptions(catalog: &mut RecoveryCatalog) {
    for failure in catalog.cluster.description_failures.values_mut() {
        failure.failed_at = Time::UNIX_EPOCH;
    }
}

pub(super) fn count_failed_attempts(failures: &Failures, key: &str) -> u32 {
    failures.get(key).map_or(0, |failure| failure.attempts)
}

impl DescriptionRead {
    /// Zero if the backup may be read now.
    pub fn time_until_due(&self, failures: &Failures, now: Time) -> Duration {
        let remaining = |key: &String, delay_max: Duration| {
            // A failure in the future means that the clock was set back.
            let failure = failures.get(key).filter(|failure| failure.failed_at <= now)?;
            let doublings = if self.is_for_outage { 0 } else { failure.attempts.saturating_sub(1) };
            let delay = FIRST_DELAY.saturating_mul(2u32.saturating_pow(doublings)).min(delay_max);
            Some(delay.saturating_sub(age_at(now, failure.failed_at)))
        };
        remaining(&self.store, STORAGE_DELAY_MAX).max(remaining(&self.volume, BACKUP_DELAY_MAX)).unwrap_or_default()
    }
}
