//! Red cards, outages, and the vendor's clock.

macro_rules! recovery {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    RedCard { guests: Vec<GuestId>, finding: String }
        says("Red card for {}: {finding}.", words::format_guest_ids(guests));
    RestoreTried { trial: RestoreTest }
        says("{trial}.");
    OutageSeen { node: NodeName, headline: String }
        says("{headline}.");
    RecoveryBegun { node: NodeName, by: Person, cause: String, guests: usize }
        says("{by} begins the recovery: {cause}.");
    SeenOff { node: NodeName, by: Person, serial: String }
        says("{by} has seen that {node} is off, with serial number {serial}.");
    OffProved { node: NodeName, witness: String }
        says("The guests do not run on {node}. Witness: {witness}.");
    OffUnproved { node: NodeName }
        says("There is no proof any more that the guests do not run on {node}.");
    GuestRecovered { guest: GuestId, name: String, node: NodeName, down: Period }
        says("{guest} ({name}) is back on {node} after {down}.");
    LineMarked { guest: GuestId, name: String, by: Person, mark: String, reason: String }
        says("{by} marks {guest} ({name}) as {mark}{}.", reason_suffix(reason));
    OutageCauseGone { node: NodeName }
        says("{node} works again, so its plan stops.");
    OutageOver { node: NodeName, guests: Vec<GuestOutcome> }
        says("The outage of {node} is over: {} of {} back.", guests.iter().filter(|guest| guest.down.is_some()).count(), format_count(guests.len(), "guest"));
    OutageClosed { node: NodeName, by: Person }
        says("{by} closes the recovery of {node}.");
    VendorNoted { by: Person, entry: VendorEntry }
        says("{by} notes the {entry}.");

    } };
}
