//! IPMI through FreeIPMI's programs, which know the workarounds that each vendor needs. They run here and use the
//! network, or on the node behind its root helper.
//!
//! The credentials go into a file that only pitlane can read, never on a command line. A locator LED is lit only if the
//! BMC reports its state. A lit LED is a debt, and pitlane must be able to see whether it is still on.

mod capture;
mod firmware;
mod monitor;
mod parse;
mod power;
mod repeated_faults;
mod sel_cursor;
mod sel_records;
mod sensors;
mod server_serials;
mod states;
mod through_helper;

/// The parsers of FreeIPMI's output, which the fuzzer calls without starting a program.
pub mod ipmi_parsers {
    pub use super::sel_cursor::SelCursor;
    pub use super::sel_records::{SelOverview, SelRecord, parse_hex_dump, parse_overview};
    pub use super::sensors::SensorDirectory;
}

use std::ffi::OsString;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{BmcView, LocateTarget, PartInventory};
use pitlane_model::on_off::OnOff;
pub use through_helper::InBandAccess;

use super::error::BmcError;
use super::exclusive::{self, BmcLock};
use super::{INVENTORY_TIMEOUT, STATUS_TIMEOUT};
use crate::child::{self, ChildInvocation, ChildOutput, last_error_line};

/// The deadline for the program that switches an LED. Another program reads the status first, and a step of the loop
/// may take 75 s at most.
const LOCATE_TIMEOUT: Duration = Duration::from_secs(35);
/// The size limit for a program's output. A large machine has about 300 sensors of 100 bytes each.
const OUTPUT_MAX: usize = 1 << 20;

/// How a BMC is reached over IPMI.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IpmiConfig {
    /// An address such as `10.0.0.21`, optionally with a port.
    pub address: String,
    pub user: String,
    pub password: String,
    /// The session's cipher suite; FreeIPMI uses 3 if it is not given. New BMCs accept only 17.
    pub cipher_suite: Option<u8>,
    /// FreeIPMI's workaround flags, such as `opensesspriv`.
    pub workarounds: Vec<String>,
    /// The directory of FreeIPMI's programs; if not given, they are searched in the usual places.
    pub programs: Option<PathBuf>,
}

pub(super) struct IpmiClient {
    config: IpmiConfig,
    account_file: PathBuf,
    cache_dir: PathBuf,
    /// If it is set, the commands run on the node, and the fields above are unused.
    helper: Option<through_helper::NodeHelper>,
    bmc_lock: Arc<BmcLock>,
    monitor_cache: Mutex<monitor::MonitorCache>,
    capture: capture::CaptureMode,
}

/// Counts the clients that this process has created, to give each its own account file.
static CLIENTS_CREATED: AtomicU64 = AtomicU64::new(0);

impl Drop for IpmiClient {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.account_file);
    }
}

/// A FreeIPMI program and its arguments.
type IpmiCommand = (&'static str, &'static [&'static str]);

/// One run of a command, with its limits.
struct IpmiInvocation<'a> {
    command: IpmiCommand,
    extra_args: &'a [&'a str],
    input: &'a str,
    /// The record of the log that `extra_args` or `input` names. The root helper takes only this, and writes them itself.
    record_id: Option<u16>,
    timeout: Duration,
    output_max: usize,
    /// The command does not wait for other commands to this BMC, such as a sensor list that takes minutes.
    is_urgent: bool,
    privilege: IpmiPrivilege,
}

impl IpmiInvocation<'_> {
    fn new(command: IpmiCommand, timeout: Duration) -> Self {
        let privilege = IpmiPrivilege::required_for(command);
        Self {
            command,
            privilege,
            extra_args: &[],
            input: "",
            record_id: None,
            timeout,
            output_max: OUTPUT_MAX,
            is_urgent: false,
        }
    }
}

/// The privilege level that a command needs. A BMC opens no session above the account's level.
#[derive(Clone, Copy)]
enum IpmiPrivilege {
    User,
    Operator,
}

