//! Newtypes for names and IDs, so that a guest ID cannot be mistaken for a count, or a node name for a CRUSH host name.

use std::borrow::Borrow;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, de};
use smol_str::SmolStr;

/// Defines a newtype over `String`, or another string type, that is displayed and serialized as the plain string.
macro_rules! name {
    ($(#[$doc:meta])* $name:ident) => {
        name! { $(#[$doc])* $name(String) }
    };
    ($(#[$doc:meta])* $name:ident($string:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub $string);

        impl $name {
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        /// The newtype is ordered like its text, so a map can be queried with a `&str`.
        impl Borrow<str> for $name {
            fn borrow(&self) -> &str {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&self.0)
            }
        }

        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                Self(text.into())
            }
        }
    };
}

/// Defines a newtype over an integer that is displayed and serialized as the plain number.
macro_rules! number {
    ($(#[$doc:meta])* $name:ident($int:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        #[serde(transparent)]
        pub struct $name(pub $int);

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                deserializer.deserialize_any(NumberVisitor).and_then(|n| {
                    <$int>::try_from(n).map(Self).map_err(|_| de::Error::custom(format!("{n} is too large")))
                })
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

/// Accepts a number or a string of digits. JSON map keys are always strings, and inside a tagged enum serde does not
/// convert them back to numbers.
struct NumberVisitor;

impl de::Visitor<'_> for NumberVisitor {
    type Value = u64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a whole number")
    }

    fn visit_u64<E: de::Error>(self, n: u64) -> Result<u64, E> {
        Ok(n)
    }

    fn visit_str<E: de::Error>(self, digits: &str) -> Result<u64, E> {
        digits.parse().map_err(|_| E::invalid_value(de::Unexpected::Str(digits), &self))
    }
}

name! {
    /// A cluster's name in the configuration, the same that `pvecm status` shows. It appears in URLs and directory
    /// names.
    ClusterName
}
name! {
    /// The configured name of a budget that several clusters share.
    BudgetName
}
name! {
    /// The name of a member of the Proxmox cluster, as `/cluster/status` spells it. Every observed guest holds such a
    /// name, so cloning must be cheap. `SmolStr` stores up to 23 bytes inline and never allocates when it is cloned.
    NodeName(SmolStr)
}
name! {
    /// A CRUSH host bucket. It often differs from the node's name, so always map it through the OSD tree.
    HostName
}
name! {
    /// A policy's name, from its file.
    PolicyName
}
name! {
    /// A calendar's name, from its file.
    CalendarName
}
name! {
    /// The name of a token or an operator. It is only displayed and never grants a permission.
    Person
}
name! {
    /// A Proxmox task id (`UPID:node:pid:pstart:start:type:id:user:`), kept as text.
    Upid
}
name! {
    /// Alertmanager's hash of an alert's label set. The list of all alerts is copied whenever one alert changes. The 16
    /// digits are stored inline to keep that copy cheap.
    Fingerprint(SmolStr)
}

impl From<String> for Fingerprint {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

name! {
    /// The ID of a work order in its ticket system.
    TicketRef
}
name! {
    /// The SHA-256 (hex) of the plan contents that an approval covers. See [`crate::plan::Plan::approval_hash`].
    PlanHash
}
name! {
    /// A request's ID. The client chooses it, so that a request sent twice is executed once.
    RequestId
}

number! {
    /// A guest's vmid, unique in a cluster for virtual machines and containers together.
    GuestId(u32)
}
number! {
    /// A Ceph OSD.
    OsdId(u32)
}
number! {
    /// The number of a case.
    CaseId(u64)
}

impl From<String> for NodeName {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl HostName {
    const DEVICE_CLASS_PREFIX: &str = "class ";

    /// The `HostName` that stands for a device class. Flags can be set on device classes as well as on CRUSH buckets,
    /// and pitlane lists both together.
    pub fn for_device_class(class: &str) -> Self {
        Self(format!("{}{class}", Self::DEVICE_CLASS_PREFIX))
    }

    /// Whether it names a CRUSH bucket, and neither a device class nor a single OSD.
    pub fn is_bucket(&self) -> bool {
        !self.0.starts_with(Self::DEVICE_CLASS_PREFIX) && !self.0.starts_with("osd.")
    }

    /// The name of the bucket or device class, as `ceph osd unset-group` expects it.
    pub(crate) fn bucket_or_device_class_name(&self) -> &str {
        self.0.strip_prefix(Self::DEVICE_CLASS_PREFIX).unwrap_or(&self.0)
    }
}

impl TicketRef {
    const BOARD_PREFIX: &str = "WO-";

    /// The reference of a work order on pitlane's own board.
    pub fn from_board_number(number: impl fmt::Display) -> Self {
        Self(format!("{}{number}", Self::BOARD_PREFIX))
    }

    /// Whether pitlane's built-in work order board could have issued this reference. Another ticket system may use the
    /// same format.
    pub fn has_board_format(&self) -> bool {
        self.0.starts_with(Self::BOARD_PREFIX)
    }
}

impl OsdId {
    /// Parses a daemon name such as `osd.12`.
    pub fn from_daemon_name(name: &str) -> Option<Self> {
        name.strip_prefix("osd.")?.parse().ok().map(Self)
    }
}

impl PlanHash {
    /// The shortest hash prefix that identifies a plan, on the command line, in the API and in decisions.
    pub(crate) const PREFIX_LEN_MIN: usize = 12;

    /// Checks that `prefix` is long enough to identify a plan.
    ///
    /// # Errors
    /// Fails with a remedy if it is too short.
    pub fn validate_prefix_length(prefix: &str) -> Result<(), String> {
        if prefix.len() >= Self::PREFIX_LEN_MIN {
            return Ok(());
        }
        let min = Self::PREFIX_LEN_MIN;
        Err(format!("{prefix:?} is too short to say which plan is meant; write the first {min} characters of its hash"))
    }

    /// Checks that `prefix` is this hash or a long enough prefix of it.
    ///
    /// # Errors
    /// Fails with a remedy if the prefix is too short or names another plan.
    pub fn verify_starts_with(&self, prefix: &str) -> Result<(), String> {
        Self::validate_prefix_length(prefix)?;
        if !self.0.starts_with(prefix) {
            return Err(format!("the plan is now {}; read it and approve that one", self.short_form()));
        }
        Ok(())
    }

    /// The first twelve characters: enough to tell plans apart by eye and on the command line.
    pub fn short_form(&self) -> &str {
        self.0.get(..12).unwrap_or(&self.0)
    }
}

pub(crate) const CUSTOMER_ID_MAX: usize = 64;

/// A customer's ID, in lower case like Proxmox tags. It appears in store keys and URLs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct CustomerId(String);

impl CustomerId {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The prefix of the store keys of this customer's records.
    pub fn store_key_prefix(&self) -> String {
        format!("{self}/")
    }
}

impl FromStr for CustomerId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.+".contains(c));
        if plain && text.len() <= CUSTOMER_ID_MAX && text.starts_with(char::is_alphanumeric) {
            Ok(Self(text.to_ascii_lowercase()))
        } else {
            Err(format!(
                "{text:?} is not a valid customer id; write letters, digits and - _ . +, at most {CUSTOMER_ID_MAX}"
            ))
        }
    }
}

impl TryFrom<String> for CustomerId {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl fmt::Display for CustomerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_prefix_identifies_a_plan_or_is_refused_with_a_reason() {
        let hash = PlanHash("0123456789abcdef".repeat(4));
        assert_eq!(hash.verify_starts_with("0123456789ab"), Ok(()));
        assert_eq!(hash.verify_starts_with(&hash.0), Ok(()));
        let refusal = |prefix: &str| hash.verify_starts_with(prefix).expect_err("must be refused");
        assert!(refusal("0123456789a").contains("first 12 characters"), "{}", refusal("0123456789a"));
        assert!(refusal("ffffffffffff").contains("now 0123456789ab"), "{}", refusal("ffffffffffff"));
    }
}
