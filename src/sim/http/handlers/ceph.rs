//! Handlers for Proxmox's Ceph routes: status, flags, the OSD tree, and `cmd-safety`, which checks one daemon at a
//! time.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::OsdId;
use pitlane_model::observed::CephView;
use serde_json::{Value, json};

use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::http::{api, ceph_json};
use crate::world::disk_health::DEVICE_HEALTH_CHECK;
use crate::world::{PartitionKind, SimActor, SimCeph, SimRefusal};

/// The error of every Ceph call while the monitors have no quorum. It arrives after `TIMEOUT_DELAY`.
const TIMEOUT_MESSAGE: &str = "got timeout";
const TIMEOUT_DELAY: Duration = Duration::from_secs(5);

const FLAG_DESCRIPTIONS: [(&str, &str); 11] = [
    ("nobackfill", "Backfilling of PGs is suspended."),
    ("nodeep-scrub", "Deep Scrubbing is disabled."),
    ("nodown", "OSD failure reports are being ignored, such that the monitors will not mark OSDs down."),
    ("noin", "OSDs that were previously marked out will not be marked back in when they start."),
    ("noout", "OSDs will not automatically be marked out after the configured interval."),
    ("norebalance", "Rebalancing of PGs is suspended."),
    ("norecover", "Recovery of PGs is suspended."),
    ("noscrub", "Scrubbing is disabled."),
    ("notieragent", "Cache tiering activity is suspended."),
    ("noup", "OSDs are not allowed to start."),
    ("pause", "Pauses read and writes."),
];