impl IpmiPrivilege {
    fn required_for(command: IpmiCommand) -> Self {
        if matches!(command, LED_ON | LED_OFF | power::POWER_OFF | power::POWER_ON) {
            Self::Operator
        } else {
            Self::User
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::User => "USER",
            Self::Operator => "OPERATOR",
        }
    }
}

const STATUS: IpmiCommand = ("ipmi-chassis", &["--get-chassis-status"]);
const SENSORS: IpmiCommand = (
    "ipmi-sensors",
    &["--comma-separated-output", "--no-header-output", "--output-sensor-state", "--sdr-cache-recreate"],
);
const SERIALS: IpmiCommand = ("ipmi-fru", &["--sdr-cache-recreate"]);
const LED_ON: IpmiCommand = ("ipmi-chassis", &["--chassis-identify=FORCE"]);
const LED_OFF: IpmiCommand = ("ipmi-chassis", &["--chassis-identify=TURN-OFF"]);

/// Returns every command that pitlane can send to a BMC over IPMI.
pub(super) fn list_possible_ipmi_calls() -> Vec<ExternalCall> {
    let describe = |command: IpmiCommand, effect| {
        let only = match command {
            LED_ON | LED_OFF => "; only with respond.locate",
            power::POWER_OFF | power::POWER_ON => "; only the power account",
            _ => "",
        };
        let needs = format!("privilege level {}{only}", IpmiPrivilege::required_for(command).name());
        ExternalCall::new(ExternalSystem::Bmc, "run", format!("{} {}", command.0, command.1.join(" ")), effect, needs)
    };
    let mut all = [STATUS, SENSORS, SERIALS, power::OWN_SERIALS, firmware::DEVICE_ID, firmware::SYSTEM_INFO]
        .map(|command| describe(command, CallEffect::Read))
        .to_vec();
    all.extend(monitor::MONITOR_COMMANDS.map(|command| describe(command, CallEffect::Read)));
    let overview: IpmiCommand = (monitor::LOG_OVERVIEW.0, &["(Get SEL Info, Get SEL Entry)"]);
    all.push(describe(overview, CallEffect::Read));
    all.extend(
        [LED_ON, LED_OFF, power::POWER_OFF, power::POWER_ON].map(|command| describe(command, CallEffect::Change)),
    );
    all
}

