//! Extracts what a guest's configuration requires of its node.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{
    ClassifiedSettings, DRIVE_KEY_PREFIXES, DriveSetting, FileRole, GuestKind, GuestRequirements, NetworkCard,
    ResourceMapping, VlanSet,
};

use super::bindings::is_cloudinit_drive;
use super::wire::{PreconditionsResponse, RawGuestConfig};

pub(super) fn has_filtered_card(config: &RawGuestConfig) -> bool {
    let is_on = |value| matches!(value, "1" | "on" | "yes" | "true");
    config.numbered_keys_and_values("net").any(|(_, card)| property_value(card, "firewall").is_some_and(is_on))
}

pub(crate) fn parse_requirements(kind: GuestKind, config: &RawGuestConfig) -> GuestRequirements {
    let settings = ClassifiedSettings::new(kind, &config.all_settings()).needs;
    let files = required_files(config);
    let network_cards = network_cards(kind, config);
    let disconnected_bridges = disconnected_bridges(config);
    let uses_firewall = has_filtered_card(config);
    if kind == GuestKind::Lxc {
        return GuestRequirements {
            settings,
            files,
            network_cards,
            disconnected_bridges,
            uses_firewall,
            ..GuestRequirements::default()
        };
    }
    let cpu = config.get("cpu").unwrap_or_default();
    let count = |key| config.get(key).and_then(|text| text.parse::<u32>().ok()).unwrap_or(1);
    // A machine type without a version, such as `q35`, means whichever version the node has.
    let machine = config.get("machine").and_then(|value| named_or_bare_property_value(value, "type"));
    GuestRequirements {
        cpu: named_or_bare_property_value(cpu, "cputype").map(str::to_owned),
        cpu_flags: added_cpu_flags(cpu),
        is_emulated: config.get("kvm").is_some() && !config.is_option_enabled("kvm"),
        network_cards,
        disconnected_bridges,
        uses_firewall,
        vcpus: Some(count("sockets").saturating_mul(count("cores"))),
        machine: machine.filter(|machine| machine.contains('.')).map(str::to_owned),
        settings,
        files,
        mappings: resource_mappings(config),
    }
}

/// Records on which nodes each resource mapping is missing. For a token without `Mapping.Audit`, the migration
/// preconditions are the only source of that.
pub(crate) fn record_nodes_lacking_mappings(
    requirements: &mut GuestRequirements,
    preconditions: &PreconditionsResponse,
) {
    // Early 8.x releases list no nodes for a running guest.
    if preconditions.allowed_nodes.is_none() && preconditions.not_allowed_nodes.is_empty() {
        return;
    }
    for (key, mapping) in &mut requirements.mappings {
        let nodes = preconditions.not_allowed_nodes.iter();
        let without = nodes.filter(|(_, why)| why.unavailable_resources.0.contains(key));
        mapping.missing_on = Some(without.map(|(node, _)| NodeName::from(node.as_str())).collect());
    }
}

/// Returns the enabled CPU flags: `aes` and `md_clear` for `flags=+aes;-pcid;+md-clear`.
fn added_cpu_flags(cpu_setting: &str) -> BTreeSet<String> {
    let flags = property_value(cpu_setting, "flags").into_iter().flat_map(|flags| flags.split(';'));
    flags.filter_map(|flag| flag.strip_prefix('+')).map(|flag| flag.replace(['-', '.'], "_")).collect()
}

fn network_cards(kind: GuestKind, config: &RawGuestConfig) -> Vec<NetworkCard> {
    let cards = config.numbered_keys_and_values("net").filter_map(|(_, text)| {
        let is_virtio =
            property_value(text, "virtio").is_some() || named_or_bare_property_value(text, "model") == Some("virtio");
        // Proxmox ignores the MTU of a virtual machine's other card models.
        let mtu = if is_virtio || kind == GuestKind::Lxc { property_value(text, "mtu") } else { None };
        // A disconnected card needs no VLAN. Its trunks and MTU can still prevent a start.
        let is_connected = is_card_connected(text);
        Some(NetworkCard {
            bridge: property_value(text, "bridge")?.to_owned(),
            tag: property_value(text, "tag").filter(|_| is_connected).and_then(|tag| tag.parse().ok()),
            trunks: property_value(text, "trunks").and_then(parse_trunks).unwrap_or_default(),
            mtu: mtu.and_then(|mtu| mtu.parse().ok()),
        })
    });
    cards.filter(NetworkCard::has_vlans_or_mtu).collect()
}

