//! The documented message format of each chat and paging service: required fields, types and lengths, and its success
//! and error responses.

use serde::Serialize;
use serde_json::{Value, json};

use crate::contracts::notify_services::{ReceivedRequest, ServiceResponse};

/// Returns whether a request opens an incident (or else closes it), and the incident's key.
type IncidentParser = fn(&ReceivedRequest) -> (bool, String);

/// One way to configure a service, with a fake that responds as the service does.
pub struct ServiceContract {
    pub template: &'static str,
    /// The part of the webhook URL that follows the server's address.
    pub webhook: &'static str,
    /// The token to configure, or empty for none.
    pub token: &'static str,
    pub values: &'static [(&'static str, &'static str)],
    pub answer: fn(&ReceivedRequest) -> ServiceResponse,
    /// The service's error responses: status, body, the expected error kind, and text that the error must contain.
    pub refusals: &'static [(u16, &'static str, &'static str, &'static str)],
    pub incident: Option<IncidentParser>,
}

pub const SERVICES: &[ServiceContract] = &[
    ServiceContract {
        template: "slack",
        webhook: "/services/T0/B0/x",
        token: "",
        values: &[],
        answer: |one| service_response(check_slack(one), "POST /services/T0/B0/x", one, (200, "ok"), |why| (400, why)),
        refusals: &[
            (404, "no_service", "refused", "no_service"),
            (410, "channel_is_archived", "refused", "channel_is_archived"),
            (500, "rollup_error", "unreachable", "rollup_error"),
            (200, "<html>Sign in</html>", "refused", "Sign in"),
        ],
        incident: None,
    },
    ServiceContract {
        template: "slack",
        webhook: "/api/chat.postMessage",
        token: "xoxb-1",
        values: &[("channel", "C0123456789")],
        answer: |one| {
            let login = require_equal(one.header_value("authorization"), "Bearer xoxb-1");
            let form =
                login.and_then(|()| require_equal(&one.body["channel"], "C0123456789")).and_then(|()| check_slack(one));
            // Slack's API reports errors with status 200.
            let no = |why| (200, json!({"ok": false, "error": why}).to_string());
            service_response(form, "POST /api/chat.postMessage", one, (200, r#"{"ok":true,"ts":"1.2"}"#), no)
        },
        refusals: &[
            (200, r#"{"ok":false,"error":"channel_not_found"}"#, "refused", "channel_not_found"),
            (429, "", "unreachable", "429"),
        ],
        incident: None,
    },
    ServiceContract {
        template: "teams",
        webhook: "/workflows/a/triggers/manual/paths/invoke?api-version=1&sig=b%2Fc",
        token: "",
        values: &[],
        answer: |one| {
            let line = "POST /workflows/a/triggers/manual/paths/invoke?api-version=1&sig=b%2Fc";
            service_response(check_teams(one), line, one, (202, ""), |why| {
                (400, json!({"error": {"message": why}}).to_string())
            })
        },
        refusals: &[
            (200, "Webhook message delivery failed with error: HTTP error 429", "refused", "delivery failed"),
            (401, r#"{"error":{"code":"DirectApiAuthorizationRequired","message":"sig"}}"#, "refused", "sig"),
        ],
        incident: None,
    },
    ServiceContract {
        template: "mattermost",
        webhook: "/hooks/abc",
        token: "",
        values: &[],
        answer: |one| service_response(check_mattermost(one), "POST /hooks/abc", one, (200, "ok"), |why| (400, why)),
        refusals: &[(
            400,
            r#"{"id":"web.x","message":"Invalid webhook","status_code":400}"#,
            "refused",
            "Invalid webhook",
        )],
        incident: None,
    },
    ServiceContract {
        template: "matrix",
        webhook: "",
        token: "syt_1",
        values: &[("room", "!abc:example.org")],
        answer: |one| {
            let room = "PUT /_matrix/client/v3/rooms/%21abc%3Aexample.org/send/m.room.message/lab.";
            let no = |why| (400, json!({"errcode": "M_BAD_JSON", "error": why}).to_string());
            service_response(check_matrix(one), room, one, (200, r#"{"event_id":"$1"}"#), no)
        },
        refusals: &[
            (403, r#"{"errcode":"M_FORBIDDEN","error":"not in room"}"#, "refused", "not in room"),
            (429, r#"{"errcode":"M_LIMIT_EXCEEDED","error":"Too many requests"}"#, "unreachable", "Too many"),
            (200, "{}", "refused", "200"),
        ],
        incident: None,
    },
    ServiceContract {
        template: "telegram",
        webhook: "",
        token: "123:AB-c",
        values: &[("chat", "-1001")],
        answer: |one| {
            let no = |why| (400, json!({"ok": false, "error_code": 400, "description": why}).to_string());
            service_response(
                check_telegram(one),
                "POST /bot123%3AAB-c/sendMessage",
                one,
                (200, r#"{"ok":true,"result":{}}"#),
                no,
            )
        },
        refusals: &[
            (200, r#"{"ok":false,"description":"Bad Request: chat not found"}"#, "refused", "chat not found"),
            (401, r#"{"ok":false,"error_code":401,"description":"Unauthorized"}"#, "refused", "Unauthorized"),
        ],
        incident: None,
    },
    ServiceContract {
        template: "ntfy",
        webhook: "",
        token: "tk_1",
        values: &[("topic", "pitlane")],
        answer: |one| {
            let no = |why| (400, json!({"code": 40024, "http": 400, "error": why}).to_string());
            service_response(check_ntfy(one), "POST /", one, (200, r#"{"id":"a1","event":"message"}"#), no)
        },
        refusals: &[(403, r#"{"code":40301,"http":403,"error":"forbidden"}"#, "refused", "forbidden")],
        incident: None,
    },
    ServiceContract {
        template: "gotify",
        webhook: "",
        token: "A.b",
        values: &[],
        answer: |one| {
            let no = |why| (400, json!({"error": "Bad Request", "errorDescription": why}).to_string());
            service_response(check_gotify(one), "POST /message", one, (200, r#"{"id":25,"appid":5}"#), no)
        },
        refusals: &[(401, r#"{"error":"Unauthorized","errorDescription":"a valid token"}"#, "refused", "valid token")],
        incident: None,
    },
    ServiceContract {
        template: "pagerduty",
        webhook: "",
        token: "0123456789abcdef0123456789abcdef",
        values: &[],
        answer: |one| {
            let no = |why| (400, json!({"status": "invalid event", "errors": [why]}).to_string());
            service_response(check_pagerduty(one), "POST /v2/enqueue", one, (202, r#"{"status":"success"}"#), no)
        },
        refusals: &[
            (
                400,
                r#"{"status":"invalid event","message":"x","errors":["Length of 'routing_key'"]}"#,
                "refused",
                "Length of",
            ),
            (200, r#"{"status":"success"}"#, "refused", "200"),
            (500, "", "unreachable", "500"),
        ],
        incident: Some(|one| {
            (one.body["event_action"] == "trigger", require_text(&one.body["dedup_key"], 255).unwrap())
        }),
    },
    ServiceContract {
        template: "opsgenie",
        webhook: "",
        token: "eb24-1",
        values: &[],
        answer: |one| {
            let yes = (202, r#"{"result":"Request will be processed","took":0.1,"requestId":"43a2"}"#);
            service_response(check_opsgenie(one), "POST /v2/alerts", one, yes, |why| {
                (422, json!({"message": why}).to_string())
            })
        },
        refusals: &[
            (401, r#"{"message":"Key format is not valid!","took":0.0,"requestId":"1"}"#, "refused", "Key format"),
            (429, r#"{"message":"You are making too many requests!"}"#, "unreachable", "too many"),
        ],
        incident: Some(|one| match one.path.strip_prefix("/v2/alerts/") {
            None => (true, require_text(&one.body["alias"], 512).unwrap()),
            Some(rest) => (false, rest.trim_end_matches("/close?identifierType=alias").to_owned()),
        }),
    },
];

type FormatCheck = Result<(), String>;

/// Returns the success response if the request starts with `line` and has a valid format, or else the error response.
fn service_response(
    form: FormatCheck,
    line: &str,
    request: &ReceivedRequest,
    yes: (u16, &str),
    no: impl Fn(String) -> (u16, String),
) -> ServiceResponse {
    let came = format!("{} {}", request.method, request.path);
    let line = if came.starts_with(line) { Ok(()) } else { Err(format!("no such address: {came}")) };
    let json = require_equal(request.header_value("content-type"), "application/json");
    let (status, text) = match line.and(json).and(form) {
        Ok(()) => (yes.0, yes.1.to_owned()),
        Err(why) => no(why),
    };
    (status, None, text)
}

fn require_equal(found: impl Serialize, wanted: impl Serialize) -> FormatCheck {
    let found = json!(found);
    let wanted = json!(wanted);
    if found == wanted { Ok(()) } else { Err(format!("{found} is not {wanted}")) }
}

/// Requires a string of 1 to `max` characters, counted in UTF-16 units as JavaScript does.
fn require_text(value: &Value, max: usize) -> Result<String, String> {
    let text = value.as_str().ok_or_else(|| format!("{value} is no text"))?;
    let length = text.encode_utf16().count();
    if (1..=max).contains(&length) { Ok(text.to_owned()) } else { Err(format!("{length} characters: {text}")) }
}

fn require_only_keys(value: &Value, keys: &[&str]) -> FormatCheck {
    let all = value.as_object().ok_or_else(|| format!("{value} is no object"))?;
    all.keys().find(|key| !keys.contains(&key.as_str())).map_or(Ok(()), |key| Err(format!("unknown: {key}")))
}

fn require_list(value: &Value, max: usize) -> Result<&[Value], String> {
    let all = value.as_array().ok_or_else(|| format!("{value} is no list"))?;
    if all.len() <= max { Ok(all) } else { Err(format!("{} entries", all.len())) }
}

fn check_slack(request: &ReceivedRequest) -> FormatCheck {
    let plain = |value: &Value, max| {
        require_only_keys(value, &["type", "text", "emoji"])?;
        require_equal(&value["type"], "plain_text")?;
        require_text(&value["text"], max).map(drop)
    };
    if require_text(&request.body["text"], 40_000)?.contains('<') {
        return Err("a text calls somebody".to_owned());
    }
    for block in require_list(&request.body["blocks"], 50)? {
        match block["type"].as_str() {
            Some("header") => plain(&block["text"], 150)?,
            Some("section") => plain(&block["text"], 3000)?,
            Some("context") => {
                for element in require_list(&block["elements"], 10)? {
                    let link = element["text"].as_str().is_some_and(|text| {
                        text.starts_with("<https://pitlane.example/") && text.ends_with("|Open in pitlane>")
                    });
                    if element["type"] == "mrkdwn" && link {
                        require_only_keys(element, &["type", "text"])?
                    } else {
                        plain(element, 2000)?
                    }
                }
            }
            _ => return Err(format!("invalid_blocks: {block}")),
        }
    }
    Ok(())
}

fn check_teams(request: &ReceivedRequest) -> FormatCheck {
    if request.body.to_string().len() > 28 * 1024 {
        return Err("larger than 28 KB".to_owned());
    }
    require_equal(&request.body["type"], "message")?;
    let [card] = require_list(&request.body["attachments"], 1)? else { return Err("no card".to_owned()) };
    require_equal(&card["contentType"], "application/vnd.microsoft.card.adaptive")?;
    let card = &card["content"];
    require_equal(&card["type"], "AdaptiveCard")?;
    require_equal(&card["version"], "1.2")?;
    for element in require_list(&card["body"], 100)? {
        // A TextBlock would interpret Markdown.
        require_equal(&element["type"], "RichTextBlock")?;
        for run in require_list(&element["inlines"], 1)? {
            require_equal(&run["type"], "TextRun")?;
            require_text(&run["text"], 28_000)?;
        }
    }
    for action in require_list(&card["actions"], 6)? {
        require_equal(&action["type"], "Action.OpenUrl")?;
        require_text(&action["url"], 2000)?;
    }
    Ok(())
}

fn check_mattermost(request: &ReceivedRequest) -> FormatCheck {
    let text = require_text(&request.body["text"], 16_383)?;
    let code = text.strip_prefix("```text\n").ok_or("Markdown")?;
    let (code, after) = code.split_once("\n```").ok_or("the code block has no end")?;
    let link = after.is_empty() || after.starts_with("\n[Open in pitlane](https://pitlane.example/");
    if link && !code.contains("```") && !after.contains("FAN") { Ok(()) } else { Err(format!("Markdown: {after}")) }
}

fn check_matrix(request: &ReceivedRequest) -> FormatCheck {
    require_equal(request.header_value("authorization"), "Bearer syt_1")?;
    // Without a `format` field, Matrix does not interpret the body as HTML.
    require_only_keys(&request.body, &["msgtype", "body", "m.mentions"])?;
    require_equal(&request.body["msgtype"], "m.text")?;
    require_only_keys(&request.body["m.mentions"], &["room"])?;
    require_text(&request.body["body"], 60_000).map(drop)
}

fn check_telegram(request: &ReceivedRequest) -> FormatCheck {
    // Without `parse_mode` and `entities`, Telegram does not interpret any markup.
    require_only_keys(&request.body, &["chat_id", "text", "link_preview_options", "disable_notification"])?;
    require_equal(&request.body["chat_id"], "-1001")?;
    require_equal(&request.body["link_preview_options"], json!({"is_disabled": true}))?;
    request.body["disable_notification"].as_bool().ok_or("no truth value")?;
    require_text(&request.body["text"], 4096).map(drop)
}

fn check_ntfy(request: &ReceivedRequest) -> FormatCheck {
    require_equal(request.header_value("authorization"), "Bearer tk_1")?;
    require_equal(&request.body["topic"], "pitlane")?;
    require_text(&request.body["title"], 250)?;
    // ntfy's limit is in bytes, and it turns a longer message into an attachment.
    let message = require_text(&request.body["message"], 4096)?;
    let priority = request.body["priority"].as_u64().is_some_and(|n| (1..=5).contains(&n));
    if let Some(actions) = request.body.get("actions") {
        for action in require_list(actions, 3)? {
            require_equal(&action["action"], "view")?;
            require_text(&action["label"], 100).and(require_text(&action["url"], 2000))?;
        }
    }
    let markdown = request.body.get("markdown").is_some();
    if message.len() <= 4096 && priority && !markdown { Ok(()) } else { Err("invalid request".to_owned()) }
}

fn check_gotify(request: &ReceivedRequest) -> FormatCheck {
    require_equal(request.header_value("x-gotify-key"), "A.b")?;
    require_text(&request.body["message"], 100_000)?;
    request.body["priority"].as_u64().ok_or("no number")?;
    require_equal(&request.body["extras"]["client::display"]["contentType"], "text/plain")
}

fn check_pagerduty(request: &ReceivedRequest) -> FormatCheck {
    if require_text(&request.body["routing_key"], 32)?.len() != 32 {
        return Err("Length of 'routing_key' is incorrect".to_owned());
    }
    require_text(&request.body["dedup_key"], 255)?;
    if request.body["event_action"] == "resolve" {
        return Ok(());
    }
    require_equal(&request.body["event_action"], "trigger")?;
    let payload = &request.body["payload"];
    require_text(&payload["summary"], 1024)?;
    require_text(&payload["source"], 1024)?;
    require_text(&payload["timestamp"], 40)?.parse::<pitlane::model::time::Time>().map_err(|e| e.to_string())?;
    for link in request.body.get("links").map_or(Ok(&[][..]), |links| require_list(links, 10))? {
        require_text(&link["href"], 2000)?;
    }
    let severity = ["critical", "error", "warning", "info"].iter().any(|word| payload["severity"] == *word);
    if severity { Ok(()) } else { Err("'payload.severity' is invalid".to_owned()) }
}

fn check_opsgenie(request: &ReceivedRequest) -> FormatCheck {
    require_equal(request.header_value("authorization"), "GenieKey eb24-1")?;
    if request.path.ends_with("/close?identifierType=alias") {
        return require_only_keys(&request.body, &["user", "source", "note"]);
    }
    require_only_keys(&request.body, &["message", "alias", "description", "source", "entity", "details", "priority"])?;
    require_text(&request.body["message"], 130)?;
    require_text(&request.body["alias"], 512)?;
    require_text(&request.body["source"], 100)?;
    let priority = ["P1", "P2", "P3", "P4", "P5"].iter().any(|word| request.body["priority"] == *word);
    let html = require_text(&request.body["description"], 15_000)?.contains('<');
    if priority && !html { Ok(()) } else { Err("Request body is not processable".to_owned()) }
}
