//! Tests the section `tickets` and its templates.

use pitlane_model::settings::mail::MailTls;
use pitlane_model::settings::tickets::TicketStatusNames;
use pitlane_model::time::Period;

use super::{assert_each_edit_causes_one_mistake, load_config_and_format_mistakes, load_config_with_files};
use crate::ticket_template::SHIPPED_TICKET_TEMPLATES;
use crate::{ClusterConfig, TicketKind, config_hints_for_cluster};

const REQUEST_TRACKER_CONFIG: &str = "name: lab
tickets:
  kind: rt
  url: https://rt.example.org/
  token_file: robot
  queue: Hardware
";

const HTTP_CONFIG: &str = "name: lab
tickets:
  kind: http
  url: https://desk.example.org/
  template: desk.yaml
  values: {project: OPS}
  secret_files: {token: robot}
";

const MAIL_CONFIG: &str = "name: lab
tickets:
  kind: mail
  smtp: {host: 127.0.0.1, tls: none, from: pitlane@example.org, to: [work@example.org]}
";

const DESK_TEMPLATE: &str = r#"system: Desk
headers: {Authorization: "Bearer {{ secrets.token }}"}
find:
  request: {path: "/tickets?q={{ id }}"}
  list: /tickets
  ticket: {number: /id, title: /title, status: /state, id: /external_id}
create:
  request:
    method: POST
    path: /tickets
    body: |
      {"project": {{ values.project }}, "title": {{ title }}, "body": {{ body }}, "external_id": {{ id }}}
  number: /id
read:
  request: {path: "/tickets/{{ ticket }}"}
  ticket: {number: /id, title: /title, status: /state, id: /external_id}
comment: {method: POST, path: "/tickets/{{ ticket }}/notes", body: '{"text": {{ text }}, "key": {{ receipt }}}'}
reopen: {method: PUT, path: "/tickets/{{ ticket }}", body: '{"state": "open"}'}
close: {method: PUT, path: "/tickets/{{ ticket }}", body: '{"state": "closed"}'}
cancel: {method: PUT, path: "/tickets/{{ ticket }}", body: '{"state": "refused"}'}
statuses: {open: [open], done: [closed], cancelled: [refused]}
"#;

const FILES: [(&str, &str); 3] = [("desk.yaml", DESK_TEMPLATE), ("robot", "1-23-abc\n"), ("bell", "short\n")];

