//! The demo's simulated actors: a flapping alert, a technician who cleans the fans, and an operator if a plan needs one.
//!
//! They use only what a person could see: the web pages and the machine. Their next action follows from the current
//! state, so a killed demo resumes where it stopped.

use anyhow::{Context, ensure};
use http::Method;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::observed::{PartKey, PartKind};
use pitlane_model::report::CaseReport;
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_net::http::{HttpClient, HttpClientSettings};
use pitlane_net::tls::TlsTrust;
use pitlane_readers::FromJson;
use pitlane_sim::world::SimSensorState;
use pitlane_sim::world::sensor::fan_fault;
use pitlane_sim::{SimCluster, SimulatedPorts};
use serde_json::json;

use super::files::{ALERTS_TOKEN, OPERATOR_TOKEN, TECHNICIAN_TOKEN};
use super::mishaps::FailingRepair;
use super::narration::DemoNarrator;
use super::scene::FAULTY_NODE;

/// How long the technician takes to walk to the machine. `CLEAN_SECS` is the time to clean two fans.
const WALK_SECS: u64 = 600;
const CLEAN_SECS: u64 = 1200;
/// How far simulated time jumps per turn during the soak, when nothing happens.
const SOAK_SKIP_SECS: u64 = 10;
/// How long the technician waits after switching the machine on: a minute for the boot, and some time to watch the
/// display.
const BOOT_SECS: u64 = 150;

pub(crate) struct DemoActors {
    http: HttpClient,
    url: String,
    pub(super) failing_repair: FailingRepair,
}

impl DemoActors {
    pub(crate) fn new(url: String) -> anyhow::Result<Self> {
        // Plain HTTP on loopback needs no certificates, and a machine may have none.
        let settings = HttpClientSettings { trust: TlsTrust::Authorities(Vec::new()), ..HttpClientSettings::default() };
        Ok(Self { http: HttpClient::new(settings)?, url, failing_repair: FailingRepair::default() })
    }

    /// Takes the operator's steps for disks. Replaces the broken parts of each node whose work a user has reported as
    /// done, and resolves their alerts.
    pub(crate) async fn replace_parts_reported_as_done(
        &self,
        ports: &SimulatedPorts,
        snapshot: &TurnSnapshot,
    ) -> anyhow::Result<()> {
        let is_done =
            |case: &&Case| matches!(case.phase, Phase::HandedOver { claim: Some(_), .. } | Phase::Proving { .. });
        for case in snapshot.state.cases.iter().filter(|case| !is_done(case)) {
            // The simulated node has no shell, so the demo runs the printed commands. It may see a step once more.
            drop(ports.lock_cluster().operator_follows_disk_step(case));
        }
        for case in snapshot.state.cases.iter().filter(is_done) {
            for (fault, starts_at) in firing_faults_with_start_times(snapshot, &case.node) {
                // A part without a simulated sensor is one whose alert the user sends and resolves.
                let sensor = ports.lock_cluster().sensors.get(&fault).copied();
                if sensor == Some(SimSensorState::Bad) {
                    if self.failing_repair.claims_attempt_of(case) {
                        continue;
                    }
                    ports.lock_cluster().people_finish_disk_replacement(case);
                }
                if sensor.is_some() {
                    set_part_broken(&mut ports.lock_cluster(), &fault, false);
                    let now = ports.lock_cluster().now;
                    self.send_alert(&fault, starts_at, Some(now)).await?;
                }
            }
        }
        Ok(())
    }

    /// Performs the actors' next action. Returns how many simulated seconds may be skipped, if nothing will happen for
    /// a while.
    pub(crate) async fn act_and_return_skippable_secs(
        &self,
        case: Option<&Case>,
        ports: &SimulatedPorts,
        snapshot: &TurnSnapshot,
        narrator: &mut DemoNarrator,
    ) -> anyhow::Result<Option<u64>> {
        let Some(case) = case else {
            self.simulate_flapping_fan(ports, narrator).await?;
            return Ok(None);
        };
        let now = ports.lock_cluster().now;
        match &case.phase {
            Phase::Preparing { shown: Some(hash), approval: None, .. } if case.needs_approval() => {
                narrator.print_actor_event("The operator reads the plan and approves it.");
                self.submit_request(OPERATOR_TOKEN, json!({"ask": "approve", "case": case.id, "hash": hash})).await?;
                Ok(None)
            }
            Phase::Draining { .. } if case.faults.len() < 2 && count_evacuated_guests(case) > 3 => {
                narrator.print_actor_event("An alert fires for a second fan of the same node.");
                self.send_fan_alert(ports, "FAN4", now, None).await?;
                Ok(None)
            }
            Phase::HandedOver { claim: None, since, .. } => {
                self.play_technician_returning_skippable_secs(case, *since, ports, snapshot, narrator).await
            }
            Phase::Proving { soaking_since: Some(_), .. } => Ok(Some(SOAK_SKIP_SECS)),
            _ => Ok(None),
        }
    }

