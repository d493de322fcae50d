//! Script events about alarms and sensors.

use std::sync::atomic::Ordering;
use std::time::Duration;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::fault::FaultKey;
use pitlane_model::time::time_after;
use pitlane_sim::world::SimSensorState;
use pitlane_sim::world::sensor::alert_episode;

use crate::external_events::apply_external_event;
use crate::harness::StoryRunner;
use crate::setup::parse_number;

impl StoryRunner {
    pub(super) async fn play_alarm_event(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["alarm", node, part] => self.raise_alarm(node, part, SimSensorState::Bad).await,
            // A second alert rule reports the same part, with severity critical.
            ["alarm", node, part, "critical"] => {
                let reported = self.start_firing(node, part, SimSensorState::Bad);
                let reported = with_critical_severity(reported);
                self.ports.lock_cluster().fire_alert(&reported, false);
                self.ingest_episode(reported).await
            }
            // Another exporter reports the same part, with this domain in its `instance` label.
            ["alarm", node, part, "from", domain] => {
                let mut reported = self.start_firing(node, part, SimSensorState::Bad);
                reported.labels = reported.labels.with_label("instance", &format!("{node}.{domain}:9100"));
                reported.fingerprint = format!("{}{domain}", reported.fingerprint).into();
                self.ports.lock_cluster().fire_alert(&reported, false);
                self.ingest_episode(reported).await
            }
            // The alert fires but no webhook is sent, because it is silenced or cut off by `max_alerts`.
            ["alarm", node, part, how @ ("silenced" | "left-out")] => {
                let reported = self.start_firing(node, part, SimSensorState::Bad);
                self.ports.lock_cluster().fire_alert(&reported, *how == "silenced");
                self.alerts_missed.store(*how == "left-out", Ordering::SeqCst);
                Ok(())
            }
            ["clears", node, part] => self.clear_alarm(node, part, Some(SimSensorState::Good)).await,
            ["clears", node, part, "critical"] => {
                let key = self.fault_key(node, part);
                let began = self.firing.remove(&key).ok_or("that alarm does not fire")?;
                let reported = with_critical_severity(alert_episode(&key, began, Some(self.now())));
                self.ports.lock_cluster().set_sensor(&key, SimSensorState::Good);
                self.ports.lock_cluster().resolve_alert(&reported.key());
                self.ingest_episode(reported).await
            }
            // The alert ends without a "resolved" webhook, as after a restart of Alertmanager.
            ["clears", node, part, "swallowed"] => {
                let key = self.fault_key(node, part);
                let began = self.firing.remove(&key).ok_or("that alarm does not fire")?;
                let mut world = self.ports.lock_cluster();
                world.set_sensor(&key, SimSensorState::Good);
                world.resolve_alert(&alert_episode(&key, began, None).key());
                Ok(())
            }
            // Prometheus resends a firing alert, so that a restarted Alertmanager lists it again.
            ["repeated", node, part] => {
                let key = self.fault_key(node, part);
                let began = *self.firing.get(&key).ok_or("that alarm does not fire")?;
                self.ports.lock_cluster().fire_alert(&alert_episode(&key, began, None), false);
                Ok(())
            }
            // A "firing" webhook arrives late, after the alert has resolved.
            ["stale", node, part] => {
                let key = self.fault_key(node, part);
                let began = *self.last_fired.get(&key).ok_or("that alarm never fired")?;
                let reported = alert_episode(&key, began, None);
                self.ingest_episode(AlertEpisode { received_at: self.now(), ..reported }).await
            }
            // The alert resolves because the sensor can no longer be read, not because the part was repaired.
            ["resolves", node, part, "unseen"] => self.clear_alarm(node, part, Some(SimSensorState::NoSamples)).await,
            ["flaps", node, part, "times", times, "every", every] => {
                let every = parse_number(every)?;
                for n in 0..parse_number(times)? {
                    let at = time_after(self.now(), Duration::from_secs(n * every));
                    let key = self.fault_key(node, part);
                    let reported = alert_episode(&key, at, Some(time_after(at, Duration::from_secs(every / 2))));
                    let reported = AlertEpisode { received_at: self.now(), ..reported };
                    self.ingest_episode(reported).await?;
                    self.ports.lock_cluster().set_sensor(&key, SimSensorState::Bad);
                }
                Ok(())
            }
            ["sensor", node, part, to] => {
                let to = match *to {
                    "good" => SimSensorState::Good,
                    "bad" => SimSensorState::Bad,
                    "blind" => SimSensorState::NoSamples,
                    _ => return Err("good, bad or blind".to_owned()),
                };
                let key = self.fault_key(node, part);
                self.ports.lock_cluster().set_sensor(&key, to);
                Ok(())
            }
            _ => apply_external_event(&mut self.ports.lock_cluster(), words),
        }
    }

    /// The fault key for a part such as `FAN3` or `disk:sdb`. A fan takes the alarm class that the story gave to the
    /// policy `fan`.
    fn fault_key(&self, node: &str, word: &str) -> FaultKey {
        let key = pitlane_sim::world::sensor::parse_part_fault(node, word);
        let class = self.rules.find_policy(&"fan".into()).map_or("fan", |policy| policy.class.as_str());
        if key.class == "fan" { FaultKey { class: class.to_owned(), ..key } } else { key }
    }

    async fn ingest_episode(&self, reported: AlertEpisode) -> Result<(), String> {
        self.store.ingest_alerts(vec![reported]).await.map(|_| ()).map_err(|t| t.to_string())
    }

    async fn raise_alarm(&mut self, node: &str, part: &str, sensor: SimSensorState) -> Result<(), String> {
        let reported = self.start_firing(node, part, sensor);
        self.ports.lock_cluster().fire_alert(&reported, false);
        self.ingest_episode(reported).await
    }

    pub fn start_firing(&mut self, node: &str, part: &str, sensor: SimSensorState) -> AlertEpisode {
        let key = self.fault_key(node, part);
        let now = self.now();
        self.firing.insert(key.clone(), now);
        self.last_fired.insert(key.clone(), now);
        self.ports.lock_cluster().set_sensor(&key, sensor);
        alert_episode(&key, now, None)
    }

    async fn clear_alarm(&mut self, node: &str, part: &str, sensor: Option<SimSensorState>) -> Result<(), String> {
        let key = self.fault_key(node, part);
        let began = self.firing.remove(&key).ok_or("that alarm does not fire")?;
        if let Some(sensor) = sensor {
            self.ports.lock_cluster().set_sensor(&key, sensor);
        }
        let reported = alert_episode(&key, began, Some(self.now()));
        self.ports.lock_cluster().resolve_alert(&reported.key());
        self.ingest_episode(reported).await
    }
}

fn with_critical_severity(episode: AlertEpisode) -> AlertEpisode {
    let labels = episode.labels.with_label("severity", "critical");
    let fingerprint = format!("{}-critical", episode.fingerprint).into();
    AlertEpisode { labels, fingerprint, ..episode }
}
