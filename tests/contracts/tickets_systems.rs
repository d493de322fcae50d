//! Runs each shipped ticket template against a mock that gives that system's documented responses and errors. These
//! tests do not use the real products; they check pitlane's requests and parsing against the manuals.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane::adapters::tickets::{HttpTicketConfig, HttpTickets};
use pitlane::config::load_cluster_config;
use pitlane::model::observed::WorkOrderStatus;
use pitlane::model::seen::PortError;
use pitlane::ports::TicketPort;
use serde_json::Value;

use super::tickets_helpdesks::{mock_freshservice, mock_otobo, mock_znuny};
use crate::contracts::tickets_server::{
    CASE, MockTicketResponse, TicketRequest, new_ticket_adapter, open_work_order, read_work_order, sample_work_order,
    start_ticket_server, step_id, work_order_status,
};
use crate::contracts::tickets_shapes::{
    TicketMockHandler, mock_gitlab, mock_glpi, mock_jira, mock_redmine, mock_servicenow, mock_zammad,
};
use crate::end_to_end::site::TestSite;

/// Long enough for a busy test machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Default)]
pub struct MockTicket {
    pub number: u64,
    pub title: String,
    pub body: String,
    pub id: String,
    pub status: String,
    pub comments: Vec<String>,
}

/// The state of a mock ticket system: its tickets and the failures to inject.
#[derive(Default)]
pub struct MockTicketStore {
    pub rows: Vec<MockTicket>,
    /// How many of the next create requests succeed but lose their response.
    pub responses_to_lose: u32,
    /// How many of the next create requests are refused with the system's own error message.
    pub creates_to_refuse: u32,
    pub open_sessions: i32,
    /// How many of the next requests within a session are answered with HTTP 429.
    pub requests_to_throttle: u32,
}

impl MockTicketStore {
    pub fn find_ticket(&mut self, number: &str) -> Option<&mut MockTicket> {
        self.rows.iter_mut().find(|row| number.ends_with(&row.number.to_string()))
    }

    pub fn add_ticket(&mut self, row: MockTicket) -> u64 {
        let number = self.rows.len() as u64 + 17;
        self.rows.push(MockTicket { number, ..row });
        number
    }
}

pub struct TicketSystemSetup {
    pub name: &'static str,
    values: &'static str,
    secrets: &'static [&'static str],
    handler: TicketMockHandler,
    /// The system's status for a finished ticket; `cancelled` is its status for a cancelled one.
    done: &'static str,
    cancelled: Option<&'static str>,
    /// The system's error message when it refuses to create a ticket.
    create_error: &'static str,
    /// The error that pitlane reports if its credentials are wrong. `{}` stands for the attempted operation.
    auth_error: &'static str,
}

