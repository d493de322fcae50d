//! CephFS during a round. Metadata servers of different versions must not work on the same filesystem, so Ceph asks
//! for a single active one, and no standby-replay, while its version changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::observed::{CephView, FilesystemSettings};
use crate::text::sanitize::quote_for_shell;
use crate::text::words::format_list;

/// The filesystems that have, or may have, several metadata servers at work, with their settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MultiMdsFilesystems(pub BTreeMap<String, FilesystemSettings>);

impl MultiMdsFilesystems {
    pub fn from_ceph(ceph: &CephView) -> Self {
        let unknown = FilesystemSettings { max_mds: None, allow_standby_replay: None };
        let served = ceph.mds.iter().filter_map(|mds| mds.serves.as_ref());
        let found = ceph.filesystems.keys().chain(served.clone()).filter_map(|name| {
            let settings = ceph.filesystems.get(name).copied().unwrap_or(unknown);
            // After max_mds was lowered, the other ranks stay active until they have handed over their directories.
            let active = served.clone().filter(|served| *served == name).count();
            let settings = FilesystemSettings { max_mds: settings.max_mds.map(|max| max.max(active)), ..settings };
            let is_single =
                settings.max_mds.is_some_and(|max| max <= 1) && settings.allow_standby_replay == Some(false);
            (!is_single).then(|| (name.clone(), settings))
        });
        Self(found.collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// For each filesystem what it has, with the commands that change that.
    pub fn list_warnings(&self) -> Vec<String> {
        let warnings = self.0.iter().map(|(name, settings)| {
            let changes = setting_changes(name, *settings);
            let has = format!("CephFS {name} has {}", format_list(changes.iter().map(|change| &change.found)));
            let reduce: Vec<&str> = changes.iter().map(|change| change.reduce.as_str()).collect();
            let restore = restore_commands(changes.iter());
            let afterwards = if restore.is_empty() { String::new() } else { format!(". Afterwards: {restore}") };
            format!(
                "{has}, and metadata servers of two Ceph versions can crash each other. Before the update: {}, and \
                 wait until ceph status shows one active{afterwards}",
                reduce.join("; ")
            )
        });
        warnings.collect()
    }

    /// The commands that bring back the settings as they were found; empty if there are none.
    pub fn restore_commands(&self) -> String {
        let changes: Vec<_> = self.0.iter().flat_map(|(name, settings)| setting_changes(name, *settings)).collect();
        restore_commands(changes.iter())
    }
}

struct SettingChange {
    found: String,
    reduce: String,
    /// `None` if the setting's value is unknown.
    restore: Option<String>,
}

fn setting_changes(name: &str, settings: FilesystemSettings) -> Vec<SettingChange> {
    let change = |key: &str, safe: &str, found: Option<(String, String)>| {
        let set = |value: &str| format!("ceph fs set {} {key} {value}", quote_for_shell(name));
        let (found, value) = found.unzip();
        SettingChange {
            found: found.unwrap_or_else(|| format!("an unknown {key}")),
            reduce: set(safe),
            restore: value.as_deref().map(set),
        }
    };
    let replay = (settings.allow_standby_replay != Some(false)).then(|| {
        let found = settings.allow_standby_replay.map(|on| ("standby-replay".to_owned(), on.to_string()));
        change("allow_standby_replay", "false", found)
    });
    let ranks = settings.max_mds.is_none_or(|max| max > 1).then(|| {
        change("max_mds", "1", settings.max_mds.map(|max| (format!("{max} active metadata servers"), max.to_string())))
    });
    replay.into_iter().chain(ranks).collect()
}

fn restore_commands<'a>(changes: impl Iterator<Item = &'a SettingChange>) -> String {
    changes.filter_map(|change| change.restore.as_deref()).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observed::MetadataServer;

    fn find_statement(active: usize, settings: Option<(Option<usize>, Option<bool>)>) -> Option<String> {
        let mds = (0..active).map(|rank| MetadataServer {
            name: format!("pve{rank}"),
            serves: Some("fs".into()),
            ..MetadataServer::default()
        });
        let settings = settings.map(|(max_mds, allow_standby_replay)| {
            ("fs".to_owned(), FilesystemSettings { max_mds, allow_standby_replay })
        });
        let ceph = CephView { mds: mds.collect(), filesystems: settings.into_iter().collect(), ..CephView::default() };
        let found = MultiMdsFilesystems::from_ceph(&ceph);
        Some(found.list_warnings().first()?.split(", and metadata servers").next()?.to_owned())
    }

    #[test]
    fn only_a_filesystem_that_is_known_to_have_one_server_passes() {
        for (active, settings, expected) in [
            (1, Some((Some(1), Some(false))), None),
            (1, Some((Some(3), Some(false))), Some("3 active metadata servers")),
            (2, Some((Some(1), Some(false))), Some("2 active metadata servers")),
            (1, Some((Some(1), Some(true))), Some("standby-replay")),
            (1, Some((None, Some(false))), Some("an unknown max_mds")),
            (1, None, Some("an unknown allow_standby_replay and an unknown max_mds")),
        ] {
            assert_eq!(find_statement(active, settings), expected.map(|has| format!("CephFS fs has {has}")));
        }
    }
}
