//! The configuration of a fleet: one file with the process-wide settings, and a directory with one file per cluster.
//!
//! A cluster's file has the same format as that of a single-cluster service, without the process-wide settings. A
//! cluster therefore joins a fleet by moving its file and its state there.

mod peers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use pitlane_model::alert::site::AlertSite;
use pitlane_model::ids::ClusterName;
use pitlane_model::rules::rounds::FleetPeers;
use pitlane_model::rules::shared_budget::{CountedNodes, SharedBudget, SharedBudgetRules};

use super::file::{ConfigFile, SharedBudgetSettings};
use super::files;
use super::formats::validate_cluster_name;
use super::load::{ClusterConfig, build_cluster_config, read_config_document, report_fleet_keys_in_cluster_file};
use super::mistakes::{Mistakes, SourcePosition};
use super::names::references::NameReferences;
use super::reader::CheckedDocument;
use super::section::SectionChecker;
use super::sign_in::report_unknown_sign_in_clusters;
use super::store::StoreBackupSettings;
use super::tables::load_tables;
use super::unused_entries::UnusedEntries;
use super::yaml_tree::YamlValue;

/// Keys that apply to the whole process and are allowed only in the fleet's file.
const FLEET_ONLY_KEYS: [&str; 8] =
    ["state", "log", "http", "sign_in", "store", "clusters", "cluster_labels", "shared_budgets"];
/// The only key that is allowed both in the fleet's file and in a cluster's file. The fleet's kill file stops all
/// clusters.
const KEY_IN_BOTH_FILES: &str = "kill_file";

/// The configuration of one process: a single cluster or a fleet.
#[derive(Clone, Debug)]
pub enum ServiceConfig {
    Single(Box<ClusterConfig>),
    Fleet {
        /// The settings that all clusters share, such as listener, log and state. It describes no cluster.
        front: Box<ClusterConfig>,
        /// The configuration of each cluster, sorted by name.
        clusters: Vec<ClusterConfig>,
    },
}

impl ServiceConfig {
    pub fn process_wide_config(&self) -> &ClusterConfig {
        match self {
            Self::Single(config) | Self::Fleet { front: config, .. } => config,
        }
    }

    pub fn clusters(&self) -> &[ClusterConfig] {
        match self {
            Self::Single(config) => std::slice::from_ref(config),
            Self::Fleet { clusters, .. } => clusters,
        }
    }

    /// Returns the cluster with this name, or the only cluster if no name is given.
    ///
    /// # Errors
    /// The name is unknown, or a fleet is asked without a name.
    pub fn find_cluster(&self, name: Option<&str>) -> Result<&ClusterConfig, String> {
        let named = self.clusters().iter().find(|config| name.is_some() && config.cluster.as_deref() == name);
        match (self, name) {
            (Self::Single(config), None) => Ok(config),
            (Self::Single(_), Some(name)) => named.ok_or_else(|| wrong_single_cluster_name_message(name)),
            (Self::Fleet { .. }, Some(name)) => {
                named.ok_or_else(|| format!("there is no cluster {name}; there are {}", self.format_cluster_names()))
            }
            (Self::Fleet { .. }, None) => {
                Err(format!("which cluster? Write --cluster NAME; there are {}", self.format_cluster_names()))
            }
        }
    }

    fn format_cluster_names(&self) -> String {
        let names = self.clusters().iter().filter_map(|config| config.cluster.as_deref());
        pitlane_model::text::words::format_list(names)
    }
}

pub(crate) fn wrong_single_cluster_name_message(name: &str) -> String {
    format!("there is one cluster, and its name is not {name}; leave --cluster out")
}

/// The state directory of a cluster inside the fleet's state directory.
pub fn cluster_state_dir(fleet_state_dir: &Path, cluster: &str) -> PathBuf {
    fleet_state_dir.join("clusters").join(cluster)
}

/// Loads the configuration of a single cluster or of a fleet.
///
/// # Errors
/// All mistakes in all files.
pub fn load_service_config(path: &Path) -> Result<ServiceConfig, Mistakes> {
    read_service_config(path, None)
}