pub const TICKET_SYSTEMS: [TicketSystemSetup; 9] = [
    TicketSystemSetup {
        name: "jira",
        values: "{user: robot@example.org, project: OPS, type: Task, open_status: To Do, done_status: Done, cancelled_status: Cancelled}",
        secrets: &["token"],
        handler: mock_jira,
        done: "Done",
        cancelled: Some("Cancelled"),
        create_error: "Summary must be less than 255 characters",
        auth_error: "Jira does not accept the token (401 Unauthorized)",
    },
    TicketSystemSetup {
        name: "servicenow",
        values: "{user: robot, table: incident, group: Hands, close_code: Solution provided}",
        secrets: &["password"],
        handler: mock_servicenow,
        done: "6",
        cancelled: Some("8"),
        create_error: "Operation against file 'incident' was aborted by Business Rule",
        auth_error: "ServiceNow does not accept the token (401 Unauthorized)",
    },
    TicketSystemSetup {
        name: "zammad",
        values: "{group: Hands, customer: robot@example.org}",
        secrets: &["token"],
        handler: mock_zammad,
        done: "closed",
        cancelled: Some("merged"),
        create_error: "No lookup value found for 'group'",
        auth_error: "Zammad does not accept the token (401 Unauthorized)",
    },
    TicketSystemSetup {
        name: "glpi",
        values: "{entity: \"0\"}",
        secrets: &["app_token", "user_token"],
        handler: mock_glpi,
        done: "5",
        cancelled: None,
        create_error: "You don't have permission to perform this action.",
        auth_error: "GLPI does not accept the token (401 Unauthorized)",
    },
    TicketSystemSetup {
        name: "gitlab",
        values: "{project: ops/hands}",
        secrets: &["token"],
        handler: mock_gitlab,
        done: "closed",
        cancelled: None,
        create_error: "is too long (maximum is 255 characters)",
        auth_error: "GitLab does not accept the token (401 Unauthorized)",
    },
    TicketSystemSetup {
        name: "redmine",
        values: "{project: hands, tracker: Support, open_status: New, done_status: Resolved, cancelled_status: Rejected}",
        secrets: &["key"],
        handler: mock_redmine,
        done: "Resolved",
        cancelled: Some("Rejected"),
        create_error: "Subject is too long",
        auth_error: "Redmine does not accept the token (401 Unauthorized)",
    },
    TicketSystemSetup {
        name: "znuny",
        values: "{user: robot, queue: Hands, customer: robot@example.org}",
        secrets: &["password"],
        handler: mock_znuny,
        done: "closed successful",
        cancelled: Some("merged"),
        create_error: "Can not create tickets in given Queue",
        auth_error: "Znuny refused {} (200 OK): TicketSearch: Authorization failing!",
    },
    TicketSystemSetup {
        name: "otobo",
        values: "{user: robot, queue: Hands, customer: robot@example.org}",
        secrets: &["password"],
        handler: mock_otobo,
        done: "closed successful",
        cancelled: Some("removed"),
        create_error: "Can not create tickets in given Queue",
        auth_error: "OTOBO refused logging in (200 OK): SessionCreate: Authorization failing!",
    },
    TicketSystemSetup {
        name: "freshservice",
        values: "{email: robot@example.org}",
        secrets: &["key"],
        handler: mock_freshservice,
        done: "4",
        cancelled: None,
        create_error: "It should be a/an Integer",
        auth_error: "Freshservice does not accept the token (401 Unauthorized)",
    },
];

pub struct TicketFixture {
    tickets: Arc<Mutex<MockTicketStore>>,
    requests: Arc<Mutex<Vec<TicketRequest>>>,
    _dir: tempfile::TempDir,
    pub config: HttpTicketConfig,
}

impl TicketFixture {
    pub async fn start(setup: &TicketSystemSetup) -> Self {
        let shelf: Arc<Mutex<MockTicketStore>> = Arc::default();
        let state = shelf.clone();
        let shape = setup.handler;
        let answer =
            move |heard: &TicketRequest| -> MockTicketResponse { shape(&mut state.lock().expect("unhurt"), heard) };
        let server = start_ticket_server(answer).await;
        let dir = tempfile::tempdir().expect("a directory");
        let secrets: String = setup.secrets.iter().map(|name| format!("{name}: {name}, ")).collect();
        for name in setup.secrets {
            std::fs::write(dir.path().join(name), format!("the-{name}\n")).expect("writable");
        }
        let text = format!(
            "name: lab\ntickets:\n  kind: http\n  url: {}\n  template: {}\n  values: {}\n  secret_files: {{{secrets}}}\n",
            server.url,
            template_path(setup.name).display(),
            setup.values,
        );
        std::fs::write(dir.path().join("pitlane.yaml"), text).expect("writable");
        let config = load_cluster_config(&dir.path().join("pitlane.yaml")).unwrap_or_else(|m| panic!("{m}"));
        let tickets = config.file.tickets.expect("a ticket system");
        let mut template = tickets.template.expect("a template");
        // These tests do not wait for a search index. The ticket contract tests cover that delay.
        template.index_lag = None;
        let secrets: BTreeMap<_, _> = tickets.secrets.into_iter().map(|(name, secret)| (name, secret.0)).collect();
        let url = server.url.clone();
        let values = tickets.values;
        let config = HttpTicketConfig {
            url,
            trust: pitlane::net::tls::TlsTrust::System,
            certificate: None,
            proxy: None,
            template: *template,
            values,
            secrets,
        };
        Self { tickets: shelf, requests: server.requests, _dir: dir, config }
    }

