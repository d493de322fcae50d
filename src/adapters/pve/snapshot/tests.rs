//! Tests the parsing of guests in the resource list, and that unreadable responses are errors.

use super::*;
use crate::pve::wire::ResponseEnvelope;

fn parse_resources(body: &str) -> Result<Vec<ResourceRow>, String> {
    Ok(ResponseEnvelope::from_body(body.as_bytes())?.data)
}

#[test]
fn a_guest_that_ha_ignores_counts_as_unmanaged() {
    for (state, unmanaged) in [("", true), (r#","hastate":"ignored""#, true), (r#","hastate":"started""#, false)] {
        let row = format!(r#"{{"type":"qemu","id":"qemu/101","node":"pve1","status":"running"{state}}}"#);
        let row = serde_json::from_str(&row).expect("a row");
        assert_eq!(guest_from_row(&row).map(|(_, guest)| guest.ha), Some(!unmanaged), "{state}");
    }
}

#[test]
fn a_truncated_or_malformed_response_is_an_error() {
    let good = r#"{"data":[{"type":"qemu","id":"qemu/1","node":"a","x":[{"y":[]}]}],"total":1}"#;
    assert_eq!(parse_resources(good).map(|rows| rows.len()), Ok(1));
    for length in 0..good.len() {
        assert!(parse_resources(&good[..length]).is_err(), "{}", &good[..length]);
    }
    for bad in [
        r#"{"data":null}"#,
        r#"{"data":{}}"#,
        r#"{"total":1}"#,
        r#"{"data":[]} trailing"#,
        r#"{"data":[{"id":"qemu/1"}]}"#,
        r#"{"data":[{"type":"qemu"}]}"#,
        r#"{"data":[{"type":"qemu","id":"qemu/1","vmid":"one"}]}"#,
        r#"{"data":[{"type":"qemu","id":"qemu/1","template":"maybe"}]}"#,
        r#"{"data":[{"type":"qemu","id":"qemu/1","node":{}}]}"#,
    ] {
        assert!(parse_resources(bad).is_err(), "{bad}");
    }
    let no_utf8 = b"{\"data\":[{\"type\":\"a\",\"id\":\"b\",\"name\":\"\xff\"}]}";
    assert!(ResponseEnvelope::<Vec<ResourceRow>>::from_body(no_utf8).is_err());
}

#[test]
fn a_guest_without_a_node_fails_the_snapshot() {
    let status = serde_json::from_str(r#"[{"type":"node","name":"a","online":1}]"#).expect("a status");
    let read = |body: &str| build_snapshot(&"a".into(), &status, &parse_resources(body).expect("rows"));
    let lost = read(r#"{"data":[{"type":"qemu","id":"qemu/7"},{"type":"qemu","id":"qemu/8","node":"a"}]}"#);
    assert_eq!(lost, Err(PortError::BadResponse("a lists qemu/7 without a node".to_owned())));
    let seen =
        read(r#"{"data":[{"type":"lxc","id":"lxc/9","node":"a"},{"type":"qemu","vmid":"8","id":"x","node":"a"}]}"#);
    let seen = seen.expect("an opinion");
    assert_eq!(seen.guests.keys().map(|id| id.0).collect::<Vec<_>>(), [8, 9]);
    assert!(seen.quorate && seen.guests[&GuestId(9)].name == "lxc/9");
}

#[test]
fn a_node_that_reports_no_architecture_has_x86_64() {
    let status = serde_json::from_str(r#"[{"type":"node","name":"a","online":1}]"#).expect("a status");
    for (fields, architecture) in
        [(r#","maxmem":8"#, Some("x86_64")), (r#","maxmem":8,"host-arch":"aarch64""#, Some("aarch64")), ("", None)]
    {
        let row =
            serde_json::from_str(&format!(r#"{{"type":"node","id":"node/a","node":"a"{fields}}}"#)).expect("a row");
        let snapshot = build_snapshot(&"a".into(), &status, &[row]).expect("a snapshot");
        assert_eq!(snapshot.nodes[&NodeName::from("a")].architecture.as_deref(), architecture, "{fields}");
    }
}

#[test]
fn the_load_is_a_share_of_the_rows_own_processors() {
    let row = |json| serde_json::from_str::<ResourceRow>(json).expect("a row");
    let node = row(r#"{"type":"node","id":"node/a","maxmem":8,"maxcpu":24,"cpu":0.85}"#);
    assert_eq!(capacity_from_row(&node).map(|capacity| capacity.cpu_used), Some(2040));
    let limited = row(r#"{"type":"lxc","id":"lxc/7","node":"a","maxcpu":0.5,"cpu":0.9}"#);
    assert_eq!(guest_from_row(&limited).map(|(_, guest)| guest.cpu_used), Some(45));
}
