//! The forms for the secondary actions on a case, such as calling it off, retrying moves or adding a note.

use std::collections::BTreeMap;

use maud::{Html, html};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::observation::Observed;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::owed::GuestLocation;
use pitlane_model::roles::AccessRight;
use pitlane_model::rules::SiteFeatures;
use pitlane_model::text::words::{format_count, format_guest_ids};
use pitlane_model::wait::{GuestWait, Wait, WorkWait};

use super::forms::{render_decision_form, render_idempotency_key_field, render_revision_field};
use super::roles::render_who_must_act;
use super::words;
use crate::auth::Caller;
use crate::recovery::vendor::render_vendor_form;

/// Further guests can be chosen under "More actions".
const TROUBLED_GUESTS_SHOWN: usize = 8;

/// Offers a plan with shutdowns, if only guests that cannot move keep the case from starting.
pub(crate) fn render_shutdown_offer(base_path: &str, caller: &Caller, case: &Case) -> Html {
    let offer = case.wait.as_ref().and_then(Wait::shutdown_offer);
    let Some(offer) = offer.filter(|_| caller.role.has_right(AccessRight::Operate)) else { return html! {} };

    let guests: Vec<GuestId> = offer.guests.iter().copied().collect();
    let ids: Vec<String> = guests.iter().map(GuestId::to_string).collect();
    let fields = html! {
        input type="hidden" name="node" value=(case.node);
        input type="hidden" name="shut_down" value=(ids.join(","));
        button.btn.main { "Ask for a plan that shuts down " (format_guest_ids(&guests)) }
    };
    render_decision_form(&format!("{base_path}/drain"), &Case::facts_of_node(&case.node, Some(case)), fields)
}

/// Renders a form that sends a request about the case. The form contains a hidden idempotency key, followed by
/// `fields`.
pub(crate) fn render_case_form(
    base_path: &str,
    case: CaseId,
    request_name: &str,
    css_class: &str,
    fields: Html,
) -> Html {
    html! {
        form class=[(!css_class.is_empty()).then_some(css_class)] method="post" action={ (base_path) "/cases/" (case) "/" (request_name) } {
            (render_idempotency_key_field())
            (fields)
        }
    }
}

/// Like [`render_case_form`], for a decision that is refused if the case has changed by the time it arrives.
pub(crate) fn render_case_decision_form(
    base_path: &str,
    case: &Case,
    request_name: &str,
    css_class: &str,
    fields: Html,
) -> Html {
    let fields = html! { (render_revision_field(&case.facts())) (fields) };
    render_case_form(base_path, case.id, request_name, css_class, fields)
}

/// A second abort would change nothing. A failed node does not count as back, because the turn that sees it back moves
/// its case on.
pub(crate) fn may_cancel_case(caller: &Caller, case: &Case) -> bool {
    case.may_be_aborted(false) && case.pending_cancellation().is_none() && caller.role.has_right(AccessRight::Operate)
}

pub(crate) fn render_cancel_case_form(base_path: &str, case: &Case, css_class: &str) -> Html {
    render_case_form(
        base_path,
        case.id,
        "abort",
        css_class,
        html! {
            // Calling off work that has not begun must not end work that somebody has begun since.
            @if matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. }) { (render_revision_field(&case.facts())) }
            p { @if case.has_work_to_repeat() { "The node returns to service without the failed work, and the rolling update stays halted." }
            @else if matches!(case.wait, Some(Wait::Work(WorkWait::WentDownInWork { .. } | WorkWait::NotBackAfterReboot { .. }))) { "Nothing moves while the node is down. When it is back, its guests migrate back without further work." }
            @else if case.is_updated_in_place() { "pitlane waits for a running installation. Then the case closes, and the rolling update halts." }
            @else if case.active_helper_work().is_some() { "pitlane waits for a running update job. Then the guests migrate back, and the rolling update halts." }
            @else if matches!(case.phase, Phase::HandedOver { .. }) { "The work order says that the work must stop. All changes are undone as soon as nobody works on the server." }
            @else if case.in_place.is_some() { "All changes are undone." } @else { "The guests migrate back, and all other changes are undone." } }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn.danger.wide { "Cancel the case" }
        },
    )
}

