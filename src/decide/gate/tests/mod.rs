//! Each rule refuses on its own, and the manual shows the rules as they are.

mod approved_work;
mod cluster_stop;
mod ledger;

use std::fmt::Write as _;

use approved_work::ApprovedWork;
use pitlane_model::attendance::Attendance;
use pitlane_model::case::Phase;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{
    ClusterLayout, CorosyncVotes, GuestDetail, GuestKind, GuestStorages, ReplicationJob, StorageDefinition,
};
use pitlane_model::recovery::{GuestTakeover, Outage, PowerOrderState, RestoreMethod, SignsOfLife};
use pitlane_model::rules::{AutomationMode, Rules};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::wait::ReadingSource;

use super::ActionKind::*;
use super::*;
use crate::fixture::*;
use crate::view::unread_source_wait;

const GUEST: GuestId = GuestId(101);

type Trouble = fn(&mut Observed, &mut Rules);

/// Asks about an approved action that takes a guest from pve1 to pve2.
fn check_with(kind: ActionKind, trouble: Trouble) -> Result<(), Wait> {
    let mut work = ApprovedWork::new(kind);
    trouble(&mut work.seen, &mut work.rules);
    work.check()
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
        runs: Default::default(),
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
        (Evacuate, |seen, _| seen.episodes = vec![part_alert("", "fan", "FAN3", NOW - 60)].into(), "fan FAN3"),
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
        (Evacuate, |seen, _| seen.surveys.clear(), "backups"),
    ];
    for (kind, trouble, reason) in cases {
        assert_eq!(check_with(kind, |_, _| {}), Ok(()), "{kind:?}");
        let refusal = check_with(kind, trouble).expect_err(reason).to_string();
        assert!(refusal.contains(reason), "{kind:?}: {refusal}");
    }
}

#[test]
fn nothing_is_restored_to_a_storage_that_was_declared_lost() {
    let mut work = ApprovedWork::new(RestoreTest);
    let mut outage = Outage::new("pve2".into(), work.seen.at);
    work.state.outages = vec![outage.clone()];
    assert_eq!(work.check(), Ok(()));
    outage.storages_declared_lost.insert("tank".into());
    work.state.outages = vec![outage];
    let refusal = work.check().expect_err("the storage is lost").to_string();
    assert!(refusal.contains("storage tank on pve2 was declared lost"), "{refusal}");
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
        uptime_secs_when_paged: None,
        signs: SignsOfLife::Silent,
    };
    let state = StoredState { takeovers: vec![takeover], ..StoredState::default() };
    for kind in [HaReturn, MoveBack] {
        let intent = Intent::for_guest(kind, GUEST, &node);
        let refusal = check_intent(&intent, &DecisionView::new(&state, &observed_cluster(), &test_rules()));
        assert_eq!(refusal, Err(ClusterWait::NodeNeverOff { node: node.clone(), guests: vec![GUEST] }.into()));
    }
}

type WorkChange = fn(&mut ApprovedWork);

fn assert_refused_after(kind: ActionKind, change: WorkChange, reason: &str) {
    let mut work = ApprovedWork::new(kind);
    assert_eq!(work.check(), Ok(()), "{kind:?}");
    change(&mut work);
    let refusal = work.check().expect_err(reason).to_string();
    assert!(refusal.contains(reason), "{kind:?}: {refusal}");
}

#[test]
fn an_old_approval_starts_nothing_and_lets_debts_be_paid() {
    let restore_store: WorkChange = |work| {
        work.state.cases = vec![work.case.clone()];
        work.state.attendance = Attendance::of_restored_store([work.case.id].into_iter());
    };
    for kind in [Evacuate, HaEvacuate, Shutdown, NodeJob, Recover, Failback] {
        assert_refused_after(kind, restore_store, "not approved");
    }
    assert_refused_after(HaEvacuate, |work| work.case.has_old_approval = true, "not approved");

    for kind in [Return, UndoStop, Release] {
        let mut work = ApprovedWork::new(kind);
        restore_store(&mut work);
        assert_eq!(work.check(), Ok(()), "{kind:?}");
    }
}

