//! Validates and converts string values according to the `format` that the schema gives them.

use std::net::{IpAddr, SocketAddr};

use pitlane_model::alert::matcher::LabelMatcher;
use pitlane_model::calendar::{CalendarDate, ClockTime, NamedTimeZone};
use pitlane_model::certificate_pin::strip_fingerprint_label;
use pitlane_model::rules::rounds::schedule::DayRule;
use pitlane_model::text::address::ensure_unambiguous_host;
use pitlane_model::text_format;
use pitlane_model::time::Period;
use serde_json::Value;

use super::ipmi::parse_ipmi_address;
use super::mail::{parse_helo_name, parse_mail_address};
use super::mistakes::closest_match;
use super::wall_time::WallTime;

/// Converts a value to the form that its Rust type expects: sizes to bytes, speeds to bytes per second, hashes to plain
/// hex digits. Other values are unchanged.
///
/// # Errors
/// The value does not match its format; the message says what to write.
pub(crate) fn convert_value_by_schema_format(schema: &Value, value: Value) -> Result<Value, String> {
    let format = schema["format"].as_str().unwrap_or_default();
    if format == "mbps" {
        return Ok(Value::from(value.as_u64().unwrap_or_default() * 125_000));
    }
    let Some(text) = value.as_str() else { return Ok(value) };
    // A socket address without a dot may be a bare port, for which its own message is clearer.
    if matches!(format, "url" | "https-url" | "host" | "ipmi-address")
        || (format == "socket-address" && text.contains('.'))
    {
        ensure_unambiguous_host(text)?;
    }
    match format {
        "ipmi-address" => return parse_ipmi_address(text).map(Value::from),
        "size" => return parse_size(text).map(Value::from),
        "sha256" => return parse_sha256(text).map(Value::from),
        "mail-address" => return parse_mail_address(text).map(Value::from),
        "helo-name" => return parse_helo_name(text).map(Value::from),
        "duration" => validate_duration(text, schema),
        "matcher" => text.parse::<LabelMatcher>().map(drop).map_err(|why| why.to_string()),
        "https-url" if text.starts_with("http://") => {
            Err(format!("{:?} would send the token unencrypted; write https://", strip_credentials(text)))
        }
        "url" | "https-url" => validate_url(text, schema),
        "node-name" => validate_identifier(text, "a node's name", &['-']),
        "cluster-name" => validate_cluster_name(text),
        "budget-name" => validate_identifier(text, "a budget's name", &['-', '_']),
        "policy-name" => validate_identifier(text, "a policy's name", &['-', '_']),
        "calendar-name" => validate_identifier(text, "a calendar's name", &['-', '_']),
        "time-of-day" => text.parse::<ClockTime>().map(drop),
        "day" => text.parse::<CalendarDate>().map(drop),
        "day-rule" => text.parse::<DayRule>().map(drop),
        "wall-time" => text.parse::<WallTime>().map(drop),
        "time-zone" => validate_time_zone(text),
        "label-name" => validate_label_name(text),
        "socket-address" => text
            .parse::<SocketAddr>()
            .map(drop)
            .map_err(|_| format!("{text:?} is not an address with a port; write for example 127.0.0.1:9690")),
        "client-name" => rustls::pki_types::ServerName::try_from(text).map(drop).map_err(|_| {
            format!("{text:?} is not a host name; write one as the certificate has it, alertmanager.example.org")
        }),
        "host" if text.is_empty() || text.contains(|c: char| c.is_whitespace() || c == '/') => {
            Err("write the server's name or address alone".to_owned())
        }
        "certificate-name" if !is_dns_name(text) && text.parse::<std::net::IpAddr>().is_err() => {
            Err("write the node's full name alone, such as pve1.example.org, even for a wildcard certificate"
                .to_owned())
        }
        "json-pointer" if !text.is_empty() && !text.starts_with('/') => {
            Err(format!("{text:?} is not a JSON pointer; write it with / at the beginning, as in /issues/0/key"))
        }
        _ => Ok(()),
    }
    .map(|()| value)
}

