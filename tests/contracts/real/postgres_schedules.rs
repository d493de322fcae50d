//! Instances that share a real PostgreSQL take over from each other at the moments at which a schedule is due.

use std::sync::Arc;
use std::time::Duration;

use pitlane::model::ids::ClusterName;
use pitlane::model::record::RecordFilter;
use pitlane::model::rounds::Round;
use pitlane::model::time::Time;
use pitlane::ports::{FencingToken, Lease, LeaseCheck, LeasePort as _, RecordPort};
use pitlane::reconcile::{Ports, Reconciler};

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::{StoryRunner, build_ports};
use pitlane_stories::postgres::{LONG_LEASE, TestDatabase, shared_database, unique_cluster_name};
use pitlane_stories::script::parse_story_script;

const CLUSTER: &str = r#"
nodes 3
begins 2027-03-20T12:00:00Z
when nights Europe/Berlin sun 02:30-05:00
rounds
schedule "name: weekly" "every: Sunday" "plan_ahead: 1h" "refresh: false"
"#;

/// The lease of an instance that does not notice when it loses it, so that only the database can stop its writes.
struct UnquestionedLease(FencingToken);

impl LeaseCheck for UnquestionedLease {
    fn fencing_token(&self) -> Option<FencingToken> {
        Some(self.0.clone())
    }

    fn time_left(&self) -> Duration {
        Duration::MAX
    }
}

struct Instance {
    reconciler: Reconciler,
    records: Arc<dyn RecordPort>,
    lease: Arc<dyn Lease>,
}

async fn start_leader(database: &TestDatabase, cluster: &ClusterName, story: &StoryRunner) -> Instance {
    let fleet = database.connect_instance(LONG_LEASE).await;
    let lease = fleet.leases().try_acquire_lease(cluster).await.expect("answers").expect("is free");
    let unquestioned = Arc::new(UnquestionedLease(lease.fencing_token().expect("is held")));
    let store = Arc::new(fleet.cluster_store(cluster, unquestioned, Arc::new(story.ports.clone())).expect("named"));
    let ports =
        build_ports(&story.ports, &story.store, &story.crashes, &story.rules, &Arc::default(), &story.customers);
    let ports = Ports { store: store.clone(), records: store.clone(), ..ports };
    Instance { reconciler: Reconciler::new(ports, story.rules.clone(), Arc::default()), records: store, lease }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn each_date_starts_one_round_whichever_instance_leads() {
    let database = shared_database();
    let cluster = unique_cluster_name();
    let script = parse_story_script(CLUSTER).expect("a script");
    let story = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("a cluster");
    let mut leader = start_leader(&database, &cluster, &story).await;
    leader.reconciler.run_turn().await.expect("it leads");

    // Summer time begins on the second of these Sundays.
    for due in ["2027-03-21T00:30:00Z", "2027-03-28T00:00:00Z", "2027-04-03T23:30:00Z"] {
        story.ports.lock_cluster().advance_to(due.parse::<Time>().expect("an instant"));
        // The first change of leader comes just before the round is created, and the second just after.
        for is_round_due in [true, false] {
            leader.lease.release_lease().await.expect("answers");
            let former = std::mem::replace(&mut leader, start_leader(&database, &cluster, &story).await);
            let turn = former.reconciler.run_turn().await;
            assert!(turn.is_err() || !is_round_due, "the former leader has stored a round at {due}");
            // A round's key has the second in which it was created, so a second round would not replace the first.
            story.ports.advance_secs(2);
            leader.reconciler.run_turn().await.expect("it leads");
        }
    }

    let rounds: Vec<Round> = leader.records.read_records(RecordFilter::All).await.expect("readable");
    let names: Vec<&str> = rounds.iter().map(Round::name).collect();
    assert_eq!(names, ["weekly-2027-03-21", "weekly-2027-03-28", "weekly-2027-04-04"]);
}
