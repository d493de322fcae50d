use std::collections::BTreeMap;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{
    ClassifiedSettings, GuestDetail, GuestKind, GuestRequirements, NodeCapabilities, NodeCapacity, NodeStatus,
    StorageDefinition, StorageStatus,
};

use super::*;
use crate::fixture::running_vm_on;

const V2: &str = "popcnt pni sse4_1 sse4_2 ssse3 aes";
const V3: &str = "popcnt pni sse4_1 sse4_2 ssse3 aes avx avx2 bmi1 bmi2 f16c fma abm movbe xsave";

fn machine_with_flags(model: &str, flags: &str) -> NodeCapabilities {
    NodeCapabilities {
        model: model.to_owned(),
        flags: flags.split(' ').map(str::to_owned).collect(),
        ..NodeCapabilities::default()
    }
}

/// Checks a live migration with this processor setting. `Some(true)` if a requirement is certainly unmet, `Some(false)`
/// if it may be, `None` if all are met.
fn cpu_mismatch_is_certain(
    cpu_model: &str,
    added_flags: &[&str],
    source: &NodeCapabilities,
    target: &NodeCapabilities,
) -> Option<bool> {
    let capacity = Some(NodeCapacity { cores: 8, memory: 1 << 36, memory_used: 0, cpu_used: 0, uptime: 1 });
    let row = NodeStatus { online: true, address: None, capacity, architecture: None, storages: Default::default() };
    let cpu_flags = added_flags.iter().map(|flag| (*flag).to_owned()).collect();
    let requirements = GuestRequirements { cpu: Some(cpu_model.to_owned()), cpu_flags, ..GuestRequirements::default() };
    let listed = running_vm_on("pve1");
    let detail = GuestDetail { requirements, ..GuestDetail::default() };
    let from = NodeName::from("pve1");
    let to = NodeName::from("pve2");
    let source = NodeOffer { name: &from, row: &row, machine: Some(source) };
    let needs = GuestNeeds::for_migration(GuestId(7), &listed, &detail, source);
    let target = NodeOffer { name: &to, row: &row, machine: Some(target) };
    find_unmet_requirement(&needs, &target)
        .or_else(|| find_uncertain_requirements(&needs, &target).pop())
        .map(|unmet| unmet.is_certain)
}

#[test]
fn a_named_model_needs_its_level_and_its_added_features() {
    let new = machine_with_flags("new", &format!("{V3} pdpe1gb sha_ni"));
    let old = machine_with_flags("old", V2);
    let plain = machine_with_flags("plain", V3);
    for (cpu, added, target, expected) in [
        ("x86-64-v2-AES", &[][..], &old, None),
        ("kvm64", &[], &old, None),
        ("x86-64-v3", &[], &old, Some(true)),
        ("x86-64-v3", &[], &plain, None),
        ("x86-64-v2", &["pdpe1gb"], &plain, Some(true)),
        ("x86-64-v2", &["hv_evmcs"], &plain, None),
        ("Broadwell-noTSX", &[], &old, Some(true)),
        ("EPYC-Rome", &[], &plain, None),
        ("custom-mine", &[], &plain, Some(false)),
        ("custom-mine", &[], &new, None),
    ] {
        assert_eq!(cpu_mismatch_is_certain(cpu, added, &new, target), expected, "{cpu} {added:?} on {}", target.model);
    }
}

#[test]
fn a_guest_that_sees_the_host_processor_needs_all_that_it_sees() {
    let source = machine_with_flags("Xeon Gold 6130", "fpu avx2 rtm md_clear pti constant_tsc hwp");
    for (model, flags, expected) in [
        ("Xeon Gold 6130", "fpu avx2 rtm md_clear split_lock_detect", None),
        ("Xeon Gold 6130", "fpu avx2 md_clear", Some(true)),
        ("Xeon Gold 6130", "fpu avx2 rtm", Some(false)),
        ("Xeon Gold 5118", "fpu avx2 rtm", Some(true)),
        ("Xeon Gold 6230", "fpu avx2 rtm md_clear avx512_vnni", None),
    ] {
        assert_eq!(
            cpu_mismatch_is_certain("host", &[], &source, &machine_with_flags(model, flags)),
            expected,
            "{model} {flags}"
        );
    }
    assert_eq!(
        cpu_mismatch_is_certain("host", &[], &source, &NodeCapabilities::default()),
        Some(true),
        "an unseen processor is no"
    );
}

