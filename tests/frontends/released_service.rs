//! The real service on released states, at the time at which they were written: it gives the release's answers, honours
//! its cookies and keeps its records. `tests/lab/released-service` has the checks.

mod real {
    use std::process::Command;

    use crate::frontends::released::run_checked;

    fn check_service_on(state: &str) {
        check_service_with_store(state, "sqlite");
        check_service_with_store(state, "postgres");
    }

    fn check_service_with_store(state: &str, store: &str) {
        let mut check = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/released-service"));
        run_checked(check.arg(assert_cmd::cargo::cargo_bin("pitlane")).args([state, store]));
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn the_monitor_and_a_scheduled_update_go_on() {
        check_service_on("monitor-and-schedule");
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn restore_tests_and_an_approved_recovery_go_on() {
        check_service_on("restore-tests-and-recovery");
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn sessions_and_a_conversation_go_on() {
        check_service_on("sessions-and-conversation");
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn a_drain_with_a_saved_description_goes_on() {
        // This state has no dump.
        check_service_with_store("drain-with-description", "sqlite");
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn a_recovery_from_a_chosen_backup_goes_on() {
        check_service_on("chosen-backup");
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn a_node_returns_after_an_upgrade_in_the_middle_of_its_drain_with_helper_5() {
        // This state has no dump.
        check_service_with_store("old-approval", "sqlite");
    }
}
