//! Handles alerts that name a member in a domain that is not configured for this cluster. `pve2.other-site.example`
//! resolves to the member pve2 if no domain is configured, or if another label names pve2. It may still be another
//! site's machine, so an operator must approve.

use std::time::Duration;

use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::site::{domain_of_host, is_related_domain};
use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::fault::Fault;
use pitlane_model::rules::AutomationMode;
use pitlane_model::text::address;
use pitlane_model::text::sanitize::{is_deceptive_char, sanitize_name};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AlarmWait, Wait};

use crate::view::{DecisionView, LastReading, MemberMatch, fault_confirmation, find_member};

/// Ended alerts are kept for several days, so a case younger than this still has its alerts on record.
const ALERTS_ON_RECORD: Duration = Duration::from_secs(24 * 3600);

/// Once the case's alerts are deleted, their domain cannot be checked, and an operator must approve its plan.
pub(crate) fn are_alerts_forgotten(case: &Case, view: &DecisionView) -> bool {
    age_at(view.now, case.opened_at) > ALERTS_ON_RECORD && faults_of_case(case, view).next().is_none()
}

/// Returns a warning for the plan if the case depends on an alert from an unknown domain. Returns `None` if the other
/// alerts alone would drain the node.
pub(crate) fn unknown_domain_warning(case: &Case, view: &DecisionView) -> Option<Wait> {
    if !matches!(case.origin, CaseOrigin::Alarm { .. }) {
        return None;
    }
    let mut episodes = faults_of_case(case, view).flat_map(|fault| &fault.episodes);
    let domain = episodes.find_map(|episode| find_unknown_dns_domain(&episode.labels, view))?;
    let acts_alone = |fault: &Fault| {
        let acts = view.rules.find_policy(&fault.policy).is_some_and(|policy| {
            policy.respond.action.needs_case() && view.rules.effective_mode(policy) == AutomationMode::Act
        });
        (acts || fault.policy == case.policy) && is_confirmed_ignoring_unknown_domain_alerts(fault, view)
    };
    (!faults_of_case(case, view).any(acts_alone))
        .then(|| Wait::Alarm(AlarmWait::UnknownDomain { domain: sanitize_name(&domain) }))
}

/// Whether the fault is confirmed even without the alerts from unknown domains.
pub(crate) fn is_confirmed_ignoring_unknown_domain_alerts(fault: &Fault, view: &DecisionView) -> bool {
    let own = fault.episodes.iter().filter(|episode| find_unknown_dns_domain(&episode.labels, view).is_none());
    let own = Fault { episodes: own.cloned().collect(), ..fault.clone() };
    own.episodes.len() == fault.episodes.len()
        || view
            .rules
            .find_policy(&fault.policy)
            .is_some_and(|policy| fault_confirmation(&own, policy, view.now).is_some())
}

fn faults_of_case<'a>(case: &'a Case, view: &'a DecisionView) -> impl Iterator<Item = &'a Fault> {
    view.derived.faults.iter().filter(|fault| case.faults.contains(&fault.key))
}

/// Returns the first domain that follows a member's name in the labels and is not configured for this cluster.
fn find_unknown_dns_domain(labels: &Labels, view: &DecisionView) -> Option<String> {
    let mapping = &view.rules.mapping;
    let members = view.seen.pve.first.last_known("no fault is derived without the members")?;
    let names = mapping.node_labels.iter().map(String::as_str).chain(["instance"]);
    names.filter_map(|label| labels.get(label)).find_map(|value| {
        let value = value.trim_matches(|c: char| c.is_whitespace() || is_deceptive_char(c));
        let authority = value.split_once("://").map_or(value, |(_, rest)| rest).split('/').next()?;
        let host = address::host_without_port(authority);
        let domain = domain_of_host(host)?;
        let is_ours =
            mapping.map.contains_key(host) || mapping.site.domains.iter().any(|own| is_related_domain(&domain, own));
        (!is_ours && !matches!(find_member(host, members), MemberMatch::NoMember)).then_some(domain)
    })
}