#[test]
fn a_pinned_vm_is_refused_without_any_of_its_cpus_and_warned_of_without_some() {
    let capacity = Some(NodeCapacity { cores: 8, memory: 1 << 36, memory_used: 0, cpu_used: 0, uptime: 1 });
    let row = NodeStatus { online: true, address: None, capacity, architecture: None, storages: Default::default() };
    let listed = running_vm_on("pve1");
    let to = NodeName::from("pve2");
    let source = NodeOffer::from_survey(&listed.node, &row, None);
    let target = NodeOffer::from_survey(&to, &row, None);
    for (cpus, is_certain) in [("0-7", None), ("7,8", Some(false)), ("8-9", Some(true))] {
        let mut detail = GuestDetail::default();
        detail.requirements.settings = ClassifiedSettings::new(listed.kind, &[("affinity", cpus)]).needs;
        let needs = GuestNeeds::for_migration(GuestId(7), &listed, &detail, source);
        let unmet =
            find_unmet_requirement(&needs, &target).or_else(|| find_uncertain_requirements(&needs, &target).pop());
        assert_eq!(unmet.map(|unmet| unmet.is_certain), is_certain, "{cpus}");
    }
}

#[test]
fn the_same_model_may_lose_kernel_flags_but_no_instructions() {
    let before = machine_with_flags("Xeon", "fpu waitpkg movdir64b pku invpcid_single ibrs_enhanced new_kernel_flag");
    let after = machine_with_flags("Xeon", "fpu");
    assert_eq!(host_processor::missing_cpu_features(&before, &after), ["movdir64b", "pku", "waitpkg"]);
}

#[test]
fn only_an_older_package_that_runs_the_guest_is_warned_of() {
    let row =
        NodeStatus { online: true, address: None, capacity: None, architecture: None, storages: Default::default() };
    let detail = GuestDetail::default();
    for (kind, package, versions, is_certain) in [
        (GuestKind::Lxc, "pve-container", ["6.1.10", "6.1.4"], Some(false)),
        (GuestKind::Lxc, "pve-container", ["6.1.4", "6.1.10"], None),
        (GuestKind::Lxc, "lxc-pve", ["6.0.5-4", "6.0.5-3"], None),
        (GuestKind::Qemu, "pve-container", ["6.1.10", "6.1.4"], None),
        (GuestKind::Qemu, "pve-qemu-kvm", ["11.0.0-3", "10.1.2-7"], Some(false)),
    ] {
        let [source, target] = versions.map(|version| NodeCapabilities {
            guest_packages: [(package.to_owned(), version.to_owned())].into(),
            ..NodeCapabilities::default()
        });
        let mut guest = running_vm_on("pve1");
        guest.kind = kind;
        let offer = NodeOffer { name: &guest.node, row: &row, machine: Some(&source) };
        let needs = GuestNeeds::for_migration(GuestId(7), &guest, &detail, offer);
        let unmet = packages::find_older_package(&needs, &NodeOffer { machine: Some(&target), ..offer });
        assert_eq!(unmet.map(|unmet| unmet.is_certain), is_certain, "{package} {versions:?}");
    }
}

#[test]
fn a_named_model_needs_its_vendors_virtualization_only_for_nesting() {
    let intel = machine_with_flags("Xeon", &format!("{V3} vmx"));
    let amd = machine_with_flags("EPYC", &format!("{V3} svm"));
    assert_eq!(cpu_mismatch_is_certain("Haswell", &[], &intel, &amd), None);
    assert_eq!(cpu_mismatch_is_certain("x86-64-v3", &["nested_virt"], &intel, &amd), Some(false));
    assert_eq!(cpu_mismatch_is_certain("x86-64-v3", &["nested_virt"], &intel, &intel), None);
}

