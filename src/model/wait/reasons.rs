//! The list of all reasons, with their fields and stored names.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{BackupProblem, FailedNodes, GuestDownCause, ReadingSource, ReplicationProblem, RoundWaitReason};
use crate::calendar::CalendarClosure;
use crate::conversation::ProblemKind;
use crate::fault::FaultKey;
use crate::ids::{
    BudgetName, CaseId, ClusterName, GuestId, HostName, NodeName, OsdId, Person, PlanHash, PolicyName, TicketRef,
};
use crate::notice::ChannelName;
use crate::observed::GuestKind;
use crate::observed::maintenance_api::MaintenanceCallObstacle;
use crate::on_off::OnOff;
use crate::rules::ProofCheck;
use crate::seen::UnseenReason;
use crate::step_key::StepKey;
use crate::time::{Period, Time};

/// Why a case or a round does not continue, or why a check does not pass.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "wait")]
pub enum Wait {
    // The reasons below concern alarms.
    #[serde(rename = "alarm-not-listed")]
    AlarmNotListed { fault: FaultKey },
    /// The monitor or the plain webhook has ended the alert, and it did not recur often enough to count as flapping.
    #[serde(rename = "fault-not-reported")]
    FaultNotReported { fault: FaultKey },
    #[serde(rename = "unknown-domain")]
    UnknownDomain { domain: String },
    #[serde(rename = "unconfirmed")]
    Unconfirmed {
        episodes: u32,
        needed: u32,
        steady_for: Period,
        /// Set while none of the case's alerts fires: from when it can be closed as a false alarm.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        clears_at: Option<Time>,
    },
    #[serde(rename = "quiet-but-unproved")]
    QuietButUnproved { why: String },
    #[serde(rename = "many-alarm")]
    TooManyAlarms { nodes: BTreeSet<NodeName>, max: u32 },
    /// Alarms of one class fire on many nodes at once, which points to the room or a power feed.
    #[serde(rename = "correlated")]
    CorrelatedAlarms { class: String, nodes: BTreeSet<NodeName> },
    /// Something else fails while the node is out. The field `of` names the failed nodes, or is `None` if they cannot
    /// be identified.
    #[serde(rename = "second-failure")]
    SecondFailure { what: String, of: Option<FailedNodes> },

    // The reasons below concern verdicts, privileges and approvals.
    #[serde(rename = "verdict")]
    Verdict { reasons: Vec<Wait> },
    #[serde(rename = "not-in-place-now")]
    NotInPlaceNow { reasons: Vec<Wait> },
    #[serde(rename = "missing-privilege")]
    MissingPrivilege { privilege: String, path: String },
    #[serde(rename = "channel-on-node")]
    ChannelOnNode { channel: ChannelName, node: NodeName },
    #[serde(rename = "observe-only")]
    ObserveOnly,
    #[serde(rename = "paused")]
    Paused { by: String },
    #[serde(rename = "policy-gone")]
    PolicyGone { policy: PolicyName },
    #[serde(rename = "approval")]
    Approval { hash: PlanHash },
    /// The plan needs a second approval, from somebody who is not listed in `besides`.
    #[serde(rename = "second-person")]
    SecondPerson { hash: PlanHash, besides: BTreeSet<Person> },
    #[serde(rename = "outside-approval")]
    OutsideApproval { guest: GuestId },

