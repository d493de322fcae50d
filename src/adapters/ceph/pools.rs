//! What the pools promise: how many copies, how many of them suffice, and over what they are spread.

use pitlane_model::observed::{Pool, PoolKind, spreads_over_hosts};

use super::command::Command;
use super::error::CephError;
use super::wire::{Dump, DumpPool, Rule, RuleStep};

/// The failure domain of a rule that has no single one. No bucket type has this name, so it never equals `host`.
const MIXED: &str = "mixed";

/// # Errors
/// A pool whose rule or profile is not in the map: guessing its copies could lose data.
pub fn pools(dump: &Dump, rules: &[Rule]) -> Result<Vec<Pool>, CephError> {
    dump.pools.iter().map(|pool| one(pool, dump, rules)).collect()
}

fn one(pool: &DumpPool, dump: &Dump, rules: &[Rule]) -> Result<Pool, CephError> {
    let garbled = |why: String| CephError::Garbled { command: Command::OsdDump.text(), why };
    let rule = rules.iter().find(|rule| rule.rule_id == pool.crush_rule).ok_or_else(|| {
        garbled(format!("pool {} has an unknown CRUSH rule {}", pool.pool_name, pool.crush_rule))
    })?;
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
    let (failure_domain, per_host) = failure_domain(&rule.steps);
    Ok(Pool {
        name: pool.pool_name.clone(),
        kind,
        size: pool.size,
        min_size: pool.min_size,
        failure_domain,
        per_host,
        class: class(&rule.steps),
    })
}

/// The device class of all OSDs that the rule takes, if it names one.
fn class(steps: &[RuleStep]) -> Option<String> {
    let mut takes = steps.iter().filter(|step| step.op == "take").map(|step| step.item_name.split_once('~'));
    let (_, class) = takes.next()??;
    takes.all(|other| other.is_some_and(|(_, other)| other == class)).then(|| class.to_owned())
}

/// The bucket type of which no two copies share one.
///
/// `choose rack, chooseleaf host` spreads over hosts (several a rack); `choose host, choose 2 osd` puts two copies on
/// a host, so it is `osd`; `choose host, choose 1 osd` is `host` after all. A rule with several `take`s (fast disks for
/// the first copy, slow ones for the rest; one site after the other) chooses without knowing of its other half: each may put as
/// many copies on a host as it would alone.
///
/// With it, how many copies one bucket of the step above may hold, where the rule says a number: `choose 3 host, choose
/// 2 osd` puts two on a host, however many OSDs it has.
fn failure_domain(steps: &[RuleStep]) -> (String, Option<u32>) {
    let parts = steps.split(|step| step.op == "take").skip(1).filter(|part| !part.is_empty());
    let parts: Vec<(String, Option<u32>)> = parts.map(part).collect();
    match parts.as_slice() {
        [] => (MIXED.to_owned(), None),
        [one] => one.clone(),
        several => {
            let most = |(domain, per_host): &(String, Option<u32>)| {
                if spreads_over_hosts(domain) { Some(1) } else { *per_host }
            };
            (MIXED.to_owned(), several.iter().map(most).sum())
        }
    }
}

/// The same for what follows one `take`.
fn part(steps: &[RuleStep]) -> (String, Option<u32>) {
    let mut chosen = steps.iter().rev().filter(|s| s.op.starts_with("choose")).peekable();
    while let Some(step) = chosen.next() {
        // One of each is no spreading: the step above decides.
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

    /// (op, num, type)
    type Step = (&'static str, i64, &'static str);

    fn rule(steps: &[Step]) -> Vec<RuleStep> {
        steps
            .iter()
            .map(|&(op, num, kind)| RuleStep {
                op: op.into(),
                num,
                kind: kind.into(),
                item_name: String::new(),
            })
            .collect()
    }

    #[test]
    fn the_failure_domain_is_where_copies_part() {
        let cases: [(&[Step], &str, Option<u32>); 8] = [
            (&[("take", 0, ""), ("chooseleaf_firstn", 0, "host"), ("emit", 0, "")], "host", None),
            (&[("take", 0, ""), ("choose_indep", 0, "osd"), ("emit", 0, "")], "osd", None),
            (
                &[("take", 0, ""), ("choose_firstn", 2, "rack"), ("chooseleaf_firstn", 2, "host")],
                "host",
                Some(2),
            ),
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
                &[
                    ("take", 0, ""),
                    ("chooseleaf_firstn", 1, "host"),
                    ("take", 0, ""),
                    ("choose_firstn", 2, "osd"),
                ],
                "mixed",
                None,
            ),
            (&[("take", 0, ""), ("emit", 0, "")], "mixed", None),
        ];
        for (steps, want, per_host) in cases {
            assert_eq!(failure_domain(&rule(steps)), (want.to_owned(), per_host), "{steps:?}");
        }
    }

    #[test]
    fn a_rule_takes_one_class_or_any() {
        let class = |items: &[&str]| {
            let take = |item: &&str| RuleStep {
                op: "take".into(),
                num: 0,
                kind: String::new(),
                item_name: (*item).to_owned(),
            };
            class(&items.iter().map(take).collect::<Vec<_>>())
        };
        assert_eq!(class(&["default~hdd"]).as_deref(), Some("hdd"));
        assert_eq!(class(&["site1~ssd", "site2~ssd"]).as_deref(), Some("ssd"));
        for any in [&["default"][..], &["default~ssd", "default~hdd"], &["default~ssd", "default"], &[]] {
            assert_eq!(class(any), None, "{any:?}");
        }
    }
}
