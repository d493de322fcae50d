//! Devices, paths and settings that tie a guest to its node, each with a remedy.

use pitlane_model::text::words::format_list;

use super::UnmetRequirement;
use super::needs::GuestNeeds;

/// Proxmox lists this key in addition to `virtiofs0`, for the same share.
const ANY_VIRTIOFS: &str = "virtiofs";
const VNC_CLIPBOARD: &str = "clipboard=vnc";

pub(super) fn find_tie_to_local_devices(guest: &GuestNeeds) -> Option<UnmetRequirement> {
    let has_share =
        guest.devices.iter().any(|device_key| device_family(device_key) == ANY_VIRTIOFS && *device_key != ANY_VIRTIOFS);
    let devices: Vec<&str> =
        guest.devices.iter().copied().filter(|device_key| !has_share || *device_key != ANY_VIRTIOFS).collect();
    let first = *devices.first()?;
    if guest.is_recovery_after_node_failure() {
        let reason = format!("it uses {} of {}", format_list(&devices), guest.source);
        return Some(UnmetRequirement::new_certain(reason, remedy_for_recovery(first)));
    }
    let named = |device_key: &&str| match *device_key {
        VNC_CLIPBOARD => "the VNC clipboard (vga: clipboard=vnc)".to_owned(),
        device_key => device_key.to_owned(),
    };
    let reason = format!("it uses {}", format_list(devices.iter().map(named)));
    Some(UnmetRequirement::new_certain(reason, remedy_for_migration(guest, first)))
}

fn remedy_for_migration(guest: &GuestNeeds, device_key: &str) -> String {
    let id = guest.id;
    match device_family(device_key) {
        VNC_CLIPBOARD => format!(
            "set the clipboard of its display back to the default, or use machine version 10.1 or newer, and restart guest {id}; or shut it down"
        ),
        ANY_VIRTIOFS => {
            "a virtiofs share cannot migrate live: remove it and restart the guest, or shut the guest down".to_owned()
        }
        "amd-sev" | "intel-tdx" => "encrypted memory cannot migrate live: shut the guest down".to_owned(),
        "dev" => "if every node has that device, add its path to packing.every_node_offers; or shut the guest down"
            .to_owned(),
        "mp" | "rootfs" => {
            format!("if every node has that path, add shared=1 to {device_key} of container {id}; or shut it down")
        }
        _ if guest.requirements.mappings.contains_key(device_key) => {
            format!(
                "this mapped device cannot migrate live: detach it (qm set {id} --delete {device_key}), or shut the guest down"
            )
        }
        _ => String::new(),
    }
}

fn remedy_for_recovery(device_key: &str) -> &'static str {
    match device_family(device_key) {
        "hostpci" | "usb" => "use a resource mapping that another node has too, or list the guest in recovery.accept",
        _ => "",
    }
}

/// The key without its number: `usb` for `usb0`.
fn device_family(device_key: &str) -> &str {
    device_key.trim_end_matches(|c: char| c.is_ascii_digit())
}
