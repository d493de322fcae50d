//! What `init` offers a person after the verdicts: newer policies, automatic repairs, the start of the service, and a drill.

use crate::systemd_unit::has_unit;
use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};

use super::own_certificate::{AUTHORITY_FILE, is_made_by_init};
use super::repairs::{CurrentConfig, RepairDialogue};
use super::service_start::offer_service_start;
use super::shipped_policies::offer_shipped_policies;
use super::summary::SetupSummary;
use super::terminal::TerminalQuestions;
use super::unfinished::UnfinishedRun;
use super::{InitRun, monitor};
use crate::client::{ServiceClient, default_token_file, may_service_listen};
use crate::drill;
use crate::exit::{CliError, CliExit, CliResult};

pub(super) struct SetupEnding<'a> {
    pub run: InitRun<'a>,
    pub summary: SetupSummary<'a>,
    /// The output of the setup script.
    pub sections: &'a BTreeMap<String, String>,
    pub unfinished: UnfinishedRun,
    /// This run has changed something that a running service does not have yet.
    pub has_changed_files: bool,
}

impl SetupEnding<'_> {
    pub(super) async fn offer_repairs_and_service(mut self) -> CliResult {
        let InitRun { global, printer, .. } = self.run;
        if let Some((config, has_new_answers)) = self.ask_about_repairs().await? {
            if has_new_answers {
                printer.print_hint(format!("\nYour answers are in {}.", global.config.display()));
            }
            if has_new_answers && self.unfinished.is_brief {
                printer.print_hint(
                    "To change one, to use a certificate of your own, or to let a failed fan drain its node unasked, run \
                     this command again.",
                );
            }
            if has_new_answers || (config.reaches_people() && has_unit() && !may_service_listen(global).await) {
                return self.offer_service_and_drill(&config).await;
            }
        }

        let ready = self.summary.ready;
        let needs_service = ready.update_key || ready.restore_key || ready.monitor.is_some();
        let should_offer = self.has_changed_files && (needs_service || may_service_listen(global).await);
        if should_offer && offer_service_start(global, false, printer).await? {
            printer.print_hint(message!("The service runs. Next: [pitlane doctor]"));
        } else {
            printer.print_hint(self.summary.describe_next_command());
        }
        self.unfinished.finish().map(|()| CliExit::Done)
    }

    /// Returns the configuration, and whether it has new answers.
    async fn ask_about_repairs(&mut self) -> Result<Option<(CurrentConfig, bool)>, CliError> {
        let InitRun { global, config_dir, backend, printer, .. } = self.run;
        let Some(config) = CurrentConfig::load(&global.config) else {
            printer.print_hint(message!(
                "The questions about automatic repairs are left out, because the configuration has mistakes, or several \
                 clusters. See [pitlane config check]"
            ));
            return Ok(None);
        };

        let has_usual_policies = config.loaded.file.policies.as_ref().is_some_and(|dir| dir.ends_with("policies"));
        if has_usual_policies && !self.unfinished.is_first {
            let policies = config.loaded.rules.policies.iter();
            let policies = Vec::from_iter(policies.map(|policy| (policy.name.as_str(), policy.respond.mode)));
            self.has_changed_files |= offer_shipped_policies(config_dir, &policies, &mut TerminalQuestions).await?;
        }

        let mut dialogue = RepairDialogue {
            config_file: &global.config,
            config_dir,
            has_written: self.unfinished.was_saved() && config.reaches_people(),
            config,
            cluster: self.summary.found,
            script_output: self.sections,
            has_asked_for_bmcs: self.summary.ready.monitor.is_some(),
            backend,
            unfinished: &mut self.unfinished,
            questions: &mut TerminalQuestions,
        };
        dialogue.ask_all_parts().await?;
        Ok(Some((dialogue.config, dialogue.has_written)))
    }

    async fn offer_service_and_drill(&self, config: &CurrentConfig) -> CliResult {
        let InitRun { global, printer, .. } = self.run;
        let Some(node) = self.choose_node_for_drill(config) else { return Ok(CliExit::Done) };
        let watches_itself = config.loaded.rules.monitor.is_watching_bmcs();
        let needs_rules = config.loaded.prometheus.is_some() && !watches_itself;
        let with_drill = !needs_rules && config.reaches_people();

        let is_running = offer_service_start(global, with_drill, printer).await?;
        self.unfinished.finish()?;
        if is_running {
            printer.print_hint(self.describe_web_ui(config));
        }
        if needs_rules {
            printer.print_hint(message!(
                "For a drill to pass, Prometheus needs the file that [pitlane files hardware.rules.yaml] prints: \
                 docs/start/put-into-service.md#with-prometheus"
            ));
        }
        if !is_running || !with_drill {
            printer.print_hint(message!("Then: [pitlane drill {node}]"));
            return Ok(CliExit::Done);
        }

        let result = drill::test_links(ServiceClient::new(global)?, &node, drill::DEFAULT_TIMEOUT, printer).await;
        if result != Ok(CliExit::Done) {
            printer.print_hint(message!("The setup is complete. To run the drill again: [pitlane drill {node}]"));
        }
        result
    }

    /// Prefers a node whose fans the monitor reads.
    fn choose_node_for_drill(&self, config: &CurrentConfig) -> Option<NodeName> {
        let members = Vec::from_iter(self.summary.found.nodes.keys());
        let of_this_run =
            self.summary.ready.monitor.as_ref().and_then(|monitor| monitor.list_watched_nodes().pop_first());
        let watched =
            of_this_run.cloned().or_else(|| monitor::find_watched_node(&config.loaded, &members, self.sections));
        let clear = self.summary.verdicts.iter().map(|judged| &judged.verdict).find(|verdict| verdict.is_clear());
        watched.or_else(|| clear.map(|verdict| &verdict.node).or(members.first().copied()).cloned())
    }

    fn describe_web_ui(&self, config: &CurrentConfig) -> Message {
        let http = &config.loaded.http;
        let scheme = if http.tls.is_some() { "https" } else { "http" };
        let url = http.public_url.clone().unwrap_or_else(|| format!("{scheme}://{}", http.listen));
        let token = default_token_file().map(|file| format!("; sign in with the token in {}", file.display()));
        let mut text = message!("The service runs. Its web UI is at {url}{}.", token.unwrap_or_default());

        let dir = self.run.config_dir;
        if http.public_url.is_some() && is_made_by_init(dir) {
            let authority = dir.path(AUTHORITY_FILE).display().to_string();
            text.push(message!(" Browsers and phones warn of its certificate until they trust {authority}."));
        }
        text
    }
}
