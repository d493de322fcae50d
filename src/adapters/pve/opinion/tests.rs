//! What a member says of guests; and what cannot be read is no answer.

use super::*;
use crate::pve::wire::Envelope;

fn rows(body: &str) -> Result<Vec<Resource>, String> {
    Ok(Envelope::read(body.as_bytes())?.data)
}

#[test]
fn a_guest_that_ha_ignores_is_none_of_its() {
    for (state, unmanaged) in
        [("", true), (r#","hastate":"ignored""#, true), (r#","hastate":"started""#, false)]
    {
        let row = format!(r#"{{"type":"qemu","id":"qemu/101","node":"pve1","status":"running"{state}}}"#);
        let row = serde_json::from_str(&row).expect("a row");
        assert_eq!(guest(&row).map(|(_, guest)| guest.ha), Some(!unmanaged), "{state}");
    }
}

#[test]
fn what_is_no_whole_answer_is_none() {
    let good = r#"{"data":[{"type":"qemu","id":"qemu/1","node":"a","x":[{"y":[]}]}],"total":1}"#;
    assert_eq!(rows(good).map(|rows| rows.len()), Ok(1));
    for length in 0..good.len() {
        assert!(rows(&good[..length]).is_err(), "{}", &good[..length]);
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
        assert!(rows(bad).is_err(), "{bad}");
    }
    let no_utf8 = b"{\"data\":[{\"type\":\"a\",\"id\":\"b\",\"name\":\"\xff\"}]}";
    assert!(Envelope::<Vec<Resource>>::read(no_utf8).is_err());
}

#[test]
fn a_guest_without_a_place_fails_the_opinion() {
    let status = serde_json::from_str(r#"[{"type":"node","name":"a","online":1}]"#).expect("a status");
    let read = |body: &str| opinion(&"a".into(), &status, &rows(body).expect("rows"));
    let lost = read(r#"{"data":[{"type":"qemu","id":"qemu/7"},{"type":"qemu","id":"qemu/8","node":"a"}]}"#);
    assert_eq!(lost, Err(Trouble::Nonsense("a lists qemu/7 without a place".to_owned())));
    let seen = read(
        r#"{"data":[{"type":"lxc","id":"lxc/9","node":"a"},{"type":"qemu","vmid":"8","id":"x","node":"a"}]}"#,
    );
    let seen = seen.expect("an opinion");
    assert_eq!(seen.guests.keys().map(|id| id.0).collect::<Vec<_>>(), [8, 9]);
    assert!(seen.quorate && seen.guests[&GuestId(9)].name == "lxc/9");
}
