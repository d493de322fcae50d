//! The fixture: three nodes, three guests on pve3, and the ways to bring the drain of pve3 into each state.

use std::sync::MutexGuard;
use std::time::Duration;

use pitlane::model::ids::GuestId;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{AuditExpectations, MigrationFault, SimActor, SimClusterBuilder, audit_final_state};
use serde_json::{Value, json};

use crate::end_to_end::helper_labs::{HelperLabs, set_up_simulated_ceph};
use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};
use crate::terminal::{Terminal, Transcript};

const SPEED: f64 = 8.0;
pub(super) const STATE_TIMEOUT: Duration = Duration::from_secs(180);
/// In bytes per second. At the slow rate, a migration outlasts a test.
const SLOW_NETWORK: u64 = 1 << 20;
const FAST_NETWORK: u64 = 1 << 30;
const FAN_POLICY: &str = r#"policy: fan
match: ['alarm_class="fan"']
confirm: {steady_for: 1s, or_episodes: 3, within: 2s, clears_after: 1s}
respond: {action: drain, mode: approve, containers: restart}
work_order: {title: "{{ node }}: fan", checklist: [change it]}
prove: {soak: 2s, checks: [node_services]}
"#;

/// Ceph's client and the helper are processes, so a test has them only if it needs them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Equipment {
    Plain,
    Ceph,
    /// Ceph, an HA guest, and the helpers for HA maintenance mode and for updates.
    Full,
}

pub(super) struct Homelab {
    pub site: TestSite,
    /// The configuration's sections for the equipment.
    sections: String,
    is_service_running: bool,
    _helpers: Option<HelperLabs>,
}

impl Homelab {
    /// In mode approve, without a service.
    pub(super) async fn new(equipment: Equipment) -> Self {
        let add_guests =
            |builder: SimClusterBuilder| builder.with_vm(301, "pve3").with_container(302, "pve3").with_vm(303, "pve3");
        Self::with_guests_on_pve3(equipment, SPEED, add_guests).await
    }

    /// `add_guests` has to add guest 303.
    pub(super) async fn with_guests_on_pve3(
        equipment: Equipment,
        speed: f64,
        add_guests: impl FnOnce(SimClusterBuilder) -> SimClusterBuilder,
    ) -> Self {
        let mut builder = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_vm(201, "pve2");
        builder = add_guests(builder);
        builder = match equipment {
            Equipment::Plain => builder,
            Equipment::Ceph => builder.with_ceph(1),
            Equipment::Full => builder.with_ceph(1).with_ha_guests(&[303]),
        };
        let site = TestSite::new(builder.build(), speed).await;
        site.write_file("policies/manual.yaml", &MANUAL_POLICY.replace("soak: 3s", "soak: 2s"));
        site.write_file("policies/fan.yaml", FAN_POLICY);
        site.write_file("update.yaml", "round: march\nwork: reboot\nnodes: [pve3]\n");
        let mut sections = match equipment {
            Equipment::Plain => "ceph: {setup: none}\n".to_owned(),
            Equipment::Ceph => set_up_simulated_ceph(&site, "pve2"),
            Equipment::Full => String::new(),
        };
        let helpers = (equipment == Equipment::Full).then(|| HelperLabs::start(&site, &["pve1", "pve2", "pve3"], None));
        if let Some(helpers) = &helpers {
            helpers.authorize_update_key(&site);
            sections += &format!("{}  work_key: work\n", helpers.config_section());
        }
        let lab = Self { site, sections, is_service_running: false, _helpers: helpers };
        lab.write_config("approve");
        lab.speed_up_migrations();
        lab
    }

    pub(super) async fn with_service(equipment: Equipment) -> Self {
        let mut lab = Self::new(equipment).await;
        lab.start_service().await;
        lab
    }

    pub(super) async fn start_service(&mut self) {
        self.site.start_service().await;
        self.is_service_running = true;
    }

    pub(super) async fn kill_service(&mut self) {
        self.site.kill_service().await;
        self.is_service_running = false;
    }

