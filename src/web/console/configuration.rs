//! The configuration in force, and the button that reads its files again.

use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::shown::InForce;
use pitlane_model::time::Time;
use pitlane_model::words::list;

use super::marks::Mark;
use super::when;
use super::words::short;
use crate::auth::Who;

const MISTAKES_SHOWN: usize = 20;

/// For those who may read it again.
pub fn configuration(base: &str, who: &Who, config: Option<&InForce>, now: Time) -> Markup {
    let may = who.role.may(Right::Operate) && who.clusters.is_none();
    let Some(config) = config.filter(|_| may) else { return html! {} };
    html! {
        details.fold.card open[config.refused.is_some()] { summary { "Configuration" }
            div data-live="configuration" {
                p { "In force since " (when::since(now, config.since)) "." }
                @if let Some(refused) = &config.refused {
                    p { (Mark::Know.say("The files on disk are wrong, so they do not count:")) }
                    ul.list { @for mistake in refused.mistakes.iter().take(MISTAKES_SHOWN) { li { (short(mistake, 600)) } } }
                }
                @if !config.needs_restart.is_empty() { p { "Counts after the next start: " (list(&config.needs_restart)) "." } }
                @for lacks in &config.tickets_lack { p { (short(lacks, 600)) } }
            }
            form method="post" action={ (base) "/reload" } { button.btn { "Read the files again" } }
        }
    }
}
