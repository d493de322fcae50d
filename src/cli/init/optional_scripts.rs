//! The optional part of `init`: the scripts for restores and for rolling updates, each with an SSH key of its own.

use std::collections::BTreeMap;
use std::path::Path;

use super::config_dir::ConfigDir;
use super::{quote_verbatim, read_or_generate_ssh_public_key};
use crate::discover::ExistingSetup;
use crate::exit::CliError;
use crate::files::bundled_files;
use crate::{GlobalArgs, Printer};

pub(super) struct OptionalScript {
    /// Its file name in `/usr/local/sbin`, and the comment of its key.
    name: &'static str,
    /// The directory of its Perl modules, if they are files of their own.
    modules: Option<&'static str>,
    key_file: &'static str,
    /// The setting below `hand:` that names the key.
    setting: &'static str,
    /// The prefix of its variables in the setup script.
    variable: &'static str,
    /// What pitlane can do with it; completes "pitlane can also".
    purpose: &'static str,
    /// What its key allows; completes "That key can".
    powers: &'static str,
    /// The option of `init`. Without its dashes, it names the section in which the setup script confirms the key.
    option: &'static str,
    manual: &'static str,
}

pub(super) const RESTORE_SCRIPT: OptionalScript = OptionalScript {
    name: "pitlane-restore",
    modules: Some("PitlaneRestore/"),
    key_file: "secrets/restore",
    setting: "restore_key",
    variable: "RESTORE",
    purpose: "test backups by itself and, after an approval, recover the guests of a failed node",
    powers: "restore and remove test copies, and move, restore and start the guests of a node that is offline",
    option: "--restore-key",
    manual: "docs/reference/permissions.md#the-keys-for-updates-and-restores",
};

pub(super) const UPDATE_SCRIPT: OptionalScript = OptionalScript {
    name: "pitlane-work",
    modules: None,
    key_file: "secrets/work",
    setting: "work_key",
    variable: "UPDATE",
    purpose: "update and reboot the nodes one at a time, and show their pending packages",
    powers: "upgrade and reboot a drained node, install harmless packages beside guests, and run your installed scripts",
    option: "--update-key",
    manual: "docs/reference/permissions.md#the-keys-for-updates-and-restores",
};

impl OptionalScript {
    /// This script's part of the confirmation. It is empty if the script is neither requested nor installed.
    pub(super) fn describe_for_confirmation(&self, is_requested: bool, config_dir: &Path) -> String {
        let Self { name, powers, manual, .. } = self;
        let installs = format!("installs /usr/local/sbin/{name} on every node, with an SSH key of its own");
        if is_requested {
            format!("\nIt also {installs}. That key can {powers}: {manual}")
        } else if config_dir.join(self.key_file).exists() {
            format!(
                "\nIf the key {} is authorized, it also updates /usr/local/sbin/{name} on every node.",
                self.key_file
            )
        } else {
            String::new()
        }
    }

    /// The assignments of this script's variables for the setup script. The key is generated on first request.
    ///
    /// A key from an earlier run may still be in use, so its script is offered too. Only a request authorizes a key,
    /// because the operator may have revoked it.
    pub(super) async fn build_script_variables(
        &self,
        is_requested: bool,
        config_dir: &ConfigDir,
    ) -> Result<String, CliError> {
        let key = if is_requested || config_dir.has_file(self.key_file) {
            Some(read_or_generate_ssh_public_key(config_dir, self.key_file, self.name).await)
        } else {
            None
        };
        let (key, commands) = match key {
            Some(Ok(key)) => (key, self.build_install_commands()),
            Some(Err(error)) if is_requested => return Err(error),
            // A key that nobody asked about must not stop the setup. The next steps say that its script was not updated.
            Some(Err(_)) | None => Default::default(),
        };
        let variable = self.variable;
        let requested = if is_requested { "1" } else { "" };
        Ok(format!(
            "{variable}_REQUESTED={requested}\n{variable}_KEY={}\n{variable}={}\n",
            quote_verbatim(&key),
            quote_verbatim(&commands)
        ))
    }

    /// Whether the setup script found the key authorized, and its private half is here.
    pub(super) fn is_set_up(&self, script_output_sections: &BTreeMap<String, String>, config_dir: &ConfigDir) -> bool {
        script_output_sections.contains_key(self.option.trim_start_matches('-')) && config_dir.has_file(self.key_file)
    }

    /// What is left to do before pitlane can use the script.
    fn describe_next_step(&self, is_set_up: bool, is_configured: bool) -> Option<String> {
        let Self { name, key_file, setting, purpose, option, manual, .. } = self;
        match (is_set_up, is_configured) {
            (true, true) => None,
            (false, true) => Some(format!(
                "{name} was not updated: the key in hand.{setting} is not {key_file}, or is not authorized. See {manual}"
            )),
            (true, false) => Some(format!(
                "{name} is installed. To use it, write `{setting}: {key_file}` under `hand:` in the configuration, and \
                 restart pitlane."
            )),
            (false, false) => Some(format!(
                "Optional: pitlane can also {purpose}. Run this command again with {option}. See {manual}"
            )),
        }
    }

    /// Every file is written before the first one is replaced, so that a lost connection does not leave a mix of versions.
    fn build_install_commands(&self) -> String {
        let is_module = |path: &str| self.modules.is_some_and(|directory| path.starts_with(directory));
        let mut writes = match self.modules {
            Some(directory) => format!("mkdir -p \"$ROOT/usr/local/lib/site_perl/{directory}\"\n"),
            None => String::new(),
        };
        let mut renames = String::new();
        for file in bundled_files().iter().filter(|file| file.path == self.name || is_module(&file.path)) {
            let (directory, mode) = if file.path == self.name { ("sbin", "755") } else { ("lib/site_perl", "644") };
            let path = format!("\"$ROOT/usr/local/{directory}/{}\"", file.path);
            writes
                .push_str(&format!("printf %s {} >{path}.new\nchmod {mode} {path}.new\n", quote_verbatim(&file.text)));
            renames.push_str(&format!("mv {path}.new {path}\n"));
        }
        format!("set -eu\numask 022\n{writes}{{\n{renames}}}")
    }
}

/// Prints what is left to do for each script, judged by the configuration that is in force.
pub(super) fn print_next_steps(global: &GlobalArgs, ready: &ExistingSetup, offers_more: bool, printer: Printer) {
    let service = pitlane_config::load_service_config(&global.config).ok();
    let config = service.as_ref().and_then(|service| service.find_cluster(global.cluster.as_deref()).ok());
    let helper = config.and_then(|config| config.helper.as_ref());
    let scripts = [
        (UPDATE_SCRIPT, ready.update_key, helper.is_some_and(|helper| helper.work_key.is_some())),
        (RESTORE_SCRIPT, ready.restore_key, helper.is_some_and(|helper| helper.restore_key.is_some())),
    ];
    for (script, is_set_up, is_configured) in scripts {
        if offers_more || is_set_up || is_configured {
            script.describe_next_step(is_set_up, is_configured).iter().for_each(|step| printer.print_hint(step));
        }
    }
}
