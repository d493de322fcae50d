//! Tests the Redfish adapter against a DMTF-style server that checks every request: the account, the paths, and the LED
//! changes. Its resources are in `tests/data/redfish`; the end-to-end tests serve the same ones from a real
//! sushy-static.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, RedfishConfig};
use pitlane::model::observed::{LocateTarget, PartInventory, PartKey, PartKind};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::net::tls::TlsTrust;
use pitlane::ports::BmcPort;
use serde_json::{Value, json};

use super::webhook_server::{TestWallClock, serve_on_loopback};
use crate::contracts::pve_server::{self, RawServerAction, RawTlsServer};

const NEW_TREE: &str = include_str!("../data/redfish/new.json");
const OLD_TREE: &str = include_str!("../data/redfish/old.json");
const CHASSIS: &str = "/redfish/v1/Chassis/1";
const ACCOUNT: &str = "Basic cGl0bGFuZTpzZWNyZXQ=";

#[derive(Default)]
struct FakeRedfishBmc {
    tree: BTreeMap<String, Value>,
    /// Error responses that are sent instead of the resource at these paths.
    broken: BTreeMap<String, (StatusCode, Value)>,
    /// If set, a change is refused unless its `If-Match` header is one of these ETags.
    tags: Option<&'static [&'static str]>,
    /// The number of requests in progress, and (below) the highest it has been.
    busy: usize,
    busiest: usize,
    changes: Vec<(String, Value)>,
    request_count: usize,
}

type SharedRedfishBmc = Arc<Mutex<FakeRedfishBmc>>;

async fn handle_request(
    State(shared): State<SharedRedfishBmc>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    {
        let mut machine = shared.lock().expect("no panic while held");
        machine.busy += 1;
        machine.busiest = machine.busiest.max(machine.busy);
    }
    // Yield, so that any concurrent requests overlap with this one.
    tokio::task::yield_now().await;
    let mut machine = shared.lock().expect("no panic while held");
    machine.busy -= 1;
    machine.request_count += 1;
    if headers.get(header::AUTHORIZATION).is_none_or(|given| given != ACCOUNT) {
        return StatusCode::UNAUTHORIZED.into_response();
    }
    let path = uri.path().to_owned();
    if let Some((status, why)) = machine.broken.get(&path) {
        return (*status, why.to_string()).into_response();
    }
    let Some(resource) = machine.tree.get(&path).cloned() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let tag = r#"W/"7""#.to_owned();
    match method {
        Method::GET => {
            ([(header::ETAG, tag), (header::CONTENT_TYPE, "application/json".to_owned())], resource.to_string())
                .into_response()
        }
        Method::PATCH => {
            let given = headers.get(header::IF_MATCH).map_or("", |tag| tag.to_str().expect("ASCII"));
            if machine.tags.is_some_and(|tags| !tags.contains(&given)) {
                return StatusCode::PRECONDITION_FAILED.into_response();
            }
            let change: Value = serde_json::from_slice(&body).expect("a change is JSON");
            let known = machine.tree.get_mut(&path).expect("it is there, see above");
            for (name, value) in change.as_object().expect("an object") {
                if known.get(name).is_none() {
                    return StatusCode::BAD_REQUEST.into_response();
                }
                known[name] = value.clone();
            }
            machine.changes.push((path, change));
            StatusCode::NO_CONTENT.into_response()
        }
        _ => StatusCode::METHOD_NOT_ALLOWED.into_response(),
    }
}

/// Starts a fake BMC with this resource tree, and returns it with an adapter that is configured for it.
async fn start_bmc(tree: &str) -> (SharedRedfishBmc, BmcAdapter) {
    let tree = serde_json::from_str(tree).expect("our own data");
    let machine = Arc::new(Mutex::new(FakeRedfishBmc { tree, ..FakeRedfishBmc::default() }));
    let address = serve_on_loopback(Router::new().fallback(handle_request).with_state(Arc::clone(&machine))).await;
    (machine, adapter_for(&format!("http://{address}"), "secret"))
}

fn adapter_for(url: &str, password: &str) -> BmcAdapter {
    adapter_with_trust(url, password, TlsTrust::System)
}

