//! Checks the configured status names against the queue's lifecycle. RT's API names the lifecycle but does not list its
//! statuses. So the statuses of the `default` lifecycle are built in, and others are learned from existing tickets and
//! their possible transitions.
//!
//! The check never writes: trying out a status would really set it if it exists.

use std::collections::BTreeSet;

use pitlane_model::settings::tickets::TicketStatusNames;

use super::{RequestTracker, RtCall, TicketError, wire};
use crate::tickets::contract::TicketSetupReport;

/// The name and statuses of the lifecycle that Request Tracker 5 ships with.
const DEFAULT_LIFECYCLE: (&str, [&str; 6]) = ("default", ["new", "open", "stalled", "resolved", "rejected", "deleted"]);
/// How many of the most recently updated tickets are read to learn which statuses are in use.
const SAMPLE_SIZE: &str = "100";
/// The most tickets that are read to learn their possible status changes. Each of these tickets has a different status.
const TRANSITION_READS_MAX: usize = 6;

impl RequestTracker {
    /// Reports configured statuses that the queue lacks, and statuses of the queue that are not configured.
    pub(super) async fn check_statuses_against_lifecycle(
        &self,
        report: &mut TicketSetupReport,
    ) -> Result<(), TicketError> {
        let lifecycle = wire::lifecycle_name(&self.fetch_queue().await?);
        let used = self.fetch_statuses_in_use().await?;
        let name = lifecycle.as_deref().unwrap_or("that it does not name");
        let shipped = if name == DEFAULT_LIFECYCLE.0 { &DEFAULT_LIFECYCLE.1[..] } else { &[] };
        let known: BTreeSet<String> = shipped.iter().map(|word| (*word).to_owned()).chain(used.clone()).collect();
        let list = |all: &BTreeSet<String>| all.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        report.confirmed.push(format!("queue {} has the lifecycle {name}", self.config.queue));
        if !used.is_empty() {
            report.confirmed.push(format!("its tickets are, or can become: {}", list(&used)));
        }
        for (key, word) in config_keys_and_status_names(&self.config.statuses) {
            if known.iter().any(|known| known.eq_ignore_ascii_case(word)) {
                continue;
            }
            // For a custom lifecycle, only the statuses in use are known. A configured status that is not among them
            // may still exist, so it is not reported as a problem.
            if shipped.is_empty() {
                report.confirmed.push(format!(
                    "no ticket is {word:?} (tickets.statuses.{key}) or can become so from where it is; see that the \
                     lifecycle has that word"
                ))
            } else {
                report.problems.push(format!(
                    "tickets.statuses.{key} names {word:?}, which the lifecycle {name} does not have; it has {}",
                    list(&known)
                ))
            }
        }
        for word in known.iter().filter(|word| self.config.statuses.parse_status(word).is_none()) {
            report.problems.push(format!(
                "tickets of queue {} can be {word:?}, which tickets.statuses does not know; add the word there",
                self.config.queue
            ));
        }
        Ok(())
    }

    /// Fetches the statuses of the most recently updated tickets, and the statuses to which those tickets can change.
    async fn fetch_statuses_in_use(&self) -> Result<BTreeSet<String>, TicketError> {
        const DOING: &str = "reading the tickets of the queue";
        let query = format!("Queue = '{}'", wire::escape_query_string(&self.config.queue));
        let newest = [
            ("query", query.as_str()),
            ("fields", "Status"),
            ("orderby", "LastUpdated"),
            ("order", "DESC"),
            ("per_page", SAMPLE_SIZE),
        ];
        let answer = self.call_api(DOING, RtCall::Search, &newest, None, None).await?;
        let body = self.success_body(answer, DOING)?;
        let items =
            wire::search_result_items(&body).ok_or_else(|| self.http.bad_response_error("a search without a list"))?;
        let mut words = BTreeSet::new();
        let mut calls = 0;
        for item in items {
            let Some(status) = item["Status"].as_str() else { continue };
            if words.insert(status.to_owned())
                && calls < TRANSITION_READS_MAX
                && let Some(number) = wire::parse_id(&item["id"])
            {
                calls += 1;
                words.extend(self.fetch_next_statuses(number).await?);
            }
        }
        Ok(words)
    }

    async fn fetch_next_statuses(&self, ticket_number: u64) -> Result<Vec<String>, TicketError> {
        const DOING: &str = "reading a ticket";
        let ticket_number = ticket_number.to_string();
        let answer = self.call_api(DOING, RtCall::Read(&ticket_number), &[], None, None).await?;
        Ok(wire::next_statuses(&self.success_body(answer, DOING)?))
    }
}

/// Each configured status name, with its key under `tickets.statuses`.
fn config_keys_and_status_names(status_names: &TicketStatusNames) -> impl Iterator<Item = (&'static str, &String)> {
    let TicketStatusNames { open, in_progress, done, cancelled } = status_names;
    [("open", open), ("in_progress", in_progress), ("done", done), ("cancelled", cancelled)]
        .into_iter()
        .flat_map(|(key, status_names)| status_names.iter().map(move |word| (key, word)))
}