/// A list that cannot be read may name any VLAN.
fn parse_trunks(list: &str) -> Option<VlanSet> {
    VlanSet::parse(list).or_else(|| VlanSet::parse("1-4094"))
}

fn is_card_connected(card: &str) -> bool {
    property_value(card, "link_down") != Some("1")
}

fn disconnected_bridges(config: &RawGuestConfig) -> BTreeSet<String> {
    let bridges = |is_connected: bool| -> BTreeSet<String> {
        let cards = config.numbered_keys_and_values("net").filter(|(_, card)| is_card_connected(card) == is_connected);
        cards.filter_map(|(_, card)| property_value(card, "bridge")).map(str::to_owned).collect()
    };
    bridges(false).difference(&bridges(true)).cloned().collect()
}

fn required_files(config: &RawGuestConfig) -> BTreeMap<String, FileRole> {
    let drives = DRIVE_KEY_PREFIXES
        .iter()
        .flat_map(|family| config.numbered_keys_and_values(family))
        .map(|(_, value)| DriveSetting::parse(value));
    let discs = drives.filter(|drive| drive.is_cdrom() && drive.storage_name().is_some());
    let role = |volume| if is_cloudinit_drive(volume) { FileRole::CloudInitDrive } else { FileRole::CdImage };
    let mut files: BTreeMap<_, _> = discs.map(|drive| (drive.volume.to_owned(), role(drive.volume))).collect();
    // The cloud-init snippets in `cicustom` are used only if the guest has a cloud-init drive.
    if files.values().any(|role| *role == FileRole::CloudInitDrive) {
        let snippets = config.get("cicustom").into_iter().flat_map(|value| value.split(','));
        let volumes = snippets.filter_map(|part| Some(part.split_once('=')?.1));
        files.extend(volumes.map(|volume| (volume.to_owned(), FileRole::CloudInitSnippet)));
    }
    files.extend(config.get("hookscript").map(|script| (script.to_owned(), FileRole::HookScript)));
    files
}

fn resource_mappings(config: &RawGuestConfig) -> BTreeMap<String, ResourceMapping> {
    let mapping = |key: &str, name: &str, shareable| {
        (key.to_owned(), ResourceMapping { name: name.to_owned(), shareable, missing_on: None })
    };
    let devices = config.numbered_keys_and_values("hostpci").chain(config.numbered_keys_and_values("usb")).filter_map(
        |(key, value)| Some(mapping(key, property_value(value, "mapping")?, property_value(value, "mdev").is_some())),
    );
    let directories = config
        .numbered_keys_and_values("virtiofs")
        .filter_map(|(key, value)| Some(mapping(key, named_or_bare_property_value(value, "dirid")?, true)));
    devices.chain(directories).collect()
}

/// Returns one value of a property string such as `mapping=gpu,pcie=1`.
fn property_value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.split(',').find_map(|part| part.strip_prefix(name)?.strip_prefix('='))
}

