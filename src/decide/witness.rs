//! Which sources see the part, and what they report: metrics, and the machine's own controller.
//!
//! "Good" needs one source that sees the part, and none that reports it as bad. A source that cannot be read may know something
//! bad, so without him there is no good reading: a dead BMC freezes both "false alarm" and "proved".

use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::observed::{Inventory, PartKind, PartSource, Reading};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{Blind, Seen, Trouble};
use pitlane_model::wait::{Source, Wait};

use super::inventory::{fresh_for, older, partly, told_age};
use super::view::View;

/// What is true of the part now, from every witness that the policy names.
///
/// # Errors
/// No source sees it, or one that should could not be read.
pub(super) fn reading(
    fault: &FaultKey,
    query: &SensorQuery,
    case: &Case,
    view: &View,
) -> Result<Reading, Wait> {
    let metrics = if query.promql.is_empty() { None } else { Some(metrics(fault, view)) };
    let reads_bmc = query.bmc && !case.parts.given_up.contains_key(&PartSource::Bmc);
    let controller = if reads_bmc { controller(fault, case, view) } else { None };
    join([metrics, controller].into_iter().flatten())
}

type Word = Result<Reading, Wait>;

fn join(words: impl Iterator<Item = Word>) -> Word {
    let (mut good, mut blank, mut failed) = (None::<Reading>, None, None);
    for word in words {
        match word {
            Ok(reading) if !reading.good => return Ok(reading),
            Ok(reading) => {
                good = Some(match good {
                    None => reading,
                    Some(first) => Reading { good: true, text: format!("{}, {}", first.text, reading.text) },
                });
            }
            Err(wait) if sees_nothing(&wait) => blank = blank.or(Some(wait)),
            Err(wait) => failed = failed.or(Some(wait)),
        }
    }
    match (failed, good, blank) {
        (Some(wait), _, _) => Err(wait),
        (None, Some(reading), _) => Ok(reading),
        (None, None, Some(wait)) => Err(wait),
        (None, None, None) => {
            let why = "no witness of this part is configured".to_owned();
            Err(Wait::CannotSee { source: Source::Sensor, why: Blind::Unknown(Trouble::NotConfigured(why)) })
        }
    }
}

fn sees_nothing(wait: &Wait) -> bool {
    matches!(wait, Wait::CannotSee { why: Blind::Unknown(Trouble::NoTrace(_)), .. })
}

fn metrics(fault: &FaultKey, view: &View) -> Word {
    match view.seen.sensors.get(fault) {
        Some(seen) => view.fresh(Source::Sensor, seen).cloned(),
        None => Err(Wait::CannotSee { source: Source::Sensor, why: Blind::NotAsked }),
    }
}

/// `None`: this machine has no controller that we may ask.
fn controller(fault: &FaultKey, case: &Case, view: &View) -> Option<Word> {
    let blind = |why| Wait::CannotSee { source: Source::Bmc, why };
    let Some(seen) = view.seen.inventory.get(&fault.node) else { return Some(Err(blind(Blind::NotAsked))) };
    if let Seen::Unknown { why: Trouble::NotConfigured(_) } = &seen.bmc {
        return None;
    }
    let parts = match seen.bmc.fresh(view.now, fresh_for(PartSource::Bmc)) {
        Ok(parts) => parts,
        Err(why) => return Some(Err(blind(why))),
    };
    // A list may be minutes old: what it says of the part has to be of the time that is judged.
    let (since, than) = match &case.phase {
        Phase::Proving { claim, .. } => (Some(claim.at), "the work was said to be done"),
        _ => (view.fault(fault).ok().flatten().and_then(Fault::quiet_since), "the alarm ended"),
    };
    if seen.bmc.at() < since {
        return Some(Err(blind(older(than))));
    }
    let nothing = || Trouble::NoTrace(format!("the BMC lists no {} {}", fault.class, fault.component));
    let told = |reading: Reading| Reading { text: reading.text + &told_age(&seen.bmc, view.now), ..reading };
    let said = says(parts, fault).map(told);
    let unseen = kinds(&fault.class).iter().find_map(|kind| Some((*kind, parts.unseen.get(kind)?)));
    let base = case.parts.baseline.get(&PartSource::Bmc);
    Some(match (said, unseen) {
        (Some(reading), _) if !reading.good || !fault.component.is_empty() => Ok(reading),
        // It could not tell before the work either, for want of a licence or a right: it is no witness of such parts.
        (_, Some((kind, _))) if base.is_some_and(|base| base.inventory.unseen.contains_key(&kind)) => {
            Err(blind(Blind::Unknown(nothing())))
        }
        (_, Some((kind, why))) => Err(partly(PartSource::Bmc, kind, why)),
        (said, None) => said.ok_or_else(|| blind(Blind::Unknown(nothing()))),
    })
}

/// What the controller says of the part that a fault names; of all parts of the kind where it names none.
fn says(parts: &Inventory, fault: &FaultKey) -> Option<Reading> {
    let kinds = kinds(&fault.class);
    let mut good_parts = 0_usize;
    for (key, part) in &parts.parts {
        let meant = fault.component.is_empty() || plain(&key.slot) == plain(&fault.component);
        match part.good {
            Some(good) if kinds.contains(&key.kind) && meant => {
                if !good {
                    return Some(Reading { good: false, text: format!("{key} reads {}", part.text) });
                }
                good_parts += 1;
            }
            _ => {}
        }
    }
    (good_parts > 0).then(|| Reading { good: true, text: "the BMC reads good".to_owned() })
}

