//! The message of each reason, which says what stands in the way.

use std::fmt;

use super::Wait;
use super::message_parts::{
    describe_affected_customers, describe_customer_requests, describe_refusal_per_node,
    describe_risk_of_draining_own_node, describe_storage_contents, format_votes_with_is_or_are, summarize_reasons,
};
use crate::text::words::{
    format_count, format_guest_ids, format_list, format_osd_ids, format_osds_with_is_or_are, format_reason_as_suffix,
    it_or_them,
};
use crate::time::{format_in_days, format_timestamp};

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // The reasons below concern alarms.
            Self::AlarmNotListed { fault } => {
                write!(f, "Alertmanager does not list {fault}, so the delivered alert may be stale")
            }
            Self::FaultNotReported { fault } => write!(f, "the alert about {fault} is resolved"),
            Self::UnknownDomain { domain } => write!(
                f,
                "the alert comes from the domain {domain}, which is not known to belong to this cluster, so a drain \
                 needs approval"
            ),
            Self::Unconfirmed { episodes, needed, clears_at: Some(clears_at), .. } => write!(
                f,
                "the alert has ended ({episodes} of {needed} episodes seen); if it stays quiet and a sensor shows that \
                 the part is good, the case closes at {}",
                format_timestamp(*clears_at)
            ),
            Self::Unconfirmed { episodes, needed, steady_for, clears_at: None } => {
                write!(f, "{episodes} of {needed} episodes seen, not yet steady for {steady_for}")
            }
            Self::QuietButUnproved { why } => {
                write!(f, "the alert is resolved, but nothing confirms that the part is healthy: {why}")
            }
            Self::TooManyAlarms { nodes, max } => {
                write!(
                    f,
                    "{} have alerts at once (more than {max}): probably cooling, power or a faulty alert rule",
                    format_list(nodes)
                )
            }
            Self::CorrelatedAlarms { class, nodes } => {
                write!(f, "{class} on {} at once: probably cooling or power, so no node is drained", format_list(nodes))
            }
            Self::SecondFailure { what, .. } => write!(f, "a second failure while the node is out: {what}"),

            // The reasons below concern verdicts, privileges and approvals.
            Self::Verdict { reasons } => write!(f, "cannot be drained now: {}", summarize_reasons(reasons)),
            Self::NotInPlaceNow { reasons } => {
                write!(f, "no disk may be taken out now: {}", summarize_reasons(reasons))
            }
            Self::MissingPrivilege { privilege, path } => write!(f, "the API token lacks {privilege} on {path}"),
            Self::ChannelOnNode { channel, node } => {
                write!(f, "the channel {channel} depends on {node} and would go down with it")
            }
            Self::ObserveOnly => f.write_str("observe mode: nothing is changed"),
            Self::Paused { by } => write!(f, "paused by {by}"),
            Self::PolicyGone { policy } => write!(f, "the policy {policy} is no longer there"),
            Self::Approval { hash } => write!(f, "a person has to approve plan {}", hash.short_form()),
            Self::SecondPerson { hash, besides } => write!(
                f,
                "a second person, other than {}, has to approve plan {}",
                format_list(besides),
                hash.short_form()
            ),
            Self::OutsideApproval { guest } => write!(f, "moving guest {guest} is not part of what was approved"),

            // The reasons below concern budgets and calendars.
            Self::NodesOut { out, max } => write!(f, "already out: {} (at most {max} at once)", format_list(out)),
            Self::SharedBudgetSpent { budget, out, max } => write!(
                f,
                "budget {budget}: already out: {} (at most {max} at once)",
                format_list(out.iter().map(|(cluster, node)| format!("{node} of {cluster}")))
            ),
            Self::DomainOut { domain, out } => write!(f, "{out} of the same failure domain {domain} is out"),
            Self::OtherDrainFirst { first } => write!(f, "{first} starts first; drains start one at a time"),
            Self::Queued { before } => write!(f, "{} before it", format_count(*before, "case")),
            Self::DailyDrainLimit { count, max } => {
                write!(f, "{} in the last 24 hours (at most {max})", format_count(*count as usize, "drain"))
            }
            Self::NodeDrainLimit { node, count, max, within } => write!(
                f,
                "alerts took {node} out {count} times within {} (at most {max}), and it fails again",
                format_in_days(*within)
            ),
            Self::TimeBoxTooShort { needs, within } => {
                write!(f, "the drain and the failback take about {needs}, and the time limit is {within}")
            }
            Self::OutsideWindow { shut } => write!(f, "{shut}"),
            Self::ClocksDisagree => {
                f.write_str("pitlane's clock differs from the nodes', so it is unknown whether the calendar is open")
            }

            // The reasons below concern Ceph.
            Self::CephNoQuorum { have, monitors } => write!(f, "Ceph has {have} of {monitors} monitors in quorum"),
            Self::CephUnexpected { presence } => write!(f, "Ceph does not match the configuration: {presence}"),
            Self::CephHealth { code, summary } => write!(f, "Ceph reports {code}: {summary}"),
            Self::CephMixedVersions { versions } => {
                write!(f, "Ceph's OSDs run {}: an upgrade is under way", format_list(versions))
            }
            Self::PgsUnclean { states } => write!(f, "placement groups are not clean: {states}"),
            Self::MonQuorumAtRisk { left, monitors } => {
                write!(f, "without the node {left} of {monitors} monitors stay, which is no majority")
            }
            Self::NoStandbyMgr => f.write_str("Ceph has no standby manager on another node"),
            Self::MgrOnNode { mgr } => write!(f, "Ceph's active manager {mgr} is still on the node"),
            Self::NoStandbyMds { filesystems } => {
                write!(f, "no standby metadata server is on another node for {}", format_list(filesystems))
            }
            Self::HostUnknown { node } => write!(f, "no CRUSH host can be matched to {node}"),
            Self::HostSplit { node, hosts } => {
                write!(f, "the OSDs of {node} are in several CRUSH hosts ({})", format_list(hosts))
            }
            Self::OsdsDown { osds } => write!(f, "{} down or out", format_osds_with_is_or_are(osds)),
            Self::OsdsDead { osds } => write!(
                f,
                "{} dead and out, and Ceph has healed without {}",
                format_osds_with_is_or_are(osds),
                it_or_them(osds)
            ),
            Self::NotOkToStop { host, bad_pgs } => {
                write!(f, "stopping all OSDs of {host} together would stop {bad_pgs} placement groups")
            }
            Self::NoPgsCounted { host } => {
                write!(f, "Ceph's ok-to-stop passed for {host} but counted no placement group")
            }
            Self::TooFewCopies { pool, have, need } => {
                write!(f, "pool {pool} would have {have} copies while it needs {need}")
            }
            Self::NoSpareCopy { pool, have } => write!(f, "pool {pool} would have {have} copies and none to spare"),
            Self::ForeignFlag { flag } => write!(f, "Ceph's flag {flag} is set, not by pitlane"),
            Self::ForeignNoout { host } => {
                write!(f, "noout is already set on {host}, not by pitlane; it stays set afterwards")
            }
            Self::NooutForgotten { host, node } => {
                write!(f, "noout is set on {host} although {node} runs, and no case of pitlane holds it")
            }
            Self::NooutPending { host } => write!(f, "noout on {host} is not yet set"),
            Self::NooutStillSet { host } => write!(f, "noout on {host} is not yet cleared"),
            Self::OsdsPinned { flag, place } => write!(
                f,
                "{flag} is set on {place}: its OSDs could not {}",
                if flag == "noup" { "come up again" } else { "be marked down, and their data would hang" }
            ),
            Self::DiskUnknown { node, disk } => {
                write!(f, "no disk of {node} is known as {disk}, so its OSDs are unknown; a person has to decide")
            }
            Self::NoOsdOn { node, disk } => write!(
                f,
                "disk {disk} of {node} carries no OSD (a boot mirror, or local storage); a person has to decide"
            ),
            Self::DiskElsewhere { osd, host } => write!(f, "OSD {osd} is on {host}, another host"),
            Self::DisksNeeded { osds, bad_pgs } => {
                write!(f, "taking out {} would stop {bad_pgs} placement groups", format_osd_ids(osds))
            }
            Self::OsdMissing { osds } => {
                write!(f, "{} not up and in, and no new OSD has replaced it", format_osds_with_is_or_are(osds))
            }
            Self::ServedInPlace { node } => {
                write!(f, "only disks are being replaced; {node} still runs its guests and must not be switched off")
            }

            // The reasons below concern planned work and customers.
            Self::Scheduled { begins } => write!(f, "the maintenance is planned for {}", format_timestamp(*begins)),
            Self::DateMissed { begins, .. } => {
                write!(f, "the maintenance could not begin at {}, and has no new date", format_timestamp(*begins))
            }
            Self::WorkNotAnnounced { customers, unowned, .. } => write!(
                f,
                "the maintenance is not announced, and affects {}",
                describe_affected_customers(*customers, unowned)
            ),
            Self::CustomersObject { objections, calls, .. } => {
                f.write_str(&describe_customer_requests(*objections, *calls))
            }
            Self::CustomersSilent { customers, due, .. } => write!(
                f,
                "{}no answer from {}",
                if *due { "the maintenance cannot begin: " } else { "" },
                format_count(*customers, "customer")
            ),
            Self::HarmNotAnnounced { guests } => {
                write!(f, "the new plan interrupts {}, which was not announced", format_guest_ids(guests))
            }
            Self::OwnerUnknown { guests } => {
                write!(f, "no owner is known for {}, which the maintenance interrupts", format_guest_ids(guests))
            }

            // The reasons below concern guests that cannot leave their node, or cannot run on their target.
            Self::NoTarget { guest, blockers, .. } => {
                write!(f, "no node can take guest {guest} ({})", describe_refusal_per_node(blockers))
            }
            Self::TargetInDoubt { guest, node, why, .. } => write!(f, "guest {guest} may go to {node}, which {why}"),
            Self::StorageNotBack { node, storage } => {
                write!(f, "storage {storage} is not active on {node}, and guests need it to return")
            }
            Self::Unmovable { guest, why, .. } => write!(f, "guest {guest} cannot move: {why}"),
            Self::GuestLocked { guest, lock, .. } => write!(f, "guest {guest} is locked ({lock})"),
            Self::LockLeftBehind { guest, lock, since, .. } => write!(
                f,
                "guest {guest} is locked ({lock}), and no task runs that would unlock it{}",
                since.map_or_else(String::new, |since| format!(" (the last one ended {})", format_timestamp(since)))
            ),
            Self::GuestFrozen { guest, node } => {
                write!(f, "guest {guest} is paused on {node}: its migration failed in the final step")
            }
            Self::GuestDown { guest, node, why, .. } => {
                write!(f, "guest {guest} ran before and is off on {node}: {why}")
            }
            Self::BackupRunning { node } => write!(f, "a backup runs on {node}"),
            Self::ForeignMove { guest } => write!(f, "somebody else is moving guest {guest}"),
            Self::ForeignMoves { guests } => {
                write!(f, "somebody else moves {} on other nodes", format_guest_ids(guests))
            }
            Self::MovedHere { guest, node } => write!(f, "guest {guest} is on its way to {node}"),
            Self::ContainerRestarts { guest } => write!(f, "container {guest} has to restart to move"),
            Self::ShutsDown { guest } => {
                write!(f, "guest {guest} cannot move and will be shut down during the maintenance")
            }
            Self::HookscriptNeeded { script, guests } => write!(
                f,
                "the hook script {script} must be on every node: where it is missing, {} cannot start",
                format_guest_ids(guests)
            ),
            Self::HaTargetCpuDiffers { guest, node, why } => write!(
                f,
                "guest {guest} has cpu: host, and HA may move it to {node}, which has a different CPU ({why})"
            ),
            Self::TargetCpuDiffers { guests } => write!(
                f,
                "{} with cpu: host will run on another CPU model, which has all features of this one",
                format_guest_ids(guests)
            ),
            Self::HomeIsOlder { node, guests } => write!(
                f,
                "{} will run on a newer Proxmox, and cannot come back to {node} while running",
                format_guest_ids(guests)
            ),
            Self::FailbackCpuMismatch { guests } => write!(
                f,
                "{} with cpu: host may not be able to migrate back live: a CPU elsewhere has more features than this \
                 one",
                format_guest_ids(guests)
            ),

            // The reasons below concern HA and the root helper.
            Self::HaDisarmed => f.write_str("HA is disarmed"),
            Self::HaDead { who } => write!(f, "{who} has not reported for more than 30 s"),
            Self::HaNoCandidate { guest, why, .. } => write!(f, "HA has no place for guest {guest}: {why}"),
            Self::HaOverfills { guest, node, why, .. } => write!(
                f,
                "HA counts guests, not memory: it will put guest {guest} on {node}, which has no room ({why})"
            ),
            Self::HaGuestInError { guest, state } => write!(f, "HA shows guest {guest} in state {state}"),
            Self::HaFailbackOff { guests } => write!(
                f,
                "HA leaves {} where maintenance puts {}: failback is off",
                format_guest_ids(guests),
                it_or_them(guests)
            ),
            Self::HaLocalDisks { guests } => write!(
                f,
                "HA cannot start {} elsewhere if the node dies: only this node has {} disks",
                format_guest_ids(guests),
                if guests.len() == 1 { "its" } else { "their" }
            ),
            Self::HaRuleBroken { rule, text } => write!(f, "HA does not apply rule {rule}: {text}"),
            Self::HiddenGuests { guests } => {
                write!(f, "HA manages {}, which the API token cannot list: there may be more", format_guest_ids(guests))
            }
            Self::ForeignMaintenance { node } => {
                write!(f, "{node} is in HA maintenance already, not by pitlane; it stays set afterwards")
            }
            Self::AutoRebalance => f.write_str("HA rebalances guests automatically (ha-auto-rebalance)"),
            Self::MaintenancePending => f.write_str("HA maintenance is requested and not yet active"),
            Self::MaintenanceStillOn => f.write_str("HA maintenance is not yet off"),
            Self::HaStuck { guest, why } => {
                write!(
                    f,
                    "HA does not move guest {guest}{}",
                    format_reason_as_suffix(why.as_deref().unwrap_or_default())
                )
            }
            Self::HaFailbackCpuMismatch { guest, node, why } => write!(
                f,
                "without maintenance HA would bring guest {guest} to {node} at once, live; it has cpu: host, and {why}"
            ),
            Self::NoHelper { what } => write!(f, "the root helper is not installed, so pitlane cannot {what}"),
            Self::NoMaintenanceCall { node, obstacle, .. } => {
                write!(
                    f,
                    "the root helper is not installed, and the API cannot switch HA maintenance: {}",
                    obstacle.describe(node)
                )
            }
            Self::HelperLimit { out, max } => write!(
                f,
                "the root helper keeps at most {} in maintenance, and has {}",
                format_count(*max as usize, "node"),
                format_list(out)
            ),

            // The reasons below concern cluster members and quorum.
            Self::CannotSee { source, .. } if self.needs_detailed_read() => write!(f, "pitlane is reading {source}"),
            Self::CannotSee { source, why } => write!(f, "cannot read {source}: {why}"),
            Self::NoQuorum { member } => write!(f, "{member} has no quorum; what it shows may be old"),
            Self::QuorumAtRisk { votes_left, votes_total } => {
                write!(f, "without the node {votes_left} of {votes_total} votes stay, which is no majority")
            }
            Self::NoSpareQuorum { votes_left, votes_total } => write!(
                f,
                "with the node out, one more loss leaves {votes_left} of {votes_total} votes, which is no majority"
            ),
            Self::QdeviceDisconnected { votes } => write!(
                f,
                "the quorum device is configured and not connected; {} expected of it",
                format_votes_with_is_or_are(*votes)
            ),
            Self::TwoNodesOnly => {
                f.write_str("only one other node is online; there is no second source to confirm what it reports")
            }
            Self::NotAMember { node } => write!(f, "{node} is not a member of this cluster"),
            Self::NodeOffline { node } => write!(f, "{node} is offline"),
            Self::NodeNotBack => f.write_str("the node has to come back online"),
            Self::NoMemberAnyMore { node } => {
                write!(f, "{node} is no longer a cluster member: removed, or reinstalled under another name")
            }
            Self::OtherNodeHasFault { node, class } => write!(f, "{node} has a fault, too ({class})"),
            Self::OwnLocationUnset => {
                f.write_str("the configuration does not say where pitlane itself runs, so it may be on this node")
            }
            Self::PitlaneOnNode { node, command } => {
                f.write_str(&describe_risk_of_draining_own_node(node, command.is_some()))
            }

            // The reasons below concern the plan and its migrations.
            Self::NoSpareCapacity { lost, guests } => {
                write!(f, "afterwards a loss of {lost} would leave {} without a place", format_guest_ids(guests))
            }
            Self::NoPlan { why } => write!(f, "no plan satisfies all rules: {why}"),
            Self::NoCanary => f.write_str("there is no canary: no running guest outside of HA moves live"),
            Self::GuestsStillOnNode { guests } => write!(f, "still on the node: {}", format_guest_ids(guests)),
            Self::FirstMoves { guests } => {
                write!(f, "must finish before other guests move: {}", format_guest_ids(guests))
            }
            Self::MoveFails { guest, tries, error, next } => write!(
                f,
                "guest {guest} did not move in {}: {error}{}",
                if *tries == 1 { "one try".to_owned() } else { format!("{tries} tries") },
                next.map_or_else(String::new, |next| format!("; the next one is at {}", format_timestamp(next)))
            ),
            Self::EmptyNotConfirmed { since } => {
                write!(f, "seen empty at {}; waiting for a second poll to confirm it", format_timestamp(*since))
            }
            Self::GuestsStartedOnNode { guests } => write!(
                f,
                "{} began to run on the node after the hand-over; the machine must not be switched off",
                format_guest_ids(guests)
            ),
            Self::StrandedGuests { guests } => write!(f, "the node failed with {} on it", format_guest_ids(guests)),
            Self::StorageLost { node } => write!(f, "guests of {node} are down, because their storage is lost"),
            Self::RecoveryOpen { node } => write!(f, "guests are being brought back to {node}, so no drain is planned"),
            Self::OldCloudinitDrive { guest, node, volume } => write!(
                f,
                "guest {guest} left its cloud-init drive {volume} on {node} in a recovery, and cannot migrate there \
                 until it is freed"
            ),
            Self::GuestsNotHome { guests } => write!(f, "not yet moved back: {}", format_guest_ids(guests)),
            Self::GuestMoving { guest } => write!(f, "guest {guest} is changing nodes"),
            Self::GuestMissing { guest } => {
                write!(f, "guest {guest} is not listed on any node; pitlane checks again before skipping it")
            }

            // The reasons below concern backups and replication.
            Self::BackupsUnseen { why, .. } => write!(f, "backups cannot be checked: {why}"),
            Self::NoGoodBackup { guests, lack } => write!(f, "{} {lack}", format_guest_ids(guests)),
            Self::ReplicationUnseen { why } => write!(f, "replication cannot be checked: {why}"),
            Self::ReplicationUnhealthy { guests, ill } => {
                write!(f, "replication of {} {ill}", format_guest_ids(guests))
            }

            // The reasons below concern rounds.
            Self::RoundApproval { hash, news, second, .. } => write!(
                f,
                "plan {} of the rolling update needs {}{}",
                hash.short_form(),
                if *second { "a second person's approval" } else { "an approval" },
                format_reason_as_suffix(news)
            ),
            Self::RoundHalted { why, .. } => write!(f, "the rolling update is halted: {why}"),
            Self::RoundWaiting { reason, .. } => write!(f, "{reason}"),
            Self::FirstSoak { until } => {
                write!(f, "the first nodes are monitored with their guests until {}", format_timestamp(*until))
            }
            Self::OtherCaseFirst { case, node } => write!(f, "case {case} of {node} goes first"),
            Self::PlannedWorkFirst { case, node, begins, .. } => {
                write!(f, "{node} is updated after its case {case}, planned for {}", format_timestamp(*begins))
            }
            Self::ServicesRestart { node } => write!(f, "Proxmox restarts services, by a task on {node}"),
            Self::NodeUnfit { node, why, .. } => write!(f, "the work cannot begin on {node}: {why}"),
            Self::HelperWorking { node, doing } => write!(f, "{node} {doing}"),
            Self::WorkHangs { node, at } => write!(f, "the work on {node} takes too long: {at}"),
            Self::UpdateInPlaceBlocked { reasons } => write!(f, "cannot install now: {}", summarize_reasons(reasons)),
            Self::UpdateInPlaceFailed { node, why, .. } => write!(f, "the update of {node} in place failed: {why}"),
            Self::WorkFailed { node, why, .. } => write!(f, "the work on {node} failed: {why}"),
            Self::NotBackAfterReboot { node, since, kernel, seen, .. } => {
                write!(f, "{node} is away since {}; it should run kernel {kernel}; {seen}", format_timestamp(*since))
            }
            Self::RebootIgnored { node, since, .. } => {
                write!(f, "{node} has not rebooted, although that was asked for at {}", format_timestamp(*since))
            }
            Self::BridgesMissing { node, bridges, .. } => {
                write!(f, "{node} is back without a working {}", format_list(bridges))
            }
            Self::HaFailbackToOlder { guest, node } => write!(
                f,
                "without maintenance HA would move guest {guest} live from newer packages to the older ones of {node}"
            ),

            // The reasons below concern storage that the members serve.
            Self::NodeServesStorage { node, storage, disks, cd_images } => write!(
                f,
                "{node} serves storage {storage}, which holds {}",
                describe_storage_contents(disks, cd_images)
            ),
            Self::GuestServesStorage { guest, storage, disks, cd_images } => write!(
                f,
                "guest {guest} cannot move without stopping, and it serves storage {storage}, which holds {}",
                describe_storage_contents(disks, cd_images)
            ),
            Self::StorageGoesOffline { storage, guest } => write!(
                f,
                "storage {storage} goes offline with {}; no running guest has a disk on it, but backups and starts \
                 that need it fail",
                guest.map_or("the node".to_owned(), |guest| format!("guest {guest}"))
            ),
            Self::StorageCopiesUnknown { storage, kind } => write!(
                f,
                "storage {storage} ({kind}) may keep its data on the nodes, and pitlane cannot check whether the \
                 other copies are complete"
            ),
            Self::StorageServersHidden => {
                f.write_str("the token may not see every storage, so it is unknown whether the node serves one")
            }
            Self::StorageServerMissing { storage, server } => write!(
                f,
                "the configuration says that {server} serves storage {storage}, and the cluster has no {server}"
            ),

            // The reasons below concern the repair and the health checks after it.
            Self::Technician => f.write_str("the technician has the node"),
            Self::DisksWithTechnician { osds } => {
                write!(f, "the technician has {}; the node stays in service", format_osd_ids(osds))
            }
            Self::HandsOffPending => f.write_str("aborted; the technician has to stop working on the server first"),
            Self::ProblemReported { problem, text, .. } => {
                write!(f, "the technician reports {problem}{}", format_reason_as_suffix(text))
            }
            Self::WorkStopped { by } => write!(f, "{by} has stopped the work"),
            Self::WorkOrderPending => f.write_str("the work order is not yet written"),
            Self::WorkOrderCancelled { ticket } => write!(
                f,
                "work order {ticket} was cancelled in the ticket system; nobody has confirmed that work on the \
                 server has stopped"
            ),
            Self::Unproved { why, .. } => write!(f, "health checks not passed yet: {why}"),
            Self::Soaking { until } => {
                write!(f, "all health checks pass; monitored until {}", format_timestamp(*until))
            }
            Self::LocateStillOn { node } => write!(f, "the locate LED of {node} is not yet off"),
            Self::SilenceStillSet { node, until } => write!(
                f,
                "the silence for {node} in Alertmanager has not ended yet; it expires at {}",
                format_timestamp(*until)
            ),
            Self::StepFails { effect, error } => write!(f, "{effect} failed: {error}"),
        }
    }
}
