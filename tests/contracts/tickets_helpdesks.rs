//! Mocks of Znuny, OTOBO and Freshservice, based on their manuals and source code: response shapes, status codes and
//! errors.

use serde_json::{Value, json};

use crate::contracts::tickets_server::{MockTicketResponse, TicketRequest};
use crate::contracts::tickets_shapes::{handle_create, string_or_empty};
use crate::contracts::tickets_systems::{MockTicket, MockTicketStore};

/// Znuny accepts the login in headers, which keeps it out of access logs.
pub fn mock_znuny(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    mock_generic_interface(tickets, request, request.authorization == "robotthe-password")
}

/// OTOBO reads a login or a session from the query string, and from the body of any request but a GET.
pub fn mock_otobo(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    const SESSION: &str = "r7HkZ0cVb2mQx9LtW4sNy6DfJ1aPe8Gu";
    let parameter = |name: &str| match request.body[name].as_str() {
        Some(value) if request.method != "GET" => value.to_owned(),
        _ => request.query_param(name),
    };
    let has_login = parameter("UserLogin") == "robot" && parameter("Password") == "the-password";

    if request.method == "POST" && request.path == "/Session" {
        let error =
            json!({"ErrorCode": "SessionCreate.AuthFail", "ErrorMessage": "SessionCreate: Authorization failing!"});
        return Some((200, if has_login { json!({"SessionID": SESSION}) } else { json!({"Error": error}) }));
    }
    mock_generic_interface(tickets, request, has_login || parameter("SessionID") == SESSION)
}

/// Mocks the web service GenericTicketConnectorREST, which reports errors with HTTP status 200.
fn mock_generic_interface(tickets: &mut MockTicketStore, request: &TicketRequest, known: bool) -> MockTicketResponse {
    let no = |operation: &str, code: &str, why: &str| {
        let code = format!("{operation}.{code}");
        (200, json!({"Error": {"ErrorCode": code, "ErrorMessage": format!("{operation}: {why}")}}))
    };
    let parts: Vec<&str> = request.path.trim_start_matches('/').split('/').collect();
    let operation = match (request.method.as_str(), parts.as_slice()) {
        ("GET", ["Ticket"]) => "TicketSearch",
        ("POST", ["Ticket"]) => "TicketCreate",
        ("GET", ["Ticket", _]) => "TicketGet",
        ("PATCH", ["Ticket", _]) => "TicketUpdate",
        _ => return Some((500, Value::Null)),
    };
    if !known {
        return Some(no(operation, "AuthFail", "Authorization failing!"));
    }
    if let Some(number) = parts.get(1) {
        let Some(row) = tickets.find_ticket(number) else {
            return Some(no(operation, "AccessDenied", "User does not have access to the ticket!"));
        };
        if operation == "TicketUpdate" {
            if let Some(state) = request.body["Ticket"]["State"].as_str() {
                row.status = state.to_owned();
            }
            if let Some(body) = article_body(&request.body["Article"]) {
                row.comments.push(body);
            }
            return Some((200, json!({"TicketID": row.number.to_string()})));
        }
        let mut ticket = json!({"TicketID": row.number.to_string(), "TicketNumber": format!("20260101000{}", row.number),
            "Title": row.title, "State": row.status, "Owner": "root@localhost", "Lock": "unlock"});
        if request.query_param("AllArticles") == "1" {
            let bodies = std::iter::once(&row.body).chain(&row.comments);
            ticket["Article"] = bodies.map(|body| json!({"Body": body, "IsVisibleForCustomer": "0"})).collect();
        }
        return Some((200, json!({"Ticket": [ticket]})));
    }
    if operation == "TicketSearch" {
        let title = request.query_param("Title").replace('*', "");
        let found = tickets.rows.iter().filter(|row| row.title.contains(&title));
        let found: Vec<String> = found.map(|row| row.number.to_string()).collect();
        // A search without results returns an empty object.
        return Some((200, if found.is_empty() { json!({}) } else { json!({"TicketID": found}) }));
    }
    let ticket = &request.body["Ticket"];
    for needed in ["Title", "CustomerUser", "Queue", "State", "Priority"] {
        assert!(ticket[needed].is_string(), "{needed} is needed: {ticket}");
    }
    let row = MockTicket {
        title: string_or_empty(&ticket["Title"]),
        body: article_body(&request.body["Article"]).expect("the first article is needed"),
        status: string_or_empty(&ticket["State"]),
        ..MockTicket::default()
    };
    let refused = no(operation, "AccessDenied", "Can not create tickets in given Queue or QueueID!");
    let done = |n: u64| json!({"TicketID": n.to_string(), "TicketNumber": format!("20260101000{n}"), "ArticleID": "9"});
    handle_create(tickets, row, refused, done)
}

