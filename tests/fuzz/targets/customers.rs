//! Fuzzes the customer list parser, and feeds the same text to the parsers for guest notes and holidays.
#![cfg_attr(not(test), no_main)]

use std::sync::LazyLock;

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::customers::CustomerListReader;
use pitlane::config::{Mistakes, load_cluster_config};
use pitlane::model::customers::{Holiday, parse_customer_id_from_notes};

const CONFIG: &str = "public: {provider: A, url: 'https://a.example', mail: a@a.example}
notify: {channels: {relay: {smtp: {host: a.example, from: a@a.example, to: [a@a.example]}}, sms: {webhook: 'https://a.example'}}}
customers: {file: list.csv, mail: [relay]}";

static READER: LazyLock<CustomerListReader> = LazyLock::new(|| {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, CONFIG).expect("writable");
    let config = load_cluster_config(file.path()).expect("a good configuration");
    CustomerListReader::from_config(&config.file, config.texts.clone()).expect("it has customers")
});

fuzz_target!(|text: &str| {
    if let Ok((list, _)) = READER.parse_list(text.as_bytes(), &mut Mistakes::default()) {
        assert!(!list.customers.is_empty());
        assert!(list.guests.values().flatten().all(|owner| list.customers.contains_key(owner)));
        let mut routes = list.customers.values().flat_map(|customer| &customer.routes);
        assert!(routes.all(|route| !route.address.contains(['\r', '\n'])));
    }
    drop((parse_customer_id_from_notes(text), text.parse::<Holiday>()));
});
