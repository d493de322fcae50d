//! A cluster with several pitlane instances, and the human steps of a maintenance, sent to whichever instance answers.

use std::collections::BTreeSet;
use std::fs;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane::model::ids::{ClusterName, NodeName};
use pitlane::model::observed::GuestKind;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use tokio::process::Child;

use super::LEASE;
use crate::end_to_end::helper_labs::{HelperLabs, set_up_simulated_ceph};
use crate::end_to_end::namespaces::{DATABASE_ADDRESS, MachineNetwork};
use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite};
use pitlane_stories::postgres::{TestDatabase, unique_cluster_name};

/// Needed because a stopped instance accepts connections but never responds.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const PORT: u16 = 9690;

/// The first of the ordered stages of the maintenance, as observed through the API.
pub const DRAINING: u8 = 1;
pub const HANDED_OVER: u8 = 2;
pub const GIVING_BACK: u8 = 3;
pub const CLOSED: u8 = 4;

pub struct InstanceGroup {
    pub name: ClusterName,
    pub instances: Vec<PitlaneInstance>,
    stage: AtomicU8,
    /// The process id of the leader according to the lease table, or 0 if there is none.
    leader_pid: AtomicU32,
    finished: AtomicBool,
    /// Keeps the helpers' sshds running until the group is dropped.
    _helpers: Option<HelperLabs>,
}

/// One pitlane process and the network namespace in which it runs.
pub struct PitlaneInstance {
    pub site: TestSite,
    pub machine: MachineNetwork,
    state: Mutex<InstanceState>,
}

#[derive(Default)]
struct InstanceState {
    child: Option<Child>,
    /// A disruption of this instance is in progress.
    disrupted: bool,
    stopped: bool,
    cut_off: bool,
}

impl PitlaneInstance {
    pub fn start_process(&self) {
        let child = self.site.spawn_with_wrapper(&self.machine.nsenter_prefix());
        self.state.lock().expect("whole").child = Some(child);
    }

    /// Kills the process with SIGKILL.
    pub async fn kill_process(&self) {
        let mut child = self.state.lock().expect("whole").child.take().expect("it was started");
        if let Some(status) = child.try_wait().expect("ours") {
            panic!("the service ended by itself: {status}\n{}", self.site.log_tail());
        }
        child.kill().await.expect("ours");
    }

    /// Stops the process with SIGSTOP, or resumes it with SIGCONT.
    pub fn set_stopped(&self, stopped: bool) {
        let mut state = self.state.lock().expect("whole");
        let pid = state.child.as_ref().and_then(Child::id).expect("it was started").to_string();
        // Mark the instance as stopped before SIGSTOP is sent, and keep the mark until SIGCONT has been sent.
        state.stopped = true;
        let signal = if stopped { "-STOP" } else { "-CONT" };
        let sent = std::process::Command::new("kill").args([signal, &pid]).status().expect("kill is there");
        assert!(sent.success());
        state.stopped = stopped;
    }

    /// Records whether the instance is cut off from the database. Call it before cutting the link and after restoring
    /// it.
    pub fn set_cut_off(&self, cut_off: bool) {
        self.state.lock().expect("whole").cut_off = cut_off;
    }

    pub fn end_disruption(&self) {
        self.state.lock().expect("whole").disrupted = false;
    }

    /// The process id, if the instance could lead: it runs, is not stopped, and can reach the database.
    fn eligible_pid(&self) -> Option<u32> {
        let state = self.state.lock().expect("whole");
        if state.stopped || state.cut_off { None } else { state.child.as_ref().and_then(Child::id) }
    }
}

fn test_cluster(seed: u64, with_ceph: bool) -> SimCluster {
    let world = SimCluster::builder(3)
        .with_seed(seed)
        .starting_at(Time::now())
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(103, "pve1")
        .with_container(104, "pve1")
        .with_vm(201, "pve2")
        .with_guest(302, "pve3", |guest| guest.kind = GuestKind::Lxc);
    if with_ceph { world.with_ha_guests(&[103]).with_ceph(2).build() } else { world.build() }
}