/// Which parts an alarm class is about.
fn kinds(class: &str) -> &'static [PartKind] {
    match class {
        "fan" => &[PartKind::Fan],
        "psu" | "power" => &[PartKind::PowerSupply],
        "temperature" => &[PartKind::Sensor],
        "ecc" | "memory" => &[PartKind::Memory],
        "disk" => &[PartKind::Disk],
        "nic" => &[PartKind::Nic],
        "cpu" => &[PartKind::Cpu],
        _ => &[],
    }
}

/// `PS1 Status` and `ps1_status` are one name.
fn plain(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).map(|c| c.to_ascii_lowercase()).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::{Claim, Handover};
    use pitlane_model::observed::{Inventories, Part, PartKey};
    use pitlane_model::state::State;

    use super::*;
    use crate::fixture;

    fn good(text: &str) -> Word {
        Ok(Reading { good: true, text: text.to_owned() })
    }

    fn bad() -> Word {
        Ok(Reading { good: false, text: "0 of 1 samples good".to_owned() })
    }

    fn cannot(why: Trouble) -> Word {
        Err(Wait::CannotSee { source: Source::Sensor, why: Blind::Unknown(why) })
    }

    #[test]
    fn good_needs_one_who_sees_it_and_none_who_says_bad() {
        let blank = || cannot(Trouble::NoTrace("no sample".into()));
        let dead = || cannot(Trouble::TooSlow("no answer".into()));
        let join = |words: Vec<Word>| super::join(words.into_iter());
        assert_eq!(join(vec![good("a"), blank()]), good("a"));
        assert_eq!(join(vec![good("a"), good("b")]), good("a, b"));
        assert_eq!(join(vec![good("a"), bad()]), bad());
        assert_eq!(join(vec![dead(), bad()]), bad(), "bad is bad, whoever else is dead");
        assert_eq!(join(vec![good("a"), dead()]), dead(), "the dead one may know something bad");
        assert_eq!(join(vec![blank(), blank()]), blank());
        assert!(join(vec![]).is_err());
    }

    #[test]
    fn the_controller_is_asked_for_the_part_that_the_alarm_names() {
        let fan = |good| Part { good: Some(good), text: "0 rpm".into(), ..Part::default() };
        let parts = Inventory {
            parts: [
                (PartKey::new(PartKind::Fan, "FAN 1"), fan(true)),
                (PartKey::new(PartKind::Fan, "FAN 2"), fan(false)),
                (PartKey::new(PartKind::PowerSupply, "FAN3"), fan(true)),
            ]
            .into(),
            ..Inventory::default()
        };
        let fault =
            |part: &str| FaultKey { node: "pve2".into(), class: "fan".into(), component: part.into() };
        let good = |part: &str| says(&parts, &fault(part)).map(|reading| reading.good);
        assert_eq!(good("FAN1"), Some(true));
        assert_eq!(good("fan_2"), Some(false));
        assert_eq!(good(""), Some(false), "all fans, and one is bad");
        assert_eq!(good("FAN3"), None, "another kind of part has that name");
    }

    /// A controller is read in the background: its last list may be older than what is judged.
    #[test]
    fn a_list_counts_only_for_what_came_before_it_and_tells_its_age() {
        let now = fixture::NOW;
        let fan = Part { good: Some(true), ..Part::default() };
        let parts = [(PartKey::new(PartKind::Fan, "FAN1"), fan)].into();
        let listed = Inventory {
            parts,
            unseen: [(PartKind::Disk, "no licence".to_owned())].into(),
            ..Inventory::default()
        };
        let says = |class: &str, phase: Phase, age: u64| {
            let fault = FaultKey { node: "pve2".into(), class: class.into(), component: "FAN1".into() };
            let mut seen = fixture::world();
            let bmc = Seen::known(listed.clone(), fixture::at(now - age));
            let lists = Inventories { asked_at: fixture::at(now), proxmox: Seen::NotAsked, bmc };
            seen.inventory.insert("pve2".into(), lists);
            let (state, rules) = (State::default(), fixture::rules());
            let query = SensorQuery { promql: Vec::new(), bmc: true };
            let word = reading(&fault, &query, &fixture::case(phase), &View::new(&state, &seen, &rules));
            word.map(|reading| reading.text).map_err(|wait| wait.to_string())
        };
        let quiet = || Phase::Confirming { since: fixture::at(0) };
        let claim = Claim {
            by: "bob".into(),
            at: fixture::at(now - 200),
            note: String::new(),
            said: Default::default(),
        };
        let done = || Phase::Proving {
            since: fixture::at(now - 200),
            handover: Handover::Halfway,
            claim: claim.clone(),
            good_since: None,
            cancelled: None,
        };
        assert_eq!(says("fan", quiet(), 10), Ok("the BMC reads good".to_owned()));
        assert_eq!(says("fan", quiet(), 250), Ok("the BMC reads good, read 4m ago".to_owned()));
        assert!(says("fan", quiet(), 901).is_err_and(|why| why.contains("15m")), "too old");
        assert_eq!(says("fan", done(), 190), Ok("the BMC reads good, read 3m ago".to_owned()));
        assert!(
            says("fan", done(), 210).is_err_and(|why| why.contains("before the work was said to be done"))
        );
        assert!(says("disk", quiet(), 10).is_err_and(|why| why.contains("no licence")));
    }
}