/// Returns the value of the property whose name may be omitted, as in `host,flags=+aes` or `cputype=host`.
pub(super) fn named_or_bare_property_value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    property_value(text, name).or_else(|| text.split(',').find(|part| !part.is_empty() && !part.contains('=')))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vm_requirements(json: &str) -> GuestRequirements {
        parse_requirements(GuestKind::Qemu, &serde_json::from_str(json).expect("a configuration"))
    }

    #[test]
    fn a_disconnected_card_needs_no_vlan() {
        let json = r#"{"net0":"bridge=vmbr1,tag=5,link_down=1","net1":"bridge=vmbr1,tag=6,link_down=0"}"#;
        let cards = network_cards(GuestKind::Lxc, &serde_json::from_str(json).expect("a configuration"));
        assert_eq!(cards.iter().map(|card| card.tag).collect::<Vec<_>>(), [Some(6)]);
    }

    #[test]
    fn one_card_is_enough_to_need_the_firewall_or_a_link() {
        let read = vm_requirements(
            r#"{"net0":"bridge=vmbr0,firewall=1","net1":"bridge=vmbr0,link_down=1","net2":"bridge=vmbr1,link_down=1"}"#,
        );
        assert!(read.uses_firewall);
        assert_eq!(Vec::from_iter(read.disconnected_bridges), ["vmbr1"]);
        assert!(!vm_requirements(r#"{"net0":"bridge=vmbr0,firewall=0"}"#).uses_firewall);
    }

    #[test]
    fn the_processor_is_read_with_all_its_sockets_and_added_features() {
        let read =
            vm_requirements(r#"{"cpu":"flags=+aes;-pcid;+md-clear,cputype=host","sockets":2,"cores":24,"vcpus":4}"#);
        assert_eq!((read.cpu.as_deref(), read.vcpus), (Some("host"), Some(48)));
        assert_eq!(Vec::from_iter(read.cpu_flags), ["aes", "md_clear"]);
        let plain = vm_requirements(r#"{"machine":"q35,viommu=virtio"}"#);
        assert_eq!((plain.cpu, plain.vcpus, plain.machine), (None, Some(1), None));
        assert_eq!(
            vm_requirements(r#"{"machine":"type=pc-q35-9.2+pve1"}"#).machine.as_deref(),
            Some("pc-q35-9.2+pve1")
        );
    }

    #[test]
    fn a_card_is_read_with_its_vlans_and_the_mtu_that_proxmox_applies() {
        let read = vm_requirements(
            r#"{"kvm":0,"net0":"virtio=BC:24:11:00:00:01,bridge=vmbr1,tag=5,trunks=7-8;20,mtu=9000",
            "net1":"e1000=BC:24:11:00:00:02,bridge=vmbr0,mtu=9000"}"#,
        );
        let [card] = read.network_cards.as_slice() else { panic!("{read:?}") };
        assert_eq!(card.vlans().collect::<Vec<_>>(), [5, 7, 8, 20]);
        assert_eq!(card.mtu, Some(9000));
        assert!(read.is_emulated);
    }

    #[test]
    fn unreadable_trunks_count_as_every_vlan() {
        let read = vm_requirements(r#"{"net0":"virtio=BC:24:11:00:00:01,bridge=vmbr1,trunks=7;20-99999"}"#);
        assert_eq!(read.network_cards[0].trunks.to_string(), "1-4094");
    }

    #[test]
    fn snippets_count_only_with_a_cloud_init_drive() {
        let custom = r#""cicustom":"user=local:snippets/u.yaml,network=nas:snippets/n.yaml""#;
        assert!(vm_requirements(&format!("{{{custom}}}")).files.is_empty());
        let read = vm_requirements(&format!(
            r#"{{{custom},"ide0":"nas:iso/a.iso,media=cdrom","ide1":"none,media=cdrom","ide2":"tank:vm-1-cloudinit,media=cdrom"}}"#
        ));
        let files: Vec<_> = read.files.iter().map(|(volume, role)| (volume.as_str(), *role)).collect();
        let expected = [
            ("local:snippets/u.yaml", FileRole::CloudInitSnippet),
            ("nas:iso/a.iso", FileRole::CdImage),
            ("nas:snippets/n.yaml", FileRole::CloudInitSnippet),
            ("tank:vm-1-cloudinit", FileRole::CloudInitDrive),
        ];
        assert_eq!(files, expected);
    }

    #[test]
    fn mappings_get_their_nodes_from_the_preconditions() {
        let mut read = vm_requirements(
            r#"{"hostpci0":"mapping=gpu,mdev=nvidia-660","hostpci1":"0000:01:00","usb0":"mapping=dongle","virtiofs0":"share,cache=auto"}"#,
        );
        let answer = |json| serde_json::from_str::<PreconditionsResponse>(json).expect("preconditions");
        record_nodes_lacking_mappings(&mut read, &answer(r#"{"running":1}"#));
        assert!(read.mappings.values().all(|mapping| mapping.missing_on.is_none()), "it names no node");
        let named = answer(r#"{"not_allowed_nodes":{"pve2":{},"pve3":{"unavailable-resources":["usb0"]}}}"#);
        record_nodes_lacking_mappings(&mut read, &named);
        let found = read.mappings.values();
        let found = found.map(|one| (one.name.as_str(), one.shareable, one.missing_on.as_ref().map(BTreeSet::len)));
        let expected = [("gpu", true, Some(0)), ("dongle", false, Some(1)), ("share", true, Some(0))];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
