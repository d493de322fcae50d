//! The logic shared by all ticket systems: exactly one ticket per case, found again after any crash. A ticket is tied
//! to its case by a correlation id, which is stored in a field of the ticket.
//!
//! To open a ticket, pitlane searches for it in all statuses, creates it if needed and reads it back. It then resolves
//! duplicates and corrects the status and title. No known system can reject a duplicate. So the lowest-numbered ticket
//! with the correlation id is the case's ticket, and the others that pitlane created are cancelled with a comment. A
//! call whose response is lost has an unknown outcome, so the next attempt searches first. Changes are confirmed by
//! reading them back.
//!
//! Search results may be minutes old, and may be empty if the account is not valid. A ticket's state is therefore read
//! by its number. If a ticket was opened but cannot be found, its state is unknown; it does not count as closed or
//! absent.
//!
//! pitlane closes, cancels or reopens a ticket only if it has the case's correlation id.

pub(super) mod drill;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::{Time, age_at};
use pitlane_ports::{ArchivePort, Clock, TicketPort};

use super::error::TicketError;
use super::ids::TicketIds;
use super::status::TicketStatus;

/// A ticket as the external system reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalTicket {
    /// The identifier that the system's API uses.
    pub number: String,
    /// The identifier that users see.
    pub name: String,
    pub case_link: CaseLink,
    pub status: TicketStatus,
    pub title: String,
    pub owner: Option<String>,
    pub url: Option<String>,
}

/// Where a ticket carries the correlation id, the text that ties it to its case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CaseLink {
    /// The id is in the ticket's correlation field. Only such a ticket counts as the case's ticket.
    Id,
    /// The id is only in the ticket's title: pitlane created the ticket, but the system did not store the correlation
    /// field.
    TitleOnly,
}

/// The contents of a ticket to create.
pub struct NewTicket<'a> {
    /// The correlation id, which ties the ticket to its case.
    pub id: &'a str,
    pub case: CaseId,
    pub title: String,
    pub body: String,
    pub order: &'a WorkOrder,
}

/// Where to search for the correlation id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchScope {
    /// Search only the correlation field. This is cheap enough for every poll.
    Field,
    /// Search the titles too, to find tickets whose correlation field was lost. This search is made before any change
    /// to a ticket.
    FieldAndTitle,
}

/// The status to give a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TargetStatus {
    Open,
    Closed,
    Cancelled,
}

/// The result of a read-only check of a ticket system's setup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TicketSetupReport {
    /// Messages about what works.
    pub confirmed: Vec<String>,
    /// What is missing or wrong, and what to do.
    pub problems: Vec<String>,
}