    fn write_config(&self, mode: &str) {
        self.site.write_config(&format!("mode: {mode}\n{QUICK_CONFIG}monitor: {{webhook: true}}\n{}", self.sections));
    }

    /// Polls as seldom as an installation does by default.
    pub(super) fn poll_at_default_pace(&self) {
        self.site.write_config(&format!("mode: approve\n{}", self.sections));
    }

    /// Call it before the service starts.
    pub(super) fn add_to_config(&mut self, section: &str) {
        self.sections += section;
        self.write_config("approve");
    }

    pub(super) async fn set_mode(&self, mode: &str) {
        self.write_config(mode);
        if self.is_service_running {
            self.run_ok("reload").await;
            let status = async || self.site.api_get("/api/v1/status").await.unwrap_or_default();
            self.site.wait_until("the mode applies", EVENT_TIMEOUT, status, |status| status["mode"] == mode).await;
        }
    }

    /// Makes the soak outlast the test. Call it before the service starts.
    pub(super) fn lengthen_soak(&self) {
        self.set_soak("3h");
    }

    pub(super) fn set_soak(&self, soak: &str) {
        self.site.write_file("policies/manual.yaml", &MANUAL_POLICY.replace("soak: 3s", &format!("soak: {soak}")));
    }

    /// Runs the command without a terminal.
    pub(super) async fn run(&self, words: &str) -> CliOutput {
        let output = self.site.run_cli("alice", &words.split(' ').collect::<Vec<_>>()).await;
        // The test harness shows this only if the test fails.
        println!("$ pitlane {words} | cat\n{}{}[{}]", output.out, output.err, output.code);
        output
    }

    pub(super) async fn run_ok(&self, words: &str) -> CliOutput {
        let output = self.run(words).await;
        assert_eq!(output.code, 0, "pitlane {words}: {output:?}");
        output
    }

    pub(super) fn start_at_terminal(&self, words: &str) -> Terminal {
        Terminal::start(&self.site, words)
    }

    /// Runs the command at a terminal, and agrees to all that it proposes.
    pub(super) async fn run_and_agree(&self, words: &str) -> Transcript {
        self.start_at_terminal(words).agree_until_end().await
    }

    pub(super) async fn drain(&self) {
        self.run_ok("drain pve3 --yes --wait --timeout 3m").await;
    }

    /// Starts a drain at a terminal, and returns while guest 301 migrates. It arrives after
    /// [`Self::speed_up_migrations`].
    pub(super) async fn begin_slow_drain(&self) -> Terminal {
        self.slow_down_migrations();
        let mut drain = self.start_at_terminal("drain pve3");
        drain.answer("Drain pve3? [y/N]", "y").await;
        self.wait_for_migration().await;
        drain
    }

    pub(super) async fn wait_for_migration(&self) {
        let vms = [GuestId(301), GuestId(303)];
        self.wait_for_cluster("a VM migrates", |world| vms.iter().any(|vm| world.running_migration(*vm).is_some()))
            .await;
    }

    pub(super) fn slow_down_migrations(&self) {
        self.world().nodes.values_mut().for_each(|node| node.nic = SLOW_NETWORK);
    }

    pub(super) fn speed_up_migrations(&self) {
        self.world().nodes.values_mut().for_each(|node| node.nic = FAST_NETWORK);
    }

    /// Every migration of guest 301 fails, so an operator may have it shut down.
    pub(super) fn break_migrations(&self) {
        self.world().safety.may_shut_down.insert(GuestId(301));
        for _ in 0..100 {
            self.world().inject_migration_fault(GuestId(301), MigrationFault::Aborted("broken pipe".to_owned()));
        }
    }

    /// Returns once pitlane has noticed that a migration of guest 301 has failed.
    pub(super) async fn drain_until_migration_fails(&self) {
        self.break_migrations();
        for _ in 0..20 {
            let output = self.run("drain pve3 --yes --wait --timeout 8s").await;
            if output.out.contains("did not move") || output.err.contains("did not move") {
                return;
            }
        }
        panic!("no migration has failed");
    }