fn adapter_with_trust(url: &str, password: &str, trust: TlsTrust) -> BmcAdapter {
    let config = RedfishConfig {
        url: url.parse().expect("an address"),
        user: "pitlane".to_owned(),
        password: password.to_owned(),
        trust,
        system: None,
    };
    let nodes = [("pve2".into(), BmcConfig::Redfish(config))].into();
    BmcAdapter::new(nodes, "/nowhere".into(), Arc::new(TestWallClock)).expect("a good configuration")
}

fn expect_inventory(seen: Seen<PartInventory>) -> PartInventory {
    match seen {
        Seen::Known { value, .. } => value,
        other => panic!("not listed: {other:?}"),
    }
}

fn part_names(inventory: &PartInventory) -> Vec<String> {
    inventory.parts.keys().map(ToString::to_string).collect()
}

fn expect_unknown<T: std::fmt::Debug>(seen: Seen<T>) -> PortError {
    match seen {
        Seen::Unknown { why } => why,
        other => panic!("seen: {other:?}"),
    }
}

#[tokio::test]
async fn the_new_and_the_old_shapes_list_the_same_parts() {
    let new = expect_inventory(start_bmc(NEW_TREE).await.1.read_inventory_now(&"pve2".into()).await);
    let old = expect_inventory(start_bmc(OLD_TREE).await.1.read_inventory_now(&"pve2".into()).await);
    let both = [
        "disk Bay 0",
        "disk Bay 1",
        "memory DIMM_A1",
        "memory DIMM_A2",
        "processor CPU 1",
        "power supply PS1",
        "power supply PS2",
        "fan FAN1",
        "fan FAN2",
        "fan FAN3",
        "fan FAN4",
        "sensor Inlet",
        "board 1",
    ];
    for name in both {
        assert!(part_names(&new).iter().any(|n| n == name), "{name} is not in the new shape: {:?}", part_names(&new));
        assert!(part_names(&old).iter().any(|n| n == name), "{name} is not in the old shape: {:?}", part_names(&old));
    }
    assert_eq!(new.parts.len(), both.len() + 2, "a second sensor and a network card: {:?}", part_names(&new));
    let psu = &new.parts[&PartKey::new(PartKind::PowerSupply, "PS2")];
    assert_eq!((psu.serial.as_deref(), psu.good), (Some("PSU-2"), Some(true)));
    let (_, disk) = new.find_disk("S6KZ-1").expect("by its serial");
    assert_eq!(disk.size, Some(960_197_124_096));
}

#[tokio::test]
async fn a_part_that_was_pulled_out_is_not_listed_and_a_bad_one_is() {
    let (machine, bmcs) = start_bmc(NEW_TREE).await;
    {
        let mut machine = machine.lock().expect("no panic while held");
        let psu = format!("{CHASSIS}/PowerSubsystem/PowerSupplies/1");
        machine.tree.get_mut(&psu).expect("listed")["Status"] = json!({"State": "Absent"});
        let fan = format!("{CHASSIS}/ThermalSubsystem/Fans/3");
        machine.tree.get_mut(&fan).expect("listed")["Status"] = json!({"State": "Enabled", "Health": "Critical"});
    }
    let parts = expect_inventory(bmcs.read_inventory_now(&"pve2".into()).await);
    assert!(!part_names(&parts).contains(&"power supply PS1".to_owned()));
    assert_eq!(parts.parts[&PartKey::new(PartKind::Fan, "FAN3")].good, Some(false));
}

#[tokio::test]
async fn a_failing_resource_leaves_its_kind_unknown_and_a_missing_collection_is_no_error() {
    let (machine, bmcs) = start_bmc(NEW_TREE).await;
    let fan = format!("{CHASSIS}/ThermalSubsystem/Fans/3");
    // The 404 is a resource that is listed but gone, as when the tree changes during the read.
    for (status, words) in [(StatusCode::SERVICE_UNAVAILABLE, "503"), (StatusCode::NOT_FOUND, "is not there")] {
        machine.lock().expect("held").broken.insert(fan.clone(), (status, Value::Null));
        let parts = expect_inventory(bmcs.read_inventory_now(&"pve2".into()).await);
        assert!(part_names(&parts).contains(&"disk Bay 1".to_owned()), "{status}");
        assert!(part_names(&parts).contains(&"fan FAN4".to_owned()), "{status}");
        assert_eq!(parts.unseen.keys().collect::<Vec<_>>(), [&PartKind::Fan], "{status}");
        assert!(parts.unseen[&PartKind::Fan].contains(words), "{:?}", parts.unseen);
    }
    {
        let mut held = machine.lock().expect("held");
        held.broken.clear();
        held.tree.remove("/redfish/v1/Chassis/1/NetworkAdapters");
    }
    expect_inventory(bmcs.read_inventory_now(&"pve2".into()).await);
}

