//! Creates the SSH keys with which pitlane calls its scripts on the nodes, and saves the nodes' host keys.

use std::path::Path;
use std::process::Stdio;

use tokio::process::Command;

use super::config_dir::ConfigDir;
use super::usage_error;
use crate::exit::CliError;

/// Returns the public half of the SSH key in `file`, and generates the key if there is none.
///
/// The line is derived from the private key, because it goes into root's `authorized_keys`, and the service's user may
/// have written anything into the file `.pub`.
pub(super) async fn read_or_generate_ssh_public_key(
    config_dir: &ConfigDir,
    file: &str,
    comment: &str,
) -> Result<String, CliError> {
    let public_file = format!("{file}.pub");
    let private = config_dir.path(file);
    if !is_whole_private_key(&private) {
        // What an interrupted run left must go, or ssh-keygen would ask whether to overwrite it.
        config_dir.remove_file(file)?;
        config_dir.remove_file(&public_file)?;
        run_ssh_keygen(&["-q", "-t", "ed25519", "-N", "", "-C", comment], &private).await?;
    }
    if !private.is_symlink() {
        config_dir.chown_to_service(&private)?;
    }

    let Ok(derived) = run_ssh_keygen(&["-y", "-P", ""], &private).await else {
        return read_public_key_file(config_dir, file, comment);
    };
    let line = format_public_key(&derived, comment)
        .ok_or_else(|| usage_error(format!("ssh-keygen -y prints no public key for {}", private.display())))?;
    // ssh reads this file too, and refuses a private key that does not match it.
    config_dir.write_file(&public_file, &format!("{line}\n"), false)?;
    Ok(line)
}

fn read_public_key_file(config_dir: &ConfigDir, file: &str, comment: &str) -> Result<String, CliError> {
    let public_file = format!("{file}.pub");
    let text = config_dir.read_file_if_present(&public_file)?;

    let is_one_line = text.trim().lines().count() == 1;
    format_public_key(&text, comment).filter(|_| is_one_line).ok_or_else(|| {
        usage_error(format!(
            "ssh-keygen -y cannot read {}; put its public key into {}, as the only line",
            config_dir.path(file).display(),
            config_dir.path(&public_file).display()
        ))
    })
}

/// Keeps only the key's type and its Base64 text.
fn format_public_key(text: &str, comment: &str) -> Option<String> {
    let mut words = text.split_whitespace();
    let kind = words.next()?;
    let key = words.next()?;

    let has_only = |word: &str, signs: &str| word.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c));
    let is_key = has_only(kind, "-@.") && has_only(key, "+/=") && key.starts_with("AAAA");
    is_key.then(|| format!("{kind} {key} {comment}"))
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

        for (public, expected) in [
            ("ssh-ed25519 AAAAC3 alice@laptop\r\n", Some("ssh-ed25519 AAAAC3 pitlane-work")),
            ("ssh-ed25519 AAAAC3\nssh-ed25519 AAAAD4\n", None),
            ("command=\"sh\" ssh-ed25519 AAAAC3\n", None),
        ] {
            config_dir.write_file("work.pub", public, false).expect("writable");
            let line = read_or_generate_ssh_public_key(&config_dir, "work", "pitlane-work").await;
            assert_eq!(line.ok().as_deref(), expected, "{public}");
        }
    }

    #[tokio::test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn the_public_key_follows_the_private_one() {
        let directory = tempfile::tempdir().expect("a directory");
        let config_dir = ConfigDir::for_current_user(directory.path());
        let read_key = async |file| read_or_generate_ssh_public_key(&config_dir, file, "pitlane").await.expect("a key");
        let first = read_key("hand").await;
        let other = read_key("other").await;

        config_dir.write_file("hand.pub", &format!("{first}\n{other}\n"), false).expect("writable");
        assert_eq!(read_key("hand").await, first, "a second line is left out");

        std::fs::rename(config_dir.path("other"), config_dir.path("hand")).expect("ours");
        assert_eq!(read_key("hand").await, other, "the private key was replaced");
        assert_eq!(config_dir.read_file_if_present("hand.pub").ok(), Some(format!("{other}\n")));

        config_dir.remove_file("hand").expect("ours");
        assert!(![first, other].contains(&read_key("hand").await), "the private key was removed");
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn a_node_that_is_down_keeps_its_host_key_and_a_reinstalled_one_gets_its_new_key() {
        let earlier = "192.0.2.11 ssh-ed25519 OLD\n\n192.0.2.12 ssh-ed25519 DOWN\n";
        let merged = merge_known_hosts(earlier, "192.0.2.11 ssh-ed25519 NEW\n");
        assert_eq!(merged, "192.0.2.11 ssh-ed25519 NEW\n192.0.2.12 ssh-ed25519 DOWN\n");
    }
}
