//! A Proxmox Backup Server on loopback, over TLS, with the real one's rules for what a token sees. Each request and each
//! answer is held against the schema.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::extract::{Query, State};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use serde_json::{Map, Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use super::schema::find_violations;
use crate::contracts::redfish_server::TlsListener;

pub const TOKEN: &str = "pitlane@pbs!audit:0f1e2d3c";
const DATASTORES: &str = "/api2/json/admin/datastore/";

#[derive(Default)]
pub struct ServedBackups {
    /// The snapshots in each namespace of every datastore. The root namespace is the empty string.
    pub snapshots: BTreeMap<String, Vec<Value>>,
    /// The token's privileges. Those on the deepest path count.
    pub granted: BTreeMap<String, Vec<&'static str>>,
    /// The IDs of the groups whose owner cannot be read.
    pub ownerless: BTreeSet<String>,
    /// How long a list of snapshots takes.
    pub delay: Duration,
    /// Replaces each list of snapshots, and is not held against the schema.
    pub broken: Option<(u16, String)>,
    /// The target of each request.
    pub requests: Vec<String>,
    pub(super) violations: Vec<String>,
}

/// Dropping it closes the port, and fails the test if the schema was violated.
pub struct ServedBackupServer {
    pub port: u16,
    state: Arc<Mutex<ServedBackups>>,
    task: JoinHandle<()>,
}

/// A finished snapshot that is neither encrypted nor verified.
pub fn build_snapshot(kind: &str, id: &str, time: i64) -> Value {
    let file = |name: &str, size: u64| json!({"filename": name, "crypt-mode": "none", "size": size});
    let files = [file("drive-scsi0.img.fidx", 1 << 30), file("index.json.blob", 512)];
    json!({"backup-type": kind, "backup-id": id, "backup-time": time, "files": files, "size": (1 << 30) + 512,
        "owner": "lab@pbs", "protected": false})
}

impl ServedBackupServer {
    /// The token has the role DatastoreAudit on all datastores.
    pub async fn start(root_snapshots: Vec<Value>) -> Self {
        let state = Arc::new(Mutex::new(ServedBackups {
            snapshots: [(String::new(), root_snapshots)].into(),
            granted: [("/datastore".to_owned(), vec!["Datastore.Audit"])].into(),
            ..ServedBackups::default()
        }));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("it is bound").port();
        let router = axum::Router::new().fallback(handle_request).with_state(Arc::clone(&state));
        let task = tokio::spawn(async move {
            let _ = axum::serve(TlsListener(listener), router).await;
        });
        Self { port, state, task }
    }

    pub fn lock_state(&self) -> MutexGuard<'_, ServedBackups> {
        self.state.lock().expect("no panic while held")
    }

    pub fn url(&self) -> String {
        format!("https://127.0.0.1:{}", self.port)
    }
}

impl Drop for ServedBackupServer {
    fn drop(&mut self) {
        self.task.abort();
        if !std::thread::panicking() {
            assert_eq!(self.lock_state().violations, Vec::<String>::new());
        }
    }
}

async fn handle_request(
    State(state): State<Arc<Mutex<ServedBackups>>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    Query(query): Query<BTreeMap<String, String>>,
) -> (StatusCode, String) {
    let is_known = headers.get("authorization").is_some_and(|given| *given == format!("PBSAPIToken={TOKEN}"));
    let (delay, (status, body)) = {
        let mut served = state.lock().expect("no panic while held");
        served.requests.push(uri.to_string());
        served.violations.extend((method != Method::GET).then(|| format!("{method} {uri}")));
        let delay = if uri.path().ends_with("/snapshots") { served.delay } else { Duration::ZERO };
        (
            delay,
            if is_known { served.answer_call(uri.path(), &query) } else { (401, "authentication failed".to_owned()) },
        )
    };
    tokio::time::sleep(delay).await;
    (StatusCode::from_u16(status).expect("a status"), body)
}

