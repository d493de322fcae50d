//! Alarms: whether they are believed, and how many nodes have them at once.

macro_rules! alarms {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    AlarmNotListed { fault: FaultKey }
        about("{fault}")
        says("Alertmanager does not list {fault}, so the alarm that was delivered may be an old one")
        help("see whether it still fires, and alertmanager.receiver; pitlane drain {} --when-clear goes without it", fault.node);
    UnknownDomain { domain: String }
        about("{domain}")
        says("the alert comes from the domain {domain}, which is not known as ours, so it drains no node without approval")
        help("check that the alert is about this machine; if the domain is yours, add it to mapping.domains");
    Unconfirmed { episodes: u32, needed: u32, steady_for: Period }
        says("{episodes} of {needed} episodes seen, not yet steady for {steady_for}");
    QuietButUnproved { why: String }
        says("quiet, but nobody has seen that it is good: {why}")
        help("look at the part; pitlane abort CASE --reason WHY if it is well");
    ManyAlarm { nodes: BTreeSet<NodeName>, max: u32 }
        says("{} alarm at once (more than {max}): looks like a room, a feed or a rule", words::format_list(nodes))
        help("look at the room, the feed and the alert rule");
    /// One class on many nodes at once: a room or a feed.
    Correlated { class: String, nodes: BTreeSet<NodeName> }
        about("{class}")
        says("{class} on {} at once: looks like a room or a feed, so none is drained", words::format_list(nodes))
        help("look at the room, the feed and the alert rule; a person may still drain");
    SecondFailure { what: String, of: Option<Second> }
        about("{what}")
        says("a second failure while the node is out: {what}")
        help("look at the other node first; if it was switched off by mistake, switch it on again; pitlane abort CASE --reason WHY gives everything back");

    } };
}
