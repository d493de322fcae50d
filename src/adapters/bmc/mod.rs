//! The machines' management controllers, each by the protocol that it speaks.
//!
//! Nothing here switches a machine's power: it reads, and it switches lamps. Controllers are slow, so they are read in the
//! background, and each look gets the last answer with its time.

mod background;
mod error;
mod exclusive;
mod ipmi;
mod redfish;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use background::Background;
pub use error::BmcError;
pub use ipmi::IpmiConfig;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{BmcView, Inventory, LocateTarget};
use pitlane_model::reach::Call;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::Switch;
use pitlane_ports::{Bmc, Clock};
pub use redfish::RedfishConfig;

/// One whole list of parts: a drive may take eleven seconds, a first list of sensors minutes.
const LIST_MAX: Duration = Duration::from_secs(420);
/// Lists begin so far apart.
const LIST_APART: Duration = Duration::from_secs(60);
/// Power and lamps, while a list is read beside it.
const VIEW_MAX: Duration = Duration::from_secs(120);
const VIEW_APART: Duration = Duration::from_secs(5);

/// What pitlane can say to controllers. Nothing of it switches power.
pub fn statement() -> Vec<Call> {
    [redfish::statement(), ipmi::statement()].concat()
}

/// How one machine's controller is reached.
#[derive(Clone, Debug)]
pub enum BmcConfig {
    Redfish(RedfishConfig),
    Ipmi(IpmiConfig),
}

enum Controller {
    Redfish(Box<redfish::Redfish>),
    Ipmi(ipmi::Ipmi),
}

impl Controller {
    async fn look(&self) -> Result<BmcView, BmcError> {
        match self {
            Self::Redfish(redfish) => redfish.look().await,
            Self::Ipmi(ipmi) => ipmi.look().await,
        }
    }

    async fn inventory(&self) -> Result<Inventory, BmcError> {
        match self {
            Self::Redfish(redfish) => redfish.inventory().await,
            Self::Ipmi(ipmi) => ipmi.inventory().await,
        }
    }
}

struct Machine {
    controller: Arc<Controller>,
    view: Background<BmcView>,
    parts: Background<Inventory>,
}

/// Every controller that pitlane may ask.
pub struct Bmcs {
    machines: BTreeMap<NodeName, Machine>,
    clock: Arc<dyn Clock>,
}

impl Bmcs {
    /// Nothing is sent yet. `private`: our own directory, for the files that keep passwords off the command line.
    ///
    /// # Errors
    /// A matter of configuration: addresses, certificates, files.
    pub fn new(
        nodes: BTreeMap<NodeName, BmcConfig>,
        private: PathBuf,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, BmcError> {
        let machine = |(node, config): (NodeName, BmcConfig)| {
            let controller = match config {
                BmcConfig::Redfish(config) => Controller::Redfish(Box::new(redfish::Redfish::new(config)?)),
                BmcConfig::Ipmi(config) => Controller::Ipmi(ipmi::Ipmi::new(&node, config, &private)?),
            };
            let machine = Machine {
                controller: Arc::new(controller),
                view: Background::new(VIEW_APART, clock.clone()),
                parts: Background::new(LIST_APART, clock.clone()),
            };
            Ok::<_, BmcError>((node, machine))
        };
        let machines = nodes.into_iter().map(machine).collect::<Result<_, _>>()?;
        Ok(Self { machines, clock })
    }

    fn machine(&self, node: &NodeName) -> Result<&Machine, Trouble> {
        let none = || Trouble::NotConfigured(format!("no BMC of {node} is configured"));
        self.machines.get(node).ok_or_else(none)
    }

    /// Power and locate LEDs, read while the caller waits.
    pub async fn read_view(&self, node: &NodeName) -> Seen<BmcView> {
        match self.machine(node) {
            Ok(machine) => seen(&*self.clock, machine.controller.look()).await,
            Err(why) => why.into(),
        }
    }

    /// The parts, read while the caller waits: minutes.
    pub async fn read_parts(&self, node: &NodeName) -> Seen<Inventory> {
        match self.machine(node) {
            Ok(machine) => seen(&*self.clock, machine.controller.inventory()).await,
            Err(why) => why.into(),
        }
    }
}

#[async_trait]
impl Bmc for Bmcs {
    async fn look(&self, node: &NodeName) -> Seen<BmcView> {
        let machine = match self.machine(node) {
            Ok(machine) => machine,
            Err(why) => return why.into(),
        };
        let (controller, clock) = (machine.controller.clone(), self.clock.clone());
        machine.view.last(|| async move { seen(&*clock, controller.look()).await })
    }

    async fn inventory(&self, node: &NodeName) -> Seen<Inventory> {
        let machine = match self.machine(node) {
            Ok(machine) => machine,
            Err(why) => return why.into(),
        };
        let (controller, clock) = (machine.controller.clone(), self.clock.clone());
        machine.parts.last(|| async move { seen(&*clock, controller.inventory()).await })
    }

    async fn locate(&self, node: &NodeName, target: &LocateTarget, to: Switch) -> Result<(), Trouble> {
        let machine = self.machine(node)?;
        machine.view.forget();
        let switched = match &*machine.controller {
            Controller::Redfish(redfish) => redfish.locate(target, to).await,
            Controller::Ipmi(ipmi) => ipmi.locate(target, to).await,
        };
        // Whatever became of it: what was read of the lamps meanwhile tells nothing.
        machine.view.forget();
        Ok(switched?)
    }
}

async fn seen<T>(clock: &dyn Clock, answer: impl Future<Output = Result<T, BmcError>>) -> Seen<T> {
    // Dated before the question, so that its age is never understated.
    let at = clock.now();
    match answer.await {
        Ok(value) => Seen::known(value, at),
        Err(why) => Trouble::from(why).into(),
    }
}