/// Supermicro's BMCs refuse to list drives without a licence, and Dell's fail on an enclosure without drives.
#[tokio::test]
async fn what_a_licence_hides_is_named_and_an_empty_enclosure_hides_no_fan() {
    let (machine, bmcs) = start_bmc(NEW_TREE).await;
    let licence = json!({"error": {"code": "Base.v1_4_0.GeneralError", "@Message.ExtendedInfo": [{
        "MessageId": "SMC.v1_0_0.OemLicenseNotPassed", "MessageArgs": ["DCMS"],
        "Message": "Not licensed to perform this request."}]}});
    {
        let mut held = machine.lock().expect("held");
        let storage = "/redfish/v1/Systems/1/Storage".to_owned();
        held.broken.insert(storage, (StatusCode::FORBIDDEN, licence));
        let empty = "/redfish/v1/Chassis/Enclosure.Internal.0-1";
        held.broken.insert(empty.to_owned(), (StatusCode::SERVICE_UNAVAILABLE, Value::Null));
        let chassis = held.tree.get_mut("/redfish/v1/Chassis").expect("listed");
        chassis["Members"].as_array_mut().expect("a list").push(json!({"@odata.id": empty}));
    }
    let parts = expect_inventory(bmcs.read_inventory_now(&"pve2".into()).await);
    assert_eq!(parts.unseen.keys().collect::<Vec<_>>(), [&PartKind::Disk, &PartKind::Board]);
    let why = &parts.unseen[&PartKind::Disk];
    assert!(why.contains("wants a licence") && why.contains("DCMS"), "{why}");
    assert!(part_names(&parts).contains(&"fan FAN4".to_owned()));
}

