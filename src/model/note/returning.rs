//! Everything goes back, and the case is closed.

use crate::words::format_count;

macro_rules! returning {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    ReturnBegins { why: CaseEnding }
        says("Everything goes back: {why}.");
    ReturnStopped { fault: FaultKey }
        says("The return stops: {fault} fails again.");
    Heals { by: Person, host: HostName }
        says("{by} lets Ceph heal: noout on {host} goes back although OSDs are down.");
    NooutReturned { host: HostName }
        says("Ceph is asked to clear noout on {host}.");
    NooutGone { host: HostName }
        says("noout on {host} is gone.");
    MaintenanceReturned { node: NodeName }
        says("HA is asked to take {node} back.");
    MaintenanceGone { node: NodeName }
        says("HA maintenance of {node} is over.");
    SilenceReturned { node: NodeName }
        says("The silence for {node} in Alertmanager is to end now.");
    SilenceGone { node: NodeName }
        says("The silence for {node} in Alertmanager is over.");
    LocateReturned { node: NodeName, target: LocateTarget }
        says("The locate LED of {node} is put out ({target}).");
    LocateGone { node: NodeName, target: LocateTarget }
        says("The locate LED of {node} is dark ({target}).");
    LocateLeft { node: NodeName, target: LocateTarget, why: String }
        says("The locate LED of {node} stays as it is ({target}): {why}.");
    GoesHome { guest: GuestId, name: String, how: MoveMethod }
        says("Guest {guest} ({name}) goes home, {how}.");
    HaBringsHome { guest: GuestId, name: String }
        says("HA brings guest {guest} ({name}) home.");
    Home { guest: GuestId, name: String, took: Option<Period> }
        says(
            "Guest {guest} ({name}) is home{}.",
            took.map_or_else(|| ", as it was".to_owned(), |took| format!(" within {took}"))
        );
    StartedAgain { guest: GuestId, name: String }
        says("Guest {guest} ({name}) was left stopped; it is started again.");
    StaysAway { guest: GuestId, name: String, why: String }
        says("Guest {guest} ({name}) stays where it is: {why}.");
    /// As was journaled before, or as another case sees to it: no page is sent for it.
    LeftThere { guest: GuestId, name: String, why: String }
        says("Guest {guest} ({name}) is left where it is: {why}.");
    /// Away from home, where pitlane stops no guests.
    StoppedByOwner { guest: GuestId, name: String, node: NodeName }
        says("Guest {guest} ({name}) was stopped on {node} by somebody else; it goes home stopped.");
    StaysDown { guest: GuestId, name: String, why: String }
        says("Guest {guest} ({name}) is home and stays down: {why}.");
    WorkOrderClosed
        says("The work order is closed.");
    /// The ticket system does not take its end.
    WorkOrderLeft { ticket: Option<TicketRef>, why: String }
        says(
            "{} stays open in its ticket system: {why}.",
            ticket.as_ref().map_or_else(|| "The work order".to_owned(), |ticket| format!("Work order {ticket}"))
        );
    Died { node: NodeName, aboard: usize }
        says("{node} died with {} aboard.", format_count(*aboard, "guest"));
    Closed { ending: CaseEnding, took: Period, stay: usize }
        says("Closed after {took}: {ending}. {}", returning::still_owed(*stay));

    } };
}

pub(super) fn still_owed(stay: usize) -> String {
    match stay {
        0 => "Nothing is owed.".to_owned(),
        stay => format!("{} away from home; nothing else is owed.", format_count(stay, "guest")),
    }
}
