//! Loads the configuration of one cluster: `pitlane.yaml` and the files that it refers to.

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use pitlane_model::api::access::KnownToken;
use pitlane_model::calendar::Calendar;
use pitlane_model::people::People;
use pitlane_model::roles::AccessRight;
use pitlane_model::rules::recovery::RecoveryRules;
use pitlane_model::rules::rounds::{FleetPeers, RoundRules};
use pitlane_model::rules::{
    AlarmsSetup, AlertSources, BackupRequired, CephSetup, HelperSetup, Policy, RecoveryLimits, Rules,
};
use pitlane_model::text::translations::Translations;

use super::file::{self, ConfigFile};
use super::mistakes::{Mistake, Mistakes, SourcePosition};
use super::names::references::NameReferences;
use super::reader::{CheckedDocument, parse_and_resolve};
use super::section::SectionChecker;
use super::tables::{LoadedTables, load_tables};
use super::tickets::{self, TicketKind};
use super::tokens::parse_tokens_file;
use super::{customers, files, notify, own_location, policy, texts};

/// The loaded configuration of a cluster. It dereferences to the `ConfigFile` with the settings as written.
#[derive(Clone, Debug)]
pub struct ClusterConfig {
    pub file: ConfigFile,
    /// The part of the configuration that decisions use.
    pub rules: Rules,
    /// The texts of customer letters and of the status page.
    pub texts: Arc<Translations>,
    /// The API tokens and their roles.
    pub tokens: Vec<KnownToken>,
    /// All calendars in the policy directory, whether or not a policy refers to them.
    pub calendars: Vec<Calendar>,
    /// While one of these files exists, no new work is started.
    pub kill_files: Vec<PathBuf>,
    /// The mistake to report if the mode is `act` but the section `self` is missing. That section says where pitlane
    /// itself runs.
    pub missing_self: Option<Mistake>,
    /// Files that only the service should be able to read, each with the key that names it.
    pub private_files: Vec<(String, PathBuf)>,
    /// Notes about settings that are valid but may be unintended.
    pub notes: Vec<Mistake>,
    pub tables: LoadedTables,
    pub names: NameReferences,
}

impl Deref for ClusterConfig {
    type Target = ConfigFile;

    fn deref(&self) -> &ConfigFile {
        &self.file
    }
}

/// Reads the configuration and the policies, tokens and secrets that it refers to.
///
/// # Errors
/// All mistakes in all files.
pub fn load_cluster_config(path: &Path) -> Result<ClusterConfig, Mistakes> {
    let mut mistakes = Mistakes::for_file(path.display().to_string());
    let config = read_config_document(path, SourcePosition::START, &mut mistakes).and_then(|document| {
        report_fleet_keys_in_cluster_file(&document, &mut mistakes);
        build_cluster_config(document, None, &mut mistakes)
    });
    let mut config = mistakes.into_result(config)?;
    load_tables(&mut config);
    Ok(config)
}

/// Parses one file and resolves its references. An unreadable file is reported at `reference_position`.
pub(crate) fn read_config_document(
    path: &Path,
    reference_position: SourcePosition,
    mistakes: &mut Mistakes,
) -> Option<CheckedDocument> {
    let text = files::read_text_or_report(path, reference_position, mistakes)?;
    mistakes.switch_to_file(path.display().to_string());
    parse_and_resolve::<ConfigFile>(path.parent().unwrap_or(Path::new(".")), &text, mistakes)
}

/// Reports fleet settings in the file of a single cluster.
pub(crate) fn report_fleet_keys_in_cluster_file(document: &CheckedDocument, mistakes: &mut Mistakes) {
    let file = &mut SectionChecker::for_document(document, mistakes);
    if file.has_valid_value("clusters") {
        file.report_mistake("clusters", "this is the file of a fleet; name one of its clusters with --cluster");
        return;
    }
    for (key, text) in [
        ("shared_budgets", "they count over several clusters, and here is one; write budgets"),
        ("cluster_labels", "they tell alerts of several clusters apart, and here is one; leave it out"),
    ] {
        if file.has_valid_value(key) {
            file.report_mistake(key, text);
        }
    }
}

