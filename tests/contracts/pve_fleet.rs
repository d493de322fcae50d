//! Tests large clusters and many clusters: how many calls an idle poll makes, and that no cluster waits for another's
//! response.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response};
use pitlane::adapters::pve::{
    ApiToken, HttpTransport, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, PveEndpoint, TlsTrust, TransportError,
};
use pitlane::model::observed::PveView;
use pitlane::model::time::Time;
use pitlane::ports::{Clock, PvePort};
use tokio::sync::Barrier;

use crate::contracts::bodies::GeneratedCluster;

const NOON: i64 = 1_795_302_400;

struct FleetTestClock;

impl Clock for FleetTestClock {
    fn now(&self) -> Time {
        Time::from_second(NOON).expect("an instant")
    }
}

/// Responds as the generated cluster does. `/cluster/status` is answered only once enough callers have reached the
/// barrier.
struct BarrierTransport {
    cluster: GeneratedCluster,
    paths: Arc<Mutex<Vec<String>>>,
    barrier: Arc<Barrier>,
}

#[async_trait]
impl HttpTransport for BarrierTransport {
    async fn send_request(&self, at: &PveEndpoint, request: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        let path = request.uri().path().trim_start_matches("/api2/json").to_owned();
        let body = match path.as_str() {
            "/cluster/status" => self.cluster.status_body(&at.node),
            "/cluster/resources" => self.cluster.resources_body(7),
            "/cluster/ha/status/manager_status" => self.cluster.ha_status_body(NOON),
            "/access/permissions" => GeneratedCluster::permissions_body(),
            other => panic!("a quiet look does not ask {other}"),
        };
        let first = path == "/cluster/status";
        self.paths.lock().expect("nobody panics while holding it").push(path);
        if first {
            self.barrier.wait().await;
        }
        Ok(Response::new(Bytes::from(body)))
    }
}

async fn poll_cluster(cluster: GeneratedCluster, barrier: &Arc<Barrier>) -> (PveView, Vec<String>) {
    let members = (0..3).map(|at| ProxmoxMember {
        node: cluster.node_name(at).as_str().into(),
        url: format!("https://{}:8006", cluster.node_name(at)),
        trust: TlsTrust::System,
    });
    let asked = Arc::<Mutex<Vec<String>>>::default();
    let answers = BarrierTransport { cluster, paths: asked.clone(), barrier: barrier.clone() };
    let settings = ProxmoxOptions {
        observation_timeout: Duration::from_secs(60),
        ..ProxmoxOptions::new(members.collect(), ApiToken::new("pitlane@pve!ctl", "secret"))
    };
    let pve = ProxmoxAdapter::with_transport(Arc::new(answers), settings, Arc::new(FleetTestClock));
    let nobody = BTreeSet::new();
    let view = pve.observe_cluster(&BTreeSet::new(), &BTreeSet::new(), &nobody).await;
    let asked = asked.lock().expect("nobody panics while holding it").clone();
    (view, asked)
}

#[tokio::test]
async fn an_idle_poll_makes_the_same_calls_for_ten_guests_and_for_five_thousand() {
    let alone = Arc::new(Barrier::new(1));
    for guests in [10, 5000] {
        let (view, mut asked) = poll_cluster(GeneratedCluster { number: 1, nodes: 20, guests }, &alone).await;
        let seen = view.first.last_value().expect("the cluster is seen");
        assert_eq!((seen.nodes.len(), seen.guests.len()), (20, guests as usize));
        assert!(seen.nodes.values().all(|node| node.capacity.is_some() && node.storages.len() == 4));
        assert!(view.ha.last_value().is_some_and(|ha| ha.nodes.len() == 20));
        asked.sort();
        let four =
            ["/access/permissions", "/cluster/ha/status/manager_status", "/cluster/resources", "/cluster/status"];
        assert_eq!(asked, four, "with {guests} guests");
    }
}

/// Each cluster gets its first response only once all 128 are waiting, so this hangs if any poll waits for another.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_clusters_are_polled_concurrently() {
    let barrier = Arc::new(Barrier::new(128));
    let polls = (0..128).map(|number| {
        let barrier = barrier.clone();
        tokio::spawn(async move { poll_cluster(GeneratedCluster { number, nodes: 3, guests: 20 }, &barrier).await })
    });
    let all = tokio::time::timeout(Duration::from_secs(60), futures::future::join_all(polls));
    for polled in all.await.expect("somebody waits for another's answer") {
        let (view, asked) = polled.expect("no panic");
        assert_eq!(view.first.last_value().map(|seen| seen.guests.len()), Some(20), "{:?}", view.first);
        assert_eq!(asked.len(), 4);
    }
}