/// Handles a value that is probably a slip, such as a URL that was copied from a browser. Returns the value to use and
/// a note.
pub(crate) fn correct_obvious_mistake_with_note(schema: &Value, value: &Value) -> Option<(Value, String)> {
    let text = value.as_str()?;
    let (corrected, why) = match schema["format"].as_str()? {
        "duration" => (text.to_owned(), warn_if_minutes_replace_days(text, schema)?),
        "url" | "https-url" => correct_page_url_with_note(text, schema["pages"].as_array()?)?,
        _ => return None,
    };
    Some((corrected.into(), why))
}

/// Warns of a valid duration of some minutes whose default is a day or more.
fn warn_if_minutes_replace_days(text: &str, schema: &Value) -> Option<String> {
    let default: Period = schema["default"].as_str()?.parse().ok()?;
    if default < Period::hours(24) || validate_duration(text, schema).is_err() {
        return None;
    }
    text.parse::<Period>().ok()?.warn_if_only_minutes()
}

/// Handles a URL that was copied from one of the system's web pages: returns the URL to use and a note.
fn correct_page_url_with_note(text: &str, page_paths: &[Value]) -> Option<(String, String)> {
    let base = strip_query_and_page_paths(text, page_paths);
    let rest = text.strip_prefix(base).filter(|rest| !rest.trim_matches('/').is_empty())?;
    // The path looks like one of the system's web pages, but a proxy may really serve the system there. So keep the URL
    // and only add a note.
    if !rest.contains(['?', '#']) && !rest.starts_with("/api") && !rest.starts_with("/redfish") {
        let why = format!(
            "{rest} is the address of a page, as a browser shows it, unless a proxy has it so; write only {base}"
        );
        return Some((text.to_owned(), why));
    }
    Some((
        base.to_owned(),
        format!("this is the address of a page, as a browser shows it; write only {base}, which is used"),
    ))
}

/// Validates a cluster name, which becomes part of URLs and directory names.
///
/// # Errors
/// The name is invalid; the message says what to write.
pub fn validate_cluster_name(text: &str) -> Result<(), String> {
    validate_identifier(text, "a cluster's name", &['-', '_'])
}

/// Whether `url` is plain HTTP to another machine.
pub(crate) fn is_unencrypted_remote(url: &str) -> bool {
    let Ok(url) = url.parse::<http::Uri>() else { return false };
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    let here = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    url.scheme_str() == Some("http") && !here
}

fn validate_duration(text: &str, schema: &Value) -> Result<(), String> {
    let period: Period = text.parse().map_err(|why: pitlane_model::time::ParsePeriodError| why.to_string())?;
    let bound = |key: &str| schema[key].as_str().and_then(|text| Some((text, text.parse::<Period>().ok()?)));
    let range = match (bound("formatMinimum"), bound("formatMaximum")) {
        (Some((low, least)), Some((high, most))) if !(least..=most).contains(&period) => {
            format!("{low} to {high}")
        }
        (Some((low, least)), None) if period < least => format!("{low} or more"),
        (None, Some((high, most))) if period > most => format!("{high} or less"),
        _ => return Ok(()),
    };
    let reason = schema["formatReason"].as_str().map(|why| format!(": {why}")).unwrap_or_default();
    Err(format!("{text} is out of range; write {range}{reason}"))
}

fn validate_url(text: &str, schema: &Value) -> Result<(), String> {
    // Take the example URL from this setting's schema, because each system has its own usual port.
    let example = schema["examples"][0].as_str().unwrap_or("https://192.0.2.11:8006");
    let wrong = || format!("{:?} is not a URL; write for example {example}", strip_credentials(text));
    let parsed: http::Uri = text.parse().map_err(|_| wrong())?;
    let schemed = matches!(parsed.scheme_str(), Some("http" | "https"));
    if !schemed || parsed.host().is_none_or(str::is_empty) {
        return Err(wrong());
    }
    if parsed.authority().is_some_and(|a| a.as_str().contains('@')) {
        return Err("a URL here carries no user or password; secrets belong in files".into());
    }
    Ok(())
}

