//! Reads the customer list, as CSV or JSON.
//!
//! Other programs write the list, so mistakes in it never stop the service. An unreadable row or cell is noted and
//! skipped. A maintenance that needs the skipped data then waits, because a guest has no owner or a customer was not
//! reached.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use csv::StringRecord;
use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::customers::{Customer, CustomerId, CustomerList, CustomerRoute, CustomerRules, has_holidays};
use pitlane_model::ids::GuestId;
use pitlane_model::notice::ChannelName;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::translations::Translations;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;
use serde_json::{Map, Value};

use crate::file::ConfigFile;
use crate::files::read_text_limited;
use crate::mistakes::{Mistakes, SourcePosition, closest_match};
use crate::table::CsvTable;

/// The size limit of the list in bytes; enough for 100,000 customers.
pub const LIST_MAX: usize = 16 << 20;

/// The accepted headers of each column; the first is the canonical name.
const COLUMNS: [&[&str]; 11] = [
    &["id", "customer id", "customer", "account"],
    &["name", "company"],
    &["mail", "email", "e-mail"],
    &["channels"],
    &["phone", "telephone"],
    &["language"],
    &["zone", "time zone", "timezone"],
    &["country"],
    &["notice"],
    &["all work"],
    &["guests", "guest", "vmid", "vmids"],
];

/// Parses the customer list with the channels, languages and defaults of the configuration.
#[derive(Clone)]
pub struct CustomerListReader {
    relays: Vec<ChannelName>,
    webhooks: BTreeSet<ChannelName>,
    zone: NamedTimeZone,
    texts: Arc<Translations>,
    rules: CustomerRules,
}

struct CustomerRow<'a> {
    columns: &'a [Option<usize>],
    cells: &'a StringRecord,
    place: SourcePosition,
    mistakes: &'a mut Mistakes,
}

impl CustomerListReader {
    /// Returns `None` if no customers are configured.
    pub fn from_config(file: &ConfigFile, texts: Arc<Translations>) -> Option<Self> {
        let (customers, zone) = (file.customers.as_ref()?, file.public.as_ref()?.zone.clone());
        let webhooks = file.notify.channels.iter().filter(|(_, channel)| channel.smtp.is_none());
        let webhooks = webhooks.map(|(name, _)| name.clone()).collect();
        Some(Self { relays: customers.mail.clone(), webhooks, zone, texts, rules: customers.rules.clone() })
    }

    /// # Errors
    /// The file cannot be read or is not a customer list.
    pub fn read_file(&self, path: &Path, mistakes: &mut Mistakes) -> Result<CustomerList, String> {
        let text = read_text_limited(path, LIST_MAX as u64).map_err(|why| why.to_string())?;
        mistakes
            .with_mistakes_attributed_to_file(path, |mistakes| self.parse_list(&text, mistakes))
            .map_err(|why| format!("{}: {why}", path.display()))
    }

    /// # Errors
    /// The text is not a customer list.
    pub fn parse_list(&self, text: &str, mistakes: &mut Mistakes) -> Result<CustomerList, String> {
        let table = if text.trim_start().starts_with(['[', '{']) {
            table_from_json(text)?
        } else {
            CsvTable::from_csv(text, mistakes)
        };
        let columns = COLUMNS.map(|names| table.find_column(names));
        if let [None, ..] | [_, _, None, None, None, ..] = columns {
            return Err("its first line must name the columns; write id, name, mail, phone, guests".to_owned());
        }
        for (_, name) in table.headers.iter().enumerate().filter(|(at, _)| !columns.contains(&Some(*at))) {
            let missing = COLUMNS.iter().zip(columns).filter(|(_, at)| at.is_none()).map(|(names, _)| names[0]);
            if let Some(near) = closest_match(name, missing) {
                mistakes
                    .add_note(SourcePosition::START, format!("the column {name:?} is not read; did you mean {near}?"));
            }
        }
        let mut all = CustomerList::default();
        for (place, cells) in &table.rows {
            let mut row = CustomerRow { columns: &columns, cells, place: *place, mistakes };
            match row.cell_text("id").parse() {
                _ if cells.iter().skip(table.headers.len()).any(|cell| !cell.is_empty()) => {
                    row.add_note("this row has more cells than the first line, and is left out; put a cell with a comma in quotes");
                }
                Ok(id) => self.add_row(id, &mut row, &mut all),
                Err(why) => row.add_note(why),
            }
        }
        Ok(all)
    }

    /// Adds a row to the list. A further row of the same customer adds guests and addresses.
    fn add_row(&self, id: CustomerId, row: &mut CustomerRow, list: &mut CustomerList) {
        for guest in row.parse_cell_items("guests", |text| {
            text.parse().map(GuestId).map_err(|_| format!("{text:?} is no guest; write its number"))
        }) {
            let owners = list.guests.entry(guest).or_default();
            if owners.insert(id.clone()) && owners.len() > 1 {
                row.add_note(format!(
                    "guest {guest} belongs to another customer, too, and so has no known owner; keep one"
                ));
            }
        }
        let mut routes = row.parse_cell_items("mail", |address| self.parse_mail_routes(address)).concat();
        routes.extend(row.parse_cell_items("channels", |text| self.parse_channel_routes(text)).concat());
        let customer = list.customers.entry(id.clone()).or_insert_with(|| self.parse_customer(id, row));
        for route in routes {
            if !customer.routes.contains(&route) {
                customer.routes.push(route);
            }
        }
    }

