//! The list of customers, as CSV or JSON.
//!
//! Other programs write it, so nothing in it stops the service. What cannot be read is noted and left out; the work then waits for
//! a guest without an owner, or for a customer who was not reached.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use csv::StringRecord;
use pitlane_model::calendar::Zone;
use pitlane_model::customers::{Customer, CustomerId, CustomerList, CustomerRules, Route, has_holidays};
use pitlane_model::ids::GuestId;
use pitlane_model::notice::ChannelName;
use pitlane_model::plain::plain;
use pitlane_model::texts::Texts;
use pitlane_model::time::Period;
use pitlane_model::words::list;
use serde_json::{Map, Value};

use crate::file::ConfigFile;
use crate::files::text_within;
use crate::mistakes::{Mistakes, Place, meant};
use crate::table::Table;

/// Bytes: room for 100,000 customers.
pub const LIST_MAX: usize = 16 << 20;

/// What people call each column. The first name is ours.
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

/// What the configuration says about the list's contents.
#[derive(Clone)]
pub struct ListReader {
    relays: Vec<ChannelName>,
    webhooks: BTreeSet<ChannelName>,
    zone: Zone,
    texts: Arc<Texts>,
    rules: CustomerRules,
}

struct Row<'a> {
    columns: &'a [Option<usize>],
    cells: &'a StringRecord,
    place: Place,
    mistakes: &'a mut Mistakes,
}

impl ListReader {
    /// `None`: no customers are configured.
    pub fn of(file: &ConfigFile, texts: Arc<Texts>) -> Option<Self> {
        let (customers, zone) = (file.customers.as_ref()?, file.public.as_ref()?.zone.clone());
        let webhooks = file.notify.channels.iter().filter(|(_, channel)| channel.smtp.is_none());
        let webhooks = webhooks.map(|(name, _)| name.clone()).collect();
        Some(Self { relays: customers.mail.clone(), webhooks, zone, texts, rules: customers.rules.clone() })
    }

    /// # Errors
    /// It cannot be read, or is no list of customers.
    pub fn file(&self, path: &Path, mistakes: &mut Mistakes) -> Result<CustomerList, String> {
        let text = text_within(path, LIST_MAX as u64).map_err(|why| why.to_string())?;
        mistakes
            .within(path, |mistakes| self.read(&text, mistakes))
            .map_err(|why| format!("{}: {why}", path.display()))
    }

    /// # Errors
    /// It is no list of customers.
    pub fn read(&self, text: &str, mistakes: &mut Mistakes) -> Result<CustomerList, String> {
        let table = if text.trim_start().starts_with(['[', '{']) {
            of_json(text)?
        } else {
            Table::of_csv(text, mistakes)
        };
        let columns = COLUMNS.map(|names| table.column(names));
        if let [None, ..] | [_, _, None, None, None, ..] = columns {
            return Err(
                "its first line must name the columns; write id, name, mail, phone, guests".to_owned()
            );
        }
        for (_, name) in table.head.iter().enumerate().filter(|(at, _)| !columns.contains(&Some(*at))) {
            let missing =
                COLUMNS.iter().zip(columns).filter(|(_, at)| at.is_none()).map(|(names, _)| names[0]);
            if let Some(near) = meant(name, missing) {
                mistakes.note(Place::START, format!("the column {name:?} is not read; did you mean {near}?"));
            }
        }
        let mut all = CustomerList::default();
        for (place, cells) in &table.rows {
            let mut row = Row { columns: &columns, cells, place: *place, mistakes };
            match row.cell("id").parse() {
                _ if cells.iter().skip(table.head.len()).any(|cell| !cell.is_empty()) => {
                    row.note("this row has more cells than the first line, and is left out; put a cell with a comma in quotes");
                }
                Ok(id) => self.add(id, &mut row, &mut all),
                Err(why) => row.note(why),
            }
        }
        Ok(all)
    }

    /// A further row of the same customer adds guests and addresses.
    fn add(&self, id: CustomerId, row: &mut Row, all: &mut CustomerList) {
        for guest in row.several("guests", |text| {
            text.parse().map(GuestId).map_err(|_| format!("{text:?} is no guest; write its number"))
        }) {
            let owners = all.guests.entry(guest).or_default();
            if owners.insert(id.clone()) && owners.len() > 1 {
                row.note(format!(
                    "guest {guest} belongs to another customer, too, and so has no known owner; keep one"
                ));
            }
        }
        let mut routes = row.several("mail", |address| self.mail(address)).concat();
        routes.extend(row.several("channels", |text| self.channel(text)).concat());
        let customer = all.customers.entry(id.clone()).or_insert_with(|| self.customer(id, row));
        for route in routes {
            if !customer.routes.contains(&route) {
                customer.routes.push(route);
            }
        }
    }

