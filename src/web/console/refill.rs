//! Puts what was typed back into a form of a rendered page. It reads the page, so it needs to know no form.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use html5gum::{DefaultEmitter, Token, Tokenizer};
use maud::{Html, html};

use super::kept_form::TypedFields;

/// The hidden fields that tie a form to what its page showed. A form that comes back has the new page's.
pub(super) const TIE_FIELDS: [&str; 3] = ["key", "revision", "seen"];

struct Tag {
    /// The name of an end tag begins with a slash.
    name: String,
    attributes: BTreeMap<String, String>,
    span: Range<usize>,
}

impl Tag {
    fn get(&self, attribute: &str) -> &str {
        self.attributes.get(attribute).map_or("", String::as_str)
    }

    fn is_visible_field(&self) -> bool {
        matches!(self.name.as_str(), "input" | "textarea" | "select") && self.get("type") != "hidden"
    }

    /// Renders the tag with another value of one attribute, or without that attribute.
    fn render_with(&self, attribute: &str, value: Option<&str>) -> String {
        let others = self.attributes.iter().filter(|(name, _)| *name != attribute);
        let all =
            others.map(|(name, value)| (name.as_str(), value.as_str())).chain(value.map(|value| (attribute, value)));
        let attributes: Vec<String> = all.map(|(name, value)| format!("{name}=\"{}\"", escape(value))).collect();
        format!("<{} {}>", self.name, attributes.join(" "))
    }
}

fn read_tags(page: &str) -> Vec<Tag> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let tokens = Tokenizer::new_with_emitter(page, DefaultEmitter::<usize>::new_with_span()).flatten();
    let tags = tokens.filter_map(|token| match token {
        Token::StartTag(tag) => Some(Tag {
            name: text(&tag.name),
            attributes: tag.attributes.iter().map(|(name, value)| (text(name), text(&value.value))).collect(),
            span: tag.span.start..tag.span.end,
        }),
        Token::EndTag(tag) => Some(Tag {
            name: format!("/{}", text(&tag.name)),
            attributes: BTreeMap::new(),
            span: tag.span.start..tag.span.end,
        }),
        _ => None,
    });
    tags.collect()
}

/// The positions of each form's tags.
fn list_forms(tags: &[Tag]) -> impl Iterator<Item = Range<usize>> {
    let positions =
        |name| tags.iter().enumerate().filter(move |(_, tag)| tag.name == name).map(|(position, _)| position);
    positions("form").zip(positions("/form")).map(|(start, end)| start..end)
}

/// Returns the page with `reply` on top of the form that sent `typed` to `action`, with its fields filled, and with the
/// folds open that hide any of them. Returns `None` if the page has no such form, or that form has only buttons.
pub(super) fn refill_form(page: &str, action: &str, typed: &TypedFields, reply: &Html) -> Option<Html> {
    let tags = read_tags(page);
    let form = list_forms(&tags).find(|form| is_sender(&tags[form.clone()], action, typed))?;

    // Each change is the end of the text that it replaces, and the new text, by its start.
    let mut changes: BTreeMap<usize, (usize, String)> = BTreeMap::new();
    let mut folds: Vec<&Tag> = Vec::new();
    let mut list_name = "";
    for (position, tag) in tags.iter().enumerate().take(form.end) {
        match tag.name.as_str() {
            "details" => folds.push(tag),
            "/details" => drop(folds.pop()),
            "select" => list_name = tag.get("name"),
            _ => {}
        }
        if position < form.start {
            continue;
        }

        let name = tag.get("name");
        let source = &page[tag.span.clone()];
        let change = match (tag.name.as_str(), tag.get("type")) {
            ("form", _) => Some((tag.span.end, format!("{source}{}", reply.clone().into_string()))),
            ("textarea", _) => Some((tags[position + 1].span.start, format!("{source}{}", escape(typed.get(name))))),
            ("option", _) => {
                let label = page[tag.span.end..tags[position + 1].span.start].to_owned();
                let value = tag.attributes.get("value").unwrap_or(&label);
                Some((tag.span.end, tag.render_with("selected", typed.has(list_name, value).then_some(""))))
            }
            ("input", _) => refill_input(tag, typed).map(|text| (tag.span.end, text)),
            _ => None,
        };
        changes.extend(change.map(|change| (tag.span.start, change)));

        if tag.name == "form" || (tag.is_visible_field() && !typed.get(name).is_empty()) {
            changes.extend(
                folds.iter().map(|fold| (fold.span.start, (fold.span.end, fold.render_with("open", Some(""))))),
            );
        }
    }

    let mut refilled = String::new();
    let mut copied = 0;
    for (start, (end, text)) in changes {
        refilled.extend([&page[copied..start], &text]);
        copied = end;
    }
    Some(Html::from_already_escaped(refilled + &page[copied..]))
}

