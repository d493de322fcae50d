//! Converts Proxmox's privileges and single values to the model's types. The cluster snapshot is built in
//! [`super::snapshot`], the HA manager's status in [`super::manager`], and its rules in [`super::ha_rules`].

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{PowerState, TokenPrivileges};
use pitlane_model::time::Time;

use super::wire::{self, PerlBool, PerlInt, PerlStat};

/// Converts a guest's listed status. A paused guest counts as running, because it occupies its node just the same.
pub(crate) fn parse_power(status: Option<&str>) -> PowerState {
    match status {
        Some("running" | "paused" | "prelaunch" | "postmigrate" | "inmigrate" | "suspended") => PowerState::Running,
        Some("stopped") => PowerState::Stopped,
        _ => PowerState::Unknown,
    }
}

/// Converts the token's permissions, and adds an explicit entry for each path that pitlane needs. Proxmox omits a path
/// on which nothing is granted. Without an entry, that path would seem to inherit even those privileges of its parent
/// that do not propagate.
pub(crate) fn build_privileges(permissions: &wire::PermissionsResponse) -> TokenPrivileges {
    let of = |privileges: &wire::PerlMap<PerlBool>| privileges.keys().cloned().collect::<BTreeSet<String>>();
    let mut granted: BTreeMap<_, _> =
        permissions.0.iter().map(|(path, privileges)| (path.clone(), of(privileges))).collect();
    let at_root = granted.get("/").cloned().unwrap_or_default();
    for branch in ["/nodes", "/vms", "/storage", "/sdn"] {
        let inherited = at_root.iter().filter(|privilege| permissions.has_privilege(branch, privilege)).cloned();
        granted.entry(branch.to_owned()).or_insert_with(|| inherited.collect());
    }
    TokenPrivileges { granted }
}

/// Parses an HA resource ID such as `vm:101` or `ct:200`.
pub(crate) fn guest_id_from_sid(sid: &str) -> Option<GuestId> {
    let (kind, id) = sid.split_once(':')?;
    if !matches!(kind, "vm" | "ct") {
        return None;
    }
    id.parse().ok().map(GuestId)
}

pub fn guest_id_from_vmid(vmid: PerlInt) -> Option<GuestId> {
    u32::try_from(vmid.0).ok().map(GuestId)
}

/// Converts Unix time; `None` for zero, which Proxmox writes for "never".
pub(crate) fn time_from_secs(secs: Option<PerlInt>) -> Option<Time> {
    Time::from_second(secs?.0).ok().filter(|time| time.as_second() > 0)
}

pub(crate) fn is_flag_set(flag: Option<PerlBool>) -> bool {
    flag.is_some_and(|flag| flag.0)
}

pub(crate) fn stat_as_u64_or_zero(stat: Option<PerlStat>) -> u64 {
    stat.and_then(|stat| stat.0).map_or(0, |x| x.max(0.0) as u64)
}

/// Converts a number of cores; a fraction of a core counts as a whole one.
pub(crate) fn core_count_rounded_up(stat: Option<PerlStat>) -> u32 {
    stat.and_then(|stat| stat.0).map_or(0, |x| x.max(0.0).ceil() as u32)
}

pub(crate) fn int_as_secs(int: Option<PerlInt>) -> u64 {
    int.map_or(0, |n| u64::try_from(n.0).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_does_not_propagate_is_not_granted_below() {
        let read = |json: &str| build_privileges(&serde_json::from_str(json).expect("permissions"));
        let privileges = read(r#"{"/":{"Sys.Audit":0,"VM.Audit":1}}"#);
        assert!(privileges.has_privilege("Sys.Audit", "/") && !privileges.has_privilege("Sys.Audit", "/nodes"));
        assert!(privileges.has_privilege("VM.Audit", "/vms"));
        let one_guest = read(r#"{"/vms/100":{"VM.Audit":1}}"#);
        assert!(one_guest.has_privilege("VM.Audit", "/vms/100") && !one_guest.has_privilege("VM.Audit", "/vms"));
    }
}
