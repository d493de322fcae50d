//! From alerts to faults, and from faults to belief. Faults are not stored: they follow from the episodes, the
//! members and the policies, so there is nothing to keep in step.

use std::collections::BTreeMap;

use pitlane_model::alert::Episode;
use pitlane_model::fault::{Fault, FaultKey, Misfit, Unplaced};
use pitlane_model::ids::PolicyName;
use pitlane_model::matcher::Labels;
use pitlane_model::note::Noted;
use pitlane_model::observed::Observed;
use pitlane_model::plain::plain;
use pitlane_model::rules::{Policy, Rules};
use pitlane_model::seen::{Blind, Seen};
use pitlane_model::state::ClosedCase;
use pitlane_model::time::{Period, Time, age};
use pitlane_model::wait::{Source, Wait};

use super::resolve::namesakes::Namesakes;
use super::resolve::{self, Cluster};

/// What the alerts come to.
#[derive(Clone, Debug, Default)]
pub struct Derived {
    /// What is broken.
    pub faults: Vec<Fault>,
    /// What closed cases have dealt with: for showing.
    pub repaired: Vec<Fault>,
    /// The same of every class that may be a room or a feed, with what closed cases knew of.
    pub all_told: Vec<Fault>,
    pub unplaced: Left,
    /// Why there may be more.
    pub unseen: Option<Wait>,
}

/// So many alerts that lead to no node are listed one by one. A rule that is wrong makes a hundred thousand of them.
const UNPLACED_MAX: usize = 1000;

/// What is broken, and which alerts we could not place.
///
/// The wait: an alert that fires names nothing but a Ceph daemon, and Ceph cannot be seen. Whose fault it is is unknown,
/// and an unknown fault must not look like none.
pub fn derive(seen: &Observed, cluster: Cluster, rules: &Rules, past: &[ClosedCase]) -> Derived {
    let mut unseen = None;
    let (mut faults, mut all_told) = (EpisodesByFault::default(), EpisodesByFault::default());
    let mut repaired = EpisodesByFault::default();
    let mut unplaced = Left::default();
    let (dealt_with, namesakes) = (dealt_with(past), Namesakes::of(&seen.episodes, &rules.mapping));
    for episode in &seen.episodes {
        let placed = place(&episode.labels, cluster, rules)
            .and_then(|placed| namesakes.doubt(&episode.labels).map_or(Ok(placed), Err));
        match placed {
            Ok((key, policy)) => {
                if policy.correlate.is_some() {
                    all_told.add(&key, policy, episode);
                }
                match dealt_with.get(&key) {
                    Some(closed_at) if episode.received_at <= *closed_at => {
                        repaired.add(&key, policy, episode)
                    }
                    _ => faults.add(&key, policy, episode),
                }
            }
            Err(why) if episode.fires() => {
                if let Misfit::CephUnseen { .. } = why {
                    let why = match &seen.ceph {
                        Seen::Unknown { why } => Blind::Unknown(why.clone()),
                        Seen::Known { .. } | Seen::NotAsked => Blind::NotAsked,
                    };
                    unseen = Some(Wait::CannotSee { source: Source::Ceph, why });
                }
                unplaced.add(episode, why);
            }
            Err(_) => {}
        }
    }
    Derived {
        faults: faults.sorted(),
        repaired: repaired.sorted(),
        all_told: all_told.sorted(),
        unplaced,
        unseen,
    }
}

/// While nobody can say who is a member, no alert can be placed, and none may look like it had gone.
pub fn unseen(seen: &Observed, why: Wait) -> Derived {
    let mut derived = Derived { unseen: Some(why), ..Derived::default() };
    for episode in seen.episodes.iter().filter(|episode| episode.fires()) {
        derived.unplaced.add(episode, Misfit::ClusterUnseen);
    }
    derived
}

/// Alerts that we could not place: the first of them, and how many more by kind.
#[derive(Clone, Debug, Default)]
pub struct Left {
    pub first: Vec<Unplaced>,
    pub more: BTreeMap<String, usize>,
}

impl Left {
    fn add(&mut self, episode: &Episode, why: Misfit) {
        if self.first.len() < UNPLACED_MAX {
            self.first.push(Unplaced::of(episode, why));
        } else {
            *self.more.entry(why.kind().to_owned()).or_default() += 1;
        }
    }
}

/// Episodes by the fault that they are witnesses of.
#[derive(Default)]
struct EpisodesByFault(BTreeMap<FaultKey, (PolicyName, Vec<Episode>)>);

impl EpisodesByFault {
    fn add(&mut self, key: &FaultKey, policy: &Policy, episode: &Episode) {
        let new = || (policy.name.clone(), Vec::new());
        self.0.entry(key.clone()).or_insert_with(new).1.push(episode.clone());
    }

