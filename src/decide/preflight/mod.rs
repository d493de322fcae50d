//! "May this node leave now, yes or no, and why." One file per question. Unknown is no.

mod alarms;
mod budgets;
mod capacity;
mod ceph_flags;
mod ceph_health;
mod ceph_versions;
mod channel;
mod guests;
mod ha;
mod in_place;
mod itself;
mod locks;
mod mds;
mod movers;
mod n_plus_one;
mod neighbours;
mod ok_to_stop;
mod privileges;
mod processors;
mod question;
mod quorum;
mod recoverability;
mod redundancy;
mod storage;
mod window;

pub use budgets::holding;
pub use channel::channels_on;
pub(super) use in_place::judge as judge_in_place;
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::Policy;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::Wait;
pub use privileges::NEEDED as NEEDED_PRIVILEGES;
use question::Question;
pub(super) use window::{Hour, hour, only_the_hour, outside};

use super::plan::{Planned, plan};
use super::view::View;

/// Answers every question about `node`, and gives the plan that goes with the answer.
pub fn judge(
    node: &NodeName,
    case: Option<&Case>,
    policy: &Policy,
    view: &View,
) -> (Verdict, Result<Planned, Wait>) {
    let question = Question { node, case, view, planned: plan(node, case, policy, view) };
    let mut checks = vec![
        quorum::check(&question),
        budgets::check(&question),
        privileges::check(&question),
        alarms::check(&question),
        ha::check(&question),
        ha::candidates(&question),
        guests::check(&question),
        locks::check(&question),
        capacity::check(&question),
        n_plus_one::check(&question),
        ceph_health::check(&question),
        ceph_flags::check(&question),
        ok_to_stop::check(&question),
        redundancy::check(&question),
        ceph_versions::check(&question),
        mds::check(&question),
        processors::check(&question),
        movers::check(&question),
        neighbours::check(&question),
        itself::check(&question, policy),
    ];
    checks.extend(storage::check(&question));
    checks.extend(channel::check(&question));
    let (recoverability, cards) = recoverability::check(&question);
    checks.push(recoverability);
    checks.push(window::check(&question, Ok(policy)));
    let verdict = Verdict { node: node.clone(), at: view.now, checks, cards };
    let planned = question.planned.map(|mut planned| {
        planned.plan.warnings = verdict.warnings().filter(|wait| !wait.passing()).cloned().collect();
        planned
            .plan
            .warnings
            .extend(case.and_then(|case| super::resolve::unknown_domain::warning(case, view)));
        planned
    });
    (verdict, planned)
}
