//! Which waits of a case become notices, how urgent they are, and what advice they give.

use pitlane_model::case::{Case, Phase};
use pitlane_model::notice::NoticeUrgency::{Page, Tell};
use pitlane_model::wait::{
    AlarmWait, ApprovalWait, BudgetWait, CephWait, CheckWait, ClusterWait, DrainWait, GuestWait, HaWait,
    MaintenanceWait, RepairWait, StorageWait, TargetWait, Wait, WorkWait,
};

use crate::features::notices::{NoticeText, notice_text, short_hash};
use crate::features::preflight::is_only_window_closed;

/// The notice for a wait that has just been journaled, if it has one.
pub(super) fn notice_for_wait(wait: &Wait, case: &Case) -> Option<NoticeText> {
    let id = case.id;
    let node = &case.node;
    let show = format!("pitlane show {id}");
    let is_returning = matches!(case.phase, Phase::GivingBack { .. });
    let text = match wait {
        Wait::Alarm(AlarmWait::SecondFailure { what: event, .. }) => notice_text(
            Page,
            "second-failure",
            format!("second failure while {node} is out: {event}"),
            "starts nothing new and keeps its changes in place.",
            format!("look at the other failure first; pitlane cancel {id} undoes all changes"),
        ),
        Wait::Ceph(CephWait::MonQuorumAtRisk { .. }) => notice_text(
            Page,
            "monitors",
            format!("{node} must not be switched off: {wait}"),
            "starts nothing new and keeps its changes in place.",
            format!("stop the work at once, then bring the other monitors back. {show}"),
        ),
        Wait::Cluster(ClusterWait::QuorumAtRisk { .. }) | Wait::Storage(StorageWait::NodeServesStorage { .. }) => {
            notice_text(
                Page,
                wait.name(),
                format!("{node} must not be switched off: {wait}"),
                "keeps its changes in place, and continues when that is fixed.",
                format!("stop the work at once, then {}. {show}", wait.remedy()),
            )
        }
        Wait::Storage(StorageWait::GuestServesStorage { .. }) if !is_returning => notice_text(
            Page,
            wait.name(),
            format!("the drain of {node} waits: {wait}"),
            "moves no further guest, and goes on when that is fixed.",
            format!("{}. {show}", wait.remedy()),
        ),
        Wait::Drain(DrainWait::GuestsStartedOnNode { .. }) => notice_text(
            Page,
            "came-aboard",
            format!("{node} must not be switched off: {wait}"),
            "moves only what was planned, so it leaves them there.",
            format!("stop the work at once, then move them away or shut them down. {show}"),
        ),
        Wait::Drain(DrainWait::UndoneByHand { .. }) => notice_text(
            Page,
            wait.name(),
            format!("{node}: {wait}"),
            "sets no flag again, and moves no guest.",
            format!("{}. {show}", wait.remedy_for_case(case.id)),
        ),
        Wait::Drain(DrainWait::MoveFails { guest, next, .. }) => notice_text(
            Page,
            &format!("move-fails-{guest}"),
            format!("{node}: {wait}"),
            match next {
                Some(_) => "retries automatically, each time after a longer pause, ten times in all.",
                None => "does not retry that guest automatically.",
            },
            wait.remedy_for_case(id).into(),
        ),
        // A guest that was moved back has already had its own notice.
        Wait::Guest(GuestWait::Unmovable { guest, .. })
            if case.is_holding_node() && !case.owed.tries.get(guest).is_some_and(|tries| tries.given_up) =>
        {
            notice_text(
                Page,
                &format!("unmovable-{guest}"),
                format!("{node}: {wait}"),
                "keeps its changes in place and waits.",
                wait.remedy_for_case(id).into(),
            )
        }
        Wait::Target(TargetWait::NoTarget { .. }) | Wait::Storage(StorageWait::GuestServesStorage { .. })
            if is_returning =>
        {
            notice_text(
                Page,
                "return-waits",
                format!("the return to {node} waits: {wait}"),
                "leaves the guests where they run, and goes on when that is fixed.",
                format!("{}. {show}", wait.remedy()),
            )
        }
        // Proxmox never clears the lock of a migration that was killed.
        Wait::Guest(GuestWait::GuestLocked { guest, lock, .. })
            if lock == "migrate" && case.owed.tries.contains_key(guest) =>
        {
            notice_text(
                Tell,
                &format!("locked-{guest}"),
                format!("{node}: {wait} after its migration failed"),
                "unlocks no guest, and waits.",
                wait.remedy_for_case(id).into(),
            )
        }
        Wait::Guest(GuestWait::LockLeftBehind { guest, .. }) if is_returning => notice_text(
            Tell,
            &format!("locked-{guest}"),
            format!("the return to {node} waits: {wait}"),
            "unlocks no guest, and waits.",
            wait.remedy_for_case(id).into(),
        ),
        Wait::Repair(RepairWait::NodeDiffers { .. }) => notice_text(
            Page,
            &format!("{}-{}", wait.name(), short_hash(&wait.deduplication_key())),
            wait.to_string(),
            "moves no guest back, and goes on when that is fixed or accepted.",
            wait.remedy_for_case(id).into(),
        ),
        Wait::Work(WorkWait::HaFailbackToOlder { .. }) => notice_text(
            Page,
            wait.name(),
            format!("the return to {node} waits: {wait}"),
            "keeps the HA maintenance, and with it the node out.",
            wait.remedy_for_case(id).into(),
        ),
        Wait::Ha(HaWait::HaStuck { guest, .. }) => notice_text(
            Page,
            &format!("ha-stuck-{guest}"),
            format!("{node}: {wait}"),
            "waits: HA moves its own guests, and tries again by itself.",
            wait.remedy_for_case(id).into(),
        ),
        Wait::Ha(HaWait::HaFailbackCpuMismatch { guest, why, .. }) => notice_text(
            Page,
            &format!("unlike-{guest}"),
            format!("{node}: HA would move guest {guest} back to a different CPU"),
            &format!("keeps the HA maintenance, and with it the node out: {why}."),
            wait.remedy_for_case(id).into(),
        ),
        Wait::Ha(HaWait::HaGuestInError { .. }) | Wait::Work(WorkWait::WorkHangs { .. }) if case.is_holding_node() => {
            notice_text(
                Tell,
                wait.name(),
                format!("{node}: {wait}"),
                "keeps its changes in place and waits.",
                wait.remedy_for_case(id).into(),
            )
        }
        Wait::Ha(HaWait::HaDisarmed) if case.is_holding_node() => notice_text(
            Tell,
            "ha-disarmed",
            format!("{node}: {wait}, and the case cannot go on"),
            "keeps its changes in place; HA accepts no requests and moves no guests.",
            wait.remedy_for_case(id).into(),
        ),
        Wait::Maintenance(MaintenanceWait::NoMaintenanceCall { .. }) => notice_text(
            Tell,
            "no-maintenance-call",
            format!("{node}: HA maintenance cannot be switched, and the case cannot go on"),
            &format!("waits, because {wait}."),
            wait.remedy_for_case(id).into(),
        ),
        Wait::Approval(ApprovalWait::Approval { hash }) => notice_text(
            Tell,
            &format!("approve-{}", hash.short_form()),
            format!("{node} needs a drain: approve plan {}?", hash.short_form()),
            "waits; nothing is changed until a person agrees.",
            format!(
                "read and approve the plan on the case's page; or {show}, then pitlane approve {id} --plan {}",
                hash.short_form()
            ),
        ),
        Wait::Approval(ApprovalWait::SecondPerson { hash, .. }) => notice_text(
            Tell,
            &format!("approve-too-{}", hash.short_form()),
            format!("{node} needs a drain: {wait}"),
            "waits; nothing is changed until a second person agrees.",
            wait.remedy_for_case(id).into(),
        ),
        Wait::Check(CheckWait::Verdict { reasons } | CheckWait::NotInPlaceNow { reasons })
            if is_only_window_closed(reasons) =>
        {
            notice_text(
                Tell,
                "waits-for-its-window",
                format!("{node} waits for its window"),
                &format!("waits: {wait}."),
                wait.remedy_for_case(id).into(),
            )
        }
        Wait::Check(CheckWait::Verdict { .. } | CheckWait::NotInPlaceNow { .. })
        | Wait::Budget(BudgetWait::TimeBoxTooShort { .. }) => notice_text(
            Tell,
            "may-not-leave",
            if case.faults.is_empty() {
                format!("{node} cannot be drained now")
            } else {
                format!("{node} has a fault and cannot be drained now")
            },
            &format!("waits: {wait}."),
            wait.remedy_for_case(id).into(),
        ),
        _ => return None,
    };
    Some(text)
}
