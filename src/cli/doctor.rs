//! `doctor`: is everything still there that pitlane needs? What is missing, what may be taken away, and what could be added,
//! also since the last version. It only asks; `config check --send` also sends a notice to each channel.

mod privileges;

use std::path::Path;

use pitlane_config::{Config, shipped};
use pitlane_model::shown::Status;
use pitlane_model::time::Time;
use pitlane_model::words::list;
use serde::Serialize;

use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::{Global, Local, Say, local, unit};
use crate::ConfigCommand;

/// Each a sentence with its remedy.
#[derive(Debug, Default, Serialize)]
struct Findings {
    works: Vec<String>,
    missing: Vec<String>,
    /// Pinned certificates whose renewal is not imminent.
    expiring: Vec<String>,
    too_much: Vec<String>,
    could_be_added: Vec<String>,
}

pub async fn run(global: &Global, here: &dyn Local, say: Say) -> Ended {
    let Ok(service) = pitlane_config::serve(&global.config) else {
        if let Some(text) = super::check::not_set_up(global) {
            say.hint(&text);
        }
        return local::configuration(&ConfigCommand::Check { send: false }, global, say);
    };
    let config = service.cluster(global.cluster.as_deref()).map_err(|text| Stop::new(Exit::Usage, text))?;
    let mut findings = Findings::default();
    let (running, ()) = tokio::join!(running(global), outside(config, here, &mut findings));
    findings.missing.splice(0..0, running);
    findings.could_be_added.extend(pitlane_config::hints(config));
    if let Some(dir) = &config.file.policies {
        findings.could_be_added.extend(policies(dir));
    }
    say.print(&findings, || findings.text());
    Ok(if findings.missing.is_empty() { Exit::Done } else { Exit::Failed })
}

/// Is there a service, and is it the one that this program and this configuration make?
async fn running(global: &Global) -> Vec<String> {
    let status = match Client::new(global) {
        Ok(client) => client.get::<Status>("/api/v1/status").await,
        Err(stop) => Err(stop),
    };
    let status = match status {
        Ok(status) => status,
        Err(stop) if stop.exit == Exit::Unseen => {
            return vec![format!("no service answers ({stop}); start it: {}", unit::how_to_start())];
        }
        Err(stop) => return vec![format!("the service cannot be asked: {stop}")],
    };
    let mut missing = Vec::new();
    let ours = env!("CARGO_PKG_VERSION");
    if status.version != ours {
        missing.push(format!(
            "the service still runs version {}, and {ours} is installed: systemctl restart pitlane",
            status.version
        ));
    }
    missing.extend(status.blind.map(|why| format!("the service cannot see the cluster: {why}")));
    missing.extend(status.failing.map(|why| format!("the service cannot decide: {why}")));
    if let Some(config) = status.config {
        missing.extend(config.refused.map(|refused| {
            format!(
                "the service refused the configuration that it read last, and uses the one before: {}",
                refused.mistakes.join("; ")
            )
        }));
        if !config.needs_restart.is_empty() {
            missing.push(format!(
                "{} will count after a restart: systemctl restart pitlane",
                list(&config.needs_restart)
            ));
        }
    }
    missing
}

