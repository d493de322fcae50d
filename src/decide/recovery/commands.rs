//! The commands that a person pastes. A block may be pasted late, twice or on the wrong node, so it checks first, and ends at its
//! first failure. The move of the guest's file is the interlock: the cluster's file system lets only one person make it.

use super::facts::Facts;
use super::find_backup::find_backup;
use crate::model::ids::NodeName;
use crate::model::observed::{GuestKind, storage_of};
use crate::model::plain::shell_word as word;
use crate::model::recovery::{Outage, PlanLine, Way, Will};

/// One block for root's shell on that node.
pub fn on(node: &NodeName, commands: impl IntoIterator<Item = String>) -> Vec<String> {
    let here = format!("test \"$(hostname -s)\" = {}", word(node.as_str()));
    let mut block = vec!["( set -e; trap 'echo \"STOPPED at: $BASH_COMMAND\"' ERR".to_owned()];
    block.extend([here].into_iter().chain(commands).map(|command| format!("  {command}")));
    block.push(")".to_owned());
    block
}

/// `listed`: the guest's file is still in the line's folder. `locked`: a task that died has left its lock.
pub fn bring_back(
    line: &PlanLine,
    target: &NodeName,
    listed: bool,
    locked: bool,
    outage: &Outage,
    facts: &Facts,
) -> Vec<String> {
    let (will, id, program) = (&line.will, line.will.guest, line.will.kind.program());
    let (old, lost) = (file(will, &line.folder), facts.lost_disks(will, &facts.loss(outage)));
    let mut all = Vec::from_iter(outage.offline().then(|| still_offline(&outage.node)));
    // The disk may have been moved to a safer storage since the will was read.
    all.extend(
        lost.first()
            .filter(|_| listed && line.failed.is_empty())
            .map(|disk| format!("grep -m1 ^{}: {old} | grep -qF {}", word(&disk.key), word(&disk.volume))),
    );
    match &line.way.way {
        Way::Restore { from, volume, .. } => all.extend(find_backup(will, from, volume.as_ref())),
        Way::Replica { job, without } => all.extend(same_age(will, job, without, facts)),
        _ => {}
    }
    if listed && !(outage.offline() && line.folder == outage.node) {
        all.extend(stopped(will, &line.folder, line.folder == outage.node));
    }
    all.extend(hold_jobs(will));
    if let Way::Restore { to, .. } = &line.way.way {
        all.extend(park(line, &line.folder, outage).into_iter().filter(|_| listed));
        all.push(restore(will.kind, &id.to_string(), to));
        // That may have taken hours, and the node's own disks are newer.
        all.extend(outage.offline().then(|| still_offline(&outage.node)));
    } else {
        all.extend((&line.folder != target).then(|| format!("mv {old} {}", file(will, target))));
        all.extend(locked.then(|| format!("{program} unlock {id}")));
    }
    if let Way::Replica { without, .. } = &line.way.way {
        all.extend(without.iter().map(|key| format!("{program} set {id} --delete {}", word(key))));
    }
    let discs = will.setup.discs.iter().filter(|(_, image)| {
        !facts.cluster.is_shared(storage_of(image)) || outage.storages.contains(storage_of(image))
    });
    all.extend(discs.map(|(drive, _)| format!("qm set {id} --{} none,media=cdrom", word(drive))));
    all.extend((will.runs && line.way.obstacle.is_none()).then(|| start(will)));
    on(target, all)
}

pub fn file(will: &Will, node: &NodeName) -> String {
    let folder = if will.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
    word(&format!("/etc/pve/nodes/{node}/{folder}/{}.conf", will.guest))
}

/// Each try has a name of its own, so that no parked file replaces another.
pub fn parked(will: &Will, node: &NodeName, outage: &Outage, tries: usize) -> String {
    format!("{}.parked-{}-{tries}", file(will, node), outage.since.strftime("%Y%m%d%H%M"))
}

/// A file that is not called `ID.conf` is no guest: its ID is free, and its node does not start it.
pub fn park(line: &PlanLine, node: &NodeName, outage: &Outage) -> [String; 2] {
    move_file(&file(&line.will, node), &parked(&line.will, node, outage, line.failed.len()))
}

/// `mv -n` reports success when it moves nothing.
pub fn move_file(from: &str, to: &str) -> [String; 2] {
    [format!("test ! -e {to}"), format!("mv {from} {to}")]
}

pub fn start(will: &Will) -> String {
    format!("{} start {}", will.kind.program(), will.guest)
}

/// After the move a job turns round, and its first run overwrites the old disks.
pub fn hold_jobs(will: &Will) -> impl Iterator<Item = String> {
    will.replicas.iter().map(|job| format!("pvesr disable {}", word(&job.job)))
}

pub fn still_offline(node: &NodeName) -> String {
    format!("grep -q {} /etc/pve/.members", word(&format!("\"{node}\": .*\"online\": 0")))
}

/// The stop's own result says nothing: it fails for a stopped container, and succeeds for a machine that hangs in its disks.
fn stopped(will: &Will, node: &NodeName, stop: bool) -> Vec<String> {
    let half = if will.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
    let status = word(&format!("/nodes/{node}/{half}/{}/status", will.guest));
    let check = format!("pvesh get {status}/current --output-format json | grep -q '\"status\":\"stopped\"'");
    stop.then(|| format!("pvesh create {status}/stop || true")).into_iter().chain([check]).collect()
}

/// Disks are sent one after the other, so a death in between leaves them at different times. The snapshot's name has the time.
fn same_age(will: &Will, job: &str, without: &[String], facts: &Facts) -> Vec<String> {
    let datasets = will
        .setup
        .disks
        .iter()
        .filter(|disk| !without.contains(&disk.key) && !facts.cluster.is_shared(disk.storage()))
        .map(|disk| {
            let pool = facts.cluster.stores.get(disk.storage()).and_then(|store| store.pool.as_deref());
            word(&format!(
                "{}/{}",
                pool.unwrap_or(disk.storage()),
                disk.volume.rsplit([':', '/']).next().unwrap_or_default()
            ))
        });
    let datasets: Vec<_> = datasets.collect();
    let Some((first, others)) = datasets.split_first() else { return Vec::new() };
    let snapshots = word(&format!("@__replicate_{job}_.*"));
    let mut all = vec![
        format!(
            "copied() {{ zfs list -H -t snapshot -o name \"$1\" | grep -o {snapshots} | sort | tail -n 1; }}"
        ),
        format!("test -n \"$(copied {first})\""),
    ];
    all.extend(others.iter().map(|other| format!("test \"$(copied {first})\" = \"$(copied {other})\"")));
    all
}

/// Into a free ID. The option that overwrites a guest would free its old disks and replicas before the first byte is copied.
pub fn restore(kind: GuestKind, id: &str, to: &str) -> String {
    match kind {
        GuestKind::Qemu => format!("qmrestore \"$backup\" {id} --storage {}", word(to)),
        GuestKind::Lxc => format!("pct restore {id} \"$backup\" --storage {}", word(to)),
    }
}

pub fn set_ha(will: &Will, state: &str) -> String {
    format!(
        "ha-manager set {}:{} --state {state}",
        if will.kind == GuestKind::Lxc { "ct" } else { "vm" },
        will.guest
    )
}
