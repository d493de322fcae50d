//! IPMI over the network, through FreeIPMI's own programs: they know the workarounds that each vendor needs.
//!
//! The account goes into a file of ours that nobody else may read, never on a command line. A locate LED is lit only on
//! controllers that say whether it is lit: what cannot be read back cannot be owed.

mod parse;

use std::ffi::OsString;
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{BmcView, Inventory, LocateTarget};
use pitlane_model::reach::{Call, Effect, System};
use pitlane_model::step::Switch;

use super::error::BmcError;
use super::exclusive::{self, Exclusive};
use super::{LIST_MAX, VIEW_MAX};
use crate::child::{self, Output, Run, last_words};

/// Two programs for a lamp; a step of the loop takes 75 s at most.
const LOCATE_MAX: Duration = Duration::from_secs(35);
/// A large machine has some 300 sensors of 100 bytes.
const OUTPUT_MAX: usize = 1 << 20;

/// How a controller is reached.
#[derive(Clone, Debug)]
pub struct IpmiConfig {
    /// `10.0.0.21`, or with a port.
    pub address: String,
    pub user: String,
    pub password: String,
    /// How a session is protected; FreeIPMI's own choice (3) if not given. New controllers take 17 alone.
    pub cipher_suite: Option<u8>,
    /// FreeIPMI's workaround flags, such as `opensesspriv`.
    pub workarounds: Vec<String>,
    /// Where FreeIPMI's programs are; found in the usual places if not given.
    pub programs: Option<PathBuf>,
}

pub(super) struct Ipmi {
    config: IpmiConfig,
    account: PathBuf,
    cache: PathBuf,
    exclusive: Arc<Exclusive>,
}

/// Instances made by this process.
static MADE: AtomicU64 = AtomicU64::new(0);

impl Drop for Ipmi {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.account);
    }
}

