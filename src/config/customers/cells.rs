//! Parses the cells of the customer list as people and billing systems fill them in.

use std::ops::RangeInclusive;

use pitlane_model::customers::has_holidays;
use pitlane_model::rules::customers::CustomerRules;
use pitlane_model::text::translations::Translations;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;

use crate::table::{quote_cell, without_zero_decimals};

/// Proxmox gives no guest a lower number.
const FIRST_GUEST_ID: u32 = 100;
const GUESTS_IN_RANGE_MAX: u32 = 10_000;

/// Each code with the names that it has in English, in the language itself, and in German.
const LANGUAGE_NAMES: [(&str, &str); 12] = [
    ("cs", "czech,čeština,tschechisch"),
    ("da", "danish,dansk,dänisch"),
    ("de", "german,deutsch"),
    ("en", "english,englisch"),
    ("es", "spanish,español,spanisch"),
    ("fr", "french,français,francais,französisch"),
    ("it", "italian,italiano,italienisch"),
    ("nl", "dutch,nederlands,niederländisch"),
    ("pl", "polish,polski,polnisch"),
    ("pt", "portuguese,português,portuguese-pt,portugiesisch"),
    ("pt-br", "portuguese-br"),
    ("sv", "swedish,svenska,schwedisch"),
];

/// The countries whose holidays are shipped, with their other codes and names.
const COUNTRY_NAMES: [(&str, &str); 9] = [
    ("AT", "aut,austria,österreich"),
    ("BE", "bel,belgium,belgique,belgië,belgien"),
    ("CH", "che,switzerland,schweiz,suisse"),
    ("DE", "deu,germany,deutschland"),
    ("FR", "fra,france,frankreich"),
    ("GB", "gbr,uk,united kingdom,great britain,england"),
    ("LU", "lux,luxembourg,luxemburg"),
    ("NL", "nld,netherlands,the netherlands,nederland,niederlande"),
    ("US", "usa,united states,united states of america"),
];

