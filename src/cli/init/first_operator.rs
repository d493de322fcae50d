//! Gives the user who runs `init` the first API token. The token stays in their home directory; the service gets only
//! its hash.

use std::path::{Path, PathBuf};

use pitlane_config::{TokensText, read_secret};
use pitlane_model::api::access::KnownToken;
use pitlane_model::roles::Role;
use pitlane_ports::random_hex;
use sha2::{Digest as _, Sha256};

use super::config_dir::ConfigDir;
use super::usage_error;
use crate::client::default_token_file;
use crate::exit::CliError;

/// Writes `tokens.yaml` unless it exists. Returns the path of the user's token file if `tokens.yaml` was written.
pub(crate) fn ensure_first_operator_token_file(config_dir: &ConfigDir) -> Result<Option<PathBuf>, CliError> {
    let Some(file) = default_token_file().filter(|_| !config_dir.has_file("tokens.yaml")) else { return Ok(None) };
    if !file.exists() {
        write_new_token(&file)?;
    }
    let token = read_secret(&file).map_err(|why| usage_error(why.to_string()))?;
    let name = ["SUDO_USER", "USER"].iter().find_map(|name| std::env::var(name).ok()).filter(|name| !name.is_empty());
    let name = name.unwrap_or_else(|| "root".to_owned());
    let operator =
        KnownToken { name, role: Role::Operate, sha256: Sha256::digest(token.as_bytes()).into(), clusters: None };
    let tokens = TokensText::default().with_token(&operator);
    let tokens =
        tokens.ok_or_else(|| usage_error(format!("{:?} cannot be a token's name; set USER", operator.name)))?;
    config_dir.write_file("tokens.yaml", tokens.as_str(), true)?;
    Ok(Some(file))
}

fn write_new_token(file: &Path) -> Result<(), CliError> {
    let home = file.parent().unwrap_or(Path::new("/"));
    let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
    ConfigDir::for_current_user(home).write_file(&name, &format!("{}\n", random_hex::<32>()), true)
}