/// A program, and what is asked of it.
type Words = (&'static str, &'static [&'static str]);

/// What the account must be allowed to. A controller opens no session above an account's level.
#[derive(Clone, Copy)]
enum Level {
    User,
    Operator,
}

impl Level {
    fn of(words: Words) -> Self {
        if matches!(words, LIGHT | DARK) { Self::Operator } else { Self::User }
    }

    fn name(self) -> &'static str {
        match self {
            Self::User => "USER",
            Self::Operator => "OPERATOR",
        }
    }
}

const STATUS: Words = ("ipmi-chassis", &["--get-chassis-status"]);
const SENSORS: Words = (
    "ipmi-sensors",
    &["--comma-separated-output", "--no-header-output", "--output-sensor-state", "--sdr-cache-recreate"],
);
const SERIALS: Words = ("ipmi-fru", &["--sdr-cache-recreate"]);
const LIGHT: Words = ("ipmi-chassis", &["--chassis-identify=FORCE"]);
const DARK: Words = ("ipmi-chassis", &["--chassis-identify=TURN-OFF"]);

/// What pitlane can say to a controller that speaks IPMI.
pub fn statement() -> Vec<Call> {
    let describe = |words: Words, effect| {
        let only = if effect == Effect::Read { "" } else { "; only with respond.locate" };
        let needs = format!("privilege level {}{only}", Level::of(words).name());
        Call::new(System::Bmc, "run", format!("{} {}", words.0, words.1.join(" ")), effect, needs)
    };
    let mut all = [STATUS, SENSORS, SERIALS].map(|words| describe(words, Effect::Read)).to_vec();
    all.extend([LIGHT, DARK].map(|words| describe(words, Effect::Change)));
    all
}

impl Ipmi {
    /// Writes the account's file below `private`.
    pub fn new(node: &NodeName, config: IpmiConfig, private: &Path) -> Result<Self, BmcError> {
        let cache = private.join("sdr");
        // Of this instance alone: one that is made for a configuration that is then refused must not change the account
        // that the running one logs in with. The next process begins with the same names, so none is left for ever.
        let account = private.join(format!("{node}.{}.account", MADE.fetch_add(1, Ordering::Relaxed)));
        let failed = |path: &Path| {
            let path = path.to_owned();
            |source| BmcError::File { path, source }
        };
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&cache).map_err(failed(&cache))?;
        write_account(&account, &account_lines(&config)?).map_err(failed(&account))?;
        let exclusive = exclusive::of(&config.address);
        Ok(Self { config, account, cache, exclusive })
    }

    /// # Errors
    /// See [`BmcError`].
    pub async fn look(&self) -> Result<BmcView, BmcError> {
        let status = self.run(STATUS, VIEW_MAX).await?;
        parse::chassis(&status)
    }

    /// Sensors first: they say which places are filled. Then what carries a serial.
    ///
    /// # Errors
    /// See [`BmcError`]; half a list is none.
    pub async fn inventory(&self) -> Result<Inventory, BmcError> {
        let both = async {
            // The first time it fetches all sensor records, which takes a slow controller minutes.
            let sensors = good(SENSORS.0, self.run_cached(SENSORS).await?)?;
            let serials = self.serials().await?;
            let mut parts = parse::sensors(&sensors)?;
            parts.extend(parse::serials(&serials));
            Ok(Inventory { parts, ..Inventory::default() })
        };
        tokio::time::timeout(LIST_MAX, both).await.map_err(|_| BmcError::TooSlow(LIST_MAX))?
    }

    /// What carries a serial. A supply that was pulled takes its own record along, and a worn one cannot be read: the
    /// program says so, ends unhappily, and has told all others. That is no reason to hold the whole controller to be
    /// silent; the device that cannot be read has no serial then, which is for the comparison of parts to miss.
    async fn serials(&self) -> Result<String, BmcError> {
        const PROGRAM: &str = SERIALS.0;
        let output = self.run_cached(SERIALS).await?;
        let complete = output.stdout.contains(parse::DEVICE);
        match output.rc {
            0 => Ok(output.stdout),
            _ if complete => {
                let why = words(&output.stderr, PROGRAM);
                tracing::info!("{PROGRAM}: some of the machine's parts do not tell their serials: {why}");
                Ok(output.stdout)
            }
            _ => Err(BmcError::ProgramFailed { program: PROGRAM, words: words(&output.stderr, PROGRAM) }),
        }
    }

    /// # Errors
    /// See [`BmcError`]; after a deadline it may have happened.
    pub async fn locate(&self, target: &LocateTarget, to: Switch) -> Result<(), BmcError> {
        if *target != LocateTarget::Chassis || !self.look().await?.lit.contains_key(target) {
            return Err(BmcError::NoLamp(target.to_string()));
        }
        let how = match to {
            Switch::On => LIGHT,
            Switch::Off => DARK,
        };
        self.run(how, LOCATE_MAX).await.map(drop)
    }

    async fn run_cached(&self, words: Words) -> Result<Output, BmcError> {
        let directory = format!("--sdr-cache-directory={}", self.cache.display());
        self.output_of(words, &["--quiet-cache", directory.as_str()], LIST_MAX).await
    }

    async fn run(&self, words: Words, limit: Duration) -> Result<String, BmcError> {
        good(words.0, self.output_of(words, &[], limit).await?)
    }

    async fn output_of(&self, words: Words, more: &[&str], limit: Duration) -> Result<Output, BmcError> {
        let (program, asked) = words;
        let path = self.config.programs.as_ref().map_or_else(|| program.into(), |dir| dir.join(program));
        let mut all: Vec<OsString> = vec![
            format!("--config-file={}", self.account.display()).into(),
            "--driver-type=LAN_2_0".into(),
            format!("--hostname={}", self.config.address).into(),
            format!("--privilege-level={}", Level::of(words).name()).into(),
        ];
        all.extend(self.config.cipher_suite.map(|id| format!("--cipher-suite-id={id}").into()));
        if !self.config.workarounds.is_empty() {
            all.push(format!("--workaround-flags={}", self.config.workarounds.join(",")).into());
        }
        all.extend(more.iter().chain(asked).map(Into::into));
        let run = Run { program: &path, args: all, input: "", limit, output_max: OUTPUT_MAX };
        let _alone = self.exclusive.lock().await;
        child::run(run).await.map_err(|source| BmcError::Program { program, source })
    }
}

fn good(program: &'static str, output: Output) -> Result<String, BmcError> {
    match output.rc {
        0 => Ok(output.stdout),
        _ => Err(BmcError::ProgramFailed { program, words: words(&output.stderr, program) }),
    }
}

/// `ipmi-sensors: connection timeout` without the program's own name, which is told already.
fn words(stderr: &str, program: &str) -> String {
    let last = last_words(stderr);
    last.strip_prefix(program).and_then(|rest| rest.strip_prefix(": ")).map_or(last.clone(), str::to_owned)
}

