//! Where cards and plans come from: the service, or with `--offline` its store.

use pitlane_model::recovery::{Advice, RecoveryQuery, RecoveryView};

use super::client::Client;
use super::exit::{Exit, Stop};
use super::{Global, Local, Say, state_dir};

const WITHOUT_SERVICE: &str = "This plan was read without the service, so it does not follow what you do, and `pitlane recovery \
    begin`, `off`, `done` and `skip` need the service. Where the commands are comments, remove the # only when the cluster has quorum \
    and you have seen that the node is off. Leave out guests that you have brought back already.";

pub struct RecoverySource<'a> {
    pub global: &'a Global,
    pub local: &'a dyn Local,
    pub offline: bool,
}

impl RecoverySource<'_> {
    pub async fn read(&self, query: &RecoveryQuery, say: Say) -> Result<RecoveryView, Stop> {
        if self.offline {
            return self.read_store(query, say).await;
        }
        let parameter = match query {
            RecoveryQuery { node: Some(node), .. } => format!("?node={node}"),
            RecoveryQuery { trial: Some(guest), .. } => format!("?trial={guest}"),
            RecoveryQuery { .. } => String::new(),
        };
        let answer = Client::new(self.global)?.get(&format!("/api/v1/recovery{parameter}")).await;
        answer.map_err(|stop| match stop.exit {
            Exit::Unseen => {
                Stop::new(stop.exit, format!("{stop}. With --offline this is read from the store"))
            }
            _ => stop,
        })
    }

    async fn read_store(&self, query: &RecoveryQuery, say: Say) -> Result<RecoveryView, Stop> {
        let (state, service) = (state_dir(self.global)?, pitlane_config::serve(&self.global.config));
        let config = match &service {
            Ok(service) => Some(
                service.cluster(self.global.cluster.as_deref()).map_err(|why| Stop::new(Exit::Usage, why))?,
            ),
            // On a laptop the configuration may name secrets that stayed on the dead machine.
            Err(_) => {
                say.hint(
                    "The configuration cannot be used (pitlane config check says why): the cluster is not asked, and the \
                     settings under `recovery` are left out.",
                );
                None
            }
        };
        if config.is_some_and(|config| !config.rules.recovery.enabled) {
            return Err(Stop::new(
                Exit::Failed,
                "there is no recovery plan, because recovery.enabled is false",
            ));
        }
        let mut view = self.local.recovery(&state, config, query).await?;
        if view.read_at.is_none() {
            let text = "the store has no saved guest configurations; the service saves them while it sees the cluster";
            return Err(Stop::new(Exit::Unseen, text));
        }
        match (&query.node, &mut view.plan) {
            (Some(node), None) => return Err(Stop::new(Exit::Failed, format!("there is no node {node}"))),
            (_, Some(plan)) => plan.first.insert(0, Advice::new(WITHOUT_SERVICE, [])),
            (None, None) => {}
        }
        Ok(view)
    }
}