    /// Starts a mock of GitLab, and returns it with its section for the site's configuration.
    pub async fn start_for_site(site: &TestSite) -> (Self, String) {
        let setup = TICKET_SYSTEMS.into_iter().find(|setup| setup.name == "gitlab").expect("it is shipped");
        let fixture = Self::start(&setup).await;
        site.write_file("gitlab.token", "the-token\n");
        let keys = "kind: http, template: gitlab, secret_files: {token: gitlab.token}";
        let section = format!("tickets: {{{keys}, url: '{}', values: {}}}\n", fixture.config.url, setup.values);
        (fixture, section)
    }

    pub fn lose_next_create_response(&self) {
        self.tickets.lock().expect("unhurt").responses_to_lose = 1;
    }

    /// Creates a client with nothing cached, as after a restart of pitlane.
    pub fn new_client(&self) -> HttpTickets {
        HttpTickets::new(self.config.clone()).expect("a good configuration")
    }

    pub fn stored_tickets(&self) -> Vec<MockTicket> {
        self.tickets.lock().expect("unhurt").rows.clone()
    }

    /// Web servers and proxies log addresses.
    fn assert_no_secret_was_in_an_address(&self) {
        for request in self.requests.lock().expect("unhurt").iter() {
            let address = format!("{} {:?}", request.path, request.query);
            assert!(self.config.secrets.values().all(|secret| !address.contains(secret)), "{address}");
        }
    }

    pub fn set_ticket_status(&self, status: &str) {
        self.tickets.lock().expect("unhurt").rows[0].status = status.to_owned();
    }
}

fn template_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("src/assets/tickets/{name}.yaml"))
}

#[tokio::test]
async fn every_system_opens_and_closes_the_ticket_of_a_drill() {
    for setup in &TICKET_SYSTEMS {
        let fixture = TicketFixture::start(setup).await;
        let tickets = new_ticket_adapter(fixture.new_client());

        tickets.open_and_close_test_ticket("0123456789ab", &sample_work_order()).await.expect(setup.name);

        let stored = fixture.stored_tickets();
        assert_eq!((stored.len(), stored[0].status.as_str()), (1, setup.done), "{}", setup.name);
    }
}

#[tokio::test]
async fn a_work_order_is_opened_commented_reopened_and_closed() {
    for setup in TICKET_SYSTEMS {
        let fixture = TicketFixture::start(&setup).await;
        let name = setup.name;
        let tickets = new_ticket_adapter(fixture.new_client());
        let first = open_work_order(&tickets).await.unwrap_or_else(|why| panic!("{name}: {why}"));
        assert_eq!(
            open_work_order(&new_ticket_adapter(fixture.new_client())).await,
            Ok(first.clone()),
            "{name}: found again by a new process"
        );
        let rows = fixture.stored_tickets();
        assert_eq!(rows.len(), 1, "{name}");
        assert!(rows[0].title.starts_with(&sample_work_order().title), "{name}: {}", rows[0].title);
        for part in ["ask.", "- note the part's number", "pitlane:lab:case-1"] {
            assert!(rows[0].body.contains(part), "{name}: {part} is not in {}", rows[0].body);
        }
        assert_eq!(read_work_order(&tickets).await.map(|v| v.ticket.0), Ok(first), "{name}");
        assert_eq!(work_order_status(&tickets).await, Ok(WorkOrderStatus::Open), "{name}");

        for _ in 0..2 {
            let result = new_ticket_adapter(fixture.new_client())
                .add_comment(&step_id("work-order/also"), CASE, "Also: \"FAN4\".")
                .await;
            result.unwrap_or_else(|why| panic!("{name}: {why}"));
        }
        let comments = fixture.stored_tickets()[0].comments.clone();
        assert_eq!(comments.len(), 1, "{name}: {comments:?}");
        assert!(comments[0].contains("Also: \"FAN4\"."), "{name}: {comments:?}");

        fixture.set_ticket_status(setup.done);
        assert_eq!(
            work_order_status(&new_ticket_adapter(fixture.new_client())).await,
            Ok(WorkOrderStatus::Done),
            "{name}"
        );
        let again = new_ticket_adapter(fixture.new_client())
            .reopen_work_order(&step_id("work-order/reopen-2"), CASE, "Not done yet.")
            .await;
        assert_eq!(again, Ok(()), "{name}");
        assert_eq!(work_order_status(&tickets).await, Ok(WorkOrderStatus::Open), "{name}");
        if let Some(word) = setup.cancelled {
            fixture.set_ticket_status(word);
            assert_eq!(work_order_status(&tickets).await, Ok(WorkOrderStatus::Cancelled), "{name}");
            let again = new_ticket_adapter(fixture.new_client())
                .reopen_work_order(&step_id("work-order/reopen-3"), CASE, "Not done yet.")
                .await;
            assert_eq!(again, Ok(()), "{name}");
        }
        for _ in 0..2 {
            let closed = new_ticket_adapter(fixture.new_client())
                .close_work_order(&step_id("work-order/close-2"), CASE, "Closed: returned.")
                .await;
            assert_eq!(closed, Ok(()), "{name}");
        }
        assert_eq!(work_order_status(&tickets).await, Ok(WorkOrderStatus::Done), "{name}");
        let last = fixture.stored_tickets()[0].comments.last().cloned().unwrap_or_default();
        assert!(last.contains("Closed: returned."), "{name}: {last}");
        assert_eq!(fixture.tickets.lock().expect("unhurt").open_sessions, 0, "{name}: sessions stay open");
        assert!(tickets.find_configuration_problems().await.is_empty(), "{name}");
        fixture.assert_no_secret_was_in_an_address();
    }
}

