//! What makes real clusters hard. Each function gives lines of a script, or `None` where the cluster has no guest for them.
//! Lines that describe a cluster which could not exist are dropped by the caller.

use super::cluster::Dice;

type Feature = fn(&mut Dice) -> Option<String>;

/// A seed keeps its meaning as long as this list and its order stay.
pub const FEATURES: &[Feature] = &[
    storage_down,
    local_storage_down,
    storage_of_some_nodes,
    host_memory,
    zfs_cache,
    large_guest,
    overbooked,
    few_threads,
    processor_level,
    host_processor,
    local_disk,
    foreign_volume,
    local_image,
    hook_script,
    cloud_init_snippet,
    bridge,
    mapping,
    passthrough,
    vnc_clipboard,
    stopped_guest,
    node_rule,
    guests_apart,
    version_8,
    ceph,
    storage_lost_in_repair,
    storage_served_by_node,
    storage_served_by_guest,
    cloud_init_drive,
    protected_guest,
    reused_id,
    memory_overcommit,
];

/// A free ID on that node. Each feature has its own `nth`.
fn new_id(node: &str, nth: u32) -> String {
    format!("{}{nth}", node.trim_start_matches("pve"))
}

fn storage_down(dice: &mut Dice) -> Option<String> {
    let (guest, all) = (dice.any_guest()?, dice.nodes.join(" "));
    let down =
        dice.for_others(|dice, node| format!("storage nas {} on {node}", dice.pick(&["dies", "fails"])));
    Some(format!("shared-storage nas on {all}\ngive {guest} storage nas\n{down}"))
}

fn local_storage_down(dice: &mut Dice) -> Option<String> {
    let guest = dice.any_guest()?;
    Some(format!(
        "disk {guest} gib 4\n{}",
        dice.for_others(|_, node| format!("storage local-lvm dies on {node}"))
    ))
}

fn storage_of_some_nodes(dice: &mut Dice) -> Option<String> {
    Some(format!(
        "shared-storage san on {}\ngive {} storage san",
        dice.subject_and_others(),
        dice.any_guest()?
    ))
}

fn host_memory(dice: &mut Dice) -> Option<String> {
    Some(dice.for_others(|dice, node| format!("node {node} uses {}", dice.pick(&[24, 40, 48, 56]))))
}

fn zfs_cache(dice: &mut Dice) -> Option<String> {
    let gib = dice.pick(&[6, 16, 32]);
    let setting = if dice.percent(50) { format!("reclaimable-memory {gib}") } else { String::new() };
    Some(dice.nodes.iter().map(|node| format!("node {node} caches {gib}\n")).collect::<String>() + &setting)
}

fn large_guest(dice: &mut Dice) -> Option<String> {
    let (id, gib, ha) = (new_id(&dice.subject, 10), dice.pick(&[20, 30]), dice.pick(&["", "", " ha"]));
    let hosts = if dice.percent(50) { host_memory(dice)? } else { String::new() };
    Some(format!("vm {id} on {} gib {gib}{ha}\ngive {id} use {gib}\n{hosts}", dice.subject))
}

/// Containers with generous limits and ballooned machines: much is promised, little is used.
fn overbooked(dice: &mut Dice) -> Option<String> {
    Some(overbooked_with(dice, 11))
}

fn overbooked_with(dice: &mut Dice, nth: u32) -> String {
    dice.for_others(|dice, node| {
        let (id, kind) = (new_id(node, nth), dice.pick(&["vm", "ct"]));
        format!("{kind} {id} on {node} gib 60\ngive {id} use {}", dice.pick(&[2, 20, 50]))
    })
}

fn few_threads(dice: &mut Dice) -> Option<String> {
    let (guest, size) =
        (dice.vm()?, dice.pick(&["1 cores 12", "2 cores 6", "2 cores 8 vcpus 4", "1 cores 8"]));
    let small = dice.for_others(|_, node| format!("node {node} threads 8"));
    Some(format!("give {guest} sockets {size}\n{small}"))
}

