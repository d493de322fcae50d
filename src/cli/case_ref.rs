//! A case named on the command line, either by its number or by its node.

use std::str::FromStr;

use pitlane_model::api::views::CaseListEntry;
use pitlane_model::case::PhaseName;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::message::message;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CaseRef {
    Case(CaseId),
    Node(NodeName),
}

impl FromStr for CaseRef {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // Accept a leading `#`, because people write `case #3`.
        match text.trim_start_matches('#').parse() {
            Ok(number) => Ok(Self::Case(CaseId(number))),
            Err(_) => super::parse_node_name(text).map(Self::Node).map_err(|_| {
                message!("write the case's number, or its node as Proxmox shows it; `[pitlane cases]` lists them")
                    .into()
            }),
        }
    }
}

impl CaseRef {
    /// Resolves a node to its open case.
    ///
    /// # Errors
    /// The node has no open case.
    pub(crate) async fn resolve_open_case(&self, client: &ServiceClient) -> Result<CaseId, CliError> {
        let no_case = |node: &NodeName| {
            CliError::new(CliExit::Refused, message!("{node} has no open case; `[pitlane status]` shows the nodes"))
        };
        self.resolve_matching_case(client, |case| case.phase != PhaseName::Closed, no_case).await
    }

    /// Resolves a node to its open case, or else to its latest one.
    ///
    /// # Errors
    /// The node never had a case.
    pub(crate) async fn resolve_latest_case(&self, client: &ServiceClient) -> Result<CaseId, CliError> {
        self.resolve_matching_case(
            client,
            |_| true,
            |node| CliError::new(CliExit::Failed, format!("{node} never had a case")),
        )
        .await
    }

    async fn resolve_matching_case(
        &self,
        client: &ServiceClient,
        predicate: impl Fn(&CaseListEntry) -> bool,
        not_found_error: impl FnOnce(&NodeName) -> CliError,
    ) -> Result<CaseId, CliError> {
        let node = match self {
            Self::Case(id) => return Ok(*id),
            Self::Node(node) => node,
        };
        // An open case is listed before the closed ones.
        let cases: Vec<CaseListEntry> = client.get_json(&format!("/api/v1/cases?node={node}&limit=1")).await?;
        let newest = cases.iter().find(|case| case.node == *node && predicate(case));
        newest.map(|case| case.id).ok_or_else(|| not_found_error(node))
    }
}