#[test]
fn a_bind_mount_needs_the_innermost_storage_above_its_path() {
    let stores = BTreeMap::from([("data", "/srv/data"), ("media", "/srv/data/media/")].map(|(name, path)| {
        (name.to_owned(), StorageDefinition { path: Some(path.to_owned()), ..StorageDefinition::default() })
    }));
    let node_with = |names: &[&str], inactive: bool| {
        let status = StorageStatus { shared: true, free: None, inactive };
        let storages = names.iter().map(|name| ((*name).to_owned(), status)).collect();
        let capacity = Some(NodeCapacity { cores: 8, memory: 1 << 36, memory_used: 0, cpu_used: 0, uptime: 1 });
        NodeStatus { online: true, address: None, capacity, architecture: None, storages }
    };
    let complete = node_with(&["nas", "data", "media"], false);
    let broken = node_with(&["data"], true);
    let mut guest = running_vm_on("pve1");
    guest.kind = GuestKind::Lxc;
    for (path, expected) in [
        ("/mnt/pve/nas/films", Some("has no storage nas")),
        ("/srv/data", Some("has lost storage data")),
        ("/srv/data/media/films", Some("has no storage media")),
        ("/srv/database", None),
        ("/mnt/pve/unlisted", None),
    ] {
        let mount = format!("{path},mp=/files,shared=1");
        let mut detail = GuestDetail::default();
        detail.requirements.settings = ClassifiedSettings::new(guest.kind, &[("mp0", mount.as_str())]).needs;
        let offer = NodeOffer::from_survey(&guest.node, &complete, None);
        let needs = GuestNeeds::for_migration(GuestId(7), &guest, &detail, offer)
            .with_mounted_storages(&complete, Some(&stores));
        assert_eq!(find_unmet_requirement(&needs, &offer), None, "{path}");
        let unmet = find_unmet_requirement(&needs, &NodeOffer { row: &broken, ..offer });
        assert_eq!(unmet.map(|unmet| unmet.reason).as_deref(), expected, "{path}");
    }
}

#[test]
fn shared_mounts_kvm_and_the_address_width_pass_only_on_a_like_node() {
    let capacity = Some(NodeCapacity { cores: 8, memory: 1 << 36, memory_used: 0, cpu_used: 0, uptime: 1 });
    let storages = [("nas", true), ("own", false)]
        .map(|(name, shared)| (name.to_owned(), StorageStatus { shared, free: None, inactive: false }));
    let row = NodeStatus {
        online: true,
        address: None,
        capacity,
        architecture: None,
        storages: storages.into_iter().collect(),
    };
    let same = machine_with_flags("Xeon", V3);
    let other = NodeCapabilities { has_virtualization: Some(false), ..machine_with_flags("EPYC", V3) };
    let to = NodeName::from("pve2");
    for (kind, key, value, machine, passes) in [
        (GuestKind::Lxc, "lxc.mount.entry", "/mnt/pve/nas/a a none bind", &same, true),
        (GuestKind::Lxc, "lxc.mount.entry", "/mnt/pve/own/a a none bind", &same, false),
        (GuestKind::Lxc, "lxc.mount.entry", "/dev/kvm dev/kvm none bind", &same, true),
        (GuestKind::Lxc, "lxc.mount.entry", "/dev/kvm dev/kvm none bind", &other, false),
        (GuestKind::Qemu, "cpu", "host,phys-bits=host", &same, true),
        (GuestKind::Qemu, "cpu", "host,phys-bits=host", &machine_with_flags("EPYC", V3), false),
    ] {
        let mut guest = running_vm_on("pve1");
        guest.kind = kind;
        let mut detail = GuestDetail::default();
        detail.requirements.settings = ClassifiedSettings::new(kind, &[(key, value)]).needs;
        let source = NodeOffer { name: &guest.node, row: &row, machine: Some(&same) };
        let target = NodeOffer { name: &to, row: &row, machine: Some(machine) };
        let needs = GuestNeeds::for_migration(GuestId(7), &guest, &detail, source).with_mounted_storages(&row, None);
        let unmet = settings::find_tie_to_node_resources(&needs)
            .or_else(|| virtualization::find_missing_virtualization(&needs, &target))
            .or_else(|| settings::find_unchecked_settings(&needs, &target));
        assert_eq!(unmet.is_none(), passes, "{value} on {}", machine.model);
    }
}