impl InstanceGroup {
    /// Starts the given number of instances. With Ceph, each member also gets a helper for the settings that Proxmox's
    /// API lacks.
    pub async fn start(seed: u64, instances: usize, with_ceph: bool, database: &TestDatabase) -> Self {
        static NEXT_MACHINE: AtomicUsize = AtomicUsize::new(0);
        let name = unique_cluster_name();
        let mut sites = vec![TestSite::new(test_cluster(seed, with_ceph), 8.0).await];
        while sites.len() < instances {
            // This site's own simulated cluster is unused.
            sites.push(TestSite::new(SimCluster::builder(1).build(), 1.0).await);
        }
        let helpers = with_ceph.then(|| HelperLabs::start(&sites[0], &["pve2", "pve3", "pve1"], None));
        let ceph =
            if with_ceph { set_up_simulated_ceph(&sites[0], "pve2") } else { "ceph: {setup: none}\n".to_owned() };
        let reached = sites[0].proxmox_section();
        let helper = helpers.as_ref().map(HelperLabs::config_section).unwrap_or_default();
        let url = database.url().replace("127.0.0.1", DATABASE_ADDRESS);
        let known = with_ceph.then(|| fs::read_to_string(sites[0].path("known_hosts")).expect("just written"));
        let furnish = |mut site: TestSite| {
            let machine = MachineNetwork::new(NEXT_MACHINE.fetch_add(1, Ordering::SeqCst));
            site.url = format!("http://{}:{PORT}", machine.listen_address());
            site.write_file("policies/manual.yaml", MANUAL_POLICY);
            if let Some(known) = &known {
                site.write_file("known_hosts", known);
                site.write_file("ceph/keyring", "[client.pitlane]\n");
            }
            let listen = site.listen_address().to_owned();
            let lease = LEASE.as_secs();
            let text = format!(
                "name: {name}\nmode: approve\nkill_file: stop\nself: {{outside: true}}\nhttp: {{listen: \"{listen}\", tokens_file: \
                 tokens.yaml}}\n{reached}{QUICK_CONFIG}{ceph}{helper}store: {{postgres: {{url: \"{url}\", lease: {lease}s}}}}\n"
            );
            site.write_file("pitlane.yaml", &text);
            let instance = PitlaneInstance { site, machine, state: Mutex::new(InstanceState::default()) };
            instance.start_process();
            instance
        };
        let instances = sites.into_iter().map(furnish).collect();
        Self {
            name,
            instances,
            stage: AtomicU8::new(0),
            leader_pid: AtomicU32::new(0),
            finished: AtomicBool::new(false),
            _helpers: helpers,
        }
    }

    pub fn sim_cluster(&self) -> &Arc<Mutex<SimCluster>> {
        &self.instances[0].site.world
    }

    /// The process ids of the instances that could lead.
    pub fn eligible_pids(&self) -> BTreeSet<u32> {
        self.instances.iter().filter_map(PitlaneInstance::eligible_pid).collect()
    }

    pub fn set_leader(&self, pid: Option<u32>) {
        self.leader_pid.store(pid.unwrap_or_default(), Ordering::SeqCst);
    }

    /// Picks the leader or a standby instance to disrupt. It is not picked again until
    /// [`PitlaneInstance::end_disruption`] is called.
    pub fn pick_victim(&self, leader: bool, rng: &mut StdRng) -> Option<usize> {
        let leads = self.leader_pid.load(Ordering::SeqCst);
        if leads == 0 {
            return None;
        }
        let meant = |instance: &PitlaneInstance| {
            let state = instance.state.lock().expect("whole");
            let pid = state.child.as_ref().and_then(Child::id);
            !state.disrupted && pid.is_some_and(|pid| (pid == leads) == leader)
        };
        let meant: Vec<usize> = (0..self.instances.len()).filter(|n| meant(&self.instances[*n])).collect();
        let picked = *meant.get(rng.random_range(0..meant.len().max(1)))?;
        self.instances[picked].state.lock().expect("whole").disrupted = true;
        Some(picked)
    }

    pub fn current_stage(&self) -> u8 {
        self.stage.load(Ordering::SeqCst)
    }

    pub fn mark_finished(&self) {
        self.finished.store(true, Ordering::SeqCst);
    }

    pub fn is_finished(&self) -> bool {
        self.finished.load(Ordering::SeqCst)
    }

