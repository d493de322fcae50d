//! The technician's job sheet: the link that opens it, and what it says of the machine.

use std::collections::BTreeMap;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::ids::{CaseId, NodeName};
use crate::hex;

/// Hexadecimal digits of a link's own secret: 128 bits.
const CODE_LEN: usize = 32;
/// Characters of a serial number that a technician types.
const SERIAL_TYPED: usize = 4;

/// A remark that begins so is a step of the sheet that is done.
pub const DONE: &str = "Done: ";

/// Where a machine stands, and what its label says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Machine {
    /// `hall B, rack 14, unit 22`.
    #[serde(default)]
    #[schemars(length(max = 200))]
    pub place: String,
    /// As it stands on the machine. The technician types its end, so that no other machine is opened.
    #[serde(default)]
    #[schemars(length(max = 100))]
    pub serial: Option<String>,
}

/// Everything that sheets need beside the case.
#[derive(Clone, Default)]
pub struct Jobs {
    secret: [u8; 32],
    /// What the addresses of the cluster's pages begin with; `None`: nobody said how people reach them.
    pub pages: Option<String>,
    /// Whom a technician calls.
    pub phone: Option<String>,
    pub machines: BTreeMap<NodeName, Machine>,
    /// Where photos are kept; `None`: none are taken.
    pub photos: Option<PathBuf>,
}

impl Jobs {
    /// `secret`: known to every instance that serves the cluster, and to nobody else.
    pub fn new(secret: &str, pages: Option<String>) -> Self {
        let secret = Sha256::digest(format!("pitlane job sheets\n{secret}")).into();
        Self { secret, pages, ..Self::default() }
    }

    /// What opens the sheet of one case, and nothing else.
    pub fn code(&self, case: CaseId) -> String {
        let hash = Sha256::new().chain_update(self.secret).chain_update(case.0.to_be_bytes()).finalize();
        let digits = hex::encode(&hash[..CODE_LEN / 2]);
        format!("{case}-{digits}")
    }

    /// `None`: it opens nothing.
    pub fn case(&self, code: &str) -> Option<CaseId> {
        let case = CaseId(code.split_once('-')?.0.parse().ok()?);
        // Hashes are compared, so that the time it takes says nothing of the code.
        (Sha256::digest(code) == Sha256::digest(self.code(case))).then_some(case)
    }

    /// The whole address, where people can reach it.
    pub fn link(&self, case: CaseId) -> Option<String> {
        Some(format!("{}/job/{}", self.pages.as_ref()?, self.code(case)))
    }
}

impl Machine {
    /// What stays hidden on the sheet, so that it has to be read on the machine.
    pub fn serial_parts(&self) -> Option<(&str, &str)> {
        let serial = self.serial.as_deref()?.trim();
        let (at, _) = serial.char_indices().rev().nth(SERIAL_TYPED - 1)?;
        Some(serial.split_at(at))
    }

    /// `None`: nobody said which serial it has.
    pub fn is_it(&self, typed: &str) -> Option<bool> {
        let plain = |text: &str| -> String {
            text.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()).collect()
        };
        let (_, end) = self.serial_parts()?;
        Some(plain(typed).ends_with(&plain(end)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_opens_its_own_case_alone() {
        let (ours, theirs) = (Jobs::new("a", None), Jobs::new("b", None));
        let code = ours.code(CaseId(7));
        assert_eq!((ours.case(&code), theirs.case(&code)), (Some(CaseId(7)), None));
        let other = code.replacen("7-", "8-", 1);
        for wrong in [other.as_str(), "7-", "7", "", "-", &code[..code.len() - 1], "x-1"] {
            assert_eq!(ours.case(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_end_of_the_serial_says_which_machine_it_is() {
        let machine = Machine { serial: Some("5N81-4D0W".into()), ..Machine::default() };
        assert_eq!(machine.serial_parts(), Some(("5N81-", "4D0W")));
        assert_eq!(
            (machine.is_it("4d0w "), machine.is_it("5n814d0w"), machine.is_it("4D0X")),
            (Some(true), Some(true), Some(false))
        );
        assert_eq!(machine.is_it(""), Some(false));
        assert_eq!(Machine { serial: Some("ab".into()), ..Machine::default() }.is_it("ab"), None);
    }
}