    /// Gives guest 301 a device that keeps it on pve3, so the verdict is NO.
    pub(super) fn pin_guest(&self) {
        self.world().guests.get_mut(&GuestId(301)).expect("it exists").devices.push("hostpci0".to_owned());
    }

    pub(super) async fn switch_node_off(&self) {
        self.world().human_switches_node_off(&"pve3".into());
        self.wait_until_node_is_offline().await;
    }

    pub(super) async fn wait_until_node_is_offline(&self) {
        let is_offline = async || self.is_node_offline().await;
        self.site.wait_until("pve3 is offline", STATE_TIMEOUT, is_offline, |is_offline| *is_offline).await;
    }

    /// What the service saw at its last poll or, without the service, what a command sees.
    pub(super) async fn is_node_offline(&self) -> bool {
        match self.site.api_get("/api/v1/nodes").await {
            Some(nodes) => nodes[2]["name"] == "pve3" && nodes[2]["online"] == false,
            None => self.read_json("check pve3").await["verdict"].to_string().contains(r#""wait":"node-offline""#),
        }
    }

    pub(super) async fn report_fan_fault(&self) {
        let fault =
            json!({"source": "test", "key": "1", "state": "bad", "host": "pve3", "kind": "fan", "part": "FAN1"});
        let request = reqwest::Client::new().post(format!("{}/alerts/webhook", self.site.url));
        let request = request.bearer_auth("alertmanager").body(fault.to_string()).timeout(EVENT_TIMEOUT);
        assert!(request.send().await.expect("an answer").status().is_success());
        self.wait_for_phase("preparing").await;
    }

    /// Needs the service. Returns when pve3 has died in the middle of its drain, with guest 301 on it.
    pub(super) async fn let_node_die_during_drain(&self) {
        self.break_migrations();
        self.run_ok("drain pve3 --yes").await;
        self.wait_for_guests_on_node(1).await;
        self.world().node_dies(&"pve3".into());
        self.wait_for_phase("stranded").await;
    }

    pub(super) fn world(&self) -> MutexGuard<'_, SimCluster> {
        self.site.world.lock().expect("the simulation has not panicked")
    }

    pub(super) fn count_actions(&self) -> usize {
        self.world().count_effects_by(SimActor::Pitlane).values().sum()
    }

    pub(super) fn has_noout(&self) -> bool {
        self.world().ceph.as_ref().is_some_and(|ceph| !ceph.host_noout.is_empty())
    }

    pub(super) async fn wait_for_cluster(&self, what: &str, condition: impl Fn(&SimCluster) -> bool) {
        self.site.wait_until(what, STATE_TIMEOUT, async || condition(&self.world()), |holds| *holds).await;
    }

    /// Waits until no task runs, and pve3 has this many guests.
    pub(super) async fn wait_for_guests_on_node(&self, count: usize) {
        let count_guests = |world: &SimCluster| world.guests.values().filter(|it| it.node.as_str() == "pve3").count();
        let what = format!("pve3 has {count} guests");
        self.wait_for_cluster(&what, |world| count_guests(world) == count && !world.has_running_task()).await;
    }

    /// Needs the service.
    pub(super) async fn wait_for_phase(&self, phase: &str) {
        self.site.wait_for_phase(1, phase, STATE_TIMEOUT).await;
    }

    pub(super) async fn read_json(&self, words: &str) -> Value {
        let output =
            self.site.run_cli("alice", &["--json"].into_iter().chain(words.split(' ')).collect::<Vec<_>>()).await;
        serde_json::from_str(&output.out).unwrap_or_else(|why| panic!("pitlane --json {words}: {why}: {output:?}"))
    }

    pub(super) async fn assert_no_case_is_open(&self) {
        assert_eq!(self.read_json("status").await["cases"], json!([]));
    }

    /// No case is open, every guest is where and how it was, and no flag is set.
    pub(super) async fn assert_nothing_is_left(&self) {
        self.assert_no_case_is_open().await;
        assert_eq!(self.site.api.safety_violation(), None);
        assert_eq!(audit_final_state(&self.world(), &AuditExpectations::default()), Vec::<String>::new());
    }
}
