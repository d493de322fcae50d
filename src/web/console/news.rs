//! The console's page for the status page: what is owed to customers, the incidents, the shift and the copy.

use axum::Form;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::news::{Draft, Incident, NewsView, ShiftDraft, Site};
use pitlane_model::time::Time;

use super::frame::{Page, Tab, page};
use super::login::{Visitor, same_site};
use super::marks::Mark;
use super::news_forms::{self, Fields};
use super::when;
use crate::auth::Who;
use crate::error::Refusal;
use crate::{Shared, news};

const POSTS_SHOWN: usize = 5;
const RESOLVED_SHOWN: usize = 3;

pub async fn show(State(shared): State<Shared>, Visitor(who): Visitor) -> Result<Markup, Refusal> {
    let (view, now) = (news::view(&shared).await?, shared.clock.now());
    // Where forms go; `None` for people who may only read.
    let base = who.role.may(Right::Operate).then(|| shared.base());
    let (site, base) = (&view.site, base.as_deref());
    let (open, resolved): (Vec<_>, Vec<_>) = site.incidents().into_iter().partition(|one| one.latest.open());
    let title = |one: &Incident| site.settings.wording().title(one.latest);
    let main = html! {
        div data-live="promise" { (banner(site, now)) }
        div.cols {
            div {
                @for one in &open { section.card { h2 { (title(one)) } (incident(site, one, base, now)) } }
                @if let Some(base) = base { details.fold.card open[open.is_empty()] {
                    summary { "Open an incident" } (news_forms::post(base, site, &news_forms::first_draft()))
                } }
                @for one in resolved.iter().take(RESOLVED_SHOWN) { details.fold.card {
                    summary.whole { "Resolved: " (title(one)) } (incident(site, one, base, now))
                } }
            }
            div { (shift(&view, base, now)) (copy(&view, now)) }
        }
    };
    let shape = format!("news-{}-{}", site.posts.len(), view.shifts.first().map_or("", |shift| &shift.id));
    Ok(page(&shared, &who, &Page { title: "Status page", tab: Tab::News, shape: Some(shape) }, main))
}

pub async fn post(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Response, Refusal> {
    same_site(&headers)?;
    let draft = fields.draft().map_err(Refusal::Malformed)?;
    match news::publish(&shared, &who, &draft, fields.get("key").as_deref()).await {
        Err(Refusal::Malformed(mistakes)) => again(&shared, &who, &draft, &mistakes).await,
        done => done.map(|_| back(&shared)),
    }
}

pub async fn hand_over(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Response, Refusal> {
    same_site(&headers)?;
    let [lead, note] = ["lead", "note"].map(|name| fields.get(name).unwrap_or_default());
    news::hand_over(&shared, &who, &ShiftDraft { lead, note }, fields.get("key").as_deref()).await?;
    Ok(back(&shared))
}

fn back(shared: &Shared) -> Response {
    Redirect::to(&format!("{}/news", shared.base())).into_response()
}

/// The form with what was typed, and what is wrong with it.
async fn again(shared: &Shared, who: &Who, draft: &Draft, mistakes: &str) -> Result<Response, Refusal> {
    let site = news::view(shared).await?.site;
    let main = html! {
        section.call.you { (Mark::Person.icon()) div { h1 { "Nothing was published" } @for line in mistakes.lines() { p.whole { (line) } } } }
        section.card { (news_forms::refused(&shared.base(), &site, draft)) }
    };
    let about = Page { title: "Nothing was published", tab: Tab::News, shape: None };
    Ok((StatusCode::BAD_REQUEST, page(shared, who, &about, main)).into_response())
}

/// For the head of every page, while an incident is open.
pub fn due(shared: &Shared, now: Time) -> Markup {
    let promise =
        shared.status_page.edition.borrow().as_ref().and_then(|edition| edition.site.next_post(now));
    let Some(promise) = promise else { return html! {} };
    let (mark, words) = if promise.late { (Mark::Stop, "late since") } else { (Mark::Person, "due by") };
    html! { span class=(mark.class()) { (mark.icon()) " " b { "Status update" } " " (words) " " (when::clock(now, promise.by)) } }
}

fn banner(site: &Site, now: Time) -> Markup {
    let words = site.settings.wording();
    let (mark, headline) = match site.next_post(now) {
        Some(late) if late.late => {
            (Mark::Stop, format!("Your update is late since {}", words.time(late.by, now)))
        }
        Some(next) => (Mark::Person, format!("Post an update by {}", words.time(next.by, now))),
        None => (Mark::Good, "No incident is open".to_owned()),
    };
    html! { section class={ "call " (mark.class()) } { (mark.icon()) div {
        h1 { (headline) }
        p { a href={ (site.settings.provider.url) "/" } { "The status page" } " says: " (words.headline(site.level(None))) }
    } } }
}

fn incident(site: &Site, incident: &Incident, base: Option<&str>, now: Time) -> Markup {
    let words = site.settings.wording();
    html! {
        @if let Some(base) = base { (news_forms::post(base, site, &news_forms::next_draft(incident.latest))) }
        ol.list.whole { @for post in incident.posts.iter().rev().take(POSTS_SHOWN) { li {
            small { (words.time(post.at, now)) @if let Some(lead) = &post.lead { " · " (lead) } }
            @for paragraph in words.paragraphs(post) { p { (paragraph) } }
            @if let Some(base) = base { details.fold { summary { small { "Correct this post" } } (news_forms::correction(base, post)) } }
        } } }
    }
}

fn shift(view: &NewsView, base: Option<&str>, now: Time) -> Markup {
    html! { section.card.whole {
        h2 { "Shift" }
        p { @match view.site.lead(now) { Some(lead) => { b { (lead) } " leads it." } None => { "No lead is named." } } }
        @if !view.shifts.is_empty() { ol.list { @for shift in &view.shifts { li {
            small { (view.site.settings.wording().time(shift.at, now)) " · to " (shift.lead) ", by " (shift.by) }
            @for line in shift.note.lines() { p { (line) } }
        } } } }
        @if let Some(base) = base { (news_forms::shift(base)) }
    } }
}

fn copy(view: &NewsView, now: Time) -> Markup {
    html! { section.card { h2 { "Copy at another site" } div.whole data-live="copy" {
        @match view.copy.as_ref().map(|copy| (&copy.error, copy.good_at)) {
            Some((Some(error), _)) => { p { (Mark::Know.say("It cannot be updated")) } p { (error) } }
            Some((None, Some(at))) => { p { (Mark::Good.say("Up to date")) ", checked " (when::ago(now, at)) } }
            Some((None, None)) => { p { "This instance has pushed nothing yet. Only the leading one pushes, and not in mode observe." } }
            None => { p.dim { "There is none, so the page is gone when pitlane is. Add " code { "public.copy" } " to the configuration." } }
        }
    } } }
}
