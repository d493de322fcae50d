//! Keeps the readings and the locator LED of another server from being taken for a node's.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::machines::MachineDirectory;
use pitlane_model::seen::PortError;
use pitlane_model::serial_number::is_placeholder_serial;
use pitlane_model::server_identity::{ExpectedServer, IdentityDoubt, ReportedSerials};
use tokio::time::Instant;

use super::error::BmcError;
use super::serial_file::SerialFile;
use super::serial_survey::SerialSurvey;
use super::{BmcAdapter, BmcClient};

/// A check takes as many requests as a poll, so readings without a fault rely on the last one for this long.
pub(super) const CHECK_MAX_AGE: Duration = Duration::from_secs(600);

/// How often a BMC is asked while its silence keeps a serial number unproven. A power order waits three minutes.
const POSSIBLE_TWIN_ASKED_EVERY: Duration = Duration::from_secs(60);

/// What tells the adapter whose server each BMC belongs to.
#[derive(Default)]
pub struct IdentitySettings {
    /// The serial numbers with which every BMC is compared.
    pub machines: MachineDirectory,
    /// Where the serial numbers that the BMCs report are kept over a restart.
    pub serials_dir: Option<PathBuf>,
}

/// Why serial numbers are read. Only a proof must find out whether a matching number is an enclosure's.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SerialPurpose {
    FindContradiction,
    Prove,
    /// To compare them with the number of another node.
    Survey,
}

/// Compares one node's BMC with `jobs.machines` and with the other BMCs.
pub(super) struct IdentityCheck {
    node: NodeName,
    pub machines: Arc<MachineDirectory>,
    nodes_with_bmc: Arc<BTreeSet<NodeName>>,
    pub survey: Arc<SerialSurvey>,
    passed_at: Mutex<Option<Instant>>,
}

impl IdentityCheck {
    pub(super) fn without_serials(node: NodeName) -> Self {
        Self {
            node,
            machines: Arc::default(),
            nodes_with_bmc: Arc::default(),
            survey: Arc::default(),
            passed_at: Mutex::default(),
        }
    }

    pub(super) fn server_with_serial<'a>(&'a self, serial: &'a str) -> ExpectedServer<'a> {
        ExpectedServer { node: &self.node, serial, machines: &self.machines }
    }

