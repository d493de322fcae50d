//! `init` sets up Ceph through the helper, which needs no key. It renews a key only for a site that uses one.

use pitlane_config::{ConfigFile, Mistakes, parse_document};

use crate::GlobalArgs;

/// Whether `ceph.client` names the keyring that `init` writes. The file itself may be gone, as after `init --undo`.
pub(super) fn is_ceph_key_configured(global: &GlobalArgs) -> bool {
    let Ok(text) = pitlane_files::read_text(&global.config) else { return false };

    parse_document::<ConfigFile>(&text, &mut Mistakes::default()).is_some_and(|document| {
        let keyring = document.json["ceph"]["client"]["keyring"].as_str();
        keyring.is_some_and(|path| path.ends_with("secrets/ceph.client.pitlane.keyring"))
    })
}
