//! Plan B in a story. Only a story with the line `recovery` keeps wills.
//!
//! ```text
//! recovery [first 105 | serves pbs 105 | promised acme 30m | rate pbs 100 | serial pve2 X]
//! disk 101 gib 8 [unreplicated]         also: start-order 101 1, replica 101 on pve3, job off, job only pve1, job to nas
//! at 1m recovery cards                  or: plan pve2, commands pve2, proof pve2, home pve2, notice, posts, report, verdict pve2
//! at 1m recovery begin pve2 [STORAGE]   or: off pve2 SERIAL, done 101, failed 101, skip 101, close pve2, tried 101 10m
//! at 1m recovery copy 101               the commands of its line; `paste 101` runs what was copied, or else the present ones
//! at 1m recovery go-home 101            runs the commands of the way home that name this guest
//! at 1m storage local-lvm dies on pve2  or: works
//! ```

use pitlane::model::ids::{CaseId, GuestId, NodeName, RequestId};
use pitlane::model::news::Post;
use pitlane::model::observed::{Part, PartKey, PartKind, Replica};
use pitlane::model::record::Select;
use pitlane::model::recovery::{
    DeclaredRate, RecoveryAsk, RecoveryPlan, RecoveryQuery, RecoveryRules, RecoveryView, VendorEntry,
};
use pitlane::model::report::Report;
use pitlane::model::request::{Ask, Request};
use pitlane::model::time::{Period, after};
use pitlane::model::words::list;
use pitlane::ports::{Looker as _, Records};
use pitlane::sim::World;
use pitlane::sim::world::GIB;

use crate::stories::harness::Teller;
use crate::stories::setting::number;

pub fn id(word: &str) -> Result<GuestId, String> {
    number(word).map(|id| GuestId(id as u32))
}

fn span(word: &str) -> Result<Period, String> {
    word.parse().map_err(|why| format!("{why}"))
}

pub fn rules(words: &[&str], rules: &mut RecoveryRules) -> Result<(), String> {
    rules.enabled = true;
    match words {
        [] => {}
        ["first", guest] => rules.first.push(id(guest)?),
        ["accept", guest] => drop(rules.accept.insert(id(guest)?)),
        ["serves", storage, guest] => drop(rules.served_by.insert((*storage).into(), id(guest)?)),
        ["promised", customer, within] => drop(rules.promised.insert((*customer).into(), span(within)?)),
        ["rate", from, mib] => {
            rules.rates.push(DeclaredRate { from: (*from).into(), to: None, rate: number(mib)? << 20 })
        }
        ["serial", node, serial] => {
            rules.machines.entry((*node).into()).or_default().serial = Some((*serial).into())
        }
        ["trial-every", every] => rules.trial_every = span(every)?,
        _ => return Err("no such rule of recovery".to_owned()),
    }
    Ok(())
}

/// In the setting, or as an event.
pub fn in_world(world: &mut World, words: &[&str]) -> Result<(), String> {
    match words {
        ["disk", guest, "gib", gib, rest @ ..] => {
            let row = world.guests.get_mut(&id(guest)?).ok_or("no such guest")?;
            let volume = format!("local-lvm:vm-{guest}-disk-{}", row.local_disks.len());
            row.unreplicated.extend((rest == ["unreplicated"]).then(|| volume.clone()));
            row.local_disks.insert(volume, number(gib)? * GIB);
        }
        ["start-order", guest, order] => {
            world.guests.get_mut(&id(guest)?).ok_or("no such guest")?.start_order =
                Some(number(order)? as u32)
        }
        ["replica", guest, "on", node] => {
            let (job, target) = (format!("{guest}-0"), Some((*node).into()));
            world.backups.jobs.retain(|old| old.job != job);
            world.backups.punctual.insert(job.clone());
            world.backups.jobs.push(Replica {
                job,
                guest: id(guest)?,
                target,
                disabled: false,
                synced: Some(world.now),
                failed: 0,
                error: None,
            });
        }
        ["replica", guest, "off"] => world
            .backups
            .jobs
            .iter_mut()
            .filter(|job| job.guest.to_string() == *guest)
            .for_each(|job| job.disabled = true),
        ["nightly", guest] => drop(world.backups.odd.remove(&id(guest)?)),
        ["job", "off"] => world.backups.schedule[0].enabled = false,
        ["job", "only", node] => world.backups.schedule[0].node = Some((*node).into()),
        ["job", "to", storage] => world.backups.schedule[0].storage = Some((*storage).into()),
        // Proxmox shows this five minutes after the fault.
        ["storage", name, how @ ("dies" | "works"), "on", nodes @ ..] => {
            let hit = world.nodes.iter_mut().filter(|(node, _)| nodes.contains(&node.as_str()));
            hit.filter_map(|(_, node)| node.storages.get_mut(*name))
                .for_each(|storage| storage.inactive = *how == "dies");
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
            bmc.parts.parts.insert(
                PartKey::new(PartKind::Board, "chassis"),
                Part { serial: Some((*serial).into()), ..Part::default() },
            );
        }
        ["config", guest, setting @ ..] => {
            crate::stories::guest_programs::configure(world, id(guest)?, setting)?
        }
        _ => return crate::stories::backup_words::in_world(world, words),
    }
    Ok(())
}

