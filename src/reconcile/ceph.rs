//! Reads Ceph, and checks a configuration which declares that the nodes run none.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use pitlane_decide::{CEPH_REUSED_FOR, ReadShortcuts};
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::rules::{CephSetup, Rules};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;
use pitlane_ports::CephPort;

use super::Ports;
use super::reader::{TimeLimit, observe_one};

/// Nodes rarely gain OSDs, and the remains of a removed Ceph take five seconds to fail.
const DETECTION_REUSED_FOR: Duration = Duration::from_secs(60);

pub(super) fn require_ceph(ports: &Ports) -> Result<&dyn CephPort, PortError> {
    ports.ceph.as_deref().ok_or_else(no_access_error)
}

fn no_access_error() -> PortError {
    let why = "it needs ceph: {setup: hyperconverged} and the root helper, which pitlane init sets up";
    PortError::NotConfigured(why.to_owned())
}

/// The state of Ceph, and its answers on which OSDs may stop.
#[derive(Default)]
pub(super) struct CephReadings {
    pub ceph: Seen<CephView>,
    pub is_reused: bool,
    pub ok_to_stop: BTreeMap<HostName, Seen<OkToStop>>,
    pub may_stop: BTreeMap<NodeName, Seen<OkToStop>>,
}

/// Whether these OSDs may stop together.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct StopQuestion {
    subject: StopSubject,
    osds: BTreeSet<OsdId>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum StopSubject {
    Host(HostName),
    DisksOfNode(NodeName),
}

pub(super) fn may_reuse_view(previous: &Observed, shortcuts: &ReadShortcuts, needed_at: Time) -> bool {
    shortcuts.may_reuse_ceph && previous.ceph.fresh_value(needed_at, CEPH_REUSED_FOR).is_ok()
}

pub(super) async fn read_view(ceph: &dyn CephPort, avoid: &BTreeSet<NodeName>) -> Seen<CephView> {
    observe_one("Ceph", ceph.observe_ceph(avoid)).await
}

pub(super) async fn observe_ceph(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
    shortcuts: &ReadShortcuts,
) -> CephReadings {
    let (Some(ceph), CephSetup::Hyperconverged) = (ports.ceph.as_deref(), rules.ceph) else {
        return CephReadings { ceph: no_access_error().into(), ..CephReadings::default() };
    };
    let avoid = &read_plan.avoided_members;
    let questions_about = |view: &Seen<CephView>| list_stop_questions(view, read_plan, state, shortcuts);

    // One after the other, two slow answers would make the first too old. So the questions are taken from the last view.
    let mut expected_questions = questions_about(&previous.ceph);
    if expected_questions.is_empty() && may_reuse_view(previous, shortcuts, ports.clock.now()) {
        return CephReadings { ceph: previous.ceph.clone(), is_reused: true, ..CephReadings::default() };
    }
    let shared_question = expected_questions.extract_if(.., |question| is_yes_expected(question, previous)).next();
    let ((view, approval), mut answers) = tokio::join!(
        biased;
        read_view_with_approval(ceph, shared_question, avoid),
        ask_stop_questions(ceph, expected_questions, &previous.ceph, avoid)
    );
    answers.extend(approval);

    let mut questions = questions_about(&view);
    answers.retain(|question, _| questions.remove(question));
    answers.extend(ask_stop_questions(ceph, questions, &view, avoid).await);

    let mut readings = CephReadings { ceph: view, ..CephReadings::default() };
    for (question, answer) in answers {
        match question.subject {
            StopSubject::Host(host) => readings.ok_to_stop.insert(host, answer),
            StopSubject::DisksOfNode(node) => readings.may_stop.insert(node, answer),
        };
    }
    readings
}

/// Only such a question shares the view's client. A no has to be asked again, and no answer would hold up the view.
fn is_yes_expected(question: &StopQuestion, previous: &Observed) -> bool {
    let last_answer = match &question.subject {
        StopSubject::Host(host) => previous.ok_to_stop.get(host),
        StopSubject::DisksOfNode(node) => previous.may_stop.get(node),
    };
    !question.osds.is_empty() && last_answer.is_none_or(|seen| seen.last_value().is_some_and(|answer| answer.ok))
}

async fn read_view_with_approval(
    ceph: &dyn CephPort,
    question: Option<StopQuestion>,
    avoid: &BTreeSet<NodeName>,
) -> (Seen<CephView>, Option<(StopQuestion, Seen<OkToStop>)>) {
    let Some(question) = question else { return (read_view(ceph, avoid).await, None) };
    let reading = TimeLimit::OF_SOURCE.wait_for("Ceph", ceph.observe_ceph_with_approval(&question.osds, avoid)).await;
    let (view, approval) = reading.unwrap_or_else(|late| (late.into(), None));
    let answer = approval.zip(view.observed_at()).map(|(yes, at)| (question, Seen::known(yes, at)));
    (view, answer)
}