/// Strips the query, the fragment and known page paths from a URL.
fn strip_query_and_page_paths<'a>(text: &'a str, page_paths: &[Value]) -> &'a str {
    let mut base = text.split(['?', '#']).next().unwrap_or(text).trim_end_matches('/');
    while let Some(cut) = page_paths.iter().filter_map(Value::as_str).find_map(|page| base.strip_suffix(page)) {
        base = cut.trim_end_matches('/');
    }
    base
}

/// Strips the user and password from a URL. Error messages quote the URL, and they appear in logs and on web pages.
fn strip_credentials(text: &str) -> &str {
    text.rsplit_once('@').map_or(text, |(_, host)| host)
}

fn validate_identifier(text: &str, description: &str, extra_chars: &[char]) -> Result<(), String> {
    let fine = |c: char| c.is_ascii_alphanumeric() || extra_chars.contains(&c);
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(());
    }
    Err(format!("{text:?} is not {description}; write letters, digits and {extra_chars:?}, at most 63 in all"))
}

fn validate_label_name(text: &str) -> Result<(), String> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '_';
    if !text.is_empty() && text.chars().all(fine) && !text.starts_with(|c: char| c.is_ascii_digit()) {
        return Ok(());
    }
    Err(format!("{text:?} is not a label name; write for example node or serial_number"))
}

/// Validates a time zone name, and suggests the right one for a bare city or a misspelling.
fn validate_time_zone(text: &str) -> Result<(), String> {
    let Err(why) = text.parse::<NamedTimeZone>() else { return Ok(()) };
    let names = NamedTimeZone::bundled_names();
    let city =
        |name: &&String| name.rsplit('/').next().is_some_and(|city| city.eq_ignore_ascii_case(&text.replace(' ', "_")));
    let near = names.iter().find(city).map(String::as_str);
    match near.or_else(|| closest_match(text, names.iter().map(String::as_str))) {
        Some(near) => Err(format!("{why}; did you mean {near}?")),
        None => Err(format!("{why}; write a name of the IANA database, such as Europe/Berlin or UTC")),
    }
}

/// Normalizes a hex SHA-256, with or without colons and in either case, to 64 lower-case digits.
fn parse_sha256(text: &str) -> Result<String, String> {
    let digits: String =
        strip_fingerprint_label(text).chars().filter(|c| *c != ':').collect::<String>().to_ascii_lowercase();
    if digits.len() == 64 && digits.chars().all(|c| c.is_ascii_hexdigit()) {
        return Ok(digits);
    }
    // Do not echo the value: somebody may have put the token itself here.
    Err("this is not a SHA-256 hash; write its 64 hexadecimal digits, with or without colons".to_owned())
}

