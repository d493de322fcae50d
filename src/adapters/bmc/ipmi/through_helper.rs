//! Runs FreeIPMI's read commands on a node, through its root helper and the kernel's IPMI driver. The BMC then needs no
//! address, account or route. The helper knows each command by a name, and has none that changes anything.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::in_band::InBandObstacle;
use pitlane_model::seen::PortError;

use super::capture::CaptureMode;
use super::{IpmiClient, IpmiCommand, IpmiConfig, IpmiInvocation, SENSORS, SERIALS, firmware, monitor, power};
use crate::bmc::error::BmcError;
use crate::child::{ChildError, ChildOutput};
use crate::helper_calls::{HelperConfig, HelperError, HelperMember, HelperVerb, is_safe_as_argument};

/// How long the helper lets a read take, which includes the wait for an earlier one.
const HELPER_READ_LIMIT: Duration = Duration::from_secs(400);

const EXIT_TOO_SLOW: i32 = 4;
const EXIT_NO_DEVICE: i32 = 5;
const EXIT_NO_PACKAGE: i32 = 6;
const EXIT_WATCHDOG: i32 = 7;
/// The codes of ssh, the shell and the helper that all verbs share. The helper passes none of them on from FreeIPMI.
const EXITS_BEFORE_THE_READ: [i32; 5] = [2, 3, 126, 127, 255];

const NAMED_READS: [(&str, IpmiCommand); 9] = [
    ("readings", monitor::SENSOR_READINGS),
    ("definitions", monitor::SENSOR_DEFINITIONS),
    ("slots", SENSORS),
    ("parts", SERIALS),
    ("server", power::OWN_SERIALS),
    ("device", firmware::DEVICE_ID),
    ("system", firmware::SYSTEM_INFO),
    ("log", monitor::LOG_RECORDS),
    ("overview", monitor::LOG_OVERVIEW),
];

/// How the members' own BMCs are reached.
#[derive(Clone, Debug)]
pub struct InBandAccess {
    pub helper: HelperConfig,
    /// The deadline for one command. The helper goes on without its caller, so a slow first list is not lost.
    pub read_timeout: Duration,
}

impl InBandAccess {
    /// It ends after the helper's own limit, so that a silent BMC can be told from a silent node.
    pub const FULL_READ_TIMEOUT: Duration = HELPER_READ_LIMIT.saturating_add(Duration::from_secs(10));
}

/// The helper of one node. No other member is ever asked, because it would answer for its own server.
pub(super) struct NodeHelper {
    access: Arc<InBandAccess>,
    member: HelperMember,
}

impl IpmiClient {
    pub(in crate::bmc) fn through_helper(access: Arc<InBandAccess>, member: HelperMember) -> Self {
        Self {
            config: IpmiConfig::default(),
            account_file: Default::default(),
            cache_dir: Default::default(),
            helper: Some(NodeHelper { access, member }),
            bmc_lock: Arc::default(),
            monitor_cache: Mutex::default(),
            capture: CaptureMode::Off,
        }
    }
}

impl NodeHelper {
    /// Returns FreeIPMI's own output and exit code.
    pub(super) async fn run_read(&self, invocation: &IpmiInvocation<'_>) -> Result<ChildOutput, BmcError> {
        let (program, _) = invocation.command;
        let Some((name, _)) = NAMED_READS.iter().find(|(_, command)| *command == invocation.command) else {
            return Err(BmcError::NotOffered(format!("{program} through the root helper")));
        };
        let node = self.member.node.as_str();
        if !is_safe_as_argument(node) {
            return Err(HelperError::NotAName(node.to_owned()).into());
        }

        let id = invocation.record_id.map(|id| id.to_string());
        let verb = HelperVerb::IpmiRead { node, name, id: id.as_deref() };
        let output = self.access.helper.run_verb(&self.member, verb, self.access.read_timeout).await?;

        match output.rc {
            EXIT_TOO_SLOW => Err(BmcError::TooSlow(HELPER_READ_LIMIT)),
            EXIT_NO_DEVICE => Err(BmcError::InBand(InBandObstacle::NoDevice.into())),
            EXIT_NO_PACKAGE => Err(BmcError::InBand(InBandObstacle::NoPackage.into())),
            EXIT_WATCHDOG => Err(BmcError::InBand(InBandObstacle::Watchdog.into())),
            rc if EXITS_BEFORE_THE_READ.contains(&rc) => {
                Err(HelperError::from_output(&self.member.node, verb.to_args()[0], &output).into())
            }
            _ if output.stdout.len() > invocation.output_max => {
                Err(BmcError::Program { program, source: ChildError::TooLarge { max: invocation.output_max } })
            }
            _ => Ok(output),
        }
    }
}

impl From<HelperError> for BmcError {
    fn from(error: HelperError) -> Self {
        let obstacle = match error {
            HelperError::Usage { .. } => return Self::InBand(InBandObstacle::OldHelper.into()),
            HelperError::NoMembers | HelperError::NotInstalled { .. } => {
                return Self::InBand(InBandObstacle::NoHelper.into());
            }
            HelperError::KeyRefused { .. }
            | HelperError::WrongHostKey { .. }
            | HelperError::Refused { .. }
            | HelperError::NotAName(_) => InBandObstacle::AccessRefused,
            HelperError::NoMemberLeft(_)
            | HelperError::Ssh { .. }
            | HelperError::Connection { .. }
            | HelperError::Tool { .. }
            | HelperError::ToolTooSlow { .. }
            | HelperError::TooSlow { .. }
            | HelperError::BadResponse { .. } => InBandObstacle::HelperSilent,
        };
        Self::InBand(PortError::InBand(obstacle, PortError::from(error).message().to_owned()))
    }
}
