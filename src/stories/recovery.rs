//! Script commands about recovery. pitlane saves the guests' recovery info only in a story with the line `recovery`.
//!
//! - `recovery [first 105 | serves pbs 105 | promised acme 30m | rate pbs 100 | serial pve2 X]`
//! - `disk 101 gib 8 [unreplicated]`; also `start-order 101 1`, `replica 101 on pve3`, `job off`, `job only pve1` and
//!   `job to nas`.
//! - `data 101 gib 150`: only so much of its disks holds data.
//! - `replica 101 runs mon..fri */5`: the scheduler runs the job, which fails while its target is down.
//! - `job nightly planned sat 02:00`; also `job 101-0 planned */1`: sets a job's schedule, and runs nothing.
//! - `at 1m recovery cards`; also `plan pve2`, `commands pve2`, `proof pve2`, `home pve2`, `notice`, `posts`, `report`
//!   and `verdict pve2`.
//! - `at 1m recovery post-texts`: the posts as customers read them; `day`: what the status page records of this day.
//! - `at 1m recovery begin pve2 [STORAGE]`; also `off pve2 SERIAL`, `done 101`, `failed 101`, `skip 101`, `close pve2`
//!   and `tried 101 10m`.
//! - `at 1m recovery failed 101 "REASON"`
//! - `at 1m recovery failed 101 source VOLUME`
//! - `at 1m recovery choose 101 VOLUME`; also `auto`.
//! - `at 1m recovery copy 101`: copies the guest's commands. `paste 101` runs the copied commands, or else the current
//!   ones.
//! - `at 1m recovery needs pve2`: who has to act on the node, the headline of its outage, and what operators must do.
//! - `at 1m recovery go-home 101`: runs the failback commands that name this guest.
//! - `at 1m storage local-lvm dies on pve2`; also `works`.
//! - `at 1m bmc unread for 30s`: the first reading of each BMC takes that long, as after a restart.

use pitlane_model::api::recovery::{RecoveryPlan, RecoveryQuery, RecoveryView};
use pitlane_model::api::views::OwedView;
use pitlane_model::ids::{CaseId, GuestId, NodeName, RequestId};
use pitlane_model::observed::{HardwarePart, PartKey, PartKind, ReplicationJob};
use pitlane_model::record::RecordFilter;
use pitlane_model::recovery::{RecoveryRequest, VendorEntry};
use pitlane_model::report::CaseReport;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::rules::recovery::{DeclaredRate, RecoveryRules};
use pitlane_model::status_page::{DayObservation, StatusPost};
use pitlane_model::text::words::format_list;
use pitlane_model::time::time_after;
use pitlane_ports::{LiveQueries as _, RecordPort};
use pitlane_sim::SimCluster;
use pitlane_sim::world::{GIB, InjectedFailure, PortCall};

use crate::harness::StoryRunner;
use crate::rounds::parse_period;
use crate::setup::parse_number;

pub(crate) fn parse_guest_id(word: &str) -> Result<GuestId, String> {
    parse_number(word).map(|id| GuestId(id as u32))
}

pub(crate) fn apply_recovery_rule(words: &[&str], rules: &mut RecoveryRules) -> Result<(), String> {
    rules.enabled = true;
    match words {
        [] => {}
        ["first", guest] => rules.first.push(parse_guest_id(guest)?),
        ["accept", guest] => drop(rules.guests_with_accepted_loss.insert(parse_guest_id(guest)?)),
        ["serves", storage, guest] => drop(rules.served_by.insert((*storage).into(), parse_guest_id(guest)?)),
        ["promised", customer, within] => drop(rules.promised.insert((*customer).into(), parse_period(within)?)),
        ["rate", from, mib] => {
            rules.rates.push(DeclaredRate { from: (*from).into(), to: None, rate: parse_number(mib)? << 20 })
        }
        ["serial", node, serial] => rules.machines.0.entry((*node).into()).or_default().serial = Some((*serial).into()),
        ["power", node, serial] => {
            rules.power_nodes.insert((*node).into());
            return apply_recovery_rule(&["serial", node, serial], rules);
        }
        ["trial-every", every] => rules.trial_every = parse_period(every)?,
        _ => return Err("no such rule of recovery".to_owned()),
    }
    Ok(())
}