/// The API of one ticket system. Each call may be repeated.
#[async_trait]
pub trait TicketSystem: Send + Sync {
    /// Finds all tickets with this correlation id, in any status.
    async fn find_tickets(&self, correlation_id: &str, scope: SearchScope) -> Result<Vec<ExternalTicket>, TicketError>;
    /// Creates a ticket and returns its number. The ticket may exist even after an error.
    async fn create_ticket(&self, ticket: &NewTicket<'_>) -> Result<String, TicketError>;
    /// Reads a ticket's current state by its number; unlike search results, it is never outdated.
    async fn read_ticket(&self, number: &str, correlation_id: &str) -> Result<ExternalTicket, TicketError>;
    /// Writes the correlation id into the field of a ticket that has it only in its title.
    async fn set_correlation_id(&self, number: &str, correlation_id: &str) -> Result<(), TicketError>;
    async fn set_status(&self, number: &str, status: TargetStatus, text: &str) -> Result<(), TicketError>;
    async fn add_comment(&self, number: &str, comment_marker: &str, text: &str) -> Result<(), TicketError>;
    /// Whether a comment on the ticket contains `receipt`. A receipt is a marker that identifies the step that posted
    /// the comment.
    async fn has_comment(&self, number: &str, comment_marker: &str) -> Result<bool, TicketError>;
    /// Changes the ticket's title.
    async fn set_title(&self, number: &str, title: &str) -> Result<(), TicketError>;
    /// Checks that everything the configuration names exists in the system. Returns one message per problem.
    async fn find_configuration_problems(&self) -> Vec<String>;
    /// Reports configured terms, such as status names, that the ticket system does not know. This additional check only
    /// reads, and runs when an operator tests the setup.
    async fn report_unknown_configured_terms(&self, _survey: &mut TicketSetupReport) -> Result<(), TicketError> {
        Ok(())
    }
    /// Fails if the system does not accept the credentials. Needed because some systems answer an unauthenticated
    /// search with an empty list.
    async fn check_authentication(&self) -> Result<(), TicketError> {
        Ok(())
    }
    /// Derives a ticket's API number from its display name, if the system allows that.
    fn ticket_number_from_display_name(&self, name: &str) -> Option<String>;
    /// The name of the status that means "done" in this system.
    fn done_status_name(&self) -> Option<&str>;
    /// How long a new ticket may be missing from search results; zero if the search is always current.
    fn search_index_lag(&self) -> Duration;
}

/// A ticket that was opened for a case.
#[derive(Clone)]
struct OpenedTicket {
    name: String,
    /// The ticket's identifier in the API, if known. It is derived from the ticket's name, or else learned from a
    /// search since this process started.
    number: Option<String>,
}

/// Implements the ticket port on top of any `TicketSystem`.
pub struct TeamTickets {
    api: Box<dyn TicketSystem>,
    system: String,
    ids: TicketIds,
    clock: Arc<dyn Clock>,
    started_at: Time,
    /// For each case, when a call to create its ticket last ended with an unknown outcome. Not kept across restarts.
    uncertain_creates: Mutex<BTreeMap<CaseId, Time>>,
    /// The cases whose ticket was opened, by this process or by an earlier one.
    opened: Mutex<BTreeMap<CaseId, OpenedTicket>>,
}

impl TeamTickets {
    /// `cluster` must be valid within a correlation id, which the configuration ensures.
    pub fn new(api: Box<dyn TicketSystem>, system: &str, cluster: &str, clock: Arc<dyn Clock>) -> Self {
        let started_at = clock.now();
        Self {
            api,
            system: system.to_owned(),
            ids: TicketIds::new(cluster),
            clock,
            started_at,
            uncertain_creates: Mutex::default(),
            opened: Mutex::default(),
        }
    }

    /// Reads each case from `archive`, so that cases with the same number get different ids.
    pub fn with_archive(mut self, archive: Arc<dyn ArchivePort>) -> Self {
        self.ids.archive = Some(archive);
        self
    }

    /// Returns a message for each configured item that the ticket system lacks.
    pub async fn find_configuration_problems(&self) -> Vec<String> {
        self.api.find_configuration_problems().await
    }

    /// Checks the setup as far as possible without writing anything, for an operator's test.
    pub async fn diagnose_setup(&self) -> TicketSetupReport {
        let mut report =
            TicketSetupReport { problems: self.find_configuration_problems().await, ..TicketSetupReport::default() };
        if !report.problems.is_empty() {
            return report;
        }
        report.confirmed.push(format!("{} answers; what the configuration names is there", self.system));
        let looked = async {
            // Case numbers begin at 1, so any result for case 0 means that the search ignores its filter.
            let id = self.ids.correlation_id(CaseId(0)).await?;
            let found = self.api.find_tickets(&id, SearchScope::FieldAndTitle).await?;
            if !found.is_empty() {
                report.problems.push(format!("its search finds {} tickets of a case that never was", found.len()));
                return Ok(());
            }
            report.confirmed.push("its search answers, and finds nothing of a case that never was".to_owned());
            self.api.report_unknown_configured_terms(&mut report).await
        };
        if let Err(error) = looked.await {
            report.problems.push(error.to_string());
        }
        report
    }

    fn remembered_opened_ticket(&self, case: CaseId) -> Option<OpenedTicket> {
        self.opened.lock_ignoring_poison().get(&case).cloned()
    }

