//! Finds the service's address and a cluster's file, policies and state, without loading the whole configuration. The
//! command line needs this, because its user may not be allowed to read the secrets. Unrelated mistakes in the file are
//! left to `config check`.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use pitlane_model::ids::ClusterName;

use super::file::ConfigFile;
use super::files;
use super::fleet::{cluster_files_by_name, cluster_state_dir, wrong_single_cluster_name_message};
use super::formats::validate_cluster_name;
use super::http::default_listen_address;
use super::mapping::MappingSettings;
use super::mistakes::{Mistakes, SourcePosition};
use super::reader::{CheckedDocument, parse_and_resolve, parse_document};
use super::section::SectionChecker;
use super::store::{self, PostgresSettings};

/// The address on which the service listens, and its TLS certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceAddress {
    listen: SocketAddr,
    pub certificate: Option<PathBuf>,
}

impl ServiceAddress {
    /// Reads the address and ignores other mistakes in the file, which must not keep users from querying the service.
    ///
    /// # Errors
    /// The file is missing or not YAML, or `http.listen` is invalid.
    pub fn from_config_file(path: &Path) -> Result<Self, String> {
        let mut mistakes = Mistakes::default();
        let document = read_unresolved_config(path, &mut mistakes).ok_or_else(|| mistakes.to_string())?;
        let listen = document.json["http"]["listen"].as_str().and_then(|listen| listen.parse().ok());
        if listen.is_none() && document.root.find_path("http.listen").is_some() {
            return Err(mistakes.to_string());
        }
        let listen = listen.unwrap_or_else(default_listen_address);
        let certificate = document.json.pointer("/http/tls/cert").and_then(|file| file.as_str());
        Ok(Self { listen, certificate: certificate.map(|file| parent_dir(path).join(file)) })
    }

    /// The URL for a client on the same machine.
    pub fn local_url(&self) -> String {
        let scheme = if self.certificate.is_some() { "https" } else { "http" };
        format!("{scheme}://{}", self.local_socket())
    }

    /// The address for a client on the same machine.
    pub fn local_socket(&self) -> SocketAddr {
        match self.listen.ip() {
            ip if !ip.is_unspecified() => SocketAddr::new(ip, self.listen.port()),
            IpAddr::V4(_) => SocketAddr::from(([127, 0, 0, 1], self.listen.port())),
            IpAddr::V6(_) => SocketAddr::from(([0, 0, 0, 0, 0, 0, 0, 1], self.listen.port())),
        }
    }
}

/// Where a cluster's state is stored.
#[derive(Clone, Debug)]
pub enum StoreLocation {
    Dir(PathBuf),
    /// A shared database. `dir` is the state directory that was used before the move to the database.
    Database {
        database: PostgresSettings,
        cluster: ClusterName,
        dir: PathBuf,
    },
}

impl StoreLocation {
    /// The state directory; for a database, the directory from which the state can be imported.
    pub fn state_dir(&self) -> &Path {
        match self {
            Self::Dir(dir) | Self::Database { dir, .. } => dir,
        }
    }
}

/// The policy and alert mapping settings of a configuration. The default is the shipped policies and no mapping.
#[derive(Debug, Default)]
pub struct PolicySettings {
    /// The configured policy directory.
    pub dir: Option<PathBuf>,
    pub mapping: MappingSettings,
}

impl PolicySettings {
    /// Reads the policy directory and the alert mapping from a configuration file.
    ///
    /// # Errors
    /// The file has any mistake. Even a mistake in another key counts, because that key may be a misspelling of
    /// `policies`.
    pub fn from_config_file(path: &Path) -> Result<Self, Mistakes> {
        let mut mistakes = Mistakes::default();
        let document = read_unresolved_config(path, &mut mistakes);
        let mut document = mistakes.into_result(document)?;
        let dir = document.json["policies"].as_str().map(|dir| parent_dir(path).join(dir));
        let mapping = serde_json::from_value(document.json["mapping"].take()).unwrap_or_default();
        Ok(Self { dir, mapping })
    }
}

/// Returns the configuration file of a cluster: `path` itself, or in a fleet the file named after the cluster.
///
/// # Errors
/// The cluster name is missing or unknown.
pub fn find_cluster_file(path: &Path, cluster: Option<&str>) -> Result<PathBuf, String> {
    // Ignore the file's mistakes here. The command reports them when it reads the file.
    let Some(document) = read_unresolved_config(path, &mut Mistakes::default()) else { return Ok(path.to_owned()) };
    let dir = document.json["clusters"].as_str().map(|dir| parent_dir(path).join(dir));
    match (dir, cluster) {
        (None, Some(name)) if document.json["name"].as_str() != Some(name) => {
            Err(wrong_single_cluster_name_message(name))
        }
        (None, _) => Ok(path.to_owned()),
        (Some(dir), Some(name)) => {
            validate_cluster_name(name)?;
            let file = dir.join(format!("{name}.yaml"));
            if file.exists() {
                Ok(file)
            } else {
                Err(format!("there is no cluster {name}: {} is missing", file.display()))
            }
        }
        (Some(dir), None) => {
            Err(format!("which cluster? Write --cluster NAME; each has its file in {}", dir.display()))
        }
    }
}

