//! Simulated Alertmanagers, as their API shows them. The instances do not share alerts, so each has its own list. After
//! a restart, that list is empty until Prometheus sends the alerts again.

use std::collections::BTreeMap;

use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::silence::{
    CREATED_BY, DesiredSilence, LEASE_MAX, ListedSilence, SilenceMark, SilenceMatcher, SilencesView,
};
use pitlane_model::alert::{AlertEpisode, EpisodeKey, ListedAlert};
use pitlane_model::observed::AlarmsView;
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::{SimActor, SimCluster};

/// One Alertmanager instance.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimAlertmanager {
    /// The instance does not respond.
    pub dead: bool,
    /// The alerts that this instance lists, each with whether it is suppressed.
    #[serde(with = "pitlane_model::json::pairs")]
    pub listed: BTreeMap<EpisodeKey, (AlertEpisode, bool)>,
}

/// A silence, as the Alertmanager API shows it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimSilence {
    /// Who really created the silence, regardless of `created_by`.
    pub by: SimActor,
    pub created_by: String,
    pub comment: String,
    pub matchers: Vec<SilenceMatcher>,
    pub ends_at: Time,
}

impl SimSilence {
    pub fn silenced_node(&self) -> &str {
        self.matchers.iter().find(|matcher| matcher.name == "node").map_or("?", |matcher| &matcher.value)
    }

    fn matches_labels(&self, labels: &Labels) -> bool {
        self.matchers.iter().all(|matcher| {
            let value = labels.get(&matcher.name).unwrap_or_default();
            if matcher.is_regex {
                regex::Regex::new(&format!("^(?:{})$", matcher.value)).is_ok_and(|r| r.is_match(value))
            } else {
                value == matcher.value
            }
        })
    }
}

impl SimCluster {
    /// Simulates Prometheus sending a firing alert to every running Alertmanager.
    pub fn fire_alert(&mut self, alert: &AlertEpisode, suppressed: bool) {
        for member in self.alertmanagers.iter_mut().filter(|member| !member.dead) {
            member.listed.insert(alert.key(), (alert.clone(), suppressed));
        }
    }

    /// Simulates Prometheus telling every running Alertmanager that an alert is resolved.
    pub fn resolve_alert(&mut self, key: &EpisodeKey) {
        for member in self.alertmanagers.iter_mut().filter(|member| !member.dead) {
            member.listed.remove(key);
        }
    }

    fn fail_if_no_alertmanager_alive(&self) -> Result<(), PortError> {
        if self.alertmanagers.iter().any(|member| !member.dead) {
            return Ok(());
        }
        Err(PortError::Unreachable("no Alertmanager answers".to_owned()))
    }

    /// Returns the silences that are marked as pitlane's.
    ///
    /// # Errors
    /// No Alertmanager responds.
    pub(crate) fn read_silences(&self) -> Result<SilencesView, PortError> {
        self.fail_if_no_alertmanager_alive()?;
        let ours = self.silences.iter().filter_map(|(id, set)| {
            let (mark, edited) =
                SilenceMark::parse_mark_and_detect_matcher_edit(&set.created_by, &set.comment, &set.matchers)?;
            let active = set.ends_at > self.now;
            let ends_at = set.ends_at;
            Some(ListedSilence { id: id.clone(), mark, edited, active, ends_at })
        });
        Ok(SilencesView { silences: ours.collect(), silent: Vec::new() })
    }

    /// Creates a silence for pitlane. If an active silence already has the same cluster, case and node, it is renewed
    /// instead, as in the real adapter.
    pub(crate) fn set_pitlane_silence(&mut self, silence: &DesiredSilence, end_time: Time) -> Result<(), PortError> {
        self.assert_kill_switch_not_pulled("setting a silence");
        let seen = self.read_silences()?;
        let lease = age_at(end_time, self.now);
        self.panic_if_safety_violated(lease > LEASE_MAX.0, || {
            format!("{} is silenced for {lease:?}: no lease", silence.mark)
        });
        let matchers = silence.matchers();
        let comment = silence.render_comment();
        let mine = seen.active_silences(&silence.mark).map(|silence| silence.id.clone()).next();
        if let Some(mine) = mine.and_then(|id| self.silences.get_mut(&id)) {
            mine.ends_at = end_time;
            self.record_effect(SimActor::Pitlane, "silence_renewed", &silence.mark.node);
            return Ok(());
        }
        self.record_effect(SimActor::Pitlane, "silence_on", &silence.mark.node);
        let by = SimActor::Pitlane;
        let created_by = CREATED_BY.to_owned();
        let id = format!("silence-{}", self.silences.len() + 1);
        self.silences.insert(id, SimSilence { by, created_by, comment, matchers, ends_at: end_time });
        Ok(())
    }

