//! Blanks a request's secrets in the server's answer. Some servers repeat them in a refusal, whose text goes into logs,
//! notifications and the journal.

use std::cmp::Reverse;

use regex::RegexBuilder;
use reqwest::Url;
use reqwest::header::{ACCEPT, CONTENT_TYPE, HeaderMap};

const BLANK: &str = "[secret]";
/// Anything shorter is also part of ordinary words.
const SECRET_LENGTH_MIN: usize = 4;
/// A part of an address or header counts as a secret from this length on. Names such as `api_jsonrpc.php` are shorter.
const KEY_LENGTH_MIN: usize = 16;

#[derive(Clone, Default)]
pub(crate) struct SentSecrets(Vec<String>);

impl SentSecrets {
    pub(crate) fn new(configured: impl IntoIterator<Item = String>) -> Self {
        Self(configured.into_iter().collect())
    }

    /// Adds the parts of a webhook's address that may be its key.
    pub(crate) fn with_keys_in_url(mut self, url: &Url) -> Self {
        let segments = url.path_segments().into_iter().flatten().map(str::to_owned);
        let values = url.query_pairs().map(|(_, value)| value.into_owned());
        self.0.extend(segments.chain(values).filter(|part| part.len() >= KEY_LENGTH_MIN));
        self.0.extend(url.password().map(str::to_owned));
        self
    }

    /// Adds what a template has made of the secrets, such as a login in Base64, and a session's token.
    pub(crate) fn with_keys_in_headers(mut self, headers: &HeaderMap) -> Self {
        let others = headers.iter().filter(|(name, _)| ![ACCEPT, CONTENT_TYPE].contains(name));
        for text in others.filter_map(|(_, value)| value.to_str().ok()) {
            self.0.extend(text.split(' ').filter(|word| word.len() >= KEY_LENGTH_MIN).map(str::to_owned));
            self.0.extend(text.strip_prefix("Basic ").map(str::to_owned));
        }
        self
    }

    /// Call it before the text is cut, or the start of a secret could remain.
    pub(crate) fn blank_in(&self, text: &str) -> String {
        let mut secrets: Vec<&String> = self.0.iter().filter(|secret| secret.len() >= SECRET_LENGTH_MIN).collect();
        // One secret may contain another.
        secrets.sort_by_key(|secret| Reverse(secret.len()));

        let mut text = text.to_owned();
        for secret in secrets {
            let pattern: String = secret.chars().map(pattern_for_any_spelling).collect();
            // Only a secret too long for a pattern fails here, and then nothing is quoted.
            let Ok(pattern) = RegexBuilder::new(&pattern).case_insensitive(true).build() else { return String::new() };
            text = pattern.replace_all(&text, BLANK).into_owned();
        }
        text
    }
}

/// Matches the character as it is, and as URLs, JSON and HTML escape it.
fn pattern_for_any_spelling(character: char) -> String {
    let plain = regex::escape(character.encode_utf8(&mut [0; 4]));
    if character.is_ascii_alphanumeric() {
        return plain;
    }

    let percent: Vec<String> = character.to_string().bytes().map(|byte| format!("%(?:25)?{byte:02x}")).collect();
    let plus = if character == ' ' { r"|\+" } else { "" };
    format!(r"(?:{}|(?:\\+u[0-9a-f]{{4}}){{1,2}}|&#?[a-z0-9]+;|\\*{plain}{plus})", percent.concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_blanked_however_it_is_escaped() {
        let secrets = SentSecrets::new(["a/b \"ü&z".to_owned()]);
        for spelling in [
            "a/b \"ü&z",
            "a%2Fb%20%22%C3%BC%26z",
            "a%2fb+%22%c3%bc%26z",
            "a%252Fb%2520%2522%25C3%25BC%2526z",
            r#"a\/b \"\u00fc&z"#,
            "a&#x2F;b &quot;ü&amp;z",
        ] {
            assert_eq!(secrets.blank_in(&format!("bad token {spelling}.")), "bad token [secret].", "{spelling}");
        }
    }

    #[test]
    fn only_the_long_parts_of_an_address_are_blanked() {
        let url =
            "https://chat.example/hooks/8x7wq1mbf3rkpc5dnhz9?sig=Zm9vYmFy%2FYmF6cXV1eA&v=1".parse().expect("a URL");
        let secrets = SentSecrets::default().with_keys_in_url(&url);

        let blanked = secrets.blank_in(&format!("channel_is_archived at {url}"));
        assert_eq!(blanked, "channel_is_archived at https://chat.example/hooks/[secret]?sig=[secret]&v=1");
    }
}