fn code_for_name(name: &str, known: &[(&'static str, &str)]) -> Option<&'static str> {
    let name = name.to_lowercase();
    known.iter().find(|(_, names)| names.split(',').any(|known| known == name)).map(|(code, _)| *code)
}

/// Returns the code of one of the languages that have texts.
pub(super) fn parse_language(cell: &str, texts: &Translations) -> Result<String, String> {
    let found = texts.find_language(cell).or_else(|| texts.find_language(code_for_name(cell, &LANGUAGE_NAMES)?));
    found.map(|language| language.language_code().to_owned()).ok_or_else(|| {
        let known = format_list(texts.languages().map(|language| language.language_code()));
        format!("there are no texts for {}; write one of {known}", quote_cell(cell))
    })
}

/// Returns the code of one of the countries whose holidays are known.
pub(super) fn parse_country(cell: &str, rules: &CustomerRules) -> Result<String, String> {
    let codes = [cell.to_uppercase()].into_iter();
    let mut codes = codes.chain(code_for_name(cell, &COUNTRY_NAMES).map(str::to_owned));
    codes.find(|code| has_holidays(code, rules)).ok_or_else(|| {
        format!(
            "no holidays are known for {}; write a code such as DE, or add it to customers.holidays",
            quote_cell(cell)
        )
    })
}

pub(super) fn parse_yes_or_no(cell: &str) -> Result<bool, String> {
    match cell.to_lowercase().as_str() {
        "yes" | "y" | "true" | "t" | "1" | "x" | "on" | "ja" | "wahr" | "oui" | "vrai" => Ok(true),
        "no" | "n" | "false" | "f" | "0" | "off" | "nein" | "falsch" | "non" | "faux" => Ok(false),
        _ => Err(format!("{} is neither yes nor no; write one of them", quote_cell(cell))),
    }
}

/// Each unit of a notice period with its German and French names.
const UNIT_NAMES: [(&str, &str); 4] = [
    ("hours", "stunde,stunden,std,heure,heures"),
    ("days", "tag,tage,tagen,jour,jours"),
    ("weeks", "woche,wochen,semaine,semaines"),
    ("months", "monat,monate,monaten,mois"),
];

/// Turns `14 tage` into `14 days`. Any other text stays as it is.
fn with_english_unit(text: &str) -> String {
    let (count, name) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let unit = UNIT_NAMES.iter().find(|(_, names)| names.split(',').any(|known| known == name));
    unit.map_or_else(|| text.to_owned(), |(unit, _)| format!("{} {unit}", count.trim()))
}

/// The days in each long unit. A month has 31, so that a promise is kept in every month.
const DAYS_PER_UNIT: [(&str, f64); 6] =
    [("year", 365.0), ("month", 31.0), ("week", 7.0), ("w", 7.0), ("day", 1.0), ("d", 1.0)];

/// Parses a promised notice. Unlike a typed duration, it may have months, years, and fractions of days.
pub(super) fn parse_notice(cell: &str) -> Result<Period, String> {
    let text = with_english_unit(&cell.to_lowercase());
    parse_long_period(&text)
        .or_else(|| text.parse().ok())
        .or_else(|| read_duration(&text).ok())
        .ok_or_else(|| format!("{} is not a duration; write a number with its unit, such as 14 days", quote_cell(cell)))
}

/// Reads one number with a long unit, such as `2,5 weeks`, and rounds it up to hours.
fn parse_long_period(text: &str) -> Option<Period> {
    let (count, name) = text.split_at(text.find(char::is_alphabetic)?);
    let (_, days) = DAYS_PER_UNIT.iter().find(|(unit, _)| *unit == name.trim_end_matches('s'))?;
    let count: f64 = count.trim().replace(',', ".").parse().ok()?;
    (0.0..256.0).contains(&count).then(|| Period::hours((count * days * 24.0).ceil() as u64))
}

/// Parses the cell of a column whose name gives days as the unit.
pub(super) fn parse_notice_in_days(cell: &str) -> Result<Period, String> {
    let days = without_zero_decimals(cell).parse::<u16>();
    days.map(|days| Period::hours(u64::from(days) * 24)).or_else(|_| parse_notice(cell))
}

/// Parses guests such as `101 102`, `[101, 102]`, `101-103` and `vm:104`.
pub(super) fn parse_guests(cell: &str) -> Vec<Result<RangeInclusive<u32>, String>> {
    let text = cell.to_lowercase().replace('–', "-").replace(" - ", "-");
    let words = text.split(|c: char| c.is_whitespace() || ",;|/:#[]{}\"'".contains(c));
    let words: Vec<&str> = words.map(without_guest_kind).filter(|word| !word.is_empty()).collect();
    // In `10,100` or `1 001` the parts are no guests, and one of them could be another customer's.
    let is_digit_group = |word: &&str| word.parse::<u32>().is_ok_and(|number| number < FIRST_GUEST_ID);
    if words.iter().any(is_digit_group) {
        let text = "has a number below 100, which no guest has; write guests' numbers without thousands separators";
        return vec![Err(format!("{} {text}", quote_cell(cell)))];
    }
    words.into_iter().map(parse_guest_range).collect()
}

fn without_guest_kind(word: &str) -> &str {
    let number = ["vm", "ct", "qemu", "lxc"].iter().find_map(|kind| word.strip_prefix(*kind));
    number.map_or(word, |number| number.trim_start_matches('-'))
}

fn parse_guest_range(word: &str) -> Result<RangeInclusive<u32>, String> {
    let (first, last) = word.split_once('-').unwrap_or((word, word));
    let number = |text: &str| without_zero_decimals(without_guest_kind(text)).parse::<u32>().ok();
    match number(first).zip(number(last)) {
        Some((first, last)) if (FIRST_GUEST_ID..=last).contains(&first) && last - first < GUESTS_IN_RANGE_MAX => {
            Ok(first..=last)
        }
        _ => Err(format!(
            "{} is not a guest id; write its number, or a range of at most {GUESTS_IN_RANGE_MAX} such as 101-103",
            quote_cell(word)
        )),
    }
}
