//! "May these disks be taken out while the node works on?" Only what applies is asked: nothing of guests, HA or room,
//! because nothing leaves. But no other person may be at work on the machine, and no data may depend on these disks alone.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, InPlace};
use pitlane_model::ceph_codes::OF_A_BAD_DISK;
use pitlane_model::ids::OsdId;
use pitlane_model::observed::Maintained;
use pitlane_model::plan::Plan;
use pitlane_model::seen::Blind;
use pitlane_model::verdict::{CheckName, Verdict};
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::{count, list};

use super::budgets;
use super::ceph_health::codes;
use super::ok_to_stop::counted_nothing;
use super::question::{CheckResult, Question};
use crate::cluster_needs::ceph::{holding, last, on_one_host};
use crate::in_place::find;
use crate::plan::empty;
use crate::resolve::unknown_domain;
use crate::view::{Mark, View};

/// Answers every question that applies, and gives the plan that goes with the answer: noout, and nothing else.
pub fn judge(case: &Case, view: &View) -> (Verdict, Result<(Plan, InPlace), Wait>) {
    let unplanned = Wait::CannotSee { source: Source::Guest, why: Blind::NotAsked };
    let q = Question { node: &case.node, case: Some(case), view, planned: Err(unplanned) };
    let disks = find(case, view);
    let osds = disks.as_ref().map(|disks| &disks.osds).map_err(Wait::clone);
    let checks = vec![
        q.answer(CheckName::Disks, &view.seen.ceph, carried(&disks)),
        q.answer(CheckName::Quorum, &view.seen.pve.first, member(&q)),
        budgets::check(&q),
        super::alarms::check(&q),
        q.answer(CheckName::Locks, &view.seen.pve.first, no_other_work(&q)),
        q.answer(CheckName::CephHealth, &view.seen.ceph, health(&q, &osds)),
        super::ceph_flags::check(&q),
        match view.seen.may_stop.get(&case.node) {
            Some(seen) => q.answer(CheckName::OkToStop, seen, may_stop(&q, &osds)),
            None => q.answer(CheckName::OkToStop, &view.seen.ceph, may_stop(&q, &osds)),
        },
        q.answer(CheckName::Redundancy, &view.seen.ceph, copies(&q, &osds)),
        super::window::check(&q, view.policy(case)),
    ];
    let verdict = Verdict { node: case.node.clone(), at: view.now, checks, cards: Vec::new() };
    let plan = disks.and_then(|disks| Ok((plan(case, &disks, &verdict, view)?, disks)));
    (verdict, plan)
}

fn plan(case: &Case, disks: &InPlace, verdict: &Verdict, view: &View) -> Result<Plan, Wait> {
    Ok(Plan {
        noout: view.host(&case.node)?.cloned(),
        in_place: disks.osds.clone(),
        warnings: verdict.warnings().cloned().chain(unknown_domain::warning(case, view)).collect(),
        ..empty(&case.node)
    })
}

fn carried(disks: &Result<InPlace, Wait>) -> Result<CheckResult, Wait> {
    match disks {
        Ok(disks) => Ok(CheckResult::new(format!("{} on {}", osds(&disks.osds), list(&disks.disks)))),
        Err(blind @ Wait::CannotSee { .. }) => Err(blind.clone()),
        Err(wait) => {
            let mut result = CheckResult::new(wait.to_string());
            result.block(wait.clone());
            Ok(result)
        }
    }
}

fn member(q: &Question) -> Result<CheckResult, Wait> {
    let cluster = q.view.cluster()?;
    let mut result = CheckResult::new(format!("{} has quorum; {} works on", cluster.member, q.node));
    match cluster.nodes.get(q.node) {
        None => result.block(Wait::NotAMember { node: q.node.clone() }),
        Some(row) if !row.online => result.block(Wait::NodeOffline { node: q.node.clone() }),
        Some(_) => {}
    }
    Ok(result)
}

