//! Notices a guest that no packet reaches after its move, as behind a switch port that lacks its VLAN.
//!
//! Proxmox's `netin` counts what the host hands to the guest's interfaces, broadcasts included. The numbers below come
//! from these bytes per second, measured with Linux guests on a bridge:
//!
//! | guest | receives | sends |
//! |---|---|---|
//! | idle, or its job has ended: quiet network; 2 ARP requests a second; 30 | 0 to 33; 130 to 300; 1,800 | up to 2 |
//! | five small requests a second, or a stream, or a download | 4,000 and more | |
//! | cut off, alone on the bridge | 0 | a server up to 2, a client 35 to 70 |
//! | cut off together with one client | up to 46 | the same |
//!
//! So a server that is cut off looks like a guest whose job has ended on a quiet network. Only two things tell them
//! apart from an ordinary end of traffic: it ends exactly with the move, or the guest keeps asking and gets no answer.

use std::ops::RangeInclusive;
use std::time::Duration;

use pitlane_model::guest_watch::{GuestTraffic, Inflow, TrafficReading};
use pitlane_model::observed::GuestVitals;
use pitlane_model::time::{Time, age_at};

/// More than the broadcasts of a noisy network, and half of what a lightly used server receives.
const BUSY_RATE_MIN: u64 = 2_000;
/// The ARP requests of one neighbour that is cut off too. A network with one broadcast a second has more.
const STRAY_RATE_MAX: u64 = 50;
/// The ARP requests of about twenty such neighbours.
const NEIGHBOURS_RATE_MAX: u64 = 1_000;
/// What a guest sends that only asks for the addresses of one to four peers. One that is answered soon sends more.
const ASKING_RATE: RangeInclusive<u64> = 10..=150;

/// Longer than a switch port with classic spanning tree blocks (50 s), and than a guest takes to boot.
const CUT_OFF_AFTER: Duration = Duration::from_secs(90);
/// The reading that judges those 90 s comes within this time.
const JUDGED_WITHIN_SECS: u64 = 120;
/// Shorter intervals say nothing about a rate.
const INTERVAL_MIN: Duration = Duration::from_secs(2);
/// A shorter interval may fall between two requests, so it can show traffic, but not its absence.
pub(super) const FULL_INTERVAL: Duration = Duration::from_secs(10);
/// A longer interval, or an older one, does not show that the traffic still flows.
const RECENT_WITHIN: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reachability {
    Receives,
    CutOff,
    Unclear,
}

/// The rates between two readings, in bytes per second.
#[derive(Clone, Copy)]
struct Interval {
    since: Time,
    length: Duration,
    received: u64,
    sent: u64,
}

/// Carries the guest's traffic over to its new node, as what is expected there.
pub(super) fn record_move(traffic: &mut GuestTraffic, now: Time) {
    let is_recent = traffic.last.is_some_and(|last| age_at(now, last.at) <= RECENT_WITHIN);
    *traffic = GuestTraffic {
        last: Some(TrafficReading { at: now, received_bytes: 0, sent_bytes: 0 }),
        before_move: if is_recent { traffic.inflow } else { traffic.inflow.to_average() },
        ..GuestTraffic::default()
    };
}

/// Call it when the guest is off, paused or rebooting, or its counters are unread. A lack of traffic proves nothing then.
pub(super) fn record_interruption(traffic: &mut GuestTraffic) {
    traffic.before_move = traffic.before_move.to_average();
    traffic.unanswered_since = None;
}

