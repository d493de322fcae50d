//! Plan B with the real program in front of Proxmox's simulated API: from a red card to the way home, with a SIGKILL between the
//! wills and the death. A person works at the command line and in a real browser.

use std::path::Path;

use pitlane::model::ids::GuestId;
use pitlane::model::time::Time;
use pitlane::sim::World;
use pitlane::sim::world::GIB;
use tokio::process::Command;

use crate::end_to_end::site::{MANUAL, QUICK, SOON, Site};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_plan_of_a_node_that_died_while_pitlane_was_down() {
    let mut site = Site::open(cluster(), 1.0).await;
    let recovery =
        "recovery: {rates: [{from: pbs, rate: 100MiB}]}\njobs: {machines: {pve2: {serial: 5N81-4D2W}}}\n";
    site.configure(&format!("mode: act\nceph: {{setup: none}}\n{QUICK}{recovery}"));
    site.put("policies/manual.yaml", MANUAL);
    site.start().await;
    shows(&site, "recovery", "guest 103: it has no backup").await;
    shows(&site, "status", "Red cards: 1.").await;
    shows(&site, "recovery plan pve2", "60.0 GiB of disks at 100 MiB/s as declared").await;
    shows(&site, "recovery trial 102", "pitlane recovery tried 102 --from pbs --to local-lvm").await;
    in_a_browser("before", &site).await;

    site.kill().await;
    site.world.lock().expect("unhurt").node_dies(&"pve2".into());
    site.start().await;
    shows(&site, "recovery pve2", "pve2 is offline: 3 guests down").await;
    let wrong = site.said("alice", &["recovery", "off", "pve2", "--serial", "5N81-4D3W"]).await;
    assert!(wrong.code == 3 && wrong.err.contains("wrong machine"), "{}", wrong.err);
    shows(&site, "recovery begin pve2", "case 1").await;
    shows(&site, "vendor pve2 --number SR-4711 --promised board --by +4h", "case 1").await;
    in_a_browser("on-the-day", &site).await;
    shows(&site, "recovery pve2", "[ready] 102 (<b>db</b>): restore from pbs to local-lvm").await;
    shows(&site, "recovery pve2", "at 512 MiB/s as measured").await;
    for command in ["recovery done 101", "recovery done 102"] {
        shows(&site, command, "Accepted").await;
    }
    shows(&site, "recovery pve2", "Park it, or it may run twice").await;
    shows(&site, "report 1", "SR-4711").await;
    in_a_browser("after", &site).await;
}

fn cluster() -> World {
    let mut builder = World::builder(3).at(Time::now());
    for (id, name, gib) in [(101, "shop", None), (102, "<b>db</b>", Some(60)), (103, "files", Some(80))] {
        builder = builder.guest(id, "pve2", |guest| {
            guest.name = name.to_owned();
            guest.local_disks.extend(gib.map(|gib| (format!("local-lvm:vm-{id}-disk-0"), gib * GIB)));
        });
    }
    builder.with(|world| drop(world.backups.odd.insert(GuestId(103), Vec::new()))).build()
}

async fn shows(site: &Site, command: &str, expected: &str) {
    let (words, until): (Vec<_>, _) = (command.split(' ').collect(), tokio::time::Instant::now() + SOON);
    loop {
        let said = site.said("alice", &words).await;
        if said.code == 0 && said.out.contains(expected) {
            return;
        }
        assert!(
            tokio::time::Instant::now() < until,
            "{command}: no {expected:?} in {}{}{}",
            said.out,
            said.err,
            site.log_tail()
        );
        tokio::time::sleep(SOON / 100).await;
    }
}

async fn in_a_browser(step: &str, site: &Site) {
    let top = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut python = Command::new(top.join("target/labs/python/bin/python"));
    let done = python
        .arg("-B")
        .arg(top.join("tests/pages/recovery.py"))
        .args([step, &site.url])
        .output()
        .await
        .expect("tests/run installs it");
    assert!(done.status.success(), "{step}: {}", String::from_utf8_lossy(&done.stderr));
}
