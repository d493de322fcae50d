//! A small cluster for tests of single decisions: four empty nodes, all freshly observed.

use std::collections::BTreeMap;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::case::{Case, CaseOrigin, Handover, Phase};
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::monitor::labels::ORIGIN_LABEL;
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::status::SourceStatus;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{
    ClusterSnapshot, Guest, GuestBackup, GuestKind, HaRules, HaView, NodeCapabilities, NodeCapacity, NodeDetail,
    NodeStatus, NodeSurvey, PowerState, PveTask, ShutdownState, TaskEnd, TokenPrivileges,
};
use pitlane_model::owed::WorkOrderDebt;
use pitlane_model::plan::Plan;
use pitlane_model::proof::DrainClearance;
use pitlane_model::rules::{
    AutomationMode, CephSetup, ConfirmRule, ContainerPolicy, CorrelationRule, CorrelationScope, FaultResponse,
    ImmovablePolicy, OwnLocation, Policy, ProofRule, ResponseRule, Rules, WorkOrderText,
};
use pitlane_model::seen::Seen;
use pitlane_model::time::{Period, Time, time_after};
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict, VerdictCheck};

use crate::rules::drain_plan::empty_plan;

pub(crate) fn secs_after_noon(secs: u64) -> Time {
    let noon: Time = "2026-03-01T12:00:00Z".parse().expect("an instant");
    time_after(noon, std::time::Duration::from_secs(secs))
}

/// The current time in all these tests, in seconds after noon.
pub(crate) const NOW: u64 = 100_000;

/// Rules with one policy, for power supplies. Three nodes within ten minutes are a storm, and a fault clears after an
/// hour of quiet.
pub(crate) fn test_rules() -> Rules {
    let confirm = ConfirmRule {
        steady_for: Period::mins(5),
        or_episodes: 3,
        within: Period::hours(2),
        clears_after: Period::hours(1),
    };
    let respond = ResponseRule {
        action: FaultResponse::Drain,
        mode: AutomationMode::Act,
        when: None,
        time_box: Period::hours(4),
        locate: false,
        containers: ContainerPolicy::Ask,
        immovable: ImmovablePolicy::Block,
        hookscripts_everywhere: false,
        second_person: false,
        canary: false,
        on_overrun: Default::default(),
        move_within: None,
    };
    let psu = Policy {
        name: "psu".into(),
        matchers: Vec::new(),
        or_matchers: Vec::new(),
        class: "psu".into(),
        component_labels: Vec::new(),
        confirm,
        respond,
        work_order: WorkOrderText { title: String::new(), checklist: Vec::new() },
        prove: ProofRule { soak: Period::hours(2), checks: Vec::new() },
        sensor: None,
        notify: Default::default(),
        memory: Default::default(),
        customers: None,
        correlate: Some(CorrelationRule { nodes: 3, within: Period::mins(10), scope: CorrelationScope::Cluster }),
    };
    Rules {
        mode: AutomationMode::Act,
        policies: vec![psu],
        mapping: Default::default(),
        ceph: CephSetup::None,
        ceph_through_helper: false,
        alarms: Default::default(),
        alert_sources: Default::default(),
        helper: Default::default(),
        maintenance_api: false,
        budgets: Default::default(),
        limits: Default::default(),
        notify: Default::default(),
        packing: Default::default(),
        own: OwnLocation::outside_cluster(),
        silences: Default::default(),
        shared: None,
        public: false,
        has_technicians: true,
        work_orders: Default::default(),
        unused_entries: Vec::new(),
        rounds: Default::default(),
        recovery: Default::default(),
        people: Default::default(),
        monitor: Default::default(),
        customers: None,
    }
}

