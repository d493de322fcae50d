//! The changes that pitlane has to undo, with the shell commands that do so without it.

use serde::{Deserialize, Serialize};

use crate::case::Case;
use crate::cluster_stop::ClusterStop;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::observed::GuestKind;
use crate::owed::{Owed, undo_commands};
use crate::recovery::copy_guards::copy_removal_guards;
use crate::recovery::{CopyMaker, GuestRestore, Outage, TestCopy};
use crate::text::sanitize::{quote_for_shell, sanitize_name};

/// What one case, restore test, guest's recovery or stop of the cluster owes, and the shell commands that undo it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OwedView {
    /// 0 for a restore test, a stop of the cluster, and a recovery without a case.
    pub case: CaseId,
    pub node: NodeName,
    pub owed: Owed,
    pub shell: Vec<String>,
    /// The ID of the copy that a restore test has to remove.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test_copy: Option<GuestId>,
    /// The guest whose configuration file a recovery has parked, and has to replace or put back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parked_guest: Option<GuestId>,
    /// The whole cluster has to be started. `node` is then any of its nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cluster_stop: bool,
}

impl OwedView {
    pub fn list_for(cases: &[Case], copies: &[TestCopy], outages: &[Outage]) -> Vec<Self> {
        let parked = outages
            .iter()
            .flat_map(|outage| outage.lines.iter().filter_map(move |restore| Self::from_parked_file(outage, restore)));
        cases.iter().filter_map(Self::from_case).chain(copies.iter().map(Self::from_test_copy)).chain(parked).collect()
    }

    /// Returns `None` if the case owes nothing.
    pub fn from_case(case: &Case) -> Option<Self> {
        (!case.owed.is_settled()).then(|| Self {
            case: case.id,
            node: case.node.clone(),
            owed: case.owed.clone(),
            shell: undo_commands::commands_to_undo(&case.node, &case.owed),
            test_copy: None,
            parked_guest: None,
            cluster_stop: false,
        })
    }

    /// Returns `None` once the cluster is started.
    pub fn from_cluster_stop(stop: &ClusterStop) -> Option<Self> {
        let node = stop.scope.nodes.keys().next().filter(|_| stop.is_in_force())?;
        Some(Self {
            case: CaseId(0),
            node: node.clone(),
            owed: Owed::default(),
            shell: stop.commands_to_start_by_hand(),
            test_copy: None,
            parked_guest: None,
            cluster_stop: true,
        })
    }

    fn from_parked_file(outage: &Outage, restore: &GuestRestore) -> Option<Self> {
        let parked = restore.execution.parked.as_ref()?;
        let info = &restore.recovery_info;
        let id = info.guest;
        let file = quote_for_shell(&info.config_path_on(&parked.node));
        let parked_file = format!("{file}.parked-{}", parked.suffix);
        // A restore may be running or may have succeeded since, and then the file must stay parked. So these are comments.
        let mut shell = vec![format!(
            "# pitlane parks the configuration file of guest {id} ({}) to restore it. It puts the file back if the guest is not restored.",
            sanitize_name(&info.name)
        )];
        if let Some(node) = &parked.possible_replacement_node {
            let replacement = quote_for_shell(&info.config_path_on(node));
            shell.push(format!(
                "# The restore may have created {id} on {node}. To give that up, wait for its task to end, stop it, and: mv {replacement} {replacement}.parked-failed-{}",
                parked.suffix
            ));
        }
        shell.push(format!(
            "# To put the file back, as root on a node with quorum: test ! -e {file} && mv {parked_file} {file}"
        ));
        Some(Self {
            case: outage.case.unwrap_or(CaseId(0)),
            node: parked.node.clone(),
            owed: Owed::default(),
            shell,
            test_copy: None,
            parked_guest: Some(id),
            cluster_stop: false,
        })
    }

    fn from_test_copy(copy: &TestCopy) -> Self {
        let id = copy.id;
        let job = &copy.job;
        let kind = if job.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
        let node = quote_for_shell(job.node.as_str());
        let guest = format!("/nodes/{node}/{kind}/{id}");
        let of_guest = format!("guest {} ({})", job.guest, sanitize_name(&copy.name));
        // The commands destroy a guest, and this list may be older than the guest that has the ID. So they are comments.
        let mut shell = vec![match copy.maker {
            CopyMaker::Script => {
                format!("# {id} is a test copy of {of_guest}. pitlane-restore removes it when the test ends.")
            }
            CopyMaker::Unconfirmed | CopyMaker::Stranger => {
                format!("# {id} is reserved for a test copy of {of_guest}. No copy has been seen under this ID.")
            }
        }];
        if copy.maker != CopyMaker::Stranger {
            shell.extend([
                format!("# If it stays, check that it is the copy: pvesh get {guest}/config"),
                format!("# Then remove it, as root on {node}: {}", guarded_copy_removal(copy)),
                "# That removes only a complete copy that is still isolated and not in HA.".to_owned(),
            ]);
        }
        Self {
            case: CaseId(0),
            node: job.node.clone(),
            owed: Owed::default(),
            shell,
            test_copy: Some(id),
            parked_guest: None,
            cluster_stop: false,
        }
    }
}

/// One line, so that the guards cannot be left out when it is copied.
fn guarded_copy_removal(copy: &TestCopy) -> String {
    let TestCopy { id, job, .. } = copy;
    let tool = job.kind.cli_command();
    let folder = if job.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
    let guards = copy_removal_guards(&format!("/etc/pve/{folder}/{id}.conf"), *id, &copy.to).join(" && ");
    let not_in_ha = format!("! grep -qswE '^(vm|ct): *{id}' /etc/pve/ha/resources.cfg");
    format!("{guards} && {not_in_ha} && ({tool} unlock {id}; {tool} stop {id}; {tool} destroy {id})")
}
