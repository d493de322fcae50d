//! Checks a sensor query without running it: finds misplaced placeholders, and comparisons that drop faulty samples
//! instead of yielding 0.
//!
//! This must never grow into a PromQL parser. It knows only quotes, braces and comparison operators, and leaves the
//! rest to Prometheus.

/// The state of a character-by-character scan of a query.
struct QueryScanner<'a> {
    rest: &'a str,
    /// The nesting depth of `{…}`, inside which `=` is a label matcher.
    braces: u32,
    quote: Option<char>,
    /// Whether the current quoted text is the value of a label matcher.
    in_matcher_value: bool,
    /// The last non-whitespace character outside quotes.
    last: char,
    mistakes: Vec<String>,
    comparisons: Vec<String>,
    bool_modifiers: usize,
}

/// Returns one message for each mistake in `query`.
pub(crate) fn find_query_mistakes(query: &str) -> Vec<String> {
    let mut scan = QueryScanner {
        rest: query,
        braces: 0,
        quote: None,
        in_matcher_value: false,
        last: ' ',
        mistakes: Vec::new(),
        comparisons: Vec::new(),
        bool_modifiers: 0,
    };
    while scan.scan_next_char().is_some() {}
    if scan.quote.is_some() {
        scan.mistakes.push("a quotation mark is not closed".to_owned());
    }
    if let Some(sign) = scan.comparisons.first().filter(|_| scan.bool_modifiers == 0) {
        scan.mistakes.push(format!(
            "{sign} drops the samples for which it is false, so a bad part looks like one without data; write {sign} \
             bool"
        ));
    }
    scan.mistakes.dedup();
    scan.mistakes
}

impl QueryScanner<'_> {
    fn scan_next_char(&mut self) -> Option<()> {
        let c = self.rest.chars().next()?;
        if self.rest.starts_with("{{") {
            return self.scan_placeholder();
        }
        let mut taken = c.len_utf8();
        match self.quote {
            // An escaped character does not close the quote; backquotes have no escapes.
            Some(quote) if c == '\\' && quote != '`' => {
                taken += self.rest[1..].chars().next().map_or(0, char::len_utf8);
            }
            Some(quote) if c == quote => self.quote = None,
            Some(_) => {}
            None => taken = self.scan_unquoted_returning_bytes_consumed(c),
        }
        self.rest = &self.rest[taken..];
        Some(())
    }

    /// Handles a character outside quotes, and returns the number of bytes consumed.
    fn scan_unquoted_returning_bytes_consumed(&mut self, character: char) -> usize {
        match character {
            '#' => return self.rest.find('\n').unwrap_or(self.rest.len()),
            '{' => self.braces += 1,
            '}' => self.braces = self.braces.saturating_sub(1),
            '"' | '\'' | '`' => {
                self.quote = Some(character);
                self.in_matcher_value = self.braces > 0 && matches!(self.last, '=' | '~');
            }
            '=' | '!' | '<' | '>' if self.braces == 0 => {
                let sign = if self.rest[1..].starts_with('=') { &self.rest[..2] } else { &self.rest[..1] };
                // A single `=` or `!` is not a comparison; Prometheus reports that error itself.
                if sign.len() == 2 || matches!(character, '<' | '>') {
                    let after = self.rest[sign.len()..].trim_start();
                    let bool = after.strip_prefix("bool").is_some_and(|rest| {
                        !rest.starts_with(|character: char| character.is_ascii_alphanumeric() || character == '_')
                    });
                    self.bool_modifiers += usize::from(bool);
                    self.comparisons.push(sign.to_owned());
                }
                self.last = character;
                return sign.len();
            }
            _ => {}
        }
        if !character.is_whitespace() {
            self.last = character;
        }
        character.len_utf8()
    }

    fn scan_placeholder(&mut self) -> Option<()> {
        // An unclosed placeholder is reported by `report_unknown_or_unclosed_placeholders`.
        let end = self.rest.find("}}")?;
        if self.quote.is_none() || !self.in_matcher_value {
            let whole = &self.rest[..end + 2];
            self.mistakes.push(format!(
                "{whole} must be the quoted value of a label, such as node=\"{whole}\": it comes from alerts and must not change the question"
            ));
        }
        self.rest = &self.rest[end + 2..];
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::find_query_mistakes;

    #[test]
    fn good_queries_are_left_alone() {
        for query in [
            r#"ipmi_fan_speed_state{node="{{ node }}", name="{{ component }}"} == bool 0"#,
            r#"up{node=~"{{ node }}"}"#,
            r#"count(x{node='{{ node }}'} == 0) <= bool 1"#,
            r#"(a{n="{{ node }}"} ==bool 1) or (b{n=`{{ node }}`} != bool 0) # == 0"#,
        ] {
            assert_eq!(find_query_mistakes(query), Vec::<String>::new(), "{query}");
        }
    }

    #[test]
    fn a_comparison_without_bool_and_a_loose_placeholder_are_mistakes() {
        for (query, word) in [
            (r#"x{node="a"} == 0"#, "write == bool"),
            (r#"x > boolean"#, "write > bool"),
            (r#"x{node={{ node }}} == bool 0"#, "must be the quoted value"),
            (r#"{{ component }} == bool 0"#, "must be the quoted value"),
            (r#"label_replace(x, "a", "{{ node }}", "b", "") == bool 0"#, "must be the quoted value"),
            (r#"x{node="a} == bool 0"#, "not closed"),
        ] {
            let said = find_query_mistakes(query).join("; ");
            assert!(said.contains(word), "{query}: {said}");
        }
    }
}
