//! `pitlane init`: sets pitlane up from scratch, gives a verdict for each node, and offers automatic repairs. One script, run as root on one
//! member, creates pitlane's access to the cluster. Its output and what the cluster reports become the configuration.
//! Every step is repeatable, so an interrupted run can be resumed.

mod access;
pub(crate) mod backup_access;
mod ceph_key;
mod config_diff;
mod config_dir;
mod config_output;
mod config_updates;
mod confirmation;
mod ending;
mod file_change;
mod first_operator;
mod host;
mod login;
mod member_script;
mod monitor;
mod optional_scripts;
mod own_certificate;
mod questions;
mod repairs;
mod runs_on;
mod script_output;
mod service_start;
mod shipped_policies;
mod ssh_keys;
mod summary;
mod terminal;
mod undo;
mod unfinished;

use std::collections::BTreeMap;
use std::io::{IsTerminal as _, Write as _};
use std::path::Path;

pub(crate) use access::SshAddress;
use access::{CA_FILE, ClusterAccess};
use config_dir::ConfigDir;
pub(crate) use config_dir::service_uid_gid;
use confirmation::ask_for_confirmation;
use login::RootLogin;
use member_script::{MEMBER_SCRIPT, assemble_script, quote_verbatim, run_script_on_member, setup_script_variables};
pub(crate) use monitor::MonitorSetup;
use optional_scripts::{RESTORE_SCRIPT, UPDATE_SCRIPT};
use pitlane_config::shipped;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::time::Time;
use ssh_keys::read_or_generate_ssh_public_key;
use unfinished::UnfinishedRun;

use super::args::InitArgs;
use super::check;
use super::discover::{DiscoveryError, ExistingSetup, render_config_yaml};
use super::exit::{CliError, CliExit, CliResult};
use super::question::ask_with_default_yes;
use super::{GlobalArgs, LocalBackend, Printer, input};

/// What every step of one run needs.
#[derive(Clone, Copy)]
struct InitRun<'a> {
    global: &'a GlobalArgs,
    args: &'a InitArgs,
    config_dir: &'a ConfigDir,
    backend: &'a dyn LocalBackend,
    printer: Printer,
}

fn usage_error(text: impl Into<Message>) -> CliError {
    CliError::new(CliExit::Usage, text)
}

pub(crate) async fn run_init(
    global: &GlobalArgs,
    args: &InitArgs,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    if args.host_only {
        return host::run_host_setup(global, printer).await;
    }

    let dir = global.config.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
    args.member.as_deref().map(RootLogin::parse).transpose()?;
    if args.undo {
        let config_dir = ConfigDir::open(dir)?;
        return run_until_interrupted(
            undo::run_init_undo(global, args, &config_dir, backend, printer),
            "The same command continues where it stopped",
        )
        .await;
    }
    let monitor_options = monitor::read_monitor_options(args)?;
    let mut sets_host_up = printer.is_interactive() && !args.yes && !args.print && host::can_set_host_up(global);
    match (&args.member, &args.answer) {
        (Some(member), None) => {
            let question = confirmation::describe_setup(args, dir, is_set_up_already(global), sets_host_up);
            ask_for_confirmation(member, &question, args.yes).await?;
        }
        (_, Some(_)) if sets_host_up => {
            let offer = format!("pitlane's service needs a place. {}", host::HOST_SETUP_TEXT);
            sets_host_up = ask_with_default_yes(offer, "Create them?").await;
        }
        (None, None) if !args.print => {
            return Err(usage_error(message!(
                "which cluster? Name one of its nodes: [pitlane init root@192.0.2.11]\nWithout a root login from here: [pitlane init \
                 --print] > setup.sh, run it as root on a member, and bring its output back: [pitlane init --answer FILE]"
            )));
        }
        _ => {}
    }

    // This comes before any file is written, because the files belong to the user that it creates.
    if sets_host_up {
        host::create_user_and_unit(printer).await?;
    }

    let config_dir = ConfigDir::open(dir)?;
    let again = message!(
        "The same command goes on, and keeps what was tested; [pitlane init --undo root@NODE] removes \
         what was created"
    );
    let run = InitRun { global, args, config_dir: &config_dir, backend, printer };
    run_until_interrupted(perform_setup(run, monitor_options), again).await
}

