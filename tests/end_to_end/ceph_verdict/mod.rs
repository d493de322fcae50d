//! Runs `pitlane check` and one drain against real Ceph daemons in various unhealthy states; Proxmox is simulated.
//! Where Ceph's own answer is misleading, the test asserts that first.
//!
//! The lab has three hosts with two OSDs and a monitor each, and managers on the first two. All checks share it,
//! because it takes half a minute to start, and each leaves it healthy.

mod dead_osds;
mod disk_replacement;

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane::model::api::views::VerdictWithPlan;
use pitlane::model::ids::{NodeName, OsdId};
use pitlane::model::verdict::{CheckAnswer, CheckName, Verdict, VerdictCheck};
use pitlane::model::wait::{AccessWait, CephWait, ReadingSource, Wait};
use pitlane::sim::SimCluster;
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use crate::end_to_end::alarm_chain::run_lab_checked;
use crate::end_to_end::ceph_real::{run_ceph_admin, run_ceph_as};
use crate::end_to_end::helper_labs::HelperLabs;
use crate::end_to_end::lab::{LabEnvironment, write_script};
use crate::end_to_end::site::{MANUAL_POLICY, TestSite};

/// Enough for all of Ceph to notice a killed daemon, on two busy cores.
const LONG_TIMEOUT: Duration = Duration::from_secs(150);

/// Keeps idle turns rare: each poll starts Ceph's client eight times, and the test requests the verdicts itself.
const LIMITS: &str = "clean_for: 2s, turn_busy: 2s, turn_quiet: 20s, step_for: 30s, fresh_for: 30s";

/// The checks that cannot be answered while the monitors have no quorum.
const CEPH_CHECKS: [CheckName; 5] =
    [CheckName::CephHealth, CheckName::CephFlags, CheckName::OkToStop, CheckName::Redundancy, CheckName::CephVersions];

struct CephVerdictFixture {
    site: TestSite,
    ceph: LabEnvironment,
    /// `None` if pitlane has a Ceph client of its own.
    helpers: Option<HelperLabs>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_an_unhealthy_real_ceph_never_gets_a_wrong_pass() {
    CephVerdictFixture::start().await.check_all_troubles().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_the_helper_gives_the_same_verdicts_as_the_client() {
    let mut fixture = CephVerdictFixture::start().await;
    fixture.start_helpers();

    fixture.check_first_node_in_trouble().await;
    fixture.check_all_troubles().await;
}

impl CephVerdictFixture {
    async fn start() -> Self {
        Self::with_osds_per_host(2).await
    }

    async fn with_osds_per_host(count: u32) -> Self {
        let start_lab =
            move || LabEnvironment::start("ceph-lab", &["--host-prefix", "pve", "--osds-per-host", &count.to_string()]);
        let ceph =
            spawn_blocking(start_lab).await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()));
        let world =
            SimCluster::builder(3).with_vm(101, "pve1").with_vm(201, "pve2").with_vm(301, "pve3").with_ceph(count);
        let site = TestSite::new(world.starting_at(pitlane::model::time::Time::now()).build(), 3.0).await;
        site.write_file("policies/manual.yaml", MANUAL_POLICY);
        Self { site, ceph, helpers: None }
    }

    /// On a member with the file `cut-off`, the client looks for the monitors at the address in that file.
    fn start_helpers(&mut self) {
        let client = self.site.path("member-ceph");
        let options = r#"$(sed 's/^/-m /' "$PITLANE_HAND_ROOT/cut-off" 2>/dev/null)"#;
        write_script(&client, &format!("exec {}/ceph {options} \"$@\"", self.ceph.get_fact("bin")));
        self.helpers = Some(HelperLabs::start(&self.site, &["pve1", "pve2", "pve3"], Some(&client)));
    }

    async fn check_all_troubles(&mut self) {
        self.write_config(LIMITS);
        self.site.start_service().await;

        self.wait_for_clear_verdict("pve2").await;
        self.check_pools_with_low_redundancy().await;
        self.check_benign_and_blocking_health_codes().await;
        self.check_second_failure_during_drain().await;
        self.check_dead_host_with_muted_warnings().await;
        self.check_lost_quorum().await;
    }