#[tokio::test]
async fn a_lost_response_does_not_duplicate_the_ticket() {
    for setup in TICKET_SYSTEMS {
        let fixture = TicketFixture::start(&setup).await;
        fixture.tickets.lock().expect("unhurt").responses_to_lose = 1;
        assert!(
            matches!(open_work_order(&new_ticket_adapter(fixture.new_client())).await, Err(PortError::TooSlow(_))),
            "{}",
            setup.name
        );
        assert!(open_work_order(&new_ticket_adapter(fixture.new_client())).await.is_ok(), "{}", setup.name);
        assert_eq!(fixture.stored_tickets().len(), 1, "{}", setup.name);
    }
}

#[tokio::test]
async fn a_refusal_is_reported_with_the_systems_own_message() {
    for setup in TICKET_SYSTEMS {
        let mut fixture = TicketFixture::start(&setup).await;
        let name = setup.name;
        fixture.tickets.lock().expect("unhurt").creates_to_refuse = 1;
        let result = open_work_order(&new_ticket_adapter(fixture.new_client())).await.expect_err(name);
        assert!(
            matches!(result, PortError::Refused(_)) && result.message().contains(setup.create_error),
            "{name}: {result}"
        );
        assert!(fixture.stored_tickets().is_empty(), "{name}");
        for secret in fixture.config.secrets.values_mut() {
            *secret = "stolen".to_owned();
        }
        let result = open_work_order(&new_ticket_adapter(fixture.new_client())).await.expect_err(name);
        let auth_error = |doing: &str| setup.auth_error.replace("{}", doing);
        assert_eq!(result, PortError::Refused(auth_error("searching for the ticket")), "{name}");
        assert_eq!(
            new_ticket_adapter(fixture.new_client()).find_configuration_problems().await.first(),
            Some(&auth_error("a check")),
            "{name}"
        );
        assert!(fixture.stored_tickets().is_empty(), "{name}");
    }
}

#[tokio::test]
async fn an_expired_token_neither_closes_a_ticket_nor_opens_another() {
    for setup in TICKET_SYSTEMS {
        let mut fixture = TicketFixture::start(&setup).await;
        let name = setup.name;
        let ticket = open_work_order(&new_ticket_adapter(fixture.new_client()))
            .await
            .unwrap_or_else(|why| panic!("{name}: {why}"));
        let good = fixture.config.secrets.clone();
        fixture.config.secrets.values_mut().for_each(|secret| *secret = "ended".to_owned());
        let restarted = new_ticket_adapter(fixture.new_client());
        restarted.register_known_ticket(CASE, &ticket.as_str().into()).await;
        assert!(read_work_order(&restarted).await.is_err(), "{name}");
        assert!(restarted.close_work_order(&step_id("work-order/close-1"), CASE, "Closed.").await.is_err(), "{name}");
        // This adapter does not know the ticket, as if pitlane had crashed before storing it.
        let forgot = new_ticket_adapter(fixture.new_client());
        assert!(forgot.close_work_order(&step_id("work-order/close-1"), CASE, "Closed.").await.is_err(), "{name}");
        assert!(open_work_order(&forgot).await.is_err(), "{name}");
        fixture.config.secrets = good;
        assert_eq!(
            work_order_status(&new_ticket_adapter(fixture.new_client())).await,
            Ok(WorkOrderStatus::Open),
            "{name}"
        );
        assert_eq!(fixture.stored_tickets().len(), 1, "{name}");
    }
}

