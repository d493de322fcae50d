//! What a stop would do now, and what stands in its way.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{StopOptions, StopScope};
use crate::ids::HostName;
use crate::message::Message;
use crate::wait::Wait;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StopPlan {
    pub options: StopOptions,
    pub scope: StopScope,
    /// The hosts that get `noout`.
    pub noout: BTreeSet<HostName>,
    /// Why the stop must not begin. With a deadline it begins all the same, so these are warnings.
    pub obstacles: Vec<Wait>,
    /// Work that ends by itself, such as a backup. It is an obstacle until then.
    pub running_work: Vec<Wait>,
    pub warnings: Vec<Message>,
    pub needs_second_person: bool,
}

impl StopPlan {
    /// Everything that keeps the stop from beginning now.
    pub fn blockers(&self) -> Vec<&Wait> {
        if self.options.within.is_some() {
            return Vec::new();
        }
        self.obstacles.iter().chain(&self.running_work).collect()
    }
}
