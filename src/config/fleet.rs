//! A fleet: one file for what the process needs, and a directory with a file for each cluster.
//!
//! A cluster's file is the file that a pitlane of its own would have, without what the fleet's file says for all. So a cluster
//! joins a fleet by moving its file, and its state, there.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use pitlane_model::alert::site::Site;
use pitlane_model::ids::ClusterName;
use pitlane_model::shared::{Counted, SharedBudget, SharedRules};

use super::file::{BudgetOfClusters, ConfigFile};
use super::files;
use super::formats::cluster_name;
use super::load::{Config, check_alone, config, open};
use super::mistakes::{Mistakes, Place};
use super::reader::Document;
use super::section::Section;
use super::store::Backup;

/// Keys that count for the whole process, so only the fleet's file has them.
const OF_THE_FLEET: [&str; 7] =
    ["state", "log", "http", "store", "clusters", "cluster_labels", "shared_budgets"];
/// May stand in both files: the fleet's stops all.
const OF_BOTH: &str = "kill_file";

/// What one process serves.
#[derive(Clone, Debug)]
pub enum Service {
    One(Box<Config>),
    Fleet {
        /// The listener, the log, the state: what the clusters share. Of a cluster it says nothing.
        front: Box<Config>,
        /// By name.
        clusters: Vec<Config>,
    },
}

impl Service {
    /// What the process needs.
    pub fn front(&self) -> &Config {
        match self {
            Self::One(config) | Self::Fleet { front: config, .. } => config,
        }
    }

    pub fn clusters(&self) -> &[Config] {
        match self {
            Self::One(config) => std::slice::from_ref(config),
            Self::Fleet { clusters, .. } => clusters,
        }
    }

    /// The cluster of that name; without one, the only one there is.
    ///
    /// # Errors
    /// Which name to write.
    pub fn cluster(&self, name: Option<&str>) -> Result<&Config, String> {
        let named = self.clusters().iter().find(|config| name.is_some() && config.cluster.as_deref() == name);
        match (self, name) {
            (Self::One(config), None) => Ok(config),
            (Self::One(_), Some(name)) => named.ok_or_else(|| only_one(name)),
            (Self::Fleet { .. }, Some(name)) => {
                named.ok_or_else(|| format!("there is no cluster {name}; there are {}", self.names()))
            }
            (Self::Fleet { .. }, None) => {
                Err(format!("which cluster? Write --cluster NAME; there are {}", self.names()))
            }
        }
    }

    fn names(&self) -> String {
        let names = self.clusters().iter().filter_map(|config| config.cluster.as_deref());
        pitlane_model::words::list(names)
    }
}

pub fn only_one(name: &str) -> String {
    format!("there is one cluster, and its name is not {name}; leave --cluster out")
}

/// Where a cluster's state lives below the fleet's.
pub fn state_of(fleet: &Path, cluster: &str) -> PathBuf {
    fleet.join("clusters").join(cluster)
}

/// Reads the configuration of a process: of one cluster, or of a fleet.
///
/// # Errors
/// All mistakes of all files together.
pub fn serve(path: &Path) -> Result<Service, Mistakes> {
    let mut mistakes = Mistakes::of(path.display().to_string());
    let service = open(path, Place::START, &mut mistakes).and_then(|document| {
        if document.json.get("clusters").is_some() {
            return fleet(document, &mut mistakes);
        }
        check_alone(&document, &mut mistakes);
        config(document, &mut mistakes).map(|config| Service::One(Box::new(config)))
    });
    mistakes.or(service)
}