/// Returns the tokens file that the configuration names, whether or not it exists.
///
/// # Errors
/// The configuration cannot be read, or names no tokens file.
pub fn find_tokens_file(path: &Path) -> Result<PathBuf, String> {
    let mut mistakes = Mistakes::default();
    let document =
        read_unresolved_config(path, &mut mistakes).ok_or_else(|| format!("{mistakes}; write --config FILE"))?;
    let file = document.json["http"]["tokens_file"].as_str();
    file.map(|file| parent_dir(path).join(file)).ok_or_else(|| {
        format!("{} names no tokens file; add `tokens_file: tokens.yaml` to its section http", path.display())
    })
}

/// Finds a cluster's store: its state directory, or the database that several instances share.
///
/// # Errors
/// The file cannot be read, its database settings are wrong, or the cluster name is missing or unknown.
pub fn find_store_location(path: &Path, cluster: Option<&str>) -> Result<StoreLocation, String> {
    let text = files::read_text(path).map_err(|why| format!("{why}; write --config FILE"))?;
    let mut mistakes = Mistakes::for_file(path.display().to_string());
    let document = parse_and_resolve::<ConfigFile>(parent_dir(path), &text, &mut mistakes);
    let Some(document) = document else { return Err(mistakes.to_string()) };
    find_cluster_file(path, cluster)?;
    let state = document.json["state"].as_str().map_or_else(store::default_state_dir, PathBuf::from);
    let dir = match (document.json.get("clusters"), cluster) {
        (Some(_), Some(name)) => cluster_state_dir(&state, name),
        _ => state,
    };
    if document.root.find_path("store.postgres").is_none() {
        return Ok(StoreLocation::Dir(dir));
    }
    let file = &mut SectionChecker::for_document(&document, &mut mistakes);
    store::report_postgres_setting_mistakes(file);
    let database = file.get("store.postgres");
    let wrong = mistakes.as_slice().iter().filter(|mistake| mistake.is_at_or_below_key("store.postgres"));
    let wrong: Vec<String> = wrong.map(ToString::to_string).collect();
    let (Some(database), []) = (database, &wrong[..]) else { return Err(wrong.join("\n")) };
    match cluster.or_else(|| document.json["name"].as_str()).unwrap_or_default() {
        "" => Err("which cluster? Write --cluster NAME".to_owned()),
        name => Ok(StoreLocation::Database { database, cluster: ClusterName::from(name), dir }),
    }
}

/// Finds the store of every cluster in a fleet; empty if the file does not describe a fleet. A cluster whose file was
/// removed is included while its state directory exists, because something may still be owed to it.
///
/// # Errors
/// As [`find_store_location`]; or the clusters cannot be listed.
pub fn find_fleet_store_locations(path: &Path) -> Result<Vec<(ClusterName, StoreLocation)>, String> {
    let document = read_unresolved_config(path, &mut Mistakes::default());
    let dir = document.and_then(|document| Some(parent_dir(path).join(document.json["clusters"].as_str()?)));
    let Some(dir) = dir else { return Ok(Vec::new()) };
    let list = |dir: &Path| files::list_dir(dir).map_err(|why| format!("cannot read {}: {why}", dir.display()));
    let mut all = BTreeMap::new();
    for (name, _) in cluster_files_by_name(list(&dir)?) {
        let state = find_store_location(path, Some(name.as_str()))?;
        all.insert(name, state);
    }
    if let Some(StoreLocation::Dir(first)) = all.values().next() {
        for state in list(parent_dir(first))?.into_iter().filter(|state| state.is_dir()) {
            let name = ClusterName(state.file_name().unwrap_or_default().to_string_lossy().into_owned());
            all.entry(name).or_insert(StoreLocation::Dir(state));
        }
    }
    Ok(all.into_iter().collect())
}

/// Parses the file without reading the files and secrets that it refers to.
fn read_unresolved_config(path: &Path, mistakes: &mut Mistakes) -> Option<CheckedDocument> {
    mistakes.switch_to_file(path.display().to_string());
    let text = files::read_text_or_report(path, SourcePosition::START, mistakes)?;
    parse_document::<ConfigFile>(&text, mistakes)
}

pub(super) fn parent_dir(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_is_found_without_any_secret() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("pitlane.yaml");
        for (text, expected) in [
            ("mode: act\n", "http://127.0.0.1:9690"),
            ("http: {listen: '0.0.0.0:1'}\n", "http://127.0.0.1:1"),
            (
                "http: {listen: '[2001:db8::1]:1', tls: {cert: c.pem, key: k.pem}}\nproxmox: {token_file: no}\n",
                "https://[2001:db8::1]:1",
            ),
        ] {
            std::fs::write(&path, text).expect("writable");
            assert_eq!(
                ServiceAddress::from_config_file(&path).map(|a| a.local_url()).as_deref(),
                Ok(expected),
                "{text}"
            );
        }
        let missing = ServiceAddress::from_config_file(&dir.path().join("nowhere")).expect_err("there is none");
        assert!(missing.contains("nowhere:1:1: cannot read"), "{missing}");
    }
}
