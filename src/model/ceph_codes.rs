//! What Ceph's health codes mean for a node that is to leave: one table, which decides, advises and is printed.
//!
//! Ceph's levels say little: old keys are HEALTH_ERR and harm no drain, two of three copies gone is HEALTH_WARN.
//! A code that is not here is a no.

mod table;

use std::collections::BTreeSet;

use serde::Serialize;
pub use table::CODES;

/// One health code, judged.
#[derive(Clone, Copy, Debug)]
pub struct Code {
    pub name: &'static str,
    pub counts: Counts,
    /// One sentence, for an operator who wants to take a node out.
    pub says: &'static str,
    pub helps: &'static str,
}

/// How a code counts when a node is to leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Counts {
    /// It says nothing about nodes that leave.
    Nothing,
    /// The node may leave, but the operator should know.
    Warning,
    /// The code is only a headline: another check looks at the thing itself.
    Elsewhere,
    No,
    /// Data or service is at risk now, and muting changes nothing about that.
    Danger,
}

impl Counts {
    pub const ALL: [Self; 5] = [Self::Nothing, Self::Warning, Self::Elsewhere, Self::No, Self::Danger];

    /// As the page and `config check` say it.
    pub fn words(self) -> &'static str {
        match self {
            Self::Nothing => "nothing",
            Self::Warning => "a warning",
            Self::Elsewhere => "another check decides",
            Self::No => "a no; muted: a warning",
            Self::Danger => "a no, also muted",
        }
    }
}

/// Codes that a failing disk raises by itself. They do not keep this very disk from being changed.
pub const OF_A_BAD_DISK: [&str; 10] = [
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

pub fn known(name: &str) -> Option<&'static Code> {
    CODES.iter().find(|code| code.name == name)
}

/// How a code counts that Ceph shows. `benign`: what the configuration adds.
pub fn counts(name: &str, muted: bool, benign: &BTreeSet<String>) -> Counts {
    if benign.contains(name) {
        return Counts::Nothing;
    }
    let judged = match known(name) {
        Some(code) => code.counts,
        // OSD_HOST_DOWN, OSD_RACK_DOWN and so on: one for each type of CRUSH bucket.
        None if name.starts_with("OSD_") && name.ends_with("_DOWN") => Counts::Danger,
        None => Counts::No,
    };
    if muted && judged == Counts::No { Counts::Warning } else { judged }
}

/// What a person can do about a code.
pub fn advice(name: &str) -> String {
    let accept = format!("add {name} to limits.ceph_benign");
    match known(name) {
        Some(Code { counts: Counts::No, helps, .. }) => {
            format!("{helps}; if it does not matter to you, {accept}")
        }
        Some(code) => code.helps.to_owned(),
        None => format!("ceph health detail says more; mend it, or, if it does not matter to you, {accept}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(name: &str, muted: bool) -> Counts {
        counts(name, muted, &["OSD_NEARFULL".to_owned(), "OSD_FULL".to_owned()].into())
    }

    #[test]
    fn what_nobody_judged_is_a_no_until_a_person_mutes_it() {
        assert_eq!((judged("NEW_CODE", false), judged("NEW_CODE", true)), (Counts::No, Counts::Warning));
        assert!(advice("NEW_CODE").contains("add NEW_CODE to limits.ceph_benign"));
    }

    #[test]
    fn muting_takes_no_danger_away() {
        for name in ["OSD_DOWN", "OSD_RACK_DOWN", "PG_DAMAGED", "MON_DOWN", "OBJECT_UNFOUND"] {
            assert_eq!(judged(name, true), Counts::Danger, "{name}");
            assert!(!advice(name).contains("ceph_benign") || known(name).is_none(), "{name}");
        }
    }

    #[test]
    fn what_the_configuration_names_counts_as_nothing_whatever_it_is() {
        assert_eq!(
            (judged("OSD_FULL", false), judged("OSD_NEARFULL", true)),
            (Counts::Nothing, Counts::Nothing)
        );
    }

    /// Patched clusters show them until all keys are rotated: for months, if clients are old.
    #[test]
    fn keys_of_the_old_type_keep_no_node() {
        let of_keys = CODES.iter().filter(|code| code.name.starts_with("AUTH_INSECURE_"));
        for code in of_keys {
            assert!(code.counts <= Counts::Warning, "{}", code.name);
        }
    }

    #[test]
    fn each_code_is_there_once_in_order_with_its_words() {
        assert!(CODES.is_sorted_by(|a, b| a.name < b.name));
        for code in CODES {
            assert!(!code.says.is_empty() && !code.helps.is_empty(), "{}", code.name);
            assert!(
                !code.says.contains('|') && !code.helps.contains('|'),
                "{} breaks the page's table",
                code.name
            );
        }
        for name in OF_A_BAD_DISK {
            assert!(known(name).is_some_and(|code| code.counts < Counts::Danger), "{name}");
        }
    }
}