impl IpmiClient {
    /// Creates the client and writes its credentials file into `private_dir`.
    pub(super) fn new(node: &NodeName, config: IpmiConfig, private_dir: &Path) -> Result<Self, BmcError> {
        let cache_dir = private_dir.join("sdr");
        // Each client has its own credentials file. Otherwise a client for a new configuration, which may still be
        // rejected, would overwrite the running client's credentials. The next process reuses the same file names, so
        // files do not pile up.
        let account_file =
            private_dir.join(format!("{node}.{}.account", CLIENTS_CREATED.fetch_add(1, Ordering::Relaxed)));
        let failed = |path: &Path| {
            let path = path.to_owned();
            |source| BmcError::File { path, source }
        };
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&cache_dir).map_err(failed(&cache_dir))?;
        pitlane_files::write_atomically(&account_file, format_account_file(&config)?, 0o600, None)
            .map_err(failed(&account_file))?;
        let bmc_lock = exclusive::lock_for_address(&config.address);
        Ok(Self {
            config,
            account_file,
            cache_dir,
            helper: None,
            bmc_lock,
            monitor_cache: Mutex::default(),
            capture: capture::CaptureMode::Off,
        })
    }

    /// # Errors
    /// See [`BmcError`].
    pub(super) async fn read_status(&self) -> Result<BmcView, BmcError> {
        let status = self.run_and_capture_stdout(STATUS, STATUS_TIMEOUT).await?;
        parse::parse_chassis_status(&status)
    }

    /// Reads the sensors, which show the occupied slots, and then the serial numbers.
    ///
    /// # Errors
    /// See [`BmcError`]; a partial list is an error too.
    pub(super) async fn read_inventory(&self) -> Result<PartInventory, BmcError> {
        let both = async {
            // The first run fetches all sensor records, which takes minutes on a slow BMC.
            let sensors = stdout_if_successful(SENSORS.0, self.run_with_sdr_cache(SENSORS).await?)?;
            let serials = self.read_ipmi_fru_output().await?;
            let mut parts = parse::parse_sensors(&sensors)?;
            parts.extend(parse::parse_serials(&serials));
            let system_serials = server_serials::parse_server_serials(&serials).own;
            let system_model = firmware::find_server_model(&serials);
            Ok(PartInventory { parts, system_serials, system_model, ..PartInventory::default() })
        };
        tokio::time::timeout(INVENTORY_TIMEOUT, both).await.map_err(|_| BmcError::TooSlow(INVENTORY_TIMEOUT))?
    }

    /// Runs `ipmi-fru`, and tolerates single unreadable devices. If a power supply is pulled or worn, the program exits
    /// with an error but still lists all other devices. The unreadable one then has no serial, which the comparison of
    /// parts notices.
    async fn read_ipmi_fru_output(&self) -> Result<String, BmcError> {
        const PROGRAM: &str = SERIALS.0;
        let output = self.run_with_sdr_cache(SERIALS).await?;
        let complete = output.stdout.contains(parse::DEVICE_HEADING);
        match output.rc {
            0 => Ok(output.stdout),
            _ if complete => {
                let why = last_error_without_program_name(&output.stderr, PROGRAM);
                tracing::info!("{PROGRAM}: some of the server's parts do not report their serial numbers: {why}");
                Ok(output.stdout)
            }
            _ => Err(BmcError::ProgramFailed {
                program: PROGRAM,
                words: last_error_without_program_name(&output.stderr, PROGRAM),
            }),
        }
    }

    /// # Errors
    /// See [`BmcError`]; after a timeout the LED may have been switched anyway.
    pub(crate) async fn switch_locator_led(&self, target: &LocateTarget, state: OnOff) -> Result<(), BmcError> {
        if *target != LocateTarget::Chassis || !self.read_status().await?.lit.contains_key(target) {
            return Err(BmcError::NoLocatorLed(target.to_string()));
        }
        let how = match state {
            OnOff::On => LED_ON,
            OnOff::Off => LED_OFF,
        };
        self.run_and_capture_stdout(how, LOCATE_TIMEOUT).await.map(drop)
    }

    async fn run_with_sdr_cache(&self, command: IpmiCommand) -> Result<ChildOutput, BmcError> {
        let directory = format!("--sdr-cache-directory={}", self.cache_dir.display());
        let extra_args = &["--quiet-cache", directory.as_str()];
        self.run_command(IpmiInvocation { extra_args, ..IpmiInvocation::new(command, INVENTORY_TIMEOUT) }).await
    }

    async fn run_and_capture_stdout(&self, command: IpmiCommand, timeout: Duration) -> Result<String, BmcError> {
        stdout_if_successful(command.0, self.run_command(IpmiInvocation::new(command, timeout)).await?)
    }

    async fn run_program(&self, invocation: IpmiInvocation<'_>) -> Result<ChildOutput, BmcError> {
        // The helper queues the reads itself. If they waited here, one SSH call that hangs would look like a silent BMC.
        if let Some(helper) = &self.helper {
            return helper.run_read(&invocation).await;
        }

        let _alone = if invocation.is_urgent { None } else { Some(self.bmc_lock.lock().await) };
        self.run_over_network(invocation).await
    }

    async fn run_over_network(&self, invocation: IpmiInvocation<'_>) -> Result<ChildOutput, BmcError> {
        let IpmiInvocation { command, extra_args, input, timeout, output_max, privilege, .. } = invocation;
        let (program, asked) = command;
        let path = self.config.programs.as_ref().map_or_else(|| program.into(), |dir| dir.join(program));
        let mut all: Vec<OsString> = vec![
            format!("--config-file={}", self.account_file.display()).into(),
            "--driver-type=LAN_2_0".into(),
            format!("--hostname={}", self.config.address).into(),
            format!("--privilege-level={}", privilege.name()).into(),
        ];
        all.extend(self.config.cipher_suite.map(|id| format!("--cipher-suite-id={id}").into()));
        if !self.config.workarounds.is_empty() {
            all.push(format!("--workaround-flags={}", self.config.workarounds.join(",")).into());
        }
        all.extend(extra_args.iter().chain(asked).map(Into::into));
        let run = ChildInvocation { program: &path, args: all, input, limit: timeout, output_max };
        child::run_child(run).await.map_err(|source| BmcError::Program { program, source })
    }
}