fn is_sender(form: &[Tag], action: &str, typed: &TypedFields) -> bool {
    let names: BTreeSet<&str> = form.iter().map(|tag| tag.get("name")).collect();
    let mut subject = form.iter().filter(|tag| tag.get("type") == "hidden" && !TIE_FIELDS.contains(&tag.get("name")));

    form.iter().any(|tag| tag.get("action") == action || tag.get("formaction") == action)
        && form.iter().any(Tag::is_visible_field)
        && subject.all(|tag| typed.get(tag.get("name")) == tag.get("value").trim())
        && typed.list_entered().all(|(name, _)| names.contains(name))
}

fn refill_input(tag: &Tag, typed: &TypedFields) -> Option<String> {
    let name = tag.get("name");
    match tag.get("type") {
        _ if tag.attributes.contains_key("disabled") => None,
        "hidden" if name != "key" || typed.get(name).is_empty() => None,
        "file" | "password" => None,
        "checkbox" | "radio" => {
            let value = tag.attributes.get("value").map_or("on", String::as_str);
            Some(tag.render_with("checked", typed.has(name, value).then_some("")))
        }
        _ => Some(tag.render_with("value", Some(typed.get(name)))),
    }
}

fn escape(text: &str) -> String {
    html! { (text) }.into_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render_page() -> String {
        let form = |guest: u32| {
            html! { details { summary { "Guest" } form action="/skip" {
                input type="hidden" name="key" value="new";
                input type="hidden" name="guest" value=(guest);
                textarea name="text" { "default" }
                select name="node" { option selected { "pve1" } option { "pve2" } }
                details #more { input name="ids"; }
                details #rare { input type="checkbox" name="call" checked; }
                button formaction="/failed" { "Send" }
            } } }
        };
        html! { (form(101)) (form(102)) form action="/stop" { button { "Stop" } } }.into_string()
    }

    fn refill(action: &str, fields: &str) -> Option<String> {
        let typed = serde_urlencoded::from_str(fields).expect("a form");
        refill_form(&render_page(), action, &typed, &html! { p { "No." } }).map(Html::into_string)
    }

    #[test]
    fn only_the_form_that_was_sent_is_filled_and_unfolded() {
        let page = refill("/failed", "guest=102&text=%3C%2Ftextarea%3E+%C3%A4&node=pve2&ids=%221").expect("the form");
        let (other, sent) = page.split_once(r#"<details open="">"#).expect("an open fold");

        assert!(render_page().starts_with(other) && other.contains("101"), "{page}");
        for expected in [
            r#"<form action="/skip"><p>No.</p><input type="hidden" name="key" value="new">"#,
            "&lt;/textarea&gt; ä</textarea>",
            r#"<option >pve1</option><option selected="">pve2"#,
            r#"<details id="more" open=""><input name="ids" value="&quot;1">"#,
            r#"<details id="rare"><input name="call" type="checkbox">"#,
        ] {
            assert!(sent.contains(expected), "{expected} is not in {sent}");
        }
    }

    #[test]
    fn a_form_that_could_not_hold_everything_is_not_taken_for_it() {
        for (action, fields) in
            [("/skip", "guest=103"), ("/skip", "guest=101&note=x"), ("/stop", ""), ("/x", "guest=101")]
        {
            assert_eq!(refill(action, fields), None, "{action} {fields}");
        }
    }
}