fn fleet(document: Document, mistakes: &mut Mistakes) -> Option<Service> {
    let file = &mut Section::of(&document, mistakes);
    for key in file.keys("") {
        if key != OF_BOTH && !OF_THE_FLEET.contains(&key) {
            file.wrong(key, "it belongs in each cluster's own file, since this file names clusters");
        }
    }
    let dir = Path::new(file.text("clusters")?);
    let paths = files::list(dir)
        .map_err(|why| file.wrong("clusters", format!("cannot read {}: {why}", dir.display())))
        .ok()?;
    for (path, text) in files::misnamed(&paths) {
        // `paris.yml` was meant for a cluster; `paris.yaml.txt` may be a copy that was put aside.
        match path.extension().is_some_and(|ending| ending == "yml") {
            true => file.wrong("clusters", text),
            false => file.note("clusters", text),
        }
    }
    let files = by_name(paths);
    if files.is_empty() {
        file.wrong("clusters", format!("no NAME.yaml is in {}", dir.display()));
        return None;
    }
    let names: BTreeSet<&ClusterName> = files.iter().map(|(name, _)| name).collect();
    check_budgets(file, &names);
    // Also where something else in the file is wrong.
    let budgets: Vec<BudgetOfClusters> = file.get("shared_budgets").unwrap_or_default();
    let (path, place) = (PathBuf::from(mistakes.file()), document.root.at("clusters").place);
    let front = config(document, mistakes);
    if let Some(front) = &front {
        check_tokens(front, &names, &path, mistakes);
    }
    let mut clusters: Vec<(&ClusterName, &Path, Config)> = Vec::new();
    for (name, file) in &files {
        let config = mistakes.within(&path, |mistakes| member(name, file, place, mistakes));
        clusters.extend(config.map(|config| (name, file.as_path(), config)));
    }
    check_endpoints(&clusters, mistakes);
    check_public(&clusters, mistakes);
    let front = front?;
    let clusters = clusters.into_iter().map(|(name, _, mut config)| {
        config.rules.shared = shared(name, &budgets);
        joined(config, name, &front)
    });
    Some(Service::Fleet { clusters: clusters.collect(), front: Box::new(front) })
}

/// The clusters' files, each with its cluster's name.
pub(super) fn by_name(mut paths: Vec<PathBuf>) -> Vec<(ClusterName, PathBuf)> {
    paths.retain(|path| files::is_yaml(path));
    let name = |path: &PathBuf| Some(ClusterName(path.file_stem()?.to_str()?.to_owned()));
    let mut named: Vec<_> = paths.into_iter().filter_map(|path| Some((name(&path)?, path))).collect();
    named.sort();
    named
}

/// One cluster's file.
fn member(name: &ClusterName, path: &Path, named: Place, mistakes: &mut Mistakes) -> Option<Config> {
    let mut document = open(path, named, mistakes)?;
    let file = &mut Section::of(&document, mistakes);
    if cluster_name(name.as_str()).is_err() {
        let text =
            format!("the file's name {name}.yaml is the cluster's name; write letters, digits, - and _");
        file.wrong("", text);
    }
    if let Some(written) = file.text("name").filter(|written| *written != name.as_str()) {
        file.wrong("name", format!("it is {written}, and the file is {name}.yaml; give both the same name"));
    }
    for key in OF_THE_FLEET {
        if file.has(key) {
            file.wrong(key, "it counts for all clusters, so it belongs in the fleet's file");
        }
    }
    if file.has("mapping.clusters") {
        file.wrong("mapping.clusters", "a fleet tells alerts apart by its clusters' names; leave it out");
    }
    if let Some(json) = document.json.as_object_mut() {
        json.insert("name".to_owned(), name.as_str().into());
    }
    config(document, mistakes)
}

/// What the fleet's file says for all of them.
fn joined(config: Config, name: &ClusterName, front: &Config) -> Config {
    let mut rules = config.rules;
    // The directory of the fleet has read the label already.
    rules.mapping.site = Site { clusters: BTreeSet::new(), ..rules.mapping.site };
    if let Some(silences) = &mut rules.silences {
        silences.cluster_label = front.cluster_labels.first().cloned();
    }
    let mut store = front.store.clone();
    store.backup = store.backup.map(|backup| Backup { dir: backup.dir.join(name.as_str()), ..backup });
    let file = ConfigFile {
        state: state_of(&front.state, name.as_str()),
        http: front.http.clone(),
        log: front.log,
        store,
        ..config.file
    };
    let kill_files = front.kill_files.iter().chain(&config.kill_files).cloned().collect();
    let private_files = front.private_files.iter().chain(&config.private_files).cloned().collect();
    let notes = front.notes.iter().chain(&config.notes).cloned().collect();
    Config { file, rules, tokens: front.tokens.clone(), kill_files, private_files, notes, ..config }
}