#[test]
fn a_vendors_model_needs_the_features_of_its_generation_and_maker() {
    let machine = |name, more: &str| machine_with_flags(name, &format!("{V3} adx smap xsavec {more}"));
    let naples = machine("Naples", "sse4a");
    let rome = machine("Rome", "sse4a clwb rdpid");
    let milan = machine("Milan", "sse4a clwb rdpid invpcid erms pku fsrm vaes");
    let xeon = "invpcid erms clwb pku avx512f avx512bw avx512cd avx512dq avx512vl";
    let skylake = machine("Skylake", &format!("{xeon} hle rtm"));
    let no_tsx = machine("Skylake without TSX", xeon);
    let cascadelake = machine("Cascadelake", &format!("{xeon} hle rtm avx512_vnni"));
    let icelake = machine("Icelake", &format!("{xeon} hle rtm avx512_vnni avx512vbmi gfni vaes"));
    let icelake_no_tsx = machine("Icelake without TSX", &format!("{xeon} avx512_vnni avx512vbmi gfni vaes"));
    for (cpu, source, target, is_refused) in [
        ("EPYC-Milan", &milan, &rome, true),
        ("EPYC-Milan-v2", &milan, &rome, true),
        ("EPYC-Rome", &milan, &rome, false),
        ("EPYC-Rome-v4", &milan, &naples, true),
        ("EPYC-IBPB", &milan, &naples, false),
        ("EPYC", &milan, &icelake, true),
        ("Haswell-noTSX", &skylake, &rome, true),
        ("Haswell-noTSX", &skylake, &milan, false),
        ("Icelake-Server-noTSX", &icelake, &cascadelake, true),
        ("Cascadelake-Server", &icelake, &skylake, true),
        ("Skylake-Server", &icelake, &skylake, false),
        ("Skylake-Server", &icelake, &no_tsx, true),
        ("Skylake-Server-noTSX-IBRS", &icelake, &no_tsx, false),
        ("Skylake-Server-v4", &icelake, &no_tsx, false),
        ("Icelake-Server-v6", &icelake, &icelake_no_tsx, false),
        ("Icelake-Server-v7", &icelake, &icelake_no_tsx, true),
    ] {
        let expected = is_refused.then_some(true);
        assert_eq!(cpu_mismatch_is_certain(cpu, &[], source, target), expected, "{cpu} on {}", target.model);
    }
}

#[test]
fn a_guest_stays_with_the_architecture_of_its_node() {
    let node = |architecture: &str| NodeStatus {
        online: true,
        address: None,
        capacity: None,
        architecture: Some(architecture.to_owned()),
        storages: Default::default(),
    };
    let to = NodeName::from("pve2");
    for (kind, setting, source, target, is_certain) in [
        (GuestKind::Lxc, "amd64", "x86_64", "aarch64", Some(true)),
        (GuestKind::Lxc, "arm64", "aarch64", "x86_64", Some(true)),
        (GuestKind::Lxc, "arm64", "aarch64", "aarch64", None),
        (GuestKind::Lxc, "arm64", "x86_64", "x86_64", Some(false)),
        (GuestKind::Qemu, "x86_64", "x86_64", "aarch64", Some(true)),
        (GuestKind::Qemu, "aarch64", "aarch64", "aarch64", None),
    ] {
        let mut guest = running_vm_on("pve1");
        guest.kind = kind;
        let mut detail = GuestDetail::default();
        detail.requirements.settings = ClassifiedSettings::new(kind, &[("arch", setting)]).needs;
        let rows = [source, target].map(node);
        let needs =
            GuestNeeds::for_migration(GuestId(7), &guest, &detail, NodeOffer::from_survey(&guest.node, &rows[0], None));
        let offer = NodeOffer::from_survey(&to, &rows[1], None);
        let unmet =
            find_unmet_requirement(&needs, &offer).or_else(|| find_uncertain_requirements(&needs, &offer).pop());
        assert_eq!(unmet.map(|unmet| unmet.is_certain), is_certain, "{setting} from {source} to {target}");
    }
}
