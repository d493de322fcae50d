//! The plan, and guests on their way out and home.

macro_rules! moves {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    NoSpareFor { lost: NodeName, guests: Vec<GuestId> }
        about("{lost}")
        says("afterwards a loss of {lost} would leave {} without a place", words::format_guest_ids(guests))
        help("know the risk, or add capacity or a member first");
    /// The planner's own check refused what the planner found: a mistake of ours, never carried out.
    NoPlan { why: String }
        says("there is no plan that keeps all rules: {why}")
        help("report it, with the file of `pitlane explain`; move guests by hand meanwhile");
    /// A canary is asked for, and no guest is fit to be one.
    NoCanary
        says("there is no canary: no running guest outside of HA moves live")
        help("know this before you approve a drain, or set canary: false in the policy");
    GuestsAboard { guests: Vec<GuestId> }
        about("{guests:?}")
        says("still aboard: {}", words::format_guest_ids(guests));
    /// The canary, or those that make room: nothing else begins before they are away.
    FirstMoves { guests: Vec<GuestId> }
        about("{guests:?}")
        says("before anything else goes: {}", words::format_guest_ids(guests));
    /// `next`: when it is tried again by itself.
    MoveFails { guest: GuestId, tries: u32, error: String, next: Option<Time> }
        about("{guest}")
        says(
            "guest {guest} did not move in {}: {error}{}",
            if *tries == 1 { "one try".to_owned() } else { format!("{tries} tries") },
            next.map_or_else(String::new, |next| format!("; the next one is at {}", format_timestamp(next)))
        )
        help("mend the cause; pitlane retry CASE {guest} tries at once");
    SecondLook { since: Time }
        says("seen empty at {}; a second look follows", format_timestamp(*since));
    /// Moved to a node that was handed over, or started with it.
    CameAboard { guests: Vec<GuestId> }
        about("{guests:?}")
        says("{} began to run on the node after the hand-over; the machine must not be switched off", words::format_guest_ids(guests))
        help("move them away or shut them down; pitlane moves only what was planned");
    StrandedGuests { guests: Vec<GuestId> }
        about("{guests:?}")
        says("the node died with {} aboard", words::format_guest_ids(guests))
        help("let HA recover its guests; pitlane recovery has the plan for the others");
    StorageLost { node: NodeName }
        says("guests of {node} are down, because their storage is lost")
        help("follow the plan: pitlane recovery {node}");
    RecoveryOpen { node: NodeName }
        says("guests are being brought back to {node}, so no drain is planned")
        help("follow the plan: pitlane recovery {node}; to drain the node, end it first: pitlane recovery close {node}");
    /// The token may not list disk images, so whether it was freed is not known.
    OldCloudinitDrive { guest: GuestId, node: NodeName, volume: String }
        about("{guest}/{node}")
        says("guest {guest} left its cloud-init drive {volume} on {node} in a recovery, and cannot migrate there until it is freed")
        help("if that is not done yet, as root on {node}: pvesm free {volume}");
    GuestsNotHome { guests: Vec<GuestId> }
        about("{guests:?}")
        says("not yet home: {}", words::format_guest_ids(guests));
    /// It left its node between two readings of one look; the next look finds it.
    GuestMoving { guest: GuestId }
        about("{guest}")
        says("guest {guest} is changing nodes");
    /// In no list; no guest is forgotten on one look.
    GuestMissing { guest: GuestId }
        about("{guest}")
        says("guest {guest} is in no list; it is looked for again before it is given up");

    } };
}
