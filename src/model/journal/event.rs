//! The list of all journal events, with their fields and stored names.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::case::{CaseEnding, PhaseName};
use crate::conversation::ConversationEntry;
use crate::customers::LetterOccasion;
use crate::fault::FaultKey;
use crate::ids::{CaseId, GuestId, HostName, NodeName, OsdId, Person, PlanHash, PolicyName, TicketRef};
use crate::notice::{ChannelName, NoticeUrgency};
use crate::observed::{LocateTarget, PartKey, PartSource};
use crate::plan::MoveMethod;
use crate::rates::DrainTimes;
use crate::recovery::{ExecutionEvent, FailbackEvent, GuestOutcome, RestoreTest, RestoreTestEvent, VendorEntry};
use crate::rounds::RoundEvent;
use crate::rounds::schedule::ScheduleEvent;
use crate::rules::ProofCheck;
use crate::time::{Period, Time};
use crate::wait::Wait;

/// What a journal entry records. No event names a customer, because nothing can be deleted from the journal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "noted")]
pub enum JournalEvent {
    // The events below concern the opening of a case.
    #[serde(rename = "alarm-opened")]
    AlarmOpened { node: NodeName, fault: FaultKey },
    #[serde(rename = "person-opened")]
    PersonOpened { node: NodeName, by: Person, reason: String },
    /// A person requested a drain for which an alarm had already opened a case.
    #[serde(rename = "person-joined")]
    PersonJoined { by: Person, reason: String },
    #[serde(rename = "fault-joined")]
    FaultJoined { fault: FaultKey },
    #[serde(rename = "steady")]
    ConfirmedSteady { fault: FaultKey, spell: Period },
    #[serde(rename = "flapping")]
    ConfirmedFlapping { fault: FaultKey, episodes: u32, within: Period },
    #[serde(rename = "false-alarm")]
    FalseAlarm { reading: String },
    /// A part that was repaired before fails again. `enough` is true if the part has failed so often that it is to be
    /// replaced.
    #[serde(rename = "came-again")]
    FaultRecurred { fault: FaultKey, times: u32, within: Period, cases: Vec<CaseId>, enough: bool },

    // The events below concern plans, approvals and replacing disks while the node stays in service.
    /// A plan was made. `stops`, the number of guests to shut down, is `None` in entries that were written without this
    /// count.
    #[serde(rename = "planned")]
    Planned { moves: usize, ha: usize, stays: usize, stops: Option<usize>, hash: PlanHash },
    #[serde(rename = "would-drain")]
    WouldDrain { moves: usize, ha: usize },
    #[serde(rename = "warned")]
    Warned { wait: Wait },
    #[serde(rename = "approved")]
    Approved { by: Person, hash: PlanHash },
    /// The second approval, if the policy requires two.
    #[serde(rename = "approved-too")]
    SecondApproval { by: Person, first: Person, hash: PlanHash },
    #[serde(rename = "approval-void")]
    ApprovalVoid { hash: PlanHash },
    #[serde(rename = "waits")]
    Waits { wait: Wait },
    #[serde(rename = "phase")]
    PhaseChanged { to: PhaseName },
    #[serde(rename = "planned-in-place")]
    PlannedInPlace { node: NodeName, osds: Vec<OsdId>, hash: PlanHash },
    #[serde(rename = "would-serve")]
    WouldServe { osds: Vec<OsdId> },
    #[serde(rename = "service-begins")]
    ServiceBegins { node: NodeName, osds: Vec<OsdId> },
    #[serde(rename = "handed-over-in-place")]
    HandedOverInPlace { node: NodeName, osds: Vec<OsdId> },
    #[serde(rename = "also-in-place")]
    DisksAdded { disks: Vec<String> },
    #[serde(rename = "called-off-in-place")]
    CalledOffInPlace { by: Person, reason: String },
    #[serde(rename = "wants-whole-node")]
    FaultRequiresDrain { fault: FaultKey },
    #[serde(rename = "served-by-person")]
    PersonRequiresDrain { by: Person },
    #[serde(rename = "osd-replaced")]
    OsdReplaced { gone: Vec<OsdId>, new: Vec<OsdId> },

