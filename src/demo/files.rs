//! The files in the demo's directory: its configuration, tokens, policies and rolling update.

use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use anyhow::Context;
use pitlane_config::{format_token_entry, shipped};
use pitlane_model::api::access::KnownToken;
use pitlane_model::roles::Role;
use pitlane_sim::http::{SimApiServer, SimApiToken};
use sha2::{Digest, Sha256};

pub(super) const CONFIG_FILE: &str = "pitlane.yaml";
pub(super) const ROLLING_UPDATE_FILE: &str = "rolling-update.yaml";

pub(super) const PVE_SECRET: &str = "simulated-secret";
/// The API tokens of the demo's loopback listener. They protect only a simulation.
pub(super) const OPERATOR_TOKEN: &str = "demo-operator";
pub(super) const TECHNICIAN_TOKEN: &str = "demo-technician";
pub(super) const ALERTS_TOKEN: &str = "demo-alerts";
/// Each token's name, role, secret and file.
const TOKENS: [(&str, Role, &str, &str); 3] = [
    ("operator", Role::Operate, OPERATOR_TOKEN, "operator.token"),
    ("technician", Role::Technician, TECHNICIAN_TOKEN, "technician.token"),
    ("alertmanager", Role::Alerts, ALERTS_TOKEN, "alerts.token"),
];

const NIGHTS_CALENDAR: &str = "\
calendar: nights
zone: UTC
open:
  - {days: [mon, tue, wed, thu, fri, sat, sun], from: 22:00, to: 06:00}
";

const ROLLING_UPDATE: &str = "\
# The rolling update that `pitlane demo rolling-update` starts.
round: demo-update
work: upgrade
except: [pve5]   # customers would notice its drain, so it needs a date
first: {nodes: 1, soak: 5m}
soak: 2m
# when: nights
";

/// Writes the files that a user may edit, unless an earlier run has left them.
pub(super) fn write_missing_files(dir: &Path) -> anyhow::Result<()> {
    let mut files = vec![(ROLLING_UPDATE_FILE, ROLLING_UPDATE.to_owned())];
    let mut entries = "tokens:\n".to_owned();
    for (name, role, secret, file) in TOKENS {
        let token = KnownToken { name: name.to_owned(), role, sha256: Sha256::digest(secret).into(), clusters: None };
        entries += &format!("  - {}\n", format_token_entry(&token));
        files.push((file, format!("{secret}\n")));
    }
    files.push(("tokens.yaml", entries));
    create_private_dir(&dir.join("policies"))?;
    files.push(("policies/nights.calendar.yaml", NIGHTS_CALENDAR.to_owned()));
    files.extend(shipped::POLICIES.map(|(file, text)| (file, text.to_owned())));
    files
        .iter()
        .filter(|(file, _)| !dir.join(file).exists())
        .try_for_each(|(file, text)| replace_file(&dir.join(file), text.as_bytes()))
}

/// Writes the configuration for this run, whose ports and certificates are new.
pub(super) fn write_configuration(dir: &Path, api: &SimApiServer, listen: SocketAddr) -> anyhow::Result<()> {
    let endpoints: String =
        api.endpoints.iter().map(|(node, url)| format!("    - {{node: {node}, url: \"{url}\"}}\n")).collect();
    let config = format!(
        "\
# The demo's configuration. Each start writes it again; until then, `pitlane reload` applies your changes to the
# mode, budgets, limits, packing, monitor, policies and tokens.
# Ceph, the helper, the restore script and its tests, sensors, BMCs, customers and the status page are simulated inside
# the demo, so they have no section here, and `pitlane config check` misses them. After its first repair, the demo asks
# for approval in every policy, may shut down a guest that cannot migrate, and soaks for at most 20 minutes.
mode: approve
state: state
policies: policies
kill_file: kill
self: {{outside: true}}
proxmox:
  endpoints:
{endpoints}  token_file: proxmox.token
  ca_file: pve-root-ca.pem
http:
  listen: {listen}
  tokens_file: tokens.yaml
monitor: {{proxmox: true, bmc: true}}
budgets:
  drains_per_day_max: 20
  attempts_per_node: {{max: 10, within: 1d}}
packing:
  nic_mbps: 10000
recovery:
  accept_backup_privileges: true
  back_within: 1h
  lose_at_most: 26h
  promised: {{initech: 30m}}
  promised_loss: {{initech: 25h}}
"
    );
    let SimApiToken { id, secret, .. } = SimApiToken::for_pitlane(PVE_SECRET);
    replace_file(&dir.join("proxmox.token"), format!("{id}={secret}\n").as_bytes())?;
    replace_file(&dir.join("pve-root-ca.pem"), api.ca_pem.as_bytes())?;
    replace_file(&dir.join(CONFIG_FILE), config.as_bytes())
}

/// Writes a private file through a temporary one, so that a kill leaves the previous version intact.
pub(super) fn replace_file(path: &Path, content: &[u8]) -> anyhow::Result<()> {
    pitlane_files::write_atomically(path, content, 0o600, None).with_context(|| format!("writing {}", path.display()))
}

pub(super) fn create_private_dir(dir: &Path) -> anyhow::Result<()> {
    let created = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(dir);
    created.with_context(|| format!("creating {}", dir.display()))
}
