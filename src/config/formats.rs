//! What a text in a file may look like, beyond being text: the schema names a format, this says whether it holds.

use std::net::{IpAddr, SocketAddr};

use pitlane_model::calendar::{ClockTime, Date, Zone};
use pitlane_model::matcher::Matcher;
use pitlane_model::text_format;
use pitlane_model::time::Period;
use serde_json::Value;

use super::mistakes::meant;
use super::wall::Wall;

/// A value as its type has it: sizes in bytes, speeds in bytes per second, hashes as plain digits, all else as it is written.
///
/// # Errors
/// It does not hold to the format that the schema names; says what to write.
pub fn read(schema: &Value, value: Value) -> Result<Value, String> {
    let format = schema["format"].as_str().unwrap_or_default();
    if format == "mbps" {
        return Ok(Value::from(value.as_u64().unwrap_or_default() * 125_000));
    }
    let Some(text) = value.as_str() else { return Ok(value) };
    match format {
        "size" => return size(text).map(Value::from),
        "sha256" => return sha256(text).map(Value::from),
        "duration" => period(text, schema),
        "matcher" => text.parse::<Matcher>().map(drop).map_err(|why| why.to_string()),
        "https-url" if text.starts_with("http://") => {
            Err(format!("{:?} would send the token in the clear; write https://", without_user(text)))
        }
        "url" | "https-url" => url(text, schema),
        "node-name" => word(text, "a node's name", &['-']),
        "cluster-name" => cluster_name(text),
        "budget-name" => word(text, "a budget's name", &['-', '_']),
        "policy-name" => word(text, "a policy's name", &['-', '_']),
        "calendar-name" => word(text, "a calendar's name", &['-', '_']),
        "time-of-day" => text.parse::<ClockTime>().map(drop),
        "day" => text.parse::<Date>().map(drop),
        "wall-time" => text.parse::<Wall>().map(drop),
        "time-zone" => zone(text),
        "label-name" => label(text),
        "socket-address" => text
            .parse::<SocketAddr>()
            .map(drop)
            .map_err(|_| format!("{text:?} is no address with a port; write for example 127.0.0.1:9690")),
        "client-name" => rustls::pki_types::ServerName::try_from(text).map(drop).map_err(|_| {
            format!("{text:?} is no name of a machine; write one as the certificate has it, alertmanager.example.org")
        }),
        "host" if text.is_empty() || text.contains(|c: char| c.is_whitespace() || c == '/') => {
            Err("write the server's name or address alone".to_owned())
        }
        // Plain addresses only: what the server is told and what stands in the letter are then the same.
        "mail-address" if !text.is_ascii() || text.parse::<lettre::Address>().is_err() => {
            Err(format!("{text:?} is no mail address; write name@example.org"))
        }
        "json-pointer" if !text.is_empty() && !text.starts_with('/') => {
            Err(format!("{text:?} is no JSON pointer; write it with / at the beginning, as in /issues/0/key"))
        }
        _ => Ok(()),
    }
    .map(|()| value)
}

/// What is used in place of a value that can only be a slip, and what to say of it. It is no mistake: a service that holds a node
/// has to start after an upgrade, with a file that an older version took.
pub fn amended(schema: &Value, value: &Value) -> Option<(Value, String)> {
    let text = value.as_str()?;
    let (meant, why) = match schema["format"].as_str()? {
        // Proxmox's own numbers are MiB, and nobody keeps 2048 bytes.
        "size" if text.parse().is_ok_and(|count: u64| (1..1 << 20).contains(&count)) => {
            let meant = format!("{text}MiB");
            let why = format!("{text} has no unit and counts as {meant}; write that");
            (meant, why)
        }
        "duration" if schema["formatNearest"] == true => nearest(text, schema)?,
        "url" | "https-url" => address(text, schema["pages"].as_array()?)?,
        _ => return None,
    };
    Some((meant.into(), why))
}

/// The nearest span that is allowed.
fn nearest(text: &str, schema: &Value) -> Option<(String, String)> {
    let why = period(text, schema).err()?;
    let span: Period = text.parse().ok()?;
    let bounds = ["formatMinimum", "formatMaximum"].map(|key| schema[key].as_str());
    let [least, most] = bounds.map(|bound| bound.and_then(|text| text.parse::<Period>().ok()));
    let bound = if least.is_some_and(|least| span < least) { bounds[0] } else { most.and(bounds[1]) }?;
    Some((bound.to_owned(), format!("{bound} is used, because {why}")))
}

/// The address of a system, where somebody copied that of one of its pages.
fn address(text: &str, pages: &[Value]) -> Option<(String, String)> {
    let base = base(text, pages);
    let rest = text.strip_prefix(base).filter(|rest| !rest.trim_matches('/').is_empty())?;
    // Behind a proxy a system may be at a path that is called like one of its pages.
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

/// Part of an address and of a directory's name.
///
/// # Errors
/// What to write.
pub fn cluster_name(text: &str) -> Result<(), String> {
    word(text, "a cluster's name", &['-', '_'])
}

/// Would it be read on its way to another machine?
pub fn in_the_clear(url: &str) -> bool {
    let Ok(url) = url.parse::<http::Uri>() else { return false };
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    let here = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    url.scheme_str() == Some("http") && !here
}

fn period(text: &str, schema: &Value) -> Result<(), String> {
    let period: Period = text.parse().map_err(|why: pitlane_model::time::NotAPeriod| why.to_string())?;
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

fn url(text: &str, schema: &Value) -> Result<(), String> {
    // Each key's own example: Prometheus does not listen where Proxmox does.
    let example = schema["examples"][0].as_str().unwrap_or("https://192.0.2.11:8006");
    let wrong = || format!("{:?} is no URL; write for example {example}", without_user(text));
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

/// The address of a system, without one of its pages.
fn base<'a>(text: &'a str, pages: &[Value]) -> &'a str {
    let mut base = text.split(['?', '#']).next().unwrap_or(text).trim_end_matches('/');
    while let Some(cut) = pages.iter().filter_map(Value::as_str).find_map(|page| base.strip_suffix(page)) {
        base = cut.trim_end_matches('/');
    }
    base
}

/// An address as it may be shown: mistakes are told in logs and on pages, and somebody may have written a password.
fn without_user(text: &str) -> &str {
    text.rsplit_once('@').map_or(text, |(_, host)| host)
}

fn word(text: &str, what: &str, also: &[char]) -> Result<(), String> {
    let fine = |c: char| c.is_ascii_alphanumeric() || also.contains(&c);
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(());
    }
    Err(format!("{text:?} is not {what}; write letters, digits and {also:?}, at most 63 in all"))
}

