//! `pitlane session`: lists and revokes the sessions of people who are signed in to the pages.

use clap::Subcommand;
use pitlane_model::api::sessions::{SessionSelector, SessionSummary};
use pitlane_model::text::words::format_count;
use pitlane_ports::random_hex;

use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::text::format_time_for_people;
use super::{Printer, screen};

#[derive(Debug, Subcommand)]
pub enum SessionCommand {
    /// List who is signed in.
    ///
    /// Without the role operate you see only your own sessions.
    List,
    /// End a session at once, or all sessions of a person.
    Revoke {
        /// The session's ID, as `session list` shows it.
        #[arg(required_unless_present = "person")]
        id: Option<String>,
        /// The person's name, or one of their logins.
        #[arg(long, value_name = "NAME", conflicts_with = "id")]
        person: Option<String>,
    },
}

pub(crate) async fn run_session_command(
    client: &ServiceClient,
    command: &SessionCommand,
    printer: Printer,
) -> CliResult {
    match command {
        SessionCommand::List => {
            let sessions: Vec<SessionSummary> = client.get_json("/api/v1/sessions").await?;
            printer.print_result(&sessions, || format_session_list(&sessions));
        }
        SessionCommand::Revoke { id, person } => {
            let selector = match person {
                Some(person) => SessionSelector::Person(person.clone()),
                None => SessionSelector::Id(id.clone().unwrap_or_default()),
            };
            let revoked: Vec<SessionSummary> =
                client.post_json("/api/v1/sessions/revoke", &selector, &random_hex::<16>()).await?;
            printer.print_result(&revoked, || format!("Revoked {}.\n", format_count(revoked.len(), "session")));
        }
    }
    Ok(CliExit::Done)
}

fn format_session_list(sessions: &[SessionSummary]) -> String {
    if sessions.is_empty() {
        return "No sessions.\n".to_owned();
    }
    let mut table = screen::table_with_header(["ID", "PERSON", "LOGIN", "ROLE", "FROM", "SINCE", "UNTIL"]);
    for session in sessions {
        table.add_row([
            session.id.clone(),
            session.person.to_string(),
            session.login.clone(),
            session.role.name().to_owned(),
            session.address.clone(),
            format_time_for_people(session.started_at),
            format_time_for_people(session.expires_at),
        ]);
    }
    screen::render_table(table)
}