fn stdout_if_successful(program: &'static str, output: ChildOutput) -> Result<String, BmcError> {
    match output.rc {
        0 => Ok(output.stdout),
        _ => Err(BmcError::ProgramFailed { program, words: last_error_without_program_name(&output.stderr, program) }),
    }
}

/// Returns the last error line, such as `ipmi-sensors: connection timeout`, without the program name, which our message
/// already has.
fn last_error_without_program_name(stderr: &str, program: &str) -> String {
    let last = last_error_line(stderr);
    last.strip_prefix(program).and_then(|rest| rest.strip_prefix(": ")).map_or(last.clone(), str::to_owned)
}

/// Formats the credentials for FreeIPMI's configuration file, in which a backslash escapes a quote, a hash or itself.
/// Values are always quoted, because a backslash at the end of a line would join the next line to it.
fn format_account_file(config: &IpmiConfig) -> Result<String, BmcError> {
    let quoted = |text: &str| {
        let escape = |c| if matches!(c, '"' | '#' | '\\') { vec!['\\', c] } else { vec![c] };
        format!("\"{}\"", text.chars().flat_map(escape).collect::<String>())
    };
    for text in [&config.user, &config.password] {
        if text.is_empty() || text.contains(char::is_control) {
            return Err(BmcError::Account("an IPMI account needs a name and a password of one line each"));
        }
    }
    Ok(format!("username {}\npassword {}\n", quoted(&config.user), quoted(&config.password)))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use pitlane_model::observed::{PartKey, PartKind};

    use super::*;

    fn config_with_password(password: &str) -> IpmiConfig {
        IpmiConfig {
            address: "127.0.0.1".into(),
            user: "pitlane".into(),
            password: password.into(),
            cipher_suite: None,
            workarounds: Vec::new(),
            programs: None,
        }
    }

    #[test]
    fn the_account_file_is_private_and_invalid_passwords_are_refused() {
        let dir = tempfile::tempdir().expect("a directory");
        for password in ["two\nlines", ""] {
            assert!(
                IpmiClient::new(&"pve1".into(), config_with_password(password), dir.path()).is_err(),
                "{password:?}"
            );
        }
        let private = dir.path().join("bmc");
        // A second client is created for a new configuration that may still be rejected. It must leave the first
        // client's credentials file alone, and remove its own when it is dropped.
        let running = IpmiClient::new(&"pve1".into(), config_with_password("first"), &private).expect("a good account");
        let refused =
            IpmiClient::new(&"pve1".into(), config_with_password("second"), &private).expect("a good account");
        let accounts = [running.account_file.clone(), refused.account_file.clone()];
        drop(refused);
        let mode = std::fs::metadata(&accounts[0]).expect("it is written").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let text = std::fs::read_to_string(&accounts[0]).expect("ours to read");
        assert_eq!(text, "username \"pitlane\"\npassword \"first\"\n");
        drop(running);
        assert!(accounts.iter().all(|path| !path.exists()), "{accounts:?}");
    }

    #[test]
    fn what_freeipmis_file_would_misread_is_escaped() {
        let lines = format_account_file(&config_with_password(r#"a#b\c "d" "#)).expect("a good account");
        assert_eq!(lines, "username \"pitlane\"\npassword \"a\\#b\\\\c \\\"d\\\" \"\n");
    }

    #[test]
    fn the_program_name_is_printed_once() {
        assert_eq!(last_error_without_program_name("ipmi-fru: connection timeout\n", "ipmi-fru"), "connection timeout");
    }

    /// Creates a client with fake FreeIPMI programs. `fru_script` is the shell script for `ipmi-fru`.
    fn client_with_fake_programs(dir: &Path, fru_script: &str) -> IpmiClient {
        let programs = dir.join("bin");
        std::fs::create_dir_all(&programs).expect("writable");
        let sensors = "echo \"1,FAN1,Fan,Nominal,8000.00,RPM,'OK'\"";
        for (name, does) in [("ipmi-sensors", sensors), ("ipmi-fru", fru_script)] {
            let file = programs.join(name);
            std::fs::write(&file, format!("#!/bin/sh\n{does}\n")).expect("writable");
            std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o755)).expect("ours");
        }
        let config = IpmiConfig { programs: Some(programs), ..config_with_password("secret") };
        IpmiClient::new(&"pve1".into(), config, &dir.join("private")).expect("a good account")
    }

    #[tokio::test]
    async fn one_unreadable_device_does_not_fail_the_inventory() {
        let dir = tempfile::tempdir().expect("a directory");
        let one = "echo 'FRU Inventory Device: PSU 1 (ID 03h)'; echo '  FRU Product Serial Number: P1'; \
                   echo 'FRU Inventory Device: PSU 2 (ID 04h)'; echo 'ipmi-fru: FRU read error' >&2; exit 1";
        let inventory = client_with_fake_programs(dir.path(), one).read_inventory().await.expect("a list");
        let there: Vec<String> = inventory.parts.keys().map(ToString::to_string).collect();
        assert_eq!(there, ["fan FAN1", "board PSU 1", "board PSU 2"]);
        let serial = |slot| inventory.parts[&PartKey::new(PartKind::Board, slot)].serial.clone();
        assert_eq!((serial("PSU 1"), serial("PSU 2")), (Some("P1".to_owned()), None));
    }

    /// A BMC opens no session above its account's level, and new BMCs accept only cipher suite 17.
    #[tokio::test]
    async fn reads_use_the_user_level_and_led_switches_the_operator_level() {
        let dir = tempfile::tempdir().expect("a directory");
        let log = dir.path().join("log");
        let script =
            format!("echo \"$@\" >>'{}'; echo 'System Power : on'; echo 'Chassis Identify state : off'", log.display());
        let mut ipmi = client_with_fake_programs(dir.path(), "true");
        let program = dir.path().join("bin/ipmi-chassis");
        std::fs::write(&program, format!("#!/bin/sh\n{script}\n")).expect("writable");
        std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).expect("ours");
        ipmi.config.cipher_suite = Some(17);
        ipmi.switch_locator_led(&LocateTarget::Chassis, OnOff::On).await.expect("it is lit");
        let log = std::fs::read_to_string(&log).expect("it was run");
        let lines: Vec<&str> = log.lines().collect();
        assert!(lines[0].contains("--privilege-level=USER") && lines[0].contains("--get-chassis-status"), "{log}");
        assert!(lines[1].contains("--privilege-level=OPERATOR") && lines[1].contains("=FORCE"), "{log}");
        assert!(lines.iter().all(|line| line.contains("--cipher-suite-id=17")), "{log}");
    }

    #[tokio::test]
    async fn an_inventory_without_devices_is_an_error() {
        let dir = tempfile::tempdir().expect("a directory");
        let silent = client_with_fake_programs(dir.path(), "echo 'ipmi-fru: connection timeout' >&2; exit 1");
        let why = silent.read_inventory().await.expect_err("half a list is none");
        assert!(matches!(&why, BmcError::ProgramFailed { program: "ipmi-fru", .. }), "{why}");
    }
}
