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
    fn a_target_is_its_host_without_the_port() {
        for (target, expected) in [("pve1:9100", "pve1"), ("pve1", "pve1"), ("[::1]:9100", "::1"), ("::1", "::1")] {
            assert_eq!(host_without_port(target), expected);
        }
    }
}
