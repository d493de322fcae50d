//! The file of a round.

use pitlane_model::round::RoundFile;

use super::mistakes::Mistakes;
use super::reader::read;
use super::section::Section;

/// # Errors
/// Every mistake, with its place in the file `name`.
pub fn parse(name: &str, text: &str) -> Result<RoundFile, Mistakes> {
    let mut mistakes = Mistakes::of(name);
    let file = read::<RoundFile>(text, &mut mistakes).and_then(|document| {
        // From the keys that are right by themselves, so that all mistakes are told at once.
        let right: Option<RoundFile> = serde_json::from_value(document.json.clone()).ok();
        for (key, text) in right.iter().flat_map(RoundFile::mistakes) {
            Section::of(&document, &mut mistakes).wrong(key, text);
        }
        document.value(&mut mistakes)
    });
    mistakes.or(file)
}

#[cfg(test)]
mod tests {
    use pitlane_model::round::Work;

    use super::*;

    #[test]
    fn the_example_shows_the_defaults() {
        let example = parse("example", include_str!("../../docs/round.example.yaml")).expect("it is right");
        assert_eq!(example, RoundFile::new("monthly", Work::Upgrade));
    }

    #[test]
    fn all_mistakes_are_told_with_their_lines() {
        let text = "round: in december\nwork: script\nnodes: [pve1]\norder: [pve2]\nsoke: 5m\nreboot: yes\nat_once: 2\n";
        let mistakes = parse("r.yaml", text).expect_err("it is wrong");
        let lines: Vec<usize> = mistakes.list().iter().map(|mistake| mistake.place.line).collect();
        assert_eq!(lines, [1, 2, 4, 5, 6, 7], "{mistakes}");
    }
}
