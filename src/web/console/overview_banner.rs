//! The banner at the top of the overview, which shows the worst concern of the assessment. It adds what depends on the
//! reader, such as customers' names, and judges nothing about the cluster.

use maud::{Html, html};
use pitlane_model::api::views::NodeSummary;
use pitlane_model::assessment::NextStep;
use pitlane_model::assessment::{Concern, ConcernKind};
use pitlane_model::case::Case;
use pitlane_model::console_page::ConsolePage;
use pitlane_model::node_state::NodeSituation;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{DrainWait, Wait};

use super::commands::render_command_block;
use super::hardware_watch::mark_quiet_cluster;
use super::lost_quorum::LostQuorumPage;
use super::marks::StatusMark;
use super::planned_work::{self, ObjectionsByCase};
use super::{case_banner, date, failed_node, formatting, lane, messages, paused, roles, tiles, words};
use crate::WebState;
use crate::auth::Caller;
use crate::rounds::cards::expected_return_of_node;

pub(super) struct OverviewBanner {
    pub title: String,
    pub markup: Html,
}

/// Everything that the banner is made from.
pub(super) struct OverviewFacts<'a> {
    pub web_state: &'a WebState,
    pub caller: &'a Caller,
    pub snapshot: &'a TurnSnapshot,
    pub open_cases: &'a [Case],
    pub nodes: &'a [NodeSummary],
    pub situations: &'a [NodeSituation],
    pub objections: &'a ObjectionsByCase,
    pub now: Time,
}

/// Builds a banner. `link` is the address and the text of its button.
fn new_banner(mark: StatusMark, title: String, text: Html, link: Option<(String, &str)>) -> OverviewBanner {
    let is_calm = matches!(mark, StatusMark::Idle | StatusMark::Good);
    let is_main = matches!(mark, StatusMark::ActionNeeded | StatusMark::Stop);
    let markup = html! {
        section class={ "call " (mark.css_class()) @if is_calm { " calm" } } {
            (mark.render_icon())
            div { h1 { (title) } (text) }
            @if let Some((to, words)) = link { div.row { a class={ "btn" @if is_main { " main" } } href=(to) { (words) } } }
        }
    };
    OverviewBanner { title, markup }
}

pub(super) fn mark_of_concern(concern: &Concern) -> StatusMark {
    match concern.kind {
        kind if kind.is_outage() => StatusMark::Stop,
        ConcernKind::Paused => StatusMark::Paused,
        ConcernKind::Unreadable | ConcernKind::Stalled => StatusMark::Unknown,
        ConcernKind::Work => StatusMark::Working,
        ConcernKind::Waiting => StatusMark::Idle,
        _ if concern.needs_operator() => StatusMark::ActionNeeded,
        ConcernKind::ClusterStopped => StatusMark::Working,
        _ => StatusMark::Warning,
    }
}

/// The headline, with what it means for this reader.
pub(super) fn title_of_concern(concern: &Concern, caller: &Caller) -> String {
    let needs = if caller.role.has_right(AccessRight::Operate) { "needs you" } else { "needs an operator" };
    match (concern.kind, &concern.node) {
        _ if concern.step != NextStep::Other => concern.headline.clone(),
        (ConcernKind::Blocked, Some(node)) if concern.needs_operator() => {
            format!("{node} {needs}")
        }
        (ConcernKind::CustomersObject, Some(node)) => format!("{node} {needs}: {}", concern.headline),
        (ConcernKind::Work, _) => format!("{}. Nothing for you to do.", concern.headline),
        _ => concern.headline.clone(),
    }
}