/// Like [`load_service_config`], but leaves out single entries that have mistakes. The rules name them.
///
/// # Errors
/// All mistakes in all files, if one of them is outside of such entries.
pub fn load_usable_service_config(path: &Path) -> Result<ServiceConfig, Mistakes> {
    load_service_config(path)
        .or_else(|found| read_service_config(path, Some(UnusedEntries::from_mistakes(&found))).map_err(|_| found))
}

fn read_service_config(path: &Path, unused: Option<UnusedEntries>) -> Result<ServiceConfig, Mistakes> {
    let mut mistakes = Mistakes::for_file(path.display().to_string());
    mistakes.unused = unused.map(Box::new);
    let service = read_config_document(path, SourcePosition::START, &mut mistakes).and_then(|document| {
        report_empty_file(&document, &mut mistakes);
        if document.json.get("clusters").is_some() {
            return load_fleet(document, &mut mistakes);
        }
        report_fleet_keys_in_cluster_file(&document, &mut mistakes);
        build_cluster_config(document, None, &mut mistakes).map(|config| ServiceConfig::Single(Box::new(config)))
    });
    let mut service = mistakes.into_result(service)?;
    match &mut service {
        ServiceConfig::Single(config) => load_tables(config),
        ServiceConfig::Fleet { clusters, .. } => clusters.iter_mut().for_each(load_tables),
    }
    Ok(service)
}

/// Every key is optional, so a file that a failed copy has emptied would be valid.
fn report_empty_file(document: &CheckedDocument, mistakes: &mut Mistakes) {
    if document.root.is_null() || document.root.kind == YamlValue::Map(Vec::new()) {
        mistakes.add_mistake(
            SourcePosition::START,
            "the file has no settings; restore it, or remove it and run pitlane init root@NODE",
        );
    }
}

fn load_fleet(document: CheckedDocument, mistakes: &mut Mistakes) -> Option<ServiceConfig> {
    let file = &mut SectionChecker::for_document(&document, mistakes);
    for key in file.child_keys("") {
        if key != KEY_IN_BOTH_FILES && !FLEET_ONLY_KEYS.contains(&key) {
            file.report_mistake(key, "it belongs in each cluster's own file, since this file names clusters");
        }
    }
    let dir = Path::new(file.get_str("clusters")?);
    let paths = files::list_dir(dir)
        .map_err(|why| file.report_mistake("clusters", format!("cannot read {}: {why}", dir.display())))
        .ok()?;
    for (path, text) in files::misnamed_yaml_files_with_messages(&paths) {
        // A file like `paris.yml` was probably meant to be loaded, so it is reported as a mistake. A file like
        // `paris.yaml.txt` may be a backup copy, so it causes only a note.
        if path.extension().is_some_and(|ending| ending == "yml") {
            file.report_mistake("clusters", text)
        } else {
            file.add_note("clusters", text)
        }
    }
    let files = cluster_files_by_name(paths);
    if files.is_empty() {
        file.report_mistake("clusters", format!("no NAME.yaml is in {}", dir.display()));
        return None;
    }
    let names: BTreeSet<&ClusterName> = files.iter().map(|(name, _)| name).collect();
    report_shared_budget_mistakes(file, &names);
    report_unknown_sign_in_clusters(file, &names);
    // Read the budgets separately, so that they are available even if the rest of the file is invalid.
    let budgets: Vec<SharedBudgetSettings> = file.get("shared_budgets").unwrap_or_default();
    let path = PathBuf::from(mistakes.current_file());
    let place = document.root.nearest_node("clusters").place;
    let front = build_cluster_config(document, None, mistakes);
    if let Some(front) = &front {
        report_tokens_for_unknown_clusters(front, &names, &path, mistakes);
    }
    let mut clusters: Vec<(&ClusterName, &Path, ClusterConfig)> = Vec::new();
    let peers = peers::read_fleet_peers(&files);
    for (name, file) in &files {
        let fleet = FleetPeers { own: name.clone(), clusters: peers.clone() };
        let config = mistakes
            .with_mistakes_attributed_to_file(&path, |mistakes| load_fleet_cluster(fleet, file, place, mistakes));
        clusters.extend(config.map(|config| (name, file.as_path(), config)));
    }
    report_duplicate_endpoints(&clusters, mistakes);
    report_duplicate_status_pages(&clusters, mistakes);
    let front = front?;
    let clusters = clusters.into_iter().map(|(name, _, mut config)| {
        config.rules.shared = shared_budget_rules(name, &budgets, &config.names);
        config.names.add_fleet_references(&front, name);
        apply_fleet_settings(config, name, &front)
    });
    Some(ServiceConfig::Fleet { clusters: clusters.collect(), front: Box::new(front) })
}