/// Applies a command that changes the simulated cluster, in the setup or as an event.
pub(crate) fn apply_recovery_command(world: &mut SimCluster, words: &[&str]) -> Result<(), String> {
    match words {
        ["disk", guest, "gib", gib, rest @ ..] => {
            let row = world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?;
            let volume = format!("local-lvm:vm-{guest}-disk-{}", row.local_disks.len());
            row.unreplicated.extend((rest == ["unreplicated"]).then(|| volume.clone()));
            row.local_disks.insert(volume, parse_number(gib)? * GIB);
        }
        ["data", guest, "gib", gib] => {
            world.backups.thin_data_bytes.insert(parse_guest_id(guest)?, parse_number(gib)? * GIB);
        }
        ["start-order", guest, order] => {
            world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?.start_order =
                Some(parse_number(order)? as u32)
        }
        ["replica", guest, "on", node] | ["second-replica", guest, "on", node] => {
            let job = format!("{guest}-{}", u8::from(words[0] == "second-replica"));
            let target = Some((*node).into());
            world.backups.jobs.retain(|old| old.job != job);
            world.backups.punctual.insert(job.clone());
            world.backups.jobs.push(ReplicationJob {
                job,
                guest: parse_guest_id(guest)?,
                target,
                disabled: false,
                synced: Some(world.now),
                failed: 0,
                error: None,
                interval: None,
                runs: Default::default(),
            });
        }
        ["replica", guest, "runs", event @ ..] => world.schedule_replication(&format!("{guest}-0"), &event.join(" ")),
        ["job", job, "planned", event @ ..] => {
            world.backups.calendar_events.insert((*job).to_owned(), event.join(" "));
        }
        ["replica", guest, "off"] => world
            .backups
            .jobs
            .iter_mut()
            .filter(|job| job.guest.to_string() == *guest)
            .for_each(|job| job.disabled = true),
        ["nightly", guest] => drop(world.backups.custom_backups.remove(&parse_guest_id(guest)?)),
        ["job", "off"] => world.backups.schedule[0].enabled = false,
        ["job", "only", node] => world.backups.schedule[0].node = Some((*node).into()),
        ["job", "to", storage] => world.backups.schedule[0].storage = Some((*storage).into()),
        // Marks the storage inactive at once, although Proxmox shows that only five minutes after the failure.
        ["storage", name, how @ ("dies" | "works"), "on", nodes @ ..] => {
            let hit = world.nodes.iter_mut().filter(|(node, _)| nodes.contains(&node.as_str()));
            hit.filter_map(|(_, node)| node.storages.get_mut(*name))
                .for_each(|storage| storage.inactive = *how == "dies");
        }
        ["bmc", node, "power-switch", how] => crate::power::set_power_switch(world, node, how)?,
        ["bmc", "unread", "for", span] => {
            let until = time_after(world.now, parse_period(span)?.0);
            for call in [PortCall::BmcLook, PortCall::BmcInventory] {
                world.inject_failure_until(call, InjectedFailure::FirstReadPending, until);
            }
        }
        ["bmc", node, "service-tag", tag] => {
            let bmc = world.machines.get_mut(&NodeName::from(*node)).and_then(|machine| machine.bmc.as_mut());
            bmc.ok_or("no BMC")?.parts.system_serials.insert((*tag).into());
        }
        ["bmc", node, "serial", serial] => {
            let bmc = world
                .machines
                .get_mut(&NodeName::from(*node))
                .and_then(|machine| machine.bmc.as_mut())
                .ok_or("no BMC")?;
            bmc.parts.system_serials = [(*serial).to_owned()].into();
            bmc.parts.parts.insert(
                PartKey::new(PartKind::Board, "chassis"),
                HardwarePart { serial: Some((*serial).into()), ..HardwarePart::default() },
            );
        }
        ["config", guest, setting @ ..] => {
            crate::guest_programs::configure_guest(world, parse_guest_id(guest)?, setting)?
        }
        _ => return crate::backup_commands::apply_backup_command(world, words),
    }
    Ok(())
}

