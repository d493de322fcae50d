//! Reads the access to Proxmox from a configuration that may have mistakes, for shutting the nodes down in an emergency.

use std::path::{Path, PathBuf};

use serde::Deserialize as _;
use serde_json::Value;

use super::cluster::{ProxmoxEndpoint, ProxmoxSettings};
use super::file::ConfigFile;
use super::files;
use super::formats::validate_cluster_name;
use super::locations::{find_cluster_file, parent_dir};
use super::mistakes::Mistakes;
use super::reader::parse_and_resolve;

/// Ignores all mistakes outside the section `proxmox`, and leaves out its keys and endpoints that have one.
///
/// # Errors
/// The cluster is unknown, or no token or no endpoint is left.
pub fn find_proxmox_access(path: &Path, cluster: Option<&str>) -> Result<ProxmoxSettings, String> {
    let path = find_file_of_cluster(path, cluster)?;
    let mut mistakes = Mistakes::for_file(path.display().to_string());
    let mut section = read_valid_part(&path, "proxmox", &mut mistakes)?;
    if let Some(endpoints) = section.get_mut("endpoints").and_then(Value::as_array_mut) {
        endpoints.retain(|endpoint| ProxmoxEndpoint::deserialize(endpoint).is_ok());
    }

    match ProxmoxSettings::deserialize(&section) {
        Ok(settings) if !settings.endpoints.is_empty() && !settings.api_token().is_empty() => Ok(settings),
        Ok(_) | Err(_) => {
            let text = format!("{} has no section proxmox with a token and an endpoint\n{mistakes}", path.display());
            Err(text.trim_end().to_owned())
        }
    }
}

fn find_file_of_cluster(path: &Path, cluster: Option<&str>) -> Result<PathBuf, String> {
    let fleet_dir = read_valid_part(path, "clusters", &mut Mistakes::default())?;
    let Some((dir, name)) = fleet_dir.as_str().zip(cluster) else { return find_cluster_file(path, cluster) };

    validate_cluster_name(name)?;
    Ok(Path::new(dir).join(format!("{name}.yaml")))
}

/// The valid values below a top-level key. If the file is not YAML, only that key's lines are read.
fn read_valid_part(path: &Path, key: &str, mistakes: &mut Mistakes) -> Result<Value, String> {
    let text = files::read_text(path).map_err(|why| format!("{why}; write --config FILE"))?;
    let dir = parent_dir(path);

    let document = parse_and_resolve::<ConfigFile>(dir, &text, mistakes)
        .or_else(|| parse_and_resolve::<ConfigFile>(dir, &cut_out_key(&text, key), &mut Mistakes::default()));
    Ok(document.and_then(|document| document.json.get(key).cloned()).unwrap_or_default())
}

fn cut_out_key(text: &str, key: &str) -> String {
    let mut lines = text.lines().skip_while(|line| line.split_once(':').is_none_or(|(name, _)| name != key));
    let first = lines.next();
    let rest = lines.take_while(|line| line.is_empty() || line.starts_with([' ', '#']));
    first.into_iter().chain(rest).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const SECTION: &str =
        "proxmox:\n  token_file: token\n\n  endpoints:\n    - {node: pve1, url: \"https://192.0.2.1:8006\"}\n";

    fn find_nodes(files: &[(&str, &str)], cluster: Option<&str>) -> Result<Vec<String>, String> {
        let dir = tempfile::tempdir().expect("a directory");
        fs::create_dir(dir.path().join("sites")).expect("writable");
        fs::write(dir.path().join("token"), "pitlane@pve!ctl=secret\n").expect("writable");
        for (name, text) in files {
            fs::write(dir.path().join(name), text).expect("writable");
        }

        let settings = find_proxmox_access(&dir.path().join("pitlane.yaml"), cluster)?;
        Ok(settings.endpoints.iter().map(|endpoint| endpoint.node.to_string()).collect())
    }

    #[test]
    fn mistakes_that_leave_a_token_and_an_endpoint_are_ignored() {
        for text in [
            format!("mdoe: act\n{SECTION}"),
            format!("mode: atc\n{SECTION}policies: missing\n"),
            format!("http: {{listen: \"127.0.0.1:1\n{SECTION}"),
            format!("{SECTION}limits:\n\tturn_busy: [1s\n"),
            format!("{SECTION}  maintenance_apii: true\n"),
            format!("{SECTION}    - {{node: pve2, ulr: \"https://192.0.2.2:8006\"}}\n"),
        ] {
            assert_eq!(find_nodes(&[("pitlane.yaml", &text)], None), Ok(vec!["pve1".to_owned()]), "{text}");
        }
    }

    #[test]
    fn a_broken_fleet_file_still_leads_to_the_cluster() {
        let section = SECTION.replace("token_file: token", "token_file: ../token");
        let files = [("pitlane.yaml", "clusters: sites\nhttp: {listen\n"), ("sites/paris.yaml", section.as_str())];

        assert_eq!(find_nodes(&files, Some("paris")), Ok(vec!["pve1".to_owned()]));
        assert!(find_nodes(&files, Some("rome")).is_err());
        assert!(find_nodes(&files, None).is_err());
    }

    #[test]
    fn a_missing_token_is_explained() {
        let text = SECTION.replace("token_file", "tokn_file");
        let error = find_nodes(&[("pitlane.yaml", &text)], None).expect_err("there is no token");
        assert!(error.contains("did you mean token_file"), "{error}");
    }
}
