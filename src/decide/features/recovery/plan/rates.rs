//! Estimates how long a restore takes: from the guest's own restore test, or else from the size of its disks and the
//! restore rate of the two storages.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{GuestRecoveryInfo, RestoreTest, RestoreTime};
use pitlane_model::text::words::format_size;
use pitlane_model::time::Period;

use super::facts::RecoveryFacts;
use crate::view::{ConversionResult, DecisionView};

/// The rate is averaged over this many recent restore tests, so that one nearly empty disk does not set it and a
/// replaced server's rate ages out.
const RESTORE_TESTS_AVERAGED: usize = 5;

/// The stored restore tests, arranged so that a card does not search all of them.
pub(crate) struct RestoreTestIndex<'a> {
    /// Each guest's tests, newest first.
    by_guest: BTreeMap<GuestId, Vec<&'a RestoreTest>>,
    /// The newest tests that restored, by source and target storage. The target `None` has the automatic tests to any
    /// storage.
    samples: BTreeMap<(&'a str, Option<&'a str>), Vec<&'a RestoreTest>>,
}

impl<'a> RestoreTestIndex<'a> {
    pub(crate) fn new(tests: &'a [RestoreTest]) -> Self {
        let mut index = Self { by_guest: BTreeMap::new(), samples: BTreeMap::new() };
        let mut newest_first: Vec<_> = tests.iter().rev().collect();
        newest_first.sort_by_key(|test| Reverse(test.at));
        for test in newest_first {
            index.by_guest.entry(test.guest).or_default().push(test);
            if test.took.is_none() {
                // A test without a duration gives no rate.
                continue;
            }
            let targets = std::iter::once(Some(test.to.as_str())).chain(test.automatic.is_some().then_some(None));
            for target in targets {
                let samples = index.samples.entry((test.from.as_str(), target)).or_default();
                samples.extend((samples.len() < RESTORE_TESTS_AVERAGED).then_some(test));
            }
        }
        index
    }

    pub(crate) fn newest_of(&self, guest: &GuestRecoveryInfo) -> Option<&'a RestoreTest> {
        self.tests_of(guest).next()
    }

    /// How long the guest's copy took to answer in the newest test in which it did.
    pub(crate) fn boot_time_of(&self, guest: &GuestRecoveryInfo) -> Option<Period> {
        self.tests_of(guest).find_map(RestoreTest::boot_time)
    }

    /// The guest's tests, newest first. Those of an earlier guest with the same ID do not count.
    fn tests_of(&self, guest: &GuestRecoveryInfo) -> impl Iterator<Item = &'a RestoreTest> {
        let created_at = guest.created_at;
        self.by_guest.get(&guest.guest).into_iter().flatten().copied().filter(move |test| Some(test.at) >= created_at)
    }

    /// The tests that give the rate between two storages, and whether they restored to that very target.
    fn rate_samples<'s>(&'s self, source: &'s str, target: &'s str) -> Option<(&'s [&'s RestoreTest], bool)> {
        let samples: &'s BTreeMap<(&'s str, Option<&'s str>), Vec<&'s RestoreTest>> = &self.samples;
        let of_pair = samples.get(&(source, Some(target))).map(|tests| (tests.as_slice(), true));
        of_pair.or_else(|| samples.get(&(source, None)).map(|tests| (tests.as_slice(), false)))
    }
}

/// Estimates how long the restore of this guest takes. Its own automatic test is the best measure, because the rate of
/// a restore depends on how full the disks are.
pub(crate) fn estimate_guest_restore_time(
    guest: &GuestRecoveryInfo,
    bytes: u64,
    source_storage: &str,
    target_storage: &str,
    facts: &RecoveryFacts,
) -> RestoreTime {
    let source = storage_name_of_volume(source_storage);
    let mut own = facts.tests.tests_of(guest).filter(|test| test.automatic.is_some() && test.from == source);
    own.find_map(|test| time_from_own_test(test, bytes, target_storage))
        .unwrap_or_else(|| estimate_from_rate(bytes, source, target_storage, &facts.tests, facts.view))
}

fn time_from_own_test(test: &RestoreTest, bytes: u64, target_storage: &str) -> Option<RestoreTime> {
    let took = test.took?;
    let mut basis = format!("as measured in its restore test: {took} to restore");
    basis += &test.boot_time().map_or(", boot not seen".to_owned(), |boot| format!(" and {boot} to boot"));
    let mut restoring = took.0;
    if bytes > test.bytes && test.bytes > 0 {
        let scaled = (u128::from(took.0.as_secs()) * u128::from(bytes)).div_ceil(u128::from(test.bytes));
        restoring = Duration::from_secs(u64::try_from(scaled).or_fallback(u64::MAX));
        basis +=
            &format!("; scaled, because its disks grew from {} to {}", format_size(test.bytes), format_size(bytes));
    }
    if test.to != target_storage {
        basis += &format!("; the test restored to {}, not to {target_storage}", test.to);
    }
    Some(RestoreTime { at_least: Some(Period(restoring)), basis })
}

/// Estimates how long a restore of `bytes` between two storages takes.
pub(crate) fn estimate_restore_time(
    bytes: u64,
    source_storage: &str,
    target_storage: &str,
    view: &DecisionView,
) -> RestoreTime {
    let tests = RestoreTestIndex::new(&view.state.trials);
    estimate_from_rate(bytes, storage_name_of_volume(source_storage), target_storage, &tests, view)
}