    /// Finds all of the case's tickets: those with the id in the correlation field first, each group by ascending
    /// number.
    ///
    /// # Errors
    /// A call failed, or a ticket was opened earlier and none can be found.
    async fn find_case_tickets(&self, case: CaseId, scope: SearchScope) -> Result<Vec<ExternalTicket>, TicketError> {
        let id = self.ids.correlation_id(case).await?;
        let mut found = self.api.find_tickets(&id, scope).await?;
        let opened = self.remembered_opened_ticket(case);
        if let Some(number) = opened.as_ref().and_then(|opened| opened.number.as_ref())
            && !found.iter().any(|ticket| ticket.number == *number)
        {
            // The search does not show the known ticket, so read it by its number.
            match self.api.read_ticket(number, &id).await {
                Ok(ticket) => found.push(ticket),
                Err(TicketError::NoTicket(_)) => {}
                Err(other) => return Err(other),
            }
        }
        if let Some(OpenedTicket { name, .. }) = opened.filter(|_| found.is_empty()) {
            return Err(TicketError::Vanished { name, id });
        }
        found
            .sort_by_key(|ticket| (ticket.case_link == CaseLink::TitleOnly, natural_sort_key_for_ticket(&ticket.name)));
        if let Some(first) = found.first_mut().filter(|ticket| ticket.case_link == CaseLink::Id) {
            *first = self.refresh_ticket(first, &id).await?;
            let opened = OpenedTicket { name: first.name.clone(), number: Some(first.number.clone()) };
            self.opened.lock_ignoring_poison().insert(case, opened);
        }
        Ok(found)
    }

    /// Reads the ticket by its number, because the search result may be outdated.
    async fn refresh_ticket(
        &self,
        search_result: &ExternalTicket,
        correlation_id: &str,
    ) -> Result<ExternalTicket, TicketError> {
        let now = self.api.read_ticket(&search_result.number, correlation_id).await?;
        Ok(ExternalTicket { name: search_result.name.clone(), ..now })
    }

    /// Returns the case's ticket, after restoring a lost correlation field and cancelling the duplicates that pitlane
    /// created.
    async fn resolve_case_ticket(&self, case: CaseId) -> Result<Option<ExternalTicket>, TicketError> {
        let id = self.ids.correlation_id(case).await?;
        let mut all = self.find_case_tickets(case, SearchScope::FieldAndTitle).await?;
        let Some(first) = all.first() else { return Ok(None) };
        if first.case_link == CaseLink::TitleOnly {
            self.api.set_correlation_id(&first.number, &id).await?;
            all = self.find_case_tickets(case, SearchScope::FieldAndTitle).await?;
        }
        let Some(first) = all.first().filter(|ticket| ticket.case_link == CaseLink::Id).cloned() else {
            let system = self.system.clone();
            let doing = "writing the correlation id on our ticket";
            let why = "it has none afterwards; does pitlane's account have the right to change that field?".to_owned();
            return Err(TicketError::NotApplied { system, doing, why });
        };
        // A person's clone of the ticket has a different title, so it does not count as a duplicate.
        let duplicate = |t: &&ExternalTicket| t.number != first.number && t.title == first.title;
        for extra in all.iter().filter(duplicate).filter(|t| t.status.is_open()) {
            if !self.refresh_ticket(extra, &id).await?.status.is_open() {
                continue;
            }
            let text = format!("A duplicate of {}, which counts. There is nothing to do here.", first.name);
            self.api.add_comment(&extra.number, "", &text).await?;
            self.set_status_and_verify(&extra.number, &id, TargetStatus::Cancelled, &text).await?;
        }
        Ok(Some(first))
    }

    /// Changes the ticket's status and reads it back, because a successful response does not prove the change.
    async fn set_status_and_verify(
        &self,
        number: &str,
        correlation_id: &str,
        status: TargetStatus,
        text: &str,
    ) -> Result<(), TicketError> {
        self.api.set_status(number, status, text).await?;
        let now = self.api.read_ticket(number, correlation_id).await?;
        let applied = match status {
            TargetStatus::Open => now.status.is_open(),
            TargetStatus::Closed | TargetStatus::Cancelled => now.status.is_finished(),
        };
        if applied {
            return Ok(());
        }
        let why = format!("{} is {}", now.name, now.status);
        Err(TicketError::NotApplied { system: self.system.clone(), doing: "changing the ticket's status", why })
    }

