//! The columns of the customer list, what one row says about its customer, and how several rows combine.

use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::ids::CustomerId;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::Period;

use super::{CustomerListReader, cells};
use crate::table::{Column, GroupedNotes, Row, Table, TableLayout, ensure_intact, quote_cell};

/// `VMs` and `servers` are not among the names, because such a column often holds a count.
pub(super) const LAYOUT: TableLayout = TableLayout {
    columns: &[
        Column::single(
            "id",
            "id, customer id, customer, account, client id, customer number, customer no, customer nr, client number, \
             client no, account id, account number, account no, user id, client, kundennummer, kunden nr",
        ),
        Column::repeatable(
            "name",
            "name, company, company name, customer name, client name, account name, organization, organisation, \
             display name, full name, firma",
        ),
        Column::single("first name", "first name, given name, vorname"),
        Column::single("last name", "last name, family name, surname, nachname"),
        Column::repeatable(
            "mail",
            "mail, email, email address, mail address, emails, contact email, primary email, customer email, \
             email adresse",
        ),
        Column::repeatable("channels", "channels, channel"),
        Column::repeatable(
            "phone",
            "phone, telephone, phone number, telephone number, phone no, tel, telefon, mobile, mobile phone",
        ),
        Column::single("language", "language, lang, locale, language code, preferred language, sprache"),
        Column::single("zone", "zone, time zone, tz, zeitzone"),
        Column::single("country", "country, country code, land"),
        Column::single("notice", "notice, notice period, advance notice, maintenance notice, vorlauf, vorlaufzeit"),
        Column::single("notice days", "notice days, notice in days, notice period days, days notice"),
        Column::single("all work", "all work"),
        Column::repeatable("guests", "guests, guest, vmid, vmids, guest id, guest ids, ctid, ctids"),
    ],
    is_usable: |columns| columns.has("id") && ["mail", "channels", "phone"].iter().any(|key| columns.has(key)),
    example: "id, name, mail, phone, guests",
};

/// A shorter notice is probably a slip, such as `1m` for a month.
const PLAUSIBLE_NOTICE_MIN: Period = Period::hours(1);

#[derive(Default)]
pub(super) struct CustomerDetails {
    pub name: Option<String>,
    pub phone: Option<String>,
    pub language: Option<String>,
    pub zone: Option<NamedTimeZone>,
    pub country: Option<String>,
    pub notice: Option<Period>,
    pub all_work: Option<bool>,
}

pub(super) struct RowReader<'a> {
    pub table: &'a Table,
    pub row: &'a Row,
    pub notes: &'a mut GroupedNotes,
}

impl RowReader<'_> {
    pub(super) fn read_id(&mut self) -> Option<CustomerId> {
        let Some(cell) = self.table.cell(self.row, "id") else {
            let text = "this row has no customer id, and is left out; write the id in every row";
            self.add_note("id", "missing", text.to_owned());
            return None;
        };
        let id = ensure_intact(cell).and_then(|cell| sanitize_name(cell).parse::<CustomerId>());
        id.map_err(|why| self.add_note("id", "unreadable", why)).ok()
    }

    pub(super) fn read_details(&mut self, reader: &CustomerListReader) -> CustomerDetails {
        let table = self.table;
        let row = self.row;
        let person: Vec<&str> = ["first name", "last name"].iter().filter_map(|key| table.cell(row, key)).collect();
        let name = self.read_cell("name", |name| ensure_intact(name).map(sanitize_name));
        let name = name.unwrap_or_else(|| sanitize_name(&person.join(" ")));
        let notice = self.read_cell("notice", cells::parse_notice);
        if let Some(short) = notice.filter(|notice| !notice.0.is_zero() && *notice < PLAUSIBLE_NOTICE_MIN) {
            let text = format!("notice: {short} is less than an hour, since m means minutes; for a month write 30d");
            self.add_note("notice", "short", text);
        }
        CustomerDetails {
            name: Some(name).filter(|name| !name.is_empty()),
            phone: self.read_cell("phone", |phone| ensure_intact(phone.trim_start_matches('\'')).map(sanitize_name)),
            language: self.read_cell("language", |language| cells::parse_language(language, &reader.texts)),
            zone: self.read_cell("zone", |name| {
                name.parse()
                    .map_err(|_| format!("{} is not a time zone; write one like Europe/Berlin", quote_cell(name)))
            }),
            country: self.read_cell("country", |country| cells::parse_country(country, &reader.rules)),
            notice: notice.max(self.read_cell("notice days", cells::parse_notice_in_days)),
            all_work: self.read_cell("all work", cells::parse_yes_or_no),
        }
    }

    fn read_cell<T>(&mut self, key: &'static str, parse: impl Fn(&str) -> Result<T, String>) -> Option<T> {
        let value = parse(self.table.cell(self.row, key)?);
        value.map_err(|why| self.add_note(key, "unreadable", format!("{key}: {why}"))).ok()
    }

    /// Reads all cells for `key`, each of which may hold several items.
    pub(super) fn read_items<T>(
        &mut self,
        key: &'static str,
        parse: impl Fn(&str) -> Vec<Result<T, String>>,
    ) -> Vec<T> {
        let table = self.table;
        let row = self.row;
        let items = table.cells(row, key).flat_map(parse);
        items
            .filter_map(|item| item.map_err(|why| self.add_note(key, "unreadable", format!("{key}: {why}"))).ok())
            .collect()
    }

    pub(super) fn add_note(&mut self, key: &'static str, kind: &'static str, text: String) {
        self.notes.add((key, kind), self.row.line, text);
    }

    /// Fills `known` if it is empty, and notes a contradiction otherwise.
    fn keep_first<T: PartialEq>(&mut self, key: &'static str, known: &mut Option<T>, later: Option<T>) {
        if known.is_none() {
            *known = later;
        } else if later.is_some() && *known != later {
            self.note_contradiction(key, "the first");
        }
    }

    fn keep_stricter<T: Ord + Copy>(&mut self, key: &'static str, known: &mut Option<T>, later: Option<T>) {
        if known.is_some() && later.is_some() && *known != later {
            self.note_contradiction(key, "the stricter promise");
        }
        *known = later.max(*known);
    }

    fn note_contradiction(&mut self, key: &'static str, winner: &str) {
        let text = format!("{key}: an earlier row of this customer says something else; {winner} counts");
        self.add_note(key, "contradiction", text);
    }
}

impl CustomerDetails {
    /// Adds what a further row of the same customer says.
    pub(super) fn merge(&mut self, later: Self, row: &mut RowReader) {
        row.keep_first("name", &mut self.name, later.name);
        row.keep_first("phone", &mut self.phone, later.phone);
        row.keep_first("language", &mut self.language, later.language);
        row.keep_first("zone", &mut self.zone, later.zone);
        row.keep_first("country", &mut self.country, later.country);
        row.keep_stricter("notice", &mut self.notice, later.notice);
        row.keep_stricter("all work", &mut self.all_work, later.all_work);
    }
}
