//! The banner of a rolling update's page: what is asked, what is wrong or what happens, and the button that goes with it.

use maud::{Html, html};
use pitlane_model::api::rounds::NodeProgressState;
use pitlane_model::assessment::NextStep;
use pitlane_model::customers::ContactStatus;
use pitlane_model::ids::{NodeName, PlanHash};
use pitlane_model::message::Message;
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::{RoundEnd, RoundEnding, RoundNodeState};
use pitlane_model::rules::rounds::RoundWork;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::age_at;
use pitlane_model::wait::{RoundWait, Wait};

use super::RoundFacts;
use crate::console::forms::{render_decision_form, render_idempotency_key_field};
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, words};
use crate::rounds::round_fields::render_begin_field;

fn render_banner(mark: StatusMark, title: &str, text: Html) -> Html {
    render_banner_with_forms(mark, title, text, html! {})
}

pub(super) fn render_banner_with_forms(mark: StatusMark, title: &str, text: Html, forms: Html) -> Html {
    let is_calm = matches!(mark, StatusMark::Idle | StatusMark::Good);
    html! { section class={ "call " (mark.css_class()) @if is_calm { " calm" } } {
        (mark.render_icon()) div { h1 { (title) } (text) } (forms)
    } }
}

impl RoundFacts<'_> {
    pub(super) fn choose_banner(&self) -> Html {
        let is_stopping = self.round.status.is_stopping();
        match (&self.view.end, &self.view.to_approve) {
            (Some(end), _) => self.ended_banner(end),
            _ if self.step == NextStep::SetDate => self.date_banner(),
            (None, Some(hash)) if !is_stopping => self.approval_banner(hash),
            _ if let Some(headline) = &self.headline => self.halted_banner(headline),
            _ if self.view.needs_a_person => self.blocked_banner(),
            _ if is_stopping => {
                let text = html! { p { (messages::format_phrase(self.now, &self.view.line)) "." } };
                render_banner(StatusMark::Working, "The rolling update is stopping", text)
            }
            _ if self.view.plan.is_none() => {
                let text = html! { p { "No guest is touched before the plan is approved." } (self.render_wait()) };
                render_banner(StatusMark::Working, "pitlane is making the plan", text)
            }
            _ if self.round.is_upcoming() => self.upcoming_banner(),
            _ => self.running_banner(),
        }
    }

    fn render_wait(&self) -> Html {
        html! {
            (self.render_wait_without_remedy())
            @if let Some(remedy) = &self.view.remedy { p { small { (messages::format_advice(remedy)) } } }
        }
    }

    fn render_wait_without_remedy(&self) -> Html {
        html! { @if let Some(wait) = &self.view.waits_for { p { (messages::format_sentence(wait, self.cluster(), self.now)) "." } } }
    }

    /// Such as ` on Tuesday 12 January`; empty if the rolling update has no date.
    fn describe_date(&self) -> String {
        let day = self.round.date.map(|date| formatting::format_weekday_and_date(date.begins));
        day.map(|day| format!(" on {day}")).unwrap_or_default()
    }

    /// The hours and the worst effects of the work that is planned.
    fn render_outlook(&self) -> Html {
        let timeline = &self.view.timeline;
        html! {
            "One node at a time"
            @if let (Some(first), Some(last)) = (timeline.first(), timeline.last()) {
                @if self.round.date.is_some_and(|date| date.begins == first.begins) { ", from " (formatting::format_time_of_day(first.begins)) }
                @else if first.begins > self.now { ", from " (formatting::render_time(self.now, first.begins)) }
                @else { ", from now" }
                " to about "
                @if age_at(last.ends, first.begins).as_secs() < 12 * 3600 { (formatting::format_time_of_day(last.ends)) }
                @else { (formatting::render_time(self.now, last.ends)) }
            }
            ". " b { @if let Some(text) = self.round.file.describe_nodes_left_out() { (text) " " } (self.summarize_downtime()) }
        }
    }

    /// Without a date, customers get their emails when their node's work begins.
    fn count_letters_on_approval(&self) -> usize {
        if self.round.date.is_none() {
            return 0;
        }
        let rows = self.ledger.iter().flatten().flat_map(|ledger| &ledger.customers);
        rows.filter(|row| row.standing == ContactStatus::Draft).count()
    }

    fn count_customers_to_call(&self) -> usize {
        let rows = self.ledger.iter().flatten().flat_map(|ledger| &ledger.customers);
        match self.step {
            NextStep::AwaitAnswers => self.snapshot.count_awaited_answers(self.round),
            _ => rows.filter(|row| row.to_call).count(),
        }
    }

    /// Leads to the page on which answers are recorded, or waived.
    pub(super) fn render_customers_to_call(&self) -> Html {
        let count = self.count_customers_to_call();
        html! { @if count > 0 { p {
            b { (format_count(count, "customer")) @if count == 1 { " has" } @else { " have" } " not agreed yet." }
            @if self.step == NextStep::AwaitAnswers { " The work does not begin without that." }
            @if self.has_right(AccessRight::Approve) { " " a href=(self.form_action("customers")) { "See whom to call" } }
        } } }
    }

    fn approval_banner(&self, hash: &PlanHash) -> Html {
        let letters = self.count_letters_on_approval();
        let nodes = format_count(self.count_nodes_with_work(), "node");
        let title = match self.round.file.work {
            _ if self.is_plan_changed() => "May pitlane go on with a changed plan?".to_owned(),
            RoundWork::Upgrade => format!("May pitlane update {nodes}{}?", self.describe_date()),
            RoundWork::Reboot => format!("May pitlane reboot {nodes}{}?", self.describe_date()),
            RoundWork::Script => format!("May pitlane run the script on {nodes}{}?", self.describe_date()),
        };
        let first_approver = self.round.plan.pending_offer().and_then(|offer| offer.first_approver.as_ref());
        let text = html! {
            p {
                @if self.is_plan_changed() { "The plan differs from the approved one. No further node begins until you decide." }
                @else { (self.render_outlook()) }
                @if letters > 0 { " " (format_count(letters, "customer")) @if letters == 1 { " gets" } @else { " get" } " an email." }
            }
            @match &self.round.wait {
                _ if self.view.halted => { @for halt in &self.view.halts { (self.render_halt(halt)) } }
                Some(Wait::Round(RoundWait::RoundApproval { news, .. })) if news.is_empty() => {}
                Some(Wait::Round(RoundWait::RoundApproval { news, .. })) => { p { (messages::format_sentence(&Message::from_stored(news), self.cluster(), self.now)) "." } }
                _ => { (self.render_wait()) }
            }
            @if let Some(first) = first_approver { p { (first) " has approved it. A second person has to approve it too." } }
            (render_who_must_act(self.caller, AccessRight::Approve))
        };
        let button = match letters {
            0 if self.is_plan_changed() => "Approve the changed plan".to_owned(),
            0 => "Approve the rolling update".to_owned(),
            _ => format!("Approve and send {}", format_count(letters, "email")),
        };
        let form = self.render_approval_form(hash, "btn main wide", &button);
        let choices = if self.view.halted { self.list_choices() } else { Vec::new() };
        let forms = html! { (form) @if !choices.is_empty() { div.under.side { @for choice in &choices { (self.render_choice(choice, false)) } } } };
        render_banner_with_forms(StatusMark::ActionNeeded, &title, text, forms)
    }

    fn render_approval_form(&self, hash: &PlanHash, button_class: &str, label: &str) -> Html {
        let first_approver = self.round.plan.pending_offer().and_then(|offer| offer.first_approver.as_ref());
        html! { @if self.only_observes { p { "Nothing can be approved while the mode is observe." } }
        @else if self.has_right(AccessRight::Approve) && first_approver != Some(&self.caller.name) {
            (render_decision_form(&self.form_action("approve"), &self.round.facts(), html! {
                input type="hidden" name="plan" value=(hash);
                button class=(button_class) { (label) }
            }))
        } }
    }

    fn date_banner(&self) -> Html {
        let stuck = self.stuck_case();
        let nodes = format_list(self.round.nodes_needing_date());
        let text = html! {
            @if stuck.is_some() { (self.render_wait_without_remedy()) }
            @else { p { "Customers must be told before the work on " (nodes) ". " b { (self.summarize_downtime()) } } }
            (render_who_must_act(self.caller, AccessRight::Operate))
        };
        let forms = html! { div.under.side {
            @if self.has_right(AccessRight::Operate) { div.card { h2 { "Choose a date" }
                (render_decision_form(&self.form_action("reschedule"), &self.round.facts(), html! {
                    (render_begin_field(self.now)) button.btn.main.wide { "Plan it for that date" }
                }))
            } }
            @if let Some(case) = stuck { div.card { h2 { "It cannot wait" }
                p.dim.fill { "Declare an emergency for " (case.node) " on the page of its case." }
                a.btn.wide href={ (self.base) "/cases/" (case.id) } { "Open the case" }
            } } @else if let Some(hash) = self.view.to_approve.as_ref().filter(|_| self.has_right(AccessRight::Approve)) { div.card {
                h2 { "Without a date" }
                p.dim.fill { "No email is sent now. The rolling update stops before the work on " (nodes) "." }
                (self.render_approval_form(hash, "btn wide", "Approve it without a date"))
            } }
        } };
        render_banner_with_forms(StatusMark::ActionNeeded, "The rolling update needs a date", text, forms)
    }

    /// The rolling update is not halted, and no node is stuck. Something else has to be done before the next node.
    fn blocked_banner(&self) -> Html {
        let text = html! { (self.render_wait()) (self.render_customers_to_call()) (render_who_must_act(self.caller, AccessRight::Operate)) };
        render_banner(StatusMark::ActionNeeded, "The rolling update needs a person", text)
    }

    fn upcoming_banner(&self) -> Html {
        if self.round.has_nothing_to_do() && self.round.has_kept_back_packages() {
            let text = html! { p { "All newer packages are kept back by apt; the patch state says why. pitlane plans again before that date." } };
            let title = format!("Nothing can be installed{}", self.describe_date());
            return render_banner(StatusMark::Warning, &title, text);
        }
        if self.round.has_nothing_to_do() {
            let text = html! { p { "Nothing is to be installed so far, and no reboot is due. pitlane plans again before that date." } };
            return render_banner(StatusMark::Good, &format!("Nothing to do{}", self.describe_date()), text);
        }
        let approval = self.round.plan.approved_plan().map(|approved| &approved.approval);
        let schedule = self.round.schedule.as_ref();
        let schedule = schedule.filter(|schedule| approval.is_some_and(|given| given.by == schedule.acting_person()));
        let is_before_date = self.round.date.is_some_and(|date| self.now < date.begins);
        let text = html! {
            p { (self.render_outlook()) }
            @if let Some(schedule) = schedule { p { "The standing approval of schedule " (schedule.name) " covers this plan." } }
            @else if let Some(given) = approval { p { (given.by) " approved it " (formatting::format_time_ago(self.now, given.at)) "." } }
            (self.render_customers_to_call())
            @if !is_before_date || self.round.preparation.pass.is_some() { (self.render_wait()) }
        };
        match self.count_customers_to_call() {
            0 => {
                let title = format!("The rolling update begins{}. Nothing for you to do.", self.describe_date());
                render_banner(StatusMark::Idle, &title, text)
            }
            _ => {
                let title = format!("The rolling update is planned{}", self.describe_date());
                render_banner(StatusMark::Idle, &title, text)
            }
        }
    }

    fn running_banner(&self) -> Html {
        let progress = html! { p {
            b { (self.round.completion_times().len()) " of " (format_count(self.count_nodes_with_work(), "node")) } " done."
            @if let Some(at) = self.view.over_by { " The last one is back at about " (formatting::render_time(self.now, at)) "." }
        } };
        let Some((case, node, line)) = self.node_under_way() else {
            let next =
                self.view.nodes.iter().find(|line| line.state == NodeProgressState::Waiting && line.case.is_some());
            let next = next.filter(|line| self.view.waits_for.is_none() && !line.text.is_empty());
            let text = html! { (progress) (self.render_wait())
            @if let Some(line) = next { p { (line.node) " is next: " (messages::format_phrase(self.now, &line.text)) "." } } };
            return render_banner(StatusMark::Working, "The rolling update waits. Nothing for you to do.", text);
        };
        let in_place = if super::is_updated_in_place(node) { " while its guests run" } else { "" };
        let title = format!("{} is {}{in_place}. Nothing for you to do.", case.node, self.describe_activity(line));
        let label = format!("Pause after {}", case.node);
        let form = html! { @if self.has_right(AccessRight::Operate) { details.kill { summary.btn { (label) }
            form.card method="post" action=(self.form_action("pause")) {
                (render_idempotency_key_field())
                p { "pitlane finishes " (case.node) ", and begins no other node until you resume." }
                label { "Reason" input name="text" required maxlength="400"; }
                button.btn.wide { (label) }
            }
        } } };
        render_banner_with_forms(StatusMark::Working, &title, progress, form)
    }

    fn ended_banner(&self, end: &RoundEnd) -> Html {
        let done = self.round.completion_times().len();
        let all = self.round.nodes.len();
        let updated = format!("{done} of {} updated", format_count(all, "node"));
        let with_work = self.round.nodes.iter().filter(|node| node.plan.as_ref().is_none_or(|plan| !plan.idle));
        let left_out: Vec<&NodeName> = with_work
            .filter(|node| !matches!(node.state, RoundNodeState::Done { .. }))
            .map(|node| &node.node)
            .collect();
        let (mark, title) = match end.how {
            RoundEnding::Refused => (StatusMark::Stop, "The plan is refused. Nothing was changed.".to_owned()),
            RoundEnding::Missed => {
                (StatusMark::Warning, format!("The rolling update missed its date{}", self.describe_date()))
            }
            RoundEnding::Stopped => (StatusMark::Idle, format!("Stopped: {updated}")),
            RoundEnding::Finished if !left_out.is_empty() => (StatusMark::Warning, format!("Finished: {updated}")),
            RoundEnding::Finished if done == 0 => (StatusMark::Good, "Finished: there was nothing to do".to_owned()),
            RoundEnding::Finished => (StatusMark::Good, format!("Finished: {updated}")),
        };
        let text = html! {
            p {
                "It ended at " (formatting::render_time_and_age(self.now, end.at)) "."
                @if done > 0 && !left_out.is_empty() { " " b { "Not updated: " (format_list(&left_out)) "." } }
            }
            @if let Some(stop) = self.round.status.stop_request() { p { (stop.by) " stopped it: “" (words::truncate_line(&stop.reason, 400)) "”" } }
            @if let Some(last) = self.view.story.last().filter(|_| end.how == RoundEnding::Missed) {
                p { (messages::format_phrase(self.now, &Message::from_stored(&last.text))) " The date is not made up." }
            }
        };
        render_banner(mark, &title, text)
    }
}
