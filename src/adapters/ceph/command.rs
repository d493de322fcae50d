//! The complete list of commands that pitlane sends to Ceph. Nothing else can be sent, whatever the key allows.

use std::collections::BTreeSet;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::ids::{HostName, OsdId};
use pitlane_model::on_off::OnOff;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CephCommand {
    QuorumStatus,
    Status,
    OsdTree,
    OsdDump,
    MgrDump,
    OsdMetadata,
    CrushRules,
    FsDump,
    /// Reads on which machines the `mon`, `mgr` or `mds` daemons run. Used only for daemons that are not named after
    /// their host.
    Metadata(&'static str),
    /// Reads how many placement groups each OSD holds. It is needed when `ok-to-stop` reports no placement groups.
    OsdDf,
    /// Lists the crash reports that nobody has archived.
    NewCrashes,
    /// Asks whether these OSDs may stop together. Separate answers per OSD would prove nothing about a host.
    OkToStop(BTreeSet<OsdId>),
    /// Switches `noout` for one host. Several hosts are never sent together, because Ceph reports a bad name in a list
    /// only as a line on stderr.
    Noout(HostName, OnOff),
    FailMgr(String),
}

impl CephCommand {
    /// Returns the arguments, spelled out in full: the client completes abbreviations, so a short form might change its
    /// meaning.
    pub(crate) fn to_args(&self) -> Vec<String> {
        let fixed = |words: &[&str]| words.iter().map(|&w| w.to_owned()).collect();
        match self {
            Self::QuorumStatus => fixed(&["quorum_status"]),
            Self::Status => fixed(&["status"]),
            Self::OsdTree => fixed(&["osd", "tree"]),
            Self::OsdDump => fixed(&["osd", "dump"]),
            Self::MgrDump => fixed(&["mgr", "dump"]),
            Self::OsdMetadata => fixed(&["osd", "metadata"]),
            Self::CrushRules => fixed(&["osd", "crush", "rule", "dump"]),
            Self::FsDump => fixed(&["fs", "dump"]),
            Self::Metadata(kind) => fixed(&[kind, "metadata"]),
            Self::OsdDf => fixed(&["osd", "df"]),
            Self::NewCrashes => fixed(&["crash", "ls-new"]),
            Self::OkToStop(ids) => {
                let ids = ids.iter().map(OsdId::to_string);
                ["osd", "ok-to-stop"].map(str::to_owned).into_iter().chain(ids).collect()
            }
            Self::Noout(host, OnOff::On) => fixed(&["osd", "set-group", "noout", host.as_str()]),
            Self::Noout(host, OnOff::Off) => fixed(&["osd", "unset-group", "noout", host.as_str()]),
            Self::FailMgr(name) => fixed(&["mgr", "fail", name]),
        }
    }

    /// Returns one command of each kind, with upper-case placeholders as arguments.
    pub fn one_example_of_each_kind() -> Vec<Self> {
        let host = || HostName::from("HOST");
        vec![
            Self::QuorumStatus,
            Self::Status,
            Self::OsdTree,
            Self::OsdDump,
            Self::MgrDump,
            Self::FsDump,
            Self::Metadata("mon"),
            Self::Metadata("mgr"),
            Self::Metadata("mds"),
            Self::OsdDf,
            Self::OsdMetadata,
            Self::CrushRules,
            Self::NewCrashes,
            Self::OkToStop([OsdId(0)].into()),
            Self::Noout(host(), OnOff::On),
            Self::Noout(host(), OnOff::Off),
            Self::FailMgr("MGR".to_owned()),
        ]
    }

    /// Returns the capability that the command needs, and whether it changes anything.
    pub(super) fn required_capability_and_effect(&self) -> (&'static str, CallEffect) {
        match self {
            Self::QuorumStatus | Self::Status | Self::OsdTree | Self::OsdDump | Self::MgrDump => {
                ("mon 'allow r'", CallEffect::Read)
            }
            Self::OsdMetadata | Self::CrushRules | Self::FsDump | Self::Metadata(_) => {
                ("mon 'allow r'", CallEffect::Read)
            }
            Self::OkToStop(_) | Self::OsdDf | Self::NewCrashes => ("mon 'allow r', mgr 'allow r'", CallEffect::Read),
            Self::Noout(_, OnOff::On) => {
                (r#"mon 'allow command "osd set-group" with flags=noout'"#, CallEffect::Change)
            }
            Self::Noout(_, OnOff::Off) => {
                (r#"mon 'allow command "osd unset-group" with flags=noout'"#, CallEffect::Change)
            }
            Self::FailMgr(_) => (r#"mon 'allow command "mgr fail"'"#, CallEffect::Change),
        }
    }

    /// Returns every command that pitlane can send to Ceph.
    pub fn list_possible_calls() -> Vec<ExternalCall> {
        let describe = |command: Self| {
            let (needs, effect) = command.required_capability_and_effect();
            let words = match &command {
                Self::OkToStop(_) => "osd ok-to-stop ID...".to_owned(),
                command => command.command_line(),
            };
            ExternalCall::new(ExternalSystem::Ceph, "run", format!("ceph {words}"), effect, needs)
        };
        Self::one_example_of_each_kind().into_iter().map(describe).collect()
    }

    /// Returns the command as one line, for messages and as the key in recordings.
    pub fn command_line(&self) -> String {
        self.to_args().join(" ")
    }
}

/// Whether a name is safe as an argument, so that the client cannot read it as an option, a list or a pattern.
pub(crate) fn is_safe_as_argument(name: &str) -> bool {
    (1..=128).contains(&name.len())
        && name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_asked_about_as_a_whole() {
        let both = CephCommand::OkToStop([OsdId(3), OsdId(2)].into());
        assert_eq!(both.command_line(), "osd ok-to-stop 2 3");
        assert_eq!(CephCommand::Noout("node2".into(), OnOff::Off).command_line(), "osd unset-group noout node2");
    }

    #[test]
    fn a_name_is_neither_an_option_nor_a_list() {
        for good in ["node2", "pve-1.example", "a_b"] {
            assert!(is_safe_as_argument(good), "{good}");
        }
        for bad in ["", "--yes", "a b", "a,b", "node2~hdd", "*", "a\nb", "ä"] {
            assert!(!is_safe_as_argument(bad), "{bad:?}");
        }
    }
}
