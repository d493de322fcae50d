//! The packages of a rolling update, and how a changed plan differs from the approved one.

use std::collections::BTreeSet;

use maud::{Html, html};
use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{CEPH_PACKAGE, PROXMOX_PACKAGE, kernel_release, upstream_version};
use pitlane_model::rounds::{RoundNodeState, RoundPlan, RoundPlanState};
use pitlane_model::rules::rounds::RoundWork;
use pitlane_model::text::words::{capitalize_first, format_count, format_list};

use super::RoundFacts;
use super::guests::GuestEffect;
use crate::console::words;
use crate::rounds::patch_cards::render_version_change;

/// A package that is never folded.
struct MainPackage<'a> {
    label: &'static str,
    name: &'a str,
    old: Option<&'a str>,
    new: &'a str,
}

impl RoundFacts<'_> {
    fn find_main_packages<'p>(&'p self, plan: &'p RoundPlan) -> Vec<MainPackage<'p>> {
        let kernels = plan.packages.keys().filter_map(|name| Some((name, kernel_release(name)?)));
        let kernel =
            kernels.max_by(|(_, left), (_, right)| compare_debian_versions(left, right)).map(|(name, release)| {
                let old = self.running_old_kernel(release);
                let new = release.trim_end_matches("-pve");
                MainPackage { label: "Kernel", name, old: old.map(|old| old.trim_end_matches("-pve")), new }
            });
        let products = [("Proxmox VE", PROXMOX_PACKAGE), ("Ceph", CEPH_PACKAGE)].map(|(label, name)| {
            let old = plan.installed.get(name).map(String::as_str);
            let new = plan.packages.get(name)?.as_str();
            // The distribution's suffix is shown only if nothing else changes.
            Some(if old.map(upstream_version) == Some(upstream_version(new)) {
                MainPackage { label, name, old, new }
            } else {
                MainPackage { label, name, old: old.map(upstream_version), new: upstream_version(new) }
            })
        });
        [kernel].into_iter().chain(products).flatten().collect()
    }

    /// Every kernel is a package of its own, so the plan knows no old version. It is the kernel that the remaining
    /// nodes run, if they agree.
    fn running_old_kernel(&self, new_release: &str) -> Option<&str> {
        let patches = &self.snapshot.state.patches;
        let running = self.round.remaining_nodes().filter_map(|node| patches.current_software(&node.node, self.now));
        let mut old: BTreeSet<&str> = running.map(|software| software.kernel.as_str()).collect();
        old.remove(new_release);
        old.pop_first().filter(|_| old.is_empty() && self.view.end.is_none())
    }

    pub(super) fn render_packages_card(&self) -> Html {
        let Some(plan) = &self.view.plan else { return html! {} };
        let file = &self.round.file;
        let main = self.find_main_packages(plan);
        let others: Vec<_> =
            plan.packages.iter().filter(|(name, _)| main.iter().all(|own| own.name != *name)).collect();
        let others_label = format_count(others.len(), if main.is_empty() { "package" } else { "other package" });
        html! { section.card {
            @if file.work == RoundWork::Upgrade {
                div.head { h2 { "Packages" } small { (plan.packages.len()) " in all" } }
                @if !main.is_empty() { ul.list { @for package in &main { li.head { b { (package.label) } (render_version_change(package.old, package.new)) } } } }
                @if !others.is_empty() { details.fold.rule open[main.is_empty() && others.len() <= 8] { summary { (others_label) }
                    ul.list { @for (name, new) in &others { li.head { span.whole { (name) } (render_version_change(plan.installed.get(*name).map(String::as_str), new)) } } }
                } }
                (self.render_other_versions(plan))
                @if !plan.removals.is_empty() { p.whole { b.say.you { "Removed: " } (plan.removals.iter().map(String::as_str).collect::<Vec<_>>().join(", ")) "." } }
            } @else {
                h2 { "The work" }
                p { (capitalize_first(&file.describe_work())) "." }
                @if let Some(hash) = &plan.script { p { "The script's SHA-256 is " code.whole { (hash) } "." } }
            }
            @if let Some((name, hash)) = file.check.as_ref().zip(plan.check.as_ref()) { p { small { "Your check " (name) " has the SHA-256 " code.whole { (hash) } "." } } }
            p { small { (self.describe_reboots_and_progress(plan)) } }
        } }
    }

    /// What the first nodes got before the plan changed.
    fn render_other_versions(&self, plan: &RoundPlan) -> Html {
        let mut installed = self.round.nodes_by_installed_package();
        installed.retain(|(name, version), _| plan.packages.get(*name).is_none_or(|planned| planned != version));
        html! { @if !installed.is_empty() {
            h3 { "Installed before the plan changed" }
            ul.list { @for ((name, version), nodes) in &installed {
                li.head { span.whole { (name) " on " (format_list(nodes)) } (render_version_change(None, version)) }
            } }
        } }
    }

    fn describe_reboots_and_progress(&self, plan: &RoundPlan) -> String {
        let nodes = &self.round.nodes;
        let done: Vec<&NodeName> = nodes
            .iter()
            .filter(|node| matches!(node.state, RoundNodeState::Done { .. }))
            .map(|node| &node.node)
            .collect();
        if !done.is_empty() {
            return format!("Done on {}.", format_list(done));
        }
        if self.view.end.is_some() {
            return "No node was updated.".to_owned();
        }
        let reasons: Vec<&String> =
            self.round.remaining_nodes().filter_map(|node| node.plan.as_ref()?.reboot.as_ref()).collect();
        let reboots = match reasons.len() {
            0 => "No node is rebooted.".to_owned(),
            count => {
                let verb = if count == 1 { "is" } else { "are" };
                let reasons = BTreeSet::from_iter(reasons);
                format!("{} {verb} rebooted ({}).", format_count(count, "node"), format_list(reasons))
            }
        };
        let removes_nothing = self.round.file.work == RoundWork::Upgrade && plan.removals.is_empty();
        format!("{reboots}{}", if removes_nothing { " Nothing is removed." } else { "" })
    }

    /// Lists only what differs between the approved plan and the one that asks for approval.
    pub(super) fn render_plan_differences(&self) -> Html {
        let RoundPlanState::ChangeOffered { approved, offer } = &self.round.plan else { return html! {} };
        let old = &approved.plan;
        let new = &offer.plan;
        let changed: Vec<_> =
            new.packages.iter().filter(|(name, version)| old.packages.get(*name) != Some(version)).collect();
        let dropped: Vec<&str> =
            old.packages.keys().filter(|name| !new.packages.contains_key(*name)).map(String::as_str).collect();
        let removed: Vec<&str> = new.removals.difference(&old.removals).map(String::as_str).collect();
        let worse = new.downtime.0.iter().filter(|(id, kind)| old.downtime.0.get(id) != Some(kind));
        let worse = worse.map(|(id, kind)| (GuestEffect::from_downtime(*kind), *id)).collect::<BTreeSet<_>>();
        let worse = Vec::from_iter(worse);
        let drained = new.nodes_newly_drained(old);
        html! { section.card {
            div.head { h2 { "What has changed" } small { "approved → now" } }
            ul.list {
                @for equal in worse.chunk_by(|left, right| left.0 == right.0) { li { b.say.you {
                    (format_list(equal.iter().map(|(_, id)| words::guest_display_name(*id, self.cluster())))) " " (equal[0].0.verb_phrase(equal.len()))
                } } }
                @if !drained.is_empty() { li { b.say.you { "Drained instead of updated in place: " } (format_list(&drained)) } }
                @if !removed.is_empty() { li.whole { b.say.you { "Removed as well: " } (removed.join(", ")) } }
                @if let Some(hash) = new.script.as_ref().filter(|_| new.script != old.script) { li { b { "Another script: " } code.whole { (hash) } } }
                @if let Some(hash) = new.check.as_ref().filter(|_| new.check != old.check) { li { b { "Another check: " } code.whole { (hash) } } }
                @for (name, version) in &changed { li.head {
                    b { (name) } (render_version_change(Some(old.packages.get(*name).map_or("not in the plan", String::as_str)), version))
                } }
                @if !dropped.is_empty() { li.whole { b { "Left out of the plan: " } (dropped.join(", ")) } }
            }
            p { small { "Everything else is as approved. Nodes that are done keep the packages that they have." } }
        } }
    }
}
