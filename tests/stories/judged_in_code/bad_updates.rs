//! Whatever an update breaks on the first node, and whenever that shows, no second node gets it and one page is sent.

use pitlane_stories::check_in_parallel;
use pitlane_stories::harness::play_story;
use pitlane_stories::script::parse_story_script;

/// The soaks are the shipped ones, so the second node would be updated after about 80 minutes.
const SITE: &str = r#"
    nodes 3
    ceph 2
    channels oncall ops
    rounds
    interface all vmbr1 bonded
    interface all vmbr1 mtu 9000
    shared-storage nas on pve1 pve2 pve3
    vm 101 on pve1 heartbeat
    vm 102 on pve1 ha
    vm 103 on pve1 ha
    ct 104 on pve1
    vm 105 on pve1 heartbeat busy
    vm 201 on pve2
    vm 301 on pve3
    system all offers kernel 7.0.14-2-pve
    at 0s backup 101 5
    at 30s round begin "order: [pve1]" "soak: unset" "first: {soak: 1h}"
"#;

const CLAIMS: &str = "
    until 100m
    expect did upgrade 1
    expect never migrate 201 to pve1
    expect never migrate 201 to pve3
    expect round 1 is open
    expect journal round-halted
    expect paged 1
";

const AT_BOOT: &str = "after pve1:proving 0s";
const WITH_GUESTS: [&str; 2] = ["after pve1:closed 2m", "after pve1:closed 40m"];

/// The events of one kind of harm. They happen together, or as many seconds later as their line begins with.
type Harm = (&'static str, &'static [&'static str]);

const HARMS_AT_ANY_TIME: &[Harm] = &[
    ("an OSD dies", &["osd 0 fails"]),
    ("the monitor stops", &["mon pve1 stops"]),
    ("a daemon of Ceph crashes, and starts again", &["crash of osd.0 on pve1 is reported"]),
    ("a port of the bond loses its link", &["interface pve1 ens1f0 unplugged"]),
    ("a port leaves its bond", &["interface pve1 ens1f0 miswired"]),
    ("a port gets slow", &["interface pve1 ens1f0 speed 10"]),
    ("the bond goes down", &["interface pve1 bond0 down"]),
    ("a bridge goes down", &["interface pve1 vmbr1 down"]),
    ("a bridge loses VLANs", &["interface pve1 vmbr1 vlans 2-99"]),
    ("a bridge loses its MTU", &["interface pve1 vmbr1 mtu 1500"]),
    ("the interfaces cannot be listed", &["interfaces pve1 unlisted"]),
    ("a storage is lost", &["storage nas fails on pve1"]),
    ("the time service dies", &["service pve1 chrony stops"]),
    ("HA's manager dies", &["service pve1 pve-ha-crm stops"]),
    ("the clock is wrong", &["clock pve1 277"]),
    ("logs fill the root file system", &["root-space pve1 full"]),
    ("the node reboots", &["dies pve1", "+20 boots pve1"]),
];

const HARMS_UNDER_LOAD: &[Harm] = &[
    ("an OSD flaps", &["osd 0 fails", "+20 osd 0 recovers"]),
    ("a backup fails", &["backup-jobs pve1 fail", "+1 backup 101 60"]),
    ("QEMU stops a VM with an error", &["guest 101 hangs"]),
    ("a VM's kernel panics", &["guest 101 panics"]),
    ("a VM and a container crash", &["guest 101 crashes", "guest 104 crashes"]),
    ("two VMs crash, and HA starts them again", &["guest 102 crashes", "guest 103 crashes"]),
];

/// These show as a guest returns, or while its move is watched.
const HARMS_AFTER_A_MOVE: &[(Harm, &str)] = &[
    (("no container starts", &["hook 104 missing on pve1"]), AT_BOOT),
    (("no packet reaches a VM", &["guest 105 after move 2 by 0s traffic is cut off"]), AT_BOOT),
    (("no packet reaches a VM", &["guest 105 traffic is cut off"]), WITH_GUESTS[0]),
];

fn write_events(moment: &str, events: &[&str]) -> String {
    let (anchor, offset) = moment.rsplit_once(' ').expect("a moment ends with its offset");
    let offset_secs = offset.parse::<pitlane::model::time::Period>().expect("a duration").0.as_secs();
    let write_line = |event: &&str| {
        let (delay, event) = event.strip_prefix('+').and_then(|rest| rest.split_once(' ')).unwrap_or(("0", event));
        format!("{anchor} {}s {event}\n", offset_secs + delay.parse::<u64>().expect("seconds"))
    };
    events.iter().map(write_line).collect()
}

fn find_false_claims(events: &str, claims: &str) -> Option<String> {
    let played = parse_story_script(&format!("{SITE}{events}{claims}")).and_then(|script| play_story(&script));
    match played {
        Ok(played) if played.failures.is_empty() => None,
        Ok(played) => Some(format!("{}\n{}", played.failures.join("\n"), played.history)),
        Err(why) => Some(why),
    }
}

#[test]
fn a_bad_update_ends_with_one_node_updated_and_one_page() {
    let at_boot = HARMS_AT_ANY_TIME.iter().map(|harm| (harm, AT_BOOT));
    let all = HARMS_AT_ANY_TIME.iter().chain(HARMS_UNDER_LOAD);
    let with_guests = all.flat_map(|harm| WITH_GUESTS.map(|moment| (harm, moment)));
    let after_a_move = HARMS_AFTER_A_MOVE.iter().map(|(harm, moment)| (harm, *moment));
    let cases: Vec<_> = at_boot.chain(with_guests).chain(after_a_move).collect();

    let failures = check_in_parallel(&cases, |((name, events), moment)| {
        find_false_claims(&write_events(moment, events), CLAIMS).map(|why| format!("== {name}, {moment}: {why}"))
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

const HARMLESS: &[Harm] = &[
    ("nothing happens", &[]),
    ("a service restarts", &["service pve1 chrony stops", "+70 service pve1 chrony runs"]),
    ("a switch restarts", &["interface pve1 ens1f0 unplugged", "+90 interface pve1 ens1f0 plugged"]),
    ("the node answers late", &["spoil PveNode slow for 200"]),
    ("all nodes lose a storage", &["storage nas dies on pve1 pve2 pve3", "+600 storage nas works on pve1 pve2 pve3"]),
    ("a network change is staged", &["staged interface pve1 vmbr1 vlans 2-99", "+600 revert-staged pve1"]),
    ("an old crash is reported late", &["crash of osd.0 on pve1 is reported 2h late"]),
    ("a daemon crashes elsewhere", &["crash of osd.4 on pve3 is reported"]),
    ("a backup works", &["backup 101 60"]),
    ("backups fail everywhere", &["backup-jobs all fail", "+1 backup 101 60", "+1 backup 301 60"]),
    ("owners stop two guests", &["human stops 101", "human stops 104"]),
    ("one guest shuts itself down", &["guest 104 crashes"]),
    ("a VM reboots", &["guest 101 reboots for 80"]),
    ("an owner moves a guest away", &["human moves 101 to pve3"]),
];

#[test]
fn what_the_update_has_not_caused_halts_nothing() {
    let claims = "until 150m\nexpect round 1 is finished\nexpect never journal round-halted\nexpect never paged";
    let failures = check_in_parallel(HARMLESS, |(name, events)| {
        find_false_claims(&write_events(WITH_GUESTS[1], events), claims).map(|why| format!("== {name}: {why}"))
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
