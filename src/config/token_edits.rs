//! Adds and removes entries in the text of a tokens file, and keeps its comments, order and layout.
//!
//! Each edit is read back. If the result is not exactly the intended list of tokens, the edit is refused.

use std::ops::Range;

use pitlane_model::api::access::KnownToken;
use serde_json::json;

use super::mistakes::Mistakes;
use super::tokens::parse_tokens_file;

/// The text of a valid tokens file.
#[derive(Clone, Debug)]
pub struct TokensText {
    text: String,
    tokens: Vec<KnownToken>,
}

impl Default for TokensText {
    fn default() -> Self {
        let text = "# Who may ask what: docs/reference/permissions.md#tokens. Only the hash of a token stands here.\ntokens: []\n";
        Self { text: text.to_owned(), tokens: Vec::new() }
    }
}

impl TokensText {
    /// # Errors
    /// The mistakes in the text, located in `file_name`.
    pub fn parse(file_name: &str, text: String) -> Result<Self, Mistakes> {
        let mut mistakes = Mistakes::for_file(file_name);
        let tokens = parse_tokens_file(&text, &mut mistakes);
        mistakes.into_result(Some(Self { text, tokens }))
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub fn tokens(&self) -> &[KnownToken] {
        &self.tokens
    }

    /// Returns the text with one more token, or `None` if its layout is too unusual to be edited.
    pub fn with_token(&self, token: &KnownToken) -> Option<Self> {
        let mut text = self.text.clone();
        let mut expected = self.tokens.clone();
        let entry = format_token_entry(token);
        let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
        let indent = match block_items(&text).first() {
            Some(first) => " ".repeat(indentation(&text[first.clone()])),
            None => {
                let bracket = find_outside_comments(&text, "[")?;
                if !self.tokens.is_empty() || !text[bracket..].starts_with("[]") || text.trim_end().ends_with('}') {
                    text.insert_str(bracket + 1, &format!("{entry}{}", if expected.is_empty() { "" } else { ", " }));
                    expected.insert(0, token.clone());
                    return Self::verified(text, &expected);
                }
                let after_colon = text[..bracket].trim_end_matches(' ').len();
                text.replace_range(after_colon..bracket + 2, "");
                "  ".to_owned()
            }
        };
        if !text.ends_with('\n') {
            text.push_str(newline);
        }
        text.push_str(&format!("{indent}- {entry}{newline}"));
        expected.push(token.clone());
        Self::verified(text, &expected)
    }

    /// Returns the text without the token that has this hash, or `None` if its layout is too unusual to be edited.
    pub fn without_token(&self, sha256: &[u8; 32]) -> Option<Self> {
        let mut text = self.text.clone();
        let mut expected = self.tokens.clone();
        let index = expected.iter().position(|token| token.sha256 == *sha256)?;
        expected.remove(index);
        match block_items(&text).get(index) {
            Some(item) => {
                let comments: String = text[item.clone()].split_inclusive('\n').filter(|line| is_blank(line)).collect();
                text.replace_range(item.clone(), &comments);
                if expected.is_empty() {
                    let colon = find_outside_comments(&text, ":")?;
                    text.insert_str(colon + 1, " []");
                }
            }
            None => {
                let hash = find_outside_comments(&text.to_ascii_lowercase(), &hex::encode(sha256))?;
                let start = text[..hash].rfind('{')?;
                let end = hash + text[hash..].find('}')? + 1;
                let entry =
                    match (text[..start].trim_end().strip_suffix(','), text[end..].trim_start().strip_prefix(',')) {
                        (Some(before), _) => before.len()..end,
                        (None, Some(after)) => start..text.len() - after.trim_start_matches(' ').len(),
                        (None, None) => start..end,
                    };
                text.replace_range(entry, "");
            }
        }
        Self::verified(text, &expected)
    }

    fn verified(text: String, expected: &[KnownToken]) -> Option<Self> {
        Self::parse("", text).ok().filter(|edited| edited.tokens == expected)
    }
}

/// One entry of the list `tokens`, on one line.
pub fn format_token_entry(token: &KnownToken) -> String {
    let clusters =
        token.clusters.as_ref().map(|clusters| format!(", clusters: {}", json!(clusters))).unwrap_or_default();
    let name = json!(token.name);
    let role = token.role.name();
    let sha256 = hex::encode(token.sha256);
    format!("{{name: {name}, role: {role}, sha256: {sha256}{clusters}}}")
}

/// The lines of each item of the outermost list that is written with dashes, up to the next item.
fn block_items(text: &str) -> Vec<Range<usize>> {
    let mut dashes =
        lines_with_offsets(text).filter(|(_, line)| line.split_whitespace().next() == Some("-")).peekable();
    let outermost = dashes.peek().map(|(_, line)| indentation(line));
    let starts: Vec<usize> =
        dashes.filter(|(_, line)| Some(indentation(line)) == outermost).map(|(at, _)| at).collect();
    let ends = starts.iter().copied().skip(1).chain([text.len()]);
    starts.iter().zip(ends).map(|(start, end)| *start..end).collect()
}

fn find_outside_comments(text: &str, wanted: &str) -> Option<usize> {
    let mut lines = lines_with_offsets(text).filter(|(_, line)| !is_blank(line));
    lines.find_map(|(at, line)| Some(at + line.find(wanted)?))
}

fn lines_with_offsets(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.split_inclusive('\n').scan(0, |next: &mut usize, line| {
        *next += line.len();
        Some((*next - line.len(), line))
    })
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// Whether the line is empty or only a comment.
fn is_blank(line: &str) -> bool {
    let line = line.trim_start();
    line.is_empty() || line.starts_with('#')
}

#[cfg(test)]
mod tests {
    use pitlane_model::roles::Role;

    use super::*;

    /// In `text`, `AAA` and `BBB` stand for two hashes.
    fn tokens_text(text: &str) -> TokensText {
        let text = text.replace("AAA", &"aa".repeat(32)).replace("BBB", &"bb".repeat(32));
        TokensText::parse("tokens.yaml", text).expect("a valid file")
    }

    fn new_token() -> KnownToken {
        let clusters = Some(["paris".into()].into());
        KnownToken { name: "O'Neil: \"ops\" #2".to_owned(), role: Role::Approve, sha256: [1; 32], clusters }
    }

    #[test]
    fn adding_and_removing_a_token_restores_every_layout_byte_for_byte() {
        for layout in [
            "# who [is] here: all\ntokens: [] # nobody yet\n",
            "tokens:\n  - {name: a, role: read, sha256: AAA} # laptop\n\n# the end\n",
            "tokens:\r\n- name: a\r\n  role: read\r\n  sha256: AAA\r\n  clusters:\r\n    - berlin\r\n",
            "# dashes on lines of their own\ntokens:\n    -\n      name: a\n      role: read\n      sha256: AAA\n",
            "tokens: [{name: a, role: read, sha256: AAA}]\n",
            "{\"tokens\": [\n  {\"name\": \"a\", \"role\": \"read\", \"sha256\": \"AAA\"}\n]}\n",
            "{\"tokens\": []}",
        ] {
            let before = tokens_text(layout);
            let added = before.with_token(&new_token()).expect(layout);
            assert!(added.tokens().contains(&new_token()), "{layout}");
            assert_eq!(added.without_token(&[1; 32]).expect(layout).as_str(), before.as_str());
        }
    }

    #[test]
    fn removing_an_entry_of_several_lines_keeps_comments_and_neighbours() {
        let rest = "  # the night shift\n  - {name: b, role: read, sha256: BBB}";
        let before = tokens_text(&format!("tokens:\n  - name: a\n    role: read\n    sha256: AAA\n{rest}"));
        let after = before.without_token(&[0xaa; 32]).expect("editable");
        assert_eq!(after.as_str(), tokens_text(&format!("tokens:\n{rest}")).as_str());
        assert_eq!(after.with_token(&new_token()).expect("editable without a last line break").tokens().len(), 2);
        let flow = tokens_text("tokens: [{name: a, role: read, sha256: AAA}, {name: b, role: read, sha256: BBB}]\n");
        assert_eq!(flow.without_token(&[0xbb; 32]).expect("editable").tokens(), &flow.tokens()[..1]);
    }

    #[test]
    fn an_edit_that_would_change_something_else_is_refused() {
        let ended = tokens_text("tokens:\n  - {name: a, role: read, sha256: AAA}\n...\n");
        assert!(ended.with_token(&new_token()).is_none());
        let with_brace = tokens_text("tokens: [{name: 'a{', role: read, sha256: AAA}]\n");
        assert!(with_brace.without_token(&[0xaa; 32]).is_none());
    }
}
