//! The changes that pitlane has to undo, with the shell commands that do so without it.

use serde::{Deserialize, Serialize};

use crate::case::Case;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::observed::GuestKind;
use crate::owed::{Owed, undo_commands};
use crate::recovery::{CopyMaker, TestCopy};
use crate::text::sanitize::{quote_for_shell, sanitize_name};

/// What one case or one restore test owes, and the shell commands that undo it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OwedView {
    /// 0 for a restore test, which belongs to no case.
    pub case: CaseId,
    pub node: NodeName,
    pub owed: Owed,
    pub shell: Vec<String>,
    /// The ID of the copy that a restore test has to remove.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test_copy: Option<GuestId>,
}

impl OwedView {
    pub fn list_for(cases: &[Case], copies: &[TestCopy]) -> Vec<Self> {
        cases.iter().filter_map(Self::from_case).chain(copies.iter().map(Self::from_test_copy)).collect()
    }

    /// Returns `None` if the case owes nothing.
    pub fn from_case(case: &Case) -> Option<Self> {
        (!case.owed.is_settled()).then(|| Self {
            case: case.id,
            node: case.node.clone(),
            owed: case.owed.clone(),
            shell: undo_commands::commands_to_undo(&case.node, &case.owed),
            test_copy: None,
        })
    }

    fn from_test_copy(copy: &TestCopy) -> Self {
        let (id, job) = (copy.id, &copy.job);
        let kind = if job.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
        let (node, tool) = (quote_for_shell(job.node.as_str()), job.kind.cli_command());
        let guest = format!("/nodes/{node}/{kind}/{id}");
        let of_guest = format!("guest {} ({})", job.guest, sanitize_name(&copy.name));
        // The commands destroy a guest, and this list may be older than the guest that has the ID. So they are comments.
        let mut shell = vec![match copy.maker {
            CopyMaker::Script => {
                format!("# {id} is a test copy of {of_guest}. pitlane-restore removes it when the test ends.")
            }
            CopyMaker::Unconfirmed | CopyMaker::Stranger => {
                format!("# {id} is reserved for a test copy of {of_guest}. No copy has been seen under this ID.")
            }
        }];
        if copy.maker != CopyMaker::Stranger {
            shell.extend([
                format!("# If it stays, check that it is the copy: pvesh get {guest}/config"),
                format!(
                    "# Then remove it, as root on {node}: {tool} unlock {id}; {tool} stop {id}; {tool} destroy {id}"
                ),
            ]);
        }
        Self { case: CaseId(0), node: job.node.clone(), owed: Owed::default(), shell, test_copy: Some(id) }
    }
}
