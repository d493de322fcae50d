//! The card that shows the active configuration, with the reload button.

use maud::{Html, html};
use pitlane_model::api::views::ActiveConfig;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;

use super::formatting;
use super::marks::StatusMark;
use super::words::truncate_line;
use crate::auth::Caller;

const MISTAKES_SHOWN: usize = 20;

/// Renders the panel that shows the active configuration. It is empty unless the user may reload the configuration.
pub(crate) fn render_configuration_card(
    base_path: &str,
    caller: &Caller,
    config: Option<&ActiveConfig>,
    now: Time,
) -> Html {
    let may = caller.role.has_right(AccessRight::Operate) && caller.clusters.is_none();
    let Some(config) = config.filter(|_| may) else { return html! {} };
    html! {
        details.fold.card open[config.refused.is_some()] { summary { "Configuration" }
            div.parts {
                p { "In force since " (formatting::render_time_and_age(now, config.since)) "." }
                @if let Some(refused) = &config.refused {
                    p { (StatusMark::Warning.render_inline("The files on disk have mistakes, so they were not applied:")) }
                    ul.list { @for mistake in refused.mistakes.iter().take(MISTAKES_SHOWN) { li { (truncate_line(mistake, 600)) } } }
                }
                @if !config.needs_restart.is_empty() { p { "Applies after the next restart: " (format_list(&config.needs_restart)) "." } }
                @for note in config.new_notes.iter().take(MISTAKES_SHOWN) { p { "Note: " (truncate_line(note, 600)) "." } }
                @for lacks in &config.tickets_lack { p { (truncate_line(lacks, 600)) } }
            }
            form method="post" action={ (base_path) "/reload" } { button.btn { "Reload the configuration" } }
        }
    }
}
