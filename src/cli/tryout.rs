//! `config check --send`: the configuration is good; are those whom it names there, and do they let pitlane do its work? A test
//! notice to each channel; everybody else is only asked.

use pitlane_model::coverage::Coverage;
use pitlane_model::ids::NodeName;
use pitlane_model::notice::ChannelName;
use pitlane_model::observed::HelperVersion;
use pitlane_model::rights::{CephRights, TokenRights};
use pitlane_model::seen::Trouble;
use serde::Serialize;
use serde_json::{Value, json};

use super::{Ended, Exit, Global, Local, Say, Stop, TicketsTold, local};
use crate::ConfigCommand;

type Sent = (ChannelName, Result<(), Trouble>);
type HelperOf = (NodeName, Result<HelperVersion, Trouble>);

/// Checks the configuration, then tries each channel of it and the ticket system.
pub async fn send(global: &Global, here: &dyn Local, say: Say) -> Ended {
    let Ok(service) = pitlane_config::serve(&global.config) else {
        return local::configuration(&ConfigCommand::Check { send: false }, global, say);
    };
    let good = service.cluster(global.cluster.as_deref()).map_err(|text| Stop::new(Exit::Usage, text))?;
    let (told, tickets, rights, ceph, helpers, sensors, alertmanager) = tokio::join!(
        here.test_channels(good),
        here.test_tickets(good),
        here.test_rights(good),
        here.test_ceph_rights(good),
        here.test_helpers(good),
        here.test_sensors(good),
        here.test_alertmanager(good)
    );
    let all: Vec<_> = told
        .iter()
        .map(|(name, sent)| json!({"channel": name, "error": sent.as_ref().err().map(ToString::to_string)}))
        .collect();
    let failed = told.iter().any(|(_, sent)| sent.is_err())
        || tickets.as_ref().is_some_and(|tickets| !tickets.lacks.is_empty())
        || matches!(&rights, Some(Ok(found)) if !found.lacks.is_empty())
        || matches!(&alertmanager, Some(Err(Trouble::Refused(_))))
        || match &ceph {
            Some(Ok(found)) => !found.lacks.is_empty(),
            // Ceph does not know the key.
            Some(Err(why)) => matches!(why, Trouble::Refused(_)),
            None => false,
        };
    let answer = json!({
        "mistakes": [],
        "channels": all,
        "tickets": tickets,
        "token": found_or_error(rights.as_ref()),
        "ceph": found_or_error(ceph.as_ref()),
        "helpers": helpers.iter().map(helper_json).collect::<Vec<_>>(),
        "sensors": found_or_error(sensors.as_ref()),
        "alertmanager": alertmanager.as_ref().map(|answer| json!({"error": answer.as_ref().err().map(ToString::to_string)})),
    });
    say.print(&answer, || {
        channels(&told)
            + &of_tickets(tickets.as_ref())
            + &of_rights(rights.as_ref())
            + &of_ceph(ceph.as_ref())
            + &of_helpers(&helpers)
            + &of_sensors(sensors.as_ref())
            + &of_alertmanager(alertmanager.as_ref())
    });
    Ok(if failed { Exit::Failed } else { Exit::Done })
}

fn found_or_error<T: Serialize>(asked: Option<&Result<T, Trouble>>) -> Option<Value> {
    asked.map(|asked| match asked {
        Ok(found) => json!(found),
        Err(why) => json!({"error": why.to_string()}),
    })
}

fn helper_json((node, asked): &HelperOf) -> Value {
    let (version, error) = (asked.as_ref().ok(), asked.as_ref().err().map(ToString::to_string));
    json!({
        "node": node,
        "version": version.map(|version| version.installed),
        "old": version.map(|version| version.is_old()),
        "error": error,
    })
}

fn channels(told: &[Sent]) -> String {
    let line = |(name, sent): &Sent| match sent {
        Ok(()) => format!("{name}: a test notice was taken.\n"),
        Err(why) => format!("{name}: {why}.\n"),
    };
    match told.is_empty() {
        true => "There is no channel; add notify.channels to be told of anything.\n".to_owned(),
        false => told.iter().map(line).collect(),
    }
}

fn of_rights(asked: Option<&Result<TokenRights, Trouble>>) -> String {
    match asked {
        None => String::new(),
        Some(Err(why)) => format!("token: what it may do at Proxmox cannot be seen: {why}.\n"),
        Some(Ok(found)) => {
            let good = "token: it may do at Proxmox what pitlane needs, and could destroy nothing.\n";
            let bad = found.lines().into_iter().map(|line| format!("token: NOT GOOD: {line}.\n"));
            let hints = found.also_lacks.iter().map(|right| format!("token: it lacks {right}.\n"));
            found.good().then(|| good.to_owned()).into_iter().chain(bad).chain(hints).collect()
        }
    }
}

fn of_alertmanager(asked: Option<&Result<(), Trouble>>) -> String {
    match asked {
        None => String::new(),
        Some(Ok(())) => "alertmanager: it answers.\n".to_owned(),
        Some(Err(why)) => format!("alertmanager: {why}.\n"),
    }
}

fn of_ceph(asked: Option<&Result<CephRights, Trouble>>) -> String {
    match asked {
        None => String::new(),
        Some(Err(why)) => format!("ceph: what the key may do cannot be seen: {why}.\n"),
        Some(Ok(found)) if found.good() => {
            format!("ceph: the key {} may do what pitlane needs.\n", found.key)
        }
        Some(Ok(found)) => {
            let lines = found.lines().into_iter().map(|line| format!("ceph: NOT GOOD: {line}.\n"));
            let remedy = found.remedy().map(|command| format!("ceph: to mend it, on a member: {command}\n"));
            lines.chain(remedy).collect()
        }
    }
}

/// Hints: one helper that answers is enough for a drain of another node.
fn of_helpers(asked: &[HelperOf]) -> String {
    let line = |(node, asked): &HelperOf| match asked {
        Err(why) => format!("helper: {}; to mend it, see docs/ACCESS.md#helper\n", why.text()),
        Ok(version) if version.is_old() => format!(
            "helper: {node}: version {} is older than this pitlane's, {}; install the new one: docs/ACCESS.md#helper\n",
            version.installed, version.brought
        ),
        Ok(version) => format!("helper: {node}: version {} answers.\n", version.installed),
    };
    asked.iter().map(line).collect()
}

/// Hints: nobody has parts of every kind in every node.
fn of_sensors(asked: Option<&Result<Coverage, Trouble>>) -> String {
    match asked {
        None => String::new(),
        Some(Err(why)) => format!("prometheus: the sensors cannot be read: {why}.\n"),
        Some(Ok(found)) if found.gaps.is_empty() => {
            "prometheus: each policy that asks it has a sample of each node.\n".to_owned()
        }
        Some(Ok(found)) => found.lines().iter().map(|line| format!("prometheus: {line}.\n")).collect(),
    }
}

fn of_tickets(told: Option<&TicketsTold>) -> String {
    let Some(TicketsTold { saw, lacks }) = told else {
        return "tickets: the built-in board alone, which needs nobody.\n".to_owned();
    };
    let lines = saw.iter().map(|line| format!("tickets: {line}.\n"));
    lines.chain(lacks.iter().map(|line| format!("tickets: NOT GOOD: {line}.\n"))).collect()
}
