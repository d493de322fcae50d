//! The texts of the watch's notifications.

use pitlane_model::guest_watch::{GuestTrouble, GuestWatch, WatchedGuest};
use pitlane_model::ids::GuestId;
use pitlane_model::journal::DrainEvent;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::observed::GuestKind;

use super::findings::Finding;
use crate::features::notices::{NoticeText, notice_text};

pub(super) fn write_notice(
    watch: &GuestWatch,
    id: GuestId,
    guest: &WatchedGuest,
    finding: &Finding,
    event: &DrainEvent,
) -> NoticeText {
    let node = &guest.node;
    let title = event.to_string().trim_end_matches('.').to_owned();
    let page = |does: &str, todo| {
        notice_text(Page(PageCause::GuestDown), &format!("after-move-{id}"), title.clone(), does, todo)
    };
    let find_cause = match guest.kind {
        GuestKind::Qemu => format!("read the journal of {node}, and compare the processors of the two nodes"),
        GuestKind::Lxc => format!("read the journal of {node}"),
    };

    match finding {
        Finding::Trouble(GuestTrouble::Silent) => page(
            &format!(
                "leaves it as it is, and sends no further guest to {node}. QEMU runs it, but for 90 s its balloon driver has not reported, and it has neither sent nor written anything."
            ),
            format!(
                "open its console. If it has crashed, {find_cause}; then qm reset {id}, as root on {node}. If it is well, pitlane retry {}",
                watch.case
            ),
        ),
        Finding::Trouble(GuestTrouble::Hung(_)) => page(
            "does not reset it, because that would discard its memory.",
            format!("{find_cause}; then qm resume {id}, or qm stop {id} and qm start {id}, as root on {node}"),
        ),
        Finding::Trouble(GuestTrouble::Off) => page(
            "leaves it off, because its owner may have shut it down from inside.",
            format!("{find_cause}. If it should run: {} start {id}, as root on {node}", guest.kind.cli_command()),
        ),
        Finding::Restarted => notice_text(
            Tell,
            &format!("restarted-{id}"),
            title,
            "goes on watching it.",
            format!("unless its owner did that, {find_cause}"),
        ),
        Finding::Recovered(_) => notice_text(Tell, &format!("recovered-{id}"), title, "goes on.", "nothing".to_owned()),
    }
}
