//! The web UI's page for managing the status page: the next promised update, the incidents, the operators' shift, and
//! the static copy of the status page at another site.

use axum::Form;
use axum::extract::State;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Html, html};
use pitlane_model::api::status_page::StatusPageView;
use pitlane_model::roles::AccessRight;
use pitlane_model::status_page::{ID_BYTES, PostDraft, ShiftDraft, StatusIncident, StatusPageData, WithdrawalDraft};
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::Time;
use pitlane_ports::random_hex;

use super::api;
use super::banner::render_status_banner;
use super::forms::{self, PostFormFields};
use crate::WebState;
use crate::auth::Caller;
use crate::console::formatting;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::{ConsoleUser, FormSender};
use crate::console::marks::StatusMark;
use crate::console::messages::format_sentence;
use crate::error::HttpRefusal;

const POSTS_SHOWN: usize = 5;
const RESOLVED_SHOWN: usize = 3;

pub(crate) async fn show_status_page_editor(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
) -> Result<Html, HttpRefusal> {
    let view = api::load_status_page_view(&web_state).await?;
    let now = web_state.clock.now();
    // The path prefix for forms; `None` hides the forms from read-only users.
    let base = caller.role.has_right(AccessRight::Operate).then(|| web_state.base_path());
    let site = &view.site;
    let base = base.as_deref();
    let (open, resolved): (Vec<_>, Vec<_>) = site.incidents().into_iter().partition(|one| one.latest.is_open());
    let title = |one: &StatusIncident| site.settings.default_wording().post_title(one.latest);
    let last_turn = web_state.last_turn.borrow().clone();
    let main = html! {
        (render_status_banner(&web_state.base_path(), site, &last_turn, now))
        div.cols {
            div {
                @for one in &open { section.card { h2 { (title(one)) } (render_incident(site, one, base, now)) } }
                @if let Some(base) = base { details.fold.card open[open.is_empty()] {
                    summary { "Open an incident" } (forms::render_post_form(base, site, &forms::new_incident_draft()))
                } }
                @for one in resolved.iter().take(RESOLVED_SHOWN) { details.fold.card {
                    summary.whole { "Resolved: " (title(one)) } (render_incident(site, one, base, now))
                } }
            }
            div { (render_shift_card(&view, base, now)) (render_static_copy_card(&view, now)) (render_withdrawals_card(&view))
                (super::transfer::render_transfer_card(&web_state.base_path(), base.is_some())) }
        }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: "Status page", tab: NavTab::StatusPage }, main))
}

pub(crate) async fn submit_post_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<PostFormFields>,
) -> Result<Response, HttpRefusal> {
    let draft = fields.to_draft().map_err(HttpRefusal::Malformed)?;
    match api::publish_post(&web_state, &caller, &draft, fields.get("key").as_deref()).await {
        Ok(_) => Ok(redirect_to_editor(&web_state)),
        Err(refusal) => show_rejected_post(&web_state, &caller, draft, refusal).await,
    }
}

/// Shows what a post would publish, with a button that publishes it and the form to change it.
pub(crate) async fn show_post_preview(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<PostFormFields>,
) -> Result<Response, HttpRefusal> {
    let draft = fields.to_draft().map_err(HttpRefusal::Malformed)?;
    let post = match api::validate_post(&web_state, &caller, &draft, random_hex::<ID_BYTES>()).await {
        Ok(post) => post,
        Err(refusal) => return show_rejected_post(&web_state, &caller, draft, refusal).await,
    };
    let mut site = api::load_status_page_view(&web_state).await?.site;
    let base = web_state.base_path();
    let render_form = if draft.allow_names { forms::render_rejected_post_form } else { forms::render_post_form };
    // The form's revision must not include the previewed post.
    let form = render_form(&base, &site, &draft);
    site.merge_posts(vec![post.clone()]);
    let words = site.settings.default_wording();
    let title = "Preview: nothing is published yet";
    let button = if post.opens_incident() { "Publish the incident" } else { "Publish the update" };
    let main = html! {
        section.call.you { (StatusMark::ActionNeeded.render_icon()) div {
            h1 { (title) }
            p { "The status page will say: " (words.headline(site.service_status_level(None))) }
        } }
        section.card.whole {
            h2 { (words.post_title(&post)) }
            @for paragraph in words.full_post_text(&post).lines() { p { (paragraph) } }
            p.dim { "Affected: " (words.format_affected_services(&post)) }
            (forms::render_publish_form(&base, &fields, button))
        }
        details.fold.card { summary { "Change it" } (form) }
        p { a href={ (base) "/news" } { "Back, without publishing it" } }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title, tab: NavTab::StatusPage }, main).into_response())
}

pub(crate) async fn submit_withdrawal_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<PostFormFields>,
) -> Result<Response, HttpRefusal> {
    let [id, reason] = ["id", "text"].map(|name| fields.get(name).unwrap_or_default());
    api::withdraw_posts(&web_state, &caller, &WithdrawalDraft { id, reason }).await?;
    Ok(redirect_to_editor(&web_state))
}

pub(crate) async fn submit_shift_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<PostFormFields>,
) -> Result<Response, HttpRefusal> {
    let [lead, note] = ["lead", "note"].map(|name| fields.get(name).unwrap_or_default());
    api::hand_over_shift(&web_state, &caller, &ShiftDraft { lead, note }, fields.get("key").as_deref()).await?;
    Ok(redirect_to_editor(&web_state))
}

fn redirect_to_editor(web_state: &WebState) -> Response {
    Redirect::to(&format!("{}/news", web_state.base_path())).into_response()
}

