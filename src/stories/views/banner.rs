//! Reads the banners of a page: their colour, their words, and the buttons in them.

use html5gum::{Token, Tokenizer};

/// What a person who fills in only the required fields would send with one button.
#[derive(Clone, Debug, Default)]
pub(super) struct Button {
    pub label: String,
    pub action: String,
    pub is_main: bool,
    pub fields: Vec<(String, String)>,
}

#[derive(Debug, Default)]
pub(super) struct Banner {
    /// The classes of its section, such as `call you` or `board screen ok`.
    classes: String,
    pub text: String,
    pub buttons: Vec<Button>,
}

impl Banner {
    pub(super) fn is_green(&self) -> bool {
        self.has_class("ok")
    }

    /// Whether it is amber or red.
    pub(super) fn is_alarming(&self) -> bool {
        self.has_class("you") || self.has_class("no")
    }

    pub(super) fn dismisses_reader(&self) -> bool {
        self.text.contains("Nothing for you to do")
    }

    fn has_class(&self, wanted: &str) -> bool {
        self.classes.split(' ').any(|class| class == wanted)
    }
}

/// `date` is typed into each field for a date.
pub(super) fn read_banners(page: &str, date: &str) -> Vec<Banner> {
    let starts = ["<section class=\"call ", "<section class=\"board screen "].into_iter();
    let starts = starts.flat_map(|start| page.match_indices(start));
    starts.map(|(at, _)| read_banner(page[at..].split("</section>").next().unwrap_or_default(), date)).collect()
}

fn read_banner(markup: &str, date: &str) -> Banner {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace('\u{a0}', " ");
    let mut banner = Banner::default();
    let mut form = Button::default();
    let mut is_in_button = false;

    for token in Tokenizer::new(markup).flatten() {
        match token {
            Token::StartTag(tag) => {
                let find = |name: &str| tag.attributes.get(name.as_bytes()).map(|value| text(&value.value));
                let get = |name: &str| find(name).unwrap_or_default();
                match (text(&tag.name).as_str(), get("type").as_str()) {
                    ("section", _) => banner.classes = get("class"),
                    ("form", _) => form = Button { action: get("action"), ..Button::default() },
                    ("input", "hidden") => form.fields.push((get("name"), get("value"))),
                    ("input", "datetime-local") => form.fields.push((get("name"), date.to_owned())),
                    ("input", "checkbox") if find("required").is_some() => {
                        form.fields.push((get("name"), get("value")))
                    }
                    ("input" | "textarea", _) if find("required").is_some() => {
                        form.fields.push((get("name"), "some words".to_owned()));
                    }
                    ("button", "") => {
                        let mut button = form.clone();
                        button.is_main = get("class").split(' ').any(|class| class == "main");
                        button.action = find("formaction").unwrap_or(button.action);
                        button.fields.extend(find("name").map(|name| (name, get("value"))));
                        banner.buttons.push(button);
                        is_in_button = true;
                    }
                    _ => {}
                }
            }
            Token::EndTag(tag) => is_in_button &= *tag.name != *b"button",
            Token::String(words) => match banner.buttons.last_mut().filter(|_| is_in_button) {
                Some(button) => button.label += &text(&words.value),
                None => banner.text += &text(&words.value),
            },
            _ => {}
        }
    }
    banner
}
