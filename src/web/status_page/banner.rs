//! The banner of the console's status page tab. It is green only if no incident is open and no guest is or may be down.

use maud::{Html, html};
use pitlane_model::assessment::ConcernKind;
use pitlane_model::status_page::StatusPageData;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use crate::console::marks::StatusMark;
use crate::console::{messages, tiles};

pub(super) fn render_status_banner(
    base_path: &str,
    site: &StatusPageData,
    last_turn: &TurnSnapshot,
    now: Time,
) -> Html {
    let words = site.settings.default_wording();
    let situations = last_turn.node_situations();
    let cluster = last_turn.observed.pve.first.last_value();
    let skipped = last_turn.state.outages.iter().flat_map(|outage| outage.existing_skipped_guests(cluster));
    let skipped: Vec<_> = skipped.map(|guest| guest.id_and_name()).collect();
    let failures: Vec<_> = situations
        .iter()
        .filter_map(|one| Some((&one.node, one.failure.as_ref().filter(|failure| failure.guests_down > 0)?)))
        .collect();
    let assessment = last_turn.assessment_at(now);
    let hides_guests = |kind| kind == ConcernKind::ClusterStopped || tiles::is_blindness(kind);
    let unseen = assessment.concerns.iter().find(|concern| hides_guests(concern.kind));
    let open = match site.open_incidents().count() {
        0 => None,
        1 => Some("An incident is open".to_owned()),
        count => Some(format!("{count} incidents are open")),
    };
    let (mark, headline) = match (site.next_promised_post(now), open) {
        (Some(late), _) if late.late => {
            (StatusMark::Stop, format!("Your update is late since {}", words.format_time(late.by, now)))
        }
        (Some(next), _) => (StatusMark::ActionNeeded, format!("Post an update by {}", words.format_time(next.by, now))),
        (None, Some(open)) => match site.next_promised_update(now) {
            Some(next) => {
                let by = words.format_time(next.by, now);
                (StatusMark::Warning, format!("{open}; pitlane posts the next update by {by}"))
            }
            None if !skipped.is_empty() => {
                (StatusMark::ActionNeeded, "A skipped guest is still down. Does the incident end?".to_owned())
            }
            None => (StatusMark::ActionNeeded, format!("{open}, and no update is promised")),
        },
        (None, None)
            if failures.is_empty()
                && let Some(concern) = unseen =>
        {
            let mark = if concern.kind == ConcernKind::LostQuorum { StatusMark::Stop } else { StatusMark::Unknown };
            (mark, "Guests may be down, and the status page does not say so".to_owned())
        }
        (None, None) if failures.is_empty() => {
            let mark = if skipped.is_empty() { StatusMark::Good } else { StatusMark::Warning };
            (mark, "No incident is open".to_owned())
        }
        (None, None) => (StatusMark::Stop, "Guests are down, and the status page does not say so".to_owned()),
    };
    html! { section class={ "call " (mark.css_class()) } { (mark.render_icon()) div {
        h1 { (headline) }
        p { a href={ (site.settings.provider.url) "/" } { "The status page" } " says: " (words.headline(site.service_status_level(None))) }
        @if !skipped.is_empty() { p {
            "Skipped and still down: " (format_list(&skipped)) "."
            @if site.open_incidents().next().is_some() { " If no customer is waiting, resolve the incident below." }
        } }
        @if let Some(concern) = unseen { p {
            a href={ (base_path) "/" } { (concern.headline) } ". " (messages::format_sentence(&concern.detail, None, now))
        } }
        @for (node, failure) in failures { p {
            a href={ (base_path) (if failure.has_plan { "/recovery/" } else { "/nodes/" }) (node) } { (failure.headline(node)) } "."
            @if failure.has_plan && !failure.begun { " pitlane opens an incident when the recovery begins." }
        } }
    } } }
}