fn load_valid_config(text: &str) -> ClusterConfig {
    load_config_with_files(text, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

#[test]
fn valid_ticket_sections_yield_their_settings() {
    let config = load_valid_config(REQUEST_TRACKER_CONFIG);
    let tickets = config.tickets.as_ref().expect("a ticket system");
    assert_eq!(
        (tickets.kind, tickets.field.as_str(), tickets.poll),
        (TicketKind::Rt, "CorrelationId", Period::secs(60))
    );
    assert_eq!(
        (&tickets.statuses, tickets.token.0.as_str()),
        (&TicketStatusNames::request_tracker_defaults(), "1-23-abc")
    );
    assert!(!format!("{config:?}").contains("1-23-abc"), "a secret shows itself");
    let tickets = load_valid_config(HTTP_CONFIG).file.tickets.expect("a ticket system");
    assert_eq!((tickets.template.expect("it is read").system.as_str(), tickets.secrets.len()), ("Desk", 1));
    let smtp = load_valid_config(MAIL_CONFIG).file.tickets.and_then(|tickets| tickets.smtp).expect("a mail server");
    assert_eq!((smtp.port(), smtp.tls, smtp.to.len()), (25, MailTls::None, 1));
    assert!(load_valid_config("tickets: {kind: board}\n").tickets.is_none());
    load_valid_config(&REQUEST_TRACKER_CONFIG.replace("https://rt.example.org/", "https://rest.example.org/rt"));
}

#[test]
fn every_mistake_has_its_place_and_its_remedy() {
    let said = |text: &str| load_config_and_format_mistakes(text, &FILES);
    assert_each_edit_causes_one_mistake(
        REQUEST_TRACKER_CONFIG,
        &[
            ("name: lab\n", "", "2:3: tickets: name is missing, and pitlane finds its tickets and silences by it"),
            (
                "name: lab",
                "name: my lab",
                "1:7: name: \"my lab\" cannot be used in a ticket or a silence; write letters",
            ),
            ("  queue: Hardware\n", "", "tickets.queue: kind rt needs it"),
            (
                "https://rt",
                "http://rt",
                "5:15: tickets.token_file: http://rt.example.org/ would send it unencrypted; write https://",
            ),
            ("kind: rt", "kind: rtt", "3:9: tickets.kind cannot be \"rtt\"; did you mean rt?"),
            (
                "  queue",
                "  template: desk.yaml\n  queue",
                "tickets.template: it has no effect for kind rt; take it out, or write kind: http",
            ),
            ("  queue", "  fingerprint: AB:CD\n  queue", "tickets.fingerprint: this is not a SHA-256"),
            ("  queue", "  hook_secret_file: bell\n  queue", "the secret stands in a URL; write 16 or more letters"),
            ("  queue", "  statuses: {open: [new], done: [new]}\n  queue", "tickets.statuses: \"new\" is listed twice"),
            ("token_file: robot", "token_file: nowhere", "5:15: tickets.token_file: cannot read"),
            (
                "org/",
                "org/REST/2.0",
                "4:8: tickets.url: pitlane adds REST/2.0 itself; write the address of Request Tracker, https://rt.example.org/",
            ),
            ("org/", "org/rt/rest/1.0", "write the address of Request Tracker, https://rt.example.org/rt/"),
        ],
        said,
    );
    assert_each_edit_causes_one_mistake(
        MAIL_CONFIG,
        &[
            (
                "kind: mail",
                "kind: board",
                "tickets.smtp: it has no effect for kind board; take it out, or write kind: mail",
            ),
            (
                "kind: mail\n",
                "kind: mail\n  url: https://a.example\n",
                "tickets.url: it has no effect for kind mail; take it out",
            ),
            (
                "  smtp: {host: 127.0.0.1, tls: none, from: pitlane@example.org, to: [work@example.org]}\n",
                "",
                "tickets.smtp: kind mail needs it",
            ),
            ("host: 127.0.0.1", "host: mail.example.org", "tickets.smtp.tls: none is for a server on this host"),
        ],
        said,
    );
}

#[test]
fn a_template_that_cannot_be_rendered_is_reported_on_loading() {
    assert_each_edit_causes_one_mistake(
        DESK_TEMPLATE,
        &[
            (
                "{{ secrets.token }}",
                "{{ secrets.tokne }}",
                "desk.yaml:2:26: headers.Authorization: it cannot be filled",
            ),
            ("values.project", "values.queue", "create.request.body: it cannot be filled"),
            ("{{ title }}", "\"{{ title }}\"", "create.request.body: it is not JSON when it is filled"),
            ("q={{ id }}", "q={{ title }}", "find.request.path: it cannot be filled"),
            ("q={{ id }}", "q={{ id", "find.request.path: it cannot be filled"),
            ("list: /tickets", "list: tickets", "desk.yaml:5:9: find.list: \"tickets\" is not a JSON pointer"),
            (", \"key\": {{ receipt }}", "", "comment.body: it must use receipt"),
            ("cancelled: [refused]", "cancelled: [closed]", "statuses: \"closed\" is listed twice"),
            ("method: PUT", "method: DELETE", "reopen.method: pitlane deletes nothing in a ticket system"),
        ],
        |desk| load_config_and_format_mistakes(HTTP_CONFIG, &[("desk.yaml", desk), FILES[1]]),
    );
    let misspelt = DESK_TEMPLATE.replace("reopen:", "reopn:").replace("status: /state, id", "staet: /state, id");
    let said = load_config_and_format_mistakes(HTTP_CONFIG, &[("desk.yaml", &misspelt), FILES[1]]);
    assert!(said.contains("reopn is not known; did you mean reopen?"), "{said}");
    assert!(said.contains("find.ticket.staet is not known"), "{said}");
}

#[test]
fn secrets_that_everybody_may_read_are_hinted_at() {
    use std::os::unix::fs::PermissionsExt;
    let dir = tempfile::tempdir().expect("a directory");
    let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).expect("writable");
    FILES.iter().for_each(|(name, text)| write(name, text));
    std::fs::set_permissions(dir.path().join("robot"), PermissionsExt::from_mode(0o644)).expect("ours");
    let mail = MAIL_CONFIG.replace("tls: none", "tls: tls, user: u, password_file: robot");
    for (text, key) in [
        (REQUEST_TRACKER_CONFIG, "tickets.token_file"),
        (HTTP_CONFIG, "tickets.secret_files.token"),
        (&mail, "tickets.smtp.password_file"),
    ] {
        write("pitlane.yaml", text);
        let config = crate::load_cluster_config(&dir.path().join("pitlane.yaml")).unwrap_or_else(|m| panic!("{m}"));
        let mut hints = config_hints_for_cluster(&config);
        hints.retain(|hint| hint.contains("(mode 0644)"));
        assert!(hints.len() == 1 && hints[0].starts_with(&format!("{key}: every user")), "{key}: {hints:?}");
    }
}

#[test]
fn a_shipped_template_is_selected_by_name() {
    let good = "name: lab
tickets:
  kind: http
  url: https://tickets.example
  template: znuny
  values: {user: robot, queue: Hands, customer: robot@example.org}
  secret_files: {password: robot}
";
    let config = load_config_with_files(good, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let template = config.tickets.as_ref().and_then(|tickets| tickets.template.as_ref());
    assert_eq!(template.map(|template| template.system.as_str()), Some("Znuny"));
    assert_each_edit_causes_one_mistake(
        good,
        &[
            (": znuny", ": zunny", "5:13: tickets.template: there is no template zunny; did you mean znuny?"),
            (": znuny", ": our.yaml", "there is no such file; the templates that come with pitlane are "),
            ("queue: Hands, ", "", "5:13: tickets.template: znuny needs values.queue beside it"),
            ("password: robot", "word: robot", "tickets.template: znuny needs secret_files.password beside it"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
    for (name, _) in SHIPPED_TICKET_TEMPLATES {
        let bare = format!("name: lab\ntickets: {{kind: http, url: 'https://tickets.example', template: {name}}}\n");
        let said = load_config_and_format_mistakes(&bare, &FILES);
        assert!(said.lines().all(|line| line.contains(&format!("{name} needs "))), "{said}");
    }
}
