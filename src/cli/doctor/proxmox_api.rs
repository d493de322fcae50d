//! The findings about the API token's expiry, HA maintenance through the API, and the API's unknown fields.

use std::collections::BTreeMap;

use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::maintenance_api::{MaintenanceCallObstacle, MaintenanceCallSupport};
use pitlane_model::observed::token_expiry::TokenExpiryStage;
use pitlane_model::seen::PortError;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;

use crate::backend::ProxmoxApiChecks;

const SEE_PRIVILEGE: &str = "docs/reference/permissions.md#ha-maintenance-through-the-api";

pub(super) fn add_proxmox_api_findings(checks: &ProxmoxApiChecks, has_helper: bool, findings: &mut DoctorFindings) {
    let now = Time::now();
    match &checks.token_expiry {
        Ok(None) => {}
        Ok(Some(expiry)) if expiry.stage_at(now) == Some(TokenExpiryStage::Days) => {
            findings.missing.push(Message::from_stored(&expiry.describe(now)));
        }
        Ok(Some(expiry)) => findings.expiring.push(Message::from_stored(&expiry.describe(now))),
        Err(why) => findings.could_be_added.push(message!(
            "proxmox: pitlane cannot warn before the token expires, for which it needs Sys.Audit on /access/groups: {why}"
        )),
    }
    add_maintenance_call_findings(&checks.maintenance_calls, has_helper, findings);
    if !checks.unknown_fields.is_empty() {
        findings
            .could_be_added
            .push(message!("a newer pitlane, because this one does not know {}", format_list(&checks.unknown_fields)));
    }
}

fn add_maintenance_call_findings(
    answers: &BTreeMap<NodeName, Result<MaintenanceCallSupport, PortError>>,
    has_helper: bool,
    findings: &mut DoctorFindings,
) {
    let nodes_answering = |support: MaintenanceCallSupport| -> Vec<&NodeName> {
        answers.iter().filter(|(_, answer)| **answer == Ok(support)).map(|(node, _)| node).collect()
    };
    let offering = nodes_answering(MaintenanceCallSupport::Offered);
    if !offering.is_empty() {
        findings.works.push(message!(
            "HA maintenance is switched through the API on {}; for this the token has Sys.Modify on /, with which a thief \
             could also destroy Ceph pools and change backup jobs: {SEE_PRIVILEGE}",
            format_list(offering)
        ));
    }
    if !nodes_answering(MaintenanceCallSupport::Unavailable(MaintenanceCallObstacle::NotPermitted)).is_empty() {
        findings.missing.push(message!(
            "the token of Proxmox lacks Sys.Modify on /, which proxmox.maintenance_api needs; grant it with `[pitlane init \
             root@NODE --maintenance-api]`, or remove that key: {SEE_PRIVILEGE}"
        ));
    }
    let (list, consequence) = if has_helper {
        (&mut findings.could_be_added, "the helper is used instead")
    } else {
        (&mut findings.missing, "without the helper, no drain is possible there while HA manages guests")
    };
    let too_old = nodes_answering(MaintenanceCallSupport::Unavailable(MaintenanceCallObstacle::TooOld));
    if !too_old.is_empty() {
        let nodes = format_list(too_old);
        list.push(message!("HA maintenance through the API needs Proxmox VE 9.3 on {nodes}; {consequence}"));
    }
    for (node, answer) in answers {
        let Err(why) = answer else { continue };
        list.push(message!("{node} cannot be asked about HA maintenance through the API ({why}); {consequence}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn findings_for(unknown_fields: &[&str]) -> DoctorFindings {
        let checks = ProxmoxApiChecks {
            token_expiry: Ok(None),
            maintenance_calls: BTreeMap::new(),
            unknown_fields: unknown_fields.iter().map(|field| (*field).to_owned()).collect(),
        };
        let mut findings = DoctorFindings::default();
        add_proxmox_api_findings(&checks, true, &mut findings);
        findings
    }

    #[test]
    fn unknown_fields_share_one_line_that_is_no_error() {
        assert!(findings_for(&[]).could_be_added.is_empty());

        let findings = findings_for(&["the field priority of HA resources", "the type geneve of SDN zones"]);
        let lines: Vec<String> = findings.could_be_added.iter().map(Message::to_string).collect();
        let expected = "a newer pitlane, because this one does not know the field priority of HA resources and the type \
                        geneve of SDN zones";
        assert_eq!(lines, [expected]);
        assert!(findings.missing.is_empty());
    }
}
