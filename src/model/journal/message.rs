//! The sentence that the journal shows for each event.

use std::fmt;

use super::JournalEvent;
use super::message_parts::{
    describe_clock_offset, describe_occasion, describe_remaining_debt, describe_replacement, describe_unread_sources,
    describe_whether_operator_is_paged,
};
use crate::notice::NoticeUrgency;
use crate::text::words::{capitalize_first, format_count, format_list, format_osd_ids, format_reason_as_suffix};
use crate::time::{Period, format_in_days, format_timestamp};

impl fmt::Display for JournalEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // Sentences about opening a case.
            Self::AlarmOpened { node, fault } => write!(f, "An alert opens a case for {node}: {fault}."),
            Self::PersonOpened { node, by, reason } => {
                write!(f, "{by} opens a case for {node}{}.", format_reason_as_suffix(reason))
            }
            Self::PersonJoined { by, reason } => {
                write!(f, "{by} asks for the drain too{}.", format_reason_as_suffix(reason))
            }
            Self::FaultJoined { fault } => write!(f, "Another alert joins the case: {fault}."),
            Self::ConfirmedSteady { fault, spell } => write!(f, "Confirmed: {fault} has been failing for {spell}."),
            Self::ConfirmedFlapping { fault, episodes, within } => {
                write!(f, "Confirmed: {fault} failed {episodes} times within {within}.")
            }
            Self::FalseAlarm { reading } => {
                write!(f, "A false alarm: the alert is resolved, and the sensor reads good ({reading}).")
            }
            Self::FaultRecurred { fault, times, within, cases, enough } => write!(
                f,
                "{fault} fails again: {times} times within {}, and was repaired in {}{}.",
                format_in_days(*within),
                format_list(cases.iter().map(|case| format!("case {case}"))),
                if *enough { "; the work order asks for replacement" } else { "" }
            ),

            // Sentences about plans, approvals and replacing disks while the node stays in service.
            Self::Planned { moves, ha, stays, stops, hash } => write!(
                f,
                "Plan {}: {} to move, {} that HA moves, {}{} left stopped on the node.",
                hash.short_form(),
                format_count(*moves, "guest"),
                format_count(*ha, "guest"),
                stops
                    .filter(|n| *n > 0)
                    .map_or_else(String::new, |n| format!("{} to shut down, ", format_count(n, "guest"))),
                format_count(*stays, "guest")
            ),
            Self::WouldDrain { moves, ha } => write!(
                f,
                "Would drain the node now ({} to move, {} that HA moves); observe mode changes nothing.",
                format_count(*moves, "guest"),
                format_count(*ha, "guest")
            ),
            Self::Warned { wait } => write!(f, "Warning: {wait}."),
            Self::Approved { by, hash } => write!(f, "{by} approves plan {}.", hash.short_form()),
            Self::SecondApproval { by, first, hash } => {
                write!(f, "{by} approves plan {} as the second person, after {first}.", hash.short_form())
            }
            Self::ApprovalVoid { hash } => {
                write!(f, "The cluster has changed; the approval of plan {} is no longer valid.", hash.short_form())
            }
            Self::Waits { wait } => write!(f, "Waits: {wait}."),
            Self::PhaseChanged { to } => write!(f, "Now {}.", to.label()),
            Self::PlannedInPlace { node, osds, hash } => write!(
                f,
                "Plan {}: {} to be replaced in place, noout set on {node}; no guest moves.",
                hash.short_form(),
                format_osd_ids(osds)
            ),
            Self::WouldServe { osds } => {
                write!(f, "Would have {} replaced in place now; observe mode changes nothing.", format_osd_ids(osds))
            }
            Self::ServiceBegins { node, osds } => {
                write!(
                    f,
                    "{node} stays in service while {} is replaced; the disk replacement begins.",
                    format_osd_ids(osds)
                )
            }
            Self::HandedOverInPlace { node, osds } => write!(
                f,
                "{} of {node}: the disk is handed over to the technician. The node stays in service and must not be \
                 switched off.",
                format_osd_ids(osds)
            ),
            Self::DisksAdded { disks } => write!(f, "Also to be replaced: {}.", format_list(disks)),
            Self::CalledOffInPlace { by, reason } => {
                write!(
                    f,
                    "{by} aborts the case{}; noout stays set until nobody works on the server.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::FaultRequiresDrain { fault } => {
                write!(
                    f,
                    "{fault} needs the whole node: the disk replacement becomes a drain, and the preflight checks \
                     run again."
                )
            }
            Self::PersonRequiresDrain { by } => {
                write!(
                    f,
                    "{by} needs the whole node: the disk replacement becomes a drain, and the preflight checks run \
                     again."
                )
            }
            Self::OsdReplaced { gone, new } => {
                write!(f, "{} replaced {}.", format_osd_ids(new), format_osd_ids(gone))
            }

            // Sentences about scheduled work and customers.
            Self::Scheduled { by, begins, ends, reason } => write!(
                f,
                "{by} schedules the maintenance from {} to {}{}.",
                format_timestamp(*begins),
                format_timestamp(*ends),
                format_reason_as_suffix(reason)
            ),
            Self::ApprovalCarried { by, from, to } => write!(
                f,
                "Replanned: plan {} has no more impact than plan {}, which {by} approved.",
                to.short_form(),
                from.short_form()
            ),
            Self::LettersWritten { occasion, customers } => write!(
                f,
                "A customer email is queued for {}: {}.",
                format_count(*customers, "customer"),
                describe_occasion(*occasion)
            ),
            Self::AnswersWaived { by, reason } => {
                write!(
                    f,
                    "{by} lets the maintenance proceed without the missing answers{}.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::Emergency { by, reason } => write!(
                f,
                "{by} declares an emergency{}. The maintenance does not wait for its date or for customers.",
                format_reason_as_suffix(reason)
            ),
            Self::FaultBeforeTheDate { fault, emergency } => write!(
                f,
                "{fault} fails before the planned maintenance. {}",
                if *emergency {
                    "This is an emergency: it does not wait for its date or for customers."
                } else {
                    "A person decides whether it can wait."
                }
            ),
            Self::CustomersUnknown { why } => {
                write!(f, "The maintenance begins, but no new customer email can be created: {why}.")
            }

            // Sentences about draining a node.
            Self::PartsListed { sources, blind } => write!(
                f,
                "Inventory before the work: {}{}.",
                format_list(sources.iter().map(|(source, n)| format!("{} from {source}", format_count(*n, "part")))),
                describe_unread_sources(blind, sources)
            ),
            Self::BeginsSooner { policy } => {
                write!(
                    f,
                    "The policy {policy} also confirms an alert of this case, and allows it to begin at this hour."
                )
            }
            Self::DrainBegins { node } => write!(f, "{node} passed the preflight checks; the drain begins."),
            Self::MgrFailover { mgr } => write!(f, "Ceph manager {mgr} fails over to another node."),
            Self::MaintenanceAsked { node } => write!(f, "HA maintenance mode is requested for {node}."),
            Self::NooutAsked { host } => {
                write!(f, "Ceph is asked to set noout on {host}, so that it does not rebalance.")
            }
            Self::GuestLeaves { guest, name, to, how } => write!(f, "Guest {guest} ({name}) migrates to {to}, {how}."),
            Self::MakesRoom { guest, name, from, to } => {
                write!(f, "Guest {guest} ({name}) migrates from {from} to {to}, live, to make room.")
            }
            Self::Replanned { guest, name, from, to, why } => write!(
                f,
                "Guest {guest} ({name}) will go to {to} instead of {from}{}.",
                why.as_ref().map_or_else(|| ", to make room for another guest".to_owned(), |why| format!(": {why}"))
            ),
            Self::HaMoves { guest, name, to } => write!(
                f,
                "HA moves guest {guest} ({name}){}.",
                to.as_ref().map_or_else(String::new, |to| format!(" to {to}"))
            ),
            Self::ShutsDown { guest, name, why } => {
                write!(f, "Guest {guest} ({name}) is shut down, it cannot move: {why}.")
            }
            Self::GuestShutDown { guest, name } => write!(f, "Guest {guest} ({name}) is down."),
            Self::GuestArrived { guest, name, node, took } => {
                write!(f, "Guest {guest} ({name}) has arrived on {node} within {took}.")
            }
            Self::MoveFailed { guest, error } => write!(f, "Guest {guest} did not move: {error}."),
            Self::MoveGivenUp { guest, name, tries, error } => {
                write!(f, "Guest {guest} ({name}) is not retried automatically after {tries} tries: {error}.")
            }
            Self::GuestUnhealthy { wait } => write!(f, "{}.", capitalize_first(&wait.to_string())),
            Self::GuestResumed { guest, name, node } => {
                write!(f, "Guest {guest} ({name}) is paused on {node} and not locked; it is resumed.")
            }
            Self::RunsAgain { guest, name } => write!(f, "Guest {guest} ({name}) runs again."),
            Self::BroughtBack { guest, name, from, to, why } => {
                write!(f, "Guest {guest} ({name}) does not start on {from} and goes back to {to}: {why}.")
            }
            Self::Retried { by, guests } => {
                write!(f, "{by} retries {} now.", format_list(guests.iter().map(|id| format!("guest {id}"))))
            }
            Self::MoveCancelled { guest, after } => write!(f, "The move of guest {guest} is cancelled after {after}."),
            Self::GuestBackOnNode { guest, name } => {
                write!(f, "Guest {guest} ({name}) is on the node again; it has to leave.")
            }
            Self::MovedByOthers { guest, name, node } => write!(
                f,
                "Guest {guest} ({name}) was moved to {node} by somebody else; it is moved back with the others at \
                 the end."
            ),
            Self::GuestGone { guest, name } => {
                write!(f, "Guest {guest} ({name}) no longer exists and is skipped.")
            }
            Self::MaintenanceEndedByOthers { node } => {
                write!(f, "Somebody ended pitlane's HA maintenance of {node}; it is requested again.")
            }
            Self::NooutClearedByOthers { host } => {
                write!(f, "Somebody cleared pitlane's noout on {host}; it is set again.")
            }
            Self::MaintenanceSetByOthers { node } => {
                write!(
                    f,
                    "Somebody else put {node} under HA maintenance after pitlane's request was refused; pitlane will \
                     not undo it."
                )
            }
            Self::NooutSetByOthers { host } => {
                write!(
                    f,
                    "Somebody else set noout on {host} after pitlane's request was refused; pitlane will not undo it."
                )
            }
            Self::NooutSetAgain { host } => {
                write!(f, "Somebody else set noout on {host} after pitlane's was cleared; pitlane will not undo it.")
            }
            Self::PlanOutdated { guest } => {
                write!(f, "The plan no longer works for guest {guest}; the preflight checks run again.")
            }
            Self::NodeEmpty { node } => write!(f, "{node} is empty, confirmed by two polls."),
            Self::DrainTimed { node, took } => write!(f, "The drain of {node} {took}."),

            // Sentences about the repair and the health checks after it.
            Self::HandedOver { node } => write!(f, "{node} is handed over to the technician."),
            Self::WorkOrderAsked { title } => write!(f, "A work order is written: {title}."),
            Self::WorkOrderWritten { ticket } => write!(f, "Work order {ticket} is open."),
            Self::WorkOrderReopened { round, why } => write!(f, "The work order is reopened (attempt {round}): {why}."),
            Self::WorkOrderExtended { fault } => write!(f, "The work order also names {fault} now."),
            Self::WorkOrderWarned { what } => write!(f, "A warning is added to the work order: stop, {what}."),
            Self::LocateAsked { node, target } => {
                write!(f, "The BMC is asked to light the locate LED of {node} ({target}).")
            }
            Self::SilenceAsked { node, alertnames, lease } => {
                write!(
                    f,
                    "Alertmanager is asked to silence {} of {node}, for {lease} at a time.",
                    format_list(alertnames)
                )
            }
            Self::SilenceNotSet { node, error } => write!(
                f,
                "The silence for {node} in Alertmanager cannot be set: {error}. The case continues, and pitlane \
                 retries."
            ),
            Self::SilenceTakenOver { node, changed } => write!(
                f,
                "Somebody {} the silence for {node} in Alertmanager; {}.",
                if *changed { "changed" } else { "ended" },
                if *changed { "pitlane no longer manages it" } else { "it is not set again" }
            ),
            Self::SilenceLapsed { node } => write!(f, "The silence for {node} in Alertmanager has expired."),
            Self::SilenceCannotBeEnded { node, until } => write!(
                f,
                "The silence for {node} cannot be ended, and somebody extended it to {}. The case continues; it is \
                 ended when Alertmanager answers again.",
                format_timestamp(*until)
            ),
            Self::ClaimedDone { by, note } => {
                write!(f, "{by} says that the work is done{}.", format_reason_as_suffix(note))
            }
            Self::HandsOff { by } => write!(f, "{by} says that nobody works on the server any more."),
            Self::WorkResumed => {
                f.write_str("The work order was opened again in the ticket system: the technician has the node.")
            }
            Self::Cancelled { by, reason } => {
                write!(
                    f,
                    "{by} aborts the case{}; guests are moved back once nobody works on the server.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::CalledOffHalfway { by, reason } => write!(
                f,
                "{by} aborts the case{}; the technician has a work order, so nothing is undone until nobody works on \
                 the server.",
                format_reason_as_suffix(reason)
            ),
            Self::CalledOffProving { by, reason } => write!(
                f,
                "{by} aborts the case{}; the node is monitored briefly, then it returns to service.",
                format_reason_as_suffix(reason)
            ),
            Self::TimeBoxOverrun { time_box } => {
                write!(f, "The time limit of {time_box} has passed and the case is still open.")
            }
            Self::LastSafeAbort { within, ends, way_back, .. } => write!(
                f,
                "Last chance to abort in time: returning to service takes about {way_back}, and the time limit of \
                 {within} ends at {}.",
                format_timestamp(*ends)
            ),
            Self::NodeBack { node } => write!(f, "{node} is online again."),
            Self::PartReplaced { part, old, new } => {
                write!(f, "{} {}.", capitalize_first(&part.to_string()), describe_replacement(old, new))
            }
            Self::PartAccepted { part, by, reason } => {
                write!(
                    f,
                    "{by} accepts the state of {part}{}; the health checks continue without it.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::SourceGivenUp { source, by, reason } => {
                write!(f, "{by} goes on without {source}'s list of parts{}.", format_reason_as_suffix(reason))
            }
            Self::OsdsGivenUp { osds, by, reason } => write!(
                f,
                "{by} accepts that not all of {} come back{}; the health checks continue without them.",
                format_osd_ids(osds),
                format_reason_as_suffix(reason)
            ),
            Self::AcceptedWithoutSensor { by, reason } => {
                write!(f, "{by} accepts the repair where no sensor reads the part{}.", format_reason_as_suffix(reason))
            }
            Self::ProofBegins { soak } => write!(f, "All health checks pass; they must keep passing for {soak}."),
            Self::ProofBroken { why, .. } => write!(f, "Health checks failed: {why}."),
            Self::Proved { soak } => write!(f, "Verified: all health checks passed for {soak}."),

            // Sentences about undoing changes and closing the case.
            Self::ReturnBegins { why } => write!(f, "Undoing all changes: {why}."),
            Self::ReturnStopped { fault } => write!(f, "The return to service stops: {fault} fails again."),
            Self::HealingAllowed { by, host } => {
                write!(f, "{by} lets Ceph heal: noout on {host} is cleared although OSDs are down.")
            }
            Self::NooutReturned { host } => write!(f, "Ceph is asked to clear noout on {host}."),
            Self::NooutGone { host } => write!(f, "noout on {host} is cleared."),
            Self::MaintenanceReturned { node } => write!(f, "HA is asked to end the maintenance of {node}."),
            Self::MaintenanceGone { node } => write!(f, "HA maintenance of {node} is over."),
            Self::SilenceReturned { node } => write!(f, "The silence for {node} in Alertmanager is being ended."),
            Self::SilenceGone { node } => write!(f, "The silence for {node} in Alertmanager is over."),
            Self::LocateReturned { node, target } => {
                write!(f, "The locate LED of {node} is being switched off ({target}).")
            }
            Self::LocateGone { node, target } => write!(f, "The locate LED of {node} is off ({target})."),
            Self::LocateLeftAsIs { node, target, why } => {
                write!(f, "The locate LED of {node} stays as it is ({target}): {why}.")
            }
            Self::GoesHome { guest, name, how } => write!(f, "Guest {guest} ({name}) migrates back, {how}."),
            Self::HaBringsHome { guest, name } => write!(f, "HA moves guest {guest} ({name}) back."),
            Self::GuestHome { guest, name, took } => write!(
                f,
                "Guest {guest} ({name}) is back on its original node{}.",
                took.map_or_else(|| ", as it was".to_owned(), |took| format!(" within {took}"))
            ),
            Self::StartedAgain { guest, name } => {
                write!(f, "Guest {guest} ({name}) was left stopped; it is started again.")
            }
            Self::StaysAway { guest, name, why } => write!(f, "Guest {guest} ({name}) stays where it is: {why}."),
            Self::LeftThere { guest, name, why } => write!(f, "Guest {guest} ({name}) is left where it is: {why}."),
            Self::StoppedByOwner { guest, name, node } => {
                write!(
                    f,
                    "Guest {guest} ({name}) was stopped on {node} by somebody else; it is moved back and stays \
                     stopped."
                )
            }
            Self::StaysDown { guest, name, why } => {
                write!(f, "Guest {guest} ({name}) is back on its original node and stays down: {why}.")
            }
            Self::WorkOrderClosed => f.write_str("The work order is closed."),
            Self::WorkOrderLeftOpen { ticket, why } => write!(
                f,
                "{} stays open in its ticket system: {why}.",
                ticket.as_ref().map_or_else(|| "The work order".to_owned(), |ticket| format!("Work order {ticket}"))
            ),
            Self::NodeDied { node, aboard } => {
                write!(f, "{node} failed with {} on it.", format_count(*aboard, "guest"))
            }
            Self::Closed { ending, took, stay } => {
                write!(f, "Closed after {took}: {ending}. {}", describe_remaining_debt(*stay))
            }

            // Sentences about notices, operators' requests and pitlane itself.
            Self::Paged { fault, nobody } => write!(f, "{}: {fault}.", describe_whether_operator_is_paged(*nobody)),
            Self::FaultRecorded { fault } => write!(f, "Recorded: {fault}. No action is taken."),
            Self::CorrelatedAlarms { class, nodes, nobody } => write!(
                f,
                "{}: {class} on {} at once suggests a cooling or power problem; no node is drained for it.",
                describe_whether_operator_is_paged(*nobody),
                format_list(nodes)
            ),
            Self::ClusterUnseen { span, nobody } => {
                write!(
                    f,
                    "{}: the cluster has been unreachable for {span}.",
                    describe_whether_operator_is_paged(*nobody)
                )
            }
            Self::ChannelFails { channel, error } => {
                write!(f, "Notifications do not reach {channel}: {error}. pitlane keeps retrying.")
            }
            Self::StoreBackupFails { error } => {
                write!(f, "pitlane's store could not be backed up: {error}. pitlane keeps retrying.")
            }
            Self::WouldNotify { urgency, title } => write!(
                f,
                "Would {}: {title}; observe mode sends nothing.",
                if *urgency == NoticeUrgency::Page { "page the on-call person" } else { "notify" }
            ),
            Self::Remark { by, text, .. } => write!(f, "{by} notes: {text}"),
            Self::Conversation { by, entry } => entry.write_sentence(by, f),
            Self::HelpRequested { by, text, .. } => write!(f, "{by} asks for an operator: {text}"),
            Self::Refused { by, why } => write!(f, "A request by {by} is refused: {why}."),
            Self::Paused { by, reason } => {
                write!(f, "{by} pauses pitlane{}. Nothing new is started.", format_reason_as_suffix(reason))
            }
            Self::Resumed { by } => write!(f, "{by} resumes pitlane."),
            Self::ClockJumped { secs } => write!(
                f,
                "pitlane's clock jumped {} by {}: all observation periods start again.",
                if *secs < 0 { "back" } else { "forward" },
                Period::secs(secs.unsigned_abs())
            ),
            Self::MachineClockWrong { secs } => write!(
                f,
                "The clock of pitlane's host is {}. pitlane uses the nodes' time, and starts no maintenance that has \
                 a date or a calendar.",
                describe_clock_offset(*secs)
            ),
            Self::MachineClockRight => f.write_str("The clock of pitlane's host agrees with the nodes again."),

            // Sentences about rolling updates (rounds).
            Self::RoundStarted { .. }
            | Self::RoundRefused { .. }
            | Self::RoundApproved { .. }
            | Self::RoundTakesPackages { .. }
            | Self::RoundWaits { .. }
            | Self::RoundNoted { .. }
            | Self::UpdateSchedule { .. }
            | Self::RoundHalted { .. }
            | Self::RoundResumed { .. }
            | Self::RoundStops { .. }
            | Self::NodeSkipped { .. }
            | Self::NodeRetried { .. }
            | Self::NodeDone { .. }
            | Self::NodeDownAgain { .. }
            | Self::RoundOver { .. }
            | Self::HandedToHelper { .. }
            | Self::InPlaceUpdate { .. }
            | Self::JobAsked { .. }
            | Self::WorkCalledOff { .. }
            | Self::JobEnded { .. }
            | Self::Rebooted { .. }
            | Self::OtherKernel { .. }
            | Self::RedCard { .. }
            | Self::RestoreTried { .. }
            | Self::RestoreTestChanged { .. }
            | Self::OutageSeen { .. }
            | Self::RecoveryBegun { .. }
            | Self::PowerOffAttested { .. }
            | Self::PowerOrderChanged { .. }
            | Self::GuestsProvedOff { .. }
            | Self::OffProofLost { .. }
            | Self::RecoveryExecution { .. }
            | Self::Failback { .. }
            | Self::GuestRecovered { .. }
            | Self::RestoreMarked { .. }
            | Self::OutageCauseGone { .. }
            | Self::OutageOver { .. }
            | Self::OutageClosed { .. }
            | Self::StatusWithdrawn { .. }
            | Self::VendorNoted { .. } => self.write_update_or_recovery_message(f),
        }
    }
}
