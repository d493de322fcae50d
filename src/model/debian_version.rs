//! Orders the versions of Debian packages as dpkg does (Debian Policy, section 5.6.12).

use std::cmp::Ordering;

/// Compares two versions of the form `[epoch:]upstream[-revision]`. Kernel releases such as `6.14.8-2-pve` are ordered
/// in the same way. A text that dpkg would refuse still gets a place in the order.
pub fn compare_debian_versions(left: &str, right: &str) -> Ordering {
    // The library panics on characters outside ASCII, and the versions come from the nodes.
    deb_version::compare_versions(&left.escape_default().to_string(), &right.escape_default().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_malformed_version_has_a_place_in_the_order() {
        for malformed in ["", "é1", "1.é-ü2", ":", "-", "a b"] {
            assert!(compare_debian_versions(malformed, malformed).is_eq(), "{malformed}");
            assert!(compare_debian_versions(malformed, "1:1").is_lt(), "{malformed}");
            assert_eq!(compare_debian_versions(malformed, "1.1"), compare_debian_versions("1.1", malformed).reverse());
        }
    }
}
