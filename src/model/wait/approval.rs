//! Leave to act: rights, modes, approvals, the kill switch; and what the verdict says in all.

use super::Wait;

macro_rules! approval {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    Verdict { reasons: Vec<Wait> }
        about("{}", approval::subjects(reasons))
        says("may not leave now: {}", approval::first_of(reasons))
        help("{}", reasons.first().map(Wait::remedy).unwrap_or_default());
    NotInPlaceNow { reasons: Vec<Wait> }
        about("{}", approval::subjects(reasons))
        says("no disk may be taken out now: {}", approval::first_of(reasons))
        help("{}", reasons.first().map(Wait::remedy).unwrap_or_default());
    MissingPrivilege { privilege: String, path: String }
        about("{privilege}@{path}")
        says("our token lacks {privilege} on {path}")
        help("give the token a role with {privilege} on {path}");
    ChannelOnNode { channel: ChannelName, node: NodeName }
        about("{channel}")
        says("the channel {channel} depends on {node} and falls silent with it")
        help("add a page channel that does not live on this cluster");
    ObserveOnly
        says("mode observe: nothing is touched")
        help("set mode: approve or mode: act when you trust it");
    Paused { by: String }
        says("paused by {by}")
        help("pitlane resume");
    PolicyGone { policy: PolicyName }
        says("the policy {policy} is no longer there")
        help("put policies/{policy}.yaml back");
    Approval { hash: PlanHash }
        about("{hash}")
        says("a person has to approve plan {}", hash.short_form())
        help("pitlane approve CASE --plan {}", hash.short_form());
    /// `besides`: those who may not be the second.
    SecondPerson { hash: PlanHash, besides: BTreeSet<Person> }
        about("{hash}")
        says("a second person, other than {}, has to approve plan {}", words::format_list(besides), hash.short_form())
        help("somebody other than {}: pitlane approve CASE --plan {}", words::format_list(besides), hash.short_form());
    OutsideApproval { guest: GuestId }
        about("{guest}")
        says("moving guest {guest} is not part of what was approved")
        help("look at the new plan and approve it");

    } };
}

/// More reasons than these are counted: most follow from the first.
const REASONS_SHOWN: usize = 3;

pub(super) fn first_of(reasons: &[Wait]) -> String {
    let listed: Vec<String> = reasons.iter().take(REASONS_SHOWN).map(Wait::to_string).collect();
    match reasons.len().saturating_sub(REASONS_SHOWN) {
        0 => listed.join("; "),
        more => format!("{}; and {more} more", listed.join("; ")),
    }
}

pub(super) fn subjects(reasons: &[Wait]) -> String {
    let mut all: Vec<String> = reasons.iter().map(Wait::subject).collect();
    all.sort_unstable();
    all.dedup();
    all.join(",")
}
