//! Simulates the commands on a member's shell, for tests that run the real helper script behind a real sshd.
//!
//! `ha-manager`, `pvecm`, `ceph`, `vzdump` and `pitlane-work` produce the output and exit codes that the helper reads.
//! The state files below `/etc/pve` that it reads are also generated here. No other command is supported.

use std::collections::BTreeSet;

use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::CephView;
use pitlane_model::observed::InterfaceKind;
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::PortError;
use serde_json::json;

use super::{ceph_json, handlers};
use crate::SimCluster;
use crate::world::{PartitionKind, SimActor};

/// A command's output and exit code.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ShellOutput {
    pub stdout: String,
    pub stderr: String,
    pub exit_code: i32,
    /// The command never exits by itself.
    pub hangs: bool,
}

impl ShellOutput {
    fn from_stdout(stdout: impl Into<String>) -> Self {
        Self { stdout: stdout.into(), stderr: String::new(), exit_code: 0, hangs: false }
    }

    fn from_failure(exit_code: i32, stderr: impl Into<String>) -> Self {
        Self { stdout: String::new(), stderr: stderr.into(), exit_code, hangs: false }
    }

    fn never_exiting() -> Self {
        Self { hangs: true, ..Self::from_stdout("") }
    }

    /// Encodes the output so that a shell script can parse it. Lines of stdout start with `1`, and lines of stderr with
    /// `2`. A line `9` means that the command hangs. The last line is `0` followed by the exit code.
    pub(crate) fn encode_lines(&self) -> String {
        let marked = |mark: &str, text: &str| text.lines().map(|line| format!("{mark}{line}\n")).collect::<String>();
        let hangs = if self.hangs { "9\n" } else { "" };
        format!("{}{}{hangs}0{}\n", marked("1", &self.stdout), marked("2", &self.stderr), self.exit_code)
    }
}

/// Runs one command as root on `member`. It counts as an action of pitlane, so an unsafe command panics.
pub(super) fn run_command(world: &mut SimCluster, member: &NodeName, tool: &str, args: &[&str]) -> ShellOutput {
    if world.is_path_to_nodes_lost() || !world.nodes.get(member).is_some_and(|node| node.is_reachable()) {
        return ShellOutput::never_exiting();
    }
    match tool {
        "ha-manager" => run_ha_manager(world, member, args),
        "pvecm" => run_pvecm(world, member, args),
        "ceph" => run_ceph(world, member, &strip_ceph_client_options(args)),
        "vzdump" if matches!(args, ["-stop" | "--stop"] | ["-stop" | "--stop", "1"]) => {
            world.end_backup(SimActor::Pitlane, member);
            ShellOutput::from_stdout("")
        }
        "pitlane-work" => simulate_pitlane_work_script(world, member, args),
        other => ShellOutput::from_failure(127, format!("{other}: command not found")),
    }
}

/// Simulates `pitlane-work`. The real script needs a real system to update and reboot, and is tested by
/// `tests/lab/work-test`.
fn simulate_pitlane_work_script(world: &mut SimCluster, member: &NodeName, args: &[&str]) -> ShellOutput {
    let mut begin = |id: &str, job: HelperJob| world.begin_update_script_job(member, id, &job).map(|()| String::new());
    let answer = match *args {
        ["work-begin", id, "upgrade", hash] => begin(id, HelperJob::Upgrade { hash: hash.into() }),
        ["work-begin", id, "script", name, hash] => {
            begin(id, HelperJob::Script { name: name.into(), hash: hash.into() })
        }
        ["work-begin", id, "reboot"] => begin(id, HelperJob::Reboot),
        ["work-begin", id, "refresh"] => begin(id, HelperJob::Refresh),
        ["work-begin", id, "download"] => begin(id, HelperJob::Download),
        ["work-begin", id, "in-place", hash] => begin(id, HelperJob::InPlace { hash: hash.into() }),
        ["work-begin", id, "check", name, hash] => begin(id, HelperJob::Check { name: name.into(), hash: hash.into() }),
        ["work-look"] => world.read_software(member).map(|software| json!(software).to_string()),
        _ => return ShellOutput::from_failure(2, "pitlane-work: usage"),
    };
    match answer {
        Ok(stdout) => ShellOutput::from_stdout(stdout),
        // The script is there, but does not know this kind of job.
        Err(PortError::NotConfigured(_)) if world.helper.contains(member) => {
            ShellOutput::from_failure(2, "pitlane-work: usage")
        }
        Err(why) => ShellOutput::from_failure(3, format!("pitlane-work: refused: {why}")),
    }
}

