//! Advice that depends on how pitlane was installed: the package includes a systemd unit; otherwise `init` offers one.

use std::path::Path;

/// The unit of a host without the package.
pub(crate) const LOCAL_UNIT_PATH: &str = "/etc/systemd/system/pitlane.service";
const UNIT_PATHS: [&str; 3] =
    [LOCAL_UNIT_PATH, "/lib/systemd/system/pitlane.service", "/usr/lib/systemd/system/pitlane.service"];
/// The list of files that dpkg keeps for the installed package.
const DPKG_FILE_LIST: &str = "/var/lib/dpkg/info/pitlane.list";

/// A link counts even if its target is missing, because somebody has put it there.
pub(crate) fn has_unit() -> bool {
    UNIT_PATHS.iter().any(|place| Path::new(place).symlink_metadata().is_ok())
}

/// How to start the service on this machine.
pub(crate) fn instructions_for_starting_service() -> &'static str {
    if has_unit() {
        "systemctl enable --now pitlane"
    } else {
        "create the unit (docs/start/install.md#create-the-user-and-the-unit), then systemctl enable --now pitlane"
    }
}

/// How to remove pitlane and all its files from this machine.
pub(crate) fn instructions_for_uninstalling() -> &'static str {
    if Path::new(DPKG_FILE_LIST).exists() {
        "apt purge pitlane"
    } else {
        "see docs/start/install.md#uninstall-without-the-package"
    }
}