/// Covers BMCs that compare ETags byte for byte, that accept only a strong one, and that accept none.
#[tokio::test]
async fn a_led_is_lit_whatever_tag_its_controller_wants() {
    for tags in [&[r#"W/"7""#][..], &[r#""7""#], &[""]] {
        let (machine, bmcs) = start_bmc(NEW_TREE).await;
        machine.lock().expect("held").tags = Some(tags);
        bmcs.set_locate_led(&"pve2".into(), &LocateTarget::Chassis, OnOff::On).await.expect("it is lit");
        assert_eq!(machine.lock().expect("held").changes.len(), 1, "{tags:?}");
    }
}

/// The loop never waits for a BMC, and a BMC gets only one request at a time, whoever makes it.
#[tokio::test]
async fn a_bmc_is_read_in_the_background_one_request_at_a_time() {
    let (machine, bmcs) = start_bmc(NEW_TREE).await;
    let node = "pve2".into();
    assert!(matches!(expect_unknown(bmcs.read_inventory(&node).await), PortError::NotYet(_)));
    let all = async {
        while !matches!(bmcs.read_inventory(&node).await, Seen::Known { .. }) {
            assert!(matches!(
                bmcs.observe_bmc(&node).await,
                Seen::Known { .. } | Seen::Unknown { why: PortError::NotYet(_) }
            ));
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let lit = bmcs.set_locate_led(&node, &LocateTarget::Chassis, OnOff::On);
    let (lit, parts, ()) = tokio::join!(lit, bmcs.read_inventory_now(&node), all);
    lit.expect("it is lit");
    expect_inventory(parts);
    assert_eq!(machine.lock().expect("held").busiest, 1);
    // A reading of the LED from before it was switched must not be reported.
    let lamp = loop {
        match bmcs.observe_bmc(&node).await {
            Seen::Known { value, .. } => break value.lit[&LocateTarget::Chassis],
            _ => tokio::time::sleep(Duration::from_millis(5)).await,
        }
    };
    assert_eq!(lamp, OnOff::On);
}

#[tokio::test]
async fn a_led_is_lit_with_the_property_that_the_bmc_supports_and_read_back() {
    for (tree, words) in
        [(NEW_TREE, json!({"LocationIndicatorActive": true})), (OLD_TREE, json!({"IndicatorLED": "Lit"}))]
    {
        let (machine, bmcs) = start_bmc(tree).await;
        machine.lock().expect("held").tags = Some(&[r#"W/"7""#]);
        let lit = async || match bmcs.read_status_now(&"pve2".into()).await {
            Seen::Known { value, .. } => (value.power, value.lit.get(&LocateTarget::Chassis).copied()),
            other => panic!("not seen: {other:?}"),
        };
        assert_eq!(lit().await, (Some(OnOff::On), Some(OnOff::Off)));
        // Switch it on twice, because a step may be repeated after a crash.
        for _ in 0..2 {
            bmcs.set_locate_led(&"pve2".into(), &LocateTarget::Chassis, OnOff::On).await.expect("it is lit");
        }
        assert_eq!(lit().await.1, Some(OnOff::On));
        assert_eq!(machine.lock().expect("held").changes, [(CHASSIS.to_owned(), words)]);
        bmcs.set_locate_led(&"pve2".into(), &LocateTarget::Chassis, OnOff::Off).await.expect("it is dark");
        assert_eq!(lit().await.1, Some(OnOff::Off));
    }
}

#[tokio::test]
async fn a_bay_has_its_own_led_once_it_was_listed() {
    let (_, bmcs) = start_bmc(NEW_TREE).await;
    let bay = LocateTarget::Part(PartKey::new(PartKind::Disk, "Bay 1"));
    assert!(matches!(bmcs.set_locate_led(&"pve2".into(), &bay, OnOff::On).await, Err(PortError::Refused(_))));
    expect_inventory(bmcs.read_inventory_now(&"pve2".into()).await);
    bmcs.set_locate_led(&"pve2".into(), &bay, OnOff::On).await.expect("it is lit");
    let Seen::Known { value, .. } = bmcs.read_status_now(&"pve2".into()).await else { panic!("not seen") };
    assert_eq!(value.lit.get(&bay), Some(&OnOff::On));
    assert_eq!(value.lit.get(&LocateTarget::Part(PartKey::new(PartKind::Disk, "Bay 0"))), Some(&OnOff::Off));
}

#[tokio::test]
async fn a_controller_that_is_not_there_is_unreachable() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    drop(listener);
    assert!(matches!(
        expect_unknown(adapter_for(&url, "secret").read_status_now(&"pve2".into()).await),
        PortError::Unreachable(_)
    ));
}

#[tokio::test]
async fn a_refusal_is_reported_without_the_password() {
    let (_, good) = start_bmc(NEW_TREE).await;
    assert!(matches!(expect_unknown(good.read_status_now(&"pve1".into()).await), PortError::NotConfigured(_)));
    let address =
        serve_on_loopback(Router::new().fallback(handle_request).with_state(SharedRedfishBmc::default())).await;
    let error =
        expect_unknown(adapter_for(&format!("http://{address}"), "guessed").read_status_now(&"pve2".into()).await);
    assert!(matches!(&error, PortError::Refused(text) if !text.contains("guessed")), "{error:?}");
}

#[tokio::test]
async fn links_to_other_hosts_and_endless_trees_are_refused() {
    let (machine, bmcs) = start_bmc(NEW_TREE).await;
    for link in ["http://192.0.2.1/redfish/v1/Chassis/9", "//192.0.2.1/redfish", "redfish/v1/Chassis/9"] {
        let members = json!({"Members": [{"@odata.id": link}]});
        machine.lock().expect("held").tree.insert("/redfish/v1/Chassis".to_owned(), members);
        assert!(
            matches!(expect_unknown(bmcs.read_inventory_now(&"pve2".into()).await), PortError::BadResponse(_)),
            "{link}"
        );
    }
    // A collection whose next page is itself.
    let circle = json!({"Members": [], "Members@odata.nextLink": "/redfish/v1/Chassis"});
    machine.lock().expect("held").tree.insert("/redfish/v1/Chassis".to_owned(), circle);
    assert!(matches!(expect_unknown(bmcs.read_inventory_now(&"pve2".into()).await), PortError::BadResponse(_)));
    let many: Vec<Value> = (0..500).map(|_| json!({"@odata.id": CHASSIS})).collect();
    machine.lock().expect("held").tree.insert("/redfish/v1/Chassis".to_owned(), json!({ "Members": many }));
    assert!(matches!(expect_unknown(bmcs.read_inventory_now(&"pve2".into()).await), PortError::BadResponse(_)));
    assert!(machine.lock().expect("held").request_count < 1500, "the limit on pages holds");
}

/// Most BMCs have a self-signed certificate. It is trusted only by its fingerprint or by a configured authority.
#[tokio::test]
async fn a_bmc_is_trusted_only_by_its_pin_or_its_authority() {
    let tree: BTreeMap<String, Value> = serde_json::from_str(NEW_TREE).expect("our own data");
    let server = RawTlsServer::start_scripted(move |seen| {
        let path = seen.head.split(' ').nth(1).expect("a request line");
        let known = tree.get(path);
        RawServerAction::Respond(known.map_or_else(
            || pve_server::pveproxy_response(404, "Not Found", ""),
            |r| pve_server::pveproxy_response(200, "OK", &r.to_string()),
        ))
    })
    .await;
    let look = async |trust| adapter_with_trust(&server.url, "secret", trust).read_status_now(&"pve2".into()).await;
    for good in
        [TlsTrust::Pinned(vec![server.fingerprint]), TlsTrust::Authorities(server.authority.clone().into_bytes())]
    {
        let seen = look(good.clone()).await;
        assert!(matches!(&seen, Seen::Known { value, .. } if value.power == Some(OnOff::On)), "{good:?}: {seen:?}");
    }
    let asked = server.received_requests().len();
    let other = "AA".repeat(32).parse().expect("64 digits");
    for bad in [TlsTrust::Pinned(vec![other]), TlsTrust::System] {
        let seen = look(bad.clone()).await;
        assert!(matches!(seen, Seen::Unknown { .. }), "{bad:?}: {seen:?}");
    }
    assert_eq!(server.received_requests().len(), asked, "somebody else was sent the account");
}

#[tokio::test]
async fn a_machine_is_known_by_its_systems_serial_number_and_on_dell_by_its_service_tag() {
    for (manufacturer, expected) in [("Dell Inc.", &["5N814D2", "CN7475"][..]), ("HPE", &["CN7475"])] {
        let (machine, bmcs) = start_bmc(NEW_TREE).await;
        {
            let mut machine = machine.lock().expect("no panic while held");
            let system = machine.tree.get_mut("/redfish/v1/Systems/1").expect("the system");
            for (name, value) in
                [("Manufacturer", manufacturer), ("Model", "R1"), ("SerialNumber", "CN7475"), ("SKU", "5N814D2")]
            {
                system[name] = json!(value);
            }
        }
        let inventory = expect_inventory(bmcs.read_inventory_now(&"pve2".into()).await);
        assert_eq!(inventory.system_model, Some(format!("{manufacturer} R1")));
        assert_eq!(Vec::from_iter(inventory.system_serials), expected, "{manufacturer}");
    }
}

#[tokio::test]
async fn firmware_comes_from_the_system_and_its_own_manager() {
    let mut tree: Value = serde_json::from_str(include_str!("../data/redfish/dell.json")).expect("our own data");
    tree["/redfish/v1/Systems/System.Embedded.1"]["BiosVersion"] = json!(" 2.19.1 ");
    tree["/redfish/v1/Systems/System.Embedded.1"]["Model"] = json!("To Be Filled By O.E.M.");
    tree["/redfish/v1/Managers/iDRAC.Embedded.1"]["FirmwareVersion"] = json!("7.00.00.171");
    let (_machine, bmcs) = start_bmc(&tree.to_string()).await;
    let read = pitlane::ports::BmcMonitorPort::read_firmware(&bmcs, &"pve2".into()).await.expect("versions");
    let fields = [&read.maker, &read.model, &read.bios, &read.bmc].map(Option::as_deref);
    assert_eq!(fields, [Some("Dell Inc."), None, Some("2.19.1"), Some("7.00.00.171")]);
}

mod timed {
    use super::*;

    #[tokio::test]
    #[ignore = "needs an idle machine: tests/run timed"]
    async fn a_controller_that_never_answers_is_too_slow_and_holds_nobody_up() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("it is bound"));
        let bmcs = adapter_for(&url, "secret");
        let node = "pve2".into();
        let took = std::time::Instant::now();
        // The listener never accepts, so the kernel completes the connection but nothing responds.
        assert!(matches!(expect_unknown(bmcs.observe_bmc(&node).await), PortError::NotYet(_)));
        assert!(took.elapsed() < Duration::from_secs(5), "the loop goes on");
        while matches!(expect_unknown(bmcs.observe_bmc(&node).await), PortError::NotYet(_)) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        assert!(matches!(expect_unknown(bmcs.observe_bmc(&node).await), PortError::TooSlow(_)));
        drop(listener);
    }
}
