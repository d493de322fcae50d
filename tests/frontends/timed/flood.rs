//! A real service with hundreds of unauthenticated connections keeps answering, and its memory stays bounded.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use crate::frontends::test_service::TestService;

/// The allowed memory growth: 64 KiB of buffers for each of 256 connections, plus allocator overhead.
const MAX_GROWTH_MIB: u64 = 48;

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn a_connection_flood_uses_bounded_memory_and_the_service_recovers() {
    let service = TestService::start("");
    let at = service.url.trim_start_matches("http://").to_owned();
    let before = service.resident_mib();
    let began = Instant::now();
    let mut connections = Vec::new();
    let mut most = before;
    // Each connection sends part of a request and never finishes it. The server closes many of them at once.
    for n in 0..600 {
        let Ok(mut stream) = TcpStream::connect(&at) else { continue };
        let _ = stream.set_write_timeout(Some(Duration::from_millis(50)));
        let head = format!("POST /alerts/alertmanager HTTP/1.1\r\nhost: a\r\nx: {}\r\n", "y".repeat(30_000));
        let _ = stream.write_all(head.as_bytes());
        if n % 2 == 0 {
            let _ = stream.write_all(b"content-length: 60000000\r\n\r\n");
            let _ = stream.write_all(&[b'z'; 60_000]);
        }
        connections.push(stream);
        most = most.max(service.resident_mib());
    }
    assert!(most - before <= MAX_GROWTH_MIB, "{before} MiB became {most} MiB");
    // Connections are limited per client address, so this address is served again once the flood's connections time
    // out.
    while !service.get_without_token("/livez").contains("200 OK") {
        assert!(began.elapsed() < Duration::from_secs(60), "the strangers are never let go");
        std::thread::yield_now();
    }
    for mut stream in connections {
        let _ = stream.set_read_timeout(Some(Duration::from_secs(30)));
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer);
        assert!(!String::from_utf8_lossy(&answer).contains("200 OK"), "a stranger was served");
    }
    assert_eq!(service.run_cli("read", &["cases"]).0, 0);
}