/// Everybody whom the configuration names.
async fn outside(config: &Config, here: &dyn Local, findings: &mut Findings) {
    let (rights, ceph, helpers, sensors, tickets, answers, granted, pins, unrouted) = tokio::join!(
        here.test_rights(config),
        here.test_ceph_rights(config),
        here.test_helpers(config),
        here.test_sensors(config),
        here.test_tickets(config),
        here.test_answers(config),
        here.test_privileges(config),
        here.test_pins(config),
        here.test_alert_route(config),
    );
    let Findings { works, missing, expiring, too_much, could_be_added } = findings;
    match rights {
        Some(Ok(mut found)) => {
            let lacking = granted.map(|granted| privileges::lacking(config, &granted));
            if found.lacks.is_empty() && lacking.as_ref().is_some_and(|all| !all.iter().any(|one| one.needed))
            {
                works.push("Proxmox answers, and the token may do all that is needed".to_owned());
            }
            missing.extend(found.lacks_lines());
            for privilege in lacking.into_iter().flatten() {
                if privilege.needed { &mut *missing } else { &mut *could_be_added }.push(privilege.text);
            }
            if privileges::requires_backups(config) {
                found.keep_backup_privileges();
            }
            too_much.extend(found.too_much_lines());
        }
        Some(Err(why)) => missing.push(format!("proxmox: what the token may do cannot be seen: {why}")),
        None => {}
    }
    match ceph {
        Some(Ok(found)) => {
            if found.lines().is_empty() {
                works.push("Ceph answers, and the key may do all that is needed".to_owned());
            }
            missing.extend(found.lines());
            missing
                .extend(found.remedy().map(|command| format!("to mend Ceph's key, on a member: {command}")));
        }
        Some(Err(why)) => missing.push(format!("ceph: what the key may do cannot be seen: {why}")),
        None => {}
    }
    let helped: Vec<_> =
        helpers.iter().filter(|(_, helper)| helper.is_ok()).map(|(node, _)| node.clone()).collect();
    if !helped.is_empty() {
        works.push(format!("the helper answers on {}", list(helped)));
    }
    for (node, helper) in helpers {
        match helper {
            Err(why) => missing.push(format!("the helper on {node}: {why}")),
            Ok(version) if version.is_old() => could_be_added.push(format!(
                "the helper on {node} has version {}, and this pitlane brings {}; install it",
                version.installed, version.brought
            )),
            Ok(_) => {}
        }
    }
    for (section, answer) in answers {
        if answer.is_ok() {
            works.push(format!("{section} answers"));
        }
        missing.extend(answer.err().map(|why| format!("{section}: {why}")));
    }
    if !unrouted.is_empty() {
        missing.push(format!(
            "alertmanager: alerts about the members fire ({}), and none is routed to the receiver in alertmanager.receiver; \
             correct that name, or add the route of docs/prometheus/alertmanager.yaml",
            list(unrouted.iter().take(5))
        ));
    }
    for (server, pin) in pins {
        if pin.ends_access_soon(Time::now()) { &mut *missing } else { &mut *expiring }
            .push(pin.describe(&server));
    }
    missing.extend(tickets.into_iter().flat_map(|found| found.lacks).map(|line| format!("tickets: {line}")));
    match sensors {
        Some(Ok(found)) => {
            could_be_added.extend(found.lines().into_iter().map(|line| format!("prometheus: {line}")))
        }
        Some(Err(why)) => missing.push(format!("prometheus: {why}")),
        None => {}
    }
}

/// A directory that was taken over from an earlier version lacks what came later.
fn policies(dir: &Path) -> Vec<String> {
    let (mut absent, mut other) = (Vec::new(), Vec::new());
    for (path, text) in shipped::POLICIES {
        let name = path.trim_start_matches("policies/");
        match std::fs::read_to_string(dir.join(name)) {
            Ok(there) if there == text => {}
            Ok(_) => other.push(name),
            Err(_) => absent.push(name),
        }
    }
    let mut lines = Vec::new();
    let shown = dir.display();
    if !absent.is_empty() {
        lines.push(format!("{shown} lacks policies that come with this version: {}", list(&absent)));
    }
    if !other.is_empty() {
        lines.push(format!("{shown} has policies that differ from this version's: {}", list(&other)));
    }
    if !lines.is_empty() {
        lines.push(format!(
            "to compare policies: pitlane files /tmp/pitlane && diff -r /tmp/pitlane/policies {shown}"
        ));
    }
    lines
}

impl Findings {
    fn text(&self) -> String {
        let parts = [
            ("Works", &self.works),
            ("Missing", &self.missing),
            ("Will end", &self.expiring),
            ("May be taken away", &self.too_much),
            ("Could be added", &self.could_be_added),
        ];
        let mut out = String::new();
        for (title, lines) in parts.iter().filter(|(_, lines)| !lines.is_empty()) {
            out.push_str(&format!("{title}:\n"));
            lines.iter().for_each(|line| out.push_str(&format!("  - {line}\n")));
        }
        if self.missing.is_empty() {
            out.push_str("Nothing is missing.\n");
        }
        out
    }
}
