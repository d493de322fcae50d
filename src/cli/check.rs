//! `check`: may this node leave now, or which nodes may? Asked of the service, or judged in this process.

use pitlane_model::ids::NodeName;
use pitlane_model::shown::{Judged, Status};
use pitlane_model::verdict::Verdict;
use pitlane_model::words::count;

use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::screen::{as_lines, columns};
use super::{Global, Local, Say, ask, verdict};

pub struct Question<'a> {
    /// `None`: every member.
    pub node: Option<&'a str>,
    /// Every check with its reading.
    pub all: bool,
    pub standalone: bool,
}

pub async fn run(global: &Global, question: &Question<'_>, local: &dyn Local, say: Say) -> Ended {
    let node = question.node.map(super::node).transpose()?;
    let judged = if question.standalone {
        here(global, node.as_ref(), local).await?
    } else {
        of_the_service(global, node.as_ref()).await?
    };
    if let (Some(_), [one]) = (&node, judged.as_slice()) {
        say.print(one, || match question.all {
            true => verdict::whole(&one.verdict),
            false => verdict::short(&one.verdict, if question.standalone { " --standalone" } else { "" }),
        });
        if !one.verdict.clear() && one.of_manual_drain().verdict.clear() {
            let node = &one.verdict.node;
            say.hint(&format!(
                "This is the verdict of the alarm's case. A person may drain it: pitlane drain {node}"
            ));
        }
    } else {
        say.print(&judged, || table(&judged, question.standalone));
    }
    Ok(judged
        .iter()
        .map(|judged| ask::exit_of(&judged.verdict))
        .max_by_key(|exit| worse(*exit))
        .unwrap_or(Exit::Unseen))
}

/// What one of many answers says about them all: unknown before no, no before yes.
fn worse(exit: Exit) -> u8 {
    match exit {
        Exit::Done => 0,
        Exit::Refused => 1,
        _ => 2,
    }
}

async fn here(global: &Global, node: Option<&NodeName>, local: &dyn Local) -> Result<Vec<Judged>, Stop> {
    let usage = |text: String| Stop::new(Exit::Usage, text);
    let service = pitlane_config::serve(&global.config).map_err(|mistakes| usage(told(global, &mistakes)))?;
    let config = service.cluster(global.cluster.as_deref()).map_err(usage)?;
    local.judge(config, super::state_dir(global).ok().as_ref(), node).await
}

/// The cure of such mistakes is no edit.
fn told(global: &Global, mistakes: &pitlane_config::Mistakes) -> String {
    let cure = not_set_up(global).map(|text| format!("{text}\n")).unwrap_or_default();
    format!("{cure}{mistakes}")
}

/// Why a configuration that cannot be read cannot be there, or has no secrets.
pub fn not_set_up(global: &Global) -> Option<String> {
    let secrets = global.config.with_file_name("secrets");
    if !global.config.exists() {
        Some("pitlane is not set up here yet: pitlane init root@MEMBER".to_owned())
    } else if secrets.is_dir() && !secrets.join("proxmox").exists() {
        Some("pitlane has no access to the cluster; pitlane init root@MEMBER gives it".to_owned())
    } else {
        None
    }
}

async fn of_the_service(global: &Global, node: Option<&NodeName>) -> Result<Vec<Judged>, Stop> {
    let without = |stop: Stop| {
        let node = node.map(|node| format!(" {node}")).unwrap_or_default();
        Stop::new(stop.exit, format!("{stop}\nWithout a service: pitlane check{node} --standalone"))
    };
    let no_service = |stop: Stop| if stop.exit == Exit::Unseen { without(stop) } else { stop };
    let client = Client::new(global).map_err(|stop| match &global.token_file {
        None => without(stop),
        Some(_) => stop,
    })?;
    let nodes = match node {
        Some(node) => vec![node.clone()],
        None => client.get::<Status>("/api/v1/status").await.map_err(no_service)?.members,
    };
    let mut all = Vec::new();
    for node in &nodes {
        all.push(client.get(&format!("/api/v1/nodes/{node}/verdict")).await.map_err(no_service)?);
    }
    if all.is_empty() {
        return Err(Stop::new(Exit::Unseen, "pitlane cannot see the cluster; `pitlane status` says why"));
    }
    Ok(all)
}

/// One line for each node, with the first reason.
fn table(all: &[Judged], standalone: bool) -> String {
    let mut rows = columns();
    for Judged { verdict, .. } in all {
        let answer = if verdict.clear() { "YES" } else { "NO" };
        rows.add_row([verdict.node.to_string(), answer.to_owned(), first_reason(verdict)]);
    }
    let asked = all.iter().find(|judged| !judged.verdict.clear()).or(all.first());
    let example = asked.map(|judged| judged.verdict.node.to_string()).unwrap_or_default();
    let how = if standalone { " --standalone" } else { "" };
    let alone = match all.iter().filter(|judged| judged.verdict.clear()).count() {
        0 | 1 => "",
        _ => "Each YES is for one node alone.\n",
    };
    format!(
        "May this node leave now?\n\n{}\n{alone}All reasons, and what helps: pitlane check {example}{how}; with --all every check and warning\n",
        as_lines(rows)
    )
}

fn first_reason(verdict: &Verdict) -> String {
    let reasons = verdict.reasons();
    let Some(first) = reasons.first() else {
        return match verdict.warnings().count() {
            0 => String::new(),
            n => format!("with {}", count(n, "warning")),
        };
    };
    match reasons.len() - 1 {
        0 => first.to_string(),
        more => format!("{first}; {more} more"),
    }
}
