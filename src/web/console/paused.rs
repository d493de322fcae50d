//! pitlane is paused: said before everything else, with the button that ends it.

use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::shown::Shown;
use pitlane_model::time::Time;
use pitlane_ports::random_hex;

use super::marks::Mark;
use super::{when, words};
use crate::auth::Who;

/// Does it begin nothing new, by a request or by the file?
pub fn is_so(shown: &Shown) -> bool {
    shown.state.paused.is_some() || shown.observed.kill_file
}

/// Instead of the one thing that matters most now. `None`: it is not paused.
pub fn banner(base: &str, who: &Who, shown: &Shown, now: Time) -> Option<Markup> {
    let holds = shown.state.cases.iter().any(|case| !case.owed.nothing());
    let still = html! { " It begins nothing new." @if holds { " What it holds stays held." } };
    let Some(pause) = &shown.state.paused else {
        return shown.observed.kill_file.then(|| html! {
            section.call.you { (Mark::Paused.icon()) div data-live="call" {
                h1 { "pitlane is stopped by its kill file" }
                p { "A file on its machine stops it (" code { "kill_file" } ")." (still) " Remove the file to let it go on." }
            } }
        });
    };
    Some(html! {
        section.call.you {
            (Mark::Paused.icon())
            div data-live="call" {
                h1 { "pitlane is paused" }
                p { (pause.by) " paused it at " (when::since(now, pause.at)) ": “" (words::short(&pause.reason, 400))
                    "”." (still) }
            }
            @if who.role.may(Right::Operate) {
                form method="post" action={ (base) "/resume" } {
                    input type="hidden" name="key" value=(random_hex::<16>());
                    button.btn.main { "Let it go on" }
                }
            }
        }
    })
}
