//! The findings about the script `pitlane-restore` on the nodes.

use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::ids::NodeName;
use pitlane_model::seen::PortError;

pub(super) fn add_restore_script_findings(
    answers: &[(NodeName, Result<(), PortError>)],
    findings: &mut DoctorFindings,
) {
    for (node, answer) in answers {
        match answer {
            Ok(()) => findings.works.push(format!("pitlane-restore answers on {node}")),
            Err(why) => findings
                .missing
                .push(format!("pitlane-restore on {node}: {why} (docs/reference/restore-access.md#set-up-the-key)")),
        }
    }
}
