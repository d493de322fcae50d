//! Creates the SSH keys with which pitlane calls its scripts on the nodes.

use std::path::Path;
use std::process::Stdio;

use tokio::process::Command;

use super::config_dir::ConfigDir;
use super::usage_error;
use crate::exit::CliError;

/// Returns the public half of the SSH key in `file`, generating the key pair on first use.
pub(super) async fn read_or_generate_ssh_public_key(
    config_dir: &ConfigDir,
    file: &str,
    comment: &str,
) -> Result<String, CliError> {
    let public_file = format!("{file}.pub");
    let (private, public) = (config_dir.path(file), config_dir.path(&public_file));
    if !public.exists() {
        // A key that the operator made may be in use without its public half.
        if let Ok(line) = run_ssh_keygen(&["-y", "-P", ""], &private).await {
            config_dir.write_file(&public_file, &line, false)?;
        } else {
            // What an interrupted run left must go, or ssh-keygen would ask whether to overwrite it.
            let _ = std::fs::remove_file(&private);
            run_ssh_keygen(&["-q", "-t", "ed25519", "-N", "", "-C", comment], &private).await?;
        }
    }
    config_dir.chown_to_service(&private)?;
    let line = std::fs::read_to_string(&public).map_err(|why| usage_error(format!("{}: {why}", public.display())))?;
    Ok(line.trim().to_owned())
}

async fn run_ssh_keygen(options: &[&str], private_key: &Path) -> Result<String, CliError> {
    let output =
        Command::new("ssh-keygen").args(options).arg("-f").arg(private_key).stdin(Stdio::null()).output().await;
    let output = output.map_err(|why| usage_error(format!("ssh-keygen: {why}; install openssh-client")))?;
    if !output.status.success() {
        return Err(usage_error(format!("ssh-keygen: {}", String::from_utf8_lossy(&output.stderr).trim())));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