#[test]
fn nothing_passes_that_its_approval_does_not_cover() {
    let cases: [(ActionKind, WorkChange); 9] = [
        (Evacuate, |work| work.case.phase = draining_phase(0, empty_test_plan())),
        (Shutdown, |work| work.case.phase = draining_phase(0, empty_test_plan())),
        (HaEvacuate, |work| work.case.phase = Phase::new_preparing(work.seen.at)),
        (NodeJob, |work| work.case.work = None),
        (Recover, |work| work.restore.execution.withdraw_approval()),
        (Recover, |work| work.restore.restore_plan.unrecovered_disks.push("scsi1".into())),
        (Failback, |work| work.outage.failback.waiting.clear()),
        (Power, |work| work.order.state = PowerOrderState::NeedsSecondPerson),
        (Power, |work| work.rules.policies.iter_mut().for_each(|policy| policy.respond.second_person = true)),
    ];
    for (kind, change) in cases {
        assert_refused_after(kind, change, "approved");
    }
}

#[test]
fn a_failback_gives_way_to_other_work_and_spares_old_disks() {
    let drain_another_node: WorkChange =
        |work| work.state.cases.push(Case { node: "pve3".into(), ..work.case.clone() });
    assert_refused_after(Failback, drain_another_node, "pve3 is out of service");
    let prepare_drain_of_target: WorkChange = |work| {
        let phase = Phase::new_preparing(work.seen.at);
        work.state.cases.push(Case { node: "pve2".into(), phase, ..work.case.clone() });
    };
    assert_refused_after(Failback, prepare_drain_of_target, "pve2: in maintenance");
    let replicate_restored_guest: WorkChange = |work| {
        work.restore.restore_plan.way = RestoreMethod::Restore { from: "pbs".into(), volume: None, to: "tank".into() };
        work.outage.lines.push(work.restore.clone());
        let replicas = vec![ReplicationJob { disabled: false, ..disabled_job() }];
        set_detail(&mut work.seen, GuestDetail { replicas, ..Default::default() });
    };
    assert_refused_after(Failback, replicate_restored_guest, "overwrite the old disks");
}

#[test]
fn maintenance_is_not_set_again_if_ha_would_overfill_a_node() {
    let grow_after_handover: WorkChange = |work| {
        work.case.phase = ApprovedWork::new(NodeJob).case.phase;
        change_guest(&mut work.seen, |guest| guest.memory_used = 200 << 30);
    };
    assert_refused_after(HaEvacuate, grow_after_handover, "less is free");
}

#[test]
fn no_guest_is_sent_while_the_running_tasks_are_unread() {
    for kind in [Evacuate, MoveBack, Return, Recover, Failback, RestoreTest] {
        assert_eq!(check_with(kind, |_, _| {}), Ok(()), "{kind:?}");
        let refusal = check_with(kind, |seen, _| seen.running_tasks = Seen::NotAsked);
        assert_eq!(refusal, Err(unread_source_wait(ReadingSource::Cluster)), "{kind:?}");
    }
}

#[test]
fn a_recovery_needs_evidence_that_the_node_is_off() {
    assert_refused_after(Recover, |work| work.outage.availability.clear_power_off_confirmation(), "no evidence");
    assert_refused_after(
        Recover,
        |work| drop(work.seen.answering_nodes.insert("pve1".into(), "SSH".into())),
        "answers",
    );
}

#[test]
fn a_guest_that_serves_a_storage_in_use_is_not_stopped() {
    let serve_storage: WorkChange = |work| {
        let user = GuestId(102);
        let store = StorageDefinition { shared: true, content: ["images".into()].into(), ..Default::default() };
        let votes = CorosyncVotes::default();
        let layout = ClusterLayout { stores: [("vault".into(), store)].into(), votes, links: Default::default() };
        let used = GuestStorages { disks: ["vault".into()].into(), ..Default::default() };
        work.rules.recovery.served_by.insert("vault".into(), GUEST);
        work.seen.storage.layout = Seen::known(layout, work.seen.at);
        work.seen.storage.guests.insert(user, Seen::known(used, work.seen.at));
        work.add_guest(user, running_vm_on("pve3"));
    };
    assert_refused_after(Shutdown, serve_storage, "vault");
}

fn change_guest(seen: &mut Observed, change: fn(&mut pitlane_model::observed::Guest)) {
    change_snapshots(seen, |cluster| cluster.guests.values_mut().for_each(change));
}

#[test]
fn the_architecture_page_shows_the_rules() {
    let names = RULES.map(|(name, _)| name).join(" | ");
    let mut table = format!("| action | {names} |\n|{}\n", "---|".repeat(RULES.len() + 1));
    let mut reasons = Vec::new();
    for kind in intent::ALL_ACTION_KINDS.iter().copied() {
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
    let page = include_str!("../../../../docs/development/architecture.md");
    assert!(page.contains(&table), "the page must have:\n{table}\n");
}