/// Builds the configuration from a parsed file and the policies, tokens and templates that it names. The result is
/// valid only if no mistakes were reported.
pub(crate) fn build_cluster_config(
    mut document: CheckedDocument,
    fleet: Option<FleetPeers>,
    mistakes: &mut Mistakes,
) -> Option<ClusterConfig> {
    let own_name = mistakes.current_file().to_owned();
    file::report_general_config_mistakes(&document, mistakes);
    let names = NameReferences::collect_and_respell(&mut document.json);
    tickets::resolve_ticket_template(&mut document, mistakes);
    notify::resolve_notice_templates(&mut document, mistakes);
    let missing_self = mistake_if_own_location_missing(&document, mistakes);
    let named = |key: &str| document.json.pointer(key).and_then(|file| file.as_str()).map(PathBuf::from);
    let tokens = named("/http/tokens_file").and_then(|file| {
        let place = document.root.nearest_node("http.tokens_file").place;
        let text = files::read_text_or_report(&file, place, mistakes)?;
        Some(mistakes.with_mistakes_attributed_to_file(&file, |mistakes| parse_tokens_file(&text, mistakes)))
    });
    let own_dir = Path::new(&own_name).parent().unwrap_or(Path::new("."));
    let holidays = customers::load_holiday_files(&mut SectionChecker::for_document(&document, mistakes), own_dir);
    let texts = SectionChecker::for_document(&document, mistakes)
        .subsection("public")
        .map(|mut public| texts::load_texts(&mut public));
    let texts = texts.unwrap_or_else(texts::shipped_texts);
    let mut file: Option<ConfigFile> = document.deserialize_if_valid(mistakes);
    let policies_dir = named("/policies");
    // Reading the policies switches from file to file. The checks that follow are about this one again.
    let (policies, mut calendars) = mistakes.with_mistakes_attributed_to_file(Path::new(&own_name), |mistakes| {
        policy::load_policy_directory(policies_dir.as_deref(), &holidays.paths, mistakes)
    });
    if policies_dir.is_none() {
        // Drop the shipped calendars. They are only examples, and no shipped policy refers to them.
        calendars = super::calendars::CalendarSet::default();
    }
    super::restore_tests::report_restore_test_mistakes(
        &mut SectionChecker::for_document(&document, mistakes),
        &calendars,
    );
    super::update_schedules::report_update_section_mistakes(
        &mut SectionChecker::for_document(&document, mistakes),
        &calendars,
        fleet.clone(),
    );
    notify::report_unknown_channels_in_policies(&policies, &document, mistakes);
    if let Some(file) = &mut file {
        file.limits.recovery = read_recovery_limits(&SectionChecker::for_document(&document, mistakes));
        if let Some(customers) = &mut file.customers {
            customers.rules.holiday_events = holidays.events_by_country;
        }
        file.tickets = file.tickets.take().filter(|tickets| tickets.kind != TicketKind::Board);
    }
    let tokens = tokens.unwrap_or_default();
    let unused_entries = mistakes.unused.as_mut().map(|unused| unused.take_messages()).unwrap_or_default();
    file.map(|file| ClusterConfig {
        rules: Rules { unused_entries, ..build_rules(&file, &tokens, policies, calendars.to_list(), fleet) },
        texts,
        tokens,
        calendars: calendars.to_list(),
        kill_files: vec![file.kill_file.clone()],
        missing_self,
        private_files: document.private_files,
        notes: mistakes.take_notes(),
        tables: LoadedTables::default(),
        names,
        file,
    })
}

