//! Rounds, and the work that the helper does in them. `round` is the round's name.

macro_rules! rounds {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    /// `news`: how it differs from the approved plan; empty for the first one.
    RoundApproval { round: String, hash: PlanHash, news: String, second: bool }
        about("{}/{second}", hash.short_form())
        says(
            "plan {} of the round needs {}{}",
            hash.short_form(),
            if *second { "a second person's approval" } else { "an approval" },
            words::reason_suffix(news)
        )
        help("read it with pitlane round show {round}, then pitlane round approve {round} --plan {}", hash.short_form());
    RoundHalted { round: String, why: String }
        about("{why}")
        says("the round is halted: {why}")
        help("pitlane round resume {round}, or pitlane round stop {round} --reason WHY");
    FirstSoak { until: Time }
        about("{until}")
        says("the first nodes are watched with their guests until {}", format_timestamp(*until));
    OtherCaseFirst { case: CaseId, node: NodeName }
        about("{case}")
        says("case {case} of {node} goes first");
    /// The round's next node has planned work, which may be months away.
    PlannedWorkFirst { round: String, case: CaseId, node: NodeName, begins: Time }
        about("{case}/{begins}")
        says("{node} is next, and its case {case} is planned for {}", format_timestamp(*begins))
        help("pitlane round skip {round} {node} lets the other nodes go on; or move the date: pitlane drain {node} --at TIME");
    /// Also Proxmox's guided restart of Ceph.
    ServicesRestart { node: NodeName }
        says("Proxmox restarts services, by a task on {node}");
    NodeUnfit { round: String, node: NodeName, why: String }
        about("{node}/{}", why.replace(char::is_numeric, ""))
        says("the work cannot begin on {node}: {why}")
        help("mend that, and the round goes on; or pitlane round skip {round} {node}");
    Working { node: NodeName, doing: String }
        about("{doing}")
        says("{node} {doing}");
    WorkHangs { node: NodeName, at: String }
        says("the work on {node} takes too long: {at}")
        help("look at the node; pitlane ends no job, and goes on when it can");
    WorkFailed { round: String, node: NodeName, why: String }
        says("the work on {node} failed: {why}")
        help("mend it on the node, then pitlane round again {round} {node}; pitlane round skip {round} {node} gives it its guests back as it is");
    /// `kernel`: the one that it was to start. `seen`: what its BMC or its sshd show, in words.
    NodeStaysAway { node: NodeName, since: Time, kernel: String, old_kernel: String, seen: String }
        about("{seen}")
        says("{node} is away since {}; it should run kernel {kernel}; {seen}", format_timestamp(*since))
        help(
            "look at its console; to start the old kernel, choose {old_kernel} in the boot menu (in GRUB under Advanced options), then proxmox-boot-tool kernel pin {old_kernel}; if it stays down, pitlane heal CASE lets Ceph heal"
        );
    RebootIgnored { round: String, node: NodeName, since: Time }
        says("{node} has not rebooted, although that was asked for at {}", format_timestamp(*since))
        help("see what holds it up (systemctl list-jobs), then reboot it by hand, or pitlane round again {round} {node}");
    BridgesMissing { round: String, node: NodeName, bridges: Vec<String> }
        about("{}", words::format_list(bridges))
        says("{node} is back without a working {}", words::format_list(bridges))
        help("a network card may have a new name: compare ip link with /etc/network/interfaces; if no guest needs it, pitlane round skip {round} {node}");
    HaBringsToOlder { guest: GuestId, node: NodeName }
        says("without maintenance HA would move guest {guest} live from newer packages to the older ones of {node}")
        help("apt-get dist-upgrade on {node}; or end the maintenance by hand: ha-manager crm-command node-maintenance disable {node}");

    } };
}
