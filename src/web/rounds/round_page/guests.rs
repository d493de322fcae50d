//! What guests notice of a rolling update: by name, the worst first, and equal effects in one line.

use std::collections::BTreeMap;

use maud::{Html, html};
use pitlane_model::harm::DowntimeKind;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::Message;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::plan::GuestFate;
use pitlane_model::rounds::{Round, RoundNode, RoundNodeState};
use pitlane_model::text::words::{format_count, format_list};

use super::RoundFacts;
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::{formatting, words};

/// The most guests shown for one effect. Further ones are folded.
const GUESTS_SHOWN: usize = 8;
/// The most names in a fold, which keeps the page of a large cluster small.
const GUESTS_FOLDED_MAX: usize = 200;
const WARNINGS_SHOWN: usize = 6;

/// The worst effect comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GuestEffect {
    Off,
    Copy,
    RestartWithHook,
    Restart,
    /// The container stays on an updated node.
    RestartOnce,
    KeepsRunning,
    WasOff,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EffectProgress {
    UnderWay,
    ToCome,
    Over,
}

pub(super) struct RoundGuest<'a> {
    pub id: GuestId,
    pub name: String,
    pub effect: GuestEffect,
    /// The node whose update has this effect.
    pub node: &'a RoundNode,
}

impl GuestEffect {
    pub(super) fn from_downtime(kind: DowntimeKind) -> Self {
        match kind {
            DowntimeKind::Off => Self::Off,
            DowntimeKind::Copy => Self::Copy,
            DowntimeKind::RestartWithHook => Self::RestartWithHook,
            DowntimeKind::Restart => Self::Restart,
        }
    }

    fn is_interruption(self) -> bool {
        self < Self::KeepsRunning
    }

    /// The words that follow the name or the number of the guests.
    pub(super) fn verb_phrase(self, count: usize) -> &'static str {
        let (one, many) = match self {
            Self::Off => ("is shut down", "are shut down"),
            Self::Copy => ("is off twice while its disks are copied", "are off twice while their disks are copied"),
            Self::RestartWithHook => ("restarts twice, with a hook script", "restart twice, with hook scripts"),
            Self::Restart => ("restarts twice", "restart twice"),
            Self::RestartOnce => ("restarts once", "restart once"),
            Self::KeepsRunning => ("keeps running", "keep running"),
            Self::WasOff => ("is off already", "are off already"),
        };
        if count == 1 { one } else { many }
    }
}

/// Lists each guest once with its worst effect, the worst first. A guest that makes room is in the plans of several
/// nodes.
pub(super) fn collect_round_guests<'a>(round: &'a Round, cluster: Option<&ClusterSnapshot>) -> Vec<RoundGuest<'a>> {
    let round_plan = round.latest_plan().filter(|_| round.file.leave_containers);
    let is_left = |id| round_plan.is_some_and(|plan| plan.containers_to_leave.contains(id));
    let mut all: BTreeMap<GuestId, RoundGuest<'a>> = BTreeMap::new();
    for node in round.nodes.iter().filter(|node| !matches!(node.state, RoundNodeState::Skipped { .. })) {
        let Some(plan) = node.plan.as_ref().filter(|plan| !plan.idle && !super::is_updated_in_place(node)) else {
            continue;
        };
        let known = plan.effect.as_ref().map(|effect| &effect.guests);
        let undisturbed = known.into_iter().flatten().filter_map(|(id, guest)| match guest.fate {
            GuestFate::KeepsRunning => Some((*id, GuestEffect::KeepsRunning)),
            GuestFate::WasOff => Some((*id, GuestEffect::WasOff)),
            GuestFate::Restarts | GuestFate::OffDuringTheWork => None,
        });
        let interrupted = plan.downtime.0.iter().map(|(id, kind)| match kind {
            DowntimeKind::Restart if is_left(id) => (*id, GuestEffect::RestartOnce),
            _ => (*id, GuestEffect::from_downtime(*kind)),
        });
        for (id, effect) in interrupted.chain(undisturbed) {
            if all.get(&id).is_none_or(|earlier| effect < earlier.effect) {
                let name = match known.and_then(|guests| guests.get(&id)) {
                    Some(guest) => words::truncate_line(&guest.name, 60),
                    None => words::guest_display_name(id, cluster),
                };
                all.insert(id, RoundGuest { id, name, effect, node });
            }
        }
    }
    let mut all: Vec<RoundGuest<'a>> = all.into_values().collect();
    all.sort_by_key(|guest| guest.effect);
    all
}