impl SimApiCall<'_> {
    /// Returns Ceph's state, or the error response if the executing member cannot reach Ceph.
    fn ceph_state_if_reachable(&self) -> Result<(&SimCeph, CephView), SimResponse> {
        let Some(ceph) = &self.world.ceph else {
            let text = "pveceph configuration not initialized - missing '/etc/pve/ceph.conf', missing '/etc/pve/ceph'";
            return Err(SimResponse::from_error(500, text));
        };
        let cut =
            self.world.nodes.get(self.executing_node).is_some_and(|node| node.cut == Some(PartitionKind::Network));
        let silent = || SimResponse::from_error(500, TIMEOUT_MESSAGE).with_delay(TIMEOUT_DELAY);
        if cut || !ceph.has_quorum() {
            return Err(silent());
        }
        let view = self.world.read_ceph().map_err(|_| silent())?;
        Ok((ceph, view))
    }

    /// Responds with the JSON that `render` returns. If Ceph is unreachable, returns `Ok` with an error response
    /// instead of a `SimRefusal`.
    fn respond_from_ceph(&self, render: impl FnOnce(&SimCeph, &CephView) -> Value) -> CallResult {
        Ok(match self.ceph_state_if_reachable() {
            Ok((ceph, view)) => SimResponse::from_data(render(ceph, &view)),
            Err(answer) => answer,
        })
    }

    pub(crate) fn get_ceph_status(&self) -> CallResult {
        self.respond_from_ceph(|_, view| {
            let mut status = ceph_json::render_status(view);
            if let Some(check) = status["health"]["checks"].get_mut(DEVICE_HEALTH_CHECK) {
                check["detail"] = self.render_device_health_details();
            }
            status
        })
    }

    /// Of each daemon's metadata, only its machine is simulated.
    pub(crate) fn get_ceph_metadata(&self) -> CallResult {
        self.respond_from_ceph(|ceph, view| {
            let describe = |(name, node)| (format!("{name}@{node}"), json!({ "name": name, "hostname": node }));
            let monitors: Value = ceph.mons.iter().map(describe).collect();
            json!({ "osd": ceph_json::render_osd_metadata(view), "mon": monitors, "mgr": {}, "mds": {}, "node": {} })
        })
    }

    pub(crate) fn get_osd_tree(&self) -> CallResult {
        self.respond_from_ceph(|ceph, view| ceph_json::render_pve_osd_tree(view, ceph))
    }

    pub(crate) fn get_ceph_flags(&self) -> CallResult {
        self.respond_from_ceph(|_, view| {
            let row = |(name, text): (&str, &str)| {
                json!({ "name": name, "description": text, "value": u8::from(view.flags.contains(name)) })
            };
            FLAG_DESCRIPTIONS.into_iter().map(row).collect()
        })
    }

    pub(crate) fn get_ceph_flag(&self) -> CallResult {
        let flag = self.params.get_text("flag").unwrap_or_default();
        self.respond_from_ceph(|_, view| json!(u8::from(view.flags.contains(&flag))))
    }

    /// Sets or clears a cluster-wide flag. Unlike Ceph, the simulation records who set it.
    pub(crate) fn set_ceph_flag(&mut self) -> CallResult {
        if let Err(answer) = self.ceph_state_if_reachable() {
            return Ok(answer);
        }
        let flag = self.params.get_text("flag").unwrap_or_default();
        let on = self.params.is_true("value");
        let by = self.calling_actor();
        let now = self.world.now;
        let Some(ceph) = &mut self.world.ceph else { return Ok(SimResponse::from_data(Value::Null)) };
        let owner = ceph.flags.get(&flag).map(|(who, _)| *who);
        if on {
            ceph.flags.entry(flag.clone()).or_insert((by, now));
        } else {
            ceph.flags.remove(&flag);
        }
        let theirs = !on && by == SimActor::Pitlane && owner == Some(SimActor::Human);
        self.world
            .panic_if_safety_violated(theirs, || format!("the flag {flag} is taken back, and a human had set it"));
        self.world.record_effect(by, if on { "flag_on" } else { "flag_off" }, flag);
        Ok(SimResponse::from_data(Value::Null))
    }

    /// Handles `cmd-safety`: whether one daemon may be stopped or destroyed. Like Proxmox, it reports a nonexistent
    /// daemon as safe.
    pub(crate) fn get_ceph_command_safety(&self) -> CallResult {
        let text = |name: &str| self.params.get_text(name).unwrap_or_default();
        let service = text("service");
        let id = text("id");
        let action = text("action");
        let (ceph, view) = match self.ceph_state_if_reachable() {
            Ok(found) => found,
            Err(answer) => return Ok(answer),
        };
        let answer = match (service.as_str(), action.as_str()) {
            ("osd", action) => {
                let osd =
                    id.parse().map(OsdId).map_err(|_| SimRefusal::server_error(format!("invalid osd id '{id}'")))?;
                if action == "destroy" {
                    osd_safe_to_destroy_json(ceph, osd)
                } else {
                    return self.osd_ok_to_stop_response(osd);
                }
            }
            ("mon", "destroy") => ceph_command_safety_json(true, &format!("safe to remove mon.{id}")),
            ("mon", _) => {
                let left: Vec<&str> = view.quorum.iter().map(String::as_str).filter(|mon| *mon != id).collect();
                let names = left.join(",");
                if left.len() * 2 > view.monitors.len() {
                    ceph_command_safety_json(
                        true,
                        &format!("quorum should be preserved ({names}) after stopping [{id}]"),
                    )
                } else {
                    let why = format!("not enough monitors would be available ({names}) after stopping mons [{id}]");
                    ceph_command_safety_json(false, &why)
                }
            }
            _ => ceph_command_safety_json(true, &format!("should be safe to {action} [{id}]")),
        };
        Ok(SimResponse::from_data(answer))
    }

    fn osd_ok_to_stop_response(&self, osd: OsdId) -> CallResult {
        match self.world.query_ok_to_stop(&BTreeSet::from([osd])) {
            Ok(answer) if answer.ok => Ok(SimResponse::from_data(json!({ "safe": true }))),
            Ok(answer) => {
                let pgs = answer.bad_pgs;
                let why = format!("unsafe to stop osd(s) at this time ({pgs} PGs are or would become offline)");
                Ok(SimResponse::from_data(ceph_command_safety_json(false, &why)))
            }
            // Without a Ceph manager the query hangs until the member's own proxy times out.
            Err(_) => Ok(api::refusal_response(SimRefusal {
                status: 596,
                text: "Connection timed out".into(),
                parameter: None,
            })),
        }
    }
}

fn osd_safe_to_destroy_json(ceph: &SimCeph, osd: OsdId) -> Value {
    match ceph.pg_count(osd) {
        0 => json!({ "safe": true }),
        pgs => ceph_command_safety_json(false, &format!("OSD(s) {osd} have {pgs} pgs currently mapped to them. ")),
    }
}

fn ceph_command_safety_json(safe: bool, status: &str) -> Value {
    json!({ "safe": safe, "status": status })
}
