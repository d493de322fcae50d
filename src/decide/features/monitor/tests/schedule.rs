use pitlane_model::monitor::reading::MonitorSource::{
    BmcDetails, BmcEventLog, BmcSummary, CephDevices, DiskList, Smart, ZfsPools,
};

use super::*;

#[test]
fn each_source_is_read_at_its_interval() {
    let mut server = TestServer::watched();
    server.reads.clear();
    server.run_for(HOUR);
    let counts = [DiskList, ZfsPools, CephDevices, BmcSummary, BmcEventLog, Smart, BmcDetails]
        .map(|source| server.read_times(source).len());
    assert_eq!(counts, [60, 60, 60, 60, 60, 4, 1]);
}

#[test]
fn a_source_that_hangs_delays_no_other_and_is_not_asked_again() {
    for hanging in MonitorSource::ALL {
        let mut server = TestServer::watched();
        server.hanging.insert(hanging);
        server.reads.clear();
        server.report_work_done();
        server.run_for(600);
        assert_eq!(server.unanswered.len(), 1, "{hanging:?}");
        for other in
            [DiskList, ZfsPools, CephDevices, BmcSummary, BmcEventLog].into_iter().filter(|one| *one != hanging)
        {
            let times = server.read_times(other);
            assert!(times.len() >= 10 && times.windows(2).all(|two| two[1] - two[0] <= 60), "{hanging:?}: {other:?}");
        }
    }
}

#[test]
fn all_readings_are_renewed_when_the_work_is_done() {
    let mut server = TestServer::watched();
    server.hand_over(Handover::Halfway);
    server.run_for(100);
    let done_at = server.time().now;
    server.report_work_done();
    server.run_for(1);
    for source in MonitorSource::ALL {
        assert!(server.status_of(source).read_at > Some(done_at), "{source:?}");
    }
}

#[test]
fn a_refused_login_is_repeated_seldom_until_a_reload() {
    let mut server = TestServer::watched();
    server.failing.insert(BmcSummary, PortError::Refused("wrong password".into()));
    server.run_for(120);
    server.reads.clear();
    server.run_for(HOUR);
    assert_eq!(server.read_times(BmcSummary).len(), 12);
    server.monitor.retry_failed_reads(server.time());
    server.run_due_reads();
    assert_eq!(server.read_times(BmcSummary).len(), 13);
}

#[test]
fn a_hundred_nodes_are_spread_over_the_interval_and_hanging_reads_stop_none() {
    let mut server = TestServer::unread();
    let member = server.members.nodes[NODE].clone();
    server.members.nodes = (0..100).map(|index| (format!("pve{index}").as_str().into(), member.clone())).collect();
    server.rules = MonitorRules {
        bmc: true,
        bmc_endpoints: server
            .members
            .nodes
            .keys()
            .map(|node| (node.clone(), BmcEndpoint::Redfish("https://192.0.2.21".into())))
            .collect(),
        ..Default::default()
    };
    server.hanging.insert(BmcDetails);
    server.run_for(1);
    assert_eq!(server.unanswered.len(), 16, "the first reads do not all start at once");
    server.run_for(60);
    server.reads.clear();
    server.run_for(60);
    let times = server.read_times(BmcSummary);
    assert_eq!((server.unanswered.len(), times.len()), (100, 100));
    assert!(times.chunk_by(|one, other| one == other).all(|same_second| same_second.len() <= 8));
}

#[test]
fn a_source_that_has_not_been_read_is_shown_as_pending() {
    let status = TestServer::unread().status_of(BmcSummary);
    assert!(status.read_at.is_none() && matches!(status.failure, Some(PortError::NotYet(_))));
}
