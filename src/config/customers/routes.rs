//! Parses the cells that say how a customer is reached: mail addresses, and addresses on webhooks.

use pitlane_model::customers::CustomerRoute;
use pitlane_model::notice::ChannelName;
use pitlane_model::text::sanitize::sanitize_name;

use crate::mail::parse_mail_address;
use crate::table::quote_cell;

/// The routes for one address, or why it is none.
type ParsedAddress = Result<Vec<CustomerRoute>, String>;

#[derive(Clone)]
pub(super) struct RouteParser {
    pub relays: Vec<ChannelName>,
    pub webhooks: Vec<ChannelName>,
}

impl RouteParser {
    /// Parses addresses as mail programs list them: `a@example.org; "Example, Bo" <bo@example.org>`.
    pub(super) fn parse_mail_cell(&self, cell: &str) -> Vec<ParsedAddress> {
        let mut addresses = Vec::new();
        let mut rest = cell;
        while let Some((before, after)) = rest.split_once('<') {
            // The text before a bracket is a name, apart from unquoted addresses that precede it in the list.
            let unquoted = before.split('"').step_by(2).flat_map(split_words);
            addresses.extend(unquoted.filter(|word| word.contains('@')));
            let (address, after) = after.split_once('>').unwrap_or((after, ""));
            addresses.push(address.trim());
            rest = after;
        }
        addresses.extend(split_words(rest));
        addresses.into_iter().map(|address| self.parse_mail_routes(address)).collect()
    }

    /// Returns one route to the mail address for each configured mail server.
    fn parse_mail_routes(&self, word: &str) -> ParsedAddress {
        let bare = word.trim_start_matches("mailto:").trim_matches(['"', '\'', '[', ']']).trim_end_matches('.');
        let address = parse_mail_address(bare)
            .map_err(|_| format!("{} is not a valid email address; write name@example.org", quote_cell(word)))?;
        Ok(self.relays.iter().map(|relay| CustomerRoute { channel: relay.clone(), address: address.clone() }).collect())
    }

    /// Parses entries such as `sms:+44 1632 960123`, `acme-hook` and mail addresses.
    pub(super) fn parse_channels_cell(&self, cell: &str) -> Vec<ParsedAddress> {
        let mut entries: Vec<String> = Vec::new();
        for part in cell.split([',', ';', '\n']) {
            for (position, word) in part.split_whitespace().enumerate() {
                match entries.last_mut() {
                    Some(entry) if position > 0 && self.is_continuation(entry, word) => entry.push_str(word),
                    _ => entries.push(word.to_owned()),
                }
            }
        }
        entries.iter().map(|entry| self.parse_channel_routes(entry)).collect()
    }

    /// Whether `word` is the address after `sms:`, or the next group of digits of a telephone number.
    fn is_continuation(&self, entry: &str, word: &str) -> bool {
        let is_dialled =
            |text: &str| text.len() < 32 && text.chars().all(|c| c.is_ascii_digit() || "+-/().".contains(c));
        match entry.split_once(':') {
            Some((_, "")) => self.find_webhook(word.split(':').next().unwrap_or_default()).is_none(),
            Some((_, address)) => is_dialled(address) && is_dialled(word) && !word.starts_with('+'),
            None => false,
        }
    }

    fn find_webhook(&self, name: &str) -> Option<&ChannelName> {
        let exact = self.webhooks.iter().find(|known| known.0 == name);
        exact.or_else(|| self.webhooks.iter().find(|known| known.0.eq_ignore_ascii_case(name)))
    }

    fn parse_channel_routes(&self, entry: &str) -> ParsedAddress {
        let (name, address) = entry.split_once(':').unwrap_or((entry, ""));
        match self.find_webhook(name) {
            Some(channel) => Ok(vec![CustomerRoute { channel: channel.clone(), address: sanitize_name(address) }]),
            None if entry.contains('@') => self.parse_mail_routes(entry.trim_matches(['<', '>'])),
            None => {
                Err(format!("{} is not a webhook of notify.channels; write NAME or NAME:ADDRESS", quote_cell(name)))
            }
        }
    }
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || ",;".contains(c)).filter(|word| !word.is_empty())
}
