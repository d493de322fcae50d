//! Tests what a command reports when the service goes away between receiving a request and deciding it.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

use super::run_pitlane;

/// Runs the command against a mock service that reads one request, sends `receipt` if given, and exits. It
/// answers no read.
fn run_against_dying_service(receipt: Option<&'static str>, words: &[&str]) -> (i32, String) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("bound");
    let url = format!("http://{address}");
    let service = std::thread::spawn(move || {
        let (mut stream, head) = loop {
            let mut stream = BufReader::new(listener.accept().expect("the command connects").0);
            let head: Vec<String> =
                (&mut stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            if head[0].starts_with("POST") {
                break (stream, head);
            }
        };
        drop(listener);
        let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        stream.read_exact(&mut vec![0; length.expect("a body")]).expect("the body");
        if let Some(body) = receipt {
            let head = format!("HTTP/1.1 202 Accepted\r\nconnection: close\r\ncontent-length: {}", body.len());
            write!(stream.get_mut(), "{head}\r\n\r\n{body}").expect("writable");
        }
    });
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("token"), "operate\n").expect("writable");
    let (code, _, err) = run_pitlane(dir.path(), &[&["--url", &url, "--token-file", "token"], words].concat());
    // Ends the mock with a panic if the command has sent no request.
    if !service.is_finished() {
        drop(TcpStream::connect(address));
    }
    service.join().expect("the service read its request");
    (code, err)
}

#[test]
fn a_request_with_a_receipt_is_said_to_be_stored() {
    let receipt = Some(r#"{"request": "1"}"#);
    let (code, err) = run_against_dying_service(receipt, &["resume"]);
    assert!(code == 5 && err.contains("the request is stored") && err.contains("within 10m"), "{code} {err}");
    let (code, err) = run_against_dying_service(receipt, &["pause"]);
    assert!(code == 5 && err.contains("the request is stored"), "{code} {err}");
    assert!(err.contains("It counts as soon as"), "{err}");
}

#[test]
fn a_request_without_a_receipt_may_have_been_stored() {
    let (code, err) = run_against_dying_service(None, &["resume"]);
    assert!(code == 4 && err.contains("may have been stored") && err.contains("within 10m"), "{code} {err}");
}
