//! Everything that is ever asked of the helper: a closed list. Its own list of verbs is a second one, on the other side.

use pitlane_model::reach::{Call, Effect, System};
use pitlane_model::step::Switch;

/// One request. The caller checks the names.
#[derive(Clone, Copy, Debug)]
pub enum Verb<'a> {
    Show,
    /// HA maintenance of a node.
    Maintenance(Switch, &'a str),
    /// noout of one CRUSH host.
    Noout(Switch, &'a str),
    FailMgr(&'a str),
    /// This and the following are verbs of `pitlane-work`.
    WorkLook,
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
}

impl<'a> Verb<'a> {
    pub fn words(self) -> Vec<&'a str> {
        match self {
            Self::Show => vec!["show"],
            Self::Maintenance(to, node) => vec!["maintenance", word(to), node],
            Self::Noout(to, host) => vec!["noout", word(to), host],
            Self::FailMgr(name) => vec!["mgr-fail", name],
            Self::WorkLook => vec!["work-look"],
            Self::Upgrade { id, hash } => vec!["work-begin", id, "upgrade", hash],
            Self::Script { id, name, hash } => vec!["work-begin", id, "script", name, hash],
            Self::Reboot { id } => vec!["work-begin", id, "reboot"],
        }
    }

    fn effect(self) -> Effect {
        match self {
            Self::Show | Self::WorkLook => Effect::Read,
            _ => Effect::Change,
        }
    }

    /// What pitlane can say to the helper.
    pub fn statement() -> Vec<Call> {
        use Switch::{Off, On};
        let all = [
            Verb::Show,
            Verb::Maintenance(On, "NODE"),
            Verb::Maintenance(Off, "NODE"),
            Verb::Noout(On, "HOST"),
            Verb::Noout(Off, "HOST"),
            Verb::FailMgr("MGR"),
            Verb::WorkLook,
            Verb::Upgrade { id: "ID", hash: "HASH" },
            Verb::Script { id: "ID", name: "NAME", hash: "HASH" },
            Verb::Reboot { id: "ID" },
        ];
        let describe = |verb: Verb| {
            let words = verb.words().join(" ");
            let (script, right) = match words.starts_with("work-") {
                true => ("pitlane-work", "the forced command of a second key, hand.work_key"),
                false => ("pitlane-hand", "the forced command in root's authorized_keys"),
            };
            Call::new(System::Helper, "run", format!("{script} {words}"), verb.effect(), right)
        };
        all.map(describe).into()
    }
}

pub fn word(to: Switch) -> &'static str {
    match to {
        Switch::On => "on",
        Switch::Off => "off",
    }
}