impl StoryRunner {
    pub async fn play_recovery_event(&mut self, words: &[&str]) -> Result<(), String> {
        let reason = "tried".to_owned();
        let now = self.now();
        let vendor = |entry| RequestKind::Vendor { case: CaseId(1), entry: Box::new(entry) };
        let kind = match words {
            _ if super::recovery_execution::is_execution_event(words) => return self.play_execution_event(words).await,
            ["begin", node, storages @ ..] => RequestKind::Recovery(RecoveryRequest::Begin {
                node: (*node).into(),
                storages: storages.iter().map(|name| (*name).into()).collect(),
            }),
            ["off", node, serial] => {
                self.ports.lock_cluster().record_power_off_confirmation(&(*node).into());
                RequestKind::Recovery(RecoveryRequest::Off { node: (*node).into(), serial: (*serial).into() })
            }
            ["test", guest] => RequestKind::Recovery(RecoveryRequest::Test { guest: parse_guest_id(guest)? }),
            ["done", guest] => RequestKind::Recovery(RecoveryRequest::Done { guest: parse_guest_id(guest)? }),
            ["failed", guest] => {
                RequestKind::Recovery(RecoveryRequest::Failed { guest: parse_guest_id(guest)?, reason, source: None })
            }
            ["failed", guest, "source", source] => RequestKind::Recovery(RecoveryRequest::Failed {
                guest: parse_guest_id(guest)?,
                reason,
                source: Some((*source).into()),
            }),
            ["failed", guest, reason] => RequestKind::Recovery(RecoveryRequest::Failed {
                guest: parse_guest_id(guest)?,
                reason: (*reason).into(),
                source: None,
            }),
            ["choose", guest, backup] => RequestKind::Recovery(RecoveryRequest::Choose {
                guest: parse_guest_id(guest)?,
                backup: (*backup).into(),
            }),
            ["skip", guest] => RequestKind::Recovery(RecoveryRequest::Skip { guest: parse_guest_id(guest)?, reason }),
            ["close", node] => RequestKind::Recovery(RecoveryRequest::Close { node: (*node).into() }),
            ["tried", guest, took] => RequestKind::Recovery(RecoveryRequest::Tried {
                guest: parse_guest_id(guest)?,
                from: "pbs".into(),
                to: "local-lvm".into(),
                took: parse_period(took).ok(),
            }),
            ["vendor", "delivered"] => vendor(VendorEntry { delivered: true, ..VendorEntry::default() }),
            ["vendor", number, promised, by, next, at] => vendor(VendorEntry {
                number: Some((*number).into()),
                promised: Some((*promised).into()),
                promised_by: Some(time_after(now, parse_period(by)?.0)),
                next: Some((*next).into()),
                next_at: Some(time_after(now, parse_period(at)?.0)),
                ..VendorEntry::default()
            }),
            [verb @ ("power-off" | "power-on"), node, rest @ ..] => {
                return self.play_power_event(verb, node, rest).await;
            }
            ["status"] => {
                let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
                let failures = snapshot.node_situations().into_iter().filter_map(|situation| situation.failure);
                let owed = OwedView::list_for(&[], &[], &snapshot.state.outages).into_iter().flat_map(|one| one.shell);
                let lines: Vec<_> = failures.map(|failure| failure.describe_next_step()).chain(owed).collect();
                self.remarks.push((now, format!("({})", lines.join("\n           "))));
                return Ok(());
            }
            ["needs", node] => {
                let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
                let situation = snapshot.node_situations().into_iter().find(|one| one.node.as_str() == *node);
                let situation = situation.ok_or_else(|| format!("there is no node {node}"))?;
                let mut lines = Vec::from_iter(
                    snapshot.state.outage_headlines(snapshot.observed.pve.first.last_value()).remove(&situation.node),
                );
                lines.extend(situation.needs.iter().map(ToString::to_string));
                self.remarks.push((now, format!("(next to act: {}. {})", situation.actor, lines.join(". "))));
                return Ok(());
            }
            ["go-home", guest] => return self.run_failback_commands(parse_guest_id(guest)?).await,
            ["copy" | "paste" | "rest", ..] => return self.play_shell_event(words).await,
            _ => {
                if let ["home", node] = words {
                    let plan = self.recovery_plan(node).await?;
                    self.observations.record_listed_volumes(now, &plan);
                }
                let text = self.render_recovery_output(words).await?;
                let lines: Vec<_> = text.lines().filter(|line| !line.is_empty()).collect();
                self.remarks.push((now, format!("({})", lines.join("\n           "))));
                return Ok(());
            }
        };
        self.request_count += 1;
        let request = OperatorRequest {
            id: RequestId(format!("recovery-{:03}", self.request_count)),
            by: "operator".into(),
            at: now,
            ask: kind,
            revision: self.old_page.take_revision_if_sent(),
        };
        self.store.submit_request(&request).await.map_err(|why| why.to_string())
    }

