//! The complete list of requests that pitlane sends to the helper. The helper enforces its own list as well.

use std::iter::once;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::on_off::OnOff;

/// One request to the helper. The caller must validate the names in it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum HelperVerb<'a> {
    Show,
    /// Switches HA maintenance mode for a node.
    Maintenance(OnOff, &'a str),
    Ha(ArmingRequest),
    /// Switches noout for one CRUSH host.
    Noout(OnOff, &'a str),
    FailMgr(&'a str),
    /// Runs Ceph's read commands, each named by its words with hyphens between them.
    CephRead(&'a [String]),
    /// Asks whether the OSDs with these IDs may stop together.
    OkToStop(&'a [String]),
    /// Runs one of FreeIPMI's read commands on the called node, which must have this name. `id` is a record of the log.
    IpmiRead {
        node: &'a str,
        name: &'a str,
        id: Option<&'a str>,
    },
    /// Reads the state of DRBD on the called node, which must have this name.
    ReadDrbd(&'a str),
    /// Reads the links of the called node.
    ReadLinks,
    /// Lists the backups on a storage, as the called node sees it.
    ListBackups(&'a str),
    /// Ends the backup job of the called node, which must have this name.
    EndBackup(&'a str),
    /// Reads the node's software state. This and the following verbs belong to `pitlane-work`.
    ReadSoftware,
    Upgrade {
        id: &'a str,
        hash: &'a str,
    },
    Script {
        id: &'a str,
        name: &'a str,
        hash: &'a str,
    },
    Reboot {
        id: &'a str,
    },
    Refresh {
        id: &'a str,
    },
    Download {
        id: &'a str,
    },
    InPlace {
        id: &'a str,
        hash: &'a str,
    },
    Check {
        id: &'a str,
        name: &'a str,
        hash: &'a str,
    },
}

/// HA is always disarmed in the mode `ignore`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ArmingRequest {
    Arm,
    Disarm,
    /// It also leaves the mark at which the nodes arm HA after their boot.
    DisarmUntilBoot,
}

impl<'a> HelperVerb<'a> {
    pub(crate) fn to_args(self) -> Vec<&'a str> {
        match self {
            Self::Show => vec!["show"],
            Self::Maintenance(to, node) => vec!["maintenance", on_off_argument(to), node],
            Self::Ha(ArmingRequest::Arm) => vec!["ha", "arm"],
            Self::Ha(ArmingRequest::Disarm) => vec!["ha", "disarm"],
            Self::Ha(ArmingRequest::DisarmUntilBoot) => vec!["ha", "disarm-until-boot"],
            Self::Noout(to, host) => vec!["noout", on_off_argument(to), host],
            Self::FailMgr(name) => vec!["mgr-fail", name],
            Self::CephRead(names) => once("ceph-read").chain(names.iter().map(String::as_str)).collect(),
            Self::OkToStop(ids) => once("ok-to-stop").chain(ids.iter().map(String::as_str)).collect(),
            Self::IpmiRead { node, name, id } => ["ipmi-read", node, name].into_iter().chain(id).collect(),
            Self::ReadDrbd(node) => vec!["drbd-status", node],
            Self::ReadLinks => vec!["links"],
            Self::ListBackups(storage) => vec!["backups", storage],
            Self::EndBackup(node) => vec!["backup-stop", node],
            Self::ReadSoftware => vec!["work-look"],
            Self::Upgrade { id, hash } => vec!["work-begin", id, "upgrade", hash],
            Self::Script { id, name, hash } => vec!["work-begin", id, "script", name, hash],
            Self::Reboot { id } => vec!["work-begin", id, "reboot"],
            Self::Refresh { id } => vec!["work-begin", id, "refresh"],
            Self::Download { id } => vec!["work-begin", id, "download"],
            Self::InPlace { id, hash } => vec!["work-begin", id, "in-place", hash],
            Self::Check { id, name, hash } => vec!["work-begin", id, "check", name, hash],
        }
    }

    /// Whether `pitlane-work` runs the verb, rather than `pitlane-hand`.
    fn needs_work_script(self) -> bool {
        match self {
            Self::Show
            | Self::Maintenance(..)
            | Self::Ha(_)
            | Self::Noout(..)
            | Self::FailMgr(_)
            | Self::CephRead(_)
            | Self::OkToStop(_)
            | Self::IpmiRead { .. }
            | Self::ReadDrbd(_)
            | Self::ReadLinks
            | Self::ListBackups(_)
            | Self::EndBackup(_) => false,
            Self::ReadSoftware
            | Self::Upgrade { .. }
            | Self::Script { .. }
            | Self::Reboot { .. }
            | Self::Refresh { .. }
            | Self::Download { .. }
            | Self::InPlace { .. }
            | Self::Check { .. } => true,
        }
    }

    pub(super) fn call_effect(self) -> CallEffect {
        match self {
            Self::Show
            | Self::CephRead(_)
            | Self::OkToStop(_)
            | Self::IpmiRead { .. }
            | Self::ReadDrbd(_)
            | Self::ReadLinks
            | Self::ListBackups(_)
            | Self::ReadSoftware => CallEffect::Read,
            _ => CallEffect::Change,
        }
    }

    /// Returns every request that pitlane can send to the helper.
    pub(crate) fn list_possible_calls() -> Vec<ExternalCall> {
        use ArmingRequest::{Arm, Disarm, DisarmUntilBoot};
        use OnOff::{Off, On};
        let names = ["NAME...".to_owned()];
        let ids = ["ID...".to_owned()];
        let all = [
            HelperVerb::Show,
            HelperVerb::Maintenance(On, "NODE"),
            HelperVerb::Maintenance(Off, "NODE"),
            HelperVerb::Ha(Arm),
            HelperVerb::Ha(Disarm),
            HelperVerb::Ha(DisarmUntilBoot),
            HelperVerb::Noout(On, "HOST"),
            HelperVerb::Noout(Off, "HOST"),
            HelperVerb::FailMgr("MGR"),
            HelperVerb::CephRead(&names),
            HelperVerb::OkToStop(&ids),
            HelperVerb::IpmiRead { node: "NODE", name: "NAME", id: Some("[ID]") },
            HelperVerb::ReadDrbd("NODE"),
            HelperVerb::ReadLinks,
            HelperVerb::ListBackups("STORAGE"),
            HelperVerb::EndBackup("NODE"),
            HelperVerb::ReadSoftware,
            HelperVerb::Upgrade { id: "ID", hash: "HASH" },
            HelperVerb::Script { id: "ID", name: "NAME", hash: "HASH" },
            HelperVerb::Reboot { id: "ID" },
            HelperVerb::Refresh { id: "ID" },
            HelperVerb::Download { id: "ID" },
            HelperVerb::InPlace { id: "ID", hash: "HASH" },
            HelperVerb::Check { id: "ID", name: "NAME", hash: "HASH" },
        ];
        let describe = |verb: HelperVerb| {
            let command = verb.to_args().join(" ");
            let (script, right) = if verb.needs_work_script() {
                ("pitlane-work", "the forced command of a second key, hand.work_key")
            } else if matches!(verb, HelperVerb::Ha(Disarm | DisarmUntilBoot) | HelperVerb::EndBackup(_)) {
                ("pitlane-hand", "the forced command, and the file /etc/pve/priv/pitlane-cluster-stop")
            } else {
                ("pitlane-hand", "the forced command in root's authorized_keys")
            };
            ExternalCall::new(ExternalSystem::Helper, "run", format!("{script} {command}"), verb.call_effect(), right)
        };
        all.map(describe).into()
    }
}

fn on_off_argument(state: OnOff) -> &'static str {
    match state {
        OnOff::On => "on",
        OnOff::Off => "off",
    }
}
