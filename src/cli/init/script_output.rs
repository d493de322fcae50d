//! Parses the setup script's output: sections that each begin with `--- NAME`, followed by `--- end`.

use std::collections::BTreeMap;

/// Returns the sections by name, or `None` if the output has no sections or is truncated.
pub(crate) fn parse_script_output_sections(text: &str) -> Option<BTreeMap<String, String>> {
    let mut parts = BTreeMap::new();
    let mut name = None::<String>;
    for line in text.lines().map(str::trim_end) {
        match (line.strip_prefix("--- "), &name) {
            (Some("end"), Some(_)) => return Some(parts),
            (Some(next), _) => {
                parts.insert(next.to_owned(), String::new());
                name = Some(next.to_owned());
            }
            (None, Some(name)) => {
                let part: &mut String = parts.entry(name.clone()).or_default();
                part.push_str(line);
                part.push('\n');
            }
            // Skip text before the first section, such as the login shell's greeting.
            (None, None) => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_output_is_split_into_sections_and_needs_its_end_marker() {
        let text = "Welcome to pve1\r\n--- proxmox\r\nx!y=z\r\n--- ca\r\n-----BEGIN\r\n-----END\r\n--- none\r\n--- end\r\nbye\r\n";
        let parts = parse_script_output_sections(text).expect("it is whole");
        let found: Vec<(&str, &str)> = parts.iter().map(|(name, text)| (&**name, &**text)).collect();
        assert_eq!(found, [("ca", "-----BEGIN\n-----END\n"), ("none", ""), ("proxmox", "x!y=z\n")]);
        assert_eq!(super::parse_script_output_sections("--- proxmox\nx!y=z\n"), None, "it was cut off");
        assert_eq!(super::parse_script_output_sections("--- end"), None);
    }
}