    /// Sends three fan alerts from the last five minutes, each already resolved.
    async fn simulate_flapping_fan(&self, ports: &SimulatedPorts, narrator: &mut DemoNarrator) -> anyhow::Result<()> {
        narrator.print_actor_event("A fan of pve2 fails intermittently: its alert fires three times in five minutes.");
        let now = ports.lock_cluster().now;
        for minutes in [5_u64, 3, 1] {
            let starts = seconds_before(now, minutes * 60);
            self.send_fan_alert(ports, "FAN3", starts, Some(seconds_before(now, minutes * 60 - 20))).await?;
        }
        Ok(())
    }

    /// Performs the technician's next step: walk to the machine, check that it may be powered off, clean the fans,
    /// power it on, report done.
    async fn play_technician_returning_skippable_secs(
        &self,
        case: &Case,
        handed_over_at: Time,
        ports: &SimulatedPorts,
        snapshot: &TurnSnapshot,
        narrator: &mut DemoNarrator,
    ) -> anyhow::Result<Option<u64>> {
        let node = NodeName::from(FAULTY_NODE);
        let now = ports.lock_cluster().now;
        let stage = RepairStage::from_cluster(&ports.lock_cluster(), &node);
        match stage {
            RepairStage::Faulty if age_at(now, handed_over_at).as_secs() < WALK_SECS => Ok(Some(60)),
            RepairStage::Faulty => match snapshot.power_off_clearance_time_or_refusal(case.id, now) {
                Ok(_) => {
                    narrator.print_actor_event(
                        "The job sheet says that the server is safe to power off. The technician opens it.",
                    );
                    ports.lock_cluster().technician_opens_node(&node);
                    Ok(Some(CLEAN_SECS))
                }
                Err(_) => Ok(None),
            },
            RepairStage::Open => {
                narrator
                    .print_actor_event("Both fans are cleaned. The technician closes the server and switches it on.");
                for part in ["FAN3", "FAN4"] {
                    ports.lock_cluster().set_sensor(&fan_fault(FAULTY_NODE, part), SimSensorState::Good);
                }
                ports.lock_cluster().technician_closes_node(&node);
                Ok(Some(BOOT_SECS))
            }
            RepairStage::Repaired => {
                for (fault, starts) in firing_faults_with_start_times(snapshot, &node) {
                    self.send_alert(&fault, starts, Some(now)).await?;
                }
                narrator.print_actor_event("The technician reports the work as done.");
                let note = "cleaned FAN3 and FAN4, connector of FAN4 reseated";
                self.submit_request(
                    TECHNICIAN_TOKEN,
                    json!({"ask": "done", "case": case.id, "note": note, "hands_off": false}),
                )
                .await?;
                Ok(None)
            }
        }
    }

    /// Sends an alert for a fan of the faulty node, and updates the simulated sensor.
    async fn send_fan_alert(
        &self,
        ports: &SimulatedPorts,
        fan_name: &str,
        starts_at: Time,
        ends_at: Option<Time>,
    ) -> anyhow::Result<()> {
        // Until the repair, a flapping fan is faulty even though its alerts are resolved.
        if ends_at.is_none() || !self.is_repaired(ports) {
            ports.lock_cluster().set_sensor(&fan_fault(FAULTY_NODE, fan_name), SimSensorState::Bad);
        }
        self.send_alert(&fan_fault(FAULTY_NODE, fan_name), starts_at, ends_at).await
    }

