//! The optional part of `init` that installs the restore script on the nodes, with an SSH key of its own.

use super::config_dir::ConfigDir;
use super::{quote_verbatim, read_or_generate_ssh_public_key};
use crate::exit::CliError;
use crate::files::bundled_files;

pub(super) const KEY_FILE: &str = "secrets/restore";

pub(super) const CONFIRMATION_TEXT: &str = "
It also installs /usr/local/sbin/pitlane-restore on every node, with a second SSH key. That key can restore and remove test
copies, and move, restore and start the guests of a node that is offline: docs/reference/restore-access.md";

pub(super) const OFFER: &str = "

pitlane can also test backups by itself and, after an approval, recover the guests of a failed node. For that it installs
/usr/local/sbin/pitlane-restore with a second SSH key, which can restore and remove test copies, and move, restore and start the
guests of a node that is offline: docs/reference/restore-access.md. To set that up as well, answer r in place of y, or mr to
combine it with the hardware monitor.";

pub(super) const HINT: &str = "Optional: for automatic restore tests and recovery after one approval, run this command again \
                               with --restore-key. See docs/reference/restore-access.md";

const SCRIPT: &str = "pitlane-restore";
const MODULES: &str = "PitlaneRestore/";

/// The assignments of `RESTORE_KEY` and `RESTORE` for the setup script. The key is generated on first use.
pub(super) async fn build_script_variables(is_wanted: bool, config_dir: &ConfigDir) -> Result<String, CliError> {
    if !is_wanted {
        return Ok("RESTORE_KEY=\nRESTORE=\n".to_owned());
    }
    let key = read_or_generate_ssh_public_key(config_dir, KEY_FILE, SCRIPT).await?;
    Ok(format!("RESTORE_KEY={}\nRESTORE={}\n", quote_verbatim(&key), quote_verbatim(&build_install_commands())))
}

/// Every file is written before the first one is replaced, so that a lost connection does not leave a mix of versions.
fn build_install_commands() -> String {
    let (mut writes, mut renames) = (String::new(), String::new());
    for file in bundled_files().iter().filter(|file| file.path == SCRIPT || file.path.starts_with(MODULES)) {
        let (directory, mode) = if file.path == SCRIPT { ("sbin", "755") } else { ("lib/site_perl", "644") };
        let path = format!("\"$ROOT/usr/local/{directory}/{}\"", file.path);
        writes.push_str(&format!("printf %s {} >{path}.new\nchmod {mode} {path}.new\n", quote_verbatim(&file.text)));
        renames.push_str(&format!("mv {path}.new {path}\n"));
    }
    format!("set -eu\numask 022\nmkdir -p \"$ROOT/usr/local/lib/site_perl/{MODULES}\"\n{writes}{{\n{renames}}}")
}
