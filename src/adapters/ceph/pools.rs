//! Parses each pool's redundancy: its number of copies, how many of them suffice, and its failure domain.

use pitlane_model::observed::{CephPool, PoolKind, is_host_level_or_above};

use super::command::CephCommand;
use super::error::CephError;
use super::wire::{OsdDumpResponse, RawCrushRule, RawPool, RawRuleStep};

/// The placeholder for a CRUSH rule that has no single failure domain. No bucket type has this name, so it is never
/// mistaken for `host`.
const MIXED: &str = "mixed";

/// # Errors
/// A pool's CRUSH rule or erasure profile is missing. The pool's redundancy is not guessed, because a wrong guess could
/// lose data.
pub(crate) fn parse_pools(dump: &OsdDumpResponse, rules: &[RawCrushRule]) -> Result<Vec<CephPool>, CephError> {
    dump.pools.iter().map(|pool| parse_pool(pool, dump, rules)).collect()
}

fn parse_pool(pool: &RawPool, dump: &OsdDumpResponse, rules: &[RawCrushRule]) -> Result<CephPool, CephError> {
    let garbled = |why: String| CephError::BadResponse { command: CephCommand::OsdDump.command_line(), why };
    let rule = rules
        .iter()
        .find(|rule| rule.rule_id == pool.crush_rule)
        .ok_or_else(|| garbled(format!("pool {} has an unknown CRUSH rule {}", pool.pool_name, pool.crush_rule)))?;
    let kind = match pool.kind {
        1 => PoolKind::Replicated,
        3 => dump
            .erasure_code_profiles
            .get(&pool.erasure_code_profile)
            .and_then(|profile| profile.get("k"))
            .and_then(|k| k.parse().ok())
            .filter(|k| (1..=pool.size).contains(k))
            .map(|data| PoolKind::Erasure { data })
            .ok_or_else(|| garbled(format!("pool {} has no readable erasure profile", pool.pool_name)))?,
        other => return Err(garbled(format!("pool {} is of an unknown type {other}", pool.pool_name))),
    };
    let (failure_domain, per_host) = failure_domain_and_copy_limit(&rule.steps);
    Ok(CephPool {
        name: pool.pool_name.clone(),
        kind,
        size: pool.size,
        min_size: pool.min_size,
        failure_domain,
        per_host,
        class: rule_device_class(&rule.steps),
    })
}

/// Returns the device class to which the rule restricts all its OSDs, if there is one.
fn rule_device_class(steps: &[RawRuleStep]) -> Option<String> {
    let mut takes = steps.iter().filter(|step| step.op == "take").map(|step| step.item_name.split_once('~'));
    let (_, class) = takes.next()??;
    takes.all(|other| other.is_some_and(|(_, other)| other == class)).then(|| class.to_owned())
}

/// Returns a CRUSH rule's failure domain, which is the bucket type that no two copies share, and a limit on copies.
///
/// For `choose rack, chooseleaf host` the failure domain is `host`, since a rack may hold several copies. For `choose
/// host, choose 2 osd` it is `osd`, since two copies share a host. For `choose host, choose 1 osd` it is `host`.
///
/// The limit is how many copies one bucket of the step above may hold, if the rule gives a number. For example, `choose
/// 3 host, choose 2 osd` puts two copies on a host, however many OSDs it has.
///
/// A rule may have several `take` steps, such as one for fast disks and one for slow disks, or one per site. Each of
/// these parts chooses independently, so their limits per host are added up.
fn failure_domain_and_copy_limit(steps: &[RawRuleStep]) -> (String, Option<u32>) {
    let parts = steps.split(|step| step.op == "take").skip(1).filter(|part| !part.is_empty());
    let parts: Vec<(String, Option<u32>)> = parts.map(take_step_domain_and_copy_limit).collect();
    match parts.as_slice() {
        [] => (MIXED.to_owned(), None),
        [one] => one.clone(),
        several => {
            let most = |(domain, per_host): &(String, Option<u32>)| {
                if is_host_level_or_above(domain) { Some(1) } else { *per_host }
            };
            (MIXED.to_owned(), several.iter().map(most).sum())
        }
    }
}

/// Returns the failure domain and the limit on copies per bucket, for the rule steps that follow one `take`.
fn take_step_domain_and_copy_limit(steps: &[RawRuleStep]) -> (String, Option<u32>) {
    let mut chosen = steps.iter().rev().filter(|s| s.op.starts_with("choose")).peekable();
    while let Some(step) = chosen.next() {
        // A step that chooses one item does not spread copies, so the step above decides.
        if step.num != 1 || chosen.peek().is_none() {
            let kind = if step.kind.is_empty() { MIXED.to_owned() } else { step.kind.clone() };
            let number = u32::try_from(step.num).ok().filter(|n| *n > 0);
            return (kind, number.filter(|_| chosen.peek().is_some()));
        }
    }
    (MIXED.to_owned(), None)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A rule step as (op, num, type).
    type StepTuple = (&'static str, i64, &'static str);

    fn rule_steps(steps: &[StepTuple]) -> Vec<RawRuleStep> {
        steps
            .iter()
            .map(|&(op, num, kind)| RawRuleStep { op: op.into(), num, kind: kind.into(), item_name: String::new() })
            .collect()
    }

    #[test]
    fn the_failure_domain_is_the_bucket_type_that_separates_copies() {
        let cases: [(&[StepTuple], &str, Option<u32>); 8] = [
            (&[("take", 0, ""), ("chooseleaf_firstn", 0, "host"), ("emit", 0, "")], "host", None),
            (&[("take", 0, ""), ("choose_indep", 0, "osd"), ("emit", 0, "")], "osd", None),
            (&[("take", 0, ""), ("choose_firstn", 2, "rack"), ("chooseleaf_firstn", 2, "host")], "host", Some(2)),
            (&[("take", 0, ""), ("choose_indep", 3, "host"), ("choose_indep", 2, "osd")], "osd", Some(2)),
            (&[("take", 0, ""), ("choose_firstn", 0, "rack"), ("choose_firstn", 1, "host")], "rack", None),
            (
                &[
                    ("take", 0, ""),
                    ("chooseleaf_firstn", 1, "host"),
                    ("emit", 0, ""),
                    ("take", 0, ""),
                    ("chooseleaf_firstn", -1, "host"),
                    ("emit", 0, ""),
                ],
                "mixed",
                Some(2),
            ),
            (
                &[("take", 0, ""), ("chooseleaf_firstn", 1, "host"), ("take", 0, ""), ("choose_firstn", 2, "osd")],
                "mixed",
                None,
            ),
            (&[("take", 0, ""), ("emit", 0, "")], "mixed", None),
        ];
        for (steps, want, per_host) in cases {
            assert_eq!(failure_domain_and_copy_limit(&rule_steps(steps)), (want.to_owned(), per_host), "{steps:?}");
        }
    }

    #[test]
    fn a_rule_takes_one_class_or_any() {
        let class = |items: &[&str]| {
            let take = |item: &&str| RawRuleStep {
                op: "take".into(),
                num: 0,
                kind: String::new(),
                item_name: (*item).to_owned(),
            };
            rule_device_class(&items.iter().map(take).collect::<Vec<_>>())
        };
        assert_eq!(class(&["default~hdd"]).as_deref(), Some("hdd"));
        assert_eq!(class(&["site1~ssd", "site2~ssd"]).as_deref(), Some("ssd"));
        for any in [&["default"][..], &["default~ssd", "default~hdd"], &["default~ssd", "default"], &[]] {
            assert_eq!(class(any), None, "{any:?}");
        }
    }
}