/// Offers a repair in place instead of a drain that has not begun, or the reverse, or neither if the part is replaced.
pub(crate) fn render_alternatives_to_plan(base_path: &str, caller: &Caller, case: &Case) -> Html {
    let node = &case.node;
    let is_stuck = matches!(case.wait, Some(Wait::Part(_)));
    let may_drain = case.in_place.is_some() && (matches!(case.phase, Phase::Preparing { .. }) || is_stuck);
    html! {
        @if let Some(part) = case.offered_repair_in_place().filter(|_| caller.role.has_right(AccessRight::Approve)) {
            section.card { h2 { "Without a drain?" } (render_case_decision_form(base_path, case, "approve-in-place", "", html! {
                p { (node) " can run without " (part) ". It can be replaced while the guests stay, if the server is built for that." }
                button.btn.wide { "Approve the repair in place" }
            })) }
        } @else if may_drain && caller.role.has_right(AccessRight::Operate) {
            section.card { h2 { "With a drain?" } (render_decision_form(&format!("{base_path}/drain"), &Case::facts_of_node(node, Some(case)), html! {
                input type="hidden" name="node" value=(node);
                p { "The guests leave " (node) " first. Nothing moves before that plan is approved." }
                button.btn.wide { "Ask for a plan to drain " (node) }
            })) }
        }
        @if case.is_untouched_repair() && caller.role.has_right(AccessRight::Report) { section.card {
            details.fold { summary { "The part is already replaced?" }
                (render_case_decision_form(base_path, case, "done", "", html! {
                    label { "What was done" input name="text" maxlength="400"; }
                    button.btn.wide { "Verify the repair" }
                }))
            }
        } }
    }
}

/// The form that closes the case instead of approving its plan.
pub(crate) fn render_decline_card(base_path: &str, caller: &Caller, case: &Case) -> Html {
    html! {
        @if case.approvable_plan().is_some() && caller.role.has_right(AccessRight::Operate) {
            section.card { h2 { "Not now?" } (render_case_decision_form(base_path, case, "abort", "", html! {
                label { "Reason" input name="text" required maxlength="400"; }
                button.btn.wide { "Close the case, leave " (case.node) " in service" }
            })) }
        }
    }
}

/// The guests for which a retry changes something, each with what is wrong.
pub(crate) fn describe_troubled_guests(case: &Case) -> BTreeMap<GuestId, &str> {
    let unhealthy =
        case.owed.unhealthy.keys().filter(|guest| !case.owed.is_hung(**guest)).map(|guest| (*guest, "it does not run"));
    let stranded = case.owed.guests.iter().filter_map(|(guest, debt)| match &debt.at {
        GuestLocation::Stays { node: Some(_), why } => Some((*guest, why.as_str())),
        _ => None,
    });
    let failed = case.owed.tries.iter().filter(|(_, tries)| tries.phase == case.phase.since());
    let crashed = case.owed.unanswered_failed_arrivals().map(|(guest, _)| (guest, "it stopped running in its move"));
    let silent = match &case.wait {
        Some(Wait::Guest(GuestWait::GuestSilent { guest, .. })) => Some((*guest, "it shows no sign of life")),
        Some(Wait::Guest(GuestWait::GuestCutOff { guest, .. })) => Some((*guest, "it receives no traffic")),
        _ => None,
    };
    crashed
        .chain(silent)
        .chain(unhealthy)
        .chain(stranded)
        .chain(failed.map(|(guest, tries)| (*guest, tries.why.as_str())))
        .collect()
}

/// Lists the guests in trouble, with a button for each and one for all.
pub(crate) fn render_retry_card(
    base_path: &str,
    caller: &Caller,
    case: &Case,
    cluster: Option<&ClusterSnapshot>,
) -> Html {
    let troubled = describe_troubled_guests(case);
    let operates = caller.role.has_right(AccessRight::Operate);
    let fields = html! {
        ul.list { @for (guest, why) in troubled.iter().take(TROUBLED_GUESTS_SHOWN) { li {
            @let name = words::guest_display_name(*guest, cluster);
            p { b { (name) } br; small { (words::to_sentence(why, 200)) } }
            @if operates { button.btn.whole name="guest" value=(guest) {
                @if case.owed.is_hung(*guest) { "Let other guests go to its node" } @else { "Try " (name) " again" }
            } }
        } } }
        @if operates && troubled.len() > 1 { button.btn.wide { "Try all " (troubled.len()) " again now" } }
    };
    html! { @if case.is_open() && !troubled.is_empty() { section.card {
        h2 { (format_count(troubled.len(), "guest")) " in trouble" }
        (render_case_form(base_path, case.id, "retry", "", fields))
        (render_who_must_act(caller, AccessRight::Operate))
    } } }
}