fn is_set_up_already(global: &GlobalArgs) -> bool {
    global.config.exists() && global.config.with_file_name("secrets").join("proxmox").exists()
}

/// Runs `work`. On Ctrl-C or Ctrl-D it fails with `resume_hint`, which says how to resume.
async fn run_until_interrupted(work: impl Future<Output = CliResult>, resume_hint: impl Into<Message>) -> CliResult {
    let interrupted = CliError::new(CliExit::Interrupted, message!("interrupted. {}", resume_hint.into()));
    tokio::select! {
        ended = work => ended,
        _ = tokio::signal::ctrl_c() => Err(interrupted),
        () = terminal::END_OF_INPUT.notified() => Err(interrupted),
    }
}

/// Performs the setup once the user has confirmed it. Every step is repeatable.
async fn perform_setup(run: InitRun<'_>, monitor_options: Option<MonitorSetup>) -> CliResult {
    let InitRun { global, args, config_dir, backend, printer } = run;
    let may_ask = printer.is_interactive() && !args.yes;
    let mut unfinished = if may_ask { UnfinishedRun::load(config_dir)? } else { UnfinishedRun::default() };
    unfinished.is_first |= may_ask && !global.config.exists();
    let is_upgrade = is_set_up_already(global) && !unfinished.is_first;

    let key = read_or_generate_ssh_public_key(config_dir, "secrets/hand", "pitlane").await?;
    let variables = setup_script_variables(&key, !config_dir.has_file("secrets/proxmox"), args);
    let variables = variables + &RESTORE_SCRIPT.build_script_variables(args.restore_key, config_dir).await?;
    let variables = variables + &UPDATE_SCRIPT.build_script_variables(args.update_key, config_dir).await?;
    let uses_ceph_key = ceph_key::is_ceph_key_configured(global);
    let variables = variables + if uses_ceph_key { "CEPH_KEY=1\n" } else { "CEPH_KEY=\n" };
    let script = assemble_script(MEMBER_SCRIPT, &variables);
    if args.print {
        let _ = std::io::stdout().write_all(script.as_bytes());
        return Ok(CliExit::Done);
    }
    let text = match (&args.answer, &args.member) {
        (Some(file), _) => input::read_text(file)?,
        (None, member) => run_script_on_member(member.as_deref().unwrap_or_default(), &script).await?,
    };
    let sections = script_output::parse_script_output_sections(&text).ok_or_else(|| {
        let again = match args.answer {
            Some(_) => "Copy the file again, or run the script again on the node",
            None => "Run the same command again",
        };
        usage_error(format!("the script's output is incomplete: it has to end with `--- end`. {again}"))
    })?;
    save_setup_files(config_dir, &sections, !global.config.exists())?;
    let token = first_operator::ensure_first_operator_token_file(config_dir)?;
    let ClusterAccess { cluster: found, proxmox, ssh_addresses, is_api_configured_well, warnings } =
        connect_to_cluster(global, args, &sections, config_dir, backend).await?;
    warnings.iter().for_each(|warning| printer.print_hint(message!("WARNING: {warning}")));
    if !warnings.is_empty() {
        printer.print_hint("Run the same command again when this host can reach every node.\n");
    }
    let members: Vec<_> = found.nodes.keys().collect();
    let backup_token_files = match &found.backup_storages {
        Some(storages) => backup_access::adopt_token_files(storages, config_dir)?,
        None => Default::default(),
    };
    let runs_on = runs_on::determine_own_location(global, args, &found).await?;
    let monitor = monitor::determine_monitor_setup(monitor_options, run, &members, &sections, &mut unfinished).await?;
    let ready = ExistingSetup {
        name: config_output::choose_cluster_name(&global.config, found.name.as_deref()),
        restore_key: RESTORE_SCRIPT.is_set_up(&sections, config_dir),
        update_key: UPDATE_SCRIPT.is_set_up(&sections, config_dir),
        backup_token_files,
        asks_before_moving: !args.yes && std::io::stdin().is_terminal(),
        helper: !sections.get("known_hosts").is_none_or(String::is_empty),
        ceph_key: uses_ceph_key,
        tokens: config_dir.has_file("tokens.yaml"),
        policies: true,
        maintenance_api: args.maintenance_api || sections.contains_key("maintenance-api"),
        ssh_addresses,
        domains: access::parse_dns_domains_by_node(&sections).into_values().collect(),
        runs_on,
        monitor,
    };
    for (file, password) in ready.monitor.iter().flat_map(MonitorSetup::list_password_files) {
        config_dir.write_file(&file, &password, true)?;
    }
    if unfinished.is_first {
        unfinished.save()?;
    }

    let yaml = render_config_yaml(&found, &proxmox, &ready);
    let has_new_lines = may_ask && config_output::offer_missing_lines(global, &yaml).await?;
    let written = config_output::write_discovered_config(
        global,
        config_dir,
        &yaml,
        &ready,
        is_api_configured_well,
        has_new_lines,
    )?;
    printer.print_hint(&written.text);
    let discovered = GlobalArgs { config: written.file, ..global.clone() };
    warn_about_pin_expiry(&discovered, &members, backend, printer).await;
    let has_new_certificate = renew_own_certificate(run)?;

    let (verdicts, situations) = match check::compute_verdicts_without_service(&discovered, backend).await {
        Ok(judged) => (judged.verdicts, judged.situations),
        // The questions do not depend on the verdicts.
        Err(error) if may_ask && error.exit == CliExit::Unseen => {
            printer.print_hint(message!("WARNING: {}", error.text));
            Default::default()
        }
        Err(error) => return Err(error),
    };
    let summary = summary::SetupSummary {
        global,
        found: &found,
        ready: &ready,
        verdicts: &verdicts,
        situations: &situations,
        config_dir,
        is_upgrade,
        may_stop_cluster: sections.contains_key("cluster-stop"),
    };
    summary.print(args, token.as_deref(), printer);
    summary.describe_missing_access().into_iter().for_each(|text| printer.print_hint(text));
    if !may_ask {
        printer.print_hint(summary.describe_next_command());
        return Ok(CliExit::Done);
    }

    let has_changed_files = has_new_lines || has_new_certificate;
    ending::SetupEnding { run, summary, sections: &sections, unfinished, has_changed_files }
        .offer_repairs_and_service()
        .await
}

