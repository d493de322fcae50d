//! Parses YAML into a tree that records the position of every node.
//!
//! The tree is built from parser events instead of with serde, which stops at the first mistake and loses positions.
//! Scalars stay text until the schema gives their type, so that `no` can be a name and `1.10` a version. Anchors,
//! aliases, tags and further documents are rejected: these files do not need them, and they obscure what a file says.

use granit_parser::{Event, Parser, ScalarStyle, ScanError};

use super::mistakes::{Mistakes, SourcePosition};
use super::yaml_pitfalls;

/// The limit on nesting depth. No real configuration is nested more deeply.
const DEPTH_MAX: usize = 24;

/// A YAML value with its position in the file.
#[derive(Clone, Debug, PartialEq)]
pub struct YamlNode {
    pub place: SourcePosition,
    pub kind: YamlValue,
    /// Whether the node is an unquoted scalar that is followed by a comment such as `#3`. The author may have meant the
    /// comment as part of the value.
    pub cut_by_comment: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub enum YamlValue {
    /// The text without its quotes. `plain` means that it was unquoted, so it may be a number, a boolean or null.
    Scalar {
        text: String,
        plain: bool,
    },
    List(Vec<YamlNode>),
    /// The entries in file order, including duplicate keys.
    Map(Vec<YamlEntry>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct YamlEntry {
    pub key: String,
    pub key_place: SourcePosition,
    pub value: YamlNode,
}

impl YamlNode {
    /// Whether the value is missing (`key:`), `~` or `null`.
    pub fn is_null(&self) -> bool {
        matches!(&self.kind, YamlValue::Scalar { text, plain: true } if matches!(text.as_str(), "" | "~" | "null"))
    }

    /// The node at a dotted path such as `prove.soak` or `hand.members.0.port`, if it exists.
    pub(crate) fn find_path(&self, path: &str) -> Option<&YamlNode> {
        path_segments(path).try_fold(self, Self::find_child)
    }

    /// The node at a dotted path, or the nearest existing node on the way to it.
    pub(crate) fn nearest_node(&self, path: &str) -> &YamlNode {
        path_segments(path).fold(self, |node, step| node.find_child(step).unwrap_or(node))
    }

    fn find_child(&self, segment: &str) -> Option<&YamlNode> {
        match &self.kind {
            YamlValue::Map(entries) => entries.iter().find(|entry| entry.key == segment).map(|entry| &entry.value),
            YamlValue::List(items) => items.get(segment.parse::<usize>().ok()?),
            YamlValue::Scalar { .. } => None,
        }
    }

    /// Names the kind of value, for error messages.
    pub(crate) fn describe_kind(&self) -> &'static str {
        match self.kind {
            YamlValue::Scalar { .. } if self.is_null() => "nothing",
            YamlValue::Scalar { .. } => "a single value",
            YamlValue::List(_) => "a list",
            YamlValue::Map(_) => "a group of keys",
        }
    }
}

/// Splits a dotted path. The empty path has no segments and means the root.
pub(crate) fn path_segments(path: &str) -> impl Iterator<Item = &str> {
    path.split('.').filter(|step| !step.is_empty())
}

/// Parses one document. Returns `None` after reporting invalid or unsupported YAML. An empty file yields an empty map.
pub(crate) fn parse_yaml(text: &str, mistakes: &mut Mistakes) -> Option<YamlNode> {
    let mut builder = TreeBuilder {
        parser: Parser::new_from_str(text),
        text,
        mistakes: Vec::new(),
        notes: Vec::new(),
        refused: false,
        end: 0,
    };
    let read = builder.build_document();
    let TreeBuilder { mistakes: mut wrong, notes, refused, .. } = builder;
    if let Err(stop) = &read {
        // If the root cause is known, report only that; the other errors follow from it.
        match yaml_pitfalls::parse_error_position_and_message(text, stop.place) {
            Some(cause) => wrong = vec![cause],
            None => wrong.push((stop.place, stop.text.clone())),
        }
    }
    wrong.into_iter().for_each(|(place, text)| mistakes.add_mistake(place, text));
    notes.into_iter().for_each(|(place, text)| mistakes.add_note(place, text));
    read.ok().filter(|_| !refused)
}

struct TreeBuilder<'a, I: granit_parser::BorrowedInput<'a>> {
    parser: Parser<'a, I>,
    text: &'a str,
    mistakes: Vec<(SourcePosition, String)>,
    /// Notes about scalars that were corrected while reading.
    notes: Vec<(SourcePosition, String)>,
    /// Set after a mistake that changes the meaning of the rest; the tree is then discarded.
    refused: bool,
    /// The byte offset at which the last event ended.
    end: usize,
}

struct FatalYamlError {
    place: SourcePosition,
    text: String,
}

impl FatalYamlError {
    fn for_early_end(place: SourcePosition) -> Self {
        Self { place, text: "the file ends too early".into() }
    }
}

impl From<ScanError> for FatalYamlError {
    fn from(error: ScanError) -> Self {
        let mark = error.marker();
        let text = error.to_string();
        // Strip the position from the parser's message; the mistake carries its own.
        let text =
            [" at byte ", " at char "].iter().fold(text.as_str(), |text, at| text.split(at).next().unwrap_or(text));
        Self {
            place: SourcePosition::from_parser_position(mark.line(), mark.col()),
            text: format!("this is not valid YAML: {text}"),
        }
    }
}

impl<'a, I: granit_parser::BorrowedInput<'a>> TreeBuilder<'a, I> {
    fn build_document(&mut self) -> Result<YamlNode, FatalYamlError> {
        let mut root = None;
        loop {
            let (event, place) = self.next_event()?;
            match event {
                Event::StreamEnd { .. } => break,
                Event::DocumentStart { .. } if root.is_some() => {
                    return Err(FatalYamlError {
                        place,
                        text: "a second document begins here; write one document per file".into(),
                    });
                }
                Event::StreamStart { .. } | Event::DocumentStart { .. } | Event::DocumentEnd { .. } => {}
                event => root = Some(self.build_node(event, place, 0)?),
            }
        }
        let nothing = YamlNode {
            place: SourcePosition::from_parser_position(1, 0),
            kind: YamlValue::Map(Vec::new()),
            cut_by_comment: false,
        };
        Ok(root.filter(|node| !node.is_null()).unwrap_or(nothing))
    }

    /// Returns the next event, skipping comments and anchors.
    fn next_event(&mut self) -> Result<(Event<'a>, SourcePosition), FatalYamlError> {
        loop {
            let Some(next) = self.parser.next_event() else {
                return Err(FatalYamlError::for_early_end(SourcePosition::START));
            };
            let (event, span) = next?;
            if !matches!(event, Event::Comment { .. } | Event::Anchor { .. }) {
                self.end = span.end.byte_offset().unwrap_or(self.text.len());
                return Ok((event, SourcePosition::from_parser_position(span.start.line(), span.start.col())));
            }
        }
    }

    /// Whether the scalar just read is followed by a comment with a letter or digit directly after its `#`. `#3` may be
    /// meant as a number, while `# 3` is clearly a comment.
    fn is_scalar_cut_by_comment(&self) -> bool {
        let rest = self.text.get(self.end..).unwrap_or_default().trim_start_matches(' ');
        rest.strip_prefix('#').is_some_and(|comment| comment.starts_with(char::is_alphanumeric))
    }

    fn reject_file(&mut self, place: SourcePosition, message: &str) {
        self.refused = true;
        self.mistakes.push((place, message.to_owned()));
    }

    /// Removes invisible characters and curly quotes from a scalar, and notes any change.
    fn clean_scalar(&mut self, text: String, plain: bool, place: SourcePosition) -> String {
        let Some((what, meant)) = yaml_pitfalls::message_and_corrected_scalar(&text, plain) else { return text };
        self.notes.push((place, what));
        meant
    }

    fn build_node(
        &mut self,
        event: Event<'a>,
        place: SourcePosition,
        depth: usize,
    ) -> Result<YamlNode, FatalYamlError> {
        if depth > DEPTH_MAX {
            return Err(FatalYamlError { place, text: format!("nested more than {DEPTH_MAX} deep") });
        }
        let mut cut_by_comment = false;
        let kind = match event {
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                self.reject_anchor_or_tag(place, anchor_id, tag.is_some());
                let plain = matches!(style, ScalarStyle::Plain { .. });
                cut_by_comment = plain && self.is_scalar_cut_by_comment();
                YamlValue::Scalar { text: self.clean_scalar(value.into_owned(), plain, place), plain }
            }
            Event::SequenceStart { anchor_id, tag, .. } => {
                self.reject_anchor_or_tag(place, anchor_id, tag.is_some());
                let mut items = Vec::new();
                loop {
                    match self.next_event()? {
                        (Event::SequenceEnd { .. }, _) => break,
                        (event, place) => items.push(self.build_node(event, place, depth + 1)?),
                    }
                }
                YamlValue::List(items)
            }
            Event::MappingStart { anchor_id, tag, .. } => {
                self.reject_anchor_or_tag(place, anchor_id, tag.is_some());
                YamlValue::Map(self.build_map_entries(depth)?)
            }
            Event::Alias { .. } => {
                self.reject_file(place, "aliases are not used here; write the value out");
                YamlValue::Scalar { text: String::new(), plain: true }
            }
            _ => return Err(FatalYamlError::for_early_end(place)),
        };
        Ok(YamlNode { place, kind, cut_by_comment })
    }

