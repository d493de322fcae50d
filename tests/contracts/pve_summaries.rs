//! Summarizes each kind of Proxmox response in one line, with the values that a decision would use.

use std::ops::Deref;

use pitlane::adapters::pve::{PveError, PveRefusal, wire::*};
use serde_json::Value;

/// A response that can be summarized in one line.
pub trait OneLineSummary {
    fn summary_line(&self) -> String;
}

/// Summarizes an error by its class and its details.
pub fn describe_error(error: &PveError) -> String {
    match error {
        PveError::OutcomeUnknown { because, .. } => format!("outcome-unknown {}", self::describe_error(because)),
        PveError::NotAuthenticated { credentials, .. } => format!("not-authenticated {credentials:?}"),
        PveError::Forbidden { text, .. } => format!("forbidden {text}"),
        PveError::BadParameters { errors, .. } => format!("bad-parameters {}", join_or_dash(errors.keys())),
        PveError::NoSuchTask { .. } => "no-such-task".to_owned(),
        PveError::NotImplemented { .. } => "not-implemented".to_owned(),
        PveError::Proxy { failure, text, .. } => format!("proxy {failure:?}: {text}"),
        PveError::Refused { why: PveRefusal::Other, text, .. } => format!("refused: {text}"),
        PveError::Refused { why, .. } => format!("refused {why:?}"),
        PveError::BadResponse { what, .. } => format!("nonsense {what}"),
        other => format!("UNEXPECTED {other}"),
    }
}

fn join_or_dash<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "-".to_owned() } else { items.join(",") }
}

fn text_or_dash(text: &Option<impl Deref<Target = str>>) -> &str {
    text.as_deref().unwrap_or("-")
}

fn flag_or_dash(flag: &Option<PerlBool>) -> &str {
    match flag {
        Some(PerlBool(true)) => "yes",
        Some(PerlBool(false)) => "no",
        None => "-",
    }
}

fn int_or_dash(int: &Option<PerlInt>) -> String {
    int.map_or("-".to_owned(), |int| int.0.to_string())
}

impl OneLineSummary for ClusterStatusResponse {
    fn summary_line(&self) -> String {
        let quorate = self.reported_quorum().map_or("-", |q| if q { "yes" } else { "no" });
        let mut nodes: Vec<String> = self
            .member_rows()
            .map(|row| {
                let local = if row.local == Some(PerlBool(true)) { "*" } else { "" };
                format!(
                    "{}{local}:{}",
                    text_or_dash(&row.name),
                    if row.online == Some(PerlBool(true)) { "on" } else { "off" }
                )
            })
            .collect();
        nodes.sort();
        format!("quorate={quorate} {}", join_or_dash(nodes))
    }
}

impl OneLineSummary for Vec<ResourceRow> {
    fn summary_line(&self) -> String {
        let guests = || self.iter().filter(|row| matches!(&*row.kind, "qemu" | "lxc"));
        let count = |status: &str| guests().filter(|row| row.status.as_deref() == Some(status)).count();
        let locked = guests().filter_map(|row| Some(format!("{}:{}", int_or_dash(&row.vmid), &**row.lock.as_ref()?)));
        let nodes = self.iter().filter(|row| &*row.kind == "node");
        let mut nodes: Vec<String> = nodes
            .map(|row| {
                format!("{}:{}/{}", text_or_dash(&row.node), text_or_dash(&row.status), text_or_dash(&row.hastate))
            })
            .collect();
        nodes.sort();
        format!(
            "guests={} running={} stopped={} unknown={} locked={} nodes={} storages={}",
            guests().count(),
            count("running"),
            count("stopped"),
            count("unknown"),
            join_or_dash(locked),
            join_or_dash(nodes),
            self.iter().filter(|row| &*row.kind == "storage").count(),
        )
    }
}

impl OneLineSummary for Vec<ClusterMemberRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(|row| format!("{}:{}", &*row.node, int_or_dash(&row.quorum_votes))))
    }
}