const SIZES: [(&str, u64); 5] = [("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("", 1)];

/// Parses `2GiB`, `256MiB` or `1073741824` into bytes.
fn parse_size(text: &str) -> Result<u64, String> {
    // Proxmox counts in MiB, so whoever writes 2048 does not mean bytes.
    if text.parse().is_ok_and(|count: u64| (1..1 << 20).contains(&count)) {
        return Err(format!("{text} has no unit; write for example {text}MiB"));
    }

    SIZES
        .into_iter()
        .find_map(|(unit, size)| text.strip_suffix(unit).map(|count| (count.trim(), size)))
        .and_then(|(count, size)| count.parse::<u64>().ok()?.checked_mul(size))
        .ok_or_else(|| format!("{text:?} is not a size; write for example 2GiB or 256MiB"))
}

/// Formats bytes in the largest unit that divides them evenly, such as `2GiB`.
pub(crate) fn format_size(bytes: u64) -> String {
    let (unit, size) = SIZES.into_iter().find(|(_, size)| bytes.is_multiple_of(*size)).unwrap_or(("", 1));
    format!("{}{unit}", bytes / size)
}

/// A marker type that gives a `String` field the schema format `client-name`.
pub(crate) struct ClientName;
pub(crate) struct MailAddress;
pub(crate) struct Sha256;
pub(crate) struct AlertmanagerUrl;

text_format!(WallTime, "Wall", "wall-time", "2026-03-30 07:00");
text_format!(ClientName, "ClientName", "client-name", "alertmanager.example.org");
text_format!(MailAddress, "MailAddress", "mail-address", "pitlane@example.org");
text_format!(Sha256, "Sha256", "sha256", "AB:CD:…");
text_format!(AlertmanagerUrl, "AlertmanagerUrl", "url", "http://127.0.0.1:9093", "pages": ["/api/v2", "/api/v2/alerts"]);

/// Whether the text is a DNS name without a final dot. An address is none.
pub fn is_dns_name(text: &str) -> bool {
    let is_label = |label: &str| {
        let has_valid_characters = label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        has_valid_characters && (1..=63).contains(&label.len()) && label.trim_matches('-') == label
    };
    let ends_with_number = text.rsplit('.').next().is_some_and(|last| last.chars().all(|c| c.is_ascii_digit()));
    text.len() <= 253 && text.split('.').all(is_label) && !ends_with_number
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_format_reads_what_is_right_and_says_what_to_write_instead_of_the_rest() {
        let digits = "ab".repeat(32);
        let colons = vec!["AB"; 32].join(":");
        for (format, good, read_as, bad) in [
            ("size", "2GiB", json!(2_u64 << 30), "2GB"),
            ("size", "1 KiB", json!(1024), "99999999TiB"),
            ("size", "2147483648", json!(2_u64 << 30), "GiB"),
            ("size", "2048MiB", json!(2_u64 << 30), "2048"),
            ("size", "0", json!(0), "2 GB"),
            ("sha256", colons.as_str(), json!(digits), "ab:cd"),
            ("sha256", digits.as_str(), json!(digits), ""),
            ("duration", "1h30m", json!("1h30m"), "90"),
            ("matcher", r#"a="b""#, json!(r#"a="b""#), "a"),
            ("url", "https://pve1.example.org:8006", json!("https://pve1.example.org:8006"), "pve1:8006"),
            ("https-url", "https://pve1:8006", json!("https://pve1:8006"), "http://pve1:8006"),
            ("node-name", "pve-1", json!("pve-1"), "pve_1"),
            ("calendar-name", "staffed-hours", json!("staffed-hours"), "staffed hours"),
            ("time-of-day", "24:00", json!("24:00"), "7:00"),
            ("day", "2026-02-28", json!("2026-02-28"), "2026-02-29"),
            ("time-zone", "UTC", json!("UTC"), "Moon/Tycho"),
            ("label-name", "node", json!("node"), "9node"),
            ("socket-address", "127.0.0.1:9690", json!("127.0.0.1:9690"), "localhost"),
            ("host", "mail.example.org", json!("mail.example.org"), "smtp://mail"),
            ("helo-name", "pitlane.example.org", json!("pitlane.example.org"), "pitlane"),
            ("helo-name", "[IPv6:2001:DB8::1]", json!("2001:db8::1"), "a.example\r\nRSET"),
            ("helo-name", "192.0.2.7", json!("192.0.2.7"), "192.0.2"),
            ("mail-address", "it@Bäcker.example", json!("it@xn--bcker-gra.example"), "jörg@example.org"),
            ("mail-address", "a@example.org", json!("a@example.org"), "a <a@example.org>"),
        ] {
            let schema = json!({"format": format});
            assert_eq!(convert_value_by_schema_format(&schema, good.into()), Ok(read_as), "{format}");
            let said = convert_value_by_schema_format(&schema, bad.into()).expect_err(format);
            assert!(said.contains("write"), "{said}");
        }
        assert_eq!(format_size(2 << 30), "2GiB");
    }

    #[test]
    fn an_address_shows_no_password_and_has_its_keys_own_example() {
        let url = |text: &str| {
            let schema = json!({"format": "url", "examples": ["http://127.0.0.1:9090"]});
            convert_value_by_schema_format(&schema, text.into()).expect_err(text)
        };
        assert!(url("https://root:secret@pve1:8006").contains("no user"));
        assert!(url("prometheus:9090").contains("example http://127.0.0.1:9090"));
        assert!(is_unencrypted_remote("http://192.0.2.5:9093") && !is_unencrypted_remote("http://[::1]:9093"));
    }
}
