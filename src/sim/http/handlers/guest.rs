//! Handlers that report a guest's current state, as its own node sees it. They return a 500 error if the guest's
//! configuration is on another node.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestKind;
use serde_json::{Map, Value, json};

use super::cluster::GUEST_DISK_BYTES;
use super::{config_digest, json_object};
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::world::backups::guest_mac;
use crate::world::build::{CD_DRIVE, DEFAULT_CPU};
use crate::world::guest_settings::SimConfigVersion;
use crate::world::volumes::disk_config_value;
use crate::world::{SimCluster, SimGuest, SimRefusal};

/// The slot of a VM's cloud-init drive.
const CLOUDINIT_DRIVE: &str = "ide3";

impl SimApiCall<'_> {
    /// Returns the guest named in the path, or an error if it is not on the node named in the path.
    pub(crate) fn guest_named_in_path(&self, kind: GuestKind) -> Result<&SimGuest, SimRefusal> {
        self.world.find_guest_on(self.executing_node, self.guest_id(), Some(kind))
    }

    pub(crate) fn get_guest_list(&self, kind: GuestKind) -> CallResult {
        let full = self.params.is_true("full");
        let here =
            self.world.guests.iter().filter(|(id, guest)| {
                &guest.node == self.executing_node && guest.kind == kind && self.may_see_guest(**id)
            });
        let rows = here.map(|(id, guest)| {
            let mut row = self.guest_status_fields(*id, guest);
            if kind == GuestKind::Qemu && !full {
                row.remove("qmpstatus");
            }
            Value::Object(row)
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    pub(crate) fn get_guest_status(&self, kind: GuestKind) -> CallResult {
        let id = self.guest_id();
        let guest = self.guest_named_in_path(kind)?;
        let mut current = self.guest_status_fields(id, guest);
        let state = self.guest_ha_state_name(id).filter(|_| self.world.ha.disarming.is_none());
        let ha = json_object([
            ("managed", Some(json!(u8::from(state.is_some())))),
            ("state", state.map(|word| json!(word))),
        ]);
        current.insert("ha".to_owned(), ha);

        let vitals = self.world.read_vitals(guest);
        if let Some(bytes) = vitals.written_bytes {
            current.insert("diskwrite".to_owned(), json!(bytes));
        }
        if let Some(stamp) = vitals.heartbeat {
            let balloon = json!({"actual": guest.memory, "max_mem": guest.memory, "last_update": stamp});
            current.insert("ballooninfo".to_owned(), balloon);
        }
        Ok(SimResponse::from_data(Value::Object(current)))
    }

    /// Returns the fields that the guest list and `status/current` share.
    fn guest_status_fields(&self, id: GuestId, guest: &SimGuest) -> Map<String, Value> {
        let up = guest.is_active();
        let used = if up { guest.memory_used.min(guest.memory) } else { 0 };
        let vitals = self.world.read_vitals(guest);
        let mut state = json!({
            "vmid": id, "name": guest.name, "status": if up { "running" } else { "stopped" },
            "cpus": guest.cpus, "cpu": if up { 0.1 } else { 0.0 }, "maxmem": guest.memory, "mem": used,
            "maxdisk": GUEST_DISK_BYTES, "disk": 0, "netin": vitals.received_bytes, "netout": vitals.sent_bytes,
            "uptime": vitals.uptime_secs,
        });
        match guest.kind {
            GuestKind::Lxc => {
                state["type"] = json!("lxc");
                for zero in ["swap", "maxswap", "diskread"] {
                    state[zero] = json!(0);
                }
                state["diskwrite"] = json!(vitals.written_bytes);
            }
            GuestKind::Qemu => {
                state["memhost"] = json!(used);
                state["qmpstatus"] = json!(guest.run.qemu_status());
            }
        }
        if up {
            state["pid"] = json!(1000 + id.0);
            for kind in ["cpusome", "cpufull", "iosome", "iofull", "memorysome", "memoryfull"] {
                state[format!("pressure{kind}")] = json!(0.0);
            }
        }
        if let Some(lock) = &guest.lock {
            state["lock"] = json!(lock);
        }
        if let Some(machine) = guest.machine.as_ref().filter(|_| up) {
            state["running-machine"] = json!(machine);
        }
        if guest.template {
            state["template"] = json!(1);
        }
        match state {
            Value::Object(map) => map,
            _ => Map::new(),
        }
    }

    /// The simulation has no firewall. Proxmox then answers with the digest of no options.
    pub(crate) fn get_firewall_options(&self) -> CallResult {
        Ok(SimResponse::from_data(json!({ "digest": "da39a3ee5e6b4b0d3255bfef95601890afd80709" })))
    }

    pub(crate) fn get_guest_config(&self, kind: GuestKind) -> CallResult {
        let id = self.guest_id();
        let guest = self.guest_named_in_path(kind)?;
        let mut config = match kind {
            GuestKind::Qemu => qemu_config(id, guest),
            GuestKind::Lxc => lxc_config(id, guest),
        };
        for disk in self.world.configured_disks(id, guest) {
            config[&disk.key] = json!(disk_config_value(&disk));
        }
        for (key, value) in guest.device_config_lines() {
            config[key] = json!(value);
        }
        add_hardware_settings_to_config(&mut config, guest, self.world);
        let version =
            if self.params.is_true("current") { SimConfigVersion::Current } else { SimConfigVersion::WithPending };
        add_further_settings_to_config(&mut config, guest, version);
        self.add_ip_and_cd_image(id, &mut config);
        let identity = self.world.guest_identity(id, guest);
        if let Some((uuid, ctime)) = identity.uuid.zip(identity.ctime) {
            config["smbios1"] = json!(format!("uuid={uuid}"));
            config["meta"] = json!(format!("creation-qemu=10.1.2,ctime={}", ctime.as_second()));
        }
        if let Some((card, address)) = config["net0"].as_str().zip(identity.macs.first()) {
            config["net0"] = json!(card.replace(&guest_mac(id, kind).to_uppercase(), &address.to_uppercase()));
        }
        if let Some(settings) = config.as_object_mut() {
            settings.retain(
                |key, _| if guest.is_empty_shell { key == "memory" } else { key != "net0" || guest.has_network() },
            );
        }
        if !guest.tags.is_empty() {
            config["tags"] = json!(guest.tags.join(";"));
        }
        if let Some(notes) = &guest.notes {
            config["description"] = json!(notes);
        }
        if let Some(startup) = startup_option(guest) {
            config["startup"] = json!(startup);
        }
        if guest.onboot {
            config["onboot"] = json!(1);
        }
        if guest.template {
            config["template"] = json!(1);
        }
        if let Some(lock) = &guest.lock {
            config["lock"] = json!(lock);
        }
        if let Some((script, _)) = &guest.hookscript {
            config["hookscript"] = json!(script);
        }
        if let Some(last) = guest.snapshots.last() {
            config["parent"] = json!(last);
        }
        config["digest"] = json!(config_digest(&config.to_string()));
        Ok(SimResponse::from_data(config))
    }

    /// Returns the guest's local disks, as Proxmox lists them under `local_disks` when asked whether the guest can
    /// migrate.
    pub(crate) fn local_disk_rows(&self, guest: &SimGuest) -> Vec<Value> {
        let row = |volume: &str, drive: &str| {
            json!({
                "volid": volume, "drivename": drive, "cdrom": 0, "is_cloudinit": 0, "is_attached": 1,
                "is_unused": 0, "is_vmstate": 0, "is_tpmstate": 0, "replicate": 1, "shared": 0,
            })
        };
        let mut rows = Vec::new();
        for (number, (volume, size)) in guest.local_disks.iter().enumerate() {
            let mut disk = row(volume, &format!("scsi{number}"));
            disk["size"] = json!(size);
            if !guest.snapshots.is_empty() {
                let snapshots: Map<String, Value> =
                    guest.snapshots.iter().map(|name| (name.clone(), json!(1))).collect();
                disk["referenced_in_snapshot"] = Value::Object(snapshots);
            }
            rows.push(disk);
        }
        if let Some(image) = &guest.local_cdrom {
            let mut disc = row(image, CD_DRIVE);
            disc["cdrom"] = json!(1);
            disc["size"] = json!(0);
            rows.push(disc);
        }
        if let Some(volume) = &guest.cloudinit {
            let mut disc = row(volume, CLOUDINIT_DRIVE);
            disc["cdrom"] = json!(1);
            disc["is_cloudinit"] = json!(1);
            rows.push(disc);
        }
        rows
    }
}

fn startup_option(guest: &SimGuest) -> Option<String> {
    let parts = [("order", guest.start_order), ("up", guest.start_delay_secs), ("down", guest.shutdown_limit_secs)];
    let parts: Vec<String> = parts.into_iter().filter_map(|(key, value)| Some(format!("{key}={}", value?))).collect();
    (!parts.is_empty()).then(|| parts.join(","))
}

fn qemu_config(id: GuestId, guest: &SimGuest) -> Value {
    let seed = config_digest(&format!("{id}"));
    let mut config = json!({
        "name": guest.name, "memory": (guest.memory >> 20).to_string(), "cores": guest.cpus,
        "cpu": guest.cpu.as_deref().unwrap_or(DEFAULT_CPU), "ostype": "l26", "scsihw": "virtio-scsi-pci", "boot": "order=scsi0",
        "net0": format!("virtio={},{}", guest_mac(id, guest.kind).to_uppercase(), guest.network_card_options()),
        "vmgenid": format!("{}-{}-4000-8000-{}", &seed[24..32], &seed[32..36], &seed[..12]),
    });
    if let Some(image) = &guest.local_cdrom {
        config[CD_DRIVE] = json!(format!("{image},media=cdrom"));
    }
    if let Some(volume) = &guest.cloudinit {
        config[CLOUDINIT_DRIVE] = json!(format!("{volume},media=cdrom"));
    }
    config
}

/// Adds the guest's hardware settings to `config`. A mapped device that can be migrated live is written in the form
/// that Proxmox uses for a vGPU (a "mediated device").
fn add_hardware_settings_to_config(config: &mut Value, guest: &SimGuest, world: &SimCluster) {
    let hardware = &guest.hardware;
    if let Some((sockets, cores)) = hardware.topology {
        config["sockets"] = json!(sockets);
        config["cores"] = json!(cores);
    }
    if guest.cpus < guest.max_cpus() {
        config["vcpus"] = json!(guest.cpus);
    }
    if let Some((snippet, _)) = &hardware.cicustom {
        config["cicustom"] = json!(format!("user={snippet}"));
    }
    if hardware.vnc_clipboard {
        config["vga"] = json!("std,clipboard=vnc");
    }
    for (key, name) in &hardware.mapped {
        let mediated = if world.is_mapping_live_migratable(name) { ",mdev=nvidia-660" } else { "" };
        config[key] =
            json!(if key.starts_with("virtiofs") { name.clone() } else { format!("mapping={name}{mediated}") });
    }
}

/// Proxmox lists raw LXC keys as pairs under the key `lxc`.
fn add_further_settings_to_config(config: &mut Value, guest: &SimGuest, version: SimConfigVersion) {
    let mut raw_lines = Vec::new();
    for setting in guest.settings_in(version) {
        if setting.key.starts_with("lxc.") {
            raw_lines.push(json!([setting.key, setting.value]));
        } else {
            config[&setting.key] = json!(setting.value);
        }
    }
    if !raw_lines.is_empty() {
        config["lxc"] = Value::Array(raw_lines);
    }
}

fn lxc_config(id: GuestId, guest: &SimGuest) -> Value {
    json!({
        "hostname": guest.name, "memory": guest.memory >> 20, "cores": guest.cpus, "swap": 0,
        "arch": "amd64", "ostype": "debian", "unprivileged": 1,
        "net0": format!("name=eth0,{},hwaddr={}", guest.network_card_options(), guest_mac(id, guest.kind).to_uppercase()),
    })
}