    /// No service runs yet, so each verdict is that of a new process, which begins with the first node.
    async fn check_first_node_in_trouble(&self) {
        self.write_config(LIMITS);
        self.wait_for_clear_verdict("pve3").await;

        let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        self.site.write_file("root-pve1/cut-off", &silent.local_addr().expect("it is bound").to_string());
        self.wait_for_clear_verdict("pve3").await;
        std::fs::remove_file(self.site.path("root-pve1/cut-off")).expect("it was just written");

        let helpers = self.helpers.as_ref().expect("they were started");
        helpers.set_login_hanging("pve1", true);
        self.wait_for_clear_verdict("pve3").await;
        helpers.set_login_hanging("pve1", false);
    }

    fn write_config(&self, limits: &str) {
        let access = match &self.helpers {
            Some(helpers) => helpers.config_section(),
            None => format!(
                "ceph: {{client: {{program: {}, conf: {}, keyring: {}}}}}\n",
                self.ceph.get_fact("program"),
                self.ceph.get_fact("conf"),
                self.ceph.get_fact("keyring")
            ),
        };
        self.site.write_config(&format!("mode: approve\nlimits: {{{limits}}}\npolicies: policies\n{access}"));
    }

    fn ceph_admin(&self, words: &[&str]) -> Value {
        run_ceph_admin(&self.ceph, words)
    }

    fn create_pool(&self, name: &str, kind: &[&str]) {
        self.ceph_admin(&[&["osd", "pool", "create", name, "8", "8"], kind].concat());
        // Ceph warns of a pool without an application: 18 at once, and 20 after some minutes.
        self.ceph_admin(&["osd", "pool", "application", "enable", name, "rados"]);
    }

    fn host_flags(&self) -> Value {
        self.ceph_admin(&["osd", "dump"])["crush_node_flags"].clone()
    }

    /// Repeats `pitlane check` until the verdict satisfies the predicate.
    async fn wait_for_verdict(&self, node: &str, what: &str, predicate: impl Fn(&Verdict) -> bool) -> Verdict {
        let ask = async || {
            let said = self.site.run_cli("bob", &["--json", "check", node]).await;
            serde_json::from_str::<VerdictWithPlan>(&said.out).map(|judged| judged.verdict).map_err(|_| said)
        };
        let seen = self.site.wait_until(what, LONG_TIMEOUT, ask, |seen| seen.as_ref().is_ok_and(&predicate)).await;
        seen.expect("it was just seen")
    }

    /// Repeats a `ceph` command until its output satisfies the predicate.
    async fn wait_for_ceph_output(&self, what: &str, words: &[&str], predicate: impl Fn(&Value) -> bool) -> Value {
        self.site.wait_until(what, LONG_TIMEOUT, async || self.ceph_admin(words), predicate).await
    }

    async fn wait_for_clear_verdict(&self, node: &str) -> Verdict {
        let verdict = self.wait_for_verdict(node, "a yes", Verdict::is_clear).await;
        assert_eq!(find_check(&verdict, CheckName::CephHealth).answer, CheckAnswer::Pass, "{verdict:?}");
        assert_eq!(find_check(&verdict, CheckName::OkToStop).answer, CheckAnswer::Pass, "{verdict:?}");
        verdict
    }

