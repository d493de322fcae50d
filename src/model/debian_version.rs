//! Orders the versions of Debian packages as dpkg does (Debian Policy, section 5.6.12).

use std::cmp::Ordering;

/// Compares two versions of the form `[epoch:]upstream[-revision]`. Kernel releases such as `6.14.8-2-pve` are ordered
/// in the same way. A text that dpkg would refuse still gets a place in the order.
pub fn compare_debian_versions(left: &str, right: &str) -> Ordering {
    let parts = split_version(left).into_iter().zip(split_version(right));
    parts.fold(Ordering::Equal, |order, (left, right)| order.then_with(|| compare_part(left, right)))
}

/// The epoch, the upstream version and the revision. An absent part is empty, which counts as zero.
fn split_version(version: &str) -> [&[u8]; 3] {
    let (epoch, rest) = version.split_once(':').unwrap_or(("", version));
    let (upstream, revision) = rest.rsplit_once('-').unwrap_or((rest, ""));
    [epoch, upstream, revision].map(str::as_bytes)
}

/// Compares text and numbers in turn, from the left.
fn compare_part<'a>(mut left: &'a [u8], mut right: &'a [u8]) -> Ordering {
    let mut order = Ordering::Equal;
    while order.is_eq() && !(left.is_empty() && right.is_empty()) {
        let [left_text, right_text] = [&mut left, &mut right].map(|rest| take_run(rest, |byte| !byte.is_ascii_digit()));
        let [left_number, right_number] = [&mut left, &mut right].map(take_number);
        let by_text = (0..left_text.len().max(right_text.len()))
            .map(|index| character_rank(left_text.get(index)).cmp(&character_rank(right_text.get(index))))
            .find(|order| order.is_ne());
        // Numbers are compared as digits, because they can be longer than any integer type.
        order = by_text.unwrap_or_else(|| (left_number.len(), left_number).cmp(&(right_number.len(), right_number)));
    }
    order
}

/// Removes the leading digits from `rest`, and returns them without leading zeros.
fn take_number<'a>(rest: &mut &'a [u8]) -> &'a [u8] {
    take_run(rest, |byte| *byte == b'0');
    take_run(rest, u8::is_ascii_digit)
}

fn take_run<'a>(rest: &mut &'a [u8], belongs: impl Fn(&u8) -> bool) -> &'a [u8] {
    let (run, after) = rest.split_at(rest.iter().take_while(|byte| belongs(byte)).count());
    *rest = after;
    run
}

/// A tilde comes before the end of the text, and letters come before all other characters.
fn character_rank(byte: Option<&u8>) -> (u8, u8) {
    match byte {
        Some(b'~') => (0, 0),
        None => (1, 0),
        Some(letter) if letter.is_ascii_alphabetic() => (2, *letter),
        Some(other) => (3, *other),
    }
}