/// FreeIPMI's file knows quotes, and a backslash before a quote, a hash or itself. Always quoted: a backslash at the end of a
/// line would join the next one to it.
fn account_lines(config: &IpmiConfig) -> Result<String, BmcError> {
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

/// Readable by us alone from its first byte on; complete or not there.
fn write_account(path: &Path, lines: &str) -> std::io::Result<()> {
    let new = path.with_extension("account.new");
    match std::fs::remove_file(&new) {
        Err(e) if e.kind() != std::io::ErrorKind::NotFound => return Err(e),
        _ => {}
    }
    let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&new)?;
    file.write_all(lines.as_bytes())?;
    file.sync_all()?;
    std::fs::rename(&new, path)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use pitlane_model::observed::{PartKey, PartKind};

    use super::*;

    fn config(password: &str) -> IpmiConfig {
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
    fn the_account_is_ours_alone_and_what_ipmi_cannot_take_is_refused() {
        let dir = tempfile::tempdir().expect("a directory");
        for password in ["two\nlines", ""] {
            assert!(Ipmi::new(&"pve1".into(), config(password), dir.path()).is_err(), "{password:?}");
        }
        let private = dir.path().join("bmc");
        // A second one, of a configuration that may yet be refused, leaves the first one's account alone and takes its own away.
        let running = Ipmi::new(&"pve1".into(), config("first"), &private).expect("a good account");
        let refused = Ipmi::new(&"pve1".into(), config("second"), &private).expect("a good account");
        let accounts = [running.account.clone(), refused.account.clone()];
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
        let lines = account_lines(&config(r#"a#b\c "d" "#)).expect("a good account");
        assert_eq!(lines, "username \"pitlane\"\npassword \"a\\#b\\\\c \\\"d\\\" \"\n");
    }

    #[test]
    fn the_program_name_is_printed_once() {
        assert_eq!(words("ipmi-fru: connection timeout\n", "ipmi-fru"), "connection timeout");
    }

    /// A controller whose programs say this; `fru`: what `ipmi-fru` does.
    fn saying(dir: &Path, fru: &str) -> Ipmi {
        let programs = dir.join("bin");
        std::fs::create_dir_all(&programs).expect("writable");
        let sensors = "echo \"1,FAN1,Fan,Nominal,8000.00,RPM,'OK'\"";
        for (name, does) in [("ipmi-sensors", sensors), ("ipmi-fru", fru)] {
            let file = programs.join(name);
            std::fs::write(&file, format!("#!/bin/sh\n{does}\n")).expect("writable");
            std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o755)).expect("ours");
        }
        let config = IpmiConfig { programs: Some(programs), ..config("secret") };
        Ipmi::new(&"pve1".into(), config, &dir.join("private")).expect("a good account")
    }

    #[tokio::test]
    async fn one_device_that_cannot_be_read_does_not_silence_the_controller() {
        let dir = tempfile::tempdir().expect("a directory");
        let one = "echo 'FRU Inventory Device: PSU 1 (ID 03h)'; echo '  FRU Product Serial Number: P1'; \
                   echo 'FRU Inventory Device: PSU 2 (ID 04h)'; echo 'ipmi-fru: FRU read error' >&2; exit 1";
        let inventory = saying(dir.path(), one).inventory().await.expect("a list");
        let there: Vec<String> = inventory.parts.keys().map(ToString::to_string).collect();
        assert_eq!(there, ["fan FAN1", "board PSU 1", "board PSU 2"]);
        let serial = |slot| inventory.parts[&PartKey::new(PartKind::Board, slot)].serial.clone();
        assert_eq!((serial("PSU 1"), serial("PSU 2")), (Some("P1".to_owned()), None));
    }

    /// A controller opens no session above its account's level, and new ones take cipher suite 17 alone.
    #[tokio::test]
    async fn reading_asks_for_the_least_level_and_a_lamp_for_more() {
        let dir = tempfile::tempdir().expect("a directory");
        let log = dir.path().join("log");
        let said = format!(
            "echo \"$@\" >>'{}'; echo 'System Power : on'; echo 'Chassis Identify state : off'",
            log.display()
        );
        let mut ipmi = saying(dir.path(), "true");
        let program = dir.path().join("bin/ipmi-chassis");
        std::fs::write(&program, format!("#!/bin/sh\n{said}\n")).expect("writable");
        std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).expect("ours");
        ipmi.config.cipher_suite = Some(17);
        ipmi.locate(&LocateTarget::Chassis, Switch::On).await.expect("it is lit");
        let log = std::fs::read_to_string(&log).expect("it was run");
        let lines: Vec<&str> = log.lines().collect();
        assert!(
            lines[0].contains("--privilege-level=USER") && lines[0].contains("--get-chassis-status"),
            "{log}"
        );
        assert!(lines[1].contains("--privilege-level=OPERATOR") && lines[1].contains("=FORCE"), "{log}");
        assert!(lines.iter().all(|line| line.contains("--cipher-suite-id=17")), "{log}");
    }

    #[tokio::test]
    async fn an_inventory_without_devices_is_an_error() {
        let dir = tempfile::tempdir().expect("a directory");
        let silent = saying(dir.path(), "echo 'ipmi-fru: connection timeout' >&2; exit 1");
        let why = silent.inventory().await.expect_err("half a list is none");
        assert!(matches!(&why, BmcError::ProgramFailed { program: "ipmi-fru", .. }), "{why}");
    }
}