impl OverviewFacts<'_> {
    pub(super) fn choose_banner(&self) -> OverviewBanner {
        let assessment = self.snapshot.assessment_at(self.now);
        let worst = assessment.worst_concern().filter(|concern| concern.kind != ConcernKind::Waiting);
        // The status page is not part of a turn. Its promised post comes before what can wait for hours or days.
        let may_give_way = worst.is_none_or(|concern| concern.kind >= ConcernKind::CustomersObject);
        let incident = self.incident_banner().filter(|_| may_give_way);
        incident.or_else(|| worst.map(|concern| self.concern_banner(concern))).unwrap_or_else(|| self.quiet_banner())
    }

    fn concern_banner(&self, concern: &Concern) -> OverviewBanner {
        let case = self.open_cases.iter().find(|case| Some(case.id) == concern.case);
        let special = match concern.kind {
            ConcernKind::ClusterStopped => Some(self.cluster_stop_banner(concern)),
            ConcernKind::LostQuorum => self.lost_quorum_banner(concern),
            ConcernKind::Paused => self.paused_banner(concern),
            ConcernKind::NodeFailed | ConcernKind::NodeInRepair => self.failure_banner(concern),
            ConcernKind::Approval => case.map(|case| self.approval_banner(case)),
            ConcernKind::FaultBeforeDate => case.map(|case| self.fault_banner(concern, case)),
            ConcernKind::Work => case.map(|case| self.work_banner(concern, case)),
            _ => None,
        };
        special.unwrap_or_else(|| self.plain_banner(concern, case))
    }

    fn main_link<'c>(&self, concern: &'c Concern) -> Option<(String, &'c str)> {
        let choice = concern.main_choice()?;
        Some((format!("{}{}", self.web_state.base_path(), choice.page.path()), &choice.label))
    }

    fn render_detail(&self, concern: &Concern) -> Html {
        html! { @if !concern.detail.is_empty() { (messages::format_sentence(&concern.detail, None, self.now)) " " } }
    }

    fn plain_banner(&self, concern: &Concern, case: Option<&Case>) -> OverviewBanner {
        let now = self.now;
        let title = title_of_concern(concern, self.caller);
        let page = concern.main_choice().map(|choice| &choice.page);
        let mut rounds = self.snapshot.state.unfinished_rounds();
        let round = rounds.find(|round| matches!(page, Some(ConsolePage::Round(name)) if name == round.name()));
        let asks_approval = concern.step == NextStep::Approve;
        let blocked = case.filter(|_| concern.kind == ConcernKind::Blocked && concern.step == NextStep::Other);
        let last_seen = self.snapshot.last_seen.as_ref().filter(|_| concern.kind == ConcernKind::Unreadable);
        let text = html! {
            p {
                @if let Some(date) = round.filter(|round| round.is_upcoming()).and_then(|round| round.date) {
                    b { "On " (planned_work::format_day(date.begins)) ", from " (formatting::format_time_of_day(date.begins)) "." } " "
                }
                @if let Some(since) = concern.since { "Since " (formatting::render_time_and_age(now, since)) ". " }
                (self.render_detail(concern))
                @if let Some(wait) = blocked.and_then(|case| case.wait.as_ref()) { (words::describe_remedy(wait, case)) }
                @if concern.kind == ConcernKind::GuestDown { (case.map(words::describe_remedy_for_guest).unwrap_or_default()) }
                @if let Some(last) = last_seen { "What follows is from " (formatting::render_time_and_age(now, last.at)) "." }
            }
            @if concern.kind == ConcernKind::CustomersObject { (self.render_objections(concern)) }
            @if concern.needs_operator() {
                (roles::render_who_must_act(self.caller, if asks_approval { AccessRight::Approve } else { AccessRight::Operate }))
            }
        };
        new_banner(mark_of_concern(concern), title, text, self.main_link(concern))
    }

    fn find_situation(&self, concern: &Concern) -> Option<&NodeSituation> {
        self.situations.iter().find(|situation| Some(&situation.node) == concern.node.as_ref())
    }

    fn render_objections(&self, concern: &Concern) -> Html {
        let objections = concern.case.and_then(|case| self.objections.get(&case)).filter(|all| !all.is_empty());
        let need = self.find_situation(concern).and_then(NodeSituation::customer_need);
        html! { @if let Some((need, objections)) = need.zip(objections) { (planned_work::render_objections(need, objections, self.now)) } }
    }

    /// The web UI has no form for the start, so the banner shows the command.
    fn cluster_stop_banner(&self, concern: &Concern) -> OverviewBanner {
        let text = html! {
            p {
                @if let Some(since) = concern.since { "Since " (formatting::render_time_and_age(self.now, since)) ". " }
                (self.render_detail(concern))
            }
            @for choice in &concern.choices { (render_command_block(&format!("{}:", choice.label), choice.command.as_slice())) }
        };
        new_banner(mark_of_concern(concern), concern.headline.clone(), text, None)
    }

    fn lost_quorum_banner(&self, concern: &Concern) -> Option<OverviewBanner> {
        let page = LostQuorumPage::find(self.web_state, self.caller, self.snapshot)?;
        let markup = page.render_banner_and_cards();
        Some(OverviewBanner { title: concern.headline.clone(), markup })
    }

    fn paused_banner(&self, concern: &Concern) -> Option<OverviewBanner> {
        let markup = paused::render_paused_banner(&self.web_state.base_path(), self.caller, self.snapshot, self.now)?;
        Some(OverviewBanner { title: concern.headline.clone(), markup })
    }

    fn failure_banner(&self, concern: &Concern) -> Option<OverviewBanner> {
        let situation = self.find_situation(concern).filter(|situation| situation.failure.is_some())?;
        let markup = failed_node::render_failure_banner(&self.web_state.base_path(), situation, self.now, true);
        Some(OverviewBanner { title: concern.headline.clone(), markup })
    }

    fn fault_banner(&self, concern: &Concern, case: &Case) -> OverviewBanner {
        let base = self.web_state.base_path();
        let markup = html! { section.call.you {
            (StatusMark::ActionNeeded.render_icon())
            div {
                h1 { (concern.headline) }
                p { (self.render_detail(concern)) a href={ (base) "/cases/" (case.id) } { "Open the case" } }
                (roles::render_who_must_act(self.caller, AccessRight::Operate))
            }
            (date::render_fault_choices(&base, self.caller, concern, case, self.snapshot))
        } };
        OverviewBanner { title: concern.headline.clone(), markup }
    }

    fn approval_banner(&self, case: &Case) -> OverviewBanner {
        let plan = self.snapshot.display.plans.get(&case.node);
        let text = html! {
            p {
                (words::to_sentence(&words::describe_case_reason(case), 200)) ". " (case_banner::approval_question(case, plan)) " "
                (planned_work::render_date_and_letters(case, self.snapshot.count_letters_on_approval(case)))
                "Waiting since " (formatting::render_time_and_age(self.now, case.phase.since())) "."
            }
            (roles::render_who_must_act(self.caller, AccessRight::Approve))
        };
        let (whose, link_text) = if self.caller.role.has_right(AccessRight::Approve) {
            ("your", "Look at the plan and approve")
        } else {
            ("an", "Look at the plan")
        };
        let title = format!("{} waits for {whose} approval", case.node);
        let link = (format!("{}/cases/{}", self.web_state.base_path(), case.id), link_text);
        new_banner(StatusMark::ActionNeeded, title, text, Some(link))
    }

    fn incident_banner(&self) -> Option<OverviewBanner> {
        let due = self.web_state.status_page.rendered.borrow().as_ref()?.site.next_promised_post(self.now)?.by;
        let text = html! { p { "Customers were promised an update by " (formatting::render_time(self.now, due)) "." } };
        let link = Some((format!("{}/news", self.web_state.base_path()), "Post an update"));
        Some(new_banner(StatusMark::ActionNeeded, "An incident is open".to_owned(), text, link))
    }

    fn work_banner(&self, concern: &Concern, case: &Case) -> OverviewBanner {
        if let Some(wait @ Wait::Drain(DrainWait::GuestsStartedAtBoot { .. })) = &case.wait {
            let text = html! { p { (words::to_sentence(&wait.to_string(), 400)) ". " (words::describe_remedy(wait, Some(case))) } };
            return new_banner(StatusMark::Working, concern.headline.clone(), text, self.main_link(concern));
        }

        let now = self.now;
        let time_limit =
            self.snapshot.display.time_boxes.get(&case.id).filter(|limit| limit.ends > now && !limit.is_suspended());
        // The reason of a recovery's case is the node's failure, which may be over.
        let is_recovery = self.snapshot.state.outages.iter().any(|outage| outage.case == Some(case.id));
        let text = html! { p {
            @if !is_recovery { (words::to_sentence(&words::describe_case_reason(case), 200)) ". " }
            (lane::case_phase_label(case, case.phase.name())) " since " (formatting::render_time_and_age(now, case.phase.since())) ". "
            (self.render_detail(concern))
            @if case.belongs_to_round() {
                @if let Some(at) = expected_return_of_node(self.web_state, case) { "Back at about " (formatting::render_time(now, at)) "." }
            } @else if let Some(limit) = time_limit {
                @if limit.back_by().is_some() { "Back by " } @else { "The work is due by " } (formatting::render_time(now, limit.ends)) " at the latest."
            }
        } };
        new_banner(StatusMark::Working, title_of_concern(concern, self.caller), text, self.main_link(concern))
    }

    /// The banner while no work is under way and nobody has to act.
    fn quiet_banner(&self) -> OverviewBanner {
        if let Some(holder) = &self.snapshot.led_by {
            let text = html! { p { "This instance takes requests, and shows what is stored. Nodes and plans are in the web UI of " (holder) "." } };
            return new_banner(StatusMark::Idle, format!("Instance {holder} manages the cluster"), text, None);
        }
        let title = match self.snapshot.member_names().len() {
            0 => {
                let text = html! { p { "It is reading the cluster for the first time." } };
                return new_banner(StatusMark::Idle, "pitlane has just started".to_owned(), text, None);
            }
            1 => "The node is in service".to_owned(),
            all => format!("All {all} nodes are in service"),
        };
        let state = &self.snapshot.state;
        let faults = self.nodes.iter().filter_map(|node| Some((&node.name, tiles::find_firing_fault(node)?)));
        let faults: Vec<String> = faults.map(|(node, fault)| format!("{} of {node}", fault.what)).collect();
        let text = html! {
            @if !faults.is_empty() { p { "Failing now: " (words::truncate_line(&format_list(faults), 300)) "." } }
            p {
                @if self.open_cases.is_empty() { "Nobody is needed, and there are no changes to undo." }
                @else { "Nobody is needed now. " (describe_waiting_cases(self.open_cases.len())) }
            }
            @for outage in state.outages.iter().filter(|outage| outage.is_reported_or_in_recovery() && outage.only_failback_remains()) {
                p { a href={ (self.web_state.base_path()) "/recovery/" (outage.node) } { (state.outage_headline(outage)) } "." }
            }
            @for warning in self.snapshot.watch_warnings() {
                p { (messages::format_sentence(&(warning.capitalized() + "."), None, self.now)) }
            }
        };
        new_banner(mark_quiet_cluster(self.nodes, self.snapshot), title, text, None)
    }
}

fn describe_waiting_cases(count: usize) -> String {
    let verbs = if count == 1 { "waits or is" } else { "wait or are" };
    format!("{} {verbs} being confirmed.", format_count(count, "case"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verbs_agree_with_the_number_of_waiting_cases() {
        assert_eq!(describe_waiting_cases(1), "1 case waits or is being confirmed.");
        assert_eq!(describe_waiting_cases(2), "2 cases wait or are being confirmed.");
    }
}
