use std::sync::Arc;

use pitlane_model::observed::software::PendingUpgrade;
use pitlane_model::patches::NodePackages;
use pitlane_model::rounds::PrecedentEvidence;
use pitlane_model::time::{Period, time_after};

use super::*;
use crate::features::patches::{SoftwareReading, apply_software_reading};

const OLD_KERNEL: &str = "6.17.2-1-pve";
const NEW_KERNEL: &str = "6.17.10-1-pve";
const WEEK: Period = Period::hours(7 * 24);

fn day(number: u64) -> Time {
    time_after("2026-03-01T00:00:00Z".parse().expect("an instant"), Period::hours(24 * number).0)
}

fn versions(packages: &[(&str, &str)]) -> PackageVersions {
    packages.iter().map(|(name, version)| ((*name).to_owned(), (*version).to_owned())).collect()
}

fn running(kernel: &str, packages: &[(&str, &str)]) -> NodeSoftware {
    let upgrade = Some(PendingUpgrade::default());
    NodeSoftware { kernel: kernel.to_owned(), packages: versions(packages), upgrade, ..NodeSoftware::default() }
}

fn with_openssl(version: &str) -> NodeSoftware {
    running(OLD_KERNEL, &[("openssl", version)])
}

/// The records that these readings leave, each given with its node and day.
fn evidence_from(readings: Vec<(&str, u64, NodeSoftware)>) -> PrecedentEvidence {
    let mut evidence = PrecedentEvidence::default();
    for (node, number, software) in readings {
        let summary = &mut evidence.summary.nodes.entry(node.into()).or_default().software;
        let all = Arc::make_mut(&mut evidence.packages);
        let packages = all.entry(node.into()).or_insert_with(|| NodePackages::empty_for(node.into()));
        apply_software_reading(summary, packages, &SoftwareReading::Helper(Box::new(software)), day(number));
    }
    evidence
}

fn describe_obstacle(demands: &Demands, evidence: &PrecedentEvidence, today: u64) -> String {
    let obstacle = judge_precedent(demands, WEEK, evidence, day(today)).obstacle;
    let wait = obstacle.map(|obstacle| PrecedentWait { cluster: "staging".into(), duration: WEEK, obstacle });
    wait.map_or_else(|| "met".to_owned(), |wait| wait.to_string())
}

#[test]
fn a_version_counts_once_it_has_run_for_the_whole_time_and_was_not_rolled_back() {
    let demands = Demands { packages: versions(&[("openssl", "3.10")]), ..Demands::default() };
    for (history, expected) in [
        (vec![(0, "3.10"), (7, "3.10")], "met"),
        (vec![(0, "3.9"), (1, "3.10"), (7, "3.10")], "will have run openssl 3.10 for 7 days at 2026-03-09T00:00:00Z"),
        (vec![(0, "3.9"), (9, "3.9")], "has not begun to on pve1"),
        (vec![(0, "3.10"), (7, "3.10"), (8, "3.11")], "met"),
        (vec![(0, "3.10"), (6, "3.10"), (8, "3.11")], "gone on to newer versions"),
        (vec![(0, "3.10"), (7, "3.10"), (8, "3.9")], "has not begun to on pve1"),
    ] {
        let today = history.last().expect("a reading").0;
        let evidence =
            evidence_from(history.iter().map(|(at, version)| ("pve1", *at, with_openssl(version))).collect());
        let found = describe_obstacle(&demands, &evidence, today);
        assert!(found.contains(expected), "{history:?}: {found}");
        assert!(describe_obstacle(&demands, &evidence, today + 1).contains("unknown"), "the reading is a day old");
    }
}

#[test]
fn a_kernel_must_have_booted_on_every_node() {
    let package = format!("proxmox-kernel-{NEW_KERNEL}-signed");
    let installed = [(package.as_str(), "6.17.10-1")];
    let demands = Demands { packages: versions(&installed), kernels: [NEW_KERNEL.to_owned()].into() };
    let booted = running(NEW_KERNEL, &installed);
    let only_installed = running(OLD_KERNEL, &installed);
    for (second, expected) in [(&booted, "met"), (&only_installed, "on pve2"), (&with_openssl("3.9"), "on pve2")] {
        let readings = [0, 7].map(|at| [("pve1", at, booted.clone()), ("pve2", at, second.clone())]);
        let found = describe_obstacle(&demands, &evidence_from(readings.concat()), 7);
        assert!(found.ends_with(expected), "{found}");
    }
}

#[test]
fn a_package_is_lacking_only_if_no_node_has_it_or_is_about_to_get_it() {
    let demands = Demands { packages: versions(&[("libnew", "1"), ("nvidia-driver", "550")]), ..Demands::default() };
    let upgrade = PendingUpgrade { installs: versions(&[("libnew", "1")]), ..PendingUpgrade::default() };
    let evidence = evidence_from(vec![("pve1", 0, NodeSoftware { upgrade: Some(upgrade), ..with_openssl("3.9") })]);
    assert_eq!(judge_precedent(&demands, WEEK, &evidence, day(0)).lacking, ["nvidia-driver"]);
    assert!(describe_obstacle(&demands, &evidence, 0).contains("must first run libnew 1 for"));
}

#[test]
fn only_a_halted_round_of_the_same_packages_holds_back() {
    let demands = Demands { packages: versions(&[("openssl", "3.10")]), ..Demands::default() };
    let mut evidence = evidence_from(vec![("pve1", 0, with_openssl("3.10")), ("pve1", 7, with_openssl("3.10"))]);
    evidence.halted_rounds.insert("other".to_owned(), versions(&[("curl", "8")]));
    assert_eq!(describe_obstacle(&demands, &evidence, 7), "met");
    evidence.halted_rounds.insert("march".to_owned(), demands.packages.clone());
    assert_eq!(describe_obstacle(&demands, &evidence, 7), "rolling update march of cluster staging is halted");
}
