//! Each rule refuses on its own, and the manual shows the rules as they are.

use std::fmt::Write as _;

use pitlane_model::observation::Observed;
use pitlane_model::observed::{GuestDetail, GuestKind, ReplicationJob};
use pitlane_model::recovery::GuestTakeover;
use pitlane_model::rules::{AutomationMode, Rules};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::wait::ClusterWait;

use super::ActionKind::*;
use super::*;
use crate::fixture::*;

const GUEST: GuestId = GuestId(101);
const KINDS: [ActionKind; 18] = [
    Evacuate,
    HaEvacuate,
    Shutdown,
    MoveBack,
    Restart,
    Return,
    HaReturn,
    UndoStop,
    NodeJob,
    Recover,
    PutBack,
    Failback,
    RestoreTest,
    Power,
    Hold,
    Chore,
    Release,
    CallOff,
];

type Trouble = fn(&mut Observed, &mut Rules);

/// Asks about an action of the case of pve1 that takes a guest from there to pve2.
fn check_with(kind: ActionKind, trouble: Trouble) -> Result<(), Wait> {
    let mut rules = Rules { mode: AutomationMode::Act, ..rules_for_fans_and_disks() };
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |cluster| cluster.guests = [(GUEST, running_vm_on("pve1"))].into());
    set_detail(&mut seen, GuestDetail::default());
    trouble(&mut seen, &mut rules);
    let case =
        Case { node: "pve1".into(), policy: "fan".into(), ..case_in_phase(draining_phase(0, empty_test_plan())) };
    let intent = Intent { case: Some(&case), ..Intent::for_guest(kind, GUEST, &"pve2".into()) };
    check_intent(&intent, &DecisionView::new(&StoredState::default(), &seen, &rules))
}

fn set_detail(seen: &mut Observed, detail: GuestDetail) {
    seen.pve.guests.insert(GUEST, Seen::known(detail, seen.at));
}

fn disabled_job() -> ReplicationJob {
    let target = Some("pve2".into());
    ReplicationJob {
        job: "101-0".into(),
        guest: GUEST,
        target,
        disabled: true,
        synced: None,
        failed: 0,
        error: None,
        interval: None,
    }
}

#[test]
fn each_trouble_alone_is_refused_with_its_reason() {
    let cases: [(ActionKind, Trouble, &str); 12] = [
        (Release, |seen, _| seen.kill_file = true, "kill file"),
        (RestoreTest, |_, rules| rules.mode = AutomationMode::Observe, "observe"),
        (Power, |seen, _| change_snapshots(seen, |cluster| cluster.quorate = false), "quorum"),
        (NodeJob, |seen, _| set_nodes_offline(seen, &["pve3"]), "pve3 is offline"),
        (Recover, |seen, _| set_nodes_offline(seen, &["pve2"]), "pve2: offline"),
        (Recover, |seen, _| seen.pve.ha = Seen::NotAsked, "HA"),
        (Evacuate, |seen, _| seen.episodes = vec![part_alert("", "fan", "FAN3", NOW - 60)].into(), "fails"),
        (Failback, |seen, _| change_guest(seen, |guest| guest.lock = Some("backup".into())), "backup"),
        (
            HaReturn,
            |seen, _| set_detail(seen, GuestDetail { replicas: vec![disabled_job()], ..Default::default() }),
            "job 101-0",
        ),
        (HaReturn, |seen, _| seen.pve.guests.clear(), "guest"),
        (
            Return,
            |seen, _| {
                set_detail(
                    seen,
                    GuestDetail { refused: [("pve2".into(), "no tank".into())].into(), ..Default::default() },
                )
            },
            "no tank",
        ),
        (Evacuate, |seen, _| change_guest(seen, |guest| guest.kind = GuestKind::Lxc), "backups"),
    ];
    for (kind, trouble, reason) in cases {
        assert_eq!(check_with(kind, |_, _| {}), Ok(()), "{kind:?}");
        let refusal = check_with(kind, trouble).expect_err(reason).to_string();
        assert!(refusal.contains(reason), "{kind:?}: {refusal}");
    }
}

#[test]
fn a_node_that_was_never_off_gets_no_guest() {
    let node = NodeName::from("pve2");
    let offline_since = secs_after_noon(NOW - 600);
    let takeover = GuestTakeover {
        node: node.clone(),
        guests: [GUEST].into(),
        offline_since,
        rejoined_at: None,
        paged_uptime_secs: None,
    };
    let state = StoredState { takeovers: vec![takeover], ..StoredState::default() };
    let intent = Intent::for_guest(HaReturn, GUEST, &node);
    let refusal = check_intent(&intent, &DecisionView::new(&state, &observed_cluster(), &test_rules()));
    assert_eq!(refusal, Err(ClusterWait::NodeNeverOff { node, guests: vec![GUEST] }.into()));
}

fn change_guest(seen: &mut Observed, change: fn(&mut pitlane_model::observed::Guest)) {
    change_snapshots(seen, |cluster| cluster.guests.values_mut().for_each(change));
}

#[test]
fn the_architecture_page_shows_the_rules() {
    let names = RULES.map(|(name, _)| name).join(" | ");
    let mut table = format!("| action | {names} |\n|{}\n", "---|".repeat(RULES.len() + 1));
    let mut reasons = Vec::new();
    for kind in KINDS {
        let cells = RULES.map(|(_, rule)| match rule(kind) {
            RuleScope::Checked(_) => "yes".to_owned(),
            RuleScope::Unrelated => "-".to_owned(),
            RuleScope::Exempt(reason) => {
                if !reasons.contains(&reason) {
                    reasons.push(reason);
                }
                format!("({})", reasons.iter().take_while(|known| **known != reason).count() + 1)
            }
        });
        writeln!(table, "| `{kind:?}` | {} |", cells.join(" | ")).expect("a string");
    }
    for (reason, number) in reasons.iter().zip(1..) {
        write!(table, "\n{number}. {reason}").expect("a string");
    }
    let page = include_str!("../../../docs/development/architecture.md");
    assert!(page.contains(&table), "the page must have:\n{table}\n");
}