/// The nodes `pve1` to `pve4`, with 100 GiB of memory each.
pub(crate) fn observed_cluster() -> Observed {
    let now = secs_after_noon(NOW);
    let capacity = NodeCapacity { cores: 32, memory: 100 << 30, memory_used: 0, cpu_used: 0, uptime: NOW };
    let row = NodeStatus {
        online: true,
        address: None,
        capacity: Some(capacity),
        architecture: None,
        storages: BTreeMap::new(),
    };
    let nodes = ["pve1", "pve2", "pve3", "pve4"].map(|node| (node.into(), row.clone()));
    let snapshot = ClusterSnapshot {
        member: "pve1".into(),
        cluster: None,
        quorate: true,
        nodes: nodes.into(),
        guests: BTreeMap::new(),
    };
    let granted = [("/".to_owned(), ["VM.Audit".to_owned()].into())].into();
    let mut seen = Observed::empty_at(now);
    seen.watching_since = secs_after_noon(0);
    seen.pve.first = Seen::known(snapshot.clone(), now);
    seen.pve.second = Seen::known(ClusterSnapshot { member: "pve3".into(), ..snapshot }, now);
    seen.pve.ha = Seen::known(HaView { armed: true, ..HaView::default() }, now);
    seen.pve.ha_rules = Seen::known(HaRules::default(), now);
    seen.running_tasks = Seen::known(Vec::new(), now);
    seen.pve.privileges = Seen::known(TokenPrivileges { granted }, now);
    for node in ["pve1", "pve2", "pve3", "pve4"] {
        seen.pve.nodes.insert(node.into(), Seen::known(node_detail_with_tasks(Vec::new()), now));
    }
    seen
}

/// Adds a survey for every node, in which all nodes are alike.
pub(crate) fn add_surveys(seen: &mut Observed) {
    let alike = Seen::known(NodeCapabilities::default(), seen.at);
    let machines = seen.pve.nodes.keys().map(|node| (node.clone(), alike.clone())).collect();
    let survey = NodeSurvey {
        lacks_hidden_backups: false,
        asked_at: seen.at,
        replicas: Seen::NotAsked,
        stores: Seen::NotAsked,
        machines,
    };
    seen.surveys = seen.pve.nodes.keys().map(|node| (node.clone(), survey.clone())).collect();
}

/// Applies `change` to both members' snapshots of the cluster.
pub(crate) fn change_snapshots(observed: &mut Observed, change: impl Fn(&mut ClusterSnapshot)) {
    for snapshot in [&mut observed.pve.first, &mut observed.pve.second] {
        if let Seen::Known { value, .. } = snapshot {
            change(value);
        }
    }
}

pub(crate) fn set_nodes_offline(observed: &mut Observed, nodes: &[&str]) {
    let off = |row: &mut NodeStatus| row.online = false;
    change_snapshots(observed, |snapshot| nodes.iter().for_each(|node| snapshot.nodes.get_mut(*node).map_or((), off)));
}

pub(crate) fn node_detail_with_tasks(tasks: Vec<PveTask>) -> NodeDetail {
    NodeDetail {
        live: BTreeMap::new(),
        tasks,
        services: Some(BTreeMap::new()),
        clock_ahead: 0,
        version: "9.1".into(),
        maintained: ShutdownState::No,
    }
}

/// A task that migrates guest 7 off `pve2`. `ended` holds its end time and exit status.
pub(crate) fn migration_task(started_secs: u64, end_secs_and_status: Option<(u64, &str)>) -> PveTask {
    PveTask {
        upid: pitlane_model::ids::Upid(format!("UPID:pve2:{started_secs}")),
        node: "pve2".into(),
        kind: "qmigrate".into(),
        guest: Some(GuestId(7)),
        started: secs_after_noon(started_secs),
        ended: end_secs_and_status.map(|(end_secs_and_status, status)| TaskEnd {
            at: secs_after_noon(end_secs_and_status),
            status: status.to_owned(),
        }),
    }
}

/// A running virtual machine with 1 GiB of memory.
pub(crate) fn running_vm_on(node: &str) -> Guest {
    Guest {
        name: "c".into(),
        kind: GuestKind::Qemu,
        node: node.into(),
        power: PowerState::Running,
        template: false,
        memory: 1 << 30,
        memory_used: 1 << 30,
        pool: None,
        cpus: 1,
        cpu_used: 0,
        lock: None,
        ha: false,
        uptime: NOW,
    }
}

pub(crate) fn unverified_backup(guest: GuestId, made_secs: u64, volume: String) -> GuestBackup {
    let at = secs_after_noon(made_secs);
    GuestBackup { guest, at, bytes: 1 << 30, verified: None, verified_at: None, volume, key: None, notes: None }
}

/// Case 1, for `pve2`, opened at noon.
pub(crate) fn case_in_phase(phase: Phase) -> Case {
    let origin = CaseOrigin::Person { by: "alice".into(), reason: "fan".into(), yes: true };
    Case::new(CaseId(1), "pve2".into(), "psu".into(), origin, phase, secs_after_noon(0))
}

