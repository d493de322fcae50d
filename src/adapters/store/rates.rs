//! A cache of the migration rates.

use std::sync::Mutex;

use pitlane_model::locks::MutexExt;
use pitlane_model::rates::{MeasuredMigration, MigrationRates};
use pitlane_model::time::Time;

/// Caches the migration rates, so that not every turn recomputes them from the measurements. The number is the hour in
/// which they were computed.
#[derive(Default)]
pub(super) struct RatesCache(Mutex<Option<(i64, MigrationRates)>>);

/// The cache's lifetime in seconds. Measurements age over weeks, so rates from an hour ago are current enough.
const HOUR: i64 = 3600;

impl RatesCache {
    pub(super) fn cached_rates(&self, now: Time) -> Option<MigrationRates> {
        let known = self.0.lock_ignoring_poison();
        known.as_ref().filter(|(hour, _)| *hour == now.as_second() / HOUR).map(|(_, rates)| rates.clone())
    }

    pub(super) fn recompute_rates(&self, measurements: &[MeasuredMigration], now: Time) -> MigrationRates {
        let rates = MigrationRates::from_measurements(measurements, now);
        *self.0.lock_ignoring_poison() = Some((now.as_second() / HOUR, rates.clone()));
        rates
    }

    pub(super) fn invalidate(&self) {
        *self.0.lock_ignoring_poison() = None;
    }
}