    /// Ends a silence.
    ///
    /// # Errors
    /// No Alertmanager responds, or there is no such silence.
    pub fn end_silence(&mut self, actor: SimActor, id: &str) -> Result<(), PortError> {
        self.assert_actor_obeys_kill_switch(actor, "ending a silence");
        self.fail_if_no_alertmanager_alive()?;
        let set = self.silences.get(id).ok_or_else(|| PortError::Refused("silence not found".to_owned()))?;
        let set_by_human = set.by == SimActor::Human;
        let node = set.silenced_node().to_owned();
        self.panic_if_safety_violated(actor == SimActor::Pitlane && set_by_human, || {
            format!("the silence {id} of a human is ended")
        });
        self.record_effect(actor, "silence_off", node);
        let now = self.now;
        if let Some(set) = self.silences.get_mut(id) {
            set.ends_at = set.ends_at.min(now);
        }
        Ok(())
    }

    /// A person edits a silence's matchers. Alertmanager then ends it and creates a new one with the same comment.
    pub fn human_changes_silence(&mut self, id: &str, alertname: &str) -> Result<(), PortError> {
        let mut changed =
            self.silences.get(id).cloned().ok_or_else(|| PortError::Refused("silence not found".to_owned()))?;
        self.end_silence(SimActor::Human, id)?;
        changed.by = SimActor::Human;
        changed.matchers.retain(|matcher| matcher.name != "alertname");
        changed.matchers.push(silence_matcher("alertname", alertname, false));
        self.silences.insert(format!("silence-{}", self.silences.len() + 1), changed);
        Ok(())
    }

    /// A person creates a silence for `node` that belongs to no case.
    pub fn human_adds_silence(&mut self, node: &str, ends_at: Time) {
        let set = SimSilence {
            by: SimActor::Human,
            created_by: "alice".to_owned(),
            comment: format!("I am working on {node}"),
            matchers: vec![silence_matcher("alertname", ".+", true), silence_matcher("node", node, false)],
            ends_at,
        };
        self.silences.insert(format!("silence-{}", self.silences.len() + 1), set);
    }

    /// Returns the merged result of polling all Alertmanagers.
    ///
    /// # Errors
    /// None of them responds.
    pub(crate) fn poll_alarms(&self) -> Result<AlarmsView, PortError> {
        let mut union: BTreeMap<EpisodeKey, ListedAlert> = BTreeMap::new();
        let living = self.alertmanagers.iter().filter(|member| !member.dead);
        for (episode, suppressed) in living.flat_map(|member| member.listed.values()) {
            // Prometheus resends firing alerts, so `updated_at` is always recent.
            let mut silences = self.silences.values().filter(|set| set.ends_at > self.now);
            let suppressed = *suppressed || silences.any(|set| set.matches_labels(&episode.labels));
            let listed = ListedAlert { episode: episode.clone(), updated_at: self.now, suppressed };
            let known = union.entry(episode.key()).or_insert(listed);
            known.suppressed &= suppressed;
        }
        let dead = self.alertmanagers.iter().enumerate().filter(|(_, member)| member.dead);
        let silent: Vec<String> = dead.map(|(n, _)| format!("alertmanager {}: no connection", n + 1)).collect();
        if silent.len() == self.alertmanagers.len() {
            return Err(PortError::Unreachable(silent.join("; ")));
        }
        let listed = union.into_values().collect();
        Ok(AlarmsView { whole: silent.is_empty(), silent, listed, ..AlarmsView::default() })
    }
}

fn silence_matcher(name: &str, value: &str, is_regex: bool) -> SilenceMatcher {
    SilenceMatcher { name: name.to_owned(), value: value.to_owned(), is_regex, is_equal: true }
}