    /// Requests the drain, repairs the machine once that is safe, reports done, and waits for the case to close. Each
    /// request goes to whichever instance answers.
    pub async fn drain_and_return(&self) {
        let drain = json!({"ask": "drain", "node": "pve1", "reason": "dust", "yes": true});
        let tries = AtomicU32::new(0);
        self.retry_on_any_instance(async |site| {
            let key = format!("drain-{}", tries.load(Ordering::SeqCst));
            let receipt = site.submit_request("alice", &drain, &key).await?;
            let reply = site.api_get(&format!("/api/v1/requests/{}", receipt["request"].as_str()?)).await?;
            // A leader that is cut off from the cluster refuses the request. Retry with a new key, because the same key
            // gets the same reply.
            if reply["reply"]["why"].as_str().is_some_and(|why| why.starts_with("cannot read the cluster")) {
                tries.fetch_add(1, Ordering::SeqCst);
            }
            site.api_get("/api/v1/cases/1").await.map(drop)
        })
        .await;
        let opened = AtomicBool::new(false);
        self.retry_on_any_instance(async |site| {
            let view = self.fetch_case_and_track_stage(site).await?;
            if view["safe_to_power_off"]["Ok"].is_null() || opened.swap(true, Ordering::SeqCst) {
                return None;
            }
            let mut world = self.sim_cluster().lock().expect("unhurt");
            // The simulated cluster panics if a guest is still running on the node.
            world.technician_opens_node(&NodeName::from("pve1"));
            world.advance_secs(30);
            world.technician_closes_node(&NodeName::from("pve1"));
            Some(())
        })
        .await;
        let done = json!({"ask": "done", "case": 1, "note": "cleaned", "hands_off": false});
        self.retry_on_any_instance(async |site| {
            let receipt = site.submit_request("tom", &done, "done").await?;
            let reply = site.api_get(&format!("/api/v1/requests/{}", receipt["request"].as_str()?)).await?;
            (reply["reply"]["reply"] == "accepted").then_some(())
        })
        .await;
        self.retry_on_any_instance(async |site| {
            (self.fetch_case_and_track_stage(site).await?["case"]["phase"]["phase"] == "closed").then_some(())
        })
        .await;
    }

    /// Calls the closure on each eligible instance in turn until it returns `Some`.
    async fn retry_on_any_instance(&self, said: impl AsyncFn(&TestSite) -> Option<()>) {
        loop {
            for instance in self.instances.iter().filter(|instance| instance.eligible_pid().is_some()) {
                let answer = tokio::time::timeout(REQUEST_TIMEOUT, said(&instance.site)).await;
                assert_eq!(self.instances[0].site.api.safety_violation(), None);
                if answer == Ok(Some(())) {
                    return;
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn fetch_case_and_track_stage(&self, site: &TestSite) -> Option<Value> {
        let view = site.api_get("/api/v1/cases/1").await?;
        let stage = match view["case"]["phase"]["phase"].as_str()? {
            "draining" => DRAINING,
            "handed-over" => HANDED_OVER,
            "giving-back" | "proving" => GIVING_BACK,
            "closed" => CLOSED,
            _ => 0,
        };
        self.stage.fetch_max(stage, Ordering::SeqCst);
        Some(view)
    }

    /// Describes what is wrong in the store. It should owe nothing, and hold one case, one work order and an intact
    /// journal.
    pub async fn find_store_problems(&self) -> Vec<String> {
        let site = &self.instances[0].site;
        let mut wrong = Vec::new();
        for (words, wanted) in [
            (&["--json", "owed", "--offline"][..], &["[]"][..]),
            (&["store", "verify"], &[" 1 cases", " 1 work orders"]),
            (&["audit", "verify"], &["The journal is intact"]),
        ] {
            let said = site.run_cli("bob", words).await;
            if said.code != 0 || !wanted.iter().all(|want| said.out.contains(want)) {
                wrong.push(format!("{words:?}: {said:?}"));
            }
        }
        wrong
    }

    /// Each instance's view of the case and the end of its log, for failure messages.
    pub async fn describe_instances(&self) -> String {
        let mut text = String::new();
        for (n, instance) in self.instances.iter().enumerate() {
            let fit = instance.eligible_pid();
            let view = tokio::time::timeout(REQUEST_TIMEOUT, instance.site.api_get("/api/v1/cases/1")).await;
            let view = view.ok().flatten().map(|view| view["case"].to_string());
            text += &format!("--- instance {n}, fit: {fit:?}, case: {view:?}\n{}\n", instance.site.log_tail());
        }
        text
    }
}