/// Returns whether the certificate of the web UI was renewed.
fn renew_own_certificate(run: InitRun<'_>) -> Result<bool, CliError> {
    let config = pitlane_config::load_cluster_config(&run.global.config).ok();
    let Some(host) = config.as_ref().and_then(repairs::find_public_host) else { return Ok(false) };

    let is_renewed = own_certificate::renew_certificate_if_due(&host, run.config_dir, Time::now())?;
    if is_renewed {
        run.printer.print_hint(message!(
            "The certificate of the web UI is renewed. [pitlane reload] makes the service use it."
        ));
    }
    Ok(is_renewed)
}

/// Finds the addresses at which the nodes answer, and saves their host keys for these addresses.
async fn connect_to_cluster(
    global: &GlobalArgs,
    args: &InitArgs,
    sections: &BTreeMap<String, String>,
    config_dir: &ConfigDir,
    backend: &dyn LocalBackend,
) -> Result<ClusterAccess, CliError> {
    let service = pitlane_config::load_service_config(&global.config).ok();
    let existing = service.as_ref().and_then(|service| service.find_cluster(global.cluster.as_deref()).ok());
    let access = match access::find_cluster_access(sections, args, existing, config_dir, backend).await {
        // The token was deleted on the cluster, so the stored secret is useless.
        Err(DiscoveryError::NotAuthenticated(error)) if !sections.contains_key("proxmox") => {
            config_dir.remove_file("secrets/proxmox")?;
            let text = message!(
                "{error}\nThe stored API token is no longer valid, and was removed. Run the same command again to create a new one"
            );
            return Err(CliError::new(error.exit, text));
        }
        access => access?,
    };

    let lines = access.ssh_addresses.iter().filter_map(|address| address.known_hosts_line.as_deref());
    ssh_keys::save_host_keys(config_dir, &lines.collect::<String>())?;
    Ok(access)
}

