//! Formats the cluster's assessment for `pitlane status`.

use pitlane_model::assessment::{ClusterAssessment, Concern, ConcernKind};
use pitlane_model::message::{Message, message};

/// Lists a stop of the whole cluster, and what an operator has to act on or has failed, the worst first.
pub(crate) fn format_assessment(assessment: &ClusterAssessment) -> Message {
    let failed_repairs = assessment.concerns.iter().filter(|concern| concern.kind == ConcernKind::NotRepaired);
    format_cluster_stop(assessment)
        + assessment.operator_concerns().map(format_concern).collect::<Message>()
        + failed_repairs.map(format_headline_and_detail).collect::<Message>()
}

/// Empty unless a stop is in force.
fn format_cluster_stop(assessment: &ClusterAssessment) -> Message {
    assessment.find_cluster_stop().map(format_headline_and_detail).unwrap_or_default()
}

pub(crate) fn format_headline_and_detail(concern: &Concern) -> Message {
    message!("{}.\n", concern.headline) + format_detail_and_choices(concern)
}

fn format_concern(concern: &Concern) -> Message {
    use ConcernKind as Kind;
    let headline = message!("OPERATOR NEEDED: {}.\n", concern.headline);
    match concern.kind {
        _ if concern.step.ends_case() => headline + format_detail_and_choices(concern),
        // The status has lines of its own for these.
        Kind::ClusterStopped | Kind::Paused | Kind::Unreadable | Kind::Stalled => Message::new(),
        // The lines about the node say the rest.
        Kind::MayRunTwice
        | Kind::NodeFailed
        | Kind::Question
        | Kind::Approval
        | Kind::Blocked
        | Kind::GuestDown
        | Kind::CustomersObject => headline,
        _ => headline + format_detail_and_choices(concern),
    }
}

fn format_detail_and_choices(concern: &Concern) -> Message {
    let mut out = Message::new();
    if !concern.detail.is_empty() {
        let since = concern.since.map(|since| message!("Since {since}. ")).unwrap_or_default();
        out.push(message!("  {since}{}\n", concern.detail.to_one_line()));
    }
    for choice in &concern.choices {
        out.extend(choice.command.iter().map(|command| message!("  {}: {command}\n", choice.label)));
        if !choice.consequence.is_empty() {
            out.push(message!("    {}\n", choice.consequence));
        }
    }
    out
}
