//! The remedy of each reason: plain instructions for a person, with the command where there is one.

use super::remedy_parts::{
    CaseArgument, NOTHING_TO_DO, calendar_remedy, failed_step_remedy, guest_lock_remedy, maintenance_call_remedy,
    pitlane_on_node_remedy, remedy_for_storage_in_use, unmovable_guest_remedy, unproved_check_remedy,
};
use super::{BackupProblem, Wait};
use crate::ceph_codes::health_code_advice;
use crate::ids::CaseId;
use crate::text::words::format_list;

impl Wait {
    /// What a person can do. Commands have the placeholder `CASE` where they need a case number.
    pub fn remedy(&self) -> String {
        self.format_remedy(CaseArgument::Placeholder)
    }

    /// What a person can do about `case`. Commands contain its number, so they can be copied as they are.
    pub fn remedy_for_case(&self, case: CaseId) -> String {
        self.format_remedy(CaseArgument::Number(case))
    }

    fn format_remedy(&self, case: CaseArgument) -> String {
        match self {
            // The reasons below concern alarms.
            Self::AlarmNotListed { fault } => format!(
                "see whether it still fires, and alertmanager.receiver; pitlane drain {} --when-clear does not need it",
                fault.node
            ),
            Self::FaultNotReported { fault } => format!(
                "wait until the fault returns or counts as a false alarm; pitlane drain {} --when-clear does not need it",
                fault.node
            ),
            Self::UnknownDomain { .. } => {
                "check that the alert is about this server; if the domain is yours, add it to mapping.domains"
                    .to_owned()
            }
            Self::QuietButUnproved { .. } => {
                format!("check the part; pitlane abort {case} --reason WHY if it is healthy")
            }
            Self::TooManyAlarms { .. } => "check cooling, power and the alert rule".to_owned(),
            Self::CorrelatedAlarms { .. } => {
                "check cooling, power and the alert rule; a person may still drain".to_owned()
            }
            Self::SecondFailure { .. } => format!(
                "look at the other node first; if it was switched off by mistake, switch it on again; pitlane abort \
                 {case} --reason WHY undoes all changes"
            ),

            // The reasons below concern verdicts, privileges and approvals.
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } | Self::UpdateInPlaceBlocked { reasons } => {
                reasons.first().map(|first| first.format_remedy(case)).unwrap_or_default()
            }
            Self::MissingPrivilege { privilege, path } => format!("give the token a role with {privilege} on {path}"),
            Self::ChannelOnNode { .. } => "add a page channel that does not run on this cluster".to_owned(),
            Self::ObserveOnly => "set mode: approve or mode: act when you trust it".to_owned(),
            Self::Paused { .. } => "pitlane resume".to_owned(),
            Self::PolicyGone { policy } => format!("put policies/{policy}.yaml back"),
            Self::Approval { hash } => format!("pitlane approve {case} --plan {}", hash.short_form()),
            Self::SecondPerson { hash, besides } => format!(
                "somebody other than {}: pitlane approve {case} --plan {}",
                format_list(besides),
                hash.short_form()
            ),
            Self::OutsideApproval { .. } => "look at the new plan and approve it".to_owned(),

            // The reasons below concern budgets and calendars.
            Self::NodesOut { .. } => {
                "wait until it is back, or raise the budget; list nodes that are meant to be off in \
                 budgets.spare_nodes"
                    .to_owned()
            }
            Self::SharedBudgetSpent { .. } | Self::DomainOut { .. } => {
                "wait until it is back, or raise the budget".to_owned()
            }
            Self::OtherDrainFirst { .. } => "nothing; it is decided at the next poll".to_owned(),
            Self::Queued { .. } => {
                "nothing; it is checked when it is next in the queue; pitlane check NODE checks it now".to_owned()
            }
            Self::DailyDrainLimit { .. } => "wait, or raise budgets.drains_per_day_max".to_owned(),
            Self::NodeDrainLimit { node, .. } => format!(
                "have the part replaced, or pitlane drain {node} --reason …: a person may take it out once more"
            ),
            Self::TimeBoxTooShort { .. } => "raise respond.time_box, or set on_overrun: tell in the policy".to_owned(),
            Self::OutsideWindow { shut } => calendar_remedy(shut),
            Self::ClocksDisagree => "fix the clock: chronyc tracking, here and on the nodes".to_owned(),

            // The reasons below concern Ceph.
            Self::CephNoQuorum { .. } | Self::MonQuorumAtRisk { .. } => {
                "bring the missing monitors back first".to_owned()
            }
            Self::CephUnexpected { .. } => {
                "write ceph: {setup: none}, external or hyperconverged, to match the cluster".to_owned()
            }
            Self::CephHealth { code, .. } => health_code_advice(code),
            Self::CephMixedVersions { .. } => "finish the upgrade first: ceph versions".to_owned(),
            Self::PgsUnclean { .. } => "wait until Ceph is clean".to_owned(),
            Self::NoStandbyMgr => "add a manager on another node".to_owned(),
            Self::NoStandbyMds { .. } => "add a metadata server on another node (pveceph mds create)".to_owned(),
            Self::HostUnknown { .. } => "check ceph osd tree and the OSDs' hostname".to_owned(),
            Self::HostSplit { node, .. } => format!(
                "put them into one host bucket: ceph osd crush move osd.ID host={node}; device classes tell disks \
                 apart"
            ),
            Self::OsdsDown { .. } => "bring them back first".to_owned(),
            Self::OsdsDead { .. } => {
                "nothing for this drain; replace the disks, or take the OSDs out of the cluster".to_owned()
            }
            Self::NotOkToStop { .. } | Self::TooFewCopies { .. } | Self::DisksNeeded { .. } => {
                "wait for recovery, or give the pool more copies".to_owned()
            }
            Self::NoPgsCounted { .. } => "look at ceph osd tree: are the host's OSDs up?".to_owned(),
            Self::NoSpareCopy { .. } => "accept the risk: one more failure stops or loses data".to_owned(),
            Self::ForeignFlag { flag } => format!("ask who set it; ceph osd unset {flag}"),
            Self::ForeignNoout { host } => format!("ask who set it; ceph osd unset-group noout {host}"),
            Self::NooutForgotten { host, .. } => format!("if nobody works on it: ceph osd unset-group noout {host}"),
            Self::OsdsPinned { flag, place } => {
                format!("ask who set it; ceph osd unset-group {flag} {}", place.bucket_or_device_class_name())
            }
            Self::DiskUnknown { node, .. } | Self::NoOsdOn { node, .. } => format!(
                "replace it manually and pitlane abort {case} --reason WHY, or pitlane drain {node} to empty the \
                 node first"
            ),
            Self::DiskElsewhere { .. } => "correct the alert's node label, or the OSD's host in CRUSH".to_owned(),
            Self::OsdMissing { .. } => "bring it up, or make a new OSD on the new disk; ceph osd tree".to_owned(),
            Self::ServedInPlace { node } => format!("to switch it off, pitlane drain {node} first"),

            // The reasons below concern planned work and customers.
            Self::DateMissed { node, .. } => {
                format!("pitlane drain {node} --at TIME, or pitlane abort {case} --reason WHY")
            }
            Self::WorkNotAnnounced { round: Some(round), .. } => format!(
                "pitlane round reschedule {round} --at TIME announces it for all remaining nodes; if it cannot wait: \
                 pitlane proceed {case} --emergency --reason WHY"
            ),
            Self::CustomersObject { round: Some(round), .. } => format!(
                "pitlane customers calls {round} lists them; record their answers, or move it: pitlane round \
                 reschedule {round} --at TIME"
            ),
            Self::WorkNotAnnounced { node, .. } => format!(
                "pitlane drain {node} --at TIME announces it; if it cannot wait: pitlane proceed {case} --emergency \
                 --reason WHY"
            ),
            Self::CustomersObject { node, .. } => format!(
                "pitlane customers calls {case} lists them; record their answers, or move it: pitlane drain {node} \
                 --at TIME"
            ),
            Self::CustomersSilent { needed: 0, .. } => format!(
                "pitlane customers calls {case} lists them; record their answers, or go on without: pitlane proceed \
                 {case} --reason WHY"
            ),
            Self::CustomersSilent { .. } => {
                format!("pitlane customers calls {case} lists them; record their answers")
            }
            Self::HarmNotAnnounced { .. } => {
                format!("pitlane proceed {case} --emergency --reason WHY, or pitlane abort {case} --reason WHY")
            }
            Self::OwnerUnknown { .. } => format!(
                "name the owner (docs/how-to/maintenance-windows.md); or, unless customers.unowned is wait: pitlane proceed {case} \
                 --reason WHY"
            ),

            // The reasons below concern guests that cannot leave their node, or cannot run on their target.
            Self::NoTarget { help, .. } => {
                help.as_deref().unwrap_or("free memory or vCPUs elsewhere, or shut the guest down").to_owned()
            }
            Self::TargetInDoubt { help, .. } => help.clone(),
            Self::StorageNotBack { node, .. } => format!("bring it back; pvesm status on {node} shows it"),
            Self::Unmovable { guest, help, .. } => unmovable_guest_remedy(*guest, help.as_deref(), case),
            Self::GuestLocked { guest, lock, kind, node } => guest_lock_remedy(*guest, lock, *kind, node.as_ref()),
            Self::LockLeftBehind { guest, kind, node, .. } => format!(
                "when nobody works on it: {} unlock {guest}, as root on {node}; then pitlane continues",
                kind.cli_command()
            ),
            Self::GuestFrozen { guest, node } => {
                format!("qm unlock {guest}, as root on {node}; pitlane then resumes it and continues")
            }
            Self::GuestDown { guest, kind, node, .. } => format!(
                "fix the cause, then {} start {guest}, as root on {node}; or pitlane retry {case} {guest}",
                kind.cli_command()
            ),
            Self::BackupRunning { .. } | Self::ForeignMove { .. } => "wait until it is done".to_owned(),
            Self::ForeignMoves { .. } => {
                "wait until they are done; if no task runs, a lock was left behind: qm unlock ID as root".to_owned()
            }
            Self::MovedHere { .. } => {
                "wait until it has arrived, and ask whoever moves it to leave this node alone".to_owned()
            }
            Self::ContainerRestarts { .. } => {
                "accept this when you approve the drain, or set containers: restart in the policy".to_owned()
            }
            Self::ShutsDown { .. } => {
                "accept this when you approve the drain, or set immovable: block in the policy".to_owned()
            }
            Self::HookscriptNeeded { .. } => {
                "see that each node has it, or put it on shared storage; hookscripts_everywhere: true in the policy \
                 says that they have it"
                    .to_owned()
            }
            Self::HaTargetCpuDiffers { guest, node, .. } => {
                format!("give guest {guest} a named CPU model that both have, or an HA rule without {node}")
            }
            Self::TargetCpuDiffers { .. } => {
                "accept the risk, or give them a named CPU model (qm set ID --cpu)".to_owned()
            }
            Self::HomeIsOlder { node, .. } => {
                format!("upgrade {node} during the work, or accept that they stay where they are")
            }
            Self::FailbackCpuMismatch { .. } => {
                "accept that they stay there until they are shut down, or give them a named CPU model".to_owned()
            }

            // The reasons below concern HA and the root helper.
            Self::HaDisarmed => "ha-manager crm-command arm-ha, or POST /cluster/ha/status/arm-ha".to_owned(),
            Self::HaDead { .. } => "systemctl status pve-ha-crm pve-ha-lrm on that node".to_owned(),
            Self::HaNoCandidate { help, .. } => {
                help.as_deref().unwrap_or("change the HA rule, or make room on an allowed node").to_owned()
            }
            Self::HaOverfills { guest, node, help, .. } => format!(
                "make room on {node}, or give guest {guest} an HA rule with a node that has room, or set the \
                 datacenter's crs: ha=static{}",
                help.as_ref().map_or_else(String::new, |help| format!("; or {help}"))
            ),
            Self::HaGuestInError { guest, .. } => {
                format!("ha-manager set {guest} --state disabled, fix it, then --state started")
            }
            Self::HaFailbackOff { .. } => {
                "nothing, if that is meant; else ha-manager set vm:ID --failback 1, or migrate them back afterwards"
                    .to_owned()
            }
            Self::HaLocalDisks { .. } => {
                "move the disks to shared storage, or replicate them and accept that HA starts the last replica"
                    .to_owned()
            }
            Self::HaRuleBroken { .. } => "change the HA rule, or make room on an allowed node".to_owned(),
            Self::HiddenGuests { .. } => {
                "give the token a role with VM.Audit on /vms, also on deeper paths; or take what is gone out of HA"
                    .to_owned()
            }
            Self::ForeignMaintenance { node } => {
                format!("ask who requested it; ha-manager crm-command node-maintenance disable {node}")
            }
            Self::AutoRebalance => {
                "expect guests to move meanwhile; the datacenter's option crs has ha-auto-rebalance".to_owned()
            }
            Self::HaStuck { guest, .. } => {
                format!("fix the cause, and HA continues automatically; the task log of guest {guest} says more")
            }
            Self::HaFailbackCpuMismatch { guest, node, .. } => format!(
                "ha-manager set vm:{guest} --state stopped, and when the case is closed ha-manager migrate \
                 vm:{guest} {node}, then --state started; or end the maintenance by hand: ha-manager crm-command \
                 node-maintenance disable {node}"
            ),
            Self::NoHelper { .. } => {
                "install and configure the helper (pitlane-hand) with `pitlane init root@NODE`".to_owned()
            }
            Self::NoMaintenanceCall { node, to, obstacle } => maintenance_call_remedy(node, *to, *obstacle),
            Self::HelperLimit { out, .. } => format!(
                "wait until it is back, or allow one more, as root on a node: echo {} >/etc/pve/priv/pitlane-nodes-max",
                out.len() + 1
            ),

            // The reasons below concern cluster members and quorum.
            Self::CannotSee { source, why } => {
                if why.is_first_read_pending() {
                    "wait; a slow controller takes minutes".to_owned()
                } else {
                    source.remedy(case)
                }
            }
            Self::NoQuorum { .. } | Self::QuorumAtRisk { .. } => {
                "bring the missing nodes or the quorum device back first".to_owned()
            }
            Self::NoSpareQuorum { .. } | Self::NoSpareCapacity { .. } => {
                "accept the risk, or add capacity or a node first".to_owned()
            }
            Self::QdeviceDisconnected { .. } => {
                "connect it again (pvecm status, systemctl status corosync-qdevice), or remove it: pvecm qdevice \
                 remove"
                    .to_owned()
            }
            Self::TwoNodesOnly => "bring another node online".to_owned(),
            Self::NotAMember { .. } => "write the name as /cluster/status spells it".to_owned(),
            Self::NodeOffline { node } => format!("a node that is down cannot be drained; see pitlane recovery {node}"),
            Self::NodeNotBack => "switch the node on".to_owned(),
            Self::NoMemberAnyMore { node } => format!(
                "join it to the cluster again as {node}; or pitlane retire {case} --reason WHY undoes pitlane's \
                 changes and closes the case"
            ),
            Self::OtherNodeHasFault { .. } => {
                "accept the risk: most clusters cannot absorb the loss of two nodes".to_owned()
            }
            Self::OwnLocationUnset => {
                "write self: {vmid: N}, {node: NAME} or {outside: true} into the configuration".to_owned()
            }
            Self::PitlaneOnNode { command, .. } => pitlane_on_node_remedy(command.as_deref()),

            // The reasons below concern the plan and its migrations.
            Self::NoPlan { .. } => {
                "report it, with the file of `pitlane explain`; move guests by hand meanwhile".to_owned()
            }
            Self::NoCanary => "accept this when you approve the drain, or set canary: false in the policy".to_owned(),
            Self::MoveFails { guest, .. } => format!("fix the cause; pitlane retry {case} {guest} tries at once"),
            Self::GuestsStartedOnNode { .. } => {
                "move them away or shut them down; pitlane moves only what was planned".to_owned()
            }
            Self::StrandedGuests { .. } => {
                "let HA recover its guests; pitlane recovery has the plan for the others".to_owned()
            }
            Self::StorageLost { node } => format!("follow the plan: pitlane recovery {node}"),
            Self::RecoveryOpen { node } => format!(
                "follow the plan: pitlane recovery {node}; to drain the node, end it first: pitlane recovery close \
                 {node}"
            ),
            Self::OldCloudinitDrive { node, volume, .. } => {
                format!("if that is not done yet, as root on {node}: pvesm free {volume}")
            }

            // The reasons below concern backups and replication.
            Self::BackupsUnseen { unanswered, .. } => BackupProblem::unlisted_backups_remedy(*unanswered).to_owned(),
            Self::NoGoodBackup { lack, .. } => lack.remedy().to_owned(),
            Self::ReplicationUnseen { .. } => "check pvesr status on the node".to_owned(),
            Self::ReplicationUnhealthy { .. } => {
                "see pvesr status on the node; pvesr schedule-now JOB runs it at once".to_owned()
            }

            // The reasons below concern rounds.
            Self::RoundApproval { round, hash, .. } => format!(
                "read it with pitlane round show {round}, then pitlane round approve {round} --plan {}",
                hash.short_form()
            ),
            Self::RoundWaiting { round, reason } => reason.remedy(round).unwrap_or_else(|| NOTHING_TO_DO.to_owned()),
            Self::RoundHalted { round, .. } => {
                format!("pitlane round resume {round}, or pitlane round stop {round} --reason WHY")
            }
            Self::NodeUnfit { round, node, .. } => {
                format!("fix that, and the rolling update continues; or pitlane round skip {round} {node}")
            }
            Self::WorkHangs { .. } => "check the node; pitlane never kills a job, and continues when it can".to_owned(),
            Self::UpdateInPlaceFailed { round, node, .. } => format!(
                "fix it on the running node, then pitlane round again {round} {node}; to move its guests away first, \
                 pitlane round pause {round} --reason WHY, pitlane round skip {round} {node} and pitlane drain {node}"
            ),
            Self::WorkFailed { round, node, .. } => format!(
                "fix it on the node, then pitlane round again {round} {node}; pitlane round skip {round} {node} \
                 moves its guests back without the fix"
            ),
            Self::NotBackAfterReboot { old_kernel, .. } => format!(
                "look at its console; to start the old kernel, choose {old_kernel} in the boot menu (in GRUB under \
                 Advanced options), then proxmox-boot-tool kernel pin {old_kernel}; if it stays down, pitlane heal \
                 {case} lets Ceph heal"
            ),
            Self::RebootIgnored { round, node, .. } => format!(
                "see what holds it up (systemctl list-jobs), then reboot it by hand, or pitlane round again {round} \
                 {node}"
            ),
            Self::BridgesMissing { round, node, .. } => format!(
                "a network card may have a new name: compare ip link with /etc/network/interfaces; if no guest \
                 needs it, pitlane round skip {round} {node}"
            ),
            Self::HaFailbackToOlder { node, .. } => format!(
                "apt-get dist-upgrade on {node}; or end the maintenance by hand: ha-manager crm-command \
                 node-maintenance disable {node}"
            ),

            // The reasons below concern storage that the members serve.
            Self::NodeServesStorage { disks, cd_images, .. } | Self::GuestServesStorage { disks, cd_images, .. } => {
                remedy_for_storage_in_use(disks, cd_images).to_owned()
            }
            Self::StorageGoesOffline { .. } => "do the work at a time when nothing needs that storage".to_owned(),
            Self::StorageCopiesUnknown { .. } => {
                "check it with its own tools before the node leaves; a rolling update does that with a check of your \
                 own (docs/how-to/own-check.md); if no node holds its data, list it in recovery.served_outside"
                    .to_owned()
            }
            Self::StorageServersHidden => "give the token Datastore.Audit on /storage".to_owned(),
            Self::StorageServerMissing { .. } => "correct recovery.served_by or recovery.served_by_node".to_owned(),

            // The reasons below concern the repair and the health checks after it.
            Self::Technician => format!("pitlane done {case} when the work is done"),
            Self::DisksWithTechnician { .. } => format!("pitlane done {case} when the disk is replaced"),
            Self::HandsOffPending => format!("pitlane done {case} --hands-off when nobody works on the server"),
            Self::ProblemReported { .. } => format!("pitlane answer {case} TEXT with --stop or --go-on"),
            Self::WorkStopped { .. } => format!("pitlane answer {case} TEXT --go-on when the work may go on"),
            Self::WorkOrderCancelled { .. } => format!(
                "ask who cancelled it; open it again there, or pitlane abort {case} --reason WHY, or pitlane done \
                 {case}"
            ),
            Self::Unproved { check, .. } => unproved_check_remedy(*check, case),
            Self::StepFails { effect, .. } => failed_step_remedy(effect, case),

            Self::Unconfirmed { .. }
            | Self::MgrOnNode { .. }
            | Self::NooutPending { .. }
            | Self::NooutStillSet { .. }
            | Self::Scheduled { .. }
            | Self::MaintenancePending
            | Self::MaintenanceStillOn
            | Self::GuestsStillOnNode { .. }
            | Self::FirstMoves { .. }
            | Self::EmptyNotConfirmed { .. }
            | Self::GuestsNotHome { .. }
            | Self::GuestMoving { .. }
            | Self::GuestMissing { .. }
            | Self::FirstSoak { .. }
            | Self::OtherCaseFirst { .. }
            | Self::PlannedWorkFirst { .. }
            | Self::ServicesRestart { .. }
            | Self::HelperWorking { .. }
            | Self::WorkOrderPending
            | Self::Soaking { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => NOTHING_TO_DO.to_owned(),
        }
    }
}
