//! Creates the SSH keys with which pitlane calls its scripts on the nodes, and saves the nodes' host keys.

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
    let private = config_dir.path(file);
    let public = config_dir.path(&public_file);
    if !public.exists() {
        // A key that the operator made may be in use without its public half.
        if is_whole_private_key(&private) {
            let line = run_ssh_keygen(&["-y", "-P", ""], &private).await.map_err(|_| {
                let private = private.display();
                let public = public.display();
                usage_error(format!("ssh-keygen -y cannot read {private}; put its public key into {public}"))
            })?;
            config_dir.write_file(&public_file, &line, false)?;
        } else {
            // What an interrupted run left must go, or ssh-keygen would ask whether to overwrite it.
            let _ = std::fs::remove_file(&private);
            run_ssh_keygen(&["-q", "-t", "ed25519", "-N", "", "-C", comment], &private).await?;
        }
    }
    config_dir.chown_to_service(&private)?;
    let line = pitlane_files::read_text(&public).map_err(|why| usage_error(format!("{}: {why}", public.display())))?;
    Ok(line.trim().to_owned())
}

/// ssh-keygen also refuses a key that works for the service, for example one of root's that its group may read.
fn is_whole_private_key(path: &Path) -> bool {
    match pitlane_files::read_pem(path) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).contains("-----END "),
        Err(error) => error.kind() != std::io::ErrorKind::NotFound,
    }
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

pub(super) fn save_host_keys(config_dir: &ConfigDir, lines: &str) -> Result<(), CliError> {
    if lines.is_empty() {
        return Ok(());
    }
    let earlier = config_dir.read_file_if_present("known_hosts")?;
    config_dir.write_file("known_hosts", &merge_known_hosts(&earlier, lines), false)
}

/// The reported host keys, and the earlier ones of hosts that were not reported. A node that is down reports none, and
/// must still be reachable when it returns.
fn merge_known_hosts(earlier: &str, reported: &str) -> String {
    let host_of = |line: &str| line.split_whitespace().next().map(str::to_owned);
    let is_unreported =
        |line: &&str| host_of(line).is_some() && reported.lines().all(|new| host_of(new) != host_of(line));
    reported.lines().chain(earlier.lines().filter(is_unreported)).map(|line| format!("{line}\n")).collect()
}

/// Tests that need the real ssh-keygen.
#[cfg(test)]
mod real {
    use super::*;

    #[tokio::test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn a_whole_key_that_cannot_be_read_is_not_replaced() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("work");
        let key = "-----BEGIN KEY-----\nunreadable\n-----END KEY-----\n";
        std::fs::write(&path, key).expect("writable");
        let config_dir = ConfigDir::for_current_user(directory.path());
        assert!(read_or_generate_ssh_public_key(&config_dir, "work", "pitlane-work").await.is_err());
        assert_eq!(pitlane_files::read_text(&path).expect("it is still there"), key);
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn a_node_that_is_down_keeps_its_host_key_and_a_reinstalled_one_gets_its_new_key() {
        let earlier = "192.0.2.11 ssh-ed25519 OLD\n\n192.0.2.12 ssh-ed25519 DOWN\n";
        let merged = merge_known_hosts(earlier, "192.0.2.11 ssh-ed25519 NEW\n");
        assert_eq!(merged, "192.0.2.11 ssh-ed25519 NEW\n192.0.2.12 ssh-ed25519 DOWN\n");
    }
}
