//! Fills in `{{ node }}` and `{{ component }}` in a PromQL expression. Both values come from alerts and are therefore
//! untrusted: they must never change the structure of the query.
//!
//! A placeholder is allowed only inside the quoted value of a label matcher, where every character can be escaped.
//! Backslashes and quotes are escaped, and after `=~` and `!~` so are regular expression metacharacters.

use pitlane_model::fault::FaultKey;

/// What is wrong with a query, and what to write instead.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryTemplateError {
    #[error("{{{{ {0} }}}} is not known; write {{{{ node }}}} or {{{{ component }}}}")]
    UnknownPlaceholder(String),
    #[error("{{{{ {0} }}}} must be a label's quoted value, such as node=\"{{{{ {0} }}}}\"")]
    OutsideMatcher(&'static str),
    #[error("a quotation mark or a placeholder is not closed")]
    Unclosed,
    #[error("the alert names no part, and the query asks for {{{{ component }}}}")]
    NoComponent,
    #[error("a part with a backquote in its name cannot be asked for in backquotes; use double quotes")]
    Backquote,
}

/// The kind of PromQL syntax that the scanner is currently inside.
#[derive(Clone, Copy, PartialEq)]
enum ScanState {
    Code,
    Comment,
    Text { quote: char, what: StringRole },
}

/// The purpose of a quoted string, determined by the operator before it.
#[derive(Clone, Copy, PartialEq)]
enum StringRole {
    Equal,
    Regex,
    /// Not the value of a label matcher; for example a function argument.
    Other,
}

/// Replaces the placeholders with the fault's escaped node and component.
///
/// # Errors
/// The template is invalid, or cannot be filled in safely for this fault.
pub(super) fn fill_placeholders(template: &str, fault: &FaultKey) -> Result<String, QueryTemplateError> {
    let mut query = String::with_capacity(template.len() + 64);
    let mut state = ScanState::Code;
    // The nesting depth of `{…}`. `=` is a label matcher only inside braces.
    let mut braces = 0_u32;
    let mut rest = template;
    while let Some(c) = rest.chars().next() {
        if rest.starts_with("{{") {
            let end = rest.find("}}").ok_or(QueryTemplateError::Unclosed)?;
            let (name, value) = placeholder_name_and_value(rest[2..end].trim(), fault)?;
            let ScanState::Text { quote, what: role @ (StringRole::Equal | StringRole::Regex) } = state else {
                return Err(QueryTemplateError::OutsideMatcher(name));
            };
            query.push_str(&escape_promql_string(value, quote, role)?);
            rest = &rest[end + 2..];
            continue;
        }
        let mut taken = c.len_utf8();
        match state {
            ScanState::Comment if c == '\n' => state = ScanState::Code,
            ScanState::Comment => {}
            // An escaped character never closes the string. Backquoted strings have no escapes.
            ScanState::Text { quote, .. } if c == '\\' && quote != '`' => {
                taken += rest[1..].chars().next().ok_or(QueryTemplateError::Unclosed)?.len_utf8();
            }
            ScanState::Text { quote, .. } if c == quote => state = ScanState::Code,
            ScanState::Text { .. } => {}
            ScanState::Code => match c {
                '#' => state = ScanState::Comment,
                '{' => braces += 1,
                '}' => braces = braces.saturating_sub(1),
                '"' | '\'' | '`' => {
                    state = ScanState::Text { quote: c, what: classify_promql_string_literal(&query, braces) }
                }
                _ => {}
            },
        }
        query.push_str(&rest[..taken]);
        rest = &rest[taken..];
    }
    if matches!(state, ScanState::Text { .. }) { Err(QueryTemplateError::Unclosed) } else { Ok(query) }
}

/// Whether the template contains `{{ component }}`, and so selects exactly the part that an alert names.
pub(crate) fn has_component_placeholder(template: &str) -> bool {
    let inside = |rest: &str| rest.split("}}").next().is_some_and(|name| name.trim() == "component");
    template.split("{{").skip(1).any(inside)
}

/// Rewrites the template to match every component instead of the one that an alert names.
pub(crate) fn query_for_all_parts(template: &str) -> String {
    let any = template.replace(r#"="{{ component }}""#, r#"=~".+""#).replace("='{{ component }}'", "=~'.+'");
    any.replace("{{ component }}", ".*")
}

fn placeholder_name_and_value<'a>(
    name: &str,
    fault: &'a FaultKey,
) -> Result<(&'static str, &'a str), QueryTemplateError> {
    match name {
        "node" => Ok(("node", fault.node.as_str())),
        // Refuse an empty component. In PromQL an empty value also matches series that lack the label, so the query
        // would return other parts.
        "component" if fault.component.is_empty() => Err(QueryTemplateError::NoComponent),
        "component" => Ok(("component", &fault.component)),
        other => Err(QueryTemplateError::UnknownPlaceholder(other.chars().take(40).collect())),
    }
}

fn classify_promql_string_literal(preceding_text: &str, brace_depth: u32) -> StringRole {
    let preceding_text = preceding_text.trim_end();
    if brace_depth == 0 {
        StringRole::Other
    } else if preceding_text.ends_with("=~") || preceding_text.ends_with("!~") {
        StringRole::Regex
    } else if preceding_text.ends_with('=') {
        StringRole::Equal
    } else {
        StringRole::Other
    }
}

