//! The last lines of `init`. For a person they lead to the first drain; a script's log gets everything that can be added.

use std::path::Path;

use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::NodeSituation;
use pitlane_model::rules::AutomationMode;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::wait::Wait;

use super::config_dir::ConfigDir;
use super::{InitArgs, backup_access, optional_scripts};
use crate::discover::{DiscoveredCluster, ExistingSetup};
use crate::{GlobalArgs, Printer, check};

pub(super) struct SetupSummary<'a> {
    pub global: &'a GlobalArgs,
    pub found: &'a DiscoveredCluster,
    pub ready: &'a ExistingSetup,
    pub verdicts: &'a [VerdictWithPlan],
    pub situations: &'a [NodeSituation],
    pub config_dir: &'a ConfigDir,
    /// An earlier run has connected the cluster, so a node may be in maintenance.
    pub is_upgrade: bool,
    /// This run or an earlier one had `--cluster-stop`.
    pub may_stop_cluster: bool,
}

impl SetupSummary<'_> {
    /// `token_file` is set if this run made the first token.
    pub(super) fn print(&self, args: &InitArgs, token_file: Option<&Path>, printer: Printer) {
        let is_brief = self.ready.asks_before_moving && !printer.json;
        if self.is_upgrade && !printer.json {
            let version = env!("CARGO_PKG_VERSION");
            printer.print_summary(format!(
                "{} Its roles and scripts are those of pitlane {version}.",
                self.describe_cluster()
            ));
        } else if self.verdicts.is_empty() {
            printer.print_hint(self.describe_cluster());
        } else if is_brief && self.verdicts.iter().all(|judged| judged.verdict.is_clear()) {
            let nodes = format_list(self.verdicts.iter().map(|judged| &judged.verdict.node));
            printer.print_summary(format!("{} Each of {nodes} can be drained now.", self.describe_cluster()));
        } else {
            printer.print_hint(self.describe_cluster());
            check::print_verdict_table(self.verdicts, self.situations, printer);
        }
        // Without the helper or a token, no backup can be listed.
        if let Some(storages) = self.found.backup_storages.as_ref().filter(|_| !is_brief || !self.ready.helper) {
            let ExistingSetup { backup_token_files, helper, .. } = self.ready;
            let text = backup_access::describe_backup_access(storages, backup_token_files, *helper, self.config_dir);
            printer.print_hint(format!("\n{text}"));
        }
        optional_scripts::print_next_steps(self.global, self.ready, !is_brief, printer);
        if self.may_stop_cluster {
            printer.print_hint(message!("[pitlane cluster stop] may disarm HA and switch the nodes off."));
        }
        if let Some(file) = token_file.filter(|_| !is_brief) {
            printer.print_hint(format!("\nYour token for the service is in {}.", file.display()));
        }
        if args.answer.is_some() {
            printer.print_hint("\nThe script's output holds secrets: delete it here and on the node.");
        }
    }

    fn describe_cluster(&self) -> String {
        let nodes = format_count(self.found.nodes.len(), "node");
        format!("Connected: {nodes}, {}.", format_count(self.found.guests, "guest"))
    }

    /// Returns what pitlane cannot read or may not do, unless a node can be drained all the same.
    fn find_missing_access(&self) -> Option<Wait> {
        if self.verdicts.iter().any(|judged| judged.verdict.is_clear()) {
            return None;
        }
        let mut reasons = self.verdicts.iter().flat_map(|judged| judged.verdict.blocking_reasons());
        reasons.find(|reason| matches!(reason, Wait::Access(_)))
    }

    pub(super) fn describe_missing_access(&self) -> Option<Message> {
        let reason = self.find_missing_access()?;
        Some(message!("No node can be drained now: {reason}.\nTo fix it: {}.", reason.remedy()))
    }

    pub(super) fn describe_next_command(&self) -> Message {
        let service = pitlane_config::load_service_config(&self.global.config).ok();
        let config = service.as_ref().and_then(|service| service.find_cluster(self.global.cluster.as_deref()).ok());
        let mut text = match config.map(|config| config.mode) {
            _ if self.is_upgrade || self.find_missing_access().is_some() => message!("Next: [pitlane doctor]"),
            Some(AutomationMode::Approve) => message!("Nothing moves until you say yes.\nNext: [pitlane drain NODE]"),
            Some(AutomationMode::Observe) => {
                message!("To see what a drain would do: [pitlane check NODE]\nTo let it happen, set mode: approve.")
            }
            Some(AutomationMode::Act) | None => message!("Next: [pitlane doctor]"),
        };
        if let Some(monitor) = &self.ready.monitor {
            text.push(message!("\n{}", monitor.describe_outcome(config, &self.global.config)));
        }
        text
    }
}