/// A measured rate takes precedence over a configured one.
fn estimate_from_rate(
    bytes: u64,
    source: &str,
    target: &str,
    tests: &RestoreTestIndex,
    view: &DecisionView,
) -> RestoreTime {
    let measured = tests.rate_samples(source, target).and_then(|(samples, is_of_pair)| {
        let origin = if is_of_pair { "as measured" } else { "as measured in tests to another storage" };
        Some((combined_bytes_per_sec(samples)?, origin))
    });
    let declared = || configured_bytes_per_sec(source, target, view).map(|rate| (rate, "as declared"));
    let unknown = |basis| RestoreTime { at_least: None, basis };
    match measured.or_else(declared) {
        _ if bytes == 0 => unknown("the size of its disks is not known".to_owned()),
        Some((rate, origin)) => restore_time_at_rate(bytes, rate, origin),
        None => unknown(format!("no rate from {source} to {target} is measured or declared")),
    }
}

/// The highest rate in bytes per second that is measured, or else declared, for restores from this storage.
pub(super) fn best_known_rate(source: &str, tests: &RestoreTestIndex, view: &DecisionView) -> Option<u64> {
    let samples = tests.samples.iter().filter(|((from, _), _)| *from == source);
    let measured = samples.filter_map(|(_, samples)| combined_bytes_per_sec(samples)).max();
    let declared = view.rules.recovery.rates.iter().filter(|rate| rate.from == source);
    measured.or_else(|| declared.map(|declared| declared.rate).max())
}

pub(crate) fn restore_time_at_rate(bytes: u64, bytes_per_sec: u64, rate_origin: &str) -> RestoreTime {
    let at_least = Some(Period::secs((bytes / bytes_per_sec.max(1)).max(1)));
    RestoreTime {
        at_least,
        basis: format!("{} of disks at {}/s {rate_origin}", format_size(bytes), format_size(bytes_per_sec)),
    }
}

fn combined_bytes_per_sec(tests: &[&RestoreTest]) -> Option<u64> {
    let bytes = tests.iter().fold(0, |sum: u64, test| sum.saturating_add(test.bytes));
    bytes
        .checked_div(tests.iter().filter_map(|test| test.took).map(|took| took.0.as_secs()).sum())
        .filter(|rate| *rate > 0)
}

fn configured_bytes_per_sec(source_storage: &str, target_storage: &str, view: &DecisionView) -> Option<u64> {
    let fitting = view
        .rules
        .recovery
        .rates
        .iter()
        .filter(|rate| rate.from == source_storage && rate.to.as_ref().is_none_or(|name| name == target_storage));
    let closest = fitting.max_by_key(|rate| rate.to.is_some());
    closest.map(|one| one.rate).or(view.rules.limits.recovery.restore_rate).filter(|rate| *rate > 0)
}

#[cfg(test)]
mod tests {
    use pitlane_model::recovery::{AutomaticTestDetails, RestoreTestResult};
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{observed_cluster, running_vm_on, secs_after_noon, test_rules};

    const GIB: u64 = 1 << 30;

    /// Guest 101 restored 10 GiB from `pbs` to `scratch` in 40 s.
    fn automatic_test() -> RestoreTest {
        let result = RestoreTestResult::Answered;
        let boot = Some(Period::secs(9));
        RestoreTest {
            guest: GuestId(101),
            from: "pbs".into(),
            to: "scratch".into(),
            bytes: 10 * GIB,
            took: Some(Period::secs(40)),
            at: secs_after_noon(100),
            by: "pitlane".into(),
            automatic: Some(AutomaticTestDetails { result, node: "pve1".into(), backup: None, boot, reason: None }),
        }
    }

    #[test]
    fn a_guests_own_time_grows_with_its_disks_and_names_the_other_storage() {
        let time = |gib| time_from_own_test(&automatic_test(), gib * GIB, "tank").expect("it restored");
        assert_eq!([5, 10, 15].map(|gib| time(gib).at_least), [40, 40, 60].map(|secs| Some(Period::secs(secs))));
        assert!(time(10).basis.ends_with("the test restored to scratch, not to tank"), "{}", time(10).basis);
    }

    #[test]
    fn only_an_automatic_test_gives_a_rate_for_another_target() {
        let observed = observed_cluster();
        let rules = test_rules();
        let time = |test| {
            let state = StoredState { trials: vec![test], ..StoredState::default() };
            estimate_restore_time(20 * GIB, "pbs", "tank", &DecisionView::new(&state, &observed, &rules)).at_least
        };
        assert_eq!(time(automatic_test()), Some(Period::secs(80)));
        assert_eq!(time(RestoreTest { automatic: None, ..automatic_test() }), None);
    }

    #[test]
    fn the_test_of_an_earlier_guest_with_the_same_id_does_not_count() {
        let tests = [automatic_test()];
        let is_tested = |created_secs| {
            let listed = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve2"));
            let guest = GuestRecoveryInfo { created_at: Some(secs_after_noon(created_secs)), ..listed };
            RestoreTestIndex::new(&tests).newest_of(&guest).is_some()
        };
        assert_eq!([is_tested(50), is_tested(150)], [true, false]);
    }
}
