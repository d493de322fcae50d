//! Guests leave, and what is held of the cluster for it.

use crate::observed::PartSource;
use crate::words::format_list;

macro_rules! leaving {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    PartsListed { sources: Vec<(PartSource, usize)>, blind: Vec<(PartSource, String)> }
        says(
            "On record before the work: {}{}.",
            format_list(sources.iter().map(|(source, n)| format!("{} from {source}", format_count(*n, "part")))),
            leaving::nothing_from(blind, sources)
        );
    /// Another policy than the case's own believes an alarm of it, and its calendar does not hold it back.
    BeginsSooner { policy: PolicyName }
        says("The policy {policy} believes an alarm of this case, too, and lets it begin at this hour.");
    DrainBegins { node: NodeName }
        says("{node} may leave; the drain begins.");
    MgrFails { mgr: String }
        says("Ceph's manager {mgr} hands over to another node.");
    MaintenanceAsked { node: NodeName }
        says("HA is asked to empty {node}.");
    NooutAsked { host: HostName }
        says("Ceph is asked for noout on {host}, to wait instead of copying.");
    Leaves { guest: GuestId, name: String, to: NodeName, how: MoveMethod }
        says("Guest {guest} ({name}) leaves for {to}, {how}.");
    MakesRoom { guest: GuestId, name: String, from: NodeName, to: NodeName }
        says("Guest {guest} ({name}) leaves {from} for {to}, live, to make room.");
    /// `why` is missing where another guest's change brought this one about.
    Replanned { guest: GuestId, name: String, from: NodeName, to: NodeName, why: Option<String> }
        says(
            "Guest {guest} ({name}) will go to {to} instead of {from}{}.",
            why.as_ref().map_or_else(|| ", for the sake of another".to_owned(), |why| format!(": {why}"))
        );
    HaMoves { guest: GuestId, name: String, to: Option<NodeName> }
        says("HA moves guest {guest} ({name}){}.", to.as_ref().map_or_else(String::new, |to| format!(" to {to}")));
    ShutsDown { guest: GuestId, name: String, why: String }
        says("Guest {guest} ({name}) is shut down, it cannot move: {why}.");
    IsDown { guest: GuestId, name: String }
        says("Guest {guest} ({name}) is down.");
    Arrived { guest: GuestId, name: String, node: NodeName, took: Period }
        says("Guest {guest} ({name}) has arrived on {node} within {took}.");
    MoveFailed { guest: GuestId, error: String }
        says("Guest {guest} did not move: {error}.");
    /// Not tried again unless a person says so.
    MoveGivenUp { guest: GuestId, name: String, tries: u32, error: String }
        says("Guest {guest} ({name}) is not moved again by itself after {tries} tries: {error}.");
    /// Frozen, or down although it ran before.
    Ill { wait: Wait }
        says("{}.", capitalize_first(&wait.to_string()));
    Woken { guest: GuestId, name: String, node: NodeName }
        says("Guest {guest} ({name}) stands still on {node} and is not locked; it is woken.");
    RunsAgain { guest: GuestId, name: String }
        says("Guest {guest} ({name}) runs again.");
    /// It cannot start where it was moved to.
    BroughtBack { guest: GuestId, name: String, from: NodeName, to: NodeName, why: String }
        says("Guest {guest} ({name}) does not start on {from} and goes back to {to}: {why}.");
    Retried { by: Person, guests: Vec<GuestId> }
        says("{by} has {} tried again now.", format_list(guests.iter().map(|id| format!("guest {id}"))));
    MoveCancelled { guest: GuestId, after: Period }
        says("The move of guest {guest} is cancelled after {after}.");
    CameBack { guest: GuestId, name: String }
        says("Guest {guest} ({name}) is on the node again; it has to leave.");
    /// Not by the plan, and before its turn.
    MovedByOthers { guest: GuestId, name: String, node: NodeName }
        says("Guest {guest} ({name}) was moved to {node} by somebody else; at the end it goes home with the others.");
    GuestGone { guest: GuestId, name: String }
        says("Guest {guest} ({name}) no longer exists; nobody waits for it.");
    /// Ours, and cleared by a person.
    MaintenanceTaken { node: NodeName }
        says("Somebody ended our HA maintenance of {node}; it is asked for again.");
    NooutTaken { host: HostName }
        says("Somebody cleared our noout on {host}; it is set again.");
    /// Set by a person, after each of our own tries was refused.
    MaintenanceTheirs { node: NodeName }
        says("Somebody else put {node} under HA maintenance, which was refused to us; it stays theirs.");
    NooutTheirs { host: HostName }
        says("Somebody else set noout on {host}, which was refused to us; it stays theirs.");
    /// Set by a person, after our clearing of ours was acknowledged.
    NooutSetAgain { host: HostName }
        says("Somebody else set noout on {host} after ours was cleared; it stays theirs.");
    Outgrown { guest: GuestId }
        says("The plan does not hold for guest {guest}; the node is judged anew.");
    Empty { node: NodeName }
        says("{node} is empty, seen twice.");
    Took { node: NodeName, took: DrainTimes }
        says("The drain of {node} {took}.");

    } };
}

pub(super) fn nothing_from(blind: &[(PartSource, String)], sources: &[(PartSource, usize)]) -> String {
    let partly = |source: &PartSource| sources.iter().any(|(seen, _)| seen == source);
    let of = |what: &str, some: bool| {
        let not = blind.iter().filter(|(source, _)| partly(source) == some);
        let not: Vec<String> = not.map(|(source, why)| format!("{source} ({why})")).collect();
        if not.is_empty() { String::new() } else { format!("; {what} from {}", format_list(not)) }
    };
    of("nothing", false) + &of("not everything", true)
}