/// There are none without a view, which also shows that the monitors have quorum. Ceph would say yes without it.
fn list_stop_questions(
    view: &Seen<CephView>,
    read_plan: &ReadPlan,
    state: &StoredState,
    shortcuts: &ReadShortcuts,
) -> BTreeSet<StopQuestion> {
    let mut questions = BTreeSet::new();
    let Some(view) = view.last_value() else { return questions };

    for node in read_plan.nodes.difference(&shortcuts.unjudged_nodes) {
        let Some(host) = view.hosts.get(node) else { continue };
        let mut osds = osds_of_other_cases(state, node, view);
        osds.extend(view.osds_on_host(host).map(|(id, _)| *id));
        questions.insert(StopQuestion { subject: StopSubject::Host(host.clone()), osds });
    }
    for (node, osds) in &read_plan.osds {
        let osds = osds | &osds_of_other_cases(state, node, view);
        questions.insert(StopQuestion { subject: StopSubject::DisksOfNode(node.clone()), osds });
    }
    questions
}

/// Each question has its own time, because `ok-to-stop` hangs if Ceph has no manager.
async fn ask_stop_questions(
    ceph: &dyn CephPort,
    questions: BTreeSet<StopQuestion>,
    view: &Seen<CephView>,
    avoid: &BTreeSet<NodeName>,
) -> BTreeMap<StopQuestion, Seen<OkToStop>> {
    let Some(view) = view.last_value() else { return BTreeMap::new() };
    let answers = questions.into_iter().map(|question| async move {
        let answer = match &question.subject {
            StopSubject::Host(host) if view.osds_on_host(host).count() == question.osds.len() => {
                ceph.check_host_ok_to_stop(host, view, avoid)
            }
            _ => ceph.check_osds_ok_to_stop(&question.osds, view, avoid),
        };
        let answer = observe_one("Ceph's client", answer).await;
        (question, answer)
    });
    join_all(answers).await.into_iter().collect()
}

/// Returns the OSDs on nodes that other cases have handed over or are about to hand over. These OSDs are still up, but
/// may stop right after Ceph has answered `ok-to-stop`.
fn osds_of_other_cases(state: &StoredState, node: &NodeName, ceph: &CephView) -> BTreeSet<OsdId> {
    let others = state.cases.iter().filter(|case| &case.node != node && case.is_holding_node());
    let taken = others.flat_map(|case| match (&case.in_place, ceph.hosts.get(&case.node)) {
        (Some(parts), _) => parts.osds.iter().copied().filter(|id| ceph.osds.contains_key(id)).collect(),
        (None, Some(host)) => ceph.osds_on_host(host).map(|(id, _)| *id).collect::<Vec<OsdId>>(),
        (None, None) => Vec::new(),
    });
    taken.collect()
}

/// Whether Ceph needs the nodes that are being judged, although the configuration says that they run none.
pub(super) async fn detect_undeclared_ceph(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    previous: &Observed,
) -> BTreeMap<NodeName, Seen<bool>> {
    if rules.ceph == CephSetup::Hyperconverged {
        return BTreeMap::new();
    }

    let mut nodes = read_plan.nodes.clone();
    if read_plan.whole_cluster.is_some_and(|reads| reads.for_plan) {
        nodes.extend(previous.pve.first.last_value().iter().flat_map(|cluster| cluster.nodes.keys().cloned()));
    }

    let now = ports.clock.now();
    let mut readings = previous.runs_ceph.clone();
    readings.retain(|node, seen| nodes.contains(node) && seen.fresh_value(now, DETECTION_REUSED_FOR).is_ok());
    nodes.retain(|node| !readings.contains_key(node));
    if nodes.is_empty() {
        return readings;
    }

    let detection = ports.pve.detect_ceph_on_nodes(&nodes, &read_plan.avoided_members);
    let mut answers = match TimeLimit::OF_SOURCE.wait_for("Proxmox", detection).await {
        Ok(answers) => answers,
        Err(late) => nodes.iter().map(|node| (node.clone(), Err(late.clone()))).collect(),
    };
    for node in nodes {
        let seen = match answers.remove(&node) {
            Some(Ok(runs_ceph)) => Seen::known(runs_ceph, now),
            Some(Err(error)) => error.into(),
            None => Seen::NotAsked,
        };
        readings.insert(node, seen);
    }
    readings
}
