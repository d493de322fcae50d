//! The layout of every public page. Links are relative, so that the pages work under any URL and from a local disk.

use jiff::tz::TimeZone;
use maud::{DOCTYPE, Html, html};
use pitlane_model::settings::provider::HostingProvider;
use pitlane_model::text::sanitize::is_deceptive_char;
use pitlane_model::text::translations::LanguageTexts;
use pitlane_model::time::{Time, format_timestamp};

#[derive(Clone, Copy)]
pub(crate) struct PublicLayout<'a> {
    pub provider: &'a HostingProvider,
    pub language: &'a LanguageTexts,
    pub zone: &'a TimeZone,
    /// The relative path from this page to the site's root, such as `../` for `/a/TOKEN`.
    pub root: &'a str,
}

impl PublicLayout<'_> {
    pub(crate) fn render_page(&self, title: &str, main: Html) -> Html {
        self.render_page_at("", title, main, html! {})
    }

    /// Renders a public page. `path` selects the highlighted navigation link; `footer` holds additional links.
    pub(crate) fn render_page_at(&self, path: &str, title: &str, main: Html, footer: Html) -> Html {
        let Self { provider, language, zone, root } = *self;
        let tab = |to: &str, key| html! { a href={ (root) (to) } aria-current=[(path == to).then_some("page")] { (language.template_for_key(key)) } };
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
                    a.skip href="#main" { (language.template_for_key("status.skip")) }
                    header.top { div.narrow {
                        a.logo href={ (root) "index.html" } {
                            @if provider.logo.is_some() { img src={ (root) "logo.svg" } alt=""; }
                            (provider.name)
                        }
                        nav { (tab("index.html", "status.status")) (tab("history/index.html", "status.history")) }
                        div.gauge { span.whole { (language.render_text("status.help", &[("contact", provider.phone_or_mail())])) } }
                    } }
                    main #main.narrow { (main) }
                    footer.foot.narrow {
                        span { (language.render_text("status.zone", &[("zone", zone.iana_name().unwrap_or("UTC"))])) }
                        (footer)
                    }
                }
            }
        };
        Html::from_already_escaped(page.into_string().replace(|c| c != '\n' && is_deceptive_char(c), " "))
    }

    /// Renders a time with weekday, date and time zone.
    pub(crate) fn render_moment(&self, at: Time) -> Html {
        html! { time datetime=(format_timestamp(at)) { (self.language.format_date_time(at, self.zone)) } }
    }

    pub(crate) fn render_time_window(&self, begins: Time, ends: Time) -> Html {
        html! { time datetime=(format_timestamp(begins)) { (self.language.format_time_range(begins, ends, self.zone)) } }
    }
}