    async fn ensure_open_ticket(
        &self,
        step_id: &StepId,
        case: CaseId,
        order: &WorkOrder,
    ) -> Result<TicketRef, TicketError> {
        let id = self.ids.correlation_id(case).await?;
        let title = format!("{} [{id}]", order.title);
        let ticket = NewTicket {
            id: &id,
            case,
            title,
            body: render_ticket_body(&id, order, self.api.done_status_name()),
            order,
        };
        let mut first = self.resolve_case_ticket(case).await?;
        if first.is_none() {
            self.fail_if_empty_search_is_unreliable(case).await?;
            match self.api.create_ticket(&ticket).await {
                Ok(number) => {
                    self.opened
                        .lock_ignoring_poison()
                        .insert(case, OpenedTicket { name: number.clone(), number: Some(number) });
                }
                Err(error) => {
                    if error.may_have_taken_effect() {
                        self.uncertain_creates.lock_ignoring_poison().insert(case, self.clock.now());
                    }
                    return Err(error);
                }
            }
            first = self.resolve_case_ticket(case).await?;
        }
        let first = first.ok_or_else(|| TicketError::NoTicket(id.clone()))?;
        if first.status.is_finished() {
            // The ticket is already closed: the store was restored to a time within this case, or somebody closed it at once.
            // Either way, reopen it so that the work must be reported done again.
            self.set_status_and_verify(&first.number, &id, TargetStatus::Open, "").await?;
            self.comment_once(&first.number, step_id, &ticket.body).await?;
        }
        if first.title != ticket.title {
            self.api.set_title(&first.number, &ticket.title).await?;
        }
        self.uncertain_creates.lock_ignoring_poison().remove(&case);
        Ok(TicketRef(first.name))
    }

    /// Checks that an empty search result really means that no ticket exists. Fails if the search index may not yet
    /// show a recently created ticket, or if the credentials are rejected.
    async fn fail_if_empty_search_is_unreliable(&self, case: CaseId) -> Result<(), TicketError> {
        let lag = self.api.search_index_lag();
        let unclear = self.uncertain_creates.lock_ignoring_poison().get(&case).copied();
        let since = unclear.map_or(self.started_at, |at| at.max(self.started_at));
        if age_at(self.clock.now(), since) < lag {
            return Err(TicketError::Lagging { system: self.system.clone(), lag });
        }
        self.api.check_authentication().await
    }

    /// Adds the comment, unless the text is empty or this step has already posted it on the ticket.
    async fn comment_once(&self, number: &str, step_id: &StepId, text: &str) -> Result<(), TicketError> {
        let receipt = comment_marker_for_step(step_id);
        if text.trim().is_empty() || self.api.has_comment(number, &receipt).await? {
            return Ok(());
        }
        self.api.add_comment(number, &receipt, text).await
    }

    async fn find_case_ticket_or_fail(&self, case: CaseId) -> Result<ExternalTicket, TicketError> {
        let id = self.ids.correlation_id(case).await?;
        self.resolve_case_ticket(case).await?.ok_or(TicketError::NoTicket(id))
    }

    async fn fetch_work_order_view(&self, case: CaseId) -> Result<WorkOrderView, TicketError> {
        let id = self.ids.correlation_id(case).await?;
        if let Some(OpenedTicket { name, number: Some(number) }) = self.remembered_opened_ticket(case) {
            match self.api.read_ticket(&number, &id).await {
                Ok(ticket) if ticket.case_link == CaseLink::Id => {
                    return self.to_work_order_view(ExternalTicket { name, ..ticket });
                }
                // The ticket is deleted, is inaccessible or has lost its correlation field. Search for another ticket
                // with the same correlation id.
                Ok(_) | Err(TicketError::NoTicket(_)) => {}
                Err(other) => return Err(other),
            }
        }
        let all = self.find_case_tickets(case, SearchScope::Field).await?;
        let found = all.into_iter().find(|ticket| ticket.case_link == CaseLink::Id);
        self.to_work_order_view(found.ok_or(TicketError::NoTicket(id))?)
    }