    fn build_map_entries(&mut self, depth: usize) -> Result<Vec<YamlEntry>, FatalYamlError> {
        let mut entries = Vec::new();
        loop {
            let (event, key_place) = self.next_event()?;
            if matches!(event, Event::MappingEnd { .. }) {
                return Ok(entries);
            }
            let key = self.build_node(event, key_place, depth + 1)?;
            let (event, place) = self.next_event()?;
            let value = self.build_node(event, place, depth + 1)?;
            match key.kind {
                YamlValue::Scalar { text, plain } => {
                    if let Some((place, what)) =
                        yaml_pitfalls::key_mistake_position_and_message(&text, key_place).filter(|_| plain)
                    {
                        self.reject_file(place, &what);
                    }
                    entries.push(YamlEntry { key: text, key_place, value });
                }
                _ => self.reject_file(key_place, "a key must be a single word; if this is a text, put it in quotes"),
            }
        }
    }

    fn reject_anchor_or_tag(&mut self, place: SourcePosition, anchor_id: usize, has_tag: bool) {
        if anchor_id != 0 {
            self.reject_file(place, "anchors are not used here; write the value out where it is needed");
        }
        if has_tag {
            self.reject_file(place, "tags such as !!str are not used here; put text in quotes instead");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_yaml_or_format_mistakes(text: &str) -> Result<YamlNode, String> {
        let mut mistakes = Mistakes::for_file("x.yaml");
        parse_yaml(text, &mut mistakes).ok_or_else(|| mistakes.to_string())
    }

    #[test]
    fn each_node_has_its_position() {
        let root = parse_yaml_or_format_mistakes("a: 1\nb:\n  - x\n  - {c: \"2\"}\n").expect("valid");
        assert_eq!(root.nearest_node("a").place, SourcePosition { line: 1, column: 4 });
        assert_eq!(root.nearest_node("b.1.c").place, SourcePosition { line: 4, column: 9 });
        assert_eq!(root.nearest_node("b.1.c").kind, YamlValue::Scalar { text: "2".into(), plain: false });
        assert_eq!(root.nearest_node("b.7"), root.nearest_node("b"), "the nearest part that exists");
    }

    #[test]
    fn invalid_and_unsupported_yaml_is_refused() {
        for (text, expected) in [
            ("a: [1\n", "x.yaml:"),
            ("a: &x 1\nb: *x\n", "x.yaml:1:7: anchors are not used"),
            ("a: !!str 1\n", "tags such as"),
            ("a: 1\n---\nb: 2\n", "x.yaml:2:1: a second document"),
            ("[a]: 1\n", "x.yaml:1:1: a key must be a single word"),
        ] {
            let said = parse_yaml_or_format_mistakes(text).expect_err(text);
            assert!(said.contains(expected), "{text:?} said {said:?}");
        }
    }

    #[test]
    fn an_empty_file_is_an_empty_group() {
        for text in ["", "# nothing\n", "---\n"] {
            assert_eq!(parse_yaml_or_format_mistakes(text).expect(text).kind, YamlValue::Map(Vec::new()));
        }
    }
}
