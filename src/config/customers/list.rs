//! Reads the customer list.
//!
//! An unreadable row or cell is noted and skipped. A maintenance that needs the skipped data then waits, because a
//! guest has no owner or a customer was not reached.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::customers::{Customer, CustomerList, CustomerRoute};
use pitlane_model::ids::{CustomerId, GuestId};
use pitlane_model::rules::customers::CustomerRules;
use pitlane_model::text::translations::Translations;
use pitlane_model::text::words::format_count;
use pitlane_model::time::Period;

use super::cells;
use super::routes::RouteParser;
use super::row::{CustomerDetails, LAYOUT, RowReader};
use crate::file::ConfigFile;
use crate::mistakes::Mistakes;
use crate::table::{GroupedNotes, Table, TableSummary, read_table_file};
use crate::table_copy::TableCopy;

/// The most routes of one customer. Each is tried in turn, so more are of no use.
const ROUTES_MAX: usize = 100;
/// The most guests that a list can assign. Without a limit, ranges could fill the memory.
const GUESTS_MAX: usize = 1_000_000;

/// Parses the customer list with the channels, languages and defaults of the configuration.
#[derive(Clone)]
pub struct CustomerListReader {
    routes: RouteParser,
    zone: NamedTimeZone,
    pub(super) texts: Arc<Translations>,
    pub(super) rules: CustomerRules,
}

/// What the rows so far say about one customer.
#[derive(Default)]
struct CustomerDraft {
    details: CustomerDetails,
    routes: Vec<CustomerRoute>,
}

impl CustomerListReader {
    /// Returns `None` if no customers are configured.
    pub fn from_config(file: &ConfigFile, texts: Arc<Translations>) -> Option<Self> {
        let customers = file.customers.as_ref()?;
        let zone = file.public.as_ref()?.zone.clone();
        let webhooks =
            file.notify.channels.iter().filter(|(_, channel)| channel.smtp.is_none() && !channel.is_for_downtimes());
        let webhooks = webhooks.map(|(name, _)| name.clone()).collect();
        let routes = RouteParser { relays: customers.mail.clone(), webhooks };
        Some(Self { routes, zone, texts, rules: customers.rules.clone() })
    }

    /// # Errors
    /// The file cannot be read, is not a customer list, or was cut off as `copy` shows.
    pub(crate) fn read_file(
        &self,
        path: &Path,
        copy: &TableCopy,
        mistakes: &mut Mistakes,
    ) -> Result<(CustomerList, TableSummary), String> {
        let bytes = read_table_file(path)?;
        mistakes
            .with_mistakes_attributed_to_file(path, |mistakes| self.parse_list(&bytes, mistakes))
            .and_then(|(list, summary)| copy.ensure_not_cut_off(&bytes, &summary).map(|()| (list, summary)))
            .map_err(|why| format!("{}: {why}", path.display()))
    }

    /// # Errors
    /// The bytes are not a customer list, or it is damaged or has no customers.
    pub fn parse_list(&self, bytes: &[u8], mistakes: &mut Mistakes) -> Result<(CustomerList, TableSummary), String> {
        let mut notes = GroupedNotes::default();
        let table = Table::parse(bytes, &LAYOUT, &mut notes)?;
        let mut list = CustomerList::default();
        let mut rows_left_out = 0;
        let mut guest_count = 0;
        let mut drafts = BTreeMap::<CustomerId, CustomerDraft>::new();
        for row in &table.rows {
            let mut row = RowReader { table: &table, row, notes: &mut notes };
            let Some(id) = row.read_id() else {
                rows_left_out += 1;
                continue;
            };
            guest_count += assign_guests(&id, &mut row, &mut list);
            if guest_count > GUESTS_MAX {
                return Err(format!("it names more than {GUESTS_MAX} guests; write smaller ranges"));
            }
            let draft = drafts.entry(id).or_default();
            let details = row.read_details(self);
            draft.details.merge(details, &mut row);
            self.add_routes(&mut row, &mut draft.routes);
        }
        if drafts.values().all(|draft| draft.routes.is_empty()) {
            table.note_unread_addresses(&mut notes);
        }
        notes.report(mistakes);

        list.customers = drafts.into_iter().map(|(id, draft)| (id.clone(), self.finish_customer(id, draft))).collect();
        let summary = table.summarize(list.customers.len(), describe_contents(&list), rows_left_out)?;
        Ok((list, summary))
    }

    fn add_routes(&self, row: &mut RowReader, routes: &mut Vec<CustomerRoute>) {
        let mut found = row.read_items("mail", |cell| self.routes.parse_mail_cell(cell));
        found.extend(row.read_items("channels", |cell| self.routes.parse_channels_cell(cell)));
        for route in found.into_iter().flatten() {
            if routes.len() == ROUTES_MAX {
                row.add_note(
                    "mail",
                    "too many",
                    format!("only the first {ROUTES_MAX} addresses of a customer are used"),
                );
            } else if !routes.contains(&route) {
                routes.push(route);
            }
        }
    }

    fn finish_customer(&self, id: CustomerId, CustomerDraft { details, routes }: CustomerDraft) -> Customer {
        Customer {
            name: details.name.unwrap_or_else(|| id.to_string()),
            id,
            routes,
            phone: details.phone,
            language: details.language.unwrap_or_else(|| self.texts.language_or_default("").language_code().to_owned()),
            zone: details.zone.unwrap_or_else(|| self.zone.clone()),
            country: details.country,
            promised_notice_period: details.notice,
            wants_letters_for_all_work: details.all_work == Some(true),
        }
    }
}

/// Makes the customer an owner of the row's guests, and returns their number.
fn assign_guests(id: &CustomerId, row: &mut RowReader, list: &mut CustomerList) -> usize {
    let ranges = row.read_items("guests", cells::parse_guests);
    let mut count = 0;
    for guest in ranges.into_iter().flatten().map(GuestId).take(GUESTS_MAX + 1) {
        let owners = list.guests.entry(guest).or_default();
        if owners.insert(id.clone()) && owners.len() > 1 {
            let text = format!("guest {guest} belongs to another customer, too, and so has no known owner; keep one");
            row.add_note("guests", "two owners", text);
        }
        count += 1;
    }
    count
}

fn describe_contents(list: &CustomerList) -> String {
    let customers = || list.customers.values();
    let promised = customers().filter(|customer| customer.promised_notice_period > Some(Period::default())).count();
    format!(
        "{}, {} with an address{}, {}",
        format_count(list.customers.len(), "customer"),
        customers().filter(|customer| !customer.routes.is_empty()).count(),
        if promised == 0 { String::new() } else { format!(", {promised} with a promised notice period") },
        format_count(list.guests.len(), "guest")
    )
}
