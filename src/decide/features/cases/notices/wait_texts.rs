//! Which waits of a case become notices, how urgent they are, and what advice they give.

use super::repetition::is_waiting_for_backup;
use pitlane_model::case::{Case, Phase};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::wait::{
    AlarmWait, ApprovalWait, BudgetWait, CephWait, CheckWait, ClusterWait, CustomerWait, DiskStep, DrainWait,
    GuestWait, HaWait, MaintenanceWait, PartWait, RepairWait, StorageWait, TargetWait, Wait, WorkWait,
};

use super::facts::summarize_cause;
use crate::features::notices::format_line;
use crate::features::notices::{NoticeText, notice_text, short_hash};
use crate::features::preflight::is_only_window_closed;

const WAITS: &str = "keeps its changes in place and waits.";
const STARTS_NOTHING: &str = "starts nothing new and keeps its changes in place.";
const KEEPS_MAINTENANCE: &str = "keeps the HA maintenance, and with it the node out.";
const UNLOCKS_NOTHING: &str = "unlocks no guest, and waits.";

/// The notice for a wait, if it has one.
pub(super) fn notice_for_wait(wait: &Wait, case: &Case) -> Option<NoticeText> {
    page_for_unsafe_work(wait, case).or_else(|| page_for_stuck_work(wait, case)).or_else(|| tell_of_wait(wait, case))
}

/// Somebody may be about to switch the node off.
fn page_for_unsafe_work(wait: &Wait, case: &Case) -> Option<NoticeText> {
    let Case { id, node, .. } = case;
    let page = |subject, title, does, todo| notice_text(Page(PageCause::UnsafeWork), subject, title, does, todo);
    let stop_work = |subject, does, next_step: &str| {
        let todo = format!("stop the work at once, then {next_step}. pitlane show {id}");
        page(subject, format!("{node} must not be switched off: {wait}"), does, todo)
    };

    Some(match wait {
        Wait::Alarm(AlarmWait::SecondFailure { what, .. }) => {
            let todo = format!("look at the other failure first; pitlane cancel {id} undoes all changes");
            page("second-failure", format!("second failure while {node} is out: {what}"), STARTS_NOTHING, todo)
        }
        Wait::Part(PartWait::PartNeeded { .. }) => {
            let todo = format!("see that nobody pulls it; {}", wait.remedy_for_case(*id));
            page(wait.name(), wait.to_string(), "shows the job sheet in red, and warns on the work order.", todo)
        }
        Wait::Ceph(CephWait::MonQuorumAtRisk { .. }) => {
            stop_work("monitors", STARTS_NOTHING, "bring the other monitors back")
        }
        Wait::Cluster(ClusterWait::QuorumAtRisk { .. }) | Wait::Storage(StorageWait::NodeServesStorage { .. }) => {
            stop_work(wait.name(), "keeps its changes in place, and continues when that is fixed.", &wait.remedy())
        }
        // pitlane's own update waits by itself, and so does a drain that has not handed the node over.
        Wait::Storage(StorageWait::DrbdCatchingUp { .. })
            if !matches!(case.phase, Phase::HandedOver { .. }) || case.active_helper_work().is_some() =>
        {
            return None;
        }
        Wait::Storage(StorageWait::DrbdCatchingUp { .. } | StorageWait::DrbdNeedsNode { .. }) => {
            stop_work(wait.name(), "keeps its changes in place, and continues when that is fixed.", &wait.remedy())
        }
        Wait::Drain(DrainWait::GuestsStartedOnNode { .. }) => {
            let does = "moves only what was planned, so it leaves them there.";
            stop_work("came-aboard", does, "move them away or shut them down")
        }
        Wait::Drain(DrainWait::UndoneByHand { .. }) => {
            let todo = wait.remedy_for_case(*id).into();
            page(wait.name(), format!("{node}: {wait}"), "sets no flag again, and moves no guest.", todo)
        }
        _ => return None,
    })
}

