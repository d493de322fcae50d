use pitlane_model::api::patches::{NodePatchView, PatchReport, PatchStatus};
use pitlane_model::observed::kept_back::{KeptBackPackage, KeptBackPackages, KeptBackReason};
use pitlane_model::observed::software::PendingUpgrade;
use pitlane_model::patches::ClusterPatchState;
use pitlane_model::time::{Period, time_after};

use super::*;

const HOUR: u64 = 3600;

fn at_secs(secs: u64) -> Time {
    time_after("2026-03-01T00:00:00Z".parse().expect("an instant"), Period::secs(secs).0)
}

fn current_node() -> NodeSoftware {
    NodeSoftware {
        boot_id: "first".to_owned(),
        kernel: "6.17.2-1-pve".to_owned(),
        next_kernel: Some("6.17.2-1-pve".to_owned()),
        lists_age: Some(HOUR),
        packages: [("openssl".to_owned(), "3.5.1-1".to_owned())].into(),
        upgrade: Some(PendingUpgrade::default()),
        ..NodeSoftware::default()
    }
}

struct StoredNode {
    summary: TimedReading<SoftwareSummary>,
    packages: NodePackages,
}

impl StoredNode {
    fn new() -> Self {
        Self { summary: TimedReading::default(), packages: NodePackages::empty_for("pve1".into()) }
    }

    fn read_helper(&mut self, software: &NodeSoftware, secs: u64) {
        let reading = SoftwareReading::Helper(Box::new(software.clone()));
        apply_software_reading(&mut self.summary, &mut self.packages, &reading, at_secs(secs));
    }

    fn view_at(&self, secs: u64) -> NodePatchView {
        let mut state = ClusterPatchState::default();
        state.nodes.entry("pve1".into()).or_default().software = self.summary.clone();
        PatchReport::new(&state, &[], at_secs(secs)).nodes.remove(0)
    }

    fn reboot_due_since(&self) -> Option<Time> {
        Some(self.summary.value.as_ref()?.reboot_due.as_ref()?.since)
    }
}

#[test]
fn nothing_pending_is_up_to_date_only_without_a_doubt() {
    let failed = PendingUpgrade { refusal: Some("the simulation failed".to_owned()), ..PendingUpgrade::default() };
    for (software, doubt) in [
        (current_node(), ""),
        (NodeSoftware { lists_age: Some(80 * HOUR), ..current_node() }, "more than 3 days old"),
        (NodeSoftware { lists_age: None, ..current_node() }, "never fetched"),
        (NodeSoftware { repository_problems: vec!["E: 401".to_owned()], ..current_node() }, "401"),
        (NodeSoftware { broken: ["openssl".to_owned()].into(), ..current_node() }, "half installed: openssl"),
        (NodeSoftware { next_kernel: None, ..current_node() }, "a reboot may be due"),
        (NodeSoftware { upgrade: Some(failed), ..current_node() }, "the simulation failed"),
        (NodeSoftware { upgrade: None, ..current_node() }, "not read yet"),
    ] {
        let mut node = StoredNode::new();
        node.read_helper(&software, 0);
        let view = node.view_at(0);
        assert_eq!(view.status, if doubt.is_empty() { PatchStatus::UpToDate } else { PatchStatus::Unknown }, "{doubt}");
        assert!(view.unknown.concat().contains(doubt), "{view:?}");
        assert_eq!(node.view_at(4 * HOUR).status, PatchStatus::Unknown, "an old reading proves nothing");
    }
}

#[test]
fn a_node_whose_packages_are_kept_back_is_not_up_to_date() {
    for reason in [KeptBackReason::Dependency, KeptBackReason::Hold, KeptBackReason::Phasing] {
        let package = KeptBackPackage { candidate: "3.5.4-1".to_owned(), reason, unmet: None };
        let kept_back = KeptBackPackages([("openssl".to_owned(), package)].into());
        let upgrade = Some(PendingUpgrade { kept_back, ..PendingUpgrade::default() });
        let mut node = StoredNode::new();
        node.read_helper(&NodeSoftware { upgrade, ..current_node() }, 0);
        assert_eq!(node.view_at(0).status, PatchStatus::UpdatesPending, "{reason:?}");
        assert_eq!(node.view_at(0).describe_pending(), "1 kept back");
    }
}

