//! Reads recovery cards and plans from the service, from the cluster while no service runs, or with `--offline` from
//! the store.

use pitlane_model::api::recovery::{RecoveryInstruction, RecoveryQuery, RecoveryView};
use pitlane_model::message::message;

use crate::client::ServiceClient;
use crate::command_loop::{LookAt, WithoutService};
use crate::exit::{CliError, CliExit};
use crate::systemd_unit::instructions_for_starting_service;
use crate::{GlobalArgs, LocalBackend, Printer, store_location};

pub(crate) struct RecoverySource<'a> {
    pub global: &'a GlobalArgs,
    pub local: &'a dyn LocalBackend,
    pub offline: bool,
}

impl RecoverySource<'_> {
    pub(crate) async fn read_view(&self, query: &RecoveryQuery, printer: Printer) -> Result<RecoveryView, CliError> {
        if self.offline {
            return self.read_view_from_store(query, printer).await;
        }
        let parameter = match query {
            RecoveryQuery { node: Some(node), .. } => format!("?node={node}"),
            RecoveryQuery { trial: Some(guest), .. } => format!("?trial={guest}"),
            RecoveryQuery { .. } => String::new(),
        };
        let explain = |stop: CliError| match stop.exit {
            CliExit::Unseen => CliError::new(stop.exit, message!("{stop}. With --offline this is read from the store")),
            _ => stop,
        };
        let without_service = WithoutService::look_at(LookAt::Backups);
        let client = ServiceClient::with_fallback(self.global, self.local, without_service).await.map_err(explain)?;
        let answer: Result<RecoveryView, _> = client.get_json(&format!("/api/v1/recovery{parameter}")).await;
        client.close().await;
        let mut view = answer.map_err(explain)?;
        if let Some(plan) = view.plan.as_mut().filter(|_| !client.has_service()) {
            plan.first.insert(0, describe_plan_without_service());
        }
        Ok(view)
    }

    async fn read_view_from_store(&self, query: &RecoveryQuery, printer: Printer) -> Result<RecoveryView, CliError> {
        let state = store_location(self.global)?;
        let service = pitlane_config::load_usable_service_config(&self.global.config);
        let config = match &service {
            Ok(service) => Some(
                service
                    .find_cluster(self.global.cluster.as_deref())
                    .map_err(|why| CliError::new(CliExit::Usage, why))?,
            ),
            // Continue without the configuration. This command may be running on a laptop because pitlane's machine has
            // failed, and the secret files may exist only on that machine.
            Err(_) => {
                printer.print_hint(
                    message!(
                        "The configuration cannot be used ([pitlane config check] says why): the cluster is not asked, and the \
                     settings under `recovery` are left out."
                    ),
                );
                None
            }
        };
        if config.is_some_and(|config| !config.rules.recovery.enabled) {
            return Err(CliError::new(CliExit::Failed, "there is no recovery plan, because recovery.enabled is false"));
        }
        let mut view = self.local.offline_recovery_view(&state, config, query).await?;
        if view.read_at.is_none() {
            let text =
                "the store has no saved guest configurations; the service saves them while it can read the cluster";
            return Err(CliError::new(CliExit::Unseen, text));
        }
        match (&query.node, &mut view.plan) {
            (Some(node), None) => return Err(CliError::new(CliExit::Failed, format!("there is no node {node}"))),
            (_, Some(plan)) => plan.first.insert(0, describe_plan_without_service()),
            (None, None) => {}
        }
        Ok(view)
    }
}

fn describe_plan_without_service() -> RecoveryInstruction {
    let text = message!(
        "This plan was read without the service, so it does not follow what you do, and the steps `begin`, \
         `off`, `done` and `skip` need the service. Where the commands are comments, remove the # only when the cluster \
         has quorum and you have seen that the node is off. Leave out guests that you have brought back already. To \
         start the service: {}",
        instructions_for_starting_service()
    );
    RecoveryInstruction::new(text, [])
}
