//! Where the service of a configuration file listens, and where a cluster's file, policies and state are: for the command line,
//! which need not be able to read secrets. What is wrong in the file is told by `config check`.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use pitlane_model::ids::ClusterName;

use super::file::ConfigFile;
use super::files;
use super::fleet::{by_name, only_one, state_of};
use super::formats::cluster_name;
use super::http::loopback;
use super::mapping::MappingSettings;
use super::mistakes::{Mistakes, Place};
use super::reader::{Document, read, read_in};
use super::section::Section;
use super::store::{self, Database};

/// The address, and the certificate that the service shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceAddress {
    listen: SocketAddr,
    pub certificate: Option<PathBuf>,
}

impl ServiceAddress {
    /// Whatever else is wrong in the file: it must not keep anybody from asking.
    ///
    /// # Errors
    /// There is no such file, or it is no YAML.
    pub fn read(path: &Path) -> Result<Self, String> {
        let mut mistakes = Mistakes::default();
        let document = names_in(path, &mut mistakes).ok_or_else(|| mistakes.to_string())?;
        let listen = document.json["http"]["listen"].as_str().and_then(|listen| listen.parse().ok());
        if listen.is_none() && document.root.find("http.listen").is_some() {
            return Err(mistakes.to_string());
        }
        let listen = listen.unwrap_or_else(loopback);
        let certificate = document.json.pointer("/http/tls/cert").and_then(|file| file.as_str());
        Ok(Self { listen, certificate: certificate.map(|file| directory(path).join(file)) })
    }

    /// As a client on the same machine writes it.
    pub fn url(&self) -> String {
        let scheme = if self.certificate.is_some() { "https" } else { "http" };
        let host = match self.listen.ip() {
            ip if !ip.is_unspecified() => SocketAddr::new(ip, self.listen.port()),
            IpAddr::V4(_) => SocketAddr::from(([127, 0, 0, 1], self.listen.port())),
            IpAddr::V6(_) => SocketAddr::from(([0, 0, 0, 0, 0, 0, 0, 1], self.listen.port())),
        };
        format!("{scheme}://{host}")
    }
}

/// Where what is remembered of a cluster is.
#[derive(Clone, Debug)]
pub enum Whereabouts {
    Dir(PathBuf),
    /// `dir`: where it was before it was moved there.
    Database {
        database: Database,
        cluster: ClusterName,
        dir: PathBuf,
    },
}

impl Whereabouts {
    /// The directory; for a database the one that the state may be moved from.
    pub fn dir(&self) -> &Path {
        match self {
            Self::Dir(dir) | Self::Database { dir, .. } => dir,
        }
    }
}

/// What a configuration says of policies and alerts; by default the shipped ones, and no mapping.
#[derive(Debug, Default)]
pub struct PolicySettings {
    /// The directory of policies that it names.
    pub dir: Option<PathBuf>,
    pub mapping: MappingSettings,
}

impl PolicySettings {
    /// # Errors
    /// All that is wrong with the file: `policies` itself may be misspelt.
    pub fn read(path: &Path) -> Result<Self, Mistakes> {
        let mut mistakes = Mistakes::default();
        let document = names_in(path, &mut mistakes);
        let mut document = mistakes.or(document)?;
        let dir = document.json["policies"].as_str().map(|dir| directory(path).join(dir));
        let mapping = serde_json::from_value(document.json["mapping"].take()).unwrap_or_default();
        Ok(Self { dir, mapping })
    }
}

