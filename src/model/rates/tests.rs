//! Tests the figures that are derived from measured migrations.

use std::time::Duration;

use super::*;
use crate::time::time_after;

const MIB: u64 = 1 << 20;

fn test_time_at_second(secs: u64) -> Time {
    time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
}

/// A live migration from pve1 that lasts a minute.
fn live_migration(guest_id: u32, start_second: u64, mib_per_sec: u64) -> MeasuredMigration {
    MeasuredMigration {
        task: Upid(format!("UPID:pve1:{guest_id}")),
        guest: GuestId(guest_id),
        kind: GuestKind::Qemu,
        from: "pve1".into(),
        to: "pve2".into(),
        started: test_time_at_second(start_second),
        ended: test_time_at_second(start_second + 60),
        ran: true,
        memory: Some(MeasuredTransfer { bytes: mib_per_sec * 60 * MIB, millis: 55_000, rate: Some(mib_per_sec * MIB) }),
        disks: None,
        dirty: Some(u64::from(guest_id) * MIB),
        downtime_ms: Some(u64::from(guest_id)),
        fixed_ms: Some(5_000),
    }
}

#[test]
fn without_measurements_there_are_defaults_and_they_say_so() {
    let none = MigrationRates::from_measurements(&[], test_time_at_second(0));
    assert_eq!(
        (none.forecast_basis(), none.stream.value, none.stream.rests_on),
        (ForecastBasis::Default, STREAM_DEFAULT, 0)
    );
}

#[test]
fn an_outlier_does_not_change_the_figures() {
    let mut all: Vec<MeasuredMigration> =
        (0..9).map(|n| live_migration(n, u64::from(n) * 100, 100 + u64::from(n))).collect();
    all.push(live_migration(9, 900, 1));
    let found = MigrationRates::from_measurements(&all, test_time_at_second(2_000));
    assert_eq!(found.forecast_basis(), ForecastBasis::Measured { migrations: 10, days: 30 });
    assert_eq!(found.stream.value / MIB, 104);
    assert_eq!(found.setup_ms, RateEstimate { value: 5_000, rests_on: 10 });
    assert_eq!(found.downtime_ms.value, 8, "nine of ten are shorter or as short");
    assert_eq!((found.dirty.value / MIB, found.dirty_bytes_per_sec(GuestId(7)) / MIB), (4, 7));
    assert!(found.wires.is_empty(), "nobody has seen the wire's limit");
}

#[test]
fn what_is_old_counts_less_and_then_not_at_all() {
    const DAY: u64 = 86_400;
    let mut all: Vec<MeasuredMigration> = (0..6).map(|n| live_migration(n, u64::from(n) * 100, 100)).collect();
    all.extend((6..12).map(|n| live_migration(n, 28 * DAY + u64::from(n) * 100, 300)));
    assert_eq!(
        MigrationRates::from_measurements(&all, test_time_at_second(29 * DAY)).stream.value / MIB,
        300,
        "the network was made faster"
    );
    // On day 40 only six measurements lie in the last 30 days, so the window is widened.
    let found = MigrationRates::from_measurements(&all, test_time_at_second(40 * DAY));
    assert_eq!(found.forecast_basis(), ForecastBasis::Measured { migrations: 12, days: 90 });
    assert_eq!(
        MigrationRates::from_measurements(&all, test_time_at_second(500 * DAY)).forecast_basis(),
        ForecastBasis::Default
    );
}

#[test]
fn migrations_that_slow_each_other_down_reveal_the_network_limit() {
    let alone = (0..3).map(|n| live_migration(n, u64::from(n) * 100, 400));
    let pairs = (3..9).map(|n| live_migration(n, 1_000 + u64::from(n / 2) * 100, 250));
    let all: Vec<MeasuredMigration> = alone.chain(pairs).collect();
    let found = MigrationRates::from_measurements(&all, test_time_at_second(3_000));
    assert_eq!(found.stream.value / MIB, 400, "company is no reason to think a stream slow");
    let wire = found.observed_outgoing_bytes_per_sec(&"pve1".into()).expect("seen").value / MIB;
    assert!((480..=500).contains(&wire), "{wire}");
    assert_eq!(found.observed_outgoing_bytes_per_sec(&"pve2".into()), None);
    let nic = |node: &str, configured| found.network_bytes_per_sec(&node.into(), configured) / MIB;
    assert_eq!((nic("pve1", Some(1 << 40)), nic("pve2", Some(9 * MIB)), nic("pve2", None)), (wire, 9, wire));
    // Parallel migrations that do not slow each other down reveal no limit.
    let free: Vec<MeasuredMigration> =
        (0..9).map(|n| live_migration(n, u64::from(n / 2 + n.min(4)) * 100, 400)).collect();
    let found = MigrationRates::from_measurements(&free, test_time_at_second(3_000));
    assert!(found.wires.is_empty());
    let nic = found.network_bytes_per_sec(&"pve1".into(), None) / MIB;
    assert!(nic >= 1_100, "two were carried, a third may be tried: {nic}");
    assert_eq!(MigrationRates::default().network_bytes_per_sec(&"pve1".into(), None), WIRE_DEFAULT);
}

