//! Plays the script events that concern pitlane itself: alarms, requests, crashes, and reads of its pages.

use std::sync::atomic::Ordering;
use std::time::Duration;

use pitlane::model::case::{Case, Phase};
use pitlane::model::fault::FaultKey;
use pitlane::model::ids::{CaseId, NodeName, Person, PlanHash, RequestId};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::rules::{AttemptLimit, Rules};
use pitlane::model::time::{Period, age_at, time_after};
use pitlane::ports::Clock as _;
use pitlane::sim::world::SimSensorState;
use pitlane::sim::world::sensor::alert_episode;

use crate::stories::external_events::apply_external_event;
use crate::stories::harness::StoryRunner;
use crate::stories::script::{EventTime, ScriptEvent};
use crate::stories::setup::{parse_mode, parse_number};

impl StoryRunner {
    /// Plays all events that are due, in the script's order.
    pub async fn play_due_events(&mut self) -> Result<(), String> {
        let now = self.now();
        let (due, later): (Vec<ScriptEvent>, Vec<ScriptEvent>) = self
            .events
            .drain(..)
            .collect::<Vec<_>>()
            .into_iter()
            .partition(|e| self.due_time(e).is_some_and(|at| at <= now));
        self.events = later;
        for event in due {
            let words: Vec<&str> = event.words.iter().map(String::as_str).collect();
            self.play_event(&words).await.map_err(|why| format!("{}: {why}", event.words.join(" ")))?;
        }
        Ok(())
    }