    /// Ceph's `ok-to-stop` only checks that placement groups stay available, so it approves even if just one copy
    /// remains.
    async fn check_pools_with_low_redundancy(&self) {
        let copies = |pool: &str, have| Wait::Ceph(CephWait::NoSpareCopy { pool: pool.to_owned(), have });
        let short = |pool: &str| Wait::Ceph(CephWait::TooFewCopies { pool: pool.to_owned(), have: 1, need: 2 });
        self.create_pool("two", &["replicated"]);
        self.ceph_admin(&["osd", "pool", "set", "two", "size", "2"]);
        let blocked = |v: &Verdict| {
            reasons_of_check(v, CheckName::OkToStop)
                .iter()
                .any(|why| matches!(why, Wait::Ceph(CephWait::NotOkToStop { .. })))
        };
        let verdict = self.wait_for_verdict("pve2", "two copies, both needed", blocked).await;
        assert_eq!(reasons_of_check(&verdict, CheckName::Redundancy), [short("two")], "{verdict:?}");

        self.ceph_admin(&["osd", "pool", "set", "two", "min_size", "1"]);
        self.ceph_admin(&["osd", "erasure-code-profile", "set", "hosts", "k=2", "m=1", "crush-failure-domain=host"]);
        self.create_pool("over-hosts", &["erasure", "hosts"]);
        let erasure = copies("over-hosts", 2);
        let warned = |v: &Verdict| v.is_clear() && reasons_of_check(v, CheckName::Redundancy).contains(&erasure);
        let verdict = self.wait_for_verdict("pve2", "yes by Ceph, with a warning by us", warned).await;
        let said = reasons_of_check(&verdict, CheckName::Redundancy);
        assert!(said.contains(&copies("two", 1)), "{said:?}");
        assert!(!said.contains(&copies("lab", 2)), "two of three copies are as designed: {said:?}");
        assert!(reading_of_check(&verdict, CheckName::Redundancy).contains("two keeps 1 of 2 copies"), "{verdict:?}");

        // With failure domain `osd`, two of three shards may be on one host. Ceph refuses too only if some happen to
        // be.
        self.ceph_admin(&["osd", "erasure-code-profile", "set", "osds", "k=2", "m=1", "crush-failure-domain=osd"]);
        self.create_pool("over-osds", &["erasure", "osds"]);
        let short = short("over-osds");
        let predicate = |v: &Verdict| reasons_of_check(v, CheckName::Redundancy).contains(&short);
        assert!(!self.wait_for_verdict("pve2", "shards over OSDs", predicate).await.is_clear());
        self.ceph_admin(&["config", "set", "mon", "mon_allow_pool_delete", "true"]);
        self.ceph_admin(&["osd", "pool", "delete", "over-osds", "over-osds", "--yes-i-really-really-mean-it"]);
        self.wait_for_clear_verdict("pve2").await;
    }

    /// A manager module that has failed puts a healthy cluster into HEALTH_ERR. The verdict must depend on the
    /// individual health codes and on which of them are listed as benign.
    async fn check_benign_and_blocking_health_codes(&self) {
        self.ceph_admin(&["mgr", "module", "enable", "selftest"]);
        // The module's commands are refused until the manager has restarted.
        let throw = ["mgr", "self-test", "background", "start", "throw_exception"];
        let try_throw = async || run_ceph_as(&self.ceph, "client.admin", "admin_keyring", &throw);
        self.site.wait_until("the module", LONG_TIMEOUT, try_throw, |output| output.status.success()).await;
        let failed = |v: &Value| v["status"] == "HEALTH_ERR" && v["checks"]["MGR_MODULE_ERROR"].is_object();
        self.wait_for_ceph_output("a module that failed", &["health"], failed).await;
        self.wait_for_clear_verdict("pve2").await;
        assert_eq!(self.ceph_admin(&["health"])["status"], "HEALTH_ERR", "all the while");

        // A nearfull ratio above the full ratio raises a code that blocks until an operator mutes it or lists it as
        // benign.
        let code = "OSD_OUT_OF_ORDER_FULL";
        self.ceph_admin(&["osd", "set-nearfull-ratio", "0.99"]);
        let verdict =
            self.wait_for_verdict("pve2", "a code that is a no", |v: &Verdict| health_codes(v) == [code]).await;
        assert!(
            describe_reasons(&verdict).contains(&format!("add {code} to limits.ceph_benign")),
            "{}",
            describe_reasons(&verdict)
        );
        assert_eq!(self.site.run_cli("bob", &["check", "pve2"]).await.code, 3);
        self.mute_health_code(code);
        let warned = |v: &Verdict| v.is_clear() && health_codes(v) == [code];
        self.wait_for_verdict("pve2", "muted, it warns", warned).await;

        self.write_config(&format!("{LIMITS}, ceph_benign: [{code}]"));
        let said = self.site.run_cli("alice", &["reload"]).await;
        assert_eq!(said.code, 0, "{said:?}");
        // The built-in benign codes still apply alongside the configured one.
        self.wait_for_clear_verdict("pve2").await;
        self.ceph_admin(&["osd", "set-nearfull-ratio", "0.85"]);
        self.write_config(LIMITS);
        assert_eq!(self.site.run_cli("alice", &["reload"]).await.code, 0);
        self.ceph_admin(&["mgr", "module", "disable", "selftest"]);
        self.wait_for_ceph_output("health", &["health"], |v| v["status"] == "HEALTH_OK").await;
    }

