//! `pitlane recovery failed`, typed twice: a terminal asks, a script goes on, and the answer says how to undo it.

use pitlane::model::ids::GuestId;
use pitlane::model::time::{Period, Time};
use pitlane::sim::SimCluster;
use pitlane::sim::world::GIB;
use pitlane::sim::world::backups::SimBackup;

use crate::end_to_end::recovery::wait_for_output;
use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite};
use crate::terminal::{Terminal, Transcript};

const REPORT: &str = "recovery failed 101 --reason corrupt";
const QUESTION: &str = "Give up that backup? [y/N]";
const UNDO: &str = "To undo that: pitlane ";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_repeated_report_needs_a_yes_at_a_terminal_and_can_be_undone() {
    let site = start_site_with_dead_node().await;
    let Transcript { code, shown, .. } = Terminal::start(&site, REPORT).wait_for_end().await;
    assert!(code == 0 && !shown.contains(QUESTION), "the first report needs no question: {shown}");
    assert_eq!(shown.matches(UNDO).count(), 1, "{shown}");

    let mut declined = Terminal::start(&site, REPORT);
    declined.answer(QUESTION, "").await;
    declined.wait_for_end().await.assert_ends(3, &[]);
    let Transcript { code, shown, .. } = Terminal::start(&site, REPORT).agree_until_end().await;
    let (_, answer) = shown.split_once(QUESTION).expect("the question");
    assert!(code == 0 && answer.matches(UNDO).count() == 2, "{shown}");

    let from_script = wait_for_output(&site, REPORT, UNDO).await;
    let undo_commands: Vec<_> = from_script.lines().filter_map(|line| line.strip_prefix(UNDO)).collect();
    assert_eq!(undo_commands.len(), 3, "{from_script}");
    wait_for_output(&site, undo_commands[1], "Accepted").await;
    let choices = wait_for_output(&site, "recovery choose 101", "pbs:").await;
    let volume = undo_commands[1].rsplit(' ').next().expect("a volume");
    let chosen = choices.lines().find(|line| line.starts_with(volume)).expect("its line");
    assert!(!chosen.contains("damaged") && !chosen.contains("failed"), "{choices}");
    assert_eq!(choices.matches("damaged").count(), 2, "{choices}");
}

async fn start_site_with_dead_node() -> TestSite {
    let now = Time::now();
    let mut world = SimCluster::builder(3)
        .starting_at(now)
        .with_guest(101, "pve2", |guest| guest.local_disks.extend([("local-lvm:vm-101-disk-0".to_owned(), 8 * GIB)]))
        .build();
    let backups = [1, 2, 3].map(|hours| SimBackup { at: now - Period::hours(hours).0, ..world.nightly_backup() });
    world.backups.custom_backups.insert(GuestId(101), backups.into());
    let mut site = TestSite::new(world, 1.0).await;
    site.write_config(&format!("mode: act\nceph: {{setup: none}}\n{QUICK_CONFIG}"));
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.start_service().await;
    wait_for_output(&site, "recovery plan pve2", "restore from pbs").await;
    site.world.lock().expect("unhurt").node_dies(&"pve2".into());
    wait_for_output(&site, "recovery choose 101", "pbs:").await;
    site
}
