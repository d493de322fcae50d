//! The harmless events and traits of a healthy site, as script lines. Some last, and must hinder nothing. The others
//! end within a few minutes.

use super::Work;
use super::site::HealthySite;
use crate::random::RandomStream;

/// Returns `None` if the site lacks what the event needs.
type HarmlessEvent = fn(&HealthySite, &mut RandomStream) -> Option<String>;

pub(super) const HARMLESS_EVENTS: &[(&str, HarmlessEvent)] = &[
    ("misplaced data", misplaced_data),
    ("USB stick", usb_stick),
    ("unused port", unused_port),
    ("BMC restart", bmc_restart),
    ("part listed late", part_listed_late),
    ("passing warning", passing_warning),
    ("BMC clock", bmc_clock),
    ("worn disks", worn_disks),
    ("Backup Server away", backup_server_away),
    ("thin disk", thin_disk),
    ("two processor generations", two_processor_generations),
    ("old local disk", old_local_disk),
    ("heartbeats", heartbeats),
    ("reboots after moves", reboots_after_moves),
];

fn heartbeats(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let lines = site.vms.iter().map(|id| format!("at 0s guest {id} {}", rng.pick_one(&["has heartbeat", "is busy"])));
    Some(lines.collect::<Vec<_>>().join("\n")).filter(|lines| !lines.is_empty())
}

fn reboots_after_moves(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let mut lines = Vec::new();
    for id in &site.vms {
        let nth = 1 + rng.next_below(2);
        let delay = rng.pick_one(&[0, 1, 20, 100]);
        let secs = 5 + rng.next_below(80);
        lines.push(format!(
            "at 0s guest {id} has heartbeat\nat 0s guest {id} after move {nth} by {delay}s reboots for {secs}"
        ));
    }
    Some(lines.join("\n")).filter(|lines| !lines.is_empty())
}

/// Returns the start of a script line for a time that is `secs` after a random moment of the work.
fn pick_moment(site: &HealthySite, rng: &mut RandomStream) -> impl Fn(u64) -> String + use<> {
    let anchor = match site.work {
        Work::Drain | Work::Update => rng.pick_one(&["after draining", "after handed-over", "after proving"]),
        Work::Recovery => "at",
    };
    let offset = if site.work == Work::Recovery { 420 + rng.next_below(240) } else { rng.next_below(30) };
    move |secs| format!("{anchor} {}s", offset + secs)
}

fn misplaced_data(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let start = if rng.roll_percent(50) { "at 1s".to_owned() } else { pick_moment(site, rng)(0) };
    site.has_ceph.then(|| format!("{start} balancer starts"))
}

fn usb_stick(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let node = &site.subject;
    let pulled = pick_moment(site, rng)(0);
    Some(format!("at 1s hardware {node} usb-stick STICK arrives\n{pulled} hardware {node} disk STICK vanishes"))
}

fn unused_port(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let node = &site.subject;
    let gone = pick_moment(site, rng)(0);
    Some(format!("at 1s put-in {node} \"network card\" idrac USB\n{gone} pulled {node} \"network card\" idrac"))
}

fn bmc_restart(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let node = rng.pick_one(&site.nodes);
    let at = pick_moment(site, rng);
    Some(format!("{} bmc {node} hangs\n{} bmc {node} answers", at(0), at(rng.pick_one(&[30, 120]))))
}

/// A BMC discovers its devices anew after a boot.
fn part_listed_late(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let node = &site.subject;
    let listed = format!("after proving {}s put-in {node} memory DIMM1 DIMM-1", 20 + rng.next_below(60));
    (site.work != Work::Recovery).then(|| format!("after handed-over 40s pulled {node} memory DIMM1\n{listed}"))
}

/// A controller rates its cache as degraded while it charges it. A recovery takes over the dead node's open case, so that
/// node has no such warning.
fn passing_warning(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let others: Vec<_> = site.nodes.iter().filter(|node| **node != site.subject).collect();
    let node = rng.pick_one(&others);
    let start = 10 + rng.next_below(30);
    let set = |secs, health| format!("at {secs}s hardware {node} controller RAID {health}\n");
    (site.work == Work::Recovery).then(|| set(0, "good") + &set(start, "warning") + &set(start + 70, "good"))
}

fn bmc_clock(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let node = rng.pick_one(&site.nodes);
    let shift = format!("{} hardware {node} log shifts by {}", pick_moment(site, rng)(0), rng.pick_one(&[-3600, 3600]));
    Some(format!("at 0s hardware {node} log has memory DIMM2 critical\n{shift}"))
}

/// Work on a node whose own disk is worn is taken for its repair, so the subject has none.
fn worn_disks(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let worn = site.nodes.iter().filter(|node| **node != site.subject && rng.roll_percent(90));
    Some(worn.map(|node| format!("at 0s hardware {node} disk sda life 9\n")).collect())
}

fn backup_server_away(site: &HealthySite, rng: &mut RandomStream) -> Option<String> {
    let at = pick_moment(site, rng);
    Some(format!("{} estate store pbs hangs\n{} estate store pbs answers", at(0), at(60)))
}

/// Compressed data is the same to a restore: it takes less than the disk's size.
fn thin_disk(site: &HealthySite, _: &mut RandomStream) -> Option<String> {
    let id = site.vms.iter().find(|id| !site.ha_guests.contains(id))?;
    (site.work == Work::Recovery).then(|| format!("disk {id} gib 4200\ndata {id} gib 20"))
}

/// The VMs have the model of the older generation, as Proxmox advises.
fn two_processor_generations(site: &HealthySite, _: &mut RandomStream) -> Option<String> {
    let id = site.vms.first()?;
    Some(format!("node {} level 4\ncpu Haswell-noTSX {id}", site.subject))
}

/// "Move Storage" leaves the source as an unused volume.
fn old_local_disk(site: &HealthySite, _: &mut RandomStream) -> Option<String> {
    site.vms.last().map(|id| format!("config {id} unused"))
}
