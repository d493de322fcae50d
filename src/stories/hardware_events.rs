//! Script events for the built-in monitor and the plain webhook. The setup line `monitor proxmox bmc webhook` switches
//! them on. Such a story has no Prometheus, unless it also has the line `alertmanagers N`. With the source `in-band`,
//! the BMCs have no addresses and are read through their nodes.
//!
//! - `hardware pve2 fan FAN3 critical`; also `warning`, `good` and `absent`, and the kinds `psu`, `temperature`, `memory`,
//!   `bay` and `controller`. The BMC logs each change.
//! - `hardware pve2 fan FAN3 stopped 3 times`: the log has that many stops of five seconds, and the fan runs.
//! - `hardware pve2 log has fan FAN3 critical`: only an entry; `hardware pve2 log is cleared`.
//! - `hardware pve2 bay "Bay 2" holds sdb`: the BMC lists that disk.
//! - `hardware pve2 in-band no-package`; also the other obstacles, and `works`. `hardware pve2 model "Maker R1"`.
//! - `hardware pve2 disk sdb fails`; also `hangs`, `pending N`, `life N`, `recovers`, `vanishes` and `worries-ceph`.
//! - `hardware pve2 disk SERIAL arrives as /dev/sdx`, `hardware pve2 usb-stick SERIAL arrives`.
//! - `hardware pve2 log shifts by 3600`: the times of all entries change by so many seconds.
//! - `hardware pve2 mirror rpool sda sdx`, `… zfs faults sdx`, `… zfs replaces sdx by sdy in SECS`.
//! - `hardware pve2 boots-from sda sdx`: the mirror `rpool`, as the installer makes it.
//! - `reports pve2 fan "Fan 3" bad`; also `good` and `unknown`: another monitoring system calls the webhook.
//! - `faults` adds the current faults to the history, with the number of firings of each source.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::labels::ORIGIN_LABEL;
use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::observed::{PartKey, PartKind};
use pitlane_model::rules::Rules;
use pitlane_model::time::Time;
use pitlane_model::webhook::{ReportedProblem, ReportedSeverity, ReportedState, WebhookReport};
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimBmc;
use pitlane_sim::world::disk_health::{SimSmartData, SimZfsState};

use crate::harness::StoryRunner;
use crate::setup::parse_number;

pub(crate) fn enable_monitor_sources(sources: &[&str], rules: &mut Rules) -> Result<(), String> {
    for source in sources {
        match *source {
            "proxmox" => rules.monitor.proxmox = true,
            "bmc" => rules.monitor.bmc = true,
            "in-band" => rules.monitor.bmc_in_band = true,
            "webhook" => rules.monitor.webhook = true,
            _ => return Err("proxmox, bmc, in-band or webhook".to_owned()),
        }
    }
    Ok(())
}

pub(crate) fn apply_hardware_event(world: &mut SimCluster, node: &str, words: &[&str]) -> Result<(), String> {
    let node = &NodeName::from(node);
    let applied = match *words {
        ["disk", serial, "arrives", "as", path] => {
            world.add_disk(node, serial, path);
            Some(())
        }
        ["usb-stick", serial, "arrives"] => {
            world.plug_in_usb_stick(node, serial);
            Some(())
        }
        ["disk", disk, "life", percent] => {
            let percent = parse_number(percent)?;
            world.change_smart_data(node, disk, |smart| smart.life_left_percent = percent)
        }
        ["log", "shifts", "by", secs] => {
            world.shift_bmc_log(node, SignedDuration::from_secs(secs.parse().map_err(|_| "seconds?")?))
        }
        ["disk", disk, "fails"] => world.change_smart_data(node, disk, |smart| smart.has_failed = true),
        ["disk", disk, "hangs"] => world.change_smart_data(node, disk, |smart| smart.hangs = true),
        ["disk", disk, "recovers"] => world.change_smart_data(node, disk, |smart| *smart = SimSmartData::default()),
        ["disk", disk, "pending", sectors] => {
            let sectors = parse_number(sectors)?;
            world.change_smart_data(node, disk, |smart| smart.pending_sectors = sectors)
        }
        ["disk", disk, "vanishes"] => world.disk_vanishes(node, disk),
        ["disk", disk, "worries-ceph"] => world.set_ceph_device_warning(node, disk, true),
        ["mirror", pool, first, second] => world.add_zfs_mirror(node, pool, &[first, second]),
        ["boots-from", first, second] => world.add_boot_mirror(node, &[first, second]),
        ["zfs", "faults", disk] => world.change_zfs_member(node, disk, |member| member.state = SimZfsState::Faulted),
        ["zfs", "replaces", old, "by", new, "in", secs] => {
            world.replace_zfs_member(node, old, new, parse_number(secs)?)
        }
        ["bay", bay, "holds", disk] => put_disk_into_bay(world, node, bay, disk),
        ["in-band", state] => {
            let named = (state != "works").then(|| serde_json::from_value(state.into()));
            let obstacle = named.transpose().map_err(|_| "works, or an obstacle such as no-package")?;
            find_bmc(world, node).and_then(|bmc| bmc.in_band.as_mut()).map(|access| access.obstacle = obstacle)
        }
        ["model", model] => find_bmc(world, node).map(|bmc| bmc.parts.system_model = Some(model.to_owned())),
        ["log", "is", "cleared"] => world.clear_bmc_log(node),
        ["log", "has", kind, name, health] => {
            world.add_bmc_log_entry(node, &parse_bmc_part(kind, name)?, parse_health(health)?, world.now)
        }
        [kind, name, "stopped", times, "times"] => {
            log_short_stops(world, node, &parse_bmc_part(kind, name)?, parse_number(times)?)
        }
        [kind, name, health] => world.set_bmc_part_health(node, &parse_bmc_part(kind, name)?, parse_health(health)?),
        _ => return Err("no such hardware event".to_owned()),
    };
    applied.ok_or_else(|| format!("{node} has no such disk, or no BMC"))
}