    /// Drains the node with the active manager. A monitor on another host dies before the machine is switched off, and
    /// an OSD on another host dies while it is off.
    async fn check_second_failure_during_drain(&self) {
        self.move_active_manager_to_pve1().await;
        self.wait_for_clear_verdict("pve1").await;
        let drain = json!({"ask": "drain", "node": "pve1", "reason": "dust", "yes": true});
        self.site.submit_request("alice", &drain, "drain-1").await.expect("an answer");
        let safe = async || self.site.api_get("/api/v1/cases/1").await.map(|v| v["safe_to_power_off"].clone());
        let yes = |safe: &Option<Value>| safe.as_ref().is_some_and(|safe| safe["Ok"].is_string());
        self.site.wait_until("safe to power off", LONG_TIMEOUT, safe, yes).await;
        assert_eq!(self.host_flags(), json!({"pve1": ["noout"]}));
        assert_eq!(self.ceph_admin(&["mgr", "dump"])["active_name"], "pve2", "handed over before");

        run_lab_checked(&self.ceph, "kill-daemon", &["mon.pve3"]);
        let no = |safe: &Option<Value>| {
            safe.as_ref().is_some_and(|s| s["Err"].as_str().is_some_and(|no| no.contains("1 of 3 monitors")))
        };
        self.site.wait_until("the last majority stays on", LONG_TIMEOUT, safe, no).await;
        run_lab_checked(&self.ceph, "start-daemon", &["mon.pve3"]);
        self.site.wait_until("safe again", LONG_TIMEOUT, safe, yes).await;

        self.let_osd_4_miss_a_write().await;
        let degraded = |safe: &Option<Value>| {
            safe.as_ref()
                .is_some_and(|s| s["Err"].as_str().is_some_and(|no| no.contains("not clean: 1 active+recover")))
        };
        self.site.wait_until("one of the two complete copies stays on", LONG_TIMEOUT, safe, degraded).await;
        self.ceph_admin(&["osd", "unset", "norecover"]);
        self.site.wait_until("safe after the recovery", LONG_TIMEOUT, safe, yes).await;

        self.site.world.lock().expect("unhurt").technician_opens_node(&NodeName::from("pve1"));
        run_lab_checked(&self.ceph, "kill-host", &["1"]);
        self.wait_for_ceph_output("its OSDs down", &["osd", "tree"], |tree| down_osds_in_tree(tree) == [0, 1].into())
            .await;
        run_lab_checked(&self.ceph, "kill-daemon", &["osd.4"]);
        let told = "a second failure while the node is out: OSD 4 is down on pve3";
        let journal = async || self.site.case_journal(1).await;
        self.site
            .wait_until("the second failure is told", LONG_TIMEOUT, journal, |journal| journal.contains(told))
            .await;
        let verdict =
            self.wait_for_verdict("pve3", "nothing else may leave", |v| !down_osds_in_verdict(v).is_empty()).await;
        assert_eq!(down_osds_in_verdict(&verdict), [0, 1, 4].map(OsdId), "{verdict:?}");
        assert_eq!(find_check(&verdict, CheckName::Budgets).answer, CheckAnswer::Block, "{verdict:?}");
        assert_eq!(self.host_flags(), json!({"pve1": ["noout"]}), "held all the while, and nothing else");

        run_lab_checked(&self.ceph, "start-daemon", &["osd.4"]);
        run_lab_checked(&self.ceph, "start-host", &["1"]);
        self.site.world.lock().expect("unhurt").technician_closes_node(&NodeName::from("pve1"));
        let said = self.site.run_cli("tom", &["done", "1", "--note", "cleaned", "--wait"]).await;
        assert_eq!(said.code, 0, "{said:?}\n{}", self.site.log_tail());
        assert_eq!(self.host_flags(), json!({}), "given back");
        assert!(self.site.displaced_guests().is_empty(), "{:?}", self.site.displaced_guests());
        assert_eq!(self.site.run_cli("bob", &["--json", "owed"]).await.out.trim(), "[]");
    }