/// The file of that cluster: of a fleet, the one that bears its name.
///
/// # Errors
/// Which name to write.
pub fn cluster_file(path: &Path, cluster: Option<&str>) -> Result<PathBuf, String> {
    // The command that reads the file next reports its mistakes.
    let Some(document) = names_in(path, &mut Mistakes::default()) else { return Ok(path.to_owned()) };
    let dir = document.json["clusters"].as_str().map(|dir| directory(path).join(dir));
    match (dir, cluster) {
        (None, Some(name)) if document.json["name"].as_str() != Some(name) => Err(only_one(name)),
        (None, _) => Ok(path.to_owned()),
        (Some(dir), Some(name)) => {
            cluster_name(name)?;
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

/// Where what is remembered of that cluster is: in its directory, or in the database that several instances share.
///
/// # Errors
/// The file cannot be read, or what it says of the database is wrong, or which name to write.
pub fn whereabouts(path: &Path, cluster: Option<&str>) -> Result<Whereabouts, String> {
    let text = files::text(path).map_err(|why| format!("{why}; write --config FILE"))?;
    let mut mistakes = Mistakes::of(path.display().to_string());
    let document = read_in::<ConfigFile>(directory(path), &text, &mut mistakes);
    let Some(document) = document else { return Err(mistakes.to_string()) };
    cluster_file(path, cluster)?;
    let state = document.json["state"].as_str().map_or_else(store::state_dir, PathBuf::from);
    let dir = match (document.json.get("clusters"), cluster) {
        (Some(_), Some(name)) => state_of(&state, name),
        _ => state,
    };
    if document.root.find("store.postgres").is_none() {
        return Ok(Whereabouts::Dir(dir));
    }
    let file = &mut Section::of(&document, &mut mistakes);
    store::check_database(file);
    let database = file.get("store.postgres");
    let wrong = mistakes.list().iter().filter(|mistake| mistake.text.starts_with("store.postgres"));
    let wrong: Vec<String> = wrong.map(ToString::to_string).collect();
    let (Some(database), []) = (database, &wrong[..]) else { return Err(wrong.join("\n")) };
    match cluster.or_else(|| document.json["name"].as_str()).unwrap_or_default() {
        "" => Err("which cluster? Write --cluster NAME".to_owned()),
        name => Ok(Whereabouts::Database { database, cluster: ClusterName::from(name), dir }),
    }
}

/// The same for every cluster of a fleet; empty if the file is not a fleet's. A cluster whose file was removed counts as long as its
/// directory is there: something may still be owed to it.
///
/// # Errors
/// As [`whereabouts`]; or the clusters cannot be listed.
pub fn fleet_whereabouts(path: &Path) -> Result<Vec<(ClusterName, Whereabouts)>, String> {
    let document = names_in(path, &mut Mistakes::default());
    let dir = document.and_then(|document| Some(directory(path).join(document.json["clusters"].as_str()?)));
    let Some(dir) = dir else { return Ok(Vec::new()) };
    let list = |dir: &Path| files::list(dir).map_err(|why| format!("cannot read {}: {why}", dir.display()));
    let mut all = BTreeMap::new();
    for (name, _) in by_name(list(&dir)?) {
        let state = whereabouts(path, Some(name.as_str()))?;
        all.insert(name, state);
    }
    if let Some(Whereabouts::Dir(first)) = all.values().next() {
        for state in list(directory(first))?.into_iter().filter(|state| state.is_dir()) {
            let name = ClusterName(state.file_name().unwrap_or_default().to_string_lossy().into_owned());
            all.entry(name).or_insert(Whereabouts::Dir(state));
        }
    }
    Ok(all.into_iter().collect())
}

/// What the file says, with names as names.
fn names_in(path: &Path, mistakes: &mut Mistakes) -> Option<Document> {
    mistakes.turn_to(path.display().to_string());
    let text = files::text_or_mistake(path, Place::START, mistakes)?;
    read::<ConfigFile>(&text, mistakes)
}

fn directory(path: &Path) -> &Path {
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
            assert_eq!(ServiceAddress::read(&path).map(|a| a.url()).as_deref(), Ok(expected), "{text}");
        }
        let missing = ServiceAddress::read(&dir.path().join("nowhere")).expect_err("there is none");
        assert!(missing.contains("nowhere:1:1: cannot read"), "{missing}");
    }
}
