//! The side column of a rolling update's page: the customer emails, the journal, and the forms that steer it.

use maud::{Html, html};
use pitlane_model::assessment::NextStep;
use pitlane_model::ids::NodeName;
use pitlane_model::message::Message;
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::RoundNodeState;
use pitlane_model::text::words::{capitalize_first, format_count};

use super::RoundFacts;
use crate::console::forms::{render_form_with_idempotency_key, render_revision_field};
use crate::console::messages;
use crate::console::{formatting, words};
use crate::rounds::round_fields::render_begin_field;

const CUSTOMERS_SHOWN: usize = 6;
/// The newest entries are shown. The report has all.
const JOURNAL_ENTRIES_SHOWN: usize = 60;

impl RoundFacts<'_> {
    pub(super) fn render_letters_card(&self) -> Html {
        let Some(ledger) = &self.ledger else { return html! {} };
        let home = format!("{}/rounds/{}/customers", self.base, self.view.id);
        html! { section.card { h2 { "Customer emails" }
            @match ledger {
                Ok(ledger) => {
                    @if self.has_right(AccessRight::Approve) && !ledger.customers.is_empty() {
                        ul.list { @for row in ledger.customers.iter().take(CUSTOMERS_SHOWN) { li {
                            div.head { b { a href={ (self.base) "/cases/" (ledger.case) "/customers/" (row.id) } { (row.name) } } small { (capitalize_first(&row.standing.to_string())) } }
                            small.whole { (words::truncate_line(&row.describe_effect(), 200)) }
                        } } }
                        p { a href=(home) { "Emails and answers of " (format_count(ledger.customers.len(), "customer")) } }
                    }
                    p { small { (ledger.summary_sentences().join(" ")) } }
                }
                Err(why) => { p { "The customer emails cannot be read: " (why) "." } }
            }
        } }
    }

    pub(super) fn render_actions_card(&self) -> Html {
        let report = self.form_action("report");
        let story = &self.view.story;
        html! { section.card {
            @if self.view.end.is_none() && self.has_right(AccessRight::Operate) { (self.render_controls()) }
            details.fold { summary { "What happened" } ol.list { @for line in story.iter().rev().take(JOURNAL_ENTRIES_SHOWN) {
                li { small { (formatting::render_time(self.now, line.at)) } p { (messages::format_log_entry(self.now, line.at, &Message::from_stored(&line.text))) } }
            } } }
            p.rule { "Report: " a href={ (report) "?as=markdown" } { "as Markdown" } ", " a href={ (report) "?as=json" } { "as JSON" } }
            @if let Some(hash) = &self.view.to_approve { p.rule { small {
                "You approve exactly this plan, " code { (hash.short_form()) } ". Each node is checked again before it begins. For other packages or a new kind of downtime, pitlane asks again."
            } } }
        } }
    }

    fn render_controls(&self) -> Html {
        let round = self.round;
        let is_idle = self.node_under_way().is_none();
        let reason = html! { label { "Reason" input name="text" required maxlength="400"; } };
        let revision = render_revision_field(&round.facts());
        let choose_node = |nodes: &[&NodeName]| {
            html! { (revision) label { "Node" select name="node" required {
                option value="" { "Choose one" } @for node in nodes { option { (node) } }
            } } }
        };
        let all_nodes: Vec<_> = round.nodes.iter().map(|entry| &entry.node).collect();
        let stuck = round.stuck_case(&self.snapshot.state.cases).map(|case| &case.node);
        let past = round.nodes.iter().filter(|entry| entry.state != RoundNodeState::Waiting).map(|entry| &entry.node);
        let tried_nodes: Vec<_> = stuck.into_iter().chain(past).collect();
        let fold = |request: &str, summary: &str, about: &str, fields: Html, button: &str| {
            let form = html! { p { (about) } (fields) button.btn.wide { (button) } };
            html! { details.fold { summary { (summary) } (render_form_with_idempotency_key(&self.form_action(request), form)) } }
        };
        let action = |request: &str, title: &str, about: &str, fields: Html| fold(request, title, about, fields, title);
        let letters =
            if self.ledger.is_some() { " Customers who were notified are told the approved date." } else { "" };
        let about_new_date = format!("An approval stays valid, unless it takes two people.{letters}");
        let skips_date = round.schedule.is_some() && !round.has_begun();
        html! {
            @if is_idle && self.step != NextStep::SetDate {
                @let summary = if round.date.is_some() && !round.has_begun() { "Not on this date?" } else { "At a later date?" };
                (fold("reschedule", summary, &about_new_date, html! { (revision) (render_begin_field(self.now)) }, "Plan it for that date"))
            }
            @if skips_date { (action("stop", "Skip this date", "Nothing is updated. The schedule goes on with its next date.", reason.clone())) }
            details.fold.actions { summary { "More actions" }
                @if round.is_upcoming() { (action("replan", "Make the plan again", "pitlane reads the nodes again. If the new plan does more, it needs an approval.", html! {})) }
                @if self.headline.is_some() { (action("pause", "Add a reason to wait", "It is shown beside the others. No further node begins until somebody resumes.", reason.clone())) }
                @else if is_idle { (action("pause", "Pause the rolling update", "No node begins until you resume.", reason.clone())) }
                @if round.has_begun() && !tried_nodes.is_empty() { (action("again", "Try a node again", "Its update starts again. Fix the cause first.", choose_node(&tried_nodes))) }
                (action("skip", "Skip a node", "A node that is already drained gets its guests back without the update.", html! { (choose_node(&all_nodes)) (reason) }))
                @if !skips_date { (action("stop", "Stop the rolling update", "An installation, script or reboot that has begun is finished first. A node that is being drained, or is only drained, gets its guests back without the update. To let it finish, pause instead.", reason.clone())) }
            }
        }
    }
}
