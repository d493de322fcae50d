//! Addresses as exporters and people write them: `10.0.0.1:9100`, `[2001:DB8::12]:9100`, `10.0.0.1/24`.

use std::borrow::Cow;
use std::net::IpAddr;

/// `10.0.0.1:9100` → `10.0.0.1`; `[::1]:9100` → `::1`; `pve1:9100` → `pve1`.
pub fn host_without_port(target: &str) -> &str {
    if let Some(rest) = target.strip_prefix('[') {
        return rest.split(']').next().unwrap_or(rest);
    }
    match target.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') && port.chars().all(|c| c.is_ascii_digit()) => host,
        _ => target,
    }
}

/// Extracts the IP address from a text, ignoring brackets, port and prefix length. Returns `None` for a host name.
pub fn parse_ip(text: &str) -> Option<IpAddr> {
    let host = host_without_port(text.trim());
    let address = match host.split_once('/') {
        Some((address, length)) if length.parse::<u8>().is_ok() => address,
        _ => host,
    };
    address.parse().ok().map(|address: IpAddr| address.to_canonical())
}

/// Returns the canonical spelling of an IP address. A host name is returned unchanged.
pub fn canonical_address(text: &str) -> Cow<'_, str> {
    parse_ip(text).map_or(Cow::Borrowed(text), |address| Cow::Owned(address.to_string()))
}

/// Checks the host of a URL or of `HOST:PORT`. Resolvers and URL parsers read `010` as octal and `10.1.2` as
/// `10.1.0.2`, so they would contact another host than the one that was meant.
///
/// # Errors
/// The host consists of numbers, but is not a plain IPv4 address. The message has no other part of the URL, which may be
/// a secret.
pub fn ensure_unambiguous_host(target: &str) -> Result<(), String> {
    let host = host_of_target(target);
    let numbers: Option<Vec<u64>> = host.split('.').map(|part| part.parse().ok()).collect();
    let Some(numbers) = numbers else { return Ok(()) };
    let unpadded = numbers.iter().map(u64::to_string).collect::<Vec<_>>().join(".");
    if unpadded.parse::<IpAddr>().is_err() {
        return Err(format!("{host} is not an IPv4 address; write four numbers from 0 to 255, without leading zeros"));
    }
    if unpadded != host {
        return Err(format!("{host} has leading zeros, which would be read as octal; write {unpadded}"));
    }
    Ok(())
}

fn host_of_target(target: &str) -> &str {
    let without_scheme = target.split_once("://").map_or(target, |(_, rest)| rest);
    let authority = without_scheme.split(['/', '?', '#']).next().unwrap_or_default();
    let without_user = authority.rsplit('@').next().unwrap_or_default();
    host_without_port(without_user.trim()).trim_end_matches('.')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_the_same_however_it_is_written() {
        for text in
            ["2001:db8::12", "[2001:DB8::12]:9100", "2001:db8:0:0:0:0:0:12", "[2001:db8::12]", "2001:db8::12/64"]
        {
            assert_eq!(canonical_address(text), "2001:db8::12", "{text}");
        }
        for text in ["10.0.0.1", "10.0.0.1:9100", " 10.0.0.1 ", "10.0.0.1/24", "::ffff:10.0.0.1"] {
            assert_eq!(canonical_address(text), "10.0.0.1", "{text}");
        }
        for text in ["pve1", "S-77", "1/2", "CZ1234/9", "10.0.0", ""] {
            assert_eq!(canonical_address(text), text);
        }
    }

    #[test]
    fn an_address_that_would_reach_another_host_is_refused() {
        for target in ["192.000.002.010", "192.0.2.010:623", "https://me@192.0.2.010.:8006/a?b", "ipmi://192.0.2.010"] {
            let why = ensure_unambiguous_host(target).expect_err(target);
            assert!(why.ends_with("write 192.0.2.10"), "{why}");
        }
        assert!(ensure_unambiguous_host("https://192.0.2").is_err());
        for target in ["0.0.0.0:80", "01.example.org", "[2001:0db8::01]:443", "https://pve01/1.02.3.4", "/run/a", ""] {
            assert_eq!(ensure_unambiguous_host(target), Ok(()), "{target}");
        }
    }

    #[test]
    fn a_target_is_its_host_without_the_port() {
        for (target, expected) in [("pve1:9100", "pve1"), ("pve1", "pve1"), ("[::1]:9100", "::1"), ("::1", "::1")] {
            assert_eq!(host_without_port(target), expected);
        }
    }
}