    fn to_work_order_view(&self, ticket: ExternalTicket) -> Result<WorkOrderView, TicketError> {
        let ExternalTicket { name, status, owner, url, .. } = ticket;
        let TicketStatus::Known(status) = status else {
            return Err(TicketError::BadResponse {
                system: self.system.clone(),
                why: format!("ticket {name} is {status}"),
            });
        };
        Ok(WorkOrderView { ticket: TicketRef(name), status, owner, url })
    }
}

#[async_trait]
impl TicketPort for TeamTickets {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        Ok(self.ensure_open_ticket(key, case, order).await?)
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        let ticket = self.find_case_ticket_or_fail(case).await?;
        // This step writes its comment last, so an existing comment proves that the step has already run. The
        // technician may have changed the status since then, and that change must not be undone.
        if self.api.has_comment(&ticket.number, &comment_marker_for_step(key)).await? {
            return Ok(());
        }
        if !ticket.status.is_open() {
            let id = self.ids.correlation_id(case).await?;
            match self.set_status_and_verify(&ticket.number, &id, TargetStatus::Open, text).await {
                // An unknown status may be an open one that the workflow cannot take back. It never counts as done.
                Err(TicketError::Refused { .. } | TicketError::NotApplied { .. }) if !ticket.status.is_finished() => {}
                result => result?,
            }
        }
        Ok(self.api.add_comment(&ticket.number, &comment_marker_for_step(key), text).await?)
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        let ticket = self.find_case_ticket_or_fail(case).await?;
        Ok(self.comment_once(&ticket.number, key, text).await?)
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        let Some(ticket) = self.resolve_case_ticket(case).await? else {
            // The case was aborted before its ticket was created, so there is nothing to close.
            return Ok(self.fail_if_empty_search_is_unreliable(case).await?);
        };
        self.comment_once(&ticket.number, key, text).await?;
        if !ticket.status.is_finished() {
            let id = self.ids.correlation_id(case).await?;
            self.set_status_and_verify(&ticket.number, &id, TargetStatus::Closed, text).await?;
        }
        self.opened.lock_ignoring_poison().remove(&case);
        Ok(())
    }

    async fn register_known_ticket(&self, case: CaseId, ticket: &TicketRef) {
        let name = ticket.0.clone();
        let number = self.api.ticket_number_from_display_name(&name);
        self.opened.lock_ignoring_poison().entry(case).or_insert(OpenedTicket { name, number });
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        // Take the time before the call, so that the result never looks fresher than it is.
        let at = self.clock.now();
        match self.fetch_work_order_view(case).await {
            Ok(view) => Seen::known(view, at),
            Err(error) => PortError::from(error).into(),
        }
    }
}

/// The marker in a comment which shows that this step has already posted it. A step's id may contain the name of a
/// part, and templates cannot escape the marker, so it has no character that begins markup.
fn comment_marker_for_step(step_id: &StepId) -> String {
    format!("pitlane {step_id}").replace(['<', '['], "(")
}

/// A key that sorts ticket numbers numerically: `9` before `10`, `OPS-9` before `OPS-10`.
fn natural_sort_key_for_ticket(number: &str) -> (usize, String, usize, String) {
    let digits = number.trim_start_matches(|c: char| !c.is_ascii_digit());
    let digits = if digits.chars().all(|c| c.is_ascii_digit()) { digits } else { "" };
    let words = &number[..number.len() - digits.len()];
    (words.len(), words.to_owned(), digits.len(), digits.to_owned())
}

/// Renders the ticket's text. The id has its own line, so that people and text searches find it. The text also says how
/// to report "done" in this system, since its reader may have no access to pitlane.
fn render_ticket_body(correlation_id: &str, order: &WorkOrder, done_status_name: Option<&str>) -> String {
    let hint = done_status_name
        .map(|word| format!("Or set this ticket to \"{word}\". The server is checked before it returns to service."));
    format!("{}\n\n{correlation_id}\n", order.to_text(hint.as_deref()))
}

#[cfg(test)]
mod tests;
