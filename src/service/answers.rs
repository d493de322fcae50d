//! Whether those answer whom only alarms and repairs need: every BMC, Alertmanager, the list of customers. Asked by `doctor`.

use std::collections::BTreeMap;
use std::os::unix::fs::DirBuilderExt as _;
use std::sync::Arc;

use futures::future::join_all;
use pitlane_adapters::bmc::Bmcs;
use pitlane_cli::Stop;
use pitlane_config::Config;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_ports::{Clock, Customers as _, random_hex};

use super::customers::ListSource;
use super::{failed, outside};

/// The section of the configuration, and what became of a question.
pub type Answers = BTreeMap<String, Result<(), Trouble>>;

pub async fn ask(config: &Config, clock: Arc<dyn Clock>) -> Answers {
    let unfit = |stop: Stop| Err(Trouble::NotConfigured(stop.text));
    let (alertmanager, bmcs) = tokio::join!(alertmanager(config, clock.clone()), bmcs(config, clock.clone()));
    let mut answers: Answers = bmcs.unwrap_or_else(|stop| [("bmc".to_owned(), unfit(stop))].into());
    answers.extend(alertmanager.map(|answer| ("alertmanager".to_owned(), answer)));
    if let Some(source) = ListSource::of(config).transpose() {
        let answer = match source {
            Ok(source) => source.list().await.map(drop),
            Err(stop) => unfit(stop),
        };
        answers.insert("customers".to_owned(), answer);
    }
    answers
}

pub async fn alertmanager(config: &Config, clock: Arc<dyn Clock>) -> Option<Result<(), Trouble>> {
    let alertmanagers = match outside::alarms(config, clock) {
        Ok(alertmanagers) => alertmanagers?,
        Err(stop) => return Some(Err(Trouble::NotConfigured(stop.text))),
    };
    Some(match alertmanagers.poll().await {
        // One of a pair is enough for a poll, but no alert ends until all answer.
        Seen::Known { value, .. } if !value.whole => Err(Trouble::Unreachable(value.silent.join("; "))),
        seen => outcome(seen),
    })
}

async fn bmcs(config: &Config, clock: Arc<dyn Clock>) -> Result<Answers, Stop> {
    let nodes = outside::bmcs(config)?;
    if nodes.is_empty() {
        return Ok(Answers::new());
    }
    let names: Vec<_> = nodes.keys().cloned().collect();
    // The service's own directory belongs to the service.
    let private = std::env::temp_dir().join(format!("pitlane-{}", random_hex::<8>()));
    std::fs::DirBuilder::new().mode(0o700).create(&private).map_err(|why| failed("bmc", why))?;
    let answers = match Bmcs::new(nodes, private.clone(), clock) {
        Ok(bmcs) => {
            let bmcs = &bmcs;
            let ask =
                |node| async move { (format!("bmc.nodes.{node}"), outcome(bmcs.read_view(&node).await)) };
            Ok(join_all(names.into_iter().map(ask)).await.into_iter().collect())
        }
        Err(why) => Err(failed("bmc", why)),
    };
    let _ = std::fs::remove_dir_all(&private);
    answers
}

fn outcome<T>(seen: Seen<T>) -> Result<(), Trouble> {
    match seen {
        Seen::Unknown { why } => Err(why),
        Seen::Known { .. } | Seen::NotAsked => Ok(()),
    }
}