/// The body of the article, if the request has one. Asserts that the article is well-formed and hidden from customers.
fn article_body(article: &Value) -> Option<String> {
    let body = article["Body"].as_str()?;
    assert_eq!(article["IsVisibleForCustomer"], 0, "a customer would read it");
    assert!(article["Subject"].is_string() && article["ContentType"] == "text/plain; charset=utf8", "{article}");
    Some(body.trim().to_owned())
}

pub fn mock_freshservice(tickets: &mut MockTicketStore, request: &TicketRequest) -> MockTicketResponse {
    // The Base64 encoding of `the-key:X`.
    if request.authorization != "Basic dGhlLWtleTpY" {
        let why = "You have to be logged in to perform this action.";
        return Some((401, json!({"code": "invalid_credentials", "message": why})));
    }
    let show = |row: &MockTicket| {
        let status: Value = row.status.parse::<u64>().expect("its statuses are numbers").into();
        json!({"id": row.number, "subject": row.title, "status": status, "priority": 2, "deleted": false})
    };
    let parts: Vec<&str> = request.path.trim_start_matches("/api/v2/").split('/').collect();
    match (request.method.as_str(), parts.as_slice()) {
        ("GET", ["tickets"]) => Some((200, json!({"tickets": []}))),
        ("GET", ["tickets", "filter"]) => {
            // Freshservice cannot search subjects, so tickets are found by tag. The query is in double quotes, the tag
            // in single quotes.
            let query = request.query_param("query");
            let tag = query.strip_prefix("\"tag:'").and_then(|rest| rest.strip_suffix("'\"")).expect("a tag");
            let found: Vec<Value> = tickets.rows.iter().filter(|row| row.id == tag).map(show).collect();
            Some((200, json!({"total": found.len(), "tickets": found})))
        }
        ("POST", ["tickets"]) => {
            let body = &request.body;
            assert!(body["email"].is_string() && body["priority"].is_u64(), "both are needed: {body}");
            let row = MockTicket {
                title: string_or_empty(&body["subject"]),
                body: string_or_empty(&body["description"]),
                id: string_or_empty(&body["tags"][0]),
                status: body["status"].as_u64().expect("a number").to_string(),
                ..MockTicket::default()
            };
            let why = json!([{"field": "group_id", "message": "It should be a/an Integer", "code": "missing_field"}]);
            let refused = (400, json!({"description": "Validation failed", "errors": why}));
            handle_create(tickets, row, refused, |n| json!({"ticket": {"id": n}}))
        }
        (method, ["tickets", number, rest @ ..]) => {
            let Some(row) = tickets.find_ticket(number) else { return Some((404, Value::Null)) };
            match (method, rest) {
                ("GET", []) => Some((200, json!({"ticket": show(row)}))),
                ("PUT", []) => {
                    row.status = request.body["status"].as_u64().expect("a number").to_string();
                    Some((200, json!({"ticket": show(row)})))
                }
                ("POST", ["notes"]) => {
                    assert_eq!(request.body["private"], true, "the requester would read it");
                    row.comments.push(string_or_empty(&request.body["body"]));
                    Some((201, json!({"conversation": {"id": 5, "private": true}})))
                }
                ("GET", ["conversations"]) => {
                    let all: Vec<Value> = row.comments.iter().map(|c| json!({"body": c, "private": true})).collect();
                    Some((200, json!({"conversations": all})))
                }
                _ => Some((405, Value::Null)),
            }
        }
        _ => Some((404, Value::Null)),
    }
}