/// A mark that is not ours means that a person is at work on the machine.
fn no_other_work(q: &Question) -> Result<CheckResult, Wait> {
    let mut result = CheckResult::new("nobody else has marked the machine");
    let ours = q.case.is_some_and(|case| case.owed.maintenance.is_some());
    if q.view.ha()?.maintenance_requested(q.node) && !ours {
        result.block(Wait::ForeignMaintenance { node: q.node.clone() });
    }
    if q.view.node(q.node)?.maintained != Maintained::No {
        result.block(Wait::ForeignMaintenance { node: q.node.clone() });
    }
    if let Some(host) = q.view.host(q.node)? {
        let ours = q.case.is_some_and(|case| case.owed.noout.is_some());
        if q.view.ceph()?.has_noout(host) && !ours {
            let theirs = Wait::ForeignNoout { host: host.clone() };
            match q.view.mark(q.node, host)? {
                Some(Mark::Forgotten) => result.warn(theirs),
                _ => result.block(theirs),
            }
        }
    }
    Ok(result)
}

/// Everything clean, everybody else up. The disks' own OSDs may be down already if Ceph has healed without them.
fn health(q: &Question, ours: &Result<&BTreeSet<OsdId>, Wait>) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let ours = ours.clone()?;
    let mut result = CheckResult::new(format!(
        "{} of {} monitors, {} health codes",
        ceph.quorum.len(),
        ceph.monitors.len(),
        ceph.checks.len()
    ));
    // Also those that were out long before: around them Ceph has healed.
    let others: Vec<OsdId> = ceph.missing().into_iter().filter(|id| !ours.contains(id)).collect();
    let dead: Vec<OsdId> = ceph.dead().into_iter().filter(|id| !ours.contains(id)).collect();
    let mut expected = OF_A_BAD_DISK.to_vec();
    if others.is_empty() {
        expected.push("OSD_DOWN");
    }
    codes(q, ceph, &expected, &mut result);
    if let Err(unclean) = q.view.pgs_clean() {
        result.block(unclean);
    }
    if !others.is_empty() {
        result.block(Wait::OsdsDown { osds: others });
    }
    if !dead.is_empty() {
        result.warn(Wait::OsdsDead { osds: dead });
    }
    Ok(result)
}

fn may_stop(q: &Question, ours: &Result<&BTreeSet<OsdId>, Wait>) -> Result<CheckResult, Wait> {
    let ours = ours.clone()?;
    let answer = q.view.may_stop(q.node, ours)?;
    let mut result = CheckResult::new(format!("{} together, {} placement groups", osds(ours), answer.ok_pgs));
    if !answer.ok {
        result.block(Wait::DisksNeeded { osds: ours.iter().copied().collect(), bad_pgs: answer.bad_pgs });
    }
    let ceph = q.view.ceph()?;
    let up: BTreeSet<OsdId> =
        ours.iter().filter(|id| ceph.osds.get(id).is_some_and(|osd| osd.up)).copied().collect();
    if counted_nothing(&up, answer, ceph) {
        let host = q.view.host(q.node)?.cloned();
        result.block(Wait::EmptyAnswer { host: host.ok_or(Wait::HostUnknown { node: q.node.clone() })? });
    }
    Ok(result)
}

fn copies(q: &Question, ours: &Result<&BTreeSet<OsdId>, Wait>) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let up = ours.clone()?.iter().filter(|id| ceph.osds.get(id).is_some_and(|osd| osd.up));
    let mut result = CheckResult::new(count(ceph.pools.len(), "pool"));
    for pool in &ceph.pools {
        let osds = holding(ceph, pool, up.clone());
        let have = pool.size.saturating_sub(on_one_host(pool, osds));
        if have < pool.min_size {
            result.block(Wait::TooFewCopies { pool: pool.name.clone(), have, need: pool.min_size });
        } else if osds > 0 && (have <= last(pool) || have == pool.min_size) {
            result.warn(Wait::NoSpareCopy { pool: pool.name.clone(), have });
        }
    }
    Ok(result)
}

fn osds(ids: &BTreeSet<OsdId>) -> String {
    list(ids.iter().map(|id| format!("OSD {id}")))
}