    // The reasons below concern budgets and calendars.
    #[serde(rename = "nodes-out")]
    NodesOut { out: Vec<NodeName>, max: u32 },
    #[serde(rename = "shared-budget-spent")]
    SharedBudgetSpent { budget: BudgetName, out: Vec<(ClusterName, NodeName)>, max: u32 },
    #[serde(rename = "domain-out")]
    DomainOut { domain: String, out: NodeName },
    /// Two drains could start in this turn, but each plan assumes that the other node stays in service. This case
    /// therefore waits for the drain of `first`.
    #[serde(rename = "one-by-one")]
    OtherDrainFirst { first: NodeName },
    /// The case is not evaluated yet, because no node may leave now. The field `before` counts the cases that have
    /// waited longer.
    #[serde(rename = "queued")]
    Queued { before: usize },
    #[serde(rename = "drains-today")]
    DailyDrainLimit { count: u32, max: u32 },
    /// Alarms have already drained this node as often as is allowed within `within`.
    #[serde(rename = "attempts-spent")]
    NodeDrainLimit { node: NodeName, count: u32, max: u32, within: Period },
    /// The drain and the return would take longer than the policy's time limit (`time_box`). The policy is set to
    /// cancel a case that would overrun (`back_out`).
    #[serde(rename = "time-box-too-short")]
    TimeBoxTooShort { needs: Period, within: Period },
    /// The calendar is closed, or does not stay open for as long as the drain takes.
    #[serde(rename = "outside-window")]
    OutsideWindow {
        #[serde(flatten)]
        shut: CalendarClosure,
    },
    /// The time is uncertain, so the calendar cannot be evaluated.
    #[serde(rename = "clock-unsure")]
    ClocksDisagree,

    // The reasons below concern Ceph.
    #[serde(rename = "ceph-no-quorum")]
    CephNoQuorum { have: usize, monitors: usize },
    #[serde(rename = "ceph-unexpected")]
    CephUnexpected { presence: String },
    #[serde(rename = "ceph-health")]
    CephHealth { code: String, summary: String },
    #[serde(rename = "ceph-mixed-versions")]
    CephMixedVersions { versions: BTreeSet<String> },
    #[serde(rename = "pgs-unclean")]
    PgsUnclean { states: String },
    #[serde(rename = "mons-after")]
    MonQuorumAtRisk { left: usize, monitors: usize },
    #[serde(rename = "no-standby-mgr")]
    NoStandbyMgr,
    #[serde(rename = "mgr-on-node")]
    MgrOnNode { mgr: String },
    #[serde(rename = "no-standby-mds")]
    NoStandbyMds { filesystems: BTreeSet<String> },
    #[serde(rename = "host-unknown")]
    HostUnknown { node: NodeName },
    #[serde(rename = "host-split")]
    HostSplit { node: NodeName, hosts: Vec<HostName> },
    #[serde(rename = "osds-down")]
    OsdsDown { osds: Vec<OsdId> },
    /// The OSDs are down and out, and every placement group is clean without them.
    #[serde(rename = "osds-dead")]
    OsdsDead { osds: Vec<OsdId> },
    #[serde(rename = "not-ok-to-stop")]
    NotOkToStop { host: HostName, bad_pgs: u64 },
    #[serde(rename = "empty-answer")]
    NoPgsCounted { host: HostName },
    #[serde(rename = "too-few-copies")]
    TooFewCopies { pool: String, have: u32, need: u32 },
    #[serde(rename = "no-spare-copy")]
    NoSpareCopy { pool: String, have: u32 },
    #[serde(rename = "foreign-flag")]
    ForeignFlag { flag: String },
    #[serde(rename = "foreign-noout")]
    ForeignNoout { host: HostName },
    /// `noout` is set on a running node, and no case owns the flag.
    #[serde(rename = "noout-forgotten")]
    NooutForgotten { host: HostName, node: NodeName },
    #[serde(rename = "noout-pending")]
    NooutPending { host: HostName },
    #[serde(rename = "noout-still-set")]
    NooutStillSet { host: HostName },
    /// A flag on the node's own OSDs keeps them from being marked down or from coming up again.
    #[serde(rename = "osds-pinned")]
    OsdsPinned { flag: String, place: HostName },
    #[serde(rename = "disk-unknown")]
    DiskUnknown { node: NodeName, disk: String },
    #[serde(rename = "no-osd-on")]
    NoOsdOn { node: NodeName, disk: String },
    #[serde(rename = "disk-elsewhere")]
    DiskElsewhere { osd: OsdId, host: HostName },
    #[serde(rename = "disks-needed")]
    DisksNeeded { osds: Vec<OsdId>, bad_pgs: u64 },
    #[serde(rename = "osd-missing")]
    OsdMissing { osds: Vec<OsdId> },
    #[serde(rename = "served-in-place")]
    ServedInPlace { node: NodeName },

