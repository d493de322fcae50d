//! Builds the shell script that sets a member up, and runs it there as root.

use std::process::Stdio;

use sha2::{Digest as _, Sha256};
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use super::login::RootLogin;
use crate::args::InitArgs;
use crate::exit::{CliError, CliExit};
use crate::files::{ARMING_SCRIPT, ARMING_UNIT, HELPER_SCRIPT};

pub(super) const MEMBER_SCRIPT: &str = include_str!("member.sh");
/// The shell code that the setup and undo scripts share.
const CLUSTER_SCRIPT: &str = include_str!("cluster.sh");
/// The API token's name; its user is `pitlane@pve`.
const TOKEN_NAME: &str = "ctl";

/// Assembles the script that runs on the member. The template's header comment stays at the top, so that anyone who
/// opens the script sees it first.
pub(super) fn assemble_script(template: &str, variable_assignments: &str) -> String {
    let (comment, rest) = template.split_once("set -eu\n").unwrap_or(("", template));
    let (_, shared) = CLUSTER_SCRIPT.split_once('\n').unwrap_or(("", CLUSTER_SCRIPT));
    format!("{comment}{variable_assignments}set -eu\n{shared}{rest}")
}

/// Quotes a text of any length for the shell, with its line breaks.
pub(super) fn quote_verbatim(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

pub(super) fn setup_script_variables(ssh_public_key: &str, needs_token: bool, args: &InitArgs) -> String {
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

/// Runs the script through ssh and returns its output. ssh itself prompts for the password and the host key.
pub(super) async fn run_script_on_member(member: &str, script: &str) -> Result<String, CliError> {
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
