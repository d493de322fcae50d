//! Finds out what each cluster of a fleet must know of the others before its own file can be checked.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use pitlane_model::ids::ClusterName;
use pitlane_model::rules::rounds::FleetPeer;

use crate::load::read_config_document;
use crate::mistakes::{Mistakes, SourcePosition};
use crate::section::SectionChecker;

pub(super) fn read_fleet_peers(files: &[(ClusterName, PathBuf)]) -> BTreeMap<ClusterName, FleetPeer> {
    // An unreadable file is reported when it is loaded, and must cause no further mistakes in the others.
    let unreadable = || FleetPeer { has_work_key: true, ..FleetPeer::default() };
    files.iter().map(|(name, path)| (name.clone(), read_peer(path).unwrap_or_else(unreadable))).collect()
}

fn read_peer(path: &Path) -> Option<FleetPeer> {
    let mut ignored = Mistakes::for_file("");
    let document = read_config_document(path, SourcePosition::START, &mut ignored)?;
    let file = SectionChecker::for_document(&document, &mut ignored);
    let awaited =
        file.get_list("updates.schedules").iter().filter_map(|schedule| schedule["after"]["cluster"].as_str());
    Some(FleetPeer {
        has_work_key: file.is_key_in_file("hand.work_key"),
        waits_for: awaited.map(ClusterName::from).collect(),
    })
}