    pub async fn recovery_view(&self, node: Option<&str>) -> Result<RecoveryView, String> {
        self.reconciler
            .query_recovery_view(&RecoveryQuery { node: node.map(Into::into), trial: None })
            .await
            .map_err(|why| why.to_string())
    }

    pub async fn recovery_plan(&self, node: &str) -> Result<RecoveryPlan, String> {
        self.recovery_view(Some(node)).await?.plan.ok_or("no such node".to_owned())
    }

    async fn render_recovery_output(&self, words: &[&str]) -> Result<String, String> {
        Ok(match words {
            ["commands", node] => self.recovery_plan(node).await?.to_string(),
            ["plan", node] => {
                let mut plan = RecoveryPlan {
                    first: Vec::new(),
                    witnesses: Vec::new(),
                    home: Vec::new(),
                    ..self.recovery_plan(node).await?
                };
                plan.lines.iter_mut().for_each(|line| drop(line.todo.take_if(|todo| todo.text.starts_with("As root"))));
                plan.to_string()
            }
            ["proof", node] => RecoveryPlan {
                lines: Vec::new(),
                first: Vec::new(),
                home: Vec::new(),
                ..self.recovery_plan(node).await?
            }
            .to_string(),
            ["home", node] => RecoveryPlan {
                lines: Vec::new(),
                first: Vec::new(),
                witnesses: Vec::new(),
                ..self.recovery_plan(node).await?
            }
            .to_string(),
            ["cards"] => {
                let cards = self.recovery_view(None).await?.cards.into_iter().map(|card| {
                    let findings: String =
                        card.findings.iter().map(|finding| format!("   {}\n", finding.text)).collect();
                    let back_in = card.back_in.map_or("unknown".into(), |span| span.to_string());
                    format!(
                        "{} {}: {}; back in {back_in}; lost: {}\n{findings}",
                        card.colour.name(),
                        card.guest,
                        card.way_back,
                        card.lost
                    )
                });
                cards.collect()
            }
            ["verdict", node] => {
                let judged = self.reconciler.assess_node(&(*node).into()).await.map_err(|why| why.to_string())?;
                let cards = judged.verdict.cards.iter();
                cards.map(|card| format!("verdict on {}: backup {}\n", card.guest, card.backup)).collect()
            }
            ["notice"] => {
                self.store.recorded_notices().into_iter().max_by_key(|notice| notice.at).ok_or("no notice")?.body
            }
            ["day"] => {
                let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
                format!("this day: {:?}", DayObservation::from_snapshot(&snapshot).map(|(_, seen)| seen))
            }
            [what @ ("posts" | "post-texts")] => {
                let mut posts: Vec<StatusPost> = (&*self.store.inner as &dyn RecordPort)
                    .read_records(RecordFilter::All)
                    .await
                    .map_err(|why| why.to_string())?;
                posts.sort_by_key(|post| post.order);
                let settings = crate::setup::example_page_settings();
                let lines = posts.iter().map(|post| match *what {
                    "posts" => format!("{} {}, end: {}\n", post.at, post.progress.name(), format_list(post.ends)),
                    _ => {
                        format!("{} {}\n", post.at, settings.default_wording().full_post_text(post).replace('\n', " "))
                    }
                });
                format!("status page:\n{}", lines.collect::<String>())
            }
            ["report"] => {
                let entries =
                    self.store.read_journal(Some(CaseId(1)), 0, 10_000).await.map_err(|why| why.to_string())?;
                let entries: Vec<_> = entries.into_iter().map(|(_, entry)| entry).collect();
                let report = CaseReport::new(CaseId(1), "pve2".into(), &entries, Vec::new(), self.now()).to_string();
                report.split("## What blocked the case").next().unwrap_or_default().to_owned()
            }
            _ => return Err("recovery cannot show that".to_owned()),
        })
    }
}
