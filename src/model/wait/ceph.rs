//! Ceph: monitors, managers, flags, OSDs, copies; and disks that are served while their node works on.

macro_rules! ceph {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    CephNoQuorum { have: usize, monitors: usize }
        says("Ceph has {have} of {monitors} monitors in quorum")
        help("bring the missing monitors back first");
    CephUnexpected { presence: String }
        says("Ceph is not as declared: {presence}")
        help("write ceph: {{setup: none}}, external or hyperconverged, as it is");
    CephHealth { code: String, summary: String }
        about("{code}")
        says("Ceph reports {code}: {summary}")
        help("{}", ceph_codes::health_code_advice(code));
    CephMixedVersions { versions: BTreeSet<String> }
        says("Ceph's OSDs run {}: an upgrade is under way", words::format_list(versions))
        help("finish the upgrade first: ceph versions");
    PgsUnclean { states: String }
        says("placement groups are not clean: {states}")
        help("wait until Ceph is clean");
    MonsAfter { left: usize, monitors: usize }
        says("without the node {left} of {monitors} monitors stay, which is no majority")
        help("bring the missing monitors back first");
    NoStandbyMgr
        says("Ceph has no standby manager on another node")
        help("add a manager on another node");
    MgrOnNode { mgr: String }
        says("Ceph's active manager {mgr} is still on the node");
    NoStandbyMds { filesystems: BTreeSet<String> }
        about("{filesystems:?}")
        says("no metadata server stands by on another node for {}", words::format_list(filesystems))
        help("add a metadata server on another node (pveceph mds create)");

    HostUnknown { node: NodeName }
        says("no CRUSH host can be matched to {node}")
        help("check ceph osd tree and the OSDs' hostname");
    HostSplit { node: NodeName, hosts: Vec<HostName> }
        says("the OSDs of {node} stand in several CRUSH hosts ({})", words::format_list(hosts))
        help("put them into one host bucket: ceph osd crush move osd.ID host={node}; device classes tell disks apart");
    OsdsDown { osds: Vec<OsdId> }
        about("{osds:?}")
        says("{} down or out", words::format_osds_with_verb(osds))
        help("bring them back first");
    /// Down and out, and every placement group is clean without them.
    OsdsDead { osds: Vec<OsdId> }
        about("{osds:?}")
        says("{} dead and out, and Ceph has healed without {}", words::format_osds_with_verb(osds), words::it_or_them(osds))
        help("nothing for this drain; replace the disks, or take the OSDs out of the cluster");
    NotOkToStop { host: HostName, bad_pgs: u64 }
        says("stopping all OSDs of {host} together would stop {bad_pgs} placement groups")
        help("wait for recovery, or give the pool more copies");
    EmptyAnswer { host: HostName }
        says("Ceph says yes for {host} but counted no placement group")
        help("look at ceph osd tree: are the host's OSDs up?");
    TooFewCopies { pool: String, have: u32, need: u32 }
        about("{pool}")
        says("pool {pool} would have {have} copies while it needs {need}")
        help("wait for recovery, or give the pool more copies");
    NoSpareCopy { pool: String, have: u32 }
        about("{pool}")
        says("pool {pool} would have {have} copies and none to spare")
        help("know the risk: one more failure stops or loses data");

    ForeignFlag { flag: String }
        about("{flag}")
        says("Ceph's flag {flag} is set, not by us")
        help("ask who set it; ceph osd unset {flag}");
    ForeignNoout { host: HostName }
        says("noout is already set on {host}, not by us; it stays when we are done")
        help("ask who set it; ceph osd unset-group noout {host}");
    /// On a node that runs, and no case holds it.
    NooutForgotten { host: HostName, node: NodeName }
        about("{host}")
        says("noout is set on {host} although {node} runs, and no case of pitlane holds it")
        help("if nobody works on it: ceph osd unset-group noout {host}");
    NooutPending { host: HostName }
        says("noout on {host} is not yet set");
    NooutStillSet { host: HostName }
        says("noout on {host} is not yet cleared");
    /// On the node's own OSDs: they would not be marked down, or not come up again.
    OsdsPinned { flag: String, place: HostName }
        about("{flag}@{place}")
        says(
            "{flag} is set on {place}: its OSDs could not {}",
            if flag == "noup" { "come up again" } else { "be marked down, and their data would hang" }
        )
        help("ask who set it; ceph osd unset-group {flag} {}", place.as_str().trim_start_matches("class "));

    DiskUnknown { node: NodeName, disk: String }
        about("{disk}")
        says("no disk of {node} is known as {disk}, so nobody can tell which OSDs it carries; a person has to decide")
        help("serve it by hand and pitlane abort CASE --reason WHY, or pitlane drain {node} to empty the node first");
    NoOsdOn { node: NodeName, disk: String }
        about("{disk}")
        says("disk {disk} of {node} carries no OSD (a boot mirror, or local storage); a person has to decide")
        help("serve it by hand and pitlane abort CASE --reason WHY, or pitlane drain {node} to empty the node first");
    DiskElsewhere { osd: OsdId, host: HostName }
        says("OSD {osd} is on {host}, another host")
        help("correct the alert's node label, or the OSD's host in CRUSH");
    DisksNeeded { osds: Vec<OsdId>, bad_pgs: u64 }
        about("{osds:?}")
        says("taking out {} would stop {bad_pgs} placement groups", words::format_osd_ids(osds))
        help("wait for recovery, or give the pool more copies");
    OsdMissing { osds: Vec<OsdId> }
        about("{osds:?}")
        says("{} not up and in, and no new one has come in its place", words::format_osds_with_verb(osds))
        help("bring it up, or make a new OSD on the new disk; ceph osd tree");
    ServedInPlace { node: NodeName }
        says("only disks are being served; {node} works on with its guests aboard and must not be switched off")
        help("to switch it off, pitlane drain {node} first");

    } };
}