    // The reasons below concern planned work and customers.
    #[serde(rename = "scheduled")]
    Scheduled { begins: Time },
    #[serde(rename = "date-missed")]
    DateMissed { node: NodeName, begins: Time },
    /// `round` names the round whose announcement stands for the node, here and in the next reason.
    #[serde(rename = "customers-not-asked")]
    WorkNotAnnounced {
        node: NodeName,
        customers: usize,
        unowned: Vec<GuestId>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        round: Option<String>,
    },
    #[serde(rename = "customers-object")]
    CustomersObject {
        node: NodeName,
        objections: usize,
        calls: usize,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        round: Option<String>,
    },
    /// Customers have not answered. `needed` counts the answers that no operator can waive. `due` means that the date
    /// of the work has come.
    #[serde(rename = "customers-silent")]
    CustomersSilent { customers: usize, needed: usize, due: bool },
    #[serde(rename = "harm-not-announced")]
    HarmNotAnnounced { guests: Vec<GuestId> },
    #[serde(rename = "owner-unknown")]
    OwnerUnknown { guests: Vec<GuestId> },

    // The reasons below concern guests that cannot leave their node, or cannot run on their target.
    /// No node can take the guest. If `help` is set, it replaces the standard remedy.
    #[serde(rename = "no-target")]
    NoTarget {
        guest: GuestId,
        blockers: Vec<(NodeName, String)>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },
    /// Something that the guest needs cannot be verified on its target node.
    #[serde(rename = "target-in-doubt")]
    TargetInDoubt { guest: GuestId, node: NodeName, why: String, help: String },
    #[serde(rename = "storage-not-back")]
    StorageNotBack { node: NodeName, storage: String },
    /// The guest cannot migrate. If `help` is set, it replaces the standard remedy; it may contain
    /// [`retry_command_with_case_placeholder`](super::retry_command).
    #[serde(rename = "unmovable")]
    Unmovable { guest: GuestId, why: String, help: Option<String> },
    /// Proxmox has locked the guest. `kind` and `node` are needed only for the unlock command in the remedy.
    #[serde(rename = "guest-locked")]
    GuestLocked { guest: GuestId, lock: String, kind: Option<GuestKind>, node: Option<NodeName> },
    /// No running task will unlock the guest. `since` is when the guest's last task ended.
    #[serde(rename = "lock-left-behind")]
    LockLeftBehind { guest: GuestId, lock: String, kind: GuestKind, node: NodeName, since: Option<Time> },
    /// The migration failed at its last step: the guest runs nowhere, and Proxmox keeps it locked.
    #[serde(rename = "guest-frozen")]
    GuestFrozen { guest: GuestId, node: NodeName },
    /// The guest is off, although it ran before pitlane moved it or before its node went down.
    #[serde(rename = "guest-down")]
    GuestDown { guest: GuestId, kind: GuestKind, node: NodeName, why: GuestDownCause },
    #[serde(rename = "backup-running")]
    BackupRunning { node: NodeName },
    #[serde(rename = "foreign-move")]
    ForeignMove { guest: GuestId },
    /// Somebody else is migrating guests of other nodes.
    #[serde(rename = "foreign-moves")]
    ForeignMoves { guests: Vec<GuestId> },
    #[serde(rename = "moved-here")]
    MovedHere { guest: GuestId, node: NodeName },
    #[serde(rename = "container-restarts")]
    ContainerRestarts { guest: GuestId },
    #[serde(rename = "shuts-down")]
    ShutsDown { guest: GuestId },
    /// The guests' hook script is on unshared storage, and the token may not see whether other nodes have it.
    #[serde(rename = "hookscript-needed")]
    HookscriptNeeded { script: String, guests: Vec<GuestId> },
    #[serde(rename = "unlike-processor")]
    HaTargetCpuDiffers { guest: GuestId, node: NodeName, why: String },
    #[serde(rename = "other-processor")]
    TargetCpuDiffers { guests: Vec<GuestId> },
    /// The guests will run on a newer Proxmox, and cannot live-migrate back to their home `node`.
    #[serde(rename = "home-is-older")]
    HomeIsOlder { node: NodeName, guests: Vec<GuestId> },
    /// The guests' target has CPU features that their home node lacks.
    #[serde(rename = "no-way-home")]
    FailbackCpuMismatch { guests: Vec<GuestId> },