/// Pairs each YAML file with the cluster name that its file name gives, sorted by name.
pub(super) fn cluster_files_by_name(mut paths: Vec<PathBuf>) -> Vec<(ClusterName, PathBuf)> {
    paths.retain(|path| files::is_yaml(path));
    let name = |path: &PathBuf| Some(ClusterName(path.file_stem()?.to_str()?.to_owned()));
    let mut named: Vec<_> = paths.into_iter().filter_map(|path| Some((name(&path)?, path))).collect();
    named.sort();
    named
}

fn load_fleet_cluster(
    fleet: FleetPeers,
    path: &Path,
    reference_position: SourcePosition,
    mistakes: &mut Mistakes,
) -> Option<ClusterConfig> {
    let name = &fleet.own;
    let mut document = read_config_document(path, reference_position, mistakes)?;
    report_empty_file(&document, mistakes);
    let file = &mut SectionChecker::for_document(&document, mistakes);
    if validate_cluster_name(name.as_str()).is_err() {
        let text = format!("the file's name {name}.yaml is the cluster's name; write letters, digits, - and _");
        file.report_mistake("", text);
    }
    if let Some(written) = file.get_str("name").filter(|written| *written != name.as_str()) {
        file.report_mistake("name", format!("it is {written}, and the file is {name}.yaml; give both the same name"));
    }
    for key in FLEET_ONLY_KEYS {
        if file.has_valid_value(key) {
            file.report_mistake(key, "it counts for all clusters, so it belongs in the fleet's file");
        }
    }
    if file.has_valid_value("mapping.clusters") {
        file.report_mistake("mapping.clusters", "a fleet tells alerts apart by its clusters' names; leave it out");
    }
    if let Some(json) = document.json.as_object_mut() {
        json.insert("name".to_owned(), name.as_str().into());
    }
    build_cluster_config(document, Some(fleet), mistakes)
}

/// Adds the fleet's shared settings to the configuration of one cluster.
fn apply_fleet_settings(config: ClusterConfig, name: &ClusterName, fleet_config: &ClusterConfig) -> ClusterConfig {
    let mut rules = config.rules;
    rules.people = fleet_config.rules.people.clone();
    rules.has_technicians |= fleet_config.rules.has_technicians;
    rules.alert_sources.has_senders = fleet_config.rules.alert_sources.has_senders;
    rules.work_orders.has_sheet_link = fleet_config.rules.work_orders.has_sheet_link;
    // The fleet has already routed each alert by its cluster label, so the cluster must not filter again.
    rules.mapping.site = AlertSite { clusters: BTreeSet::new(), ..rules.mapping.site };
    if let Some(silences) = &mut rules.silences {
        silences.cluster_label = fleet_config.cluster_labels.first().cloned();
    }
    let mut store = fleet_config.store.clone();
    store.backup = store.backup.map(|backup| StoreBackupSettings { dir: backup.dir.join(name.as_str()), ..backup });
    let file = ConfigFile {
        state: cluster_state_dir(&fleet_config.state, name.as_str()),
        http: fleet_config.http.clone(),
        sign_in: fleet_config.sign_in.clone(),
        log: fleet_config.log,
        store,
        ..config.file
    };
    let kill_files = fleet_config.kill_files.iter().chain(&config.kill_files).cloned().collect();
    let private_files = fleet_config.private_files.iter().chain(&config.private_files).cloned().collect();
    let notes = fleet_config.notes.iter().chain(&config.notes).cloned().collect();
    ClusterConfig { file, rules, tokens: fleet_config.tokens.clone(), kill_files, private_files, notes, ..config }
}