impl Teller {
    pub async fn of_recovery(&mut self, words: &[&str]) -> Result<(), String> {
        let (reason, now) = ("tried".to_owned(), self.now());
        let vendor = |entry| Ask::Vendor { case: CaseId(1), entry: Box::new(entry) };
        let ask = match words {
            ["begin", node, storages @ ..] => Ask::Recovery(RecoveryAsk::Begin {
                node: (*node).into(),
                storages: storages.iter().map(|name| (*name).into()).collect(),
            }),
            ["off", node, serial] => {
                Ask::Recovery(RecoveryAsk::Off { node: (*node).into(), serial: (*serial).into() })
            }
            ["done", guest] => Ask::Recovery(RecoveryAsk::Done { guest: id(guest)? }),
            ["failed", guest] => Ask::Recovery(RecoveryAsk::Failed { guest: id(guest)?, reason }),
            ["skip", guest] => Ask::Recovery(RecoveryAsk::Skip { guest: id(guest)?, reason }),
            ["close", node] => Ask::Recovery(RecoveryAsk::Close { node: (*node).into() }),
            ["tried", guest, took] => Ask::Recovery(RecoveryAsk::Tried {
                guest: id(guest)?,
                from: "pbs".into(),
                to: "local-lvm".into(),
                took: span(took).ok(),
            }),
            ["vendor", "delivered"] => vendor(VendorEntry { delivered: true, ..VendorEntry::default() }),
            ["vendor", number, promised, by, next, at] => vendor(VendorEntry {
                number: Some((*number).into()),
                promised: Some((*promised).into()),
                promised_by: Some(after(now, span(by)?.0)),
                next: Some((*next).into()),
                next_at: Some(after(now, span(at)?.0)),
                ..VendorEntry::default()
            }),
            ["go-home", guest] => return self.go_home(id(guest)?).await,
            ["copy" | "paste" | "rest", ..] => return self.at_the_shell(words).await,
            _ => {
                let text = self.read_recovery(words).await?;
                let lines: Vec<_> = text.lines().filter(|line| !line.is_empty()).collect();
                self.remarks.push((now, format!("({})", lines.join("\n           "))));
                return Ok(());
            }
        };
        self.asked += 1;
        let request = Request {
            id: RequestId(format!("recovery-{:03}", self.asked)),
            by: "operator".into(),
            at: now,
            ask,
        };
        self.store.request(&request).await.map_err(|why| why.to_string())
    }

    pub async fn recovery(&self, node: Option<&str>) -> Result<RecoveryView, String> {
        self.reconciler
            .recovery(&RecoveryQuery { node: node.map(Into::into), trial: None })
            .await
            .map_err(|why| why.to_string())
    }

    pub async fn plan_b(&self, node: &str) -> Result<RecoveryPlan, String> {
        self.recovery(Some(node)).await?.plan.ok_or("no such node".to_owned())
    }

    async fn read_recovery(&self, words: &[&str]) -> Result<String, String> {
        Ok(match words {
            ["commands", node] => self.plan_b(node).await?.to_string(),
            ["plan", node] => {
                let mut plan = RecoveryPlan {
                    first: Vec::new(),
                    witnesses: Vec::new(),
                    home: Vec::new(),
                    ..self.plan_b(node).await?
                };
                plan.lines
                    .iter_mut()
                    .for_each(|line| drop(line.todo.take_if(|todo| todo.text.starts_with("As root"))));
                plan.to_string()
            }
            ["proof", node] => RecoveryPlan {
                lines: Vec::new(),
                first: Vec::new(),
                home: Vec::new(),
                ..self.plan_b(node).await?
            }
            .to_string(),
            ["home", node] => RecoveryPlan {
                lines: Vec::new(),
                first: Vec::new(),
                witnesses: Vec::new(),
                ..self.plan_b(node).await?
            }
            .to_string(),
            ["cards"] => {
                let cards = self.recovery(None).await?.cards.into_iter().map(|card| {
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
                let judged = self.reconciler.judge(&(*node).into()).await.map_err(|why| why.to_string())?;
                let cards = judged.verdict.cards.iter();
                cards.map(|card| format!("verdict on {}: backup {}\n", card.guest, card.backup)).collect()
            }
            ["notice"] => {
                self.store.notices().into_iter().max_by_key(|notice| notice.at).ok_or("no notice")?.body
            }
            ["posts"] => {
                let mut posts: Vec<Post> = (&*self.store.all as &dyn Records)
                    .read(Select::All)
                    .await
                    .map_err(|why| why.to_string())?;
                posts.sort_by_key(|post| post.order);
                let lines = posts
                    .iter()
                    .map(|post| format!("{} {}, end: {}\n", post.at, post.progress.name(), list(post.ends)));
                format!("status page:\n{}", lines.collect::<String>())
            }
            ["report"] => {
                let notes =
                    self.store.journal(Some(CaseId(1)), 0, 10_000).await.map_err(|why| why.to_string())?;
                let notes: Vec<_> = notes.into_iter().map(|(_, note)| note).collect();
                let report = Report::of(CaseId(1), "pve2".into(), &notes, self.now()).to_string();
                report.split("## What stood in the way").next().unwrap_or_default().to_owned()
            }
            _ => return Err("recovery cannot show that".to_owned()),
        })
    }
}
