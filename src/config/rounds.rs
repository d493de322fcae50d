//! Parses the file that describes a round.

use pitlane_model::rules::rounds::RoundFile;

use super::mistakes::Mistakes;
use super::reader::parse_document;
use super::section::SectionChecker;

/// Parses the YAML text that describes a round.
///
/// # Errors
/// Every mistake, with its position in the file `file_name`.
pub fn parse_round_file(file_name: &str, text: &str) -> Result<RoundFile, Mistakes> {
    let mut mistakes = Mistakes::for_file(file_name);
    let file = parse_document::<RoundFile>(text, &mut mistakes).and_then(|document| {
        // Check the valid keys even if others are invalid, so that all mistakes are reported at once.
        let right: Option<RoundFile> = serde_json::from_value(document.json.clone()).ok();
        for (key, text) in right.iter().flat_map(RoundFile::invalid_keys_with_remedies) {
            SectionChecker::for_document(&document, &mut mistakes).report_mistake(key, text);
        }
        document.deserialize_if_valid(&mut mistakes)
    });
    mistakes.into_result(file)
}

/// Gives a mistake that only the service can find the position of its key in the file.
pub fn place_mistake_at_key(file_name: &str, text: &str, key: &str, mistake: &str) -> Mistakes {
    let mut mistakes = Mistakes::for_file(file_name);
    if let Some(root) = super::yaml_tree::parse_yaml(text, &mut mistakes) {
        mistakes.add_mistake(root.nearest_node(key).place, format!("{key}: {mistake}"));
    }
    mistakes
}

#[cfg(test)]
mod tests {
    use pitlane_model::rules::rounds::RoundWork;

    use super::*;

    #[test]
    fn the_example_shows_the_defaults() {
        let example = parse_round_file("example", include_str!("../assets/round.example.yaml")).expect("it is right");
        assert_eq!(example, RoundFile::new("monthly", RoundWork::Upgrade));
    }

    #[test]
    fn a_wait_for_another_cluster_is_about_packages_and_ends_within_months() {
        let parse =
            |after: &str| parse_round_file("r.yaml", &format!("round: may\nwork: upgrade\nafter: {{{after}}}\n"));
        assert!(parse("cluster: staging, for: 7d, changes: [kernel, ceph]").is_ok());
        for wrong in ["cluster: a, for: 91d", "cluster: a, for: 7d, changes: [script]", "cluster: a/b, for: 7d"] {
            assert!(parse(wrong).expect_err(wrong).to_string().starts_with("r.yaml:3:"), "{wrong}");
        }
    }

    #[test]
    fn all_mistakes_are_reported_with_their_lines() {
        let text =
            "round: in december\nwork: script\nnodes: [pve1]\norder: [pve2]\nsoke: 5m\nreboot: yes\nat_once: 2\n";
        let mistakes = parse_round_file("r.yaml", text).expect_err("it is wrong");
        let lines: Vec<usize> = mistakes.as_slice().iter().map(|mistake| mistake.place.line).collect();
        assert_eq!(lines, [1, 2, 4, 5, 6, 7], "{mistakes}");
    }
}
