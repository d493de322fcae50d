//! How Ceph's health codes affect a drain. One table provides the decision, the advice and the documentation.
//!
//! Ceph's own severities are not useful here: old keys cause HEALTH_ERR but do not endanger a drain, while losing two
//! of three copies is only HEALTH_WARN. A code that is not in the table blocks the drain.

mod table;

use std::collections::BTreeSet;

use serde::Serialize;
pub use table::HEALTH_CODES;

/// A Ceph health code and its effect on a drain.
#[derive(Clone, Copy, Debug)]
pub struct CephHealthCode {
    pub name: &'static str,
    pub impact: HealthImpact,
    /// One sentence that explains the code to an operator who wants to drain a node.
    pub meaning: &'static str,
    pub remedy: &'static str,
}

/// How a health code affects a drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum HealthImpact {
    /// The code is irrelevant to a drain.
    Nothing,
    /// The node may be drained, but the operator should know.
    Warning,
    /// The code only summarizes a condition that another check examines directly.
    Elsewhere,
    No,
    /// Data or service is at risk. The drain is refused even if the code is muted.
    Danger,
}

impl HealthImpact {
    pub const ALL: [Self; 5] = [Self::Nothing, Self::Warning, Self::Elsewhere, Self::No, Self::Danger];

    /// The text used in the documentation and by `config check`.
    pub fn description(self) -> &'static str {
        match self {
            Self::Nothing => "nothing",
            Self::Warning => "a warning",
            Self::Elsewhere => "another check decides",
            Self::No => "blocks; only warns if muted",
            Self::Danger => "blocks, even if muted",
        }
    }
}

/// Codes that a failing disk raises by itself. They do not block the replacement of that disk.
pub const FAILING_DISK_CODES: [&str; 10] = [
    "BLOCK_DEVICE_STALLED_READ_ALERT",
    "BLUESTORE_DISK_SIZE_MISMATCH",
    "BLUESTORE_SLOW_OP_ALERT",
    "BLUESTORE_SPURIOUS_READ_ERRORS",
    "DB_DEVICE_STALLED_READ_ALERT",
    "DEVICE_HEALTH",
    "DEVICE_HEALTH_IN_USE",
    "OSD_TOO_MANY_REPAIRS",
    "SLOW_OPS",
    "WAL_DEVICE_STALLED_READ_ALERT",
];

pub fn find_health_code(name: &str) -> Option<&'static CephHealthCode> {
    HEALTH_CODES.iter().find(|code| code.name == name)
}

/// The impact of a code that Ceph reports. `benign` holds the codes that the configuration declares harmless.
pub fn health_impact(code_name: &str, muted: bool, harmless_codes: &BTreeSet<String>) -> HealthImpact {
    if harmless_codes.contains(code_name) {
        return HealthImpact::Nothing;
    }
    let impact = match find_health_code(code_name) {
        Some(code) => code.impact,
        None if is_code_for_down_osds(code_name) => HealthImpact::Danger,
        None => HealthImpact::No,
    };
    if muted && impact == HealthImpact::No { HealthImpact::Warning } else { impact }
}

/// `OSD_DOWN`, and one code for each type of CRUSH bucket: `OSD_HOST_DOWN`, `OSD_RACK_DOWN` and so on.
pub fn is_code_for_down_osds(code_name: &str) -> bool {
    code_name.starts_with("OSD_") && code_name.ends_with("_DOWN")
}

/// What an operator can do about a health code.
pub(crate) fn health_code_advice(code_name: &str) -> String {
    let accept = format!("add {code_name} to limits.ceph_benign");
    match find_health_code(code_name) {
        Some(CephHealthCode { impact: HealthImpact::No, remedy, .. }) => {
            format!("{remedy}; if it does not matter to you, {accept}")
        }
        Some(code) => code.remedy.to_owned(),
        None => format!("ceph health detail says more; fix it, or, if it does not matter to you, {accept}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn impact_with_fullness_declared_harmless(code_name: &str, muted: bool) -> HealthImpact {
        health_impact(code_name, muted, &["OSD_NEARFULL".to_owned(), "OSD_FULL".to_owned()].into())
    }

    #[test]
    fn an_unknown_code_blocks_until_it_is_muted() {
        assert_eq!(
            (
                impact_with_fullness_declared_harmless("NEW_CODE", false),
                impact_with_fullness_declared_harmless("NEW_CODE", true)
            ),
            (HealthImpact::No, HealthImpact::Warning)
        );
        assert!(health_code_advice("NEW_CODE").contains("add NEW_CODE to limits.ceph_benign"));
    }

    #[test]
    fn a_dangerous_code_blocks_even_when_muted() {
        for name in ["OSD_DOWN", "OSD_RACK_DOWN", "PG_DAMAGED", "MON_DOWN", "OBJECT_UNFOUND"] {
            assert_eq!(impact_with_fullness_declared_harmless(name, true), HealthImpact::Danger, "{name}");
            assert!(!health_code_advice(name).contains("ceph_benign") || find_health_code(name).is_none(), "{name}");
        }
    }

    #[test]
    fn a_code_configured_as_benign_is_always_ignored() {
        assert_eq!(
            (
                impact_with_fullness_declared_harmless("OSD_FULL", false),
                impact_with_fullness_declared_harmless("OSD_NEARFULL", true)
            ),
            (HealthImpact::Nothing, HealthImpact::Nothing)
        );
    }

    /// Patched clusters report these codes until all keys are rotated, which takes months if clients are old.
    #[test]
    fn keys_of_the_old_type_do_not_block_a_drain() {
        let of_keys = HEALTH_CODES.iter().filter(|code| code.name.starts_with("AUTH_INSECURE_"));
        for code in of_keys {
            assert!(code.impact <= HealthImpact::Warning, "{}", code.name);
        }
    }

    #[test]
    fn codes_are_unique_sorted_and_explained() {
        assert!(HEALTH_CODES.is_sorted_by(|a, b| a.name < b.name));
        for code in HEALTH_CODES {
            assert!(!code.meaning.is_empty() && !code.remedy.is_empty(), "{}", code.name);
            assert!(!code.meaning.contains('|') && !code.remedy.contains('|'), "{} breaks the page's table", code.name);
        }
        for name in FAILING_DISK_CODES {
            assert!(find_health_code(name).is_some_and(|code| code.impact < HealthImpact::Danger), "{name}");
        }
    }
}