#[test]
fn the_order_of_the_measurements_does_not_matter() {
    let mut all: Vec<MeasuredMigration> =
        (0..40).map(|n| live_migration(n, u64::from(n * 7 % 13) * 30, u64::from(n * 11 % 17) * 20 + 5)).collect();
    let found = MigrationRates::from_measurements(&all, test_time_at_second(5_000));
    all.reverse();
    assert_eq!(MigrationRates::from_measurements(&all, test_time_at_second(5_000)), found);
}

#[test]
fn a_forecast_says_what_it_rests_on() {
    let forecast = |secs, stream, basis| DrainForecast { secs, stream, basis }.to_string();
    let measured = |migrations| ForecastBasis::Measured { migrations, days: 30 };
    assert_eq!(
        forecast(840, 1_181_116_006, measured(37)),
        "about 14 min; from 37 migrations of the last 30 days, 1.1 GiB/s a stream"
    );
    assert_eq!(
        forecast(95, 112 << 20, measured(1)),
        "about 95 s; from one migration of the last 30 days, 112 MiB/s a stream"
    );
    assert_eq!(
        forecast(9_000, STREAM_DEFAULT, ForecastBasis::Default),
        "about 2 h 30 min (a guess that assumes 500 MiB/s)"
    );
}

#[test]
fn drain_times_show_planned_and_actual_duration() {
    let planned = DrainForecast { secs: 830, stream: STREAM_DEFAULT, basis: ForecastBasis::Default };
    let took =
        |until, planned| DrainTimes { until, ..DrainTimes::starting_at(test_time_at_second(0), planned) }.to_string();
    assert_eq!(took(Some(test_time_at_second(905)), Some(planned)), "took 15 min, planned 14 min");
    assert_eq!(took(Some(test_time_at_second(7_190)), None), "took 2 h 0 min");
    assert_eq!(took(None, Some(planned)), "planned 14 min, since 2026-03-01T10:00:00Z");
}

#[test]
fn a_guest_without_a_figure_of_its_own_has_the_clusters() {
    let mut rates = MigrationRates::default();
    rates.dirties.insert(GuestId(100), 9);
    assert_eq!((rates.dirty_bytes_per_sec(GuestId(100)), rates.dirty_bytes_per_sec(GuestId(101))), (9, DIRTY_DEFAULT));
    let json = serde_json::to_string(&rates).expect("figures serialise");
    assert_eq!(serde_json::from_str::<MigrationRates>(&json).expect("and come back"), rates);
}

#[test]
fn a_few_migrations_make_no_forecast_shorter() {
    let quick = |n| MeasuredMigration { fixed_ms: Some(2_000), ..live_migration(n, u64::from(n) * 100, 900) };
    let usual = MigrationRates::default();
    let few = MigrationRates::from_measurements(&(0..4).map(quick).collect::<Vec<_>>(), test_time_at_second(1_000));
    assert_eq!((few.stream, few.setup_ms, few.migrations), (usual.stream, usual.setup_ms, 4));
    assert_eq!([few.padded_forecast_secs(23.0), usual.padded_forecast_secs(23.0)], [58, 58]);
    let slow = MigrationRates::from_measurements(
        &[MeasuredMigration { fixed_ms: Some(20_000), ..live_migration(1, 0, 50) }],
        test_time_at_second(1_000),
    );
    assert_eq!((slow.stream.value / MIB, slow.setup_ms.value), (50, 20_000), "what is slower is believed at once");
    let many = MigrationRates::from_measurements(&(0..5).map(quick).collect::<Vec<_>>(), test_time_at_second(1_000));
    assert_eq!((many.setup_ms.value, many.padded_forecast_secs(23.0)), (2_000, 23));
}
