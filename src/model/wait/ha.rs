//! HA, and the root helper that tells it to keep off a node.

macro_rules! ha {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    HaDisarmed
        says("HA is disarmed")
        help("ha-manager crm-command arm-ha, or POST /cluster/ha/status/arm-ha");
    HaDead { who: String }
        about("{who}")
        says("{who} has not reported for more than 30 s")
        help("systemctl status pve-ha-crm pve-ha-lrm on that node");
    /// `help`: what helps, where that is not the usual advice.
    HaNoCandidate { guest: GuestId, why: String, #[serde(default, skip_serializing_if = "Option::is_none")] help: Option<String> }
        about("{guest}")
        says("HA has no place for guest {guest}: {why}")
        help("{}", help.as_deref().unwrap_or("change the HA rule, or make room on an allowed node"));
    /// It chooses by the number of guests, and this node lacks what the guest needs.
    HaOverfills { guest: GuestId, node: NodeName, why: String, #[serde(default, skip_serializing_if = "Option::is_none")] help: Option<String> }
        about("{guest}")
        says("HA counts guests, not memory: it will put guest {guest} on {node}, which has no room ({why})")
        help("make room on {node}, or give guest {guest} an HA rule with a node that has room, or set the datacenter's crs: ha=static{}", help.as_ref().map_or_else(String::new, |help| format!("; or {help}")));
    HaGuestInError { guest: GuestId, state: String }
        about("{guest}")
        says("HA shows guest {guest} in state {state}")
        help("ha-manager set {guest} --state disabled, mend it, then --state started");
    /// Failback is off: HA leaves them where maintenance puts them.
    HaKeepsAway { guests: Vec<GuestId> }
        about("{guests:?}")
        says("HA leaves {} where maintenance puts {}: failback is off", words::format_guest_ids(guests), words::it_or_them(guests))
        help("nothing, if that is meant; else ha-manager set vm:ID --failback 1, or migrate them home afterwards");
    /// On disks that only their node has: HA starts them elsewhere, and there they cannot start.
    HaLocalDisks { guests: Vec<GuestId> }
        about("{guests:?}")
        says(
            "HA cannot start {} elsewhere if the node dies: only this node has {} disks",
            words::format_guest_ids(guests),
            if guests.len() == 1 { "its" } else { "their" }
        )
        help("move the disks to shared storage, or replicate them and know that HA starts the last copy");
    HaRuleBroken { rule: String, text: String }
        about("{rule}")
        says("HA does not apply rule {rule}: {text}")
        help("change the HA rule, or make room on an allowed node");
    HiddenGuests { guests: Vec<GuestId> }
        about("{guests:?}")
        says("HA manages {}, and the list that our token gets does not show it: there may be more", words::format_guest_ids(guests))
        help("give the token a role with VM.Audit on /vms, also on deeper paths; or take what is gone out of HA");
    ForeignMaintenance { node: NodeName }
        says("{node} is in HA maintenance already, not by us; it stays when we are done")
        help("ask who asked for it; ha-manager crm-command node-maintenance disable {node}");
    AutoRebalance
        says("HA moves guests by itself to even the load (ha-auto-rebalance)")
        help("know that guests move meanwhile; the datacenter's option crs has ha-auto-rebalance");
    MaintenancePending
        says("HA maintenance is asked for and not yet in effect");
    MaintenanceStillOn
        says("HA maintenance is not yet off");
    /// `why`: the last error of HA's own migration.
    HaStuck { guest: GuestId, why: Option<String> }
        about("{guest}")
        says("HA does not move guest {guest}{}", words::reason_suffix(why.as_deref().unwrap_or_default()))
        help("mend the cause, and HA goes on by itself; the task log of guest {guest} says more");
    /// HA would bring it, live, as soon as maintenance ends.
    HaBringsHome { guest: GuestId, node: NodeName, why: String }
        about("{guest}")
        says("without maintenance HA would bring guest {guest} to {node} at once, live; it sees its node's own processor, and {why}")
        help("ha-manager set vm:{guest} --state stopped, and when the case is closed ha-manager migrate vm:{guest} {node}, then --state started; or end the maintenance by hand: ha-manager crm-command node-maintenance disable {node}");
    #[serde(rename = "no-hand")]
    NoHelper { what: String }
        about("{what}")
        says("the root helper is not installed, so pitlane cannot {what}")
        help("install pitlane-hand on the members and configure hand:");
    /// The helper refuses one more, whatever the budget says.
    HelperLimit { out: Vec<NodeName>, max: u32 }
        says("the root helper keeps at most {} in maintenance, and has {}", words::format_count(*max as usize, "node"), words::format_list(out))
        help(
            "wait until it is back, or allow one more, as root on a member: echo {} >/etc/pve/priv/pitlane-nodes-max",
            out.len() + 1
        );

    } };
}
