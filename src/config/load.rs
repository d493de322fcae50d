//! Everything that one cluster's service is told: `pitlane.yaml`, and the other files that it names.

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use pitlane_model::access::KnownToken;
use pitlane_model::calendar::Calendar;
use pitlane_model::recovery::RecoveryRules;
use pitlane_model::round::RoundRules;
use pitlane_model::rules::{AlarmsSetup, HelperSetup, Policy, RecoveryLimits, Required, Rules};
use pitlane_model::texts::Texts;

use super::customers::ListReader;
use super::file::{self, ConfigFile};
use super::mistakes::{Mistake, Mistakes, Place};
use super::reader::{Document, read_in};
use super::section::Section;
use super::tickets::{self, TicketKind};
use super::tokens::read_tokens;
use super::{files, machines, notify, own, policy, texts};

/// The configuration of a cluster. Each setting is where the file has it.
#[derive(Clone, Debug)]
pub struct Config {
    pub file: ConfigFile,
    /// What decisions need of it.
    pub rules: Rules,
    /// What customers read.
    pub texts: Arc<Texts>,
    /// Who may ask what.
    pub tokens: Vec<KnownToken>,
    /// All that lie beside the configured policies, named by one of them or not.
    pub calendars: Vec<Calendar>,
    /// While one of these is there, nothing new is begun.
    pub kill_files: Vec<PathBuf>,
    /// Where `self` is missing although mode act needs it.
    pub self_unsaid: Option<Mistake>,
    /// Files for the service alone, each with the key that names it.
    pub private_files: Vec<(String, PathBuf)>,
    /// What is right in the files, and may have been meant otherwise.
    pub notes: Vec<Mistake>,
}

impl Deref for Config {
    type Target = ConfigFile;

    fn deref(&self) -> &ConfigFile {
        &self.file
    }
}

/// Reads the configuration and everything that it names: policies, tokens, secrets.
///
/// # Errors
/// All mistakes of all files together.
pub fn load(path: &Path) -> Result<Config, Mistakes> {
    let mut mistakes = Mistakes::of(path.display().to_string());
    let config = open(path, Place::START, &mut mistakes).and_then(|document| {
        check_alone(&document, &mut mistakes);
        config(document, &mut mistakes)
    });
    mistakes.or(config)
}

/// One file's contents, with what it names. `named`: where the file's own name stands.
pub fn open(path: &Path, named: Place, mistakes: &mut Mistakes) -> Option<Document> {
    let text = files::text_or_mistake(path, named, mistakes)?;
    mistakes.turn_to(path.display().to_string());
    read_in::<ConfigFile>(path.parent().unwrap_or(Path::new(".")), &text, mistakes)
}

/// What a file must not say that is of one cluster by itself.
pub fn check_alone(document: &Document, mistakes: &mut Mistakes) {
    let file = &mut Section::of(document, mistakes);
    if file.has("clusters") {
        file.wrong("clusters", "this is the file of a fleet; name one of its clusters with --cluster");
        return;
    }
    for (key, text) in [
        ("shared_budgets", "they count over several clusters, and here is one; write budgets"),
        ("cluster_labels", "they tell alerts of several clusters apart, and here is one; leave it out"),
    ] {
        if file.has(key) {
            file.wrong(key, text);
        }
    }
}