#[tokio::test]
async fn a_session_is_closed_after_rate_limiting_or_a_cancelled_read() {
    let setup = TICKET_SYSTEMS.iter().find(|setup| setup.name == "glpi").expect("it has sessions");
    let fixture = TicketFixture::start(setup).await;
    let sessions = || fixture.tickets.lock().expect("unhurt").open_sessions;
    let ended = async || {
        while sessions() > 0 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    fixture.tickets.lock().expect("unhurt").requests_to_throttle = 1;
    let tickets = new_ticket_adapter(fixture.new_client());
    let result = read_work_order(&tickets).await.expect_err("it is busy");
    assert!(result.message().contains("429"), "{result}");
    // No request, not even the logout, is sent before `Retry-After` has passed.
    let result = read_work_order(&tickets).await.expect_err("it asked us to wait");
    assert!(result.message().contains("come back in 1 s"), "{result}");
    assert_eq!(sessions(), 1);
    tokio::time::timeout(WAIT_TIMEOUT, ended()).await.expect("the session is ended");

    // Cancel a read after its login, as happens when the loop's deadline expires.
    let tickets = new_ticket_adapter(fixture.new_client());
    let mut look = Box::pin(read_work_order(&tickets));
    let searches = || fixture.requests.lock().expect("unhurt").iter().filter(|h| h.path.contains("search")).count();
    let before = searches();
    while searches() == before {
        assert!(futures::poll!(&mut look).is_pending(), "the search is seen before its answer");
        tokio::task::yield_now().await;
    }
    drop(look);
    assert_eq!(sessions(), 1);
    tokio::time::timeout(WAIT_TIMEOUT, ended()).await.expect("the session is ended");
}

#[tokio::test]
async fn a_malformed_response_is_not_taken_for_an_empty_list() {
    for setup in TICKET_SYSTEMS {
        let mut fixture = TicketFixture::start(&setup).await;
        let name = setup.name;
        let other = start_ticket_server(|heard: &TicketRequest| {
            let session = heard.path.ends_with("initSession");
            Some((200, if session { serde_json::json!({"session_token": "s"}) } else { Value::from("<html>") }))
        })
        .await;
        fixture.config.url = other.url.clone();
        let result = open_work_order(&new_ticket_adapter(fixture.new_client())).await.expect_err(name);
        assert!(matches!(result, PortError::BadResponse(_)), "{name}: {result}");
        let creates = other.requests.lock().expect("unhurt").iter().filter(|h| h.body.get("title").is_some()).count();
        assert_eq!(creates, 0, "{name}: a ticket was made blindly");
    }
}

#[tokio::test]
async fn the_templates_name_what_a_new_account_needs() {
    let read_template = |name| std::fs::read_to_string(template_path(name)).expect("shipped");
    assert!(read_template("servicenow").contains("snc_basic_auth_api_access"));

    let jira = read_template("jira");
    let (_, after_host) = jira.split_once("https://api.atlassian.com").expect("the address for a token with scopes");
    let prefix = after_host.split([' ', '\n', ',', '.']).next().expect("a path").to_owned();
    assert_eq!(prefix, "/ex/jira/CLOUD-ID");

    let mut fixture = TicketFixture::start(&TICKET_SYSTEMS[0]).await;
    let tickets = fixture.tickets.clone();
    let gateway = start_ticket_server(move |heard: &TicketRequest| {
        let path = heard.path.strip_prefix("/ex/jira/CLOUD-ID")?.to_owned();
        mock_jira(&mut tickets.lock().expect("unhurt"), &TicketRequest { path, ..heard.clone() })
    })
    .await;
    fixture.config.url = gateway.url.join(&prefix).expect("an address");
    assert_eq!(open_work_order(&new_ticket_adapter(fixture.new_client())).await, Ok("OPS-17".to_owned()));
}