/// `running_since` is set while the guest's last move is watched.
pub(super) fn judge_traffic(
    traffic: &mut GuestTraffic,
    vitals: GuestVitals,
    at: Time,
    running_since: Option<Time>,
) -> Reachability {
    let Some((received_bytes, sent_bytes)) = vitals.received_bytes.zip(vitals.sent_bytes) else {
        record_interruption(traffic);
        return Reachability::Unclear;
    };
    let reading = TrafficReading { at, received_bytes, sent_bytes };

    // The counters begin anew when the guest restarts.
    let last = traffic.last.filter(|last| last.received_bytes <= received_bytes && last.sent_bytes <= sent_bytes);
    let Some(last) = last else {
        let average = received_bytes.checked_div(vitals.uptime_secs).filter(|rate| *rate >= BUSY_RATE_MIN);
        traffic.inflow = average.map_or(Inflow::Idle, Inflow::OnAverage);
        traffic.last = Some(reading);
        record_interruption(traffic);
        return Reachability::Unclear;
    };

    if received_bytes > next_to_nothing(traffic.before_move) * JUDGED_WITHIN_SECS {
        traffic.before_move = traffic.before_move.to_average();
    }
    let Some(interval) = measure_interval(last, reading, traffic.inflow) else { return Reachability::Unclear };
    traffic.last = Some(reading);
    traffic.inflow = find_inflow(traffic.inflow, interval);

    let is_unanswered = received_bytes == last.received_bytes && interval.sent >= *ASKING_RATE.start();
    traffic.unanswered_since = is_unanswered.then(|| traffic.unanswered_since.unwrap_or(interval.since));
    running_since.map_or(Reachability::Unclear, |since| judge_arrival(traffic, reading, interval, since))
}

fn judge_arrival(traffic: &mut GuestTraffic, reading: TrafficReading, interval: Interval, since: Time) -> Reachability {
    let is_old_enough = |since| age_at(reading.at, since) >= CUT_OFF_AFTER;

    // This is judged once. Later, the broadcasts of a healthy network could pass for those of neighbours.
    if traffic.is_awaited() && is_old_enough(since) {
        traffic.before_move = traffic.before_move.to_average();
        let has_only_strays = reading.received_bytes <= STRAY_RATE_MAX * age_at(reading.at, since).as_secs();
        if has_only_strays || ASKING_RATE.contains(&interval.sent) {
            return Reachability::CutOff;
        }
    }

    if traffic.before_move != Inflow::Idle && traffic.unanswered_since.is_some_and(is_old_enough) {
        Reachability::CutOff
    } else if interval.received > next_to_nothing(traffic.before_move) {
        Reachability::Receives
    } else {
        Reachability::Unclear
    }
}

/// The highest rate that may be only the broadcasts of neighbours that are cut off too: a hundredth of the usual one.
fn next_to_nothing(usual: Inflow) -> u64 {
    (usual.bytes_per_sec().unwrap_or(0) / 100).clamp(STRAY_RATE_MAX, NEIGHBOURS_RATE_MAX)
}

/// `None` if the interval is too short to bring news, and goes on.
fn measure_interval(last: TrafficReading, reading: TrafficReading, inflow: Inflow) -> Option<Interval> {
    let length = age_at(reading.at, last.at);
    if length < INTERVAL_MIN {
        return None;
    }

    let received = (reading.received_bytes - last.received_bytes) / length.as_secs();
    let sent = (reading.sent_bytes - last.sent_bytes) / length.as_secs();
    let shows_traffic = received >= BUSY_RATE_MIN && !matches!(inflow, Inflow::Steady(_));
    (length >= FULL_INTERVAL || shows_traffic).then_some(Interval { since: last.at, length, received, sent })
}

