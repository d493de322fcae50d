//! Keeps a drive's fault from counting against a storage controller. A drive is swapped while the node runs, whereas a
//! faulty controller has the node drained.

use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::observed::PartKey;
use serde_json::{Value, json};

use super::parts::{is_part_absent, text_property};
use super::readings::{adopt_worse_status, is_fault, set_property, status_health, worse_health};

/// What iLO calls the controller inside an NVMe drive.
const HPE_DRIVE_CONTROLLER: &str = "NVMe Storage Controller";

/// Returns the controllers of one storage subsystem that are parts of their own. An NVMe drive's built-in controller
/// has the drive's serial number, and its fault becomes the drive's.
pub(super) fn merge_built_in_controllers(controllers: Vec<Value>, drives: &mut [(PartKey, Value)]) -> Vec<Value> {
    let has_no_drive = drives.iter().all(|(_, drive)| is_part_absent(drive));
    let mut separate = Vec::new();
    for controller in controllers {
        // A dead drive may report no serial number.
        if controller["Name"] == HPE_DRIVE_CONTROLLER
            && !has_no_drive
            && let [(_, drive)] = &mut *drives
        {
            adopt_worse_status(drive, &controller);
            continue;
        }
        let serial = text_property(&controller, "SerialNumber");
        let mut owners =
            drives.iter_mut().filter(|(_, drive)| serial.is_some() && text_property(drive, "SerialNumber") == serial);
        match (owners.next(), owners.next()) {
            (Some((_, drive)), None) => adopt_worse_status(drive, &controller),
            // Its drive is unreadable or has left, so there is no serial number to compare.
            _ if has_no_drive && controller["Name"] == HPE_DRIVE_CONTROLLER => {}
            _ => separate.push(controller.clone()),
        }
    }
    separate
}

/// In HPE's own tree a controller's `Status` sums up its drives too. This leaves only its board and its cache.
pub(super) fn keep_own_health(controller: &mut Value, drives: &[(PartKey, Value)]) {
    let summed_up = status_health(controller);
    let worst_drive = drives.iter().map(|(_, drive)| status_health(drive)).fold(PartHealth::Unknown, worse_health);
    let has_board_health = status_health(&controller["ControllerBoard"]) != PartHealth::Unknown;
    let is_explained = is_fault(summed_up) && worse_health(worst_drive, summed_up) == worst_drive;
    // Old firmware does not rate the board. Its health is then unknown while a drive explains the sum.
    if has_board_health || is_explained {
        let board = controller["ControllerBoard"]["Status"].clone();
        let cache = json!({"Status": controller["CacheModuleStatus"]});
        set_property(controller, "Status", board);
        set_property(controller, "CacheSummary", cache);
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::PartKind;

    use super::*;

    #[test]
    fn the_controller_of_a_drive_without_a_serial_number_is_no_part() {
        let controller = json!({"Name": HPE_DRIVE_CONTROLLER, "Status": {"Health": "Critical"}});
        let mut drives = [(PartKey::new(PartKind::Disk, "SSD"), json!({"Status": {"Health": "OK"}}))];
        assert!(merge_built_in_controllers(vec![controller], &mut drives).is_empty());
        assert_eq!(status_health(&drives[0].1), PartHealth::Critical);
    }
}