    /// Sends a part's alert to the webhook as Alertmanager would.
    pub(crate) async fn send_alert(
        &self,
        fault: &FaultKey,
        starts_at: Time,
        ends_at: Option<Time>,
    ) -> anyhow::Result<()> {
        let name = if fault.class == "disk" { "SmartUnhealthy" } else { "IpmiFanState" };
        let labels = json!({
            "alertname": name, "alarm_class": fault.class, "component": fault.component, "node": fault.node,
            "severity": "warning",
        });
        let status = if ends_at.is_some() { "resolved" } else { "firing" };
        let ends_at = ends_at.map_or_else(|| "0001-01-01T00:00:00Z".to_owned(), |at| at.to_string());
        let body = json!({
            "version": "4", "status": status, "receiver": "pitlane",
            "alerts": [{"status": status, "labels": labels, "annotations": {}, "startsAt": starts_at.to_string(), "endsAt": ends_at}],
        });
        self.post_json("/alerts/alertmanager", ALERTS_TOKEN, &body).await
    }

    fn is_repaired(&self, ports: &SimulatedPorts) -> bool {
        let world = ports.lock_cluster();
        !world.sensors.is_empty() && !world.sensors.values().any(|sensor| *sensor == SimSensorState::Bad)
    }

    pub(crate) async fn read_report(&self, case: CaseId) -> anyhow::Result<CaseReport> {
        let url = format!("{}/api/v1/cases/{case}/report", self.url);
        let request = self.http.build_request(Method::GET, &url).bearer_auth(OPERATOR_TOKEN);
        let answer = self.http.send(request).await.context("asking pitlane")?;
        CaseReport::from_json(answer.body()).context("reading the case's report")
    }

    async fn submit_request(&self, token: &str, request: serde_json::Value) -> anyhow::Result<()> {
        self.post_json("/api/v1/requests", token, &request).await
    }

    async fn post_json(&self, path: &str, token: &str, body: &serde_json::Value) -> anyhow::Result<()> {
        let url = format!("{}{path}", self.url);
        let request = self.http.build_request(Method::POST, &url).bearer_auth(token).json(body);
        let answer = self.http.send(request).await.context("asking pitlane")?;
        let status = answer.status();
        let text = String::from_utf8_lossy(answer.body());
        ensure!(status.is_success(), "pitlane answers {status} to {path}: {text}");
        Ok(())
    }
}

/// How far the repair of the machine has progressed.
enum RepairStage {
    Faulty,
    Open,
    Repaired,
}

impl RepairStage {
    fn from_cluster(world: &SimCluster, node: &NodeName) -> Self {
        let open = world.nodes.get(node).is_some_and(|n| n.chassis_open);
        let bad = world.sensors.iter().any(|(key, sensor)| &key.node == node && *sensor == SimSensorState::Bad);
        match (open, bad) {
            (true, _) => Self::Open,
            (false, true) => Self::Faulty,
            (false, false) => Self::Repaired,
        }
    }
}

/// The number of guests that have left the node so far.
fn count_evacuated_guests(case: &Case) -> usize {
    use pitlane_model::owed::GuestLocation;
    case.owed.guests.values().filter(|debt| matches!(debt.at, GuestLocation::Away { .. })).count()
}

fn seconds_before(now: Time, secs: u64) -> Time {
    let span = jiff::SignedDuration::from_secs(i64::try_from(secs).unwrap_or(i64::MAX));
    now.saturating_sub(span).unwrap_or(Time::MIN)
}

/// The fault and start time of each alert of the node that is still firing. The start time is needed to resolve that
/// alert.
fn firing_faults_with_start_times(snapshot: &TurnSnapshot, node: &NodeName) -> Vec<(FaultKey, Time)> {
    // The monitor ends its own alerts.
    let is_delivered_and_firing =
        |e: &&AlertEpisode| e.is_firing() && AlertOrigin::of_labels(&e.labels) == AlertOrigin::Alertmanager;
    let of_node = snapshot.display.faults.iter().filter(|fault| &fault.key.node == node);
    of_node
        .flat_map(|fault| {
            fault.episodes.iter().filter(is_delivered_and_firing).map(|e| (fault.key.clone(), e.starts_at))
        })
        .collect()
}

/// Breaks or repairs a part for its sensor in Prometheus, and a fan also for the BMC.
pub(super) fn set_part_broken(world: &mut SimCluster, fault: &FaultKey, is_broken: bool) {
    world.set_sensor(fault, if is_broken { SimSensorState::Bad } else { SimSensorState::Good });
    if fault.class == "fan" {
        let health = if is_broken { PartHealth::Critical } else { PartHealth::Good };
        world.set_bmc_part_health(&fault.node, &PartKey::new(PartKind::Fan, fault.component.clone()), health);
    }
}
