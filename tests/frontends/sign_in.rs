//! `pitlane token` and `pitlane session` against a running service, and the cookie that it sets.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::{PermissionsExt, symlink};

use serde_json::Value;

use super::run_pitlane;
use super::test_service::{TestService, create_config_dir};

/// Sends a request as a browser does, and returns the raw response. `address` has no scheme.
fn send_as_browser(address: &str, request_line: &str, cookie: &str, form: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("it listens");
    write!(
        stream,
        "{request_line} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\nsec-fetch-site: same-origin\r\ncookie: {cookie}\r\n\
         content-type: application/x-www-form-urlencoded\r\ncontent-length: {}\r\n\r\n{form}",
        form.len()
    )
    .expect("writable");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("text");
    response
}

/// Signs in, and returns the cookie with its attributes.
pub fn sign_in_with_token(address: &str, token: &str) -> String {
    let response = send_as_browser(address, "POST /login", "", &format!("token={token}"));
    response.lines().find_map(|line| line.strip_prefix("set-cookie: ")).expect(&response).to_owned()
}

/// Returns the raw response to a request for the list of sessions.
pub fn get_session_page(address: &str, cookie: &str) -> String {
    send_as_browser(address, "GET /sessions", cookie.split(';').next().unwrap_or_default(), "")
}

fn address_of(service: &TestService) -> &str {
    service.url.trim_start_matches("http://")
}

#[test]
fn a_token_is_added_and_removed_while_the_service_runs_and_its_session_ends_with_it() {
    let service = TestService::start("");
    let hand_written = format!("# ours\n{}# the end\n", service.read_file("tokens.yaml"));
    service.write_file("tokens.yaml", &hand_written);

    let (code, token, hints) = service.run_cli("operate", &["token", "add", "carol", "--role", "approve"]);
    let token = token.trim();
    assert_eq!((code, token.len()), (0, 64), "{hints}");
    assert!(!service.read_file("tokens.yaml").contains(token));
    let cookie = sign_in_with_token(address_of(&service), token);
    assert!(!cookie.contains(token) && !cookie.contains("Secure"), "{cookie}");
    assert!(get_session_page(address_of(&service), &cookie).contains("carol"));
    let (_, list, _) = service.run_cli("read", &["token", "list"]);
    assert!(list.lines().any(|line| line.contains("carol") && line.contains("approve")), "{list}");

    let (code, out, hints) = service.run_cli("operate", &["token", "remove", "Carol"]);
    assert_eq!((code, out.as_str()), (0, "Removed 1 token of Carol.\n"), "{hints}");
    assert!(!hints.contains("Warning"), "{hints}");
    assert_eq!(service.read_file("tokens.yaml"), hand_written);
    assert!(service.http_get("/api/v1/status", token).starts_with("HTTP/1.1 401"));
    assert!(get_session_page(address_of(&service), &cookie).contains("ended=token-removed"));

    // A reader may not reload, so the service keeps accepting the token.
    let (code, _, hints) = service.run_cli("read", &["token", "remove", "alice"]);
    assert!(code == 5 && hints.contains("STILL ACCEPTS"), "{code} {hints}");
    assert!(hints.contains("no token with the role operate is left"), "{hints}");
}

#[test]
fn a_session_behind_an_https_proxy_is_secure_survives_a_restart_and_is_revoked() {
    let service = TestService::start(", public_url: \"https://pitlane.example.org\"");
    let cookie = sign_in_with_token(address_of(&service), "read");
    assert!(cookie.ends_with("; HttpOnly; SameSite=Lax; Secure"), "{cookie}");
    let service = service.kill_and_restart();
    assert!(get_session_page(address_of(&service), &cookie).starts_with("HTTP/1.1 200"));

    let (_, list, hints) = service.run_cli("operate", &["session", "list", "--json"]);
    let list: Value = serde_json::from_str(&list).expect(&hints);
    assert_eq!((list[0]["person"].as_str(), list[0]["address"].as_str()), (Some("bob"), Some("127.0.0.1")), "{list}");
    let (code, out, hints) = service.run_cli("operate", &["session", "revoke", list[0]["id"].as_str().expect("an ID")]);
    assert_eq!((code, out.as_str()), (0, "Revoked 1 session.\n"), "{hints}");
    assert!(get_session_page(address_of(&service), &cookie).contains("ended=revoked"));
    assert_eq!(service.run_cli("operate", &["session", "revoke", "--person", "bob"]).0, 1);
    assert_eq!(service.run_cli("read", &["session", "revoke", "--person", "alice"]).0, 3);
    let (code, _, hints) = service.run_cli("read", &["clusters"]);
    assert!(code == 1 && hints.contains("manages a single cluster"), "{hints}");
}

#[test]
fn token_commands_at_the_same_time_lose_nothing_and_never_damage_the_file() {
    let dir = create_config_dir("");
    let link = dir.path().join("tokens.yaml");
    let target = dir.path().join("kept-elsewhere.yaml");
    fs::rename(&link, &target).expect("movable");
    symlink(&target, &link).expect("a link");
    fs::set_permissions(&target, fs::Permissions::from_mode(0o640)).expect("ours");
    // Without a token of its own, the command calls no service.
    let run = |words: &[&str]| {
        run_pitlane(dir.path(), &[&["--config", "pitlane.yaml", "--token-file", "none", "token"][..], words].concat())
    };
    std::thread::scope(|threads| {
        for name in ["a", "b", "c", "c", "e", "f"] {
            threads.spawn(move || assert_eq!(run(&["add", name, "--role", "read"]).0, 0));
        }
    });
    let list = || serde_json::from_str::<Vec<Value>>(&run(&["list", "--json"]).1).expect("JSON");
    assert_eq!(list().len(), 9);
    let first_of_two = list().into_iter().find(|token| token["name"] == "c").expect("listed");
    run(&["remove", "c", "--id", first_of_two["id"].as_str().expect("an ID")]);
    assert_eq!(list().iter().filter(|token| token["name"] == "c").count(), 1);
    assert!(link.is_symlink() && fs::metadata(&target).expect("there").permissions().mode() & 0o777 == 0o640);

    let valid = fs::read_to_string(&target).expect("text");
    let broken = format!("{valid}  - {{name: half\n");
    for (text, words, message) in [
        (&valid, &["remove", "nobody"][..], "nobody has no token"),
        (&valid, &["add", "oidc:a", "--role", "read"][..], "names an account"),
        (&valid, &["add", "a", "--role", "admin"][..], "operate"),
        (&valid, &["add", "a", "--role", "read", "--only", "paris"][..], "one cluster"),
        (&broken, &["add", "a", "--role", "read"][..], "kept-elsewhere.yaml:"),
    ] {
        fs::write(&target, text).expect("writable");
        let (code, out, hints) = run(words);
        assert!(code == 2 && out.is_empty() && hints.contains(message), "{words:?}: {code} {hints}");
        assert_eq!(&fs::read_to_string(&target).expect("text"), text);
    }
}
