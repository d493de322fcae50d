//! What goes wrong between pitlane and the world: answers lost, sources blind, refusals out of the blue.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::seen::Trouble;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::World;

/// A place where something can go wrong. `Pve…` below `PveMigrate` are parts of one look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Call {
    PveFirst,
    PveSecond,
    PveHa,
    PveHaRules,
    PveVotes,
    PvePrivileges,
    PveNode,
    PveGuest,
    PveMigrate,
    PveCancel,
    PveStart,
    PveShutdown,
    HelperShow,
    HelperMaintenance,
    HelperNoout,
    HelperFailMgr,
    CephLook,
    OkToStop,
    CephNoout,
    CephFailMgr,
    SensorRead,
    TicketOpen,
    TicketTell,
    TicketLook,
    AlarmsPoll,
    Notify,
    PveInventory,
    BmcLook,
    BmcInventory,
    BmcLocate,
    PveTaskLog,
    PveQuickLook,
    PveSurvey,
    PveLayout,
    SilenceLook,
    SilenceSet,
    SilenceEnd,
    WorkLook,
    WorkBegin,
}

impl Call {
    /// It changes the world, so that a lost answer differs from a lost question.
    pub fn acts(self) -> bool {
        matches!(
            self,
            Self::PveMigrate
                | Self::PveCancel
                | Self::PveStart
                | Self::PveShutdown
                | Self::HelperMaintenance
                | Self::HelperNoout
                | Self::HelperFailMgr
                | Self::CephNoout
                | Self::CephFailMgr
                | Self::TicketOpen
                | Self::TicketTell
                | Self::Notify
                | Self::BmcLocate
                | Self::SilenceSet
                | Self::SilenceEnd
                | Self::WorkBegin
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mishap {
    /// It never got there.
    Unreachable,
    Refused(String),
    Nonsense,
    /// No answer in time, and nothing happened.
    Slow,
    /// No answer in time, and it happened all the same.
    AnswerLost,
    /// The guest left its node between the cluster's list and the question about it.
    GuestMoved,
}

impl Mishap {
    pub fn trouble(&self) -> Trouble {
        match self {
            Self::Unreachable => Trouble::Unreachable("no connection".to_owned()),
            Self::Refused(text) => Trouble::Refused(text.clone()),
            Self::Nonsense => Trouble::Nonsense("an answer that is no JSON".to_owned()),
            Self::GuestMoved => Trouble::NotYet("the guest has just left its node".to_owned()),
            Self::Slow | Self::AnswerLost => Trouble::TooSlow("no answer in time".to_owned()),
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Mishaps {
    spells: Vec<PlannedMishap>,
    /// Chance in percent that any call goes wrong, in any way.
    pub by_chance: u8,
    /// Tasks that have ended are missing from their nodes' lists.
    #[serde(default)]
    pub ended_tasks_missing: bool,
    /// Guests whose hook script is missing on these nodes.
    #[serde(default)]
    hooks_missing: BTreeSet<(GuestId, NodeName)>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct PlannedMishap {
    call: Call,
    mishap: Mishap,
    /// So many calls more.
    times: u32,
    until: Time,
}

impl World {
    /// The next `times` calls of that kind go wrong.
    pub fn spoil(&mut self, call: Call, mishap: Mishap, times: u32) {
        self.mishaps.spells.push(PlannedMishap { call, mishap, times, until: Time::MAX });
    }

    /// Every call of that kind goes wrong until then.
    pub fn spoil_until(&mut self, call: Call, mishap: Mishap, until: Time) {
        self.mishaps.spells.push(PlannedMishap { call, mishap, times: u32::MAX, until });
    }

    /// The guest's hook script is missing on that node, or is there again: without it no guest starts.
    pub fn hook_missing(&mut self, guest: GuestId, node: &NodeName, missing: bool) {
        let place = (guest, node.clone());
        if missing {
            self.mishaps.hooks_missing.insert(place);
        } else {
            self.mishaps.hooks_missing.remove(&place);
        }
    }

    /// The error of a start where [`World::hook_missing`] has taken the script away.
    pub(super) fn hook_failure(&self, guest: GuestId) -> Option<String> {
        let at = &self.guests.get(&guest)?.node;
        self.mishaps.hooks_missing.contains(&(guest, at.clone())).then(|| {
            format!(
                "hookscript error for {guest} on pre-start: script 'local:snippets/hook.pl' does not exist"
            )
        })
    }

    /// All calls go well again.
    pub fn spoil_nothing(&mut self) {
        self.mishaps = Mishaps::default();
    }

    /// Asked at each call: does this one go wrong?
    pub fn mishap(&mut self, call: Call) -> Option<Mishap> {
        let now = self.now;
        self.mishaps.spells.retain(|s| s.times > 0 && now < s.until);
        if let Some(spell) = self.mishaps.spells.iter_mut().find(|s| s.call == call) {
            spell.times = spell.times.saturating_sub(1);
            return Some(spell.mishap.clone());
        }
        if self.mishaps.by_chance == 0 || !self.chance.percent(self.mishaps.by_chance) {
            return None;
        }
        Some(match self.chance.below(if call.acts() { 5 } else { 3 }) {
            0 => Mishap::Unreachable,
            1 => Mishap::Slow,
            2 => Mishap::Nonsense,
            3 => Mishap::Refused("try again later".to_owned()),
            _ => Mishap::AnswerLost,
        })
    }
}
