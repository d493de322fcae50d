//! Label matchers in Alertmanager's syntax: `class="fan"`, `severity=~"warning|critical"`, `site!="lab"`.

use std::fmt;
use std::str::FromStr;

use regex::Regex;

use crate::as_text::serialize_as_text;

pub use super::labels::Labels;

/// One condition on one label. Regular expressions match the whole value, as in Alertmanager.
#[derive(Clone, Debug)]
pub struct LabelMatcher {
    label: String,
    value: String,
    test: MatchOperator,
}

#[derive(Clone, Debug)]
enum MatchOperator {
    Is,
    IsNot,
    Matches(ValuePattern),
    MatchesNot(ValuePattern),
}

/// A regular expression that must match the whole value.
#[derive(Clone, Debug)]
enum ValuePattern {
    /// The expression is only literal words separated by `|`, so no regex is compiled.
    Words,
    Regex(Regex),
}

impl LabelMatcher {
    /// The values that the matcher spells out for one of `labels`. A pattern that is more than a list of words has none.
    pub fn literal_values_for(&self, labels: &[String]) -> Vec<&str> {
        match &self.test {
            _ if !labels.contains(&self.label) => Vec::new(),
            MatchOperator::Is | MatchOperator::IsNot => vec![self.value.as_str()],
            MatchOperator::Matches(ValuePattern::Words) | MatchOperator::MatchesNot(ValuePattern::Words) => {
                self.value.split('|').collect()
            }
            MatchOperator::Matches(_) | MatchOperator::MatchesNot(_) => Vec::new(),
        }
    }

    pub fn matches(&self, labels: &Labels) -> bool {
        let value = labels.get(&self.label).unwrap_or_default();
        match &self.test {
            MatchOperator::Is => value == self.value,
            MatchOperator::IsNot => value != self.value,
            MatchOperator::Matches(pattern) => self.matches_pattern(pattern, value),
            MatchOperator::MatchesNot(pattern) => !self.matches_pattern(pattern, value),
        }
    }

    fn matches_pattern(&self, pattern: &ValuePattern, value: &str) -> bool {
        match pattern {
            ValuePattern::Words => self.value.split('|').any(|word| word == value),
            ValuePattern::Regex(regex) => regex.is_match(value),
        }
    }

    fn operator_symbol(&self) -> &'static str {
        match self.test {
            MatchOperator::Is => "=",
            MatchOperator::IsNot => "!=",
            MatchOperator::Matches(_) => "=~",
            MatchOperator::MatchesNot(_) => "!~",
        }
    }
}

/// What is wrong with a matcher, and what to write instead.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MatcherError {
    #[error("{0:?} is not a matcher; write label=\"value\", label!=\"value\", label=~\"regex\" or label!~\"regex\"")]
    Shape(String),
    #[error("the regular expression of {label} does not compile: {why}")]
    Regex { label: String, why: String },
}

impl FromStr for LabelMatcher {
    type Err = MatcherError;

    fn from_str(text: &str) -> Result<Self, MatcherError> {
        let shape = || MatcherError::Shape(text.to_owned());
        let start = text.find(['=', '!']).ok_or_else(shape)?;
        let (label, rest) = text.split_at(start);
        let label = label.trim();
        let word = |c: char| c.is_ascii_alphanumeric() || c == '_';
        if label.is_empty() || label.starts_with(|c: char| c.is_ascii_digit()) || !label.chars().all(word) {
            return Err(shape());
        }
        let (operator, quoted) = ["=~", "!~", "!=", "="]
            .into_iter()
            .find_map(|operator| rest.strip_prefix(operator).map(|quoted| (operator, quoted.trim())))
            .ok_or_else(shape)?;
        let value: String = serde_json::from_str(quoted).map_err(|_| shape())?;
        let pattern = |value: &str| {
            if value.chars().all(|c| word(c) || matches!(c, '-' | ' ' | '|')) {
                return Ok(ValuePattern::Words);
            }
            Regex::new(&format!("^(?s:{value})$"))
                .map(ValuePattern::Regex)
                .map_err(|why| MatcherError::Regex { label: label.to_owned(), why: why.to_string() })
        };
        let test = match operator {
            "=" => MatchOperator::Is,
            "!=" => MatchOperator::IsNot,
            "=~" => MatchOperator::Matches(pattern(&value)?),
            _ => MatchOperator::MatchesNot(pattern(&value)?),
        };
        Ok(Self { label: label.to_owned(), value, test })
    }
}

impl fmt::Display for LabelMatcher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{:?}", self.label, self.operator_symbol(), self.value)
    }
}

impl PartialEq for LabelMatcher {
    fn eq(&self, other: &Self) -> bool {
        self.label == other.label && self.operator_symbol() == other.operator_symbol() && self.value == other.value
    }
}

serialize_as_text!(LabelMatcher);

#[cfg(test)]
mod tests {
    use super::*;

    fn test_labels(pairs: &[(&str, &str)]) -> Labels {
        pairs.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect()
    }

    #[test]
    fn matchers_read_as_alertmanager_reads_them() {
        let fan = test_labels(&[("alarm_class", "fan"), ("severity", "warning")]);
        for (text, expected) in [
            (r#"alarm_class="fan""#, true),
            (r#"alarm_class!="fan""#, false),
            (r#"severity=~"warning|critical""#, true),
            (r#"severity=~"warn""#, false),
            (r#"severity!~"warn""#, true),
            (r#"site="""#, true),
        ] {
            assert_eq!(text.parse::<LabelMatcher>().expect(text).matches(&fan), expected, "{text}");
        }
    }

    #[test]
    fn literal_alternatives_match_like_the_equivalent_regex() {
        for words in ["warning|critical", "node-down|node_down", "front panel", "a||b", "|", ""] {
            let by_words = format!("class=~{words:?}").parse::<LabelMatcher>().expect(words);
            let by_regex = format!("class=~{:?}", format!("(?:{words})")).parse::<LabelMatcher>().expect(words);
            assert!(matches!(by_words.test, MatchOperator::Matches(ValuePattern::Words)), "{words}");
            assert!(matches!(by_regex.test, MatchOperator::Matches(ValuePattern::Regex(_))), "{words}");
            for value in
                ["warning", "critical", "warning|critical", "node_down", "front panel", "Warning", "a", "b", ""]
            {
                let of_it = test_labels(&[("class", value)]);
                assert_eq!(by_words.matches(&of_it), by_regex.matches(&of_it), "{words}: {value:?}");
            }
        }
    }

    #[test]
    fn a_bad_matcher_is_refused_with_a_remedy() {
        for text in ["", "fan", "=\"x\"", "a=b", "9a=\"b\"", "a==\"b\"", "a=~\"(\""] {
            assert!(text.parse::<LabelMatcher>().is_err(), "{text} must be refused");
        }
    }
}
