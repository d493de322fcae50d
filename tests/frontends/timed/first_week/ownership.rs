//! The package gives the state directory to the service's user, and the first drain is run by root.

/// Needs root, to act as two users.
mod real {
    use std::fs;
    use std::os::unix::fs::MetadataExt as _;
    use std::process::Command;

    use super::super::homelab::{Equipment, Homelab};
    use crate::end_to_end::site::EVENT_TIMEOUT;

    /// `nobody` stands in for the user pitlane.
    const SERVICE_USER: u32 = 65534;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn the_service_starts_after_a_drain_by_root() {
        let lab = Homelab::new(Equipment::Plain).await;
        fs::create_dir(lab.site.path("state")).expect("our own directory");
        // The service's user may not be able to reach the build directory.
        fs::copy(env!("CARGO_BIN_EXE_pitlane"), lab.site.path("program")).expect("our own directory");
        let script = format!("chmod 700 state && chown -R {SERVICE_USER}:{SERVICE_USER} .");
        assert!(
            Command::new("sh").args(["-c", &script]).current_dir(lab.site.path("")).status().expect("sh").success()
        );

        let mut drain = lab.begin_slow_drain().await;
        drain.press_ctrl_c().await;
        drain.wait_for_end().await.assert_ends(130, &[]);
        for entry in fs::read_dir(lab.site.path("state")).expect("it exists") {
            let entry = entry.expect("an entry");
            assert_eq!(entry.metadata().expect("it exists").uid(), SERVICE_USER, "{entry:?}");
        }

        let as_user =
            format!("exec setpriv --reuid {SERVICE_USER} --regid {SERVICE_USER} --clear-groups ./program run");
        let _service = lab.site.spawn_with_wrapper(&["sh".to_owned(), "-c".to_owned(), as_user]);
        let is_ready = async || lab.site.api_get("/readyz").await;
        lab.site.wait_until("the service answers", EVENT_TIMEOUT, is_ready, Option::is_some).await;
        lab.speed_up_migrations();
        lab.wait_for_guests_on_node(0).await;
    }
}
