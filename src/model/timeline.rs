//! One line of a timeline, as rounds store it and reports show it.

use serde::{Deserialize, Serialize};

use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TimelineEntry {
    pub at: Time,
    pub text: String,
}
