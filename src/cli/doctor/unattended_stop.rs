//! The finding about `pitlane cluster stop --within`, which nobody tries out before the power fails.

use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::cluster_stop::{DEADLINE_MAX, StopOptions};
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::wait::Wait;

use crate::client::ServiceClient;
use crate::cluster_stop::{fetch_preview, look_and_plan};
use crate::exit::CliError;
use crate::{GlobalArgs, LocalBackend};

/// A problem never counts as missing, because the site may have opted in only for planned stops.
pub(super) async fn add_unattended_stop_finding(
    global: &GlobalArgs,
    backend: &dyn LocalBackend,
    findings: &mut DoctorFindings,
) {
    let problem = match fetch_preview_with_deadline(global, backend).await {
        Ok(preview) => describe_problem(&preview),
        Err(error) => Some(message!("cannot be checked: {}", error.text.to_one_line())),
    };
    match problem {
        Some(problem) => findings.could_be_added.push(message!("an unattended stop of the cluster {problem}")),
        None => findings.works.push(message!("an unattended stop of the cluster would work today")),
    }
}

async fn fetch_preview_with_deadline(global: &GlobalArgs, backend: &dyn LocalBackend) -> Result<StopPreview, CliError> {
    let client = ServiceClient::with_fallback(global, backend, look_and_plan()).await?;
    // The site's deadline is unknown, and this one is never too short.
    let preview = fetch_preview(&client, StopOptions { power_off: true, within: Some(DEADLINE_MAX) }).await;
    client.close().await;
    preview
}

/// Completes the sentence "an unattended stop …".
fn describe_problem(preview: &StopPreview) -> Option<Message> {
    let with_remedy = |wait: &Wait| message!("{wait}; {}", wait.remedy());
    match preview {
        StopPreview::Refused(wait) => Some(message!("would be refused today: {}", with_remedy(wait))),
        StopPreview::Plan(plan) if plan.needs_second_person => {
            Some(message!("would not begin, because a policy needs a second person"))
        }
        StopPreview::Plan(plan) if plan.obstacles.is_empty() && plan.warnings.is_empty() => None,
        StopPreview::Plan(plan) => {
            let outlook = if plan.obstacles.is_empty() { "has warnings" } else { "would not be clean today" };
            let reasons = plan.obstacles.iter().map(with_remedy).chain(plan.warnings.iter().cloned());
            Some(message!("{outlook}: {}", reasons.join_messages(". Also: ")))
        }
    }
}