    fn sorted(self) -> Vec<Fault> {
        let faults = self.0.into_iter().map(|(key, (policy, mut episodes))| {
            episodes.sort_by_key(|episode| episode.starts_at);
            Fault { key, policy, episodes }
        });
        faults.collect()
    }
}

/// Which fault an alert with these labels is a witness of.
///
/// # Errors
/// No policy wants it, or it names no single member.
pub fn place<'a>(
    labels: &Labels,
    cluster: Cluster,
    rules: &'a Rules,
) -> Result<(FaultKey, &'a Policy), Misfit> {
    let policy = rules.policies.iter().find(|policy| policy.wants(labels)).ok_or(Misfit::NoPolicy)?;
    let node = resolve::node(labels, rules, cluster)?;
    let part = policy.component_labels.iter().find_map(|label| labels.get(label)).unwrap_or_default();
    // Some exporters write `/dev/sdb`, others `sdb`: one disk.
    let component = plain(part.strip_prefix("/dev/").unwrap_or(part));
    Ok((FaultKey { node, class: policy.class.clone(), component }, policy))
}

/// When the last case that knew of each fault was closed. An episode from before belongs to that case: it opens no new one, even
/// if it still fires after an abort.
fn dealt_with(past: &[ClosedCase]) -> BTreeMap<&FaultKey, Time> {
    let mut closed = BTreeMap::new();
    for (key, at) in past.iter().flat_map(|case| case.faults.iter().map(|key| (key, case.closed_at))) {
        let last = closed.entry(key).or_insert(at);
        *last = at.max(*last);
    }
    closed
}

/// Why a fault is believed, if it is: steady long enough, or failed often enough. Coming and going counts.
pub fn believed(fault: &Fault, policy: &Policy, now: Time) -> Option<Noted> {
    let confirm = &policy.confirm;
    if let Some(since) = fault.firing_since(now)
        && age(now, since) >= confirm.steady_for.0
    {
        return Some(Noted::Steady { fault: fault.key.clone(), spell: whole_seconds(age(now, since)) });
    }
    let episodes = episodes_in_window(fault, policy, now);
    (episodes >= confirm.or_episodes).then(|| Noted::Flapping {
        fault: fault.key.clone(),
        episodes,
        within: confirm.within,
    })
}

/// Failures within the policy's window, as far as Alertmanager showed them.
pub fn episodes_in_window(fault: &Fault, policy: &Policy, now: Time) -> u32 {
    let window = jiff::SignedDuration::try_from(policy.confirm.within.0).unwrap_or(jiff::SignedDuration::MAX);
    let since = now.saturating_sub(window).unwrap_or(Time::MIN);
    u32::try_from(fault.episodes_since(since)).unwrap_or(u32::MAX)
}

/// For people, who need no milliseconds.
pub fn whole_seconds(span: std::time::Duration) -> Period {
    Period::secs(span.as_secs())
}

#[cfg(test)]
mod tests {
    use pitlane_model::alert::Episode;
    use pitlane_model::labels::Labels;
    use pitlane_model::observed::Observed;
    use pitlane_model::rules::{CephSetup, Rules};
    use pitlane_model::seen::{Seen, Trouble};

    use crate::decide;
    use crate::fixture::{NOW, at, rules, world};

    fn fires(label: &str, value: &str) -> Episode {
        let labels = Labels::of(vec![("alertname", "Broken"), (label, value)]);
        let at = at(NOW);
        Episode { fingerprint: value.into(), labels, starts_at: at, received_at: at, ends_at: None }
    }

    #[test]
    fn what_cannot_be_placed_while_a_system_is_silent_is_shown_and_hides_nothing_else() {
        let mut seen = world();
        seen.episodes = vec![fires("ceph_daemon", "osd.4"), fires("node", "pve2")].into();
        let mut rules = Rules { ceph: CephSetup::Hyperconverged, ..rules() };
        rules.policies[0].matchers = vec!["alertname=\"Broken\"".parse().expect("a matcher")];
        let shown = |seen: &Observed| {
            let show = decide(&Default::default(), seen, &rules).show;
            let left: Vec<String> = show.unplaced.iter().map(ToString::to_string).collect();
            (show.faults.len(), left, show.alerts_unseen.len())
        };
        let osd = "Alert Broken cannot be placed yet: only osd.4 is named, and Ceph cannot be seen; nobody can tell \
                   whose it is";
        assert_eq!(shown(&seen), (1, vec![osd.to_owned()], 1));
        seen.pve.first = Seen::Unknown { why: Trouble::Unreachable("no member".into()) };
        let unseen = "Alert Broken cannot be placed yet: the cluster cannot be seen".to_owned();
        assert_eq!(shown(&seen), (0, vec![unseen.clone(), unseen], 1));
    }
}
