//! Rules across the keys of a policy file, and what its texts and queries may name.

use pitlane_model::time::Period;
use pitlane_model::words::list;

use crate::calendars::ENDING;
use crate::mistakes::meant;
use crate::section::Section;
use crate::{exporters, query};

/// What `{{ … }}` may name in queries.
const PLACEHOLDERS: [&str; 2] = ["node", "component"];
/// And in what the technician reads.
const IN_WORK_ORDERS: [&str; 3] = ["node", "component", "returns"];

pub fn check(file: &mut Section) {
    if file.written("calendar") {
        let text = format!(
            "this is a calendar, and its file's name says that it is a policy; let the name end in {ENDING}"
        );
        file.wrong("", text);
    }
    check_times(file);
    if file.get("respond.second_person") == Some(true) && file.text("respond.mode") == Some("act") {
        let text = "it wants two people to agree, and mode: act asks nobody; write mode: approve, or take second_person out";
        file.wrong("respond.second_person", text);
    }
    let serves = matches!(file.text("respond.action"), Some("drain" | "in_place"));
    for part in ["work_order", "prove"] {
        if serves && !file.written(part) {
            file.wrong(
                "respond.action",
                format!("it is a work on the machine, and {part} is not given; add {part}:"),
            );
        }
    }
    for (i, matchers) in file.list("or_match").iter().enumerate() {
        if matchers.as_array().is_some_and(Vec::is_empty) {
            let text = "it is empty and would fit every alert; write matchers, or take it out";
            file.wrong(&format!("or_match.{i}"), text);
        }
    }
    let class = file.text("class").or(file.text("policy")).unwrap_or_default();
    let asks = file.list("prove.checks").iter().any(|check| check == "sensors_ok");
    if asks && !file.written("sensor") && exporters::usual(class).is_none() {
        let text = "it asks for sensors_ok and the policy names no sensor; add sensor: {promql: …} or take sensors_ok out";
        file.wrong("prove.checks", text);
    }
    check_texts(file);
}

fn check_times(file: &mut Section) {
    let period = |file: &Section, key: &str| file.get::<Period>(key);
    if let Some(within) = period(file, "confirm.within") {
        if let Some(soak) = period(file, "prove.soak").filter(|soak| *soak < within) {
            let text = format!(
                "it is {soak} and confirm.within {within}: a flapping part would count as repaired before it could fail again; \
                 write {within} or more"
            );
            file.wrong("prove.soak", text);
        }
        if period(file, "confirm.steady_for").is_some_and(|steady| steady > within) {
            file.wrong(
                "confirm.steady_for",
                format!("it is longer than confirm.within; write {within} or less"),
            );
        }
    }
    for (key, what) in [("respond.move_within", "every migration"), ("respond.time_box", "every case")] {
        if period(file, key).is_some_and(|period| period.0.is_zero()) {
            file.wrong(
                key,
                format!("with 0s {what} would be late as it begins; write for example 4h, or leave it out"),
            );
        }
    }
}

fn check_texts(file: &mut Section) {
    let numbered = |file: &Section, key: &str| -> Vec<(String, String)> {
        let texts = file.list(key).iter().enumerate();
        texts.filter_map(|(i, text)| Some((format!("{key}.{i}"), text.as_str()?.to_owned()))).collect()
    };
    let single = |file: &Section, key: &str| file.text(key).map(|text| (key.to_owned(), text.to_owned()));
    let mut queries = numbered(file, "sensor.promql");
    queries.extend(single(file, "sensor.promql"));
    for (key, query) in queries {
        placeholders(file, &key, &query, &PLACEHOLDERS);
        for wrong in query::mistakes(&query) {
            file.wrong(&key, wrong);
        }
    }
    let mut texts = numbered(file, "work_order.checklist");
    texts.extend(single(file, "work_order.title"));
    for (key, text) in texts {
        placeholders(file, &key, &text, &IN_WORK_ORDERS);
    }
}

fn placeholders(file: &mut Section, key: &str, text: &str, known: &[&'static str]) {
    let mut rest = text;
    while let Some(start) = rest.find("{{") {
        let Some(end) = rest[start..].find("}}") else {
            file.wrong(key, "{{ is never closed; write {{ node }}");
            return;
        };
        let name = rest[start + 2..start + end].trim();
        if !known.contains(&name) {
            let hint = meant(name, known.iter().copied()).unwrap_or("node");
            let text = format!(
                "{{{{ {name} }}}} is not known; write {{{{ {hint} }}}} ({} are filled in)",
                list(known)
            );
            file.wrong(key, text);
        } else if rest[start..start + end + 2] != format!("{{{{ {name} }}}}") {
            file.wrong(key, format!("write {{{{ {name} }}}} with one space on each side of the name"));
        }
        rest = &rest[start + end + 2..];
    }
}
