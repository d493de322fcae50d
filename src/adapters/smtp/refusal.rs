//! Tells a dead address from a server that refuses pitlane itself.
//!
//! Servers report a bad greeting, sender or client only when the first recipient is named, as an error for that
//! recipient. An address that counts as dead is never given to another server, so a refusal that cannot be understood
//! counts as the server's.

/// The enhanced status codes (RFC 3463, RFC 7505) that are about the recipient's mailbox or domain.
const ADDRESS_CODES: [&str; 7] = ["5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1", "5.2.2"];
/// The enhanced status codes that servers use for anything.
const VAGUE_CODES: [&str; 4] = ["5.0.0", "5.1.0", "5.4.1", "5.5.0"];
/// Exim and qmail send no enhanced status code, so their words have to decide. These are about pitlane.
const CLIENT_WORDS: [&str; 9] =
    ["helo", "ehlo", "greeting", "host", "client", "sender", "relay", "authenticat", "your "];
/// These are about the address.
const ADDRESS_WORDS: [&str; 8] = [
    "unknown",
    "no such",
    "not exist",
    "not found",
    "unrouteable",
    "mailbox",
    "recipient address",
    "invalid recipient",
];

const REPLY_WORDS_MAX: usize = 20;

/// Whether a permanent error in reply to `RCPT TO` says that this address takes no mail.
pub(super) fn is_address_refused(address: &str, reply: &str) -> bool {
    let reply = reply.to_lowercase().replace(&address.to_lowercase(), "");
    match find_enhanced_code(&reply).filter(|code| !VAGUE_CODES.contains(code)) {
        Some(code) => ADDRESS_CODES.contains(&code),
        None => {
            let mentions = |words: &[&str]| words.iter().any(|word| reply.contains(word));
            mentions(&ADDRESS_WORDS) && !mentions(&CLIENT_WORDS)
        }
    }
}

/// The codes of a refused login, and the reply's ordinary words. An echo of the secret, plain or in Base64, is none.
pub(super) fn describe_refused_login(code: &str, reply: &str, secret: &str) -> String {
    let is_ordinary = |word: &&str| {
        let letters = word.trim_end_matches(['.', ',', ':']);
        let is_plain = letters.starts_with(|c: char| c.is_ascii_alphabetic())
            && letters.chars().skip(1).all(|c| c.is_ascii_lowercase());
        is_plain && !secret.contains(letters) && !letters.contains(secret)
    };
    let enhanced = find_enhanced_code(reply);
    let words = reply.split_whitespace().filter(is_ordinary).take(REPLY_WORDS_MAX);
    let text = [code].into_iter().chain(enhanced).chain(words).collect::<Vec<_>>().join(" ");
    let text = text.trim_end_matches(['.', ',', ':']);

    match enhanced {
        // Microsoft 365 has the first two, and Google the last.
        Some("5.7.139" | "5.7.30" | "5.7.9") => format!(
            "{text}; it does not take the account's own password, however it is typed. See \
             docs/integrations/notifications.md#microsoft-365-and-google"
        ),
        _ => text.to_owned(),
    }
}

fn find_enhanced_code(reply: &str) -> Option<&str> {
    let mut numbers = reply.split(|c: char| !c.is_ascii_digit() && c != '.');
    numbers.find(|number| number.starts_with("5.") && number.split('.').count() == 3 && !number.ends_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_keeps_its_codes_and_words_but_no_echo_of_the_password() {
        let echo = "5.7.8 Error: bad credentials: AGFubgBzZWNyZXQ= c2VjcmV0 correct horse";
        assert_eq!(describe_refused_login("535", echo, "correct horse"), "535 5.7.8 Error: bad credentials");

        let told = describe_refused_login("535", "5.7.139 Authentication unsuccessful", "x");
        assert!(
            told.starts_with("535 5.7.139 Authentication unsuccessful; ") && told.contains("notifications.md"),
            "{told}"
        );
    }

    #[test]
    fn only_a_refusal_of_the_address_is_a_bounce() {
        for (reply, bounce) in [
            ("504 5.5.2 <pitlane>: Helo command rejected: need fully-qualified hostname", false),
            ("550 Access denied - Invalid HELO name", false),
            ("554 5.7.1 <sender@host.example>: Relay access denied", false),
            ("550 relay not permitted", false),
            ("530 Authentication required", false),
            ("550 5.1.0 <pitlane@example.org>: Sender address rejected: User unknown", false),
            ("553 5.1.8 Sender address rejected: Domain not found", false),
            ("554 5.7.1 Service unavailable; [5.1.1.1] blocked", false),
            ("553 sorry, that domain is not in my list of allowed rcpthosts (#5.7.1)", false),
            ("550 Administrative prohibition", false),
            ("550 5.1.1 User unknown in relay recipient table", true),
            ("556 5.1.10 Domain does not accept mail", true),
            ("550 5.4.1 Recipient address rejected: Access denied", true),
            ("550 Unrouteable address", true),
            ("550 <Sender@host.example>: no such user", true),
        ] {
            assert_eq!(is_address_refused("sender@host.example", reply), bounce, "{reply}");
        }
    }
}