fn shared_budget_rules(
    cluster: &ClusterName,
    budgets: &[SharedBudgetSettings],
    names: &NameReferences,
) -> Option<SharedBudgetRules> {
    let part = |budget: &SharedBudgetSettings| {
        let nodes = match budget.nodes.get(cluster) {
            _ if budget.clusters.contains(cluster) => CountedNodes::All,
            Some(nodes) => CountedNodes::These(nodes.iter().map(|node| names.respell_node(node)).collect()),
            None => return None,
        };
        Some(SharedBudget { name: budget.name.clone(), nodes_out_max: budget.nodes_out_max, nodes })
    };
    let budgets: Vec<SharedBudget> = budgets.iter().filter_map(part).collect();
    (!budgets.is_empty()).then(|| SharedBudgetRules { cluster: cluster.clone(), budgets })
}

fn report_shared_budget_mistakes(file: &mut SectionChecker, cluster_names: &BTreeSet<&ClusterName>) {
    file.report_duplicate_values_in_list("shared_budgets", "name");
    for i in 0..file.get_list("shared_budgets").len() {
        let here = format!("shared_budgets.{i}");
        let whole: Vec<ClusterName> = file.get(&format!("{here}.clusters")).unwrap_or_default();
        let in_part = file.child_keys(&format!("{here}.nodes")).into_iter().map(ClusterName::from).collect::<Vec<_>>();
        for cluster in whole.iter().chain(&in_part).filter(|name| !cluster_names.contains(name)) {
            file.report_mistake(&here, format!("there is no cluster {cluster}; its file would be {cluster}.yaml"));
        }
        if let Some(twice) = whole.iter().find(|name| in_part.contains(name)) {
            file.report_mistake(&here, format!("{twice} counts as a whole and by its nodes; keep one"));
        }
        if whole.is_empty() && in_part.is_empty() {
            file.report_mistake(&here, "it counts no node; write clusters or nodes");
        }
    }
}

/// Reports an endpoint in two cluster files, most likely from a copied file. Two controllers for one cluster would undo
/// each other's work.
fn report_duplicate_endpoints(clusters: &[(&ClusterName, &Path, ClusterConfig)], mistakes: &mut Mistakes) {
    let mut known: BTreeMap<&str, &ClusterName> = BTreeMap::new();
    for (name, file, config) in clusters {
        for endpoint in config.proxmox.iter().flat_map(|proxmox| &proxmox.endpoints) {
            if let Some(other) = known.insert(&endpoint.url, name).filter(|other| other != name) {
                mistakes.switch_to_file(file.display().to_string());
                let text = format!(
                    "proxmox.endpoints: {} is in the file of {other} as well; a cluster has one file",
                    endpoint.url
                );
                mistakes.add_mistake(SourcePosition::START, text);
            }
        }
    }
}

/// Reports clusters that share the listen address or URL of a status page.
fn report_duplicate_status_pages(clusters: &[(&ClusterName, &Path, ClusterConfig)], mistakes: &mut Mistakes) {
    let mut known = BTreeMap::new();
    for (name, file, config) in clusters {
        let Some(public) = &config.public else { continue };
        for (key, value) in [("listen", public.listen.to_string()), ("url", public.to_provider().url)] {
            if let Some(other) = known.insert(value.clone(), name) {
                let text = format!("public.{key}: cluster {other} has {value} as well; give each its own");
                mistakes.with_mistakes_attributed_to_file(file, |mistakes| {
                    mistakes.add_mistake(SourcePosition::START, text)
                });
            }
        }
    }
}

/// Reports tokens for clusters that do not exist. They grant nothing, and the name is most likely misspelt.
fn report_tokens_for_unknown_clusters(
    fleet_config: &ClusterConfig,
    cluster_names: &BTreeSet<&ClusterName>,
    path: &Path,
    mistakes: &mut Mistakes,
) {
    let file = fleet_config.http.tokens_file.as_deref().unwrap_or(path);
    for token in &fleet_config.tokens {
        for cluster in token.clusters.iter().flatten().filter(|name| !cluster_names.contains(name)) {
            let text = format!("the token of {} is for cluster {cluster}, which is not there", token.name);
            mistakes
                .with_mistakes_attributed_to_file(file, |mistakes| mistakes.add_mistake(SourcePosition::START, text));
        }
    }
}

#[cfg(test)]
mod tests;
