//! Checks that the API token may see and do what the drain needs. Missing privileges silently shorten lists, which can
//! make a node look empty.

use pitlane_model::api::rights;
use pitlane_model::ids::GuestId;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{AccessWait, HaWait, ReadingSource, Wait};

use super::context::{CheckContext, CheckResult};
use crate::view::Reading;

/// The required privileges and their paths, as Proxmox names them. Guest privileges are checked at `/vms`, where the
/// role is granted.
pub const REQUIRED_PRIVILEGES: [(&str, &str); 4] =
    [("Sys.Audit", "/"), ("Sys.Audit", "/nodes"), ("VM.Audit", "/vms"), ("VM.Migrate", "/vms")];

pub(super) fn check_privileges(context: &CheckContext) -> VerdictCheck {
    context.finish_check(CheckName::Privileges, &context.view.seen.pve.privileges, evaluate_privileges(context))
}

fn evaluate_privileges(context: &CheckContext) -> Result<CheckResult, Wait> {
    let privileges = context.view.fresh_value_or_wait(ReadingSource::Privileges, &context.view.seen.pve.privileges)?;
    let mut needed = REQUIRED_PRIVILEGES.to_vec();
    if context.plan_result().is_known_and("the verdict refuses without a plan", |p| !p.plan.stops.is_empty()) {
        needed.push(("VM.PowerMgmt", "/vms"));
    }

    let mut result = CheckResult::new(format!("{} of the token's privileges checked", needed.len()));
    for (privilege, path) in needed {
        if !privileges.has_privilege(privilege, path) {
            result.add_blocker(AccessWait::MissingPrivilege { privilege: privilege.to_owned(), path: path.to_owned() });
        }
        // Permissions on a deeper path replace the inherited ones, which can silently hide a guest.
        let below = if path == "/" { continue } else { format!("{path}/") };
        let deeper = privileges.granted.iter().filter(|(place, _)| place.starts_with(&below));
        for (place, _) in deeper.filter(|(_, granted)| !granted.contains(privilege)) {
            result.add_blocker(AccessWait::MissingPrivilege { privilege: privilege.to_owned(), path: place.clone() });
        }
    }

    for (privilege, path, _) in rights::missing_optional_privileges_with_path_and_effect(privileges) {
        result.add_warning(AccessWait::MissingPrivilege { privilege: privilege.to_owned(), path: path.to_owned() });
    }

    // If unknown, other checks report it, and the missing privilege is the useful reason.
    if let Ok(Some(guests)) = ha_guests_missing_from_guest_list(context) {
        result.add_blocker(HaWait::HiddenGuests { guests });
    }

    Ok(result)
}

/// The guests that HA manages but that the guest list omits. The two lists need different privileges.
fn ha_guests_missing_from_guest_list(context: &CheckContext) -> Result<Option<Vec<GuestId>>, Wait> {
    let listed = &context.view.cluster()?.guests;
    let managed = context.view.ha_status()?.services.keys();
    let hidden: Vec<GuestId> = managed.filter(|id| !listed.contains_key(id)).copied().collect();
    Ok((!hidden.is_empty()).then_some(hidden))
}
