//! Checks the rules that span several keys of a policy file, and the placeholders in its texts and queries.

use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;

use crate::calendars::CALENDAR_SUFFIX;
use crate::mistakes::closest_match;
use crate::section::SectionChecker;
use crate::{exporters, promql_lint};

/// The names allowed inside `{{ … }}` in a query.
const QUERY_PLACEHOLDERS: [&str; 2] = ["node", "component"];
/// The names allowed inside `{{ … }}` in a work order.
const WORK_ORDER_PLACEHOLDERS: [&str; 3] = ["node", "component", "returns"];

pub(crate) fn report_policy_mistakes(file: &mut SectionChecker) {
    if file.is_key_in_file("calendar") {
        let text = format!(
            "this is a calendar, and its file's name says that it is a policy; let the name end in {CALENDAR_SUFFIX}"
        );
        file.report_mistake("", text);
    }
    report_inconsistent_durations(file);
    if file.get("respond.second_person") == Some(true) && file.get_str("respond.mode") == Some("act") {
        let text =
            "it wants two people to agree, and mode: act asks nobody; write mode: approve, or take second_person out";
        file.report_mistake("respond.second_person", text);
    }
    let needs_work = matches!(file.get_str("respond.action"), Some("drain" | "in_place"));
    for part in ["work_order", "prove"] {
        if needs_work && !file.is_key_in_file(part) {
            file.report_mistake(
                "respond.action",
                format!("it describes work on the server, and {part} is not given; add {part}:"),
            );
        }
    }
    for (i, matchers) in file.get_list("or_match").iter().enumerate() {
        if matchers.as_array().is_some_and(Vec::is_empty) {
            let text = "it is empty and would fit every alert; write matchers, or take it out";
            file.report_mistake(&format!("or_match.{i}"), text);
        }
    }
    let class = file.get_str("class").or(file.get_str("policy")).unwrap_or_default();
    let asks = file.get_list("prove.checks").iter().any(|check| check == "sensors_ok");
    if asks && !file.is_key_in_file("sensor") && exporters::default_sensor_query(class).is_none() {
        let text =
            "it asks for sensors_ok and the policy names no sensor; add sensor: {promql: …} or take sensors_ok out";
        file.report_mistake("prove.checks", text);
    }
    report_query_and_text_mistakes(file);
}

fn report_inconsistent_durations(file: &mut SectionChecker) {
    let period = |file: &SectionChecker, key: &str| file.get::<Period>(key);
    let matches_alerts = !file.get_list("match").is_empty() || !file.get_list("or_match").is_empty();
    if let Some(within) = period(file, "confirm.within") {
        if let Some(soak) = period(file, "prove.soak").filter(|soak| matches_alerts && *soak < within) {
            let text = format!(
                "it is {soak} and confirm.within {within}: a flapping part would count as repaired before it could fail again; \
                 write {within} or more"
            );
            file.report_mistake("prove.soak", text);
        }
        if period(file, "confirm.steady_for").is_some_and(|steady| steady > within) {
            file.report_mistake(
                "confirm.steady_for",
                format!("it is longer than confirm.within; write {within} or less"),
            );
        }
    }
    for (key, what) in [("respond.move_within", "every migration"), ("respond.time_box", "every case")] {
        if period(file, key).is_some_and(|period| period.0.is_zero()) {
            file.report_mistake(
                key,
                format!("with 0s {what} would be late as it begins; write for example 4h, or leave it out"),
            );
        }
    }
}

fn report_query_and_text_mistakes(file: &mut SectionChecker) {
    let numbered = |file: &SectionChecker, key: &str| -> Vec<(String, String)> {
        let texts = file.get_list(key).iter().enumerate();
        texts.filter_map(|(i, text)| Some((format!("{key}.{i}"), text.as_str()?.to_owned()))).collect()
    };
    let single = |file: &SectionChecker, key: &str| file.get_str(key).map(|text| (key.to_owned(), text.to_owned()));
    let mut queries = numbered(file, "sensor.promql");
    queries.extend(single(file, "sensor.promql"));
    for (key, query) in queries {
        report_unknown_or_unclosed_placeholders(file, &key, &query, &QUERY_PLACEHOLDERS);
        for wrong in promql_lint::find_query_mistakes(&query) {
            file.report_mistake(&key, wrong);
        }
    }
    let mut texts = numbered(file, "work_order.checklist");
    texts.extend(single(file, "work_order.title"));
    for (key, text) in texts {
        report_unknown_or_unclosed_placeholders(file, &key, &text, &WORK_ORDER_PLACEHOLDERS);
    }
}

fn report_unknown_or_unclosed_placeholders(
    file: &mut SectionChecker,
    key: &str,
    text: &str,
    known_placeholders: &[&'static str],
) {
    let mut rest = text;
    while let Some(start) = rest.find("{{") {
        let Some(end) = rest[start..].find("}}") else {
            file.report_mistake(key, "{{ is never closed; write {{ node }}");
            return;
        };
        let name = rest[start + 2..start + end].trim();
        if !known_placeholders.contains(&name) {
            let hint = closest_match(name, known_placeholders.iter().copied()).unwrap_or("node");
            let text = format!(
                "{{{{ {name} }}}} is not known; write {{{{ {hint} }}}} ({} are filled in)",
                format_list(known_placeholders)
            );
            file.report_mistake(key, text);
        } else if rest[start..start + end + 2] != format!("{{{{ {name} }}}}") {
            file.report_mistake(key, format!("write {{{{ {name} }}}} with one space on each side of the name"));
        }
        rest = &rest[start + end + 2..];
    }
}
