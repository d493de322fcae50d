//! An outage: guests stand still because their node is gone, or the storage under them. It holds their plan.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{DataState, RecoveryLosses, Way, WayBack, Will};
use crate::ids::{CaseId, GuestId, NodeName, Person};
use crate::maintenance::Eta;
use crate::record::Record;
use crate::time::{Period, Time, age, to_the_second};
use crate::words::{count, list};

/// Written by `decide`, from the first sight until the way home is done. The journal keeps what became of the guests.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    pub node: NodeName,
    pub since: Time,
    /// `None` while the node is online.
    pub offline_since: Option<Time>,
    /// Storages under its guests that the node cannot use.
    pub storages: BTreeSet<String>,
    /// Those of them that a person calls lost, whatever Proxmox lists.
    pub declared: BTreeSet<String>,
    /// When a fault was first seen that is not paged yet.
    pub unpaged_since: Option<Time>,
    /// When it was last looked at, to some minutes.
    pub seen_at: Time,
    /// It lasted long enough to tell people.
    pub announced: bool,
    pub case: Option<CaseId>,
    /// The person who took it on. Customers are told only after that.
    pub begun_by: Option<Person>,
    /// The person who saw that the machine is off.
    pub seen_off_by: Option<Person>,
    /// What the journal last said. The proof itself is judged anew in each turn.
    pub proved: bool,
    pub lines: Vec<PlanLine>,
    /// The lines that depend on backups wait for a reading that is not older than this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backups_requested_at: Option<Time>,
    /// What the status page said about the end, oldest first.
    pub posted: Vec<(Eta, Time)>,
    /// Since then no guest that ran is waited for.
    pub over_at: Option<Time>,
    /// Since then node and storage work again.
    pub returned_at: Option<Time>,
    /// By a person. It is kept while its cause lasts, so that the same cause opens no new one.
    pub closed: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlanLine {
    /// As it was before the fault.
    pub will: Will,
    pub way: WayBack,
    /// HA managed it at the fault. `will.ha` ends when HA gives it up.
    pub was_ha: bool,
    /// The node in whose folder its file lay when the way was chosen.
    pub folder: NodeName,
    /// The copies that people tried in vain.
    pub failed: Vec<String>,
    /// How long it would be down by the plan, when its commands were first released.
    pub forecast: Option<Period>,
    /// When its file left that folder.
    pub started_at: Option<Time>,
    /// Since when it is listed as running.
    pub running_since: Option<Time>,
    pub end: Option<(LineEnd, Time)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LineEnd {
    Elsewhere,
    /// On its own node and disks.
    AtHome,
    /// A person says that it is back.
    Marked,
    Skipped,
}

/// For the journal and the report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestOutcome {
    pub guest: GuestId,
    pub name: String,
    pub way: String,
    /// `None`: it did not come back.
    pub down: Option<Period>,
    pub forecast: Option<Period>,
    pub promised: Option<Period>,
    pub lost: String,
    #[serde(default, skip_serializing_if = "RecoveryLosses::is_empty")]
    pub losses: RecoveryLosses,
    pub red_since: Option<Time>,
}

impl Outage {
    pub fn new(node: NodeName, since: Time) -> Self {
        Self {
            node,
            since,
            offline_since: None,
            storages: BTreeSet::new(),
            declared: BTreeSet::new(),
            unpaged_since: None,
            seen_at: since,
            announced: false,
            case: None,
            begun_by: None,
            seen_off_by: None,
            proved: false,
            lines: Vec::new(),
            backups_requested_at: None,
            posted: Vec::new(),
            over_at: None,
            returned_at: None,
            closed: false,
        }
    }

    pub fn offline(&self) -> bool {
        self.offline_since.is_some()
    }

    pub fn cause_lasts(&self) -> bool {
        self.offline() || !self.storages.is_empty()
    }

    /// This guest cannot run on the node now.
    pub fn hits(&self, will: &Will) -> bool {
        self.offline() || will.lies_on(&self.storages)
    }

    /// Only the way home is left. Another fault of the node is another outage.
    pub fn is_past(&self) -> bool {
        self.over_at.is_some() && self.returned_at.is_some()
    }

    pub fn is_shown(&self) -> bool {
        self.announced && !self.closed
    }

