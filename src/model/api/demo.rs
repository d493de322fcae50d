//! What a user can make happen in `pitlane demo --serve`, and the emails that its customers received.

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::time::Time;

/// The nodes that the scenarios use if the user names none. They differ, so that the scenarios can follow each other.
pub const BROKEN_FAN_NODE: &str = "pve2";
pub const BROKEN_DISK_NODE: &str = "pve1";
pub const KILLED_NODE: &str = "pve3";
/// The only node on which customers own guests that a drain interrupts.
pub const MAINTENANCE_NODE: &str = "pve5";
/// A VM outside HA on the node whose fan breaks.
pub const HANGING_GUEST: GuestId = GuestId(204);

/// The body of `POST /api/v1/demo/scenarios`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "scenario")]
pub enum DemoScenario {
    BreakFan {
        node: NodeName,
    },
    BreakDisk {
        node: NodeName,
    },
    /// Leaves the part broken when the next repair is reported as done.
    BreakRepair,
    /// Makes [`HANGING_GUEST`] hang after its next move.
    HangGuest,
    KillNode {
        node: NodeName,
    },
    /// Kills a majority of the nodes.
    LoseQuorum,
    ReviveNode {
        node: NodeName,
    },
    /// Runs the recovery commands of this guest, or of every guest that is ready.
    RestoreGuest {
        guest: Option<GuestId>,
    },
    /// Runs the commands that migrate the recovered guests back to this node.
    FailBack {
        node: NodeName,
    },
    PlanMaintenance {
        node: NodeName,
    },
    RollingUpdate,
    /// Moves the clock to the next step of a schedule: its plan, or else the date of that plan.
    ScheduledUpdate,
    NewPackages,
    /// Makes the next installation fail.
    BreakUpdate,
    /// Moves the clock forward by a duration as people type it, such as `2d`.
    Skip {
        time: String,
    },
}

/// What a scenario has done, and how to go on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemoOutcome {
    pub text: String,
    /// The commands to try next.
    pub next: Vec<String>,
    /// The path of the web page that shows the result.
    pub page: String,
}

/// An email in a simulated customer's mailbox.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemoMail {
    pub id: String,
    pub at: Time,
    pub to: String,
    pub subject: String,
    pub body: String,
    /// The URL of the page on which the customer answers.
    pub link: String,
}

/// The response of `GET /api/v1/demo/mails`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemoMails {
    /// The address of the customers' pages, with which the links in the emails begin.
    pub site: String,
    /// Oldest first.
    pub mails: Vec<DemoMail>,
}

crate::impl_to_json!(DemoScenario, DemoOutcome, DemoMails);
