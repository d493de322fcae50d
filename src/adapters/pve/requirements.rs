//! Reads what a guest's configuration asks of its node. Pure.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{FileRole, GuestKind, Requirements, ResourceMapping};

use super::bindings::{DRIVES, Drive, is_cloudinit};
use super::wire::{GuestConfig, Preconditions};

pub fn read(kind: GuestKind, config: &GuestConfig) -> Requirements {
    let files = files(config);
    if kind == GuestKind::Lxc {
        return Requirements { files, ..Requirements::default() };
    }
    let cpu = config.get("cpu").unwrap_or_default();
    let count = |key| config.get(key).and_then(|text| text.parse::<u32>().ok()).unwrap_or(1);
    // Plain `q35` is whatever the node has.
    let machine = config.get("machine").and_then(|value| default_property(value, "type"));
    Requirements {
        cpu: default_property(cpu, "cputype").map(str::to_owned),
        cpu_flags: added_flags(cpu),
        vcpus: Some(count("sockets").saturating_mul(count("cores"))),
        machine: machine.filter(|machine| machine.contains('.')).map(str::to_owned),
        files,
        mappings: mappings(config),
    }
}

/// The preconditions of a migration are the only place where a token without `Mapping.Audit` learns which nodes have a mapping.
pub fn add_nodes_of_mappings(requirements: &mut Requirements, preconditions: &Preconditions) {
    // Early releases of 8 name no nodes for a running guest.
    if preconditions.allowed_nodes.is_none() && preconditions.not_allowed_nodes.is_empty() {
        return;
    }
    for (key, mapping) in &mut requirements.mappings {
        let nodes = preconditions.not_allowed_nodes.iter();
        let without = nodes.filter(|(_, why)| why.unavailable_resources.0.contains(key));
        mapping.missing_on = Some(without.map(|(node, _)| NodeName(node.clone())).collect());
    }
}

/// `aes` and `md_clear` of `flags=+aes;-pcid;+md-clear`.
fn added_flags(cpu: &str) -> BTreeSet<String> {
    let flags = property(cpu, "flags").into_iter().flat_map(|flags| flags.split(';'));
    flags.filter_map(|flag| flag.strip_prefix('+')).map(|flag| flag.replace(['-', '.'], "_")).collect()
}

fn files(config: &GuestConfig) -> BTreeMap<String, FileRole> {
    let drives =
        DRIVES.iter().flat_map(|family| config.numbered(family)).map(|(_, value)| Drive::read(value));
    let discs = drives.filter(|drive| drive.is_cdrom() && drive.storage().is_some());
    let role = |volume| if is_cloudinit(volume) { FileRole::CloudInitDrive } else { FileRole::CdImage };
    let mut files: BTreeMap<_, _> =
        discs.map(|drive| (drive.volume.to_owned(), role(drive.volume))).collect();
    // Without a cloud-init drive nothing reads the snippets.
    if files.values().any(|role| *role == FileRole::CloudInitDrive) {
        let snippets = config.get("cicustom").into_iter().flat_map(|value| value.split(','));
        let volumes = snippets.filter_map(|part| Some(part.split_once('=')?.1));
        files.extend(volumes.map(|volume| (volume.to_owned(), FileRole::CloudInitSnippet)));
    }
    files.extend(config.get("hookscript").map(|script| (script.to_owned(), FileRole::HookScript)));
    files
}

fn mappings(config: &GuestConfig) -> BTreeMap<String, ResourceMapping> {
    let mapping = |key: &str, name: &str, shareable| {
        (key.to_owned(), ResourceMapping { name: name.to_owned(), shareable, missing_on: None })
    };
    let devices = config.numbered("hostpci").chain(config.numbered("usb")).filter_map(|(key, value)| {
        Some(mapping(key, property(value, "mapping")?, property(value, "mdev").is_some()))
    });
    let directories = config
        .numbered("virtiofs")
        .filter_map(|(key, value)| Some(mapping(key, default_property(value, "dirid")?, true)));
    devices.chain(directories).collect()
}

/// One value of a property string: `mapping=gpu,pcie=1`.
fn property<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.split(',').find_map(|part| part.strip_prefix(name)?.strip_prefix('='))
}

/// The property whose name may be left out: `host,flags=+aes` or `cputype=host`.
fn default_property<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    property(text, name).or_else(|| text.split(',').find(|part| !part.is_empty() && !part.contains('=')))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vm(json: &str) -> Requirements {
        read(GuestKind::Qemu, &serde_json::from_str(json).expect("a configuration"))
    }

    #[test]
    fn the_processor_is_read_with_all_its_sockets_and_added_features() {
        let read =
            vm(r#"{"cpu":"flags=+aes;-pcid;+md-clear,cputype=host","sockets":2,"cores":24,"vcpus":4}"#);
        assert_eq!((read.cpu.as_deref(), read.vcpus), (Some("host"), Some(48)));
        assert_eq!(Vec::from_iter(read.cpu_flags), ["aes", "md_clear"]);
        let plain = vm(r#"{"machine":"q35,viommu=virtio"}"#);
        assert_eq!((plain.cpu, plain.vcpus, plain.machine), (None, Some(1), None));
        assert_eq!(vm(r#"{"machine":"type=pc-q35-9.2+pve1"}"#).machine.as_deref(), Some("pc-q35-9.2+pve1"));
    }

    #[test]
    fn snippets_count_only_with_a_cloud_init_drive() {
        let custom = r#""cicustom":"user=local:snippets/u.yaml,network=nas:snippets/n.yaml""#;
        assert!(vm(&format!("{{{custom}}}")).files.is_empty());
        let read = vm(&format!(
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
        let mut read = vm(
            r#"{"hostpci0":"mapping=gpu,mdev=nvidia-660","hostpci1":"0000:01:00","usb0":"mapping=dongle","virtiofs0":"share,cache=auto"}"#,
        );
        let answer = |json| serde_json::from_str::<Preconditions>(json).expect("preconditions");
        add_nodes_of_mappings(&mut read, &answer(r#"{"running":1}"#));
        assert!(read.mappings.values().all(|mapping| mapping.missing_on.is_none()), "it names no node");
        let named = answer(r#"{"not_allowed_nodes":{"pve2":{},"pve3":{"unavailable-resources":["usb0"]}}}"#);
        add_nodes_of_mappings(&mut read, &named);
        let found = read.mappings.values();
        let found =
            found.map(|one| (one.name.as_str(), one.shareable, one.missing_on.as_ref().map(BTreeSet::len)));
        let expected = [("gpu", true, Some(0)), ("dongle", false, Some(1)), ("share", true, Some(0))];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