impl OneLineSummary for ClusterOptionsResponse {
    fn summary_line(&self) -> String {
        format!("auto_rebalance={} max_workers={}", self.has_auto_rebalance(), int_or_dash(&self.max_workers))
    }
}

impl OneLineSummary for ManagerStatusResponse {
    fn summary_line(&self) -> String {
        let state = &self.manager_status;
        let nodes = state.node_status.iter().map(|(node, status)| format!("{node}:{}", &**status));
        let requests = state.node_request.iter().filter(|(_, request)| request.maintenance == Some(PerlBool(true)));
        let services = state.service_status.iter().map(|(sid, service)| {
            let target = service.target.as_ref().map(|target| format!(">{}", &**target)).unwrap_or_default();
            let from = service.maintenance_node.as_ref().map(|node| format!("<{}", &**node)).unwrap_or_default();
            let queued = if service.cmd { "!" } else { "" };
            format!("{sid}@{}{target}{from}:{}{queued}", text_or_dash(&service.node), text_or_dash(&service.state))
        });
        let lrms = self.lrm_status.iter().map(|(n, lrm)| format!("{n}:{}", text_or_dash(&lrm.mode)));
        format!(
            "master={} nodes={} maintenance={} services={} lrm={}",
            text_or_dash(&state.master_node),
            join_or_dash(nodes),
            join_or_dash(requests.map(|(node, _)| node)),
            join_or_dash(services),
            join_or_dash(lrms)
        )
    }
}

impl OneLineSummary for HaResourceRow {
    fn summary_line(&self) -> String {
        format!("{}:{}", &*self.sid, text_or_dash(&self.state))
    }
}

impl OneLineSummary for Vec<HaResourceRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(OneLineSummary::summary_line))
    }
}

impl OneLineSummary for Vec<HaRuleRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(|rule| {
            let affinity = rule.affinity.as_deref().unwrap_or_default();
            let wrong = if rule.errors.is_empty() { "" } else { "!" };
            format!("{}={}{affinity}[{}]{wrong}", &*rule.rule, rule.resources.0.join("+"), rule.nodes.0.join("+"))
        }))
    }
}

impl OneLineSummary for Vec<HaGroupRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(|group| format!("{}={}", &*group.group, group.nodes.0.join("+"))))
    }
}

impl OneLineSummary for PveCephStatusResponse {
    fn summary_line(&self) -> String {
        format!("osds={}", int_or_dash(&self.osdmap.as_ref().and_then(|osds| osds.num_osds)))
    }
}

impl OneLineSummary for CephMetadataResponse {
    fn summary_line(&self) -> String {
        let hosts: Vec<&str> = self.osd.iter().filter_map(|osd| osd.hostname.as_deref()).collect();
        format!("osds on {}", hosts.join(","))
    }
}

impl OneLineSummary for NodeStatusResponse {
    fn summary_line(&self) -> String {
        format!("version={}", self.version().unwrap_or("-"))
    }
}

impl OneLineSummary for VersionResponse {
    fn summary_line(&self) -> String {
        format!("{} {:?}", &*self.version, self.major_minor())
    }
}

impl OneLineSummary for NodeConfigResponse {
    fn summary_line(&self) -> String {
        self.boot_delay_secs.map_or_else(|| "no boot delay".to_owned(), |secs| format!("boot delay {}", secs.0))
    }
}

impl OneLineSummary for NodeTimeResponse {
    fn summary_line(&self) -> String {
        self.time.0.to_string()
    }
}

impl OneLineSummary for Vec<ServiceRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(|row| format!("{}:{}", &*row.service, text_or_dash(&row.state))))
    }
}

impl OneLineSummary for Vec<StorageConfigRow> {
    fn summary_line(&self) -> String {
        join_or_dash(
            self.iter().map(|row| format!("{}:{} shared={}", &*row.storage, &*row.kind, flag_or_dash(&row.shared))),
        )
    }
}

impl OneLineSummary for Vec<BackupRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(|row| {
            let number = |n: &Option<PerlInt>| n.map_or_else(|| "-".to_owned(), |n| n.0.to_string());
            format!("{} at {}", number(&row.vmid), number(&row.ctime))
        }))
    }
}

