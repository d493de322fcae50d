//! The findings about the script `pitlane-restore` on the nodes.

use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::seen::PortError;

pub(super) fn add_restore_script_findings(
    answers: &[(NodeName, Result<(), PortError>)],
    findings: &mut DoctorFindings,
) {
    for (node, answer) in answers {
        match answer {
            Ok(()) => findings.works.push(message!("pitlane-restore answers on {node}")),
            Err(why) => findings.missing.push(message!(
                "pitlane-restore on {node}: {why} (docs/reference/permissions.md#the-keys-for-updates-and-restores)"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_that_is_not_set_up_is_missing() {
        let why = PortError::NotConfigured("run pitlane init again".to_owned());
        let mut findings = DoctorFindings::default();

        add_restore_script_findings(&[("pve1".into(), Ok(())), ("pve2".into(), Err(why))], &mut findings);

        assert_eq!((findings.works.len(), findings.missing.len()), (1, 1));
        assert!(findings.missing[0].contains("pitlane-restore on pve2"), "{:?}", findings.missing);
    }
}