    fn parse_customer(&self, id: CustomerId, row: &mut CustomerRow) -> Customer {
        let language = row.parse_cell("language", |code| {
            let known = || format_list(self.texts.languages().map(|language| language.language_code()));
            self.texts
                .find_language(code)
                .ok_or_else(|| format!("there are no texts for {code:?}; write one of {}", known()))
        });
        let country = row.parse_cell("country", |code| match code.to_uppercase() {
            code if has_holidays(&code, &self.rules) => Ok(code),
            _ => Err(format!(
                "no holidays are known of {code:?}; write a code such as DE, or add it to customers.holidays"
            )),
        });
        let all_work = row.parse_cell("all work", |word| match word.to_lowercase().as_str() {
            "yes" | "true" | "1" | "x" => Ok(true),
            "no" | "false" | "0" => Ok(false),
            _ => Err(format!("{word:?} is neither yes nor no; write one of them")),
        });
        let zone = row.parse_cell("zone", |name| {
            name.parse().map_err(|_| format!("{name:?} is no time zone; write one like Europe/Berlin"))
        });
        Customer {
            name: row.parse_cell("name", |name| Ok(sanitize_name(name))).unwrap_or_else(|| id.to_string()),
            id,
            routes: Vec::new(),
            phone: row.parse_cell("phone", |phone| Ok(sanitize_name(phone.trim_start_matches('\'')))),
            language: language.unwrap_or_else(|| self.texts.language_or_default("")).language_code().to_owned(),
            zone: zone.unwrap_or_else(|| self.zone.clone()),
            country,
            notice: row.parse_cell("notice", |span| span.parse::<Period>().map_err(|why| why.to_string())),
            all_work: all_work == Some(true),
        }
    }

    /// Returns one route to the mail address for each configured mail server.
    fn parse_mail_routes(&self, address: &str) -> Result<Vec<CustomerRoute>, String> {
        let address = address.trim_start_matches("mailto:").trim_matches(['<', '>']);
        if !address.is_ascii() || address.parse::<lettre::Address>().is_err() {
            return Err(format!("{address:?} is no mail address; write name@example.org"));
        }
        Ok(self
            .relays
            .iter()
            .map(|relay| CustomerRoute { channel: relay.clone(), address: address.to_owned() })
            .collect())
    }

    /// Parses `sms:+441632960123`, `acme-hook` or a mail address.
    fn parse_channel_routes(&self, text: &str) -> Result<Vec<CustomerRoute>, String> {
        let (name, address) = text.split_once(':').unwrap_or((text, ""));
        match self.webhooks.get(&name.into()) {
            Some(channel) => Ok(vec![CustomerRoute { channel: channel.clone(), address: sanitize_name(address) }]),
            None if text.contains('@') => self.parse_mail_routes(text),
            None => {
                Err(format!("{name:?} is no webhook of notify.channels; write NAME or NAME:ADDRESS, without spaces"))
            }
        }
    }
}

impl<'a> CustomerRow<'a> {
    fn cell_text(&self, column_name: &str) -> &'a str {
        let column =
            COLUMNS.iter().zip(self.columns).find(|(names, _)| names[0] == column_name).and_then(|(_, at)| *at);
        column.and_then(|at| self.cells.get(at)).unwrap_or_default()
    }

    fn parse_cell<T>(&mut self, column_name: &str, parse: impl Fn(&str) -> Result<T, String>) -> Option<T> {
        let cell = Some(self.cell_text(column_name)).filter(|cell| !cell.is_empty())?;
        parse(cell).map_err(|why| self.add_note(format!("{column_name}: {why}"))).ok()
    }

    fn parse_cell_items<T>(&mut self, column_name: &str, parse: impl Fn(&str) -> Result<T, String>) -> Vec<T> {
        let words = self
            .cell_text(column_name)
            .split(|c: char| c.is_whitespace() || ",;".contains(c))
            .filter(|word| !word.is_empty());
        words
            .filter_map(|word| parse(word).map_err(|why| self.add_note(format!("{column_name}: {why}"))).ok())
            .collect()
    }

    fn add_note(&mut self, text: impl Into<String>) {
        self.mistakes.add_note(self.place, text);
    }
}

/// Converts a JSON list of objects to a table whose columns are the objects' keys. Each object's number in the list
/// serves as the position of its row.
fn table_from_json(text: &str) -> Result<CsvTable, String> {
    fn json_cell_text(value: &Value) -> String {
        match value {
            Value::Null => String::new(),
            Value::String(text) => text.trim().to_owned(),
            Value::Array(all) => all.iter().map(json_cell_text).collect::<Vec<_>>().join(" "),
            other => other.to_string(),
        }
    }
    let objects: Vec<Map<String, Value>> = serde_json::from_str(text).map_err(|why| {
        let (line, column) = (why.line(), why.column());
        format!(
            "line {line}, column {column}: this is no JSON list of customers; write [{{\"id\": …, \"mail\": …}}, …]"
        )
    })?;
    let known =
        |key: &&String| COLUMNS.iter().any(|names| names.contains(&key.to_lowercase().replace('_', " ").as_str()));
    let keys: BTreeSet<&String> = objects.iter().flat_map(Map::keys).filter(known).collect();
    let row = |object: &Map<String, Value>| {
        keys.iter().map(|key| object.get(*key).map(json_cell_text).unwrap_or_default()).collect()
    };
    let rows = objects
        .iter()
        .zip(1..)
        .map(|(object, number)| (SourcePosition::from_parser_position(number, 0), row(object)))
        .collect();
    Ok(CsvTable { headers: keys.iter().map(|key| key.to_lowercase()).collect(), rows })
}
