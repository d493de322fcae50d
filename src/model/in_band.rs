//! Why a node's own BMC cannot be asked through the root helper. None of these says anything about the BMC's health.

use serde::{Deserialize, Serialize};

use crate::message::{Message, message};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InBandObstacle {
    NodeOffline,
    /// The node is online again, and its sensors have not been read since.
    NodeStarting,
    NoDevice,
    NoPackage,
    /// The module `ipmi_watchdog` is loaded, and nobody has accepted reads beside it.
    Watchdog,
    NoHelper,
    OldHelper,
    /// The node refuses the key, has another host key, or is not the member that was meant.
    AccessRefused,
    HelperSilent,
}

impl InBandObstacle {
    pub fn reason(self) -> &'static str {
        match self {
            Self::NodeOffline => "the node is offline, and its BMC is read through it",
            Self::NodeStarting => "the node has just come online, and its BMC has not been read since",
            Self::NoDevice => "the node has no BMC, or its IPMI interface is switched off",
            Self::NoPackage => "freeipmi-tools is not installed on the node",
            Self::Watchdog => "ipmi_watchdog is loaded on the node, so a slow read of its BMC could reset it",
            Self::NoHelper => "the root helper is not set up on the node",
            Self::OldHelper => "the root helper on the node is too old to read its BMC",
            Self::AccessRefused => "the root helper on the node cannot be used",
            Self::HelperSilent => "the root helper on the node does not answer",
        }
    }

    pub fn remedy(self) -> Message {
        match self {
            Self::NodeOffline => message!("wait until it is back, or add its BMC to bmc.nodes"),
            Self::NodeStarting => message!("wait a few minutes"),
            Self::NoDevice => message!("if it has a BMC, switch on its host interface (KCS), or add it to bmc.nodes"),
            Self::NoPackage => message!("run [$ apt-get install freeipmi-tools] on the node"),
            Self::Watchdog => {
                message!("to accept that, run [pitlane init root@NODE] again; or add its BMC to bmc.nodes")
            }
            Self::NoHelper | Self::OldHelper => message!("run [pitlane init] again"),
            Self::AccessRefused => message!("check its address in hand.members, or run [pitlane init] again"),
            Self::HelperSilent => message!("check that pitlane reaches the node over SSH"),
        }
    }

    /// The reason, with the remedy if it does not pass by itself.
    pub fn describe(self) -> String {
        if self.is_lack_of_setup() { format!("{}; {}", self.reason(), self.remedy()) } else { self.reason().to_owned() }
    }

    /// Whether it lasts until somebody changes the node's setup. Until then, the node is like one without a BMC.
    pub fn is_lack_of_setup(self) -> bool {
        match self {
            Self::NoDevice | Self::NoPackage | Self::Watchdog | Self::NoHelper | Self::OldHelper => true,
            Self::NodeOffline | Self::NodeStarting | Self::AccessRefused | Self::HelperSilent => false,
        }
    }
}