/// What the file means, with the policies, tokens and templates that it names. A value is good only where there are no mistakes.
pub fn config(mut document: Document, mistakes: &mut Mistakes) -> Option<Config> {
    let own_name = mistakes.file().to_owned();
    file::check(&document, mistakes);
    tickets::read_template(&mut document, mistakes);
    notify::read_templates(&mut document, mistakes);
    let self_unsaid = self_unsaid(&document, mistakes);
    let named = |key: &str| document.json.pointer(key).and_then(|file| file.as_str()).map(PathBuf::from);
    let tokens = named("/http/tokens_file").and_then(|file| {
        let place = document.root.at("http.tokens_file").place;
        let text = files::text_or_mistake(&file, place, mistakes)?;
        Some(mistakes.within(&file, |mistakes| read_tokens(&text, mistakes)))
    });
    let machines = named("/jobs/machines_file").and_then(|file| {
        let place = document.root.at("jobs.machines_file").place;
        let text = files::text(&file)
            .map_err(|why| mistakes.note(place, format!("{why}; job sheets lack it")))
            .ok()?;
        Some(mistakes.within(&file, |mistakes| machines::read(&text, mistakes)))
    });
    let texts = Section::of(&document, mistakes).within("public").map(|mut public| texts::load(&mut public));
    let texts = texts.unwrap_or_else(texts::shipped);
    let mut file: Option<ConfigFile> = document.value(mistakes);
    let policies_dir = named("/policies");
    let (policies, mut calendars) = policy::load_all(policies_dir.as_deref(), mistakes);
    if policies_dir.is_none() {
        // No shipped policy names one of the shipped calendars: they are examples.
        calendars.clear();
    }
    notify::check_policies(&policies, &document, mistakes);
    if let Some(file) = &mut file {
        file.limits.recovery = recovery(&Section::of(&document, mistakes));
        for (node, machine) in machines.unwrap_or_default() {
            file.jobs.machines.entry(node).or_insert(machine);
        }
        if let Some((reader, path)) = ListReader::of(file, texts.clone()).zip(named("/customers/file"))
            && let Err(why) = reader.file(&path, mistakes)
        {
            mistakes.turn_to(&own_name);
            mistakes.note(
                document.root.at("customers.file").place,
                format!("{why}; until then no letter leaves"),
            );
        }
        file.tickets = file.tickets.take().filter(|tickets| tickets.kind != TicketKind::Board);
    }
    file.map(|file| Config {
        rules: rules(&file, policies, calendars.clone()),
        texts,
        tokens: tokens.unwrap_or_default(),
        calendars,
        kill_files: vec![file.kill_file.clone()],
        self_unsaid,
        private_files: document.private,
        notes: mistakes.take_notes(),
        file,
    })
}

fn rules(file: &ConfigFile, policies: Vec<Policy>, calendars: Vec<Calendar>) -> Rules {
    let endpoints = file.proxmox.as_ref().map(|proxmox| proxmox.endpoints.as_slice()).unwrap_or_default();
    let mapping = file.mapping.rules(file.cluster.as_deref(), endpoints);
    let silences = file.alertmanager.as_ref().and_then(|alertmanager| alertmanager.silences.as_ref());
    Rules {
        mode: file.mode,
        policies,
        ceph: file.ceph.setup,
        helper: if file.helper.is_some() { HelperSetup::Installed } else { HelperSetup::Absent },
        alarms: if file.alertmanager.is_some() { AlarmsSetup::Polled } else { AlarmsSetup::Delivered },
        budgets: file.budgets.clone(),
        limits: file.limits.clone(),
        packing: file.packing.clone(),
        notify: file.notify.rules(),
        own: own::home(file.own.as_ref()),
        silences: silences.and_then(|silences| Some(silences.rules(file.cluster.clone()?, &mapping))),
        mapping,
        shared: None,
        public: file.public.is_some(),
        customers: file.customers.as_ref().map(|customers| customers.rules.clone()),
        recovery: RecoveryRules {
            machines: file.jobs.machines.clone(),
            service: file.public.as_ref().and_then(|public| public.services.first().cloned()),
            ..file.recovery.clone()
        },
        rounds: RoundRules {
            allowed: file.helper.as_ref().is_some_and(|helper| helper.work_key.is_some()),
            calendars,
        },
    }
}

/// The model keeps these together; in the file they stand among the other limits.
fn recovery(file: &Section) -> RecoveryLimits {
    let required = match file.get("limits.require_backup") {
        Some(true) => Required::Yes,
        _ => Required::No,
    };
    RecoveryLimits { required, ..file.get("limits").unwrap_or_default() }
}

/// Mode act, and nobody said where pitlane runs. That is no mistake: a service that holds something has to start and give it
/// back. But no node will leave.
fn self_unsaid(document: &Document, mistakes: &Mistakes) -> Option<Mistake> {
    let acts = document.json["mode"] == "act" && document.json.get("self").is_none();
    acts.then(|| Mistake {
        file: mistakes.file().to_owned(),
        place: document.root.at("mode").place,
        text: "mode act needs to know where pitlane itself runs, and lets no node leave before; write self: {vmid: N}, {node: \
               NAME} or {outside: true}"
            .to_owned(),
    })
}