/// The node stays out until an operator acts.
fn page_for_stuck_work(wait: &Wait, case: &Case) -> Option<NoticeText> {
    let Case { id, node, .. } = case;
    let is_returning = matches!(case.phase, Phase::GivingBack { .. });
    let is_given_up = |guest| case.owed.tries.get(guest).is_some_and(|tries| tries.given_up);

    let (subject, does) = match wait {
        Wait::Target(TargetWait::NoTarget { .. }) | Wait::Storage(StorageWait::GuestServesStorage { .. })
            if is_returning =>
        {
            ("return-waits".to_owned(), "leaves the guests where they run, and goes on when that is fixed.")
        }
        Wait::Storage(StorageWait::GuestServesStorage { .. }) => {
            (wait.name().to_owned(), "moves no further guest, and goes on when that is fixed.")
        }
        Wait::Drain(DrainWait::MoveFails { guest, next: Some(_), .. }) => {
            (format!("move-fails-{guest}"), "retries automatically, each time after a longer pause, ten times in all.")
        }
        Wait::Drain(DrainWait::MoveFails { guest, .. }) => {
            (format!("move-fails-{guest}"), "does not retry that guest automatically.")
        }
        // A guest that was moved back has already had its own notice.
        Wait::Guest(GuestWait::Unmovable { guest, .. }) if case.is_holding_node() && !is_given_up(guest) => {
            (format!("unmovable-{guest}"), WAITS)
        }
        Wait::Guest(GuestWait::StartedByBoot { guest, error: Some(_), .. }) => {
            (format!("{}-{guest}", wait.name()), "does not stop it by force, and closes the case when it is off.")
        }
        Wait::Customer(CustomerWait::HarmNotAnnounced { .. }) => (wait.name().to_owned(), WAITS),
        Wait::Repair(RepairWait::NodeDiffers { .. }) => {
            let subject = format!("{}-{}", wait.name(), short_hash(&wait.deduplication_key()));
            (subject, "moves no guest back, and goes on when that is fixed or accepted.")
        }
        Wait::Work(WorkWait::HaFailbackToOlder { .. }) => (wait.name().to_owned(), KEEPS_MAINTENANCE),
        Wait::Ha(HaWait::HaFailbackCpuMismatch { guest, .. }) => (format!("unlike-{guest}"), KEEPS_MAINTENANCE),
        Wait::Ha(HaWait::HaStuck { guest, .. }) => {
            (format!("ha-stuck-{guest}"), "waits, because HA moves its own guests and tries again by itself.")
        }
        _ => return None,
    };

    let title = match wait {
        Wait::Repair(RepairWait::NodeDiffers { .. }) => wait.to_string(),
        _ if is_returning => format!("the return to {node} waits: {wait}"),
        _ => format!("{node}: {wait}"),
    };
    // A title is cut, and this reason comes last in it.
    let reason = if let Wait::Ha(HaWait::HaFailbackCpuMismatch { why, .. }) = wait {
        format!(" The reason: {why}.")
    } else {
        String::new()
    };
    Some(notice_text(
        Page(PageCause::WorkStuck),
        &subject,
        title,
        &format!("{does}{reason}"),
        wait.remedy_for_case(*id).into(),
    ))
}

/// What can wait until the morning.
fn tell_of_wait(wait: &Wait, case: &Case) -> Option<NoticeText> {
    let Case { id, node, .. } = case;
    let is_returning = matches!(case.phase, Phase::GivingBack { .. });
    let tell =
        |subject: &str, title, does: &str| notice_text(Tell, subject, title, does, wait.remedy_for_case(*id).into());
    let tell_of_refusal = |subject: &str, title| NoticeText {
        facts: list_reasons(wait).iter().map(|reason| format_line("Why not", &reason.to_string())).collect(),
        ..tell(subject, title, "waits, and goes on when it may.")
    };
    let tell_plainly = |does| tell(wait.name(), format!("{node}: {wait}"), does);

    Some(match wait {
        Wait::Drain(DrainWait::GuestsStartedAtBoot { .. }) => {
            tell_plainly("keeps the node out until the work is done.")
        }
        // Proxmox never clears the lock of a migration that was killed.
        Wait::Guest(GuestWait::GuestLocked { guest, lock, .. })
            if lock == "migrate" && case.owed.tries.contains_key(guest) =>
        {
            tell(&format!("locked-{guest}"), format!("{node}: {wait} after its migration failed"), UNLOCKS_NOTHING)
        }
        Wait::Guest(GuestWait::LockLeftBehind { guest, .. }) if is_returning => {
            tell(&format!("locked-{guest}"), format!("the return to {node} waits: {wait}"), UNLOCKS_NOTHING)
        }
        Wait::Ha(HaWait::HaGuestInError { .. }) | Wait::Work(WorkWait::WorkHangs { .. }) if case.is_holding_node() => {
            tell_plainly(WAITS)
        }
        Wait::Part(PartWait::SparesUnread { .. }) => {
            tell(wait.name(), wait.to_string(), "shows the job sheet in red until it can.")
        }
        Wait::DiskStep(step) => return tell_of_disk_step(step, wait, case),
        Wait::Cluster(ClusterWait::NodeNotBack) => tell_plainly(WAITS),
        Wait::Ha(HaWait::HaDisarmed) if case.is_holding_node() => {
            let does = "keeps its changes in place; HA accepts no requests and moves no guests.";
            tell("ha-disarmed", format!("{node}: {wait}, and the case cannot go on"), does)
        }
        Wait::Maintenance(MaintenanceWait::NoMaintenanceCall { .. }) => {
            let title = format!("{node}: HA maintenance cannot be switched, and the case cannot go on");
            tell("no-maintenance-call", title, &format!("waits, because {wait}."))
        }
        Wait::Approval(ApprovalWait::Approval { .. }) if case.is_only_for_failure() => {
            let todo =
                format!("if it needs no repair, end its case on the case's page; pitlane show {id} has the command");
            let does = "drains it for a repair only if a person approves that.";
            notice_text(Tell, &subject_of_approval_request(case), format!("{node} is back; end its case"), does, todo)
        }
        Wait::Approval(ApprovalWait::Approval { .. }) => {
            let title = format!("{}; approve {}", summarize_cause(case), name_planned_work(case));
            let does = if case.has_old_approval {
                format!("has not followed this work, and asks again. If it is over: pitlane cancel {id}")
            } else {
                "waits; nothing is changed until a person agrees.".to_owned()
            };
            let text = tell(&subject_of_approval_request(case), title, &does);
            let todo =
                format!("read and approve the plan on the case's page; or pitlane show {id}, then {}", text.todo);
            NoticeText { todo: todo + &describe_other_way(case), ..text }
        }
        Wait::Approval(ApprovalWait::SecondPerson { hash, .. }) => {
            let does = "waits; nothing is changed until a second person agrees.";
            let title =
                format!("{}; a second person has to approve {}", summarize_cause(case), name_planned_work(case));
            tell(&format!("approve-too-{}", hash.short_form()), title, does)
        }
        Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons })
            if is_only_window_closed(reasons) =>
        {
            tell_of_refusal("waits-for-its-window", format!("{node} waits for its window"))
        }
        // The part's sensor is about to end the case as repaired.
        Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons })
            if reasons.iter().any(has_redundant_part_recovered) =>
        {
            return None;
        }
        Wait::Check(CheckWait::NotInPlaceNow { .. }) => {
            let title = format!("{node}: {} fails, and cannot be replaced in place now", case.name_part_in_place()?);
            tell_of_refusal("may-not-leave", title)
        }
        _ if is_waiting_for_backup(wait) => {
            let text =
                tell_of_refusal("may-not-leave", format!("{}; the drain waits for a backup", summarize_cause(case)));
            NoticeText { todo: format!("nothing, unless the backup hangs{}", describe_other_way(case)), ..text }
        }
        Wait::Check(CheckWait::Verdict { .. }) | Wait::Budget(BudgetWait::TimeBoxTooShort { .. }) => {
            let title = if case.faults.is_empty() {
                format!("{node} cannot be drained now")
            } else {
                format!("{}, but {node} cannot be drained now", summarize_cause(case))
            };
            let text = tell_of_refusal("may-not-leave", title);
            let offer = case.offered_repair_in_place().map(|_| describe_other_way(case));
            NoticeText { todo: format!("{}{}", text.todo, offer.unwrap_or_default()), ..text }
        }
        _ => return None,
    })
}