    pub(super) fn expected_server(&self) -> ExpectedServer<'_> {
        ExpectedServer::of_node(&self.node, &self.machines)
    }

    /// Fails if the BMC is known to belong to another server. A recent check is not repeated.
    pub(super) async fn refuse_other_server(&self, client: &BmcClient) -> Result<(), BmcError> {
        let is_recent = self.passed_at.lock_ignoring_poison().is_some_and(|at| at.elapsed() < CHECK_MAX_AGE);
        if !is_recent {
            self.compare_with_machines(client).await?;
        }
        if self.survey.find_other_reporter(self.expected_server()).is_some() {
            self.refuse_shared_serial(self.expected_server(), CHECK_MAX_AGE).await?;
        }
        Ok(())
    }

    pub(super) async fn refuse_other_server_now(&self, client: &BmcClient) -> Result<(), BmcError> {
        self.compare_with_machines(client).await?;
        self.refuse_shared_serial(self.expected_server(), CHECK_MAX_AGE).await
    }

    /// Fails if another node's BMC reports the expected number. BMCs that were asked within `max_age` are not read.
    pub(super) async fn refuse_shared_serial(
        &self,
        expected: ExpectedServer<'_>,
        max_age: Duration,
    ) -> Result<(), BmcError> {
        // Nothing relies on a number that proves nothing anyway.
        if expected.identifying_serial().is_err() {
            return Ok(());
        }
        self.survey.ask_other_bmcs(&self.node, &self.machines, max_age).await;
        match self.survey.find_other_reporter(expected) {
            Some(other) => Err(IdentityDoubt::ReportedBy(other).into()),
            None => Ok(()),
        }
    }

    /// Like [`Self::refuse_shared_serial`], but also fails if nothing shows that another BMC has another number.
    pub(super) async fn ensure_serial_is_unique(
        &self,
        expected: ExpectedServer<'_>,
        max_age: Duration,
    ) -> Result<(), BmcError> {
        let is_unproven = self.find_possible_twin(expected).is_some();
        let max_age = if is_unproven { max_age.min(POSSIBLE_TWIN_ASKED_EVERY) } else { max_age };
        self.refuse_shared_serial(expected, max_age).await?;
        match self.find_possible_twin(expected) {
            Some(other) => Err(BmcError::UnprovenSerial(IdentityDoubt::MayBeReportedBy(other))),
            None => Ok(()),
        }
    }

    /// Returns another node that may have the expected number: its BMC has never answered, and it has none configured.
    pub(super) fn find_possible_twin(&self, expected: ExpectedServer<'_>) -> Option<NodeName> {
        // A number that proves nothing anyway is refused for that reason.
        expected.identifying_serial().ok()?;
        let has_configured_serial = |node: &NodeName| {
            let serial = ExpectedServer::of_node(node, &self.machines).serial;
            !serial.is_empty() && !is_placeholder_serial(serial)
        };
        let mut others = self.nodes_with_bmc.iter().filter(|node| **node != self.node);
        others.find(|node| !self.survey.has_answer_of(node) && !has_configured_serial(node)).cloned()
    }

    async fn compare_with_machines(&self, client: &BmcClient) -> Result<(), BmcError> {
        if self.machines.0.values().all(|machine| machine.serial.is_none()) {
            return Ok(());
        }
        *self.passed_at.lock_ignoring_poison() = None;
        let expected = self.expected_server();
        let reported = client.read_serials(expected, SerialPurpose::FindContradiction).await?;
        self.survey.record_serials(&self.node, &reported);
        if let Err(doubt) = expected.prove(&reported)
            && self.is_contradiction(&doubt)
        {
            return Err(doubt.into());
        }
        *self.passed_at.lock_ignoring_poison() = Some(Instant::now());
        Ok(())
    }

    fn is_contradiction(&self, doubt: &IdentityDoubt) -> bool {
        match doubt {
            IdentityDoubt::Different(_) | IdentityDoubt::ReportedBy(_) => true,
            // An inventory may list this very server under a name that is no node's.
            IdentityDoubt::BelongsTo(owner) => {
                self.expected_server().identifying_serial().is_ok()
                    || self.nodes_with_bmc.iter().any(|node| node.as_str().eq_ignore_ascii_case(owner.as_str()))
            }
            IdentityDoubt::NotConfigured
            | IdentityDoubt::Placeholder
            | IdentityDoubt::SharedWith(_)
            | IdentityDoubt::MayBeReportedBy(_)
            | IdentityDoubt::NotItsOwn
            | IdentityDoubt::NotReported => false,
        }
    }
}

impl BmcClient {
    pub(super) async fn read_serials(
        &self,
        expected: ExpectedServer<'_>,
        purpose: SerialPurpose,
    ) -> Result<ReportedSerials, BmcError> {
        match self {
            Self::Redfish(redfish) => redfish.read_serials(expected, purpose).await,
            Self::Ipmi(ipmi) => ipmi.read_serials().await,
        }
    }
}

impl BmcAdapter {
    #[must_use]
    pub fn with_identity_checks(mut self, settings: IdentitySettings) -> Self {
        let machines = Arc::new(settings.machines);
        let nodes_with_bmc: Arc<BTreeSet<NodeName>> = Arc::new(self.machines.keys().cloned().collect());
        let mut survey = SerialSurvey::default();
        for (node, bmc) in &self.machines {
            let file = settings.serials_dir.as_deref().map(|dir| SerialFile::new(dir, node, &bmc.config));
            survey.add_bmc(node, Arc::clone(&bmc.controller), file);
        }
        let survey = Arc::new(survey);
        for (node, bmc) in &mut self.machines {
            bmc.identity = Arc::new(IdentityCheck {
                node: node.clone(),
                machines: Arc::clone(&machines),
                nodes_with_bmc: Arc::clone(&nodes_with_bmc),
                survey: Arc::clone(&survey),
                passed_at: Mutex::default(),
            });
        }
        self
    }

    /// Reads the serial numbers at the node's address, whichever server has it.
    ///
    /// # Errors
    /// The BMC cannot be read, or another one reports the node's number.
    pub async fn read_serials(&self, node: &NodeName) -> Result<ReportedSerials, PortError> {
        let bmc = self.bmc_of_node(node)?;
        bmc.identity.refuse_shared_serial(bmc.identity.expected_server(), CHECK_MAX_AGE).await?;
        Ok(bmc.controller.read_serials(bmc.identity.expected_server(), SerialPurpose::Prove).await?)
    }

    pub(super) async fn checked_client(&self, node: &NodeName) -> Result<&BmcClient, PortError> {
        let bmc = self.bmc_of_node(node)?;
        bmc.identity.refuse_other_server(&bmc.controller).await?;
        Ok(&*bmc.controller)
    }
}
