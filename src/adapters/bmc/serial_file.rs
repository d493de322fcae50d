//! Keeps a BMC's serial numbers over a restart, because it may be silent when another server must be switched off.

use std::collections::BTreeSet;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use pitlane_model::ids::NodeName;
use serde::{Deserialize, Serialize};

use super::BmcConfig;

pub(super) struct SerialFile {
    directory: PathBuf,
    path: PathBuf,
    address: String,
}

#[derive(Serialize, Deserialize)]
struct SavedSerials {
    address: String,
    own: BTreeSet<String>,
}

impl SerialFile {
    pub(super) fn new(directory: &Path, node: &NodeName, config: &BmcConfig) -> Self {
        let address = match config {
            BmcConfig::Redfish(redfish) => format!("{}#{}", redfish.url, redfish.system.as_deref().unwrap_or_default()),
            BmcConfig::Ipmi(ipmi) => ipmi.address.clone(),
        };
        Self { directory: directory.to_owned(), path: directory.join(format!("{node}.serials.json")), address }
    }

    /// A file that is missing, damaged or about another address counts as no answer.
    pub(super) fn load_serials(&self) -> Option<BTreeSet<String>> {
        let saved: SavedSerials = serde_json::from_slice(&std::fs::read(&self.path).ok()?).ok()?;
        (saved.address == self.address).then_some(saved.own)
    }

    /// After a failure, the BMC's next answer is the retry.
    pub(super) fn save_serials(&self, own: &BTreeSet<String>) {
        if self.load_serials().as_ref() == Some(own) {
            return;
        }
        let saved = SavedSerials { address: self.address.clone(), own: own.clone() };
        let text = serde_json::to_string(&saved).expect("text is always serializable");
        let created = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.directory);
        if let Err(why) = created.and_then(|()| pitlane_files::write_atomically(&self.path, &text, 0o600, None)) {
            tracing::warn!("the serial numbers of a BMC cannot be saved in {}: {why}", self.path.display());
        }
    }
}
