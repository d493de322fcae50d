//! The disk of OSD 0 is replaced with only the commands that pitlane prints. `ceph` is real. The lab stands in for
//! `systemctl` and `pveceph`, and the list of disks is simulated.

use std::fs;
use std::process::Command;

use pitlane::model::ids::{NodeName, OsdId};
use pitlane::model::observed::{PartKey, PartKind};
use pitlane::model::wait::{DiskStep, Wait};
use serde_json::{Value, json};

use super::{CephVerdictFixture, LIMITS, LONG_TIMEOUT};
use crate::end_to_end::alarm_chain::{replace_setting, run_lab_checked};
use crate::end_to_end::lab::write_script;

const NEW_SERIAL: &str = "NEW-1";

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn an_osd_is_emptied_and_replaced_where_its_host_has_room() {
    let fixture = CephVerdictFixture::hand_disk_over(2).await;
    fixture.follow_step(|step| matches!(step, DiskStep::MarkOsdsOut { .. })).await;
    fixture.follow_step(|step| matches!(step, DiskStep::RemoveOsds { has_room: true, .. })).await;
    fixture.swap_disk_and_finish().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn the_only_osd_of_a_host_is_replaced_without_waiting_for_safe_to_destroy() {
    let fixture = CephVerdictFixture::hand_disk_over(1).await;
    fixture.follow_step(|step| matches!(step, DiskStep::RemoveOsds { has_room: false, .. })).await;
    fixture.swap_disk_and_finish().await;
}

impl CephVerdictFixture {
    async fn hand_disk_over(osds_per_host: u32) -> Self {
        let mut fixture = Self::with_osds_per_host(osds_per_host).await;
        for number in 0..8 {
            run_lab_checked(&fixture.ceph, "write-object", &[&format!("object-{number}")]);
        }
        fixture.write_stand_ins();
        fixture.watch_disks();
        fixture.site.start_service().await;

        let site = &fixture.site;
        let node = NodeName::from("pve1");
        site.world.lock().expect("unhurt").change_smart_data(&node, "sdb", |it| it.has_failed = true).expect("a disk");
        let plan = async || Some(fixture.read_case().await["case"]["phase"]["shown"].as_str()?.to_owned());
        let plan = site.wait_until("a plan", LONG_TIMEOUT, plan, Option::is_some).await.expect("it was just seen");
        let output = site.run_cli("alice", &["approve", "1", "--plan", &plan]).await;
        assert_eq!(output.code, 0, "{output:?}");
        fixture
    }

    fn write_stand_ins(&self) {
        let lab = format!("{}/tests/lab/ceph-lab --dir {}", env!("CARGO_MANIFEST_DIR"), self.ceph.work_dir().display());
        fs::create_dir_all(self.site.path("bin")).expect("our own directory");
        write_script(&self.site.path("bin/systemctl"), &format!("exec {lab} $1-daemon osd.${{2#ceph-osd@}}"));
        let pveceph = format!(
            "case $* in\n'osd create /dev/sdb') exec {lab} create-osd osd.0 ;;\n*) exec {lab} $2-$1 osd.$3 ;;\nesac"
        );
        write_script(&self.site.path("bin/pveceph"), &pveceph);
    }

    /// The simulated clocks run fast, so the policy does not check them.
    fn watch_disks(&self) {
        let mut policy = include_str!("../../../policies/disk.yaml").replace("time_sync, ", "");
        for key in ["steady_for: ", "within: ", "soak: "] {
            replace_setting(&mut policy, key, &format!("{key}3s"));
        }
        self.site.write_file("policies/disk.yaml", &policy);

        self.write_config(LIMITS);
        let config = fs::read_to_string(self.site.path("pitlane.yaml")).expect("it was just written");
        self.site.write_file("pitlane.yaml", &(config + "monitor: {proxmox: true, poll_every: 2s, smart_every: 2s}\n"));
    }

    async fn read_case(&self) -> Value {
        self.site.api_get("/api/v1/cases/1").await.unwrap_or_default()
    }

    /// Waits for the step, and runs its commands.
    async fn follow_step(&self, is_expected: impl Fn(&DiskStep) -> bool) {
        let wait = async || serde_json::from_value(self.read_case().await["case"]["wait"].take()).ok();
        let is_due = |wait: &Option<Wait>| matches!(wait, Some(Wait::DiskStep(step)) if is_expected(step));
        let Some(Wait::DiskStep(step)) = self.site.wait_until("the next step", LONG_TIMEOUT, wait, is_due).await else {
            unreachable!("it was just seen");
        };
        assert!(self.read_case().await["safe_to_pull"]["Ok"].is_null(), "the disk stays in during {step:?}");
        assert_eq!(self.site.work_orders().is_empty(), step.precedes_swap(), "the ticket follows the removal");

        let shown = self.site.run_cli("alice", &["show", "1"]).await.out;
        println!("{shown}");
        let path = format!("{}:{}:{}", self.site.path("bin").display(), self.ceph.get_fact("bin"), env!("PATH"));
        for line in step.commands() {
            assert!(shown.contains(&line), "{line} is not in {shown}");
            let output = Command::new("sh").args(["-c", &line]).env("PATH", &path).output().expect("a shell");
            assert!(output.status.success(), "{line}: {output:?}");
        }
    }

    async fn swap_disk_and_finish(&self) {
        let site = &self.site;
        let node = NodeName::from("pve1");
        let is_free = |case: &Value| case["safe_to_pull"]["Ok"].is_string() && site.work_orders().len() == 1;
        site.wait_until("the technician is called", LONG_TIMEOUT, async || self.read_case().await, is_free).await;
        assert_eq!(self.host_flags(), json!({"pve1": ["noout"]}));
        {
            let mut world = site.world.lock().expect("unhurt");
            world.disk_vanishes(&node, "sdb").expect("a disk");
            world.add_disk(&node, NEW_SERIAL, "/dev/sdb");
        }

        self.follow_step(|step| matches!(step, DiskStep::CreateOsd { disk: Some(_), .. })).await;
        {
            let mut world = site.world.lock().expect("unhurt");
            let disks = &mut world.machines.get_mut(&node).expect("a machine").os_inventory.parts;
            disks.get_mut(&PartKey::new(PartKind::Disk, NEW_SERIAL)).expect("the new disk").osds.insert(OsdId(0));
        }
        let output = site.run_cli("tom", &["done", "1", "--note", "new disk"]).await;
        assert_eq!(output.code, 0, "{output:?}");

        let closed = site.wait_for_phase(1, "closed", LONG_TIMEOUT * 2).await;
        println!("{}", site.case_journal(1).await);
        assert_eq!(closed["case"]["phase"]["ending"]["ending"], "served", "{closed}");
        assert_eq!(self.host_flags(), json!({}));
        let pg_states = &self.ceph_admin(&["status"])["pgmap"]["pgs_by_state"];
        assert_eq!(*pg_states, json!([{"state_name": "active+clean", "count": 32}]));
        assert!(site.displaced_guests().is_empty());
    }
}
