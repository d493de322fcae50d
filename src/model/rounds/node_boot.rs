//! What a round remembers of a node to notice a reboot that no turn saw.

use serde::{Deserialize, Serialize};

use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeBoot {
    /// The boot ID that was last read during the node's work.
    pub id: Option<String>,
    /// The uptime with which later ones are compared.
    pub uptime: Option<UptimeSample>,
    #[serde(rename = "is_in_doubt")]
    pub trust: BootTrust,
}

/// Whether a finished node is taken to run the boot that the round knows. Finding a reboot takes at least two turns:
/// one sees the uptime fall behind, and a later one reads the boot ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "bool", into = "bool")]
pub enum BootTrust {
    /// Nothing suggests a reboot. Only the uptime is watched.
    #[default]
    Trusted,
    /// The uptime has fallen behind. The doubt ends when the boot ID is read, or when the uptime catches up.
    InDoubt,
}

impl From<bool> for BootTrust {
    fn from(is_in_doubt: bool) -> Self {
        if is_in_doubt { Self::InDoubt } else { Self::Trusted }
    }
}

impl From<BootTrust> for bool {
    fn from(trust: BootTrust) -> Self {
        trust == BootTrust::InDoubt
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UptimeSample {
    pub secs: u64,
    pub at: Time,
}

impl NodeBoot {
    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// Ends the doubt after the boot ID was read. Later uptimes are compared with `current`.
    pub fn settle_doubt(&mut self, current: UptimeSample) {
        self.trust = BootTrust::Trusted;
        self.uptime = Some(current);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trust_is_stored_as_a_flag() {
        for (trust, flag) in [(BootTrust::Trusted, false), (BootTrust::InDoubt, true)] {
            let boot = NodeBoot { trust, ..NodeBoot::default() };
            let stored = format!(r#"{{"id":null,"uptime":null,"is_in_doubt":{flag}}}"#);
            assert_eq!(serde_json::to_string(&boot).expect("JSON"), stored);
            assert_eq!(serde_json::from_str::<NodeBoot>(&stored).expect("a boot"), boot);
        }
    }
}