    /// Leaves all OSDs up, and one placement group without its copy on osd.4. Its primary OSD is on pve1, so Ceph 20
    /// does not examine it when asked about that host.
    async fn let_osd_4_miss_a_write(&self) {
        let is_placed_so = |object: &String| {
            let map = self.ceph_admin(&["osd", "map", "lab", object]);
            let has_osd_4 = map["acting"].as_array().is_some_and(|osds| osds.contains(&json!(4)));
            has_osd_4 && map["acting_primary"].as_u64().is_some_and(|osd| osd < 2)
        };
        let object = (0..100).map(|n| format!("object-{n}")).find(is_placed_so).expect("one in six is");

        self.ceph_admin(&["osd", "set", "norecover"]);
        run_lab_checked(&self.ceph, "kill-daemon", &["osd.4"]);
        self.wait_for_ceph_output("osd.4 down", &["osd", "tree"], |tree| down_osds_in_tree(tree) == [4].into()).await;
        run_lab_checked(&self.ceph, "write-object", &[&object]);
        run_lab_checked(&self.ceph, "start-daemon", &["osd.4"]);
        self.wait_for_ceph_output("osd.4 up", &["osd", "tree"], |tree| down_osds_in_tree(tree).is_empty()).await;
    }

    async fn move_active_manager_to_pve1(&self) {
        let on_pve1 = |v: &Value| v["active_name"] == "pve1" && v["available"] == true;
        if self.ceph_admin(&["mgr", "dump"])["active_name"] != "pve1" {
            self.ceph_admin(&["mgr", "fail", "pve2"]);
        }
        self.wait_for_ceph_output("the manager on pve1", &["mgr", "dump"], on_pve1).await;
    }

    /// Ceph approves stopping a host that is already down, and reports HEALTH_OK once its warnings are muted. pitlane
    /// must trust neither.
    async fn check_dead_host_with_muted_warnings(&self) {
        run_lab_checked(&self.ceph, "kill-host", &["3"]);
        let dead = |v: &Value| ["OSD_HOST_DOWN", "MON_DOWN"].iter().all(|code| v["checks"][code].is_object());
        self.wait_for_ceph_output("the dead host", &["health"], dead).await;
        self.wait_until_healthy_by_muting().await;
        let ceph = self.ceph_admin(&["osd", "ok-to-stop", "4", "5"]);
        assert_eq!((&ceph["ok_to_stop"], &ceph["num_ok_pgs"]), (&json!(true), &json!(0)), "{ceph}");

        // The simulated Proxmox still lists pve3 as online.
        let daemons = ["osd.4", "osd.5", "mon.pve3"].map(str::to_owned).to_vec();
        let warning = Wait::Ceph(CephWait::OwnDaemonsDown { node: NodeName::from("pve3"), daemons });
        let predicate = |v: &Verdict| reasons_of_check(v, CheckName::CephHealth).contains(&warning);
        self.wait_for_verdict_while_healthy("pve3", "a warning of its dead daemons", predicate).await;

        let alone = Wait::Ceph(CephWait::MonQuorumAtRisk { left: 1, monitors: 3 });
        let predicate = |v: &Verdict| reasons_of_check(v, CheckName::CephHealth).contains(&alone);
        let verdict = self.wait_for_verdict_while_healthy("pve1", "the monitors' majority", predicate).await;
        assert_eq!(down_osds_in_verdict(&verdict), [4, 5].map(OsdId), "{verdict:?}");
        let said = describe_reasons(&verdict);
        assert!(said.contains("OSD_HOST_DOWN: 1 host (2 osds) down (muted)"), "{said}");
        let codes = health_codes(&verdict);
        assert!(codes.contains(&"OSD_HOST_DOWN") && codes.contains(&"MON_DOWN"), "{codes:?}");
    }

    /// Returns a verdict that was given while Ceph said HEALTH_OK. A dead host goes on raising new codes for a minute or
    /// more, so the verdict is requested again if one has appeared meanwhile.
    async fn wait_for_verdict_while_healthy(
        &self,
        node: &str,
        what: &str,
        predicate: impl Fn(&Verdict) -> bool,
    ) -> Verdict {
        let ask = async || {
            self.wait_until_healthy_by_muting().await;
            let verdict = self.wait_for_verdict(node, what, &predicate).await;
            (verdict, self.ceph_admin(&["health"]))
        };
        let (verdict, _) =
            self.site.wait_until(what, LONG_TIMEOUT, ask, |(_, health)| health["status"] == "HEALTH_OK").await;
        verdict
    }

