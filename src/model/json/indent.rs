//! Pretty printing as a step on finished text, so that no type needs a second writer for it.

/// Indents compact JSON exactly as `serde_json::to_string_pretty` does.
pub fn indent_json(compact: &str) -> String {
    let mut indented = String::with_capacity(compact.len() * 2);
    let mut depth = 0_usize;
    let mut rest = compact.chars().peekable();
    while let Some(c) = rest.next() {
        if matches!(c, '}' | ']') {
            depth = depth.saturating_sub(1);
            start_line(&mut indented, depth);
        }
        indented.push(c);
        match c {
            '"' => copy_rest_of_string(&mut rest, &mut indented),
            ':' => indented.push(' '),
            ',' => start_line(&mut indented, depth),
            '{' | '[' => match rest.next_if(|next| matches!(next, '}' | ']')) {
                Some(end_of_empty) => indented.push(end_of_empty),
                None => {
                    depth += 1;
                    start_line(&mut indented, depth);
                }
            },
            _ => {}
        }
    }
    indented
}

fn start_line(indented: &mut String, depth: usize) {
    indented.push('\n');
    indented.extend(std::iter::repeat_n("  ", depth));
}

/// Copies up to and including the closing quote.
fn copy_rest_of_string(rest: &mut impl Iterator<Item = char>, indented: &mut String) {
    while let Some(c) = rest.next() {
        indented.push(c);
        match c {
            '\\' => indented.extend(rest.next()),
            '"' => return,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::indent_json;

    #[test]
    fn the_result_equals_that_of_serde() {
        for value in [
            json!(null),
            json!([]),
            json!("ends with a backslash \\"),
            json!([[], {}, [[1.5, -2]], {"a": {}}]),
            json!({"a:b": "\"{[,: ü\n", "c\\": [true, {"d": "\\\"]"}], "": ""}),
        ] {
            assert_eq!(indent_json(&value.to_string()), serde_json::to_string_pretty(&value).expect("JSON"));
        }
    }
}
