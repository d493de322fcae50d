//! The watch's notifications. A bad node or a stalled storage hits many guests at once, so those of one node that have
//! the same finding share a notice, and only the first of them wake somebody.

use pitlane_model::guest_watch::{GuestTrouble, GuestWatch, TroubleState, WatchedGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::NoticeId;
use pitlane_model::observed::GuestKind;
use pitlane_model::rules::AutomationMode;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_guest_ids;

use super::findings::Finding;
use crate::features::notices::{NoticeDraft, NoticeText, add_notice, format_line, notice_text, raise_need};
use crate::view::DecisionView;

/// So many IDs fit into one line of a notice.
const GUESTS_IN_LINE: usize = 15;

/// The guests of one node that have the same finding.
pub(super) struct FindingGroup {
    node: NodeName,
    finding: Finding,
    /// Never empty.
    guests: Vec<GuestId>,
    /// That of the first guest.
    event: DrainEvent,
}

pub(super) fn add_to_group(
    groups: &mut Vec<FindingGroup>,
    id: GuestId,
    guest: &WatchedGuest,
    finding: Finding,
    event: DrainEvent,
) {
    match groups.iter_mut().find(|group| group.node == guest.node && group.finding == finding) {
        Some(group) => group.guests.push(id),
        None => groups.push(FindingGroup { node: guest.node.clone(), finding, guests: vec![id], event }),
    }
}

pub(super) fn notify_of_group(
    watch: &GuestWatch,
    mut group: FindingGroup,
    is_case_open: bool,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let earlier = list_guests_reported_earlier(watch, &group);
    let mut earlier_pages = earlier.iter().map(|id| NoticeId::for_case(watch.case, &subject_of_page(*id)));
    let open_page = earlier_pages.find(|page| view.state.needs.iter().any(|need| need.notice == *page));
    group.guests.extend(earlier);

    let mut draft = draft_notice(watch, &group, view);
    // The case's own closing notice has been sent, and cannot end this incident.
    draft.over = !is_case_open && !group.finding.is_failure() && !watch.has_reported_trouble();

    if let Some(page) = open_page {
        let mut need = draft_notice(watch, &group, view);
        need.text.subject = page.0;
        raise_need(&need, view, decision);
        draft.text.kind = Tell;
    }
    add_notice(draft, true, view, decision);
}

/// The other guests of the node that still have the group's trouble.
fn list_guests_reported_earlier(watch: &GuestWatch, group: &FindingGroup) -> Vec<GuestId> {
    let Finding::Trouble(kind) = &group.finding else { return Vec::new() };
    let has_same_trouble = |guest: &WatchedGuest| {
        let is_same = guest.trouble().is_some_and(|open| open.kind == *kind && open.state == TroubleState::Reported);
        is_same && guest.node == group.node
    };
    let others = watch.guests.iter().filter(|(id, guest)| !group.guests.contains(id) && has_same_trouble(guest));
    others.map(|(id, _)| *id).collect()
}

fn subject_of_page(first: GuestId) -> String {
    format!("after-move-{first}")
}

fn draft_notice(watch: &GuestWatch, group: &FindingGroup, view: &DecisionView) -> NoticeDraft {
    let mut guests = group.guests.clone();
    guests.sort_unstable();

    let mut facts = vec![format_line("Reason", &format!("it was moved for the maintenance of {}", watch.node))];
    if guests.len() > 1 {
        let ids: Vec<String> = guests.iter().map(ToString::to_string).collect();
        facts.extend(ids.chunks(GUESTS_IN_LINE).map(|line| format_line("Guests", &line.join(", "))));
    }

    let text = write_notice(watch, group, write_title(group, &guests));
    let subject = NoticeId::for_case(watch.case, &text.subject).0;
    let draft = NoticeDraft::new(NoticeText { subject, facts, ..text }, view);
    let draft = draft.under_policy(view.rules.find_policy(&watch.policy), view);

    // The guest was moved, even if the mode has changed to `observe` since.
    let mode = draft.mode.max(AutomationMode::Approve);
    NoticeDraft { node: Some(watch.node.clone()), case: Some(watch.case), mode, ..draft }
}

fn write_title(group: &FindingGroup, guests: &[GuestId]) -> String {
    if guests.len() == 1 {
        return group.event.to_string().trim_end_matches('.').to_owned();
    }

    let node = &group.node;
    let predicate = match &group.finding {
        Finding::Trouble(trouble) => format!("{} after its move", trouble.describe_on(node)),
        Finding::Restarted => format!("crashed or shut itself down on {node} after its move, and was restarted"),
        Finding::Recovered(_) => format!("has recovered on {node}"),
    };
    format!("Each of {} {predicate}", format_guest_ids(guests))
}

fn write_notice(watch: &GuestWatch, group: &FindingGroup, title: String) -> NoticeText {
    let node = &group.node;
    let first = group.guests[0];
    let id = if group.guests.len() == 1 { first.to_string() } else { "ID".to_owned() };
    let page =
        |does: &str, todo| notice_text(Page(PageCause::GuestDown), &subject_of_page(first), title.clone(), does, todo);

    let has_kind = |kind| group.guests.iter().any(|id| watch.guests[id].kind == kind);
    let find_cause = if has_kind(GuestKind::Qemu) {
        format!("read the journal of {node}, and compare the processors of the two nodes")
    } else {
        format!("read the journal of {node}")
    };
    let kinds = [GuestKind::Qemu, GuestKind::Lxc].into_iter().filter(|kind| has_kind(*kind));
    let start = kinds.map(|kind| format!("{} start {id}", kind.cli_command())).collect::<Vec<_>>().join(" or ");

    match &group.finding {
        Finding::Trouble(GuestTrouble::Silent) => page(
            &format!(
                "leaves it as it is, and sends no further guest to {node}. QEMU runs it, but for 90 s its balloon driver has not reported, and it has neither sent nor written anything."
            ),
            format!(
                "open its console. If it has crashed, {find_cause}; then qm reset {id}, as root on {node}. If it is well, pitlane retry {}",
                watch.case
            ),
        ),
        Finding::Trouble(GuestTrouble::CutOff) => page(
            &format!(
                "leaves it running, and sends no further guest to {node}. It received traffic before its move, but next to none for 90 s."
            ),
            format!(
                "try to reach it. If that fails, migrate it back, and check its bridge and VLAN on {node} and on that node's switch ports. If it is well, pitlane retry {}",
                watch.case
            ),
        ),
        Finding::Trouble(GuestTrouble::Hung(state)) => {
            let find_cause = if state == "io-error" { format!("check its storages on {node}") } else { find_cause };
            let todo =
                format!("{find_cause}; then qm resume {id}, or qm stop {id} and qm start {id}, as root on {node}");
            let text = page("does not reset it, because that would discard its memory.", todo);
            if group.guests.len() > 1 {
                return text;
            }
            let title = format!(
                "guest {id} ({}) hangs on {node}; resume or restart it",
                sanitize_name(&watch.guests[&first].name)
            );
            NoticeText { title, ..text }
        }
        Finding::Trouble(GuestTrouble::Off) => page(
            "leaves it off, because its owner may have shut it down from inside.",
            format!("{find_cause}. If it should run: {start}, as root on {node}"),
        ),
        Finding::Restarted => notice_text(
            Tell,
            &format!("restarted-{first}"),
            title,
            "goes on watching it.",
            format!("unless its owner did that, {find_cause}"),
        ),
        Finding::Recovered(_) => {
            notice_text(Tell, &format!("recovered-{first}"), title, "goes on.", "nothing".to_owned())
        }
    }
}
