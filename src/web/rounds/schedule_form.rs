//! The form that adds or changes a schedule, with its standing approval.

use std::collections::BTreeSet;

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Html, html};
use pitlane_model::request::RequestKind;
use pitlane_model::revision::{REVISION_FIELD, Revision};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::rounds::schedule::UpdateSchedule;
use pitlane_model::rules::rounds::{ApprovedDowntime, ChangeKind, RebootMode, RoundFile, RoundWork, StandingApproval};
use pitlane_model::typed_time::read_duration;

use super::round_fields::{RoundFields, fill_round_fields, format_optional_period};
use crate::WebState;
use crate::console::forms::{render_form_with_idempotency_key, submit_and_redirect};
use crate::console::kept_form::TypedFields;
use crate::console::login::FormSender;
use crate::error::HttpRefusal;

const CHANGE_LABELS: [(ChangeKind, &str); 7] = [
    (ChangeKind::Packages, "Ordinary packages"),
    (ChangeKind::Kernel, "Kernel, microcode and firmware packages, with the reboot"),
    (ChangeKind::Proxmox, "Proxmox VE, with QEMU, LXC, corosync and ZFS"),
    (ChangeKind::Ceph, "Ceph, with the reboot"),
    (ChangeKind::Removals, "The removal of packages"),
    (ChangeKind::Script, "The schedule's script, as it is on the nodes"),
    (ChangeKind::Reboot, "A reboot, for any reason"),
];
const DOWNTIME_LABELS: [(ApprovedDowntime, &str); 4] = [
    (ApprovedDowntime::Restart, "Containers restart when they move"),
    (ApprovedDowntime::RestartWithHook, "Containers with a local hook script restart"),
    (ApprovedDowntime::DiskCopy, "Containers are off while their disks are copied"),
    (ApprovedDowntime::Shutdown, "Guests that cannot move are shut down"),
];

fn change_field(kind: ChangeKind) -> String {
    format!("change_{}", kind.name())
}

fn downtime_field(kind: ApprovedDowntime) -> String {
    format!("downtime_{}", kind.name())
}

pub(super) async fn submit_schedule_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(typed): Form<TypedFields>,
) -> Result<Redirect, HttpRefusal> {
    let mut fields = RoundFields::new(&typed);
    let schedule = Box::new(parse_schedule(&web_state, &mut fields));
    fields.ensure_no_mistakes().map_err(HttpRefusal::Malformed)?;
    let save = RequestKind::Round(RoundRequest::SaveSchedule { schedule });
    submit_and_redirect(&web_state, &caller, save, typed.get("key"), "/schedules").await
}

/// Reads the schedule, and records its mistakes in `fields`.
fn parse_schedule(web_state: &WebState, fields: &mut RoundFields<'_>) -> UpdateSchedule {
    let name = fields.typed.get("name");
    let rules = &web_state.rules.rounds;
    let snapshot = web_state.last_turn.borrow().clone();
    let earlier = snapshot.state.schedules.saved.get(name).map(|saved| &saved.schedule);
    if rules.has_configured_schedule(name) {
        fields.add_mistake(
            "name",
            "the configuration has a schedule of this name; change it there, or choose another name",
        );
    }
    let mut schedule = UpdateSchedule {
        every: fields.parse_field("every", str::parse),
        reboot_due: fields.parse_field("reboot_due", read_duration),
        plan_ahead: fields.parse_field("plan_ahead", read_duration),
        standing_approval: parse_standing_approval(fields),
        file: fields.parse_round_file(name, earlier.map(|earlier| &earlier.file)),
    };
    // As in the configuration, an overdue reboot of one node does not reboot all.
    if schedule.reboot_due.is_some() {
        schedule.file.reboot.get_or_insert(RebootMode::IfNeeded);
    }
    // A form that is sent twice finds its own schedule.
    if fields.given_text("is_new").is_some() && earlier.is_some_and(|earlier| *earlier != schedule) {
        fields.add_mistake("name", "a schedule of this name exists; change that one, or choose another name");
    }
    let has_no_rule = fields.given_text("every").is_none() && fields.given_text("reboot_due").is_none();
    for (key, remedy) in schedule.mistakes_for_saving(&web_state.rules) {
        match key {
            "every" if has_no_rule => fields.add_mistake(key, "say when it runs, such as second Tuesday"),
            "every" => {}
            "when" if schedule.file.when.is_none() && !rules.calendars.is_empty() => {
                fields.add_mistake(key, "a schedule needs a window; choose a calendar");
            }
            _ => fields.add_mistake(key, remedy),
        }
    }
    schedule
}

fn parse_standing_approval(fields: &mut RoundFields<'_>) -> Option<StandingApproval> {
    let is_ticked = |field: String| fields.given_text(&field).is_some();
    let changes: BTreeSet<_> =
        CHANGE_LABELS.into_iter().map(|(kind, _)| kind).filter(|kind| is_ticked(change_field(*kind))).collect();
    let downtime: BTreeSet<_> =
        DOWNTIME_LABELS.into_iter().map(|(kind, _)| kind).filter(|kind| is_ticked(downtime_field(*kind))).collect();
    if changes.is_empty() && !downtime.is_empty() {
        fields.add_mistake(
            "standing_approval",
            "downtime alone approves nothing; choose a kind of change too, or no downtime",
        );
    }
    (!changes.is_empty()).then_some(StandingApproval { changes, downtime })
}

