//! `owed`: from the service; from its database when the service is dead, which is when this is needed most.

use pitlane_config::Whereabouts;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::Trouble;
use pitlane_model::shown::OwedView;
use serde::Serialize;

use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::{CASES_MAX, Global, Local, Say, state_dir, text};

pub async fn run(global: &Global, offline: bool, local: &dyn Local, say: Say) -> Ended {
    if offline && global.cluster.is_none() {
        let fleet =
            pitlane_config::fleet_whereabouts(&global.config).map_err(|text| Stop::new(Exit::Usage, text))?;
        if !fleet.is_empty() {
            return of_fleet(fleet, local, say).await;
        }
    }
    let answer = if offline { None } else { from_service(global, say).await? };
    let all = match answer {
        Some(all) => all,
        None => from_database(&state_dir(global)?, local).await?,
    };
    say.print(&all, || text::owed(&all));
    Ok(Exit::Done)
}

/// `None`: it does not answer, and its database can be tried.
async fn from_service(global: &Global, say: Say) -> Result<Option<Vec<OwedView>>, Stop> {
    let answer = match Client::new(global) {
        Ok(client) => client.get("/api/v1/owed").await,
        // No token at hand at three in the morning must not hide what the database knows.
        Err(stop) => Err(stop),
    };
    match answer {
        Err(stop) if matches!(stop.exit, Exit::Unseen | Exit::Usage) && state_dir(global).is_ok() => {
            say.hint(&format!("{stop}. Reading its database instead."));
            Ok(None)
        }
        answer => answer.map(Some),
    }
}

async fn from_database(state: &Whereabouts, local: &dyn Local) -> Result<Vec<OwedView>, Stop> {
    let unseen = |trouble: Trouble| Stop::new(Exit::Unseen, trouble.to_string());
    let archive = local.archive(state).await.map_err(unseen)?;
    let cases = archive.cases(CASES_MAX).await.map_err(unseen)?;
    Ok(cases.iter().filter_map(OwedView::of).collect())
}

#[derive(Serialize)]
struct OwedToCluster {
    cluster: ClusterName,
    #[serde(flatten)]
    view: OwedView,
}

/// A database that cannot be read hides no other, and is never reported as "nothing is owed".
async fn of_fleet(fleet: Vec<(ClusterName, Whereabouts)>, local: &dyn Local, say: Say) -> Ended {
    let (mut all, mut lines, mut unread) = (Vec::new(), String::new(), Vec::new());
    for (cluster, state) in fleet {
        match from_database(&state, local).await {
            Ok(views) if views.is_empty() => {}
            Ok(views) => {
                lines.push_str(&format!("# cluster {cluster}\n{}", text::owed(&views)));
                all.extend(views.into_iter().map(|view| OwedToCluster { cluster: cluster.clone(), view }));
            }
            Err(stop) => unread.push(format!("cluster {cluster}: {stop}")),
        }
    }
    if !all.is_empty() {
        say.print(&all, || lines);
    } else if unread.is_empty() {
        say.print(&all, || text::owed(&[]));
    }
    if unread.is_empty() { Ok(Exit::Done) } else { Err(Stop::new(Exit::Unseen, unread.join("\n"))) }
}
