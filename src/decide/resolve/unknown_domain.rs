//! Alerts that name a member in a domain that is not known as ours. `pve2.other-site.example` is placed on our pve2 where no
//! domain is configured, or where another label names pve2. It may still be another site's machine, so a person must approve.

use std::time::Duration;

use pitlane_model::address;
use pitlane_model::alert::site::{akin, domain};
use pitlane_model::case::{Case, Origin};
use pitlane_model::fault::Fault;
use pitlane_model::matcher::Labels;
use pitlane_model::plain::{deceives, plain};
use pitlane_model::rules::Mode;
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::{Named, member};
use crate::faults::believed;
use crate::view::View;

/// Ended alerts are kept for several days; those of a younger case are still on record.
const ALERTS_ON_RECORD: Duration = Duration::from_secs(24 * 3600);

/// Must a person approve this case's plan, whatever the mode?
pub fn needs_approval(case: &Case, view: &View) -> bool {
    // Without its alerts nobody can tell where they came from.
    let forgotten = age(view.now, case.opened_at) > ALERTS_ON_RECORD && faults(case, view).next().is_none();
    forgotten || warning(case, view).is_some()
}

/// For the plan: the case rests on such an alert, and no alert of our own would drain the node by itself.
pub fn warning(case: &Case, view: &View) -> Option<Wait> {
    if !matches!(case.origin, Origin::Alarm { .. }) {
        return None;
    }
    let mut episodes = faults(case, view).flat_map(|fault| &fault.episodes);
    let domain = episodes.find_map(|episode| unknown_domain(&episode.labels, view))?;
    let acts_alone = |fault: &Fault| {
        let acts = view.rules.policy(&fault.policy).is_some_and(|policy| {
            policy.respond.action.opens_a_case() && view.rules.mode_of(policy) == Mode::Act
        });
        (acts || fault.policy == case.policy) && is_confirmed_by_own_alerts(fault, view)
    };
    (!faults(case, view).any(acts_alone)).then(|| Wait::UnknownDomain { domain: plain(&domain) })
}

/// Is the fault confirmed without the alerts from unknown domains?
pub fn is_confirmed_by_own_alerts(fault: &Fault, view: &View) -> bool {
    let own = fault.episodes.iter().filter(|episode| unknown_domain(&episode.labels, view).is_none());
    let own = Fault { episodes: own.cloned().collect(), ..fault.clone() };
    own.episodes.len() == fault.episodes.len()
        || view.rules.policy(&fault.policy).is_some_and(|policy| believed(&own, policy, view.now).is_some())
}

fn faults<'a>(case: &'a Case, view: &'a View) -> impl Iterator<Item = &'a Fault> {
    view.derived.faults.iter().filter(|fault| case.faults.contains(&fault.key))
}

/// The first domain behind a member's name that the configuration does not know.
fn unknown_domain(labels: &Labels, view: &View) -> Option<String> {
    let (mapping, members) = (&view.rules.mapping, view.seen.pve.first.any_age()?);
    let names = mapping.node_labels.iter().map(String::as_str).chain(["instance"]);
    names.filter_map(|label| labels.get(label)).find_map(|value| {
        let value = value.trim_matches(|c: char| c.is_whitespace() || deceives(c));
        let authority = value.split_once("://").map_or(value, |(_, rest)| rest).split('/').next()?;
        let host = address::host(authority);
        let domain = domain(host)?;
        let is_ours =
            mapping.map.contains_key(host) || mapping.site.domains.iter().any(|own| akin(&domain, own));
        (!is_ours && !matches!(member(host, members), Named::NoMember)).then_some(domain)
    })
}