fn label(text: &str) -> Result<(), String> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '_';
    if !text.is_empty() && text.chars().all(fine) && !text.starts_with(|c: char| c.is_ascii_digit()) {
        return Ok(());
    }
    Err(format!("{text:?} is no label name; write for example node or serial_number"))
}

/// What is wrong with a zone's name, and which one may be meant: a city alone, or a misspelt name.
fn zone(text: &str) -> Result<(), String> {
    let Err(why) = text.parse::<Zone>() else { return Ok(()) };
    let names = Zone::names();
    let city = |name: &&String| {
        name.rsplit('/').next().is_some_and(|city| city.eq_ignore_ascii_case(&text.replace(' ', "_")))
    };
    let near = names.iter().find(city).map(String::as_str);
    match near.or_else(|| meant(text, names.iter().map(String::as_str))) {
        Some(near) => Err(format!("{why}; did you mean {near}?")),
        None => Err(format!("{why}; write a name of the IANA database, such as Europe/Berlin or UTC")),
    }
}

/// A SHA-256 in hex, with or without colons between the bytes, in either case: 64 lower-case digits.
fn sha256(text: &str) -> Result<String, String> {
    let digits: String = text.chars().filter(|c| *c != ':').collect::<String>().to_ascii_lowercase();
    if digits.len() == 64 && digits.chars().all(|c| c.is_ascii_hexdigit()) {
        return Ok(digits);
    }
    // Not repeated: it may well be the token itself that somebody put here.
    Err("this is no SHA-256; write its 64 hexadecimal digits, with or without colons".to_owned())
}

const SIZES: [(&str, u64); 5] =
    [("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("", 1)];

/// An amount of memory, in bytes: `2GiB`, `256MiB`, `1073741824`.
fn size(text: &str) -> Result<u64, String> {
    SIZES
        .into_iter()
        .find_map(|(unit, size)| text.strip_suffix(unit).map(|count| (count.trim(), size)))
        .and_then(|(count, size)| count.parse::<u64>().ok()?.checked_mul(size))
        .ok_or_else(|| format!("{text:?} is no size; write for example 2GiB or 256MiB"))
}

/// The same as people write it.
pub fn size_text(bytes: u64) -> String {
    let (unit, size) = SIZES.into_iter().find(|(_, size)| bytes.is_multiple_of(*size)).unwrap_or(("", 1));
    format!("{}{unit}", bytes / size)
}

/// Texts that are strings to the program: what a schema says of them.
pub struct ClientName;
pub struct MailAddress;
pub struct Sha256;
pub struct AlertmanagerUrl;

text_format!(Wall, "Wall", "wall-time", "2026-03-30 07:00");
text_format!(ClientName, "ClientName", "client-name", "alertmanager.example.org");
text_format!(MailAddress, "MailAddress", "mail-address", "pitlane@example.org");
text_format!(Sha256, "Sha256", "sha256", "AB:CD:…");
text_format!(AlertmanagerUrl, "AlertmanagerUrl", "url", "http://127.0.0.1:9093", "pages": ["/api/v2", "/api/v2/alerts"]);

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_format_reads_what_is_right_and_says_what_to_write_instead_of_the_rest() {
        let (digits, colons) = ("ab".repeat(32), vec!["AB"; 32].join(":"));
        for (format, good, read_as, bad) in [
            ("size", "2GiB", json!(2_u64 << 30), "2GB"),
            ("size", "1 KiB", json!(1024), "99999999TiB"),
            ("size", "2147483648", json!(2_u64 << 30), "GiB"),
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
            ("mail-address", "a@example.org", json!("a@example.org"), "a <a@example.org>"),
        ] {
            let schema = json!({"format": format});
            assert_eq!(read(&schema, good.into()), Ok(read_as), "{format}");
            let said = read(&schema, bad.into()).expect_err(format);
            assert!(said.contains("write"), "{said}");
        }
        assert_eq!(size_text(2 << 30), "2GiB");
    }

    #[test]
    fn an_address_shows_no_password_and_has_its_keys_own_example() {
        let url = |text: &str| {
            let schema = json!({"format": "url", "examples": ["http://127.0.0.1:9090"]});
            read(&schema, text.into()).expect_err(text)
        };
        assert!(url("https://root:secret@pve1:8006").contains("no user"));
        assert!(url("prometheus:9090").contains("example http://127.0.0.1:9090"));
        assert!(in_the_clear("http://192.0.2.5:9093") && !in_the_clear("http://[::1]:9093"));
    }
}