    async fn wait_until_healthy_by_muting(&self) {
        let mute_all = async || {
            let health = self.ceph_admin(&["health"]);
            let codes = health["checks"].as_object().cloned().unwrap_or_default();
            for (code, _) in codes.iter().filter(|(_, check)| check["muted"] != true) {
                println!("muting {code}");
                self.mute_health_code(code);
            }
            health["status"].clone()
        };
        self.site.wait_until("HEALTH_OK, by muting", LONG_TIMEOUT, mute_all, |status| status == "HEALTH_OK").await;
    }

    /// The previous check left one host dead. Killing a second one costs the monitors their quorum.
    async fn check_lost_quorum(&self) {
        run_lab_checked(&self.ceph, "kill-host", &["2"]);
        let all_unknown =
            |v: &Verdict| CEPH_CHECKS.iter().all(|name| find_check(v, *name).answer == CheckAnswer::Unknown);
        let verdict = self.wait_for_verdict("pve1", "all of Ceph unknown", all_unknown).await;
        assert!(describe_reasons(&verdict).contains("cannot read Ceph: "), "{}", describe_reasons(&verdict));
        for name in CEPH_CHECKS {
            let cannot_see =
                |why: &Wait| matches!(why, Wait::Access(AccessWait::CannotSee { source: ReadingSource::Ceph, .. }));
            assert!(reasons_of_check(&verdict, name).iter().all(cannot_see), "{verdict:?}");
        }
        let drain = ["drain", "pve1", "--reason", "dust", "--yes"];
        let said = self.site.run_cli("alice", &drain).await;
        assert_eq!(said.code, 4, "{said:?}");

        for host in ["2", "3"] {
            run_lab_checked(&self.ceph, "start-host", &[host]);
        }
        self.wait_for_clear_verdict("pve1").await;
        assert_eq!(self.host_flags(), json!({}));
        assert_eq!(self.site.api_get("/api/v1/cases/2").await, None, "no case was opened");
        assert_eq!(self.site.api.safety_violation(), None);
    }

    /// Ignores failure, because the code may have cleared in the meantime.
    fn mute_health_code(&self, code: &str) {
        let words = ["health", "mute", code, "1h", "--sticky"];
        run_ceph_as(&self.ceph, "client.admin", "admin_keyring", &words);
    }
}

fn find_check(verdict: &Verdict, name: CheckName) -> &VerdictCheck {
    verdict.checks.iter().find(|check| check.name == name).unwrap_or_else(|| panic!("no {name}: {verdict:?}"))
}

fn reasons_of_check(verdict: &Verdict, name: CheckName) -> &[Wait] {
    &find_check(verdict, name).reasons
}

/// Every reason of the verdict with its remedy, one per line, as operators read them.
fn describe_reasons(verdict: &Verdict) -> String {
    let told = |why: &Wait| format!("{why}: {}\n", why.remedy());
    verdict.blocking_reasons().iter().map(told).collect()
}

fn reading_of_check(verdict: &Verdict, name: CheckName) -> &str {
    &find_check(verdict, name).reading
}

/// The health codes that block, or those that warn if none blocks.
fn health_codes(verdict: &Verdict) -> Vec<&str> {
    let said = reasons_of_check(verdict, CheckName::CephHealth).iter();
    said.filter_map(|why| match why {
        Wait::Ceph(CephWait::CephHealth { code, .. }) => Some(code.as_str()),
        _ => None,
    })
    .collect()
}

/// The OSDs that the verdict reports as down.
fn down_osds_in_verdict(verdict: &Verdict) -> Vec<OsdId> {
    let said = reasons_of_check(verdict, CheckName::CephHealth).iter();
    said.filter_map(|why| match why {
        Wait::Ceph(CephWait::OsdsDown { osds }) => Some(osds.clone()),
        _ => None,
    })
    .flatten()
    .collect()
}

fn down_osds_in_tree(tree: &Value) -> BTreeSet<u64> {
    let nodes = tree["nodes"].as_array().cloned().unwrap_or_default();
    nodes.iter().filter(|node| node["status"] == "down").filter_map(|node| node["id"].as_u64()).collect()
}
