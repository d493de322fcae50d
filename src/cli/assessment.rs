//! Formats the cluster's assessment for `pitlane status`.

use pitlane_model::assessment::{ClusterAssessment, Concern, ConcernKind};
use pitlane_model::message::{Message, message};

/// Lists a stop of the whole cluster, and what an operator has to act on, the worst first.
pub(crate) fn format_assessment(assessment: &ClusterAssessment) -> Message {
    format_cluster_stop(assessment) + assessment.operator_concerns().map(format_concern).collect::<Message>()
}

/// Empty unless a stop is in force.
fn format_cluster_stop(assessment: &ClusterAssessment) -> Message {
    let Some(concern) = assessment.find_cluster_stop() else { return Message::new() };
    message!("{}.\n", concern.headline) + format_detail_and_choices(concern)
}

fn format_concern(concern: &Concern) -> Message {
    use ConcernKind as Kind;
    let headline = message!("OPERATOR NEEDED: {}.\n", concern.headline);
    match concern.kind {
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
