//! `--yes` answers a question that is not shown, so the command prints the warnings that the question would have had.

use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite, small_cluster};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_drain_with_yes_prints_each_warning_once() {
    for options in [&[][..], &["--wait"]] {
        let mut site = TestSite::new(small_cluster(1), 10.0).await;
        site.write_file("policies/manual.yaml", MANUAL_POLICY);
        site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
        site.start_service().await;

        let drain = site.run_cli("alice", &[&["drain", "pve3", "--yes"], options].concat()).await;
        let printed = format!("{}{}", drain.out, drain.err);
        assert_eq!((drain.code, printed.matches("Downtime: container 302").count()), (0, 1), "{options:?}: {printed}");
    }
}