    /// The guests that ran and are not back.
    pub fn down(&self) -> impl Iterator<Item = &PlanLine> {
        self.lines.iter().filter(|line| line.will.runs && line.end.is_none())
    }

    pub fn line(&self, guest: GuestId) -> Option<&PlanLine> {
        self.lines.iter().find(|line| line.will.guest == guest)
    }

    pub fn cause(&self) -> String {
        match (self.offline(), self.storages.is_empty()) {
            (true, _) => format!("{} is offline", self.node),
            (false, false) => format!("{} has lost storage {}", self.node, list(&self.storages)),
            (false, true) => format!("{} is back", self.node),
        }
    }

    pub fn headline(&self) -> String {
        match self.down().count() {
            0 => format!("{}: the way home is left", self.cause()),
            down => format!("{}: {} down", self.cause(), count(down, "guest")),
        }
    }
}

impl PlanLine {
    pub fn new(will: Will) -> Self {
        Self {
            folder: will.node.clone(),
            was_ha: will.ha,
            will,
            way: WayBack::none("it is not planned yet".to_owned()),
            failed: Vec::new(),
            forecast: None,
            started_at: None,
            running_since: None,
            end: None,
        }
    }

    /// The plan brings the guest back from a backup.
    pub fn is_restore(&self) -> bool {
        matches!(self.way.way, Way::Restore { .. })
    }

    pub fn has_way(&self) -> bool {
        !matches!(self.way.way, Way::None { .. })
    }

    /// The next turn chooses its way again.
    pub fn forget_way(&mut self) {
        self.way = WayBack::none("it is planned anew".to_owned());
    }

    pub fn back_at(&self) -> Option<Time> {
        self.end.filter(|(end, _)| *end != LineEnd::Skipped).map(|(_, at)| at)
    }

    /// It came back, and not by the planned way.
    pub(super) fn by_hand(&self) -> bool {
        self.end.is_some_and(|(end, _)| {
            !self.has_way() || (end == LineEnd::Marked && self.started_at.or(self.running_since).is_none())
        })
    }

    pub fn data(&self) -> DataState {
        match self.end {
            Some((LineEnd::AtHome, _)) => DataState::Whole,
            Some((LineEnd::Skipped, _)) => DataState::Unknown,
            _ if self.by_hand() => DataState::Unknown,
            _ => self.way.data,
        }
    }

    /// The keys of the disks that the guest is without, or will be.
    pub fn disks_lost(&self) -> Vec<String> {
        self.losses().disks.into_iter().map(|disk| disk.key).collect()
    }

    pub fn way_taken(&self) -> String {
        match self.end {
            Some((LineEnd::AtHome, _)) => format!("back on {}", self.will.node),
            Some((LineEnd::Skipped, _)) => "left out".to_owned(),
            _ if self.by_hand() => "brought back by hand".to_owned(),
            _ => self.way.to_string(),
        }
    }

    pub fn outcome(&self, since: Time, promised: Option<Period>) -> GuestOutcome {
        // `losses` names the disks, too. "Only memory" beside them would not be true.
        let named = if self.data() == DataState::Whole { self.disks_lost() } else { Vec::new() };
        GuestOutcome {
            guest: self.will.guest,
            name: self.will.name.clone(),
            way: self.way_taken(),
            down: self.back_at().map(|at| Period::whole_minutes(age(at, since))),
            forecast: self.forecast,
            promised,
            lost: self.data().lost(since, &named),
            losses: self.losses(),
            red_since: self.will.red_since,
        }
    }
}

impl fmt::Display for GuestOutcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): {}", self.guest, self.name, self.way)?;
        if let Some(down) = self.down {
            let forecast =
                self.forecast.map(|forecast| format!(" (forecast {forecast})")).unwrap_or_default();
            write!(f, "; down for {down}{forecast}; lost: {}{}", self.lost, self.losses)?;
        }
        self.red_since.map_or(Ok(()), |since| write!(f, "; red card since {}", to_the_second(since)))
    }
}

impl Record for Outage {
    const KIND: &'static str = "outage";

    /// So that they are read oldest first.
    fn key(&self) -> String {
        format!("{}/{}", self.since, self.node)
    }
}