fn processor_level(dice: &mut Dice) -> Option<String> {
    let (guest, level) = (dice.vm()?, dice.pick(&[3, 4]));
    let others = dice.for_others(|dice, node| format!("node {node} level {}", dice.pick(&[2, 2, 4])));
    Some(format!("node {} level {level}\ncpu x86-64-v{level} {guest}\n{others}", dice.subject))
}

/// Microcode and BIOS settings switch features of equal processors off; `pti` is the kernel's own flag.
fn host_processor(dice: &mut Dice) -> Option<String> {
    let guest = dice.vm()?;
    let changes = ["flags -fma", "flags +hle +rtm", "flags +pti", "level 2", "level 4"];
    let others = dice.for_others(|dice, node| format!("node {node} {}", dice.pick(&changes)));
    let own = dice.pick(&["+constant_tsc", "+hle +rtm"]);
    Some(format!("cpu host {guest}\nnode {} flags {own}\n{others}", dice.subject))
}

fn local_disk(dice: &mut Dice) -> Option<String> {
    let (guest, replica) = (dice.any_guest()?, dice.others().pop());
    let replica = replica.map(|node| format!("replica {guest} on {node}")).unwrap_or_default();
    Some(format!("disk {guest} gib 4\n{replica}"))
}

fn foreign_volume(dice: &mut Dice) -> Option<String> {
    Some(format!("give {} volume-of 9999", dice.any_guest()?))
}

fn local_image(dice: &mut Dice) -> Option<String> {
    let (id, ha) = (new_id(&dice.subject, 12), dice.pick(&["", " ha"]));
    Some(format!("vm {id} on {} gib 2 cdrom local:iso/tools.iso{ha}", dice.subject))
}

fn hook_script(dice: &mut Dice) -> Option<String> {
    Some(format!("give {} hookscript on {}", dice.any_guest()?, dice.subject_and_others()))
}

fn cloud_init_snippet(dice: &mut Dice) -> Option<String> {
    Some(format!("give {} cicustom on {}", dice.vm()?, dice.subject_and_others()))
}

fn bridge(dice: &mut Dice) -> Option<String> {
    let (id, kind, ha) = (new_id(&dice.subject, 13), dice.pick(&["vm", "ct"]), dice.pick(&["", " ha"]));
    let nodes = dice.subject_and_others();
    Some(format!("bridge vmbr7 on {nodes}\n{kind} {id} on {} gib 2 bridge vmbr7{ha}", dice.subject))
}

fn mapping(dice: &mut Dice) -> Option<String> {
    let (key, live) = dice.pick(&[
        ("hostpci0", " live"),
        ("hostpci0", " live"),
        ("hostpci0", ""),
        ("usb0", ""),
        ("virtiofs0", ""),
    ]);
    Some(format!(
        "mapping device{live} on {}\ngive {} {key} mapping device",
        dice.subject_and_others(),
        dice.vm()?
    ))
}

fn passthrough(dice: &mut Dice) -> Option<String> {
    let (id, kind) = (new_id(&dice.subject, 14), dice.pick(&["vm", "stopped"]));
    Some(format!(
        "{kind} {id} on {} gib 2 device hostpci0{}",
        dice.subject,
        if kind == "vm" { "" } else { " noboot" }
    ))
}

/// Machines before 10.1 cannot move live with it.
fn vnc_clipboard(dice: &mut Dice) -> Option<String> {
    let (id, all) = (new_id(&dice.subject, 15), dice.nodes.join(" "));
    let machine = dice.pick(&["pc-q35-9.2", "pc-q35-10.1"]);
    let guest = format!("vm {id} on {} gib 2 machine {machine}", dice.subject);
    Some(format!("machine {machine} on {all}\n{guest}\ngive {id} vnc-clipboard"))
}

fn stopped_guest(dice: &mut Dice) -> Option<String> {
    let (id, extra) = (new_id(&dice.subject, 16), dice.pick(&["", " ha", " disk 4", " cpus 16"]));
    Some(format!("stopped {id} on {} gib 30 noboot{extra}", dice.subject))
}

