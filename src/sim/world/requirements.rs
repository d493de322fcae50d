//! A guest's configuration as the port in memory hands it over: what the adapter would read from the API.

use pitlane_model::observed::{FileRole, GuestKind, Requirements, ResourceMapping};

use super::build::USUAL_CPU;
use super::{Guest, World};

impl World {
    pub(crate) fn requirements_of(&self, guest: &Guest) -> Requirements {
        let is_qemu = guest.kind == GuestKind::Qemu;
        let files = [
            (guest.local_cdrom.as_ref(), FileRole::CdImage),
            (guest.cloudinit.as_ref(), FileRole::CloudInitDrive),
            (guest.hardware.cicustom.as_ref().map(|(snippet, _)| snippet), FileRole::CloudInitSnippet),
            (guest.hookscript.as_ref().map(|(script, _)| script), FileRole::HookScript),
        ];
        let mappings = guest.hardware.mapped.iter().map(|(key, name)| {
            let without = self.nodes.keys().filter(|node| self.missing_mappings(guest, node).contains(key));
            let (name, shareable) = (name.clone(), key.starts_with("virtiofs") || self.is_mapping_live(name));
            (key.clone(), ResourceMapping { name, shareable, missing_on: Some(without.cloned().collect()) })
        });
        Requirements {
            cpu: is_qemu.then(|| guest.cpu.clone().unwrap_or_else(|| USUAL_CPU.to_owned())),
            vcpus: is_qemu.then_some(guest.max_cpus()),
            machine: guest.machine.clone(),
            files: files.into_iter().filter_map(|(file, role)| Some((file?.clone(), role))).collect(),
            mappings: mappings.collect(),
            ..Requirements::default()
        }
    }
}
