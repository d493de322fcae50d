//! The plan, who agrees to it, and disks that are served in place.

macro_rules! planning {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    /// `stops` is missing in journals from before it was counted.
    Planned { moves: usize, ha: usize, stays: usize, stops: Option<usize>, hash: PlanHash }
        says(
            "Plan {}: {} to move, {} that HA moves, {}{} left aboard stopped.",
            hash.short_form(),
            format_count(*moves, "guest"),
            format_count(*ha, "guest"),
            stops.filter(|n| *n > 0).map_or_else(String::new, |n| format!("{} to shut down, ", format_count(n, "guest"))),
            format_count(*stays, "guest")
        );
    WouldDrain { moves: usize, ha: usize }
        says(
            "Would drain the node now ({} to move, {} that HA moves); mode observe touches nothing.",
            format_count(*moves, "guest"),
            format_count(*ha, "guest")
        );
    Warned { wait: Wait }
        says("Warning: {wait}.");
    Approved { by: Person, hash: PlanHash }
        says("{by} approves plan {}.", hash.short_form());
    /// Where the policy wants two.
    ApprovedToo { by: Person, first: Person, hash: PlanHash }
        says("{by} approves plan {} as the second person, after {first}.", hash.short_form());
    ApprovalVoid { hash: PlanHash }
        says("The world changed; the approval of plan {} no longer holds.", hash.short_form());
    Waits { wait: Wait }
        says("Waits: {wait}.");
    Phase { to: PhaseName }
        says("Now {to}.");

    PlannedInPlace { node: NodeName, osds: Vec<OsdId>, hash: PlanHash }
        says("Plan {}: {} to be served in place, noout held on {node}; no guest moves.", hash.short_form(), words::format_osd_ids(osds));
    WouldServe { osds: Vec<OsdId> }
        says("Would have {} served in place now; mode observe touches nothing.", words::format_osd_ids(osds));
    ServiceBegins { node: NodeName, osds: Vec<OsdId> }
        says("{node} works on while {} is served; the service begins.", words::format_osd_ids(osds));
    HandedOverInPlace { node: NodeName, osds: Vec<OsdId> }
        says(
            "{} of {node}: the disk is the technician's now. The node works on and must not be switched off.",
            words::format_osd_ids(osds)
        );
    AlsoInPlace { disks: Vec<String> }
        says("To be served as well: {}.", format_list(disks));
    CalledOffInPlace { by: Person, reason: String }
        says("{by} calls it off{}; noout stays until nobody works on the machine.", reason_suffix(reason));
    WantsWholeNode { fault: FaultKey }
        says("{fault} wants the whole node: the service in place becomes a drain, judged anew.");
    ServedByPerson { by: Person }
        says("{by} wants the whole node: the service in place becomes a drain, judged anew.");
    OsdReplaced { gone: Vec<OsdId>, new: Vec<OsdId> }
        says("{} came in place of {}.", words::format_osd_ids(new), words::format_osd_ids(gone));

    } };
}