    // The reasons below concern HA and the root helper.
    #[serde(rename = "ha-disarmed")]
    HaDisarmed,
    #[serde(rename = "ha-dead")]
    HaDead { who: String },
    /// HA has no node for the guest. If `help` is set, it replaces the standard remedy.
    #[serde(rename = "ha-no-candidate")]
    HaNoCandidate {
        guest: GuestId,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },
    /// HA would put the guest on `node`, which has no room for it, because HA chooses the target by its number of
    /// guests.
    #[serde(rename = "ha-overfills")]
    HaOverfills {
        guest: GuestId,
        node: NodeName,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },
    #[serde(rename = "ha-guest-in-error")]
    HaGuestInError { guest: GuestId, state: String },
    /// Failback is off, so HA leaves the guests where maintenance mode puts them.
    #[serde(rename = "ha-keeps-away")]
    HaFailbackOff { guests: Vec<GuestId> },
    /// The guests have local disks, so HA would fail to start them on another node.
    #[serde(rename = "ha-local-disks")]
    HaLocalDisks { guests: Vec<GuestId> },
    #[serde(rename = "ha-rule-broken")]
    HaRuleBroken { rule: String, text: String },
    #[serde(rename = "hidden-guests")]
    HiddenGuests { guests: Vec<GuestId> },
    #[serde(rename = "foreign-maintenance")]
    ForeignMaintenance { node: NodeName },
    #[serde(rename = "auto-rebalance")]
    AutoRebalance,
    #[serde(rename = "maintenance-pending")]
    MaintenancePending,
    #[serde(rename = "maintenance-still-on")]
    MaintenanceStillOn,
    /// HA does not move the guest. `why` is the last error of HA's own migration.
    #[serde(rename = "ha-stuck")]
    HaStuck { guest: GuestId, why: Option<String> },
    /// HA would live-migrate the guest to an incompatible CPU as soon as maintenance mode ends.
    #[serde(rename = "ha-brings-home")]
    HaFailbackCpuMismatch { guest: GuestId, node: NodeName, why: String },
    #[serde(rename = "no-hand")]
    NoHelper { what: String },
    /// There is no helper, and the API cannot switch the node's HA maintenance.
    #[serde(rename = "no-maintenance-call")]
    NoMaintenanceCall { node: NodeName, to: OnOff, obstacle: MaintenanceCallObstacle },
    /// The root helper refuses to put another node into maintenance mode, whatever the budget allows.
    #[serde(rename = "helper-limit")]
    HelperLimit { out: Vec<NodeName>, max: u32 },

    // The reasons below concern cluster members and quorum.
    #[serde(rename = "cannot-see")]
    CannotSee { source: ReadingSource, why: UnseenReason },
    #[serde(rename = "no-quorum")]
    NoQuorum { member: NodeName },
    #[serde(rename = "quorum-after")]
    QuorumAtRisk { votes_left: u32, votes_total: u32 },
    #[serde(rename = "no-spare-quorum")]
    NoSpareQuorum { votes_left: u32, votes_total: u32 },
    /// The quorum device is configured and its votes are expected, but it casts none.
    #[serde(rename = "qdevice-away")]
    QdeviceDisconnected { votes: u32 },
    #[serde(rename = "two-nodes-only")]
    TwoNodesOnly,
    #[serde(rename = "not-a-member")]
    NotAMember { node: NodeName },
    #[serde(rename = "node-offline")]
    NodeOffline { node: NodeName },
    #[serde(rename = "node-not-back")]
    NodeNotBack,
    /// The node was removed from the cluster, or renamed, while it was out.
    #[serde(rename = "no-member-any-more")]
    NoMemberAnyMore { node: NodeName },
    #[serde(rename = "neighbour-sick")]
    OtherNodeHasFault { node: NodeName, class: String },
    #[serde(rename = "self-unset")]
    OwnLocationUnset,
    /// pitlane itself runs on the node. If it runs in a guest, `command` migrates that guest away.
    #[serde(rename = "self-on-node")]
    PitlaneOnNode { node: NodeName, command: Option<String> },

