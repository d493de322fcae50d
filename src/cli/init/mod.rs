//! `pitlane init`: sets pitlane up from scratch, gives a verdict for each node, and offers automatic repairs. One script, run as root on one
//! member, creates pitlane's access to the cluster. Its output and what the cluster reports become the configuration.
//! Every step is repeatable, so an interrupted run can be resumed.

mod access;
pub(crate) mod backup_access;
mod ceph_key;
mod config_additions;
mod config_diff;
mod config_dir;
mod config_output;
mod ending;
mod first_operator;
mod host;
mod login;
mod monitor;
mod optional_scripts;
mod questions;
mod repairs;
mod runs_on;
mod script_output;
mod service_start;
mod ssh_keys;
mod summary;
mod terminal;
mod undo;

use std::collections::BTreeMap;
use std::io::{BufRead as _, IsTerminal as _, Write as _};
use std::path::Path;
use std::process::Stdio;

pub(crate) use access::SshAddress;
use access::{CA_FILE, ClusterAccess};
use config_dir::ConfigDir;
pub(crate) use config_dir::service_uid_gid;
use login::RootLogin;
pub(crate) use monitor::MonitorSetup;
use optional_scripts::{RESTORE_SCRIPT, UPDATE_SCRIPT};
use pitlane_config::shipped;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::time::Time;
pub(crate) use repairs::RepairSetup;
use sha2::{Digest as _, Sha256};
use ssh_keys::read_or_generate_ssh_public_key;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use super::args::InitArgs;
use super::check;
use super::discover::{DiscoveryError, ExistingSetup, render_config_yaml};
use super::exit::{CliError, CliExit, CliResult};
use super::files::{ARMING_SCRIPT, ARMING_UNIT, HELPER_SCRIPT};
use super::{GlobalArgs, LocalBackend, Printer, input, screen};