    fn customer(&self, id: CustomerId, row: &mut Row) -> Customer {
        let language = row.one("language", |code| {
            let known = || list(self.texts.languages().map(|language| language.code()));
            self.texts
                .find(code)
                .ok_or_else(|| format!("there are no texts for {code:?}; write one of {}", known()))
        });
        let country = row.one("country", |code| match code.to_uppercase() {
            code if has_holidays(&code, &self.rules) => Ok(code),
            _ => Err(format!(
                "no holidays are known of {code:?}; write a code such as DE, or add it to customers.holidays"
            )),
        });
        let all_work = row.one("all work", |word| match word.to_lowercase().as_str() {
            "yes" | "true" | "1" | "x" => Ok(true),
            "no" | "false" | "0" => Ok(false),
            _ => Err(format!("{word:?} is neither yes nor no; write one of them")),
        });
        let zone = row.one("zone", |name| {
            name.parse().map_err(|_| format!("{name:?} is no time zone; write one like Europe/Berlin"))
        });
        Customer {
            name: row.one("name", |name| Ok(plain(name))).unwrap_or_else(|| id.to_string()),
            id,
            routes: Vec::new(),
            phone: row.one("phone", |phone| Ok(plain(phone.trim_start_matches('\'')))),
            language: language.unwrap_or_else(|| self.texts.language("")).code().to_owned(),
            zone: zone.unwrap_or_else(|| self.zone.clone()),
            country,
            notice: row.one("notice", |span| span.parse::<Period>().map_err(|why| why.to_string())),
            all_work: all_work == Some(true),
        }
    }

    /// One route for each mail server.
    fn mail(&self, address: &str) -> Result<Vec<Route>, String> {
        let address = address.trim_start_matches("mailto:").trim_matches(['<', '>']);
        if !address.is_ascii() || address.parse::<lettre::Address>().is_err() {
            return Err(format!("{address:?} is no mail address; write name@example.org"));
        }
        Ok(self
            .relays
            .iter()
            .map(|relay| Route { channel: relay.clone(), address: address.to_owned() })
            .collect())
    }

    /// `sms:+441632960123`, `acme-hook`, or a mail address.
    fn channel(&self, text: &str) -> Result<Vec<Route>, String> {
        let (name, address) = text.split_once(':').unwrap_or((text, ""));
        match self.webhooks.get(&name.into()) {
            Some(channel) => Ok(vec![Route { channel: channel.clone(), address: plain(address) }]),
            None if text.contains('@') => self.mail(text),
            None => Err(format!(
                "{name:?} is no webhook of notify.channels; write NAME or NAME:ADDRESS, without spaces"
            )),
        }
    }
}

impl<'a> Row<'a> {
    fn cell(&self, name: &str) -> &'a str {
        let column =
            COLUMNS.iter().zip(self.columns).find(|(names, _)| names[0] == name).and_then(|(_, at)| *at);
        column.and_then(|at| self.cells.get(at)).unwrap_or_default()
    }

    fn one<T>(&mut self, name: &str, read: impl Fn(&str) -> Result<T, String>) -> Option<T> {
        let cell = Some(self.cell(name)).filter(|cell| !cell.is_empty())?;
        read(cell).map_err(|why| self.note(format!("{name}: {why}"))).ok()
    }

    fn several<T>(&mut self, name: &str, read: impl Fn(&str) -> Result<T, String>) -> Vec<T> {
        let words = self
            .cell(name)
            .split(|c: char| c.is_whitespace() || ",;".contains(c))
            .filter(|word| !word.is_empty());
        words.filter_map(|word| read(word).map_err(|why| self.note(format!("{name}: {why}"))).ok()).collect()
    }

    fn note(&mut self, text: impl Into<String>) {
        self.mistakes.note(self.place, text);
    }
}

/// A list of objects whose keys are the columns. The place of a row is its number in the list.
fn of_json(text: &str) -> Result<Table, String> {
    fn cell(value: &Value) -> String {
        match value {
            Value::Null => String::new(),
            Value::String(text) => text.trim().to_owned(),
            Value::Array(all) => all.iter().map(cell).collect::<Vec<_>>().join(" "),
            other => other.to_string(),
        }
    }
    let objects: Vec<Map<String, Value>> = serde_json::from_str(text).map_err(|why| {
        let (line, column) = (why.line(), why.column());
        format!("line {line}, column {column}: this is no JSON list of customers; write [{{\"id\": …, \"mail\": …}}, …]")
    })?;
    let known = |key: &&String| {
        COLUMNS.iter().any(|names| names.contains(&key.to_lowercase().replace('_', " ").as_str()))
    };
    let keys: BTreeSet<&String> = objects.iter().flat_map(Map::keys).filter(known).collect();
    let row = |object: &Map<String, Value>| {
        keys.iter().map(|key| object.get(*key).map(cell).unwrap_or_default()).collect()
    };
    let rows = objects.iter().zip(1..).map(|(object, number)| (Place::of(number, 0), row(object))).collect();
    Ok(Table { head: keys.iter().map(|key| key.to_lowercase()).collect(), rows })
}