    // The events below concern scheduled work and customers.
    #[serde(rename = "scheduled")]
    Scheduled { by: Person, begins: Time, ends: Time, reason: String },
    #[serde(rename = "approval-carried")]
    ApprovalCarried { by: Person, from: PlanHash, to: PlanHash },
    #[serde(rename = "letters-written")]
    LettersWritten { occasion: LetterOccasion, customers: usize },
    #[serde(rename = "answers-waived")]
    AnswersWaived { by: Person, reason: String },
    #[serde(rename = "emergency")]
    Emergency { by: Person, reason: String },
    #[serde(rename = "fault-before-the-date")]
    FaultBeforeTheDate { fault: FaultKey, emergency: bool },
    #[serde(rename = "customers-unknown")]
    CustomersUnknown { why: String },

    // The events below occur while a node is being drained.
    #[serde(rename = "parts-listed")]
    PartsListed { sources: Vec<(PartSource, usize)>, blind: Vec<(PartSource, String)> },
    /// The case may begin now, because another policy also confirms one of its alarms and that policy's calendar is
    /// open.
    #[serde(rename = "begins-sooner")]
    BeginsSooner { policy: PolicyName },
    #[serde(rename = "drain-begins")]
    DrainBegins { node: NodeName },
    #[serde(rename = "mgr-fails")]
    MgrFailover { mgr: String },
    #[serde(rename = "maintenance-asked")]
    MaintenanceAsked { node: NodeName },
    #[serde(rename = "noout-asked")]
    NooutAsked { host: HostName },
    #[serde(rename = "leaves")]
    GuestLeaves { guest: GuestId, name: String, to: NodeName, how: MoveMethod },
    #[serde(rename = "makes-room")]
    MakesRoom { guest: GuestId, name: String, from: NodeName, to: NodeName },
    /// A guest's migration target changed. `why` is `None` if the change follows from a change to another guest's
    /// target.
    #[serde(rename = "replanned")]
    Replanned { guest: GuestId, name: String, from: NodeName, to: NodeName, why: Option<String> },
    #[serde(rename = "ha-moves")]
    HaMoves { guest: GuestId, name: String, to: Option<NodeName> },
    #[serde(rename = "shuts-down")]
    ShutsDown { guest: GuestId, name: String, why: String },
    #[serde(rename = "is-down")]
    GuestShutDown { guest: GuestId, name: String },
    #[serde(rename = "arrived")]
    GuestArrived { guest: GuestId, name: String, node: NodeName, took: Period },
    #[serde(rename = "move-failed")]
    MoveFailed { guest: GuestId, error: String },
    /// The migration is not tried again until a person asks for it.
    #[serde(rename = "move-given-up")]
    MoveGivenUp { guest: GuestId, name: String, tries: u32, error: String },
    /// A guest is frozen, or is off although it ran before.
    #[serde(rename = "ill")]
    GuestUnhealthy { wait: Wait },
    #[serde(rename = "woken")]
    GuestResumed { guest: GuestId, name: String, node: NodeName },
    #[serde(rename = "runs-again")]
    RunsAgain { guest: GuestId, name: String },
    /// The guest is moved back, because it cannot start on the node to which it was moved.
    #[serde(rename = "brought-back")]
    BroughtBack { guest: GuestId, name: String, from: NodeName, to: NodeName, why: String },
    #[serde(rename = "retried")]
    Retried { by: Person, guests: Vec<GuestId> },
    #[serde(rename = "move-cancelled")]
    MoveCancelled { guest: GuestId, after: Period },
    #[serde(rename = "came-back")]
    GuestBackOnNode { guest: GuestId, name: String },
    /// Somebody else migrated the guest before pitlane did.
    #[serde(rename = "moved-by-others")]
    MovedByOthers { guest: GuestId, name: String, node: NodeName },
    #[serde(rename = "guest-gone")]
    GuestGone { guest: GuestId, name: String },
    /// A person ended the maintenance mode that pitlane had set.
    #[serde(rename = "maintenance-taken")]
    MaintenanceEndedByOthers { node: NodeName },
    #[serde(rename = "noout-taken")]
    NooutClearedByOthers { host: HostName },
    /// A person set maintenance mode after all of pitlane's attempts were refused.
    #[serde(rename = "maintenance-theirs")]
    MaintenanceSetByOthers { node: NodeName },
    #[serde(rename = "noout-theirs")]
    NooutSetByOthers { host: HostName },
    /// Somebody else set `noout` after pitlane had cleared its own flag. pitlane leaves the new flag in place.
    #[serde(rename = "noout-set-again")]
    NooutSetAgain { host: HostName },
    #[serde(rename = "outgrown")]
    PlanOutdated { guest: GuestId },
    #[serde(rename = "empty")]
    NodeEmpty { node: NodeName },
    #[serde(rename = "took")]
    DrainTimed { node: NodeName, took: DrainTimes },