/// The form's values for a first schedule.
pub(super) fn fill_new_schedule_fields(web_state: &WebState) -> TypedFields {
    let when = web_state.rules.rounds.calendars.first().map(|calendar| calendar.name.clone());
    let file = RoundFile { refresh: true, when, ..RoundFile::new("", RoundWork::Upgrade) };
    let own = [("is_new", "yes"), ("every", "second Tuesday")];
    fill_round_fields(&file, own.map(|(field, value)| (field.to_owned(), value.to_owned())).into())
}

pub(super) fn fill_schedule_fields(schedule: &UpdateSchedule) -> TypedFields {
    let own = [
        (REVISION_FIELD, schedule.facts().revision().to_string()),
        ("name", schedule.name().to_owned()),
        ("every", schedule.every.as_ref().map(ToString::to_string).unwrap_or_default()),
        ("reboot_due", format_optional_period(schedule.reboot_due)),
        ("plan_ahead", format_optional_period(schedule.plan_ahead)),
    ];
    let ticked = schedule.standing_approval.iter().flat_map(|standing| {
        let changes = standing.changes.iter().copied().map(change_field);
        changes.chain(standing.downtime.iter().copied().map(downtime_field))
    });
    let own = own.into_iter().map(|(field, value)| (field.to_owned(), value));
    fill_round_fields(&schedule.file, own.chain(ticked.map(|field| (field, "yes".to_owned()))).collect())
}

pub(super) fn render_schedule_form(web_state: &WebState, typed: &TypedFields) -> Html {
    let mut fields = RoundFields::new(typed);
    let sent = fields.was_sent().then(|| parse_schedule(web_state, &mut fields));
    let snapshot = web_state.last_turn.borrow().clone();
    let saved = snapshot.state.schedules.saved.get(typed.get("name")).map(|saved| &saved.schedule);
    let saved = saved.filter(|_| fields.given_text("is_new").is_none());
    let facts = saved.map_or_else(UpdateSchedule::facts_of_free_name, UpdateSchedule::facts);
    let shown = Revision::parse(typed.get(REVISION_FIELD)).ok();
    // A form gets a newer revision only together with what it would replace.
    let outdated = sent.filter(|_| facts.ensure_unchanged(shown.as_ref()).is_err());
    let revision = shown.filter(|_| outdated.is_none()).unwrap_or_else(|| facts.revision());
    let button = match (&outdated, saved) {
        (None, _) => "Save the schedule",
        (Some(_), Some(_)) => "Replace the newer schedule",
        (Some(_), None) => "Save the removed schedule again",
    };
    let form = html! {
        input type="hidden" name=(REVISION_FIELD) value=(revision);
        @if fields.given_text("is_new").is_some() {
            input type="hidden" name="is_new" value="yes";
            (fields.render_input("name", "such as monthly", "text", true))
        } @else { input type="hidden" name="name" value=(typed.get("name")); (fields.render_mistake("name")) }
        (fields.render_text("every", "such as second Tuesday, Tuesday, or first Saturday of every third month"))
        (fields.render_text("reboot_due", "such as 14d; then leave the day empty"))
        (fields.render_text("plan_ahead", "empty for 7d if it is monthly, otherwise 2d"))
        (fields.render_round_fields(web_state, "Choose a calendar"))
        h2.rule { "Standing approval" }
        p.dim { "A plan that has only what you tick here runs without asking. For anything else, a person has to approve it." }
        (fields.render_mistake("standing_approval"))
        fieldset { legend { "Changes" } @for (kind, words) in CHANGE_LABELS { (fields.render_checkbox(&change_field(kind), words)) } }
        fieldset { legend { "Downtime of guests " small.dim { "live migration is always approved" } }
            @for (kind, words) in DOWNTIME_LABELS { (fields.render_checkbox(&downtime_field(kind), words)) } }
        button.btn.main { (button) }
    };
    html! {
        @if let Some(sent) = &outdated { (render_differences(saved, sent)) }
        section.card.narrow { h2 { "When and what" } (render_form_with_idempotency_key(&format!("{}/schedules", web_state.base_path()), form)) }
    }
}

/// What the form would change in a schedule that somebody else has saved or removed since it was loaded.
fn render_differences(saved: Option<&UpdateSchedule>, sent: &UpdateSchedule) -> Html {
    html! { section.card.narrow { h2 { "What your form would change" }
        @if let Some(saved) = saved {
            @let settings = saved.describe_settings().into_iter().zip(sent.describe_settings());
            table.stack.tight {
                thead { tr { @for head in ["Setting", "Saved meanwhile", "In your form"] { th scope="col" { (head) } } } }
                tbody { @for ((key, theirs), (_, yours)) in settings.filter(|(theirs, yours)| theirs != yours) { tr {
                    th scope="row" { code { (key) } } td data-of="Saved" { (theirs) } td data-of="Yours" { (yours) }
                } } }
            }
        } @else { p { "It would bring back the removed schedule " (sent.name()) ", in which " (sent.describe_approval()) "." } }
    } }
}
