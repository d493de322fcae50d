//! Whether a flag that pitlane owes is its own, and whether a call to set it may still take effect. Cases and the cluster
//! stop store their attempts differently, and both ask here.

use std::time::Duration;

use pitlane_model::ids::HostName;
use pitlane_model::journal::HoldEvent;
use pitlane_model::time::{Time, time_after};

use crate::view::DecisionView;

/// How long a call can take that began at its last moment.
const CALL_TIME_MAX: Duration = Duration::from_secs(20);

/// pitlane's calls to set one flag.
#[derive(Clone, Copy)]
pub(crate) struct FlagCalls {
    pub last_at: Time,
    pub evidence: LandingEvidence,
}

/// What is known about the end of those calls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LandingEvidence {
    Missing,
    /// One has taken effect. Another, of a process that has crashed, may still be running.
    OfOneCall,
    /// Only one can have had an effect, and its success is stored.
    OfEveryCall,
}

impl FlagCalls {
    /// Whether a call may take effect after `moment`. The debt is kept until the flag is seen to be gone after that.
    pub(crate) fn may_land_after(self, moment: Time, view: &DecisionView) -> bool {
        match self.evidence {
            LandingEvidence::OfEveryCall => false,
            LandingEvidence::OfOneCall if view.is_cluster_watched_continuously_since(self.last_at) => false,
            LandingEvidence::OfOneCall | LandingEvidence::Missing => moment <= self.latest_landing(view),
        }
    }

    /// After a crash or a change of the clock, the stored time of an unanswered call is unreliable. The call is then
    /// dated as late as possible, which is when continuous observation began.
    pub(crate) fn latest_landing(self, view: &DecisionView) -> Time {
        let is_over = self.evidence == LandingEvidence::OfEveryCall && self.last_at <= view.now;
        let is_time_reliable = is_over || view.is_cluster_watched_continuously_since(self.last_at);
        let planned_at = if is_time_reliable { self.last_at } else { view.seen.watching_since };

        time_after(planned_at, view.rules.limits.step_for.0 + CALL_TIME_MAX)
    }
}

/// For a host that has `noout`: the event to journal if that flag is certainly somebody else's. `setting` is `None` if
/// no call can have set it, and `cleared_at` is the time of a call to clear it that Ceph has confirmed.
///
/// The same reasoning does not work for HA. It takes commands through a queue, so an old state stays visible for a while.
pub(crate) fn find_foreign_noout(
    host: &HostName,
    setting: Option<FlagCalls>,
    cleared_at: Option<Time>,
    view: &DecisionView,
) -> Option<HoldEvent> {
    let Some(setting) = setting else { return Some(HoldEvent::NooutSetByOthers { host: host.clone() }) };
    let cleared_at = cleared_at?;

    let was_cleared_for_good = cleared_at >= setting.last_at && !setting.may_land_after(cleared_at, view);
    was_cleared_for_good.then(|| HoldEvent::NooutSetAgain { host: host.clone() })
}