/// Shows the form again with the typed input, and with its mistakes or the newer post.
async fn show_rejected_post(
    web_state: &WebState,
    caller: &Caller,
    draft: PostDraft,
    refusal: HttpRefusal,
) -> Result<Response, HttpRefusal> {
    let site = api::load_status_page_view(web_state).await?.site;
    let incident = draft.incident.as_deref().and_then(|id| site.find_incident_of_post(id));
    let (mistakes, draft) = match (&refusal, incident) {
        (HttpRefusal::Malformed(mistakes), _) => (mistakes.clone(), draft),
        (HttpRefusal::Outdated(why), Some(incident)) => {
            // The folded fields still hold what the old page showed. They must not undo the newer post unseen.
            let PostDraft { title, impact, services, .. } = forms::follow_up_draft(incident.latest);
            let say = draft.say.filter(|_| incident.latest.is_open());
            let why = format!("{}.", format_sentence(why, None, web_state.clock.now()));
            (why, PostDraft { title, impact, services, say, ..draft })
        }
        _ => return Err(refusal),
    };
    let main = html! {
        section.call.you { (StatusMark::ActionNeeded.render_icon()) div { h1 { "Nothing was published" } @for line in mistakes.lines() { p.whole { (line) } } } }
        section.card { (forms::render_rejected_post_form(&web_state.base_path(), &site, &draft)) }
    };
    let about = PageMeta { title: "Nothing was published", tab: NavTab::StatusPage };
    Ok((refusal.status_code(), render_page(web_state, caller, &about, main)).into_response())
}

/// The reminder of the next status update, shown in the header of every page while an incident is open.
pub(crate) fn describe_update_reminder(web_state: &WebState, now: Time) -> Option<(StatusMark, Html)> {
    let promise =
        web_state.status_page.rendered.borrow().as_ref().and_then(|edition| edition.site.next_promised_post(now));
    let promise = promise?;
    let (mark, words) =
        if promise.late { (StatusMark::Stop, "late since") } else { (StatusMark::ActionNeeded, "due by") };
    Some((mark, html! { b { "Status update" } " " (words) " " (formatting::render_time(now, promise.by)) }))
}

fn render_incident(site: &StatusPageData, incident: &StatusIncident, form_base_path: Option<&str>, now: Time) -> Html {
    let words = site.settings.default_wording();
    html! {
        @if let Some(form_base_path) = form_base_path { (forms::render_post_form(form_base_path, site, &forms::follow_up_draft(incident.latest))) }
        ol.list.whole { @for post in incident.posts.iter().rev().take(POSTS_SHOWN) { li {
            small { (words.format_time(post.at, now)) @if let Some(lead) = &post.lead { " · " (lead) } }
            @for paragraph in words.post_paragraphs(post) { p { (paragraph) } }
            @if let Some(form_base_path) = form_base_path { details.fold { summary { small { "Correct this post" } } (forms::render_correction_form(form_base_path, site, post)) }
                @if incident.posts.first() != Some(post) { (forms::render_withdrawal_form(form_base_path, site, &post.id, "post")) }
            }
        } } }
        @if let Some(form_base_path) = form_base_path { (forms::render_withdrawal_form(form_base_path, site, incident.id(), "incident")) }
    }
}

fn render_withdrawals_card(view: &StatusPageView) -> Html {
    let words = view.site.settings.default_wording();
    html! { @if !view.withdrawals.is_empty() { section.card.whole {
        h2 { "Withdrawn" }
        p.dim { "Customers do not see this list." }
        ol.list { @for withdrawal in &view.withdrawals { li {
            small { (words.format_time(withdrawal.at, view.now)) @if let Some(by) = &withdrawal.by { " · by " (by) } }
            p { b { (capitalize_first(&withdrawal.describe_subject())) } ": " (withdrawal.reason) }
            @if let Some(post) = withdrawal.posts.last().filter(|post| !post.is_tombstone()) {
                p.dim { "It said: " (words.post_paragraphs(post).join(" ")) }
            }
        } } }
    } } }
}

fn render_shift_card(view: &StatusPageView, form_base_path: Option<&str>, now: Time) -> Html {
    html! { section.card.whole {
        h2 { "Shift" }
        p { @match view.site.shift_lead_name(now) { Some(lead) => { b { (lead) } " is the shift lead." } None => { "No shift lead is named." } } }
        @if !view.shifts.is_empty() { ol.list { @for shift in &view.shifts { li {
            small { (view.site.settings.default_wording().format_time(shift.at, now)) " · to " (shift.lead) ", by " (shift.by) }
            @for line in shift.note.lines() { p { (line) } }
        } } } }
        @if let Some(form_base_path) = form_base_path { (forms::render_shift_form(form_base_path)) }
    } }
}

fn render_static_copy_card(view: &StatusPageView, now: Time) -> Html {
    html! { section.card { h2 { "Copy at another site" } div.parts.whole {
        @match view.copy.as_ref().map(|copy| (&copy.error, copy.good_at)) {
            Some((Some(error), _)) => { p { (StatusMark::Warning.render_inline("It cannot be updated")) } p { (error) } }
            Some((None, Some(at))) => { p { (StatusMark::Good.render_inline("Up to date")) ", checked " (formatting::format_time_ago(now, at)) } }
            Some((None, None)) => { p { "This instance has pushed nothing yet. Only the leader pushes, and not in mode observe." } }
            None => { p.dim { "There is no copy, so the status page is down whenever pitlane is. Add " code { "public.copy" } " to the configuration." } }
        }
    } } }
}
