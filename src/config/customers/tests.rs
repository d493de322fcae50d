use pitlane_model::customers::CustomerList;

use super::*;
use crate::Mistakes;
use crate::tests::{
    assert_each_edit_causes_one_mistake, load_config_and_format_mistakes, load_config_and_format_notes,
    load_config_with_files,
};

const GOOD: &str = "public: {provider: A, url: 'https://a.example', mail: help@a.example}
notify:
  channels:
    relay: {smtp: {host: mail.a.example, from: help@a.example, to: [ops@a.example]}}
    sms: {webhook: 'https://sms.example'}
customers:
  file: list.csv
  mail: [relay]
  effects: {restart: {announce: [3d], silence: go_on}}
  holidays: {IT: [06-02]}
";

fn parse_customer_list(text: &str) -> Result<CustomerList, String> {
    let config = load_config_with_files(GOOD, &[]).expect("good");
    let mut mistakes = Mistakes::default();
    let list = CustomerListReader::from_config(&config, config.texts.clone())
        .expect("configured")
        .parse_list(text.as_bytes(), &mut mistakes);
    assert_eq!(mistakes.notes(), [], "{text}");
    list.map(|(list, _)| list)
}

#[test]
fn the_list_reads_the_same_however_it_is_saved() {
    let expected = parse_customer_list(
        "id,name,mail,channels,language,country,notice,guests\nacme,Äcme,a@a.example,sms:+44,de,IT,7d,101 102\n",
    )
    .expect("a list");
    let acme = expected.customers.values().next().expect("one");
    assert_eq!(acme.routes.iter().map(ToString::to_string).collect::<Vec<_>>(), ["a@a.example by relay", "+44 by sms"]);
    assert_eq!((acme.language.as_str(), expected.guests.len()), ("de", 2));
    for text in [
        "sep=;\r\nVMID;Customer;Company;E-Mail;Channels;Language;Country;Notice;Turnover\r\n101;ACME;Äcme;a@a.example;sms:+44;de_CH;it;1w;9\r\n102;acme;;a@a.example\r\n;;;\r\n",
        r#"[{"id": "acme", "name": "Äcme", "channels": ["a@a.example", "sms:+44"], "language": "de", "country": "IT", "notice": "7d", "guests": [101, 102], "phone": null}]"#,
    ] {
        assert_eq!(parse_customer_list(text).as_ref(), Ok(&expected), "{text}");
    }
}

#[test]
fn invalid_input_is_not_taken_for_an_empty_list() {
    for text in ["", "<html>Log in</html>", "acme,a@a.example\n", "{\"error\": 1}", "[{\"id\": 1", "[]", "id,mail\n"] {
        assert!(parse_customer_list(text).is_err(), "{text}");
    }
}

#[test]
fn all_mistakes_in_the_list_are_noted_with_their_line() {
    let list = "id,mail,zone,guests,langauge\r\nacme,nobody,Mars,101\r\nb/c,b@a.example\r\nbeta,b@a.example,,101 x\r\nc,c@a.example,,1,2,3\r\n";
    let said = load_config_and_format_notes(GOOD, &[("list.csv", list)]);
    for expected in [
        "list.csv:1:1: the column \"langauge\" is not read; did you mean language?",
        "list.csv:2:1: mail: \"nobody\" is not a valid email address",
        "list.csv:2:1: zone: \"Mars\" is not a time zone",
        "list.csv:3:1: \"b/c\" is not a valid customer id",
        "list.csv:4:1: guests: \"x\" is not a guest id",
        "list.csv:4:1: guest 101 belongs to another customer",
        "list.csv:5:1: this row has more cells",
    ] {
        assert!(said.contains(expected), "{expected}\n{said}");
    }
}

#[test]
fn mistakes_in_the_section_are_reported() {
    let changes = [
        ("public:", "#", "add the section public"),
        ("[relay]", "[sms]", "sms is not a mail channel"),
        ("file: list.csv", "url: 'http://billing.example'", "would be sent unencrypted"),
        ("06-02", "06-31", "\"06-31\" is not a valid day"),
        ("holidays", "holydays", "did you mean holidays"),
        ("go_on", "goon", "go_on"),
    ];
    assert_each_edit_causes_one_mistake(GOOD, &changes, |config| {
        load_config_and_format_mistakes(config, &[("list.csv", "id,mail\n")])
    });
}

