//! Builds the ticket port: always the built-in board, plus the team's own system if one is configured.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use jiff::tz::TimeZone;
use pitlane_adapters::local_times::WithLocalTimes;
use pitlane_adapters::smtp::probe_mail_server;
use pitlane_adapters::tickets::hook::{self, TicketWebhook};
use pitlane_adapters::tickets::{
    CachedTickets, HttpTicketConfig, HttpTickets, MailTickets, MirroredTickets, RequestTracker, RtConfig, TeamTickets,
    TicketSetupReport, TicketSystem,
};
use pitlane_cli::CliError;
use pitlane_config::{ClusterConfig, TicketKind, TicketSettings};
use pitlane_ports::{ArchivePort, Clock, TicketPort};
use tokio::sync::Notify;

use super::connection::{build_client_certificate, build_proxy, build_tls_trust};
use super::notify::build_smtp_config;
use super::{command_failed_error, usage_error};

/// The timeout for checking the ticket system's configuration. It is shorter than the timeout of a reload request.
const CONFIG_CHECK_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for the full setup check, which makes about ten requests.
const SETUP_CHECK_TIMEOUT: Duration = Duration::from_secs(60);

/// The team's ticket system, and the webhook by which it signals changes.
pub(crate) struct TicketSetup {
    team: TeamBackend,
    /// An empty router if no webhook is configured.
    pub hook: Router,
    /// The external ticket system, for checking its configuration. It is `None` if work orders go only to the board, or
    /// are sent by mail.
    pub ticket_system: Option<Arc<TeamTickets>>,
}

enum TeamBackend {
    BoardOnly,
    System(Arc<CachedTickets>),
    Mail(MailTickets),
}

impl TicketSetup {
    /// Builds the ticket port from this board and the team's system.
    pub(crate) fn build_ticket_port(&self, board: Arc<dyn TicketPort>) -> Arc<dyn TicketPort> {
        match &self.team {
            TeamBackend::BoardOnly => board,
            TeamBackend::System(team) => {
                let team = Arc::new(WithLocalTimes { inner: team.clone(), zone: TimeZone::system() });
                Arc::new(MirroredTickets { board, team })
            }
            TeamBackend::Mail(mailed) => Arc::new(mailed.with_board(board).with_time_zone(TimeZone::system())),
        }
    }
}

/// # Errors
/// The configuration is invalid. The ticket system need not be reachable: the service starts without it.
pub(crate) fn build_ticket_setup(
    config: &ClusterConfig,
    board: Arc<dyn TicketPort>,
    archive: Arc<dyn ArchivePort>,
    clock: Arc<dyn Clock>,
    wake: Arc<Notify>,
) -> Result<TicketSetup, CliError> {
    let cluster = config.cluster.as_deref().unwrap_or_default();
    let Some(settings) = &config.tickets else {
        return Ok(TicketSetup { team: TeamBackend::BoardOnly, hook: Router::new(), ticket_system: None });
    };
    if let Some(mail) = &settings.smtp {
        let post = build_smtp_config(mail, "tickets.smtp")?;
        let mailed = MailTickets::new(board, post, cluster, clock).map_err(|e| command_failed_error("tickets", e))?;
        let mailed = mailed.with_archive(archive);
        return Ok(TicketSetup { team: TeamBackend::Mail(mailed), hook: Router::new(), ticket_system: None });
    }
    let team_tickets = Arc::new(build_team_tickets(settings, cluster, clock.clone())?.with_archive(archive));
    let ticket_system = Some(team_tickets.clone());
    let team = Arc::new(CachedTickets::new(team_tickets, settings.poll.0, clock));
    let hook = match &settings.hook_secret {
        None => Router::new(),
        Some(secret) => {
            let team = team.clone();
            let wake_up = Arc::new(move || {
                team.invalidate_cache();
                wake.notify_one();
            });
            hook::webhook_router(TicketWebhook::new(&secret.0, wake_up))
        }
    };
    Ok(TicketSetup { team: TeamBackend::System(team), hook, ticket_system })
}

