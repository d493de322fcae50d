//! The page for a cluster without quorum. The overview and the recovery plan of every node show it.

use maud::{Html, html};
use pitlane_model::assessment::{LostQuorum, MissingNode, SPLIT_BRAIN_WARNING};
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::Outage;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::commands::render_command_block;
use super::forms::render_decision_form;
use super::layout::{NavTab, PageMeta, render_page};
use super::marks::StatusMark;
use super::{formatting, messages, roles, words};
use crate::WebState;
use crate::auth::Caller;

const STEPS_ID: &str = "quorum-steps";

pub(crate) struct LostQuorumPage<'a> {
    web_state: &'a WebState,
    caller: &'a Caller,
    snapshot: &'a TurnSnapshot,
    lost: LostQuorum,
}

impl<'a> LostQuorumPage<'a> {
    /// `None` unless the cluster has lost quorum.
    pub(crate) fn find(web_state: &'a WebState, caller: &'a Caller, snapshot: &'a TurnSnapshot) -> Option<Self> {
        Some(Self { web_state, caller, snapshot, lost: snapshot.assessment_at(web_state.clock.now()).lost_quorum? })
    }

    /// The whole page, in place of the recovery plan of `node`.
    pub(crate) fn render_as_plan_of(&self, node: &NodeName, request_result: &Html) -> Html {
        let base = self.web_state.base_path();
        let main = html! {
            p { a href={ (base) "/recovery" } { "Recovery" } " " span.dim { "/ " (node) } }
            (request_result)
            (self.render_banner_and_cards())
            p { a href={ (base) "/recovery/" (node) "?as=commands" } { "The plan for the guests of " (node) } ", once there is quorum." }
        };
        let title = self.lost.to_concern().headline;
        let about = PageMeta { title: &title, tab: NavTab::Recovery };
        render_page(self.web_state, self.caller, &about, main)
    }

    pub(crate) fn render_banner_and_cards(&self) -> Html {
        html! { (self.render_banner(true)) (self.render_votes()) (self.render_steps()) (self.render_customers()) }
    }

    /// `has_steps` says that the steps follow on this page, whose heading the banner then is.
    pub(crate) fn render_banner(&self, has_steps: bool) -> Html {
        let concern = self.lost.to_concern();
        let now = self.web_state.clock.now();
        let overview = if has_steps { String::new() } else { format!("{}/", self.web_state.base_path()) };
        html! {
            section.call.no {
                (StatusMark::Stop.render_icon())
                div {
                    @if has_steps { h1 { (concern.headline) } } @else { h2 { (concern.headline) } }
                    p { "Since " (formatting::render_time_and_age(now, self.lost.since)) ". " (messages::format_phrase(now, &concern.detail)) }
                    (roles::render_who_must_act(self.caller, AccessRight::Operate))
                }
                div.row { a.btn.main href={ (overview) "#" (STEPS_ID) } { "See what to do" } }
            }
        }
    }

    fn render_votes(&self) -> Html {
        html! { section.card {
            h2 { "Votes" }
            div.chips {
                @for node in &self.lost.present { (StatusMark::Good.render_tag(&format!("{node} votes"))) }
                @for missing in &self.lost.missing { (StatusMark::Stop.render_tag(&format!("{} is missing", missing.node))) }
            }
            @for missing in self.lost.missing.iter().filter(|missing| !missing.guests.is_empty()) {
                p { b { (missing.node) } " ran " (format_count(missing.guests.len(), "guest")) ": "
                    (format_list(missing.guest_names.iter().map(|name| words::truncate_line(name, 64)))) "." }
            }
        } }
    }

    fn render_steps(&self) -> Html {
        let LostQuorum { member, missing, commands, .. } = &self.lost;
        let step = |mark: StatusMark, title: &str, body: Html| {
            html! { li class=(mark.css_class()) { (mark.render_icon()) div { b { (title) } (body) } } }
        };
        let is_ready = !commands.is_empty();
        html! { section.card id=(STEPS_ID) {
            h2 { "What to do" }
            ul.list.why {
                (step(StatusMark::ActionNeeded, "1. Bring a node back", html! {
                    p { "Check its power and the cluster network. Quorum returns by itself." }
                }))
                @if !missing.is_empty() {
                    (step(if is_ready { StatusMark::Good } else { StatusMark::Idle }, "2. If that takes too long, switch every missing node off, and confirm each", html! {
                        @for one in missing { (self.render_confirmation(one)) }
                    }))
                    (step(if is_ready { StatusMark::ActionNeeded } else { StatusMark::Idle }, "3. Lower the expected votes", html! {
                        @if is_ready { (render_command_block(&format!("As root on {member}:"), commands)) }
                        @else { p { "The command appears when every missing node is confirmed off." } }
                    }))
                }
                (step(StatusMark::Stop, "Do not run pvecm expected while a missing node may be running", html! { p { (SPLIT_BRAIN_WARNING) } }))
            }
        } }
    }

    fn render_confirmation(&self, missing: &MissingNode) -> Html {
        let node = &missing.node;
        let place = self.web_state.rules.recovery.machines.get(node).map(|machine| &machine.place);
        let name = html! { (node) @if let Some(place) = place.filter(|place| !place.is_empty()) { ", " (words::truncate_line(place, 200)) } };
        let may_confirm = self.web_state.rules.recovery.enabled && self.caller.role.has_right(AccessRight::Operate);
        let facts =
            Outage::facts_of_confirmation(node, &self.snapshot.state.outages, self.snapshot.observed.blind_since);
        let action = format!("{}/recovery/{node}/off", self.web_state.base_path());
        html! {
            @if missing.answers { p { (name) ": " (StatusMark::Stop.render_inline("It answers")) " It runs, and is only cut off." } }
            @else if missing.is_confirmed_off { p { (name) ": " (StatusMark::Good.render_inline("Confirmed off")) } }
            @else if may_confirm {
                (render_decision_form(&action, &facts, html! { div.row {
                    label.grows { "The serial number on " (name) input name="text" maxlength="100" autocomplete="off" required; }
                    button.btn { "I have seen " (node) " off" }
                } }))
            }
            @else { p { (name) ": not confirmed." @if !self.web_state.rules.recovery.enabled { " pitlane takes no confirmation, because recovery.enabled is false." } } }
        }
    }

    fn render_customers(&self) -> Html {
        let rendered = self.web_state.status_page.rendered.borrow();
        let Some(site) = rendered.as_ref().map(|rendered| &rendered.site) else { return html! {} };
        let headline = site.settings.default_wording().headline(site.service_status_level(None));
        let link_text = if site.open_incidents().next().is_some() { "Post an update" } else { "Open an incident" };
        html! { section.card {
            div.head { h2 { "Customers" } a.btn href={ (self.web_state.base_path()) "/news" } { (link_text) } }
            p { "The status page says: " (headline) }
        } }
    }
}
