//! Parses the fenced code blocks of a documentation page.

use std::fs;
use std::path::Path;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DocBlockKind {
    /// Labelled `sh`: commands to run.
    Commands,
    /// Labelled `text`: the expected output of the preceding commands. `…` matches any text.
    Output,
    /// Labelled `yaml`, `conf`, `csv`, `json` or `bash`. If the first line is a comment with a path, the rest is appended to that file.
    /// A `console` transcript counts as such a block, so it is neither run nor compared.
    File,
}

#[derive(Debug)]
pub struct DocBlock {
    /// The page and line, for failure messages.
    pub location: String,
    pub kind: DocBlockKind,
    pub text: String,
}

/// Reads the blocks of a page in `docs`, in order. With `PAGE#HEADING`, returns only those under that heading.
///
/// # Panics
/// If a block has an unknown label or none, or no block is under the heading, because commands would go untested.
pub fn read_doc_blocks(place: &str) -> Vec<DocBlock> {
    let (page, wanted) = place.split_once('#').map_or((place, None), |(page, heading)| (page, Some(heading)));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(page);
    let text = fs::read_to_string(&path).unwrap_or_else(|why| panic!("{page}: {why}"));
    let mut blocks: Vec<(Option<&str>, DocBlock)> = Vec::new();
    let mut open = None::<usize>;
    let mut heading = None::<&str>;
    for (number, line) in text.lines().enumerate() {
        let indent = line.len() - line.trim_start().len();
        match (line.trim_start().strip_prefix("```"), open) {
            (Some(_), Some(_)) => open = None,
            (Some(label), None) => {
                open = Some(indent);
                let location = format!("docs/{page}:{}", number + 1);
                let kind = match label {
                    "sh" => DocBlockKind::Commands,
                    "text" => DocBlockKind::Output,
                    "yaml" | "conf" | "csv" | "json" | "bash" | "console" => DocBlockKind::File,
                    _ => panic!(
                        "{location}: a block of commands begins with ```sh, of their output with ```text, of a file with ```yaml, ```conf, ```csv, ```json or ```bash"
                    ),
                };
                blocks.push((heading, DocBlock { location, kind, text: String::new() }));
            }
            (None, Some(indent)) => {
                let (_, block) = blocks.last_mut().expect("it was opened");
                block.text += line.get(indent..).unwrap_or_default();
                block.text.push('\n');
            }
            (None, None) => heading = line.strip_prefix("## ").or(heading),
        }
    }
    blocks.retain(|(under, _)| wanted.is_none() || *under == wanted);
    assert!(wanted.is_none() || !blocks.is_empty(), "docs/{place} has no code block");
    blocks.into_iter().map(|(_, block)| block).collect()
}

impl DocBlock {
    /// The path of the file that this block extends, and the text to append.
    pub fn file_addition(&self) -> Option<(&str, &str)> {
        let (first, rest) = self.text.split_once('\n')?;
        let path = first.strip_prefix("# ").filter(|path| path.starts_with('/') && !path.contains(' '))?;
        (self.kind == DocBlockKind::File).then_some((path, rest))
    }

    /// The first line of this block that `output` lacks, ignoring differences in whitespace.
    pub fn first_line_missing_in(&self, output: &str) -> Option<&str> {
        let plain = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
        let output: Vec<String> = output.lines().map(plain).collect();
        let shown = |line: &&str| {
            let parts: Vec<String> = line.split('…').map(plain).collect();
            output.iter().any(|output| matches_parts(output, &parts))
        };
        self.text.lines().filter(|line| !line.trim().is_empty()).find(|line| !shown(line))
    }
}

/// Whether the line starts with the first part, ends with the last, and contains the others in order.
fn matches_parts(line: &str, parts: &[String]) -> bool {
    let [first, middle @ .., last] = parts else { return parts.first().is_none_or(|part| part == line) };
    let Some(mut rest) = line.strip_prefix(first.as_str()) else { return false };
    for part in middle {
        let Some((_, after)) = rest.split_once(part.as_str()) else { return false };
        rest = after;
    }
    rest.ends_with(last.as_str())
}

#[test]
#[ignore = "part of the end-to-end tests: tests/run end_to_end.services"]
fn documented_output_is_compared_line_by_line() {
    let block = |text: &str| DocBlock { location: String::new(), kind: DocBlockKind::Output, text: text.to_owned() };
    let output = "pve1  YES\npve2  NO   container 302 has to restart\n";
    assert_eq!(block("pve1 YES\npve2 … restart\n…302…\n").first_line_missing_in(output), None);
    assert_eq!(block("pve1 YES\npve2 YES\n").first_line_missing_in(output), Some("pve2 YES"));
    assert_eq!(block("pve2 … moves\n").first_line_missing_in(output), Some("pve2 … moves"));
}
