//! Tests the notifications that the service sends to systemd.

use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use crate::frontends::interactive_command;
use crate::frontends::test_service::{TestService, create_config_dir};

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn the_service_manager_is_told_when_it_is_ready_alive_reading_and_stopping() {
    let dir = create_config_dir("");
    let socket = UnixDatagram::bind(dir.path().join("notify")).expect("a socket");
    socket.set_read_timeout(Some(Duration::from_secs(40))).expect("a socket");
    let mut program = interactive_command();
    program.env("NOTIFY_SOCKET", dir.path().join("notify")).env("WATCHDOG_USEC", "180000000");
    let mut service = TestService::start_with_command(dir, program);
    let mut heard = String::new();
    let mut hear = |wanted: &str| {
        let mut buffer = [0; 4096];
        while !heard.contains(wanted) {
            let n = socket.recv(&mut buffer).unwrap_or_else(|e| panic!("{wanted}: {e}; heard\n{heard}"));
            heard.push_str(&String::from_utf8_lossy(&buffer[..n]));
            heard.push('\n');
        }
        std::mem::take(&mut heard)
    };
    hear("READY=1");
    hear("WATCHDOG=1");
    assert!(hear("STATUS=").contains("the cluster cannot be read"), "it says that it is blind");
    // The idle loop sends the second watchdog message without any request.
    hear("WATCHDOG=1");
    service.send_signal("HUP");
    assert!(hear("RELOADING=1").contains("MONOTONIC_USEC="), "systemd wants the moment");
    hear("READY=1");
    assert_eq!(service.terminate(), 0);
    hear("STOPPING=1");
}
