//! Fuzzes Proxmox's responses about disks, pools and Ceph's devices. Each reading must be one short line, and a disk may
//! be called good only if the response says so.
//!
//! The input is the `data` of every response, except that the list of pools may also be a fixed one.
#![cfg_attr(not(test), no_main)]

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response};
#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::pve::{
    ApiToken, HttpTransport, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, PveEndpoint, TlsTrust, TransportError,
};
use pitlane::model::ids::NodeName;
use pitlane::model::monitor::reading::{PartClass, PartHealth, PartReading};
use pitlane::model::time::Time;
use pitlane::ports::{Clock, DiskMonitorPort};

struct FuzzedTransport(String);

#[async_trait]
impl HttpTransport for FuzzedTransport {
    async fn send_request(&self, _: &PveEndpoint, request: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        let is_fixed = request.uri().path().ends_with("/pve1/disks/zfs");
        let data = if is_fixed { r#"[{"name":"tank","health":"ONLINE"}]"# } else { &self.0 };
        Ok(Response::new(Bytes::from(format!(r#"{{"data":{data}}}"#))))
    }
}

struct FixedClock;

impl Clock for FixedClock {
    fn now(&self) -> Time {
        Time::UNIX_EPOCH
    }
}

thread_local! {
    static RUNTIME: tokio::runtime::Runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
}

async fn read_all_sources(data: &str) -> Vec<PartReading> {
    let node = NodeName::from("pve2");
    let member = ProxmoxMember { node: node.clone(), url: "https://pve2".to_owned(), trust: TlsTrust::System };
    let options = ProxmoxOptions::new(vec![member], ApiToken::new("a@b!c", "secret"));
    let pve = ProxmoxAdapter::with_transport(Arc::new(FuzzedTransport(data.to_owned())), options, Arc::new(FixedClock));
    let disk = PartReading::new(PartClass::Disk, "S1", PartHealth::Unknown, "");
    let smart = pve.read_smart(&node, &PartReading { device: Some("/dev/sda".to_owned()), ..disk }).await.ok();
    let says_good = ["PASSED", "OK", "\\u"].iter().any(|word| data.contains(word));
    assert!(says_good || smart.as_ref().is_none_or(|disk| disk.health != PartHealth::Good));
    let lists =
        [pve.list_disks(&node).await, pve.read_zfs_pools(&node).await, pve.read_zfs_pools(&"pve1".into()).await];
    let warnings = pve.read_ceph_device_warnings().await.unwrap_or_default();
    lists.into_iter().flatten().chain(warnings.into_values()).flat_map(|readings| readings.parts).chain(smart).collect()
}

fn check_readings(data: &str) {
    for part in RUNTIME.with(|runtime| runtime.block_on(read_all_sources(data))) {
        for text in [Some(part.name), Some(part.text), part.model, part.serial, part.device].into_iter().flatten() {
            assert!(text.chars().count() <= 210 && !text.contains(char::is_control), "{text:?}");
        }
    }
}

fuzz_target!(|data: &str| {
    check_readings(data);
});

#[test]
fn survives_damaged_recordings() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/pve/disks");
    for name in ["smart-ata-pending", "smart-nvme-failed", "smart-sas-failing", "zfs-written", "ceph-muted"] {
        let recording = std::fs::read_to_string(format!("{folder}/{name}.json")).expect("a recording");
        let insertions = ["é", "\\n", "\\u001b", "99999999999999999999", " (", ":"].into_iter().cycle();
        for (at, insertion) in (0..recording.len()).step_by(7).zip(insertions) {
            check_readings(&format!("{}{insertion}{}", &recording[..at], &recording[at..]));
        }
    }
}
