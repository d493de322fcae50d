//! An action of any kind that the gate lets pass, with the records that approve it.

use pitlane_model::case::Handover;
use pitlane_model::case::rounds::{NodeWork, WorkStage};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::observed::{Guest, StorageStatus};
use pitlane_model::on_off::OnOff;
use pitlane_model::plan::{MoveMethod, Plan, PlannedMigration};
use pitlane_model::recovery::{
    CopyMaker, DataState, GuestRecoveryInfo, GuestRestore, MigrationMode, NodeAvailability, Outage, RestoreMethod,
    RestorePlan, RestoreStep, TestCopy, TestCopyPhase,
};
use pitlane_model::rules::rounds::{RebootMode, RoundWork};
use pitlane_model::rules::{MANUAL_POLICY, Policy};
use pitlane_model::time::Period;

use super::*;

/// Each guest is 1 GiB large and goes from pve1 to pve2, whose local storage `tank` has 100 GiB free.
pub(super) struct ApprovedWork {
    kind: ActionKind,
    pub state: StoredState,
    pub seen: Observed,
    pub rules: Rules,
    pub case: Case,
    pub outage: Outage,
    pub restore: GuestRestore,
    pub order: PowerOrder,
    pub copy: TestCopy,
    job: RestoreJob,
}

impl ApprovedWork {
    pub(super) fn new(kind: ActionKind) -> Self {
        let mut rules = rules_for_fans_and_disks();
        rules.policies.push(Policy { name: MANUAL_POLICY.into(), ..rules.policies[1].clone() });
        let mut seen = observed_cluster();
        change_snapshots(&mut seen, |cluster| {
            cluster.guests.insert(GUEST, running_vm_on("pve1"));
            let tank = StorageStatus { shared: false, free: Some(100 << 30), inactive: false };
            cluster.nodes.get_mut("pve2").expect("a member").storages.insert("tank".into(), tank);
        });
        set_detail(&mut seen, GuestDetail::default());
        add_surveys(&mut seen);
        if kind == Recover {
            set_nodes_offline(&mut seen, &["pve1"]);
        }
        let mut outage = Outage::new("pve1".into(), seen.at);
        outage.availability = NodeAvailability::newly_offline(seen.at);
        outage.availability.record_power_off_confirmation("alice".into());
        outage.failback.waiting.push(GUEST);
        Self {
            kind,
            state: StoredState::default(),
            seen,
            rules,
            case: begun_case(kind),
            outage,
            restore: approved_restore(),
            order: power_order(),
            copy: test_copy(),
            job: script_job(kind),
        }
    }

    pub(super) fn add_guest(&mut self, id: GuestId, guest: Guest) {
        change_snapshots(&mut self.seen, |cluster| drop(cluster.guests.insert(id, guest.clone())));
    }

    pub(super) fn view(&self) -> DecisionView<'_> {
        DecisionView::new(&self.state, &self.seen, &self.rules)
    }

    pub(super) fn check(&self) -> Result<(), Wait> {
        check_intent(&self.intent(), &self.view())
    }

    pub(super) fn intent(&self) -> Intent<'_> {
        let target = &self.job.node;
        match self.kind {
            Evacuate | MoveBack | Return => {
                Intent::of_migration(self.kind, GUEST, target, MoveMethod::Live).in_case(&self.case)
            }
            NodeJob => Intent::of_helper_job(&HelperJob::InPlace { hash: String::new() }).in_case(&self.case),
            Recover => Intent::of_restore_job(&self.job, ScriptPurpose::Recover(&self.outage, &self.restore)),
            Failback => Intent::of_restore_job(&self.job, ScriptPurpose::Failback(&self.outage)),
            RestoreTest => Intent::of_restore_job(&self.job, ScriptPurpose::RestoreTest(&self.copy)),
            Power => Intent::of_power_order(&self.order),
            DisarmHa | ClusterShutdown | ForceStop | NodeOff => unreachable!("`cluster_stop.rs` tests these"),
            HaEvacuate | Shutdown | Restart | HaReturn | UndoStop | PutBack | Hold | Chore | Release | CallOff => {
                Intent::for_guest(self.kind, GUEST, target).in_case(&self.case)
            }
        }
    }
}