    // The events below occur during the repair and the health checks after it.
    #[serde(rename = "handed-over")]
    HandedOver { node: NodeName },
    #[serde(rename = "work-order-asked")]
    WorkOrderAsked { title: String },
    #[serde(rename = "work-order-written")]
    WorkOrderWritten { ticket: TicketRef },
    #[serde(rename = "work-order-reopened")]
    WorkOrderReopened { round: u32, why: String },
    #[serde(rename = "work-order-also")]
    WorkOrderExtended { fault: FaultKey },
    #[serde(rename = "work-order-warned")]
    WorkOrderWarned { what: String },
    #[serde(rename = "locate-asked")]
    LocateAsked { node: NodeName, target: LocateTarget },
    #[serde(rename = "silence-asked")]
    SilenceAsked { node: NodeName, alertnames: Vec<String>, lease: Period },
    #[serde(rename = "silence-not-set")]
    SilenceNotSet { node: NodeName, error: String },
    /// A person ended or changed the silence in Alertmanager.
    #[serde(rename = "silence-left")]
    SilenceTakenOver { node: NodeName, changed: bool },
    #[serde(rename = "silence-lapsed")]
    SilenceLapsed { node: NodeName },
    /// pitlane cannot end its silence, because Alertmanager does not answer. A person has extended that silence to
    /// `until`.
    #[serde(rename = "silence-outlives")]
    SilenceCannotBeEnded { node: NodeName, until: Time },
    #[serde(rename = "claimed-done")]
    ClaimedDone { by: Person, note: String },
    #[serde(rename = "hands-off")]
    HandsOff { by: Person },
    /// The ticket was marked as done and then reopened.
    #[serde(rename = "taken-up-again")]
    WorkResumed,
    #[serde(rename = "cancelled")]
    Cancelled { by: Person, reason: String },
    #[serde(rename = "called-off-halfway")]
    CalledOffHalfway { by: Person, reason: String },
    /// A person aborted the case during the health checks that follow the repair.
    #[serde(rename = "called-off-proving")]
    CalledOffProving { by: Person, reason: String },
    #[serde(rename = "overrun")]
    TimeBoxOverrun { time_box: Period },
    /// This is the last moment at which aborting the case still restores everything within its time box. `choose` is
    /// true if the policy requires a person to decide.
    #[serde(rename = "last-safe-abort")]
    LastSafeAbort { within: Period, ends: Time, way_back: Period, choose: bool },
    #[serde(rename = "node-back")]
    NodeBack { node: NodeName },
    #[serde(rename = "part-replaced")]
    PartReplaced { part: PartKey, old: String, new: String },
    #[serde(rename = "part-accepted")]
    PartAccepted { part: PartKey, by: Person, reason: String },
    #[serde(rename = "source-given-up")]
    SourceGivenUp { source: PartSource, by: Person, reason: String },
    #[serde(rename = "osds-given-up")]
    OsdsGivenUp { osds: Vec<OsdId>, by: Person, reason: String },
    #[serde(rename = "accepted-without-sensor")]
    AcceptedWithoutSensor { by: Person, reason: String },
    #[serde(rename = "proof-begins")]
    ProofBegins { soak: Period },
    #[serde(rename = "proof-broken")]
    ProofBroken { check: ProofCheck, why: String },
    #[serde(rename = "proved")]
    Proved { soak: Period },

