//! While the machine is with the technician, and until it is proved to be good.

macro_rules! technician {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    HandedOver { node: NodeName }
        says("{node} is the technician's now.");
    WorkOrderAsked { title: String }
        says("A work order is written: {title}.");
    WorkOrderWritten { ticket: TicketRef }
        says("Work order {ticket} is open.");
    WorkOrderReopened { round: u32, why: String }
        says("The work order is reopened (round {round}): {why}.");
    WorkOrderAlso { fault: FaultKey }
        says("The work order also names {fault} now.");
    WorkOrderWarned { what: String }
        says("The work order says so, too: stop, {what}.");
    LocateAsked { node: NodeName, target: LocateTarget }
        says("The BMC is asked to light the locate LED of {node} ({target}).");
    SilenceAsked { node: NodeName, alertnames: Vec<String>, lease: Period }
        says("Alertmanager is to hold back {} of {node}, for {lease} at a time.", format_list(alertnames));
    SilenceNotSet { node: NodeName, error: String }
        says("The silence for {node} in Alertmanager cannot be set: {error}. Nothing waits for it; it is tried again.");
    /// Ended or changed by a person in Alertmanager.
    SilenceLeft { node: NodeName, changed: bool }
        says(
            "Somebody {} the silence for {node} in Alertmanager; {}.",
            if *changed { "changed" } else { "ended" },
            if *changed { "it is theirs now" } else { "it is not set again" }
        );
    SilenceLapsed { node: NodeName }
        says("The silence for {node} in Alertmanager has run out by itself.");
    /// A person lengthened it, and Alertmanager does not answer.
    SilenceOutlives { node: NodeName, until: Time }
        says(
            "The silence for {node} cannot be ended, and somebody lengthened it to {}. Nothing waits for it any more; it is \
             ended when Alertmanager answers again.",
            format_timestamp(*until)
        );
    ClaimedDone { by: Person, note: String }
        says("{by} says that the work is done{}.", reason_suffix(note));
    HandsOff { by: Person }
        says("{by} says that nobody works on the machine any more.");
    /// Done in the ticket, and then taken up again there.
    TakenUpAgain
        says("The work order was opened again in the ticket system: the technician has the node.");
    Cancelled { by: Person, reason: String }
        says("{by} calls it off{}; guests wait until nobody works on the machine.", reason_suffix(reason));
    CalledOffHalfway { by: Person, reason: String }
        says(
            "{by} calls it off{}; the technician has a work order, so everything stays as it is until nobody works on the \
             machine.",
            reason_suffix(reason)
        );
    /// The machine is back already, and was being proved.
    CalledOffProving { by: Person, reason: String }
        says(
            "{by} calls it off{}; the machine's own return is watched for a moment, then everything goes back.",
            reason_suffix(reason)
        );
    Overrun { time_box: Period }
        says("The time box of {time_box} is over and the case is still open.");
    /// From now on, not everything is home when the box ends. `choose`: a person has to choose, by the policy.
    LastSafeAbort { within: Period, ends: Time, way_back: Period, choose: bool }
        says(
            "The latest safe abort: the way back takes about {way_back}, and the time box of {within} ends at {}.",
            format_timestamp(*ends)
        );

    NodeBack { node: NodeName }
        says("{node} is online again.");
    PartReplaced { part: PartKey, old: String, new: String }
        says("{} {}.", capitalize_first(&part.to_string()), technician::replaced(old, new));
    PartAccepted { part: PartKey, by: Person, reason: String }
        says("{by} explains {part}{}; the proof goes on without it.", reason_suffix(reason));
    SourceGivenUp { source: PartSource, by: Person, reason: String }
        says("{by} goes on without {source}'s list of parts{}.", reason_suffix(reason));
    OsdsGivenUp { osds: Vec<OsdId>, by: Person, reason: String }
        says(
            "{by} explains that not all of {} come back{}; the proof goes on without them.",
            words::format_osd_ids(osds),
            reason_suffix(reason)
        );
    ProofBegins { soak: Period }
        says("All checks are good; they have to stay so for {soak}.");
    ProofBroken { check: ProofCheck, why: String }
        says("Not proved: {why}.");
    Proved { soak: Period }
        says("Proved: all checks stayed good for {soak}.");

    } };
}

/// `old` is empty where the part's serial was not known.
pub(super) fn replaced(old: &str, new: &str) -> String {
    if old.is_empty() { format!("is a new one: {new}") } else { format!("was replaced: {new} instead of {old}") }
}