fn has_redundant_part_recovered(reason: &Wait) -> bool {
    let Wait::Alarm(AlarmWait::FaultNotReported { fault }) = reason else { return false };
    InPlaceKind::of_redundant_part(&fault.class).is_some()
}

fn list_reasons(wait: &Wait) -> &[Wait] {
    match wait {
        Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons }) => reasons,
        _ => std::slice::from_ref(wait),
    }
}

fn name_planned_work(case: &Case) -> &'static str {
    if case.in_place.is_some() { "its replacement" } else { "the drain" }
}

/// A line with the command for whoever prefers a drain to a repair in place, or the reverse.
fn describe_other_way(case: &Case) -> String {
    match case.offered_repair_in_place() {
        Some(part) => format!("\nTo have {part} replaced while the node runs: pitlane approve {} --in-place", case.id),
        None if case.in_place.is_some() => format!("\nTo empty the node first: pitlane drain {}", case.node),
        None => String::new(),
    }
}

/// Each command has a line of its own, so that it can be copied.
fn tell_of_disk_step(step: &DiskStep, wait: &Wait, case: &Case) -> Option<NoticeText> {
    let node = &case.node;
    let next = match step {
        DiskStep::OsdsEmptying { .. } => return None,
        DiskStep::MarkOsdsOut { .. } => "mark it out",
        DiskStep::RemoveOsds { .. } => "destroy the OSD",
        DiskStep::CreateOsd { .. } => "create the new OSD",
        DiskStep::TakeMemberOffline { .. } => "take it offline",
        DiskStep::ReplaceMember { .. } => "put the new disk into the pool",
    };
    let then = match step {
        DiskStep::MarkOsdsOut { .. } => "tells you when the data has moved",
        _ if step.precedes_swap() => "then has the disk swapped",
        _ => "then verifies the repair",
    };

    let subject = format!("{}-{}", wait.name(), short_hash(&wait.deduplication_key()));
    let title =
        format!("{node}: replace {}; {next}", case.name_part_in_place().unwrap_or_else(|| "the disk".to_owned()));
    let todo = format!("{wait}. As root on {node}:\n  {}", step.commands().join("\n  "));
    Some(notice_text(Tell, &subject, title, &format!("waits for this step, and {then}."), todo))
}

/// A plan changes with every guest that comes or goes. So operators are asked again only after somebody has decided
/// something about the case, such as an approval that has become void.
fn subject_of_approval_request(case: &Case) -> String {
    let decided_at = case.last_decision.as_ref().map(|decision| decision.at);
    format!("approve-{}", decided_at.unwrap_or_default().max(case.phase.since()).as_millisecond())
}
