//! Lets the service start although single entries have mistakes, because it may owe changes to the cluster. Such an
//! entry is left out, and the operators are told. `config check` and a reload refuse it like any other mistake.

use crate::mistakes::{Mistake, Mistakes};
use crate::yaml_tree::{YamlNode, YamlValue};

/// The keys whose children can be left out. A list keeps at least one.
const KEYS_WITH_ENTRIES: [&str; 4] = ["bmc.nodes", "notify.channels", "proxmox.endpoints", "hand.members"];

/// The mistakes for which entries are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnusedEntries {
    in_keys: Vec<Mistake>,
    /// The messages that no cluster's configuration has taken yet.
    unreported: Vec<String>,
}

impl UnusedEntries {
    pub(crate) fn from_mistakes(found: &Mistakes) -> Self {
        Self { in_keys: found.as_slice().to_vec(), unreported: Vec::new() }
    }

    pub(crate) fn is_left_out(&self, file: &str, entry: &str) -> bool {
        self.mistakes_in(file, entry).next().is_some()
    }

    fn mistakes_in(&self, file: &str, entry: &str) -> impl Iterator<Item = &Mistake> {
        self.in_keys.iter().filter(move |mistake| mistake.file == file && mistake.is_at_or_below_key(entry))
    }

    pub(crate) fn remove_from_document(&mut self, file: &str, root: &mut YamlNode) {
        for key in KEYS_WITH_ENTRIES {
            let Some(parent) = key.split('.').try_fold(&mut *root, find_child) else { continue };
            let names: Vec<String> = match &parent.kind {
                YamlValue::Map(entries) => entries.iter().map(|entry| entry.key.clone()).collect(),
                YamlValue::List(items) => (0..items.len()).map(|index| index.to_string()).collect(),
                YamlValue::Scalar { .. } => continue,
            };
            let paths: Vec<String> = names.iter().map(|name| format!("{key}.{name}")).collect();
            let mut is_kept = paths.iter().map(|path| !self.is_left_out(file, path));
            match &mut parent.kind {
                YamlValue::Map(entries) => entries.retain(|_| is_kept.next() == Some(true)),
                YamlValue::List(items) if is_kept.clone().any(|is_kept| is_kept) => {
                    items.retain(|_| is_kept.next() == Some(true));
                }
                _ => continue,
            }
            for path in &paths {
                let first = self.mistakes_in(file, path).next().cloned();
                first.iter().for_each(|mistake| self.report(&format!("{path} is not used"), mistake));
            }
        }
    }

    pub(crate) fn report(&mut self, consequence: &str, mistake: &Mistake) {
        self.unreported.push(format!("{consequence}: {mistake}"));
    }

    pub(crate) fn take_messages(&mut self) -> Vec<String> {
        std::mem::take(&mut self.unreported)
    }
}

fn find_child<'n>(node: &'n mut YamlNode, key: &str) -> Option<&'n mut YamlNode> {
    let YamlValue::Map(entries) = &mut node.kind else { return None };
    entries.iter_mut().find(|entry| entry.key == key).map(|entry| &mut entry.value)
}