    async fn play_event(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["alarm", node, part] => self.raise_alarm(node, part, SimSensorState::Bad).await,
            // A second alert rule reports the same part, with severity critical.
            ["alarm", node, part, "critical"] => {
                let reported = self.start_firing(node, part, SimSensorState::Bad);
                let labels = reported.labels.with_label("severity", "critical");
                let mut reported = pitlane::model::alert::AlertEpisode { labels, ..reported };
                reported.fingerprint.0.push_str("-critical");
                self.ports.lock_cluster().fire_alert(&reported, false);
                self.ingest_episode(reported).await
            }
            // Another exporter reports the same part, with this domain in its `instance` label.
            ["alarm", node, part, "from", domain] => {
                let mut reported = self.start_firing(node, part, SimSensorState::Bad);
                reported.labels = reported.labels.with_label("instance", &format!("{node}.{domain}:9100"));
                reported.fingerprint.0.push_str(domain);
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
                self.ingest_episode(pitlane::model::alert::AlertEpisode { received_at: self.now(), ..reported }).await
            }
            // The alert resolves because the sensor can no longer be read, not because the part was repaired.
            ["resolves", node, part, "unseen"] => self.clear_alarm(node, part, Some(SimSensorState::NoSamples)).await,
            ["flaps", node, part, "times", times, "every", every] => {
                let every = parse_number(every)?;
                for n in 0..parse_number(times)? {
                    let at = time_after(self.now(), Duration::from_secs(n * every));
                    let key = self.fault_key(node, part);
                    let reported = alert_episode(&key, at, Some(time_after(at, Duration::from_secs(every / 2))));
                    let reported = pitlane::model::alert::AlertEpisode { received_at: self.now(), ..reported };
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
            ["ask", rest @ ..] => self.submit_request(rest).await,
            ["check", node] => self.remark_check_result(node).await,
            ["types", line] => self.type_command(line).await,
            ["customers", rest @ ..] => self.play_customer_event(rest).await,
            ["recovery", rest @ ..] => self.play_recovery_event(rest).await,
            ["round", rest @ ..] => self.play_round_event(rest).await,
            ["system", which, rest @ ..] => {
                crate::stories::rounds::apply_system_command(&mut self.ports.lock_cluster(), which, rest)
            }
            ["approver", "looks"] => self.approve_pending_plans().await,
            ["mode", mode] => {
                self.rules.mode = parse_mode(mode)?;
                self.restart_process();
                Ok(())
            }
            // Reload the configuration with a different calendar.
            ["hours", words @ ..] => {
                crate::stories::calendar_commands::apply_calendar_command(words, &mut self.rules)
                    .ok_or("no such calendar")??;
                self.restart_process();
                Ok(())
            }
            ["silences", "off"] => {
                self.rules.silences = None;
                self.restart_process();
                Ok(())
            }
            // The process crashes and is restarted only after this many seconds.
            ["pitlane", "dies", "for", secs] => {
                self.dead_until = time_after(self.now(), Duration::from_secs(parse_number(secs)?));
                self.restart_process();
                Ok(())
            }
            // The machine is suspended: the same process resumes afterwards, and its monotonic clock has not advanced.
            ["pitlane", "sleeps", "for", secs] => {
                self.dead_until = time_after(self.now(), Duration::from_secs(parse_number(secs)?));
                self.ports.lock_cluster().machine_suspended += parse_number(secs)?;
                Ok(())
            }
            ["page", node] => self.remark_power_off_status(node),
            ["status"] => self.remark_case_waits().await,
            ["verdict", node] => self.remark_verdict(node),
            // No drain may start: no node may be out, the daily budget is used up, and the circuit breaker is tripped.
            ["budgets", "exhausted"] => {
                exhaust_budgets(&mut self.rules);
                self.restart_process();
                Ok(())
            }
            // Report the result of backing up pitlane's own store, as the backup task would.
            ["store-backup", how @ ("fails" | "works")] => {
                let why = "backups: 3 MiB are free and a copy wants 65 MiB, so none was begun".to_owned();
                let fails = pitlane::model::observed::StoreBackupFailure { since: self.now(), why };
                self.reconciler.set_backup_failure((*how == "fails").then_some(fails));
                Ok(())
            }
            ["report", case] => self.remark_report(CaseId(parse_number(case)?)).await,
            ["time-box"] => self.remark_time_boxes(),
            ["estate", what @ ..] => {
                let what: Vec<String> = what.iter().map(|word| (*word).to_owned()).collect();
                crate::stories::infrastructure_commands::apply_infrastructure_command(
                    &mut self.ports.lock_cluster(),
                    &what,
                )
            }
            ["cards", node] => self.remark_cards(node),
            ["restart"] => {
                self.restart_process();
                Ok(())
            }
            ["kill-file", "appears"] => {
                let path = std::env::current_exe().map_err(|e| e.to_string())?;
                self.kill_file = Some(path);
                self.ports.lock_cluster().kill_switch = true;
                self.restart_process();
                Ok(())
            }
            ["kill-file", "goes"] => {
                self.kill_file = None;
                self.ports.lock_cluster().kill_switch = false;
                self.restart_process();
                Ok(())
            }
            ["technician", "opens", node] => self.open_machine_when_safe(node),
            ["technician", "pulls", osd, "of", node] => self.pull_disk_when_safe(osd, node),
            ["pull-page", node] => self.remark_disk_pull_status(node),
            ["work-order"] => self.remark_work_order(),
            _ => {
                let mut world = self.ports.lock_cluster();
                apply_external_event(&mut world, words)
            }
        }
    }

    /// The fault key for a part such as `FAN3` or `disk:sdb`. A fan takes the alarm class that the story gave to the
    /// policy `fan`.
    fn fault_key(&self, node: &str, word: &str) -> FaultKey {
        let key = pitlane::sim::world::sensor::parse_part_fault(node, word);
        let class = self.rules.find_policy(&"fan".into()).map_or("fan", |policy| policy.class.as_str());
        if key.class == "fan" { FaultKey { class: class.to_owned(), ..key } } else { key }
    }

    async fn ingest_episode(&self, reported: pitlane::model::alert::AlertEpisode) -> Result<(), String> {
        self.store.ingest_alerts(vec![reported]).await.map(|_| ()).map_err(|t| t.to_string())
    }

    async fn raise_alarm(&mut self, node: &str, part: &str, sensor: SimSensorState) -> Result<(), String> {
        let reported = self.start_firing(node, part, sensor);
        self.ports.lock_cluster().fire_alert(&reported, false);
        self.ingest_episode(reported).await
    }

    pub fn start_firing(
        &mut self,
        node: &str,
        part: &str,
        sensor: SimSensorState,
    ) -> pitlane::model::alert::AlertEpisode {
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

    /// Adds to the history whether the node's page shows it as safe to power off.
    fn remark_power_off_status(&mut self, node: &str) -> Result<(), String> {
        let says = match self.power_off_status(node)? {
            Ok(()) => "safe to power off".to_owned(),
            Err(why) => format!("not safe to power off: {why}"),
        };
        self.remarks.push((self.now(), format!("(the page of {node}: {says})")));
        Ok(())
    }

    fn power_off_status(&self, node: &str) -> Result<Result<(), String>, String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let node = NodeName::from(node);
        let case = snapshot.state.cases.iter().find(|case| case.node == node).ok_or("no case for that node")?;
        Ok(snapshot.check_safe_to_power_off(case.id, self.ports.now()).map(|_| ()))
    }

    /// Adds each open case's wait reason and remedy to the history.
    async fn remark_case_waits(&mut self) -> Result<(), String> {
        let now = self.now();
        for case in self.store.list_cases(100).await.map_err(|t| t.to_string())?.iter().filter(|c| c.is_open()) {
            if let Some(wait) = &case.wait {
                self.remarks.push((now, format!("(status of case {}: {wait}; to do: {})", case.id, wait.remedy())));
            }
        }
        Ok(())
    }

    /// Adds each check of the node's latest verdict to the history.
    fn remark_verdict(&mut self, node: &str) -> Result<(), String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let verdict = snapshot.display.verdicts.get(&NodeName::from(node)).ok_or("no verdict is shown")?;
        let now = self.now();
        self.remarks.extend(
            verdict
                .checks
                .iter()
                .map(|check| (now, format!("(verdict: {} {}: {})", check.name, check.answer, check.reading))),
        );
        Ok(())
    }

