//! Lists the pages about alerts that open no case, for the assessment of the cluster.

use pitlane_model::assessment::{Concern, ConcernKind};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::notice::NoticeUrgency::Page;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;

use super::TITLE_MAX;
use super::text::NoticeText;

/// The most alerts that are listed one by one. A broken alert rule can fire for thousands of parts.
const ALERTS_MAX: usize = 100;

/// Lists the page about an alert, which holds for as long as the alert fires.
pub(super) fn add_open_alert_page(text: &NoticeText, node: Option<&NodeName>, decision: &mut TurnDecision) {
    let pages = &mut decision.display.open_pages;
    if text.urgency != Page || pages.len() >= ALERTS_MAX {
        return;
    }
    let concern = Concern { node: node.cloned(), ..concern_of_page(ConcernKind::Alert, text) };
    pages.push(match node {
        Some(node) => concern.with_link("Look at the node", ConsolePage::Node(node.clone()), None),
        None => concern,
    });
}

pub(crate) fn concern_of_page(kind: ConcernKind, text: &NoticeText) -> Concern {
    let headline: String = join_into_one_line(&text.title).chars().take(TITLE_MAX).collect();
    let detail = format!("pitlane {} What to do: {}.", text.does, text.todo.trim_end_matches('.'));
    Concern::new(kind, headline, message!("{detail:stored}"))
}
