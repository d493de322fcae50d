//! The download of a node's packages before its drain.

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PackageDownload {
    pub node: NodeName,
    /// The hash of the upgrade that the packages belong to.
    pub hash: String,
    pub stage: DownloadStage,
    pub failure_count: u32,
    /// Why the last attempt failed.
    pub failure: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "stage")]
pub enum DownloadStage {
    Due,
    /// `since` is part of the job's ID.
    Requested {
        since: Time,
        sent_at: Time,
    },
    Failed {
        at: Time,
    },
    Done,
}
