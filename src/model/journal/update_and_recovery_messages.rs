//! The journal's sentences about rolling updates and recovery.

use std::fmt;

use super::JournalEvent;
use crate::text::words::{format_count, format_guest_ids, format_reason_as_suffix};
use crate::time::format_timestamp;

impl JournalEvent {
    /// `Display` lists the events that it passes here, so that the compiler asks for the sentence of every new event.
    pub(super) fn write_update_or_recovery_message(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RoundStarted { round, by, work, nodes, begins: Some(begins) } => {
                let begins = format_timestamp(*begins);
                let nodes = format_count(*nodes, "node");
                write!(f, "{by} plans rolling update {round} for {begins}: {work} on {nodes}.")
            }
            Self::RoundStarted { round, by, work, nodes, begins: None } => {
                write!(f, "{by} starts rolling update {round}: {work} on {}.", format_count(*nodes, "node"))
            }
            Self::RoundRefused { round, why } => write!(f, "Rolling update {round} is refused: {why}."),
            Self::RoundApproved { round, by, hash } => {
                write!(f, "{by} approves plan {} of rolling update {round}.", hash.short_form())
            }
            Self::RoundTakesPackages { round, news } => {
                write!(f, "Rolling update {round} continues with other packages: {news}.")
            }
            Self::RoundWaits { round, wait } => write!(f, "Rolling update {round} waits: {wait}."),
            Self::RoundNoted { round, what } => write!(f, "Rolling update {round} {what}."),
            Self::UpdateSchedule { schedule, change } => change.write_sentence(schedule, f),
            Self::RoundHalted { round, why } => write!(f, "Rolling update {round} halts: {why}."),
            Self::RoundResumed { round, by, reason } => {
                write!(f, "{by} resumes rolling update {round}{}.", format_reason_as_suffix(reason))
            }
            Self::RoundStops { round, by, reason } => {
                write!(f, "{by} stops rolling update {round}{}.", format_reason_as_suffix(reason))
            }
            Self::NodeSkipped { round, node, why } => write!(f, "Rolling update {round} skips {node}: {why}."),
            Self::NodeRetried { round, node, by } => write!(f, "{by} has rolling update {round} retry {node}."),
            Self::NodeDone { round, node, result } => {
                write!(f, "Rolling update {round} is done with {node}: {result}.")
            }
            Self::NodeDownAgain { round, node } => {
                write!(f, "{node} went down after its work in rolling update {round}.")
            }
            Self::RoundOver { round, nothing_to_do: true, .. } => {
                write!(f, "Rolling update {round} is over: there was nothing to do.")
            }
            Self::RoundOver { round, done, nodes, .. } => {
                write!(f, "Rolling update {round} is over: {done} of {} done.", format_count(*nodes, "node"))
            }
            Self::HandedToHelper { node } => write!(f, "The work on {node} can begin."),
            Self::InPlaceUpdate { node, step } => step.write_sentence(f, node),
            Self::JobAsked { node, doing, why } => write!(f, "{node} {doing}{}.", format_reason_as_suffix(why)),
            Self::WorkCalledOff { by, reason } => write!(
                f,
                "{by} aborts the case{}. A running job may finish, and no other one starts.",
                format_reason_as_suffix(reason)
            ),
            Self::JobEnded { job } => write!(f, "The {job} succeeded."),
            Self::Rebooted { node, kernel, took } => {
                write!(f, "{node} is up again after {took}, with kernel {kernel}.")
            }
            Self::OtherKernel { node, runs, expected } => {
                write!(f, "{node} runs kernel {runs}, and should have started {expected}.")
            }

            // Sentences about red cards, outages and vendors.
            Self::RedCard { guests, finding } => {
                write!(f, "Recovery status red for {}: {finding}.", format_guest_ids(guests))
            }
            Self::RestoreTestChanged { test } => write!(f, "{test}."),
            Self::RestoreTried { trial } => write!(f, "{trial}."),
            Self::OutageSeen { headline, .. } => write!(f, "{headline}."),
            Self::RecoveryBegun { by, cause, .. } => write!(f, "{by} begins the recovery: {cause}."),
            Self::PowerOffAttested { node, by, serial } => {
                write!(f, "{by} has seen that {node} is off, with serial number {serial}.")
            }
            Self::PowerOrderChanged { order } => write!(f, "{order}."),
            Self::GuestsProvedOff { node, witness } => {
                write!(f, "The guests do not run on {node}. Evidence: {witness}.")
            }
            Self::OffProofLost { node } => {
                write!(f, "There is no longer any evidence that the guests do not run on {node}.")
            }
            Self::Failback { progress, .. } => write!(f, "{progress}"),
            Self::RecoveryExecution { progress, .. } => write!(f, "{progress}"),
            Self::GuestRecovered { guest, name, node, down } => {
                write!(f, "{guest} ({name}) is back on {node} after {down}.")
            }
            Self::RestoreMarked { guest, name, by, mark, reason } => {
                write!(f, "{by} marks {guest} ({name}) as {mark}{}.", format_reason_as_suffix(reason))
            }
            Self::OutageCauseGone { node } => write!(f, "{node} works again, so its plan stops."),
            Self::OutageOver { node, guests } => write!(
                f,
                "The outage of {node} is over: {} of {} back.",
                guests.iter().filter(|guest| guest.down.is_some()).count(),
                format_count(guests.len(), "guest")
            ),
            Self::OutageClosed { node, by, away } if away.is_empty() => {
                write!(f, "{by} closes the recovery of {node}.")
            }
            Self::OutageClosed { node, by, away } => {
                write!(f, "{by} closes the recovery of {node}. Not moved back: {}.", format_guest_ids(away))
            }
            Self::StatusWithdrawn { id, incident, by, reason } => {
                let who = by.as_ref().map_or("Somebody", |by| by.as_str());
                let what = if id == incident { "incident" } else { "post" };
                write!(f, "{who} withdraws {what} {id} from the status page: {reason}")
            }
            Self::VendorNoted { by, entry } => write!(f, "{by} notes the {entry}."),
            other => write!(f, "{other:?}"),
        }
    }
}