fn run_ha_manager(world: &mut SimCluster, member: &NodeName, args: &[&str]) -> ShellOutput {
    let (to, node) = match args {
        ["crm-command", "node-maintenance", "enable", node] => (OnOff::On, node),
        ["crm-command", "node-maintenance", "disable", node] => (OnOff::Off, node),
        ["crm-command", "arm-ha"] => return queue_arming_command(world, member, OnOff::On),
        ["crm-command", "disarm-ha", "ignore"] => return queue_arming_command(world, member, OnOff::Off),
        _ => return ShellOutput::from_failure(255, "ERROR: unknown command"),
    };
    // Like Proxmox, the simulation accepts an unknown node name and later drops the command with only a log line.
    match world.set_maintenance(SimActor::Pitlane, member, &NodeName::from(*node), to) {
        Ok(()) => ShellOutput::from_stdout(""),
        Err(_) => ShellOutput::from_failure(255, "unable to write 'ha/crm_commands' - Permission denied"),
    }
}

fn queue_arming_command(world: &mut SimCluster, member: &NodeName, to: OnOff) -> ShellOutput {
    match world.queue_arming_command(SimActor::Pitlane, member, to) {
        Ok(()) => ShellOutput::from_stdout(""),
        Err(refusal) => ShellOutput::from_failure(255, refusal.text),
    }
}

fn run_pvecm(world: &SimCluster, member: &NodeName, args: &[&str]) -> ShellOutput {
    match args {
        ["status"] => {
            let quorate = if world.has_quorum(member) { "Yes" } else { "No" };
            let total = world.configured_votes().expected_votes();
            ShellOutput::from_stdout(format!(
                "Cluster information\n-------------------\nName:             lab\n\n\
                 Quorum information\n------------------\nNodes:            {}\nQuorate:          {quorate}\n\n\
                 Votequorum information\n----------------------\nExpected votes:   {total}\n",
                world.nodes.len()
            ))
        }
        ["nodes"] => {
            let online = world.nodes.iter().enumerate().filter(|(_, (name, _))| world.is_seen_online(member, name));
            let row = |(number, (name, node)): (usize, (&NodeName, &crate::world::SimNode))| {
                let local = if name == member { " (local)" } else { "" };
                format!("{:>10} {:>10} {name}{local}\n", number + 1, node.votes)
            };
            let rows: String = online.map(row).collect();
            ShellOutput::from_stdout(format!(
                "\nMembership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
            ))
        }
        _ => ShellOutput::from_failure(255, "ERROR: unknown command"),
    }
}

/// Returns the arguments without client options such as `--conf FILE` and `--format json`.
fn strip_ceph_client_options<'a>(args: &[&'a str]) -> Vec<&'a str> {
    let mut arguments = Vec::new();
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        match arg.strip_prefix("--") {
            // `--name=value` is a single argument, so there is no separate value to skip.
            Some(option) if option.contains('=') => {}
            Some(_) => {
                args.next();
            }
            None => arguments.push(*arg),
        }
    }
    arguments
}

