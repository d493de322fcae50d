//! The technician's job sheet: the link that opens it, and the machine details that it shows.

use std::path::PathBuf;

use sha2::{Digest, Sha256};

use crate::case::{Case, SheetLink};
use crate::ids::CaseId;
use crate::machines::MachineDirectory;

/// The length of a link's secret part in hexadecimal digits (128 bits).
const CODE_LEN: usize = 32;

/// Everything that job sheets need in addition to the case.
#[derive(Clone, Default)]
pub struct JobSheetSettings {
    secret: [u8; 32],
    /// The base URL of the cluster's web pages, if one is configured.
    pub base_url: Option<String>,
    /// The phone number that a technician calls for help.
    pub phone: Option<String>,
    pub machines: MachineDirectory,
    /// The directory for photos; `None` disables photos.
    pub photos: Option<PathBuf>,
    /// Whether a technician may confirm on the sheet that a failed node is off. Otherwise only an operator can.
    pub may_confirm_power_off: bool,
}

impl JobSheetSettings {
    /// `secret` must be shared by all instances that serve the cluster, and by nobody else.
    pub fn new(secret: &str, base_url: Option<String>) -> Self {
        let secret = Sha256::digest(format!("pitlane job sheets\n{secret}")).into();
        Self { secret, base_url, ..Self::default() }
    }

    /// The access code that opens the job sheet of this case and nothing else.
    pub fn current_access_code(&self, case: &Case) -> String {
        self.derive_code(case.id, case.conversation.link)
    }

    /// The access code of a case that has no [`SheetLink`], because an earlier version wrote its work order.
    pub fn access_code(&self, case: CaseId) -> String {
        self.derive_code(case, None)
    }

    fn derive_code(&self, case: CaseId, link: Option<SheetLink>) -> String {
        let mut hash = Sha256::new().chain_update(self.secret).chain_update(case.0.to_be_bytes());
        if let Some(SheetLink { renewals, since }) = link {
            hash = hash.chain_update(renewals.to_be_bytes()).chain_update(since.as_millisecond().to_be_bytes());
        }
        format!("{case}-{}", hex::encode(&hash.finalize()[..CODE_LEN / 2]))
    }

    /// The case that `code` names; `None` if the text does not have the form of a code. This does not check the code.
    pub fn case_named_by_code(code: &str) -> Option<CaseId> {
        let (case, digits) = code.split_once('-')?;
        let is_whole = digits.len() == CODE_LEN && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        case.parse().ok().filter(|_| is_whole).map(CaseId)
    }

    /// Whether `code` is the one that currently opens the case's job sheet.
    pub fn is_code_valid(&self, code: &str, case: &Case) -> bool {
        // Compare hashes, so that the timing reveals nothing about the code.
        Sha256::digest(code) == Sha256::digest(self.current_access_code(case))
    }

    /// The full URL of the job sheet, if a base URL is configured.
    pub fn sheet_url(&self, case: &Case) -> Option<String> {
        Some(format!("{}/job/{}", self.base_url.as_ref()?, self.current_access_code(case)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machines::MachineDetails;

    #[test]
    fn a_code_depends_on_the_secret_the_case_and_its_link() {
        let ours = JobSheetSettings::new("a", None);
        let theirs = JobSheetSettings::new("b", None);
        let released = ours.access_code(CaseId(7));
        assert_eq!(released, "7-ab29d1a9d57bfe3ecee44d03411f780d", "links in open work orders must keep working");
        let link = |renewals, since: &str| Some(SheetLink { renewals, since: since.parse().expect("a time") });
        let codes = std::collections::BTreeSet::from([
            released,
            theirs.access_code(CaseId(7)),
            ours.access_code(CaseId(8)).replacen("8-", "7-", 1),
            ours.derive_code(CaseId(7), link(0, "2026-01-01T12:00:00Z")),
            ours.derive_code(CaseId(7), link(1, "2026-01-01T12:00:00Z")),
            ours.derive_code(CaseId(7), link(0, "2026-01-01T12:00:01Z")),
        ]);
        assert_eq!(codes.len(), 6);
    }

    #[test]
    fn only_a_whole_code_names_a_case() {
        let code = JobSheetSettings::new("a", None).access_code(CaseId(7));
        assert_eq!(JobSheetSettings::case_named_by_code(&code), Some(CaseId(7)));
        let with_full_stop = format!("{code}.");
        for wrong in [with_full_stop.as_str(), "7-", "7", "", "-", &code[..code.len() - 1], "x-1"] {
            assert_eq!(JobSheetSettings::case_named_by_code(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_end_of_the_serial_says_which_machine_it_is() {
        let machine = MachineDetails { serial: Some("5N81-4D0W".into()), ..MachineDetails::default() };
        assert_eq!(machine.split_serial_into_shown_and_hidden(), Some(("5N81-", "4D0W")));
        assert_eq!(
            (machine.matches_serial("4d0w "), machine.matches_serial("5n814d0w"), machine.matches_serial("4D0X")),
            (Some(true), Some(true), Some(false))
        );
        assert_eq!(machine.matches_serial(""), Some(false));
        assert_eq!(
            MachineDetails { serial: Some("ab".into()), ..MachineDetails::default() }.matches_serial("ab"),
            None
        );
    }
}
