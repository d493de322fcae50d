//! The ids that tie tickets and mails to their case.
//!
//! Case numbers repeat after the state is lost, or restored from a backup of the host. The time of opening tells such
//! cases apart, so that none takes over the ticket of another.

use std::sync::Arc;

use pitlane_model::case::Case;
use pitlane_model::ids::CaseId;
use pitlane_model::settings::tickets::ticket_correlation_id;
use pitlane_model::step::StepId;
use pitlane_ports::ArchivePort;

use super::error::TicketError;

/// Ids stand in titles and tags, which must be short. Six hexadecimal digits of the second repeat only after 194 days.
const OPENING_SECOND_MASK: i64 = 0xff_ffff;

#[derive(Clone)]
pub(super) struct TicketIds {
    pub cluster: String,
    /// Where cases are read. A test of the setup has no cases.
    pub archive: Option<Arc<dyn ArchivePort>>,
}

impl TicketIds {
    pub(super) fn new(cluster: &str) -> Self {
        Self { cluster: cluster.to_owned(), archive: None }
    }

    /// `pitlane:lab:case-7-3a91f0`
    pub(super) async fn correlation_id(&self, case: CaseId) -> Result<String, TicketError> {
        let suffix = self.read_suffix(case).await?;
        Ok(format!("{}{suffix}", ticket_correlation_id(&self.cluster, case)))
    }

    /// The key from which a mail's Message-ID is derived. Mailboxes drop a mail whose ID they have seen.
    pub(super) async fn mail_key(&self, case: CaseId, step_id: &StepId) -> Result<String, TicketError> {
        let suffix = self.read_suffix(case).await?;
        Ok(format!("{}\n{step_id}{suffix}", self.cluster))
    }

    pub(super) async fn read_case(&self, case: CaseId) -> Result<Option<Case>, TicketError> {
        let Some(archive) = &self.archive else { return Ok(None) };
        archive.find_case(case).await.map_err(TicketError::CaseUnreadable)
    }

    async fn read_suffix(&self, case: CaseId) -> Result<String, TicketError> {
        let dated = self.read_case(case).await?.filter(|case| case.has_dated_ticket_id);
        Ok(dated.map_or_else(String::new, |case| format!("-{:06x}", case.opened_at.as_second() & OPENING_SECOND_MASK)))
    }
}