fn run_ceph(world: &mut SimCluster, member: &NodeName, args: &[&str]) -> ShellOutput {
    if world.ceph.is_none() {
        return ShellOutput::from_failure(
            1,
            "Error initializing cluster client: ObjectNotFound('RADOS object not found')",
        );
    }
    let cut = world.nodes.get(member).is_some_and(|node| node.cut == Some(PartitionKind::Network));
    match args {
        _ if cut => monitor_timeout_output(),
        ["osd", "set-group", "noout", host] => ceph_command_output_from_result(set_noout(world, host, OnOff::On)),
        ["osd", "unset-group", "noout", host] => ceph_command_output_from_result(set_noout(world, host, OnOff::Off)),
        ["mgr", "fail", name] => ceph_command_output_from_result(world.fail_mgr(SimActor::Pitlane, name)),
        ["osd", "ok-to-stop", ids @ ..] => run_ok_to_stop(world, ids),
        ["crash", "ls-new"] => match &world.ceph {
            Some(ceph) if ceph.has_quorum() => ShellOutput::from_stdout(ceph_json::render_crashes(ceph).to_string()),
            _ => monitor_timeout_output(),
        },
        ["osd", "df"] => match &world.ceph {
            Some(ceph) if ceph.has_quorum() => {
                ShellOutput::from_stdout(format!("\n{}\n", ceph_json::render_osd_df(ceph)))
            }
            _ => monitor_timeout_output(),
        },
        _ => match world.read_ceph() {
            Ok(view) => run_ceph_query(&view, args),
            Err(_) => monitor_timeout_output(),
        },
    }
}

fn set_noout(world: &mut SimCluster, host: &str, state: OnOff) -> Result<(), PortError> {
    world.set_noout(SimActor::Pitlane, &HostName::from(host), state)
}

/// Returns the error that the `ceph` client prints when `--connect-timeout` expires.
fn monitor_timeout_output() -> ShellOutput {
    ShellOutput::from_failure(1, "[errno 110] RADOS timed out (error connecting to the cluster)")
}

fn ceph_command_output_from_result(result: Result<(), PortError>) -> ShellOutput {
    match result {
        Ok(()) => ShellOutput::from_stdout(""),
        Err(PortError::TooSlow(_)) => monitor_timeout_output(),
        Err(error) => ShellOutput::from_failure(22, error.to_string()),
    }
}

fn run_ceph_query(view: &CephView, args: &[&str]) -> ShellOutput {
    // A monitor without quorum answers only `status` and `quorum_status`, from its last state. All other queries time
    // out.
    let json = match args {
        ["status"] => ceph_json::render_status(view),
        ["quorum_status"] => ceph_json::render_quorum_status(view),
        _ if !view.has_quorum() => return monitor_timeout_output(),
        ["osd", "tree"] => ceph_json::render_osd_tree(view),
        ["osd", "dump"] => ceph_json::render_osd_dump(view),
        ["osd", "metadata"] => ceph_json::render_osd_metadata(view),
        ["osd", "crush", "rule", "dump"] => ceph_json::render_crush_rules(view),
        ["mgr", "dump"] => ceph_json::render_mgr_dump(view),
        ["fs", "dump"] => ceph_json::render_fs_dump(view),
        [kind @ ("mon" | "mgr" | "mds"), "metadata"] => ceph_json::render_daemon_metadata(view, kind),
        _ => return ShellOutput::from_failure(22, "Error EINVAL: invalid command"),
    };
    // The real client's output starts with an empty line.
    ShellOutput::from_stdout(format!("\n{json}\n"))
}

fn run_ok_to_stop(world: &SimCluster, osd_ids: &[&str]) -> ShellOutput {
    let read: Option<BTreeSet<OsdId>> =
        osd_ids.iter().map(|id| id.trim_start_matches("osd.").parse().ok().map(OsdId)).collect();
    let Some(osds) = read.filter(|osds| !osds.is_empty()) else {
        return ShellOutput::from_failure(22, "Error EINVAL: invalid OSD id");
    };
    match world.query_ok_to_stop(&osds) {
        Ok(answer) => {
            let stdout = format!("\n{}\n", ceph_json::render_ok_to_stop(&answer));
            if answer.ok {
                return ShellOutput::from_stdout(stdout);
            }
            let pgs = answer.bad_pgs;
            let err =
                format!("Error EBUSY: unsafe to stop osd(s) at this time ({pgs} PGs are or would become offline)");
            ShellOutput { stdout, ..ShellOutput::from_failure(16, err) }
        }
        Err(PortError::Refused(text)) => ShellOutput::from_failure(11, format!("Error {text}")),
        Err(_) => ShellOutput::never_exiting(),
    }
}