    /// Adds the backup, replication and restore state of each guest of the node to the history.
    fn remark_cards(&mut self, node: &str) -> Result<(), String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let verdict = snapshot.display.verdicts.get(&NodeName::from(node)).ok_or("no verdict is shown")?;
        let now = self.now();
        self.remarks.extend(verdict.cards.iter().map(|card| {
            let (guest, backup, copies) = (card.guest, &card.backup, card.describe_replication());
            (now, format!("(card of {guest}: backup {backup}; replication {copies}; restore {})", card.restore))
        }));
        Ok(())
    }

    /// The technician opens the machine only if its page says that this is safe. Otherwise the event is retried every
    /// ten seconds, for up to ten minutes.
    fn open_machine_when_safe(&mut self, node: &str) -> Result<(), String> {
        match self.power_off_status(node)? {
            Ok(()) => self.ports.lock_cluster().technician_opens_node(&node.into()),
            Err(why) if self.technician_retries == 0 => return Err(format!("not shown as safe: {why}")),
            Err(_) => {
                self.technician_retries -= 1;
                let when = EventTime::At(age_at(self.now(), self.began) + Duration::from_secs(10));
                let words = ["technician", "opens", node].map(str::to_owned).to_vec();
                self.events.push(ScriptEvent { when, words });
            }
        }
        Ok(())
    }

    /// Approves any plan that awaits approval, and repeats every ten seconds until the node is handed over.
    async fn approve_pending_plans(&mut self) -> Result<(), String> {
        let open = self.newest_open_case().await?;
        match open.as_ref().map(|case| &case.phase) {
            Some(Phase::Preparing { shown: Some(_), approval: None, .. }) => self.submit_request(&["approve"]).await?,
            Some(Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::GivingBack { .. }) => {
                return Ok(());
            }
            _ => {}
        }
        let when = EventTime::At(age_at(self.now(), self.began) + Duration::from_secs(10));
        self.events.push(ScriptEvent { when, words: ["approver", "looks"].map(str::to_owned).to_vec() });
        Ok(())
    }

    /// The technician pulls a disk of a running node only if its page says that this is safe, and otherwise retries in
    /// ten seconds.
    fn pull_disk_when_safe(&mut self, osd: &str, node: &str) -> Result<(), String> {
        match self.disk_pull_status(node)? {
            Ok(()) => {
                let id = pitlane::model::ids::OsdId(parse_number(osd)? as u32);
                self.ports.lock_cluster().technician_pulls_disk(id);
            }
            Err(why) if self.technician_retries == 0 => return Err(format!("not to be taken out: {why}")),
            Err(_) => {
                self.technician_retries -= 1;
                let when = EventTime::At(age_at(self.now(), self.began) + Duration::from_secs(10));
                let words = ["technician", "pulls", osd, "of", node].map(str::to_owned).to_vec();
                self.events.push(ScriptEvent { when, words });
            }
        }
        Ok(())
    }

    fn disk_pull_status(&self, node: &str) -> Result<Result<(), String>, String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let node = NodeName::from(node);
        let case = snapshot.state.cases.iter().find(|case| case.node == node).ok_or("no case for that node")?;
        Ok(snapshot
            .check_safe_to_pull(case.id, self.ports.now())
            .unwrap_or(Err("no disk is served".to_owned()))
            .map(|_| ()))
    }

    fn remark_disk_pull_status(&mut self, node: &str) -> Result<(), String> {
        let says = match self.disk_pull_status(node)? {
            Ok(()) => "the disk may be taken out".to_owned(),
            Err(why) => format!("do not take the disk out: {why}"),
        };
        self.remarks.push((self.now(), format!("(the page of {node}: {says})")));
        Ok(())
    }

    /// Adds the case's report to the history, without the section that repeats the journal.
    async fn remark_report(&mut self, id: CaseId) -> Result<(), String> {
        let now = self.now();
        let case = self.find_case(id).await?.ok_or("no such case")?;
        let entries = self.store.read_journal(Some(id), 0, 10_000).await.map_err(|t| t.to_string())?;
        let entries: Vec<_> = entries.into_iter().map(|(_, entry)| entry).collect();
        let report = pitlane::model::report::CaseReport::from_journal(id, case.node, &entries, now).to_string();
        let head = report.split("## What happened").next().unwrap_or_default();
        let lines = head.lines().filter(|line| !line.is_empty());
        // Number the lines, because remarks with the same time are sorted alphabetically.
        let line = |(n, line): (usize, &str)| (now, format!("(report {n:02}: {line})"));
        self.remarks.extend(lines.enumerate().map(line));
        Ok(())
    }

    /// Adds each open case's time box, as of the last turn, to the history.
    fn remark_time_boxes(&mut self) -> Result<(), String> {
        let now = self.now();
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let boxes = &snapshot.display.time_boxes;
        self.remarks
            .extend(boxes.iter().map(|(case, reported)| (now, format!("(time box of case {case}: {reported})"))));
        Ok(())
    }

    /// Adds the text of the newest work order to the history.
    fn remark_work_order(&mut self) -> Result<(), String> {
        let now = self.now();
        let world = self.ports.lock_cluster();
        let order = world.board.orders.values().next_back().ok_or("no work order was written")?;
        let text: Vec<&str> = std::iter::once(order.asked.title.as_str())
            .chain(order.asked.body.lines())
            .chain(order.comments.iter().map(String::as_str))
            .filter(|line| !line.is_empty())
            .collect();
        let text = format!("(the work order says: {})", text.join(" | "));
        drop(world);
        self.remarks.push((now, text));
        Ok(())
    }

    async fn submit_request(&mut self, words: &[&str]) -> Result<(), String> {
        let (person, words) = match words {
            ["by", name, rest @ ..] => (Some(*name), rest),
            rest => (None, rest),
        };
        let (open, words) = match words {
            ["case", id, rest @ ..] => (self.find_case(CaseId(parse_number(id)?)).await?, rest),
            rest => (self.newest_open_case().await?, rest),
        };
        let case = || open.as_ref().map(|case| case.id).unwrap_or(CaseId(0));
        let kind = match words {
            ["drain", node] => RequestKind::Drain { node: (*node).into(), reason: "new firmware".into(), yes: false },
            ["drain", node, "yes"] => {
                RequestKind::Drain { node: (*node).into(), reason: "new firmware".into(), yes: true }
            }
            ["plan", node, "in", ahead, "for", lasts, yes @ ..] => {
                let span = |text: &str| text.parse::<Period>().map_err(|why| why.to_string());
                let (at, lasts, yes) = (time_after(self.now(), span(ahead)?.0), Some(span(lasts)?), !yes.is_empty());
                RequestKind::Schedule { node: (*node).into(), reason: "new firmware".into(), yes, at, lasts }
            }
            [how @ ("proceed" | "emergency"), reason] => {
                RequestKind::Proceed { case: case(), reason: (*reason).to_owned(), emergency: *how == "emergency" }
            }
            ["approve"] => RequestKind::Approve { case: case(), hash: pending_plan_hash(open.as_ref())? },
            ["approve", hash] => RequestKind::Approve { case: case(), hash: PlanHash((*hash).to_owned()) },
            ["abort", reason] => RequestKind::Abort { case: case(), reason: (*reason).to_owned() },
            ["done"] => RequestKind::Done { case: case(), note: String::new(), hands_off: false },
            ["done", note] => RequestKind::Done { case: case(), note: (*note).to_owned(), hands_off: false },
            ["hands-off"] => RequestKind::Done { case: case(), note: String::new(), hands_off: true },
            ["note", text] => RequestKind::Note { case: case(), text: (*text).to_owned(), call: false },
            ["retire", reason] => RequestKind::Retire { case: case(), reason: (*reason).to_owned() },
            ["accept", part, reason] => {
                RequestKind::Accept { case: case(), part: (*part).to_owned(), reason: (*reason).to_owned() }
            }
            ["heal"] => RequestKind::Heal { case: case() },
            ["retry"] => RequestKind::Retry { case: case(), guest: None },
            ["retry", guest] => RequestKind::Retry {
                case: case(),
                guest: Some(pitlane::model::ids::GuestId(parse_number(guest)? as u32)),
            },
            ["pause", reason] => RequestKind::Pause { reason: (*reason).to_owned() },
            ["resume"] => RequestKind::Resume,
            _ => return Err("nobody can ask that".to_owned()),
        };
        let technician = matches!(kind, RequestKind::Done { .. });
        let by = Person::from(person.unwrap_or(if technician { "technician" } else { "operator" }));
        self.request_count += 1;
        let request = OperatorRequest {
            id: RequestId(format!("ask-{}", self.request_count)),
            by,
            at: self.ports.now(),
            ask: kind,
        };
        match &request.ask {
            RequestKind::Pause { .. } => self.ports.lock_cluster().kill_switch = true,
            RequestKind::Resume => self.ports.lock_cluster().kill_switch = false,
            _ => {}
        }
        self.store.submit_request(&request).await.map_err(|t| t.to_string())
    }

    async fn find_case(&self, id: CaseId) -> Result<Option<Case>, String> {
        let cases = self.store.list_cases(100).await.map_err(|t| t.to_string())?;
        Ok(cases.into_iter().find(|case| case.id == id))
    }

    async fn newest_open_case(&self) -> Result<Option<Case>, String> {
        let cases = self.store.list_cases(100).await.map_err(|t| t.to_string())?;
        Ok(cases.into_iter().filter(Case::is_open).max_by_key(|case| case.id))
    }
}

/// Sets all budgets to zero, so that no drain may start.
pub fn exhaust_budgets(rules: &mut Rules) {
    let budgets = &mut rules.budgets;
    (budgets.nodes_out_max, budgets.drains_per_day_max, budgets.nodes_alarming_max) = (0, 0, 0);
    budgets.attempts_per_node = Some(AttemptLimit { max: 0, within: Period::hours(24) });
}

fn pending_plan_hash(case: Option<&Case>) -> Result<PlanHash, String> {
    match case.map(|case| &case.phase) {
        Some(Phase::Preparing { shown: Some(hash), .. }) => Ok(hash.clone()),
        _ => Err("no plan is shown".to_owned()),
    }
}