/// Renders one card with the note and, under "More actions", everything that is rarely needed.
pub(crate) fn render_secondary_case_actions(
    base_path: &str,
    caller: &Caller,
    case: &Case,
    observed: &Observed,
    offers_cancel: bool,
    site: SiteFeatures,
) -> Html {
    let may = |right| case.is_open() && caller.role.has_right(right);
    html! { section.card {
        @if may(AccessRight::Report) {
            details.fold { summary { "Add a note" } (render_case_form(base_path, case.id, "note", "", html! {
                label { "For everybody who reads this case" textarea name="text" rows="3" required maxlength="4000" {} }
                label.pick { input type="checkbox" name="call" value="yes"; span { "Call the operators now" } }
                button.btn { "Add the note" }
            })) }
        }
        details.fold.actions { summary { "More actions" }
            @if may(AccessRight::Report) && site.has_vendor_tickets() { details.fold { summary { "Record a vendor ticket" } (render_vendor_form(base_path, case.id)) } }
            @if may(AccessRight::Operate) { (render_rare_operator_forms(base_path, case, observed)) }
            @if case.is_open() { (words::render_manual_undo_commands(std::slice::from_ref(case))) }
            @if offers_cancel && may_cancel_case(caller, case) { details.fold { summary { "Cancel the case" } (render_cancel_case_form(base_path, case, "")) } }
            p { a href={ (base_path) "/audit/export?case=" (case.id) } { "Download its journal" } }
        }
    } }
}

fn may_accept_difference(case: &Case) -> bool {
    let waits_for_led = matches!(case.phase, Phase::GivingBack { .. }) && !case.owed.locate.is_empty();
    case.is_in_phase_to_accept_parts() || waits_for_led || !case.parts.comparison.open.is_empty()
}

fn may_let_ceph_heal(case: &Case, is_offline: bool, observed: &Observed) -> bool {
    let Some((host, _)) = &case.owed.noout else { return false };
    let has_down_osds = observed.ceph.last_value().is_some_and(|ceph| ceph.osds_on_host(host).any(|(_, osd)| !osd.up));
    !case.may_ceph_heal && case.is_node_out_for_ceph(is_offline, has_down_osds)
}

fn may_retire_node(case: &Case, is_offline: bool) -> bool {
    let is_retiring = matches!(case.phase, Phase::GivingBack { why: CaseEnding::Retired { .. }, .. });
    is_offline && case.is_in_phase_to_retire() && !is_retiring && case.conversation.undecided_report().is_none()
}

fn render_rare_operator_forms(base_path: &str, case: &Case, observed: &Observed) -> Html {
    let cluster = observed.pve.first.last_value();
    let is_offline = cluster.is_some_and(|cluster| !cluster.is_online(&case.node));
    // A guest that is known to be in trouble has a button of its own. A step that Proxmox refuses shows only in the wait.
    let is_stuck = case.wait.as_ref().is_some_and(Wait::needs_operator_action);
    let fold = |title: &str, request_name: &str, fields: Html| {
        html! { details.fold { summary { (title) } (render_case_decision_form(base_path, case, request_name, "", fields)) } }
    };
    html! {
        @if !case.owed.guests.is_empty() && is_stuck { (fold("Try a failed move or start again", "retry", html! {
            label { "Guest" select name="guest" { option value="" { "All that have failed" }
                @for guest in case.owed.guests.keys() { option value=(guest) { (words::guest_display_name(*guest, cluster)) } } } }
            button.btn { "Try it again now" }
        })) }
        @if may_accept_difference(case) { (fold("Accept a part that differs", "accept", html! {
            p { "A part, interface, service or storage differs from before, and that is intended: the health checks leave it out." }
            label { "Part " small.dim { "as the check names it" } input name="part" list="open-differences" required maxlength="400"; }
            datalist id="open-differences" { @for name in &case.parts.comparison.open { option value=(name) {} } }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn { "Accept the difference" }
        })) }
        @if may_let_ceph_heal(case, is_offline, observed) { (fold("Let Ceph make new copies", "heal", html! {
            p { "Clear noout, so that Ceph rebuilds the data of the disks that stay down." }
            button.btn { "Let Ceph heal" }
        })) }
        @if may_retire_node(case, is_offline) { (fold("The node does not come back", "retire", html! {
            p { (case.node) " does not come back: pitlane undoes its changes, and closes the case." }
            label { "Reason" input name="text" required maxlength="400"; }
            @if case.may_have_technician_at_work() {
                label.pick { input type="checkbox" name="hands_off" value="yes" required; span { "Nobody works on the server" } }
            }
            button.btn.danger { "Close without " (case.node) }
        })) }
    }
}