impl OneLineSummary for Vec<ReplicationJobRow> {
    fn summary_line(&self) -> String {
        join_or_dash(self.iter().map(|job| job.id.0.as_str()))
    }
}

impl OneLineSummary for Vec<GuestRow> {
    fn summary_line(&self) -> String {
        let mut rows: Vec<_> = self.iter().collect();
        rows.sort_by_key(|row| row.vmid);
        join_or_dash(rows.iter().map(|row| format!("{}:{}", row.vmid.0, &*row.status)))
    }
}

impl OneLineSummary for RawGuestConfig {
    fn summary_line(&self) -> String {
        format!(
            "name={} lock={}",
            self.get("name").or(self.get("hostname")).unwrap_or("-"),
            self.get("lock").unwrap_or("-")
        )
    }
}

impl OneLineSummary for GuestRow {
    fn summary_line(&self) -> String {
        format!("{}/{} lock={}", &*self.status, text_or_dash(&self.qmpstatus), text_or_dash(&self.lock))
    }
}

impl OneLineSummary for PreconditionsResponse {
    fn summary_line(&self) -> String {
        let blocked = self.not_allowed_nodes.iter().filter(|(_, obstacles)| !obstacles.is_empty());
        format!(
            "blocked={} disks={} devices={}",
            join_or_dash(blocked.map(|(node, _)| node)),
            join_or_dash(self.local_disks.iter().map(|disk| disk.volid.0.as_str())),
            join_or_dash(self.local_resources.iter().map(|device| device.0.as_str())),
        )
    }
}

impl OneLineSummary for PermissionsResponse {
    fn summary_line(&self) -> String {
        let at_root = self.has_privilege("/", "Sys.Audit");
        format!(
            "paths={} audit_at_root={at_root} migrate_100={}",
            self.0.len(),
            self.has_privilege("/vms/100", "VM.Migrate")
        )
    }
}

impl OneLineSummary for Vec<TaskRow> {
    fn summary_line(&self) -> String {
        let end = |row: &TaskRow| row.exit_status().unwrap_or("runs").to_owned();
        let shown = self
            .iter()
            .take(4)
            .map(|row| format!("{}:{}:{}", text_or_dash(&row.kind), text_or_dash(&row.id), end(row)));
        format!("{} tasks {}", self.len(), join_or_dash(shown))
    }
}

impl OneLineSummary for Vec<TaskLogRow> {
    fn summary_line(&self) -> String {
        let last = self.last().map_or("-", |line| line.t.0.as_str());
        format!("{} lines, last {last:?}", self.len())
    }
}

impl OneLineSummary for PerlString {
    fn summary_line(&self) -> String {
        let upid: pitlane::adapters::pve::ParsedUpid = self.parse().expect("every Text answer names a task");
        format!("task {} {} at {} by {}", upid.kind, upid.id, upid.node, upid.user)
    }
}

impl OneLineSummary for IgnoredResponse {
    fn summary_line(&self) -> String {
        "done".to_owned()
    }
}

impl OneLineSummary for Value {
    fn summary_line(&self) -> String {
        match self {
            Value::Null => "unused: null".to_owned(),
            Value::Array(rows) => format!("unused: list of {}", rows.len()),
            Value::Object(members) => format!("unused: object of {}", members.len()),
            Value::String(text) => format!("unused: text {:?}", text.lines().next().unwrap_or_default()),
            scalar => format!("unused: {scalar}"),
        }
    }
}

impl OneLineSummary for Vec<BackupJobRow> {
    fn summary_line(&self) -> String {
        let jobs = self.iter().map(|job| {
            format!(
                "{}:enabled={}:{}:{}",
                &*job.id,
                flag_or_dash(&job.enabled),
                text_or_dash(&job.storage),
                text_or_dash(&job.vmid)
            )
        });
        format!("backup-jobs {}", join_or_dash(jobs))
    }
}
