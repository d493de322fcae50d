//! Renders and parses the forms for status page posts, withdrawals and shifts.

use maud::{Html, html};
use pitlane_model::status_page::{Impact, NAME_MAX, PostDraft, Sentence, StatusPageData, StatusPost, TEXT_MAX};
use serde::Deserialize;

use crate::console::forms::{render_idempotency_key_field, render_revision_field};

/// The form's fields as pairs of name and value. A map would not work, because the checkboxes of all services have the
/// same field name.
#[derive(Deserialize)]
#[serde(transparent)]
pub(crate) struct PostFormFields(Vec<(String, String)>);

impl PostFormFields {
    fn get_all(&self, name: &str) -> Vec<String> {
        let filled = self.0.iter().filter(|(field, value)| field == name && !value.trim().is_empty());
        filled.map(|(_, value)| value.trim().to_owned()).collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<String> {
        self.get_all(name).pop()
    }

    pub(crate) fn to_draft(&self) -> Result<PostDraft, String> {
        Ok(PostDraft {
            incident: self.get("incident"),
            corrects: self.get("corrects"),
            say: self.get("say").map(|name| name.parse()).transpose()?,
            text: self.get("text").unwrap_or_default(),
            title: self.get("title"),
            impact: self.get("impact").map(|name| name.parse()).transpose()?,
            services: self.get_all("service"),
            eta: self.get("eta"),
            next: self.get("next"),
            lead: None,
            allow_names: self.get("allow_names").is_some(),
        })
    }
}

/// Returns the prefilled draft for the first post of an incident. It can be published unchanged, so the operator loses
/// no time writing.
pub(crate) fn new_incident_draft() -> PostDraft {
    PostDraft {
        incident: Some("new".to_owned()),
        say: Some(Sentence::Known),
        impact: Some(Impact::Partial),
        ..PostDraft::default()
    }
}

pub(crate) fn follow_up_draft(latest_post: &StatusPost) -> PostDraft {
    let StatusPost { incident, title, impact, services, .. } = latest_post.clone();
    let say = (!latest_post.is_open()).then_some(Sentence::PostMortem);
    PostDraft { incident: Some(incident), say, title, impact: Some(impact), services, ..PostDraft::default() }
}

pub(crate) fn render_post_form(base_path: &str, site: &StatusPageData, draft: &PostDraft) -> Html {
    render_extended_post_form(base_path, site, draft, html! {})
}

/// The post form after a refusal, with a checkbox that allows names of nodes, guests and customers.
pub(crate) fn render_rejected_post_form(base_path: &str, site: &StatusPageData, draft: &PostDraft) -> Html {
    let allow = html! { label.pick {
        input type="checkbox" name="allow_names" checked[draft.allow_names];
        span { "Allow names of nodes, guests and customers" }
    } };
    render_extended_post_form(base_path, site, draft, allow)
}

fn render_extended_post_form(base_path: &str, site: &StatusPageData, draft: &PostDraft, extra_fields: Html) -> Html {
    let words = site.settings.default_wording();
    let new = draft.incident.as_deref() == Some("new");
    let sentences = if new { &[Sentence::Known, Sentence::Found] } else { Sentence::ALL };
    // A new incident is published only from its preview.
    html! { form method="post" action={ (base_path) (if new { "/news/preview" } else { "/news/post" }) } {
        (render_idempotency_key_field())
        input type="hidden" name="incident" value=[&draft.incident];
        input type="hidden" name="corrects" value=[&draft.corrects];
        @if let Some(id) = draft.named_post() { (render_incident_revision(site, id)) }
        label { "Prepared sentence" select name="say" {
            option value="" { "None, only my own words" }
            @for one in sentences { option value=(one.name()) selected[draft.say == Some(*one)] { (words.render_prepared_sentence(*one, "…")) } }
        } }
        label { "Your own words " small { "Everybody can read them." } textarea name="text" rows="3" maxlength=(TEXT_MAX) { (draft.text) } }
        label { "Next update " small { "30m, or 14:20 (" (site.settings.provider.zone) "). Empty: in 15 minutes." } input name="next" value=[&draft.next]; }
        label { "Expected end " small { "2h, 16:30 or unknown." @if !new { " Empty: as before." } } input name="eta" value=[&draft.eta]; }
        @if draft.corrects.is_none() { details.fold open[new] { summary { "Title, impact and services" } (render_title_impact_and_service_fields(site, draft)) } }
        (extra_fields)
        @if new { button.btn.main { "Preview the incident" } } @else { div.row {
            button.btn.main { "Publish the update" }
            button.btn formaction={ (base_path) "/news/preview" } { "Preview" }
        } }
    } }
}

/// Ties a form to the posts of the incident that has this post. It is empty for a new incident.
fn render_incident_revision(site: &StatusPageData, post_id: &str) -> Html {
    html! { @if let Some(incident) = site.find_incident_of_post(post_id) { (render_revision_field(&site.facts_of_incident(&incident, None))) } }
}

/// The button of a preview. It sends the previewed fields unchanged.
pub(crate) fn render_publish_form(base_path: &str, fields: &PostFormFields, label: &str) -> Html {
    html! { form method="post" action={ (base_path) "/news/post" } {
        @for (name, value) in &fields.0 { input type="hidden" name=(name) value=(value); }
        button.btn.main { (label) }
    } }
}

/// `subject` is "incident" or "post".
pub(crate) fn render_withdrawal_form(base_path: &str, site: &StatusPageData, id: &str, subject: &str) -> Html {
    html! { details.fold { summary { small { "Withdraw this " (subject) } }
        form method="post" action={ (base_path) "/news/withdraw" } {
            input type="hidden" name="id" value=(id);
            (render_incident_revision(site, id))
            p { "Only for a mistake: the " (subject) " disappears from the status page, its history and its feeds. This cannot be undone. "
                "Emails that were sent, and entries that feed readers have fetched, are not recalled." }
            label { "Reason " small { "For operators and the journal. It is not published." } input name="text" required maxlength=(TEXT_MAX); }
            button.btn { "Withdraw the " (subject) }
        }
    } }
}

fn render_title_impact_and_service_fields(site: &StatusPageData, draft: &PostDraft) -> Html {
    let impacts = [(Impact::Slow, "Slow"), (Impact::Partial, "Partly down"), (Impact::Down, "Down")];
    html! {
        label { "Title " small { "Without one, it names the services." } input name="title" maxlength=(NAME_MAX) value=[&draft.title]; }
        br;
        fieldset { legend { "Impact" } div.row { @for (impact, name) in impacts { label.pick {
            input type="radio" name="impact" value=(impact.name()) checked[draft.impact == Some(impact)]; span { (name) }
        } } } }
        fieldset { legend { "Services" } div.row { @for name in &site.settings.services { label.pick {
            input type="checkbox" name="service" value=(name) checked[draft.services.is_empty() || draft.services.contains(name)];
            span.whole { (name) }
        } } } }
    }
}

pub(crate) fn render_correction_form(base_path: &str, site: &StatusPageData, post: &StatusPost) -> Html {
    html! { form method="post" action={ (base_path) "/news/post" } {
        (render_idempotency_key_field())
        input type="hidden" name="corrects" value=(post.id);
        (render_incident_revision(site, &post.id))
        label { "Your own words" textarea name="text" maxlength=(TEXT_MAX) { (post.text) } }
        button.btn { "Replace the text" }
    } }
}

pub(crate) fn render_shift_form(base_path: &str) -> Html {
    html! { form method="post" action={ (base_path) "/news/shift" } {
        (render_idempotency_key_field())
        label { "Next shift lead " small { "Customers see this name." } input name="lead" required maxlength=(NAME_MAX); }
        label { "Hand-over note " small { "It is not published." } textarea name="note" rows="3" maxlength=(TEXT_MAX) {} }
        button.btn { "Hand the shift over" }
    } }
}