    // The reasons below concern the plan and its migrations.
    #[serde(rename = "no-spare-for")]
    NoSpareCapacity { lost: NodeName, guests: Vec<GuestId> },
    /// The planner's result failed validation. This is a bug in pitlane, and the plan is never executed.
    #[serde(rename = "no-plan")]
    NoPlan { why: String },
    /// The policy asks for a canary (one trial migration before the others), and no guest is suitable.
    #[serde(rename = "no-canary")]
    NoCanary,
    #[serde(rename = "guests-aboard")]
    GuestsStillOnNode { guests: Vec<GuestId> },
    /// These guests must finish migrating before any other starts. They are the trial migration (canary), or they make
    /// room for others.
    #[serde(rename = "first-moves")]
    FirstMoves { guests: Vec<GuestId> },
    /// The guest's migration has failed `tries` times. `next` is the time of the next automatic attempt.
    #[serde(rename = "move-fails")]
    MoveFails { guest: GuestId, tries: u32, error: String, next: Option<Time> },
    #[serde(rename = "second-look")]
    EmptyNotConfirmed { since: Time },
    /// The guests were migrated to, or started on, a node that is already handed over.
    #[serde(rename = "came-aboard")]
    GuestsStartedOnNode { guests: Vec<GuestId> },
    #[serde(rename = "stranded-guests")]
    StrandedGuests { guests: Vec<GuestId> },
    #[serde(rename = "storage-lost")]
    StorageLost { node: NodeName },
    #[serde(rename = "recovery-open")]
    RecoveryOpen { node: NodeName },
    /// A recovery left the guest's cloud-init volume on `node`. The token may not list disk images, so it is unknown
    /// whether the volume was freed.
    #[serde(rename = "old-cloudinit-drive")]
    OldCloudinitDrive { guest: GuestId, node: NodeName, volume: String },
    #[serde(rename = "guests-not-home")]
    GuestsNotHome { guests: Vec<GuestId> },
    /// The guest moved to another node while the observation was being made. The next observation will find it.
    #[serde(rename = "guest-moving")]
    GuestMoving { guest: GuestId },
    /// The guest is in no list. One observation is not enough to treat it as deleted.
    #[serde(rename = "guest-missing")]
    GuestMissing { guest: GuestId },

    // The reasons below concern backups and replication.
    #[serde(rename = "backups-unseen")]
    BackupsUnseen {
        why: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        unanswered: bool,
    },
    #[serde(rename = "no-good-backup")]
    NoGoodBackup { guests: Vec<GuestId>, lack: BackupProblem },
    #[serde(rename = "replication-unseen")]
    ReplicationUnseen { why: String },
    #[serde(rename = "replication-ill")]
    ReplicationUnhealthy { guests: Vec<GuestId>, ill: ReplicationProblem },

