//! Mocks of six ticket systems, based on their manuals: response shapes, status codes and errors.

use serde_json::{Value, json};

use crate::contracts::tickets_server::{MockTicketResponse, TicketRequest};
use crate::contracts::tickets_systems::{MockTicket, MockTicketStore};

pub type TicketMockHandler = fn(&mut MockTicketStore, &TicketRequest) -> MockTicketResponse;

pub fn string_or_empty(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Handles a create request: refuses it with `no`, creates the ticket but drops the response, or responds with `yes`.
pub fn handle_create(
    tickets: &mut MockTicketStore,
    row: MockTicket,
    no: (u16, Value),
    yes: impl FnOnce(u64) -> Value,
) -> MockTicketResponse {
    if tickets.creates_to_refuse > 0 {
        tickets.creates_to_refuse -= 1;
        return Some(no);
    }
    let number = tickets.add_ticket(row);
    if tickets.responses_to_lose > 0 {
        tickets.responses_to_lose -= 1;
        return None;
    }
    Some((201, yes(number)))
}

fn has_basic_auth(request: &TicketRequest, plain: &str) -> bool {
    // The Base64 encodings of the two credentials that these tests use.
    let coded = match plain {
        "robot@example.org:the-token" => "cm9ib3RAZXhhbXBsZS5vcmc6dGhlLXRva2Vu",
        "robot:the-password" => "cm9ib3Q6dGhlLXBhc3N3b3Jk",
        _ => "",
    };
    request.authorization == format!("Basic {coded}")
}

/// The concatenated text nodes of a document in Atlassian Document Format.
fn adf_plain_text(doc: &Value) -> String {
    match doc {
        Value::Object(all) if all.get("type").is_some_and(|t| t == "text") => string_or_empty(&all["text"]),
        Value::Object(all) => all.values().map(adf_plain_text).collect(),
        Value::Array(all) => all.iter().map(adf_plain_text).collect(),
        _ => String::new(),
    }
}

pub fn mock_jira(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    if !has_basic_auth(request, "robot@example.org:the-token") {
        // Jira treats an expired token as an anonymous user, who sees no issues.
        return Some(match request.path.trim_start_matches("/rest/api/3/") {
            "search/jql" => (200, json!({"issues": [], "isLast": true})),
            path if path.starts_with("issue/") => (
                404,
                json!({"errorMessages": ["Issue does not exist or you do not have permission to see it."], "errors": {}}),
            ),
            _ => {
                (401, json!({"errorMessages": ["Client must be authenticated to access this resource."], "errors": {}}))
            }
        });
    }
    let show = |row: &MockTicket| {
        let category = match row.status.as_str() {
            "To Do" | "Selected for Development" => "new",
            "In Arbeit" => "indeterminate",
            "Done" | "Cancelled" | "Fertig" | "Abgebrochen" => "done",
            _ => "undefined",
        };
        json!({"id": row.number.to_string(), "key": format!("OPS-{}", row.number), "fields": {
            "summary": row.title, "labels": [row.id], "assignee": null,
            "status": {"id": "3", "name": row.status, "statusCategory": {"key": category}}}})
    };
    let parts: Vec<&str> = request.path.trim_start_matches("/rest/api/3/").split('/').collect();
    let line = (request.method.as_str(), parts.as_slice());
    match line {
        ("GET", ["myself"] | ["project", "OPS"]) => Some((200, json!({}))),
        // Jira Cloud has removed this search endpoint.
        (_, ["search"]) => Some((410, json!({"errorMessages": ["The requested API has been removed."], "errors": {}}))),
        ("POST", ["search", "jql"]) => {
            let jql = string_or_empty(&request.body["jql"]);
            let label = jql.split('"').nth(1).unwrap_or_default();
            let found: Vec<Value> = tickets.rows.iter().filter(|row| row.id == label).map(show).collect();
            Some((200, json!({"issues": found, "isLast": true})))
        }
        ("POST", ["issue"]) => {
            let fields = &request.body["fields"];
            let row = MockTicket {
                title: string_or_empty(&fields["summary"]),
                body: adf_plain_text(&fields["description"]),
                id: string_or_empty(&fields["labels"][0]),
                status: "To Do".into(),
                ..MockTicket::default()
            };
            let no =
                (400, json!({"errorMessages": [], "errors": {"summary": "Summary must be less than 255 characters."}}));
            handle_create(
                tickets,
                row,
                no,
                |n| json!({"id": n.to_string(), "key": format!("OPS-{n}"), "self": "https://x"}),
            )
        }
        (method, ["issue", key, rest @ ..]) => {
            let gone = (
                404,
                json!({"errorMessages": ["Issue does not exist or you do not have permission to see it."], "errors": {}}),
            );
            let Some(row) = tickets.find_ticket(key) else { return Some(gone) };
            Some(match (method, rest) {
                ("GET", []) => (200, show(row)),
                ("POST", ["comment"]) => {
                    row.comments.push(adf_plain_text(&request.body["body"]));
                    (201, json!({"id": "10000"}))
                }
                ("GET", ["comment"]) => {
                    let doc = |one: &String| json!({"body": {"type": "doc", "content": [{"type": "paragraph", "content": [{"type": "text", "text": one}]}]}});
                    (
                        200,
                        json!({"startAt": 0, "total": row.comments.len(), "comments": row.comments.iter().map(doc).collect::<Vec<_>>()}),
                    )
                }
                ("GET", ["transitions"]) => {
                    let all = [("11", "Back to start", "To Do"), ("31", "Finish", "Done"), ("41", "Drop", "Cancelled")];
                    let from = row.status.clone();
                    let all = all.iter().filter(|(_, _, to)| *to != from);
                    (
                        200,
                        json!({"transitions": all.map(|(id, name, to)| json!({"id": id, "name": name, "to": {"name": to}})).collect::<Vec<_>>()}),
                    )
                }
                ("POST", ["transitions"]) => match request.body["transition"]["id"].as_str() {
                    Some("11") => {
                        row.status = "To Do".into();
                        (204, Value::Null)
                    }
                    Some("31") => {
                        row.status = "Done".into();
                        (204, Value::Null)
                    }
                    Some("41") => {
                        row.status = "Cancelled".into();
                        (204, Value::Null)
                    }
                    _ => (
                        400,
                        json!({"errorMessages": ["It seems that you have tried to perform an illegal workflow operation."], "errors": {}}),
                    ),
                },
                _ => (405, json!({})),
            })
        }
        _ => Some((404, json!({}))),
    }
}

pub fn mock_servicenow(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    let no =
        |message: &str, detail: &str| json!({"error": {"message": message, "detail": detail}, "status": "failure"});
    if !has_basic_auth(request, "robot:the-password") {
        return Some((401, no("User Not Authenticated", "Required to provide Auth information")));
    }
    let show = |row: &MockTicket| {
        json!({"sys_id": format!("9d385017c611228701d22104cc95c{}", row.number), "number": format!("INC00100{}", row.number),
            "short_description": row.title, "state": row.status, "correlation_id": row.id, "assigned_to.name": ""})
    };
    let parts: Vec<&str> = request.path.trim_start_matches("/api/now/table/").split('/').collect();
    match (request.method.as_str(), parts.as_slice()) {
        ("GET", ["incident"]) if request.query_param("sysparm_fields") == "work_notes" => {
            assert_eq!(request.query_param("sysparm_display_value"), "true", "journals have no other value");
            let sys_id = request.query_param("sysparm_query").trim_start_matches("sys_id=").to_owned();
            let notes = |row: &mut MockTicket| {
                let note = |text: &String| format!("2026-01-01 10:00:00 - Robot (Work notes)\n{text}\n\n");
                json!({"work_notes": row.comments.iter().rev().map(note).collect::<String>()})
            };
            Some((200, json!({"result": tickets.find_ticket(&sys_id).map(notes).into_iter().collect::<Vec<_>>()})))
        }
        ("GET", ["incident"]) => {
            let query = request.query_param("sysparm_query");
            let id = query.strip_prefix("correlation_id=").and_then(|rest| rest.split('^').next()).unwrap_or_default();
            let found: Vec<Value> = tickets.rows.iter().filter(|row| row.id == id).map(show).collect();
            Some((200, json!({"result": found})))
        }
        // Only administrators can read this table; to other users it appears empty.
        ("GET", ["sys_journal_field"]) => Some((200, json!({"result": []}))),
        ("POST", ["incident"]) => {
            assert_eq!(request.query_param("sysparm_input_display_value"), "true", "a group's name would be no group");
            assert_eq!(request.body["assignment_group"], "Hands");
            let row = MockTicket {
                title: string_or_empty(&request.body["short_description"]),
                body: string_or_empty(&request.body["description"]),
                id: string_or_empty(&request.body["correlation_id"]),
                status: "1".into(),
                ..MockTicket::default()
            };
            let refused = no("Operation Failed", "Operation against file 'incident' was aborted by Business Rule 'x'");
            handle_create(
                tickets,
                row,
                (403, refused),
                |n| json!({"result": {"sys_id": format!("9d385017c611228701d22104cc95c{n}"), "number": format!("INC00100{n}")}}),
            )
        }
        (method, ["incident", sys_id]) => {
            let Some(row) = tickets.find_ticket(sys_id) else {
                return Some((
                    404,
                    no("No Record found", "Record doesn't exist or ACL restricts the record retrieval"),
                ));
            };
            if method == "PATCH" {
                if let Some(note) = request.body["work_notes"].as_str() {
                    row.comments.push(note.to_owned());
                }
                if let Some(state) = request.body["state"].as_str() {
                    // A data policy rejects resolving or cancelling an incident without a close code.
                    if matches!(state, "6" | "8") && request.body["close_code"].as_str().is_none() {
                        return Some((
                            403,
                            no("Operation Failed", "Data Policy Exception: Resolution code is mandatory"),
                        ));
                    }
                    row.status = state.to_owned();
                }
            }
            Some((200, json!({"result": show(row)})))
        }
        _ => Some((400, no("Invalid table", ""))),
    }
}

pub fn mock_zammad(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    if request.authorization != "Token token=the-token" {
        return Some((401, json!({"error": "Invalid BasicAuth credentials"})));
    }
    let show = |row: &MockTicket| {
        json!({"id": row.number, "number": format!("820{}", row.number), "title": row.title, "state": row.status,
            "owner": "-", "group": "Hands", "pitlane_id": row.id})
    };
    let parts: Vec<&str> = request.path.trim_start_matches("/api/v1/").split('/').collect();
    match (request.method.as_str(), parts.as_slice()) {
        ("GET", ["users", "me"]) => Some((200, json!({"id": 3}))),
        ("GET", ["tickets", "search"]) => {
            // Without Elasticsearch, Zammad runs `title LIKE '%…%' OR body LIKE '%…%'` and takes quotes literally.
            let query = request.query_param("query");
            let has = |row: &&MockTicket| row.title.contains(&query) || row.body.contains(&query);
            Some((200, tickets.rows.iter().filter(has).map(show).collect()))
        }
        ("POST", ["tickets"]) => {
            let row = MockTicket {
                title: string_or_empty(&request.body["title"]),
                body: string_or_empty(&request.body["article"]["body"]),
                id: string_or_empty(&request.body["pitlane_id"]),
                status: "new".into(),
                ..MockTicket::default()
            };
            let why = "No lookup value found for 'group': \"Hands\"";
            handle_create(tickets, row, (422, json!({"error": why, "error_human": why})), |n| json!({"id": n}))
        }
        (method, ["tickets", number]) => {
            let Some(row) = tickets.find_ticket(number) else {
                return Some((404, json!({"error": "Couldn't find Ticket with 'id'=1"})));
            };
            if let ("PUT", Some(state)) = (method, request.body["state"].as_str()) {
                row.status = state.to_owned();
            }
            Some((200, show(row)))
        }
        ("POST", ["ticket_articles"]) => {
            let number = request.body["ticket_id"].as_u64().expect("a number stays a number").to_string();
            let row = tickets.find_ticket(&number).expect("the ticket");
            assert_eq!(request.body["internal"], true, "a customer would read it");
            row.comments.push(string_or_empty(&request.body["body"]));
            Some((201, json!({"id": 9})))
        }
        ("GET", ["ticket_articles", "by_ticket", number]) => {
            let row = tickets.find_ticket(number).expect("the ticket");
            Some((200, row.comments.iter().map(|c| json!({"body": c, "internal": true})).collect()))
        }
        _ => Some((404, json!({"error": "No route matches"}))),
    }
}

pub fn mock_glpi(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    let path = request.path.trim_start_matches("/apirest.php/");
    if path == "initSession" {
        if request.authorization != "user_token the-user_token" {
            return Some((401, json!(["ERROR_GLPI_LOGIN_USER_TOKEN", "parameter user_token seems invalid"])));
        }
        tickets.open_sessions += 1;
        return Some((200, json!({"session_token": "83af7e620c83a50a18d3eac2f6ed05a3ca0bea62"})));
    }
    if request.session != "83af7e620c83a50a18d3eac2f6ed05a3ca0bea62" {
        return Some((401, json!(["ERROR_SESSION_TOKEN_INVALID", "session_token seems invalid"])));
    }
    let parts: Vec<&str> = path.split('/').collect();
    if tickets.requests_to_throttle > 0 {
        tickets.requests_to_throttle -= 1;
        return Some((429, json!({})));
    }
    match (request.method.as_str(), parts.as_slice()) {
        ("GET", ["killSession"]) => {
            tickets.open_sessions -= 1;
            Some((200, json!(true)))
        }
        ("GET", ["getActiveProfile"]) => Some((200, json!({"active_profile": {"id": 4}}))),
        ("GET", ["search", "Ticket"]) => {
            let wanted = request.query_param("criteria[0][value]");
            assert_eq!(request.query_param("criteria[0][field]"), "1", "the title is searched");
            let show = |row: &MockTicket| {
                let status: Value = row.status.parse::<u64>().expect("GLPI's are numbers").into();
                json!({"1": row.title, "2": row.number, "12": status})
            };
            let found: Vec<Value> = tickets.rows.iter().filter(|r| r.title.contains(&wanted)).map(show).collect();
            // An empty result has no `data` field.
            Some(match found.len() {
                0 => (200, json!({"totalcount": 0, "count": 0, "sort": 1, "order": "ASC"})),
                n => (206, json!({"totalcount": n, "count": n, "data": found})),
            })
        }
        ("POST", ["Ticket"]) => {
            let input = &request.body["input"];
            let row = MockTicket {
                title: string_or_empty(&input["name"]),
                body: string_or_empty(&input["content"]),
                status: "1".into(),
                ..MockTicket::default()
            };
            let no = json!(["ERROR_RIGHT_MISSING", "You don't have permission to perform this action."]);
            handle_create(tickets, row, (403, no), |n| json!({"id": n, "message": "Item successfully added"}))
        }
        ("GET", ["Ticket", number, "ITILFollowup"]) => {
            let row = tickets.find_ticket(number).expect("the ticket");
            Some((200, row.comments.iter().map(|c| json!({"content": c, "is_private": 1})).collect()))
        }
        ("POST", ["ITILFollowup"]) => {
            let number = request.body["input"]["items_id"].as_u64().expect("a number stays a number").to_string();
            tickets
                .find_ticket(&number)
                .expect("the ticket")
                .comments
                .push(string_or_empty(&request.body["input"]["content"]));
            Some((201, json!({"id": 5, "message": ""})))
        }
        (method, ["Ticket", number]) => {
            let Some(row) = tickets.find_ticket(number) else {
                return Some((404, json!(["ERROR_ITEM_NOT_FOUND", "Item not found"])));
            };
            if method == "PUT" {
                row.status = request.body["input"]["status"].as_u64().expect("a number").to_string();
                return Some((200, json!([{number.to_string(): true, "message": ""}])));
            }
            let status: Value = row.status.parse::<u64>().expect("GLPI's are numbers").into();
            Some((200, json!({"id": row.number, "name": row.title, "status": status, "content": row.body})))
        }
        _ => Some((400, json!(["ERROR_RESOURCE_NOT_FOUND_NOR_COMMONDBTM", "no such resource"]))),
    }
}

pub fn mock_gitlab(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    if request.authorization != "the-token" {
        return Some((401, json!({"message": "401 Unauthorized"})));
    }
    let Some(rest) = request.path.strip_prefix("/api/v4/projects/ops%2Fhands") else {
        return Some((404, json!({"message": "404 Project Not Found"})));
    };
    let show = |row: &MockTicket| {
        json!({"id": 900 + row.number, "iid": row.number, "title": row.title, "state": row.status, "assignee": null,
            "references": {"short": format!("#{}", row.number), "relative": format!("#{}", row.number)}})
    };
    let parts: Vec<&str> = rest.trim_start_matches('/').split('/').collect();
    match (request.method.as_str(), parts.as_slice()) {
        ("GET", [""]) => Some((200, json!({"path_with_namespace": "ops/hands"}))),
        ("GET", ["issues"]) => {
            let wanted = request.query_param("search");
            Some((200, tickets.rows.iter().filter(|row| row.title.contains(&wanted)).map(show).collect()))
        }
        ("POST", ["issues"]) => {
            let title = string_or_empty(&request.body["title"]);
            let body = string_or_empty(&request.body["description"]);
            let row = MockTicket { title, body, status: "opened".into(), ..MockTicket::default() };
            let no = json!({"message": {"title": ["is too long (maximum is 255 characters)"]}});
            handle_create(tickets, row, (400, no), |n| json!({"id": 900 + n, "iid": n}))
        }
        (method, ["issues", number, rest @ ..]) => {
            let Some(row) = tickets.find_ticket(number) else {
                return Some((404, json!({"message": "404 Not found"})));
            };
            Some(match (method, rest) {
                ("GET", []) => (200, show(row)),
                ("PUT", []) => {
                    row.status = match request.body["state_event"].as_str() {
                        Some("close") => "closed".to_owned(),
                        Some("reopen") => "opened".to_owned(),
                        _ => return Some((400, json!({"error": "state_event does not have a valid value"}))),
                    };
                    (200, show(row))
                }
                ("POST", ["notes"]) => {
                    row.comments.push(string_or_empty(&request.body["body"]));
                    (201, json!({"id": 302, "internal": true}))
                }
                ("GET", ["notes"]) => (200, row.comments.iter().map(|c| json!({"body": c})).collect()),
                _ => (405, json!({"error": "405 Not Allowed"})),
            })
        }
        _ => Some((404, json!({"error": "404 Not Found"}))),
    }
}

pub fn mock_redmine(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    // Redmine treats a wrong key as an anonymous user, who sees public projects but none of this project's tickets.
    let known = request.authorization == "the-key";
    let show =
        |row: &MockTicket| json!({"id": row.number, "subject": row.title, "status": {"id": 9, "name": row.status}});
    let statuses = [(1, "New"), (3, "Resolved"), (6, "Rejected")];
    let parts: Vec<&str> = request.path.trim_start_matches('/').trim_end_matches(".json").split('/').collect();
    match (request.method.as_str(), parts.as_slice()) {
        ("GET", ["issues"]) => {
            let wanted = request.query_param("v[subject][]");
            let found: Vec<Value> =
                tickets.rows.iter().filter(|row| known && row.title.contains(&wanted)).map(show).collect();
            Some((200, json!({"issues": found, "total_count": found.len(), "offset": 0, "limit": 100})))
        }
        ("GET", ["projects", "hands"]) => Some((200, json!({"project": {"identifier": "hands"}}))),
        ("GET", ["trackers"]) => {
            Some((200, json!({"trackers": [{"id": 1, "name": "Bug"}, {"id": 3, "name": "Support"}]})))
        }
        _ if !known => Some((401, Value::Null)),
        ("GET", ["users", "current"]) => Some((200, json!({"user": {"id": 5}}))),
        ("GET", ["issue_statuses"]) => {
            let all = statuses.map(|(id, name)| json!({"id": id, "name": name}));
            Some((200, json!({"issue_statuses": all})))
        }
        ("POST", ["issues"]) => {
            let issue = &request.body["issue"];
            assert_eq!((&issue["project_id"], &issue["tracker_id"]), (&json!("hands"), &json!("3")));
            let row = MockTicket {
                title: string_or_empty(&issue["subject"]),
                body: string_or_empty(&issue["description"]),
                status: "New".into(),
                ..MockTicket::default()
            };
            let no = (422, json!({"errors": ["Subject is too long (maximum is 255 characters)"]}));
            handle_create(tickets, row, no, |n| json!({"issue": {"id": n}}))
        }
        (method, ["issues", number]) => {
            let Some(row) = tickets.find_ticket(number) else { return Some((404, Value::Null)) };
            if method == "PUT" {
                let issue = &request.body["issue"];
                if let Some(notes) = issue["notes"].as_str() {
                    assert_eq!(issue["private_notes"], true, "a customer would read it");
                    row.comments.push(notes.to_owned());
                }
                // Redmine silently ignores an unknown status.
                let wanted = issue["status_id"].as_str().and_then(|id| id.parse().ok());
                if let Some((_, name)) = statuses.iter().find(|(id, _)| Some(*id) == wanted) {
                    row.status = (*name).to_owned();
                }
                return Some((204, Value::Null));
            }
            let mut issue = show(row);
            if request.query_param("include") == "journals" {
                issue["journals"] = row.comments.iter().map(|c| json!({"notes": c, "private_notes": true})).collect();
            }
            Some((200, json!({"issue": issue})))
        }
        _ => Some((404, Value::Null)),
    }
}