    // The events below occur while changes are undone and the case is closed.
    #[serde(rename = "return-begins")]
    ReturnBegins { why: CaseEnding },
    #[serde(rename = "return-stopped")]
    ReturnStopped { fault: FaultKey },
    #[serde(rename = "heals")]
    HealingAllowed { by: Person, host: HostName },
    #[serde(rename = "noout-returned")]
    NooutReturned { host: HostName },
    #[serde(rename = "noout-gone")]
    NooutGone { host: HostName },
    #[serde(rename = "maintenance-returned")]
    MaintenanceReturned { node: NodeName },
    #[serde(rename = "maintenance-gone")]
    MaintenanceGone { node: NodeName },
    #[serde(rename = "silence-returned")]
    SilenceReturned { node: NodeName },
    #[serde(rename = "silence-gone")]
    SilenceGone { node: NodeName },
    #[serde(rename = "locate-returned")]
    LocateReturned { node: NodeName, target: LocateTarget },
    #[serde(rename = "locate-gone")]
    LocateGone { node: NodeName, target: LocateTarget },
    #[serde(rename = "locate-left")]
    LocateLeftAsIs { node: NodeName, target: LocateTarget, why: String },
    #[serde(rename = "goes-home")]
    GoesHome { guest: GuestId, name: String, how: MoveMethod },
    #[serde(rename = "ha-brings-home")]
    HaBringsHome { guest: GuestId, name: String },
    #[serde(rename = "home")]
    GuestHome { guest: GuestId, name: String, took: Option<Period> },
    #[serde(rename = "started-again")]
    StartedAgain { guest: GuestId, name: String },
    #[serde(rename = "stays-away")]
    StaysAway { guest: GuestId, name: String, why: String },
    /// A guest is left on its current node. Nobody is paged: the reason is already in the journal, or another case
    /// handles the guest.
    #[serde(rename = "left-there")]
    LeftThere { guest: GuestId, name: String, why: String },
    /// Somebody else stopped the guest while it was away from its home node. It returns home stopped.
    #[serde(rename = "stopped-by-owner")]
    StoppedByOwner { guest: GuestId, name: String, node: NodeName },
    #[serde(rename = "stays-down")]
    StaysDown { guest: GuestId, name: String, why: String },
    #[serde(rename = "work-order-closed")]
    WorkOrderClosed,
    /// The ticket system does not accept the request to close the work order.
    #[serde(rename = "work-order-left")]
    WorkOrderLeftOpen { ticket: Option<TicketRef>, why: String },
    #[serde(rename = "died")]
    NodeDied { node: NodeName, aboard: usize },
    #[serde(rename = "closed")]
    Closed { ending: CaseEnding, took: Period, stay: usize },

    // The events below concern notices, operators' requests and pitlane itself.
    #[serde(rename = "paged")]
    Paged { fault: FaultKey, nobody: bool },
    #[serde(rename = "recorded")]
    FaultRecorded { fault: FaultKey },
    #[serde(rename = "storm")]
    CorrelatedAlarms { class: String, nodes: BTreeSet<NodeName>, nobody: bool },
    #[serde(rename = "blind")]
    ClusterUnseen { span: Period, nobody: bool },
    #[serde(rename = "channel-silent")]
    ChannelFails { channel: ChannelName, error: String },
    #[serde(rename = "backup-fails")]
    StoreBackupFails { error: String },
    #[serde(rename = "would-notify")]
    WouldNotify { urgency: NoticeUrgency, title: String },
    #[serde(rename = "remark")]
    Remark {
        by: Person,
        text: String,
        /// Whether the text is only text. It is false for the notes of earlier versions: see [`crate::job_note`].
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        plain: bool,
    },
    /// Somebody at the machine needs an answer.
    #[serde(rename = "calls")]
    HelpRequested {
        by: Person,
        text: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        plain: bool,
        /// The same person has paged the operators a moment ago, so this call pages nobody.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        repeated: bool,
    },
    #[serde(rename = "conversation")]
    Conversation { by: Person, entry: ConversationEntry },
    #[serde(rename = "refused")]
    Refused { by: Person, why: String },
    #[serde(rename = "paused")]
    Paused { by: Person, reason: String },
    #[serde(rename = "resumed")]
    Resumed { by: Person },
    /// pitlane's clock jumped by `secs`, which is negative if it jumped back.
    #[serde(rename = "clock-jumped")]
    ClockJumped { secs: i64 },
    /// The machine's clock is `secs` ahead of the members' time; negative if it is behind.
    #[serde(rename = "machine-clock-wrong")]
    MachineClockWrong { secs: i64 },
    #[serde(rename = "machine-clock-right")]
    MachineClockRight,