impl RoundFacts<'_> {
    fn count_guests(&self, effects: &[GuestEffect]) -> usize {
        self.guests.iter().filter(|guest| effects.contains(&guest.effect)).count()
    }

    /// The worst effects in one sentence, such as `1 guest is off for about 30 min, 6 restart.`
    pub(super) fn summarize_downtime(&self) -> String {
        let off = self.count_guests(&[GuestEffect::Off]);
        let copied = self.count_guests(&[GuestEffect::Copy]);
        let restarts =
            self.count_guests(&[GuestEffect::Restart, GuestEffect::RestartWithHook, GuestEffect::RestartOnce]);
        let parts = [
            (off, self.describe_shutdown(off)),
            (copied, format!("{} off while disks are copied", if copied == 1 { "is" } else { "are" })),
            (restarts, if restarts == 1 { "restarts" } else { "restart" }.to_owned()),
        ];
        let parts = parts.iter().filter(|(count, _)| *count > 0).enumerate();
        let parts: Vec<String> = parts
            .map(|(n, (count, verb))| match n {
                0 => format!("{} {verb}", format_count(*count, "guest")),
                _ => format!("{count} {verb}"),
            })
            .collect();
        if parts.is_empty() { "No guest stops.".to_owned() } else { format!("{}.", parts.join(", ")) }
    }

    /// Says for how long the guests that cannot move are off, which is as long as their node takes.
    fn describe_shutdown(&self, count: usize) -> String {
        let mut nodes: Vec<&RoundNode> =
            self.guests.iter().filter(|guest| guest.effect == GuestEffect::Off).map(|guest| guest.node).collect();
        nodes.dedup_by_key(|node| node.node.clone());
        let longest = nodes.iter().map(|node| self.round.expected_node_duration(node)).max().unwrap_or_default();
        let longest = formatting::format_rough_duration(longest.as_secs());
        if count == 1 { format!("is off for about {longest}") } else { format!("are off for up to about {longest}") }
    }

    /// The card for a plan whose work has not begun.
    pub(super) fn render_expected_effects(&self) -> Html {
        let off = self.count_guests(&[GuestEffect::Off]);
        let copied = self.count_guests(&[GuestEffect::Copy]);
        let restarts = self.count_guests(&[GuestEffect::Restart, GuestEffect::RestartWithHook]);
        let once = self.count_guests(&[GuestEffect::RestartOnce]);
        let running = self.count_guests(&[GuestEffect::KeepsRunning]);
        let was_off = self.count_guests(&[GuestEffect::WasOff]);
        let numbers = [
            (off, self.describe_shutdown(off), true),
            (copied, GuestEffect::Copy.verb_phrase(copied).to_owned(), true),
            (restarts, GuestEffect::Restart.verb_phrase(restarts).to_owned(), true),
            (once, GuestEffect::RestartOnce.verb_phrase(once).to_owned(), true),
            (running, GuestEffect::KeepsRunning.verb_phrase(running).to_owned(), false),
            (was_off, GuestEffect::WasOff.verb_phrase(was_off).to_owned(), false),
        ];
        let in_place = self.round.nodes.iter().filter(|node| super::is_updated_in_place(node)).count();
        html! { section.card {
            div.head { h2 { "What guests will notice" } small { "the worst first" } }
            @if self.guests.is_empty() { p { "No guest is moved or stopped." } }
            @else { dl.nums { @for (count, label, is_bad) in numbers.iter().filter(|(count, ..)| *count > 0) {
                div { dt { (label) } dd class=(if *is_bad { "big say you" } else { "big" }) { (count) } }
            } } }
            @if in_place > 0 { p { (format_count(in_place, "node")) @if in_place == 1 { " is" } @else { " are" } " updated in place, without a drain or a reboot." } }
            (self.render_effect_list(false))
            @if let Some(saving) = self.view.plan.as_ref().and_then(|plan| plan.describe_restarts_saved(&self.round.file)) {
                p { "If you leave the containers on updated nodes: " (saving) "." }
            }
            (self.render_undisturbed_guests())
        } }
    }

    /// The card for a rolling update that has begun: what is under way, what is still to come, and what is over.
    pub(super) fn render_effects_so_far(&self) -> Html {
        html! { section.card {
            div.head { h2 { "What guests notice" } small { "the worst first" } }
            @if !self.guests.iter().any(|guest| guest.effect.is_interruption()) { p { "No guest stops." } }
            (self.render_effect_list(true))
        } }
    }

    fn render_effect_list(&self, has_begun: bool) -> Html {
        let mut groups: BTreeMap<(EffectProgress, GuestEffect), Vec<&RoundGuest<'_>>> = BTreeMap::new();
        for guest in self.guests.iter().filter(|guest| guest.effect.is_interruption()) {
            let progress = match (&guest.node.state, guest.node.work_began_at) {
                (RoundNodeState::Done { .. }, _) => EffectProgress::Over,
                (_, Some(_)) => EffectProgress::UnderWay,
                (_, None) => EffectProgress::ToCome,
            };
            groups.entry((progress, guest.effect)).or_default().push(guest);
        }
        html! { @if !groups.is_empty() { ul.list.why.rule {
            @for ((progress, effect), guests) in &groups { (self.render_effect(has_begun.then_some(*progress), *effect, guests)) }
        } } }
    }

    fn render_effect(&self, progress: Option<EffectProgress>, effect: GuestEffect, guests: &[&RoundGuest<'_>]) -> Html {
        let is_over = progress == Some(EffectProgress::Over);
        let mark = if is_over { StatusMark::Good } else { StatusMark::Warning };
        let subject = match guests {
            [only] => only.name.clone(),
            _ => format_count(guests.len(), if effect == GuestEffect::Off { "guest" } else { "container" }),
        };
        let verb = match effect {
            GuestEffect::Off if is_over && guests.len() == 1 => "was shut down",
            GuestEffect::Off if is_over => "were shut down",
            _ if is_over => "restarted",
            _ => effect.verb_phrase(guests.len()),
        };
        let slot = match guests {
            [only] if effect == GuestEffect::Off && !is_over => self.slot_of(&only.node.node),
            _ => None,
        };
        html! { li class=(mark.css_class()) { (mark.render_icon()) div {
            b {
                @match progress {
                    Some(EffectProgress::UnderWay) => "Now: ",
                    Some(EffectProgress::ToCome) => "Still to come: ",
                    Some(EffectProgress::Over) => "Over: ",
                    None => {}
                }
                (subject) " " (verb)
                @if let Some(slot) = slot { " on " (formatting::render_short_date(self.now, slot.begins)) " from about " (formatting::format_time_of_day(slot.begins)) " to " (formatting::format_time_of_day(slot.ends)) }
            }
            @if !is_over { p { (explain_effect(effect, guests)) } }
            @match guests {
                [only] => { @if let Some(owner) = self.owners.get(&only.id) { p { "It belongs to " (owner) "." } } }
                _ => { (self.render_guest_chips(mark, guests)) }
            }
        } } }
    }

    fn render_guest_chips(&self, mark: StatusMark, guests: &[&RoundGuest<'_>]) -> Html {
        let mut guests = guests.to_vec();
        // Customers' guests come first, so that they are not the ones that are folded.
        guests.sort_by_key(|guest| !self.owners.contains_key(&guest.id));
        let (shown, more) = guests.split_at(guests.len().min(GUESTS_SHOWN));
        html! {
            div.chips { @for guest in shown { span class={ "guest " (mark.css_class()) } {
                b { (guest.name) } small { (guest.node.node) @if let Some(owner) = self.owners.get(&guest.id) { ", " (owner) } }
            } } }
            @if !more.is_empty() { details.fold { summary { "and " (more.len()) " more" } p { (join_names(more)) "." } } }
        }
    }

    fn render_undisturbed_guests(&self) -> Html {
        let with = |effect| self.guests.iter().filter(|guest| guest.effect == effect).collect::<Vec<_>>();
        let running = with(GuestEffect::KeepsRunning);
        let off = with(GuestEffect::WasOff);
        let counts = [(&running, GuestEffect::KeepsRunning), (&off, GuestEffect::WasOff)];
        let summary: Vec<String> = counts
            .iter()
            .filter(|(guests, _)| !guests.is_empty())
            .map(|(guests, effect)| {
                format!("{} {}", format_count(guests.len(), "guest"), effect.verb_phrase(guests.len()))
            })
            .collect();
        html! { @if !summary.is_empty() { details.fold.rule { summary { (summary.join(", ")) }
            @if !running.is_empty() { p { "Moved while they run: " (join_names(&running)) "." } }
            @if !off.is_empty() { p.dim { "Off already: " (join_names(&off)) "." } }
        } } }
    }

    /// The plan's refusals and warnings. Refusals are never folded.
    pub(super) fn render_plan_findings(&self) -> Html {
        let Some(plan) = &self.view.plan else { return html! {} };
        let line = |mark: StatusMark, text: &str| {
            html! { li class=(mark.css_class()) { (mark.render_icon()) span.whole { (messages::format_sentence(&Message::from_stored(text), self.cluster(), self.now)) "." } } }
        };
        // Once the work has begun they were read, and only lengthen the page.
        if self.round.has_begun() && self.view.to_approve.is_none() {
            return html! { @if !plan.warnings.is_empty() { details.fold.card { summary { "Warnings of the plan" }
            ul.list.why { @for text in &plan.warnings { (line(StatusMark::Warning, text)) } } } } };
        }
        let (shown, more) = plan.warnings.split_at(plan.warnings.len().min(WARNINGS_SHOWN));
        html! { @if !plan.refusals.is_empty() || !shown.is_empty() { section.card {
            h2 { @if !plan.refusals.is_empty() { "Why it is refused" } @else if self.view.to_approve.is_some() { "Before you approve" } @else { "Warnings of the plan" } }
            ul.list.why { @for text in &plan.refusals { (line(StatusMark::Stop, text)) } @for text in shown { (line(StatusMark::Warning, text)) } }
            @if !more.is_empty() { details.fold.rule { summary { (format_count(more.len(), "more warning")) }
                ul.list.why { @for text in more { (line(StatusMark::Warning, text)) } } } }
        } } }
    }

    /// The names of the guests that are shut down for this node's update.
    pub(super) fn guests_shut_down_on(&self, node: &NodeName) -> Vec<&str> {
        let off = self.guests.iter().take_while(|guest| guest.effect == GuestEffect::Off);
        off.filter(|guest| guest.node.node == *node).map(|guest| guest.name.as_str()).collect()
    }
}

fn explain_effect(effect: GuestEffect, guests: &[&RoundGuest<'_>]) -> String {
    let node = match guests {
        [only] => only.node.node.as_str(),
        _ => "its node",
    };
    let subject = if guests.len() == 1 { "It" } else { "Each" };
    match effect {
        GuestEffect::Off => format!("{subject} cannot move, and is off until {node} is back in service."),
        GuestEffect::Copy => format!("{subject} has local disks, which are copied away from {node} and back."),
        GuestEffect::RestartWithHook => format!("{subject} starts only on a node that has its hook script."),
        GuestEffect::RestartOnce => {
            format!("{subject} moves from {node} to an updated node and stays, if one has room.")
        }
        _ => format!("{subject} restarts when it moves away from {node}, and when it moves back."),
    }
}

fn join_names(guests: &[&RoundGuest<'_>]) -> String {
    let names: Vec<&str> = guests.iter().take(GUESTS_FOLDED_MAX).map(|guest| guest.name.as_str()).collect();
    match guests.len() - names.len() {
        0 if names.len() <= GUESTS_SHOWN => format_list(names),
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}
