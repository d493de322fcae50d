//! A task's ID: `UPID:NODE:PID:PSTART:STARTTIME:TYPE:ID:USER:`, with the numbers in hexadecimal.
//!
//! The ID alone says where a task runs, what it does, to which guest and since when. So a task can be found again after
//! the response to its request was lost.

use std::{fmt, str::FromStr};

/// A parsed task ID. [`fmt::Display`] writes it as Proxmox does.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ParsedUpid {
    pub node: String,
    pub pid: u32,
    /// The worker's start time in clock ticks since boot; together with `pid` it identifies the process uniquely.
    pub pstart: u64,
    /// The start as Unix time, by the node's clock.
    pub start_secs: i64,
    /// The task type, such as `qmigrate`, `vzmigrate` or `hamigrate`.
    pub kind: String,
    /// The guest, service or flag the task is about; may be empty.
    pub id: String,
    /// The user or token that started the task, such as `root@pam` or `pitlane@pve!ctl`.
    pub user: String,
}

/// The text is not a valid task ID.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{given:?} is not the name of a Proxmox task")]
pub struct BadUpid {
    given: String,
}

impl FromStr for ParsedUpid {
    type Err = BadUpid;

    fn from_str(text: &str) -> Result<ParsedUpid, BadUpid> {
        parse_upid(text).ok_or_else(|| BadUpid { given: text.chars().take(200).collect() })
    }
}

fn parse_upid(text: &str) -> Option<ParsedUpid> {
    let fields: Vec<&str> = text.strip_prefix("UPID:")?.strip_suffix(':')?.split(':').collect();
    let [node, pid, pstart, start, kind, id, user] = fields.try_into().ok()?;
    let hex = |digits: &str, min: usize, max: usize| {
        let plain = (min..=max).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_hexdigit());
        plain.then(|| u64::from_str_radix(digits, 16).ok()).flatten()
    };
    let named = |name: &str| !name.is_empty() && !name.contains(char::is_whitespace);
    if !named(node) || !named(kind) || !named(user) || id.contains(char::is_whitespace) {
        return None;
    }
    Some(ParsedUpid {
        node: node.to_owned(),
        pid: hex(pid, 8, 8)?.try_into().ok()?,
        pstart: hex(pstart, 8, 9)?,
        start_secs: hex(start, 8, 8)?.try_into().ok()?,
        kind: kind.to_owned(),
        id: id.to_owned(),
        user: user.to_owned(),
    })
}

impl fmt::Display for ParsedUpid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ParsedUpid { node, pid, pstart, start_secs, kind, id, user } = self;
        write!(f, "UPID:{node}:{pid:08X}:{pstart:08X}:{start_secs:08X}:{kind}:{id}:{user}:")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_recorded_task_id_parses_and_prints_unchanged() {
        let text = "UPID:pve1:0000012B:00043B30:6B02228B:qmigrate:100:pitlane@pve!ctl:";
        let upid: ParsedUpid = text.parse().expect("recorded");
        assert_eq!((upid.node.as_str(), upid.pid, upid.start_secs), ("pve1", 299, 1_795_302_027));
        assert_eq!((upid.kind.as_str(), upid.id.as_str(), upid.user.as_str()), ("qmigrate", "100", "pitlane@pve!ctl"));
        assert_eq!(upid.to_string(), text);
    }

    #[test]
    fn a_task_id_may_have_an_empty_subject() {
        let text = "UPID:pve3:00000089:000004A0:6B022A24:startall::root@pam:";
        assert_eq!(text.parse::<ParsedUpid>().map(|u| u.id), Ok(String::new()));
    }

    #[test]
    fn other_texts_are_refused() {
        for wrong in [
            "",
            "NOTAUPID",
            "UPID:::::::",
            "UPID:n:0000012B:00043B30:6B02228B:t:i:u",
            "UPID:n:+000012B:00043B30:6B02228B:t:i:u:",
        ] {
            assert!(wrong.parse::<ParsedUpid>().is_err(), "{wrong}");
        }
    }

    proptest! {
        #[test]
        fn nothing_panics(text in "\\PC*") {
            let _ = text.parse::<ParsedUpid>();
        }

        #[test]
        fn every_name_survives_the_round(pid: u32, pstart in 0u64..0xF_FFFF_FFFF, start in 0i64..0xFFFF_FFFF, id in "[a-z0-9.]{0,8}") {
            let upid = ParsedUpid { node: "pve-1".into(), pid, pstart, start_secs: start, kind: "qmigrate".into(), id, user: "a@pve!t".into() };
            prop_assert_eq!(upid.to_string().parse::<ParsedUpid>(), Ok(upid));
        }
    }
}