fn shared(cluster: &ClusterName, budgets: &[BudgetOfClusters]) -> Option<SharedRules> {
    let part = |budget: &BudgetOfClusters| {
        let nodes = match budget.nodes.get(cluster) {
            _ if budget.clusters.contains(cluster) => Counted::All,
            Some(nodes) => Counted::These(nodes.iter().cloned().collect()),
            None => return None,
        };
        Some(SharedBudget { name: budget.name.clone(), nodes_out_max: budget.nodes_out_max, nodes })
    };
    let budgets: Vec<SharedBudget> = budgets.iter().filter_map(part).collect();
    (!budgets.is_empty()).then(|| SharedRules { cluster: cluster.clone(), budgets })
}

fn check_budgets(file: &mut Section, names: &BTreeSet<&ClusterName>) {
    file.unique("shared_budgets", "name");
    for i in 0..file.list("shared_budgets").len() {
        let here = format!("shared_budgets.{i}");
        let whole: Vec<ClusterName> = file.get(&format!("{here}.clusters")).unwrap_or_default();
        let in_part =
            file.keys(&format!("{here}.nodes")).into_iter().map(ClusterName::from).collect::<Vec<_>>();
        for cluster in whole.iter().chain(&in_part).filter(|name| !names.contains(name)) {
            file.wrong(&here, format!("there is no cluster {cluster}; its file would be {cluster}.yaml"));
        }
        if let Some(twice) = whole.iter().find(|name| in_part.contains(name)) {
            file.wrong(&here, format!("{twice} counts as a whole and by its nodes; keep one"));
        }
        if whole.is_empty() && in_part.is_empty() {
            file.wrong(&here, "it counts no node; write clusters or nodes");
        }
    }
}

/// Two services that look after one cluster would undo each other's work: a file was copied, most likely.
fn check_endpoints(clusters: &[(&ClusterName, &Path, Config)], mistakes: &mut Mistakes) {
    let mut known: BTreeMap<&str, &ClusterName> = BTreeMap::new();
    for (name, file, config) in clusters {
        for endpoint in config.proxmox.iter().flat_map(|proxmox| &proxmox.endpoints) {
            if let Some(other) = known.insert(&endpoint.url, name).filter(|other| other != name) {
                mistakes.turn_to(file.display().to_string());
                let text = format!(
                    "proxmox.endpoints: {} is in the file of {other} as well; a cluster has one file",
                    endpoint.url
                );
                mistakes.add(Place::START, text);
            }
        }
    }
}

/// Each cluster has its own status page.
fn check_public(clusters: &[(&ClusterName, &Path, Config)], mistakes: &mut Mistakes) {
    let mut known = BTreeMap::new();
    for (name, file, config) in clusters {
        let Some(public) = &config.public else { continue };
        for (key, value) in [("listen", public.listen.to_string()), ("url", public.provider().url)] {
            if let Some(other) = known.insert(value.clone(), name) {
                let text = format!("public.{key}: cluster {other} has {value} as well; give each its own");
                mistakes.within(file, |mistakes| mistakes.add(Place::START, text));
            }
        }
    }
}

/// Tokens that are good for clusters which are not there open nothing: a mistake, most likely in the name.
fn check_tokens(front: &Config, names: &BTreeSet<&ClusterName>, path: &Path, mistakes: &mut Mistakes) {
    let file = front.http.tokens_file.as_deref().unwrap_or(path);
    for token in &front.tokens {
        for cluster in token.clusters.iter().flatten().filter(|name| !names.contains(name)) {
            let text = format!("the token of {} is for cluster {cluster}, which is not there", token.name);
            mistakes.within(file, |mistakes| mistakes.add(Place::START, text));
        }
    }
}

#[cfg(test)]
mod tests;
