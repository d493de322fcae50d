//! The commands that a person pastes. A block may be pasted late, twice or on the wrong node, so it checks first, and ends at its
//! first failure. The move of the guest's file is the interlock: the cluster's file system lets only one person make it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::plain::shell_word as word;
use pitlane_model::recovery::{Outage, PlanLine, Way, Will};

use super::adjustments;
use super::facts::Facts;
use super::find_backup::find_backup;

const PARKED_AT: &str = "%Y%m%d%H%M";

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
    // A disk may have been moved to a safer storage since the will was read.
    let checked = lost.iter().enumerate().filter(|(n, disk)| *n == 0 || line.way.without.contains(&disk.key));
    all.extend(
        checked.filter(|_| listed && line.failed.is_empty()).map(|(_, disk)| {
            format!("grep -m1 ^{}: {old} | grep -qF {}", word(&disk.key), word(&disk.volume))
        }),
    );
    match &line.way.way {
        Way::Restore { from, volume, .. } => all.extend(find_backup(will, from, volume.as_ref())),
        Way::Replica { job } => all.extend(same_age(will, job, &line.way.without, facts)),
        _ => {}
    }
    if listed && !(outage.offline() && line.folder == outage.node) {
        all.extend(stopped(will, &line.folder, line.folder == outage.node));
    }
    all.extend(hold_jobs(will));
    if let Way::Restore { to, .. } = &line.way.way {
        all.extend(park(line, &line.folder, outage).into_iter().filter(|_| listed));
        all.extend(free_cloudinit(will, to));
        all.push(restore(will.kind, &id.to_string(), to));
        // That may have taken hours, and the node's own disks are newer.
        all.extend(outage.offline().then(|| still_offline(&outage.node)));
    } else {
        all.extend((&line.folder != target).then(|| format!("mv {old} {}", file(will, target))));
        all.extend(locked.then(|| format!("{program} unlock {id}")));
    }
    all.extend(adjust_and_start(line, target, outage, facts));
    on(target, all)
}

/// The rest of a block that stopped when the guest was on `node` already. `None`: only the start is left.
pub fn finish(line: &PlanLine, node: &NodeName, outage: &Outage, facts: &Facts) -> Option<Vec<String>> {
    if line.way.target.as_ref() != Some(node) || adjustments::of(line, node, outage, facts).is_empty() {
        return None;
    }
    let checks = outage.offline().then(|| still_offline(&outage.node)).into_iter();
    let checks = checks.chain(stopped(&line.will, node, false));
    Some(on(node, checks.chain(adjust_and_start(line, node, outage, facts))))
}

fn adjust_and_start(line: &PlanLine, node: &NodeName, outage: &Outage, facts: &Facts) -> Vec<String> {
    let mut all = adjustments::of(line, node, outage, facts);
    all.extend((line.will.runs && line.way.obstacle.is_none()).then(|| start(&line.will)));
    all
}

/// A restore creates the cloud-init drive under a fixed name, and fails if the storage has one already: the guest's own on a
/// shared storage, or one from an earlier recovery. While the ID belongs to a guest, the drive may be in use.
fn free_cloudinit(will: &Will, storage: &str) -> Vec<String> {
    if will.setup.cloudinit.is_none() {
        return Vec::new();
    }
    let (id, storage) = (will.guest, word(storage));
    let listed = format!("pvesm list {storage} --vmid {id} | grep -oE '^\\S+vm-{id}-cloudinit\\S*'");
    vec![
        format!("test -z \"$(find /etc/pve/nodes -name {id}.conf)\""),
        format!("for volume in $({listed}); do pvesm free \"$volume\"; done"),
    ]
}

pub fn file(will: &Will, node: &NodeName) -> String {
    word(&format!("/etc/pve/nodes/{node}/{}", file_in_node(will)))
}

fn file_in_node(will: &Will) -> String {
    let folder = if will.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
    format!("{folder}/{}.conf", will.guest)
}

/// The guest's path in the API, for `pvesh`.
pub fn api_path(will: &Will, node: &NodeName) -> String {
    let half = if will.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
    word(&format!("/nodes/{node}/{half}/{}", will.guest))
}

/// Each try has a name of its own, so that no parked file replaces another.
pub fn parked(will: &Will, node: &NodeName, outage: &Outage, tries: usize) -> String {
    format!("{}.parked-{}-{tries}", file(will, node), outage.since.strftime(PARKED_AT))
}

/// The parked file that has the configuration from before the fault. After failed tries there may be several.
pub fn first_parked(line: &PlanLine, outage: &Outage) -> String {
    if line.failed.is_empty() {
        return parked(&line.will, &line.folder, outage, 0);
    }
    let (file, at) = (file_in_node(&line.will), outage.since.strftime(PARKED_AT));
    format!("\"$(ls -tr /etc/pve/nodes/*/{file}.parked-{at}-* | head -n 1)\"")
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
pub fn stopped(will: &Will, node: &NodeName, stop: bool) -> Vec<String> {
    let status = format!("{}/status", api_path(will, node));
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