    // The events below concern rolling updates (rounds).
    #[serde(rename = "round-started")]
    RoundStarted {
        round: String,
        by: Person,
        work: String,
        nodes: usize,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        begins: Option<Time>,
    },
    #[serde(rename = "round-refused")]
    RoundRefused { round: String, why: String },
    #[serde(rename = "round-approved")]
    RoundApproved { round: String, by: Person, hash: PlanHash },
    #[serde(rename = "round-takes-packages")]
    RoundTakesPackages { round: String, news: String },
    #[serde(rename = "round-waits")]
    RoundWaits { round: String, wait: Wait },
    #[serde(rename = "round-noted")]
    RoundNoted { round: String, what: RoundEvent },
    #[serde(rename = "update-schedule")]
    UpdateSchedule { schedule: String, change: ScheduleEvent },
    #[serde(rename = "round-halted")]
    RoundHalted { round: String, why: String },
    #[serde(rename = "round-resumed")]
    RoundResumed { round: String, by: Person, reason: String },
    #[serde(rename = "round-stops")]
    RoundStops { round: String, by: Person, reason: String },
    #[serde(rename = "node-skipped")]
    NodeSkipped { round: String, node: NodeName, why: String },
    #[serde(rename = "node-again")]
    NodeRetried { round: String, node: NodeName, by: Person },
    #[serde(rename = "node-done")]
    NodeDone { round: String, node: NodeName, result: String },
    #[serde(rename = "node-down-again")]
    NodeDownAgain { round: String, node: NodeName },
    #[serde(rename = "round-over")]
    RoundOver {
        round: String,
        done: usize,
        nodes: usize,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        nothing_to_do: bool,
    },
    #[serde(rename = "handed-to-helper")]
    HandedToHelper { node: NodeName },
    #[serde(rename = "in-place-update")]
    InPlaceUpdate { node: NodeName, step: crate::rounds::InPlaceUpdateEvent },
    #[serde(rename = "job-asked")]
    JobAsked { node: NodeName, doing: String, why: String },
    #[serde(rename = "work-called-off")]
    WorkCalledOff { by: Person, reason: String },
    #[serde(rename = "job-ended")]
    JobEnded { job: String },
    #[serde(rename = "rebooted")]
    Rebooted { node: NodeName, kernel: String, took: Period },
    #[serde(rename = "other-kernel")]
    OtherKernel { node: NodeName, runs: String, expected: String },

    // The events below concern red cards, outages and vendors.
    #[serde(rename = "red-card")]
    RedCard { guests: Vec<GuestId>, finding: String },
    #[serde(rename = "restore-tried")]
    RestoreTried { trial: RestoreTest },
    #[serde(rename = "restore-test-changed")]
    RestoreTestChanged { test: RestoreTestEvent },
    #[serde(rename = "outage-seen")]
    OutageSeen { node: NodeName, headline: String },
    #[serde(rename = "recovery-begun")]
    RecoveryBegun { node: NodeName, by: Person, cause: String, guests: usize },
    #[serde(rename = "seen-off")]
    PowerOffAttested { node: NodeName, by: Person, serial: String },
    #[serde(rename = "power-order")]
    PowerOrderChanged { order: Box<crate::recovery::PowerOrder> },
    #[serde(rename = "off-proved")]
    GuestsProvedOff { node: NodeName, witness: String },
    #[serde(rename = "off-unproved")]
    OffProofLost { node: NodeName },
    #[serde(rename = "recovery-execution")]
    RecoveryExecution { node: NodeName, progress: ExecutionEvent },
    /// pitlane moves the guests of an outage back to their original node.
    Failback { node: NodeName, progress: FailbackEvent },
    #[serde(rename = "guest-recovered")]
    GuestRecovered { guest: GuestId, name: String, node: NodeName, down: Period },
    #[serde(rename = "line-marked")]
    RestoreMarked { guest: GuestId, name: String, by: Person, mark: String, reason: String },
    #[serde(rename = "outage-cause-gone")]
    OutageCauseGone { node: NodeName },
    #[serde(rename = "outage-over")]
    OutageOver { node: NodeName, guests: Vec<GuestOutcome> },
    #[serde(rename = "outage-closed")]
    OutageClosed {
        node: NodeName,
        by: Person,
        /// The guests that had not moved back to the node.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        away: Vec<GuestId>,
    },
    #[serde(rename = "vendor-noted")]
    VendorNoted { by: Person, entry: VendorEntry },
    /// A post was withdrawn from the status page, or a whole incident if `id` equals `incident`.
    #[serde(rename = "status-withdrawn")]
    StatusWithdrawn { id: String, incident: String, by: Option<Person>, reason: String },
}