/// Prints a warning with the expiry date of the pinned certificate that expires first. Proxmox renews a node's certificate
/// by itself, so those count whatever their date.
async fn warn_about_pin_expiry(
    global: &GlobalArgs,
    members: &[&NodeName],
    backend: &dyn LocalBackend,
    printer: Printer,
) {
    let Ok(service) = pitlane_config::load_service_config(&global.config) else { return };
    let Ok(config) = service.find_cluster(global.cluster.as_deref()) else { return };
    let mut pins = backend.certificate_pin_states_by_server(config).await;
    pins.retain(|server, pin| {
        members.iter().any(|node| node.as_str() == server) || pin.is_server_access_lost_or_expiring(Time::now())
    });
    let first = pins.iter().min_by_key(|(_, pin)| match pin {
        PinState::Matches { expires_at, .. } => Some(*expires_at),
        PinState::Replaced { .. } => None,
    });
    if let Some((server, pin)) = first {
        printer.print_hint(message!("WARNING: {:stored}\n", pin.describe(server)));
    }
}

/// Saves the credentials and files from the script's output, and the shipped policies and calendars.
fn save_setup_files(
    config_dir: &ConfigDir,
    script_output_sections: &BTreeMap<String, String>,
    is_new_site: bool,
) -> Result<(), CliError> {
    let files = [
        ("proxmox", "secrets/proxmox", true),
        ("ceph.client.pitlane.keyring", "secrets/ceph.client.pitlane.keyring", true),
        ("ceph.conf", "ceph.conf", false),
    ];
    for (part, file, secret) in files {
        if let Some(text) = script_output_sections.get(part).filter(|text| !text.is_empty()) {
            config_dir.write_file(file, text, secret)?;
        }
    }
    // The operator may have added the authority of the nodes' own certificates to this file.
    if let Some(authority) = script_output_sections.get(CA_FILE)
        && !config_dir.read_file_if_present(CA_FILE).is_ok_and(|earlier| earlier.contains(authority))
    {
        config_dir.write_file(CA_FILE, authority, false)?;
    }
    if let Some(reported) = script_output_sections.get("known_hosts") {
        ssh_keys::save_host_keys(config_dir, reported)?;
    }
    // Later, the operator may have edited, renamed or removed any of them.
    if is_new_site || !config_dir.has_file("policies") {
        for (path, text) in
            shipped::POLICIES.iter().chain(&shipped::CALENDARS).filter(|(path, _)| !config_dir.has_file(path))
        {
            config_dir.write_file(path, text, false)?;
        }
    }
    Ok(())
}

/// Parses the section `name` as lines of a key and a value, separated by a space.
fn parse_section_key_values(sections: &BTreeMap<String, String>, name: &str) -> BTreeMap<String, String> {
    let lines = sections.get(name).into_iter().flat_map(|text| text.lines());
    lines.filter_map(|line| line.split_once(' ')).map(|(a, b)| (a.to_owned(), b.to_owned())).collect()
}
