//! Which ticket system serves the tickets port: the built-in board always, and the team's own system if one is configured.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use pitlane_adapters::tickets::hook::{self, Hook};
use pitlane_adapters::tickets::{
    Both, HttpConfig, HttpTickets, Mailed, Polled, RequestTracker, RtConfig, Survey, TeamTickets,
    TicketSystem,
};
use pitlane_cli::Stop;
use pitlane_config::{Config, TicketKind, TicketSettings};
use pitlane_ports::{Clock, Tickets};
use tokio::sync::Notify;

use super::notify::post;
use super::outside::{own_certificate, trust};
use super::{failed, usage};

/// Limit for checking what the configuration names: shorter than the deadline of a reload's caller.
const ASKING_MAX: Duration = Duration::from_secs(10);
/// A look around: some ten questions.
const SURVEY_MAX: Duration = Duration::from_secs(60);

/// The team's system, and the hook that makes it look again.
pub struct TicketSetup {
    team: Team,
    /// Empty where no hook is configured.
    pub hook: Router,
    /// A system that can be asked what it lacks; `None`: the board, or mail.
    pub ticket_system: Option<Arc<TeamTickets>>,
}

enum Team {
    Nobody,
    System(Arc<Polled>),
    Mail(Mailed),
}

impl TicketSetup {
    /// The port, with this board beside the team's system.
    pub fn over(&self, board: Arc<dyn Tickets>) -> Arc<dyn Tickets> {
        match &self.team {
            Team::Nobody => board,
            Team::System(team) => Arc::new(Both { board, team: team.clone() }),
            Team::Mail(mailed) => Arc::new(mailed.over(board)),
        }
    }
}

/// # Errors
/// A matter of configuration. Whether the system answers is no matter here: the service starts without it.
pub fn tickets(
    config: &Config,
    board: Arc<dyn Tickets>,
    clock: Arc<dyn Clock>,
    wake: Arc<Notify>,
) -> Result<TicketSetup, Stop> {
    let cluster = config.cluster.as_deref().unwrap_or_default();
    let Some(settings) = &config.tickets else {
        return Ok(TicketSetup { team: Team::Nobody, hook: Router::new(), ticket_system: None });
    };
    if let Some(mail) = &settings.smtp {
        let post = post(mail, "tickets.smtp")?;
        let mailed = Mailed::new(board, post, cluster, clock).map_err(|e| failed("tickets", e))?;
        return Ok(TicketSetup { team: Team::Mail(mailed), hook: Router::new(), ticket_system: None });
    }
    let team_tickets = Arc::new(team_tickets(settings, cluster, clock.clone())?);
    let ticket_system = Some(team_tickets.clone());
    let team = Arc::new(Polled::new(team_tickets, settings.poll.0, clock));
    let hook = match &settings.hook_secret {
        None => Router::new(),
        Some(secret) => {
            let team = team.clone();
            let wake_up = Arc::new(move || {
                team.changed();
                wake.notify_one();
            });
            hook::router(Hook::new(&secret.0, wake_up))
        }
    };
    Ok(TicketSetup { team: Team::System(team), hook, ticket_system })
}

/// What the configuration names and the ticket system lacks; logged as well. Checked at the start, and not only when a node
/// is out.
pub async fn lacks(team_tickets: &TeamTickets) -> Vec<String> {
    let lacks = match tokio::time::timeout(ASKING_MAX, team_tickets.preflight()).await {
        Ok(lacks) => lacks,
        Err(_) => vec![format!("the system did not answer within {} s", ASKING_MAX.as_secs())],
    };
    let lines: Vec<String> = lacks.iter().map(|line| format!("tickets: {line}")).collect();
    for line in &lines {
        tracing::error!("{line}");
    }
    if lines.is_empty() {
        tracing::info!("tickets: the system answers, and what can be asked beforehand is good");
    }
    lines
}

/// A look around for a person who tests. Nothing is created. `None`: there is the built-in board alone.
pub async fn survey(config: &Config, clock: Arc<dyn Clock>) -> Option<Survey> {
    let settings = config.tickets.as_ref()?;
    if let Some(mail) = &settings.smtp {
        let saw = format!(
            "mail to {}: nothing can be asked beforehand, and no letter was sent",
            mail.to.join(", ")
        );
        return Some(Survey { saw: vec![saw], lacks: Vec::new() });
    }
    let lacks = |text: String| Survey { saw: Vec::new(), lacks: vec![text] };
    let team_tickets = match team_tickets(settings, config.cluster.as_deref().unwrap_or_default(), clock) {
        Ok(team_tickets) => team_tickets,
        Err(stop) => return Some(lacks(stop.text)),
    };
    let within = SURVEY_MAX;
    let late = || lacks(format!("the system did not answer within {} s", within.as_secs()));
    Some(tokio::time::timeout(within, team_tickets.survey()).await.unwrap_or_else(|_| late()))
}

fn team_tickets(
    settings: &TicketSettings,
    cluster: &str,
    clock: Arc<dyn Clock>,
) -> Result<TeamTickets, Stop> {
    let url = settings.url.parse().map_err(|e| usage(format!("tickets.url: {e}")))?;
    let wrong = |e| failed("tickets", e);
    let TicketSettings {
        kind,
        ca_pem,
        fingerprint,
        cert,
        key,
        token,
        queue,
        field,
        requestor,
        statuses,
        template,
        values,
        secrets,
        ..
    } = settings.clone();
    let trust = trust("tickets", ca_pem, fingerprint.as_slice())?;
    let certificate = own_certificate(cert, key);
    let (api, system): (Box<dyn TicketSystem>, String) = match (kind, template) {
        (TicketKind::Http, Some(template)) => {
            let system = template.system.clone();
            let secrets = secrets.into_iter().map(|(name, secret)| (name, secret.0)).collect();
            let config = HttpConfig { url, trust, certificate, template: *template, values, secrets };
            (Box::new(HttpTickets::new(config).map_err(wrong)?), system)
        }
        _ => {
            let config =
                RtConfig { url, token: token.0, trust, certificate, queue, field, requestor, statuses };
            (Box::new(RequestTracker::new(config).map_err(wrong)?), "Request Tracker".to_owned())
        }
    };
    Ok(TeamTickets::new(api, &system, cluster, clock))
}