impl ServedBackups {
    pub(super) fn answer_call(&mut self, path: &str, query: &BTreeMap<String, String>) -> (u16, String) {
        let in_store = path.strip_prefix(DATASTORES).and_then(|rest| rest.split_once('/'));
        let call = in_store.map_or(path.to_owned(), |(_, last)| format!("{DATASTORES}STORE/{last}"));
        self.violations.extend(find_violations(&call, "parameters", &json!(query)));
        let namespace = query.get("ns").map_or("", String::as_str);
        let data = match (in_store, &self.broken) {
            (Some((_, "snapshots")), Some(broken)) => return broken.clone(),
            (Some((store, "snapshots")), None) => self.list_visible_snapshots(store, namespace).map(Value::from),
            (Some((store, "groups")), _) => self.list_visible_snapshots(store, namespace).map(|all| list_groups(&all)),
            (Some((_, "namespace")), _) => Ok(self.snapshots.keys().map(|name| json!({"ns": name})).collect()),
            (Some(_), _) => Ok(self.report_status()),
            (None, _) => Ok(self.list_permissions(query.get("path"))),
        };
        match data {
            Ok(data) => {
                self.violations.extend(find_violations(&call, "returns", &data));
                (200, json!({"data": data}).to_string())
            }
            Err(refusal) => refusal,
        }
    }

    fn privileges_on(&self, path: &str) -> &[&'static str] {
        let mut above = self.granted.iter().filter(|(at, _)| format!("{path}/").starts_with(&format!("{at}/")));
        above.next_back().map(|(_, privileges)| privileges.as_slice()).unwrap_or_default()
    }

    /// A path on which the token has nothing is left out.
    fn list_permissions(&self, path: Option<&String>) -> Value {
        let paths: Vec<&String> = path.map_or_else(|| self.granted.keys().collect(), |path| vec![path]);
        let mut all = Map::new();
        for path in paths.into_iter().filter(|path| !self.privileges_on(path).is_empty()) {
            all.insert(path.clone(), self.privileges_on(path).iter().map(|name| (*name, true)).collect());
        }
        Value::Object(all)
    }

    fn list_visible_snapshots(&self, store: &str, namespace: &str) -> Result<Vec<Value>, (u16, String)> {
        let path = format!("/datastore/{store}/{namespace}");
        let privileges = self.privileges_on(path.trim_end_matches('/'));
        if privileges.contains(&"Datastore.Audit") {
            let all = self.snapshots.get(namespace).ok_or((400, "ENOENT: No such file or directory".to_owned()))?;
            let has_owner = |row: &&Value| row["backup-id"].as_str().is_some_and(|id| !self.ownerless.contains(id));
            Ok(all.iter().filter(has_owner).cloned().collect())
        } else if privileges.contains(&"Datastore.Backup") {
            // Only the token's own groups, of which there are none.
            Ok(Vec::new())
        } else {
            let path = path.trim_end_matches('/');
            Err((403, format!("permission check failed - missing Datastore.Audit|Datastore.Backup on {path}")))
        }
    }

    /// The counts include the groups without an owner.
    fn report_status(&self) -> Value {
        let mut counts = Map::new();
        for kind in ["vm", "ct", "host", "other"] {
            let of_kind = |rows: &Vec<Value>| rows.iter().filter(|row| row["backup-type"] == kind).cloned().collect();
            let namespaces: Vec<Vec<Value>> = self.snapshots.values().map(of_kind).collect();
            let groups: usize = namespaces.iter().map(|rows| list_groups(rows).as_array().map_or(0, Vec::len)).sum();
            let snapshots: usize = namespaces.iter().map(Vec::len).sum();
            counts.insert(
                kind.to_owned(),
                json!((groups > 0).then(|| json!({"groups": groups, "snapshots": snapshots}))),
            );
        }
        json!({"total": 1_000_000, "used": 1_000, "avail": 999_000, "counts": counts})
    }
}

fn list_groups(snapshots: &[Value]) -> Value {
    let mut groups = BTreeMap::<_, Vec<&Value>>::new();
    for row in snapshots {
        groups.entry((row["backup-type"].as_str(), row["backup-id"].as_str())).or_default().push(row);
    }
    let describe = |((kind, id), rows): ((Option<&str>, Option<&str>), Vec<&Value>)| {
        let last = rows.iter().filter_map(|row| row["backup-time"].as_i64()).max();
        json!({"backup-type": kind, "backup-id": id, "last-backup": last, "backup-count": rows.len(),
            "files": ["index.json.blob"], "owner": "lab@pbs"})
    };
    groups.into_iter().map(describe).collect()
}
