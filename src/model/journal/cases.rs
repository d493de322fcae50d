//! Journal events: a case's opening, progress and end.

use serde::{Deserialize, Serialize};

use crate::case::{CaseEnding, PhaseName};
use crate::fault::FaultKey;
use crate::ids::{CaseId, NodeName, Person};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::{format_count, format_list, format_reason_as_suffix};
use crate::time::{Period, Time, format_in_days};
use crate::wait::Wait;

/// A journal event about a case's opening, progress and end.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CaseEvent {
    AlarmOpened {
        node: NodeName,
        fault: FaultKey,
    },
    PersonOpened {
        node: NodeName,
        by: Person,
        reason: String,
    },
    /// A person requested a drain for which an alarm had already opened a case.
    PersonJoined {
        by: Person,
        reason: String,
    },
    FaultJoined {
        fault: FaultKey,
    },
    #[serde(rename = "steady")]
    ConfirmedSteady {
        fault: FaultKey,
        spell: Period,
    },
    #[serde(rename = "flapping")]
    ConfirmedFlapping {
        fault: FaultKey,
        episodes: u32,
        within: Period,
    },
    FalseAlarm {
        reading: String,
    },
    /// A part that was repaired before fails again. `enough` is true if the part has failed so often that it is to be
    /// replaced.
    #[serde(rename = "came-again")]
    FaultRecurred {
        fault: FaultKey,
        times: u32,
        within: Period,
        cases: Vec<CaseId>,
        enough: bool,
    },
    Waits {
        wait: Wait,
    },
    /// pitlane was paused, by a person or a kill file, and attends to the case again.
    PauseEnded {
        since: Time,
        took: Period,
    },
    #[serde(rename = "phase")]
    PhaseChanged {
        to: PhaseName,
    },
    #[serde(rename = "died")]
    NodeDied {
        node: NodeName,
        aboard: usize,
    },
    Closed {
        ending: CaseEnding,
        took: Period,
        stay: usize,
    },
}

impl ToMessage for CaseEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::AlarmOpened { node, fault } => message!("An alert opens a case for {node}: {fault}."),
            Self::PersonOpened { node, by, reason } => {
                message!("{by} opens a case for {node}{}.", format_reason_as_suffix(reason))
            }
            Self::PersonJoined { by, reason } => {
                message!("{by} asks for the drain too{}.", format_reason_as_suffix(reason))
            }
            Self::FaultJoined { fault } => message!("Another alert joins the case: {fault}."),
            Self::ConfirmedSteady { fault, spell } => message!("Confirmed: {fault} has been failing for {spell}."),
            Self::ConfirmedFlapping { fault, episodes, within } => {
                message!("Confirmed: {fault} failed {episodes} times within {within}.")
            }
            Self::FalseAlarm { reading } => {
                message!("A false alarm: the alert is resolved, and the sensor reads good ({reading}).")
            }
            Self::FaultRecurred { fault, times, within, cases, enough } => message!(
                "{fault} fails again: {times} times within {}, and was repaired in {}{}.",
                format_in_days(*within),
                format_list(cases.iter().map(|case| message!("case {case}"))),
                if *enough { "; the work order asks for replacement" } else { "" }
            ),
            Self::Waits { wait } => message!("Waits: {wait}."),
            Self::PauseEnded { took, .. } => message!("The pause ends after {took}."),
            Self::PhaseChanged { to } => message!("Now {}.", to.label()),
            Self::NodeDied { node, aboard } => {
                message!("{node} failed with {} on it.", format_count(*aboard, "guest"))
            }
            Self::Closed { ending, took, stay } => {
                message!("Closed after {took}: {ending}. {}", describe_remaining_debt(*stay))
            }
        }
    }
}

display_as_message!(CaseEvent);

fn describe_remaining_debt(guests_away: usize) -> String {
    match guests_away {
        0 => "Nothing is left to undo.".to_owned(),
        guests_away => format!("{} not moved back; nothing else is left to undo.", format_count(guests_away, "guest")),
    }
}