/// Case 1, handed over at [`NOW`]. Its ticket is not opened yet.
pub(crate) fn case_with_work_order(handover: Handover) -> Case {
    let since = secs_after_noon(NOW);
    let mut case = case_in_phase(Phase::HandedOver { since, handover, claim: None, cancelled: None });
    case.owed.work_order = Some(WorkOrderDebt {
        since,
        round: 1,
        ticket: None,
        why: String::new(),
        warning: None,
        warned: 0,
        has_repair_failed: false,
        mentioned_faults: Default::default(),
    });
    case
}

/// A plan for `pve2` without any moves.
pub(crate) fn empty_test_plan() -> Plan {
    empty_plan(&"pve2".into())
}

/// The phase of a drain that began `start_secs` after noon with this plan.
pub(crate) fn draining_phase(start_secs: u64, plan: Plan) -> Phase {
    let answer = CheckAnswer::Pass;
    let pass = VerdictCheck {
        name: CheckName::Quorum,
        answer,
        reading: "".into(),
        age: None,
        reasons: Vec::new(),
        notes: Vec::new(),
    };
    let verdict =
        Verdict { node: plan.node.clone(), at: secs_after_noon(start_secs), checks: vec![pass], cards: Vec::new() };
    let clearance = DrainClearance::from_verdict(&verdict, plan, None).expect("nothing stands in the way");
    let replanned_moves = Vec::new();
    let failed_at = BTreeMap::new();
    Phase::Draining { since: secs_after_noon(start_secs), clearance, empty: None, replanned_moves, failed_at }
}

/// A firing alert about a part of `pve2`, received at `start_secs`. `origin` is empty for one of Alertmanager.
pub(crate) fn part_alert(origin: &str, class: &str, component: &str, start_secs: u64) -> AlertEpisode {
    let labels = [("node", "pve2"), ("alarm_class", class), ("component", component), (ORIGIN_LABEL, origin)];
    let labels = labels.into_iter().filter(|(_, value)| !value.is_empty()).collect();
    let at = secs_after_noon(start_secs);
    let fingerprint = format!("{origin}/{class}/{component}").into();
    AlertEpisode { fingerprint, labels, starts_at: at, received_at: at, ends_at: None, annotations: Default::default() }
}

/// [`test_rules`] with one policy for each of the classes `fan` and `disk`.
pub(crate) fn rules_for_fans_and_disks() -> Rules {
    let rules = test_rules();
    let policies = ["fan", "disk"].map(|class| Policy {
        name: class.into(),
        class: class.into(),
        matchers: vec![format!("alarm_class=\"{class}\"").parse().expect("a matcher")],
        component_labels: vec!["component".to_owned()],
        ..rules.policies[0].clone()
    });
    Rules { policies: policies.into(), ..rules }
}

/// Sets what a source of the monitor read of `pve2`, `age_secs` ago. It stays fresh for five minutes.
pub(crate) fn set_monitor_readings(seen: &mut Observed, source: MonitorSource, age_secs: u64, parts: Vec<PartReading>) {
    let status = SourceStatus {
        readings: PartReadings { parts, ..PartReadings::default() },
        read_at: Some(secs_after_noon(NOW - age_secs)),
        max_age: Period::mins(5),
        failure: None,
    };
    seen.hardware.entry("pve2".into()).or_default().sources_mut().insert(source, status);
}

/// One of the disks to which an enclosure gives the serial number `SAME`.
pub(crate) fn disk_with_shared_serial(wwn: &str, osd: u32) -> PartReading {
    let mut disk = disk_reading("SAME", &format!("/dev/sd{wwn}"), PartHealth::Good);
    disk.name = format!("SAME (WWN {wwn})");
    disk.osds.insert(pitlane_model::ids::OsdId(osd));
    disk.identity.wwn = Some(wwn.to_owned());
    disk.identity.numbered_name = Some("SAME".to_owned());
    disk.identity.has_shared_serial = true;
    disk
}

pub(crate) fn disk_reading(serial: &str, device: &str, health: PartHealth) -> PartReading {
    let reading = PartReading::new(PartClass::Disk, serial, health, format!("{health:?}"));
    PartReading { serial: Some(serial.to_owned()), device: Some(device.to_owned()), ..reading }
}