/// Returns the files that the helper reads on `member`, with paths relative to its root directory.
pub(super) fn member_state_file_paths_and_contents(
    world: &SimCluster,
    member: &NodeName,
) -> Vec<(&'static str, String)> {
    let node = |(number, (name, node)): (usize, (&NodeName, &crate::world::SimNode))| {
        let online = u8::from(world.is_seen_online(member, name));
        (name.to_string(), json!({ "id": number + 1, "online": online, "ip": node.address }))
    };
    let nodes: serde_json::Map<String, serde_json::Value> = world.nodes.iter().enumerate().map(node).collect();
    let members = json!({
        "nodename": member, "version": 4, "nodelist": nodes,
        "cluster": {
            "name": "lab", "version": nodes.len(), "nodes": nodes.len(), "quorate": u8::from(world.has_quorum(member)),
        },
    });
    // List the commands that the HA master has not processed yet, so that the helper sees a pending request.
    let queued =
        world.ha.nodes.iter().filter(|(name, known)| world.ha.is_maintenance_requested(name) && !known.requested);
    let mut commands: String = queued.map(|(name, _)| format!("enable-node-maintenance {name}\n")).collect();
    for (to, _) in &world.ha.arming_commands {
        commands += if *to == OnOff::On { "arm-ha\n" } else { "disarm-ha ignore\n" };
    }
    let mut files = vec![
        ("etc/pve/.members", members.to_string()),
        ("etc/pve/ha/manager_status", handlers::render_manager_status(world).to_string()),
        ("etc/pve/ha/crm_commands", commands),
        ("etc/pve/priv/pitlane-nodes-max", format!("{}\n", world.helper_max)),
    ];
    if world.helper_may_disarm_ha {
        files.push(("etc/pve/priv/pitlane-cluster-stop", String::new()));
    }
    if world.ceph.is_some() {
        files.push(("etc/pve/ceph.conf", "[global]\n".to_owned()));
    }
    files
}

/// The member's interfaces as the kernel shows them, each with a link.
pub(super) fn list_interface_files(world: &SimCluster, member: &NodeName) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for (name, interface) in world.nodes.get(member).iter().flat_map(|node| &node.network.interfaces) {
        let kind = match interface.kind {
            InterfaceKind::Port => Some("device".to_owned()),
            kind => kind.is_bridge().then(|| "bridge".to_owned()),
        };
        let folders = interface.uplinks.iter().map(|uplink| format!("lower_{uplink}")).chain(kind);

        let own = [("flags".to_owned(), "0x1003\n"), ("carrier".to_owned(), "1\n")];
        let entries = folders.map(|folder| (format!("{folder}/uevent"), "")).chain(own);
        files.extend(entries.map(|(file, text)| (format!("sys/class/net/{name}/{file}"), text.to_owned())));
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn client_options_are_stripped_from_the_arguments() {
        let args = ["--conf", "/c", "--connect-timeout=5", "--format", "json", "osd", "ok-to-stop", "1", "2"];
        assert_eq!(strip_ceph_client_options(&args), ["osd", "ok-to-stop", "1", "2"]);
        assert_eq!(strip_ceph_client_options(&["osd", "tree", "--format", "json"]), ["osd", "tree"]);
    }

    #[test]
    fn the_exit_code_is_the_last_line() {
        let output = ShellOutput { stdout: "a\nb".into(), ..ShellOutput::from_failure(16, "no") };
        assert_eq!(output.encode_lines(), "1a\n1b\n2no\n016\n");
    }
}