    // The reasons below concern rounds.
    /// The round's plan needs an approval. `news` describes how the plan differs from the approved one; it is empty for
    /// the first plan.
    #[serde(rename = "round-approval")]
    RoundApproval { round: String, hash: PlanHash, news: String, second: bool },
    #[serde(rename = "round-halted")]
    RoundHalted { round: String, why: String },
    #[serde(rename = "round-waiting")]
    RoundWaiting { round: String, reason: RoundWaitReason },
    #[serde(rename = "first-soak")]
    FirstSoak { until: Time },
    #[serde(rename = "other-case-first")]
    OtherCaseFirst { case: CaseId, node: NodeName },
    /// The round cannot go around the planned maintenance of its next node, and updates that node afterwards.
    #[serde(rename = "planned-work-first")]
    PlannedWorkFirst { round: String, case: CaseId, node: NodeName, begins: Time },
    /// A Proxmox task on `node` is restarting services. Proxmox's guided restart of Ceph is such a task.
    #[serde(rename = "services-restart")]
    ServicesRestart { node: NodeName },
    #[serde(rename = "node-unfit")]
    NodeUnfit { round: String, node: NodeName, why: String },
    #[serde(rename = "working")]
    HelperWorking { node: NodeName, doing: String },
    #[serde(rename = "work-hangs")]
    WorkHangs { node: NodeName, at: String },
    #[serde(rename = "update-in-place-blocked")]
    UpdateInPlaceBlocked { reasons: Vec<Wait> },
    #[serde(rename = "update-in-place-failed")]
    UpdateInPlaceFailed { round: String, node: NodeName, why: String },
    #[serde(rename = "work-failed")]
    WorkFailed { round: String, node: NodeName, why: String },
    /// The node has not returned from its reboot. `kernel` is the kernel that it should boot. `seen` describes what its
    /// BMC or sshd shows.
    #[serde(rename = "node-stays-away")]
    NotBackAfterReboot { node: NodeName, since: Time, kernel: String, old_kernel: String, seen: String },
    #[serde(rename = "reboot-ignored")]
    RebootIgnored { round: String, node: NodeName, since: Time },
    #[serde(rename = "bridges-missing")]
    BridgesMissing { round: String, node: NodeName, bridges: Vec<String> },
    #[serde(rename = "ha-brings-to-older")]
    HaFailbackToOlder { guest: GuestId, node: NodeName },

    // The reasons below concern storage that the members serve.
    /// The node serves a storage that is in use. `disks` and `cd_images` list the running guests, on any node, that
    /// have a disk or a CD image on it.
    #[serde(rename = "node-serves-storage")]
    NodeServesStorage { node: NodeName, storage: String, disks: Vec<GuestId>, cd_images: Vec<GuestId> },
    /// The guest that serves the storage would be shut down, or restarted in order to move.
    #[serde(rename = "guest-serves-storage")]
    GuestServesStorage { guest: GuestId, storage: String, disks: Vec<GuestId>, cd_images: Vec<GuestId> },
    /// A storage goes offline during the work. `guest` is the guest that serves it, or `None` if the node itself does.
    #[serde(rename = "storage-goes-offline")]
    StorageGoesOffline { storage: String, guest: Option<GuestId> },
    /// The storage may keep its data on the members, and pitlane cannot see whether the other replicas are complete.
    /// `kind` is Proxmox's storage type.
    #[serde(rename = "storage-copies-unknown")]
    StorageCopiesUnknown { storage: String, kind: String },
    #[serde(rename = "storage-servers-hidden")]
    StorageServersHidden,
    /// The configuration names a storage server that the cluster does not have.
    #[serde(rename = "storage-server-missing")]
    StorageServerMissing { storage: String, server: String },

    // The reasons below concern the repair and the health checks after it.
    #[serde(rename = "technician")]
    Technician,
    #[serde(rename = "disks-with-technician")]
    DisksWithTechnician { osds: Vec<OsdId> },
    #[serde(rename = "hands-off")]
    HandsOffPending,
    /// No operator has decided on the technician's report, which is message `number` of the conversation.
    #[serde(rename = "problem-reported")]
    ProblemReported { number: u32, problem: ProblemKind, text: String },
    #[serde(rename = "work-stopped")]
    WorkStopped { by: Person },
    #[serde(rename = "work-order-pending")]
    WorkOrderPending,
    /// A person rejected or cancelled the work order in the ticket system.
    #[serde(rename = "work-order-cancelled")]
    WorkOrderCancelled { ticket: TicketRef },
    #[serde(rename = "unproved")]
    Unproved { check: ProofCheck, why: String },
    #[serde(rename = "soaking")]
    Soaking { until: Time },
    #[serde(rename = "locate-still-on")]
    LocateStillOn { node: NodeName },
    #[serde(rename = "silence-still-set")]
    SilenceStillSet { node: NodeName, until: Time },
    #[serde(rename = "effect-fails")]
    StepFails { effect: StepKey, error: String },
}
