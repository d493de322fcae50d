//! What a person reads before answering "Stop the whole cluster?".

use pitlane_model::cluster_stop::StopPlan;
use pitlane_model::message::{JoinMessages, Message, message, name_guests};
use pitlane_model::text::words::{format_count, format_list};

pub(super) fn format_stop_plan(plan: &StopPlan) -> Message {
    let guests = format_count(plan.scope.owed_guests().count(), "running guest");
    let nodes = format_count(plan.scope.nodes.len(), "node");
    let mut out = message!("The plan to stop {guests} on {nodes}:\n");
    out.extend(list_steps(plan).iter().enumerate().map(|(index, step)| message!("  {}. {step}.\n", index + 1)));

    out.extend(plan.scope.own_guest.map(|guest| message!("pitlane's own guest {guest} goes down with its node.\n")));
    let kept = plan.scope.owed_guests().filter(|(id, _)| plan.scope.is_kept_running(*id, plan.options.powers_off()));
    out.extend(kept.map(|(guest, _)| message!("Guest {guest} of recovery.first goes down with its node.\n")));
    if let Some(within) = plan.options.within {
        out.push(message!("The nodes are to be off within {within}. If time is short, a guest waits only for those of its own node. One that \
             is too slow is stopped by force, or keeps its node on for longer.\n"));
    }
    if plan.needs_second_person {
        out.push("A second person has to order the same.\n");
    }
    out.extend(plan.warnings.iter().map(|warning| message!("Warning: {warning}.\n")));
    out + format_blockers(plan)
}

fn list_steps(plan: &StopPlan) -> Vec<Message> {
    let mut steps = Vec::new();
    if plan.scope.disarms_ha {
        steps.push(message!("Disarm HA"));
    }
    if !plan.noout.is_empty() {
        steps.push(message!("Set noout on {}", format_list(&plan.noout)));
    }

    for (rank, guests) in plan.scope.guests_by_stop_rank(plan.options.powers_off()).iter().rev() {
        steps.push(message!("Shut down {} ({rank})", name_guests(guests)));
    }

    let groups = plan.scope.node_groups().into_iter().map(format_list).join_messages(", then ");
    let who = if plan.options.powers_off() { "Switch off" } else { "You may then switch off" };
    steps.push(message!("{who} {groups}"));
    steps
}

fn format_blockers(plan: &StopPlan) -> Message {
    let has_deadline = plan.options.within.is_some();
    let obstacle_label = if has_deadline { "The deadline overrides" } else { "In the way" };
    let work_label = if has_deadline { obstacle_label } else { "The stop waits first" };

    let obstacles =
        plan.obstacles.iter().map(|wait| message!("{obstacle_label}: {wait}.\n  What helps: {}\n", wait.remedy()));
    let work = plan.running_work.iter().map(|wait| message!("{work_label}: {wait}.\n"));
    obstacles.chain(work).collect()
}
