//! The service shuts down cleanly even if SIGTERM arrives at the very moment it reports being ready.

use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use super::site::{TestSite, small_cluster};

/// Enough to catch a signal handler that is installed too late, which would kill about one run in ten.
const ATTEMPTS: usize = 40;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_service_that_has_just_become_ready_can_be_stopped() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_config("mode: observe\nceph: {setup: none}\n");
    let ready = UnixDatagram::bind(site.path("ready")).expect("our own directory");
    ready.set_read_timeout(Some(Duration::from_secs(30))).expect("not zero");
    let socket = site.path("ready").display().to_string();
    site.env.push(("NOTIFY_SOCKET", socket));
    for attempt in 0..ATTEMPTS {
        let mut service = site.spawn_with_wrapper(&[]);
        let pid = service.id().expect("it runs") as i32;
        let mut message = [0; 4096];
        while !message.starts_with(b"READY=1") {
            let length = ready.recv(&mut message).expect("it becomes ready");
            message[length..].fill(0);
        }
        // Running the `kill` program would take too long.
        // SAFETY: the pid belongs to a child that has not been waited for yet.
        assert_eq!(unsafe { libc::kill(pid, libc::SIGTERM) }, 0);
        let ended = service.wait().await.expect("ours");
        assert!(ended.success(), "round {attempt}: {ended}\n{}", site.log_tail());
    }
}