/// Returns one line for each customer, then the summary and the notes; or else the error.
fn describe_list(bytes: &[u8]) -> String {
    let config = load_config_with_files(GOOD, &[]).expect("good");
    let reader = CustomerListReader::from_config(&config, config.texts.clone()).expect("configured");
    let mut mistakes = Mistakes::for_file("list");
    let (list, summary) = match reader.parse_list(bytes, &mut mistakes) {
        Ok(read) => read,
        Err(why) => return why,
    };
    let customers = list.customers.values().map(|customer| {
        let mut words = vec![customer.id.to_string(), customer.name.clone()];
        words.extend(customer.routes.iter().map(|route| route.address.clone()));
        words.extend(customer.phone.clone());
        words.extend([customer.language.clone(), customer.zone.to_string()]);
        words.extend(customer.country.clone());
        words.extend(customer.promised_notice_period.map(|notice| notice.to_string()));
        words.extend(customer.wants_letters_for_all_work.then(|| "all work".to_owned()));
        let guests = list.guests.iter().filter(|(_, owners)| owners.contains(&customer.id));
        words.extend(guests.map(|(guest, _)| guest.to_string()));
        words.join("|")
    });
    let notes = mistakes.notes().iter().map(ToString::to_string);
    customers.chain([summary.to_string()]).chain(notes).collect::<Vec<_>>().join("\n")
}

/// `PITLANE_BLESS=1` records the expected text.
#[test]
fn exports_of_billing_systems_and_spreadsheets_are_read_or_their_fault_is_named() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/tables");
    let mut read = String::new();
    for path in crate::files::list_dir(&dir.join("customers")).expect("the samples") {
        let name = path.file_name().expect("a name").to_string_lossy();
        read += &format!("== {name}\n{}\n", describe_list(&std::fs::read(&path).expect("readable")));
    }
    let expected = dir.join("customers.expected");
    if std::env::var_os("PITLANE_BLESS").is_some() {
        std::fs::write(&expected, &read).expect("writable");
    }
    assert_eq!(read, std::fs::read_to_string(expected).expect("recorded"));
}

#[test]
fn a_notice_period_may_have_a_german_or_french_unit() {
    for (cell, days) in [
        ("14 Tage", 14),
        ("1 Tag", 1),
        ("2 Wochen", 14),
        ("1 Monat", 31),
        ("48 Stunden", 2),
        ("14\u{a0}jours", 14),
        ("2 semaines", 14),
        ("2 mois", 62),
    ] {
        assert_eq!(cells::parse_notice(cell), Ok(pitlane_model::time::Period::hours(days * 24)), "{cell}");
    }
    // Working days are longer than days, so reading them as days would break the promise.
    for cell in ["5 Werktage", "5 jours ouvrés", "Tage"] {
        assert!(cells::parse_notice(cell).is_err(), "{cell}");
    }
}

#[test]
fn a_mistake_in_every_row_is_noted_once() {
    let rows: String = (0..300).map(|n| format!("c{n},c{n}@a.example,klingon{n}\n")).collect();
    let said = load_config_and_format_notes(GOOD, &[("list.csv", &format!("id,mail,language\n{rows}"))]);
    assert_eq!(said.lines().count(), 1, "{said}");
    assert!(said.contains("list.csv:2:1: language: there are no texts for \"klingon0\""), "{said}");
    assert!(said.contains("(likewise in 299 other lines: 3, 4, 5, 6, 7, 8, 9, 10 and 291 more)"), "{said}");
}

#[test]
fn an_unread_column_of_addresses_is_named() {
    let config = load_config_with_files(GOOD, &[]).expect("good");
    let reader = CustomerListReader::from_config(&config, config.texts.clone()).expect("configured");
    for list in [
        "id,phone,Terms,EmailID\nacme,,net 30,it@a.example\n",
        r#"[{"id": "acme", "phone": "", "Terms": "net 30", "EmailID": "it@a.example"}]"#,
    ] {
        let mut mistakes = Mistakes::default();
        reader.parse_list(list.as_bytes(), &mut mistakes).expect("a list");

        let notes: Vec<String> = mistakes.notes().iter().map(ToString::to_string).collect();
        assert!(notes.iter().any(|note| note.contains("if they are in \"EmailID\", name that")), "{notes:?}");
    }
}

#[test]
fn a_promised_notice_may_have_a_fraction_or_years() {
    for (cell, hours) in [("1.5d", 36), ("1,5 Tage", 36), ("7.0 days", 168), ("2.5 weeks", 420), ("1 year", 8760)] {
        assert_eq!(cells::parse_notice(cell), Ok(pitlane_model::time::Period::hours(hours)), "{cell}");
    }
    assert!(cells::parse_notice("-1.5 days").is_err());
}
