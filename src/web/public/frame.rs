//! What stands around every public page. Links are relative, so the pages work below any address and from a disk.

use jiff::tz::TimeZone;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use pitlane_model::plain::deceives;
use pitlane_model::public::Provider;
use pitlane_model::texts::Language;
use pitlane_model::time::{Time, to_the_second};

#[derive(Clone, Copy)]
pub struct Frame<'a> {
    pub provider: &'a Provider,
    pub language: &'a Language,
    pub zone: &'a TimeZone,
    /// From this page to the status page: `../` for `/a/TOKEN`.
    pub root: &'a str,
}

impl Frame<'_> {
    pub fn page(&self, title: &str, main: Markup) -> Markup {
        self.page_at("", title, main, html! {})
    }

    /// `path`: marks the page's own link in the head. `footer`: further links.
    pub fn page_at(&self, path: &str, title: &str, main: Markup, footer: Markup) -> Markup {
        let Self { provider, language, zone, root } = *self;
        let tab = |to: &str, key| html! { a href={ (root) (to) } aria-current=[(path == to).then_some("page")] { (language.text(key)) } };
        let page = html! {
            (DOCTYPE)
            html lang=(language.code) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width,initial-scale=1";
                    meta name="color-scheme" content="light dark";
                    title { (title) " · " (provider.name) }
                    link rel="stylesheet" href={ (root) "style.css" };
                    link rel="alternate" type="application/atom+xml" href={ (root) "feed.atom" };
                }
                body {
                    a.skip href="#main" { (language.text("status.skip")) }
                    header.top { div.narrow {
                        a.logo href={ (root) "index.html" } { (provider.name) }
                        nav { (tab("index.html", "status.status")) (tab("history/index.html", "status.history")) }
                        div.gauge { span.whole { (language.say("status.help", &[("contact", provider.contact())])) } }
                    } }
                    main #main.narrow { (main) }
                    footer.foot.narrow {
                        span { (language.say("status.zone", &[("zone", zone.iana_name().unwrap_or("UTC"))])) }
                        (footer)
                    }
                }
            }
        };
        PreEscaped(page.into_string().replace(|c| c != '\n' && deceives(c), " "))
    }

    /// With weekday, date and zone.
    pub fn moment(&self, at: Time) -> Markup {
        html! { time datetime=(to_the_second(at)) { (self.language.moment(at, self.zone)) } }
    }

    pub fn window(&self, begins: Time, ends: Time) -> Markup {
        html! { time datetime=(to_the_second(begins)) { (self.language.window(begins, ends, self.zone)) } }
    }
}
