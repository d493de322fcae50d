//! The OSDs 4 and 5 of pve3 die while the node runs. Only this node may leave, and only while that stops no data.

use pitlane::model::ids::OsdId;
use pitlane::model::verdict::{CheckName, Verdict};
use pitlane::model::wait::{CephWait, Wait};
use serde_json::{Value, json};

use super::{CephVerdictFixture, LIMITS, LONG_TIMEOUT, down_osds_in_verdict, reasons_of_check};
use crate::end_to_end::alarm_chain::run_lab_checked;

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn a_node_with_dead_osds_may_leave_unless_data_would_stop() {
    let mut fixture = CephVerdictFixture::start().await;
    fixture.create_pools_without_spare_copy();
    fixture.write_config(LIMITS);
    fixture.site.start_service().await;
    fixture.wait_for_clear_verdict("pve3").await;

    run_lab_checked(&fixture.ceph, "kill-daemon", &["osd.4"]);
    fixture.check_only_pve3_may_leave(&["osd.4"]).await;
    fixture.check_pool_that_needs_all_copies("two", 2).await;

    run_lab_checked(&fixture.ceph, "kill-daemon", &["osd.5"]);
    let verdict = fixture.check_only_pve3_may_leave(&["osd.4", "osd.5"]).await;
    for (pool, have) in [("two", 1), ("erasure", 2)] {
        let last_copy = Wait::Ceph(CephWait::NoSpareCopy { pool: pool.to_owned(), have });
        assert!(reasons_of_check(&verdict, CheckName::Redundancy).contains(&last_copy), "{verdict:?}");
    }
    fixture.check_pool_that_needs_all_copies("erasure", 3).await;
    fixture.check_dead_osd_on_another_node().await;

    fixture.ceph_admin(&["osd", "out", "4", "5"]);
    fixture.check_only_pve3_may_leave(&["osd.4", "osd.5"]).await;
    fixture.repair_pve3().await;
}

impl CephVerdictFixture {
    fn create_pools_without_spare_copy(&self) {
        self.create_pool("two", &["replicated"]);
        self.ceph_admin(&["osd", "pool", "set", "two", "size", "2"]);
        self.set_min_size("two", 1);

        self.ceph_admin(&["osd", "erasure-code-profile", "set", "hosts", "k=2", "m=1", "crush-failure-domain=host"]);
        self.create_pool("erasure", &["erasure", "hosts"]);

        // Only a placement group with objects becomes degraded.
        run_lab_checked(&self.ceph, "write-object", &["object"]);
    }

    fn set_min_size(&self, pool: &str, min_size: u32) {
        self.ceph_admin(&["osd", "pool", "set", pool, "min_size", &min_size.to_string()]);
    }

    async fn check_only_pve3_may_leave(&self, dead: &[&str]) -> Verdict {
        let is_refused = |verdict: &Verdict| down_osds_in_verdict(verdict).len() == dead.len();
        assert!(!self.wait_for_verdict("pve2", "a no for another node", is_refused).await.is_clear());

        let daemons = dead.iter().map(|name| (*name).to_owned()).collect();
        let warning = Wait::Ceph(CephWait::OwnDaemonsDown { node: "pve3".into(), daemons });
        let is_warned = |verdict: &Verdict| verdict.is_clear() && verdict.warnings().any(|wait| *wait == warning);
        self.wait_for_verdict("pve3", "a yes with a warning", is_warned).await
    }

    /// Ceph's `ok-to-stop` approves OSDs that are down even while their placement groups are inactive.
    async fn check_pool_that_needs_all_copies(&self, pool: &str, size: u32) {
        self.set_min_size(pool, size);
        let too_few = Wait::Ceph(CephWait::TooFewCopies { pool: pool.to_owned(), have: size - 1, need: size });
        let is_refused = |verdict: &Verdict| verdict.blocking_reasons().contains(&too_few);
        self.wait_for_verdict("pve3", "a no for too few copies", is_refused).await;
        self.set_min_size(pool, size - 1);
    }

    async fn check_dead_osd_on_another_node(&self) {
        run_lab_checked(&self.ceph, "kill-daemon", &["osd.0"]);
        let is_refused = |verdict: &Verdict| down_osds_in_verdict(verdict) == [0, 4, 5].map(OsdId);
        let verdict = self.wait_for_verdict("pve3", "a no for a second failure", is_refused).await;
        let empty_answer = Wait::Ceph(CephWait::NoPgsCounted { host: "pve3".into() });
        assert!(verdict.blocking_reasons().contains(&empty_answer), "{verdict:?}");
        run_lab_checked(&self.ceph, "start-daemon", &["osd.0"]);
    }

    async fn repair_pve3(&self) {
        let drain = json!({"ask": "drain", "node": "pve3", "reason": "controller", "yes": true});
        self.site.submit_request("alice", &drain, "drain-1").await.expect("an answer");
        let read_case = async || self.site.api_get("/api/v1/cases/1").await;
        let is_safe =
            |case: &Option<Value>| case.as_ref().is_some_and(|case| case["safe_to_power_off"]["Ok"].is_string());
        self.site.wait_until("safe to power off", LONG_TIMEOUT, read_case, is_safe).await;
        assert_eq!(self.host_flags(), json!({"pve3": ["noout"]}));

        for osd in ["osd.4", "osd.5"] {
            run_lab_checked(&self.ceph, "start-daemon", &[osd]);
        }
        self.ceph_admin(&["osd", "in", "4", "5"]);
        let said = self.site.run_cli("tom", &["done", "1", "--note", "new controller", "--wait"]).await;
        assert_eq!(said.code, 0, "{said:?}\n{}", self.site.log_tail());
        assert_eq!(self.host_flags(), json!({}));
        assert!(self.site.displaced_guests().is_empty(), "{:?}", self.site.displaced_guests());
    }
}
