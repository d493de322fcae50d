//! The operator's list of customers, and who owns a guest.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::calendar::NamedTimeZone;
use crate::ids::{CUSTOMER_ID_MAX, CustomerId, GuestId};
use crate::notice::ChannelName;
use crate::rules::customers::{CustomerRules, OwnerSource};
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Customer {
    pub id: CustomerId,
    pub name: String,
    /// The routes to the customer, in the order in which they are tried.
    pub routes: Vec<CustomerRoute>,
    pub phone: Option<String>,
    pub language: String,
    pub zone: NamedTimeZone,
    /// The two-letter country code, in upper case. It selects the holidays.
    pub country: Option<String>,
    /// The minimum notice period that the customer was promised.
    #[serde(rename = "notice")]
    pub promised_notice_period: Option<Period>,
    /// The customer was promised a letter even for work that does not affect them.
    #[serde(rename = "all_work")]
    pub wants_letters_for_all_work: bool,
}

/// A channel and an address by which a customer can be reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerRoute {
    pub channel: ChannelName,
    /// The customer's address on the channel. Empty if the channel leads only to this customer.
    pub address: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CustomerList {
    pub customers: BTreeMap<CustomerId, Customer>,
    /// The owners of those guests that the customer list itself assigns to customers.
    pub guests: BTreeMap<GuestId, BTreeSet<CustomerId>>,
}

impl CustomerList {
    /// Finds a guest's owner from the first source that names one. Returns `None` if that source names two owners, or a
    /// customer who is not in the list: a guess could disclose one customer's guest to another.
    pub fn find_owner(
        &self,
        id: GuestId,
        pool: Option<&str>,
        tags: &BTreeSet<String>,
        owner_in_notes: Option<&str>,
        rules: &CustomerRules,
    ) -> Option<&Customer> {
        let prefix = rules.tag_prefix.to_lowercase();
        let names = |source: &OwnerSource| -> Vec<&str> {
            match source {
                OwnerSource::List => self.guests.get(&id).into_iter().flatten().map(CustomerId::as_str).collect(),
                OwnerSource::Tag => tags.iter().filter_map(|tag| tag.strip_prefix(&prefix)).collect(),
                OwnerSource::Notes => owner_in_notes.into_iter().collect(),
                OwnerSource::Pool => pool.and_then(|pool| pool.rsplit('/').next()).into_iter().collect(),
            }
        };
        match rules.owners.iter().map(names).find(|names| !names.is_empty())?[..] {
            [name] => self.customers.get(&name.parse().ok()?),
            _ => None,
        }
    }
}

/// Extracts the ID from a line `customer: acme` in a guest's Markdown notes. The rest is discarded, because notes may
/// contain passwords.
pub fn parse_customer_id_from_notes(notes: &str) -> Option<String> {
    let bare = |text: &str| text.trim_matches(|c: char| c.is_whitespace() || "*`#->".contains(c)).to_lowercase();
    let (_, name) =
        notes.lines().filter_map(|line| line.split_once([':', '='])).find(|(key, _)| bare(key) == "customer")?;
    Some(bare(name).chars().take(CUSTOMER_ID_MAX + 1).collect())
}

impl fmt::Display for CustomerRoute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.address.as_str() {
            "" => self.channel.fmt(f),
            address => write!(f, "{address} by {}", self.channel),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_name_the_customer_in_any_markdown() {
        for notes in ["customer: acme", "root: secret\r\n\r\n- **Customer:** ACME  \r\n", "# Shop\ncustomer=`acme`"] {
            assert_eq!(parse_customer_id_from_notes(notes).as_deref(), Some("acme"), "{notes}");
        }
        assert_eq!(parse_customer_id_from_notes("former customer: acme"), None);
    }
}