const MEMBER_SCRIPT: &str = include_str!("member.sh");
/// The shell code that the setup and undo scripts share.
const CLUSTER_SCRIPT: &str = include_str!("cluster.sh");
const CONFIRMATION_TEXT: &str = "pitlane will create the user pitlane@pve with an API token (read; migrate, start and shut down \
guests), and a root script with its SSH key (HA maintenance mode; list backups; read Ceph and BMCs; set noout).";
const UPGRADE_CONFIRMATION_TEXT: &str = "pitlane has access already. It renews its roles and its scripts, as an \
upgrade needs, and creates what is missing. Your configuration changes only if you agree to the lines.";
const MAINTENANCE_CONFIRMATION_TEXT: &str = "
With --maintenance-api the token also gets Sys.Modify on /. pitlane uses it only for HA maintenance mode, but a thief could
destroy Ceph pools and change backup jobs with it: docs/reference/permissions.md#ha-maintenance-through-the-api";
const CLUSTER_STOP_CONFIRMATION_TEXT: &str = "
With --cluster-stop the token also gets Sys.PowerMgmt on /nodes, and the helper may end backups, disarm HA and set noout
on all hosts. Every node gets a unit that arms HA again after a power failure. A thief could switch all nodes off with that
access: docs/reference/permissions.md#stop-the-cluster";
/// The API token's name; its user is `pitlane@pve`.
const TOKEN_NAME: &str = "ctl";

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
    match (&args.member, &args.answer) {
        (Some(member), None) => {
            let intro = if is_set_up_already(global) { UPGRADE_CONFIRMATION_TEXT } else { CONFIRMATION_TEXT };
            let maintenance = if args.maintenance_api { MAINTENANCE_CONFIRMATION_TEXT } else { "" };
            let cluster_stop = if args.cluster_stop { CLUSTER_STOP_CONFIRMATION_TEXT } else { "" };
            let more = [maintenance, cluster_stop].concat();
            let scripts = [(UPDATE_SCRIPT, args.update_key), (RESTORE_SCRIPT, args.restore_key)]
                .map(|(script, is_requested)| script.describe_for_confirmation(is_requested, dir));
            let question =
                message!("{intro}\nTo read the commands first: [pitlane init --print]{more}{}", scripts.concat());
            ask_for_confirmation(member, &question, args.yes)?;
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
    if !args.yes && !args.print {
        host::offer_host_setup(global, printer).await?;
    }

    let config_dir = ConfigDir::open(dir)?;
    let again = message!(
        "The same command goes on, and asks again for what is not written; [pitlane init --undo root@NODE] removes \
         what was created"
    );
    run_until_interrupted(perform_setup(global, args, monitor_options, &config_dir, backend, printer), again).await
}

fn is_set_up_already(global: &GlobalArgs) -> bool {
    global.config.exists() && global.config.with_file_name("secrets").join("proxmox").exists()
}

/// Runs `work`. On Ctrl-C it fails with `resume_hint`, which says how to resume.
async fn run_until_interrupted(work: impl Future<Output = CliResult>, resume_hint: impl Into<Message>) -> CliResult {
    let resume_hint: Message = resume_hint.into();
    tokio::select! {
        ended = work => ended,
        _ = tokio::signal::ctrl_c() => Err(CliError::new(CliExit::Interrupted, message!("interrupted. {resume_hint}"))),
    }
}

/// Performs the setup once the user has confirmed it. Every step is repeatable.
async fn perform_setup(
    global: &GlobalArgs,
    args: &InitArgs,
    monitor_options: Option<MonitorSetup>,
    config_dir: &ConfigDir,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let is_upgrade = is_set_up_already(global);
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
    save_setup_files(config_dir, &sections)?;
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
    let runs_on = runs_on::determine_own_location(global, args, &found.nodes).await?;
    let monitor =
        monitor::determine_monitor_setup(monitor_options, global, args, &members, &sections, backend, printer).await?;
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
        repairs: None,
    };
    ready.monitor.iter().try_for_each(|monitor| monitor.write_password_files(config_dir))?;
    let yaml = render_config_yaml(&found, &proxmox, &ready);
    let may_ask = printer.is_interactive() && !args.yes;
    let is_new_config = !global.config.exists();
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
    let judged = check::compute_verdicts_without_service(&discovered, backend).await?;
    let summary = summary::SetupSummary {
        global,
        found: &found,
        ready: &ready,
        verdicts: &judged.verdicts,
        situations: &judged.situations,
        config_dir,
        is_upgrade,
        may_stop_cluster: sections.contains_key("cluster-stop"),
    };
    summary.print(args, token.as_deref(), printer);
    if !may_ask || summary.find_missing_access().is_some() {
        printer.print_hint(summary.describe_next_command());
        return Ok(CliExit::Done);
    }

    let own_text = is_new_config.then_some(yaml.as_str());
    let ending =
        ending::SetupEnding { summary, proxmox: &proxmox, sections: &sections, own_text, has_new_lines, backend };
    ending.offer_repairs_and_service(printer).await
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

/// Assembles the script that runs on the member. The template's header comment stays at the top, so that anyone who
/// opens the script sees it first.
fn assemble_script(template: &str, variable_assignments: &str) -> String {
    let (comment, rest) = template.split_once("set -eu\n").unwrap_or(("", template));
    let (_, shared) = CLUSTER_SCRIPT.split_once('\n').unwrap_or(("", CLUSTER_SCRIPT));
    format!("{comment}{variable_assignments}set -eu\n{shared}{rest}")
}

/// Quotes a text of any length for the shell, with its line breaks.
fn quote_verbatim(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

fn setup_script_variables(ssh_public_key: &str, needs_token: bool, args: &InitArgs) -> String {
    let maintenance = if args.maintenance_api { "1" } else { "" };
    let cluster_stop = if args.cluster_stop { "1" } else { "" };
    let token = if needs_token { TOKEN_NAME } else { "" };
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let here: String = host.trim().chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
    // Derive the id of this pitlane installation from its public SSH key, because host names need not be unique.
    let id = hex::encode(&Sha256::digest(ssh_public_key)[..4]);
    format!(
        "TOKEN={token}\nHERE={}\nID={id}\nMAINTENANCE={maintenance}\nCLUSTER_STOP={cluster_stop}\nKEY={}\nHELPER={}\n\
         ARMING={}\n",
        quote_verbatim(&here),
        quote_verbatim(ssh_public_key),
        quote_verbatim(HELPER_SCRIPT),
        quote_verbatim(&build_commands_to_install_arming())
    )
}

fn build_commands_to_install_arming() -> String {
    let script = quote_verbatim(ARMING_SCRIPT);
    let unit = quote_verbatim(ARMING_UNIT);
    format!(
        r#"set -eu
printf %s {script} | install -m 755 /dev/stdin "$ROOT/usr/local/sbin/pitlane-arm-ha"
printf %s {unit} | install -D -m 644 /dev/stdin "$ROOT/etc/systemd/system/pitlane-arm-ha.service"
systemctl --quiet enable --now pitlane-arm-ha.service"#
    )
}

/// Asks the user to confirm, unless `--yes` was given.
fn ask_for_confirmation(member: &str, question: &Message, skip_prompt: bool) -> Result<(), CliError> {
    if skip_prompt {
        return Ok(());
    }
    if !std::io::stdin().is_terminal() {
        return Err(usage_error(message!(
            "there is no terminal on which to confirm; write [pitlane init {member} --yes]"
        )));
    }
    let mut err = std::io::stderr();
    let _ = write!(err, "{}\nGo on? [y/N] ", screen::wrap_message(message!("On {member}, {question}")));
    let _ = err.flush();
    let mut line = String::new();
    let read = std::io::stdin().lock().read_line(&mut line);
    let answer = line.trim().to_ascii_lowercase();
    if read.is_ok() && (answer == "y" || answer == "yes") {
        return Ok(());
    }
    Err(CliError::new(CliExit::Refused, "nothing was changed"))
}

/// Runs the script through ssh and returns its output. ssh itself prompts for the password and the host key.
async fn run_script_on_member(member: &str, script: &str) -> Result<String, CliError> {
    let login = RootLogin::parse(member)?;
    let mut ssh = Command::new("ssh");
    if let Some(port) = login.port {
        ssh.args(["-p", &port.to_string()]);
    }
    ssh.args(["-l", "root", "--", login.host, "sh", "-s"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let failed = |why: &dyn std::fmt::Display| CliError::new(CliExit::Failed, format!("ssh {member}: {why}"));
    let mut child = ssh.spawn().map_err(|why| failed(&why))?;
    if let Some(mut stdin) = child.stdin.take() {
        // Ignore write errors: if the remote side exited early, its own error output says why.
        let _ = stdin.write_all(script.as_bytes()).await;
    }
    let output = child.wait_with_output().await.map_err(|why| failed(&why))?;
    if !output.status.success() {
        let what = match output.status.code() {
            Some(255) => "the login failed".to_owned(),
            _ => format!("the script ended with {}", output.status),
        };
        return Err(failed(&format!("{what}; fix the error above, and run the same command again")));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Saves the credentials and files from the script's output, and the shipped policies and calendars.
fn save_setup_files(config_dir: &ConfigDir, script_output_sections: &BTreeMap<String, String>) -> Result<(), CliError> {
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
    // Never overwrite an existing policy or calendar, which the operator may have edited.
    for (path, text) in
        shipped::POLICIES.iter().chain(&shipped::CALENDARS).filter(|(path, _)| !config_dir.has_file(path))
    {
        config_dir.write_file(path, text, false)?;
    }
    Ok(())
}

/// Parses the section `name` as lines of a key and a value, separated by a space.
fn parse_section_key_values(sections: &BTreeMap<String, String>, name: &str) -> BTreeMap<String, String> {
    let lines = sections.get(name).into_iter().flat_map(|text| text.lines());
    lines.filter_map(|line| line.split_once(' ')).map(|(a, b)| (a.to_owned(), b.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_decide::REQUIRED_PRIVILEGES;
    use pitlane_model::api::rights::{CEPH_CAPABILITIES, TokenRights};
    use pitlane_model::observed::TokenPrivileges;

    use super::MEMBER_SCRIPT;

    fn rights_for_grants(root_privileges: &[&str], vm_privileges: &[&str]) -> TokenRights {
        let owned = |all: &[&str]| all.iter().map(|&one| one.to_owned()).collect();
        let granted = [("/".to_owned(), owned(root_privileges)), ("/vms".to_owned(), owned(vm_privileges))].into();
        TokenRights::from_privileges(&TokenPrivileges { granted }, &REQUIRED_PRIVILEGES)
    }

    #[test]
    fn the_roles_suffice_and_each_removed_privilege_is_reported() {
        let audit = MEMBER_SCRIPT.lines().find_map(|line| line.strip_prefix("AUDIT=")).expect("the first role");
        let more = MEMBER_SCRIPT.lines().find_map(|line| line.strip_prefix("role PitlaneDrain \"$AUDIT,"));
        let audit: Vec<&str> = audit.split(',').collect();
        let more = more.expect("the second role").trim_end_matches('"').split(',');
        let drain: Vec<&str> = audit.iter().copied().chain(more).collect();
        assert_eq!(rights_for_grants(&audit, &drain), TokenRights::default());
        for role in [&audit, &drain] {
            let by_hand = format!("--privs \"{}\"", role.join(","));
            assert!(
                include_str!("../../../docs/reference/permissions.md").contains(&by_hand),
                "the permissions page lacks {by_hand}"
            );
        }
        // Skip Pool.Audit: a drain does not need it, and `doctor` reports it separately.
        for privilege in drain.iter().filter(|one| **one != "Pool.Audit") {
            let without =
                |all: &[&'static str]| -> Vec<&str> { all.iter().copied().filter(|one| one != privilege).collect() };
            let found = rights_for_grants(&without(&audit), &without(&drain));
            let mut named = found.lacks.iter().chain(&found.also_lacks);
            assert!(
                named.clone().count() > 0 && named.all(|line| line.starts_with(privilege)),
                "{privilege}: {found:?}"
            );
        }
    }

    #[test]
    fn the_role_for_a_cluster_stop_is_not_reported_as_dangerous() {
        let added = MEMBER_SCRIPT.lines().find_map(|line| line.trim().strip_prefix("role PitlanePower \"$AUDIT,"));
        let added: Vec<&str> = added.expect("it repeats the audit role").trim_end_matches('"').split(',').collect();

        assert_eq!(added, ["Sys.PowerMgmt"]);
        assert_eq!(rights_for_grants(&added, &[]).too_much, Vec::<String>::new());
    }

    #[test]
    fn the_ceph_key_has_the_capabilities_that_are_checked() {
        let mon = MEMBER_SCRIPT.lines().find_map(|line| line.trim().strip_prefix("mon=")).expect("its rights");
        assert_eq!(format!("mon {mon} mgr 'allow r'"), CEPH_CAPABILITIES);
    }
}