fn find_bmc<'a>(world: &'a mut SimCluster, node: &NodeName) -> Option<&'a mut SimBmc> {
    world.machines.get_mut(node)?.bmc.as_mut()
}

fn put_disk_into_bay(world: &mut SimCluster, node: &NodeName, bay: &str, disk: &str) -> Option<()> {
    let disk = world.find_disk(node, disk)?.clone();
    let mut listed =
        pitlane_model::observed::HardwarePart { path: None, osds: [].into(), text: "OK".to_owned(), ..disk };
    listed.identity.bay = Some(bay.to_lowercase());
    let bmc = find_bmc(world, node)?;
    let key = PartKey::new(PartKind::Disk, bay);
    bmc.degraded.remove(&key);
    bmc.parts.parts.insert(key, listed);
    Some(())
}

/// Logs stops of five seconds, one every ten seconds. The last one has just ended.
fn log_short_stops(world: &mut SimCluster, node: &NodeName, part: &PartKey, times: u64) -> Option<()> {
    for earlier_stops in (0..i64::try_from(times).ok()?).rev() {
        let end = world.now - SignedDuration::from_secs(10 * earlier_stops);
        world.add_bmc_log_entry(node, part, PartHealth::Critical, end - SignedDuration::from_secs(5))?;
        world.add_bmc_log_entry(node, part, PartHealth::Good, end)?;
    }
    Some(())
}

fn parse_bmc_part(kind: &str, name: &str) -> Result<PartKey, String> {
    let kind = match kind {
        "fan" => PartKind::Fan,
        "psu" => PartKind::PowerSupply,
        "temperature" => PartKind::Sensor,
        "memory" => PartKind::Memory,
        "bay" => PartKind::Disk,
        "controller" => PartKind::Board,
        _ => return Err("fan, psu, temperature, memory, bay or controller".to_owned()),
    };
    Ok(PartKey::new(kind, name))
}

fn parse_health(word: &str) -> Result<PartHealth, String> {
    serde_json::from_value(word.into()).map_err(|_| "good, warning, critical, absent or unknown".to_owned())
}

impl StoryRunner {
    pub(super) async fn play_webhook_report(&mut self, words: &[&str]) -> Result<(), String> {
        let [host, kind, part, state] = *words else { return Err("reports HOST KIND PART STATE".to_owned()) };
        let state = match state {
            "bad" => ReportedState::Bad(ReportedProblem {
                host: host.to_owned(),
                address: None,
                kind: kind.to_owned(),
                part: part.to_owned(),
                severity: ReportedSeverity::Critical,
                text: format!("{part} has failed"),
            }),
            "good" => ReportedState::Good,
            "unknown" => ReportedState::Unknown,
            _ => return Err("bad, good or unknown".to_owned()),
        };
        let report = WebhookReport { id: format!("zabbix:{host}/{part}"), state, sequence: None };
        self.store.apply_webhook_report(report, self.now()).await.map(drop).map_err(|why| why.to_string())
    }

    pub(super) fn remark_faults(&mut self) {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let describe = |fault: &pitlane_model::fault::Fault| {
            let mut firings: BTreeMap<&str, usize> = BTreeMap::new();
            for episode in &fault.episodes {
                *firings.entry(episode.labels.get(ORIGIN_LABEL).unwrap_or("alertmanager")).or_default() += 1;
            }
            let firings: Vec<String> = firings.iter().map(|(origin, count)| format!("{origin} {count}")).collect();
            let state = if fault.is_firing() { "fires" } else { "is resolved" };
            format!("{} {state}, alerts: {}", fault.key, firings.join(", "))
        };
        let faults: Vec<String> = snapshot.display.faults.iter().map(describe).collect();
        let text = if faults.is_empty() { "none".to_owned() } else { faults.join("; ") };
        self.remarks.push((self.now(), format!("(faults: {text})")));
    }

    /// How many episodes of pitlane's own alerts are stored.
    pub async fn count_own_episodes(&self) -> Result<usize, String> {
        let episodes = self.store.load_alert_episodes(Time::UNIX_EPOCH).await.map_err(|why| why.to_string())?;
        Ok(episodes.iter().filter(|episode| episode.labels.get(ORIGIN_LABEL).is_some()).count())
    }
}
