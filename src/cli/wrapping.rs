//! Breaks long lines between words, and keeps commands and times in one piece so that they can be copied.

use console::measure_text_width;

/// How much deeper than its first line a broken line continues.
const HANGING_INDENT: usize = 2;

/// Programs whose commands follow a colon in remedies.
const SHELL_PROGRAMS: [&str; 8] = ["ceph", "pveum", "pvesh", "ssh", "ssh-keygen", "ssh-keyscan", "chmod", "chown"];

/// Breaks every line that is wider than `width`, unless `is_verbatim` holds for it.
pub(crate) fn wrap_lines(text: &str, width: usize, is_verbatim: impl Fn(&str) -> bool) -> String {
    let wrap = |line: &str| {
        if measure_text_width(line) <= width || is_verbatim(line) { line.to_owned() } else { wrap_line(line, width) }
    };
    text.split('\n').map(wrap).collect::<Vec<_>>().join("\n")
}

fn wrap_line(line: &str, width: usize) -> String {
    let (indent, text) = line.split_at(line.len() - line.trim_start_matches(' ').len());
    // Text that follows a column, such as the time of a log entry, continues below itself if that leaves enough room.
    let column = text.rfind("  ").map(|gap| indent.len() + measure_text_width(&text[..gap]) + 2);
    let hanging = column.filter(|column| *column <= width / 3).unwrap_or(indent.len() + HANGING_INDENT);
    let mut lines = Vec::new();
    let mut current = indent.to_owned();
    for piece in split_into_pieces(text, width.saturating_sub(hanging)) {
        if !current.trim().is_empty() && measure_text_width(&current) + measure_text_width(piece.trim_end()) > width {
            lines.push(current.trim_end().to_owned());
            current = " ".repeat(hanging);
        }
        current.push_str(&piece);
    }
    lines.push(current);
    lines.join("\n")
}

/// Splits text into words with their trailing spaces. A command of pitlane, up to the next punctuation, and a time with
/// its zone count as one word if they fit into `room`. A command that is long because of its paths and addresses is
/// never broken, since it could not be pasted.
fn split_into_pieces(text: &str, room: usize) -> Vec<String> {
    let words: Vec<&str> = text.split_inclusive(' ').collect();
    let mut pieces = Vec::new();
    let mut rest = &words[..];
    while let Some(first) = rest.first() {
        let ends_command = |word: &&str| word.trim_end().ends_with(['.', ',', ';', '`', ')']);
        let word = first.trim_start_matches(['`', '(']).trim_end();
        let follows_colon = pieces.last().is_some_and(|piece: &String| piece.ends_with(": "));
        let is_shell_command = follows_colon && SHELL_PROGRAMS.contains(&word);
        let has_options = word == "pitlane" && rest.get(1).is_some_and(|next| next.starts_with("--"));
        let count = match word {
            _ if is_shell_command => {
                rest.iter().position(|word| word.ends_with("; ")).map_or(rest.len(), |last| last + 1)
            }
            "pitlane" => rest.iter().position(ends_command).map_or(rest.len(), |last| last + 1),
            word if is_date(word) => rest.len().min(3),
            _ => 1,
        };
        let fits = measure_text_width(rest[..count].concat().trim_end()) <= room;
        let count = if fits || is_shell_command || has_options { count } else { 1 };
        pieces.push(rest[..count].concat());
        rest = &rest[count..];
    }
    pieces
}

fn is_date(word: &str) -> bool {
    word.parse::<jiff::civil::Date>().is_ok()
}

/// Shortens a line to `width` by leaving out words at its end. Its first date is never left out, because that is what
/// the reader looks for: the line is broken instead.
pub(crate) fn shorten_between_words(line: &str, width: usize) -> String {
    if measure_text_width(line) <= width {
        return line.to_owned();
    }
    let pieces = split_into_pieces(line, width);
    let date = pieces.iter().position(|piece| piece.split(' ').next().is_some_and(is_date));
    let mut count = date.map_or(0, |index| index + 1);
    while count < pieces.len() && measure_text_width(&pieces[..=count].concat()) < width {
        count += 1;
    }
    let kept = pieces[..count].concat() + if count < pieces.len() { "…" } else { "" };
    wrap_lines(&kept, width, |_| false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_commands_and_times_stay_whole() {
        for (text, expected) in [
            (
                "Approve it: pitlane approve 12 --plan 0123456789ab\n",
                "Approve it:\n  pitlane approve 12 --plan 0123456789ab\n",
            ),
            (
                "The work on pve3 is planned for 2027-01-12 22:00 CET.",
                "The work on pve3 is planned for\n  2027-01-12 22:00 CET.",
            ),
            (
                "  pve1  one two three four five six seven eight",
                "  pve1  one two three four five six\n        seven eight",
            ),
            (
                "Sheet: https://pitlane.example.org/job/1-0123456789abcdef",
                "Sheet:\n  https://pitlane.example.org/job/1-0123456789abcdef",
            ),
        ] {
            assert_eq!(wrap_lines(text, 40, |_| false), expected);
            assert_eq!(wrap_lines(text, 40, |_| true), text);
        }
    }

    #[test]
    fn a_shortened_line_ends_between_words() {
        assert_eq!(shorten_between_words("the technician has the node", 20), "the technician has …");
        assert_eq!(shorten_between_words("short", 20), "short");
    }

    #[test]
    fn a_shortened_line_keeps_its_date() {
        let planned = "planned for 2027-01-12 22:00 CET";
        let broken = "planned for\n  2027-01-12 22:00 CET";
        assert_eq!(shorten_between_words(planned, 30), broken);
        assert_eq!(shorten_between_words(&format!("{planned} by alice"), 30), format!("{broken} …"));
        assert_eq!(shorten_between_words(&format!("{planned} by alice"), 35), format!("{planned} …"));
    }

    #[test]
    fn a_command_with_paths_is_not_broken_even_if_it_is_too_long() {
        for command in
            ["pitlane --config /srv/site/pitlane.yaml check pve1", "ceph auth caps client.x mon 'allow r, allow x'"]
        {
            assert_eq!(wrap_lines(&format!("Run this: {command}"), 30, |_| false), format!("Run this:\n  {command}"));
        }
    }
}