/// Escapes `value` so that it is matched literally inside a string delimited by `quote`.
fn escape_promql_string(value: &str, quote: char, role: StringRole) -> Result<String, QueryTemplateError> {
    let value = if role == StringRole::Regex { regex::escape(value) } else { value.to_owned() };
    if quote == '`' {
        return if value.contains('`') { Err(QueryTemplateError::Backquote) } else { Ok(value) };
    }
    let mut text = String::with_capacity(value.len());
    for c in value.chars() {
        match c {
            '\\' | '"' | '\'' if c == '\\' || c == quote => text.extend(['\\', c]),
            c if c.is_control() => text.push_str(&format!("\\u{:04x}", u32::from(c))),
            c => text.push(c),
        }
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fan_fault(component: &str) -> FaultKey {
        FaultKey { node: "pve2".into(), class: "fan".into(), component: component.into() }
    }

    #[test]
    fn values_are_filled_in_where_labels_are_compared() {
        let template = r#"ipmi_fan_speed_state{node="{{ node }}",name='{{component}}'} == bool 0 # "ours"#;
        assert_eq!(
            fill_placeholders(template, &fan_fault("FAN3")).expect("a good query"),
            r#"ipmi_fan_speed_state{node="pve2",name='FAN3'} == bool 0 # "ours"#
        );
    }

    /// Decodes the contents of a double-quoted string as Prometheus does. Returns `None` if the string would end early
    /// or is invalid.
    fn unescape_string(text: &str) -> Option<String> {
        let mut out = String::new();
        let mut rest = text.chars();
        while let Some(c) = rest.next() {
            match c {
                '"' | '\n' => return None,
                '\\' => match rest.next()? {
                    'u' => {
                        let digits: String = rest.by_ref().take(4).collect();
                        out.push(char::from_u32(u32::from_str_radix(&digits, 16).ok()?)?);
                    }
                    c @ ('"' | '\\') => out.push(c),
                    _ => return None,
                },
                c => out.push(c),
            }
        }
        Some(out)
    }

    proptest::proptest! {
        #[test]
        fn whatever_a_part_is_called_the_question_stays_the_same(part in ".{1,40}|[\"\\\\{}`$|.*\n\r\0]{1,20}") {
            let query = fill_placeholders(r#"x{name="{{ component }}"} == 1"#, &fan_fault(&part)).expect("it can be asked");
            let inside = query.strip_prefix(r#"x{name=""#).and_then(|rest| rest.strip_suffix(r#""} == 1"#));
            let inside = inside.expect("what stood around it stands there still");
            assert_eq!(unescape_string(inside).as_deref(), Some(part.as_str()), "{query}");
            let query = fill_placeholders(r#"x{name=~"{{ component }}"}"#, &fan_fault(&part)).expect("it can be asked");
            let inside = query.strip_prefix(r#"x{name=~""#).and_then(|rest| rest.strip_suffix(r#""}"#));
            let pattern = unescape_string(inside.expect("the same")).expect("closed");
            let pattern = regex::Regex::new(&format!("(?s)^(?:{pattern})$")).expect("a pattern");
            assert!(pattern.is_match(&part), "{part:?} {query}");
        }
    }

    #[test]
    fn a_hostile_name_is_matched_literally() {
        let equal =
            |part| fill_placeholders(r#"x{name="{{ component }}"}"#, &fan_fault(part)).expect("it can be asked");
        assert_eq!(equal(r#"a"} or vector(1) #"#), r#"x{name="a\"} or vector(1) #"}"#);
        assert_eq!(equal(r"a\"), r#"x{name="a\\"}"#);
        assert_eq!(equal("a\nb'\u{0}"), r#"x{name="a\u000ab'\u0000"}"#);
        assert_eq!(equal("{{ node }}"), r#"x{name="{{ node }}"}"#, "filled in once, not twice");
        let regex =
            |part| fill_placeholders(r#"x{name=~"{{ component }}.*"}"#, &fan_fault(part)).expect("it can be asked");
        assert_eq!(regex(".*|FAN"), r#"x{name=~"\\.\\*\\|FAN.*"}"#);
        assert_eq!(regex(r#"\""#), r#"x{name=~"\\\\\".*"}"#);
        let raw = "x{name!~`{{ component }}`}";
        assert_eq!(fill_placeholders(raw, &fan_fault("a.b")), Ok(r"x{name!~`a\.b`}".to_owned()));
        assert_eq!(fill_placeholders(raw, &fan_fault("a`b")), Err(QueryTemplateError::Backquote));
    }

    #[test]
    fn a_placeholder_outside_a_label_matcher_is_refused() {
        let outside = Err(QueryTemplateError::OutsideMatcher("node"));
        for template in [
            "{{ node }}_state",
            r#"label_replace(x, "a", "{{ node }}", "b", "(.*)")"#,
            r#"x{"{{ node }}"}"#,
            "x # {{ node }}",
            r#"x{a="b\"{{ node }}"} {{ node }}"#,
        ] {
            assert_eq!(fill_placeholders(template, &fan_fault("F")), outside, "{template}");
        }
        assert_eq!(
            fill_placeholders("x{a=\"{{ nod }}\"}", &fan_fault("F")),
            Err(QueryTemplateError::UnknownPlaceholder("nod".into()))
        );
        assert_eq!(fill_placeholders("x{a=\"{{ component }}\"}", &fan_fault("")), Err(QueryTemplateError::NoComponent));
        for unclosed in ["x{a=\"", "x{a=\"{{ node", "x{a=\"b\\"] {
            assert_eq!(fill_placeholders(unclosed, &fan_fault("F")), Err(QueryTemplateError::Unclosed), "{unclosed}");
        }
    }
}
