//! The print version of a job sheet. Paper cannot show whether the machine is safe, so it carries a warning and a QR
//! code for the live sheet.

use maud::{Html, html};
use pitlane_model::case::Case;
use qrcode::{Color, QrCode};

use crate::WebState;

pub(crate) fn render_print_warning(web_state: &WebState, case: &Case) -> Html {
    let link = web_state.jobs.sheet_url(case);
    let phone = &web_state.jobs.phone;
    html! {
        section.card.paper { div.where {
            @if let Some(link) = &link { (render_qr_code(link)) }
            div {
                p.big { "ASK FIRST. Paper cannot know if the server is safe." }
                p { @match (&link, phone) {
                    (Some(_), Some(phone)) => { "Scan the code, or call " b { (phone) } "." }
                    (Some(_), None) => "Scan the code.",
                    (None, Some(phone)) => { "Call " b { (phone) } "." }
                    (None, None) => "Ask the operator.",
                } }
                p {
                    @if case.keeps_server_running() { "Safe to take the part out" } @else { "Safe to power off" }
                    ", says ______________________ at ____ : ____"
                }
            }
        } }
    }
}

pub(crate) fn render_qr_code(text: &str) -> Html {
    let Ok(code) = QrCode::new(text) else { return html! {} };
    let width = code.width();
    let dark = code.to_colors().into_iter().enumerate().filter(|(_, color)| *color == Color::Dark);
    let path: String = dark.map(|(n, _)| format!("M{} {}h1v1h-1z", n % width, n / width)).collect();
    html! {
        svg.qr viewBox={ "-2 -2 " (width + 4) " " (width + 4) } shape-rendering="crispEdges" role="img" aria-label="QR code: opens the job sheet" {
            rect x="-2" y="-2" width=(width + 4) height=(width + 4) fill="#fff" {}
            path d=(path) fill="#000" {}
        }
    }
}
