//! What `init` offers a person after the verdicts: automatic repairs, the start of the service, and a drill.

use std::collections::BTreeMap;

use pitlane_config::ClusterConfig;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};

use super::config_output::write_repairs;
use super::repairs::RepairDialogue;
use super::service_start::{offer_drill, offer_service_start};
use super::summary::SetupSummary;
use crate::client::{default_token_file, may_service_listen};
use crate::discover::{ExistingSetup, render_config_yaml};
use crate::exit::{CliExit, CliResult};
use crate::proxmox_section::ProxmoxSection;
use crate::{LocalBackend, Printer};

pub(super) struct SetupEnding<'a> {
    pub summary: SetupSummary<'a>,
    pub proxmox: &'a ProxmoxSection,
    /// The output of the setup script.
    pub sections: &'a BTreeMap<String, String>,
    /// The configuration's text, if this run has created the file.
    pub own_text: Option<&'a str>,
    /// This run has added lines to an existing configuration.
    pub has_new_lines: bool,
    pub backend: &'a dyn LocalBackend,
}

impl SetupEnding<'_> {
    pub(super) async fn offer_repairs_and_service(&self, printer: Printer) -> CliResult {
        let SetupSummary { global, found, config_dir, .. } = self.summary;
        let mut setup = self.summary.ready.clone();
        if let Some(config) = self.load_config() {
            let dialogue = RepairDialogue {
                config: &config,
                config_dir,
                is_new_config: self.own_text.is_some(),
                members: &Vec::from_iter(found.nodes.keys()),
                script_output: self.sections,
                backend: self.backend,
            };
            dialogue.offer_repairs(&mut setup).await?;
        }

        let text = render_config_yaml(found, self.proxmox, &setup);
        if write_repairs(global, config_dir, &text, self.own_text, &setup).await? {
            printer.print_hint(format!("\nYour answers are in {}.", global.config.display()));
            return self.offer_service_and_drill(&setup, printer).await;
        }

        let needs_service = setup.update_key || setup.restore_key || setup.monitor.is_some();
        let should_offer = self.has_new_lines && (needs_service || may_service_listen(global).await);
        if should_offer && offer_service_start(global, printer).await? {
            printer.print_hint(message!("The service runs. Next: [pitlane doctor]"));
        } else {
            printer.print_hint(self.summary.describe_next_command());
        }
        Ok(CliExit::Done)
    }

    /// Returns `None` if the configuration has mistakes, or is that of a fleet.
    fn load_config(&self) -> Option<ClusterConfig> {
        pitlane_config::load_cluster_config(&self.summary.global.config).ok()
    }

    async fn offer_service_and_drill(&self, setup: &ExistingSetup, printer: Printer) -> CliResult {
        let global = self.summary.global;
        let Some(node) = self.choose_node_for_drill(setup) else { return Ok(CliExit::Done) };
        let condition = if setup.repairs.as_ref().is_some_and(|repairs| repairs.has_prometheus()) {
            message!(
                "\nFor the drill to pass, Prometheus needs the file that [pitlane files hardware.rules.yaml] prints: \
                 docs/start/put-into-service.md#with-prometheus"
            )
        } else {
            Message::new()
        };

        if !offer_service_start(global, printer).await? {
            printer.print_hint(message!("Then: [pitlane drill {node}]{condition}"));
            return Ok(CliExit::Done);
        }
        printer.print_hint(self.describe_web_ui());

        let result = offer_drill(global, node, condition, printer).await;
        if !matches!(result, Some(Ok(CliExit::Done))) {
            printer.print_hint(message!("The setup is complete. To run the drill: [pitlane drill {node}]"));
        }
        result.unwrap_or(Ok(CliExit::Done))
    }

    /// Prefers a node whose fans the monitor reads.
    fn choose_node_for_drill<'a>(&'a self, setup: &'a ExistingSetup) -> Option<&'a NodeName> {
        let watched = setup.monitor.as_ref().and_then(|monitor| monitor.list_watched_nodes().pop_first());
        let clear = self.summary.verdicts.iter().map(|judged| &judged.verdict).find(|verdict| verdict.is_clear());
        watched.or(clear.map(|verdict| &verdict.node)).or(self.summary.found.nodes.keys().next())
    }

    fn describe_web_ui(&self) -> Message {
        let Some(config) = self.load_config() else { return "The service runs.".into() };
        let url = config.http.public_url.clone().unwrap_or_else(|| format!("http://{}", config.http.listen));
        let token = default_token_file().map(|file| format!("; sign in with the token in {}", file.display()));
        message!("The service runs. Its web UI is at {url}{}.", token.unwrap_or_default())
    }
}