#[test]
fn a_second_reading_of_the_same_node_changes_only_its_time() {
    let mut node = StoredNode::new();
    node.read_helper(&current_node(), 0);
    let before = (node.summary.value.clone(), node.packages.clone());
    node.read_helper(&NodeSoftware { lists_age: Some(2 * HOUR + 3), ..current_node() }, HOUR);
    assert_eq!(node.summary.read_at, Some(at_secs(HOUR)));
    assert_eq!((node.summary.value, node.packages), before);
}

#[test]
fn a_reboot_is_due_from_the_first_kernel_until_the_boot() {
    let awaiting = |kernel: &str, age| NodeSoftware {
        next_kernel: Some(kernel.to_owned()),
        reboot_due_age: Some(age),
        ..current_node()
    };
    let mut node = StoredNode::new();
    node.read_helper(&awaiting("6.17.4-1-pve", HOUR), 5 * HOUR);
    node.read_helper(&awaiting("6.17.9-1-pve", 60), 9 * HOUR);
    assert_eq!(node.reboot_due_since(), Some(at_secs(4 * HOUR)));
    node.read_helper(&NodeSoftware { boot_id: "second".to_owned(), ..awaiting("6.17.10-1-pve", 0) }, 20 * HOUR);
    assert_eq!(node.reboot_due_since(), Some(at_secs(20 * HOUR)));
}

#[test]
fn microcode_runs_from_the_boot_and_a_replaced_version_until_it_was_last_seen() {
    let mut software = current_node();
    let mut node = StoredNode::new();
    node.read_helper(&software, 0);
    software.packages.extend([("openssl", "3.5.2-1"), ("intel-microcode", "3")].map(|(a, b)| (a.into(), b.into())));
    node.read_helper(&current_node(), HOUR);
    node.read_helper(&NodeSoftware { new_microcode: true, ..software.clone() }, 2 * HOUR);
    assert_eq!(node.packages.installed["intel-microcode"].since, None);
    node.read_helper(&software, 3 * HOUR);
    let since = |name: &str| node.packages.installed[name].since;
    assert_eq!((since("openssl"), since("intel-microcode")), (Some(at_secs(2 * HOUR)), Some(at_secs(3 * HOUR))));
    let old = &node.packages.replaced["openssl"][0];
    assert_eq!((old.version.as_str(), old.since, old.until), ("3.5.1-1", at_secs(0), at_secs(HOUR)));
}

#[test]
fn the_api_alone_shows_what_it_knows_and_never_up_to_date() {
    let mut listed = ListedPackages { kernel: "6.17.9-1-pve".to_owned(), ..ListedPackages::default() };
    listed.installed.insert("pve-manager".to_owned(), "9.2.9".to_owned());
    listed.candidates = listed.installed.clone();
    let read = |listed: &ListedPackages| {
        let mut node = StoredNode::new();
        let reading = SoftwareReading::ProxmoxApi(listed.clone());
        apply_software_reading(&mut node.summary, &mut node.packages, &reading, at_secs(0));
        let view = node.view_at(0);
        assert!(view.unknown.concat().contains("hand.work_key"));
        (view.status, view.describe_pending())
    };
    assert_eq!(read(&listed), (PatchStatus::Unknown, "unknown".to_owned()));
    listed.candidates.insert("pve-manager".to_owned(), "9.2.11".to_owned());
    assert_eq!(read(&listed), (PatchStatus::UpdatesPending, "at least 1".to_owned()));
    listed.installed.insert("proxmox-kernel-6.17.10-1-pve-signed".to_owned(), "6.17.10-1".to_owned());
    assert_eq!(read(&listed).0, PatchStatus::RebootDue);
}