/// Checks that everything the configuration names exists in the ticket system, and returns and logs what is missing.
/// This reveals such mistakes at startup instead of during a drain.
pub(crate) async fn find_ticket_configuration_problems(team_tickets: &TeamTickets) -> Vec<String> {
    let problems = match tokio::time::timeout(CONFIG_CHECK_TIMEOUT, team_tickets.find_configuration_problems()).await {
        Ok(problems) => problems,
        Err(_) => vec![format!("the system did not answer within {} s", CONFIG_CHECK_TIMEOUT.as_secs())],
    };
    let lines: Vec<String> = problems.iter().map(|line| format!("tickets: {line}")).collect();
    for line in &lines {
        tracing::error!("{line}");
    }
    if lines.is_empty() {
        tracing::info!("tickets: the system answers, and the checks that need no ticket pass");
    }
    lines
}

/// Checks the ticket system's setup for an operator's test, without creating anything. Returns `None` if only the
/// built-in board is used.
pub(crate) async fn probe_ticket_system_setup(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Option<TicketSetupReport> {
    let settings = config.tickets.as_ref()?;
    let lacks = |text: String| TicketSetupReport { confirmed: Vec::new(), problems: vec![text] };
    if let Some(mail) = &settings.smtp {
        let smtp = match build_smtp_config(mail, "tickets.smtp") {
            Ok(smtp) => smtp,
            Err(error) => return Some(lacks(error.to_string())),
        };
        if let Err(why) = probe_mail_server(smtp).await {
            return Some(lacks(format!("{why}; check the mail server {}, and tickets.smtp", mail.host)));
        }
        let saw = format!("mail to {}: the server answers, and no email was sent", mail.to.join(", "));
        return Some(TicketSetupReport { confirmed: vec![saw], problems: Vec::new() });
    }
    let team_tickets = match build_team_tickets(settings, config.cluster.as_deref().unwrap_or_default(), clock) {
        Ok(team_tickets) => team_tickets,
        Err(stop) => return Some(lacks(stop.to_string())),
    };
    let within = SETUP_CHECK_TIMEOUT;
    let late = || lacks(format!("the system did not answer within {} s", within.as_secs()));
    Some(tokio::time::timeout(within, team_tickets.diagnose_setup()).await.unwrap_or_else(|_| late()))
}

fn build_team_tickets(
    settings: &TicketSettings,
    cluster: &str,
    clock: Arc<dyn Clock>,
) -> Result<TeamTickets, CliError> {
    let url = settings.url.parse().map_err(|e| usage_error(format!("tickets.url: {e}")))?;
    let wrong = |e| command_failed_error("tickets", e);
    let TicketSettings {
        kind,
        ca_pem,
        fingerprint,
        client_certificate,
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
    let trust = build_tls_trust("tickets", ca_pem, fingerprint.as_slice())?;
    let certificate = build_client_certificate(client_certificate);
    let proxy = build_proxy("tickets", &settings.proxy)?;
    let (api, system): (Box<dyn TicketSystem>, String) = match (kind, template) {
        (TicketKind::Http, Some(template)) => {
            let system = template.system.clone();
            let secrets = secrets.into_iter().map(|(name, secret)| (name, secret.0)).collect();
            let config = HttpTicketConfig { url, trust, certificate, proxy, template: *template, values, secrets };
            (Box::new(HttpTickets::new(config).map_err(wrong)?), system)
        }
        _ => {
            let config = RtConfig { url, token: token.0, trust, certificate, proxy, queue, field, requestor, statuses };
            (Box::new(RequestTracker::new(config).map_err(wrong)?), "Request Tracker".to_owned())
        }
    };
    Ok(TeamTickets::new(api, &system, cluster, clock))
}
