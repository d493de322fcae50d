//! Asks the service about the cluster that a file's `after` names, so that a mistake is shown with its line.

use pitlane_model::rules::rounds::RoundFile;
use serde_json::Value;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit};

/// `text` is the content of the file `file_name`, which describes `round` or a schedule of it.
pub(crate) async fn refuse_unusable_precedent(
    make_client: &impl Fn() -> Result<ServiceClient, CliError>,
    file_name: &str,
    text: &str,
    round: &RoundFile,
) -> Result<(), CliError> {
    let Some(after) = &round.after else { return Ok(()) };
    let client = make_client()?;
    let answer: Value = client.get_json(&format!("/api/v1/precedents/{}", after.cluster)).await?;
    let Some(why) = answer["mistake"].as_str() else { return Ok(()) };
    let mistakes = pitlane_config::rounds::place_mistake_at_key(file_name, text, "after", why);
    Err(CliError::new(CliExit::Usage, mistakes.to_string()))
}
