//! Tells real serial numbers from what firmware reports for a field that was never set.

/// In the form of [`normalize_serial`].
const PLACEHOLDER_WORDS: [&str; 12] =
    ["NA", "NONE", "NULL", "NIL", "EMPTY", "INVALID", "OEM", "TBD", "SN", "NODIMM", "NOTSET", "STRING"];
/// These also count with something around them, as in `Chassis Serial Number` or `SerNum0`.
const PLACEHOLDER_PHRASES: [&str; 12] = [
    "TOBEFILLED",
    "DEFAULT",
    "SPECIFIED",
    "AVAILABLE",
    "APPLICABLE",
    "NOTPRESENT",
    "NOTPROVIDED",
    "UNKNOWN",
    "UNDEFINED",
    "SERIALNUM",
    "SERNUM",
    "PLACEHOLDER",
];
/// A shorter run of counting digits may well begin a real number.
const COUNTING_STARTS: [&str; 4] = ["01234567", "12345678", "98765432", "09876543"];
/// These count after any prefix, as in `SYS-1234567890`.
const LONG_COUNTING_RUNS: [&str; 2] = ["123456789", "987654321"];
/// The words with which firmware names the field or asks for a value. Each precedes those that it begins with.
const FIELD_WORDS: &str = "SYSTEM SYS CHASSIS BASE MAIN MOTHER BOARD MB PRODUCT SERVER SERVICE ASSET TAG SERIAL NUMBER \
                           NUM BSN CSN PSN SSN SN TYPE1 TYPE2 TYPE3 CONFIG ID NAME OEM ODM VENDOR MANUFACTURER TBD \
                           TODO TO BE BY FILLED FILL SET DEFINED DEFINE NONE NOT NO INVALID EMPTY BLANK DUMMY SAMPLE \
                           CHANGEME INSERT HERE STRING VALUE RESERVED";
/// A shorter repetition after a prefix may be a real number, as in `SN1111`.
const PREFIXED_REPETITION_MIN: usize = 6;

/// What firmware puts around [`PLACEHOLDER_PHRASES`].
const PHRASE_COMPLETIONS: [&str; 10] =
    ["BYOEM", "STRING", "NOT", "UN", "BER", "SYSTEM", "CHASSIS", "BASE", "BOARD", "PRODUCT"];
const COUNTING_RUNS: [&str; 3] = ["01234567890123456789ABCDEF", "012345678901234567890123456789", "09876543210"];

/// Whether the text identifies nothing: it is empty, a phrase such as `Default string`, the name of the field, a
/// template's variable, one repeated character, or counting digits.
pub fn is_placeholder_serial(serial: &str) -> bool {
    let plain = normalize_serial(serial);
    let digits = plain.strip_prefix("0X").unwrap_or(&plain);
    let is_zero_or_empty = digits.chars().all(|c| c == '0');
    let is_repetition = digits.len() >= 4 && digits.chars().all(|c| digits.starts_with(c));
    let is_counting =
        digits.len() >= 6 && COUNTING_STARTS.iter().any(|start| digits.starts_with(start) || start.starts_with(digits));
    let value = strip_field_words(&plain);
    let is_prefixed_repetition = value.len() >= PREFIXED_REPETITION_MIN && value.chars().all(|c| value.starts_with(c));
    let is_variable = serial.trim_start().starts_with(['$', '%']);
    is_zero_or_empty
        || value.is_empty()
        || is_prefixed_repetition
        || is_variable
        || LONG_COUNTING_RUNS.iter().any(|run| plain.contains(run))
        || is_repetition
        || is_counting
        || PLACEHOLDER_WORDS.contains(&plain.as_str())
        || PLACEHOLDER_PHRASES.iter().any(|phrase| plain.contains(phrase))
}

/// Whether the text is a placeholder and nothing else. `default-acme` proves no identity, but may still be private.
pub fn is_pure_placeholder(serial: &str) -> bool {
    let plain = normalize_serial(serial);
    let digits = plain.strip_prefix("0X").unwrap_or(&plain);
    let known_words = PLACEHOLDER_PHRASES.into_iter().chain(PHRASE_COMPLETIONS);
    let rest = known_words.fold(digits.to_owned(), |rest, word| rest.replace(word, ""));
    let is_filler =
        |text: &str| text.chars().all(|c| text.starts_with(c)) || COUNTING_RUNS.iter().any(|run| run.contains(text));
    let is_rest_meaningless =
        is_filler(&rest) || is_filler(strip_field_words(&plain)) || PLACEHOLDER_WORDS.contains(&plain.as_str());
    is_placeholder_serial(serial) && is_rest_meaningless
}

fn strip_field_words(mut text: &str) -> &str {
    while let Some(word) = FIELD_WORDS.split_whitespace().find(|word| text.starts_with(*word)) {
        text = &text[word.len()..];
    }
    text
}

/// Keeps only letters and digits, in upper case, since labels and firmware punctuate one number differently.
pub fn normalize_serial(serial: &str) -> String {
    serial.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_are_told_from_real_numbers() {
        let phrases = ["", " ...", "N/A", "To Be Filled By O.E.M.", "Default string", "Chassis Serial Number"];
        let numbers = ["0", "0x00000000", "FFFF-FFFF", "123456", "1234567890", "01234567890123456789AB"];
        let field_names = ["System Serial#", "OEM_Serial", "TBD by OEM", "Type1ProductConfigId", "${SERIAL}"];
        let prefixed = ["SYS-1234567890", "MB-1234567890", "BSN12345678901234567", "PSN0123456789", "SN-XXXXXXXX"];
        for serial in phrases.into_iter().chain(numbers).chain(field_names).chain(prefixed) {
            assert!(is_placeholder_serial(serial) && is_pure_placeholder(serial), "{serial}");
        }
        for serial in ["5N81-4D2W", "S1", "1234X7Q", "NA40017", "00000A31", "SYS-1", "SN1111", "MBXKQTR"] {
            assert!(!is_placeholder_serial(serial), "{serial}");
        }
    }
}