fn node_rule(dice: &mut Dice) -> Option<String> {
    let (guest, kind) = (dice.guest(|guest| guest.has_ha)?, dice.pick(&["strict", "strict", "prefers"]));
    Some(format!("{kind} licence {guest} on {}", dice.subject_and_others()))
}

fn guests_apart(dice: &mut Dice) -> Option<String> {
    let (guest, node) = (dice.guest(|guest| guest.has_ha)?, dice.others().pop()?);
    let twin = new_id(&node, 17);
    Some(format!("vm {twin} on {node} gib 2 ha\napart twins {guest} {twin}"))
}

/// Half way through the upgrade from Proxmox VE 8 to 9.
fn version_8(dice: &mut Dice) -> Option<String> {
    let others = dice.for_others(|_, node| format!("node {node} runs 8.4.14"));
    Some(if dice.percent(50) { format!("{others}node {} runs 8.4.14", dice.subject) } else { others })
}

fn ceph(dice: &mut Dice) -> Option<String> {
    let pool = dice.pick(&["", "", "pool rbd size 2 min 2", "pool rbd size 2 min 1"]);
    (dice.nodes.len() >= 3).then(|| format!("ceph 2\n{pool}"))
}

/// The driver of the storage is missing for the new kernel, say.
fn storage_lost_in_repair(dice: &mut Dice) -> Option<String> {
    Some(format!("storage {} dies at-boot on {}", dice.pick(&["ceph-vm", "local-lvm"]), dice.subject))
}

fn storage_served_by_node(dice: &mut Dice) -> Option<String> {
    let server = if dice.percent(50) { dice.subject.clone() } else { dice.others().pop()? };
    let address = 10 + server.trim_start_matches("pve").parse::<u32>().ok()?;
    let storage = format!("shared tank kind nfs server 10.99.0.{address} by node {server}");
    Some(format!("{storage}\nlies {} on tank", dice.any_guest()?))
}

/// A NAS in a machine that has the disk controller, in a container, or in a machine that can move.
fn storage_served_by_guest(dice: &mut Dice) -> Option<String> {
    let (id, node) = (new_id(&dice.subject, 18), dice.subject.clone());
    let (kind, extra) = dice.pick(&[("vm", " device hostpci0"), ("vm", ""), ("ct", "")]);
    let server = format!("{kind} {id} on {node} gib 2{extra}\naddress {id} 10.50.0.9");
    Some(format!(
        "{server}\nshared vault kind nfs server 10.50.0.9 by guest {id}\nlies {} on vault",
        dice.any_guest()?
    ))
}

fn cloud_init_drive(dice: &mut Dice) -> Option<String> {
    let (id, disk) = (new_id(&dice.subject, 19), dice.pick(&["", " disk 4"]));
    let guest = format!("vm {id} on {} gib 2{disk}", dice.subject);
    Some(if dice.percent(50) {
        format!("{guest} cloudinit")
    } else {
        format!("{guest}\nconfig {id} shared-cloudinit")
    })
}

/// With a disk that its replica lacks, so that a recovery has to change its configuration.
fn protected_guest(dice: &mut Dice) -> Option<String> {
    let (guest, node) = (dice.any_guest()?, dice.others().pop()?);
    let replica = format!("disk {guest} gib 1 unreplicated\nreplica {guest} on {node}");
    let replica = if dice.percent(50) { replica } else { String::new() };
    Some(format!("config {guest} protected\ndisk {guest} gib 2\n{replica}"))
}

/// Last night's backup is of the guest that had the ID before.
fn reused_id(dice: &mut Dice) -> Option<String> {
    let guest = dice.vm()?;
    Some(format!("disk {guest} gib 2\nmade {guest} 1h"))
}

fn memory_overcommit(dice: &mut Dice) -> Option<String> {
    let guests = if dice.percent(70) { overbooked_with(dice, 20) } else { String::new() };
    Some(format!("memory-overcommit {}\n{guests}", dice.pick(&[2, 3])))
}
