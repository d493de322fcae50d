//! Which case is meant: its number, or the node that it is about.

use std::str::FromStr;

use pitlane_model::case::PhaseName;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::shown::CaseLine;

use super::client::Client;
use super::exit::{Exit, Stop};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Meant {
    Case(CaseId),
    Node(NodeName),
}

impl FromStr for Meant {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // `case #3` is how people write it.
        match text.trim_start_matches('#').parse() {
            Ok(number) => Ok(Self::Case(CaseId(number))),
            Err(_) => super::node(text).map(Self::Node).map_err(|_| {
                "write the case's number, or its node as Proxmox shows it; `pitlane cases` lists them"
                    .to_owned()
            }),
        }
    }
}

impl Meant {
    /// The node's open case.
    ///
    /// # Errors
    /// It has none.
    pub async fn open(&self, client: &Client) -> Result<CaseId, Stop> {
        let no_case = |node: &NodeName| {
            Stop::new(Exit::Refused, format!("{node} has no open case; `pitlane cases` lists all"))
        };
        self.found(client, |case| case.phase != PhaseName::Closed, no_case).await
    }

    /// The node's open case, or else its last one.
    ///
    /// # Errors
    /// It never had one.
    pub async fn any(&self, client: &Client) -> Result<CaseId, Stop> {
        self.found(client, |_| true, |node| Stop::new(Exit::Failed, format!("{node} never had a case"))).await
    }

    async fn found(
        &self,
        client: &Client,
        fits: impl Fn(&CaseLine) -> bool,
        else_say: impl FnOnce(&NodeName) -> Stop,
    ) -> Result<CaseId, Stop> {
        let node = match self {
            Self::Case(id) => return Ok(*id),
            Self::Node(node) => node,
        };
        let cases: Vec<CaseLine> = client.get(&format!("/api/v1/cases?limit={}", super::CASES_MAX)).await?;
        let of_node = cases.iter().filter(|case| case.node == *node && fits(case));
        let newest = of_node.max_by_key(|case| (case.phase != PhaseName::Closed, case.id));
        newest.map(|case| case.id).ok_or_else(|| else_say(node))
    }
}