fn build_rules(
    file: &ConfigFile,
    tokens: &[KnownToken],
    policies: Vec<Policy>,
    calendars: Vec<Calendar>,
    fleet: Option<FleetPeers>,
) -> Rules {
    let endpoints = file.proxmox.as_ref().map(|proxmox| proxmox.endpoints.as_slice()).unwrap_or_default();
    let mut mapping = file.mapping.to_mapping(file.cluster.as_deref(), endpoints);
    if file.monitor.webhook {
        mapping.bmc_hosts = file.bmc.map_hosts_to_nodes();
    }
    let silences = file.alertmanager.as_ref().and_then(|alertmanager| alertmanager.silences.as_ref());
    Rules {
        mode: file.mode,
        policies,
        ceph: file.ceph.setup,
        ceph_through_helper: file.ceph.setup == CephSetup::Hyperconverged
            && file.ceph.client.is_none()
            && file.helper.is_some(),
        helper: if file.helper.is_some() { HelperSetup::Installed } else { HelperSetup::Absent },
        maintenance_api: file.proxmox.as_ref().is_some_and(|proxmox| proxmox.maintenance_api),
        alarms: if file.alertmanager.is_some() { AlarmsSetup::Polled } else { AlarmsSetup::Delivered },
        alert_sources: AlertSources {
            has_prometheus: file.prometheus.is_some(),
            has_receiver: file.alertmanager.as_ref().is_some_and(|alertmanager| alertmanager.receiver.is_some()),
            has_senders: file.http.has_alert_certificates()
                || tokens.iter().any(|token| token.role.has_right(AccessRight::DeliverAlerts)),
        },
        budgets: file.budgets.clone(),
        limits: file.limits.clone(),
        packing: file.packing.clone(),
        notify: file.notify.to_rules(),
        own: own_location::detect_own_location(file.own.as_ref()),
        silences: silences.and_then(|silences| Some(silences.to_rules(file.cluster.clone()?, &mapping))),
        mapping,
        shared: None,
        people: People(file.http.people.clone()),
        monitor: super::monitor::build_monitor_rules(file),
        public: file.public.is_some(),
        has_technicians: super::jobs::has_technicians(file, tokens),
        work_orders: super::jobs::build_work_order_rules(file),
        unused_entries: Vec::new(),
        customers: file.customers.as_ref().map(|customers| customers.rules.clone()),
        recovery: RecoveryRules {
            machines: file.jobs.machines.clone().into(),
            service: file.public.as_ref().and_then(|public| public.services.first().cloned()),
            power_nodes: file.bmc.nodes_with_power_account(),
            has_restore_key: file.helper.as_ref().is_some_and(|helper| helper.restore_key.is_some()),
            ..file.recovery.clone()
        },
        rounds: RoundRules {
            allowed: file.helper.as_ref().is_some_and(|helper| helper.work_key.is_some()),
            calendars,
            schedules: file.updates.schedules.clone(),
            fleet,
        },
    }
}

/// Reads the recovery limits. In the file they are ordinary keys of the section `limits`, while the model has a
/// separate type for them.
fn read_recovery_limits(file: &SectionChecker) -> RecoveryLimits {
    let required = match file.get("limits.require_backup") {
        Some(true) => BackupRequired::Yes,
        _ => BackupRequired::No,
    };
    RecoveryLimits { required, ..file.get("limits").unwrap_or_default() }
}

/// Detects that the mode is `act` but the section `self` is missing. No node is drained in that state.
///
/// The configuration is still accepted, because the service must be able to start and undo the changes that it owes.
fn mistake_if_own_location_missing(document: &CheckedDocument, mistakes: &Mistakes) -> Option<Mistake> {
    let acts = document.json["mode"] == "act" && document.json.get("self").is_none();
    let text = "mode act needs to know where pitlane itself runs, and lets no node leave before; write self: {vmid: N}, {node: \
               NAME} or {outside: true}";
    acts.then(|| Mistake::new(mistakes.current_file(), document.root.nearest_node("mode").place, text))
}
