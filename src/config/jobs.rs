//! The section `jobs`: what the technician's job sheet shows in addition to the case.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::api::access::KnownToken;
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::ids::NodeName;
use pitlane_model::machines::MachineDetails;
use pitlane_model::roles::Role;
use pitlane_model::rules::WorkOrderRules;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{ClusterConfig, ConfigFile};

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct JobSettings {
    /// The phone number that a technician at the server can call.
    #[schemars(length(max = 40), extend("examples" = ["+44 1632 960123"]))]
    pub phone: Option<String>,
    /// The location and serial number of each server, by node name.
    pub machines: BTreeMap<NodeName, MachineDetails>,
    /// The same data as a CSV file, exported from a spreadsheet or an inventory. Entries in `machines` take precedence.
    #[schemars(extend("format" = "path"))]
    pub machines_file: Option<PathBuf>,
    /// The directory for technicians' photos. Default: `photos` in the state directory. Several instances need a shared
    /// one.
    #[schemars(extend("format" = "path"))]
    pub photos: Option<PathBuf>,
    /// Lets a technician confirm on the job sheet that a failed node is off, which releases its guests for recovery.
    pub confirm_power_off: bool,
}

/// Whether the site has a ticket system, a way for technicians to sign in, or settings for job sheets.
pub(crate) fn has_technicians(file: &ConfigFile, tokens: &[KnownToken]) -> bool {
    let proxmox_grants = file.sign_in.proxmox.iter().flat_map(|proxmox| proxmox.role_grants());
    let grants = proxmox_grants.chain(file.sign_in.oidc.iter().flat_map(|oidc| oidc.role_grants()));
    let mut roles = tokens.iter().map(|token| token.role).chain(grants.map(|grant| grant.role));
    file.tickets.is_some() || file.jobs.is_meant_for_job_sheets() || roles.any(|role| role == Role::Technician)
}

pub(crate) fn build_work_order_rules(file: &ConfigFile) -> WorkOrderRules {
    WorkOrderRules {
        phone: file.jobs.phone.clone(),
        has_sheet_link: file.http.public_url.is_some(),
        has_ticket_system: file.tickets.is_some(),
    }
}

impl JobSettings {
    /// Serial numbers alone do not count, because they also identify the BMCs.
    fn is_meant_for_job_sheets(&self) -> bool {
        let has_places = self.machines_file.is_some() || self.machines.values().any(|one| !one.place.is_empty());
        has_places || self.phone.is_some() || self.photos.is_some() || self.confirm_power_off
    }
}

impl ClusterConfig {
    /// Builds the settings for technicians' job sheets. `path_prefix` precedes the paths of this cluster's pages:
    /// `/clusters/NAME` in a fleet.
    pub fn job_sheet_settings(&self, path_prefix: &str) -> JobSheetSettings {
        let root = self.http.public_url.as_deref().map(|url| url.trim_end_matches('/'));
        // The access codes of job sheets are derived from the Proxmox API token. It is a suitable secret: it is long,
        // known to every instance, and never shown to users.
        let secret = self.proxmox.as_ref().map_or("", |proxmox| proxmox.api_token());
        let mut jobs = JobSheetSettings::new(secret, root.map(|root| format!("{root}{path_prefix}")));
        let JobSettings { phone, machines, photos, confirm_power_off, .. } = self.file.jobs.clone();
        // Each cluster gets its own subdirectory, because case numbers repeat across clusters.
        let shared = |dir: PathBuf| dir.join(path_prefix.rsplit('/').next().unwrap_or_default());
        jobs.photos = Some(photos.map_or_else(|| self.file.state.join("photos"), shared));
        jobs.phone = phone;
        jobs.machines = machines.into();
        jobs.may_confirm_power_off = confirm_power_off;
        jobs
    }
}