fn begun_case(kind: ActionKind) -> Case {
    let migration = PlannedMigration {
        guest: GUEST,
        name: String::new(),
        kind: GuestKind::Qemu,
        to: "pve2".into(),
        how: MoveMethod::Live,
        from: None,
        after: Vec::new(),
        expected: None,
    };
    let plan = Plan {
        node: "pve1".into(),
        moves: vec![migration],
        stops: [(GUEST, String::new())].into(),
        ..empty_test_plan()
    };
    let mut case = Case { node: "pve1".into(), policy: "fan".into(), ..case_in_phase(draining_phase(0, plan)) };
    if kind == NodeJob {
        let since = secs_after_noon(0);
        case.phase = Phase::HandedOver { since, handover: Handover::UpdatingInPlace, claim: None, cancelled: None };
        case.work = Some(Box::new(NodeWork {
            was_job_listed: false,
            round: "march".into(),
            work: RoundWork::Upgrade,
            script: None,
            reboot: RebootMode::Never,
            soak: Period::mins(5),
            not_before: None,
            back_within: Period::mins(5),
            attempt: 1,
            stage: WorkStage::NotBegun,
            since,
            old_kernel: Default::default(),
            dkms_modules: Default::default(),
            bridges: Default::default(),
            nodes_with_new_hypervisor: Default::default(),
            silent_since: Default::default(),
            reported: Default::default(),
            result: Default::default(),
            in_place_update: Default::default(),
        }));
    }
    case
}

fn approved_restore() -> GuestRestore {
    let mut restore = GuestRestore::new(GuestRecoveryInfo::from_listed_guest(GUEST, &running_vm_on("pve1")));
    restore.restore_plan = RestorePlan::new(RestoreMethod::Move, None, DataState::Whole);
    restore.restore_plan.target = Some("pve2".into());
    restore.execution.approved = Some(restore.restore_plan.clone());
    restore
}

fn script_job(kind: ActionKind) -> RestoreJob {
    let step = if kind == Failback {
        RestoreStep::Migrate { to: "pve2".into(), how: MigrationMode::Online, storages: Default::default() }
    } else if kind == RestoreTest {
        RestoreStep::RestoreCopy { storage: "tank".into() }
    } else {
        RestoreStep::MoveConfig { from: "pve1".into(), to: "pve2".into() }
    };
    RestoreJob {
        id: "job".into(),
        node: "pve2".into(),
        guest: GUEST,
        kind: GuestKind::Qemu,
        copy: None,
        steps: vec![step],
        guards: None,
    }
}

fn power_order() -> PowerOrder {
    PowerOrder {
        node: "pve1".into(),
        to: OnOff::Off,
        by: "alice".into(),
        second: None,
        at: secs_after_noon(NOW),
        deadline: secs_after_noon(NOW + 60),
        may_stop: None,
        state: PowerOrderState::Accepted,
    }
}

/// It takes 60 GiB of `tank`.
fn test_copy() -> TestCopy {
    TestCopy {
        was_job_listed: false,
        id: GuestId(9000),
        job: script_job(RestoreTest),
        name: String::new(),
        from: "pbs".into(),
        to: "tank".into(),
        bytes: 60 << 30,
        space: None,
        memory: None,
        requested_by: None,
        started_at: secs_after_noon(NOW),
        ends_by: secs_after_noon(NOW + 600),
        calendar_closes: None,
        refused_ids: 0,
        phase: TestCopyPhase::Sent,
        maker: CopyMaker::Unconfirmed,
        is_reported_stuck: false,
    }
}