fn find_inflow(before: Inflow, interval: Interval) -> Inflow {
    let rate = interval.received;
    match before {
        _ if rate < BUSY_RATE_MIN => Inflow::Idle,
        _ if interval.length > RECENT_WITHIN => Inflow::OnAverage(rate),
        Inflow::Idle => Inflow::OnAverage(rate),
        // A job may have ended within the interval.
        Inflow::Steady(earlier) if rate < earlier / 2 => Inflow::OnAverage(rate),
        Inflow::Steady(_) | Inflow::OnAverage(_) => Inflow::Steady(rate),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::secs_after_noon;

    /// Bytes per second that a guest receives and sends.
    type Rates = (u64, u64);

    const SERVER: Rates = (4_020, 41_740);
    const CLIENT: Rates = (16_830, 1_610);
    const DOWNLOAD: Rates = (41_770, 3_990);
    const NOTHING: Rates = (0, 0);

    /// Reads a guest every 10 s before its move and every 30 s after it, where the last rates go on for ten minutes.
    /// Returns the seconds after the move at which it counts as cut off.
    fn find_cut_off(average: u64, before: &[Rates], after: &[Rates]) -> Option<u64> {
        const UPTIME_SECS: u64 = 86_400;
        let mut traffic = GuestTraffic::default();
        let vitals = |(received, sent): Rates| GuestVitals {
            uptime_secs: UPTIME_SECS,
            received_bytes: Some(received),
            sent_bytes: Some(sent),
            ..GuestVitals::default()
        };

        let mut total = (average * UPTIME_SECS, 0);
        let mut moved_secs = 0;
        for rates in std::iter::once(&NOTHING).chain(before) {
            total = (total.0 + rates.0 * 10, total.1 + rates.1 * 10);
            moved_secs += 10;
            judge_traffic(&mut traffic, vitals(total), secs_after_noon(moved_secs), None);
        }

        let moved_at = secs_after_noon(moved_secs);
        record_move(&mut traffic, moved_at);
        total = NOTHING;
        (1..=20).zip(after.iter().chain(std::iter::repeat_n(&after[after.len() - 1], 20))).find_map(|(nth, rates)| {
            total = (total.0 + rates.0 * 30, total.1 + rates.1 * 30);
            let at = secs_after_noon(moved_secs + nth * 30);
            (judge_traffic(&mut traffic, vitals(total), at, Some(moved_at)) == Reachability::CutOff).then_some(nth * 30)
        })
    }

    #[test]
    fn a_busy_guest_that_is_cut_off_is_noticed() {
        assert_eq!(find_cut_off(4_000, &[SERVER], &[NOTHING]), Some(90), "a server");
        assert_eq!(find_cut_off(4_000, &[SERVER], &[(40, 0)]), Some(90), "beside a client");
        assert_eq!(find_cut_off(9_000, &[CLIENT], &[(140, 35)]), Some(90), "a client beside four others");
        assert_eq!(find_cut_off(9_000, &[], &[(0, 35)]), Some(90), "a client that was read only once");
        assert_eq!(find_cut_off(9_000, &[CLIENT], &[CLIENT, CLIENT, (0, 35)]), Some(150), "a minute after its move");
    }

    #[test]
    fn an_idle_guest_and_an_ordinary_end_of_traffic_say_nothing() {
        assert_eq!(find_cut_off(1_800, &[(1_800, 2)], &[(0, 35)]), None, "it had only broadcasts");
        assert_eq!(find_cut_off(9_000, &[(30, 2)], &[(0, 35)]), None, "it was busy last night");
        assert_eq!(find_cut_off(9_000, &[], &[NOTHING]), None, "it may have been busy last night");
        assert_eq!(find_cut_off(30, &[DOWNLOAD], &[NOTHING]), None, "one burst");
        assert_eq!(find_cut_off(9_000, &[DOWNLOAD, (8_000, 800)], &[NOTHING]), None, "a job ends before the move");
        assert_eq!(find_cut_off(9_000, &[DOWNLOAD], &[(4_000, 400), NOTHING]), None, "3 s after the move");
        assert_eq!(find_cut_off(9_000, &[DOWNLOAD], &[(130, 2)]), None, "with the move, among broadcasts");
        assert_eq!(find_cut_off(9_000, &[DOWNLOAD], &[(82, 560)]), None, "with the move, and it is monitored");
        assert_eq!(find_cut_off(9_000, &[DOWNLOAD], &[DOWNLOAD, (2, 900)]), None, "later, and it sends its log");
    }
}
