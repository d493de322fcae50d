//! Pretty-prints JSON by indenting compact text. This way no type needs a second serializer for indented output.

/// Indents compact JSON exactly as `serde_json::to_string_pretty` does.
pub fn indent_json(compact: &str) -> String {
    let mut output = String::with_capacity(compact.len() * 2);
    let mut depth = 0_usize;
    let mut rest = compact.chars().peekable();
    while let Some(c) = rest.next() {
        if matches!(c, '}' | ']') {
            depth = depth.saturating_sub(1);
            start_line(&mut output, depth);
        }
        output.push(c);
        match c {
            '"' => copy_rest_of_string(&mut rest, &mut output),
            ':' => output.push(' '),
            ',' => start_line(&mut output, depth),
            '{' | '[' => match rest.next_if(|next| matches!(next, '}' | ']')) {
                Some(end_of_empty) => output.push(end_of_empty),
                None => {
                    depth += 1;
                    start_line(&mut output, depth);
                }
            },
            _ => {}
        }
    }
    output
}

fn start_line(output: &mut String, depth: usize) {
    output.push('\n');
    output.extend(std::iter::repeat_n("  ", depth));
}

/// Copies the rest of a JSON string literal, up to and including its closing quote.
fn copy_rest_of_string(chars: &mut impl Iterator<Item = char>, output: &mut String) {
    while let Some(c) = chars.next() {
        output.push(c);
        match c {
            '\\' => output.extend(chars.next()),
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
